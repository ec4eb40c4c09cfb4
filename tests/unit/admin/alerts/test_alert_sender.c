/* SPDX-License-Identifier: Apache-2.0 */
/* test_alert_sender.c - what a webhook hears of alerts, and when. The server is a function of the test. */
#include "admin/alerts/alert_sender.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/value/value.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct log quiet = { .level = LOG_LEVEL_ERROR };
static struct alert_book book;
static struct alert_sender sender;
static struct now now;
static const char *severity;
static bool has_stopped;
static bool sibling_sends;

/* The server: what it heard last, and how it answers. */
static json_t *heard;
static uint32_t heard_count;
static bool refuses;
static uint64_t retry_after_s;

/* The thread: what it was given, until the test lets it end. */
static struct {
    void *self;
    void (*work)(void *self);
    void (*done)(void *self);
} beside;

static bool
run_beside(void *owner, void *self, void (*work)(void *self), void (*done)(void *self))
{
    (void)owner;
    ck_assert_ptr_null(beside.self);
    beside.self = self;
    beside.work = work;
    beside.done = done;
    return true;
}

static bool
answer(const struct http_post *post, struct reason *reason)
{
    ck_assert_str_eq(post->url, sender.target.url);
    ck_assert_str_eq(post->content_type, "application/json");
    json_decref(heard);
    heard = json_loadb((const char *)post->body.data, post->body.size, 0, NULL);
    ck_assert_ptr_nonnull(heard);
    heard_count++;
    *post->retry_after_s = retry_after_s;
    reason_set(reason, "%s", "it refuses");
    return !refuses && !atomic_load(post->is_given_up);
}

static void
set_up(void)
{
    now = (struct now){ .mono = { 1000 * SEC_NS }, .wall = { (int64_t)(5000 * SEC_NS) } };
    severity = "critical";
    has_stopped = false;
    alert_book_init(&book, &quiet);
    sender = (struct alert_sender){
        .book = &book,
        .log = &quiet,
        .beside = { .run = run_beside },
        .post = answer,
        .bridge = SPAN("us-1"),
        .federation = SPAN("us"),
    };
    const struct alert_target target = {
        .url = "http://127.0.0.1:9/hook",
        .wait_ns = 10 * SEC_NS,
    };
    alert_sender_change_target(&sender, &target);
}

static void
tear_down(void)
{
    alert_sender_destroy(&sender);
    alert_book_destroy(&book);
    json_decref(heard);
    heard = NULL;
    heard_count = 0;
    retry_after_s = 0;
    refuses = false;
    beside.self = NULL;
}

TEST_FIXTURE(set_up, tear_down)

static void
let_it_end(void)
{
    if (beside.self != NULL) {
        beside.work(beside.self);
        beside.done(beside.self);
        beside.self = NULL;
    }
}

/* A second passes, and a round finds these links down (NULL: none). */
static void
judge(const char *link, const char *other)
{
    const char *const links[] = { link, other };
    now.mono = instant_after(now.mono, SEC_NS);
    now.wall = wall_after(now.wall, SEC_NS);
    for (size_t i = 0; i < COUNT_OF(links); i++) {
        if (links[i] != NULL) {
            const struct alert_fault fault = { .rule = SPAN("link-down"),
                .subject = span_from_text(links[i]),
                .condition = "link_down",
                .severity = severity,
                .has_stopped = has_stopped,
                .message = "no \"answer\"" };
            alert_book_tell(&book, &fault, now);
        }
    }
    alert_book_end_round(&book, now);
    alert_sender_notice(&sender, now);
}

static void
judge_for(uint32_t seconds, const char *link, const char *other)
{
    for (uint32_t i = 0; i < seconds; i++) {
        judge(link, other);
        let_it_end();
    }
}

static const char *
text_of(const char *key, size_t alert, const char *group)
{
    const json_t *item = json_array_get(json_object_get(heard, "alerts"), alert);
    const char *text = json_string_value(
        json_object_get(group == NULL ? item : json_object_get(item, group), key));
    return text == NULL ? "(none)" : text;
}

TEST(what_happens_within_the_waiting_time_is_one_message)
{
    judge_for(5, "eu", NULL);
    judge_for(5, "eu", "asia");
    ck_assert_uint_eq(heard_count, 0);
    judge_for(1, "eu", "asia");
    ck_assert_uint_eq(heard_count, 1);
    ck_assert_uint_eq(json_array_size(json_object_get(heard, "alerts")), 2);
    ck_assert_str_eq(json_string_value(json_object_get(heard, "status")), "firing");
    ck_assert_str_eq(json_string_value(json_object_get(heard, "version")), "4");
    ck_assert_str_eq(text_of("subject", 0, "labels"), "eu");
    ck_assert_str_eq(text_of("alertname", 0, "labels"), "link-down");
    ck_assert_str_eq(text_of("severity", 0, "labels"), "critical");
    ck_assert_str_eq(text_of("bridge", 0, "labels"), "us-1");
    ck_assert_str_eq(text_of("summary", 0, "annotations"), "no \"answer\"");
    ck_assert_str_eq(text_of("runbook", 0, "annotations"), "docs/runbook/alerts.md");
    ck_assert_str_eq(text_of("startsAt", 0, NULL), "1970-01-01T01:23:21Z");
    ck_assert_str_eq(text_of("endsAt", 0, NULL), "0001-01-01T00:00:00Z");
    ck_assert_str_ne(text_of("fingerprint", 0, NULL), text_of("fingerprint", 1, NULL));
    judge_for(60, "eu", "asia");
    ck_assert_uint_eq(heard_count, 1);
}

/* A round that finds `count` links down, from the number `first` on. */
static void
judge_many(uint32_t first, uint32_t count)
{
    for (uint32_t i = first; i < first + count; i++) {
        char link[16];
        (void)snprintf(link, sizeof(link), "f%u", i);
        const struct alert_fault fault = { .rule = SPAN("link-down"),
            .subject = span_from_text(link),
            .condition = "link_down",
            .severity = "critical",
            .message = "down" };
        alert_book_tell(&book, &fault, now);
    }
    judge_for(1, NULL, NULL);
}

TEST(the_webhook_hears_of_more_ends_than_are_kept_for_reading)
{
    const uint32_t count = 6 * ALERTS_PAST_MAX;
    for (int i = 0; i < 40; i++) {
        judge_many(0, count);
    }
    judge_for(1, NULL, NULL);
    const struct alert *alert = alert_book_last_hidden(&book);
    ck_assert_str_eq(alert_next(&book.past, alert)->subject, "f1000");

    /* One waiting time, then a full message each second. */
    size_t resolved_count = 0;
    for (int i = 0; i < 13; i++) {
        uint32_t heard_before = heard_count;
        judge_for(1, NULL, NULL);
        size_t size =
            heard_count == heard_before ? 0 : json_array_size(json_object_get(heard, "alerts"));
        for (size_t k = 0; k < size; k++) {
            resolved_count += strcmp(text_of("status", k, NULL), "resolved") == 0;
        }
    }
    ck_assert_uint_eq(resolved_count, count);
    ck_assert_uint_eq(book.past_count, ALERTS_PAST_MAX);
}

TEST(ends_that_wait_for_a_dead_webhook_give_way_to_new_alerts)
{
    refuses = true;
    for (uint32_t i = 0; i < 20; i++) {
        judge_many(i * 500, 500);
    }
    ck_assert_uint_eq(book.lost, 0);
    ck_assert_uint_gt(book.past_count, 3000);
    ck_assert_uint_lt(book.past_count, 19 * 500);
}

TEST(the_end_is_told_once)
{
    judge_for(20, "eu", NULL);
    judge_for(60, NULL, NULL);
    ck_assert_uint_eq(heard_count, 2);
    ck_assert_str_eq(json_string_value(json_object_get(heard, "status")), "resolved");
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
    ck_assert_str_eq(text_of("endsAt", 0, NULL), "1970-01-01T01:23:41Z");
}

TEST(what_fails_is_sent_again_with_what_happened_meanwhile)
{
    refuses = true;
    judge_for(100, "eu", NULL);
    /* After the waiting time, then after 1, 2, 4, 8, 16 and 32 s. */
    ck_assert_uint_eq(heard_count, 7);
    ck_assert_uint_eq(sender.failed_count, 7);
    ck_assert_str_eq(sender.fault.text, "it refuses");
    refuses = false;
    judge_for(100, "asia", NULL);
    ck_assert_uint_eq(heard_count, 8);
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
    ck_assert_str_eq(text_of("subject", 0, "labels"), "eu");
    ck_assert_str_eq(text_of("status", 1, NULL), "firing");
    ck_assert_str_eq(sender.fault.text, "");
}

TEST(what_ends_while_its_message_is_under_way_is_told_by_the_next)
{
    for (uint32_t i = 0; i < 11; i++) {
        judge("eu", NULL);
    }
    ck_assert_ptr_nonnull(beside.self);
    judge(NULL, NULL);
    judge(NULL, NULL);
    let_it_end();
    ck_assert_str_eq(text_of("status", 0, NULL), "firing");
    judge_for(20, NULL, NULL);
    ck_assert_uint_eq(heard_count, 2);
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
}

TEST(who_is_named_later_hears_of_what_fires_alone)
{
    const struct alert_target nobody = { .url = NULL };
    const struct alert_target target = { .url = "http://127.0.0.1:9/hook" };
    alert_sender_change_target(&sender, &nobody);
    judge_for(20, "eu", "asia");
    judge_for(20, "asia", NULL);
    ck_assert_uint_eq(heard_count, 0);
    alert_sender_change_target(&sender, &target);
    judge_for(5, "asia", NULL);
    ck_assert_uint_eq(heard_count, 1);
    ck_assert_uint_eq(json_array_size(json_object_get(heard, "alerts")), 1);
    ck_assert_str_eq(text_of("subject", 0, "labels"), "asia");
}

TEST(another_target_does_not_wait_for_the_pauses_of_the_last)
{
    const struct alert_target nobody = { .url = NULL };
    refuses = true;
    judge_for(100, "eu", NULL);
    refuses = false;
    struct alert_target target = sender.target;
    alert_sender_change_target(&sender, &nobody);
    target.wait_ns = 0;
    alert_sender_change_target(&sender, &target);
    judge_for(1, "eu", NULL);
    ck_assert_uint_eq(heard_count, 8);
}

TEST(another_url_hears_of_what_fires_before_it_hears_of_its_end)
{
    judge_for(20, "eu", NULL);
    struct alert_target target = sender.target;
    target.ca_file = "other.pem";
    alert_sender_change_target(&sender, &target);
    judge_for(20, "eu", NULL);
    ck_assert_uint_eq(heard_count, 1);
    target.url = "http://127.0.0.1:9/other";
    alert_sender_change_target(&sender, &target);
    judge_for(20, "eu", NULL);
    ck_assert_uint_eq(heard_count, 2);
    ck_assert_str_eq(text_of("status", 0, NULL), "firing");
    judge_for(20, NULL, NULL);
    ck_assert_uint_eq(heard_count, 3);
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
}

static bool
is_sent_by_sibling(const struct alert_sender *self, const struct alert *alert)
{
    (void)self;
    (void)alert;
    return sibling_sends;
}

TEST_LOOP(an_alert_that_a_sibling_has_resolved_is_sent_again_only_if_its_harm_goes_on, 0, 2)
{
    sender.target.format = _i == 0 ? CONFIG_WEBHOOK_ALERTMANAGER : sender.target.format;
    sender.is_sent_by_sibling = is_sent_by_sibling;
    sibling_sends = true;
    judge_for(20, "eu", NULL);
    has_stopped = true;
    judge_for(1, "eu", NULL);
    sibling_sends = false;
    judge_for(55, "eu", NULL);
    ck_assert_uint_eq(heard_count, 0);
    has_stopped = false;
    judge_for(20, "eu", NULL);
    ck_assert_uint_gt(heard_count, 0);
}

/* The sibling was about to send it, but then it has died, or its webhook has failed. */
TEST(a_past_loss_that_a_sibling_gives_up_is_still_sent_and_resolved)
{
    sender.is_sent_by_sibling = is_sent_by_sibling;
    has_stopped = true;
    sibling_sends = true;
    judge_for(5, "eu", NULL);
    sibling_sends = false;
    judge_for(100, "eu", NULL);
    ck_assert_uint_eq(heard_count, 1);
    ck_assert_str_eq(text_of("status", 0, NULL), "firing");
    judge_for(20, NULL, NULL);
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
}

TEST(only_another_ca_file_ends_the_pause_of_the_same_url)
{
    refuses = true;
    judge_for(100, "eu", NULL);
    refuses = false;
    struct alert_target target = sender.target;
    target.wait_ns = 0;
    alert_sender_change_target(&sender, &target);
    judge_for(1, "eu", NULL);
    ck_assert_uint_eq(heard_count, 7);
    target.ca_file = "other.pem";
    alert_sender_change_target(&sender, &target);
    judge_for(1, "eu", NULL);
    ck_assert_uint_eq(heard_count, 8);
}

TEST(the_end_of_the_program_gives_up_what_is_under_way)
{
    for (uint32_t i = 0; i < 11; i++) {
        judge("eu", NULL);
    }
    alert_sender_stop(&sender);
    let_it_end();
    judge_for(100, "eu", NULL);
    ck_assert_uint_eq(heard_count, 1);
    ck_assert_uint_eq(sender.sent_count, 0);
}

/* Returns the seconds until the next message. */
static uint32_t
await_message(const char *link, const char *other)
{
    uint32_t seconds = 0;
    for (uint32_t before = heard_count; heard_count == before; seconds++) {
        ck_assert_uint_lt(seconds, 4000);
        judge(link, other);
        let_it_end();
    }
    return seconds;
}

TEST(the_group_fires_while_one_alert_does)
{
    (void)await_message("eu", "ap");
    (void)await_message("eu", NULL);
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
    ck_assert_str_eq(json_string_value(json_object_get(heard, "status")), "firing");
}

TEST(retry_after_is_obeyed_up_to_an_hour)
{
    refuses = true;
    retry_after_s = 120;
    (void)await_message("eu", NULL);
    retry_after_s = UINT64_MAX;
    ck_assert_uint_eq(await_message("eu", "ap"), 121);
    ck_assert_uint_eq(await_message("eu", "ap"), 3601);
}

TEST(alertmanager_is_told_again_each_minute)
{
    sender.target.format = CONFIG_WEBHOOK_ALERTMANAGER;
    (void)await_message("eu", NULL);
    (void)await_message("eu", NULL);
    ck_assert_uint_eq(await_message("eu", NULL), 60);
    ck_assert_uint_eq(json_array_size(heard), 1);
}

TEST(alertmanager_is_told_again_of_a_restored_alert_that_is_kept)
{
    const struct alert_fault fault = { .rule = SPAN("certificate"),
        .subject = SPAN("eu"),
        .condition = "certificate",
        .severity = "warning",
        .message = "it has expired" };
    sender.target.format = CONFIG_WEBHOOK_ALERTMANAGER;
    alert_book_restore(&book, &fault, now.wall, now);
    for (uint32_t second = 0; second < 100; second++) {
        alert_next(&book.now, NULL)->is_found = true;
        judge_for(1, NULL, NULL);
    }
    ck_assert_uint_eq(heard_count, 2);
}

TEST(slack_gets_escaped_text)
{
    sender.target.format = CONFIG_WEBHOOK_SLACK;
    sender.bridge = SPAN("<!channel> & \"x\"");
    (void)await_message("eu", NULL);
    const char *text = json_string_value(json_object_get(heard, "text"));
    ck_assert_ptr_eq(strstr(text, "*Firing* "), text);
    ck_assert_ptr_nonnull(strstr(text, " on &lt;!channel&gt; &amp; \"x\" ("));
}

/* The last message to Alertmanager: "critical ends, warning fires". */
static struct reason
summarize_heard(void)
{
    struct reason summary = { "" };
    for (size_t i = 0; i < json_array_size(heard); i++) {
        const json_t *item = json_array_get(heard, i);
        const char *end = json_string_value(json_object_get(item, "endsAt"));
        reason_add(&summary, "%s%s %s", i == 0 ? "" : ", ",
            json_string_value(json_object_get(json_object_get(item, "labels"), "severity")),
            strcmp(end, value_write_time(now.wall).text) > 0 ? "fires" : "ends");
    }
    return summary;
}

static void
expect_heard(const char *expected)
{
    const struct reason summary = summarize_heard();
    ck_assert_str_eq(summary.text, expected);
}

TEST(another_severity_ends_the_old_one_at_alertmanager)
{
    sender.target.format = CONFIG_WEBHOOK_ALERTMANAGER;
    (void)await_message("eu", NULL);
    severity = "warning";
    ck_assert_uint_eq(await_message("eu", NULL), 11);
    expect_heard("critical ends, warning fires");
    severity = "critical";
    (void)await_message("eu", NULL);
    expect_heard("warning ends, critical fires");
    (void)await_message(NULL, NULL);
    expect_heard("critical ends");
}

TEST(each_severity_that_may_have_arrived_is_ended)
{
    sender.target.format = CONFIG_WEBHOOK_ALERTMANAGER;
    (void)await_message("eu", NULL);
    refuses = true;
    severity = "error";
    (void)await_message("eu", NULL);
    refuses = false;
    severity = "info";
    judge("eu", NULL);
    (void)await_message(NULL, NULL);
    expect_heard("critical ends, error ends, info ends");
}

TEST(a_webhook_gets_no_end_of_an_alert_that_has_become_critical)
{
    severity = "warning";
    (void)await_message("eu", NULL);
    severity = "critical";
    (void)await_message("eu", NULL);
    ck_assert_uint_eq(json_array_size(json_object_get(heard, "alerts")), 1);
    ck_assert_str_eq(text_of("status", 0, NULL), "firing");
}

/* In row 1 it is sent again as a warning, as when a further topic joins it. */
TEST_LOOP(
    a_webhook_gets_the_end_of_a_critical_alert_as_critical_although_it_has_become_a_warning, 0, 2)
{
    (void)await_message("eu", NULL);
    severity = "warning";
    judge("eu", NULL);
    if (_i == 1) {
        alert_next(&sender.book->now, NULL)->is_sent = false;
        (void)await_message("eu", NULL);
        ck_assert_str_eq(text_of("severity", 0, "labels"), "warning");
    }
    (void)await_message(NULL, NULL);
    ck_assert_str_eq(text_of("status", 0, NULL), "resolved");
    ck_assert_str_eq(text_of("severity", 0, "labels"), "critical");
}

/* The state stores the alerts whose end is not sent. In row 1 the alert ends just before the stop. */
TEST_LOOP(a_stop_leaves_an_unsent_end_to_the_next_process, 0, 2)
{
    judge_for(15, "eu", NULL);
    judge_for(_i == 0 ? 0 : 4, NULL, NULL);
    alert_sender_stop(&sender);
    judge_for(2, "asia", NULL);
    judge_for(30, NULL, NULL);
    ck_assert_uint_eq(heard_count, 1);
    const struct alert *sent = alert_next(&book.past, NULL);
    ck_assert(!sent->is_sent_resolved);
    ck_assert_msg(alert_next(&book.past, sent)->is_sent_resolved, "nobody has heard of asia");
}

/* A round finds a summary with this part, and sends its news. */
static const char *
send_part(const char *name)
{
    struct alert_fault fault = { SPAN("lost"), SPAN("eu"), "lost", "warning", .message = "all" };
    fault.part_of = alert_book_tell(&book, &fault, now)->number;
    fault.subject = span_from_text(name);
    fault.message = name;
    alert_book_tell(&book, &fault, now);
    judge_for(1, NULL, NULL);
    return json_string_value(json_object_get(heard, "text"));
}

TEST(slack_gets_no_line_for_a_part_that_changes_with_its_summary)
{
    sender.target.format = CONFIG_WEBHOOK_SLACK;
    sender.target.wait_ns = 0;
    const char *text = send_part("f");
    ck_assert_str_eq(text, "*Firing* lost on us-1 (warning): all");
    text = send_part("g");
    ck_assert_str_eq(
        text, "*Resolved* lost on us-1 (warning): f\n*Firing* lost on us-1 (warning): g");
}
