/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_silences.c - what a silence holds back, for how long, and how the sets of siblings merge. */
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

static struct log quiet = { .level = LOG_LEVEL_ERROR };
static struct config_alert link_down = { .name = "link-down",
    .when = CONDITION_LINK_DOWN,
    .severity = "critical" };
static const struct finding *planted;

static void
report_planted(struct admin_bridge *admin, struct now now)
{
    (void)now;
    if (planted != NULL) {
        findings_report(admin, planted);
    }
}

static void
open_world(void)
{
    static const struct beside beside = { .run = NULL };
    static const struct config_alerts config = {
        .enabled = true, .rules = &link_down, .rule_count = 1
    };
    set_up();
    admin_alerts_begin(&admin_us, &config, &beside, &quiet);
    admin_us.alerts.judge_state = report_planted;
    planted = NULL;
}

static void
close_world(void)
{
    admin_alerts_end(&admin_us.alerts);
    tear_down();
}

TEST_FIXTURE(open_world, close_world)

static json_t *
post(const char *path, const char *body, uint16_t status)
{
    const struct http_request request = { .method = HTTP_POST,
        .path = span_from_text(path),
        .authorization = SPAN("Bearer secret"),
        .body = span_from_text(body) };
    admin_access_set(&admin_us.admin.access, &(struct config_admin){ .token = "secret" });
    ask_with(admin_bridge_serve, &admin_us, &request);
    admin_us.admin.access.token_count = 0;
    return answer(status);
}

/* Whether a round, so many seconds from now, has an alert about eu that is pending or fires. */
static bool
alerts_after(uint64_t seconds)
{
    admin_alerts_run_round(&admin_us, (struct now){ instant_after(rig->now.mono, seconds * SEC_NS),
                                          wall_after(rig->now.wall, seconds * SEC_NS) });
    const struct alert *alert = NULL;
    do {
        alert = alert_next(&admin_us.alerts.book.now, alert);
    } while (alert != NULL && !span_starts_with(span_from_text(alert->subject), SPAN("eu")));
    return alert != NULL;
}

static const struct finding lost = { FINDING_FUNCTION_LOST, T("eu:import:eu.render"),
    .cause = "test", .link = T("eu"),
    .function = { .name = T("eu.render"), .direction = "import" } };

static const struct {
    const char *body;
    bool covers;
} subjects[] = {
    { "{\"link\":\"eu\",\"seconds\":60}", true },
    { "{\"function\":\"eu.render\",\"seconds\":60}", true },
    { "{\"bridge\":\"us-1\",\"seconds\":60}", true },
    { "{\"function\":\"eu.other\",\"seconds\":60}", false },
    { "{\"function\":\"eu\",\"seconds\":60}", false },
    { "{\"topic\":\"#\",\"seconds\":60}", false },
    { "{\"bridge\":\"us-2\",\"seconds\":60}", false },
};

TEST_LOOP(a_silence_holds_back_the_alerts_of_its_subject_until_it_expires, 0, COUNT_OF(subjects))
{
    join_both();
    planted = &lost;
    json_decref(post("/v1/silences/add", subjects[_i].body, 200));
    ck_assert_msg(alerts_after(1) != subjects[_i].covers, "%s", subjects[_i].body);
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(
        text_at(json, "findings.0.explained_by"), subjects[_i].covers ? "silence" : "(none)");
    ck_assert_str_eq(
        text_at(json, "findings.0.severity"), subjects[_i].covers ? "acknowledged" : "warning");
    json_decref(json);
    ck_assert(alerts_after(59) != subjects[_i].covers);
    ck_assert(alerts_after(60));
    ck_assert_uint_eq(json_object_size(admin_us.alerts.silences.set), 0);
}

static const struct {
    const char *silenced;
    const char *topic;
    bool covers;
} topics[] = {
    { "eu.orders.new", "eu.orders.new", true },
    { "eu.orders.*", "eu.orders.new", true },
    { "eu.#", "eu.orders.#", true },
    { "eu.*.#", "eu.*.new.#", true },
    { "eu.*.new.#", "eu.#.new", false },
    { "eu.orders.#", "eu.*.#", false },
    { "#", "#.new", true },
    { "eu.orders", "eu.orders.new", false },
    { "eu.orders.new", "eu.orders.*", false },
    { "eu.orders.*", "eu.orders.#", false },
};

TEST_LOOP(a_silence_of_topics_must_cover_all_topics_of_a_finding, 0, COUNT_OF(topics))
{
    const struct finding stopped = { FINDING_TOPICS_STOPPED, SPAN("eu"), .cause = "test",
        .link = SPAN("eu"), .topic = span_from_text(topics[_i].topic) };
    struct reason body;
    join_both();
    reason_set(&body, "{\"topic\":\"%s\",\"seconds\":60}", topics[_i].silenced);
    json_decref(post("/v1/silences/add", body.text, 200));
    planted = &stopped;
    ck_assert(alerts_after(1) != topics[_i].covers);
    ck_assert(alerts_after(60));
    planted = NULL;
}

static void
report_lost_and_failing(struct admin_bridge *admin, struct now now)
{
    static const struct finding failing = { FINDING_FUNCTION_FAILING, T("eu:import:eu.other"),
        .cause = "test", .link = T("eu"),
        .function = { .name = T("eu.other"), .direction = "import" } };
    (void)now;
    findings_report(admin, &lost);
    findings_report(admin, &failing);
}

TEST(a_silenced_function_hides_no_alert_of_another_on_its_link)
{
    join_both();
    admin_us.alerts.judge_state = report_lost_and_failing;
    json_decref(post("/v1/silences/add", subjects[1].body, 200));
    (void)alerts_after(1);
    ck_assert(alerts_after(2));
}

TEST(a_silenced_link_that_is_down_raises_no_alert_but_is_still_a_failure)
{
    json_t *added = post("/v1/silences/add", subjects[0].body, 200);
    char body[64];
    (void)snprintf(body, sizeof(body), "{\"id\":\"%s\"}", text_at(added, "silence.id"));
    json_decref(added);
    ck_assert(!alerts_after(1));
    ck_assert_uint_eq(
        admin_us.alerts.findings.shown.counts[FINDING_LINK_DOWN][FINDING_SEVERITY_FAILED], 1);
    json_decref(post("/v1/silences/end", body, 200));
    ck_assert(alerts_after(2));
}

TEST(an_alert_that_fires_does_not_look_resolved)
{
    ck_assert(alerts_after(1));
    json_decref(post("/v1/silences/add", subjects[0].body, 200));
    ck_assert(alerts_after(2));
    ck_assert_uint_eq(admin_us.alerts.book.past_count, 0);
}

static const struct {
    const char *body;
    uint16_t status;
} mistakes[] = {
    { "no JSON", 400 },
    { "{\"topic\":\"orders*\",\"seconds\":60}", 400 },
    { "{\"topic\":\"a\",\"link\":\"eu\",\"seconds\":60}", 400 },
    { "{\"seconds\":60}", 400 },
    { "{\"link\":\"eu\",\"bridge\":\"us-1\",\"seconds\":60}", 400 },
    { "{\"link\":\"eu\"}", 400 },
    { "{\"function\":\"eu.*\",\"seconds\":60}", 400 },
    { "{\"link\":\"eu\",\"seconds\":-1}", 400 },
    { "{\"link\":\"eu\",\"seconds\":1e300}", 400 },
    { "{\"link\":\"ap\",\"seconds\":60}", 404 },
};

TEST_LOOP(a_wrong_request_is_refused, 0, COUNT_OF(mistakes))
{
    json_decref(post("/v1/silences/add", mistakes[_i].body, mistakes[_i].status));
    json_decref(post("/v1/silences/end", mistakes[_i].body, 404));
    ck_assert_uint_eq(json_object_size(admin_us.alerts.silences.set), 0);
}

TEST(the_set_is_bounded)
{
    for (uint32_t i = 0; i <= SILENCES_MAX; i++) {
        json_decref(post("/v1/silences/add", subjects[1].body, i < SILENCES_MAX ? 200 : 409));
    }
}

static void
merge(const char *kind, int64_t left_s, bool has_ended)
{
    int64_t until_ms = rig->now.wall.ns / (int64_t)MS_NS + left_s * 1000;
    json_t *set = json_pack("{s:{s:s,s:s,s:I,s:b}}", "a", "kind", kind, "name", "eu", "until_ms",
        (json_int_t)until_ms, "ended", has_ended);
    admin_silences_merge(&admin_us, set, "us-2");
    json_decref(set);
}

TEST(a_sibling_adds_and_ends_a_silence_but_cannot_revive_it)
{
    merge("planet", 60, false);
    merge("partner", -1, false);
    merge("partner", INT64_C(40) * 86400, false);
    ck_assert_uint_eq(json_object_size(admin_us.alerts.silences.set), 0);
    merge("partner", 60, false);
    ck_assert(!alerts_after(1));
    merge("partner", 60, true);
    merge("partner", 60, false);
    ck_assert(alerts_after(2));
}

TEST_LOOP(only_its_own_silence_covers_an_unreachable_sibling, 1, 3)
{
    static const struct finding gone = { FINDING_SIBLING_UNREACHABLE, T("us-2"), .cause = "test" };
    struct reason body;
    reason_set(&body, "{\"bridge\":\"us-%d\",\"seconds\":60}", _i);
    json_decref(post("/v1/silences/add", body.text, 200));
    (void)alerts_after(1);
    ck_assert(findings_is_silenced(&admin_us, &gone) == (_i == 2));
}

static void
report_same_subject(struct admin_bridge *admin, struct now now)
{
    struct finding other = lost;
    (void)now;
    other.function.name = SPAN("eu.other");
    findings_report(admin, &lost);
    findings_report(admin, &other);
}

TEST(series_that_differ_only_in_their_silence_have_one_info)
{
    join_both();
    admin_us.alerts.judge_state = report_same_subject;
    json_decref(post("/v1/silences/add", subjects[1].body, 200));
    (void)alerts_after(1);
    char *metrics = metrics_text();
    const char *first = strstr(metrics, "\nmpreg_finding_info{");
    ck_assert_ptr_nonnull(first);
    ck_assert_ptr_null(strstr(first + 1, "\nmpreg_finding_info{"));
    free(metrics);
}

/* Each letter is a topic. */
static const char *stopped_topics;

static void
report_stopped(struct admin_bridge *admin, struct now now)
{
    (void)now;
    for (const char *topic = stopped_topics; *topic != '\0'; topic++) {
        findings_report(
            admin, &(struct finding){ FINDING_TOPICS_STOPPED, SPAN("eu"), .cause = "test",
                       .link = SPAN("eu"), .topic = span_from(topic, 1) });
    }
}

TEST(an_alert_names_its_topics_and_reopens_for_a_new_one_that_is_not_silenced)
{
    join_both();
    admin_us.alerts.judge_state = report_stopped;
    json_decref(post("/v1/silences/add", "{\"topic\":\"s\",\"seconds\":600}", 200));
    stopped_topics = "abc";
    ck_assert(alerts_after(1) && alerts_after(70));
    struct alert *alert = alert_next(&admin_us.alerts.book.now, NULL);
    ck_assert_str_eq(alert->message, "test; also affected: b, c");
    (void)alert_book_acknowledge(&admin_us.alerts.book, span_from_text(alert->id), rig->now.wall);
    alert->is_sent = true;
    stopped_topics = "cas";
    ck_assert(alerts_after(71) && alert->is_sent && alert->acknowledged_at.ns != 0);
    stopped_topics = "ad";
    ck_assert(alerts_after(72) && !alert->is_sent && alert->acknowledged_at.ns == 0);
}
