/* SPDX-License-Identifier: Apache-2.0 */
/* admin_state_routes.c - answers that wait for the disk: to changes, and from the audit and the usage. */
#include <stdlib.h>

#include "admin/common/policy_json.h"
#include "admin/store/admin_state_parts.h"

#define POLL_MS 2u
/* A client that has gone is noticed only by writing to it, so a space is sent after this many polls. */
#define POLLS_A_SPACE 25u
/* A query waits so many polls for its turn. */
#define POLLS_MAX  10000u
#define PIECE_SIZE ((size_t)256 * 1024)

#define AUDIT_DEFAULT 100u
#define AUDIT_MAX     1000u
#define USAGE_DEFAULT 1000u
#define USAGE_MAX     50000u

struct waiting {
    struct http_stream http;
    struct admin_state *state;
    uint64_t change;           /* the one to wait for; 0: the next round tells */
    struct state_batch *batch; /* of a query that has not begun */
    struct state_query *query;
    size_t sent;
    uint32_t polls;
};

static void
release(struct http_stream *http)
{
    struct waiting *waiting = CONTAINER_OF(http, struct waiting, http);
    state_batch_free(waiting->batch);
    state_query_free(waiting->query);
    free(waiting);
}

/* NULL: no memory; the client gets 500. */
static struct waiting *
begin_waiting(struct admin_state *state, const struct admin_call *call,
    bool (*next)(struct http_stream *http, struct buf *body))
{
    struct waiting *waiting = admin_reply_later(call, sizeof(*waiting), next, release);
    if (waiting != NULL) {
        waiting->state = state;
    }
    return waiting;
}

/* Whether the changes before the request are still on their way to the disk. If not, *fault is empty or says why they failed. */
static bool
must_wait(struct waiting *waiting, struct reason *fault)
{
    struct admin_state *state = waiting->state;
    waiting->http.pause_ms = POLL_MS;
    if (waiting->change == 0 && state->due.ns == 0) {
        return true;
    }
    waiting->change = waiting->change == 0 ? state->changed : waiting->change;
    bool has_failed = stored_changes_submit(state, fault);
    if (state->stored >= waiting->change) {
        fault->text[0] = '\0';
        return false;
    }
    return !has_failed;
}

/* ---- Changes ---- */

static bool
finish_answer(struct http_stream *http, struct buf *body)
{
    struct reason fault;
    if (must_wait(CONTAINER_OF(http, struct waiting, http), &fault)) {
        return true;
    }
    if (fault.text[0] == '\0') {
        buf_add_text(body, ",\"stored\":true");
    } else {
        buf_add_text(body, ",\"stored\":false,\"not_stored\":");
        json_add_string(body, span_from_text(fault.text));
    }
    buf_add_text(body, "}\n");
    return false;
}

/* The end of the answer's JSON object is held back, so clients that know nothing of storing wait too. */
void
admin_state_on_answered(struct admin *admin, const struct admin_call *call)
{
    struct admin_state *state = CONTAINER_OF(admin, struct admin_bridge, admin)->state;
    struct span path = call->request->path;
    struct buf *body = call->response->body;
    if (call->request->method == HTTP_POST && audit_sources_note_request(state, call)) {
        state->due.ns = 0;
    } else if (call->request->method != HTTP_GET || call->response->status != 200 ||
               (!span_is(path, "/v1/policy") && !span_is(path, "/v1/reload"))) {
        return;
    }
    const uint8_t *end = body->size == 0 ? NULL : memrchr(body->data, '}', body->size);
    if (end != NULL && call->response->stream == NULL) {
        body->size = (size_t)(end - body->data);
        (void)begin_waiting(state, call, finish_answer);
    }
}

/* ---- Queries ---- */

static bool
send_result(struct http_stream *http, struct buf *body)
{
    struct waiting *waiting = CONTAINER_OF(http, struct waiting, http);
    struct reason fault;
    if (waiting->sent == 0 && ++waiting->polls % POLLS_A_SPACE == 0) {
        buf_add_u8(body, ' ');
    }
    if (waiting->batch != NULL) {
        if (must_wait(waiting, &fault) ||
            (!state_can_query(waiting->state->disk) && waiting->polls < POLLS_MAX)) {
            return true;
        }
        waiting->query = state_take_query(waiting->state->disk, waiting->batch);
        waiting->batch = NULL;
    }
    struct span result =
        waiting->query == NULL
            ? SPAN("{\"error\":\"too many queries are waiting for state_dir; try again\"}\n")
            : state_query_result(waiting->query);
    http->pause_ms = result.size == 0 ? POLL_MS : 0;
    if (result.size == 0) {
        return true;
    }
    size_t size =
        result.size - waiting->sent < PIECE_SIZE ? result.size - waiting->sent : PIECE_SIZE;
    buf_add(body, span_part(result, waiting->sent, size));
    waiting->sent += size;
    return waiting->sent < result.size;
}

/* The batch for the query's statement. NULL: answered. */
static struct state_batch *
begin_query(const struct admin_bridge *admin, const struct admin_call *call)
{
    if (admin->state == NULL || admin->state->disk == NULL) {
        admin_reply_error(call->response, 409,
            "this bridge keeps no records: set state_dir in its configuration");
        return NULL;
    }
    struct waiting *waiting = begin_waiting(admin->state, call, send_result);
    if (waiting == NULL) {
        return NULL;
    }
    waiting->batch = state_batch_create();
    return waiting->batch;
}

/* Without the argument `since`, *from stays. false: answered. */
static bool
read_since(const struct admin_call *call, struct wall *from)
{
    struct span since;
    return !admin_query(call, "since", &since) ||
           (admin_parse_time(since, call->now.wall, from) && from->ns <= call->now.wall.ns) ||
           admin_reply_error(call->response, 400,
               "since must be a duration such as 7d, or a past time such as 2026-12-01");
}

/* Both ends are rounded down to the hour, so that adjacent periods add up. *until_ms is INT64_MAX unless it has passed. false: answered. */
static bool
read_period(const struct admin_call *call, int64_t *from_ms, int64_t *until_ms)
{
    const struct wall now = call->now.wall;
    struct wall until = now;
    struct span given;
    if (admin_query(call, "until", &given) && !admin_parse_time(given, now, &until)) {
        return admin_reply_error(call->response, 400,
            "until must be a duration such as 1d, or a time such as 2026-12-02");
    }
    bool has_passed = until.ns < now.ns;
    struct wall from = { (has_passed ? until.ns : now.ns) - (int64_t)(86400 * SEC_NS) };
    if (!read_since(call, &from)) {
        return false;
    }
    *from_ms = stored_time(from) / USAGE_HOUR_MS * USAGE_HOUR_MS;
    *until_ms = has_passed ? stored_time(until) / USAGE_HOUR_MS * USAGE_HOUR_MS : INT64_MAX;
    return *from_ms < *until_ms ||
           admin_reply_error(call->response, 400, "until must lie in a later hour than since");
}

void
admin_state_serve_audit(void *self, const struct admin_call *call)
{
    struct wall from = { 0 };
    uint64_t limit = AUDIT_DEFAULT;
    uint64_t before = INT64_MAX;
    bool is_valid = read_since(call, &from) &&
                    admin_query_number(call, "limit", AUDIT_MAX, &limit) &&
                    admin_query_number(call, "before", INT64_MAX, &before);
    struct state_batch *batch = is_valid ? begin_query(self, call) : NULL;
    if (batch != NULL) {
        const struct log_sink_time since = log_sink_time(from);
        STATE_ADD(batch, STATE_QUERY_AUDIT, STATE_TEXT(since.text), STATE_NUMBER(before),
            STATE_NUMBER(limit),
            STATE_NUMBER(call->token != NULL && call->token->role == CONFIG_ROLE_CHANGE));
    }
}

void
admin_state_serve_verify(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct span hash = SPAN_NONE;
    (void)admin_query(call, "hash", &hash);
    if (hash.size > 0 && hash.size != sizeof(admin->state->audit.stored.text) - 1) {
        (void)admin_reply_error(call->response, 400, "hash must have all of its 64 digits");
        return;
    }
    struct state_batch *batch = begin_query(admin, call);
    if (batch != NULL) {
        STATE_ADD(batch, STATE_QUERY_VERIFY, STATE_TEXT(admin->state->audit.stored.text),
            STATE_SPAN(hash));
    }
}

void
admin_state_serve_usage(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    int64_t from_ms = 0;
    int64_t until_ms = 0;
    struct span link = SPAN_NONE;
    uint64_t limit = USAGE_DEFAULT;
    uint64_t details = 0;
    bool is_of_partners = false;
    bool is_valid = read_period(call, &from_ms, &until_ms) &&
                    admin_bridge_query_view(call, &is_of_partners) &&
                    admin_query_number(call, "limit", USAGE_MAX, &limit) &&
                    admin_query_number(call, "details", 1, &details);
    struct state_batch *batch = is_valid ? begin_query(admin, call) : NULL;
    (void)admin_query(call, "link", &link);
    if (batch != NULL) {
        stored_statistics_submit(admin->state, call->now);
        STATE_ADD(batch, STATE_QUERY_USAGE, STATE_NUMBER(from_ms),
            STATE_NUMBER(until_ms == INT64_MAX ? stored_time(call->now.wall) : until_ms),
            STATE_SPAN(link), STATE_NUMBER(limit), STATE_NUMBER(details),
            STATE_NUMBER(is_of_partners), STATE_NUMBER(until_ms));
    }
}

/* ---- From memory ---- */

void
admin_state_serve_policy(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    uint32_t link = 0;
    if (!admin_bridge_query_link(admin, call, &link)) {
        return;
    }
    const struct policy_set *set = &policy_store_in_use(admin->policies)->set;
    uint32_t count = 0;
    uint32_t only = 0;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (link == ADMIN_ANY_LINK || session_id_link(link) == i) {
            only = i;
            count++;
        }
    }
    if (count != 1) {
        admin_reply_error(call->response, 400, "name one of the configured links (--link)");
        return;
    }
    const struct bridge_link_stats stats = bridge_link_stats(admin->bridge, only);
    admin_reply_json(call->response,
        json_pack("{s:o,s:o,s:o,s:o}", "federation", admin_text(admin->federation), "link",
            admin_text(stats.name), "link_federation", admin_text(stats.federation), "source",
            set->of_link[only] == NULL ? json_null()
                                       : policy_source_json(set->of_link[only]->loaded)));
}
