/* SPDX-License-Identifier: Apache-2.0 */
/* forward.c - chooses the node for a forwarded call, and words the refusals as the reference does. */
#include "node/forward.h"

#include "core/wire/message_fields.h"
#include "node/node_state.h"

static const struct {
    const char *name;
    const char *error;
    const char *error_type;
    const char *reason; /* or NULL */
} results[FORWARD_RESULT_COUNT] = {
    [FORWARD_SENT] = { "sent", NULL, NULL, NULL },
    [FORWARD_NO_ROUTE] = { "no_route", "fabric_route_not_found", "RouteNotFound", NULL },
    [FORWARD_NO_PATH] = { "no_path", "fabric_forward_failed", NULL, "no_fabric_path" },
    [FORWARD_LOOP] = { "loop", "fabric_route_loop", NULL, NULL },
    [FORWARD_CLUSTER_LOOP] = { "cluster_loop", "fabric_forward_failed", NULL, "loop_detected" },
    [FORWARD_NO_HOPS] = { "no_hops", "fabric_hop_budget_exhausted", NULL, NULL },
    [FORWARD_NO_BUDGET] = { "no_budget", "fabric_forward_failed", NULL, "hop_budget_exhausted" },
    [FORWARD_CONGESTED] = { "congested", "fabric_forward_failed", NULL, "next_hop_congested" },
    [FORWARD_TOO_LARGE] = { "too_large", "fabric_forward_failed", NULL, "call_too_large" },
    [FORWARD_OVERLOADED] = { "overloaded", "fabric_forward_failed", NULL, "too_many_calls" },
};

const char *
forward_result_name(enum forward_result result)
{
    return results[result].name;
}

struct forwarding {
    struct node *node;
    const struct member_incoming *incoming;
    struct fabric_headers headers;
    struct function_identity served_as; /* in the spelling of the chosen provider */
};

static struct node_key
node_of(const struct catalog_entry *entry)
{
    const struct function_key key = catalog_endpoint(entry).key;
    return (struct node_key){ .cluster_id = key.cluster_id, .node_id = key.node_id };
}

static bool
has_way(void *owner, const struct catalog_entry *entry)
{
    const struct forwarding *forwarding = owner;
    const struct node_key to = node_of(entry);
    return member_way_to(forwarding->node->member, &to, &forwarding->headers) == MEMBER_WAY_OPEN;
}

/* The best endpoint that the call can reach, else the best of all, which explains the refusal; or NULL. */
static const struct catalog_entry *
choose(struct forwarding *forwarding)
{
    const struct node *node = forwarding->node;
    const struct fabric_request *request = &forwarding->incoming->request;
    struct catalog_query query = {
        .function = request->command,
        .function_id = request->function_id,
        .resources = request->resources,
        .target_cluster = request->target_cluster,
        .target_node = request->target_node,
        .local_cluster = node->config.member.cluster_id,
        .except_node = node->config.member.url,
        .filter_owner = forwarding,
        .filter = has_way,
    };
    bool valid = version_constraint_parse(request->version_constraint, &query.constraint);
    CHECK(valid);
    const struct catalog_entry *entry = member_select(node->member, &query);
    query.filter = NULL;
    return entry != NULL ? entry : member_select(node->member, &query);
}

static enum forward_result
send_to(const struct forwarding *forwarding, const struct node_key *to, uint64_t ticket)
{
    struct node *node = forwarding->node;
    const struct fabric_request *request = &forwarding->incoming->request;
    const struct function_identity *served_as = &forwarding->served_as;
    const struct member_call call = {
        .ticket = ticket,
        .function = served_as->name,
        .function_id = request->function_id.size > 0 ? served_as->function_id : SPAN_NONE,
        .version_constraint = request->version_constraint,
        .resources = request->resources,
        .target_node = to->node_id,
        .target_cluster = to->cluster_id,
        .passed_on = &forwarding->headers,
        .request_id = request->request_id,
        .reply_to = request->reply_to,
        .args = request->args,
        .kwargs = request->kwargs,
        .deadline = forwarding->incoming->deadline,
        .traceparent = request->headers.traceparent,
        .tracestate = request->headers.tracestate,
    };
    switch (member_call(node->member, &call)) {
    case MEMBER_CALL_OK:
        return FORWARD_SENT;
    case MEMBER_CALL_NOT_CONNECTED:
        return FORWARD_NO_PATH;
    case MEMBER_CALL_CONGESTED:
        return FORWARD_CONGESTED;
    case MEMBER_CALL_TOO_LARGE:
        return FORWARD_TOO_LARGE;
    case MEMBER_CALL_TOO_MANY:
    case MEMBER_CALL_OVERLOADED:
        break;
    }
    return FORWARD_OVERLOADED;
}

static enum forward_result
forward_to(const struct forwarding *forwarding, const struct node_key *to, uint64_t ticket)
{
    switch (member_way_to(forwarding->node->member, to, &forwarding->headers)) {
    case MEMBER_WAY_OPEN:
        break;
    case MEMBER_WAY_NONE:
        return FORWARD_NO_PATH;
    case MEMBER_WAY_CLUSTER_LOOP:
        return FORWARD_CLUSTER_LOOP;
    case MEMBER_WAY_CLUSTER_END:
        return FORWARD_NO_BUDGET;
    case MEMBER_WAY_LOOP:
        return FORWARD_LOOP;
    case MEMBER_WAY_EXHAUSTED:
        return FORWARD_NO_HOPS;
    }
    return send_to(forwarding, to, ticket);
}

static struct span
compose_error(struct node *node, enum forward_result result, struct span function,
    struct span cluster_id, bool says_not_run)
{
    struct json_writer writer = json_write_anew(&node->out);
    json_begin_object(&writer);
    json_put_text(&writer, "error", results[result].error);
    json_put_string(&writer, "command", function);
    if (results[result].error_type != NULL) {
        json_put_text(&writer, "error_type", results[result].error_type);
    }
    if (results[result].reason != NULL) {
        json_put_string(&writer, "target_cluster", cluster_id);
        json_put_text(&writer, "reason", results[result].reason);
    }
    if (says_not_run) {
        json_write_part(&writer, SPAN(",\"details\":{\"executed\":false}"), true);
    }
    json_end_object(&writer);
    return node_composed(node);
}

bool
forward_call(
    struct node *node, const struct member_incoming *incoming, uint64_t ticket, struct span *error)
{
    const struct fabric_request *request = &incoming->request;
    struct forwarding forwarding = {
        .node = node, .incoming = incoming, .headers = request->headers
    };
    forwarding.headers.source_cluster =
        member_source_cluster(node->member, incoming->from_url, request->headers.source_cluster);
    struct node_key to = { .node_id = SPAN_NONE };
    enum forward_result result = FORWARD_NO_ROUTE;
    /* A bridge's policy has allowed one entry; another node might run a different one. */
    const struct catalog_entry *entry = incoming->federation.size > 0 ? NULL : choose(&forwarding);
    if (entry != NULL) {
        to = node_of(entry);
        forwarding.served_as = identity_view(entry->identity);
        result = forward_to(&forwarding, &to, ticket);
    }
    node->stats.forwards[result]++;
    if (result != FORWARD_SENT) {
        LOG_DEBUG(node->log, "call.not_forwarded", LOG_SPAN("function", request->command),
            LOG_SPAN("peer", incoming->from_url), LOG_SPAN("node", to.node_id),
            LOG_TEXT("reason", results[result].name));
        *error = compose_error(node, result, request->command, to.cluster_id,
            member_runs_exactly(node->member, incoming->from_url));
    }
    return result == FORWARD_SENT;
}
