/* SPDX-License-Identifier: Apache-2.0 */
/* request_command.c - one command of a request: its arguments made ready, run here or sent to who serves it, its end. */
#include "node/commands/describe.h"
#include "node/request/request_parts.h"
#include "node/request/route.h"
#include "node/services.h"

void
request_finish_command(struct node *node, struct command *command, struct span result)
{
    CHECK(command->state != COMMAND_DONE);
    command->request->running_count -= command->state == COMMAND_RUNNING;
    command->state = COMMAND_DONE;
    work_end(node, &command->work);
    heap_remove(&node->doubts, &command->doubt);
    command->value->result = result;
}

static void
log_breaker(struct node *node, struct span function, struct span node_id, bool opened)
{
    if (opened) {
        LOG_WARN(node->log, "breaker.opened", LOG_SPAN("function", function),
            LOG_SPAN("provider", node_id),
            LOG_U64("failures", member_breakers(node->member)->config.failures));
    } else {
        LOG_INFO(node->log, "breaker.closed", LOG_SPAN("function", function),
            LOG_SPAN("provider", node_id));
    }
}

void
request_note_provider(struct node *node, struct command *command, struct span node_id,
    enum provider_event event, struct span error_type)
{
    struct breakers *breakers = member_breakers(node->member);
    const struct breaker_key key =
        member_breaker_key(node->member, command->asked.function, node_id);
    bool changed = false;
    switch (event) {
    case PROVIDER_CALLED:
        command->provider_totals = breakers_note_call(breakers, key, node->now.mono);
        break;
    case PROVIDER_SUCCEEDED:
        changed = breakers_note_success(breakers, key, node->now.mono);
        break;
    case PROVIDER_RAISED:
        changed = breakers_note_error(breakers, key, error_type, node->now.mono);
        break;
    case PROVIDER_FAILED:
        changed = breakers_note_failure(breakers, key, node->now.mono);
        break;
    case PROVIDER_TIMED_OUT:
        changed = breakers_note_timeout(breakers, key, command->provider_totals, node->now.mono);
        break;
    }
    if (changed) {
        log_breaker(node, command->asked.function, node_id, event != PROVIDER_SUCCEEDED);
    }
}

static void
run_built_in(struct node *node, struct command *command, const struct command_entry *entry,
    const struct rpc_command *ready)
{
    struct command_result result;
    node->stats.calls_local++;
    if (!commands_fetches(entry)) {
        result = node_run_command(node, entry, ready->args, ready->kwargs, SPAN_NONE);
    } else if (describe_begin(node, command, entry, ready, &result)) {
        command->state = COMMAND_RUNNING;
        command->request->running_count++;
        return;
    }
    if (result.success) {
        request_finish_command(node, command, result.value);
    } else {
        const struct reply_failure failure = request_explain(node, &result);
        request_fail(node, command->request, &failure);
    }
}

static void
execute_admitted(struct node *node, struct command *command, const struct node_function *function,
    const struct rpc_command *ready)
{
    const struct work_call call = {
        .arguments = { ready->args, ready->kwargs },
        .traceparent = command->request->to.traceparent,
        .tracestate = command->request->to.tracestate,
        .deadline = command->request->expires_at,
    };
    struct span fault;
    if (!services_accept(node, function, &call.arguments, &fault)) {
        request_fail_with(
            node, command->request, request_describe_error(node, SPAN("TypeError"), fault));
        return;
    }
    request_note_provider(node, command, node->config.member.url, PROVIDER_CALLED, SPAN_NONE);
    work_begin(node, &command->work, WORK_COMMAND);
    if (!work_execute(node, &command->work, function, &call)) {
        request_fail_with(node, command->request, SPAN("out of memory"));
        return;
    }
    command->state = COMMAND_RUNNING;
    command->request->running_count++;
}

static void
refuse_overloaded(struct node *node, struct command *command)
{
    request_fail_with(
        node, command->request, SPAN(FABRIC_TYPE_OVERLOADED ": " MEMBER_TEXT_OVERLOADED));
}

static void
execute(struct node *node, struct command *command, const struct node_function *function,
    const struct rpc_command *ready)
{
    if (work_is_admitted(node, function, command->request->expires_at)) {
        execute_admitted(node, command, function, ready);
    } else {
        refuse_overloaded(node, command);
    }
}

static const char *
why_not_sent(enum member_call_result result)
{
    switch (result) {
    case MEMBER_CALL_OK:
        return "";
    case MEMBER_CALL_NOT_CONNECTED:
        return "is not connected to this node right now";
    case MEMBER_CALL_CONGESTED:
        return "does not read as fast as it is sent calls";
    case MEMBER_CALL_TOO_LARGE:
        return "takes no call as large as this one on its connection";
    case MEMBER_CALL_TOO_MANY:
        return "cannot be called: too many calls are under way here";
    case MEMBER_CALL_OVERLOADED:
        return "has more calls of it than it can answer in time; the call did not run";
    }
    return "";
}

/* MEMBER_CALL_OK, or nothing is under way. A call that is sent again keeps its ticket, which names it over there. */
static enum member_call_result
send_call(struct node *node, struct command *command, const struct function_key *to,
    const struct rpc_command *ready)
{
    bool again = command->work.ticket.number != 0;
    if (!again) {
        work_begin(node, &command->work, WORK_COMMAND);
    }
    if (!request_set_node(node, command, to->node_id)) {
        work_end(node, &command->work);
        return MEMBER_CALL_TOO_MANY;
    }
    /* The provider's entry has the spelling that it knows. A bridge that is asked without one takes both. */
    bool is_listed = to->identity.name.size > 0;
    struct member_call call = {
        .ticket = command->work.ticket.number,
        .function = is_listed ? to->identity.name : ready->function,
        .function_id = is_listed && ready->function_id.size > 0 ? to->identity.function_id
                                                                : ready->function_id,
        .version_constraint = ready->version_constraint,
        .resources = ready->resources,
        .target_node = to->node_id,
        .target_cluster = to->cluster_id,
        .args = ready->args,
        .kwargs = ready->kwargs,
        .deadline = command->request->expires_at,
        .traceparent = command->request->to.traceparent,
        .tracestate = command->request->to.tracestate,
        .target_federation =
            span_equal(ready->target_cluster, to->cluster_id) ? SPAN_NONE : ready->target_cluster,
        .again = again,
    };
    enum member_call_result result = member_call(node->member, &call);
    if (result != MEMBER_CALL_OK) {
        work_end(node, &command->work);
    }
    return result;
}

static void
note_sent(struct node *node, struct command *command, const struct function_key *to)
{
    struct request *request = command->request;
    command->work.remote = true;
    command->state = COMMAND_RUNNING;
    request->running_count++;
    request->cross_cluster_count += !span_equal(to->cluster_id, node->config.member.cluster_id);
    node->stats.calls_remote++;
    request_note_provider(node, command, to->node_id, PROVIDER_CALLED, SPAN_NONE);
}

/* false: no memory. */
static bool
watch(struct node *node, struct command *command, uint64_t silence_ns)
{
    uint64_t left_ns = silence_ns < NODE_SILENCE_NS ? NODE_SILENCE_NS - silence_ns : 0;
    return heap_set(
        &node->doubts, &command->doubt, heap_time(instant_after(node->now.mono, left_ns)));
}

/* Whether what was sent to this endpoint can be sent to another one. The silence of a node behind others tells nothing. */
static bool
make_repeatable(struct node *node, struct command *command, const struct function_endpoint *to)
{
    return text_list_has(&to->tags, SPAN(FUNCTION_TAG_IDEMPOTENT)) &&
           member_connected(node->member, command->node_id) &&
           request_keep_arguments(node, command) &&
           watch(node, command, member_silence_ns(node->member, command->node_id));
}

static void
fail_unsent(
    struct node *node, struct command *command, struct span node_id, enum member_call_result result)
{
    request_fail_with(node, command->request,
        ARENA_JOIN(&node->arena, SPAN("node "), node_id, SPAN(", which serves "),
            command->asked.function, SPAN(", "),
            command->awaits_restart && result == MEMBER_CALL_NOT_CONNECTED
                ? SPAN("announced a restart and has not returned")
                : span_from_text(why_not_sent(result))));
}

/* Until it can be sent, for NODE_CONNECT_NS in all. It was sent to nobody, so it need not be one that may run twice. */
static void
hold_for(struct node *node, struct command *command, struct span node_id)
{
    if (command->held_until.ns == 0) {
        command->held_until = instant_after(node->now.mono, NODE_CONNECT_NS);
        node->stats.calls_held++;
    }
    if (member_is_restarting(node->member, node_id)) {
        if (!command->awaits_restart && node->mem.used > node->mem.cap / 2) {
            fail_unsent(node, command, node_id, MEMBER_CALL_TOO_MANY);
            return;
        }
        command->awaits_restart = true;
        if (instant_reached(command->held_until, node->now.mono)) {
            command->held_until = instant_after(node->now.mono, NODE_CONNECT_NS);
        }
    }
    if (instant_reached(command->held_until, node->now.mono)) {
        fail_unsent(node, command, node_id, MEMBER_CALL_NOT_CONNECTED);
        return;
    }
    if (!request_set_node(node, command, node_id) || !request_keep_arguments(node, command)) {
        request_fail_with(node, command->request, SPAN("out of memory"));
        return;
    }
    command->state = COMMAND_HELD;
    command->request->running_count++;
    list_push(&node->held, &command->held);
}

static void
hold(struct node *node, struct command *command, const struct catalog_entry *entry)
{
    hold_for(node, command, catalog_endpoint(entry).key.node_id);
}

/* Try the node, and one other that serves the same when the call could not be sent. */
static void
call_node(struct node *node, struct command *command, const struct catalog_entry *entry,
    const struct rpc_command *ready)
{
    struct function_endpoint to = catalog_endpoint(entry);
    command->asks_bridges = false;
    enum member_call_result result = send_call(node, command, &to.key, ready);
    if (result != MEMBER_CALL_OK && result != MEMBER_CALL_TOO_MANY) {
        struct route other = route_find(node, &command->asked, to.key.node_id);
        if (other.kind == ROUTE_FUNCTION) {
            execute(node, command, other.function, ready);
            return;
        }
        if (other.kind == ROUTE_EXPECTED) {
            hold(node, command, other.entry);
            return;
        }
        if (other.kind == ROUTE_NODE) {
            to = catalog_endpoint(other.entry);
            result = send_call(node, command, &to.key, ready);
        }
    }
    if (result != MEMBER_CALL_OK) {
        fail_unsent(node, command, to.key.node_id, result);
        return;
    }
    note_sent(node, command, &to.key);
    command->repeatable = make_repeatable(node, command, &to);
    const struct catalog *catalog = member_catalog(node->member);
    const struct span name = to.key.identity.name;
    const struct list *providers = catalog_named(catalog, name);
    bool has_others = providers->next != providers->prev ||
                      catalog_named_otherwise(catalog, catalog_namespace(catalog), name) != NULL;
    command->reroutable = (has_others || route_is_foreign(node, ready)) &&
                          command->reroute_count < REROUTES_MAX &&
                          request_keep_arguments(node, command);
}

static struct span
why_not_substituted(enum plan_result result)
{
    switch (result) {
    case PLAN_OK:
    case PLAN_EMPTY:
    case PLAN_CYCLE:
        break;
    case PLAN_TOO_LARGE:
        return SPAN("the arguments with their references replaced are too large or too deep");
    case PLAN_BAD_VALUE:
        return SPAN("a result that the arguments refer to is not JSON");
    case PLAN_NO_MEMORY:
        return SPAN("out of memory");
    }
    return SPAN_NONE;
}

/* The command with its references replaced. */
static enum plan_result
make_ready(struct node *node, const struct command *command, struct rpc_command *ready)
{
    const struct request *request = command->request;
    struct message_scratch scratch = node_scratch(node);
    enum plan_result result = PLAN_OK;
    *ready = command->asked;
    if (command->args_refer) {
        result =
            plan_substitute(request->values, request->count, ready->args, &scratch, &ready->args);
    }
    if (result == PLAN_OK && command->kwargs_refer) {
        result = plan_substitute(
            request->values, request->count, ready->kwargs, &scratch, &ready->kwargs);
    }
    return result;
}

static void
refuse_not_found(struct node *node, const struct command *command)
{
    struct reply_failure failure = {
        .error = route_explain_none(node, &command->asked),
        .message = SPAN("Command not found"),
        .details = ARENA_JOIN(&node->arena, SPAN("Command not found: "), command->asked.function),
    };
    request_fail(node, command->request, &failure);
}

/* No bridge is left to ask. When one that is expected has come, all are asked again. */
static void
await_bridge(struct node *node, struct command *command)
{
    struct span expected = member_next_bridge(node->member, SPAN_NONE, MEMBER_BRIDGES_EXPECTED);
    command->asks_bridges = false;
    if (expected.size > 0) {
        hold_for(node, command, expected);
    } else if (command->held_until.ns > 0) {
        fail_unsent(node, command, command->node_id, MEMBER_CALL_NOT_CONNECTED);
    } else {
        refuse_not_found(node, command);
    }
}

/*
 * A bridge may reach the target federation without an offer that says so: a local function hides the import, or another
 * federation has the same function. The bridges are asked in turn while they answer "not found", or that the call did not run.
 * `silent` is the offer of a silent bridge, which comes last; or NULL.
 */
static void
ask_bridge(struct node *node, struct command *command, const struct rpc_command *ready,
    const struct catalog_entry *silent)
{
    struct span after = command->asks_bridges ? command->node_id : SPAN_NONE;
    struct function_key to = {
        .cluster_id = node->config.member.cluster_id,
        .node_id = member_next_bridge(node->member, after, MEMBER_BRIDGES_ANSWERING),
    };
    if (to.node_id.size == 0 && silent != NULL &&
        member_next_bridge(node->member, SPAN_NONE, MEMBER_BRIDGES_EXPECTED).size == 0) {
        call_node(node, command, silent, ready);
        return;
    }
    if (to.node_id.size == 0 && after.size == 0) {
        to.node_id = member_next_bridge(node->member, after, MEMBER_BRIDGES_CONNECTED);
    }
    if (to.node_id.size == 0) {
        await_bridge(node, command);
        return;
    }
    command->asks_bridges = true;
    enum member_call_result result = request_keep_arguments(node, command)
                                         ? send_call(node, command, &to, ready)
                                         : MEMBER_CALL_TOO_MANY;
    if (result == MEMBER_CALL_OK) {
        note_sent(node, command, &to);
    } else {
        fail_unsent(node, command, to.node_id, result);
    }
}

static void
refuse_constraint(struct node *node, const struct command *command)
{
    struct reason why;
    version_constraint_explain(command->asked.version_constraint, &why);
    request_fail_with(node, command->request,
        request_describe_error(node, SPAN("ValueError"), span_from_text(why.text)));
}

/* A call that the local worker is too busy for goes to another provider, if there is one. */
static void
execute_or_pass_on(struct node *node, struct command *command, const struct node_function *function,
    const struct rpc_command *ready)
{
    if (work_is_admitted(node, function, command->request->expires_at)) {
        execute_admitted(node, command, function, ready);
        return;
    }
    const struct route other = route_find(node, &command->asked, node->config.member.url);
    if (other.kind == ROUTE_NODE) {
        call_node(node, command, other.entry, ready);
    } else {
        refuse_overloaded(node, command);
    }
}

static void
run(struct node *node, struct command *command, const struct route *route)
{
    struct rpc_command ready;
    enum plan_result result = make_ready(node, command, &ready);
    if (result != PLAN_OK) {
        request_fail_with(node, command->request, why_not_substituted(result));
    } else if (route->kind == ROUTE_COMMAND) {
        run_built_in(node, command, route->command, &ready);
    } else if (route->kind == ROUTE_FUNCTION) {
        execute_or_pass_on(node, command, route->function, &ready);
    } else if (route->kind == ROUTE_NONE) {
        ask_bridge(node, command, &ready, route->entry);
    } else {
        call_node(node, command, route->entry, &ready);
    }
}

void
request_start_command(struct node *node, struct command *command)
{
    /* The others have refused it, so it waits for the node that restarts. */
    if (command->awaits_restart && command->reroute_count > 0 &&
        member_is_restarting(node->member, command->node_id)) {
        hold_for(node, command, command->node_id);
        return;
    }
    struct route route = command->asks_bridges
                             ? route_find_other(node, &command->asked, SPAN_NONE, command->refusers)
                             : route_find(node, &command->asked, SPAN_NONE);
    switch (route.kind) {
    case ROUTE_COMMAND:
    case ROUTE_FUNCTION:
    case ROUTE_NODE:
        run(node, command, &route);
        break;
    case ROUTE_EXPECTED:
        hold(node, command, route.entry);
        break;
    case ROUTE_UNREACHABLE:
        fail_unsent(
            node, command, catalog_endpoint(route.entry).key.node_id, MEMBER_CALL_NOT_CONNECTED);
        break;
    case ROUTE_NONE:
        if (route_is_foreign(node, &command->asked)) {
            run(node, command, &route);
        } else if (command->awaits_restart &&
                   member_is_restarting(node->member, command->node_id)) {
            /* A stopping bridge leaves its offers to a sibling that has just returned, whose own may arrive later. */
            hold_for(node, command, command->node_id);
        } else if (command->held_until.ns > 0) {
            /* It was there when the client asked: a node that was lost and does not answer takes its functions along. */
            fail_unsent(node, command, command->node_id, MEMBER_CALL_NOT_CONNECTED);
        } else {
            refuse_not_found(node, command);
        }
        break;
    case ROUTE_BAD_VERSION:
        refuse_constraint(node, command);
        break;
    }
}

/* It runs nowhere now. */
static void
take_back(struct node *node, struct command *command)
{
    if (command->work.remote) {
        member_cancel(node->member, command->work.ticket.number);
        command->work.remote = false;
    }
    heap_remove(&node->doubts, &command->doubt);
    command->repeatable = false;
    command->reroutable = false;
    command->state = COMMAND_WAITING;
    command->request->running_count--;
}

bool
request_reroute_command(struct node *node, struct command *command, bool may_ask_bridges)
{
    struct route other =
        route_find_other(node, &command->asked, command->node_id, command->refusers);
    if (command->state != COMMAND_RUNNING ||
        (other.kind != ROUTE_NODE && other.kind != ROUTE_FUNCTION && other.kind != ROUTE_EXPECTED &&
            (other.kind != ROUTE_NONE || !may_ask_bridges))) {
        return false;
    }
    const struct catalog_node *refuser =
        catalog_find_node(member_catalog(node->member), command->node_id);
    if (refuser != NULL && command->refuser_count < REROUTES_MAX &&
        !member_connecting(node->member, command->node_id)) {
        command->refusers[command->refuser_count++] = refuser->number;
    }
    take_back(node, command);
    work_end(node, &command->work);
    command->reroute_count++;
    node->stats.calls_repeated++;
    if (other.kind == ROUTE_EXPECTED) {
        hold(node, command, other.entry);
    } else {
        run(node, command, &other);
    }
    return true;
}

/* It runs nowhere. false: it could not be given to the other one. */
static bool
start_again(struct node *node, struct command *command, const struct route *other,
    const struct rpc_command *ready)
{
    if (other->kind == ROUTE_FUNCTION) {
        work_end(node, &command->work);
        execute(node, command, other->function, ready);
        return true;
    }
    const struct function_key to = catalog_endpoint(other->entry).key;
    if (send_call(node, command, &to, ready) != MEMBER_CALL_OK) {
        return false;
    }
    note_sent(node, command, &to);
    return true;
}

bool
request_repeat_command(struct node *node, struct command *command)
{
    struct rpc_command ready;
    if (!command->repeatable || make_ready(node, command, &ready) != PLAN_OK) {
        return false;
    }
    struct route other = route_find_again(node, &command->asked, command->node_id);
    if (other.kind == ROUTE_NONE) {
        return false;
    }
    LOG_DEBUG(node->log, "call.repeated", LOG_SPAN("function", ready.function),
        LOG_SPAN("failed_node", command->node_id), LOG_U64("ticket", command->work.ticket.number));
    take_back(node, command);
    bool begun = start_again(node, command, &other, &ready);
    node->stats.calls_repeated += begun;
    return begun;
}

static void
doubt(struct node *node, struct command *command)
{
    uint64_t silence_ns = member_silence_ns(node->member, command->node_id);
    if (silence_ns >= NODE_SILENCE_NS) {
        if (request_repeat_command(node, command)) {
            return;
        }
        /* There is no other one, so it is as good to wait on; there may be one later. */
        silence_ns = 0;
    }
    if (command->state != COMMAND_RUNNING) {
        request_fail_with(node, command->request,
            ARENA_JOIN(&node->arena, SPAN("a node fell silent while it ran "),
                command->asked.function, SPAN(", and the call could not be sent to another one")));
        return;
    }
    bool moved = watch(node, command, silence_ns);
    CHECK(moved);
}

void
request_doubt(struct node *node)
{
    struct heap_node *due;
    while ((due = heap_due(&node->doubts, node->now.mono)) != NULL) {
        doubt(node, CONTAINER_OF(due, struct command, doubt));
    }
}
