/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands.c - the table of built-in commands, and those that are short: echo, the watches, and the
 * shapes of what this node does not have.
 */
#include "node/commands/commands.h"

#include "base/reason.h"
#include "core/json/json_skip.h"
#include "core/json/json_write.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

struct command_entry {
    struct command_result (*run)(const struct command_call *call);
    /* Instead of `run`, for a command that takes the common request: it gets the filter that the request means. */
    struct command_result (*query)(struct command_filter *filter);
    bool is_limited;
    enum built_in counts_as; /* if so: the command whose rate limit the query uses */
};

/* One error text: some words, a key or a value, some words. */
#define ERROR_TEXT_MAX (4 * NAME_SIZE_MAX)

static struct command_result
refuse_keyword(const struct command_call *call, struct span key)
{
    const struct span parts[] = { SPAN("echo() got an unexpected keyword argument '"), key,
        SPAN("'") };
    size_t count = COUNT_OF(parts);
    while (span_total(parts, count) > ERROR_TEXT_MAX) {
        count--;
    }
    return (struct command_result){ .error_type = SPAN("TypeError"),
        .error = arena_join(call->arena, parts, count) };
}

/* Its one argument, given by place or by name. */
static struct command_result
run_echo(const struct command_call *call)
{
    /* Health checks call it all the time, with one argument by place. */
    struct span inner = span_part(call->args, 1, call->args.size - 2);
    const uint8_t *end = inner.data + inner.size;
    if (span_equal(call->kwargs, SPAN("{}")) && json_skip(inner.data, end) == end) {
        return (struct command_result){ .success = true, .value = inner };
    }
    struct json_doc doc;
    if (json_scan(call->args, NULL, 0, call->tape, &doc, NULL) != JSON_OK) {
        return commands_failed("ValueError", "the argument has too many values");
    }
    uint32_t placed = json_count_items(&doc, 0);
    struct span value = placed > 0 ? json_raw(&doc, 1) : SPAN_NONE;
    if (json_scan(call->kwargs, NULL, 0, call->tape, &doc, NULL) != JSON_OK) {
        return commands_failed("ValueError", "the argument has too many values");
    }
    JSON_EACH_MEMBER (&doc, 0, key, named) {
        if (!json_text_is(&doc, key, SPAN("arg"))) {
            return refuse_keyword(call, json_read_text(&doc, key, call->arena));
        }
        if (value.size > 0) {
            return commands_failed("TypeError", "echo() got multiple values for argument 'arg'");
        }
        value = json_raw(&doc, named);
    }
    if (placed > 1) {
        struct reason reason;
        reason_set(&reason, "echo() takes 1 positional argument but %u were given", placed);
        return commands_failed_with(call, "TypeError", reason.text, SPAN(""));
    }
    if (value.size == 0) {
        return commands_failed("TypeError", "echo() missing 1 required positional argument: 'arg'");
    }
    return (struct command_result){ .success = true, .value = value };
}

static struct command_result
run_echos(const struct command_call *call)
{
    struct json_doc doc;
    if (json_scan(call->kwargs, NULL, 0, call->tape, &doc, NULL) != JSON_OK || doc.count > 1) {
        return (struct command_result){ .error_type = SPAN("TypeError"),
            .error = ARENA_JOIN(call->arena, dialect_label(BUILT_IN_ECHOS),
                SPAN("() takes no keyword arguments")) };
    }
    return (struct command_result){ .success = true, .value = call->args };
}

/* The topic of a watch: what is published there reaches subscribers of this node. */
static struct command_result
watch(struct command_filter *filter, enum built_in command, struct span topic, bool with_scope)
{
    const struct command_call *call = filter->call;
    const struct command_request *request = filter->request;
    if (filter->hidden) {
        return commands_refused(DIALECT_ERROR_ACCESS_DENIED, SPAN("discovery_access_denied"),
            ARENA_JOIN(call->arena, dialect_label(command), SPAN(" denied for namespace "),
                request->namespace_filter));
    }
    struct span parts[5] = { topic };
    size_t count = 1;
    if (with_scope && request->scope.size > 0) {
        parts[count++] = SPAN(".");
        parts[count++] = request->scope;
    }
    if (request->namespace_filter.size > 0) {
        parts[count++] = SPAN(".");
        parts[count++] = request->namespace_filter;
    }
    struct span whole = arena_join(call->arena, parts, count);
    struct json_writer writer = commands_begin_answer(call);
    json_put_string(&writer, "topic", whole);
    commands_write_generated_at(&writer, call);
    json_put_nonempty(&writer, "scope", request->scope);
    json_put_nonempty(&writer, "namespace", request->namespace_filter);
    json_put_string(&writer, "cluster_id",
        request->cluster_id.size > 0 ? request->cluster_id : filter->own->cluster_id);
    return commands_end_answer(&writer, call);
}

static struct command_result
run_catalog_watch(struct command_filter *filter)
{
    return watch(filter, BUILT_IN_CATALOG_WATCH, SPAN(WATCH_TOPIC), false);
}

static struct command_result
run_summary_watch(struct command_filter *filter)
{
    return watch(filter, BUILT_IN_SUMMARY_WATCH, SPAN(SUMMARY_TOPIC), true);
}

/* {<before>,"generated_at":now,<behind>}: the shape of something that is not there. */
static struct command_result
write_shape(const struct command_call *call, const char *before, const char *behind)
{
    struct json_writer writer = commands_begin_answer(call);
    buf_add_text(call->out, before);
    commands_write_generated_at(&writer, call);
    buf_add_text(call->out, behind);
    return commands_end_answer(&writer, call);
}

static struct command_result
run_resolver_cache_stats(const struct command_call *call)
{
    return write_shape(call, "\"enabled\":false,",
        ",\"namespaces\":[],\"entry_counts\":{\"functions\":0,\"topics\":0,\"queues\":0,"
        "\"services\":0,\"caches\":0,\"cache_profiles\":0,\"nodes\":0}");
}

static struct command_result
run_resolver_resync(const struct command_call *call)
{
    return write_shape(
        call, "\"enabled\":false,", ",\"resynced\":false,\"error\":\"resolver_mode_disabled\"");
}

static const struct command_entry commands[BUILT_IN_COUNT] = {
    [BUILT_IN_CATALOG_QUERY] = { .query = commands_catalog_query,
        .is_limited = true,
        .counts_as = BUILT_IN_CATALOG_QUERY },
    [BUILT_IN_CATALOG_WATCH] = { .query = run_catalog_watch,
        .is_limited = true,
        .counts_as = BUILT_IN_CATALOG_WATCH },
    [BUILT_IN_CLUSTER_MAP] = { .run = commands_cluster_map },
    [BUILT_IN_CLUSTER_MAP_V2] = { .query = commands_cluster_map_v2,
        .is_limited = true,
        .counts_as = BUILT_IN_CLUSTER_MAP_V2 },
    [BUILT_IN_ACCESS_AUDIT] = { .run = commands_access_audit },
    [BUILT_IN_DNS_DESCRIBE] = { .run = commands_dns_list },
    [BUILT_IN_DNS_LIST] = { .run = commands_dns_list },
    [BUILT_IN_DNS_REGISTER] = { .run = commands_dns_register },
    [BUILT_IN_DNS_UNREGISTER] = { .run = commands_dns_unregister },
    [BUILT_IN_ECHO] = { .run = run_echo },
    [BUILT_IN_ECHOS] = { .run = run_echos },
    [BUILT_IN_LIST_PEERS] = { .query = commands_list_peers },
    [BUILT_IN_POLICY_APPLY] = { .run = commands_policy_apply },
    [BUILT_IN_POLICY_AUDIT] = { .run = commands_policy_audit },
    [BUILT_IN_POLICY_EXPORT] = { .run = commands_policy_export },
    [BUILT_IN_POLICY_VALIDATE] = { .run = commands_policy_validate },
    [BUILT_IN_NAMESPACE_STATUS] = { .query = commands_namespace_status,
        .is_limited = true,
        .counts_as = BUILT_IN_NAMESPACE_STATUS },
    [BUILT_IN_RESOLVER_STATS] = { .run = run_resolver_cache_stats },
    [BUILT_IN_RESOLVER_RESYNC] = { .run = run_resolver_resync },
    [BUILT_IN_RPC_DESCRIBE] = { .query = commands_rpc_describe },
    [BUILT_IN_RPC_DESCRIBE_LOCAL] = { .query = commands_rpc_describe_local,
        .is_limited = true,
        .counts_as = BUILT_IN_RPC_DESCRIBE_LOCAL },
    [BUILT_IN_RPC_LIST] = { .query = commands_rpc_list,
        .is_limited = true,
        .counts_as = BUILT_IN_CATALOG_QUERY },
    [BUILT_IN_RPC_REPORT] = { .query = commands_rpc_report,
        .is_limited = true,
        .counts_as = BUILT_IN_CATALOG_QUERY },
    [BUILT_IN_SUMMARY_QUERY] = { .query = commands_summary_query,
        .is_limited = true,
        .counts_as = BUILT_IN_SUMMARY_QUERY },
    [BUILT_IN_SUMMARY_WATCH] = { .query = run_summary_watch,
        .is_limited = true,
        .counts_as = BUILT_IN_SUMMARY_WATCH },
};

const struct command_entry *
commands_find(struct span name)
{
    const enum built_in command = dialect_find_command(name);
    return command == BUILT_IN_NONE ? NULL : &commands[command];
}

const struct command_entry *
commands_next(size_t *cursor)
{
    return *cursor < COUNT_OF(commands) ? &commands[(*cursor)++] : NULL;
}

struct function_identity
commands_identity(const struct command_entry *entry)
{
    struct span name = dialect_command(DIALECT_0_1, (enum built_in)(entry - commands));
    return (struct function_identity){
        .name = name,
        .function_id = name,
        .version_text = SPAN(COMMANDS_VERSION_TEXT),
        .version = { .major = 1 },
    };
}

bool
commands_fits(const struct command_entry *entry, const struct catalog_query *query)
{
    return query->resources.count == 0 &&
           (query->function_id.size == 0 || commands_find(query->function_id) == entry) &&
           version_satisfies(commands_identity(entry).version, &query->constraint);
}

bool
commands_fetches(const struct command_entry *entry)
{
    return entry->query == commands_rpc_describe;
}

struct command_result
commands_run(const struct command_entry *entry, const struct command_call *call)
{
    if (entry->run != NULL) {
        return entry->run(call);
    }
    struct command_request request;
    struct command_filter filter;
    struct command_result failure;
    if (!commands_read_request(call, &request, &failure) ||
        !commands_make_filter(call, &request, &filter, &failure) ||
        (entry->is_limited && !commands_may_ask(&filter, entry->counts_as, &failure))) {
        return failure;
    }
    return entry->query(&filter);
}
