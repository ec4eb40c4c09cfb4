/* SPDX-License-Identifier: Apache-2.0 */
/* gap_list.h - the gaps that each link has reported: times in which its partner may have missed publications that are in no books. */
#ifndef BRIDGE_TOPICS_COVERAGE_GAP_LIST_H
#define BRIDGE_TOPICS_COVERAGE_GAP_LIST_H

#include "bridge/state/bridge_state.h"

/* Log the gap, and add it to the link's list. It joins the newest one if they overlap. Its `noticed_at` is ignored. */
void gap_list_report(struct bridge *bridge, struct link *link, struct stream_gap gap);

/* All zeros: the link has none. */
struct stream_gap gap_list_newest(const struct link_topics *topics);

void gap_list_destroy(struct bridge *bridge, struct link *link);

/* `name` is not empty. */
struct gap_members gap_members_of(struct span name);

/* Extend `sum` by the members of `other`. */
void gap_members_join(struct gap_members *sum, const struct gap_members *other);

/* The cause that matters more to an operator. */
enum gap_cause gap_cause_join(enum gap_cause a, enum gap_cause b);

#endif
