/* SPDX-License-Identifier: Apache-2.0 */
/* flow_world.h - the world of hub_world.h, in which us has an admin interface that follows its flows. Include it once. */
#ifndef TESTS_SUPPORT_FLOW_WORLD_H
#define TESTS_SUPPORT_FLOW_WORLD_H

#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"
#include "tests/support/hub_world.h"
#include "tests/support/listed_findings.h"

static struct admin_bridge admin;
static uint32_t admin_site; /* US, unless a test has moved the interface */
static struct item_key subscription;

static inline struct now
read_rig_clock(void *owner)
{
    (void)owner;
    return rig.now;
}

static inline void
start_admin(void)
{
    static struct log quiet = { .level = LOG_LEVEL_ERROR };
    static const struct beside beside = { 0 };
    static const struct config_alerts alerts = { .enabled = true };
    static const struct config_bridge config = { .error_messages = true };
    static const char *const names[SITE_COUNT][2] = { { "us", "us-1" }, { "hub", "hub-1" },
        { "spare", "spare-1" }, { "ap", "ap-1" } };
    struct reason reason;
    admin = (struct admin_bridge){ .admin = { .started = rig.now, .source.now = read_rig_clock },
        .bridge = bridge_at(admin_site),
        .name = span_from_text(names[admin_site][1]),
        .federation = span_from_text(names[admin_site][0]) };
    admin_alerts_begin(&admin, &alerts, &beside, &quiet);
    ck_assert(admin_state_start(&admin, &config, &quiet, &reason));
}

static inline void
stop_admin(void)
{
    admin_siblings_end(&admin.siblings);
    admin_state_stop(&admin);
    admin_alerts_end(&admin.alerts);
}

static inline void
close_flows(void)
{
    stop_admin();
    admin_site = US;
    tear_down();
}

static inline void
move_admin(uint32_t site)
{
    stop_admin();
    admin_site = site;
    start_admin();
}

/* One round of the checks that concern flows. */
static inline void
run_round(void)
{
    ledger_update(&admin.state->usage.ledger, rig.now.mono);
    findings_begin_round(&admin, rig.now);
    findings_check_cluster(&admin);
    findings_check_link(&admin, admin_site == HUB ? UPSTREAM : TO_HUB);
    flows_check(&admin);
    ledger_findings_evaluate(admin.state, rig.now);
    findings_check_topics(&admin, rig.now);
    findings_end_round(&admin);
    alert_book_end_round(&admin.alerts.book, rig.now);
}

static inline void
watch(uint32_t seconds)
{
    for (uint32_t i = 0; i < seconds; i++) {
        wait_seconds(1);
        admin_state_refresh(&admin);
        run_round();
    }
}

static inline void
subscribe_to(const char *pattern)
{
    const struct span text = span_from_text(pattern);
    subscription =
        rig_peer_subscribe(&rig, nodes[US], "s", (struct text_list){ &text, 1 }, NO_TEXTS);
}

/* us subscribes to the topics of ap. Its link to spare is disabled. */
static inline void
open_flows(void)
{
    open_hubs();
    command(US, TO_SPARE, LINK_VERB_DISABLE);
    start_admin();
    subscribe_to("a.#");
    watch(10);
}

/* The first finding with this id and subject; or NULL. A subject of NULL is any. */
static inline const json_t *
find_finding_of(const char *id, const char *subject)
{
    const json_t *list = findings_list(&admin.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        if (span_is(admin_get_span(item, "id"), id) &&
            (subject == NULL || span_is(admin_get_span(item, "subject"), subject))) {
            return item;
        }
    }
    return NULL;
}

static inline const json_t *
find_finding(const char *id)
{
    return find_finding_of(id, NULL);
}

#endif
