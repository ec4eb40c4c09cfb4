/* SPDX-License-Identifier: Apache-2.0 */
/* test_ledger_parties.c - whose fault it is that calls are refused. */
#include "tests/support/ledger_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(open_world, close_world)

static const struct {
    struct call_error error;
    const char *party;
} refusals[] = {
    { { .code = CALL_RATE_LIMITED, .side = CALL_NEAR }, "bridge" },
    { { .code = CALL_RATE_LIMITED, .side = CALL_FAR }, "partner_bridge" },
    { { .code = CALL_OVERLOADED, .side = CALL_NEAR, .rule = T("limited") }, "bridge" },
    { { CALL_PAYLOAD_TOO_LARGE, CALL_FAR, 1,
          .text = T("the result is larger than the partner's bridge takes") },
        "bridge" },
    { { CALL_PAYLOAD_TOO_LARGE, CALL_FAR, 2,
          .text = T("the result is larger than the partner's bridge takes") },
        "partner_bridge" },
    { { .code = CALL_OVERLOADED, .side = CALL_NEAR, .is_link_full = true }, "path" },
    { { .code = CALL_OVERLOADED, .side = CALL_NEAR, .text = T("too many calls are under way") },
        "bridge" },
    { { .code = CALL_OVERLOADED, .side = CALL_NEAR, .text = T("memory_max is reached; try again") },
        "bridge" },
    { { .code = CALL_LINK_DOWN, .side = CALL_NEAR }, "path" },
    { { .code = CALL_DEADLINE_EXCEEDED, .side = CALL_NEAR }, "partner_cluster" },
};

TEST(a_busy_provider_of_an_export_is_no_fault_of_the_bridge)
{
    const struct call_error error = { .code = CALL_OVERLOADED, .is_provider_busy = true };
    for (int i = 0; i < 30; i++) {
        pass_seconds(1);
        const struct call_record call = { .direction = POLICY_EXPORT,
            .function = SPAN("us.f"),
            .started_at = now.mono,
            .result = call_result_index(error.code),
            .error = &error };
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    expect_verdict(NULL, "cluster", "overloaded");
}

TEST(calls_for_a_link_that_we_have_removed_count_against_our_bridge)
{
    const struct record_key key = { RECORD_IMPORT, SPAN("gone"), .name = SPAN("gone.f") };
    const struct call_error error = { .code = CALL_NOT_FOUND };
    record_note(admin_us.record, record_ensure(admin_us.record, &key),
        (struct record_state){ PRUNE_OPERATOR, RECORD_PARTY_BRIDGE, true },
        admin_us.record->now_ms);
    for (int i = 0; i < 30; i++) {
        pass_seconds(1);
        const struct call_record call = { .direction = POLICY_IMPORT,
            .session = SESSION_NONE,
            .function = key.name,
            .started_at = now.mono,
            .result = call_result_index(error.code),
            .error = &error };
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    expect_verdict(NULL, "bridge", "not_found");
}

/* The function was withheld by the partner's policy in row 0, and had lost its provider in row 1. */
TEST_LOOP(calls_that_a_partners_rule_has_refused_keep_their_party_after_its_repair, 0, 2)
{
    const struct record_key key = { RECORD_IMPORT, SPAN("eu"), .name = SPAN("eu.render") };
    const struct record_state absences[] = { { PRUNE_POLICY_REJECTED, RECORD_PARTY_PARTNER_BRIDGE,
                                                 true },
        { PRUNE_NODE_DEAD, RECORD_PARTY_PARTNER_CLUSTER, true } };
    const struct call_error error = { .code = CALL_NOT_FOUND };
    call_each(60, 10, NULL);
    record_note(admin_us.record, record_ensure(admin_us.record, &key), absences[_i],
        admin_us.record->now_ms);
    for (int i = 0; i < 30; i++) {
        pass_seconds(1);
        const struct call_record call = { .direction = POLICY_IMPORT,
            .function = key.name,
            .started_at = now.mono,
            .result = call_result_index(error.code),
            .error = &error };
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    expect_verdict(NULL, _i == 0 ? "partner_bridge" : "partner_cluster", "not_found");
}

static void
expect_party_of_refusals(const struct call_error *error, const char *party)
{
    call_each(60, 10, NULL);
    struct call_record call = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .result = call_result_index(error->code),
        .error = error };
    for (int i = 0; i < 3; i++) {
        pass_seconds(60);
        call.started_at = now.mono;
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    expect_verdict(NULL, party, call_result_name(call.result));
}

TEST_LOOP(a_refusal_counts_against_the_party_that_has_caused_it, 0, COUNT_OF(refusals))
{
    expect_party_of_refusals(&refusals[_i].error, refusals[_i].party);
}

TEST_LOOP(a_timeout_counts_against_a_path_that_takes_most_of_it, 0, 2)
{
    const struct call_error error = { .code = CALL_DEADLINE_EXCEEDED, .side = CALL_NEAR };
    struct call_record call = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .result = call_result_index(error.code),
        .rtt_ns = _i == 0 ? 100 * MS_NS : 2 * SEC_NS,
        .error = &error };
    call_each(60, 10, NULL);
    for (int i = 0; i < 3; i++) {
        pass_seconds(60);
        call.started_at.ns = now.mono.ns - 1500 * MS_NS;
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    expect_verdict(NULL, _i == 0 ? "partner_cluster" : "path", "deadline_exceeded");
}

TEST_LOOP(calls_that_an_outage_has_refused_keep_its_party_after_the_repair, 0, 2)
{
    struct link_session_stats *stats = &bridge_session(admin_us.bridge, 0)->protocol.stats;
    stats->last_cause = CONN_CAUSE_NO_MEMORY;
    stats->ended_far = _i == 1;
    expect_party_of_refusals(&(struct call_error){ .code = CALL_LINK_DOWN, .side = CALL_NEAR },
        _i == 1 ? "partner_bridge" : "bridge");
}

TEST_LOOP(calls_that_a_clone_has_interrupted_count_against_its_side, 0, 2)
{
    struct link_session_stats *stats = &bridge_session(admin_us.bridge, 0)->protocol.stats;
    stats->broke_at = now.mono;
    stats->clone_until = instant_after(now.mono, 120 * SEC_NS);
    stats->is_own_clone = _i == 0;
    stats->has_dial_failed = false;
    expect_party_of_refusals(&(struct call_error){ .code = CALL_LINK_DOWN, .side = CALL_NEAR },
        _i == 0 ? "bridge" : "partner_bridge");
}

TEST(calls_that_a_refused_certificate_has_stopped_name_it_after_the_repair)
{
    struct link_session_stats *stats = &bridge_session(admin_us.bridge, 0)->protocol.stats;
    stats->last_cause = CONN_CAUSE_EXPIRED;
    (void)snprintf(stats->last_reason, sizeof(stats->last_reason),
        "certificate verify failed: certificate has expired");
    expect_party_of_refusals(
        &(struct call_error){ .code = CALL_LINK_DOWN, .side = CALL_NEAR }, "bridge");
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, now.wall);
    ck_assert_msg(strstr(admin_get_text(verdict, "text"), ", or in the certificate of eu") != NULL,
        "got %s", admin_get_text(verdict, "text"));
    json_decref(verdict);
}
