/* SPDX-License-Identifier: Apache-2.0 */
/* unshare_routes.c - /v1/unshares: the stored unshares, the rules that they overrule, and their changes. */
#include "admin/common/unshares_json.h"
#include "admin/views/admin_bridge.h"

/* For the proofs or the previews of one request. */
#define SCRATCH_MEMORY_MAX ((size_t)64 * 1024 * 1024)

/* ---- Reading ---- */

/* Append a rule of the link's policy that accepts some names of the unshare, for each section that has one. */
static void
add_overruled(const struct admin_bridge *admin, const struct admin_call *call, uint32_t link,
    const json_t *unshare, json_t *list)
{
    const struct policy_file *file = policy_store_in_use(admin->policies)->set.of_link[link];
    struct policy_scope scope = unshare_scope(unshare);
    const enum policy_subject last = scope.origin != NULL ? POLICY_SERVICES : scope.subject;
    struct arena arena;
    struct mem mem;
    mem_init(&mem, SCRATCH_MEMORY_MAX);
    arena_init(&arena, &mem);
    scope.since = call->now.wall;
    scope.cluster = bridge_policy_cluster(admin->bridge);
    for (; file != NULL && scope.subject <= last; scope.subject++) {
        const struct policy_proof proof = policy_scope_prove_closed(&scope, file->loaded, &arena);
        if (proof.result == PROVE_BROKEN && proof.rule != POLICY_NO_RULE) {
            (void)json_array_append_new(list,
                json_pack("{s:o,s:o,s:o,s:o}", "link",
                    admin_text(bridge_link_stats(admin->bridge, link).name), "rule",
                    admin_text(policy_rule_id(policy_section(file->loaded->policy, scope.subject),
                        scope.direction, proof.rule)),
                    "names", admin_string(unshare_describe_names(unshare).text), "reason",
                    admin_string(unshare_describe_author(unshare).text)));
        }
    }
    arena_destroy(&arena);
}

void
admin_unshares_serve(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    uint64_t wants_rules = 0;
    if (!admin_query_number(call, "overruled", 1, &wants_rules)) {
        return;
    }
    json_t *overruled = wants_rules == 1 ? json_array() : NULL;
    for (uint32_t link = 0; wants_rules == 1 && admin_bridge_seek_link(admin, &link); link++) {
        UNSHARES_EACH (admin_unshares_of_link(admin, link), id, unshare) {
            if (!unshare_is_lifted(unshare)) {
                add_overruled(admin, call, link, unshare, overruled);
            }
        }
    }
    admin_reply_json(call->response,
        json_pack("{s:O,s:o*}", "unshares", admin->unshares.set, "overruled", overruled));
}

/* ---- Changing ---- */

/* An item of `links`, in the form of /v1/policy/differences. */
static json_t *
describe_preview(struct span link, const struct overlay_preview *preview)
{
    json_t *differences = json_array();
    uint64_t counts[RIB_DIFFERENCE_KIND_COUNT] = {};
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct rib_comparison *section = &preview->sections[subject];
        for (uint32_t i = 0; i < section->item_count; i++) {
            (void)json_array_append_new(
                differences, admin_policy_describe_difference(&section->items[i], subject));
        }
        for (uint32_t kind = 0; kind < RIB_DIFFERENCE_KIND_COUNT; kind++) {
            counts[kind] += section->counts[kind];
        }
    }
    return json_pack("{s:o,s:o,s:o}", "link", admin_text(link), "counts",
        admin_policy_describe_counts(counts), "differences", differences);
}

/* Compare a link's names under the stored unshares and under `set`. `preview` lives in `arena`. false: no memory. */
static bool
preview_link(const struct admin_bridge *admin, uint32_t link, const json_t *set,
    struct arena *arena, struct overlay_preview *preview)
{
    struct policy_overlay *overlay;
    const bool is_done =
        unshares_create_overlay(admin_unshares_find(admin, set, link), arena->mem, &overlay) &&
        bridge_preview_overlay(admin->bridge, link, overlay, arena, preview);
    policy_overlay_unref(overlay);
    return is_done;
}

/* Move *link on to one whose unshares differ in `set`. false: there is no further one. */
static bool
seek_changed_link(const struct admin_bridge *admin, const json_t *set, uint32_t *link)
{
    for (; admin_bridge_seek_link(admin, link); ++*link) {
        const json_t *partner = admin_unshares_find(admin, set, *link);
        if (partner != NULL && !json_equal(partner, admin_unshares_of_link(admin, *link))) {
            return true;
        }
    }
    return false;
}

/* The stored set with the body's change. NULL: answered with an error. */
static json_t *
merge_change(const struct admin_bridge *admin, const struct admin_call *call, const json_t *body)
{
    const json_t *change = json_object_get(body, "unshares");
    if (!unshares_are_valid(change)) {
        (void)admin_reply_error(
            call->response, 400, "unshares must be a set like that of /v1/unshares");
        return NULL;
    }
    json_t *merged = unshares_merge(admin->unshares.set, change);
    const size_t count = unshares_count_holding(merged);
    if (merged == NULL) {
        (void)admin_reply_error(call->response, 500, "no memory");
    } else if (count > UNSHARES_MAX && count > unshares_count_holding(admin->unshares.set)) {
        (void)admin_reply_error(call->response, 409,
            "too many unshares hold; first reject some of their names in the policy and share "
            "them, or block the partner");
        json_decref(merged);
        return NULL;
    }
    return merged;
}

struct previewing {
    struct admin_stream stream;
    json_t *change;
    json_t *stored; /* the bridge's set, which another change replaces */
    json_t *set;    /* `stored` with `change` */
    uint32_t link;
    bool needs_force;
};

/* Preview one link. */
static bool
step(void *state)
{
    struct previewing *previewing = state;
    const struct admin_bridge *admin = previewing->stream.admin;
    if (previewing->stored != admin->unshares.set) {
        json_decref(previewing->stored);
        json_decref(previewing->set);
        previewing->stored = json_incref(admin->unshares.set);
        previewing->set = unshares_merge(previewing->stored, previewing->change);
    }
    if (!seek_changed_link(admin, previewing->set, &previewing->link)) {
        return admin_stream_end_list(
            &previewing->stream, json_pack("{s:b}", "needs_force", previewing->needs_force));
    }
    const uint32_t link = previewing->link++;
    struct overlay_preview preview = {};
    struct arena arena;
    struct mem mem;
    mem_init(&mem, SCRATCH_MEMORY_MAX);
    arena_init(&arena, &mem);
    admin_stream_add(&previewing->stream,
        preview_link(admin, link, previewing->set, &arena, &preview)
            ? describe_preview(bridge_link_stats(admin->bridge, link).name, &preview)
            : NULL);
    previewing->needs_force |= preview.needs_force;
    arena_destroy(&arena);
    return true;
}

static void
release(void *state)
{
    struct previewing *previewing = state;
    json_decref(previewing->change);
    json_decref(previewing->stored);
    json_decref(previewing->set);
}

void
admin_unshares_serve_preview(void *self, const struct admin_call *call)
{
    json_t *body = admin_parse(call->request->body);
    json_t *merged = merge_change(self, call, body);
    struct previewing *previewing =
        merged == NULL ? NULL : admin_stream_create(self, call, sizeof(*previewing), step);
    if (previewing != NULL) {
        previewing->change = json_incref(json_object_get(body, "unshares"));
        previewing->stream.release = release;
        admin_stream_begin_list(&previewing->stream, json_object(), "links");
    }
    json_decref(merged);
    json_decref(body);
}

/*
 * Check `set` against the guards of its links. Links without a guard are skipped, since this holds the event loop.
 * false: answered with an error.
 */
static bool
pass_guards(const struct admin_bridge *admin, const struct admin_call *call, const json_t *set)
{
    struct overlay_preview preview = {};
    bool is_whole = true;
    struct arena arena;
    struct mem mem;
    mem_init(&mem, SCRATCH_MEMORY_MAX);
    arena_init(&arena, &mem);
    for (uint32_t link = 0;
         is_whole && !preview.needs_force && seek_changed_link(admin, set, &link); link++) {
        const struct policy *policy = rib_policy(bridge_rib(admin->bridge), link);
        is_whole = policy_settings(policy)->withdraw_max_percent == 100 ||
                   preview_link(admin, link, set, &arena, &preview);
        arena_reset(&arena);
    }
    arena_destroy(&arena);
    if (!is_whole) {
        return admin_reply_error(call->response, 500, "no memory");
    }
    return !preview.needs_force ||
           admin_reply_error(call->response, 409,
               "nothing was changed: more names would vanish than guard.withdraw_max allows; "
               "--dry-run lists them, and --force passes the guard");
}

void
admin_unshares_serve_change(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    json_t *body = admin_parse(call->request->body);
    json_t *merged = merge_change(admin, call, body);
    if (merged != NULL &&
        (json_is_true(json_object_get(body, "force")) || pass_guards(admin, call, merged))) {
        json_t *answer = json_memory_keep(
            json_pack("{s:o}", "news", unshares_list_news(admin->unshares.set, merged)));
        if (answer != NULL &&
            admin_unshares_merge(admin, json_object_get(body, "unshares"), NULL)) {
            admin_reply_json(call->response, json_incref(answer));
        } else {
            (void)admin_reply_error(call->response, 500, "no memory");
        }
        json_decref(answer);
    }
    json_decref(merged);
    json_decref(body);
}
