/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node.c - the ordinary node's engine: birth, the road of one event, and stopping.
 *
 * A step: what the step before left behind is freed; the event goes to the member, which calls back
 * for whatever concerns clients and calls, or to the work that it ends; then what has become due.
 */
#include "node/node.h"

#include "core/limits.h"
#include "node/clients.h"
#include "node/commands/describe.h"
#include "node/node_state.h"
#include "node/request/request.h"
#include "node/served.h"
#include "node/services.h"
#include "node/topics/held.h"
#include "node/worker_said.h"

/* Scratch that one large message made larger than this is given back. */
#define KEEP_BYTES_MAX  ((size_t)1024 * 1024)
#define KEEP_TOKENS_MAX 65536u

/* Callbacks of the member, always from inside member_step. */

static void
on_answered(void *owner, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    struct node *node = owner;
    struct work *work = work_find(node, ticket);
    CHECK(work != NULL);
    switch (work->kind) {
    case WORK_COMMAND:
        request_answered(node, CONTAINER_OF(work, struct command, work), outcome, body);
        break;
    case WORK_SERVED:
        served_answered(node, CONTAINER_OF(work, struct served, work), outcome, body);
        break;
    case WORK_SPECS: {
        struct command *described = describe_answered(node, work, outcome, &body);
        if (described != NULL) {
            request_answered(node, described, MEMBER_ANSWERED, body);
        }
        break;
    }
    }
}

static void
on_cancelled(void *owner, uint64_t ticket)
{
    struct node *node = owner;
    struct work *work = work_find(node, ticket);
    CHECK(work != NULL && work->kind == WORK_SERVED);
    served_cancel(node, CONTAINER_OF(work, struct served, work));
}

static void
on_extended(void *owner, uint64_t ticket, struct instant deadline)
{
    struct node *node = owner;
    struct work *work = work_find(node, ticket);
    CHECK(work != NULL);
    if (work->kind == WORK_COMMAND) {
        request_extend(node, CONTAINER_OF(work, struct command, work)->request, deadline);
    } else if (work->kind == WORK_SERVED) {
        served_extend(node, CONTAINER_OF(work, struct served, work), deadline);
    }
}

static void
on_client_gone(void *owner, struct conn_id conn)
{
    struct node *node = owner;
    struct client *client = clients_find(node, conn);
    if (client == NULL) {
        return;
    }
    request_client_gone(node, client);
    /* With nothing else open it is forgotten already. */
    client = clients_find(node, conn);
    if (client != NULL) {
        clients_remove(node, client);
    }
}

/* Calls that are held may be sent now, or never: after the member's step, not from inside of it. */
static void
on_reached(void *owner, struct span node_id)
{
    struct node *node = owner;
    (void)node_id;
    node->look_again = true;
}

static void
on_dial_failed(void *owner)
{
    struct node *node = owner;
    node->look_again = true;
}

/* A held call may wait for this offer, for example from the sibling of a bridge that restarts. */
static void
on_function_changed(void *owner, const struct catalog_change *change)
{
    struct node *node = owner;
    if (change->kind == CATALOG_ADDED && !list_empty(&node->held)) {
        node->look_again = true;
    }
    node->may_have_free_id |= change->kind == CATALOG_REMOVED;
    watch_note_function(node, change);
}

static void
on_item_changed(void *owner, enum item_change change, const struct item *item)
{
    topics_notice(owner, change, item);
    watch_note_item(owner, change, item);
}

/* Birth. */

static struct member *
create_member(struct node *node)
{
    struct member_events events = {
        .owner = node,
        .now = &node->now,
        .actions = &node->actions,
        .asked = request_ask,
        .asked_other = clients_hear,
        .called = served_begin,
        .answered = on_answered,
        .cancelled = on_cancelled,
        .extended = on_extended,
        .client_gone = on_client_gone,
        .reached = on_reached,
        .respelled = services_respell,
        .dialect_changed = services_follow_dialect,
        .dial_failed = on_dial_failed,
        .catalog = { .owner = node,
            .changed = on_function_changed,
            .node_changed = watch_note_node },
        .items = { .owner = node, .changed = on_item_changed },
        .published = topics_receive,
        .admits_function = discovery_admits_function,
        .admits_item = discovery_admits_item,
    };
    return member_create(
        &node->config.member, &node->mem, node->hash_key, &events, node->log, &node->prng);
}

struct node *
node_create(
    const struct node_config *config, struct hash_key hash_key, uint64_t seed, struct log *log)
{
    struct mem mem;
    mem_init(&mem, config->live.memory_max);
    struct node *node = mem_take(&mem, sizeof(*node));
    if (node == NULL) {
        return NULL;
    }
    *node = (struct node){
        .config = *config,
        .mem = mem,
        .hash_key = hash_key,
        .prng = { .state = seed },
        .log = log,
        .next_ticket = 1,
        .life_until = INSTANT_NEVER,
        .worker_up_at = INSTANT_NEVER,
        .discovery.due = INSTANT_NEVER,
    };
    arena_init(&node->arena, &node->mem);
    json_tape_init(&node->tape, &node->mem);
    buf_init(&node->out, &node->mem, MESSAGE_SIZE_MAX);
    map_init_by_number(&node->clients, &node->mem, offsetof(struct client, conn.v));
    tickets_init(&node->work, &node->mem);
    namespaces_init(&node->namespaces, &node->mem, hash_key);
    heap_init(&node->request_deadlines, &node->mem);
    heap_init(&node->doubts, &node->mem);
    heap_init(&node->served_deadlines, &node->mem);
    worker_said_init(node);
    topics_init(node);
    list_init(&node->discovery.watch.changes);
    summary_export_init(node);
    summary_cache_init(node);
    list_init(&node->held);
    list_init(&node->requests);
    list_init(&node->ended);
    list_init(&node->served);
    list_init(&node->fetches);
    node->member = services_create(node) && discovery_configure(node) ? create_member(node) : NULL;
    if (node->member == NULL) {
        node_free(node);
        return NULL;
    }
    return node;
}

void
node_free(struct node *node)
{
    if (node == NULL) {
        return;
    }
    request_free_all(node);
    served_free_all(node);
    describe_free_all(node);
    clients_free_all(node);
    CHECK(node->work.count == 0);
    member_free(node->member);
    topics_destroy(node);
    watch_destroy(node);
    summary_export_destroy(node);
    summary_cache_destroy(node);
    namespaces_destroy(&node->namespaces);
    heap_destroy(&node->request_deadlines);
    heap_destroy(&node->doubts);
    heap_destroy(&node->served_deadlines);
    worker_said_free(node);
    services_free(node, node->services, node->service_count);
    buf_destroy(&node->out);
    json_tape_destroy(&node->tape);
    arena_destroy(&node->arena);
    struct mem mem = node->mem;
    mem_give(&mem, node, sizeof(*node));
    /* Whatever a connection, a request or a call took has been given back. */
    CHECK(mem.used == 0);
}

void
node_adopt_worker(struct node *node, uint32_t worker, struct span lines)
{
    worker_said(node, worker, lines);
    node->reconfigured = true;
}

void
node_retire_worker(struct node *node, uint32_t worker)
{
    worker_said_end(node, worker, true);
    services_worker_up(node, worker);
    node->reconfigured = true;
}

/* Steps. */

static void
begin_step(struct node *node, struct now now)
{
    request_free_ended(node);
    arena_reset(&node->arena);
    actions_begin(&node->actions, &node->arena);
    node->now = now;
    node->reconfigured = false;
    if (node->out.room > KEEP_BYTES_MAX) {
        buf_destroy(&node->out);
    }
    if (node->tape.room > KEEP_TOKENS_MAX) {
        json_tape_destroy(&node->tape);
        json_tape_init(&node->tape, &node->mem);
    }
}

static void
take_result(struct node *node, const struct event *event)
{
    struct work *work = work_find(node, event->ticket);
    if (work == NULL || !work->executing) {
        LOG_DEBUG(node->log, "function.late_result", LOG_U64("ticket", event->ticket));
        admission_note_late_answer(
            member_admission(node->member), event->ticket, event->success, node->now.mono);
        return;
    }
    work_executed(node, work, event->success);
    if (event->success && node->is_worker_recycling[work->worker]) {
        worker_said_end_recycling(node, work->worker);
    }
    if (event->success && node->worker_down_until[work->worker].ns != 0) {
        services_worker_up(node, work->worker);
        worker_said_drop_former_specs(node);
    }
    switch (work->kind) {
    case WORK_COMMAND:
        request_executed(node, CONTAINER_OF(work, struct command, work), event);
        break;
    case WORK_SERVED:
        served_end(node, CONTAINER_OF(work, struct served, work), event);
        break;
    case WORK_SPECS:
        /* Always remote. */
        break;
    }
}

static void
note_congestion(struct node *node, const struct event *event)
{
    struct client *client = clients_find(node, event->conn);
    if (client != NULL) {
        client->congested = event->kind == EVENT_CONGESTED;
    }
}

/* Stopping. */

static void
begin_draining(struct node *node, bool at_once)
{
    if (node->life != NODE_SERVING) {
        return;
    }
    uint64_t leave_ns =
        !at_once && member_has_servers(node->member) ? node->config.live.leave_time_ns : 0;
    LOG_INFO(node->log, "node.draining", LOG_U64("requests", node->stats.requests_open),
        LOG_MS("at_most_ms", leave_ns + NODE_DRAIN_NS));
    node->life = NODE_DRAINING;
    node->serve_until = instant_after(node->now.mono, leave_ns);
    node->life_until = instant_after(node->serve_until, NODE_DRAIN_NS);
    member_retire(node->member);
    member_announce_stop(node->member, 0);
}

static void
leave(struct node *node)
{
    request_fail_all(node, SPAN("this node is shutting down"));
    served_refuse_all(node);
    member_leave(node->member);
    node->life = NODE_LEAVING;
    node->life_until = instant_after(node->now.mono, NODE_LEAVE_NS);
}

/* Nobody is left whom a close could cut off from what was sent last. */
static bool
everybody_gone(const struct node *node)
{
    struct member_stats stats = member_stats(node->member);
    uint64_t count = 0;
    for (size_t state = 0; state < PEER_STATE_COUNT; state++) {
        count += stats.connections_by_state[state];
    }
    return member_gone(node->member) && count == 0;
}

static void
live_on(struct node *node)
{
    bool due = instant_reached(node->life_until, node->now.mono);
    bool idle = node->stats.requests_open == 0 && list_empty(&node->served);
    if (node->life == NODE_DRAINING &&
        (due || (idle && instant_reached(node->serve_until, node->now.mono) &&
                    member_peers_stopped(node->member)))) {
        leave(node);
        due = false;
    }
    if (node->life == NODE_LEAVING && (due || everybody_gone(node)) &&
        actions_add(&node->actions, ACTION_FINISHED) != NULL) {
        node->life = NODE_FINISHED;
        node->life_until = INSTANT_NEVER;
    }
}

static void
handle(struct node *node, const struct event *event)
{
    switch (event->kind) {
    case EVENT_START:
        for (uint32_t i = 0; i < node->service_count; i++) {
            services_offer_or_report(node, node->services[i]);
        }
        summary_cache_start(node);
        member_step(node->member, event);
        break;
    case EVENT_CONGESTED:
    case EVENT_DRAINED:
        note_congestion(node, event);
        member_step(node->member, event);
        break;
    case EVENT_TICK:
    case EVENT_ACCEPTED:
    case EVENT_OPENED:
    case EVENT_REFUSED:
    case EVENT_MESSAGE:
    case EVENT_CLOSED:
        member_step(node->member, event);
        services_offer_awaiting(node);
        break;
    case EVENT_RESULT:
        take_result(node, event);
        break;
    case EVENT_WORKER_SAID:
        worker_said(node, event->worker, event->bytes);
        member_flush(node->member);
        break;
    case EVENT_WORKER_ENDED:
        if (event->success) {
            worker_said_recycle(node, event->worker);
            break;
        }
        worker_said_end(node, event->worker, false);
        services_worker_down(node, event->worker, event->retry_after_ns);
        member_flush(node->member);
        break;
    case EVENT_STOP:
        begin_draining(node, event->for_good);
        break;
    }
}

const struct actions *
node_step(struct node *node, const struct event *event, struct now now)
{
    CHECK(event->port == PORT_CLUSTER);
    begin_step(node, now);
    handle(node, event);
    request_resume(node);
    /* Messages and results are many and timers few: what they make due comes with the next TICK. */
    if (event->kind != EVENT_MESSAGE && event->kind != EVENT_RESULT) {
        request_expire(node);
        request_doubt(node);
        served_expire(node);
        if (instant_reached(node->worker_up_at, now.mono)) {
            services_review_workers(node);
        }
        worker_said_drop_former_specs(node);
        backlog_expire(&node->topics.backlog, now.mono);
        watch_publish(node);
        struct instant export_at = summary_export_step(node);
        node->discovery.due = instant_earlier(export_at, summary_cache_expire(node));
    }
    if (!list_empty(&node->topics.held)) {
        held_step(node);
    }
    live_on(node);
    if (node->actions.lost > 0) {
        LOG_ERROR(node->log, "node.out_of_memory", LOG_U64("actions_lost", node->actions.lost),
            LOG_U64("memory_used", node->mem.used), LOG_U64("memory_max", node->mem.cap));
    }
    return &node->actions;
}

struct instant
node_deadline(const struct node *node, struct now now)
{
    struct instant at = node->reconfigured ? now.mono : member_deadline(node->member, now);
    at = instant_earlier(at, heap_deadline(&node->request_deadlines));
    at = instant_earlier(at, heap_deadline(&node->doubts));
    at = instant_earlier(at, heap_deadline(&node->served_deadlines));
    at = instant_earlier(at, request_held_until(node));
    at = instant_earlier(at, node->discovery.due);
    at = instant_earlier(at, node->topics.held_due);
    at = instant_earlier(at, node->worker_up_at);
    if (!instant_reached(node->serve_until, node->now.mono)) {
        at = instant_earlier(at, node->serve_until);
    }
    return instant_earlier(at, node->life_until);
}

/* Showing. */

static uint64_t
count_offers(const struct node *node)
{
    const struct catalog_node *self =
        catalog_find_node(member_catalog(node->member), node->config.member.url);
    const struct catalog_entry *entry = NULL;
    uint64_t count = 0;
    while (self != NULL && (entry = catalog_next_of_node(self, entry)) != NULL) {
        count++;
    }
    return count;
}

struct node_stats
node_stats(const struct node *node)
{
    struct node_stats stats = node->stats;
    const struct catalog *catalog = member_catalog(node->member);
    stats.member = member_stats(node->member);
    stats.functions_local = count_offers(node);
    stats.functions_known = catalog_count(catalog);
    stats.nodes_known = catalog_node_count(catalog);
    stats.topics.subscriptions_local = node->topics.local.count;
    stats.topics.subscriptions_remote = node->topics.remote.table.count;
    stats.topics.backlog_size = node->topics.backlog.size;
    stats.discovery.summaries_cached = node->discovery.summary_cache.by_key.count;
    stats.memory_used = node->mem.used;
    stats.memory_peak = node->mem.peak;
    return stats;
}

size_t
node_memory_used(const struct node *node)
{
    return node->mem.used;
}

struct member *
node_member(struct node *node)
{
    return node->member;
}

bool
node_ready(const struct node *node)
{
    return node->life == NODE_SERVING && member_ready(node->member);
}

const struct namespaces *
node_namespaces(const struct node *node)
{
    return &node->namespaces;
}
