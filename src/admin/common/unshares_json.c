/* SPDX-License-Identifier: Apache-2.0 */
/* unshares_json.c - see unshares_json.h. */
#include "admin/common/unshares_json.h"

#include <string.h>

#include "config/config_link.h"
#include "policy/pattern_search.h"
#include "policy/policy_unshared.h"

/* For one question about two patterns. */
#define PATTERN_MEMORY_MAX ((size_t)16 * 1024 * 1024)

const char *
unshares_next_key(const json_t *object, const char *key)
{
    /* Jansson has no iterator for a constant object. */
    const union {
        const json_t *constant;
        json_t *plain;
    } same = { object };
    return json_object_iter_key(
        key == NULL ? json_object_iter(same.plain)
                    : json_object_iter_next(same.plain, json_object_key_to_iter(key)));
}

/* ---- One unshare ---- */

struct policy_scope
unshare_scope(const json_t *unshare)
{
    struct policy_scope scope = {
        .direction =
            span_is(admin_get_span(unshare, "direction"), "import") ? POLICY_IMPORT : POLICY_EXPORT,
        .pattern = json_string_value(json_object_get(unshare, "pattern")),
        .origin = json_string_value(json_object_get(unshare, "origin")),
    };
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        if (span_is(admin_get_span(unshare, "section"), policy_subject_name(subject))) {
            scope.subject = subject;
        }
    }
    return scope;
}

static struct reason
describe_scope(const struct policy_scope *scope)
{
    struct reason text;
    if (scope->origin != NULL) {
        reason_set(&text, "transit of %s", scope->origin);
    } else {
        reason_set(&text, "%s of %s %s", policy_side_name(POLICY_FUNCTIONS, scope->direction),
            policy_subject_name(scope->subject), scope->pattern);
    }
    return text;
}

struct reason
unshare_describe_names(const json_t *unshare)
{
    const struct policy_scope scope = unshare_scope(unshare);
    struct reason text = describe_scope(&scope);
    const char *separator = ", except ";
    UNSHARES_EACH (json_object_get(unshare, "except"), pattern, by) {
        reason_add(&text, "%s%s", separator, pattern);
        separator = ", ";
    }
    return text;
}

struct reason
unshare_describe_author(const json_t *unshare)
{
    struct reason text;
    reason_set(&text, "unshared by %s on %s at %s",
        reason_escape(admin_get_span(unshare, "author")).text,
        reason_escape(admin_get_span(unshare, "bridge")).text,
        reason_escape(admin_get_span(unshare, "at")).text);
    return text;
}

enum relation { RELATION_INCLUDES, RELATION_MEETS };

/* Whether the first pattern includes or meets the second. Patterns that are not valid do neither. */
static bool
relates(const char *first, enum relation relation, const char *second)
{
    struct pattern both[2];
    struct span witness;
    struct arena arena;
    struct mem mem;
    mem_init(&mem, PATTERN_MEMORY_MAX);
    arena_init(&arena, &mem);
    bool holds =
        pattern_compile(span_from_text(first), &arena, &both[0]) == PATTERN_OK &&
        pattern_compile(span_from_text(second), &arena, &both[1]) == PATTERN_OK &&
        (relation == RELATION_MEETS
                ? pattern_find_common(&both[0], &both[1], &arena, &witness) != PATTERN_NOWHERE
                : strcmp(first, second) == 0 ||
                      pattern_find_outside(both, 1, &both[1], &arena, &witness) == PATTERN_NOWHERE);
    arena_destroy(&arena);
    return holds;
}

static bool
scope_relates(const struct policy_scope *a, enum relation relation, const struct policy_scope *b)
{
    if (a->origin != NULL || b->origin != NULL) {
        return a->origin != NULL && b->origin != NULL && strcmp(a->origin, b->origin) == 0;
    }
    return a->subject == b->subject && a->direction == b->direction &&
           relates(a->pattern, relation, b->pattern);
}

bool
unshare_has_scope(const json_t *unshare, const struct policy_scope *scope)
{
    const struct policy_scope own = unshare_scope(unshare);
    return scope_relates(&own, RELATION_INCLUDES, scope) &&
           scope_relates(scope, RELATION_INCLUDES, &own);
}

static bool
has_exception(const json_t *unshare, enum relation relation, const struct policy_scope *scope)
{
    UNSHARES_EACH (json_object_get(unshare, "except"), pattern, by) {
        if (scope->pattern != NULL && relates(pattern, relation, scope->pattern)) {
            return true;
        }
    }
    return false;
}

bool
unshare_stops(const json_t *unshare, const struct policy_scope *scope, bool in_part)
{
    const struct policy_scope own = unshare_scope(unshare);
    return !unshare_is_lifted(unshare) &&
           scope_relates(&own, in_part ? RELATION_MEETS : RELATION_INCLUDES, scope) &&
           !has_exception(unshare, in_part ? RELATION_INCLUDES : RELATION_MEETS, scope);
}

static bool
is_valid(const char *partner, const char *id, const json_t *unshare)
{
    const struct policy_scope scope = unshare_scope(unshare);
    const json_t *except = json_object_get(unshare, "except");
    bool is_good =
        config_check_federation(partner) == NULL &&
        policy_id_is_of_stored_unshare(span_from_text(id)) &&
        span_is(admin_get_span(unshare, "section"), policy_subject_name(scope.subject)) &&
        span_is(admin_get_span(unshare, "direction"),
            policy_side_name(POLICY_FUNCTIONS, scope.direction)) &&
        (except == NULL || json_is_object(except)) &&
        (scope.origin != NULL
                ? scope.pattern == NULL && config_check_federation(scope.origin) == NULL
                : scope.pattern != NULL &&
                      relates(scope.pattern, RELATION_INCLUDES, scope.pattern));
    UNSHARES_EACH (except, pattern, by) {
        is_good = is_good && relates(pattern, RELATION_INCLUDES, pattern);
    }
    return is_good;
}

/* ---- Sets ---- */

bool
unshares_are_valid(const json_t *set)
{
    bool is_good = json_is_object(set);
    UNSHARES_EACH (set, partner, unshares) {
        is_good = is_good && json_is_object(unshares);
        UNSHARES_EACH (unshares, id, unshare) {
            is_good = is_good && is_valid(partner, id, unshare);
        }
    }
    return is_good;
}

static size_t
count(const json_t *set, bool is_lifted)
{
    size_t found = 0;
    UNSHARES_EACH (set, partner, unshares) {
        UNSHARES_EACH (unshares, id, unshare) {
            found += unshare_is_lifted(unshare) == is_lifted;
        }
    }
    return found;
}

size_t
unshares_count_holding(const json_t *set)
{
    return count(set, false);
}

/* The entry in `set`, which gets a copy of `model` if it has none. NULL: no memory. */
static json_t *
enter(json_t *set, const char *partner, const char *id, const json_t *model)
{
    if (json_object_get(set, partner) == NULL) {
        (void)json_object_set_new(set, partner, json_object());
    }
    json_t *unshares = json_object_get(set, partner);
    if (json_object_get(unshares, id) == NULL) {
        (void)json_object_set_new(unshares, id, json_deep_copy(model));
    }
    return json_object_get(unshares, id);
}

static void
add_exception(json_t *unshare, const char *pattern, json_t *by)
{
    if (json_object_get(unshare, "except") == NULL) {
        (void)json_object_set_new(unshare, "except", json_object());
    }
    (void)json_object_update_missing_new(
        json_object_get(unshare, "except"), json_pack("{s:O}", pattern, by));
}

/* Siblings that have both lifted an unshare keep the same end, which is the later one. */
static bool
is_later_end(const json_t *end, const json_t *other)
{
    const int order = strcmp(admin_get_text(end, "at"), admin_get_text(other, "at"));
    return other == NULL || (order != 0 ? order
                                        : strcmp(admin_get_text(end, "author"),
                                              admin_get_text(other, "author"))) > 0;
}

/* The one that was lifted first. Ties go by id, so that all siblings drop the same one. */
static void
drop_oldest_lifted(json_t *set)
{
    const char *oldest_partner = NULL;
    const char *oldest_id = NULL;
    const char *oldest_at = NULL;
    UNSHARES_EACH (set, partner, unshares) {
        UNSHARES_EACH (unshares, id, unshare) {
            const char *at = admin_get_text(json_object_get(unshare, "lifted"), "at");
            int order = oldest_id == NULL ? -1 : strcmp(at, oldest_at);
            if (unshare_is_lifted(unshare) && (order == 0 ? strcmp(id, oldest_id) : order) < 0) {
                oldest_partner = partner;
                oldest_id = id;
                oldest_at = at;
            }
        }
    }
    json_t *unshares = json_object_get(set, oldest_partner);
    (void)(json_object_size(unshares) == 1 ? json_object_del(set, oldest_partner)
                                           : json_object_del(unshares, oldest_id));
}

json_t *
unshares_merge(const json_t *set, const json_t *other)
{
    json_t *merged = set == NULL ? json_object() : json_deep_copy(set);
    UNSHARES_EACH (other, partner, unshares) {
        UNSHARES_EACH (unshares, id, theirs) {
            if (json_equal(theirs, json_object_get(json_object_get(set, partner), id)) ||
                !is_valid(partner, id, theirs)) {
                continue;
            }
            json_t *ours = enter(merged, partner, id, theirs);
            if (unshare_is_lifted(theirs) &&
                is_later_end(json_object_get(theirs, "lifted"), json_object_get(ours, "lifted"))) {
                (void)json_object_set(ours, "lifted", json_object_get(theirs, "lifted"));
            }
            UNSHARES_EACH (json_object_get(theirs, "except"), pattern, by) {
                add_exception(ours, pattern, by);
            }
        }
    }
    for (size_t lifted = count(merged, true); lifted > UNSHARES_LIFTED_MAX; lifted--) {
        drop_oldest_lifted(merged);
    }
    return json_memory_keep(merged);
}

/* ---- Commands ---- */

void
unshares_add(
    const struct unshares_command *command, const struct policy_scope *scope, const char *id)
{
    /* A new id is needed, since a sibling may have lifted an earlier one meanwhile. */
    UNSHARES_EACH (json_object_get(command->set, command->partner), earlier, unshare) {
        if (!unshare_is_lifted(unshare) && unshare_has_scope(unshare, scope)) {
            (void)json_object_set_new(enter(command->change, command->partner, earlier, unshare),
                "lifted", json_pack("{s:o}", "at", admin_time(command->at)));
        }
    }
    json_t *unshare =
        json_pack("{s:s,s:s,s:s*,s:s*,s:o,s:o,s:o}", "section", policy_subject_name(scope->subject),
            "direction", policy_side_name(POLICY_FUNCTIONS, scope->direction), "pattern",
            scope->pattern, "origin", scope->origin, "author", admin_string(command->author),
            "bridge", admin_string(command->bridge), "at", admin_time(command->at));
    (void)enter(command->change, command->partner, id, unshare);
    json_decref(unshare);
}

bool
unshares_lift(const struct unshares_command *command, const struct policy_scope *scope)
{
    bool has_one = false;
    json_t *by = json_pack(
        "{s:o,s:o}", "author", admin_string(command->author), "at", admin_time(command->at));
    UNSHARES_EACH (json_object_get(command->set, command->partner), id, unshare) {
        const struct policy_scope own = unshare_scope(unshare);
        if (!scope_relates(&own, RELATION_INCLUDES, scope)) {
            continue;
        }
        bool is_same = unshare_has_scope(unshare, scope);
        bool is_repeated =
            !unshare_is_lifted(unshare) &&
            json_object_get(json_object_get(unshare, "except"), scope->pattern) != NULL;
        bool lifts = !unshare_is_lifted(unshare) && (is_same || !is_repeated);
        has_one |= lifts || is_same || is_repeated;
        if (lifts && is_same) {
            (void)json_object_set(
                enter(command->change, command->partner, id, unshare), "lifted", by);
        } else if (lifts) {
            add_exception(
                enter(command->change, command->partner, id, unshare), scope->pattern, by);
        }
    }
    json_decref(by);
    return has_one;
}

/* ---- Lists ---- */

static void
add_news(json_t *list, const char *partner, const char *verb, struct policy_scope scope,
    const json_t *by)
{
    struct reason text;
    reason_set(&text, "%s for %s: %s", verb, partner, describe_scope(&scope).text);
    (void)json_array_append_new(
        list, json_pack("{s:s,s:o,s:o}", "partner", partner, "author",
                  admin_text(admin_get_span(by, "author")), "text", admin_string(text.text)));
}

/* `known` is the earlier form of the unshare, or NULL. */
static void
add_news_of(json_t *list, const char *partner, const json_t *known, const json_t *unshare)
{
    const json_t *lifted = json_object_get(unshare, "lifted");
    struct policy_scope scope = unshare_scope(unshare);
    if (known == NULL && lifted == NULL) {
        add_news(list, partner, "unshared", scope, unshare);
    }
    /* An unshare that a newer one has replaced has ended without an author. */
    if (known != NULL && !unshare_is_lifted(known) && json_object_get(lifted, "author") != NULL) {
        add_news(list, partner, "shared again", scope, lifted);
    }
    UNSHARES_EACH (lifted == NULL ? json_object_get(unshare, "except") : NULL, part, by) {
        scope.pattern = part;
        if (json_object_get(json_object_get(known, "except"), part) == NULL) {
            add_news(list, partner, "shared again", scope, by);
        }
    }
}

json_t *
unshares_list_news(const json_t *before, const json_t *after)
{
    json_t *list = json_array();
    UNSHARES_EACH (after, partner, unshares) {
        UNSHARES_EACH (unshares, id, unshare) {
            const json_t *known = json_object_get(json_object_get(before, partner), id);
            add_news_of(list, partner, known, unshare);
        }
    }
    return list;
}

json_t *
unshares_list_holding(const json_t *set)
{
    json_t *list = json_array();
    UNSHARES_EACH (set, partner, unshares) {
        UNSHARES_EACH (unshares, id, unshare) {
            if (!unshare_is_lifted(unshare)) {
                (void)json_array_append_new(list,
                    json_pack("{s:s,s:s,s:o,s:s,s:s,s:s}", "partner", partner, "rule", id, "names",
                        admin_string(unshare_describe_names(unshare).text), "author",
                        admin_get_text(unshare, "author"), "bridge",
                        admin_get_text(unshare, "bridge"), "at", admin_get_text(unshare, "at")));
            }
        }
    }
    return list;
}

/* The result borrows from the JSON and from `arena`. false: no memory. */
static bool
read_unshare(const char *id, const json_t *json, struct arena *arena, struct policy_unshare *result)
{
    const struct policy_scope scope = unshare_scope(json);
    const json_t *except = json_object_get(json, "except");
    struct span *patterns = arena_take(arena, (json_object_size(except) + 1) * sizeof(*patterns));
    *result = (struct policy_unshare){ .id = span_from_text(id),
        .is_lifted = unshare_is_lifted(json),
        .subject = scope.subject,
        .direction = scope.direction,
        .pattern = admin_get_span(json, "pattern"),
        .origin = admin_get_span(json, "origin"),
        .except.items = patterns };
    UNSHARES_EACH (patterns == NULL ? NULL : except, pattern, by) {
        patterns[result->except.count++] = span_from_text(pattern);
    }
    return patterns != NULL;
}

bool
unshares_create_overlay(const json_t *partner, struct mem *mem, struct policy_overlay **overlay)
{
    *overlay = NULL;
    if (partner == NULL) {
        return true;
    }
    struct arena arena;
    uint32_t filled = 0;
    arena_init(&arena, mem);
    struct policy_unshare *list = arena_take(&arena, json_object_size(partner) * sizeof(*list));
    bool is_whole = list != NULL;
    UNSHARES_EACH (partner, id, unshare) {
        is_whole = is_whole && read_unshare(id, unshare, &arena, &list[filled++]);
    }
    *overlay = is_whole ? policy_overlay_create(list, filled, mem) : NULL;
    arena_destroy(&arena);
    return *overlay != NULL;
}
