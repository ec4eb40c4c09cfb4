/* SPDX-License-Identifier: Apache-2.0 */
/* questions.c - see questions.h. */
#include "bridge/control/inquiry/questions.h"

#include "base/pack.h"
#include "bridge/protocol/link_field.h"

/* A little less than the second after which askers return, so that each of their rounds counts. */
#define REPEAT_NS (800 * MS_NS)

/* An idle topic is asked about for as long as it has a subscriber, so an open path is checked less often. */
#define CALM_REPEAT_NS (4 * SEC_NS)

/* An answer lasts this long, and so does a question that nobody repeats. */
#define LIFETIME_NS (10 * SEC_NS)

struct question {
    struct list in_session;
    struct link_question is; /* its texts follow the struct */
    uint32_t asker;
    uint8_t unsent_hops; /* link_inquiry.hops_left; 0: it need not be sent */
    struct instant repeats_at;
    struct link_answer answer; /* its texts are owned */
    struct instant answered_at;
};

static void
forget_answer(struct bridge *bridge, struct question *question)
{
    mem_give_copy(&bridge->mem, question->answer.at);
    mem_give_copy(&bridge->mem, question->answer.next);
    question->answer = (struct link_answer){ .cause = LINK_CAUSE_UNKNOWN };
}

static void
free_question(struct bridge *bridge, struct question *question)
{
    forget_answer(bridge, question);
    list_remove(&question->in_session);
    mem_give(&bridge->mem, question,
        sizeof(*question) + question->is.origin.size + question->is.name.size);
}

void
questions_clear(struct bridge *bridge, struct session *session)
{
    LIST_EACH (struct question, question, &session->inquiries.questions, in_session) {
        free_question(bridge, question);
    }
}

static struct question *
find_question(const struct session *session, const struct link_question *wanted)
{
    LIST_EACH (struct question, question, &session->inquiries.questions, in_session) {
        if (question->is.is_topic == wanted->is_topic &&
            span_equal(question->is.name, wanted->name) &&
            span_equal(question->is.origin, wanted->origin)) {
            return question;
        }
    }
    return NULL;
}

/* Free the questions that nobody repeats. false: the asker may not add one. */
static bool
make_room(struct bridge *bridge, struct session *session, const struct question_request *request)
{
    uint32_t count = 0;
    uint32_t asker_count = 0;
    LIST_EACH (struct question, question, &session->inquiries.questions, in_session) {
        if (instant_between(question->repeats_at, request->now) >= LIFETIME_NS) {
            free_question(bridge, question);
        } else {
            count++;
            asker_count += question->asker == request->asker;
        }
    }
    return count < QUESTIONS_MAX && asker_count < QUESTIONS_OF_ASKER_MAX;
}

/* NULL: there is no room or memory, or a link cannot carry its texts. */
static struct question *
add_question(struct bridge *bridge, struct session *session, const struct question_request *request)
{
    const struct link_question *asked = &request->question;
    size_t size = asked->origin.size + asked->name.size;
    bool fits = link_check_text(asked->origin, LINK_TEXT_NOT_EMPTY) == LINK_OK &&
                link_check_text(asked->name, LINK_TEXT_ANY) == LINK_OK &&
                make_room(bridge, session, request);
    struct question *question = fits ? mem_take(&bridge->mem, sizeof(*question) + size) : NULL;
    if (question == NULL) {
        bridge->counters.inquiries_dropped++;
        return NULL;
    }
    struct packer packer = pack_into(question + 1, size);
    question->is.is_topic = asked->is_topic;
    question->is.origin = pack_text(&packer, asked->origin);
    question->is.name = pack_text(&packer, asked->name);
    question->asker = request->asker;
    list_push(&session->inquiries.questions, &question->in_session);
    return question;
}

struct link_answer
questions_ask(
    struct bridge *bridge, struct session *session, const struct question_request *request)
{
    struct question *question = NULL;
    if (request->hops_left > 0 && session_is_established(session)) {
        question = find_question(session, &request->question);
        question = question != NULL ? question : add_question(bridge, session, request);
    }
    if (question == NULL) {
        return (struct link_answer){ .cause = LINK_CAUSE_UNKNOWN };
    }
    if (instant_reached(question->repeats_at, request->now)) {
        bool is_calm = request->asker == QUESTION_OWN && question->answer.cause == LINK_CAUSE_NONE;
        question->repeats_at = instant_after(request->now, is_calm ? CALM_REPEAT_NS : REPEAT_NS);
        question->unsent_hops = request->hops_left;
        session->inquiries.has_unsent = true;
    }
    if (instant_between(question->answered_at, request->now) >= LIFETIME_NS) {
        forget_answer(bridge, question);
    }
    return question->answer;
}

void
questions_flush(struct bridge *bridge, struct session *session)
{
    if (!session->inquiries.has_unsent) {
        return;
    }
    session->inquiries.has_unsent = false;
    LIST_EACH (struct question, question, &session->inquiries.questions, in_session) {
        if (question->unsent_hops > 0) {
            buf_reset(&bridge->out);
            link_encode_inquiry(&bridge->out,
                &(struct link_inquiry){ question->is, .hops_left = question->unsent_hops });
            bridge->counters.inquiries_dropped += !bridge_send_table(bridge, session);
            question->unsent_hops = 0;
        }
    }
}

void
questions_take_answer(
    struct bridge *bridge, struct session *session, const struct link_inquiry *inquiry)
{
    const struct link_answer *heard = &inquiry->answer;
    struct question *question = find_question(session, &inquiry->question);
    if (question == NULL) {
        return;
    }
    forget_answer(bridge, question);
    question->answer = (struct link_answer){ heard->cause, mem_copy(&bridge->mem, heard->at),
        mem_copy(&bridge->mem, heard->next) };
    question->answered_at = bridge->now.mono;
    /* A partner has no evidence about our own federation. */
    if (question->answer.at.size < heard->at.size ||
        question->answer.next.size < heard->next.size ||
        span_equal(heard->at, bridge->config.federation)) {
        forget_answer(bridge, question);
    }
}
