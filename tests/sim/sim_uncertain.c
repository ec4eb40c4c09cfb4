/* SPDX-License-Identifier: Apache-2.0 */
/* sim_uncertain.c - see sim_uncertain.h. */
#include "tests/sim/sim_uncertain.h"

#include "base/minmax.h"

/* A new process has its final connections to the servers within this time. */
#define JOIN_NS (10 * SEC_NS)

/* Each link of the exporters has changed from its log to its backlog within this time. */
#define CONSENT_NS (2 * SEC_NS)

/* Whether it was published while the bridges of `own` got `keep` for `far` in turn. */
static bool
meets_new_keep(const struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t own, uint32_t far)
{
    const struct sim_federation *federation = &pubsub->world->federations[own];
    struct sim_period rollout = { UINT64_MAX, 0 };
    for (uint32_t i = 0; i < federation->bridge_count; i++) {
        const struct sim_topic_uses *uses = &pubsub->uses[federation->bridges[i]][far];
        uint32_t count = uses->count;
        if (count > 1 && !uses->rules[count - 2].keeps && uses->rules[count - 1].keeps) {
            rollout.from = min_u64(rollout.from, uses->until[count - 2]);
            rollout.until = max_u64(rollout.until, uses->until[count - 2]);
        }
    }
    return publication->at + SIM_INCIDENT_POLL_NS >= rollout.from &&
           publication->at <= rollout.until + CONSENT_NS;
}

/* A link that does not send may still log it, and no position of a backlog confirms that copy. */
static uint32_t
count_links_before_keep(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t to)
{
    const struct sim_world *world = pubsub->world;
    uint32_t from = world->hosts[publication->from].federation;
    return meets_new_keep(pubsub, publication, from, to) ||
                   meets_new_keep(pubsub, publication, to, from)
               ? world->federations[from].bridge_count * world->federations[to].bridge_count - 1
               : 0;
}

/* The servers that got the publication from a new process, on a connection of under 1 s. */
static uint32_t
count_replaced_feeds(const struct sim_pubsub *pubsub, const struct sim_publication *publication)
{
    uint32_t count = 0;
    for (uint32_t node = 0; node < pubsub->world->host_count; node++) {
        const struct sim_feeding *fed = &publication->feedings[node][0];
        uint64_t at = publication->receipts[node].first_at;
        if (!pubsub->world->hosts[node].is_server || at == 0 ||
            sim_incidents_count(&pubsub->incidents, fed->bridge, fed->bridge,
                (struct sim_period){ at - JOIN_NS, at }) == 0) {
            continue;
        }
        bool is_replaced = false;
        for (uint32_t i = publication->id; i < pubsub->count; i++) {
            const struct sim_feeding *next = &pubsub->publications[i].feedings[node][0];
            is_replaced |= next->bridge == fed->bridge && next->connection > fed->connection &&
                           next->connection <= fed->connection + SEC_NS;
        }
        count += is_replaced;
    }
    return count;
}

static void
excuse_up_to(struct sim_pubsub *pubsub, enum sim_excuse excuse, uint32_t count, uint64_t *left)
{
    for (; count > 0 && *left > 0; count--, (*left)--) {
        sim_excuses_note(&pubsub->world->excuses, SIM_FLAW_UNCERTAIN, excuse);
    }
}

bool
sim_uncertain_excuse(
    struct sim_pubsub *pubsub, const struct sim_books_episode *episode, const uint64_t missed[2])
{
    uint64_t exports = missed[POLICY_EXPORT];
    uint64_t imports = missed[POLICY_IMPORT];
    for (uint32_t i = episode->first; i < pubsub->count && exports + imports > 0; i++) {
        const struct sim_publication *publication = &pubsub->publications[i];
        excuse_up_to(pubsub, SIM_EXCUSE_KEEP_BEGINS,
            count_links_before_keep(pubsub, publication, episode->target->federation), &exports);
        excuse_up_to(
            pubsub, SIM_EXCUSE_FEED_REPLACED, count_replaced_feeds(pubsub, publication), &imports);
    }
    return exports + imports == 0;
}
