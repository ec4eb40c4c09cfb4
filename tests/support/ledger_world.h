/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_world.h - calls that end on the bridge us in simulated time, and the findings that they cause. */
#ifndef TESTS_SUPPORT_LEDGER_WORLD_H
#define TESTS_SUPPORT_LEDGER_WORLD_H

#include <check.h>

#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"
#include "tests/support/admin_world.h"
#include "tests/support/listed_findings.h"

#define DATABASE_DOWN "{\"error\":\"database\\nis down\",\"error_type\":\"ConnectionError\"}"
#define KEY_ERROR     "{\"error\":\"'id'\",\"error_type\":\"KeyError\"}"

static struct log quiet = { .level = LOG_LEVEL_ERROR };
static struct now now; /* of the ledger; it runs ahead of the bridges, whose steps are costly */

static inline void
judge_functions(struct admin_bridge *admin, struct now time)
{
    flow_versions_check(admin->state, time);
    ledger_findings_evaluate(admin->state, time);
}

static inline void
open_world(void)
{
    static const struct beside beside = { 0 };
    static const struct config_alerts alerts = { .enabled = true };
    static const struct config_bridge config = { .error_messages = true };
    struct reason reason;
    set_up();
    join_both();
    admin_alerts_begin(&admin_us, &alerts, &beside, &quiet);
    ck_assert(admin_state_start(&admin_us, &config, &quiet, &reason));
    admin_us.alerts.judge_state = judge_functions;
    now = rig->now;
}

static inline void
close_world(void)
{
    struct admin_sibling *sibling = &admin_us.siblings.slots[0];
    json_decref(sibling->error_messages);
    json_decref(sibling->entry);
    *sibling = (struct admin_sibling){ .entry = NULL };
    admin_state_stop(&admin_us);
    admin_alerts_end(&admin_us.alerts);
    tear_down();
}

static const char *called = "eu.render";

/* One call of that function ends now. `error` NULL: it succeeds. */
static inline void
end_call(const char *error, uint64_t took_ms, uint32_t far_ms)
{
    const struct call_record call = { .direction = POLICY_IMPORT,
        .function = span_from_text(called),
        .started_at = now.mono,
        .result = error == NULL ? CALL_RESULT_OK : CALL_RESULT_FAILED,
        .function_error = span_from_text(error == NULL ? "" : error),
        .far_us = far_ms * 1000 };
    const struct now end = { instant_after(now.mono, took_ms * MS_NS), now.wall };
    ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, end));
    ledger_update(&admin_us.state->usage.ledger, now.mono);
}

static inline void
pass_seconds(uint64_t seconds)
{
    now.mono.ns += seconds * SEC_NS;
    now.wall.ns += (int64_t)(seconds * SEC_NS);
}

static inline void
call_each(uint64_t seconds, uint32_t count, const char *error)
{
    for (uint32_t i = 0; i < count; i++) {
        pass_seconds(seconds);
        end_call(error, 50, 10);
    }
}

/* The cause of the finding with this id after a round; "" if there is none. */
static inline const char *
cause_of(const char *id)
{
    admin_alerts_run_round(&admin_us, now);
    const json_t *list = findings_list(&admin_us.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(text_at(json_array_get(list, i), "id"), id) == 0) {
            return text_at(json_array_get(list, i), "cause");
        }
    }
    return "";
}

static inline void
expect_verdict(const struct admin_token *token, const char *party, const char *end)
{
    admin_alerts_run_round(&admin_us, now);
    json_t *verdict = findings_describe_verdict(&admin_us, token, now.wall);
    const char *text = text_at(verdict, "text");
    const char *found = strstr(text, end);
    ck_assert_msg(found != NULL && strcmp(found, end) == 0, "got %s", text);
    ck_assert_str_eq(text_at(verdict, "party"), party);
    json_decref(verdict);
}

#endif
