/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_route.c - /v1/ledger: asks each sibling for its part, and answers with the sum. */
#include <stdlib.h>
#include <string.h>

#include "admin/ledger/ledger_merge.h"
#include "admin/stability/report.h"
#include "admin/store/admin_state_parts.h"
#include "config/config_common.h"

/* The rows of all siblings are in memory together, so their number is limited. */
#define ROWS_DEFAULT 200u
#define ROWS_MAX     1000u

#define SIBLING_TIMEOUT_NS (3 * SEC_NS)

struct asked_sibling {
    json_t *status; /* its item in "bridges" */
    json_t *url;    /* NULL: its request has ended, or it is not asked */
    struct sibling_request request;
};

/* A step handles one row of its stage. */
enum stage {
    STAGE_OWN_PART = 0,
    STAGE_MERGE,
    STAGE_FUNCTIONS, /* these two write the lists of the answer */
    STAGE_PARTNERS,
};

struct gathering {
    struct admin_stream stream;
    struct admin_bridge *admin;
    bool is_for_sibling; /* the answer is the own part, and not a sum */
    enum stage stage;
    size_t row; /* the next one, in `part` or in the list that is being written */
    struct ledger_part own;
    json_t *part;             /* that is being merged; or NULL */
    struct admin_token token; /* of the client, without its text; a sibling needs its name */
    json_t *sum;
    json_t *answer;
    json_t *bridges;
    size_t count;
    struct asked_sibling siblings[ADMIN_SIBLINGS_MAX];
};

static void
release(void *state)
{
    struct gathering *gathering = state;
    for (size_t i = 0; i < gathering->count; i++) {
        sibling_request_end(&gathering->siblings[i].request);
        json_decref(gathering->siblings[i].url);
        json_decref(gathering->siblings[i].status);
    }
    json_decref(gathering->sum);
    json_decref(gathering->bridges);
    json_decref(gathering->part);
    json_decref(gathering->answer);
    ledger_part_end(&gathering->own);
}

static void
ask(struct gathering *gathering, struct asked_sibling *sibling)
{
    struct reason query;
    reason_set(&query, "limit=%zu&federation=%s", gathering->own.request.limit,
        gathering->own.request.federation.text);
    const struct http_request http = { .query = span_from_text(query.text) };
    const struct admin_call call = { .request = &http,
        .token = gathering->own.request.shows_messages ? &gathering->token : NULL };
    sibling_request_begin(&sibling->request, &gathering->admin->siblings.channel,
        json_string_value(sibling->url), SPAN("/v1/ledger"), &call);
    sibling->request.deadline = instant_after(admin_now(gathering->admin).mono, SIBLING_TIMEOUT_NS);
}

/* A sibling that has not answered in the last round is not asked, so that it delays no answer. */
static void
add_sibling(struct gathering *gathering, const json_t *entry)
{
    struct asked_sibling *sibling = &gathering->siblings[gathering->count++];
    json_t *error = json_object_get(entry, "error");
    sibling->status =
        json_pack("{s:O,s:O*}", "bridge", json_object_get(entry, "bridge"), "error", error);
    sibling->url = error != NULL ? NULL : json_incref(json_object_get(entry, "url"));
    (void)json_array_append(gathering->bridges, sibling->status);
    if (sibling->url != NULL) {
        ask(gathering, sibling);
    }
}

static void
take_answer(struct gathering *gathering, struct asked_sibling *sibling)
{
    const struct reason fault = sibling->request.fault;
    json_t *part = fault.text[0] != '\0' ? NULL : admin_parse(buf_span(&sibling->request.message));
    sibling_request_end(&sibling->request);
    if (json_is_array(json_object_get(part, "functions"))) {
        gathering->part = json_incref(part);
        (void)json_object_set_new(sibling->status, "has_ledger", json_true());
    } else {
        (void)json_object_set_new(sibling->status, "error",
            admin_string(fault.text[0] != '\0' ? fault.text : "it does not tell its usage"));
    }
    json_decref(sibling->url);
    sibling->url = NULL;
    json_decref(part);
}

/* Whether a bridge has pruned the function, and no running one holds it now. Retiring it changes nothing here. */
static bool
is_pruned_now(const struct record *record, const struct record_subject *subject)
{
    const uint64_t running = record->live | UINT64_C(1) << record->self;
    uint64_t seen = 0; /* the witnesses whose last mark was read */
    bool is_pruned = false;
    for (uint32_t i = subject->mark_count; i-- > 0;) {
        const struct record_state state = subject->marks[i].state;
        const uint64_t witness = UINT64_C(1) << subject->marks[i].witness;
        if (state.reason == RECORD_RETIRED || (seen & witness) != 0) {
            continue;
        }
        if (record_state_is_held(state) && (running & witness) != 0) {
            return false;
        }
        seen |= witness;
        is_pruned = is_pruned || state.is_gone;
    }
    return is_pruned;
}

/* What the record has of a row's function. An export can have had several names on its link. */
enum { SEEN_HELD = 1, SEEN_GONE = 2, SEEN_VERSION_MISSED = 4 };

static uint8_t
judge_subject(struct record *record, const struct record_subject *subject)
{
    const struct window now = { record->now_ms - 1, record->now_ms };
    struct period outage;
    bool is_gone = is_pruned_now(record, subject);
    if (subject->key.version.size == 0) {
        return is_gone ? SEEN_GONE : SEEN_HELD;
    }
    return is_gone && report_is_in_use(record, subject, now) &&
                   timeline_find_outage(record, subject, &outage)
               ? SEEN_VERSION_MISSED
               : 0;
}

/* Add to `seen`, which has an item for each row, what the record has of the rows of this link. */
static void
judge_link(struct record *record, const struct record_link *link, const json_t *rows, uint8_t *seen)
{
    json_t *imports = json_object(); /* the index of each row, by its function */
    json_t *exports = json_object();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *name = json_string_value(json_object_get(row, "link"));
        const char *direction = json_string_value(json_object_get(row, "direction"));
        if (name != NULL && direction != NULL &&
            span_equal(session_name_link(span_from_text(name)), link->name)) {
            (void)json_object_set_new(strcmp(direction, "import") == 0 ? imports : exports,
                json_string_value(json_object_get(row, "function")), admin_u64(i));
        }
    }
    const struct record_subject *subject = NULL;
    uint64_t cursor = 0;
    while (json_object_size(imports) + json_object_size(exports) > 0 &&
           (subject = map_scan(&link->functions, &cursor)) != NULL) {
        bool is_import = subject->key.kind == RECORD_IMPORT;
        const struct span name = is_import ? subject->key.name : subject->source;
        const json_t *index =
            json_object_getn(is_import ? imports : exports, (const char *)name.data, name.size);
        if (index != NULL) {
            seen[json_integer_value(index)] |= judge_subject(record, subject);
        }
    }
    json_decref(imports);
    json_decref(exports);
}

/* Give each row `gone`. Calls of a function that is gone fail at their callers, so its figures look well. */
static void
mark_gone(struct record *record, const json_t *rows)
{
    uint8_t seen[ROWS_MAX] = { 0 };
    CHECK(json_array_size(rows) <= ROWS_MAX);
    if (record != NULL) {
        LIST_EACH (const struct record_link, link, &record->links, in_all) {
            if (!list_empty(&link->gone)) {
                judge_link(record, link, rows, seen);
            }
        }
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        (void)json_object_set_new(json_array_get(rows, i), "gone",
            json_boolean(seen[i] == SEEN_GONE || (seen[i] & SEEN_VERSION_MISSED) != 0));
    }
}

/* Take the answer of one sibling that has ended. false: none is awaited any more. */
static bool
await_sibling(struct gathering *gathering)
{
    bool is_waiting = false;
    for (size_t i = 0; i < gathering->count; i++) {
        struct asked_sibling *sibling = &gathering->siblings[i];
        if (sibling->url != NULL &&
            sibling_request_is_done(&sibling->request, gathering->stream.now.mono)) {
            take_answer(gathering, sibling);
            return true;
        }
        is_waiting = is_waiting || sibling->url != NULL;
    }
    gathering->stream.http.pause_ms = is_waiting ? SIBLINGS_POLL_MS : 0;
    return is_waiting;
}

/* false: all parts are in the sum. */
static bool
merge_next(struct gathering *gathering)
{
    if (gathering->part == NULL) {
        return await_sibling(gathering);
    }
    if (!ledger_merge_add(gathering->sum, gathering->part, gathering->row++)) {
        json_decref(gathering->part);
        gathering->part = NULL;
        gathering->row = 0;
    }
    return true;
}

/* NULL: no memory. */
static json_t *
make_answer(struct gathering *gathering)
{
    if (gathering->is_for_sibling) {
        return json_incref(gathering->own.json);
    }
    json_t *answer = ledger_merge_order(gathering->sum, gathering->own.request.limit);
    gathering->sum = NULL;
    mark_gone(gathering->admin->record, json_object_get(answer, "functions"));
    (void)json_object_set(answer, "bridges", gathering->bridges);
    (void)json_object_set_new(
        answer, "has_messages", json_boolean(gathering->own.request.shows_messages));
    return answer;
}

/* Write the next row of the answer's list. false: the list has ended, and is removed from the answer. */
static bool
write_next(struct gathering *gathering, const char *key)
{
    json_t *list = json_object_get(gathering->answer, key);
    json_t *row = json_incref(json_array_get(list, gathering->row));
    if (row == NULL) {
        (void)json_object_del(gathering->answer, key);
        gathering->row = 0;
        return false;
    }
    (void)json_array_set_new(
        list, gathering->row++, json_null()); /* so each is freed in its step */
    if (!gathering->is_for_sibling) {
        ledger_merge_finish_row(row);
    }
    admin_stream_add(&gathering->stream, row);
    return true;
}

static bool
step(void *state)
{
    struct gathering *gathering = state;
    struct admin_stream *stream = &gathering->stream;
    const char *partners = gathering->is_for_sibling ? "links" : "partners";
    switch (gathering->stage) {
    case STAGE_OWN_PART:
        if (!ledger_part_step(&gathering->own, stream->now)) {
            gathering->part = gathering->is_for_sibling ? NULL : json_incref(gathering->own.json);
            gathering->stage = STAGE_MERGE;
        }
        break;
    case STAGE_MERGE:
        if (!merge_next(gathering)) {
            gathering->answer = make_answer(gathering);
            stream->json.buf->overflowed |= gathering->answer == NULL;
            admin_stream_begin_list(stream, json_object(), "functions");
            gathering->stage = STAGE_FUNCTIONS;
        }
        break;
    case STAGE_FUNCTIONS:
        if (!write_next(gathering, "functions")) {
            json_end_array(&stream->json);
            json_put_array(&stream->json, partners);
            gathering->stage = STAGE_PARTNERS;
        }
        break;
    case STAGE_PARTNERS:
        return write_next(gathering, partners) ||
               admin_stream_end_list(stream, json_incref(gathering->answer));
    }
    return true;
}

/* Siblings may name their links differently, so a link stands for its federation. false: answered with an error. */
static bool
query_federation(
    const struct admin_bridge *admin, const struct admin_call *call, struct reason *federation)
{
    uint32_t link = ADMIN_ANY_LINK;
    struct span name = SPAN("");
    if (!admin_bridge_query_link(admin, call, &link)) {
        return false;
    }
    if (link != ADMIN_ANY_LINK) {
        name = bridge_link_stats(admin->bridge, session_id_link(link)).federation;
    } else {
        (void)admin_query(call, "federation", &name);
    }
    reason_set(federation, "%.*s", SPAN_ARGS(name));
    return name.size == 0 || config_check_federation(federation->text) == NULL ||
           admin_reply_error(call->response, 400, "this is not the name of a federation");
}

void
admin_state_serve_ledger(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    uint64_t limit = ROWS_DEFAULT;
    uint64_t asks_siblings = 1;
    struct reason federation;
    if (!query_federation(admin, call, &federation) ||
        !admin_query_number(call, "limit", ROWS_MAX, &limit) ||
        !admin_query_number(call, "siblings", 1, &asks_siblings)) {
        return;
    }
    const struct ledger_request request = { .limit = limit,
        .federation = federation,
        .shows_messages = admin_token_is_given(call->token) && admin->state != NULL &&
                          admin->state->usage.ledger.keeps_messages };
    struct gathering *gathering = admin_stream_create(self, call, sizeof(*gathering), step);
    if (gathering == NULL) {
        return;
    }
    gathering->stream.release = release;
    gathering->admin = admin;
    gathering->is_for_sibling = call->request->via != NULL;
    ledger_part_begin(
        &gathering->own, admin->state == NULL ? NULL : &admin->state->usage, &request, call->now);
    if (gathering->is_for_sibling) {
        return;
    }
    gathering->sum = json_object();
    gathering->bridges =
        json_pack("[{s:o,s:b}]", "bridge", admin_text(admin->name), "has_ledger", true);
    if (request.shows_messages) {
        memcpy(gathering->token.name, call->token->name, sizeof(gathering->token.name));
    }
    for (size_t i = 0; asks_siblings == 1 && i < ADMIN_SIBLINGS_MAX; i++) {
        if (admin->siblings.slots[i].entry != NULL) {
            add_sibling(gathering, admin->siblings.slots[i].entry);
        }
    }
}
