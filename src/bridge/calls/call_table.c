/* SPDX-License-Identifier: Apache-2.0 */
/* call_table.c - see call_table.h. */
#include "bridge/calls/call_table.h"

#include "base/share.h"

/* Longer names of functions are rare. */
#define FUNCTION_SIZE_USUAL ((size_t)64)
/* About the size of a member_back with its texts. */
#define BACK_SIZE_USUAL ((size_t)320)
/* So many consecutive call ids of a link have neighbouring slots, which share a cache line. */
#define ID_RUN UINT64_C(8)

static struct call *
call_of(const struct ticket *ticket)
{
    return ticket == NULL ? NULL : CONTAINER_OF(ticket, struct call, ticket);
}

void
call_table_init(struct call_table *table, struct mem *mem, struct hash_key hash_key)
{
    *table = (struct call_table){ .mem = mem, .hash_key = hash_key };
    pool_init(&table->pool, mem, sizeof(struct call) + FUNCTION_SIZE_USUAL);
    tickets_init(&table->by_ticket, mem);
    tickets_init(&table->by_id, mem);
    heap_init(&table->timers, mem);
    heap_init(&table->caller_timers, mem);
    list_init(&table->held);
    list_init(&table->spent);
    deliveries_init(&table->deliveries, mem);
}

void
call_table_destroy(struct call_table *table)
{
    for (struct ticket *next = tickets_next(&table->by_ticket, NULL); next != NULL;) {
        struct call *call = call_of(next);
        next = tickets_next(&table->by_ticket, next);
        call_table_remove(table, call);
    }
    call_table_free_spent(table);
    deliveries_destroy(&table->deliveries);
    heap_destroy(&table->timers);
    heap_destroy(&table->caller_timers);
    pool_destroy(&table->pool);
}

struct call *
call_table_add(
    struct call_table *table, enum call_origin origin, struct span function, struct instant now)
{
    struct call *call = pool_take(&table->pool, sizeof(*call) + function.size);
    if (call == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(call + 1, function.size);
    memset(call, 0, sizeof(*call));
    call_init(call, origin, now);
    call->function = pack_text(&packer, function);
    tickets_add(&table->by_ticket, &call->ticket, ++table->last_ticket);
    return call;
}

void
call_table_renumber(struct call_table *table, struct call *call)
{
    tickets_remove(&table->by_ticket, &call->ticket);
    tickets_add(&table->by_ticket, &call->ticket, ++table->last_ticket);
    if (call->repeat != NULL) {
        call->repeat->ticket = call->ticket.number;
    }
    if (call->origin == CALL_FROM_CLUSTER && call_caller(call) == &call->first) {
        member_track(call->first.back, call->ticket.number);
    }
}

static void
unindex(struct call_table *table, struct ticket *by_id)
{
    if (by_id != NULL && by_id->number != 0) {
        tickets_remove(&table->by_id, by_id);
        by_id->number = 0;
    }
}

static bool
charge(struct call_table *table, uint32_t *account, uint32_t session)
{
    uint32_t link = session == SESSION_NONE ? CALL_ACCOUNT_UNKNOWN : session_id_link(session);
    const struct share_pool slots = { CALLS_IN_FLIGHT_MAX, table->charged, table->link_count };
    if (*account == CALL_ACCOUNT_NONE && share_allows(slots, table->accounts[link].calls, 1)) {
        *account = link;
        table->accounts[link].calls++;
        table->charged++;
    }
    return *account != CALL_ACCOUNT_NONE;
}

static void
discharge(struct call_table *table, uint32_t account)
{
    if (account != CALL_ACCOUNT_NONE) {
        table->accounts[account].calls--;
        table->charged--;
    }
}

struct caller *
call_table_add_caller(
    struct call_table *table, struct call *call, uint32_t session, struct instant now)
{
    struct caller *caller = mem_take(table->mem, sizeof(*caller));
    if (caller == NULL) {
        return NULL;
    }
    *caller = (struct caller){ .call = call, .account = CALL_ACCOUNT_NONE, .started_at = now };
    if (!charge(table, &caller->account, session)) {
        mem_give(table->mem, caller, sizeof(*caller));
        return NULL;
    }
    list_push(&call->callers, &caller->in_call);
    return caller;
}

static void
release_caller(struct call_table *table, struct caller *caller)
{
    unindex(table, &caller->by_id);
    if (caller->timer.place != 0) {
        heap_remove(&table->caller_timers, &caller->timer);
    }
    identity_release(caller->exported_as);
    call_limit_release(caller->limit);
    if (caller->overrun != NULL) {
        call_limit_end_overrun(caller->overrun);
    }
    if (caller != &caller->call->first) {
        discharge(table, caller->account);
        mem_give(table->mem, caller, sizeof(*caller));
    }
}

void
call_table_remove_caller(struct call_table *table, struct caller *caller)
{
    CHECK(!call_has_one_caller(caller->call));
    list_remove(&caller->in_call);
    release_caller(table, caller);
}

void
call_table_remove(struct call_table *table, struct call *call)
{
    if (call->copy != NULL) {
        table->accounts[call->account].copied -= call->copy->size;
        list_push(&table->spent, &call->copy->in_spent);
    }
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        release_caller(table, caller);
    }
    discharge(table, call->account);
    list_remove(&call->queue);
    list_remove(&call->gathered);
    heap_remove(&table->timers, &call->timer);
    tickets_remove(&table->by_ticket, &call->ticket);
    identity_release(call->out.served_as);
    call_limit_release(call->out.limit);
    pool_give(&table->pool, call, sizeof(*call) + call->function.size);
}

bool
call_table_join(struct call_table *table, struct call *call, struct call *running)
{
    struct caller *caller =
        call_table_add_caller(table, running, running->out.session, call->first.started_at);
    if (caller == NULL) {
        return false;
    }
    caller->deadline = call->first.deadline;
    if (!call_table_set_caller_timer(table, caller)) {
        call_table_remove_caller(table, caller);
        return false;
    }
    caller->back = call->first.back;
    caller->sampled = call->first.sampled;
    memcpy(caller->trace_id, call->first.trace_id, TRACE_ID_SIZE);
    tickets_add(&table->by_id, &caller->by_id, call->ticket.number);
    call_table_remove(table, call);
    return true;
}

bool
call_table_charge(struct call_table *table, struct call *call, uint32_t session)
{
    return charge(table, &call->account, session);
}

bool
call_table_copy(struct call_table *table, struct call *call)
{
    if (call->copy != NULL) {
        return true;
    }
    struct call_request request = *call->request;
    struct link_call *message = &request.message;
    struct span *texts[] = { &message->id, &message->trace, &message->tracestate, &message->target,
        &message->classes, &message->wished_trail, &message->args, &message->kwargs,
        &request.function_id, &request.version_constraint, &request.request_id, &request.reply_to };
    struct text_list *lists[] = { &message->path, &message->via, &message->avoid, &message->wish,
        &request.resources };
    size_t size = sizeof(struct call_copy);
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        size += text_list_size(lists[i]);
    }
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        size += texts[i]->size;
    }
    struct call_account *account = &table->accounts[call->account];
    const struct share_pool memory = { table->mem->cap, table->mem->used, table->link_count };
    struct call_copy *copy =
        share_allows(memory, account->copied, size) ? mem_take(table->mem, size) : NULL;
    if (copy == NULL) {
        return false;
    }
    struct packer packer = pack_into(copy + 1, size - sizeof(*copy));
    struct span *items[COUNT_OF(lists)];
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        items[i] = pack_spans(&packer, lists[i]->count);
    }
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        *lists[i] = text_list_pack(&packer, items[i], lists[i]);
    }
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        *texts[i] = pack_text(&packer, *texts[i]);
    }
    pack_done(&packer);
    request.offer = NULL;
    request.exported = NULL;
    copy->request = request;
    copy->size = size;
    account->copied += size;
    call->copy = copy;
    call->request = &copy->request;
    return true;
}

void
call_table_free_spent(struct call_table *table)
{
    LIST_EACH (struct call_copy, copy, &table->spent, in_spent) {
        list_remove(&copy->in_spent);
        if (copy->deferred != NULL) {
            mem_give(table->mem, copy->deferred, copy->deferred->size);
        }
        mem_give(table->mem, copy, copy->size);
    }
}

struct call *
call_table_find(const struct call_table *table, uint64_t ticket)
{
    (void)tickets_prefetch(&table->by_ticket, ticket + 2, sizeof(struct call));
    const struct call *next = call_of(tickets_prefetch(&table->by_ticket, ticket + 1, 0));
    if (next != NULL && next->origin == CALL_FROM_CLUSTER) {
        prefetch(next->first.back, BACK_SIZE_USUAL);
    }
    return call_of(tickets_find(&table->by_ticket, ticket));
}

struct caller *
call_table_find_tracked(const struct call_table *table, uint64_t ticket)
{
    struct call *call = call_table_find(table, ticket);
    return call != NULL ? &call->first
                        : CONTAINER_OF(tickets_find(&table->by_id, ticket), struct caller, by_id);
}

static uint64_t
inbound_number(const struct call_table *table, uint32_t session, uint64_t call_id)
{
    const struct hash_key *key = &table->hash_key;
    uint64_t hash = hash_number(key, (call_id / ID_RUN) ^ hash_number(key, session));
    return (hash * ID_RUN + call_id % ID_RUN) | UINT64_C(1) << 63;
}

void
call_table_address(
    struct call_table *table, struct caller *caller, uint32_t session, uint64_t call_id)
{
    uint64_t number = inbound_number(table, session, call_id);
    unindex(table, tickets_find(&table->by_id, number)); /* a later session uses ids again */
    caller->session = session;
    caller->call_id = call_id;
    tickets_add(&table->by_id, &caller->by_id, number);
}

struct caller *
call_table_find_inbound(const struct call_table *table, uint32_t session, uint64_t call_id)
{
    const struct ticket *found =
        tickets_find(&table->by_id, inbound_number(table, session, call_id));
    struct caller *caller = found == NULL ? NULL : CONTAINER_OF(found, struct caller, by_id);
    bool fits = caller != NULL && caller->session == session && caller->call_id == call_id;
    return fits && !caller->is_gone ? caller : NULL;
}

bool
call_table_set_timer(struct call_table *table, struct call *call, struct instant at)
{
    return heap_set(&table->timers, &call->timer, heap_time(at));
}

struct call *
call_table_due(const struct call_table *table, struct instant now)
{
    struct heap_node *first = heap_due(&table->timers, now);
    return first != NULL ? CONTAINER_OF(first, struct call, timer) : NULL;
}

bool
call_table_set_caller_timer(struct call_table *table, struct caller *caller)
{
    return heap_set(&table->caller_timers, &caller->timer, heap_time(caller->deadline));
}

struct caller *
call_table_due_caller(const struct call_table *table, struct instant now)
{
    struct heap_node *first = heap_due(&table->caller_timers, now);
    return first != NULL ? CONTAINER_OF(first, struct caller, timer) : NULL;
}

static bool
has_caller_in(const struct call *call, uint32_t session)
{
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        if (caller->session == session) {
            return true;
        }
    }
    return false;
}

void
call_table_gather(struct call_table *table, uint32_t session, struct list *gathered)
{
    list_init(gathered);
    for (struct ticket *at = NULL; (at = tickets_next(&table->by_ticket, at)) != NULL;) {
        struct call *call = call_of(at);
        if ((call->origin == CALL_FROM_LINK && has_caller_in(call, session)) ||
            (call->state == CALL_AT_LINK && call->out.session == session)) {
            list_push(gathered, &call->gathered);
        }
    }
}
