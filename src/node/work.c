/* SPDX-License-Identifier: Apache-2.0 */
/* work.c - tickets: each is used once, so that a late result can never be taken for another's. */
#include "node/node_state.h"

void
work_begin(struct node *node, struct work *work, enum work_kind kind)
{
    CHECK(work->ticket.number == 0);
    work->kind = kind;
    work->remote = false;
    tickets_add(&node->work, &work->ticket, node->next_ticket++);
}

void
work_executed(struct node *node, struct work *work, bool succeeded)
{
    admission_note_answer(&work->pass, succeeded, node->now.mono);
    work->executing = false;
    member_count_local_call(node->member, false);
}

/* Without memory the worker is not told, and its result is discarded. */
static void
cancel_execution(struct node *node, struct work *work)
{
    struct cancellation *cancellation = arena_take(&node->arena, sizeof(*cancellation));
    if (cancellation != NULL) {
        *cancellation =
            (struct cancellation){ node->actions.cancellations, work->worker, work->ticket.number };
        node->actions.cancellations = cancellation;
    }
    admission_abandon(
        member_admission(node->member), &work->pass, work->ticket.number, node->now.mono);
    work_executed(node, work, false);
}

void
work_end(struct node *node, struct work *work)
{
    if (work->ticket.number == 0) {
        return;
    }
    if (work->remote) {
        member_abandon(node->member, work->ticket.number);
    } else if (work->executing) {
        cancel_execution(node, work);
    }
    tickets_remove(&node->work, &work->ticket);
    work->ticket.number = 0;
}

struct work *
work_find(const struct node *node, uint64_t ticket)
{
    struct ticket *found = tickets_find(&node->work, ticket);
    return found == NULL ? NULL : CONTAINER_OF(found, struct work, ticket);
}

static uint64_t
queue_of(const struct node *node, const struct node_function *function)
{
    return hash_fold(&node->hash_key, function->worker, function->identity.name);
}

bool
work_is_admitted(struct node *node, const struct node_function *function, struct instant deadline)
{
    return admission_allows(
        member_admission(node->member), queue_of(node, function), deadline, node->now.mono);
}

bool
work_execute(struct node *node, struct work *work, const struct node_function *function,
    const struct work_call *call)
{
    struct execution *execution = arena_take_raw(&node->arena, sizeof(*execution));
    struct action *action = execution == NULL ? NULL : actions_add(&node->actions, ACTION_EXECUTE);
    if (action == NULL) {
        return false;
    }
    action->ticket = work->ticket.number;
    action->worker = function->worker;
    action->function = function->identity.name;
    action->args = call->arguments.args;
    action->kwargs = call->arguments.kwargs;
    action->traceparent = call->traceparent;
    action->execution = execution;
    action->timeout_ns = instant_between(node->now.mono, call->deadline);
    *execution = (struct execution){
        .version = function->identity.version_text,
        .resources = function->resources.items,
        .resource_count = function->resources.count,
        .federation = call->federation,
        .tracestate = call->tracestate,
        .deadline = wall_after(node->now.wall, instant_between(node->now.mono, call->deadline)),
        .is_idempotent = text_list_has(&function->tags, SPAN(FUNCTION_TAG_IDEMPOTENT)),
    };
    work->pass = admission_enter(
        member_admission(node->member), queue_of(node, function), call->deadline, node->now.mono);
    work->executing = true;
    work->worker = function->worker;
    member_count_local_call(node->member, true);
    node->stats.calls_local++;
    return true;
}
