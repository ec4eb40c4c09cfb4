/* SPDX-License-Identifier: Apache-2.0 */
/* admin_topics.c - /v1/topics and /v1/services. */
#include "admin/views/admin_topics.h"

#include "base/minmax.h"
#include "bridge/topics/origins/way_views.h"

/* Records in one step of /v1/services. */
#define SERVICES_A_STEP 128u

/* ---- /v1/topics ---- */

static json_t *
with_use(json_t *json, const struct topic_use *use)
{
    (void)json_object_update_new(
        json, json_pack("{s:o,s:o,s:o}", "passed", admin_u64(use->passed), "bytes",
                  admin_u64(use->bytes), "dropped", admin_u64(use->dropped)));
    return json;
}

static json_t *
describe_rules(const struct admin_link *link, enum policy_direction direction)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < admin_topic_rule_count(link, direction); i++) {
        const struct topic_rule_view rule = admin_topic_rule(link, direction, i);
        (void)json_array_append_new(list,
            with_use(json_pack("{s:o,s:s,s:o,s:o,s:o}", "rule", admin_text(rule.id), "action",
                         rule.matched.count > 0 ? "accept" : "reject", "patterns",
                         admin_texts(&rule.matched), "subscribers",
                         direction == POLICY_IMPORT ? admin_u64(rule.subscribers) : json_null(),
                         "stream",
                         direction == POLICY_EXPORT ? admin_topics_describe_stream(link, &rule)
                                                    : json_null()),
                &rule.use));
    }
    return list;
}

/* `is_accepted_transit`: the rules accept the topic now, and it comes from beyond the link or this bridge. */
static json_t *
describe_result(
    const struct recent_topic *seen, const struct policy_verdict *verdict, bool is_accepted_transit)
{
    if (seen->result == TOPIC_DENIED && is_accepted_transit) {
        return admin_string("denied by a block or the limits of its path, or by a former policy");
    }
    if (seen->result == TOPIC_DENIED && verdict->reason.size > 0) {
        return admin_text(verdict->reason);
    }
    return admin_string(seen->result == TOPIC_PASSED && seen->lost_reply_to
                            ? "passed without reply_to: the rule needs replies: true"
                            : topic_result_text(seen->result));
}

/* `rule` and `as` are those of the present policy. */
static json_t *
describe_recent(const struct admin_link *link, enum policy_direction direction, struct mem *mem)
{
    json_t *list = json_array();
    struct recent_topics recent;
    bridge_view_recent_topics(link->admin->bridge, link->stats.index, direction, &recent);
    struct arena arena;
    arena_init(&arena, mem);
    for (uint32_t i = 0; i < recent.count; i++) {
        const struct recent_topic *seen = &recent.items[i];
        struct policy_verdict verdict;
        struct link_way_names names;
        const struct text_list path =
            bridge_topic_path(link->admin->bridge, link->stats.index, direction, seen, &names);
        bool accepts = policy_evaluate_item(admin_section_of(link, POLICY_TOPICS), direction,
                           (struct policy_item){ seen->topic, &path }, link->now.wall, &arena,
                           &verdict) == POLICY_EVALUATED &&
                       verdict.action == POLICY_ACCEPT;
        (void)json_array_append_new(list,
            with_use(
                json_pack("{s:o,s:o,s:o,s:o,s:o,s:s,s:o,s:o}", "topic", admin_text(seen->topic),
                    "origin", admin_text(path.items[0]), "path", admin_texts(&path), "as",
                    admin_text_or_null(accepts ? verdict.out.identity.name : SPAN_NONE), "rule",
                    admin_text(verdict.rule_id), "result", topic_result_name(seen->result),
                    "reason", describe_result(seen, &verdict, accepts && path.count > 1),
                    "seconds_ago", admin_seconds(instant_between(seen->at, link->now.mono))),
                &seen->use));
    }
    arena_destroy(&arena);
    return list;
}

/* Another of the partner's bridges may have carried before, and its session is not listed once it has left. */
static json_t *
describe_link_total(const struct admin_link *link, enum policy_direction direction)
{
    struct admin_link whole = *link;
    whole.is_sum = true;
    const struct topic_counters counters = admin_topic_counters(&whole, direction);
    uint64_t lost = 0;
    for (enum topic_result i = TOPIC_FIRST_LOSS; i < TOPIC_UNCERTAIN; i++) {
        lost += counters.results[i];
    }
    return json_pack("{s:o,s:o}", "results",
        admin_counts(counters.results, TOPIC_RESULT_COUNT, topic_result_name), "lost",
        admin_u64(lost));
}

static bool
end_list(struct admin_link_stream *links, enum item_kind kind, bool has_more)
{
    const struct admin_bridge *admin = links->stream.admin;
    json_t *skipped = admin_list_skipped(bridge_member(admin->bridge), item_kind_key(kind));
    return admin_stream_end_list(&links->stream,
        json_pack("{s:o,s:b,s:b}", "skipped", skipped, "more_skipped",
            admin_has_more_skipped(bridge_member(admin->bridge)), "more", has_more));
}

struct topic_stream {
    struct admin_link_stream links;
    bool has_more;
};

static bool
list_topics(void *state)
{
    struct topic_stream *topics = state;
    struct admin_link_stream *links = &topics->links;
    const struct admin_bridge *admin = links->stream.admin;
    uint32_t id = admin_bridge_each_session(admin, &links->session_cursor);
    if (id == SESSION_NONE) {
        return end_list(links, ITEM_TOPIC, topics->has_more);
    }
    const struct admin_link link = admin_session_read(admin, id, links->stream.now);
    if (!admin_topics_is_used(&link) || admin_bridge_is_unused(admin, id)) {
        return true;
    }
    json_t *json = json_pack("{s:o,s:o,s:s}", "name", admin_text(link.stats.name), "federation",
        admin_text(link.stats.federation), "state",
        bridge_link_view_name(bridge_link_view(&link.stats)));
    (void)json_object_update_new(json, admin_topics_describe(&link));
    EACH_DIRECTION (direction) {
        json_t *recent = describe_recent(&link, direction, &links->stream.mem);
        topics->has_more |= json_array_size(recent) == TOPICS_RECENT_MAX;
        (void)json_object_update_new(json_object_get(json, admin_bridge_direction(direction)),
            json_pack("{s:o,s:o,s:o}", "link_total", describe_link_total(&link, direction), "rules",
                describe_rules(&link, direction), "topics", recent));
    }
    (void)json_object_set_new(
        json_object_get(json, "import"), "ways", admin_topics_describe_ways(&link));
    admin_stream_add(&links->stream, json);
    return true;
}

void
admin_topics_serve(void *self, const struct admin_call *call)
{
    admin_stream_list(self, call, sizeof(struct topic_stream), list_topics, "links");
}

/* ---- /v1/services ---- */

struct service_stream {
    struct admin_link_stream links;
    struct service_walk walk;
    uint32_t link;         /* of the query */
    uint64_t limit;        /* for each session and direction */
    uint64_t listed;       /* of the present one */
    struct span link_name; /* during one step */
    bool has_more;
};

static void
add_service(void *owner, const struct service_entry *entry)
{
    struct service_stream *services = owner;
    if (services->listed++ >= services->limit) {
        services->has_more = true;
        return;
    }
    admin_stream_add(&services->links.stream,
        json_pack("{s:o,s:s,s:o,s:o,s:o,s:o,s:o,s:I,s:o,s:o,s:s,s:s}", "link",
            admin_text(services->link_name), "direction",
            admin_bridge_direction(services->walk.direction), "service", admin_text(entry->service),
            "as", admin_text_or_null(entry->as), "origin", admin_text(entry->path.items[0]), "path",
            admin_texts(&entry->path), "protocol", admin_text(entry->protocol), "port",
            (json_int_t)entry->port, "targets", admin_text(entry->targets), "rule",
            admin_text(entry->rule_id), "result", service_result_name(entry->result), "reason",
            service_entry_text(entry)));
}

static bool
list_services(void *state)
{
    struct service_stream *services = state;
    struct service_walk *walk = &services->walk;
    const struct admin_bridge *admin = services->links.stream.admin;
    uint32_t cursor = services->links.session_cursor;
    uint32_t id = admin_bridge_each_session(admin, &cursor);
    if (id == SESSION_NONE) {
        return end_list(&services->links, ITEM_SERVICE, services->has_more);
    }
    const struct bridge_link_stats link = bridge_session_stats(admin->bridge, id);
    services->link_name = link.name;
    walk->session = id;
    walk->owner = services;
    walk->visit = add_service;
    uint64_t left =
        admin_bridge_includes(services->link, id) ? services->limit + 1 - services->listed : 0;
    if (left == 0 ||
        !bridge_walk_services(admin->bridge, walk, (uint32_t)min_u64(left, SERVICES_A_STEP))) {
        services->listed = 0;
        bool has_imports_left = walk->direction == POLICY_EXPORT;
        *walk =
            (struct service_walk){ .direction = has_imports_left ? POLICY_IMPORT : POLICY_EXPORT };
        services->links.session_cursor = has_imports_left ? services->links.session_cursor : cursor;
    }
    return true;
}

void
admin_services_serve(void *self, const struct admin_call *call)
{
    uint32_t link = ADMIN_ANY_LINK;
    uint64_t limit = UINT32_MAX;
    if (!admin_bridge_query_link(self, call, &link) ||
        !admin_query_number(call, "limit", UINT32_MAX, &limit)) {
        return;
    }
    struct service_stream *services =
        admin_stream_create(self, call, sizeof(*services), list_services);
    if (services != NULL) {
        services->link = link;
        services->limit = limit;
        admin_stream_begin_list(&services->links.stream, json_object(), "services");
    }
}
