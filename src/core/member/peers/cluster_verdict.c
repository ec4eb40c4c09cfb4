/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_verdict.c - see cluster_verdict.h. */
#include "core/member/peers/cluster_verdict.h"

#include "core/member/member_state.h"

/* Every second round sends. An only bridge has nobody to fail over to, so it checks less often. */
#define ROUND_NS       (500 * MS_NS)
#define ALONE_ROUND_NS (2500 * MS_NS)

/* A busy server is silent for all bridges, which notice that up to two rounds apart. None of them must defer for it. */
#define DEFER_ROUNDS 3u

/* A function that blocks the only server for a few seconds leaves the bridge ready. */
#define UNUSABLE_NS (5 * SEC_NS)

/* Only a connection that the checks use counts. Others, such as those of the pool, can outlast it. */
static bool
has_connected_member(const struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (member_check_result(member, node) >= MEMBER_CHECK_SILENT) {
            return true;
        }
    }
    return false;
}

bool
cluster_verdict_is_joined(const struct member *member)
{
    bool has_only_bridges = !list_empty(&member->seeds) && !member->rounds.had_member;
    LIST_EACH (const struct seed, seed, &member->seeds, link) {
        has_only_bridges = has_only_bridges && seed->is_serverless_sibling;
    }
    return has_only_bridges || member_ready(member);
}

enum cluster_verdict
cluster_verdict(const struct member *member)
{
    const struct cluster_rounds *rounds = &member->rounds;
    if (!cluster_verdict_is_joined(member)) {
        return CLUSTER_LOST;
    }
    if (rounds->rounds_behind > DEFER_ROUNDS) {
        return rounds->is_covered ? CLUSTER_DEFERRED : CLUSTER_ISOLATED;
    }
    if (rounds->had_member && !has_connected_member(member)) {
        return CLUSTER_LOST;
    }
    if (rounds->is_unusable) {
        return rounds->answering_count > 0 ? CLUSTER_ONE_WAY : CLUSTER_SILENT;
    }
    return CLUSTER_USABLE;
}

const char *
cluster_verdict_reason(enum cluster_verdict verdict)
{
    switch (verdict) {
    case CLUSTER_USABLE:
        break;
    case CLUSTER_DEFERRED:
        return "a sibling reaches more of the cluster, and is preferred";
    case CLUSTER_ISOLATED:
        return "no server, node or sibling answers";
    case CLUSTER_ONE_WAY:
        return "no server or node of the cluster can call this bridge";
    case CLUSTER_SILENT:
        return "no server or node of the cluster answers";
    case CLUSTER_LOST:
        return "no other node of the cluster is connected";
    }
    return NULL;
}

static bool
is_sibling(const struct member *member, const struct roster_node *node)
{
    return node->status.has_coverage && node->stop.state == STOP_RUNNING &&
           member_connection(member, node).v != 0 &&
           span_equal(peer_text_span(&node->cluster_id), member->config.cluster_id);
}

/*
 * A busy server answers each bridge late, but at different times. So the sibling's lead in answering members begins no deferral
 * while its slow members explain it. They cannot explain a member that has no connection with this bridge.
 */
static bool
is_lead_of_slow_members(const struct roster_node *sibling, const struct cluster_rounds *own)
{
    int64_t lead = sibling->status.answering_members - own->answering_count;
    return own->rounds_behind <= DEFER_ROUNDS && lead > 0 && lead <= sibling->status.slow_members &&
           lead <= own->silent_count;
}

/*
 * Calls to a silent member hang, which is worse than any fault of a member that answers. A server stalls for all bridges while it
 * closes a silent connection, so a tie does not end a deferral that has a silent member.
 */
static bool
covers_more(const struct roster_node *sibling, const struct cluster_rounds *own)
{
    if (sibling->status.answering_members != own->answering_count) {
        return sibling->status.answering_members > own->answering_count;
    }
    bool wins_tie = own->rounds_behind > DEFER_ROUNDS && own->silent_count > 0;
    return sibling->status.coverage == own->coverage ? wins_tie
                                                     : sibling->status.coverage > own->coverage;
}

static void
note_seeds_of(struct member *member, const struct roster_node *sibling)
{
    LIST_EACH (struct seed, seed, &member->seeds, link) {
        if (span_equal(peer_text_span(&seed->member_id), peer_text_span(&sibling->url))) {
            seed->is_serverless_sibling = sibling->status.answering_members == 0;
        }
    }
}

/* Returns how many members have passed. */
static uint32_t
check_members(struct member *member, bool sends)
{
    struct cluster_rounds *rounds = &member->rounds;
    uint32_t connected_count = 0;
    uint32_t usable_count = 0;
    uint32_t passed_count = 0;
    rounds->answering_count = 0;
    rounds->slow_count = 0;
    rounds->lost_count = 0;
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        member_check_round(member, node, sends);
        enum member_check_result result = member_check_result(member, node);
        connected_count += result >= MEMBER_CHECK_SILENT;
        rounds->answering_count += result > MEMBER_CHECK_SILENT;
        rounds->slow_count += result > MEMBER_CHECK_SILENT &&
                              !instant_reached(node->check.slow_until, member->now->mono);
        rounds->lost_count += node->presence.state == PRESENCE_LOST;
        usable_count += result >= MEMBER_CHECK_NOT_DIALED;
        passed_count += result == MEMBER_CHECK_PASSED;
        rounds->had_member |= result >= MEMBER_CHECK_SILENT;
    }
    rounds->silent_count = connected_count - rounds->answering_count;
    if (usable_count > 0 || connected_count == 0) {
        rounds->usable_at = member->now->mono;
    }
    rounds->is_unusable = instant_between(rounds->usable_at, member->now->mono) > UNUSABLE_NS;
    return passed_count;
}

void
cluster_verdict_round(struct member *member, bool has_subscription)
{
    struct cluster_rounds *rounds = &member->rounds;
    bool sends = ++rounds->count % 2 == 0;
    uint32_t answered_before = rounds->answering_count;
    rounds->has_subscription = has_subscription;
    uint32_t coverage = check_members(member, sends);
    bool reports =
        sends || coverage != rounds->coverage || answered_before != rounds->answering_count;
    bool has_sibling = false;
    bool is_behind = false;
    rounds->coverage = coverage;
    rounds->is_covered = false;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (!is_sibling(member, node)) {
            continue;
        }
        has_sibling = true;
        note_seeds_of(member, node);
        if (covers_more(node, rounds) && !is_lead_of_slow_members(node, rounds)) {
            rounds->is_covered |= member_is_present(member, peer_text_span(&node->url));
            /* A bridge that no member answers has nothing to lose, so it trusts even a silent sibling's last report. */
            is_behind = rounds->is_covered || rounds->answering_count == 0;
        }
        if (reports) {
            member_send_status(member, member_connection(member, node));
        }
    }
    rounds->rounds_behind = is_behind ? rounds->rounds_behind + 1 : 0;
    rounds->due = instant_after(member->now->mono, has_sibling ? ROUND_NS : ALONE_ROUND_NS);
}

const struct cluster_rounds *
cluster_verdict_rounds(const struct member *member)
{
    return &member->rounds;
}

struct instant
cluster_verdict_deadline(const struct member *member)
{
    return !member->started || member->stopping || member->leaving ? INSTANT_NEVER
                                                                   : member->rounds.due;
}
