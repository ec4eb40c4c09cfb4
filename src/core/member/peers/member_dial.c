/* SPDX-License-Identifier: Apache-2.0 */
/* member_dial.c - see member_dial.h. */
#include "core/member/peers/member_dial.h"

#include "base/reason.h"
#include "core/member/member_state.h"
#include "core/member/server/identified_dial.h"

/* Beginning. */

static bool
is_seed_wanted(const struct member *member, const struct seed *seed)
{
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&seed->member_id));
    return seed_is_surveying(seed) || node == NULL || node->dialed.v == 0;
}

/* Seeds get a head start, since they may lead to the remembered members under other addresses. */
void
member_dial_start(struct member *member)
{
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (node->presence.state == PRESENCE_REMEMBERED && !list_empty(&member->seeds)) {
            dialer_retry(&node->dialer, instant_after(member->now->mono, MEMBER_DIAL_SEED_CAP_NS));
        }
    }
}

/* A dialer whose dial to this URL is under way; or NULL. */
static const struct dialer *
find_dial(const struct member *member, const struct seed *seed, struct span url)
{
    if (seed != NULL && seed->dialer.ticket != 0) {
        return &seed->dialer;
    }
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (node->dialer.ticket != 0 && span_equal(peer_text_span(&node->dialer.address), url)) {
            return &node->dialer;
        }
    }
    return NULL;
}

/* Whether the URL may lead to a server that has a connection of ours. Only servers have addresses besides their ids. */
static bool
needs_guard(const struct member *member, const struct seed *seed, struct span url)
{
    if (!member_has_servers(member)) {
        return false;
    }
    if (seed != NULL) {
        return seed_is_front_end(seed) && seed->survey == SEED_SURVEY_NONE;
    }
    const struct roster_node *node = roster_find(&member->roster, url);
    const struct address *address = node == NULL ? NULL : addresses_find(&node->addresses, url);
    return address == NULL || (address->is_shared && node->status.is_server);
}

/* Returns the ticket; 0: no memory. `seed` is the one with this URL, or NULL. */
static uint64_t
send_dial(struct member *member, const struct seed *seed, struct span url, uint64_t timeout_ns)
{
    struct action *dial =
        member_dial(member, url, seed != NULL ? MEMBER_DIAL_TIMEOUT_NS : timeout_ns);
    if (dial == NULL) {
        return 0;
    }
    if (seed != NULL) {
        const struct span last = peer_text_span(&seed->last_address);
        dial->after = last.size == 0 ? SPAN("") : arena_copy(member->actions->arena, last);
    }
    if (needs_guard(member, seed, url)) {
        identified_dial_guard(member, dial);
    }
    return dial->ticket;
}

/* Dial the URL unless that is under way, and let all dialers that wait for it share the dial. false: no memory. */
static bool
dial_address(struct member *member, struct span url, uint64_t timeout_ns)
{
    struct seed *seed = seeds_find(&member->seeds, url);
    const struct dialer *dial = find_dial(member, seed, url);
    struct dialer fresh = { .state = DIALER_WAITING };
    if (dial == NULL) {
        uint64_t ticket = send_dial(member, seed, url, timeout_ns);
        if (ticket == 0) {
            return false;
        }
        dialer_begin(&fresh, ticket, url, member->now->mono);
        dial = &fresh;
    }
    if (seed != NULL && seed->dialer.state == DIALER_WAITING && is_seed_wanted(member, seed)) {
        dialer_share(&seed->dialer, dial);
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        const struct address *next = roster_next_address(node);
        /* A miss at a shared address begins a round, so members in their pause would keep each other dialing. */
        if (next != NULL && span_equal(peer_text_span(&next->url), url) &&
            (!next->is_shared || dialer_is_due(&node->dialer, member->now->mono))) {
            dialer_share(&node->dialer, dial);
        }
    }
    return true;
}

/* The host still ends the dial, and its connection is then not needed. A dial that has its connection goes on. */
static void
restart_if_stalled(struct member *member, const struct dialer *dialer)
{
    uint64_t ticket = dialer->ticket;
    if (!dialer_is_stalled(dialer, member->now->mono)) {
        return;
    }
    LIST_EACH (struct seed, seed, &member->seeds, link) {
        if (seed->dialer.ticket == ticket) {
            dialer_retry(&seed->dialer, member->now->mono);
        }
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (node->dialer.ticket == ticket) {
            dialer_retry(&node->dialer, member->now->mono);
        }
    }
}

void
member_dial_due(struct member *member)
{
    LIST_EACH (const struct seed, seed, &member->seeds, link) {
        restart_if_stalled(member, &seed->dialer);
        if (dialer_is_due(&seed->dialer, member->now->mono) && is_seed_wanted(member, seed) &&
            !dial_address(member, peer_text_span(&seed->url), MEMBER_DIAL_TIMEOUT_NS)) {
            return;
        }
    }
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        restart_if_stalled(member, &node->dialer);
        const struct address *next =
            dialer_is_due(&node->dialer, member->now->mono) ? roster_next_address(node) : NULL;
        if (next != NULL && !dial_address(member, peer_text_span(&next->url),
                                addresses_dial_timeout_ns(&node->addresses, next))) {
            return;
        }
    }
}

struct instant
member_dial_deadline(const struct member *member)
{
    struct instant at = INSTANT_NEVER;
    LIST_EACH (const struct seed, seed, &member->seeds, link) {
        at = instant_earlier(at, dialer_deadline(&seed->dialer, is_seed_wanted(member, seed)));
    }
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        at = instant_earlier(at, dialer_deadline(&node->dialer, roster_next_address(node) != NULL));
    }
    return at;
}

/* The events of a dial. */

static struct seed *
seed_with_ticket(const struct member *member, uint64_t ticket)
{
    LIST_EACH (struct seed, seed, &member->seeds, link) {
        if (ticket != 0 && seed->dialer.ticket == ticket) {
            return seed;
        }
    }
    return NULL;
}

const struct dialer *
member_dial_open(struct member *member, const struct event *event)
{
    const struct dialer *needing = NULL;
    struct seed *seed = seed_with_ticket(member, event->ticket);
    if (seed != NULL && is_seed_wanted(member, seed) && seed_note_address(seed, event->address)) {
        needing = &seed->dialer;
    }
    if (seed != NULL) {
        dialer_open(&seed->dialer);
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (node->dialer.ticket == event->ticket) {
            dialer_open(&node->dialer);
            needing = &node->dialer;
        }
    }
    if (needing == NULL && seed != NULL && !is_seed_wanted(member, seed)) {
        /* Its member has been reached by another address meanwhile, which is no failure. */
        dialer_retry(&seed->dialer, member->now->mono);
    }
    return needing;
}

void
member_dial_reject(struct member *member, uint64_t ticket, struct span error)
{
    struct seed *seed = seed_with_ticket(member, ticket);
    if (seed != NULL) {
        dialer_reject(&seed->dialer, error);
        seed_note_rejection(seed);
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (ticket != 0 && node->dialer.ticket == ticket) {
            dialer_reject(&node->dialer, error);
        }
    }
}

static void
log_failure(struct member *member, const struct peer_text *node_id, const struct dialer *dialer)
{
    LOG_DEBUG(member->log, "peer.dial_failed", LOG_SPAN("node", peer_text_span(node_id)),
        LOG_SPAN("reason", peer_text_span(&dialer->error)), LOG_U64("failures", dialer->failures),
        LOG_MS("again_in_ms", instant_between(member->now->mono, dialer->at)));
}

/* A server that has sent an error also closes without a reason, as it does for a wrong token. */
static enum dial_end
end_of(const struct dialer *dialer, enum dial_end end)
{
    return end == DIAL_END_TURNED_AWAY && dialer->state == DIALER_REJECTED ? DIAL_END_CLOSED : end;
}

static void
fail_seed(struct member *member, struct seed *seed, enum dial_end end, struct span error)
{
    if (end == DIAL_END_SELF) {
        seed_note_self(seed);
    }
    seed->last_end = end_of(&seed->dialer, end);
    dialer_note_error(&seed->dialer, error);
    dialer_fail(&seed->dialer,
        end == DIAL_END_UNANSWERED ? MEMBER_DIAL_SEED_CAP_NS : MEMBER_DIAL_CAP_NS, &member->jitter,
        member->now->mono);
    log_failure(member, &seed->url, &seed->dialer);
    if (member_seed_is_missing(member, seed) && seed_becomes_overdue(seed, member->now->mono)) {
        LOG_WARN(member->log, "seed.unreachable", LOG_SPAN("seed", peer_text_span(&seed->url)),
            LOG_SPAN("reason", peer_text_span(&seed->dialer.error)),
            LOG_TEXT("advice", "see mpregctl doctor; the seed is dialed again until it answers"));
    }
}

static enum address_result
result_of(enum dial_end end)
{
    switch (end) {
    case DIAL_END_OTHER:
        return ADDRESS_REACHED_OTHER;
    case DIAL_END_TURNED_AWAY:
        return ADDRESS_TURNED_AWAY;
    case DIAL_END_STRANGER:
    case DIAL_END_REFUSED_ID:
    case DIAL_END_SELF:
        return ADDRESS_REACHED_STRANGER;
    case DIAL_END_UNANSWERED:
    case DIAL_END_CLOSED:
        break;
    }
    return ADDRESS_REACHED_NOBODY;
}

static uint64_t
pause_cap_ns(const struct roster_node *node, enum dial_end end)
{
    if (node->stop.state == STOP_RESTARTING) {
        return MEMBER_DIAL_BASE_NS;
    }
    return presence_is_hoped_for(&node->presence) && end == DIAL_END_UNANSWERED
               ? MEMBER_DIAL_SEED_CAP_NS
               : MEMBER_DIAL_CAP_NS;
}

/* `node` may be freed. */
static void
fail_node(struct member *member, struct roster_node *node, enum dial_end end, struct span error)
{
    struct dialer *dialer = &node->dialer;
    dialer_note_error(dialer, error);
    addresses_note(&node->addresses, peer_text_span(&dialer->address),
        result_of(end_of(dialer, end)), peer_text_span(&dialer->error));
    if (node->dialed.v != 0) {
        dialer_connect(dialer); /* it was a recheck */
        return;
    }
    if (!addresses_round_is_over(&node->addresses, roster_allows_shared(node))) {
        dialer_retry(dialer, member->now->mono);
        return;
    }
    addresses_end_round(&node->addresses);
    if (end == DIAL_END_UNANSWERED) {
        sending_note_failed_dial(member, node);
    }
    member_check_note_failed_dial(member, node);
    if (node->presence.state == PRESENCE_LOST && node->stop.state != STOP_RESTARTING) {
        member_note_death(member, node);
    }
    dialer_fail(dialer, pause_cap_ns(node, end), &member->jitter, member->now->mono);
    log_failure(member, &node->url, dialer);
    member_catch_up_on_death(member, node);
    if (addresses_next(&node->addresses, false) == NULL) {
        /* All its addresses belong to others now. Another cluster would count each further dial as a breach. */
        presence_give_up(&node->presence);
    }
    member_forget_if_idle(member, node);
}

void
member_dial_fail(struct member *member, uint64_t ticket, enum dial_end end, struct span error)
{
    struct seed *seed = seed_with_ticket(member, ticket);
    bool has_failed = seed != NULL;
    if (seed != NULL) {
        fail_seed(member, seed, end, error);
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (ticket != 0 && node->dialer.ticket == ticket) {
            fail_node(member, node, end, error);
            has_failed = true;
        }
    }
    if (has_failed && member->events.dial_failed != NULL) {
        member->events.dial_failed(member->events.owner);
    }
}

/* A member has answered at `url`: the seed there is content, and members that wanted the dial for themselves have failed. */
static void
end_at_member(
    struct member *member, uint64_t ticket, struct span url, const struct roster_node *reached)
{
    struct seed *seed = seeds_find(&member->seeds, url);
    struct reason error;
    if (seed != NULL) {
        seed_note_member(seed, peer_text_span(&reached->url), reached->status.is_server);
        dialer_connect(&seed->dialer);
        dialer_retry(&seed->dialer, instant_after(member->now->mono, MEMBER_DIAL_BASE_NS));
    }
    reason_set(&error, "%.*s: leads to %s", SPAN_ARGS(url),
        reason_escape(peer_text_span(&reached->url)).text);
    member_dial_fail(member, ticket, DIAL_END_OTHER, span_from_text(error.text));
}

void
member_dial_fail_at_other(struct member *member, uint64_t ticket, struct span node_id)
{
    const struct seed *seed = seed_with_ticket(member, ticket);
    struct peer_text url = seed == NULL ? (struct peer_text){ .size = 0 } : seed->url;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (node->dialer.ticket == ticket) {
            url = node->dialer.address;
        }
    }
    end_at_member(member, ticket, peer_text_span(&url), roster_find(&member->roster, node_id));
}

void
member_dial_succeed(struct member *member, struct roster_node *node, const struct peer *peer)
{
    const struct span url = peer_text_span(&peer->address);
    dialer_connect(&node->dialer);
    end_at_member(member, peer->dial_ticket, url, node);
    member_update_addresses(member, node, url);
    addresses_note(&node->addresses, url, ADDRESS_REACHED_MEMBER, SPAN_NONE);
    if (span_equal(url, peer_text_span(&node->url))) {
        addresses_make_exclusive(&node->addresses, url);
    }
}

/* The events of a member. */

static bool
leads_to(const struct seed *seed, const struct roster_node *node)
{
    return span_equal(peer_text_span(&seed->member_id), peer_text_span(&node->url));
}

void
member_dial_note_inbound(struct member *member, struct roster_node *node)
{
    member_update_addresses(member, node, SPAN_NONE);
    if (!node->status.is_server || node->dialed.v != 0) {
        return;
    }
    dialer_overtake(&node->dialer);
    LIST_EACH (struct seed, seed, &member->seeds, link) {
        if (leads_to(seed, node)) {
            dialer_overtake(&seed->dialer);
        }
    }
}

/* The seeds that rested for the member follow its next dial, so they keep its pause and seldom reach it a second time. */
static void
wake_seeds(struct member *member, const struct roster_node *node)
{
    LIST_EACH (struct seed, seed, &member->seeds, link) {
        if (leads_to(seed, node) && seed->dialer.state == DIALER_WAITING) {
            dialer_retry(&seed->dialer, instant_after(node->dialer.at, MEMBER_DIAL_BASE_NS));
        }
    }
}

void
member_dial_note_closed(struct member *member, struct roster_node *node, uint64_t lifetime_ns)
{
    dialer_disconnect(&node->dialer, lifetime_ns, member->now->mono);
    addresses_end_round(&node->addresses);
    wake_seeds(member, node);
}

void
member_dial_note_lost(struct member *member, struct roster_node *node)
{
    dialer_hurry(&node->dialer, &member->jitter, member->now->mono);
    wake_seeds(member, node);
}

void
member_doubt(struct member *member, struct span url, uint64_t pause_ns)
{
    struct roster_node *node = roster_find(&member->roster, url);
    if (node != NULL) {
        addresses_end_round(&node->addresses);
        dialer_recheck(&node->dialer, pause_ns, member->now->mono);
    }
}
