/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands_catalog.c - what the catalog lists, as clients ask for it: catalog_query, rpc_list,
 * rpc_describe.
 */
#include "core/json/json_write.h"
#include "core/wire/delta.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

/* catalog_query for functions and nodes; the other types are commands_catalog_items(). */
struct command_result
commands_catalog_query(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    const struct command_request *request = filter->request;
    struct span type = request->entry_type;
    bool of_functions = span_is(type, "function") || span_is(type, "functions");
    if (!of_functions && !span_is(type, "node") && !span_is(type, "nodes")) {
        return commands_failed_with(call, "ValueError", "Unsupported catalog entry_type: ", type);
    }
    struct command_window window = commands_window(request);
    struct order_page page = { .count = 0 };
    bool paged = of_functions ? commands_page_functions(filter, &window, &page)
                              : commands_page_nodes(filter, SPAN_NONE, &window, &page);
    if (!paged) {
        return commands_no_memory();
    }
    struct json_writer writer = commands_begin_answer(call);
    json_put_text(&writer, "entry_type", of_functions ? "functions" : "nodes");
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "items");
    for (size_t i = window.offset; i < page.count; i++) {
        if (of_functions) {
            const struct function_endpoint endpoint = catalog_endpoint(page.items[i]);
            function_endpoint_encode(&writer, &endpoint);
        } else {
            const struct catalog_node *node = page.items[i];
            node_descriptor_encode(&writer, &node->descriptor);
        }
    }
    json_end_array(&writer);
    return commands_end_page(&writer, call, &window, &page);
}

/* rpc_list and rpc_describe */

enum detail {
    DETAIL_LIST = 0, /* rpc_list: no list of errors */
    DETAIL_SUMMARY,
    DETAIL_FULL, /* with the spec, where its node gossips it */
};

/* Its node has a spec, and has told the cluster the digest alone. */
static bool
lacks_spec(const struct function_endpoint *endpoint)
{
    return endpoint->rpc_spec.size == 0 && endpoint->spec_digest.size > 0;
}

static bool
has_fetched(const struct command_call *call)
{
    return call->fetch != NULL && call->fetch->errors.size > 0;
}

static struct command_result
list_functions(const struct command_filter *filter, enum detail detail)
{
    const struct command_call *call = filter->call;
    struct order_page page;
    struct command_window window = commands_window(filter->request);
    if (!commands_page_functions(filter, &window, &page)) {
        return commands_no_memory();
    }
    struct json_writer writer = commands_begin_answer(call);
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "items");
    for (size_t i = window.offset; i < page.count; i++) {
        const struct function_endpoint endpoint = catalog_endpoint(page.items[i]);
        function_description_encode(&writer, &endpoint, detail == DETAIL_FULL);
    }
    json_end_array(&writer);
    if (detail != DETAIL_LIST) {
        json_put_raw(&writer, "errors", has_fetched(call) ? call->fetch->errors : SPAN("[]"));
    }
    return commands_end_page(&writer, call, &window, &page);
}

struct command_result
commands_rpc_list(struct command_filter *filter)
{
    return list_functions(filter, DETAIL_LIST);
}

static enum detail
detail_of(const struct command_request *request)
{
    return span_is(request->detail_level, "summary") ? DETAIL_SUMMARY : DETAIL_FULL;
}

/* Own functions alone; asked for another node's or cluster's, there are none. */
struct command_result
commands_rpc_describe_local(struct command_filter *filter)
{
    filter->nothing |=
        (filter->cluster_id.size > 0 && !span_equal(filter->cluster_id, filter->own->cluster_id)) ||
        (filter->node_id.size > 0 && !span_equal(filter->node_id, filter->own->url));
    filter->node_id = filter->own->url;
    return list_functions(filter, detail_of(filter->request));
}

static enum message_result
read_fetch(const struct message_reader *reader, uint32_t object, void *into)
{
    struct command_fetch *fetch = into;
    const struct field fields[] = {
        { FIELD_INTEGER("max_nodes", &fetch->node_max) },
        { FIELD_TTL("timeout_seconds", &fetch->timeout_ns) },
    };
    return message_read(reader, object, "request", fields, COUNT_OF(fields));
}

/* Name the functions of the page whose specs have to be fetched. false: *failure says why not. */
static bool
find_lacking(const struct command_filter *filter, struct command_result *failure)
{
    struct command_fetch *fetch = filter->call->fetch;
    const struct command_window window = commands_window(filter->request);
    struct order_page page;
    *failure = commands_no_memory();
    if (!commands_read(filter->call, read_fetch, fetch, failure) ||
        !commands_page_functions(filter, &window, &page)) {
        return false;
    }
    fetch->entries = page.items;
    for (size_t i = window.offset; i < page.count; i++) {
        const struct function_endpoint endpoint = catalog_endpoint(page.items[i]);
        if (lacks_spec(&endpoint)) {
            fetch->entries[fetch->count++] = page.items[i];
        }
    }
    return true;
}

/* What this node knows by gossip, in every mode but local; describe.h asks other nodes where that is not all. */
struct command_result
commands_rpc_describe(const struct command_call *call)
{
    struct command_request request;
    struct command_filter filter;
    struct command_result failure;
    if (!commands_read_request(call, &request, &failure) ||
        !commands_make_filter(call, &request, &filter, &failure) ||
        (!has_fetched(call) && !commands_may_ask(&filter, "rpc_describe", &failure))) {
        return failure;
    }
    if (span_is(request.mode, "local") || span_is(request.mode, "node")) {
        return commands_rpc_describe_local(&filter);
    }
    bool known = request.mode.size == 0 || span_is(request.mode, "auto") ||
                 span_is(request.mode, "catalog") || span_is(request.mode, "scatter");
    if (!known) {
        return commands_failed_with(
            call, "ValueError", "Unsupported rpc_describe mode: ", request.mode);
    }
    bool fetches = call->fetch != NULL && !has_fetched(call) && !span_is(request.mode, "catalog") &&
                   detail_of(&request) == DETAIL_FULL;
    if (fetches && !find_lacking(&filter, &failure)) {
        return failure;
    }
    return list_functions(&filter, detail_of(&request));
}
