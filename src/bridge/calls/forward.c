/* SPDX-License-Identifier: Apache-2.0 */
/* forward.c - the pending tables. */
#include "bridge/calls/forward.h"

#include "base/share.h"
#include "core/limits.h"

/* Longer names of functions are rare. */
#define COMMAND_SIZE_USUAL ((size_t)64)

static struct near_call *
near_of(const struct ticket *ticket)
{
    return ticket == NULL ? NULL : CONTAINER_OF(ticket, struct near_call, in_table);
}

static struct far_call *
far_of(const struct ticket *ticket)
{
    return ticket == NULL ? NULL : CONTAINER_OF(ticket, struct far_call, in_table);
}

void
forward_init(struct forward *forward, struct mem *mem)
{
    *forward = (struct forward){ .mem = mem, .next_call_id = 1, .next_ticket = 1 };
    pool_init(&forward->near_pool, mem, sizeof(struct near_call) + COMMAND_SIZE_USUAL);
    pool_init(&forward->far_pool, mem, sizeof(struct far_call));
    tickets_init(&forward->near, mem);
    tickets_init(&forward->far, mem);
    tickets_init(&forward->far_ids, mem);
    heap_init(&forward->deadlines, mem);
    heap_init(&forward->held_until, mem);
    list_init(&forward->held);
    list_init(&forward->spent);
}

void
forward_destroy(struct forward *forward)
{
    for (struct ticket *next = tickets_next(&forward->near, NULL); next != NULL;) {
        struct near_call *call = near_of(next);
        next = tickets_next(&forward->near, next);
        forward_end_near(forward, call);
    }
    for (struct ticket *next = tickets_next(&forward->far, NULL); next != NULL;) {
        struct far_call *call = far_of(next);
        next = tickets_next(&forward->far, next);
        forward_end_far(forward, call);
    }
    forward_free_spent(forward);
    heap_destroy(&forward->deadlines);
    heap_destroy(&forward->held_until);
    pool_destroy(&forward->near_pool);
    pool_destroy(&forward->far_pool);
}

size_t
forward_count(const struct forward *forward)
{
    return forward->near.count + forward->far.count + forward->charged;
}

static bool
has_slot(const struct forward *forward, uint32_t link)
{
    const struct share_pool slots = { CALLS_IN_FLIGHT_MAX, forward_count(forward),
        forward->link_count };
    return share_allows(slots, forward->accounts[link].calls, 1);
}

static void *
take_copy(struct forward *forward, uint32_t link, size_t size)
{
    const struct share_pool memory = { forward->mem->cap, forward->mem->used, forward->link_count };
    return share_allows(memory, forward->accounts[link].copied, size) ? mem_take(forward->mem, size)
                                                                      : NULL;
}

void *
forward_charge(struct forward *forward, uint32_t link, size_t size)
{
    void *bytes = has_slot(forward, link) ? take_copy(forward, link, size) : NULL;
    if (bytes != NULL) {
        forward->charged++;
        forward->accounts[link].calls++;
        forward->accounts[link].copied += size;
    }
    return bytes;
}

void
forward_refund(struct forward *forward, uint32_t link, size_t size)
{
    forward->charged--;
    forward->accounts[link].calls--;
    forward->accounts[link].copied -= size;
}

struct near_call *
forward_add_near(struct forward *forward, uint32_t link, struct member_back *back,
    struct span command, struct instant deadline, struct instant now)
{
    size_t size = sizeof(struct near_call) + command.size;
    bool room = has_slot(forward, link);
    struct near_call *call = room ? pool_take(&forward->near_pool, size) : NULL;
    if (call == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(call + 1, command.size);
    *call = (struct near_call){
        .call_id = forward->next_call_id,
        .link = link,
        .account = link,
        .back = back,
        .started_at = now,
        .command = pack_text(&packer, command),
        .size = size,
    };
    list_init(&call->gathered);
    int64_t at = deadline.ns > INT64_MAX ? INT64_MAX : (int64_t)deadline.ns;
    if (!heap_set(&forward->deadlines, &call->deadline, at)) {
        pool_give(&forward->near_pool, call, size);
        return NULL;
    }
    forward->accounts[link].calls++;
    tickets_add(&forward->near, &call->in_table, forward->next_call_id++);
    return call;
}

static size_t
message_size(const struct link_call *message)
{
    return text_list_size(&message->path) + message->id.size + message->trace.size +
           message->tracestate.size + message->args.size + message->kwargs.size;
}

/* Must be the packer's first use. */
static struct link_call
message_pack(struct packer *packer, const struct link_call *from)
{
    struct link_call message = *from;
    struct span *path = pack_spans(packer, from->path.count);
    message.path = text_list_pack(packer, path, &from->path);
    message.id = pack_text(packer, from->id);
    message.trace = pack_text(packer, from->trace);
    message.tracestate = pack_text(packer, from->tracestate);
    message.args = pack_text(packer, from->args);
    message.kwargs = pack_text(packer, from->kwargs);
    return message;
}

bool
forward_keep_near(struct forward *forward, struct near_call *call, const struct near_again *again)
{
    size_t size = sizeof(*again) + message_size(&again->message) + again->offer_name.size +
                  again->federation.size + again->origin.size;
    struct near_again *kept = take_copy(forward, call->account, size);
    if (kept == NULL) {
        return false;
    }
    *kept = *again;
    kept->size = size;
    struct packer packer = pack_into(kept + 1, size - sizeof(*kept));
    kept->message = message_pack(&packer, &again->message);
    kept->offer_name = pack_text(&packer, again->offer_name);
    kept->federation = pack_text(&packer, again->federation);
    kept->origin = pack_text(&packer, again->origin);
    pack_done(&packer);
    call->again = kept;
    forward->accounts[call->account].copied += size;
    return true;
}

struct near_call *
forward_find_near(const struct forward *forward, uint64_t call_id)
{
    return near_of(tickets_find(&forward->near, call_id));
}

struct instant
forward_near_deadline(const struct near_call *call)
{
    return (struct instant){ .ns = (uint64_t)call->deadline.at };
}

struct near_call *
forward_due_near(const struct forward *forward, struct instant now)
{
    struct heap_node *first = heap_first(&forward->deadlines);
    bool due = first != NULL && (uint64_t)first->at <= now.ns;
    return due ? CONTAINER_OF(first, struct near_call, deadline) : NULL;
}

struct instant
forward_deadline(const struct forward *forward)
{
    const struct heap_node *first = heap_first(&forward->deadlines);
    return first == NULL ? INSTANT_NEVER : (struct instant){ .ns = (uint64_t)first->at };
}

void
forward_end_near(struct forward *forward, struct near_call *call)
{
    list_remove(&call->gathered);
    heap_remove(&forward->deadlines, &call->deadline);
    forward->accounts[call->account].calls--;
    tickets_remove(&forward->near, &call->in_table);
    call_limit_release(call->limit);
    if (call->again != NULL) {
        forward->accounts[call->account].copied -= call->again->size;
        mem_give(forward->mem, call->again, call->again->size);
    }
    pool_give(&forward->near_pool, call, call->size);
}

static uint64_t
asked_number(const struct forward *forward, uint32_t link, uint64_t call_id)
{
    return hash_number(&forward->hash_key, call_id ^ hash_number(&forward->hash_key, link)) |
           UINT64_C(1) << 63;
}

struct far_call *
forward_find_asked(const struct forward *forward, uint32_t link, uint64_t call_id)
{
    const struct ticket *found =
        tickets_find(&forward->far_ids, asked_number(forward, link, call_id));
    struct far_call *call = found == NULL ? NULL : CONTAINER_OF(found, struct far_call, by_id);
    return call != NULL && call->link == link && call->call_id == call_id && !call->orphaned ? call
                                                                                             : NULL;
}

static void
unindex(struct forward *forward, struct ticket *by_id)
{
    if (by_id != NULL && by_id->number != 0) {
        tickets_remove(&forward->far_ids, by_id);
        by_id->number = 0;
    }
}

void
forward_readdress_far(
    struct forward *forward, struct far_call *call, uint32_t link, uint64_t call_id)
{
    uint64_t number = asked_number(forward, link, call_id);
    unindex(forward, &call->by_id);
    unindex(forward, tickets_find(&forward->far_ids, number)); /* a later session uses ids again */
    call->link = link;
    call->call_id = call_id;
    tickets_add(&forward->far_ids, &call->by_id, number);
}

struct far_call *
forward_add_far(struct forward *forward, uint32_t link, uint64_t call_id, struct instant now)
{
    bool room = has_slot(forward, link);
    struct far_call *call = room ? pool_take(&forward->far_pool, sizeof(*call)) : NULL;
    if (call == NULL) {
        return NULL;
    }
    *call = (struct far_call){
        .ticket = forward->next_ticket,

        .account = link,
        .started_at = now,
    };
    list_init(&call->gathered);
    forward->accounts[link].calls++;
    forward_readdress_far(forward, call, link, call_id);
    tickets_add(&forward->far, &call->in_table, forward->next_ticket++);
    return call;
}

struct far_call *
forward_find_far(const struct forward *forward, uint64_t ticket)
{
    return far_of(tickets_find(&forward->far, ticket));
}

static struct far_held *
copy_far(struct forward *forward, struct far_call *call, const struct link_call *message)
{
    size_t size = sizeof(struct far_held) + message_size(message);
    struct far_held *held = take_copy(forward, call->account, size);
    if (held == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(held + 1, size - sizeof(*held));
    held->message = message_pack(&packer, message);
    pack_done(&packer);
    held->size = size;
    held->call = call;
    list_init(&held->in_order);
    forward->accounts[call->account].copied += size;
    return held;
}

/* The copy lives until forward_free_spent(). `held` may be NULL. */
static void
spend(struct forward *forward, struct far_held *held)
{
    if (held != NULL) {
        forward->accounts[held->call->account].copied -= held->size;
        heap_remove(&forward->held_until, &held->until);
        list_remove(&held->in_order);
        list_push(&forward->spent, &held->in_order);
    }
}

void
forward_copy_far(struct forward *forward, struct far_call *call, const struct link_call *message)
{
    call->copy = copy_far(forward, call, message);
}

void
forward_end_far(struct forward *forward, struct far_call *call)
{
    forward_let_go_far(forward, call);
    spend(forward, call->copy);
    list_remove(&call->gathered);
    identity_release(call->exported_as);
    identity_release(call->served_as);
    forward->accounts[call->account].calls--;
    unindex(forward, &call->by_id);
    tickets_remove(&forward->far, &call->in_table);
    call_limit_release(call->limit);
    pool_give(&forward->far_pool, call, sizeof(*call));
}

bool
forward_hold_far(struct forward *forward, struct far_call *call, const struct link_call *message,
    struct instant until)
{
    struct far_held *held = copy_far(forward, call, message);
    int64_t at = until.ns > INT64_MAX ? INT64_MAX : (int64_t)until.ns;
    if (held == NULL) {
        return false;
    }
    if (!heap_set(&forward->held_until, &held->until, at)) {
        forward->accounts[call->account].copied -= held->size;
        mem_give(forward->mem, held, held->size);
        return false;
    }
    call->held = held;
    list_push(&forward->held, &held->in_order);
    return true;
}

void
forward_let_go_far(struct forward *forward, struct far_call *call)
{
    spend(forward, call->held);
    call->held = NULL;
}

struct far_call *
forward_due_held(const struct forward *forward, struct instant now)
{
    struct heap_node *first = heap_first(&forward->held_until);
    bool due = first != NULL && (uint64_t)first->at <= now.ns;
    return due ? CONTAINER_OF(first, struct far_held, until)->call : NULL;
}

struct instant
forward_held_deadline(const struct forward *forward)
{
    const struct heap_node *first = heap_first(&forward->held_until);
    return first == NULL ? INSTANT_NEVER : (struct instant){ .ns = (uint64_t)first->at };
}

void
forward_free_spent(struct forward *forward)
{
    while (!list_empty(&forward->spent)) {
        struct far_held *held = CONTAINER_OF(forward->spent.next, struct far_held, in_order);
        list_remove(&held->in_order);
        mem_give(forward->mem, held, held->size);
    }
}

void
forward_gather(struct forward *forward, uint32_t link, struct list *near, struct list *far)
{
    for (struct ticket *at = NULL; (at = tickets_next(&forward->near, at)) != NULL;) {
        if (near_of(at)->link == link) {
            list_push(near, &near_of(at)->gathered);
        }
    }
    for (struct ticket *at = NULL; (at = tickets_next(&forward->far, at)) != NULL;) {
        if (far_of(at)->link == link) {
            list_push(far, &far_of(at)->gathered);
        }
    }
}
