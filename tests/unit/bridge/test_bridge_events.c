/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_events.c - what a bridge tells of its links, failed calls, reloads and clocks. */
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

#include <stdlib.h>

TEST_FIXTURE(set_up, tear_down)

static const struct bridge_event *
newest(enum bridge_event_kind kind)
{
    return bridge_newest_event(rig.bridges[US].bridge, kind);
}

static uint32_t
count_of(enum bridge_event_kind kind)
{
    uint32_t count = 0;
    for (const struct bridge_event *event = newest(kind); event != NULL;
         event = bridge_older_event(event)) {
        count++;
    }
    return count;
}

static void
expect_link(const char *reason, enum bridge_event_will will, const char *text)
{
    const struct bridge_event *event = newest(BRIDGE_EVENT_LINK);
    ck_assert_ptr_nonnull(event);
    ck_assert_str_eq(event->reason, reason);
    ck_assert_int_eq(event->will, will);
    ck_assert_msg(span_is(event->text, text), "%.*s", SPAN_ARGS(event->text));
    ck_assert_uint_eq(event->session, 0);
    ck_assert_uint_le(event->number, rib_last_event(bridge_rib(rig.bridges[US].bridge)));
}

static void
say(enum link_verb verb)
{
    ck_assert_int_eq(bridge_link_command(rig.bridges[US].bridge, 0, verb), LINK_VERB_TAKEN);
    rig_run(&rig);
}

TEST(link_tells_why_it_went_and_who_wanted_it)
{
    uint32_t far = open_lasting();
    ck_assert_uint_eq(count_of(BRIDGE_EVENT_LINK), 1);
    expect_link("up", BRIDGE_WILL_NOBODY, "eu-1");
    rig_disconnect(&rig, far, SPAN("cable"));
    rig_run(&rig);
    ck_assert_str_eq(newest(BRIDGE_EVENT_LINK)->reason, "suspended");
    rig_pass(&rig, WINDOW_NS + SEC_NS);
    ck_assert_str_eq(newest(BRIDGE_EVENT_LINK)->reason, "down");
    ck_assert_int_eq(newest(BRIDGE_EVENT_LINK)->will, BRIDGE_WILL_NOBODY);

    rig_far_join(&rig, US, "eu", "eu-1");
    expect_link("up", BRIDGE_WILL_NOBODY, "eu-1");
    say(LINK_VERB_DISABLE);
    expect_link("down", BRIDGE_WILL_HERE, "disabled by its operator");
    say(LINK_VERB_ENABLE);
    far = rig_far_join(&rig, US, "eu", "eu-1");
    const struct link_frame bye = { .type = LINK_FRAME_ERROR,
        .error = { .code = LINK_ERROR_SHUTDOWN, .text = SPAN("the bridge is shutting down") } };
    rig_far_send(&rig, far, &bye);
    rig_run(&rig);
    expect_link("down", BRIDGE_WILL_FAR, "the far side says: the bridge is shutting down");
    ck_assert_uint_eq(count_of(BRIDGE_EVENT_LINK), 7);
}

TEST(failed_call_tells_function_code_and_time)
{
    uint32_t far = open_lasting();
    (void)rig_peer_call(&rig, node, "f", "[1]");
    uint64_t call_id = far_called(far)->call_id;
    rig_pass(&rig, 2 * SEC_NS);
    far_replies(far, call_id, LINK_REPLY_ERROR, CALL_OVERLOADED, SPAN("too much"));
    const struct bridge_event *event = newest(BRIDGE_EVENT_CALL);
    ck_assert_ptr_nonnull(event);
    ck_assert(span_is(event->function, "f"));
    ck_assert(span_is(event->text, "too much"));
    ck_assert(span_is(event->hop, "eu-1"));
    ck_assert_str_eq(event->reason, "overloaded");
    ck_assert_int_eq(event->code, CALL_OVERLOADED);
    ck_assert_int_eq(event->direction, POLICY_IMPORT);
    ck_assert_uint_eq(event->took_ns, 2 * SEC_NS);
    ck_assert_uint_eq(event->session, 0);

    struct rig_far_call late = plain_call;
    late.timeout_ms = 0;
    far_calls(far, &late);
    event = newest(BRIDGE_EVENT_CALL);
    ck_assert(span_is(event->function, "ours"));
    ck_assert_int_eq(event->code, CALL_DEADLINE_EXCEEDED);
    ck_assert_int_eq(event->direction, POLICY_EXPORT);
}

TEST(many_failed_calls_are_counted)
{
    uint32_t far = open_lasting();
    struct rig_far_call late = plain_call;
    late.timeout_ms = 0;
    for (uint32_t i = 0; i < BRIDGE_CALL_EVENTS_A_SECOND + 5; i++) {
        late.call_id = i + 1;
        far_calls(far, &late);
    }
    ck_assert_uint_eq(count_of(BRIDGE_EVENT_CALL), BRIDGE_CALL_EVENTS_A_SECOND);
    rig_pass(&rig, SEC_NS);
    ck_assert_uint_eq(count_of(BRIDGE_EVENT_CALL), BRIDGE_CALL_EVENTS_A_SECOND + 1);
    ck_assert_str_eq(newest(BRIDGE_EVENT_CALL)->reason, "more");
    ck_assert_uint_eq(newest(BRIDGE_EVENT_CALL)->more, 5);
    late.call_id = 100;
    far_calls(far, &late);
    ck_assert_uint_eq(newest(BRIDGE_EVENT_CALL)->more, 0);
}

TEST(clock_that_is_set_is_told)
{
    open_lasting();
    rig_pass(&rig, 10 * SEC_NS);
    ck_assert_ptr_null(newest(BRIDGE_EVENT_CLOCK));
    rig.now.wall.ns += 180 * (int64_t)SEC_NS;
    rig_pass(&rig, 10 * SEC_NS);
    const struct bridge_event *event = newest(BRIDGE_EVENT_CLOCK);
    ck_assert_ptr_nonnull(event);
    ck_assert_str_eq(event->reason, "set");
    ck_assert(span_is(event->text, "the clock was set 180.000 s forward"));
    ck_assert_uint_eq(event->session, SESSION_NONE);
}

TEST(reloads_are_told_and_each_kind_keeps_its_last)
{
    open_lasting();
    for (uint32_t i = 0; i < BRIDGE_EVENTS_MAX + 10; i++) {
        bridge_note_reload(rig.bridges[US].bridge, i % 2 == 0 ? "invalid" : "applied",
            SPAN("alice"), rig.now.wall);
    }
    ck_assert_uint_eq(count_of(BRIDGE_EVENT_RELOAD), BRIDGE_EVENTS_MAX);
    ck_assert_str_eq(newest(BRIDGE_EVENT_RELOAD)->reason, "applied");
    ck_assert(span_is(newest(BRIDGE_EVENT_RELOAD)->text, "alice"));
    ck_assert_uint_eq(count_of(BRIDGE_EVENT_LINK), 1);
}
