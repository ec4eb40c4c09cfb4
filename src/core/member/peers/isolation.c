/* SPDX-License-Identifier: Apache-2.0 */
/* isolation.c - the rule of who may be a peer, and the words for each refusal. */
#include "core/member/peers/isolation.h"

#define REJECTED "Connection rejected: "

static const struct {
    const char *name;
    const char *hint;
} reasons[ISOLATION_REASON_COUNT] = {
    [ISOLATION_NONE] = { "none", "admitted" },
    [ISOLATION_FOREIGN_CLUSTER] = { "foreign_cluster",
        "this cluster is another federation; use a bridge" },
    [ISOLATION_NOT_ALLOWED] = { "not_allowed",
        "cluster or node is not in the allowed list; use a bridge" },
    [ISOLATION_DEPARTED] = { "departed",
        "this instance said goodbye; start anew with another instance_id" },
    [ISOLATION_FIRST_GOSSIP] = { "first_gossip", "gossip before STATUS; shake hands first" },
    [ISOLATION_FIRST_FABRIC] = { "first_fabric",
        "fabric message before STATUS; shake hands first, from another federation use a "
        "bridge" },
    [ISOLATION_FIRST_GOODBYE] = { "first_goodbye",
        "GOODBYE before STATUS; say it on your own connection" },
    [ISOLATION_FORGED_GOODBYE] = { "forged_goodbye",
        "GOODBYE names another node than this connection's" },
    [ISOLATION_FORGED_SENDER] = { "forged_sender",
        "sender_id is not the node that shook hands here" },
    [ISOLATION_IDENTITY_CHANGED] = { "identity_changed",
        "STATUS names another node, cluster or instance than before" },
    [ISOLATION_URL_TAKEN] = { "url_taken",
        "another instance answers at this server_url; give each node its own" },
    [ISOLATION_OWN_URL] = { "own_url",
        "server_url is the one of the node you dialed; give each node its own" },
    [ISOLATION_FOREIGN_ENTRY] = { "foreign_entry",
        "advertisement of another cluster; use a bridge" },
    [ISOLATION_FORGED_OWN_ENTRY] = { "forged_own_entry",
        "advertisement or removal in our own name" },
    [ISOLATION_CLIENT_AS_PEER] = { "client_as_peer",
        "server message on a client connection; open another one with STATUS first" },
    [ISOLATION_DIALED_FOREIGN] = { "dialed_foreign",
        "the node that answered belongs to another federation; use a bridge" },
    [ISOLATION_FOREIGN_CALL] = { "foreign_call", "call of another cluster; use a bridge" },
    [ISOLATION_BAD_SIGNATURE] = { "bad_signature",
        "gossip is not signed with the cluster's secret" },
    [ISOLATION_NO_TOKEN] = { "no_token",
        "the cluster's token is missing or wrong; send it as the client's auth_token" },
};

/* A cluster's entries in `bridges` take precedence over `allowed_clusters`, which would void their lists of nodes. */
static enum isolation_reason
judge_bridging(const struct isolation_rules *rules, struct span cluster_id, struct span node_url)
{
    bool has_entry = false;
    for (uint32_t i = 0; i < rules->bridge_count; i++) {
        const struct isolation_bridge *bridge = &rules->bridges[i];
        if (!span_equal(bridge->cluster_id, cluster_id)) {
            continue;
        }
        if (bridge->allowed_nodes.count == 0 || text_list_has(&bridge->allowed_nodes, node_url)) {
            return ISOLATION_NONE;
        }
        has_entry = true;
    }
    return !has_entry && text_list_has(&rules->allowed_clusters, cluster_id)
               ? ISOLATION_NONE
               : ISOLATION_NOT_ALLOWED;
}

enum isolation_reason
isolation_judge(const struct isolation_rules *rules, struct span cluster_id, struct span node_url)
{
    if (span_equal(rules->cluster_id, cluster_id)) {
        return ISOLATION_NONE;
    }
    switch (rules->mode) {
    case ISOLATION_STRICT:
        return ISOLATION_FOREIGN_CLUSTER;
    case ISOLATION_BRIDGING:
        return judge_bridging(rules, cluster_id, node_url);
    case ISOLATION_OPEN:
        return ISOLATION_NONE;
    }
    return ISOLATION_FOREIGN_CLUSTER;
}

enum isolation_reason
isolation_judge_brought(
    const struct isolation_rules *rules, struct span cluster_id, struct span node_url)
{
    bool vouched = rules->mode == ISOLATION_BRIDGING && rules->transit && cluster_id.size > 0;
    return vouched ? ISOLATION_NONE : isolation_judge(rules, cluster_id, node_url);
}

void
isolation_message(
    struct buf *out, enum isolation_reason reason, struct span local, struct span cluster_id)
{
    if (reason == ISOLATION_FOREIGN_CLUSTER) {
        buf_add_text(out, "Connection rejected: cluster_id mismatch. Local: ");
        buf_add(out, local);
        buf_add_text(out, ", Remote: ");
        buf_add(out, cluster_id);
        buf_add_text(out, ". Cross-federation connections not allowed in current federation mode.");
    } else if (reason == ISOLATION_NOT_ALLOWED) {
        buf_add_text(out, "Connection rejected: cluster '");
        buf_add(out, cluster_id);
        buf_add_text(out, "' not in allowed foreign clusters list.");
    } else if (reason == ISOLATION_DEPARTED) {
        buf_add_text(out, "Peer is marked departed");
    } else {
        buf_add_text(out, REJECTED);
        buf_add_text(out, isolation_hint(reason));
    }
}

bool
isolation_is_url_taken_message(struct span text)
{
    return span_starts_with(text, SPAN(REJECTED)) &&
           span_is(span_after(text, SPAN(REJECTED).size), isolation_hint(ISOLATION_URL_TAKEN));
}

const char *
isolation_hint(enum isolation_reason reason)
{
    return reasons[reason].hint;
}

bool
isolation_is_breach(enum isolation_reason reason)
{
    return reason != ISOLATION_NONE && reason != ISOLATION_DEPARTED;
}

const char *
isolation_reason_name(enum isolation_reason reason)
{
    return reasons[reason].name;
}
