/* SPDX-License-Identifier: Apache-2.0 */
/* admin_policy.c - reading: versions, differences, rules and hits. */
#include "admin/common/unshares_json.h"
#include "admin/views/admin_backlogs.h"
#include "admin/views/admin_bridge.h"

#include <stdlib.h>
#include <string.h>

#include "admin/common/policy_json.h"
#include "admin/views/admin_topics.h"
#include "base/printable.h"

/* The longest policy value that a preview shows. A definition may have a thousand names. */
#define VALUE_SHOWN_MAX 1000u

/* Two versions are compared in the event loop, so only up to this many bytes of changed files. */
#define COMPARED_SIZE_MAX ((size_t)256 * 1024)

/* ---- What is in use ---- */

static json_int_t
count_rules(const struct policy *policy, enum policy_direction direction)
{
    json_int_t count = 0;
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct policy *section = policy_section(policy, subject);
        count += section == NULL ? 0 : policy_rule_count(section, direction);
    }
    return count;
}

static json_t *
describe_policies(const struct policy_version *version)
{
    json_t *list = json_array();
    for (size_t i = 0; i < version->set.file_count; i++) {
        const struct policy_yaml *loaded = version->set.files[i]->loaded;
        (void)json_array_append_new(
            list, json_pack("{s:o,s:s,s:o,s:{s:I,s:I}}", "policy", admin_text(loaded->source.name),
                      "file", yaml_doc_name(loaded->doc), "links", admin_texts(&loaded->links),
                      "rules", "export", count_rules(loaded->policy, POLICY_EXPORT), "import",
                      count_rules(loaded->policy, POLICY_IMPORT)));
    }
    return list;
}

/* NULL for functions, which have no key `section`. */
static const char *
section_name(enum policy_subject subject)
{
    return subject == POLICY_FUNCTIONS ? NULL : policy_subject_name(subject);
}

/* What the guard found; null when it did not refuse. */
static json_t *
describe_guard(const struct admin_bridge *admin)
{
    const struct reload *reload = bridge_reload(admin->bridge);
    if (policy_store_status(admin->policies)->outcome != POLICY_STORE_GUARDED) {
        return json_null();
    }
    uint32_t link = reload->guarded_link;
    const struct rib_share loss = bridge_comparison(admin->bridge, link, reload->guarded_subject)
                                      .losses[reload->guarded_direction];
    return json_pack("{s:s*,s:s,s:o,s:o,s:o,s:I}", "section", section_name(reload->guarded_subject),
        "direction", admin_bridge_direction(reload->guarded_direction), "link",
        admin_text(bridge_link_stats(admin->bridge, link).name), "vanish", admin_u64(loss.gone),
        "of", admin_u64(loss.accepted), "withdraw_max_percent",
        (json_int_t)reload->guarded_percent);
}

/* What was wrong with the last change that was loaded; null while one is. */
static json_t *
describe_faults(const struct admin_bridge *admin)
{
    bool loading = strcmp(policy_store_state(admin->policies), "loading") == 0;
    return loading ? json_null() : policy_json_errors(policy_store_errors(admin->policies));
}

static json_t *
describe_reload(const struct admin_bridge *admin, struct now now)
{
    const struct reload *reload = bridge_reload(admin->bridge);
    bool waits = reload->state == RELOAD_CONFIRMING;
    const struct policy_store_status *status = policy_store_status(admin->policies);
    return json_pack("{s:o,s:s,s:s,s:s,s:o,s:o,s:o}", "number", admin_u64(status->number),
        "previous_outcome", policy_store_outcome_name(status->previous_outcome), "state",
        policy_store_state(admin->policies), "outcome", policy_store_outcome_name(status->outcome),
        "faults", describe_faults(admin), "confirm_seconds_left",
        waits ? admin_seconds(instant_between(now.mono, reload->due)) : json_null(), "guarded",
        describe_guard(admin));
}

void
admin_policy_serve(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    const struct policy_version *version = policy_store_version(admin->policies, 0);
    const struct policy_version *used = policy_store_in_use(admin->policies);
    admin_reply_json(call->response,
        json_pack("{s:I,s:o,s:s,s:s,s:o,s:o,s:o,s:o}", "version", (json_int_t)version->number,
            "applied_at", admin_time(version->applied_at), "author", version->author, "origin",
            policy_origin_name(version->origin), "policies", describe_policies(used), "unshares",
            unshares_list_holding(admin->unshares.set), "reload", describe_reload(admin, call->now),
            "reloads",
            admin_counts(policy_store_status(admin->policies)->counts, POLICY_STORE_OUTCOMES,
                policy_store_outcome_name)));
}

static json_t *
describe_value(const char *value)
{
    return admin_text_or_null(
        value == NULL ? SPAN_NONE : printable_cut(span_from_text(value), VALUE_SHOWN_MAX));
}

static json_t *
describe_keys(const struct policy_diff *diff)
{
    json_t *groups = json_array();
    for (size_t i = 0; diff != NULL && i < diff->group_count; i++) {
        const struct policy_diff_group *group = &diff->groups[i];
        if (group->changes.count == 0) {
            continue;
        }
        json_t *links = json_array();
        json_t *changes = json_array();
        const char *names = (const char *)group->links.data;
        for (size_t at = 0; at < group->links.size; at += strlen(&names[at]) + 1) {
            (void)json_array_append_new(links, json_string(&names[at]));
        }
        for (size_t j = 0; j < group->changes.count; j++) {
            const struct config_change *change = &group->changes.items[j];
            (void)json_array_append_new(changes,
                json_pack("{s:o,s:o,s:o}", "key", describe_value(change->key), "before",
                    describe_value(change->before), "after", describe_value(change->after)));
        }
        (void)json_array_append_new(groups, json_pack("{s:o,s:o,s:b}", "links", links, "changes",
                                                changes, "more", group->changes.more));
    }
    return groups;
}

/* The bytes of the files of `set` that `other` lacks. */
static size_t
measure_changed(const struct policy_set *set, const struct policy_set *other)
{
    size_t size = 0;
    for (size_t i = 0; i < set->file_count; i++) {
        const struct policy_yaml *loaded = set->files[i]->loaded;
        bool is_common = false;
        for (size_t k = 0; !is_common && k < other->file_count; k++) {
            is_common = set->files[i] == other->files[k];
        }
        for (size_t k = 0; !is_common && k <= loaded->included_count; k++) {
            size +=
                yaml_doc_text(k < loaded->included_count ? loaded->included[k] : loaded->doc).size;
        }
    }
    return size;
}

/* The keys that a version has changed. null: the one `before` is not kept, or they are too large. */
static json_t *
describe_version_keys(const struct policy_version *before, const struct policy_version *version)
{
    if (before == NULL || measure_changed(&before->set, &version->set) +
                                  measure_changed(&version->set, &before->set) >
                              COMPARED_SIZE_MAX) {
        return json_null();
    }
    struct policy_diff *diff = calloc(1, sizeof(*diff));
    if (diff == NULL) {
        return json_null();
    }
    json_t *keys =
        policy_diff_compare(diff, &before->set, &version->set) ? describe_keys(diff) : json_null();
    policy_diff_destroy(diff);
    free(diff);
    return keys;
}

void
admin_policy_serve_versions(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    const struct policy_version *version;
    uint64_t detailed = 0;
    if (!admin_query_number(call, "changes", UINT32_MAX, &detailed)) {
        return;
    }
    json_t *list = json_array();
    for (uint32_t i = 0; (version = policy_store_version(admin->policies, i)) != NULL; i++) {
        json_t *names = json_array();
        for (size_t file = 0; file < version->set.file_count; file++) {
            (void)json_array_append_new(
                names, admin_text(version->set.files[file]->loaded->source.name));
        }
        (void)json_array_append_new(list,
            json_pack("{s:I,s:o,s:s,s:s,s:b,s:o}", "version", (json_int_t)version->number,
                "applied_at", admin_time(version->applied_at), "author", version->author, "origin",
                policy_origin_name(version->origin), "current", i == 0, "policies", names));
        if (detailed > 0 && version->number == detailed) {
            (void)json_object_set_new(json_array_get(list, i), "keys",
                describe_version_keys(policy_store_version(admin->policies, i + 1), version));
        }
    }
    admin_reply_json(call->response, json_pack("{s:o}", "versions", list));
}

/* ---- What another would change ---- */

json_t *
admin_policy_describe_counts(const uint64_t counts[RIB_DIFFERENCE_KIND_COUNT])
{
    json_t *json = json_object();
    for (uint32_t i = 0; i < RIB_DIFFERENCE_KIND_COUNT; i++) {
        (void)json_object_set_new(json, rib_difference_kind_name(i), admin_u64(counts[i]));
    }
    return json;
}

json_t *
admin_policy_describe_difference(const struct rib_difference *item, enum policy_subject subject)
{
    return json_pack("{s:s*,s:s,s:s,s:o,s:o*,s:o,s:o,s:o,s:o,s:o*}", "section",
        section_name(subject), "kind", rib_difference_kind_name(item->kind), "direction",
        admin_bridge_direction(item->direction), "function", admin_text(item->function), "version",
        subject == POLICY_FUNCTIONS ? admin_text(item->version) : NULL, "before",
        admin_text_or_null(item->before), "after", admin_text_or_null(item->after), "rule_before",
        admin_text_or_null(item->rule_before), "rule_after", admin_text_or_null(item->rule_after),
        "at", item->at.ns == 0 ? NULL : admin_time(item->at));
}

/* Item 0 of a link opens its object; its differences follow. */
static bool
list_difference(void *state)
{
    struct admin_link_stream *at = state;
    const struct admin_bridge *admin = at->stream.admin;
    if (at->item == 0 && !admin_bridge_seek_link(admin, &at->link)) {
        return admin_stream_end_list(&at->stream, json_object());
    }
    /* The counts are the sums of all subjects, whose items follow each other. */
    struct rib_comparison comparison = bridge_comparison(admin->bridge, at->link, POLICY_FUNCTIONS);
    const struct rib_difference *item =
        at->item > 0 && at->item <= comparison.item_count ? &comparison.items[at->item - 1] : NULL;
    enum policy_subject subject = POLICY_FUNCTIONS;
    uint64_t in_sections = 0;
    for (enum policy_subject each = POLICY_TOPICS; each < POLICY_SUBJECT_COUNT; each++) {
        const struct rib_comparison section = bridge_comparison(admin->bridge, at->link, each);
        if (at->item > comparison.item_count &&
            at->item <= comparison.item_count + section.item_count) {
            item = &section.items[at->item - 1 - comparison.item_count];
            subject = each;
        }
        comparison.item_count += section.item_count;
        in_sections += section.compared;
        comparison.accepted += section.accepted;
        for (uint32_t i = 0; i < RIB_DIFFERENCE_KIND_COUNT; i++) {
            comparison.counts[i] += section.counts[i];
        }
    }
    if (at->item == 0 && !comparison.is_there) {
        at->link++;
    } else if (at->item == 0) {
        admin_stream_begin_list(&at->stream,
            json_pack("{s:o,s:b,s:o,s:o,s:o,s:o}", "link",
                admin_text(bridge_link_stats(admin->bridge, at->link).name), "whole",
                comparison.whole, "compared", admin_u64(comparison.compared + in_sections),
                "compared_in_sections", admin_u64(in_sections), "accepted",
                admin_u64(comparison.accepted), "counts",
                admin_policy_describe_counts(comparison.counts)),
            "differences");
        at->item++;
    } else if (item != NULL) {
        admin_stream_add(&at->stream, admin_policy_describe_difference(item, subject));
        at->item++;
    } else {
        json_end_array(&at->stream.json);
        json_end_object(&at->stream.json);
        at->link++;
        at->item = 0;
    }
    return true;
}

void
admin_policy_serve_differences(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    bridge_shadow_refresh(admin->bridge, call->now);
    struct admin_link_stream *at = admin_stream_create(self, call, sizeof(*at), list_difference);
    if (at != NULL) {
        admin_stream_begin_list(&at->stream,
            json_pack("{s:s,s:s,s:o,s:o,s:b}", "state", policy_store_state(admin->policies),
                "outcome", policy_store_outcome_name(policy_store_status(admin->policies)->outcome),
                "keys", describe_keys(policy_store_diff(admin->policies)), "discards",
                admin_backlogs_describe_previews(admin), "needs_force",
                bridge_reload(admin->bridge)->needs_force),
            "links");
    }
}

/* ---- Rules ---- */

struct service_hits {
    struct span rule_id;
    uint64_t count;
};

static void
count_service(void *owner, const struct service_entry *entry)
{
    struct service_hits *hits = owner;
    hits->count += span_equal(entry->rule_id, hits->rule_id);
}

/* A topic rule counts publications since the start. A service rule counts the records that it decides now. */
static struct rib_rule_use
use_of(const struct admin_link *link, enum policy_subject subject, enum policy_direction direction,
    uint32_t rule, struct span id)
{
    const struct bridge *bridge = link->admin->bridge;
    struct rib_rule_use use = { .hits = 0 };
    if (subject == POLICY_FUNCTIONS) {
        use = rib_rule_use(bridge_rib(bridge), link->stats.index, direction, rule);
    } else if (subject == POLICY_SERVICES) {
        struct service_hits hits = { .rule_id = id };
        struct service_walk walk = { .session = link->stats.session_id,
            .direction = direction,
            .owner = &hits,
            .visit = count_service };
        (void)bridge_walk_services(link->admin->bridge, &walk, UINT32_MAX);
        use.hits = hits.count;
        use.last_hit.ns = use.hits == 0 ? 0 : link->now.wall.ns;
    } else if (rule < admin_topic_rule_count(link, direction)) {
        const struct topic_rule_view view = admin_topic_rule(link, direction, rule);
        use.hits = view.use.passed + view.use.dropped;
        use.last_hit.ns = use.hits == 0 ? 0
                                        : link->now.wall.ns - (int64_t)admin_topics_rule_age(
                                                                  link, direction, &view);
    }
    return use;
}

static json_t *
describe_rule(const struct admin_link *link, enum policy_subject subject,
    enum policy_direction direction, uint32_t rule)
{
    const struct rib *rib = bridge_rib(link->admin->bridge);
    struct span id = rule == POLICY_NO_RULE
                         ? SPAN("default")
                         : policy_rule_id(admin_section_of(link, subject), direction, rule);
    struct rib_rule_use use = use_of(link, subject, direction, rule, id);
    return json_pack("{s:o,s:o,s:s*,s:s,s:o,s:o,s:o,s:o}", "policy",
        admin_text(policy_name(rib_policy(rib, link->stats.index))), "link",
        admin_text(link->stats.name), "section", section_name(subject), "direction",
        admin_bridge_direction(direction), "rule", admin_text(id), "hits", admin_u64(use.hits),
        "last_hit", admin_time_or_null(use.last_hit), "since",
        admin_time(subject == POLICY_TOPICS ? link->admin->admin.started.wall
                                            : rib_policy_since(rib, link->stats.index)));
}

/* The items of each section of a link: export rules, their default, import rules, their default. That of topics is not counted. */
static bool
list_rule(void *state)
{
    struct admin_link_stream *at = state;
    const struct admin_bridge *admin = at->stream.admin;
    if (at->link >= bridge_link_count(admin->bridge)) {
        return admin_stream_end_list(&at->stream, json_object());
    }
    struct policy *policy = rib_policy(bridge_rib(admin->bridge), at->link);
    uint32_t rule = at->item++;
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct policy *section = policy_section(policy, subject);
        for (enum policy_direction direction = POLICY_EXPORT;
             section != NULL && direction <= POLICY_IMPORT; direction++) {
            uint32_t count = policy_rule_count(section, direction);
            uint32_t item_count = count + (subject != POLICY_TOPICS);
            if (rule < item_count) {
                const struct admin_link link = admin_link_read(admin, at->link, at->stream.now);
                admin_stream_add(&at->stream, describe_rule(&link, subject, direction,
                                                  rule == count ? POLICY_NO_RULE : rule));
                return true;
            }
            rule -= item_count;
        }
    }
    at->link++;
    at->item = 0;
    return true;
}

void
admin_policy_serve_stats(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct wall since = { .ns = 0 };
    for (uint32_t i = 0; i < bridge_link_count(admin->bridge); i++) {
        struct wall its = rib_policy_since(bridge_rib(admin->bridge), i);
        since = its.ns > since.ns ? its : since;
    }
    struct admin_link_stream *at = admin_stream_create(self, call, sizeof(*at), list_rule);
    if (at != NULL) {
        admin_stream_begin_list(
            &at->stream, json_pack("{s:o}", "since", admin_time(since)), "rules");
    }
}

/* ---- The rules of one link, as they are written ---- */

/* Enough for the summaries of 10,000 rules whose texts have the greatest length. */
#define SUMMARIES_MEMORY_MAX ((size_t)64 * 1024 * 1024)

struct summary_stream {
    struct admin_stream stream;
    uint32_t link;
    const struct policy_rule_summary *next;
    uint32_t begun_sides; /* bits by subject and direction: their stored unshares are listed */
};

/* The stored unshares of the next rule's section and direction, as rules that stand above it. */
static void
list_unshares(struct summary_stream *at, const json_t *unshares)
{
    const struct policy_rule_summary *next = at->next;
    UNSHARES_EACH (unshares, id, unshare) {
        const struct policy_scope scope = unshare_scope(unshare);
        if (unshare_is_lifted(unshare) || scope.direction != next->direction ||
            (scope.origin == NULL && scope.subject != next->subject)) {
            continue;
        }
        const struct reason names = unshare_describe_names(unshare);
        const struct reason author = unshare_describe_author(unshare);
        json_t *rule = policy_json_rule(&(struct policy_rule_summary){ .subject = next->subject,
            .direction = next->direction,
            .id = span_from_text(id),
            .match = span_from_text(names.text),
            .reason = span_from_text(author.text) });
        (void)json_object_update_new(rule, json_pack("{s:n,s:n}", "hits", "inactive"));
        admin_stream_add(&at->stream, rule);
    }
}

/* null for the default of topics, which is not counted, and for a rule that a reload has moved since the request. */
static json_t *
describe_hits(const struct summary_stream *at, const struct policy_rule_summary *rule)
{
    const struct admin_bridge *admin = at->stream.admin;
    if (!bridge_link_is_there(admin->bridge, at->link)) {
        return json_null();
    }
    const struct admin_link link = admin_link_read(admin, at->link, at->stream.now);
    const struct policy *section = admin_section_of(&link, rule->subject);
    if (section == NULL) {
        return json_null();
    }
    bool is_counted =
        rule->index == POLICY_NO_RULE
            ? rule->subject != POLICY_TOPICS
            : rule->index < policy_rule_count(section, rule->direction) &&
                  span_equal(policy_rule_id(section, rule->direction, rule->index), rule->id);
    return is_counted
               ? admin_u64(
                     use_of(&link, rule->subject, rule->direction, rule->index, rule->id).hits)
               : json_null();
}

static bool
list_summary(void *state)
{
    struct summary_stream *at = state;
    if (at->next == NULL) {
        return admin_stream_end_list(&at->stream, json_object());
    }
    const struct admin_bridge *admin = at->stream.admin;
    const json_t *unshares = bridge_link_is_there(admin->bridge, at->link)
                                 ? admin_unshares_of_link(admin, at->link)
                                 : NULL;
    const uint32_t side = UINT32_C(1) << (2 * at->next->subject + at->next->direction);
    if ((at->begun_sides & side) == 0) {
        at->begun_sides |= side;
        list_unshares(at, unshares);
    }
    if (at->next->is_copy) {
        at->next = at->next->next;
        return true;
    }
    json_t *rule = policy_json_rule(at->next);
    (void)json_object_set_new(rule, "hits", describe_hits(at, at->next));
    int64_t now_ns = at->stream.now.wall.ns;
    (void)json_object_set_new(rule, "inactive",
        admin_string_or_null(now_ns >= at->next->valid.until.ns ? "expired"
                             : now_ns < at->next->valid.from.ns ? "pending"
                                                                : NULL));
    admin_stream_add(&at->stream, rule);
    at->next = at->next->next;
    return true;
}

void
admin_policy_serve_rules(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    uint32_t session = ADMIN_ANY_LINK;
    if (!admin_bridge_query_link(admin, call, &session)) {
        return;
    }
    if (session == ADMIN_ANY_LINK) {
        admin_reply_error(call->response, 400, "link is missing; add link=NAME");
        return;
    }
    struct summary_stream *at = admin_stream_create(self, call, sizeof(*at), list_summary);
    if (at == NULL) {
        return;
    }
    at->stream.mem.cap = SUMMARIES_MEMORY_MAX;
    at->link = session_id_link(session);
    const struct policy_file *file = policy_store_in_use(admin->policies)->set.of_link[at->link];
    admin_stream_begin_list(&at->stream,
        json_pack("{s:o,s:o}", "link", admin_text(bridge_link_stats(admin->bridge, at->link).name),
            "file", admin_string_or_null(file == NULL ? NULL : yaml_doc_name(file->loaded->doc))),
        "rules");
    if (file != NULL) {
        struct mem mem;
        struct policy_yaml *whole = policy_file_open(file, &mem);
        struct policy_overlay *overlay = NULL;
        struct policy_rule_summary *rules =
            whole != NULL && unshares_create_overlay(
                                 admin_unshares_of_link(admin, at->link), &at->stream.mem, &overlay)
                ? policy_yaml_summarize(whole, &at->stream.arena)
                : NULL;
        for (struct policy_rule_summary *rule = rules; rule != NULL; rule = rule->next) {
            rule->is_copy = policy_overlay_replaces(overlay,
                policy_section(whole->policy, rule->subject), rule->direction, rule->index);
        }
        at->next = rules;
        policy_overlay_unref(overlay);
        policy_file_close(file, whole);
        if (at->next == NULL) {
            admin_stream_add(&at->stream, NULL);
        }
    }
}
