/* SPDX-License-Identifier: Apache-2.0 */
/* lapses.c - see lapses.h. */
#include "bridge/topics/coverage/lapses.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/coverage/gap_list.h"
#include "bridge/topics/streams/stream_exporters.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/topics.h"

#define EACH_EXPORTING_LINK(bridge_, link_)                                                        \
    BRIDGE_EACH_LINK (bridge_, link_)                                                              \
        if ((link_)->topics.sides[POLICY_EXPORT].accepts)

/* On the wire, two u8 and five u64 in this order. The times are relative to the sending, so no clocks are compared. */
struct lapse_note {
    uint8_t answer; /* enum lapse_answer; ANSWER_NONE in a question */
    uint8_t kind;   /* enum lapse_kind */
    uint64_t source;
    uint64_t token; /* an answer repeats it, since it goes to all siblings */
    uint64_t age_ns;
    uint64_t rest_ns;
    uint64_t digest; /* source.lapsed_digest */
};

static uint64_t
token_of(const struct bridge *bridge, const struct source *source)
{
    return hash_fold(&bridge->hash_key, source->changed_at.ns, bridge->config.member.url);
}

static uint32_t
count_connected_siblings(const struct bridge *bridge)
{
    uint32_t count = 0;
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        count += sibling->liveness.is_connected;
    }
    return count;
}

/* ---- Gaps ---- */

/* Whether the partner has ever taken publications, or keeps a backlog waiting. */
static bool
is_promised(const struct link *link)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    return (checkpoint != NULL && checkpoint->version != 0) ||
           link->topics.streams.resumed_stamp != 0 || link->topics.streams.served_term != 0 ||
           keep_has_consent(link);
}

/* A rule with `keep` counts before the consent too, which may come within seconds. */
static bool
is_any_promised(const struct bridge *bridge)
{
    EACH_EXPORTING_LINK (bridge, link) {
        if (is_promised(link) || !list_empty(&link->topics.kept)) {
            return true;
        }
    }
    return false;
}

static void
report(struct bridge *bridge, struct link *link, const struct lapse *lapse)
{
    if (is_promised(link)) {
        gap_list_report(bridge, link,
            (struct stream_gap){ .from = coverage_wall_of(bridge, lapse->from),
                .until = coverage_wall_of(bridge, lapse->until),
                .cause = lapse->cause,
                .members = lapse->members });
    }
}

void
lapses_note_new_topics(struct bridge *bridge, struct link *link)
{
    const struct instant now = bridge->now.mono;
    report(bridge, link,
        &(struct lapse){
            .from = now, .until = instant_after(now, ROUTE_CACHE_NS), .cause = GAP_NEW_TOPICS });
    EACH_SOURCE (bridge, source) {
        const struct instant frozen_until =
            sending_routes_frozen_until(bridge->member, source->url);
        if (!instant_reached(frozen_until, now)) {
            report(bridge, link,
                &(struct lapse){ .from = now,
                    .until = instant_after(frozen_until, ROUTE_CACHE_NS),
                    .cause = GAP_MEMBER_CLOCK,
                    .members = gap_members_of(source->url) });
        }
    }
}

/* ---- Lapses that are left to a sibling ---- */

static bool
is_any_left(const struct bridge *bridge)
{
    EACH_EXPORTING_LINK (bridge, link) {
        if (link->topics.streams.leaves_lapse) {
            return true;
        }
    }
    return false;
}

static void
leave_to_sibling(struct bridge *bridge, struct lapse lapse, bool is_of_start)
{
    struct lapse *left = &bridge->topics.coverage.left;
    if (is_any_left(bridge)) {
        lapse.from = instant_earlier(lapse.from, left->from);
        lapse.until.ns = max_u64(lapse.until.ns, left->until.ns);
        lapse.cause = gap_cause_join(left->cause, lapse.cause);
        gap_members_join(&left->members, &lapse.members);
        lapse.members = left->members;
    }
    *left = lapse;
    EACH_EXPORTING_LINK (bridge, link) {
        link->topics.streams.leaves_lapse = true;
        keep_note_lapse(bridge, link,
            (struct keep_gap){ (uint64_t)coverage_wall_of(bridge, lapse.from).ns,
                (uint64_t)coverage_wall_of(bridge, lapse.until).ns, .is_reported = is_of_start });
    }
}

void
lapses_note_missed_term(struct bridge *bridge, struct instant since)
{
    leave_to_sibling(bridge,
        (struct lapse){ .from = since, .until = bridge->now.mono, .cause = GAP_BESIDE_SIBLING },
        false);
}

/*
 * Whether a sibling has sent the publications up to that time. A position in our log shows it. With an empty log, an open term does,
 * unless it may be our own next one, or one from before an outage that the sibling has passed on at our return.
 */
static bool
has_sibling_sent(const struct bridge *bridge, const struct link *link, struct instant until)
{
    const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
    const struct stream_log *log = &link->topics.streams.log;
    if (!streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS)) {
        return false;
    }
    if (stream_log_newest_found(log) >= (uint64_t)coverage_wall_of(bridge, until).ns) {
        return true;
    }
    bool is_new = checkpoint->is.revision == 1 &&
                  instant_between(checkpoint->changed_at, bridge->now.mono) < TOPICS_REVIEW_NS;
    bool may_be_old = !link_session_is_greeted(&link_best_session(link)->protocol) &&
                      instant_between(until, checkpoint->changed_at) < TOPICS_REVIEW_NS;
    return list_empty(&log->entries) && checkpoint->is.state != LINK_TERM_CLOSED && !is_new &&
           !may_be_old;
}

/* After the life of a log, a sibling that had the publications has sent or counted them, or has them in its backlog. */
static void
review_left(struct bridge *bridge, struct link *link)
{
    struct link_streams *streams = &link->topics.streams;
    const struct lapse *left = &bridge->topics.coverage.left;
    struct instant now = bridge->now.mono;
    uint64_t past_ns = instant_between(left->until, now);
    bool serves = streams_active_readers(link) != 0;
    streams->serves_since.ns = !serves                         ? 0
                               : streams->serves_since.ns == 0 ? now.ns
                                                               : streams->serves_since.ns;
    bool stays = serves && (count_connected_siblings(bridge) == 0 ||
                               instant_between(streams->serves_since, now) > SIBLINGS_HEARD_NS);
    bool is_sent = past_ns > SIBLINGS_HEARD_NS && has_sibling_sent(bridge, link, left->until);
    bool is_over = past_ns > PUBLICATION_WAIT_MAX_NS && !serves;
    if (stays || (is_over && left->cause != GAP_BESIDE_SIBLING &&
                     !streams_is_served_elsewhere(bridge, link, TERM_SILENCE_NS))) {
        report(bridge, link, left);
    }
    if (stays || is_sent || is_over) {
        streams->leaves_lapse = false;
        streams->serves_since.ns = 0;
        bridge->keep.due = now;
    }
}

uint64_t
bridge_topics_unready_ns(const struct bridge *bridge, struct instant now)
{
    const struct lapse *left = &bridge->topics.coverage.left;
    uint64_t rest_ns = left->cause == GAP_BESIDE_SIBLING && is_any_left(bridge)
                           ? instant_between(now, left->until)
                           : 0;
    /* A lapse that is not decided yet may be left to a sibling too. A rollout goes on after one moment of readiness. */
    EACH_SOURCE (bridge, source) {
        if (source->lapse == LAPSE_OF_START && topics_has_exports(bridge)) {
            rest_ns = max_u64(rest_ns, instant_between(now, coverage_start_of(bridge, source)));
        }
    }
    return rest_ns;
}

/* ---- Deciding ---- */

static struct lapse
lapse_of(const struct bridge *bridge, const struct source *source)
{
    bool is_silent =
        source->lapse == LAPSE_ONGOING && coverage_is_silent(source->lapsed_at, source->changed_at);
    /* A member closes its connections with a bridge that is paused, which is no fault of the member. */
    bool is_of_pause = source->lapse != LAPSE_OF_START &&
                       member_was_paused(bridge->member, source->lapsed_at, source->changed_at);
    return (struct lapse){
        .from = source->lapsed_at,
        .until = source->lapse == LAPSE_OF_START  ? coverage_start_of(bridge, source)
                 : source->lapse == LAPSE_ONGOING ? bridge->now.mono
                                                  : source->covered_since,
        .cause = source->answer == ANSWER_HAS_IT                             ? GAP_BESIDE_SIBLING
                 : source->first_published_at.ns == 0                        ? GAP_CUT_OFF
                 : source->is_hidden                                         ? GAP_MEMBER_CLOCK
                 : is_of_pause                                               ? GAP_NO_EXPORTER
                 : source->lapse == LAPSE_OF_BREAK && !source->has_restarted ? GAP_MEMBER_APART
                 : is_silent                                                 ? GAP_MEMBER_SILENT
                                                                             : GAP_MEMBER_DOWN,
        .members = gap_members_of(source->url),
    };
}

/* Nothing is promised for the first seconds of an installation. So this lapse only prolongs the gap between two processes, if there is one. */
static void
report_start(struct bridge *bridge, struct lapse lapse)
{
    bool has_new_topics = bridge->topics.coverage.former_subscription == FORMER_LACKS_TOPICS;
    lapse.cause = has_new_topics ? GAP_NEW_TOPICS : GAP_CUT_OFF;
    EACH_EXPORTING_LINK (bridge, link) {
        const struct wall until = gap_list_newest(&link->topics).until;
        if ((has_new_topics || until.ns >= bridge->topics.joined_at.ns) &&
            wall_between(until, coverage_wall_of(bridge, lapse.until)) > MS_NS) {
            report(bridge, link, &lapse);
        }
    }
}

/* A member that has started anew was away for each sibling too, so they are not asked. */
static bool
is_new_process(const struct source *source)
{
    return source->lapse != LAPSE_ONGOING && source->has_restarted;
}

static void
decide(struct bridge *bridge, struct source *source)
{
    const struct lapse lapse = lapse_of(bridge, source);
    bool is_of_start = source->lapse == LAPSE_OF_START;
    bool is_left = source->answer == ANSWER_HAS_IT ||
                   (source->answer == ANSWER_NONE && bridge->topics.has_met_sibling &&
                       !is_of_start && !is_new_process(source));
    if (is_left && source->lapse != LAPSE_ONGOING) {
        source->covered_since = lapse.until;
        leave_to_sibling(bridge, lapse, is_of_start);
    } else if (is_of_start) {
        report_start(bridge, lapse);
    } else if (!is_left && source->answer != ANSWER_WAS_QUIET) {
        EACH_EXPORTING_LINK (bridge, link) {
            report(bridge, link, &lapse);
        }
    }
    source->lapse = LAPSE_NONE;
}

static void
send_note(struct bridge *bridge, const struct lapse_note *note)
{
    buf_reset(&bridge->out);
    buf_add_u8(&bridge->out, note->answer);
    buf_add_u8(&bridge->out, note->kind);
    buf_add_u64(&bridge->out, note->source);
    buf_add_u64(&bridge->out, note->token);
    buf_add_u64(&bridge->out, note->age_ns);
    buf_add_u64(&bridge->out, note->rest_ns);
    buf_add_u64(&bridge->out, note->digest);
    (void)sibling_notes_send(bridge, SIBLING_NOTE_LAPSE, bridge->config.federation);
}

/* Whether the source's lapse has to be decided now. One that cannot matter any more is dropped. */
static bool
is_due(const struct bridge *bridge, struct source *source)
{
    bool is_moot = false;
    if (source->lapse == LAPSE_OF_START) {
        if (!stream_gaps_knows_handover(bridge)) {
            return false;
        }
        is_moot = !source->is_server || instant_between(bridge->topics.coverage.known_at,
                                            coverage_start_of(bridge, source)) < STAMP_MARGIN_NS;
    } else if (source->lapse == LAPSE_ONGOING &&
               instant_between(source->changed_at, bridge->now.mono) < TERM_SILENCE_NS) {
        return false; /* most members are back by then, and one decision covers the whole time */
    } else if (source->lapse != LAPSE_OF_BREAK && source->first_published_at.ns == 0) {
        /* A server that was there before the first partner belongs to a new installation. */
        is_moot = source->lapse != LAPSE_OF_SERVER || !is_any_promised(bridge);
        /* A first publication gives the gap its cause. Without one, all may have been lost. */
        if (!is_moot && instant_between(source->covered_since, bridge->now.mono) < ROUTE_CACHE_NS) {
            return false;
        }
    }
    source->lapse = is_moot ? LAPSE_NONE : source->lapse;
    return source->lapse != LAPSE_NONE;
}

/* Whether the checkpoints show that no partner has got a publication yet, and nothing is kept for one. */
static bool
is_new_installation(const struct bridge *bridge)
{
    EACH_EXPORTING_LINK (bridge, link) {
        const struct checkpoint *checkpoint = link->topics.checkpoints[POLICY_EXPORT];
        if (!list_empty(&link->topics.kept) ||
            (checkpoint != NULL && checkpoint->positions.count > 0)) {
            return false;
        }
    }
    return true;
}

static void
review_source(struct bridge *bridge, struct source *source)
{
    struct instant now = bridge->now.mono;
    if (source->decided_by.ns == 0) {
        bool asks = count_connected_siblings(bridge) > 0 &&
                    (source->lapse == LAPSE_OF_START ? !is_new_installation(bridge)
                                                     : !is_new_process(source));
        source->decided_by = instant_after(now, asks ? SIBLINGS_HEARD_NS : 0);
    }
    if (instant_reached(source->decided_by, now)) {
        decide(bridge, source);
        return;
    }
    const struct lapse lapse = lapse_of(bridge, source);
    send_note(bridge, &(struct lapse_note){ .kind = (uint8_t)source->lapse,
                          .source = source->id,
                          .token = token_of(bridge, source),
                          .digest = source->lapsed_digest,
                          .age_ns = instant_between(
                              source->lapse == LAPSE_OF_START ? source->met_at : lapse.from, now),
                          .rest_ns = instant_between(now, lapse.until) });
    topics_review_by(bridge, source->decided_by);
}

void
lapses_review(struct bridge *bridge)
{
    struct coverage *coverage = &bridge->topics.coverage;
    if (!bridge->topics.knows_cluster) {
        return;
    }
    bridge->keep.due = coverage->awaits_siblings ? bridge->now.mono : bridge->keep.due;
    coverage->awaits_siblings = false;
    EACH_SOURCE (bridge, source) {
        if (is_due(bridge, source)) {
            review_source(bridge, source);
        }
        coverage->awaits_siblings |= source->lapse == LAPSE_OF_BREAK;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->topics.streams.leaves_lapse) {
            review_left(bridge, link);
        }
    }
}

/* ---- Answering ---- */

/* A wrong yes hides nothing, since this bridge then meets a lapse of its own. */
static bool
has_publications(
    const struct bridge *bridge, const struct source *source, const struct lapse_note *question)
{
    struct instant now = bridge->now.mono;
    const struct instant from = { now.ns - min_u64(now.ns, question->age_ns) };
    if (source == NULL || source->state != SENDING_BEGINS || !topics_has_exports(bridge)) {
        return false;
    }
    /* A server has cached a route without the new sibling only if it has published shortly before they met. */
    if (question->kind == LAPSE_OF_START) {
        return source->first_published_at.ns != 0 && source->first_published_at.ns < from.ns &&
               instant_between(source->last_published_at, from) < ROUTE_CACHE_NS;
    }
    return source->covered_since.ns <= from.ns &&
           instant_between(sending_proved_at(bridge->member, source->url), now) < TERM_SILENCE_NS;
}

/* Whether the lapse is over, and our last publication of the source is the one that the sibling got before it. */
static bool
was_quiet(const struct source *source, const struct lapse_note *question)
{
    return question->kind == LAPSE_OF_BREAK && question->rest_ns == 0 &&
           question->digest == source->last_digest && question->digest != DIGEST_REPEATS;
}

/* If the sibling sends across its lapse all the same, its positions do not show that the partner has our entries of that time. */
static void
take_on(struct bridge *bridge, uint64_t rest_ns)
{
    struct coverage *coverage = &bridge->topics.coverage;
    const struct instant until = instant_after(bridge->now.mono, min_u64(rest_ns, ROUTE_CACHE_NS));
    coverage->needed_until.ns =
        max_u64(coverage->needed_until.ns, until.ns + SIBLINGS_HEARD_NS + TOPICS_REVIEW_NS);
    EACH_EXPORTING_LINK (bridge, link) {
        struct instant *skipped_until = &link->topics.streams.skipped_until;
        skipped_until->ns = streams_active_readers(link) != 0
                                ? skipped_until->ns
                                : max_u64(skipped_until->ns, until.ns);
    }
}

void
lapses_receive_note(struct bridge *bridge, const struct sibling_note *note)
{
    struct cursor cursor = cursor_over(note->bytes);
    struct lapse_note heard = { .answer = cursor_u8(&cursor) };
    heard.kind = cursor_u8(&cursor);
    heard.source = cursor_u64(&cursor);
    heard.token = cursor_u64(&cursor);
    heard.age_ns = cursor_u64(&cursor);
    heard.rest_ns = cursor_u64(&cursor);
    heard.digest = cursor_u64(&cursor);
    struct source *source = coverage_find(bridge, heard.source);
    if (cursor.failed || heard.answer > ANSWER_WAS_QUIET) {
        return;
    }
    if (heard.answer == ANSWER_NONE) {
        heard.answer = !has_publications(bridge, source, &heard) ? ANSWER_LACKS_IT_TOO
                       : was_quiet(source, &heard)               ? ANSWER_WAS_QUIET
                                                                 : ANSWER_HAS_IT;
        if (heard.answer == ANSWER_HAS_IT && heard.kind != LAPSE_ONGOING) {
            take_on(bridge, heard.rest_ns);
        }
        send_note(bridge, &heard);
    } else if (source != NULL && heard.token == token_of(bridge, source) &&
               heard.answer > source->answer) {
        bool is_final = heard.answer >= ANSWER_HAS_IT || count_connected_siblings(bridge) == 1;
        source->answer = (enum lapse_answer)heard.answer;
        source->decided_by = instant_after(bridge->now.mono, is_final ? 0 : TOPICS_REVIEW_NS / 4);
        topics_review_by(bridge, source->decided_by);
    }
}
