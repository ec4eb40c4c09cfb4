/* SPDX-License-Identifier: Apache-2.0 */
/* findings_unshared.c - finds a bridge that exports what one of its siblings has unshared. */
#include <inttypes.h>

#include "admin/views/admin_bridge.h"
#include "config/policy/policy_scope.h"
#include "config/policy_store.h"

#define PROOF_MEMORY_MAX ((size_t)16 * 1024 * 1024)

/* `item` is of admin_partners_list_unshared(), and may come from a sibling. */
static bool
prove_export(const struct policy_file *file, const json_t *item, struct wall now)
{
    struct policy_scope scope = { .since = now,
        .pattern = json_string_value(json_object_get(item, "pattern")),
        .origin = json_string_value(json_object_get(item, "origin")) };
    struct pattern pattern;
    struct arena arena;
    struct mem mem;
    while (scope.subject < POLICY_SUBJECT_COUNT &&
           !span_is(admin_get_span(item, "section"), policy_subject_name(scope.subject))) {
        scope.subject++;
    }
    mem_init(&mem, PROOF_MEMORY_MAX);
    arena_init(&arena, &mem);
    bool exports =
        scope.subject < POLICY_SUBJECT_COUNT &&
        pattern_compile(span_from_text(scope.pattern != NULL ? scope.pattern : scope.origin),
            &arena, &pattern) == PATTERN_OK &&
        policy_scope_prove_closed(&scope, file->loaded, &arena).result == PROVE_BROKEN;
    arena_destroy(&arena);
    return exports;
}

/* "functions orders.*", "topics of ap". */
static struct reason
describe(const json_t *item)
{
    struct reason text;
    reason_set(&text, "%s %s%s%s", admin_get_text(item, "section"), admin_get_text(item, "pattern"),
        json_object_get(item, "origin") == NULL ? "" : "of ", admin_get_text(item, "origin"));
    return text;
}

/* A proof can take milliseconds, so its result is kept while the rules and their period last. */
static bool
is_exported(struct findings *findings, const struct policy_file *file, const json_t *item)
{
    struct proof_notes {
        bool is_known, exports;
        struct wall period;
    };
    const struct reason text = describe(item);
    const struct span name = span_from_text(text.text);
    const struct wall period = policy_period(file->loaded->policy, findings->now.wall).from;
    struct proof_notes proof =
        *NOTED_LATELY(findings, proof_notes, name, .number = file->rules_hash);
    if (!proof.is_known || proof.period.ns != period.ns) {
        proof = (struct proof_notes){ true, prove_export(file, item, findings->now.wall), period };
    }
    *NOTE(findings, proof_notes, name, .number = file->rules_hash) = proof;
    return proof.exports;
}

static size_t
count_equal(const json_t *list, const json_t *item)
{
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        count += json_equal(json_array_get(list, i), item) != 0;
    }
    return count;
}

/* The unshares that one finding names. */
#define NAMED_MAX 3u

struct pair {
    const char *partner;
    struct span exporter;
    const struct policy_file *policy; /* of the exporter; NULL: it has none, or it is unknown */
    struct span other;
    const json_t *unshared; /* by the other bridge */
};

/* Returns whether it has reported. Exceptions from an unshare that both bridges have do not count. */
static bool
check_pair(struct admin_bridge *admin, const struct pair *pair)
{
    json_t *own = admin_partners_list_unshared(pair->policy);
    struct reason names = { "" };
    size_t count = 0;
    for (size_t i = 0; pair->policy != NULL && count <= NAMED_MAX &&
                       i < json_array_size(pair->unshared) && i < POLICY_FILE_UNSHARES_MAX;
         i++) {
        const json_t *item = json_array_get(pair->unshared, i);
        if (count_equal(own, item) < count_equal(pair->unshared, item) &&
            is_exported(&admin->alerts.findings, pair->policy, item)) {
            reason_add(&names, "%s%s", count == 0 ? "" : ", ",
                count == NAMED_MAX ? "and more"
                                   : reason_escape(span_from_text(describe(item).text)).text);
            count++;
        }
    }
    json_decref(own);
    if (count > 0) {
        struct reason cause;
        reason_set(&cause, "%.*s still exports the %s to %s, which %.*s has unshared",
            SPAN_ARGS(pair->exporter), names.text, pair->partner, SPAN_ARGS(pair->other));
        findings_report(admin, &(struct finding){ FINDING_STILL_SHARED,
                                   span_from_text(pair->partner), .cause = cause.text });
    }
    return count > 0;
}

static bool
has_policy(const json_t *partner, const struct policy_file *file)
{
    struct reason digest;
    reason_set(&digest, "%016" PRIx64, file == NULL ? 0 : file->rules_hash);
    return json_object_get(json_object_get(partner, "policy"), digest.text) != NULL;
}

/* A sibling reports only a digest. If an earlier version of ours has it, the rules are known. */
static const struct policy_file *
find_earlier_policy(const struct policy_store *store, uint32_t link, const json_t *partner)
{
    const struct policy_version *version = NULL;
    for (uint32_t back = 0; (version = policy_store_version(store, back)) != NULL; back++) {
        struct policy_file *file = NULL;
        if (policy_set_find(&version->set, policy_store_in_use(store)->set.bridge, link, &file) &&
            has_policy(partner, file)) {
            return file;
        }
    }
    return NULL;
}

/* Both bridges check both directions, since a sibling before 0.8.0 does not check itself. */
static bool
check_sibling(struct admin_bridge *admin, uint32_t link, const json_t *entry)
{
    const struct policy_set *set = &policy_store_in_use(admin->policies)->set;
    const char *name = set->bridge->links[link].federation;
    const json_t *partner = json_object_get(json_object_get(entry, "partners"), name);
    if (partner == NULL || has_policy(partner, set->of_link[link])) {
        return false;
    }
    const struct span sibling = admin_get_span(entry, "bridge");
    json_t *unshared = admin_partners_list_unshared(set->of_link[link]);
    const struct pair here = { name, admin->name, set->of_link[link], sibling,
        json_object_get(partner, "unshared") };
    const struct pair there = { name, sibling, find_earlier_policy(admin->policies, link, partner),
        admin->name, unshared };
    bool is_found =
        (!bridge_link_stats(admin->bridge, link).disabled && check_pair(admin, &here)) ||
        (json_is_false(json_object_get(partner, "blocked")) && check_pair(admin, &there));
    json_decref(unshared);
    return is_found;
}

void
findings_check_unshared(struct admin_bridge *admin)
{
    if (admin->policies == NULL || json_array_size(admin->siblings.differences) == 0) {
        return;
    }
    for (uint32_t link = 0; admin_bridge_seek_link(admin, &link); link++) {
        for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
            if (check_sibling(admin, link, admin->siblings.slots[i].entry)) {
                break;
            }
        }
    }
}
