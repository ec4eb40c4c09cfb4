/* SPDX-License-Identifier: Apache-2.0 */
/* flows.h - a round over all flows: which are harmed, and which failed links have another way. */
#ifndef ADMIN_HEALTH_FLOWS_H
#define ADMIN_HEALTH_FLOWS_H

#include "admin/health/flow_table.h"
#include "admin/usage/function_uses.h"

struct flow_round {
    struct admin_bridge *admin;
    struct flow_table *table;
    struct instant now;
    json_t *partners;        /* {federation: the index of its best link} */
    json_t *taken;           /* flow_table.taken of all siblings */
    struct flow_link *links; /* those of `table` */
};

/* Check some of the functions in use, so that the loop is not held for all at once. false: so few are left that flows_check() takes them. */
bool flows_run_slice(struct admin_bridge *admin);
/* In each round of findings, after its slices. The bridge has its records. */
void flows_check(struct admin_bridge *admin);

/* The member "flows" of /v1/partners: those that this bridge has carried last, and its ways. */
json_t *flows_describe(const struct admin_bridge *admin, struct instant now);

/* ---- flow_conditions.c ---- */

/* A condition is one of these, or the kind of a finding. */
enum {
    FLOW_CUT_OFF = FINDING_KIND_COUNT, /* of an origin behind a hub's broken link */
    FLOW_WAS_COVERED,                  /* of a link that has had another way since it went down */
    FLOW_FLAPPING,                     /* of a topic whose path has broken twice in a short time */
    FLOW_BLAMES_CLUSTER,  /* of a link whose partner has named its own cluster as the cause */
    FLOW_EXPORTS_STOPPED, /* of a link whose partner has got topics that our rules no longer pass */
    FLOW_CONDITION_COUNT,
};

/* Note a condition, and return its start. Without the bridge's records, none holds. */
struct instant flow_conditions_note(struct admin_bridge *admin, uint32_t what, struct span name);
bool flow_conditions_has(const struct admin_bridge *admin, uint32_t what, struct span name);
/* Note a finding as a condition, with its kind as `what`, and give it the condition's start. */
void flow_conditions_date(struct flow_round *round, struct finding *finding, struct span name);
/* Hold the conditions whose names have this prefix while they cannot be checked, and for some time after. */
void flow_conditions_hold(struct admin_bridge *admin, uint32_t what, struct span prefix);
/* The names of the conditions of one kind that this bridge finds itself, for its siblings. */
json_t *flow_conditions_list(const struct flow_table *table, uint32_t what);
/* Hold those of a sibling for long enough to take over from it. */
void flow_conditions_merge(struct flow_round *round, uint32_t what, const json_t *names);
/* Last in a round. */
void flow_conditions_expire(struct flow_round *round);

/* ---- flow_ways.c ---- */

/* Fill the round's `partners` and `taken`, and note the origins behind each hub. */
void flow_ways_begin(struct flow_round *round);
/* Set the link over which the flow must come now. false: its partner is not configured. */
bool flow_ways_place(const struct flow_round *round, struct known_flow *known);
/* Whether a partner whose link is up has a route to a function of the origin. */
bool flow_ways_is_offered(const struct flow_round *round, struct span origin);
/* After all flows: note the failed links whose flows have another way. */
void flow_ways_end(struct flow_round *round);

/* The replacement of a link that is down: a sibling's name, or another way. NULL: nothing. It lives until the round ends. */
const char *flow_ways_find_cover(
    const struct admin_bridge *admin, const struct bridge_link_stats *link);

/* ---- flow_functions.c, flow_versions.c ---- */

/* Check up to `count` further functions. After the last one, also the partners that cannot reach theirs. */
void flow_functions_check(struct flow_round *round, size_t count);
void flow_versions_check(struct admin_state *state, struct now now);

/* ---- flow_losses.c ---- */

void flow_losses_set_state(
    struct admin_bridge *admin, struct use_clock *clock, enum use_state state);
/*
 * In each round of a loss: apply silences and acknowledgements to its clock and finding. `key` names
 * it among the siblings. true: report it. Otherwise an operator has given it up and its clock has run
 * out, or its function has a finding already, or is beyond the quota.
 */
bool flow_losses_may_report(
    struct admin_bridge *admin, struct finding *finding, struct use_clock *clock, const char *key);

/* ---- findings_unshared.c ---- */

/*
 * Whether a sibling with an earlier policy still exports the function of `row`, which our policy has
 * ended. The function is then not lost, and the next round names it in `siblings-differ`.
 */
bool flow_note_still_shared(struct flow_round *round, uint32_t link, const struct usage_row *row);

/* ---- flow_topics.c ---- */

void flow_topics_note_arrivals(struct flow_round *round, uint32_t link);
void flow_topics_check(struct flow_round *round, struct known_flow *known);

#endif
