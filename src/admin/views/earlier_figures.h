/* SPDX-License-Identifier: Apache-2.0 */
/* earlier_figures.h - figures that include those of earlier processes, once admin/store has restored them. */
#ifndef ADMIN_VIEWS_EARLIER_FIGURES_H
#define ADMIN_VIEWS_EARLIER_FIGURES_H

#include "admin/stability/record.h"
#include "admin/views/admin_bridge.h"

/* The column of a link's stored history with the milliseconds in which it was up. */
#define STORED_COLUMN_UP 0u

/* A rule's results come from its log and from its backlog, which begin and end at different times. */
enum source { SOURCE_LOG, SOURCE_BACKLOG, SOURCE_COUNT };

/* When the length of a backlog was noted. The file of an earlier process must still have what was waiting at its exit. */
enum noted { NOTED_BEFORE = 0, NOTED_NOW, NOTED_BY_EARLIER_PROCESS, NOTED_AT_EXIT };

/* The results of one rule on one link; with an empty rule, of the whole link. */
struct stored_books {
    struct span key;                                  /* "LINK RULE"; follows the struct */
    uint64_t earlier[TOPIC_RESULT_COUNT];             /* of earlier processes */
    uint64_t saved[SOURCE_COUNT][TOPIC_RESULT_COUNT]; /* of this process, as of the last save */
    uint64_t missing[TOPIC_RESULT_COUNT]; /* of `earlier`, those that are not saved yet */
    uint64_t waiting;                     /* in its backlog */
    enum noted noted;
    uint64_t backlog_key; /* of its file; another federation makes it differ */
    uint64_t abandoned;   /* of the whole link, as of the last save */
};

/* NULL: there are none, and `adds` is false or there is no memory. */
struct stored_books *admin_state_find_books(
    struct admin_state *state, struct span link, struct span rule, bool adds);

/* The prunes and returns of a link; zeros for a further session such as "eu~2". */
const struct record_link *admin_state_link_counts(
    const struct admin_bridge *admin, struct span name);

/* Of a whole link, the federation's by the record. Of one of several sessions, that of this process. */
uint32_t admin_state_availability_ppm(const struct admin_bridge *admin,
    const struct bridge_link_stats *link, enum link_window window, struct instant now);

/* Add what earlier processes stored for this export rule; with an empty `rule`, for all rules of the link. */
void admin_state_add_earlier_books(
    const struct admin_bridge *admin, struct span link, struct span rule, struct stream_books *sum);

/* A loss of publications that no running counter has, since its process or link is gone. The texts are borrowed. */
struct stored_loss {
    struct span link;
    const char *cause;
    uint64_t count;
    int64_t at_ms;
};

/* Visit the recent ones. *cursor starts as 0. false: there are no more. */
bool admin_state_next_loss(
    const struct admin_bridge *admin, struct wall now, size_t *cursor, struct stored_loss *loss);

#endif
