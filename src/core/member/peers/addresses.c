/* SPDX-License-Identifier: Apache-2.0 */
/* addresses.c - see addresses.h. */
#include "core/member/peers/addresses.h"

#include "core/member/member.h"

#define FIRST_TRY_TIMEOUT_NS SEC_NS

/* `addresses->count` if the list does not have it. */
static uint32_t
index_of(const struct addresses *addresses, struct span url)
{
    uint32_t index = 0;
    while (index < addresses->count &&
           !span_equal(peer_text_span(&addresses->items[index].url), url)) {
        index++;
    }
    return index;
}

const struct address *
addresses_find(const struct addresses *addresses, struct span url)
{
    uint32_t index = index_of(addresses, url);
    return index < addresses->count ? &addresses->items[index] : NULL;
}

void
addresses_set(struct addresses *addresses, const struct address_candidate *candidates, size_t count)
{
    struct addresses next = { .turn = addresses->turn, .round_turn = addresses->round_turn };
    for (size_t i = 0; i < count && next.count < ADDRESSES_MAX; i++) {
        const struct address *known = addresses_find(addresses, candidates[i].url);
        struct address added = { .state = ADDRESS_UNTRIED };
        if (candidates[i].url.size > 0 && addresses_find(&next, candidates[i].url) == NULL &&
            peer_text_set(&added.url, candidates[i].url)) {
            added = known == NULL ? added : *known;
            added.is_shared = candidates[i].is_shared || added.has_led_elsewhere;
            next.items[next.count++] = added;
        }
    }
    *addresses = next;
}

static void
revive(struct addresses *addresses, bool needs_earlier_answer)
{
    for (uint32_t i = 0; i < addresses->count; i++) {
        struct address *address = &addresses->items[i];
        if (address->state == ADDRESS_FAILED && !address->is_shared &&
            (address->has_answered || !needs_earlier_answer)) {
            address->state = ADDRESS_UNTRIED;
        }
    }
}

void
addresses_revive(struct addresses *addresses)
{
    revive(addresses, false);
}

void
addresses_make_exclusive(struct addresses *addresses, struct span url)
{
    uint32_t index = index_of(addresses, url);
    if (index < addresses->count) {
        addresses->items[index].is_shared = false;
        addresses->items[index].has_led_elsewhere = false;
    }
}

void
addresses_note(
    struct addresses *addresses, struct span url, enum address_result result, struct span error)
{
    uint32_t index = index_of(addresses, url);
    if (index == addresses->count) {
        return;
    }
    struct address *address = &addresses->items[index];
    address->tried_turn = ++addresses->turn;
    peer_text_set_cut(&address->error, error);
    address->result = result;
    address->has_led_elsewhere |=
        result == ADDRESS_REACHED_OTHER || result == ADDRESS_REACHED_STRANGER;
    address->is_shared |= address->has_led_elsewhere;
    switch (result) {
    case ADDRESS_REACHED_MEMBER:
        address->state = ADDRESS_ANSWERED;
        address->has_answered = true;
        break;
    case ADDRESS_REACHED_OTHER:
        address->state = ADDRESS_UNTRIED;
        /* A shared address is a poor substitute for one that once led to the member. */
        revive(addresses, true);
        break;
    case ADDRESS_REACHED_STRANGER:
    case ADDRESS_REACHED_NOBODY:
    case ADDRESS_TURNED_AWAY:
    case ADDRESS_WITHHOLDS_ID:
        address->state = ADDRESS_FAILED;
        break;
    }
}

/* Lower is better. */
static uint32_t
rank_of(const struct address *address)
{
    if (address->state == ADDRESS_FAILED) {
        return 3;
    }
    if (address->is_shared) {
        return 2;
    }
    return address->state == ADDRESS_ANSWERED ? 0 : 1;
}

static bool
is_better(const struct address *address, const struct address *best)
{
    if (best == NULL || rank_of(address) != rank_of(best)) {
        return best == NULL || rank_of(address) < rank_of(best);
    }
    /* Doubtful addresses take turns. */
    return rank_of(address) >= 2 && address->tried_turn < best->tried_turn;
}

/* Whether a round may dial this shared address again. A balancer may be the only way to a member that has answered nowhere else. */
static bool
may_repeat(const struct addresses *addresses, const struct address *address)
{
    for (uint32_t i = 0; i < addresses->count; i++) {
        if (addresses->items[i].has_answered && !addresses->items[i].is_shared) {
            return false;
        }
    }
    return address->is_shared && address->state == ADDRESS_UNTRIED &&
           addresses->turn - addresses->round_turn < ADDRESSES_ROUND_DIALS;
}

static const struct address *
choose(const struct addresses *addresses, uint64_t tried_turn_max, bool allows_shared)
{
    const struct address *best = NULL;
    for (uint32_t i = 0; i < addresses->count; i++) {
        const struct address *address = &addresses->items[i];
        if ((address->tried_turn <= tried_turn_max || may_repeat(addresses, address)) &&
            (allows_shared || !address->is_shared) && is_better(address, best)) {
            best = address;
        }
    }
    return best;
}

const struct address *
addresses_best(const struct addresses *addresses)
{
    return choose(addresses, UINT64_MAX, true);
}

const struct address *
addresses_best_known(const struct addresses *addresses)
{
    const struct address *best = NULL;
    for (uint32_t i = 0; i < addresses->count; i++) {
        const struct address *address = &addresses->items[i];
        if (!address->is_shared &&
            (best == NULL || (address->has_answered && !best->has_answered) ||
                (address->state == ADDRESS_ANSWERED && best->state != ADDRESS_ANSWERED))) {
            best = address;
        }
    }
    return best;
}

const struct address *
addresses_next(const struct addresses *addresses, bool allows_shared)
{
    const struct address *next = choose(addresses, addresses->round_turn, allows_shared);
    return next != NULL ? next : choose(addresses, UINT64_MAX, allows_shared);
}

bool
addresses_round_is_over(const struct addresses *addresses, bool allows_shared)
{
    return choose(addresses, addresses->round_turn, allows_shared) == NULL;
}

void
addresses_end_round(struct addresses *addresses)
{
    addresses->round_turn = addresses->turn;
}

uint64_t
addresses_dial_timeout_ns(const struct addresses *addresses, const struct address *address)
{
    bool has_alternative = address->state == ADDRESS_UNTRIED && addresses->count > 1;
    for (uint32_t i = 0; i < addresses->count; i++) {
        has_alternative |=
            addresses->items[i].has_answered && addresses->items[i].state != ADDRESS_FAILED;
    }
    return has_alternative && !address->has_answered && !address->is_shared
               ? FIRST_TRY_TIMEOUT_NS
               : MEMBER_DIAL_TIMEOUT_NS;
}
