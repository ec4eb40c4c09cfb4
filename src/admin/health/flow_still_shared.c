/* SPDX-License-Identifier: Apache-2.0 */
/* flow_still_shared.c - a sibling tells only the digest of its policy. If an earlier version of ours has that digest, we know its rules. */
#include "admin/health/flow_still_shared.h"

#include "admin/common/facts_json.h"
#include "admin/views/admin_bridge.h"
#include "config/policy_store.h"

/* Whether the policy exports the function under the name that the partner has called. `file` may be NULL. */
static bool
exports(struct flow_round *round, const struct policy_file *file, const struct usage_row *row)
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

static const char *
find_sharing_sibling(
    struct flow_round *round, const struct bridge_link_stats *link, const struct usage_row *row)
{
    const struct policy_store *store = round->admin->policies;
    const struct policy_set *present = &policy_store_in_use(store)->set;
    const struct policy_version *version = NULL;
    for (uint32_t back = 0; (version = policy_store_version(store, back)) != NULL; back++) {
        struct policy_file *file = NULL;
        if (!policy_set_find(&version->set, present->bridge, link->index, &file) ||
            file == present->of_link[link->index]) {
            continue;
        }
        const char *sibling = admin_partners_find_with_policy(round->admin, link->federation, file);
        if (sibling != NULL && exports(round, file, row)) {
            return exports(round, present->of_link[link->index], row) ? NULL : sibling;
        }
    }
    return NULL;
}

bool
flow_note_still_shared(
    struct flow_round *round, const struct flow *flow, const struct usage_row *row)
{
    struct admin_bridge *admin = round->admin;
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, flow->link);
    const char *sibling = admin->policies == NULL ? NULL : find_sharing_sibling(round, &link, row);
    if (sibling == NULL) {
        return false;
    }
    struct reason remark;
    reason_set(&remark, "; %.*s has stopped exporting %.*s, but it is still shared by %s",
        SPAN_ARGS(admin->name), SPAN_ARGS(flow->name), sibling);
    NOTE(&admin->alerts.findings, still_shared, link.federation)->remark =
        round_notes_copy(&admin->alerts.findings.notes, span_from_text(remark.text));
    return true;
}
