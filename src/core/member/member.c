/* SPDX-License-Identifier: Apache-2.0 */
/* member.c - being a member: birth, events and timers. */
#include "core/member/member.h"

#include "core/member/member_state.h"
#include "core/member/server/drain.h"
#include "core/member/server/identified_dial.h"
#include "core/member/topics/feeds.h"
#include "core/member/topics/namespace_policy.h"

/* What we compose: a batch of gossip, a STATUS, the envelope of an answer. */
#define MEMBER_COMPOSE_MAX (DIALED_MESSAGE_SIZE_MAX * 2)

/* About this many functions fill the 1 MiB that one reference server accepts as another's snapshot. */
#define SERVER_CATALOG_COUNT 1400u

/* An id, a function, a cluster and three URLs. */
#define BACK_TEXTS_USUAL ((size_t)256)

struct member *
member_create(const struct member_config *config, struct mem *mem, struct hash_key hash_key,
    const struct member_events *events, struct log *log, struct prng *prng)
{
    struct member *member = mem_take(mem, sizeof(*member));
    struct seen *seen = mem_take(mem, sizeof(*seen));
    struct catalog_config catalog = {
        .mem = mem,
        .hash_key = hash_key,
        .function_count_max = config->function_count_max,
        .node_count_max = MEMBER_NODES_MAX,
        .listener = events->catalog,
    };
    const struct items_config item_config = {
        .mem = mem,
        .hash_key = hash_key,
        .count_max = ITEMS_MAX,
        .node_count_max = NODE_ITEMS_MAX,
        .listener = events->items,
    };
    struct catalog *created = catalog_create(&catalog);
    struct items *items = items_create(&item_config);
    if (member == NULL || seen == NULL || created == NULL || items == NULL) {
        mem_give(mem, member, member == NULL ? 0 : sizeof(*member));
        mem_give(mem, seen, seen == NULL ? 0 : sizeof(*seen));
        catalog_free(created);
        items_free(items);
        return NULL;
    }
    *member = (struct member){
        .config = *config,
        .mem = mem,
        .log = log,
        .events = *events,
        .now = events->now,
        .actions = events->actions,
        .catalog = created,
        .items = items,
        .seen = seen,
        .breakers = { .config = BREAKERS_DEFAULT, .hash_key = hash_key },
        .next_ticket = 1,
        .stale_dial_at = INSTANT_NEVER,
        .former_withdrawn = !text_list_has(&config->capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE)),
    };
    member->config.hops_max = config->hops_max > 0 ? config->hops_max : MEMBER_HOPS_DEFAULT;
    member->config.region = member_runs_bridge(member) ? SPAN_NONE : config->region;
    member->config.namespace =
        config->namespace.size > 0 ? config->namespace : SPAN(SPELLING_NAMESPACE_DEFAULT);
    seen_init(seen, hash_key);
    skipped_init(&member->skipped, mem);
    roster_init(&member->roster, mem, hash_key);
    member->ids = prng_split(prng);
    member->jitter = prng_split(prng);
    calls_init(&member->calls, mem, hash_key, &member->ids);
    overruns_init(&member->overruns, mem);
    pool_init(&member->backs, mem, sizeof(struct member_back) + BACK_TEXTS_USUAL);
    json_tape_init(&member->tape, mem);
    buf_init(&member->out, mem, MEMBER_COMPOSE_MAX);
    member_init_offers(member);
    list_init(&member->seeds);
    list_init(&member->identified_dials);
    list_init(&member->snapshots);
    list_init(&member->pools);
    list_init(&member->feeds);
    list_init(&member->deferred);
    arena_init(&member->unavailable_memory, mem);
    member->admission.admits_all = config->admits_all_calls;
    member_init_owed(member);
    return member;
}

void
member_free(struct member *member)
{
    if (member == NULL) {
        return;
    }
    struct mem *mem = member->mem;
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        if (member->peers[slot] != NULL) {
            member_free_peer(member, member->peers[slot], NULL);
        }
    }
    feeds_end_waiting(member, NULL);
    mem_give(mem, member->peers, member->peer_room * sizeof(*member->peers));
    member_free_offers(member);
    member_free_owed(member);
    member_free_deferred(member);
    pool_destroy(&member->backs);
    arena_destroy(&member->unavailable_memory);
    overruns_expire(member, INSTANT_NEVER);
    calls_destroy(&member->calls);
    identified_dial_free_all(member);
    seeds_set(&member->seeds, mem, &(struct text_list){ 0 }, SPAN_NONE, member->started_at);
    roster_destroy(&member->roster);
    skipped_destroy(&member->skipped);
    catalog_free(member->catalog);
    items_free(member->items);
    json_tape_destroy(&member->tape);
    buf_destroy(&member->out);
    mem_give(mem, member->seen, sizeof(*member->seen));
    mem_give(mem, member, sizeof(*member));
}

static void
apply_seeds(struct member *member)
{
    seeds_set(
        &member->seeds, member->mem, &member->config.seeds, member->config.url, member->now->mono);
    member->dial_at_known = false;
}

static void
start(struct member *member)
{
    member->started = true;
    member->started_at = member->now->mono;
    member->started_wall = member->now->wall;
    /* A server does not relay a number that it has seen from our URL lately, also from an earlier process. */
    member->sequence_number = member->now->wall.ns / (int64_t)MS_NS;
    member->status_at = instant_after(member->now->mono, MEMBER_STATUS_NS);
    member->describe_at = member->now->mono;
    apply_seeds(member);
    member_dial_start(member);
}

void
member_change_seeds(struct member *member, const struct text_list *seeds)
{
    member->config.seeds = *seeds;
    if (member->started) {
        apply_seeds(member);
        member_sync_roster(member);
    }
}

/* Timers. */

static void
watch_catalog_size(struct member *member)
{
    uint32_t count = catalog_count(member->catalog);
    if (count < SERVER_CATALOG_COUNT / 2) {
        member->warned_large = false;
    } else if (count >= SERVER_CATALOG_COUNT && !member->warned_large &&
               member_has_servers(member)) {
        member->warned_large = true;
        LOG_WARN(member->log, "catalog.large", LOG_U64("functions", count),
            LOG_TEXT("advice",
                "with this many functions, MPREG servers pause for seconds when a server "
                "joins, and above 3000 calls may fail; import fewer functions"));
    }
}

static void
statuses_due(struct member *member)
{
    if (!instant_reached(member->status_at, member->now->mono)) {
        return;
    }
    /* After a pause, the answers to a second STATUS come behind the backlog, and show who still runs. */
    member->status_at = member_reads_backlog(member)
                            ? member->backlog_until
                            : instant_after(member->now->mono, MEMBER_STATUS_NS);
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer_is_up(peer) && (peer->dialed || member->status_changed)) {
            member_send_status(member, peer->conn);
            namespace_policy_ask(member, peer);
        }
    }
    member->status_changed = false;
    identified_dial_sweep(member);
    server_pool_sweep(member);
    overruns_expire(member, member->now->mono);
    feeds_sweep(member);
    member_watch_silence(member);
    member_sync_roster(member);
    member_review_dialect(member);
    skipped_expire(&member->skipped, member->now->mono);
    watch_catalog_size(member);
}

/* Calls do not change the roster, so only the first of a row walks over it. */
static void
note_first_dial(struct member *member)
{
    if (!member->dial_at_known) {
        member->dial_at = member_dial_deadline(member);
        member->dial_at_known = true;
    }
}

static void
tick(struct member *member)
{
    member->dial_at_known = false;
    /* Also when nobody is told any more: what is offered stays until it is withdrawn. */
    member_refresh_due(member);
    if (!member->leaving) {
        if (instant_reached(member->describe_at, member->now->mono)) {
            member->describe_at = instant_after(member->now->mono, MEMBER_DESCRIBE_NS);
            member->refreshes_descriptor = !member->describe;
            member->describe = true;
        }
        statuses_due(member);
        member_stop_due(member);
        member_stale_dial_due(member);
        drain_probe(member);
        member_watch_calls(member);
        member_dial_due(member);
        member_snapshot_due(member);
    }
    catalog_expire(member->catalog, member->now->mono);
    items_expire(member->items, member->now->mono);
    member_calls_due(member);
}

/* The event with which the dial of a pool, a feed or a peer has ended, or any other. */
static void
step(struct member *member, const struct event *event)
{
    if (event->kind != EVENT_MESSAGE && feeds_step(member, event)) {
        return;
    }
    switch (event->kind) {
    case EVENT_START:
        start(member);
        break;
    case EVENT_ACCEPTED:
        member_accept(member, event);
        break;
    case EVENT_OPENED:
        if (!server_pool_dialed(member, event)) {
            member_dial_opened(member, event);
        }
        break;
    case EVENT_REFUSED:
        if (!server_pool_dialed(member, event)) {
            member_dial_fail(member, event->ticket, DIAL_END_UNANSWERED, event->reason);
        }
        break;
    case EVENT_MESSAGE:
        if (member_receive(member, event)) {
            note_first_dial(member);
            return; /* a call does not wait for gossip, which has its tick */
        }
        member->dial_at_known = false;
        break;
    case EVENT_CLOSED:
        member_closed(member, event);
        break;
    case EVENT_CONGESTED:
    case EVENT_DRAINED: {
        struct peer *peer = member_peer(member, event->conn);
        if (peer != NULL) {
            member_end_congestion(member, peer);
            member_note_congestion(member, peer, event->kind == EVENT_CONGESTED);
            member->feeds_due = !list_empty(&member->feeds);
        }
        break;
    }
    case EVENT_TICK:
    case EVENT_RESULT:
    case EVENT_WORKER_SAID:
    case EVENT_WORKER_ENDED:
    case EVENT_STOP:
        break;
    }
    /* Messages are many and timers few: what they make due comes with the next TICK. */
    if (event->kind != EVENT_MESSAGE) {
        tick(member);
    }
    member_flush(member);
}

void
member_step(struct member *member, const struct event *event)
{
    if (member_watch_clock(member)) {
        /* Whatever comes first after a suspension meets neither offers nor others that are over. */
        tick(member);
    }
    struct dial_outcome outcome;
    if (list_empty(&member->identified_dials) || !identified_dial_step(member, event, &outcome)) {
        step(member, event);
        return;
    }
    if (outcome.other_server.size > 0) {
        member_dial_fail_at_other(member, outcome.event.ticket, outcome.other_server);
    }
    step(member, &outcome.event);
}

struct instant
member_deadline(const struct member *member, struct now now)
{
    struct instant at = calls_deadline(&member->calls);
    at = instant_earlier(at, catalog_deadline(member->catalog));
    at = instant_earlier(at, items_deadline(member->items));
    if (member->leaving || !member->started) {
        return at;
    }
    at = instant_earlier(at, instant_earlier(member->status_at, member->describe_at));
    at = instant_earlier(
        at, instant_earlier(member->stale_dial_at, member_call_watch_deadline(member)));
    at = instant_earlier(at, drain_deadline(member));
    if (member->stopping) {
        at = instant_earlier(at, member_stop_deadline(member, now));
    }
    at = instant_earlier(at, heap_deadline(&member->offers[OFFER_FUNCTION].refreshes));
    at = instant_earlier(at, heap_deadline(&member->offers[OFFER_ITEM].refreshes));
    if (member_has_unsent_offers(member) || member_owes_snapshot(member) || member->feeds_due) {
        at = now.mono;
    }
    return instant_earlier(
        at, member->dial_at_known ? member->dial_at : member_dial_deadline(member));
}

struct catalog *
member_catalog(struct member *member)
{
    return member->catalog;
}

const struct mem *
member_mem(const struct member *member)
{
    return member->mem;
}

struct log *
member_log(const struct member *member)
{
    return member->log;
}

const struct member_config *
member_config_of(const struct member *member)
{
    return &member->config;
}

struct member_stats
member_stats(const struct member *member)
{
    struct member_stats stats = member->stats;
    stats.calls_in_flight = calls_count(&member->calls);
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        if (member->peers[slot] != NULL) {
            stats.connections_by_state[member->peers[slot]->state]++;
        }
    }
    return stats;
}

/* Somebody else than ourselves is configured as a seed. */
static bool
has_seed(const struct member *member)
{
    for (uint32_t i = 0; i < member->config.seeds.count; i++) {
        const struct seed *seed = seeds_find(&member->seeds, member->config.seeds.items[i]);
        bool only_us = seed != NULL && seed->survey >= SEED_SURVEY_DONE;
        if (!only_us && !span_equal(member->config.seeds.items[i], member->config.url)) {
            return true;
        }
    }
    return false;
}

bool
member_ready(const struct member *member)
{
    bool waits = has_seed(member);
    for (uint32_t slot = 0; waits && slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        waits = !peer_is_up(peer);
    }
    return member->started && !waits;
}

bool
member_gone(const struct member *member)
{
    bool gone = member->leaving;
    for (uint32_t slot = 0; gone && slot < member->peer_room; slot++) {
        /* Whoever has told who it is was a peer, also while it is being closed. */
        const struct peer *peer = member->peers[slot];
        gone = peer == NULL || (!peer->dialed && peer->url.size == 0);
    }
    return gone;
}
