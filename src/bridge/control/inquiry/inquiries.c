/* SPDX-License-Identifier: Apache-2.0 */
/* inquiries.c - see inquiries.h. */
#include "bridge/control/inquiry/inquiries.h"

#include "bridge/control/inquiry/inquiries_view.h"
#include "bridge/control/inquiry/questions.h"
#include "bridge/rib/rib_source.h"
#include "bridge/topics/rules/topic_sources.h"

static struct link_answer
found_here(const struct bridge *bridge, enum link_cause cause)
{
    return (struct link_answer){ cause,
        .at = cause == LINK_CAUSE_UNKNOWN ? SPAN_NONE : bridge->config.federation };
}

/* One open way is enough, so the answer that gets further counts. */
static struct link_answer
further(struct link_answer a, struct link_answer b)
{
    return b.cause > a.cause ? b : a;
}

/* The link's own fault, or else what the partner's bridges have answered. */
static struct link_answer
ask_link(struct bridge *bridge, const struct link *link, const struct question_request *request)
{
    struct link_answer answer = { .cause = LINK_CAUSE_UNKNOWN };
    bool works = false;
    LINK_EACH_SESSION (link, session) {
        if (session_carries(session) && !reachability_is_silent(&session->reachability)) {
            works = true;
            answer = further(answer, questions_ask(bridge, session, request));
        }
    }
    if (works) {
        return answer;
    }
    const struct session *last = link_best_session(link);
    bool is_disabled =
        !session_is_enabled(last) || (!link_session_is_greeted(&last->protocol) &&
                                         last->protocol.stats.last_error == LINK_ERROR_DISABLED);
    return (struct link_answer){ is_disabled ? LINK_CAUSE_DISABLED : LINK_CAUSE_DOWN,
        bridge->config.federation, link_federation(link) };
}

struct link_answer
bridge_inquire(
    struct bridge *bridge, uint32_t link, const struct link_question *question, struct instant now)
{
    const struct link *asked = bridge_link(bridge, link);
    struct question_request request = { *question, QUESTION_OWN, PATH_COUNT_MAX, now };
    request.question.origin = question->origin.size > 0 ? question->origin : link_federation(asked);
    const struct span path[] = { request.question.origin, link_federation(asked) };
    if (link_block_covers_path(bridge, &(struct text_list){ path, COUNT_OF(path) })) {
        return (struct link_answer){ LINK_CAUSE_DISABLED, bridge->config.federation, path[0] };
    }
    if (question->is_topic ? topic_sources_is_rejected(bridge, asked, &request.question)
                           : rib_rejects_name(bridge->rib, link, question->name)) {
        return found_here(bridge, LINK_CAUSE_POLICY);
    }
    const struct link_answer answer = ask_link(bridge, asked, &request);
    LINK_EACH_SESSION (asked, session) {
        if (session->inquiries.has_unsent) {
            work_scheduler_request_full_pass(&bridge->scheduler);
        }
    }
    return answer;
}

bool
bridge_find_source_link(
    const struct bridge *bridge, uint32_t link, struct span name, uint32_t *source_link)
{
    const struct rib_source source = rib_find_source(bridge->rib, link, name, false);
    *source_link = source.link;
    return source.kind == RIB_SOURCE_LINK;
}

bool
bridge_may_reject(
    const struct bridge *bridge, uint32_t link, enum policy_direction direction, struct span name)
{
    return direction == POLICY_IMPORT
               ? rib_rejects_name(bridge->rib, link, name)
               : rib_find_source(bridge->rib, link, name, true).kind != RIB_SOURCE_CLUSTER;
}

/* ---- The questions of partners ---- */

/* Ask the next link towards the origin, on which the function or topic has this name. */
static struct link_answer
pass_on(struct bridge *bridge, const struct link *link, struct question_request request,
    struct span name)
{
    request.question.name = name;
    const struct link_answer answer = ask_link(bridge, link, &request);
    LINK_EACH_SESSION (link, session) {
        questions_flush(bridge, session);
    }
    return answer.cause != LINK_CAUSE_UNKNOWN
               ? answer
               : (struct link_answer){ LINK_CAUSE_BEYOND, bridge->config.federation,
                     link_federation(link) };
}

/* `cause` holds if our cluster answers. A bridge that defers leaves the answer to its sibling. */
static struct link_answer
judge_cluster(const struct bridge *bridge, enum link_cause cause)
{
    switch (cluster_verdict(bridge->member)) {
    case CLUSTER_USABLE:
    case CLUSTER_ONE_WAY:
        /* A bridge that has only ever met its siblings counts as usable, but knows nothing about providers. */
        return found_here(bridge, member_has_provider(bridge->member) ? cause : LINK_CAUSE_CLUSTER);
    case CLUSTER_DEFERRED:
        return found_here(bridge, LINK_CAUSE_UNKNOWN);
    case CLUSTER_ISOLATED:
    case CLUSTER_SILENT:
    case CLUSTER_LOST:
        break;
    }
    return found_here(bridge, LINK_CAUSE_CLUSTER);
}

static struct link_answer
answer_topic(struct bridge *bridge, const struct question_request *request)
{
    const struct link *to = bridge_link(bridge, request->asker);
    bool is_exported = topic_sources_is_exported(bridge, to, &request->question);
    if (span_equal(request->question.origin, bridge->config.federation)) {
        return is_exported ? judge_cluster(bridge, LINK_CAUSE_NONE)
                           : found_here(bridge, LINK_CAUSE_POLICY);
    }
    struct link_answer answer = { .cause = LINK_CAUSE_UNKNOWN };
    bool is_denied = !is_exported;
    BRIDGE_EACH_LINK (bridge, from) {
        struct span name = SPAN_NONE;
        enum topic_source source =
            topic_sources_follow(bridge, to, from, &request->question, &name);
        is_denied = is_denied || source == TOPIC_SOURCE_DENIED;
        if (source == TOPIC_SOURCE_OPEN) {
            answer = further(answer, pass_on(bridge, from, *request, name));
        }
    }
    return answer.cause == LINK_CAUSE_UNKNOWN && is_denied ? found_here(bridge, LINK_CAUSE_POLICY)
                                                           : answer;
}

/* The function is unknown, as after a restart of this hub. An outage on the way of its origin's topics concerns it too. */
static struct link_answer
answer_origin(struct bridge *bridge, struct question_request request)
{
    request.question =
        (struct link_question){ .is_topic = true, .origin = request.question.origin };
    const struct link_answer answer = answer_topic(bridge, &request);
    bool is_outage = answer.cause == LINK_CAUSE_DISABLED || answer.cause == LINK_CAUSE_DOWN ||
                     answer.cause == LINK_CAUSE_CLUSTER;
    return is_outage ? answer : found_here(bridge, LINK_CAUSE_UNKNOWN);
}

static struct link_answer
answer_function(struct bridge *bridge, const struct question_request *request)
{
    bool is_own = span_equal(request->question.origin, bridge->config.federation);
    rib_pass_on(bridge->rib);
    const struct rib_source source =
        rib_find_source(bridge->rib, request->asker, request->question.name, is_own);
    switch (source.kind) {
    case RIB_SOURCE_UNKNOWN:
        return is_own ? judge_cluster(bridge, LINK_CAUSE_UNKNOWN) : answer_origin(bridge, *request);
    case RIB_SOURCE_DENIED:
        return found_here(bridge, LINK_CAUSE_POLICY);
    case RIB_SOURCE_CLUSTER:
        return judge_cluster(bridge, source.is_present ? LINK_CAUSE_NONE : LINK_CAUSE_NO_PROVIDER);
    case RIB_SOURCE_LINK:
        break;
    }
    const struct link *from = bridge_link(bridge, source.link);
    if (link_is_removed(from)) {
        return found_here(bridge, LINK_CAUSE_POLICY);
    }
    const struct link_answer answer = pass_on(bridge, from, *request, source.name);
    /* The path is not open while this hub lacks the function, as during damping. */
    return answer.cause == LINK_CAUSE_NONE && !source.is_present
               ? found_here(bridge, LINK_CAUSE_UNKNOWN)
               : answer;
}

/* An answer searches events and links, so a remote bridge gets only so many in a second. */
static bool
take_turn(struct session_inquiries *inquiries, struct instant now)
{
    if (instant_reached(inquiries->counted_until, now)) {
        inquiries->counted_until = instant_after(now, SEC_NS);
        inquiries->heard_count = 0;
    }
    return inquiries->heard_count++ < QUESTIONS_MAX;
}

void
inquiries_receive(
    struct bridge *bridge, struct session *session, const struct link_inquiry *inquiry)
{
    if (inquiry->hops_left == 0) {
        questions_take_answer(bridge, session, inquiry);
        return;
    }
    if (!take_turn(&session->inquiries, bridge->now.mono)) {
        bridge->counters.inquiries_dropped++;
        return;
    }
    const struct question_request request = { inquiry->question, session->link->index,
        (uint8_t)(inquiry->hops_left - 1), bridge->now.mono };
    struct link_inquiry reply = { .question = inquiry->question };
    /* A bridge that stops has closed its links itself, and one that starts has not tried them. */
    if (!bridge->stopping &&
        (instant_between(bridge->started_at, bridge->now.mono) >= BRIDGE_STARTUP_NS ||
            bridge_has_tried(bridge))) {
        reply.answer = inquiry->question.is_topic ? answer_topic(bridge, &request)
                                                  : answer_function(bridge, &request);
    }
    buf_reset(&bridge->out);
    link_encode_inquiry(&bridge->out, &reply);
    bridge->counters.inquiries_dropped += !bridge_send_table(bridge, session);
}
