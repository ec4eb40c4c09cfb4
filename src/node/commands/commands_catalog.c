/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands_catalog.c - what the catalog lists, as clients ask for it: catalog_query, dns_list, rpc_list,
 * rpc_describe, dns_describe.
 */
#include "core/json/json_write.h"
#include "core/wire/delta.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

/* catalog_query for functions and nodes. */
static struct command_result
query_functions_or_nodes(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    const struct command_request *request = filter->request;
    struct span type = request->entry_type;
    bool of_functions = type.size == 0 || span_is(type, "function") || span_is(type, "functions");
    if (!of_functions && !span_is(type, "node") && !span_is(type, "nodes")) {
        return commands_failed_with(call, "ValueError", "Unsupported catalog entry_type: ", type);
    }
    struct command_page page = commands_page_of(request);
    bool paged = of_functions ? commands_page_functions(filter, &page)
                              : commands_page_nodes(filter, SPAN_NONE, &page);
    if (!paged) {
        return commands_no_memory();
    }
    struct json_writer writer = commands_begin_answer(call);
    json_put_text(&writer, "entry_type", of_functions ? "functions" : "nodes");
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "items");
    for (size_t i = page.offset; i < page.sorted.count; i++) {
        if (of_functions) {
            const struct function_endpoint endpoint = catalog_endpoint(page.sorted.items[i]);
            function_endpoint_encode(&writer, &endpoint);
        } else {
            const struct catalog_node *node = page.sorted.items[i];
            node_descriptor_encode(&writer, &node->descriptor);
        }
    }
    json_end_array(&writer);
    return commands_end_page(&writer, call, &page);
}

/* Topics, queues, services and caches of the cluster, as catalog_query, dns_list and dns_describe list them. */

/* What is read of an item only if somebody asks for it. */
struct item_details {
    struct span scope;
    struct text_list tags;
    struct text_list capabilities;
    struct text_list patterns;
};

/* In the order of the reference. */
static int
compare_items(const void *a, const void *b)
{
    const struct catalog_item *x = &((const struct item *)a)->is;
    const struct catalog_item *y = &((const struct item *)b)->is;
    int order = span_compare(x->key.namespace, y->key.namespace);
    if (x->key.kind != ITEM_TOPIC) {
        order = order != 0 ? order : span_compare(x->key.name, y->key.name);
        order = order != 0 ? order : span_compare(x->key.protocol, y->key.protocol);
        order = order != 0 ? order : (x->key.port > y->key.port) - (x->key.port < y->key.port);
    }
    order = order != 0 ? order : span_compare(x->cluster_id, y->cluster_id);
    order = order != 0 ? order : span_compare(x->key.node_id, y->key.node_id);
    return order != 0 ? order : span_compare(x->key.name, y->key.name);
}

static bool
read_details(const struct command_call *call, struct span json, struct item_details *details)
{
    struct json_doc doc;
    struct message_fault fault;
    const struct message_reader reader = { &doc, call->arena, &fault };
    *details = (struct item_details){ .scope = SPAN("zone") };
    const struct field fields[] = {
        { FIELD_TEXT("scope", &details->scope) },
        { FIELD_TEXTS("tags", &details->tags, CLUSTER_LIST_COUNT_MAX), FIELD_AS_FITS },
        { FIELD_TEXTS("capabilities", &details->capabilities, CLUSTER_LIST_COUNT_MAX),
            FIELD_AS_FITS },
        { FIELD_TEXTS("patterns", &details->patterns, CLUSTER_LIST_COUNT_MAX), FIELD_AS_FITS },
    };
    return json_scan(json, NULL, 0, call->tape, &doc, NULL) == JSON_OK &&
           message_read(&reader, 0, "item", fields, COUNT_OF(fields)) == MESSAGE_OK;
}

/* Of a subscription: it matches the topic, is about the namespace, and nothing of it is hidden. */
static bool
wants_patterns(const struct command_filter *filter, const struct text_list *patterns)
{
    struct span topic = filter->request->topic;
    bool matches = topic.size == 0;
    bool is_inside = filter->request->namespace_filter.size == 0;
    for (uint32_t i = 0; i < patterns->count; i++) {
        struct span pattern = patterns->items[i];
        struct span fixed = pubsub_pattern_prefix(pattern);
        matches |= pubsub_topic_matches(pattern, topic, false);
        is_inside |= commands_in_namespace(filter->request->namespace_filter, pattern);
        if (fixed.size > 0 && !commands_shows(filter, fixed)) {
            return false;
        }
    }
    return matches && is_inside;
}

/* Of queues and services, which have names. */
static bool
wants_name(const struct command_filter *filter, const struct item_key *key)
{
    const struct command_request *request = filter->request;
    struct span namespace = request->namespace_filter;
    if (key->kind == ITEM_QUEUE) {
        return (request->queue_name.size == 0 || span_equal(request->queue_name, key->name)) &&
               commands_in_namespace(namespace, key->name) && commands_shows(filter, key->name);
    }
    return key->kind != ITEM_SERVICE ||
           ((namespace.size == 0 || span_equal(namespace, key->namespace)) &&
               (request->service_name.size == 0 || span_equal(request->service_name, key->name)) &&
               (request->service_protocol.size == 0 ||
                   span_equal(request->service_protocol, key->protocol)) &&
               (!request->has_service_port || request->service_port == key->port) &&
               commands_shows(filter, key->namespace));
}

static bool
wants_item(const struct command_filter *filter, const struct item *item)
{
    const struct item_key *key = &item->is.key;
    const struct command_request *request = filter->request;
    struct item_details details = { .scope = SPAN_NONE };
    bool is_topic = key->kind == ITEM_TOPIC;
    bool is_service = key->kind == ITEM_SERVICE;
    if (!wants_name(filter, key)) {
        return false;
    }
    bool asks_details = is_topic || filter->scope != COMMAND_SCOPE_ANY || request->tags.count > 0 ||
                        (is_service && request->capabilities.count > 0);
    if (asks_details && !read_details(filter->call, item->is.json, &details)) {
        return false;
    }
    return commands_fits_place(filter, item->is.cluster_id, key->node_id, details.scope) &&
           text_list_includes(&details.tags, &request->tags) &&
           (!is_service || text_list_includes(&details.capabilities, &request->capabilities)) &&
           (!is_topic || wants_patterns(filter, &details.patterns));
}

/* `entry_type` is NULL for those commands that have one type only. */
static struct command_result
list_items(const struct command_filter *filter, enum item_kind kind, const char *entry_type)
{
    const struct command_call *call = filter->call;
    const struct items *items = member_items(call->member);
    struct command_page page = commands_page_of(filter->request);
    if (!commands_begin_page(call, items_count(items, kind), compare_items, &page)) {
        return commands_no_memory();
    }
    const struct item *item = NULL;
    while ((item = items_next(items, kind, item)) != NULL) {
        if (wants_item(filter, item)) {
            order_page_offer(&page.sorted, item);
        }
    }
    order_page_end(&page.sorted);
    struct json_writer writer = commands_begin_answer(call);
    if (entry_type != NULL) {
        json_put_text(&writer, "entry_type", entry_type);
    }
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "items");
    for (size_t i = page.offset; i < page.sorted.count; i++) {
        json_write_raw(&writer, ((const struct item *)page.sorted.items[i])->is.json);
    }
    json_end_array(&writer);
    return commands_end_page(&writer, call, &page);
}

static const struct {
    const char *singular;
    enum item_kind kind;
} types[] = {
    { "topic", ITEM_TOPIC },
    { "queue", ITEM_QUEUE },
    { "service", ITEM_SERVICE },
    { "cache", ITEM_CACHE },
    { "cache_profile", ITEM_CACHE_PROFILE },
    { "cache-profile", ITEM_CACHE_PROFILE },
};

struct command_result
commands_catalog_query(struct command_filter *filter)
{
    struct span asked = filter->request->entry_type;
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        const char *plural = item_kind_key(types[i].kind);
        if (span_is(asked, types[i].singular) || span_is(asked, plural)) {
            return list_items(filter, types[i].kind, plural);
        }
    }
    return query_functions_or_nodes(filter);
}

static enum message_result
read_service(const struct message_reader *reader, uint32_t object, void *into)
{
    struct command_request *request = into;
    const struct field fields[] = {
        { FIELD_TEXT("name", &request->service_name) },
        { FIELD_TEXT("protocol", &request->service_protocol) },
        { FIELD_INTEGER("port", &request->service_port), FIELD_SEEN(&request->has_service_port) },
    };
    return message_read(reader, object, "request", fields, COUNT_OF(fields));
}

struct command_result
commands_dns_list(const struct command_call *call)
{
    struct command_request request;
    struct command_filter filter;
    struct command_result failure;
    if (!commands_read_request(call, &request, &failure) ||
        !commands_read(call, read_service, &request, &failure) ||
        !commands_make_filter(call, &request, &filter, &failure) ||
        !commands_may_ask(&filter, BUILT_IN_CATALOG_QUERY, &failure)) {
        return failure;
    }
    return list_items(&filter, ITEM_SERVICE, NULL);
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
    struct command_page page = commands_page_of(filter->request);
    if (!commands_page_functions(filter, &page)) {
        return commands_no_memory();
    }
    struct json_writer writer = commands_begin_answer(call);
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "items");
    for (size_t i = page.offset; i < page.sorted.count; i++) {
        const struct function_endpoint endpoint = catalog_endpoint(page.sorted.items[i]);
        function_description_encode(&writer, &endpoint, detail == DETAIL_FULL, call->arena);
    }
    json_end_array(&writer);
    if (detail != DETAIL_LIST) {
        json_put_raw(&writer, "errors", has_fetched(call) ? call->fetch->errors : SPAN("[]"));
    }
    return commands_end_page(&writer, call, &page);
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
    struct command_page page = commands_page_of(filter->request);
    *failure = commands_no_memory();
    if (!commands_read(filter->call, read_fetch, fetch, failure) ||
        !commands_page_functions(filter, &page)) {
        return false;
    }
    fetch->entries = page.sorted.items;
    for (size_t i = page.offset; i < page.sorted.count; i++) {
        const struct function_endpoint endpoint = catalog_endpoint(page.sorted.items[i]);
        if (lacks_spec(&endpoint)) {
            fetch->entries[fetch->count++] = page.sorted.items[i];
        }
    }
    return true;
}

/* What this node knows by gossip, in every mode but local; describe.h asks other nodes where that is not all. */
struct command_result
commands_rpc_describe(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    struct span mode = filter->request->mode;
    struct command_result failure;
    if (!has_fetched(call) && !commands_may_ask(filter, BUILT_IN_RPC_DESCRIBE, &failure)) {
        return failure;
    }
    if (span_is(mode, "local") || span_is(mode, "node")) {
        return commands_rpc_describe_local(filter);
    }
    bool known = mode.size == 0 || span_is(mode, "auto") || span_is(mode, "catalog") ||
                 span_is(mode, "scatter");
    if (!known) {
        return commands_failed_with(call, "ValueError", "Unsupported ",
            ARENA_JOIN(call->arena, dialect_label(BUILT_IN_RPC_DESCRIBE), SPAN(" mode: "), mode));
    }
    bool fetches = call->fetch != NULL && !has_fetched(call) && !span_is(mode, "catalog") &&
                   detail_of(filter->request) == DETAIL_FULL;
    if (fetches && !find_lacking(filter, &failure)) {
        return failure;
    }
    return list_functions(filter, detail_of(filter->request));
}
