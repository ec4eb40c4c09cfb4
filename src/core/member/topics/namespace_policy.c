/* SPDX-License-Identifier: Apache-2.0 */
/* namespace_policy.c - see namespace_policy.h. */
#include "core/member/topics/namespace_policy.h"

#include "core/member/member_state.h"
#include "core/member/topics/feeds.h"

#define REQUEST_ID MEMBER_CHECK_ID_PREFIX "namespaces"

struct namespace_rule {
    struct span namespace;
    bool denies;
};

struct namespace_policy {
    struct arena memory; /* of the rules */
    struct map rules;    /* by namespace */
    bool denies_by_default;
};

static bool
is_rule_of(const void *item, const void *key)
{
    return span_equal(((const struct namespace_rule *)item)->namespace, *(const struct span *)key);
}

static const struct namespace_rule *
find_rule(const struct member *member, const struct namespace_policy *policy, struct span namespace)
{
    return map_find(&policy->rules, hash_bytes(&member->roster.hash_key, namespace), &namespace);
}

bool
namespace_policy_denies(
    const struct member *member, struct span node_id, struct span topic, struct span *rule)
{
    const struct peer *peer = member_peer_of(member, node_id);
    const struct namespace_policy *policy = peer == NULL ? NULL : peer->namespace_policy;
    const struct namespace_rule *found = NULL;
    if (policy == NULL) {
        return false;
    }
    /* The longest namespace decides. */
    for (size_t size = topic.size; found == NULL && size > 0; size--) {
        if (size == topic.size || topic.data[size] == '.') {
            found = find_rule(member, policy, span_part(topic, 0, size));
        }
    }
    if (rule != NULL) {
        *rule = found == NULL ? SPAN_NONE : found->namespace;
    }
    return found == NULL ? policy->denies_by_default : found->denies;
}

void
namespace_policy_free(struct member *member, struct peer *peer)
{
    if (peer->namespace_policy != NULL) {
        map_destroy(&peer->namespace_policy->rules);
        arena_destroy(&peer->namespace_policy->memory);
        mem_give(member->mem, peer->namespace_policy, sizeof(*peer->namespace_policy));
        peer->namespace_policy = NULL;
    }
}

/* ---- Reading ---- */

static bool
is_kind(const struct json_doc *doc, uint32_t index, enum json_kind kind)
{
    return index != 0 && json_kind_of(doc, index) == kind;
}

/* Whether the rule's list under this key has entries, and `name` is none of them. */
static bool
excludes(const struct json_doc *doc, uint32_t rule, struct span key, struct span name)
{
    const uint32_t list = json_member(doc, rule, key);
    if (!is_kind(doc, list, JSON_KIND_ARRAY)) {
        return false;
    }
    JSON_EACH_ITEM (doc, list, item) {
        if (name.size > 0 && is_kind(doc, item, JSON_KIND_STRING) &&
            json_text_is(doc, item, name)) {
            return false;
        }
    }
    return json_count_items(doc, list) > 0;
}

/* A server takes our publication for one of its own cluster, without a tenant. Of two rules for one namespace, the first counts. */
static bool
add_rule(struct member *member, struct peer *peer, const struct json_doc *doc, uint32_t item)
{
    struct namespace_policy *policy = peer->namespace_policy;
    const struct span cluster_id = peer_text_span(&peer->cluster_id);
    const uint32_t name = json_member(doc, item, SPAN("namespace"));
    if (!is_kind(doc, name, JSON_KIND_STRING)) {
        return true;
    }
    struct namespace_rule *rule = arena_take(&policy->memory, sizeof(*rule));
    const struct span namespace =
        arena_copy(&policy->memory, json_read_text(doc, name, member->actions->arena));
    if (rule == NULL || namespace.data == NULL) {
        return false;
    }
    *rule = (struct namespace_rule){ .namespace = namespace,
        .denies = excludes(doc, item, SPAN("visibility_tenants"), SPAN_NONE) ||
                  excludes(doc, item, SPAN("visibility"), cluster_id) ||
                  excludes(doc, item, SPAN("owners"), cluster_id) };
    return find_rule(member, policy, namespace) != NULL ||
           map_insert(&policy->rules, hash_bytes(&member->roster.hash_key, namespace), rule);
}

/* Without memory the server counts as denying nothing, until its next answer. */
static void
read_policy(struct member *member, struct peer *peer, const struct json_doc *doc)
{
    const uint32_t rules = json_member(doc, 0, SPAN("rules"));
    namespace_policy_free(member, peer);
    if (!is_kind(doc, json_member(doc, 0, SPAN("enabled")), JSON_KIND_TRUE) ||
        !is_kind(doc, rules, JSON_KIND_ARRAY)) {
        return;
    }
    struct namespace_policy *policy = mem_take(member->mem, sizeof(*policy));
    if (policy == NULL) {
        return;
    }
    peer->namespace_policy = policy;
    arena_init(&policy->memory, member->mem);
    map_init(&policy->rules, member->mem, is_rule_of);
    policy->denies_by_default =
        is_kind(doc, json_member(doc, 0, SPAN("default_allow")), JSON_KIND_FALSE);
    JSON_EACH_ITEM (doc, rules, item) {
        if (!add_rule(member, peer, doc, item)) {
            namespace_policy_free(member, peer);
            return;
        }
    }
}

/* ---- Asking ---- */

static bool
has_policy(const struct member *member, const struct peer *peer)
{
    return peer_is_up(peer) && peer->serial && peer->dialed && member_runs_bridge(member) &&
           dialect_habits(peer->dialect)->judges_publications;
}

void
namespace_policy_ask(struct member *member, struct peer *peer)
{
    if (has_policy(member, peer)) {
        peer->awaits_namespace_policy &=
            instant_between(peer->up_at, member->now->mono) < MEMBER_STATUS_NS;
        member_send_request(
            member, peer->conn, BUILT_IN_POLICY_EXPORT, SPAN("[]"), SPAN(REQUEST_ID));
    }
}

void
namespace_policy_ask_first(struct member *member, struct peer *peer)
{
    if (has_policy(member, peer)) {
        namespace_policy_ask(member, peer);
        peer->awaits_namespace_policy = true;
    }
}

bool
namespace_policy_receive(
    struct member *member, const struct peer *from, const struct fabric_response *response)
{
    struct json_doc doc;
    if (!span_is(response->request_id, REQUEST_ID)) {
        return false;
    }
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&from->url));
    struct peer *peer = node == NULL ? NULL : member_peer(member, node->dialed);
    if (!has_policy(member, peer)) {
        return true;
    }
    if (response->success &&
        json_scan(response->result, NULL, 0, &member->tape, &doc, NULL) == JSON_OK) {
        read_policy(member, peer, &doc);
    }
    if (peer->awaits_namespace_policy) {
        peer->awaits_namespace_policy = false;
        feeds_sweep(member);
    }
    return true;
}
