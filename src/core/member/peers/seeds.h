/* SPDX-License-Identifier: Apache-2.0 */
/*
 * seeds.h - the configured addresses at which to meet somebody of the cluster. Only seeds.c writes this state.
 *
 * A seed is no member: a name or a load balancer may lead to another one each time. It is dialed for ever, but rests while we have
 * a connection to the member that it last led to.
 *
 * A name with several addresses is dialed address by address, in order. If one of them is our own, a *survey* dials all others:
 * they may have formed groups before we came.
 *
 *     NONE ---- the seed leads to us ----> RUNNING ---- the addresses come round ----> DONE
 *     DONE ---- the seed leads to us ----> REPEATING -- the addresses come round ----> DONE
 */
#ifndef CORE_MEMBER_SEEDS_H
#define CORE_MEMBER_SEEDS_H

#include "base/list.h"
#include "base/mem.h"
#include "core/member/member.h"
#include "core/member/peers/dialer.h"

enum seed_survey {
    SEED_SURVEY_NONE = 0,
    SEED_SURVEY_RUNNING,
    SEED_SURVEY_DONE,
    SEED_SURVEY_REPEATING,
};

enum seed_answer {
    SEED_ANSWER_NONE = 0,
    SEED_ANSWER_OVERDUE, /* none so far, and the log has said so */
    SEED_ANSWER_MEMBER,
    SEED_ANSWER_SERVER, /* the member that it last led to is an MPREG server */
};

struct seed {
    struct list link;
    struct peer_text url;
    struct peer_text member_id;    /* that it last led to; at first its own URL */
    struct peer_text last_address; /* the network address that its last dial reached */
    enum seed_answer answer;
    enum seed_survey survey;
    bool is_serverless_sibling; /* by its last report; cluster_verdict.c writes it */
    struct instant added_at;
    struct dialer dialer;
    enum dial_end last_end; /* of dialer.error */
};

/* Make the list that of `urls`, but for `own_url`. A seed that stays keeps its state. One without memory is left out. */
void seeds_set(struct list *seeds, struct mem *mem, const struct text_list *urls,
    struct span own_url, struct instant now);

struct seed *seeds_find(const struct list *seeds, struct span url);

/* Its dial has reached this network address. false: that ends a survey, and the connection is not needed. */
MUST_CHECK bool seed_note_address(struct seed *seed, struct span address);

/* This member has answered at the seed's URL. */
void seed_note_member(struct seed *seed, struct span member_id, bool is_server);

/* The member at this seed has refused our STATUS, so it may be no server. */
void seed_note_rejection(struct seed *seed);

void seed_note_self(struct seed *seed);

/* true: nobody has answered for some seconds after the start, and this is the first call since. */
bool seed_becomes_overdue(struct seed *seed, struct instant now);

static inline bool
seed_is_surveying(const struct seed *seed)
{
    return seed->survey == SEED_SURVEY_RUNNING || seed->survey == SEED_SURVEY_REPEATING;
}

/* Whether it has led to a server under another name, and so may lead to further servers. */
static inline bool
seed_is_front_end(const struct seed *seed)
{
    return seed->answer == SEED_ANSWER_SERVER &&
           !span_equal(peer_text_span(&seed->member_id), peer_text_span(&seed->url));
}

#endif
