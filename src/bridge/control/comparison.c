/* SPDX-License-Identifier: Apache-2.0 */
/* comparison.c - see comparison.h. */
#include "bridge/control/comparison.h"

#include "bridge/topics/origins/way_views.h"
#include "policy/policy_overlay.h"
#include "policy/provider_class.h"

struct walk {
    struct bridge *bridge;
    uint32_t link;
    struct rib_comparer comparer;
    struct comparison_result result;
};

static void
compare(const struct walk *walk, const struct advertisement *facts)
{
    const struct rib_comparer *comparer = &walk->comparer;
    struct policy_verdict today;
    if (walk->result.only_unshared &&
        !policy_overlay_mentions(comparer->in_use, comparer->direction, facts) &&
        !policy_overlay_mentions(comparer->wanted, comparer->direction, facts)) {
        return;
    }
    if (policy_evaluate(comparer->in_use, comparer->direction, facts, comparer->now,
            comparer->scratch, &today) != POLICY_OUT_OF_MEMORY) {
        rib_count_difference(walk->result.counted, walk->result.kept, comparer->direction, &today,
            rib_find_difference(comparer, facts, &today));
    }
    arena_reset(comparer->scratch);
}

/* An empty path: the name has no origin. */
static void
compare_name(const struct walk *walk, struct span name, struct text_list path)
{
    const struct advertisement named = {
        .identity.name = name, .origin = path.count > 0 ? path.items[0] : SPAN_NONE, .path = path
    };
    compare(walk, &named);
}

static void
compare_service(void *walk, const struct service_entry *entry)
{
    compare_name(walk, entry->service, entry->path);
}

static void
compare_services(struct walk *walk)
{
    struct service_walk services = {
        .session = link_best_session(bridge_link(walk->bridge, walk->link))->id,
        .direction = walk->comparer.direction,
        .has_denied_transit = policy_settings(walk->comparer.wanted)->passes_through,
        .owner = walk,
        .visit = compare_service,
    };
    (void)bridge_walk_services(walk->bridge, &services, UINT32_MAX);
}

static void
compare_topics(const struct walk *walk)
{
    const enum policy_direction direction = walk->comparer.direction;
    struct recent_topics recent;
    bridge_view_recent_topics(walk->bridge, walk->link, direction, &recent);
    for (uint32_t i = 0; i < recent.count; i++) {
        const struct recent_topic *seen = &recent.items[i];
        struct link_way_names names;
        compare_name(walk, seen->topic,
            bridge_topic_path(walk->bridge, walk->link, direction, seen, &names));
    }
}

/* No policy sends a function to a federation that it has passed. */
static void
compare_exports(const struct walk *walk)
{
    const struct span partner = link_federation(bridge_link(walk->bridge, walk->link));
    struct advertisement facts;
    for (size_t cursor = 0; rib_each_facts(walk->bridge->rib, walk->link, &cursor, &facts);) {
        if (!text_list_has(&facts.path, partner)) {
            compare(walk, &facts);
        }
    }
}

static void
compare_imports(const struct walk *walk)
{
    const uint32_t session = link_best_session(bridge_link(walk->bridge, walk->link))->id;
    const struct rib_import *import;
    for (uint64_t cursor = 0;
         (import = rib_each_import(walk->bridge->rib, session, &cursor)) != NULL;) {
        const struct advertisement in = rib_import_announced(import);
        struct provider_classes classes;
        provider_classes_begin(&classes, &in);
        do {
            compare(walk, &classes.one);
        } while (provider_classes_next(&classes));
    }
}

void
comparison_run(struct bridge *bridge, uint32_t link, enum policy_subject subject,
    const struct policy *wanted, struct wall now, struct comparison_result result)
{
    struct arena scratch;
    struct walk walk = { bridge, link,
        { .in_use = policy_section(rib_policy(bridge->rib, link), subject),
            .wanted = policy_section(wanted, subject),
            .now = now,
            .scratch = &scratch },
        result };
    arena_init(&scratch, result.kept->mem);
    for (; walk.comparer.direction <= POLICY_IMPORT; walk.comparer.direction++) {
        switch (subject) {
        case POLICY_FUNCTIONS:
            (walk.comparer.direction == POLICY_EXPORT ? compare_exports : compare_imports)(&walk);
            break;
        case POLICY_TOPICS:
            compare_topics(&walk);
            break;
        case POLICY_SERVICES:
            compare_services(&walk);
            break;
        }
    }
    arena_destroy(&scratch);
}

bool
comparison_exceeds(
    const struct rib_comparison *comparison, uint32_t percent, enum policy_direction *direction)
{
    for (enum policy_direction each = 0; each <= POLICY_IMPORT; each++) {
        const struct rib_share loss = comparison->losses[each];
        if (loss.gone * 100 > loss.accepted * percent) {
            *direction = each;
            return true;
        }
    }
    return false;
}

bool
bridge_preview_overlay(struct bridge *bridge, uint32_t link, struct policy_overlay *overlay,
    struct arena *arena, struct overlay_preview *preview)
{
    struct policy *wanted;
    enum policy_direction direction;
    *preview = (struct overlay_preview){};
    if (!policy_overlay_apply(overlay, rib_policy(bridge->rib, link), &wanted)) {
        return false;
    }
    /* Only a guard needs the number of the names that stay. */
    const uint32_t percent = policy_settings(wanted)->withdraw_max_percent;
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        struct rib_comparison *counted = &preview->sections[subject];
        comparison_run(bridge, link, subject, wanted, bridge->now.wall,
            (struct comparison_result){
                .counted = counted, .kept = arena, .only_unshared = percent == 100 });
        preview->needs_force |= comparison_exceeds(counted, percent, &direction);
    }
    policy_unref(wanted);
    return true;
}
