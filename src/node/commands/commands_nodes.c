/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands_nodes.c - who is in the cluster, as clients ask for it: list_peers, cluster_map,
 * cluster_map_v2.
 */
#include "base/minmax.h"
#include "core/json/json_write.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

/* A peer that is gone stays in list_peers for so long (cluster-protocol.md 4.5). */
#define SHOW_DISCONNECTED_NS (20 * SEC_NS)

/* The nodes that we met, by URL. */
struct met {
    const void **sorted; /* struct member_node */
    size_t count;
    uint64_t dialed_count;
};

static int
compare_met(const void *a, const void *b)
{
    return span_compare(((const struct member_node *)a)->url, ((const struct member_node *)b)->url);
}

static bool
gather_met(const struct command_call *call, struct met *met)
{
    struct member_node node;
    size_t cursor = 0;
    size_t count = 0;
    while (member_next_node(call->member, &cursor, call->now, &node)) {
        count++;
    }
    struct member_node *nodes = arena_take(call->arena, count * sizeof(*nodes));
    *met = (struct met){ .sorted = arena_take(call->arena, count * sizeof(*met->sorted)) };
    if (nodes == NULL || met->sorted == NULL) {
        return false;
    }
    cursor = 0;
    while (met->count < count &&
           member_next_node(call->member, &cursor, call->now, &nodes[met->count])) {
        met->dialed_count += nodes[met->count].dialed_up;
        met->sorted[met->count] = &nodes[met->count];
        met->count++;
    }
    order_sort(met->sorted, met->count, compare_met);
    return true;
}

static int
compare_url(const void *sorted, const void *url)
{
    const struct member_node *node = *(const void *const *)sorted;
    return span_compare(node->url, *(const struct span *)url);
}

static const struct member_node *
find_met(const struct met *met, struct span url)
{
    const void *const *found =
        order_find(met->sorted, met->count, sizeof(*met->sorted), &url, compare_url);
    return found == NULL ? NULL : *found;
}

static bool
is_connected(const struct member_node *node)
{
    return node->dialed_up || node->inbound_up;
}

static const char *
status_of(const struct member_node *node)
{
    if (node == NULL || !node->known_status) {
        return "unknown";
    }
    return is_connected(node) && node->status_ok ? "ok" : "disconnected";
}

/* What one STATUS says of a node's load; our own is made up alike. */
static struct member_node
own_load(const struct command_call *call, const struct met *met)
{
    struct member_stats stats = member_stats(call->member);
    uint64_t open = 0;
    for (size_t state = 0; state < PEER_STATE_COUNT; state++) {
        open +=
            state == PEER_CLOSING || state == PEER_GREETING ? 0 : stats.connections_by_state[state];
    }
    uint64_t accepted = open > met->dialed_count ? open - met->dialed_count : 0;
    return (struct member_node){
        .url = member_config_of(call->member)->url,
        .dialed_up = true,
        .known_status = true,
        .status_at = call->now.wall,
        .status_ok = true,
        .active_clients = (int64_t)accepted,
        .peer_count = (int64_t)catalog_node_count(member_catalog(call->member)),
        .messages_processed = (int64_t)stats.messages_received,
        .server_messages = (int64_t)stats.server_messages,
        .other_messages = (int64_t)stats.other_messages,
        .load_score = accepted,
    };
}

static void
write_load(struct json_writer *writer, const struct member_node *node)
{
    if (node == NULL || !node->known_status) {
        json_put_raw(writer, "load", SPAN("null"));
        return;
    }
    uint64_t score = min_u64(node->load_score, 1000000000);
    json_put_object(writer, "load");
    json_put_i64(writer, "active_clients", node->active_clients);
    json_put_i64(writer, "peer_count", node->peer_count);
    json_put_text(writer, "status", status_of(node));
    json_put_seconds(writer, "status_timestamp", node->status_at.ns);
    json_put_i64(writer, "messages_processed", node->messages_processed);
    json_put_i64(writer, "rpc_responses_skipped", node->rpc_responses_skipped);
    json_put_i64(writer, "server_messages", node->server_messages);
    json_put_i64(writer, "other_messages", node->other_messages);
    json_put_seconds(writer, "load_score", (int64_t)(score * SEC_NS));
    json_end_object(writer);
}

static void
write_endpoints(struct json_writer *writer, const struct node_descriptor *node, struct span own_url)
{
    /* Cluster clients connect to advertised_urls, and a bridge serves no clients. */
    bool is_bridge = text_list_has(&node->capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE));
    struct span endpoints = node->transport_endpoints;
    json_put_raw(writer, "transport_endpoints", endpoints.size == 0 ? SPAN("[]") : endpoints);
    json_put_array(writer, "advertised_urls");
    json_write_string(writer, is_bridge ? own_url : node->key.node_id);
    json_end_array(writer);
}

/* list_peers */

static int
compare_urls(const void *a, const void *b)
{
    return span_compare(((const struct catalog_node *)a)->descriptor.key.node_id,
        ((const struct catalog_node *)b)->descriptor.key.node_id);
}

/* The names of its functions, and their resources together with the node's own. false: no memory. */
static bool
write_offers(
    struct json_writer *writer, const struct command_call *call, const struct catalog_node *node)
{
    size_t function_count = 0;
    size_t resource_count = node->descriptor.resources.count;
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_of_node(node, entry)) != NULL) {
        function_count++;
        resource_count += entry->facts->resources.count;
    }
    const void **names = arena_take(call->arena, function_count * sizeof(*names));
    struct span *texts = arena_take(call->arena, function_count * sizeof(*texts)); /* of names */
    const void **resources = arena_take(call->arena, resource_count * sizeof(*resources));
    if (names == NULL || texts == NULL || resources == NULL) {
        return false;
    }
    size_t names_used = 0;
    size_t resources_used = 0;
    while ((entry = catalog_next_of_node(node, entry)) != NULL) {
        const struct function_key key = catalog_endpoint(entry).key;
        texts[names_used] = key.identity.name;
        names[names_used] = &texts[names_used];
        names_used++;
        for (uint32_t i = 0; i < key.resources.count; i++) {
            resources[resources_used++] = &key.resources.items[i];
        }
    }
    for (uint32_t i = 0; i < node->descriptor.resources.count; i++) {
        resources[resources_used++] = &node->descriptor.resources.items[i];
    }
    message_write_sorted(writer, "funs", names, names_used);
    message_write_sorted(writer, "locs", resources, resources_used);
    return true;
}

static const char *
distance(const struct member_config *own, const struct node_descriptor *node)
{
    if (span_equal(node->key.cluster_id, own->cluster_id)) {
        return "zone";
    }
    bool elsewhere = node->region.size > 0 && !span_equal(node->region, own->region);
    return elsewhere ? "global" : "region";
}

static bool
write_peer(struct json_writer *writer, const struct command_filter *filter,
    const struct catalog_node *node, const struct member_node *met)
{
    const struct node_descriptor *descriptor = &node->descriptor;
    bool known = met != NULL && met->known_status;
    json_begin_object(writer);
    json_put_string(writer, "url", descriptor->key.node_id);
    json_put_string(writer, "cluster_id", descriptor->key.cluster_id);
    if (!write_offers(writer, filter->call, node)) {
        return false;
    }
    json_put_seconds(writer, "last_seen", descriptor->advertised_at.ns);
    json_put_text(writer, "status", status_of(met));
    json_write_key(writer, "status_timestamp");
    if (known) {
        json_write_seconds(writer, met->status_at.ns);
    } else {
        json_write_null(writer);
    }
    json_put_text(writer, "scope", distance(filter->own, descriptor));
    json_put_nonempty(writer, "region", descriptor->region);
    write_endpoints(writer, descriptor, filter->own->url);
    write_load(writer, met);
    json_end_object(writer);
    return true;
}

static bool
wants_peer(
    const struct command_filter *filter, const struct catalog_node *node, const struct met *met)
{
    const struct node_key *key = &node->descriptor.key;
    if (filter->nothing || filter->scope == COMMAND_SCOPE_LOCAL ||
        span_equal(key->node_id, filter->own->url) ||
        (filter->cluster_id.size > 0 && !span_equal(filter->cluster_id, key->cluster_id))) {
        return false;
    }
    const struct member_node *known = find_met(met, key->node_id);
    bool lost = known != NULL && !is_connected(known) && known->lost_at.ns != 0;
    return !lost || known->lost_ns < SHOW_DISCONNECTED_NS;
}

struct command_result
commands_list_peers(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    struct met met;
    const struct catalog *catalog = member_catalog(call->member);
    struct command_page page = { .limit = catalog_node_count(catalog) };
    if (!gather_met(call, &met) || !commands_begin_page(call, page.limit, compare_urls, &page)) {
        return commands_no_memory();
    }
    size_t cursor = 0;
    const struct catalog_node *node;
    while ((node = catalog_next_node(catalog, &cursor)) != NULL) {
        if (wants_peer(filter, node, &met)) {
            order_page_offer(&page.sorted, node);
        }
    }
    order_page_end(&page.sorted);
    bool written = true;
    struct json_writer writer = json_write_anew(call->out);
    json_begin_array(&writer);
    for (size_t i = 0; written && i < page.sorted.count; i++) {
        node = page.sorted.items[i];
        written = write_peer(&writer, filter, node, find_met(&met, node->descriptor.key.node_id));
    }
    json_end_array(&writer);
    return written ? commands_written(call) : commands_no_memory();
}

/* cluster_map */

static void
write_map_node(struct json_writer *writer, const struct member_config *own,
    const struct node_descriptor *node, const struct member_node *met)
{
    /* A bridge is listed with our URL, and clients give that URL this region. */
    bool is_bridge = text_list_has(&node->capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE));
    json_begin_object(writer);
    json_put_string(writer, "node_id", node->key.node_id);
    json_put_string(writer, "cluster_id", node->key.cluster_id);
    message_write_list(writer, "resources", &node->resources);
    message_write_list(writer, "capabilities", &node->capabilities);
    json_put_nonempty(writer, "region", is_bridge ? own->region : node->region);
    json_put_string(writer, "scope", node->scope);
    if (node->tags.count > 0) {
        message_write_list(writer, "tags", &node->tags);
    }
    write_endpoints(writer, node, own->url);
    json_put_seconds(writer, "advertised_at", node->advertised_at.ns);
    write_load(writer, met);
    json_end_object(writer);
}

static struct command_result
map_nodes(const struct command_filter *filter, struct command_page *page)
{
    const struct command_call *call = filter->call;
    struct met met;
    if (!gather_met(call, &met) ||
        !commands_page_nodes(filter, filter->request->namespace_filter, page)) {
        return commands_no_memory();
    }
    struct member_node self = own_load(call, &met);
    struct json_writer writer = commands_begin_answer(call);
    json_put_string(&writer, "cluster_id", filter->own->cluster_id);
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "nodes");
    for (size_t i = page->offset; i < page->sorted.count; i++) {
        const struct catalog_node *node = page->sorted.items[i];
        struct span url = node->descriptor.key.node_id;
        bool is_self = span_equal(url, self.url);
        write_map_node(&writer, member_config_of(call->member), &node->descriptor,
            is_self ? &self : find_met(&met, url));
    }
    json_end_array(&writer);
    return commands_end_page(&writer, call, page);
}

/* All nodes, whatever is asked: the older command takes no request. */
struct command_result
commands_cluster_map(const struct command_call *call)
{
    struct command_request request = { .entry_type = SPAN_NONE };
    struct command_filter filter;
    struct command_result failure;
    struct command_page page = { .limit = catalog_node_count(member_catalog(call->member)) };
    if (!commands_make_filter(call, &request, &filter, &failure)) {
        return failure;
    }
    return map_nodes(&filter, &page);
}

struct command_result
commands_cluster_map_v2(struct command_filter *filter)
{
    struct command_page page = commands_page_of(filter->request);
    return map_nodes(filter, &page);
}
