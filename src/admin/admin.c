/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin.c - replies, query arguments and the JSON that all routes use.
 */
#include "admin/admin.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/build_info.h"
#include "config/value/value.h"

#define JSON_TYPE "application/json"

static struct now
runtime_clock(void *owner)
{
    return runtime_now(owner);
}

static struct runtime_stats
runtime_counts(void *owner)
{
    return runtime_stats(owner);
}

static void
runtime_expiries(
    void *owner, enum runtime_certificate_use use, tls_visit_expiry visit, void *visitor)
{
    runtime_list_expiries(owner, use, visit, visitor);
}

struct admin_source
admin_runtime_source(struct runtime *runtime)
{
    return (struct admin_source){ .owner = runtime,
        .now = runtime_clock,
        .stats = runtime_counts,
        .list_expiries = runtime_expiries };
}

struct now
admin_now(const void *admin)
{
    const struct admin_source *source = &((const struct admin *)admin)->source;
    return source->now(source->owner);
}

/* ---- Answers ---- */

void
admin_reply_json(struct http_response *response, json_t *json)
{
    response->content_type = JSON_TYPE;
    if (!admin_dump(response->body, json)) {
        buf_reset(response->body);
        response->status = 500;
        buf_add_text(response->body, "{\"error\":\"no memory for the answer\"}");
    }
    buf_add_u8(response->body, '\n');
}

void *
admin_reply_later(const struct admin_call *call, size_t size,
    bool (*next)(struct http_stream *http, struct buf *body),
    void (*release)(struct http_stream *http))
{
    struct http_stream *stream = calloc(1, size);
    if (stream == NULL) {
        admin_reply_json(call->response, NULL);
        return NULL;
    }
    *stream = (struct http_stream){ .next = next, .release = release };
    call->response->content_type = JSON_TYPE;
    call->response->stream = stream;
    return stream;
}

bool
admin_reply_error(struct http_response *response, uint16_t status, const char *message)
{
    response->status = status;
    admin_reply_json(response, json_pack("{s:o}", "error", admin_string(message)));
    return false;
}

void
admin_reply_busy(struct http_response *response, const char *message)
{
    response->status = 409;
    admin_reply_json(response, json_pack("{s:s,s:b}", "error", message, "retry", true));
}

void
admin_serve_health(void *self, const struct admin_call *call)
{
    (void)self;
    buf_add_text(call->response->body, "ok\n");
}

void
admin_reply_ready(struct http_response *response, bool ready, json_t *reasons)
{
    response->status = ready ? 200 : 503;
    admin_reply_json(response, json_pack("{s:b,s:o}", "ready", ready, "reasons", reasons));
}

/* ---- JSON ---- */

json_t *
admin_identity(const struct admin *admin, struct now now)
{
    const char *refusal =
        admin->reloader == NULL ? "" : reloader_status(admin->reloader)->refusal.text;
    json_int_t pending =
        admin->reloader == NULL ? 0 : (json_int_t)reloader_status(admin->reloader)->restart_count;
    return json_pack("{s:s,s:s,s:o,s:I,s:o,s:o}", "program", admin->program, "version",
        BUILD_INFO_VERSION, "reload_refused", admin_string_or_null(refusal), "restart_needed_keys",
        pending, "started_at", admin_time(admin->started.wall), "uptime_seconds",
        admin_seconds(instant_between(admin->started.mono, now.mono)));
}

json_t *
admin_memory(size_t used, size_t peak)
{
    return json_pack("{s:o,s:o}", "used_bytes", admin_u64(used), "peak_bytes", admin_u64(peak));
}

uint64_t
admin_sum(const uint64_t *counts, uint32_t count)
{
    uint64_t total = 0;
    for (uint32_t i = 0; i < count; i++) {
        total += counts[i];
    }
    return total;
}

/* ---- The cluster ---- */

static const char *
peer_state_at(uint32_t index)
{
    return peer_state_name((enum peer_state)index);
}

static const char *
isolation_reason_at(uint32_t index)
{
    return isolation_reason_name((enum isolation_reason)index);
}

static json_t *
describe_node(struct member *member, const struct member_node *node)
{
    bool up = node->dialed_up || node->inbound_up;
    const struct catalog_node *known = catalog_find_node(member_catalog(member), node->url);
    return json_pack("{s:o,s:b,s:o,s:s,s:b,s:b,s:b,s:o,s:o,s:o,s:o,s:b,s:b,s:b,s:s,s:s?}", "url",
        admin_text(node->url), "is_bridge", member_is_bridge(member, node->url), "cluster_id",
        admin_text(node->cluster_id), "state", up ? "up" : "down", "silent",
        up && !member_is_answering(member, node->url), "dialed", node->dialed_up, "inbound",
        node->inbound_up, "status_at",
        node->known_status ? admin_time(node->status_at) : json_null(), "lost_at",
        admin_time_or_null(node->lost_at), "clock_offset_seconds",
        node->known_clock ? json_real((double)node->clock_offset_ns / (double)SEC_NS) : json_null(),
        "resources", known == NULL ? json_array() : admin_texts(&known->descriptor.resources),
        "is_server", node->is_server, "keeps_closing", node->keeps_closing, "is_drained",
        node->is_drained, "gossip_signature", gossip_signature_name(node->signature), "dialect",
        node->is_dialect_unknown ? "unknown"
        : node->is_server        ? dialect_name(node->dialect)
                                 : NULL);
}

json_t *
admin_list_skipped(const struct member *member, const char *list)
{
    json_t *entries = json_array();
    LIST_EACH (const struct skipped_entry, entry, &member_skipped(member)->entries, link) {
        const struct delta_skipped *is = &entry->is;
        if (list == NULL || strcmp(is->list, list) == 0) {
            (void)json_array_append_new(
                entries, json_pack("{s:s,s:o,s:o,s:o,s:s,s:s}", "list", is->list, "name",
                             admin_text(is->name), "version", admin_text_or_null(is->version),
                             "node", admin_text(is->node.node_id), "key", is->fault.key, "fault",
                             message_result_name(is->fault.result)));
        }
    }
    return entries;
}

bool
admin_has_more_skipped(const struct member *member)
{
    return member_skipped(member)->count == SKIPPED_MAX;
}

/* Seeds that are no nodes yet. */
static json_t *
list_missing_seeds(const struct member *member)
{
    struct member_seed seed;
    size_t cursor = 0;
    json_t *seeds = json_array();
    while (member_next_missing_seed(member, &cursor, &seed)) {
        (void)json_array_append_new(
            seeds, json_pack("{s:o,s:o,s:b,s:o}", "url", admin_text(seed.url), "reason",
                       admin_text(seed.reason), "turned_away", seed.end == DIAL_END_TURNED_AWAY,
                       "failures", admin_u64(seed.failures)));
    }
    return seeds;
}

json_t *
admin_cluster(struct member *member, const struct member_stats *stats, struct now now)
{
    const struct member_config *config = member_config_of(member);
    struct member_node node;
    size_t cursor = 0;
    json_t *nodes = json_array();
    while (member_next_node(member, &cursor, now, &node)) {
        (void)json_array_append_new(nodes, describe_node(member, &node));
    }
    return json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:b,s:b,s:o,s:s?}", "cluster_id",
        admin_text(config->cluster_id), "url", admin_text(config->url), "functions_known",
        admin_u64(catalog_count(member_catalog(member))), "calls_in_flight",
        admin_u64(stats->calls_in_flight), "connections",
        admin_counts(stats->connections_by_state, PEER_STATE_COUNT, peer_state_at),
        "isolation_rejects",
        admin_counts(stats->isolation, ISOLATION_REASON_COUNT, isolation_reason_at),
        "malformed_messages", admin_u64(stats->malformed), "nodes", nodes, "missing_seeds",
        list_missing_seeds(member), "skipped", admin_list_skipped(member, NULL), "more_skipped",
        admin_has_more_skipped(member), "has_servers", member_has_servers(member), "namespace",
        admin_text(config->namespace), "names",
        dialect_habits(member_dialect(member))->qualifies_names ? "qualified"
        : member_has_provider(member)                           ? "bare"
                                                                : NULL);
}

/* ---- Query arguments ---- */

bool
admin_contains(struct span text, struct span part)
{
    for (size_t i = 0; i + part.size <= text.size; i++) {
        if (part.size == 0 ||
            strncasecmp((const char *)text.data + i, (const char *)part.data, part.size) == 0) {
            return true;
        }
    }
    return part.size == 0;
}

bool
admin_query(const struct admin_call *call, const char *name, struct span *value)
{
    const struct span found = http_argument(call->arguments, name);
    if (found.data != NULL) {
        *value = found;
    }
    return found.data != NULL;
}

bool
admin_query_choice(const struct admin_call *call, const char *name, const char *const *names,
    size_t count, bool *chosen, const char *fault)
{
    struct span value;
    bool found = false;
    bool all = !admin_query(call, name, &value);
    for (size_t i = 0; i < count; i++) {
        chosen[i] = all || span_is(value, names[i]);
        found = found || chosen[i];
    }
    return found || admin_reply_error(call->response, 400, fault);
}

bool
admin_query_number(const struct admin_call *call, const char *name, uint64_t max, uint64_t *value)
{
    struct span written;
    char text[24] = "";
    if (!admin_query(call, name, &written)) {
        return true;
    }
    if (written.size < sizeof(text)) {
        memcpy(text, written.data, written.size);
    }
    if (value_read_number(text, value) == VALUE_OK && *value <= max) {
        return true;
    }
    struct reason message;
    reason_set(&message, "%s must be a number up to %" PRIu64, name, max);
    return admin_reply_error(call->response, 400, message.text);
}

bool
admin_parse_time(struct span given, struct wall now, struct wall *time)
{
    const uint64_t day_ns = 86400 * SEC_NS;
    struct reason text;
    uint64_t duration_ns = 0;
    reason_set(&text, "%.*s", SPAN_ARGS(given));
    if (span_is(given, "today") || span_is(given, "yesterday")) {
        duration_ns = (uint64_t)now.ns % day_ns + (span_is(given, "today") ? 0 : day_ns);
    } else if (value_read_duration(text.text, &duration_ns) != VALUE_OK) {
        return value_read_time(text.text, time) == VALUE_OK;
    }
    time->ns = duration_ns < (uint64_t)now.ns ? now.ns - (int64_t)duration_ns : 0;
    return true;
}
