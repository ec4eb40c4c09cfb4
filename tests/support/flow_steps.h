/* SPDX-License-Identifier: Apache-2.0 */
/* flow_steps.h - traffic, faults and expectations in the world of flow_world.h. */
#ifndef TESTS_SUPPORT_FLOW_STEPS_H
#define TESTS_SUPPORT_FLOW_STEPS_H

#include "tests/support/flow_world.h"

/* One call, which the node of ap answers after so long. `error` NULL: it succeeds. */
static inline void
call(const char *function, uint64_t takes_ms, const char *error)
{
    (void)rig_peer_call(&rig, nodes[US], function, "[]");
    const struct fabric_request *request = rig_peer_called(&rig, nodes[AP]);
    ck_assert_ptr_nonnull(request);
    rig_pass(&rig, takes_ms * MS_NS);
    rig_peer_answer(
        &rig, nodes[AP], request, error == NULL, span_from_text(error == NULL ? "1" : error));
}

static inline void
call_for(uint32_t seconds, const char *function, uint64_t takes_ms, const char *error)
{
    for (uint32_t i = 0; i < seconds; i++) {
        call(function, takes_ms, error);
        watch(1);
    }
}

static inline void
use_function(const char *name)
{
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = name });
    watch(2);
    call_for(6, name, 300, NULL);
}

static inline void
use_topic(void)
{
    for (int i = 0; i < 6; i++) {
        publish_at_ap();
        watch(1);
    }
}

static inline void
expect_verdict(const char *part)
{
    json_t *verdict = findings_describe_verdict(&admin, NULL, rig.now.wall);
    ck_assert_msg(strstr(admin_get_text(verdict, "text"), part) != NULL, "got %s",
        admin_get_text(verdict, "text"));
    json_decref(verdict);
}

static inline bool
fires(const char *rule)
{
    const struct alert *alert = alert_next(&admin.alerts.book.now, NULL);
    while (alert != NULL && (alert->state != ALERT_FIRING || strcmp(alert->rule, rule) != 0)) {
        alert = alert_next(&admin.alerts.book.now, alert);
    }
    return alert != NULL;
}

static inline void
restart_admin(void)
{
    json_t *stored = flow_table_save(&admin.state->flows, rig.now);
    stop_admin();
    start_admin();
    flow_table_restore(&admin.state->flows, stored, rig.now);
    json_decref(stored);
}

static inline void
judge_flows(struct admin_bridge *self, struct now now)
{
    ledger_update(&self->state->usage.ledger, now.mono);
    flows_check(self);
    ledger_findings_evaluate(self->state, now);
}

static inline struct runtime_stats
count_nothing(void *owner)
{
    (void)owner;
    return (struct runtime_stats){ 0 };
}

enum fault { OUR_RULE, HUB_RULE, FAR_LINK, ORIGIN_RULE, ORIGIN_CLUSTER, FAULT_COUNT };

/* Returns the party, in the words of the verdict. */
static inline const char *
plant(int fault)
{
    if (fault == OUR_RULE) {
        set_policy(US, TO_HUB, PASSES("import", "a.y", ""));
        return "in our bridge us-1";
    }
    if (fault == HUB_RULE) {
        set_policy(HUB, DOWNSTREAM, PASSES("export", "a.y", TRANSIT));
        return "at the bridge of hub";
    }
    if (fault == FAR_LINK) {
        cut(AP, HUB);
        return "on the path to ap";
    }
    if (fault == ORIGIN_RULE) {
        set_policy(AP, TO_HUB, PASSES("export", "a.y", ""));
        return "at the bridge of ap";
    }
    rig_disconnect(&rig, nodes[AP]->conn, SPAN("killed"));
    return "in the cluster of ap";
}

/* Only the admin interface sees this time pass. */
static inline void
skip_hours(uint32_t hours)
{
    const struct now before = rig.now;
    for (uint32_t i = 0; i < 4 * hours; i++) {
        rig.now = (struct now){ instant_after(rig.now.mono, 900 * SEC_NS),
            wall_after(rig.now.wall, 900 * SEC_NS) };
        usage_turn(&admin.state->usage, rig.now);
        run_round();
    }
    rig.now = before;
}

#endif
