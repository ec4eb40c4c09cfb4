/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_books.h - the bridges' books of streams, compared with what subscribers got.
 *
 *   - At all times: accepted = waiting + all results, for each link and each stream, and `waiting` is what the log has.
 *   - After an episode: each publication that a subscriber lacks is counted as lost or uncertain, or still waits. No bridge counts more
 *     as delivered than arrived or were reported. Where nothing is lost, nothing is reported,
 *     except as sim_uncertain.h says.
 */
#ifndef TESTS_SIM_SIM_BOOKS_H
#define TESTS_SIM_SIM_BOOKS_H

#include "tests/sim/sim_world.h"

struct sim_pubsub;

/* The figures of one link, over all processes of its bridge. */
struct sim_link_books {
    uint64_t accepted;
    uint64_t delivered;
    uint64_t waiting;
    uint64_t missed[2]; /* lost or uncertain, by enum policy_direction */
    uint64_t lost[2];   /* those of them that are not uncertain */
    uint64_t gaps;
};

struct sim_books {
    struct sim_link_books links[SIM_HOSTS_MAX][SIM_LINKS_MAX];
};

/* Publications of one topic from `source` to `target`, since `first`. Nothing else was published. */
struct sim_books_episode {
    struct sim_books before;
    uint32_t first;
    const struct sim_host *source;
    const struct sim_host *target;
};

void sim_books_check_balance(struct sim_pubsub *pubsub);

/* The process of a bridge ends. Its figures stay in the sums. */
void sim_books_note_end(struct sim_pubsub *pubsub, const struct sim_host *bridge);

void sim_books_begin(struct sim_books_episode *episode, const struct sim_pubsub *pubsub,
    const struct sim_host *source, const struct sim_host *target);

bool sim_books_has_gap(const struct sim_books_episode *episode, const struct sim_pubsub *pubsub);

/* With `has_gap`, no exporting bridge was connected for a while. That must be reported in place of the losses. */
void sim_books_compare(
    const struct sim_books_episode *episode, struct sim_pubsub *pubsub, bool has_gap);

/* The same through hubs: some bridge of the world counts each loss, or reports a gap. Without `may_lose`, none does. */
void sim_books_compare_all(
    const struct sim_books_episode *episode, struct sim_pubsub *pubsub, bool may_lose);

/* Only what was published between these times is lost. */
void sim_books_expect_loss_within(const struct sim_books_episode *episode,
    struct sim_pubsub *pubsub, uint64_t from_ns, uint64_t until_ns);

/* No loss is reported. */
void sim_books_expect_no_loss(const struct sim_books_episode *episode, struct sim_pubsub *pubsub);

#endif
