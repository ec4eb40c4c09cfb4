/* SPDX-License-Identifier: Apache-2.0 */
/* admin_route.c - which route answers a request, and whether the client may use it now. */
#include "admin/admin.h"
#include "admin/common/admin_access.h"

#include <stdio.h>

/* A client that sends nothing for so long has lost its turn. */
#define TURN_NS (5 * SEC_NS)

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

size_t
admin_body_size_max(void *owner, const struct http_request *request)
{
    const struct admin *admin = owner;
    const struct admin_token *token =
        admin_access_find_token(&admin->access, request->authorization);
    return token != NULL && token->role == CONFIG_ROLE_CHANGE ? ADMIN_BODY_SIZE_MAX
                                                              : HTTP_BODY_SIZE_MAX;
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
reply_unauthorized(const struct admin_access *access, struct http_response *response)
{
    response->headers[0] = (struct http_header){ .name = "www-authenticate", .value = "Bearer" };
    response->header_count = 1;
    admin_reply_error(response, 401,
        access->token_count > 1 || strcmp(access->tokens[0].name, "token_file") != 0
            ? "this page requires a token of admin.tokens: send Authorization: Bearer TOKEN"
            : "this page requires the token of admin.token_file: send Authorization: Bearer TOKEN");
}

/* `lacks` is the code by which a client knows what to advise. */
static void
reply_lack(struct http_response *response, const char *lacks, const char *message)
{
    response->status = 403;
    admin_reply_json(response, json_pack("{s:s,s:s}", "error", message, "lacks", lacks));
}

/* false: it was answered. */
static bool
may_pass(const struct admin *admin, const struct admin_page *page, const struct admin_call *call)
{
    const struct admin_access *access = &admin->access;
    const struct http_request *request = call->request;
    bool reads = request->method == HTTP_GET;
    bool needs_change = !reads || page->is_private;
    bool needs_read = access->token_count > 0 && (access->require_token || !request->is_loopback);
    if (request->via != NULL) {
        /* The sibling has checked the client's token. */
        return page->for_siblings ||
               admin_reply_error(call->response, 403, "a sibling cannot ask for this page");
    }
    if (page->is_open && !needs_change) {
        return true;
    }
    if (admin->config != NULL && admin->config->tls.ca_file != NULL &&
        request->client_name.size == 0) {
        reply_lack(call->response, "client_certificate",
            "this page requires a client certificate from admin.tls.ca_file");
    } else if (needs_change && access->token_count == 0) {
        reply_lack(call->response, "token_file",
            reads ? "this page requires a token, and the configuration has no admin.token_file"
                  : "changes are not allowed: the configuration has no admin.token_file");
    } else if ((needs_change || needs_read) && call->token == NULL) {
        reply_unauthorized(access, call->response);
    } else if (needs_change && call->token->role != CONFIG_ROLE_CHANGE) {
        admin_reply_error(call->response, 403,
            "this token has the role read; this request needs one with the role change");
    } else {
        return true;
    }
    return false;
}

/* 0: the client takes no turns. */
static uint64_t
turn_of(const struct http_request *request)
{
    static const struct hash_key key = { 0 };
    return request->turn.size == 0 ? 0 : hash_fold(&key, 0, request->turn);
}

/*
 * Only the outcome of the last change is kept. A client that names itself in the header Mpreg-Turn keeps other such clients from
 * starting a change until it has read its outcome.
 */
static void
handle_in_turn(struct admin *admin, const struct admin_page *page, const struct admin_call *call)
{
    uint64_t turn = turn_of(call->request);
    bool begins = turn != 0 && page->takes_turn && call->request->method == HTTP_POST;
    if (begins && turn != admin->turn && !instant_reached(admin->turn_ends, call->now.mono)) {
        admin_reply_busy(call->response, "the change of another client is under way");
        return;
    }
    if (turn != 0 && turn == admin->turn) {
        admin->turn_ends = instant_after(call->now.mono, TURN_NS);
    }
    (call->request->method == HTTP_GET ? page->serve : page->change)(admin, call);
    if (begins && call->response->status == 202) {
        admin->turn = turn;
        call->response->headers[call->response->header_count++] =
            (struct http_header){ "mpreg-turn", "held" };
        admin->turn_ends = instant_after(call->now.mono, TURN_NS);
    }
}

void
admin_end_turn(void *self, const struct admin_call *call)
{
    struct admin *admin = self;
    if (turn_of(call->request) == admin->turn) {
        admin->turn = 0;
        admin->turn_ends = call->now.mono;
    }
    admin_reply_json(call->response, json_object());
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

static void
serve_readiness(void *self, const struct admin_call *call)
{
    const struct admin *admin = self;
    admin->serve_ready(self, call);
}

static void
serve_prometheus(void *self, const struct admin_call *call)
{
    const struct admin *admin = self;
    admin->serve_metrics(self, call);
}

/* How each kind of monitoring page is served. Probes need no token, as at /healthz and /readyz. */
static const struct admin_page monitor_pages[MONITOR_KIND_NONE] = {
    [MONITOR_KIND_READING] = { .path = "/", .serve = serve_monitor },
    [MONITOR_KIND_CHANGE] = { .path = "/", .change = serve_monitor },
    [MONITOR_KIND_LIVENESS] = { .path = "/", .serve = admin_serve_health, .is_open = true },
    [MONITOR_KIND_READINESS] = { .path = "/", .serve = serve_readiness, .is_open = true },
    [MONITOR_KIND_PROMETHEUS] = { .path = "/", .serve = serve_prometheus },
};

/* Where admin/monitor has a page of the same path, it is meant by who likes JSON better. NULL: there is none. */
static const struct admin_page *
choose_page(const struct admin *admin, const struct admin_page *pages, size_t page_count,
    const struct http_request *request)
{
    const struct admin_page *own = NULL;
    enum monitor_kind kind = monitor_kind_of(request->path);
    for (size_t i = 0; own == NULL && i < page_count; i++) {
        own = is_page(&pages[i], request->path) ? &pages[i] : NULL;
    }
    if (admin->monitor == NULL || kind == MONITOR_KIND_NONE) {
        return own;
    }
    const char *usual = span_is(request->path, "/") ? "text/html" : "text/plain";
    if (own != NULL && !http_accept_prefers(request->accept, "application/json", usual)) {
        return own;
    }
    return &monitor_pages[kind];
}

/* A route may have used jansson for an answer in another format, or for what its stream will write. */
static void
fail_if_incomplete(struct http_response *response)
{
    if (!json_memory_has_failed()) {
        return;
    }
    if (response->stream != NULL) {
        response->stream->release(response->stream);
        response->stream = NULL;
    }
    admin_reply_json(response, NULL);
}

static void
dispatch(struct admin *admin, const struct admin_page *pages, size_t page_count,
    const struct http_request *request, struct http_response *response)
{
    json_memory_begin_task();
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
    if (request->method == HTTP_GET ? page->serve == NULL
                                    : request->method != HTTP_POST || page->change == NULL) {
        reply_method(response, page);
        return;
    }
    struct http_arguments arguments = { .count = 0 };
    struct admin_token of_sibling = { .role = CONFIG_ROLE_CHANGE };
    (void)snprintf(of_sibling.name, sizeof(of_sibling.name), "%s",
        request->via == NULL ? "" : request->token_name);
    const struct admin_call call = {
        .request = request,
        .arguments = &arguments,
        .response = response,
        .token = request->via != NULL
                     ? &of_sibling
                     : admin_access_find_token(&admin->access, request->authorization),
        .now = admin_now(admin),
    };
    if (may_pass(admin, page, &call)) {
        if (http_arguments_read(request->query, &arguments)) {
            handle_in_turn(admin, page, &call);
        } else {
            arguments.count = 0;
            admin_reply_error(response, 400, "the query has a broken escape or too many arguments");
        }
    }
    fail_if_incomplete(response);
    json_memory_begin_task(); /* the audit record */
    if (request->method == HTTP_POST && page->change != admin_end_turn && response->status != 409 &&
        admin->log != NULL) {
        LOG_INFO(admin->log, "admin.change", LOG_SPAN("path", request->path),
            LOG_TEXT("token", call.token == NULL ? "" : call.token->name),
            LOG_TEXT("peer", request->peer), LOG_U64("status", response->status),
            LOG_TEXT("via", request->via == NULL ? "" : request->via));
    }
    if (admin->on_answered != NULL) {
        admin->on_answered(admin, &call);
    }
}

void
admin_serve(struct admin *admin, const struct admin_page *pages, size_t page_count,
    const struct http_request *request, struct http_response *response)
{
    dispatch(admin, pages, page_count, request, response);
    /* Point to the description, so that a client can discover it from any answer (RFC 8631). */
    CHECK(response->header_count < HTTP_HEADER_COUNT_MAX);
    response->headers[response->header_count++] =
        (struct http_header){ "link", "<" ADMIN_OPENAPI_PATH ">; rel=\"service-desc\"" };
}

void
admin_serve_monitor(void *owner, const struct http_request *request, struct http_response *response)
{
    struct admin *admin = owner;
    const struct admin_call call = {
        .request = request, .response = response, .now = admin_now(admin)
    };
    json_memory_begin_task();
    enum monitor_kind left = monitor_serve_port(admin->monitor, request, response);
    if (left != MONITOR_KIND_NONE) {
        monitor_pages[left].serve(admin, &call);
    }
    fail_if_incomplete(response);
    json_memory_begin_task(); /* the audit record */
    if (request->method == HTTP_POST && span_is(request->path, "/alerts/acknowledge") &&
        admin->on_answered != NULL) {
        admin->on_answered(admin, &call);
    }
}
