/* SPDX-License-Identifier: Apache-2.0 */
/* alerts_world.h - rounds of alerts on the bridge us, and a webhook that keeps its last message. */
#ifndef TESTS_SUPPORT_ALERTS_WORLD_H
#define TESTS_SUPPORT_ALERTS_WORLD_H

#include <check.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/admin_world.h"
#include "tests/support/listed_findings.h"

static struct log quiet = { .level = LOG_LEVEL_ERROR };
static char told[4096]; /* the last message to the webhook */
static uint32_t told_count;

static inline bool
run_at_once(void *owner, void *self, void (*work)(void *self), void (*done)(void *self))
{
    (void)owner;
    work(self);
    done(self);
    return true;
}

static inline bool
take_message(const struct http_post *post, struct reason *reason)
{
    (void)reason;
    (void)snprintf(told, sizeof(told), "%.*s", SPAN_ARGS(post->body));
    told_count++;
    return true;
}

static struct config_alert rule;
static struct config_alerts config;

static inline void
begin(enum config_condition when, uint64_t limit, enum link_window window)
{
    static const struct beside beside = { .run = run_at_once };
    rule = (struct config_alert){ .name = "watch",
        .when = when,
        .limit = "1%",
        .limit_value = limit,
        .window_value = window,
        .severity = "error" };
    config = (struct config_alerts){ .enabled = true,
        .webhook = { .url = "http://127.0.0.1:9/" },
        .rules = &rule,
        .rule_count = 1 };
    told_count = 0;
    admin_alerts_begin(&admin_us, &config, &beside, &quiet);
    admin_us.alerts.sender.post = take_message;
}

static inline void
close_world(void)
{
    admin_alerts_end(&admin_us.alerts);
    ck_assert_uint_eq(admin_us.alerts.book.mem.used, 0);
    tear_down();
}

/* A second later there is another round. */
static inline void
judge(void)
{
    rig_pass(rig, ADMIN_ALERTS_ROUND_NS);
    admin_bridge_note_history(&admin_us, rig->now.mono);
    admin_alerts_notice(&admin_us, rig->now);
}

/* So many rounds, in which the node stays alive. */
static inline void
judge_with_node(int rounds)
{
    for (int i = 0; i < rounds; i++) {
        rig_peer_status(rig, us_node);
        judge();
    }
}

/* Time without rounds, in which the node stays alive. */
static inline void
pass_with_node(int seconds)
{
    for (int passed = 0; passed < seconds; passed += 10) {
        rig_pass(rig, 10 * SEC_NS);
        rig_peer_status(rig, us_node);
    }
}

static inline void
cut_off_eu(void)
{
    rig->bridges[EU].unreachable = true;
    for (uint32_t i = 0; i < rig->conn_count; i++) {
        if (rig->conns[i].port == PORT_LINK) {
            rig_disconnect(rig, i, SPAN("reset"));
        }
    }
    rig_run(rig);
}

/* One round with only these findings. Returns whether the symptom has an alert. */
static inline bool
symptom_alerts(const struct finding *outage, struct finding symptom, uint64_t after_s)
{
    struct findings *findings = &admin_us.alerts.findings;
    struct now now = findings->now;
    now.mono = instant_after(now.mono, after_s * SEC_NS);
    findings_begin_round(&admin_us, now);
    findings_note_sibling_outages(&admin_us);
    if (outage != NULL) {
        findings_report(&admin_us, outage);
    }
    if (symptom.cause != NULL) {
        findings_report(&admin_us, &symptom);
    }
    findings_end_round(&admin_us);
    alert_book_end_round(&admin_us.alerts.book, now);
    const json_t *last = json_array_get(findings_list(findings), findings->shown.item_count - 1);
    return symptom.cause != NULL && json_is_string(json_object_get(last, "alert"));
}

#define ON_LINK(kind_, link_)                                                                      \
    ((struct finding){ kind_, SPAN(link_), .cause = "test", .link = SPAN(link_) })
#define LOSSES     ON_LINK(FINDING_PUBLICATIONS_LOST, "eu")
#define NO_SYMPTOM ((struct finding){ .cause = NULL })

static const struct finding cluster_lost = { .kind = FINDING_CLUSTER_LOST, .cause = "test" };

/* The second round forgets that the link of the first one was down. */
static inline void
begin_rounds(void)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    judge();
    (void)symptom_alerts(NULL, NO_SYMPTOM, 1);
}

/* The state of the only alert, or "(none)". */
static inline void
expect_state(const char *state, const char *message)
{
    json_t *json = asked("/v1/alerts", "");
    ck_assert_str_eq(text_at(json, "alerts.0.state"), state);
    ck_assert_msg(strstr(text_at(json, "alerts.0.message"), message) != NULL, "got %s",
        text_at(json, "alerts.0.message"));
    ck_assert_uint_le(json_array_size(at(json, "alerts")), 1);
    json_decref(json);
}

#endif
