/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin.c - which page answers, how, and the JSON that all of them use.
 */
#include "admin/admin.h"

#include <inttypes.h>
#include <stdio.h>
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

struct admin_source
admin_runtime_source(struct runtime *runtime)
{
    return (struct admin_source){ .owner = runtime, .now = runtime_clock, .stats = runtime_counts };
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

void
admin_reply_error(struct http_response *response, uint16_t status, const char *message)
{
    response->status = status;
    admin_reply_json(response, json_pack("{s:o}", "error", admin_text(span_from_text(message))));
}

static void
reply_not_found(struct http_response *response, const struct admin_page *pages, size_t page_count)
{
    json_t *paths = json_array();
    for (size_t i = 0; i < page_count; i++) {
        (void)json_array_append_new(paths, json_string(pages[i].path));
    }
    response->status = 404;
    admin_reply_json(response, json_pack("{s:s,s:o}", "error", "no such page", "pages", paths));
}

/* In a time that depends on the lengths only. */
static bool
same_secret(struct span given, struct span secret)
{
    uint8_t differs = given.size != secret.size;
    for (size_t i = 0; i < given.size && secret.size > 0; i++) {
        differs |= given.data[i] ^ secret.data[i % secret.size];
    }
    return differs == 0;
}

/* "Bearer TOKEN"; the scheme's name may be written in any case (RFC 9110 11.1). */
static bool
has_token(const struct admin *admin, const struct http_request *request)
{
    static const char scheme[] = "Bearer ";
    size_t scheme_size = sizeof(scheme) - 1;
    struct span given = request->authorization;
    if (admin->token == NULL || given.size < scheme_size ||
        strncasecmp((const char *)given.data, scheme, scheme_size) != 0) {
        return false;
    }
    given = span_after(given, scheme_size);
    while (given.size > 0 && given.data[0] == ' ') {
        given = span_after(given, 1);
    }
    return same_secret(given, span_from_text(admin->token));
}

size_t
admin_body_size_max(void *owner, const struct http_request *request)
{
    const struct admin *admin = owner;
    return has_token(admin, request) ? ADMIN_BODY_SIZE_MAX : HTTP_BODY_SIZE_MAX;
}

static void
reply_method(struct http_response *response, const struct admin_page *page)
{
    const char *allowed = page->change == NULL  ? "GET, HEAD"
                          : page->serve == NULL ? "POST"
                                                : "GET, HEAD, POST";
    response->headers[0] = (struct http_header){ .name = "allow", .value = allowed };
    response->header_count = 1;
    admin_reply_error(response, 405,
        page->change == NULL  ? "this page is read-only: use GET"
        : page->serve == NULL ? "this page changes something: use POST"
                              : "use GET or POST");
}

static void
reply_unauthorized(struct http_response *response)
{
    response->headers[0] = (struct http_header){ .name = "www-authenticate", .value = "Bearer" };
    response->header_count = 1;
    admin_reply_error(response, 401,
        "this page requires the token of admin.token_file: send Authorization: Bearer TOKEN");
}

typedef void handler(void *self, const struct admin_call *call);

/* NULL: the page does not know this method. */
static handler *
handler_of(const struct admin_page *page, enum http_method method)
{
    if (method == HTTP_GET) {
        return page->serve;
    }
    return method == HTTP_POST ? page->change : NULL;
}

/* false: it was answered. */
static bool
may_pass(const struct admin *admin, const struct admin_page *page,
    const struct http_request *request, struct http_response *response)
{
    bool reads = request->method == HTTP_GET;
    bool for_owners = !reads || page->is_private;
    if (for_owners && admin->token == NULL) {
        admin_reply_error(response, 403,
            reads ? "this page requires a token, and the configuration has no admin.token_file"
                  : "changes are not allowed: the configuration has no admin.token_file");
        return false;
    }
    bool wants_token =
        for_owners || (admin->token != NULL && !request->is_loopback && !page->is_open);
    if (wants_token && !has_token(admin, request)) {
        reply_unauthorized(response);
        return false;
    }
    return true;
}

/* Clients of HTTP/1.0 need not say whom they ask; browsers always do. */
static bool
is_asked(const struct admin *admin, struct span host)
{
    const struct config_admin *config = admin->config;
    bool is_known = config == NULL || host.size == 0 || http_host_is_loopback(host) ||
                    !http_host_is_loopback(span_from_text(config->listen.host));
    for (size_t i = 0; !is_known && i < config->host_count; i++) {
        is_known = http_host_is(host, config->hosts[i]);
    }
    return is_known;
}

static bool
is_page(const struct admin_page *page, struct span path)
{
    size_t fixed = strcspn(page->path, "{");
    struct span start = span_from((const uint8_t *)page->path, fixed);
    return page->path[fixed] == '\0' ? span_equal(path, start)
                                     : path.size > fixed && span_starts_with(path, start);
}

static void
serve_monitor(void *self, const struct admin_call *call)
{
    const struct admin *admin = self;
    monitor_serve(admin->monitor, call->request, call->response);
}

/* Where admin/monitor has a page of the same path, it is meant by who likes JSON better. NULL: there is none. */
static const struct admin_page *
choose_page(const struct admin *admin, const struct admin_page *pages, size_t page_count,
    const struct http_request *request)
{
    static const struct admin_page monitor_page = { .path = "/", .serve = serve_monitor };
    static const struct admin_page monitor_change = { .path = "/", .change = serve_monitor };
    const struct admin_page *own = NULL;
    bool is_change = false;
    for (size_t i = 0; own == NULL && i < page_count; i++) {
        own = is_page(&pages[i], request->path) ? &pages[i] : NULL;
    }
    if (admin->monitor == NULL || !monitor_is_page(request->path, &is_change)) {
        return own;
    }
    const char *usual = span_is(request->path, "/") ? "text/html" : "text/plain";
    if (own != NULL && !http_accept_prefers(request->accept, "application/json", usual)) {
        return own;
    }
    return is_change ? &monitor_change : &monitor_page;
}

void
admin_serve(const struct admin *admin, const struct admin_page *pages, size_t page_count,
    void *self, const struct http_request *request, struct http_response *response)
{
    if (!is_asked(admin, request->host)) {
        admin_reply_error(response, 421,
            "this port answers to loopback names only: ask 127.0.0.1 or localhost, or add the name "
            "to "
            "admin.allowed_hosts");
        return;
    }
    const struct admin_page *page = choose_page(admin, pages, page_count, request);
    if (page == NULL) {
        reply_not_found(response, pages, page_count);
        return;
    }
    handler *handle = handler_of(page, request->method);
    if (handle == NULL) {
        reply_method(response, page);
        return;
    }
    if (!may_pass(admin, page, request, response)) {
        return;
    }
    struct http_arguments arguments;
    if (!http_arguments_read(request->query, &arguments)) {
        admin_reply_error(response, 400, "the query has a broken escape or too many arguments");
        return;
    }
    const struct admin_call call = {
        .request = request,
        .arguments = &arguments,
        .response = response,
        .now = admin->source.now(admin->source.owner),
    };
    handle(self, &call);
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
    return json_pack("{s:s,s:s,s:o,s:o}", "program", admin->program, "version", BUILD_INFO_VERSION,
        "started_at", admin_time(admin->started.wall), "uptime_seconds",
        admin_seconds(instant_between(admin->started.mono, now.mono)));
}

json_t *
admin_memory(size_t used, size_t peak)
{
    return json_pack("{s:o,s:o}", "used_bytes", admin_u64(used), "peak_bytes", admin_u64(peak));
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
describe_node(const struct member_node *node)
{
    bool up = node->dialed_up || node->inbound_up;
    json_t *json = json_pack("{s:o,s:o,s:s,s:b,s:b}", "url", admin_text(node->url), "cluster_id",
        admin_text(node->cluster_id), "state", up ? "up" : "down", "dialed", node->dialed_up,
        "inbound", node->inbound_up);
    (void)json_object_set_new(
        json, "status_at", node->known_status ? admin_time(node->status_at) : json_null());
    (void)json_object_set_new(
        json, "lost_at", node->lost_at.ns == 0 ? json_null() : admin_time(node->lost_at));
    (void)json_object_set_new(json, "clock_offset_seconds",
        node->known_clock ? json_real((double)node->clock_offset_ns / (double)SEC_NS)
                          : json_null());
    return json;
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
            seeds, json_pack("{s:o,s:o,s:o}", "url", admin_text(seed.url), "reason",
                       admin_text(seed.reason), "failures", admin_u64(seed.failures)));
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
        (void)json_array_append_new(nodes, describe_node(&node));
    }
    return json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "cluster_id",
        admin_text(config->cluster_id), "url", admin_text(config->url), "functions_known",
        admin_u64(catalog_count(member_catalog(member))), "calls_in_flight",
        admin_u64(stats->calls_in_flight), "connections",
        admin_counts(stats->connections_by_state, PEER_STATE_COUNT, peer_state_at),
        "isolation_rejects",
        admin_counts(stats->isolation, ISOLATION_REASON_COUNT, isolation_reason_at),
        "malformed_messages", admin_u64(stats->malformed), "nodes", nodes, "missing_seeds",
        list_missing_seeds(member));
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
    const struct http_arguments *arguments = call->arguments;
    for (size_t i = 0; i < arguments->count; i++) {
        if (span_is(arguments->items[i].name, name)) {
            *value = arguments->items[i].value;
            return true;
        }
    }
    return false;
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
    char message[96];
    (void)snprintf(message, sizeof(message), "%s must be a number up to %" PRIu64, name, max);
    admin_reply_error(call->response, 400, message);
    return false;
}
