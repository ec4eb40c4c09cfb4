/* SPDX-License-Identifier: Apache-2.0 */
/* class_rules.h - the fixture of unit tests in class_world.h, with rules written as YAML. Include it once. */
#ifndef TESTS_SUPPORT_CLASS_RULES_H
#define TESTS_SUPPORT_CLASS_RULES_H

#include "config/policy/policy_yaml.h"
#include "tests/support/class_world.h"
#include "tests/support/test.h"

#define ACCEPT(id_, keys_) "{id: " id_ ", " keys_ ", action: accept}, "
#define REJECT(match_)     "{id: unwanted, match: {" match_ "}, action: reject}, "
#define STAGING            "tags: {any: staging}"
#define IS_STAGING         "match: {" STAGING "}"
#define CACHE              "cache: {for: 1h}"
#define STALE              "cache: {for: 1s, stale: 1h}"
#define TIMEOUT            "limits: {timeout: 9s}"
#define TRANSIT            "transit: true"

static const struct provider plain = { .facts.name = "f" };
static const struct provider staging = { .facts = { .name = "f", .tags = LIST(T("staging")) } };
static const struct provider newer = { .facts = { .name = "f", .version = "1.0.1" } };

static const enum border borders_of_eu[] = { EU_EXPORT, HUB_IMPORT, HUB_EXPORT, SHOP_IMPORT };

static bool has_cache;
static const char *overlap; /* of the next import policy, with a comma; or "" */
static uint32_t served[SERVER_COUNT + 1];

static void
set_up(void)
{
    rig_open(&rig);
    has_cache = false;
    overlap = "";
}

static void
tear_down(void)
{
    ck_assert(rig_close(&rig));
}

/* These rules, and then one that accepts the rest. */
static inline void
set_rules(enum border border, const char *rules)
{
    static const struct yaml_environment no_variables = { .lookup = NULL };
    char text[1024];
    snprintf(text, sizeof(text),
        "policy: p\nlinks: far\n%s: {%srules: [%s{id: rest, %s%saction: accept}]}\n",
        is_import(border) ? "import" : "export", overlap, rules,
        border == HUB_EXPORT ? TRANSIT ", " : "", has_cache ? CACHE ", " : "");
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_yaml *loaded =
        policy_yaml_load_text("p", span_from_text(text), &no_variables, &rig.wire.mem, &errors);
    ck_assert_msg(loaded != NULL, "%s", text);
    world_set_policy(border, loaded->policy);
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
}

/* The shop reaches eu through the hub, and ap over `from_ap`. */
static inline void
open_world(enum border from_ap, bool has_sibling)
{
    world_open(has_sibling);
    set_rules(from_ap, "");
    for (size_t i = 0; i < COUNT_OF(borders_of_eu); i++) {
        set_rules(borders_of_eu[i], "");
    }
}

/* Fill `served`. */
static inline void
call_often(uint32_t count)
{
    memset(served, 0, sizeof(served));
    for (uint32_t i = 0; i < count; i++) {
        served[world_call("f")]++;
    }
}

static inline uint64_t
count_prunes(void)
{
    uint64_t count = 0;
    for (uint32_t site = 0; site < world.site_count; site++) {
        for (const struct rib_event *event =
                 rib_newest_event(bridge_at(site)->rib, RIB_EVENT_REMOVED);
             event != NULL; event = rib_older_event(event)) {
            count += event->reason != PRUNE_SUPERSEDED;
        }
    }
    return count;
}

#endif
