/* SPDX-License-Identifier: Apache-2.0 */
/*
 * status.c - STATUS and GOODBYE (cluster-protocol.md 2, 3).
 */
#include "core/wire/status.h"

#include "core/wire/message_fields.h"

/*
 * Texts of one list. Lists are for people: a node that has more of something than we show is a member like any other.
 */
#define STATUS_TEXTS_MAX CLUSTER_LIST_COUNT_MAX

/* Nothing here routes by them, but the reference closes on an item without these three. */
static enum message_result
check_function_catalog(const struct message_reader *reader, uint32_t catalog)
{
    struct span name;
    struct span function_id;
    struct span version;
    const struct field fields[] = {
        { FIELD_TEXT("name", &name), FIELD_REQUIRED },
        { FIELD_TEXT("function_id", &function_id), FIELD_REQUIRED },
        { FIELD_TEXT("version", &version), FIELD_REQUIRED },
    };

    JSON_EACH_ITEM (reader->doc, catalog, item) {
        enum message_result result =
            message_read(reader, item, "function_catalog", fields, COUNT_OF(fields));
        if (result != MESSAGE_OK && result != MESSAGE_TOO_LARGE) {
            return result;
        }
    }
    return MESSAGE_OK;
}

/* The reference takes any value for a metric and shows it; what is no number counts as 0 here. */
static int64_t
read_counter(const struct json_doc *doc, uint32_t value)
{
    int64_t counter = 0;
    return value != 0 && json_read_integer(doc, value, &counter) ? counter : 0;
}

static enum message_result
read_metrics(const struct message_reader *reader, uint32_t metrics, struct status *status)
{
    uint32_t processed = 0;
    uint32_t skipped = 0;
    uint32_t server = 0;
    uint32_t other = 0;
    uint32_t routes = 0;
    const struct field fields[] = {
        { FIELD_TOKEN("messages_processed", &processed) },
        { FIELD_TOKEN("rpc_responses_skipped", &skipped) },
        { FIELD_TOKEN("server_messages", &server) },
        { FIELD_TOKEN("other_messages", &other) },
        { FIELD_TOKEN("route_metrics", &routes) },
    };

    enum message_result result = message_read(reader, metrics, "metrics", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK) {
        status->messages_processed = read_counter(reader->doc, processed);
        status->rpc_responses_skipped = read_counter(reader->doc, skipped);
        status->server_messages = read_counter(reader->doc, server);
        status->other_messages = read_counter(reader->doc, other);
        status->serial = routes != 0;
    }
    return result;
}

/* status->functions may be cut short, and an application's names can sort before the built-in ones. */
static void
read_dialect(const struct envelope *envelope, struct arena *arena, struct status *status)
{
    const struct json_doc *doc = &envelope->doc;
    const uint32_t names = json_member(doc, envelope->body, SPAN("funs"));
    struct dialect_survey survey = {};
    bool fits;
    if (names != 0 && json_kind_of(doc, names) == JSON_KIND_ARRAY) {
        JSON_EACH_ITEM (doc, names, item) {
            if (json_kind_of(doc, item) == JSON_KIND_STRING) {
                dialect_survey_add(&survey, json_read_text(doc, item, arena));
            }
        }
    }
    status->dialect = dialect_survey_result(&survey, &fits);
    status->is_dialect_unknown = status->serial ? !fits : survey.has_names;
}

enum message_result
status_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct status *status, struct message_fault *fault)
{
    uint32_t catalog = 0;
    uint32_t metrics = 0;
    uint32_t extensions = 0;
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_NAME("server_url", &status->server_url), FIELD_REQUIRED },
        { FIELD_NAME("cluster_id", &status->cluster_id), FIELD_REQUIRED },
        { FIELD_TEXT("instance_id", &status->instance_id) },
        { FIELD_TIME("timestamp", &status->timestamp) },
        { FIELD_TEXT("status", &status->status) },
        { FIELD_INTEGER("active_clients", &status->active_clients) },
        { FIELD_INTEGER("peer_count", &status->peer_count) },
        { FIELD_TEXTS("funs", &status->functions, STATUS_TEXTS_MAX), FIELD_AS_FITS },
        { FIELD_TEXTS("locs", &status->resources, STATUS_TEXTS_MAX), FIELD_AS_FITS },
        { FIELD_ARRAY("function_catalog", &catalog, UINT32_MAX) },
        { FIELD_TEXTS("advertised_urls", &status->advertised_urls, STATUS_TEXTS_MAX),
            FIELD_AS_FITS },
        { FIELD_OBJECT("metrics", &metrics) },
        { FIELD_OBJECT("mpreg_bridge", &extensions), FIELD_SEEN(&status->extended) },
    };
    CHECK(envelope->kind == ENVELOPE_STATUS);
    *status = (struct status){ .status = SPAN("ok") };
    enum message_result result =
        message_read(&reader, envelope->body, "server", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && catalog != 0) {
        result = check_function_catalog(&reader, catalog);
    }
    if (result == MESSAGE_OK && metrics != 0) {
        result = read_metrics(&reader, metrics, status);
    }
    if (result == MESSAGE_OK && !status->extended) {
        read_dialect(envelope, scratch->arena, status);
    }
    if (result == MESSAGE_OK && status->extended) {
        const struct field extension_fields[] = {
            { FIELD_TEXTS("unavailable", &status->unavailable, STATUS_UNAVAILABLE_MAX),
                FIELD_AS_FITS },
            { FIELD_INTEGER("usable_members", &status->coverage),
                FIELD_SEEN(&status->has_coverage) },
            { FIELD_INTEGER("answering_members", &status->answering_members) },
            { FIELD_INTEGER("slow_members", &status->slow_members) },
        };
        result = message_read(
            &reader, extensions, "mpreg_bridge", extension_fields, COUNT_OF(extension_fields));
    }
    return result;
}

static void
encode_function_catalog(
    struct json_writer *writer, const struct function_identity *catalog, uint32_t catalog_count)
{
    json_begin_array(writer);
    for (uint32_t i = 0; i < catalog_count; i++) {
        json_begin_object(writer);
        json_put_string(writer, "name", catalog[i].name);
        json_put_string(writer, "function_id", catalog[i].function_id);
        json_put_string(writer, "version", catalog[i].version_text);
        json_put_raw(writer, "resources", SPAN("[]"));
        json_end_object(writer);
    }
    json_end_array(writer);
}

/* {"role":"server","server":{ */
static struct json_writer
begin_server(struct buf *out, const char *what)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_text(&writer, "role", "server");
    json_put_object(&writer, "server");
    json_put_text(&writer, "what", what);
    return writer;
}

static void
end_server(struct json_writer *writer, struct span u)
{
    json_end_object(writer);
    json_put_string(writer, "u", u);
    json_end_object(writer);
}

void
status_encode(struct buf *out, const struct status *status, const struct function_identity *catalog,
    uint32_t catalog_count, struct span u)
{
    struct json_writer writer = begin_server(out, "STATUS");
    json_put_string(&writer, "server_url", status->server_url);
    json_put_string(&writer, "cluster_id", status->cluster_id);
    json_put_string(&writer, "instance_id", status->instance_id);
    json_put_seconds(&writer, "timestamp", status->timestamp.ns);
    json_put_string(&writer, "status", status->status);
    json_put_i64(&writer, "active_clients", status->active_clients);
    json_put_i64(&writer, "peer_count", status->peer_count);
    message_write_list(&writer, "funs", &status->functions);
    message_write_list(&writer, "locs", &status->resources);
    json_write_key(&writer, "function_catalog");
    encode_function_catalog(&writer, catalog, catalog_count);
    message_write_list(&writer, "advertised_urls", &status->advertised_urls);
    json_put_object(&writer, "metrics");
    json_put_i64(&writer, "messages_processed", status->messages_processed);
    json_put_i64(&writer, "rpc_responses_skipped", status->rpc_responses_skipped);
    json_put_i64(&writer, "server_messages", status->server_messages);
    json_put_i64(&writer, "other_messages", status->other_messages);
    json_end_object(&writer);
    if (status->extended) {
        json_put_object(&writer, "mpreg_bridge");
        message_write_list(&writer, "unavailable", &status->unavailable);
        /* Without this flag, a member of 0.8.0 withholds versions that have over 9 digits. */
        json_put_bool(&writer, "long_versions", true);
        if (status->has_coverage) {
            json_put_i64(&writer, "usable_members", status->coverage);
            json_put_i64(&writer, "answering_members", status->answering_members);
        }
        if (status->slow_members > 0) {
            json_put_i64(&writer, "slow_members", status->slow_members);
        }
        json_end_object(&writer);
    }
    end_server(&writer, u);
}

const char *
goodbye_reason_name(enum goodbye_reason reason)
{
    switch (reason) {
    case GOODBYE_GRACEFUL_SHUTDOWN:
        return "graceful_shutdown";
    case GOODBYE_MAINTENANCE:
        return "maintenance";
    case GOODBYE_CLUSTER_REBALANCE:
        return "cluster_rebalance";
    case GOODBYE_MANUAL_REMOVAL:
        return "manual_removal";
    }
    return "unknown";
}

static bool
parse_reason(struct span text, enum goodbye_reason *reason)
{
    for (enum goodbye_reason each = 0; each <= GOODBYE_MANUAL_REMOVAL; each++) {
        if (span_is(text, goodbye_reason_name(each))) {
            *reason = each;
            return true;
        }
    }
    return false;
}

enum message_result
goodbye_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct goodbye *goodbye, struct message_fault *fault)
{
    struct span reason = SPAN_NONE;
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_NAME("departing_node_url", &goodbye->departing_node_url), FIELD_REQUIRED },
        { FIELD_NAME("cluster_id", &goodbye->cluster_id), FIELD_REQUIRED },
        { FIELD_TEXT("reason", &reason), FIELD_REQUIRED },
        { FIELD_TEXT("instance_id", &goodbye->instance_id) },
        { FIELD_TIME("timestamp", &goodbye->timestamp) },
    };
    CHECK(envelope->kind == ENVELOPE_GOODBYE);
    *goodbye = (struct goodbye){ .reason = GOODBYE_GRACEFUL_SHUTDOWN };
    enum message_result result =
        message_read(&reader, envelope->body, "server", fields, COUNT_OF(fields));
    if (result == MESSAGE_OK && !parse_reason(reason, &goodbye->reason)) {
        return message_refuse(&reader, MESSAGE_BAD_VALUE, "reason");
    }
    return result;
}

void
goodbye_encode(struct buf *out, const struct goodbye *goodbye, struct span u)
{
    struct json_writer writer = begin_server(out, "GOODBYE");
    json_put_string(&writer, "departing_node_url", goodbye->departing_node_url);
    json_put_string(&writer, "cluster_id", goodbye->cluster_id);
    json_put_text(&writer, "reason", goodbye_reason_name(goodbye->reason));
    json_put_string(&writer, "instance_id", goodbye->instance_id);
    json_put_seconds(&writer, "timestamp", goodbye->timestamp.ns);
    end_server(&writer, u);
}
