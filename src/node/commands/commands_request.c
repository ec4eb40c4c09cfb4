/* SPDX-License-Identifier: Apache-2.0 */
/* commands_request.c - reading what a built-in command is asked, and which entries that means. */
#include "node/commands/commands_request.h"

#include <string.h>

#include "base/ascii.h"
#include "core/json/json_write.h"
#include "core/wire/message_fields.h"

struct command_result
commands_failed(const char *error_type, const char *error)
{
    return (struct command_result){ .error_type = span_from_text(error_type),
        .error = span_from_text(error) };
}

struct command_result
commands_no_memory(void)
{
    return commands_failed("MemoryError", "out of memory");
}

struct command_result
commands_failed_with(
    const struct command_call *call, const char *error_type, const char *text, struct span what)
{
    return (struct command_result){ .error_type = span_from_text(error_type),
        .error = ARENA_JOIN(call->arena, span_from_text(text), what) };
}

struct command_result
commands_written(const struct command_call *call)
{
    struct span text =
        call->out->overflowed ? SPAN_NONE : arena_copy(call->arena, buf_span(call->out));
    if (text.data == NULL) {
        return commands_failed(
            "ValueError", "the result is larger than an answer may be; ask for less");
    }
    return (struct command_result){ .success = true, .value = text };
}

struct json_writer
commands_begin_answer(const struct command_call *call)
{
    struct json_writer writer = json_write_anew(call->out);
    json_begin_object(&writer);
    return writer;
}

struct command_result
commands_end_answer(struct json_writer *writer, const struct command_call *call)
{
    json_end_object(writer);
    return commands_written(call);
}

void
commands_write_generated_at(struct json_writer *writer, const struct command_call *call)
{
    json_put_seconds(writer, "generated_at", call->now.wall.ns);
}

/* Reading. */

static enum message_result
read_fields(const struct message_reader *reader, uint32_t object, void *into)
{
    struct command_request *request = into;
    const struct field texts[] = {
        { FIELD_TEXT("entry_type", &request->entry_type) },
        { FIELD_TEXT("namespace", &request->namespace_filter) },
        { FIELD_TEXT("namespace_filter", &request->namespace_filter) },
        { FIELD_TEXT("scope", &request->scope) },
        { FIELD_TEXT("cluster_id", &request->cluster_id) },
        { FIELD_TEXT("node_id", &request->node_id) },
        { FIELD_TEXT("function_name", &request->function_name) },
        { FIELD_TEXT("function_id", &request->function_id) },
        { FIELD_TEXT("version_constraint", &request->version_constraint) },
        { FIELD_TEXT("query", &request->query) },
        { FIELD_TEXT("page_token", &request->page_token) },
        { FIELD_TEXT("service_id", &request->service_id) },
        { FIELD_TEXT("viewer_cluster_id", &request->viewer_cluster_id) },
        { FIELD_TEXT("viewer_tenant_id", &request->viewer_tenant_id) },
        { FIELD_TEXT("mode", &request->mode) },
        { FIELD_TEXT("detail_level", &request->detail_level) },
        { FIELD_TEXT("ingress_scope", &request->ingress_scope) },
        { FIELD_TEXT("queue_name", &request->queue_name) },
        { FIELD_TEXT("topic", &request->topic) },
    };
    const struct field others[] = {
        { FIELD_TEXTS("resources", &request->resources, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("capabilities", &request->capabilities, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("tags", &request->tags, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("function_names", &request->function_names, COMMANDS_PAGE_MAX) },
        { FIELD_TEXTS("function_ids", &request->function_ids, COMMANDS_PAGE_MAX) },
        { FIELD_TEXTS("spec_digests", &request->spec_digests, COMMANDS_PAGE_MAX) },
        { FIELD_TEXTS(
            "ingress_capabilities", &request->ingress_capabilities, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("ingress_tags", &request->ingress_tags, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_FLAG("include_ingress", &request->include_ingress) },
        { FIELD_INTEGER("limit", &request->limit), FIELD_SEEN(&request->has_limit) },
        { FIELD_INTEGER("ingress_limit", &request->ingress_limit),
            FIELD_SEEN(&request->has_ingress_limit) },
        { FIELD_TEXT("service_name", &request->service_name) },
        { FIELD_TEXT("service_protocol", &request->service_protocol) },
        { FIELD_INTEGER("service_port", &request->service_port),
            FIELD_SEEN(&request->has_service_port) },
    };
    enum message_result result = message_read(reader, object, "request", texts, COUNT_OF(texts));
    if (result == MESSAGE_OK) {
        result = message_read(reader, object, "request", others, COUNT_OF(others));
    }
    return result;
}

static struct command_result
bad_field(const struct command_call *call, const struct message_fault *fault)
{
    switch (fault->result) {
    case MESSAGE_NOT_OBJECT:
        if (span_is(SPAN("request"), fault->key)) {
            return commands_failed("TypeError", "the argument must be an object");
        }
        break;
    case MESSAGE_NO_MEMORY:
        return commands_no_memory();
    case MESSAGE_TOO_LARGE:
        return commands_failed_with(
            call, "ValueError", "field is too large: ", span_from_text(fault->key));
    case MESSAGE_DUPLICATE_KEY:
        return commands_failed_with(
            call, "ValueError", "field is there twice: ", span_from_text(fault->key));
    case MESSAGE_OK:
    case MESSAGE_NOT_JSON:
    case MESSAGE_MISSING:
    case MESSAGE_BAD_TYPE:
    case MESSAGE_BAD_VALUE:
        break;
    }
    return commands_failed_with(
        call, "ValueError", "field has a wrong type or value: ", span_from_text(fault->key));
}

/* Scan one of the two texts that may hold fields, and read what its object says. */
static bool
read_text(const struct command_call *call, struct span json, bool of_args, command_read read,
    void *into, struct command_result *failure)
{
    struct json_doc doc;
    if (json_scan(json, NULL, 0, call->tape, &doc, NULL) != JSON_OK) {
        *failure = commands_failed("ValueError", "the arguments have too many values");
        return false;
    }
    struct message_fault fault;
    struct message_reader reader = { &doc, call->arena, &fault };
    uint32_t object = of_args ? 1 : 0;
    bool absent = of_args && (doc.count == 1 || json_kind_of(&doc, 1) == JSON_KIND_NULL);
    if (of_args && doc.count > 1 && doc.tokens[1].after != doc.count) {
        *failure = commands_failed("TypeError", "there is at most one argument");
        return false;
    }
    if (!absent && read(&reader, object, into) != MESSAGE_OK) {
        *failure = bad_field(call, &fault);
        return false;
    }
    return true;
}

bool
commands_read(
    const struct command_call *call, command_read read, void *into, struct command_result *failure)
{
    return read_text(call, call->args, true, read, into, failure) &&
           read_text(call, call->kwargs, false, read, into, failure);
}

bool
commands_read_request(const struct command_call *call, struct command_request *request,
    struct command_result *failure)
{
    *request = (struct command_request){ .entry_type = SPAN_NONE };
    if (!commands_read(call, read_fields, request, failure)) {
        return false;
    }
    if (!version_constraint_parse(request->version_constraint, &request->constraint)) {
        struct reason why;
        version_constraint_explain(request->version_constraint, &why);
        *failure = commands_failed_with(call, "ValueError", why.text, SPAN(""));
        return false;
    }
    return true;
}

/* Filtering. */

bool
commands_shows(const struct command_filter *filter, struct span name)
{
    const struct namespaces *namespaces = filter->call->namespaces;
    return !namespaces_are_enabled(namespaces) ||
           namespaces_decide(namespaces, name, &filter->viewer).allowed;
}

struct command_result
commands_refused(enum dialect_error refusal, struct span message, struct span details)
{
    return (struct command_result){ .error_type = message, .error = details, .refusal = refusal };
}

static struct command_result
asks_too_often(const struct command_filter *filter, const char *command)
{
    const struct namespace_viewer *viewer = &filter->viewer;
    bool is_tenant = viewer->tenant_id.size > 0;
    return commands_refused(DIALECT_ERROR_RATE_LIMITED, SPAN("discovery_rate_limited"),
        ARENA_JOIN(filter->call->arena, SPAN("Rate limit exceeded for "), span_from_text(command),
            is_tenant ? SPAN(" (viewer=tenant:") : SPAN(" (viewer=cluster:"),
            is_tenant ? viewer->tenant_id : viewer->cluster_id, SPAN(", namespace="),
            filter->request->namespace_filter, SPAN(")")));
}

bool
commands_may_ask(struct command_filter *filter, enum built_in asked, struct command_result *failure)
{
    const char *command = dialect_label_text(asked);
    const struct command_call *call = filter->call;
    struct span name = filter->request->namespace_filter;
    if (!namespaces_ask(call->namespaces, command, name, &filter->viewer, call->now)) {
        *failure = asks_too_often(filter, command);
        return false;
    }
    if (name.size > 0 && namespaces_are_enabled(call->namespaces)) {
        const struct namespace_decision decision =
            namespaces_decide(call->namespaces, name, &filter->viewer);
        if (!decision.allowed) {
            namespaces_note_refusal(call->namespaces, command, name, &filter->viewer,
                namespace_reason_name(decision.reason), call->now.wall);
            filter->hidden = true;
            filter->nothing = true;
        }
    }
    return true;
}

/* local < zone < region < global; what nobody knows counts as zone (cluster-protocol.md 4.2). */
static enum command_scope
rank_of(struct span scope)
{
    return span_is(scope, "local")    ? COMMAND_SCOPE_LOCAL
           : span_is(scope, "region") ? COMMAND_SCOPE_REGION
           : span_is(scope, "global") ? COMMAND_SCOPE_GLOBAL
                                      : COMMAND_SCOPE_ZONE;
}

bool
commands_make_filter(const struct command_call *call, const struct command_request *request,
    struct command_filter *filter, struct command_result *failure)
{
    if (request->scope.size > 0 && !span_is(request->scope, "cluster") &&
        !function_is_scope(request->scope)) {
        *failure = commands_failed_with(
            call, "ValueError", "Unsupported discovery scope: ", request->scope);
        return false;
    }
    *filter = (struct command_filter){
        .call = call,
        .request = request,
        .own = member_config_of(call->member),
        .scope = request->scope.size == 0 ? COMMAND_SCOPE_ANY : rank_of(request->scope),
        .cluster_id = request->cluster_id,
        .node_id = request->node_id,
        .viewer = namespaces_viewer(call->namespaces, call->asked_from, request->viewer_tenant_id),
    };
    if (filter->viewer.cluster_id.size == 0) {
        filter->viewer.cluster_id = filter->own->cluster_id;
    }
    bool here = filter->scope == COMMAND_SCOPE_LOCAL;
    if (here || filter->scope == COMMAND_SCOPE_ZONE) {
        filter->nothing |=
            filter->cluster_id.size > 0 && !span_equal(filter->cluster_id, filter->own->cluster_id);
        filter->cluster_id = filter->own->cluster_id;
    }
    if (here) {
        filter->nothing |=
            filter->node_id.size > 0 && !span_equal(filter->node_id, filter->own->url);
        filter->node_id = filter->own->url;
    }
    return true;
}

bool
commands_fits_place(const struct command_filter *filter, struct span cluster_id,
    struct span node_id, struct span scope)
{
    return !filter->nothing &&
           (filter->cluster_id.size == 0 || span_equal(filter->cluster_id, cluster_id)) &&
           (filter->node_id.size == 0 || span_equal(filter->node_id, node_id)) &&
           (filter->scope == COMMAND_SCOPE_ANY || rank_of(scope) >= filter->scope);
}

bool
commands_in_namespace(struct span wanted, struct span name)
{
    return wanted.size == 0 || (span_starts_with(name, wanted) &&
                                   (name.size == wanted.size || name.data[wanted.size] == '.'));
}

/* Without regard to the case of ASCII letters. */
static bool
contains(struct span text, struct span wanted)
{
    for (size_t start = 0; start + wanted.size <= text.size; start++) {
        if (ascii_starts_with_any_case(span_after(text, start), wanted)) {
            return true;
        }
    }
    return false;
}

/* The words in its summary that a person wrote. */
static struct span
summary_text(const struct command_call *call, const struct function_endpoint *endpoint)
{
    struct json_doc doc;
    bool scanned = endpoint->rpc_summary.size > 0 &&
                   json_scan(endpoint->rpc_summary, NULL, 0, call->tape, &doc, NULL) == JSON_OK;
    uint32_t summary = scanned ? json_member(&doc, 0, SPAN("summary")) : 0;
    bool is_text = summary != 0 && json_kind_of(&doc, summary) == JSON_KIND_STRING;
    return is_text ? json_read_text(&doc, summary, call->arena) : SPAN_NONE;
}

static bool
query_matches(const struct command_filter *filter, const struct function_endpoint *endpoint)
{
    struct span query = filter->request->query;
    const struct function_identity *identity = &endpoint->key.identity;
    return query.size == 0 || contains(identity->name, query) ||
           contains(identity->function_id, query) ||
           contains(summary_text(filter->call, endpoint), query);
}

static bool
listed(const struct text_list *list, struct span single, struct span text)
{
    if (list->count == 0 && single.size == 0) {
        return true;
    }
    return text_list_has(list, text) || (single.size > 0 && span_equal(single, text));
}

static bool
node_is_capable(const struct command_filter *filter, struct span node_id)
{
    const struct text_list *wanted = &filter->request->capabilities;
    if (wanted->count == 0) {
        return true;
    }
    const struct catalog_node *node =
        catalog_find_node(member_catalog(filter->call->member), node_id);
    return node != NULL && node->described &&
           text_list_includes(&node->descriptor.capabilities, wanted);
}

bool
commands_wants_function(const struct command_filter *filter, const struct catalog_entry *entry)
{
    const struct command_request *request = filter->request;
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    const struct function_key *key = &endpoint.key;
    const struct function_identity *identity = &key->identity;
    return commands_fits_place(filter, key->cluster_id, key->node_id, endpoint.scope) &&
           catalog_entry_alive(entry, filter->call->now.mono) &&
           listed(&request->function_names, request->function_name, identity->name) &&
           listed(&request->function_ids, request->function_id, identity->function_id) &&
           listed(&request->spec_digests, SPAN_NONE, endpoint.spec_digest) &&
           version_satisfies(identity->version, &request->constraint) &&
           text_list_includes(&key->resources, &request->resources) &&
           text_list_includes(&endpoint.tags, &request->tags) &&
           (request->namespace_filter.size == 0 ||
               commands_in_namespace(request->namespace_filter,
                   function_description_namespace(&endpoint, filter->call->arena))) &&
           node_is_capable(filter, key->node_id) && query_matches(filter, &endpoint) &&
           commands_shows(filter, identity->name);
}

bool
commands_wants_node(const struct command_filter *filter, const struct catalog_node *known)
{
    const struct node_descriptor *node = &known->descriptor;
    const struct command_request *request = filter->request;
    return commands_fits_place(filter, node->key.cluster_id, node->key.node_id, node->scope) &&
           catalog_node_alive(known, filter->call->now.mono) &&
           text_list_includes(&node->resources, &request->resources) &&
           text_list_includes(&node->capabilities, &request->capabilities);
}
