/* SPDX-License-Identifier: Apache-2.0 */
/* admin_topic_stats.c - topics and services in the statistics of a link. */
#include <inttypes.h>

#include "admin/views/admin_backlogs.h"
#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"

/* ---- Metrics ---- */

/* `result` NULL: the sample has no such label. */
static void
add_sample(struct admin_metrics *metrics, const struct admin_link *link,
    enum policy_direction direction, const char *result, uint64_t value)
{
    admin_metrics_sample(metrics,
        ADMIN_LABELS({ "link", link->stats.name },
            { "direction", span_from_text(admin_bridge_direction(direction)) },
            { result == NULL ? NULL : "result", span_from_text(result) }),
        value);
}

/* Every result has a sample from the start, so that the first drop is an increase. */
void
admin_topics_add_results(struct admin_metrics *metrics, const struct admin_link *link)
{
    EACH_DIRECTION (direction) {
        for (enum topic_result i = 0; admin_topics_is_used(link) && i < TOPIC_RESULT_COUNT; i++) {
            add_sample(metrics, link, direction, topic_result_name(i),
                admin_topic_counters(link, direction).results[i]);
        }
    }
}

void
admin_topics_add_bytes(struct admin_metrics *metrics, const struct admin_link *link)
{
    EACH_DIRECTION (direction) {
        if (admin_topics_is_used(link)) {
            add_sample(metrics, link, direction, NULL, admin_topic_counters(link, direction).bytes);
        }
    }
}

void
admin_topics_add_queued(struct admin_metrics *metrics, const struct admin_link *link)
{
    EACH_DIRECTION (direction) {
        if (admin_topics_is_used(link)) {
            add_sample(metrics, link, direction, NULL,
                bridge_topics_queued(link->admin->bridge, link->stats.session_id, direction));
        }
    }
}

/* The books are the link's, so one of its sessions shows them. */
static bool
shows_books(const struct admin_link *link)
{
    return admin_topics_of(link).sides[POLICY_EXPORT].accepts &&
           (link->is_sum || session_id_number(link->stats.session_id) == 0);
}

static uint64_t
count_outcome(const struct stream_books *books, const char *outcome)
{
    uint64_t count = 0;
    for (enum topic_result i = 0; i < TOPIC_RESULT_COUNT; i++) {
        count += strcmp(admin_topics_outcome(i), outcome) == 0 ? books->results[i] : 0;
    }
    return count;
}

static struct stream_tally
tally_link(const struct admin_link *link)
{
    return bridge_tally_streams(link->admin->bridge, link->stats.index, SPAN_NONE, link->now);
}

void
admin_topics_add_books(struct admin_metrics *metrics, const struct admin_link *link)
{
    const struct stream_tally tally = tally_link(link);
    const struct stream_books *books = &tally.books;
    static const char *const outcomes[] = { "delivered", "lost", "uncertain", "released" };
    for (size_t i = 0; shows_books(link) && i < COUNT_OF(outcomes); i++) {
        admin_metrics_sample(metrics,
            ADMIN_LABELS({ "link", link->stats.name }, { "outcome", span_from_text(outcomes[i]) }),
            count_outcome(books, outcomes[i]));
    }
}

void
admin_topics_add_waiting(struct admin_metrics *metrics, const struct admin_link *link)
{
    if (shows_books(link)) {
        admin_metrics_sample(
            metrics, ADMIN_LABELS({ "link", link->stats.name }), tally_link(link).books.waiting);
    }
}

void
admin_topics_add_oldest(struct admin_metrics *metrics, const struct admin_link *link)
{
    if (shows_books(link)) {
        admin_metrics_sample(metrics, ADMIN_LABELS({ "link", link->stats.name }),
            tally_link(link).oldest_ns / SEC_NS);
    }
}

void
admin_topics_add_carrying(struct admin_metrics *metrics, const struct admin_link *link)
{
    if (admin_topics_of(link).needs_carrier) {
        admin_metrics_sample(metrics,
            ADMIN_LABELS({ "link", link->stats.name }, { "federation", link->stats.federation }),
            admin_topics_is_carrying(link));
    }
}

void
admin_services_add_counts(struct admin_metrics *metrics, const struct admin_link *link)
{
    EACH_DIRECTION (direction) {
        const struct service_side side =
            bridge_link_services(link->admin->bridge, link->stats.session_id, direction);
        const uint64_t *counts = side.counts;
        for (enum service_result i = 0; i < SERVICE_RESULT_COUNT; i++) {
            if (counts[i] > 0 || admin_section_of(link, POLICY_SERVICES) != NULL) {
                add_sample(metrics, link, direction, service_result_name(i), counts[i]);
            }
        }
    }
}

/* ---- Members of /v1/links ---- */

static json_t *
describe_books(const struct stream_tally *tally)
{
    const struct stream_books *books = &tally->books;
    uint64_t losses[TOPIC_RESULT_COUNT] = { 0 };
    for (enum topic_result i = TOPIC_FIRST_LOSS; i < TOPIC_UNCERTAIN; i++) {
        losses[i] = books->results[i];
    }
    return json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "accepted",
        admin_u64(books->accepted), "delivered", admin_u64(books->results[TOPIC_PASSED]), "waiting",
        admin_u64(books->waiting), "waiting_bytes", admin_u64(tally->size), "oldest_seconds",
        books->waiting == 0 ? json_null() : admin_seconds(tally->oldest_ns), "lost",
        admin_u64(count_outcome(books, "lost")), "lost_by_result",
        admin_counts(losses, TOPIC_RESULT_COUNT, topic_result_name), "uncertain",
        admin_u64(books->results[TOPIC_UNCERTAIN]), "released",
        admin_u64(count_outcome(books, "released")));
}

json_t *
admin_topics_describe_stream(const struct admin_link *link, const struct topic_rule_view *rule)
{
    struct stream_tally tally =
        bridge_tally_streams(link->admin->bridge, link->stats.index, rule->id, link->now);
    admin_state_add_earlier_books(
        link->admin, session_name_link(link->stats.name), rule->id, &tally.books);
    bool is_unused = !rule->has_stream && tally.books.accepted == 0;
    return is_unused ? json_null() : describe_books(&tally);
}

/* With those of earlier processes. Metrics leave them out, since a counter must not fall back to a stored value. */
static struct stream_tally
tally_with_earlier(const struct admin_link *link)
{
    struct stream_tally tally = tally_link(link);
    admin_state_add_earlier_books(
        link->admin, session_name_link(link->stats.name), SPAN(""), &tally.books);
    return tally;
}

void
admin_topics_add_books_text(struct reason *text, const struct admin_link *link)
{
    const struct stream_tally tally = tally_with_earlier(link);
    const struct stream_books *books = &tally.books;
    if (books->accepted == 0) {
        return;
    }
    reason_add(text,
        "; of %" PRIu64 " accepted in all: %" PRIu64 " delivered, %" PRIu64 " lost, %" PRIu64
        " uncertain, %" PRIu64 " released, %" PRIu64 " waiting",
        books->accepted, books->results[TOPIC_PASSED], count_outcome(books, "lost"),
        books->results[TOPIC_UNCERTAIN], count_outcome(books, "released"), books->waiting);
    if (books->waiting > 0) {
        reason_add(text, " for up to %" PRIu64 " s", tally.oldest_ns / SEC_NS + 1);
    }
}

/* A backlog whose rule is gone gets its books, since no rule shows them. */
static json_t *
describe_backlogs(const struct admin_link *link)
{
    json_t *backlogs = admin_backlogs_describe(link);
    size_t index = 0;
    EACH_BACKLOG (link, stream) {
        json_t *backlog = json_array_get(backlogs, index++);
        if (!stream.has_rule) {
            (void)json_object_set_new(backlog, "stream",
                admin_topics_describe_stream(
                    link, &(struct topic_rule_view){ .id = stream.rule_id }));
        }
    }
    return backlogs;
}

static json_t *
describe_gaps(const struct admin_link *link)
{
    const struct topics_view topics = admin_topics_of(link);
    json_t *gaps = json_array();
    for (uint32_t i = 0; i < topics.gap_count; i++) {
        const struct stream_gap *gap = &topics.gaps[i];
        (void)json_array_append_new(
            gaps, json_pack("{s:o,s:o,s:o,s:o}", "reason", admin_string(stream_gap_text(gap).text),
                      "from", admin_time(gap->from), "until", admin_time(gap->until), "members",
                      admin_string_or_null(gap->members.text)));
    }
    return gaps;
}

static json_t *
describe_streams(const struct admin_link *link)
{
    json_t *gaps = describe_gaps(link);
    const struct stream_tally tally = tally_with_earlier(link);
    json_t *json = describe_books(&tally);
    (void)json_object_set_new(json, "backlogs", describe_backlogs(link));
    (void)json_object_set(
        json, "gap", json_array_size(gaps) == 0 ? json_null() : json_array_get(gaps, 0));
    (void)json_object_set_new(json, "gaps", gaps);
    return json;
}

static json_t *
describe_side(const struct admin_link *link, enum policy_direction direction)
{
    const struct bridge *bridge = link->admin->bridge;
    const struct topic_side_view side = admin_topics_of(link).sides[direction];
    const struct topic_counters counters = admin_topic_counters(link, direction);
    uint64_t queued = 0;
    uint64_t lost = 0;
    for (enum topic_result i = 0; i < TOPIC_RESULT_COUNT; i++) {
        lost += i >= TOPIC_FIRST_LOSS && i != TOPIC_UNCERTAIN ? counters.results[i] : 0;
    }
    ADMIN_EACH_PART (link, id) {
        queued += bridge_topics_queued(bridge, id, direction);
    }
    return json_pack("{s:b,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "accepts", side.accepts, "obstacle",
        admin_obstacle_describe(admin_topics_obstacle(link, direction)), "losses",
        admin_topics_losses(link, direction), "results",
        admin_counts(counters.results, TOPIC_RESULT_COUNT, topic_result_name), "lost",
        admin_u64(lost), "bytes", admin_u64(counters.bytes), "queued_bytes", admin_u64(queued),
        "passed_over", admin_u64(counters.passed_over));
}

json_t *
admin_topics_describe(const struct admin_link *link)
{
    const struct topics_view topics = admin_topics_of(link);
    if (!admin_topics_is_used(link)) {
        return json_null();
    }
    const struct link_interest *heard = admin_session_topics(link, POLICY_EXPORT).heard;
    bool is_here = bridge_carrying_session(link->admin->bridge, link->stats.index) != SESSION_NONE;
    struct span url = is_here ? member_config_of(bridge_member(link->admin->bridge))->url
                              : bridge_carrying_sibling(link->admin->bridge, link->stats.index);
    return json_pack("{s:b,s:o,s:b,s:o,s:{s:b,s:b,s:b,s:b,s:b,s:o},s:o,s:o,s:o}", "transit",
        topics.sides[POLICY_EXPORT].passes_through, "held", admin_u64(topics.standby_count),
        "carrying", admin_topics_is_carrying(link), "carrier", admin_text_or_null(url), "partner",
        "supports", link->stats.is_established, "confirms", link->stats.is_established, "exports",
        heard->exports, "imports", heard->imports, "carrying", heard->term != 0, "wants",
        admin_texts(&heard->patterns), "export", describe_side(link, POLICY_EXPORT), "import",
        describe_side(link, POLICY_IMPORT), "streams", describe_streams(link));
}

json_t *
admin_services_describe(const struct admin_link *link)
{
    json_t *json =
        json_pack("{s:o}", "obstacle", admin_obstacle_describe(admin_link_obstacle(link)));
    bool has_services = admin_section_of(link, POLICY_SERVICES) != NULL;
    EACH_DIRECTION (direction) {
        const struct service_side side =
            bridge_link_services(link->admin->bridge, link->stats.session_id, direction);
        json_t *counts = admin_counts(side.counts, SERVICE_RESULT_COUNT, service_result_name);
        has_services = has_services || json_object_size(counts) > 0;
        (void)json_object_set_new(json, admin_bridge_direction(direction), counts);
    }
    (void)json_object_set_new(json, "withheld", json_integer(0)); /* the schema requires it */
    const struct policy *rules = admin_section_of(link, POLICY_SERVICES);
    (void)json_object_set_new(json, "has_rules",
        json_pack("{s:b,s:b,s:b}", "transit", policy_settings(rules)->passes_through, "export",
            rules != NULL && policy_rule_count(rules, POLICY_EXPORT) > 0, "import",
            rules != NULL && policy_rule_count(rules, POLICY_IMPORT) > 0));
    if (!has_services) {
        json_decref(json);
    }
    return has_services ? json : json_null();
}
