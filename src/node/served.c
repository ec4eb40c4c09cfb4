/* SPDX-License-Identifier: Apache-2.0 */
/* served.c - calls of other nodes. */
#include "node/served.h"

#include "node/forward.h"
#include "node/request/route.h"
#include "node/services.h"

static void
forget(struct node *node, struct served *served)
{
    work_end(node, &served->work);
    heap_remove(&node->served_deadlines, &served->deadline);
    list_remove(&served->link);
    mem_give(&node->mem, served, sizeof(*served));
}

/* NULL: no memory, and the caller has been told. */
static struct served *
remember(struct node *node, const struct member_incoming *incoming, struct member_back *back)
{
    struct served *served = mem_take(&node->mem, sizeof(*served));
    if (served != NULL) {
        served->back = back;
        list_push(&node->served, &served->link);
        work_begin(node, &served->work, WORK_SERVED);
        if (heap_set(&node->served_deadlines, &served->deadline, heap_time(incoming->deadline))) {
            member_track(back, served->work.ticket.number);
            return served;
        }
        forget(node, served);
    }
    member_answer_error(node->member, back, SPAN("out of memory"), SPAN("MemoryError"));
    return NULL;
}

static void
execute(struct node *node, const struct node_function *function,
    const struct member_incoming *incoming, struct member_back *back)
{
    const struct work_call call = {
        .arguments = { incoming->request.args, incoming->request.kwargs },
        .traceparent = incoming->request.headers.traceparent,
        .tracestate = incoming->request.headers.tracestate,
        .federation = incoming->federation,
        .deadline = incoming->deadline,
    };
    struct span fault;
    if (!services_accept(node, function, &call.arguments, &fault)) {
        member_answer_error(node->member, back, fault, SPAN("TypeError"));
        return;
    }
    if (!work_is_admitted(node, function, call.deadline)) {
        member_answer(node->member, back, false, SPAN(MEMBER_ERROR_OVERLOADED));
        return;
    }
    struct served *served = remember(node, incoming, back);
    if (served != NULL && !work_execute(node, &served->work, function, &call)) {
        forget(node, served);
        member_answer_error(node->member, back, SPAN("out of memory"), SPAN("MemoryError"));
    }
}

static void
forward(struct node *node, const struct member_incoming *incoming, struct member_back *back)
{
    struct span error;
    struct served *served = remember(node, incoming, back);
    if (served == NULL) {
        return;
    }
    served->work.remote = forward_call(node, incoming, served->work.ticket.number, &error);
    if (!served->work.remote) {
        node->stats.calls_served++; /* answered here, with an error */
        forget(node, served);
        member_answer(node->member, back, false, error);
    }
}

void
served_begin(void *owner, const struct member_incoming *incoming, struct member_back *back)
{
    struct node *node = owner;
    const struct fabric_request *request = &incoming->request;
    const struct service *service = incoming->context;
    struct service built_in;
    if (service == NULL && incoming->query != NULL) {
        /* A node serves both spellings of its commands, and advertises at most one. */
        built_in = (struct service){ .command = commands_find(request->command) };
        bool fits = built_in.command != NULL && commands_fits(built_in.command, incoming->query);
        service = fits ? &built_in : NULL;
    }
    if (service == NULL && incoming->query != NULL && node->life == NODE_DRAINING) {
        service = route_find_retired(node, incoming->query);
    }
    if (service == NULL) {
        forward(node, incoming, back);
        return;
    }
    node->stats.calls_served +=
        !span_starts_with(request->request_id, SPAN(MEMBER_CHECK_ID_PREFIX));
    if (service->function != NULL) {
        execute(node, service->function, incoming, back);
        return;
    }
    struct command_result result = node_run_command(node, service->command, request->args,
        request->kwargs,
        member_source_cluster(node->member, incoming->from_url, request->headers.source_cluster));
    if (result.success) {
        member_answer(node->member, back, true, result.value);
    } else {
        member_answer_error(node->member, back, result.error, result.error_type);
    }
}

void
served_end(struct node *node, struct served *served, const struct event *event)
{
    struct member_back *back = served->back;
    forget(node, served);
    if (event->success) {
        member_answer(node->member, back, true, event->bytes);
    } else {
        member_answer_error(node->member, back, event->reason, event->error_type);
    }
}

void
served_answered(
    struct node *node, struct served *served, enum member_outcome outcome, struct span body)
{
    struct member_back *back = served->back;
    served->work.remote = false;
    forget(node, served);
    switch (outcome) {
    case MEMBER_ANSWERED:
    case MEMBER_FAILED:
        member_answer(node->member, back, outcome == MEMBER_ANSWERED, body);
        break;
    case MEMBER_TIMED_OUT:
        member_drop(node->member, back);
        break;
    case MEMBER_LOST:
        member_answer_error(
            node->member, back, SPAN("fabric_forward_failed"), SPAN("ConnectionLost"));
        break;
    }
}

void
served_cancel(struct node *node, struct served *served)
{
    member_drop(node->member, served->back);
    forget(node, served);
}

void
served_extend(struct node *node, struct served *served, struct instant deadline)
{
    if (member_extend(node->member, served->back, deadline)) {
        heap_move(&node->served_deadlines, &served->deadline, heap_time(deadline));
    }
}

void
served_expire(struct node *node)
{
    struct heap_node *due;
    while ((due = heap_due(&node->served_deadlines, node->now.mono)) != NULL) {
        struct served *served = CONTAINER_OF(due, struct served, deadline);
        LOG_WARN(node->log, "call.took_too_long", LOG_U64("ticket", served->work.ticket.number));
        served_cancel(node, served);
    }
}

void
served_refuse_all(struct node *node)
{
    LIST_EACH (struct served, served, &node->served, link) {
        struct member_back *back = served->back;
        bool bypassed = member_can_be_bypassed(node->member, served->work.ticket.number);
        if (bypassed) {
            member_cancel(node->member, served->work.ticket.number); /* the next node carries on */
        }
        forget(node, served);
        if (bypassed) {
            member_drop(node->member, back);
        } else {
            member_answer_error(
                node->member, back, SPAN("this node is shutting down"), SPAN("ShuttingDown"));
        }
    }
}

void
served_free_all(struct node *node)
{
    LIST_EACH (struct served, served, &node->served, link) {
        forget(node, served);
    }
}
