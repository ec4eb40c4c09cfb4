/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin.h - the admin interface: pages over http.h that show what the engine's snapshot says
 * (docs/reference/mpregctl.md has the keys, docs/reference/metrics.md the metrics).
 *
 * Every page is made from the same structs (node_stats, bridge_stats, bridge_link_stats). GET and HEAD read. A change is a
 * POST, and needs a bearer token (RFC 6750) with the role change. If tokens are configured, reading from another machine needs
 * one too, except for the health pages.
 *
 * On a loopback address only requests to a loopback name are answered, or to one of admin.allowed_hosts: a web page whose
 * name its owner lets lead there (DNS rebinding) reads nothing.
 *
 * admin_node.h and admin_bridge.h hold the pages of the two programs; this is what they share.
 */
#ifndef ADMIN_ADMIN_H
#define ADMIN_ADMIN_H

#include "admin/common/admin_json.h"
#include "admin/monitor/monitor.h"
#include "config/config_common.h"
#include "config/reloader.h"
#include "core/member/member.h"
#include "host/http/http.h"
#include "host/loop/runtime.h"
#include "host/loop/runtime_certificates.h"

/* Tokens are copies, and outlive a reloaded configuration. */
struct admin_token {
    char name[CONFIG_NAME_SIZE_MAX + 1];
    char text[CONFIG_TOKEN_SIZE_MAX + 1];
    enum config_role role;
};

/* A sibling passes on the name of its client's token, or an empty one. */
static inline bool
admin_token_is_given(const struct admin_token *token)
{
    return token != NULL && token->name[0] != '\0';
}

/* Zeroed: no tokens. */
struct admin_access {
    struct admin_token tokens[CONFIG_TOKENS_MAX + 1];
    size_t token_count;
    bool require_token; /* for reading over loopback too */
};

/* The token of admin.token_file gets the name "token_file". */
void admin_access_set(struct admin_access *access, const struct config_admin *config);

/* Where time and the runtime's counts come from: the runtime, or a test. */
struct admin_source {
    void *owner;
    struct now (*now)(void *owner);
    struct runtime_stats (*stats)(void *owner);
    /* As runtime_list_expiries(); NULL: there are no certificates. */
    void (*list_expiries)(
        void *owner, enum runtime_certificate_use use, tls_visit_expiry visit, void *visitor);
};

struct admin_call;

struct admin {
    const char *program; /* "mpreg-node" */
    struct now started;
    struct admin_source source;
    struct admin_access access;
    struct log *log; /* or NULL */
    uint64_t turn;   /* of the client whose change came last */
    struct instant turn_ends;
    /* After each request to a route, also a refused one; or NULL. */
    void (*on_answered)(struct admin *admin, const struct admin_call *call);
    /* Where it listens, and by which names it answers there; NULL: by all. */
    const struct config_admin *config;
    struct reloader *reloader;
    const struct runtime *runtime; /* whose certificates are shown; NULL: there are none */
    struct monitor *monitor; /* its pages are answered too, where they are not ours; or NULL */
    void (*serve_metrics)(void *self, const struct admin_call *call); /* set with `monitor` */
    void (*serve_ready)(void *self, const struct admin_call *call);   /* likewise */
};

/* The source of a running program; `runtime` outlives it. */
struct admin_source admin_runtime_source(struct runtime *runtime);

/* The time of the program. `admin` begins with a struct admin. */
struct now admin_now(const void *admin);

/* One request on its way through a page. */
struct admin_call {
    const struct http_request *request;
    const struct http_arguments *arguments; /* of its query */
    struct http_response *response;
    const struct admin_token *token; /* NULL: anonymous */
    struct now now;
};

/* http_config.body_size_max: without the token nothing large is even read. `owner` begins with a struct admin. */
size_t admin_body_size_max(void *owner, const struct http_request *request);

struct admin_page {
    const char *path; /* "/a/{b}": all below "/a/" */
    void (*serve)(
        void *self, const struct admin_call *call); /* GET; NULL: there is nothing to read */
    void (*change)(void *self, const struct admin_call *call); /* POST; NULL: only reading */
    bool is_open;      /* to everybody, whatever the token */
    bool is_private;   /* reading needs the role change, also on this machine */
    bool for_siblings; /* a sibling bridge may pass requests for it on */
    bool takes_turn;   /* its change has an outcome that is read later */
};

/* Find the page and let it answer; 404 (which names the pages), 401, 403 and 405 are answered here. */
void admin_serve(struct admin *admin, const struct admin_page *pages, size_t page_count,
    const struct http_request *request, struct http_response *response);

/* http_config.on_request of the monitoring port. `owner` begins with a struct admin. */
void admin_serve_monitor(
    void *owner, const struct http_request *request, struct http_response *response);

/* ---- Answers ---- */

/* Takes `json`, which may be NULL: no memory, 500. */
void admin_reply_json(struct http_response *response, json_t *json);

/* Answer with JSON from a stream. Returns `size` zeroed bytes that begin with it, for `release` to free(). NULL: answered with 500. */
MUST_CHECK void *admin_reply_later(const struct admin_call *call, size_t size,
    bool (*next)(struct http_stream *http, struct buf *body),
    void (*release)(struct http_stream *http));

/* {"error": message}. Returns false, as readers of a request do when they have answered it. */
bool admin_reply_error(struct http_response *response, uint16_t status, const char *message);

/* 409 with "retry": true: the obstacle goes away by itself. */
void admin_reply_busy(struct http_response *response, const char *message);

/* POST /v1/turn/end */
void admin_end_turn(void *self, const struct admin_call *call);

/* "ok" */
void admin_serve_health(void *self, const struct admin_call *call);

/* admin_certificates.c; `self` begins with a struct admin. */
void admin_serve_certificates(void *self, const struct admin_call *call);

/* admin_reload.c; `self` begins with a struct admin, whose reloader is there. */
void admin_reload_serve(void *self, const struct admin_call *call);
void admin_reload_change(void *self, const struct admin_call *call);

/* For the table of pages. Values of the configuration are shown to those who may change it. */
#define ADMIN_RELOAD_PAGE                                                                          \
    {                                                                                              \
        .path = "/v1/reload", .serve = admin_reload_serve, .change = admin_reload_change,          \
        .is_private = true, .takes_turn = true                                                     \
    }

#define ADMIN_OPENAPI_PATH "/v1/openapi.yaml"

/* admin_page.c; "/", "/page/{file}" and the OpenAPI description */
void admin_serve_page(void *self, const struct admin_call *call);
#define ADMIN_PAGE_FILES                                                                           \
    { .path = ADMIN_OPENAPI_PATH, .serve = admin_serve_page, .is_open = true },                    \
        { .path = "/", .serve = admin_serve_page, .is_open = true },                               \
    {                                                                                              \
        .path = "/page/{file}", .serve = admin_serve_page, .is_open = true                         \
    }

/* 200 or 503, {"ready": bool, "reasons": [...]}. Takes `reasons`: texts, none when ready. */
void admin_reply_ready(struct http_response *response, bool ready, json_t *reasons);

/* ---- JSON ---- */

/* The beginning of /v1/status: program, version, started_at, uptime_seconds. */
json_t *admin_identity(const struct admin *admin, struct now now);

/* What both programs show of being a member: connections, nodes, refusals. */
json_t *admin_cluster(struct member *member, const struct member_stats *stats, struct now now);

/* The advertisements that cannot be read, of one list of a delta, such as "functions"; NULL: of all. */
json_t *admin_list_skipped(const struct member *member, const char *list);
/* The member "more_skipped" beside such a list: the bridge keeps no further ones. */
bool admin_has_more_skipped(const struct member *member);

json_t *admin_memory(size_t used, size_t peak);

uint64_t admin_sum(const uint64_t *counts, uint32_t count);

/* ---- Query arguments ---- */

/* Functions in one answer of /v1/functions, unless `limit` says otherwise. */
#define ADMIN_FUNCTIONS_DEFAULT 10000u
#define ADMIN_FUNCTIONS_MAX     1000000u

/* For ?search=: upper and lower case are the same, in ASCII. */
bool admin_contains(struct span text, struct span part);

/* The value of the first argument with this name. false: there is none. */
bool admin_query(const struct admin_call *call, const char *name, struct span *value);

/* The argument names one of `names`, whose flag in `chosen` is set; without it all are set. false: answered with 400 and `fault`. */
MUST_CHECK bool admin_query_choice(const struct admin_call *call, const char *name,
    const char *const *names, size_t count, bool *chosen, const char *fault);

/* Read a time, a duration before `now`, "today" or "yesterday". Days begin in UTC. */
MUST_CHECK bool admin_parse_time(struct span given, struct wall now, struct wall *time);

/* A number up to `max`; when the query does not have it, *value stays. false: answered with 400. */
MUST_CHECK bool admin_query_number(
    const struct admin_call *call, const char *name, uint64_t max, uint64_t *value);

#endif
