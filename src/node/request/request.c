/* SPDX-License-Identifier: Apache-2.0 */
/* request.c - one client request's life: from level to level, until it is answered or fails. */
#include "node/request/request.h"

#include "core/json/json_put.h"
#include "core/limits.h"
#include "node/request/request_parts.h"
#include "node/request/route.h"

/* Endings. */

static void
time_out(struct node *node, struct request *request)
{
    struct buf text;
    buf_init(&text, &node->mem, NAME_SIZE_MAX);
    buf_add_text(&text, "RPC execution timed out after ");
    struct json_writer writer = json_write_into(&text);
    json_write_seconds(&writer, (int64_t)instant_between(request->started_at, request->expires_at));
    buf_add_text(&text, " seconds");
    struct reply_failure failure = {
        .error = DIALECT_ERROR_TIMED_OUT,
        .message = buf_span(&text),
        .details = SPAN("The RPC workflow took too long to complete"),
    };
    request_fail(node, request, &failure);
    buf_destroy(&text);
}

static void
answer(struct node *node, struct request *request)
{
    struct reply_extras extras;
    uint32_t count = 0;
    struct reply_item *items = arena_take(&node->arena, request->count * sizeof(*items));
    for (uint32_t i = 0; items != NULL && i < request->count; i++) {
        const struct command *command = &request->commands[i];
        if (command->level == request->level_count - 1) {
            items[count++] = (struct reply_item){
                .name = command->asked.name,
                .result = command->value->result,
            };
        }
    }
    bool sent = items != NULL && reply_make_extras(node, request, &extras) &&
                reply_results(node, request->conn, &request->to, items, count, &extras);
    if (sent) {
        node->stats.requests_failed += request->has_remote_error;
        request_end(node, request);
    } else {
        request_fail_with(node, request, SPAN("the results are larger than an answer may be"));
    }
}

/* Levels. */

static void
begin_level(struct node *node, struct request *request)
{
    request->level_begun = true;
    request->level_started_at = node->now.mono;
    for (uint32_t i = 0; i < request->count && !request->has_ended; i++) {
        if (request->commands[i].level == request->level) {
            request_start_command(node, &request->commands[i]);
        }
    }
}

static void
end_level(struct node *node, struct request *request)
{
    request->levels[request->level] = (struct request_level){
        .took_ns = instant_between(request->level_started_at, node->now.mono),
        .ended_at = node->now.wall,
    };
    request->level++;
    request->level_begun = false;
}

/* Go on as far as it goes without waiting. */
static void
advance(struct node *node, struct request *request)
{
    while (!request->has_ended && request->running_count == 0) {
        if (request->level_begun) {
            end_level(node, request);
        }
        if (request->level == request->level_count) {
            answer(node, request);
        } else {
            begin_level(node, request);
        }
    }
    if (!request->has_ended && !request_keep_results(node, request)) {
        request_fail_with(node, request, SPAN("out of memory"));
    }
}

/* Asking. */

static void
refuse_with(struct node *node, struct conn_id conn, const struct rpc_request *asked,
    struct reply_failure failure)
{
    const struct answer_to to = rpc_answer_to(asked);
    reply_error(node, conn, &to, &failure);
}

static void
refuse(struct node *node, struct conn_id conn, const struct rpc_request *asked, struct span details)
{
    refuse_with(node, conn, asked, reply_failed(details));
}

/* "CycleError: ('nodes are in a cycle', ['a', 'b', 'a'])", the last line of the reference's. */
static struct span
describe_cycle(struct node *node, const struct rpc_request *asked, const struct plan *plan)
{
    const uint32_t names_max = 16;
    buf_reset(&node->out);
    buf_add_text(&node->out, "CycleError: ('nodes are in a cycle', [");
    for (uint32_t i = 0; i < plan->cycle_count && i < names_max; i++) {
        buf_add_text(&node->out, i == 0 ? "'" : ", '");
        buf_add(&node->out, asked->commands[plan->cycle[i]].name);
        buf_add_text(&node->out, "'");
    }
    buf_add_text(&node->out, plan->cycle_count > names_max ? ", ...])" : "])");
    return node_composed(node);
}

static struct span
why_no_plan(struct node *node, const struct rpc_request *asked, const struct plan *plan,
    enum plan_result result)
{
    switch (result) {
    case PLAN_OK:
    case PLAN_BAD_VALUE:
        break;
    case PLAN_EMPTY:
        return SPAN("the request has no commands");
    case PLAN_CYCLE:
        return describe_cycle(node, asked, plan);
    case PLAN_TOO_LARGE:
        return SPAN("the arguments have too many values");
    case PLAN_NO_MEMORY:
        return SPAN("out of memory");
    }
    return SPAN_NONE;
}

/* One built-in command and nothing around it: answered without a request in memory. */
static bool
answer_at_once(struct node *node, struct conn_id conn, const struct rpc_request *asked)
{
    const struct rpc_command *command = &asked->commands[0];
    if (asked->command_count != 1 || asked->return_intermediate_results ||
        asked->include_execution_summary || commands_find(command->function) == NULL) {
        return false;
    }
    struct route route = route_find(node, command, SPAN_NONE);
    if (route.kind != ROUTE_COMMAND || commands_fetches(route.command)) {
        return false;
    }
    struct command_result result =
        node_run_command(node, route.command, command->args, command->kwargs, SPAN_NONE);
    node->stats.calls_local++;
    struct reply_item item = { .name = command->name, .result = result.value };
    struct reply_extras extras = { .intermediate_results = SPAN_NONE };
    const struct answer_to to = rpc_answer_to(asked);
    if (!result.success) {
        refuse_with(node, conn, asked, request_explain(node, &result));
    } else if (!reply_results(node, conn, &to, &item, 1, &extras)) {
        refuse(node, conn, asked, SPAN("the result is larger than an answer may be"));
    }
    return true;
}

/* It waits for something: now its client, the deadline and the caps know of it. */
static void
keep_open(struct node *node, struct request *request)
{
    struct client *client = clients_ensure(node, request->conn);
    bool kept = client != NULL && heap_set(&node->request_deadlines, &request->deadline,
                                      heap_time(request->expires_at));
    if (!kept) {
        request_fail_with(node, request, SPAN("out of memory"));
        if (client != NULL) {
            clients_forget_if_idle(node, client);
        }
        return;
    }
    request->client = client;
    list_push(&client->requests, &request->of_client);
    client->request_count++;
    node->stats.requests_open++;
}

static bool
too_many(const struct node *node, struct conn_id conn)
{
    const struct client *client = clients_find(node, conn);
    return node->stats.requests_open >= NODE_REQUESTS_MAX ||
           (client != NULL && client->request_count >= NODE_REQUESTS_PER_CLIENT_MAX);
}

void
request_ask(void *owner, struct conn_id conn, const struct rpc_request *asked)
{
    struct node *node = owner;
    struct plan plan;
    struct message_scratch scratch = node_scratch(node);
    node->stats.requests++;
    if (node->life != NODE_SERVING && instant_reached(node->serve_until, node->now.mono)) {
        struct reply_failure failure = {
            .error = DIALECT_ERROR_UNAVAILABLE,
            .message = SPAN("this node is shutting down"),
            .details = SPAN("ask another node of the cluster"),
        };
        refuse_with(node, conn, asked, failure);
        return;
    }
    enum plan_result result = plan_make(asked->commands, asked->command_count, &scratch, &plan);
    if (result != PLAN_OK) {
        refuse(node, conn, asked, why_no_plan(node, asked, &plan, result));
        return;
    }
    if (answer_at_once(node, conn, asked)) {
        return;
    }
    if (too_many(node, conn)) {
        struct reply_failure failure = {
            .error = DIALECT_ERROR_UNAVAILABLE,
            .message = SPAN("too many open requests"),
            .details = SPAN("wait for answers before asking more, or ask another node"),
        };
        refuse_with(node, conn, asked, failure);
        return;
    }
    struct request *request = request_create(node, conn, asked, &plan);
    if (request == NULL) {
        refuse(node, conn, asked, SPAN("out of memory"));
        return;
    }
    advance(node, request);
    if (!request->has_ended) {
        keep_open(node, request);
    }
}

/* What comes back. */

void
request_executed(struct node *node, struct command *command, const struct event *event)
{
    struct request *request = command->request;
    request_note_provider(node, command, node->config.member.url,
        event->success ? PROVIDER_SUCCEEDED : PROVIDER_RAISED, event->error_type);
    if (event->success) {
        request_finish_command(node, command, event->bytes);
        advance(node, request);
        return;
    }
    request_fail_with(
        node, request, request_describe_error(node, event->error_type, event->reason));
}

/* The error object of the far node; one is made up for a node that sent none. */
static struct span
error_value(struct node *node, const struct command *command, struct span body)
{
    if (body.size > 0) {
        return member_complete_error(node->member, body, command->asked.function);
    }
    struct json_writer writer = json_write_anew(&node->out);
    json_begin_object(&writer);
    json_put_text(&writer, "error", "fabric_rpc_failed");
    json_put_string(&writer, "command", command->asked.function);
    json_end_object(&writer);
    struct span value = node_composed(node);
    return value.data == NULL ? SPAN(FABRIC_ERROR_UNKNOWN) : value;
}

/* Nobody executed it, or nobody knows: another bridge may have a way. */
static bool
bridge_has_no_way(struct node *node, struct span error)
{
    int64_t code = fabric_error_code(error, &node->tape);
    return code == FABRIC_CODE_LINK_DOWN || code == FABRIC_CODE_DRAINING;
}

static void
resume(struct node *node, struct command *command)
{
    struct request *request = command->request;
    list_remove(&command->held);
    command->state = COMMAND_WAITING;
    request->running_count--;
    request_start_command(node, command);
    advance(node, request);
}

static bool
has_other_bridge(const struct node *node, const struct command *command)
{
    return member_next_bridge(node->member, command->node_id, MEMBER_BRIDGES_ANSWERING).size > 0 ||
           member_next_bridge(node->member, SPAN_NONE, MEMBER_BRIDGES_EXPECTED).size > 0;
}

/* A bridge has lost the route that it showed for a target_cluster. Another bridge may have one that it does not show. */
static bool
may_have_hidden_import(struct node *node, const struct command *command, struct span error)
{
    struct span first = member_next_bridge(node->member, SPAN_NONE, MEMBER_BRIDGES_ANSWERING);
    return route_is_foreign(node, &command->asked) &&
           ((first.size > 0 && !span_equal(first, command->node_id)) ||
               has_other_bridge(node, command)) &&
           (fabric_error_code(error, &node->tape) == FABRIC_CODE_NOT_FOUND ||
               bridge_has_no_way(node, error));
}

/* If the last bridge does not know a function that an earlier one could not reach, *error becomes that outage. */
static bool
asks_next_bridge(struct node *node, struct command *command, struct span *error, bool not_run)
{
    bool not_found = fabric_error_code(*error, &node->tape) == FABRIC_CODE_NOT_FOUND;
    if ((not_run || not_found) && has_other_bridge(node, command)) {
        command->met_outage =
            command->met_outage || (!not_found && bridge_has_no_way(node, *error));
        return true;
    }
    if (not_found && command->met_outage) {
        *error =
            SPAN("{\"error\":\"the link to the federation that serves it is down\","
                 "\"error_type\":\"link_down\",\"code\":2002,\"details\":{\"executed\":false}}");
    }
    return not_found && !command->met_outage;
}

void
request_answered(
    struct node *node, struct command *command, enum member_outcome outcome, struct span body)
{
    struct request *request = command->request;
    struct span broke;
    /* The member has taken it off its books: there is nothing left to cancel. */
    command->work.remote = false;
    bool not_run = outcome == MEMBER_FAILED && member_error_did_not_run(node->member, body);
    if (!not_run && command->node_id.size > 0) {
        request_note_provider(node, command, command->node_id,
            outcome == MEMBER_ANSWERED    ? PROVIDER_SUCCEEDED
            : outcome == MEMBER_FAILED    ? PROVIDER_RAISED
            : outcome == MEMBER_TIMED_OUT ? PROVIDER_TIMED_OUT
                                          : PROVIDER_FAILED,
            outcome == MEMBER_FAILED ? fabric_error_type(body, &node->tape) : SPAN_NONE);
    }
    switch (outcome) {
    case MEMBER_ANSWERED:
        request_finish_command(node, command, body);
        advance(node, request);
        break;
    case MEMBER_FAILED:
        if (command->asks_bridges && asks_next_bridge(node, command, &body, not_run)) {
            work_end(node, &command->work);
            resume(node, command);
            break;
        }
        if (command->reroutable && not_run &&
            request_reroute_command(node, command, may_have_hidden_import(node, command, body))) {
            advance(node, request);
            break;
        }
        if (command->repeatable && bridge_has_no_way(node, body) &&
            request_repeat_command(node, command)) {
            break;
        }
        request->has_remote_error = true;
        request_finish_command(node, command, error_value(node, command, body));
        advance(node, request);
        break;
    case MEMBER_TIMED_OUT:
        time_out(node, request);
        break;
    case MEMBER_LOST:
        /* What another node gets has another node. */
        broke = ARENA_JOIN(&node->arena, SPAN("the connection to node "), command->node_id,
            SPAN(" broke while it ran "), command->asked.function);
        if (!request_repeat_command(node, command)) {
            request_fail_with(node, request, broke);
        }
        break;
    }
}

void
request_extend(struct node *node, struct request *request, struct instant deadline)
{
    if (deadline.ns > request->expires_at.ns) {
        request->expires_at = deadline;
        heap_move(&node->request_deadlines, &request->deadline, heap_time(deadline));
    }
}

void
request_expire(struct node *node)
{
    struct heap_node *due;
    while ((due = heap_due(&node->request_deadlines, node->now.mono)) != NULL) {
        time_out(node, CONTAINER_OF(due, struct request, deadline));
    }
}

void
request_resume(struct node *node)
{
    /* What is held again comes behind it, in the same order; a request that ends takes its other commands along. */
    struct list end;
    list_push(&node->held, &end);
    while (node->held.next != &end) {
        struct command *command = CONTAINER_OF(node->held.next, struct command, held);
        if (!node->look_again && !instant_reached(command->held_until, node->now.mono)) {
            break;
        }
        resume(node, command);
    }
    list_remove(&end);
    node->look_again = false;
}

struct instant
request_held_until(const struct node *node)
{
    return list_empty(&node->held)
               ? INSTANT_NEVER
               : CONTAINER_OF(node->held.next, const struct command, held)->held_until;
}

void
request_client_gone(struct node *node, struct client *client)
{
    /* The last request_end may free the client. */
    for (uint32_t left = client->request_count; left > 0; left--) {
        request_end(node, LIST_FIRST(struct request, &client->requests, of_client));
    }
}

void
request_fail_all(struct node *node, struct span details)
{
    LIST_EACH (struct request, request, &node->requests, link) {
        request_fail_with(node, request, details);
    }
}

void
request_free_all(struct node *node)
{
    LIST_EACH (struct request, request, &node->requests, link) {
        request_end(node, request);
    }
    request_free_ended(node);
}
