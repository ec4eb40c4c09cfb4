/* SPDX-License-Identifier: Apache-2.0 */
/* findings_unshared.c - findings about siblings that differ, and above all about a bridge that exports what another has stopped sharing. */
#include <inttypes.h>

#include "admin/common/facts_json.h"
#include "admin/common/unshares_json.h"
#include "admin/health/flows.h"
#include "admin/views/admin_bridge.h"
#include "config/policy/policy_scope.h"
#include "config/policy_store.h"

#define PROOF_MEMORY_MAX ((size_t)16 * 1024 * 1024)

/* The note of a partner. */
struct still_shared {
    struct span remark;    /* for the end of the cause of `siblings-differ` */
    bool is_exported_here; /* what a sibling has unshared; or may be once its link is enabled */
};

/* `item` is of admin_partners_list_unshared(), and may come from a sibling. */
static bool
prove_export(const struct policy_file *file, const json_t *item, struct policy_cluster cluster,
    struct wall now)
{
    struct policy_scope scope = unshare_scope(item);
    scope.since = now;
    scope.cluster = cluster;
    struct pattern pattern;
    struct arena arena;
    struct mem mem;
    mem_init(&mem, PROOF_MEMORY_MAX);
    arena_init(&arena, &mem);
    bool exports =
        span_is(admin_get_span(item, "section"), policy_subject_name(scope.subject)) &&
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
is_exported(struct admin_bridge *admin, const struct policy_file *file, const json_t *item)
{
    struct proof_notes {
        bool is_known, exports;
        struct wall period;
        enum policy_names names;
    };
    struct findings *findings = &admin->alerts.findings;
    const struct policy_cluster cluster = bridge_policy_cluster(admin->bridge);
    const struct reason text = describe(item);
    const struct span name = span_from_text(text.text);
    const struct wall period = policy_period(file->loaded->policy, findings->now.wall).from;
    struct proof_notes proof =
        *NOTED_LATELY(findings, proof_notes, name, .number = file->rules_hash);
    if (!proof.is_known || proof.period.ns != period.ns || proof.names != cluster.names) {
        proof = (struct proof_notes){ true, prove_export(file, item, cluster, findings->now.wall),
            period, cluster.names };
    }
    *NOTE(findings, proof_notes, name, .number = file->rules_hash) = proof;
    return proof.exports;
}

/* Whether a stored unshare stops all of the item. */
static bool
is_stopped(const json_t *stored, const json_t *item)
{
    const struct policy_scope scope = unshare_scope(item);
    UNSHARES_EACH (stored, id, unshare) {
        if (unshare_stops(unshare, &scope, false)) {
            return true;
        }
    }
    return false;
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
    const json_t *unshared; /* in the file of the other bridge */
    const json_t *stored;   /* the exporter's unshares of this partner; or NULL */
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
            is_exported(admin, pair->policy, item) && !is_stopped(pair->stored, item)) {
            reason_add(&names, "%s%s", count == 0 ? "" : ", ",
                count == NAMED_MAX ? "and more"
                                   : reason_escape(span_from_text(describe(item).text)).text);
            count++;
        }
    }
    json_decref(own);
    if (count > 0) {
        findings_say(admin,
            FINDING_OF(FINDING_STILL_SHARED, span_from_text(pair->partner),
                .party_link = pair->exporter, .alert_item = span_from_text(names.text)),
            "%.*s still has rules that export the %s to %s, which %.*s has unshared",
            SPAN_ARGS(pair->exporter), names.text, pair->partner, SPAN_ARGS(pair->other));
    }
    return count > 0;
}

static bool
has_policy(const json_t *digests, const struct policy_file *file)
{
    struct reason digest;
    reason_set(&digest, "%016" PRIx64, file == NULL ? 0 : file->rules_hash);
    return json_object_get(digests, digest.text) != NULL;
}

/* A sibling reports only digests. If a version of our policy has one of them, the rules are known. */
static const struct policy_file *
find_known_policy(const struct policy_store *store, uint32_t link, const json_t *digests)
{
    const struct policy_version *version = NULL;
    for (uint32_t back = 0; (version = policy_store_version(store, back)) != NULL; back++) {
        struct policy_file *file = NULL;
        if (policy_set_find(&version->set, policy_store_in_use(store)->set.bridge, link, &file) &&
            has_policy(digests, file)) {
            return file;
        }
    }
    return NULL;
}

/*
 * Both bridges check both directions, since a sibling before 0.8.0 does not check itself. A sibling that has stopped exports nothing.
 * Its unshares still count if they have been reported, since its stop does not end our exports.
 */
static bool
check_sibling(struct admin_bridge *admin, uint32_t link, const struct sibling_view *view)
{
    struct findings *findings = &admin->alerts.findings;
    const struct policy_set *set = &policy_store_in_use(admin->policies)->set;
    const char *name = set->bridge->links[link].federation;
    bool has_answered = view->partners != NULL;
    bool was_found = NOTED_LAST(findings, still_shared, span_from_text(name))->is_exported_here;
    const struct sibling_partner partner = sibling_partner_of(
        has_answered || was_found ? view->slot->last_partners : NULL, span_from_text(name));
    if (!partner.is_known || has_policy(partner.policies, set->of_link[link])) {
        return false;
    }
    const struct span sibling = span_from_text(view->name);
    json_t *unshared = admin_partners_list_unshared(set->of_link[link]);
    const struct pair here = { name, admin->name, set->of_link[link], sibling, partner.unshared,
        admin_unshares_of_link(admin, link) };
    const struct pair there = { name, sibling,
        find_known_policy(admin->policies, link, partner.policies), admin->name, unshared,
        json_object_get(view->unshares, name) };
    bool is_disabled = bridge_link_stats(admin->bridge, link).disabled;
    bool is_here = !is_disabled && check_pair(admin, &here);
    NOTE(findings, still_shared, span_from_text(name))->is_exported_here |= is_here || is_disabled;
    bool is_found = is_here || (has_answered && partner.is_unblocked && check_pair(admin, &there));
    json_decref(unshared);
    return is_found;
}

/* Whether the policy exports the function under the name that the partner has called. `file` may be NULL. */
static bool
exports_row(struct flow_round *round, const struct policy_file *file, const struct usage_row *row)
{
    json_t *key = admin_parse(row->key.text);
    struct facts_lists lists;
    struct advertisement facts;
    struct policy_verdict verdict;
    struct arena arena;
    arena_init(&arena, &round->table->mem);
    bool accepts =
        file != NULL &&
        facts_json_read(json_array_get(json_object_get(key, "facts"), 0), &lists, &facts) &&
        policy_evaluate(file->loaded->policy, POLICY_EXPORT, &facts,
            round->admin->alerts.findings.now.wall, &arena, &verdict) == POLICY_EVALUATED &&
        verdict.action == POLICY_ACCEPT &&
        span_equal(verdict.out.identity.name, row->key.link_function);
    arena_destroy(&arena);
    json_decref(key);
    return accepts;
}

bool
flow_note_still_shared(struct flow_round *round, uint32_t link, const struct usage_row *row)
{
    struct admin_bridge *admin = round->admin;
    if (admin->policies == NULL) {
        return false;
    }
    const struct policy_set *set = &policy_store_in_use(admin->policies)->set;
    const char *name = set->bridge->links[link].federation;
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        const json_t *digests = sibling_partner_of(sibling->partners, span_from_text(name)).working;
        if (exports_row(round, find_known_policy(admin->policies, link, digests), row) &&
            !exports_row(round, set->of_link[link], row)) {
            struct reason remark;
            reason_set(&remark, "; %.*s has stopped exporting %.*s, but it is still shared by %s",
                SPAN_ARGS(admin->name), SPAN_ARGS(row->key.function), sibling->name);
            NOTE(&admin->alerts.findings, still_shared, span_from_text(name))->remark =
                round_notes_copy(&admin->alerts.findings.notes, span_from_text(remark.text));
            return true;
        }
    }
    return false;
}

void
findings_check_unshared(struct admin_bridge *admin)
{
    const json_t *differences = admin->siblings.differences;
    bool may_share = json_array_size(differences) > 0;
    NOTES_EACH (still_shared, last, &admin->alerts.findings.notes.last) {
        may_share |= last->is_exported_here;
    }
    for (uint32_t link = 0;
         admin->policies != NULL && may_share && admin_bridge_seek_link(admin, &link); link++) {
        EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
            if (check_sibling(admin, link, sibling)) {
                break;
            }
        }
    }
    for (size_t i = 0; i < json_array_size(differences); i++) {
        const json_t *difference = json_array_get(differences, i);
        const struct span partner = admin_get_span(difference, "partner");
        findings_say(admin,
            FINDING_OF(FINDING_SIBLINGS_DIFFER, partner,
                .alert_item = admin_get_span(difference, "part"), .value_billionths = SEC_NS),
            "%s%.*s", admin_get_text(difference, "message"),
            SPAN_ARGS(NOTED_LAST(&admin->alerts.findings, still_shared, partner)->remark));
    }
}
