/* SPDX-License-Identifier: Apache-2.0 */
/* questions.h - the questions that this bridge asks its partners, and their last answers. */
#ifndef BRIDGE_CONTROL_INQUIRY_QUESTIONS_H
#define BRIDGE_CONTROL_INQUIRY_QUESTIONS_H

#include "bridge/state/bridge_state.h"

/* In question_request.asker: this bridge itself. */
#define QUESTION_OWN RIB_LINKS_MAX

struct question_request {
    struct link_question question;
    uint32_t asker; /* the link whose partner wants to know */
    uint8_t hops_left;
    struct instant now;
};

/* The remote bridge's last answer, borrowed until the next call for this session. questions_flush() asks again if that is due. */
struct link_answer questions_ask(
    struct bridge *bridge, struct session *session, const struct question_request *request);

void questions_flush(struct bridge *bridge, struct session *session);

/* An answer that nobody has asked for is ignored. */
void questions_take_answer(
    struct bridge *bridge, struct session *session, const struct link_inquiry *inquiry);

/* A new session begins, or the session is destroyed. */
void questions_clear(struct bridge *bridge, struct session *session);

#endif
