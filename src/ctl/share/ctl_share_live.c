/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_live.c - what share and unshare ask and tell the running bridge, besides the reload. */
#include "config/value/value.h"
#include "core/limits.h"
#include "core/wire/pubsub.h"
#include "ctl/share/ctl_share.h"
#include "ctl/show/ctl_view.h"

/* A silence of this length retires a function or topic. */
#define IN_USE_SECONDS (2 * 3600)

json_t *
share_live_list(const struct sharing *sharing, enum policy_subject subject)
{
    const char *kind = policy_subject_name(subject);
    if (json_object_get(sharing->listed, kind) == NULL && sharing->bridge != NULL) {
        json_t *answer = ctl_get(sharing->bridge, ctl_cell("/v1/%s", kind).text,
            ctl_path("link=%s%s", sharing->link->name,
                subject == POLICY_FUNCTIONS ? "&limit=1000000" : "")
                .text);
        (void)json_object_set(sharing->listed, kind, ctl_at(answer, kind));
        json_decref(answer);
    }
    json_t *rows = json_array();
    (void)json_array_extend(rows, json_object_get(sharing->listed, kind));
    return rows;
}

/* Whether a row of /v1/functions is in the scope, and on the side of those that pass or of those that do not. */
static bool
has_function(
    struct sharing *sharing, const struct policy_scope *scope, const json_t *row, bool passes)
{
    static const char *const sides[2][2] = { { "denied", "exported" }, { "rejected", "imported" } };
    return ctl_is(row, "side", sides[scope->direction][passes]) &&
           share_covers(sharing, scope, ctl_text(row, passes ? "source_name" : "name"),
               passes ? ctl_text(row, "origin") : "");
}

/* A function that the pattern matches once it has this prefix, whether it crosses or not; or NULL. */
static const char *
find_behind_prefix(
    struct sharing *sharing, struct policy_scope scope, const char *prefix, const json_t *functions)
{
    size_t size = strlen(prefix);
    if (size == 0 || strncmp(scope.pattern, prefix, size) != 0) {
        return NULL;
    }
    scope.pattern += size;
    CTL_EACH (row, functions) {
        bool passes = has_function(sharing, &scope, row, true);
        if (passes || has_function(sharing, &scope, row, false)) {
            return ctl_text(row, passes ? "source_name" : "name");
        }
    }
    return NULL;
}

/* The same for the prefixes of our rules, and for the one that partners usually give our exports. */
static const char *
find_unprefixed(struct sharing *sharing, const struct policy_scope *scope, const json_t *functions)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, sharing->before);
    struct reason prefix;
    reason_set(&prefix, "%s.", sharing->peer->config->bridge.federation);
    const char *source = scope->direction == POLICY_EXPORT
                             ? find_behind_prefix(sharing, *scope, prefix.text, functions)
                             : NULL;
    for (uint32_t i = 0; source == NULL && i < rules.count; i++) {
        if (policy_draft_find_prefix(&rules.items[i], &prefix)) {
            source = find_behind_prefix(sharing, *scope, prefix.text, functions);
        }
    }
    return source;
}

static bool
check_name(struct sharing *sharing, struct share_item *item, const json_t *functions)
{
    const struct policy_scope *scope = &item->scope;
    const char *source = NULL;
    CTL_EACH (row, functions) {
        if (has_function(sharing, scope, row, true) || has_function(sharing, scope, row, false)) {
            return true;
        }
        if (ctl_is(row, "side", scope->direction == POLICY_EXPORT ? "exported" : "imported") &&
            share_covers(sharing, scope, ctl_text(row, "name"), "")) {
            source = ctl_text(row, "source_name");
        }
    }
    if (sharing->shares && !share_is_merged(sharing, scope)) {
        source = source != NULL ? source : find_unprefixed(sharing, scope, functions);
        item->is_renamed = source != NULL;
    }
    if (source != NULL && !sharing->shares && !sharing->peer->force) {
        return peering_fail(sharing->peer,
            "nothing was changed: %s matches only after a rename; give the earlier name, such as "
            "%s",
            share_option(scope).text, reason_escape(span_from_text(source)).text);
    }
    if (source != NULL) {
        share_warn(sharing, "%s matches only after a rename; give the earlier name, such as %s",
            share_option(scope).text, reason_escape(span_from_text(source)).text);
    } else if (!share_is_merged(sharing, scope)) {
        /* The list has only one of the functions that are merged under a name, so it proves nothing of those. */
        item->is_unmatched = true;
        share_warn(sharing, "%s matches no function that %s now", share_option(scope).text,
            scope->direction == POLICY_EXPORT ? "our cluster has" : "the partner offers");
    }
    return true;
}

/* The origin of a name in the scope that another link imports now; empty: there is none. */
static struct reason
find_imported_origin(struct sharing *sharing, const struct policy_scope *scope)
{
    static const char *const routes[][3] = { { "/v1/functions", "side=imported&limit=1000000",
                                                 "functions" },
        { "/v1/topics", NULL, "links" }, { "/v1/services", NULL, "services" } };
    const char *const *route = routes[scope->subject];
    const bool is_topic = scope->subject == POLICY_TOPICS;
    struct reason origin = { "" };
    json_t *answer = ctl_get(sharing->bridge, route[0], route[1]);
    CTL_EACH (item, ctl_at(answer, route[2])) {
        json_t *rows =
            is_topic ? json_incref(ctl_at(item, "import.topics")) : json_pack("[O]", item);
        bool is_other =
            !span_is(ctl_link_name(item, is_topic ? "name" : "link"), sharing->link->name) &&
            (scope->subject != POLICY_SERVICES || ctl_is(item, "direction", "import"));
        CTL_EACH (row, is_other ? rows : NULL) {
            const char *name = ctl_text(row, scope->subject == POLICY_FUNCTIONS ? "name" : "as");
            if (name[0] != '\0' && share_covers(sharing, scope, name, "")) {
                reason_set(
                    &origin, "%s", reason_escape(span_from_text(ctl_text(row, "origin"))).text);
            }
        }
        json_decref(rows);
    }
    json_decref(answer);
    return origin;
}

/* The row of a denied function has no origin, so the bridge is asked for that. */
static bool
has_own_function(struct sharing *sharing, const struct policy_scope *scope, const json_t *functions)
{
    bool has = false;
    CTL_EACH (row, functions) {
        bool passes = has_function(sharing, scope, row, true);
        if (has || !(passes || has_function(sharing, scope, row, false))) {
            continue;
        }
        const char *const arguments[][2] = { { "link", sharing->link->name },
            { "direction", "export" },
            { "function", ctl_text(row, passes ? "source_name" : "name") } };
        json_t *answer = ctl_get_query(
            sharing->bridge, "/v1/policy/explain", arguments, COUNT_OF(arguments), 4096, "");
        CTL_EACH (one, ctl_at(answer, "explanations")) {
            has = has || ctl_is(one, "in.origin", sharing->peer->config->bridge.federation);
        }
        json_decref(answer);
    }
    return has;
}

/* A new rule for a pattern passes on no import. false: only imports have these functions, so the share would achieve nothing. */
static bool
check_not_imported(struct sharing *sharing, struct share_item *item, const json_t *functions)
{
    const struct policy_scope *scope = &item->scope;
    if (!sharing->shares || scope->pattern == NULL || scope->direction != POLICY_EXPORT ||
        share_passes_on(sharing, scope)) {
        return true;
    }
    const struct reason origin = find_imported_origin(sharing, scope);
    if (origin.text[0] == '\0') {
        return true;
    }
    struct reason text;
    reason_set(&text,
        "%s matches an import from %s, but it exports only what our own cluster has; use "
        "--transit %s, or a rule with transit: true",
        share_option(scope).text, origin.text, origin.text);
    if (scope->subject == POLICY_FUNCTIONS && !item->terms.adds_no_rule && !sharing->adds_rule &&
        !item->before.has_rules && !has_own_function(sharing, scope, functions)) {
        return peering_fail(sharing->peer, "nothing was changed: %s", text.text);
    }
    if (!item->lacks_transit) {
        share_warn(sharing, "%s", text.text);
    }
    item->lacks_transit = true;
    return true;
}

bool
share_live_check_names(struct sharing *sharing)
{
    bool is_good = true;
    json_t *functions = share_live_list(sharing, POLICY_FUNCTIONS);
    for (size_t i = 0; sharing->bridge != NULL && i < sharing->item_count; i++) {
        const struct policy_scope *scope = &sharing->items[i].scope;
        is_good = is_good && check_not_imported(sharing, &sharing->items[i], functions);
        if (scope->subject == POLICY_FUNCTIONS && scope->pattern != NULL) {
            is_good = is_good && check_name(sharing, &sharing->items[i], functions);
        } else if (scope->subject == POLICY_SERVICES && scope->pattern != NULL &&
                   strchr(scope->pattern, '.') == NULL && strstr(scope->pattern, "**") == NULL) {
            share_warn(sharing, "%s matches no service record; write NAME.NAMESPACE",
                share_option(scope).text);
        }
    }
    json_decref(functions);
    return is_good;
}

static bool
is_renamed_into(struct sharing *sharing, const struct policy_scope *scope, const char *source,
    const char *result, const json_t *row)
{
    bool remains = source[0] != '\0' && share_covers(sharing, scope, result, "");
    for (size_t i = 0; remains && i < sharing->item_count; i++) {
        const struct policy_scope *other = &sharing->items[i].scope;
        remains = other->subject != scope->subject || other->direction != scope->direction ||
                  !share_covers(sharing, other, source, ctl_text(row, "origin"));
    }
    return remains;
}

bool
share_live_has_renamed(struct sharing *sharing, const struct policy_scope *scope)
{
    bool is_export = scope->direction == POLICY_EXPORT;
    bool is_topic = scope->subject == POLICY_TOPICS;
    bool has = false;
    json_t *rows = is_topic ? peering_get(sharing->peer, "/v1/topics", "links", false)
                            : share_live_list(sharing, scope->subject);
    CTL_EACH (row, rows) {
        if (scope->subject == POLICY_FUNCTIONS) {
            has = has || (ctl_is(row, "side", is_export ? "exported" : "imported") &&
                             is_renamed_into(sharing, scope, ctl_text(row, "source_name"),
                                 ctl_text(row, "name"), row));
        } else if (!is_topic) {
            has = has || (ctl_is(row, "direction", share_direction(scope)) &&
                             ctl_is(row, "result", "passed") &&
                             is_renamed_into(sharing, scope, ctl_text(row, "service"),
                                 ctl_text(row, "as"), row));
        } else if (span_is(ctl_link_name(row, "name"), sharing->link->name)) {
            CTL_EACH (one, ctl_at(row, is_export ? "export.topics" : "import.topics")) {
                has = has || is_renamed_into(
                                 sharing, scope, ctl_text(one, "topic"), ctl_text(one, "as"), one);
            }
        }
    }
    json_decref(rows);
    return has;
}

/* ---- Recent use ---- */

static bool
is_affected(const struct sharing *sharing, struct span link)
{
    return peering_has_text(sharing->links, ctl_cell("%.*s", SPAN_ARGS(link)).text);
}

/* Whether an item before that of `scope` has the name, so that its use is counted already. */
static bool
is_counted(
    struct sharing *sharing, const struct policy_scope *scope, const char *name, const char *origin)
{
    bool is_found = false;
    for (const struct share_item *item = sharing->items; !is_found && &item->scope != scope;
         item++) {
        is_found = item->scope.subject == scope->subject &&
                   item->scope.direction == scope->direction &&
                   share_covers(sharing, &item->scope, name, origin);
    }
    return is_found;
}

/* The comment by which share recognizes the silences of an unshare. */
static struct reason
comment_of(const struct sharing *sharing, const struct policy_scope *scope)
{
    struct reason comment;
    reason_set(&comment, "unshare %s %s", sharing->link->name, share_option(scope).text);
    return comment;
}

/* Count uses of `name`, as our cluster calls it, and note the silence that covers it. */
static void
add_use(struct sharing *sharing, const struct policy_scope *scope, const char *name,
    json_int_t count, const char *silence)
{
    const char *kind = policy_subject_noun(scope->subject);
    (void)json_object_set_new(sharing->silences, ctl_path("%s %s", kind, silence).text,
        json_pack("{s:s,s:i,s:s,s:s}", kind, silence, "seconds", IN_USE_SECONDS, "author",
            sharing->peer->author, "comment", comment_of(sharing, scope).text));
    const struct ctl_path key = ctl_path("%s %s %s", kind, share_direction(scope), name);
    const json_t *row = json_object_get(sharing->use_by_name, key.text);
    if (row == NULL && count > 0) {
        json_t *added = json_pack("{s:s,s:s,s:s,s:I}", "kind", kind, "direction",
            share_direction(scope), "name", name, "count", count);
        (void)json_object_set(sharing->use_by_name, key.text, added);
        (void)json_array_append_new(sharing->use, added);
    } else if (row != NULL && scope->subject != POLICY_FUNCTIONS) {
        /* A function's count has the calls of all its origins, and a topic's those of one row. */
        (void)json_integer_set(ctl_at(row, "count"), ctl_integer(row, "count") + count);
    }
}

/* The calls of all siblings, as rows of /v1/usage. */
struct calls {
    json_t *rows;
    json_t *by_function; /* {NAME: [row]} */
    bool is_complete;    /* else a function without a row may be in use too */
};

static json_t *
group_by_function(json_t *rows)
{
    json_t *groups = json_object();
    CTL_EACH (row, rows) {
        const char *name = ctl_text(row, "function");
        if (json_object_get(groups, name) == NULL) {
            (void)json_object_set_new(groups, name, json_array());
        }
        (void)json_array_append(json_object_get(groups, name), json_array_get(rows, row_at));
    }
    return groups;
}

/* The name by which a silence covers a function on one link alone. */
static struct ctl_path
subject_on_link(const json_t *link, const struct policy_scope *scope, const char *name)
{
    return ctl_path("%s:%s:%s", json_string_value(link), share_direction(scope), name);
}

/* A function that other links use is silenced on the affected links alone, so that its faults there still raise alerts. */
static void
add_function(struct sharing *sharing, const struct policy_scope *scope, const char *name,
    const struct calls *calls)
{
    json_int_t count = 0;
    bool has_other_use = false;
    CTL_EACH (row, json_object_get(calls->by_function, name)) {
        bool has_direction = ctl_is(row, "direction", share_direction(scope));
        if (has_direction && is_affected(sharing, ctl_link_name(row, "link"))) {
            count += ctl_integer(row, "calls");
        } else {
            /* The exports in transit end together with their import. */
            has_other_use = has_other_use || has_direction || scope->direction == POLICY_EXPORT;
        }
    }
    CTL_EACH (link, sharing->links) {
        add_use(sharing, scope, name, count,
            has_other_use ? subject_on_link(link, scope, name).text : name);
        if (!has_other_use) {
            break;
        }
    }
}

/* The recorded calls also name functions that are gone, as when the partner has unshared them first. */
static void
add_functions(struct sharing *sharing, const struct policy_scope *scope, const json_t *functions,
    const struct calls *calls)
{
    bool is_export = scope->direction == POLICY_EXPORT;
    json_t *names = json_object();
    const char *name = NULL;
    const json_t *value = NULL;
    CTL_EACH (row, calls->rows) {
        const json_t *facts = json_array_get(ctl_at(row, "facts"), 0);
        const char *judged = ctl_text(row, is_export ? "function" : "link_function");
        if (judged[0] != '\0' && ctl_is(row, "direction", share_direction(scope)) &&
            is_affected(sharing, ctl_link_name(row, "link")) &&
            share_covers(sharing, scope, judged, ctl_text(facts, "origin")) &&
            !is_counted(sharing, scope, judged, ctl_text(facts, "origin"))) {
            (void)json_object_set_new(names, ctl_text(row, "function"), json_true());
        }
    }
    CTL_EACH (row, calls->is_complete ? NULL : functions) {
        if (has_function(sharing, scope, row, true) &&
            !is_counted(sharing, scope, ctl_text(row, "source_name"), ctl_text(row, "origin"))) {
            (void)json_object_set_new(
                names, ctl_text(row, is_export ? "source_name" : "name"), json_true());
        }
    }
    json_object_foreach(names, name, value)
    {
        add_function(sharing, scope, name, calls);
    }
    json_decref(names);
}

/* One subscription pattern for all topics of the scope, by their names in our cluster. Where none is exact, the local name itself. */
static struct reason
silence_of_topic(const struct policy_scope *scope, const char *topic, const char *local)
{
    struct reason pattern;
    size_t prefix_size = strlen(local) - strlen(topic);
    bool is_exact = scope->pattern != NULL && strlen(local) >= strlen(topic) &&
                    strcmp(&local[prefix_size], topic) == 0 &&
                    (prefix_size == 0 || local[prefix_size - 1] == '.');
    reason_set(&pattern, "%.*s", is_exact ? (int)prefix_size : 0, local);
    for (struct span rest = span_from_text(scope->pattern); is_exact && rest.size > 0;) {
        struct span segment = span_take_until(&rest, '.');
        segment = span_is(segment, "**") ? SPAN("#") : segment;
        is_exact = segment.size == 1 || span_find(segment, '*') == segment.size;
        reason_add(&pattern, "%.*s%s", SPAN_ARGS(segment), rest.size > 0 ? "." : "");
    }
    if (!is_exact) {
        reason_set(&pattern, "%s", local);
    }
    return pattern;
}

/* Whether the policy before the edit passes on the topic of this row of imports. */
static bool
passes_on_topic(struct sharing *sharing, const struct policy_scope *scope, const json_t *import)
{
    const json_t *way = ctl_at(import, "path");
    uint32_t count = (uint32_t)json_array_size(way);
    struct span *names = arena_take(&sharing->arena, (count + 1) * sizeof(*names));
    CHECK(names != NULL);
    CTL_EACH (name, way) {
        names[name_at] = peering_span(name);
    }
    names[count] = span_from_text(sharing->peer->config->bridge.federation);
    const struct text_list path = { names, count + 1 };
    struct policy_verdict verdict;
    return policy_evaluate_item(policy_section(sharing->before->policy, POLICY_TOPICS),
               POLICY_EXPORT, (struct policy_item){ span_from_text(ctl_text(import, "as")), &path },
               scope->since, &sharing->arena, &verdict) == POLICY_EVALUATED &&
           verdict.action == POLICY_ACCEPT;
}

/* Whether the scope has the topic of a link's row. That row names only the last origin, so the imports of `links` tell the others. */
static bool
has_topic(struct sharing *sharing, const struct policy_scope *scope, const json_t *row,
    const json_t *links)
{
    const char *topic = ctl_text(row, "topic");
    bool has = share_covers(sharing, scope, topic, ctl_text(row, "origin"));
    CTL_EACH (link, scope->origin == NULL ? NULL : links) {
        CTL_EACH (import, ctl_at(link, "import.topics")) {
            has = has || (ctl_is(import, "origin", scope->origin) && ctl_is(import, "as", topic) &&
                             ctl_integer(import, "passed") > 0 &&
                             ctl_real(import, "seconds_ago") < IN_USE_SECONDS &&
                             passes_on_topic(sharing, scope, import));
        }
    }
    return has;
}

/* Whether `scope` is the first item that has the topic, so that its use is counted once. */
static bool
counts_topic(struct sharing *sharing, const struct policy_scope *scope, const json_t *row,
    const json_t *links)
{
    for (const struct share_item *item = sharing->items; &item->scope != scope; item++) {
        if (item->scope.subject == scope->subject && item->scope.direction == scope->direction &&
            has_topic(sharing, &item->scope, row, links)) {
            return false;
        }
    }
    return has_topic(sharing, scope, row, links);
}

static void
add_topics(struct sharing *sharing, const struct policy_scope *scope, const json_t *link,
    const json_t *links)
{
    bool is_export = scope->direction == POLICY_EXPORT;
    CTL_EACH (row, ctl_at(link, is_export ? "export.topics" : "import.topics")) {
        const char *topic = ctl_text(row, "topic");
        const char *local = is_export ? topic : ctl_text(row, "as");
        if (local[0] != '\0' && ctl_integer(row, "passed") > 0 &&
            ctl_real(row, "seconds_ago") < IN_USE_SECONDS &&
            counts_topic(sharing, scope, row, links)) {
            add_use(sharing, scope, local, ctl_integer(row, "passed"),
                silence_of_topic(scope, topic, local).text);
        }
    }
}

/* The link's backlogs that are not empty, and whose rule decides a topic of the scope. */
static json_t *
list_backlogs(struct sharing *sharing, const struct policy_scope *scope, const json_t *link)
{
    json_t *backlogs = json_array();
    const struct policy_scope_rules rules = policy_scope_rules(scope, sharing->before);
    const bool *decides = policy_scope_find_deciders(scope, sharing->before, &sharing->arena);
    CTL_EACH (backlog, decides == NULL ? NULL : ctl_at(link, "streams.backlogs")) {
        uint32_t i = 0;
        while (i < rules.count && !span_is(rules.items[i].id, ctl_text(backlog, "rule"))) {
            i++;
        }
        if (i < rules.count && decides[i] && ctl_integer(backlog, "waiting") > 0) {
            (void)json_array_append_new(backlogs, json_deep_copy(backlog));
        }
    }
    return backlogs;
}

/* Publications that wait for the partner are judged by the policy when their turn comes. */
static void
warn_of_backlogs(struct sharing *sharing, const struct policy_scope *scope, const json_t *link)
{
    json_t *backlogs = list_backlogs(sharing, scope, link);
    CTL_EACH (backlog, backlogs) {
        sharing->has_backlog = true;
        share_warn(sharing,
            "%" JSON_INTEGER_FORMAT " publications wait in the backlog of rule %s; those of %s "
            "are not sent. They are dropped when their turn comes or they expire, and until "
            "then a share releases them; mpregctl link discard drops the backlog now",
            ctl_integer(backlog, "waiting"), ctl_text(backlog, "rule"), share_option(scope).text);
    }
    json_decref(backlogs);
}

static void
warn_of_shorter_keep(struct sharing *sharing, const struct share_item *item, const json_t *links)
{
    uint64_t for_ns;
    bool is_off = value_read_duration(item->terms.keep, &for_ns) != VALUE_OK;
    double seconds = (double)(is_off ? PUBLICATION_WAIT_MAX_NS : for_ns) / (double)SEC_NS;
    const json_t *link = NULL;
    CTL_EACH (one, links) {
        link =
            span_is(ctl_link_name(one, "name"), sharing->link->name) && link == NULL ? one : link;
    }
    json_t *backlogs = list_backlogs(sharing, &item->scope, link);
    CTL_EACH (backlog, backlogs) {
        if (seconds < ctl_real(backlog, "for_seconds")) {
            share_warn(sharing,
                "%" JSON_INTEGER_FORMAT " publications wait in the backlog of rule %s; for %s, "
                "those older than %s are lost",
                ctl_integer(backlog, "waiting"), ctl_text(backlog, "rule"),
                share_option(&item->scope).text, is_off ? "30s" : item->terms.keep);
        }
    }
    json_decref(backlogs);
}

void
share_live_check_keep(struct sharing *sharing)
{
    for (size_t i = 0; sharing->bridge != NULL && i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        if (item->terms.keep != NULL && item->scope.direction == POLICY_EXPORT) {
            json_t *topics = ctl_get(sharing->bridge, "/v1/topics", NULL);
            warn_of_shorter_keep(sharing, item, ctl_at(topics, "links"));
            json_decref(topics);
        }
    }
}

static void
add_topics_of_links(struct sharing *sharing, const struct policy_scope *scope, const json_t *links)
{
    CTL_EACH (link, links) {
        /* The further sessions of a link, such as eu~2, repeat its counts. */
        if (is_affected(sharing, span_from_text(ctl_text(link, "name")))) {
            add_topics(sharing, scope, link, links);
        }
        if (scope->direction == POLICY_EXPORT && ctl_is(link, "name", sharing->link->name)) {
            warn_of_backlogs(sharing, scope, link);
        }
    }
}

/* Whether a row of a link's topics has passed, and the pattern matches its member `key`. */
static bool
has_passed(const json_t *rows, const char *key, struct span pattern)
{
    CTL_EACH (row, rows) {
        if (ctl_integer(row, "passed") > 0 &&
            pubsub_topic_matches(pattern, span_from_text(ctl_text(row, key)), false)) {
            return true;
        }
    }
    return false;
}

/* The silence of a topic holds for all links, so name one that still carries the topic. */
static void
warn_of_wide_silence(const struct sharing *sharing, struct span pattern, const json_t *links)
{
    CTL_EACH (link, pattern.size == 0 ? NULL : links) {
        const struct span name = ctl_link_name(link, "name");
        if (!is_affected(sharing, name) &&
            (has_passed(ctl_at(link, "export.topics"), "topic", pattern) ||
                has_passed(ctl_at(link, "import.topics"), "as", pattern))) {
            share_warn(sharing,
                "the silence of topic %s also holds back its alerts on link %.*s; see mpregctl "
                "silence",
                reason_escape(pattern).text, SPAN_ARGS(name));
            return;
        }
    }
}

/* A partner learns of an unshare only over the link. */
static void
warn_of_cached_answers(struct sharing *sharing, const struct policy_scope *scope)
{
    const bool *decides = policy_scope_find_deciders(scope, sharing->before, &sharing->arena);
    bool is_cached = false;
    for (uint32_t i = 0; decides != NULL && i < policy_scope_rules(scope, sharing->before).count;
         i++) {
        is_cached = is_cached || (decides[i] && policy_rule_cache(sharing->before->policy,
                                                    scope->direction, i) != NULL);
    }
    json_t *links = is_cached && scope->direction == POLICY_EXPORT
                        ? peering_get(sharing->peer, "/v1/links?view=partners", "links", false)
                        : NULL;
    if (links != NULL && !ctl_is(ctl_local_link(links, sharing->link->name), "state", "up")) {
        share_warn(sharing,
            "the link is not up, so %s may use its cached answers until they expire or the link "
            "returns",
            sharing->link->federation);
    }
    json_decref(links);
}

const char *
share_live_find_use(struct sharing *sharing)
{
    if (sharing->bridge == NULL) {
        return NULL;
    }
    struct ctl all = *sharing->bridge;
    all.bridges = ctl_siblings_list(&all);
    json_t *topics = ctl_gather(&all, "/v1/topics", NULL);
    /* The function of a weekly job is in use for up to 16 days after a call. */
    json_t *stored = ctl_gather(&all, "/v1/usage", "since=16d&details=1&limit=10000");
    bool is_stored = stored != NULL && ctl_at(stored, "error") == NULL;
    json_t *usage = is_stored ? json_incref(stored) : ctl_gather(&all, "/v1/usage/recent", NULL);
    json_t *functions = share_live_list(sharing, POLICY_FUNCTIONS);
    struct calls calls = { ctl_at(usage, "functions"),
        group_by_function(ctl_at(usage, "functions")), is_stored && !ctl_flag(usage, "more") };
    CTL_EACH (bridge, all.bridges) {
        if (ctl_at(bridge, "error") != NULL) {
            share_warn(sharing, "the use on sibling %s is unknown: %s", ctl_text(bridge, "bridge"),
                ctl_text(bridge, "error"));
            calls.is_complete = false;
        }
    }
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct policy_scope *scope = &sharing->items[i].scope;
        if (scope->subject == POLICY_FUNCTIONS) {
            add_functions(sharing, scope, functions, &calls);
            warn_of_cached_answers(sharing, scope);
        } else if (scope->subject == POLICY_TOPICS) {
            add_topics_of_links(sharing, scope, ctl_at(topics, "links"));
        }
    }
    const char *key = NULL;
    const json_t *body = NULL;
    json_object_foreach(sharing->silences, key, body)
    {
        warn_of_wide_silence(
            sharing, span_from_text(ctl_text(body, "topic")), ctl_at(topics, "links"));
    }
    /* After a restore or a loss of state, calls were made that no record shows. */
    const char *period = !is_stored ? "the last minutes"
                         : json_array_size(ctl_at(stored, "gaps")) == 0
                             ? "the last 16 days"
                             : "the recorded part of the last 16 days";
    json_decref(calls.by_function);
    json_decref(functions);
    json_decref(usage);
    json_decref(stored);
    json_decref(topics);
    json_decref(all.bridges);
    return period;
}

/* ---- Silences ---- */

/* Half of what a bridge holds, so that planned work can still be silenced. A part of the names would not prevent the alert. */
#define UNSHARE_SILENCES_MAX 100u

static void
add_silences(const struct sharing *sharing)
{
    if (json_object_size(sharing->silences) > UNSHARE_SILENCES_MAX) {
        share_warn(sharing,
            "%zu silences would be too many; acknowledge the alert instead, see mpregctl alerts",
            json_object_size(sharing->silences));
        return;
    }
    const char *name = NULL;
    json_t *body = NULL;
    size_t refused = 0;
    json_object_foreach(sharing->silences, name, body)
    {
        refused += !ctl_send(sharing->bridge, "/v1/silences/add", json_incref(body));
    }
    if (refused > 0) {
        share_warn(sharing,
            "the bridge has refused %zu of %zu silences; see mpregctl silence and mpregctl alerts",
            refused, json_object_size(sharing->silences));
    }
}

/* Whether the silence is from an unshare on this link or another of the edit, and its function crosses there again. */
static bool
is_shared_again(struct sharing *sharing, const struct policy_scope *scope, const json_t *silence,
    const json_t *functions)
{
    struct span comment = span_from_text(ctl_text(silence, "comment"));
    bool is_export = scope->direction == POLICY_EXPORT;
    if (!span_is(span_take_until(&comment, ' '), "unshare") ||
        !is_affected(sharing, span_take_until(&comment, ' ')) ||
        span_is(span_take_until(&comment, ' '), "--import") == is_export) {
        return false;
    }
    CTL_EACH (row, functions) {
        const char *name = ctl_text(row, is_export ? "source_name" : "name");
        bool is_named = ctl_is(silence, "name", name);
        CTL_EACH (link, sharing->links) {
            is_named = is_named || ctl_is(silence, "name", subject_on_link(link, scope, name).text);
        }
        if (is_named && has_function(sharing, scope, row, true)) {
            return true;
        }
    }
    return false;
}

static void
end_silences(struct sharing *sharing, const struct policy_scope *scope, const json_t *silences,
    const json_t *functions)
{
    CTL_EACH (silence, silences) {
        if (ctl_is(silence, "kind", policy_subject_noun(scope->subject)) &&
            (ctl_is(silence, "comment", comment_of(sharing, scope).text) ||
                (scope->subject == POLICY_FUNCTIONS &&
                    is_shared_again(sharing, scope, silence, functions)))) {
            json_decref(ctl_post(sharing->bridge, "/v1/silences/end",
                json_pack(
                    "{s:s,s:s}", "id", ctl_text(silence, "id"), "author", sharing->peer->author)));
        }
    }
}

void
share_live_set_silences(struct sharing *sharing)
{
    if (sharing->bridge == NULL) {
        return;
    }
    json_t *answer = sharing->shares ? ctl_get(sharing->bridge, "/v1/silences", NULL) : NULL;
    const json_t *silences = ctl_at(answer, "silences");
    json_t *functions =
        json_array_size(silences) > 0 ? share_live_list(sharing, POLICY_FUNCTIONS) : NULL;
    for (size_t i = 0; i < sharing->item_count; i++) {
        end_silences(sharing, &sharing->items[i].scope, silences, functions);
    }
    json_decref(functions);
    json_decref(answer);
    add_silences(sharing);
    (void)ctl_end_change(sharing->bridge, APP_FAILED);
}
