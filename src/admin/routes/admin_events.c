/* SPDX-License-Identifier: Apache-2.0 */
/* admin_events.c - /v1/events: what became of functions, links, calls, policies and clocks, one by one, and why. */
#include "admin/stability/past_events.h"
#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_bridge.h"

#define EVENTS_DEFAULT    100u
#define EVENTS_MAX        20000u
#define EVENTS_A_STEP     128u
#define EVENTS_FOLDED_MAX 100u

struct question {
    struct admin_stream stream;
    const struct admin_bridge *admin;
    bool kinds[ADMIN_EVENT_KIND_COUNT];
    uint32_t link;        /* or ADMIN_ANY_LINK */
    struct span reason;   /* of functions, so only their events have it; empty: any */
    struct span function; /* by one of its names; empty: any, and what is not about functions */
    uint64_t after;       /* only those with a higher number */
    uint64_t last;        /* the newest event at the time of the request */
    uint64_t limit;
    /* With `since` or `until`, prunes and returns come from the record. */
    bool has_period;
    bool is_searching;
    bool is_link_removed;
    struct past_events past;
};

static const char *
will_name(enum bridge_event_will will)
{
    switch (will) {
    case BRIDGE_WILL_NOBODY:
        break;
    case BRIDGE_WILL_HERE:
        return "here";
    case BRIDGE_WILL_FAR:
        return "far";
    }
    return NULL;
}

/* All events have the keys of those of functions, so that readers of those find them. */
static json_t *
describe(const struct admin_bridge *admin, const struct admin_event *view)
{
    const struct bridge_event *event = &view->is;
    const struct rib_event *function = view->function;
    bool is_of_outage = function != NULL && view->kind != RIB_EVENT_REJECTED;
    bool is_call = function == NULL && event->kind == BRIDGE_EVENT_CALL && event->more == 0;
    json_t *json = json_pack("{s:o,s:o,s:s,s:o,s:s?,s:s,s:o,s:o,s:o,s:o}", "number",
        admin_u64(event->number), "at", admin_time(event->at), "kind",
        admin_event_kinds[view->kind], "link",
        event->session == SESSION_NONE ? json_null()
                                       : admin_bridge_session_name(admin, event->session),
        "direction", is_call || function != NULL ? admin_bridge_direction(event->direction) : NULL,
        "reason", event->reason, "function", admin_text_or_null(event->function), "rule",
        admin_text_or_null(event->rule), "text", admin_text_or_null(event->text), "age_seconds",
        is_of_outage ? admin_seconds(function->age_ns) : json_null());
    if (is_of_outage) {
        (void)json_object_set_new(json, "passed_as", admin_text_or_null(function->passed_as));
        (void)json_object_set_new(json, "version", admin_text_or_null(function->version));
        (void)json_object_set_new(
            json, "party", admin_string_or_null(record_party_name(function->party)));
    }
    if (function != NULL) {
        if (function->renamed_to.size > 0) {
            (void)json_object_set_new(json, "renamed_to", admin_text(function->renamed_to));
        }
    } else if (event->kind == BRIDGE_EVENT_LINK) {
        (void)json_object_set_new(json, "by", admin_string_or_null(will_name(event->will)));
    } else if (is_call) {
        (void)json_object_set_new(json, "code", admin_u64((uint64_t)event->code));
        (void)json_object_set_new(json, "hop", admin_text_or_null(event->hop));
        (void)json_object_set_new(json, "seconds", admin_seconds(event->took_ns));
    } else if (event->kind == BRIDGE_EVENT_CALL) {
        (void)json_object_set_new(json, "calls", admin_u64(event->more));
    }
    return json;
}

static bool
is_wanted(const struct question *question, const struct admin_event *view)
{
    const struct bridge_event *event = &view->is;
    bool of_function = view->function != NULL;
    bool is_of_link =
        question->link == ADMIN_ANY_LINK ||
        (event->session != SESSION_NONE && admin_bridge_includes(question->link, event->session));
    /* The prunes that releases before 0.8.0 have stored have no party, and are not in the record. */
    bool is_of_period = !question->has_period ||
                        (window_has(question->past.window, event->at.ns / (int64_t)MS_NS) &&
                            !question->is_link_removed &&
                            (!of_function || view->function->party == RECORD_PARTY_NONE));
    return event->number <= question->last && is_of_link && is_of_period &&
           (question->function.size == 0 || span_equal(event->function, question->function) ||
               (of_function && (span_equal(view->function->renamed_to, question->function) ||
                                   span_equal(view->function->passed_as, question->function)))) &&
           (question->reason.size == 0 ||
               (of_function && span_is(question->reason, event->reason)));
}

/* From `event` on, the next one that is wanted. */
static struct admin_event
find_wanted(const struct question *question, struct admin_event event)
{
    while (event.is.number > question->after && !is_wanted(question, &event)) {
        event = admin_event_older(question->admin->bridge, &event);
    }
    return event.is.number > question->after ? event : (struct admin_event){ 0 };
}

/* `heads` has the next event of each kind. */
static void
begin_walk(const struct question *question, struct admin_event *heads)
{
    for (uint32_t kind = 0; kind < ADMIN_EVENT_KIND_COUNT; kind++) {
        heads[kind] = question->kinds[kind]
                          ? find_wanted(question, admin_event_newest(question->admin->bridge, kind))
                          : (struct admin_event){ 0 };
    }
}

/* The wanted events of all kinds, from new to old. false: none is left. */
static bool
walk(const struct question *question, struct admin_event *heads, struct admin_event *event)
{
    struct admin_event *next = &heads[0];
    for (int kind = 1; kind < ADMIN_EVENT_KIND_COUNT; kind++) {
        next = heads[kind].is.number > next->is.number ? &heads[kind] : next;
    }
    *event = *next;
    if (event->is.number != 0) {
        *next = find_wanted(question, admin_event_older(question->admin->bridge, next));
    }
    return event->is.number != 0;
}

/* Equal for events of one kind, link, direction and reason. */
static uint64_t
fold_key(const struct admin_event *event)
{
    static const struct hash_key key = { 0 };
    return hash_fold(&key,
        (uint64_t)event->is.session << 32 | event->kind << 1 | event->is.direction,
        span_from_text(event->is.reason));
}

static bool
end_answer(struct question *question)
{
    return admin_stream_end_list(
        &question->stream, json_pack("{s:o,s:b}", "gaps", gaps_describe(&question->past.gaps),
                               "more", question->past.has_more));
}

/* ?fold=1: the newest event of each key, and how many more there are like it. One step. */
static bool
step_folded(void *state)
{
    struct question *question = state;
    struct {
        uint64_t key;
        uint64_t similar;
        struct admin_event newest;
    } groups[EVENTS_FOLDED_MAX];
    struct admin_event heads[ADMIN_EVENT_KIND_COUNT];
    struct admin_event next;
    size_t count = 0;
    begin_walk(question, heads);
    while (walk(question, heads, &next)) {
        uint64_t key = fold_key(&next);
        size_t at = 0;
        while (at < count && groups[at].key != key) {
            at++;
        }
        if (at < count) {
            groups[at].similar++;
        } else if (count < question->limit && count < EVENTS_FOLDED_MAX) {
            groups[count].key = key;
            groups[count].similar = 0;
            groups[count++].newest = next;
        } else {
            question->past.has_more = true;
        }
    }
    while (count-- > 0) {
        json_t *json = describe(question->admin, &groups[count].newest);
        (void)json_object_set_new(json, "similar", admin_u64(groups[count].similar));
        admin_stream_add(&question->stream, json);
    }
    return end_answer(question);
}

/* Divide the limit: the engine's events get as much of it as they have among the newest of all. */
static void
share_limit(struct question *question)
{
    struct past_events *past = &question->past;
    struct admin_event heads[ADMIN_EVENT_KIND_COUNT];
    struct admin_event next;
    begin_walk(question, heads);
    while (walk(question, heads, &next)) {
        past_events_offer(past, &(struct past_event){ .at_ms = next.is.at.ns / (int64_t)MS_NS });
    }
    question->limit = 0;
    for (size_t i = 0; i < past->count; i++) {
        question->limit += past->events[i].function.link == NULL;
    }
}

/* Write the record's events up to this time. false: the step has written enough, and more are left. */
static bool
write_past(struct question *question, int64_t until_ms)
{
    struct past_events *past = &question->past;
    for (uint32_t i = 0; i < EVENTS_A_STEP; i++) {
        if (past->count == 0 || past->events[0].at_ms > until_ms) {
            return true;
        }
        const struct past_event found = past_events_pop(past);
        const struct record_subject *function =
            found.function.link == NULL ? NULL : report_resolve(found.function);
        if (function != NULL) {
            const struct rib_event event = prunes_describe(function, &found.outage, found.kind);
            const struct admin_event view = admin_event_of_function(&event);
            json_t *json = describe(question->admin, &view);
            (void)json_object_set_new(json, "link", admin_text(function->key.link));
            admin_stream_add(&question->stream, json);
        }
    }
    return false;
}

/*
 * The answer has the newest `limit` events of all kinds, oldest first. Events are linked from new to old, so each step
 * walks down to the last one written and keeps the batch just above it.
 */
static bool
step(void *state)
{
    struct question *question = state;
    struct admin_event batch[EVENTS_A_STEP];
    uint64_t count = 0;
    struct admin_event heads[ADMIN_EVENT_KIND_COUNT];
    struct admin_event next;
    if (question->is_searching) {
        question->is_searching = past_events_search(&question->past, question->admin->record);
        if (!question->is_searching) {
            share_limit(question);
        }
        return true;
    }
    begin_walk(question, heads);
    for (; count < question->limit && walk(question, heads, &next); count++) {
        batch[count % EVENTS_A_STEP] = next;
    }
    question->past.has_more |= walk(question, heads, &next);
    for (uint32_t i = 0; i < EVENTS_A_STEP && count > 0; i++) {
        const struct admin_event *head = &batch[--count % EVENTS_A_STEP];
        if (!write_past(question, head->is.at.ns / (int64_t)MS_NS)) {
            return true;
        }
        admin_stream_add(&question->stream, describe(question->admin, head));
        question->after = head->is.number;
    }
    return count > 0 || !write_past(question, INT64_MAX) || end_answer(question);
}

static bool
read_reason(struct question *question, const struct admin_call *call)
{
    question->reason = SPAN_NONE;
    bool found = !admin_query(call, "reason", &question->reason);
    for (int reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
        found = found || span_is(question->reason, prune_reason_name((enum prune_reason)reason));
    }
    return found || admin_reply_error(call->response, 400,
                        "there is no such reason; docs/reference/metrics.md lists them");
}

/* Read the period and the link. A period may be about a link that was removed. false: answered. */
static bool
read_scope(struct question *question, const struct admin_call *call, bool is_folded)
{
    const struct admin_bridge *admin = question->admin;
    struct span given;
    question->has_period = admin_query(call, "since", &given) || admin_query(call, "until", &given);
    if (question->has_period && (is_folded || question->after > 0)) {
        return admin_reply_error(
            call->response, 400, "since and until go with neither fold nor after");
    }
    if (question->has_period && admin_query(call, "link", &given)) {
        question->past.only = record_find_link(admin->record, session_name_link(given));
        question->is_link_removed =
            question->past.only != NULL && !question->past.only->is_configured;
    }
    return (question->is_link_removed || admin_bridge_query_link(admin, call, &question->link)) &&
           (!question->has_period ||
               (admin_bridge_check_record(admin, call) &&
                   report_read_window(call, INT64_MAX, &question->past.window)));
}

static void
note_drop(struct question *question, uint32_t kind, uint32_t session)
{
    const struct bridge_event first =
        admin_event_after_drop(question->admin->bridge, kind, session);
    question->past.has_more |= question->after > 0 && first.number > question->after + 1;
    gaps_add(&question->past.gaps, (struct window){ 0, first.at.ns / (int64_t)MS_NS });
}

/* Add the times of which the engine has dropped events. With `after`, they only make the answer have more. */
static void
find_gaps(struct question *question, const struct admin_call *call)
{
    const struct admin_bridge *admin = question->admin;
    struct past_events *past = &question->past;
    struct span since;
    if (admin->record != NULL && question->after == 0) {
        gaps_begin(&past->gaps, admin->record,
            question->has_period ? past->window : (struct window){ 0, INT64_MAX },
            admin_query(call, "since", &since));
    }
    for (uint32_t kind = 0; admin->state != NULL && kind < ADMIN_EVENT_KIND_COUNT; kind++) {
        bool is_in_record = kind == RIB_EVENT_PRUNED || kind == RIB_EVENT_RETURNED;
        if (!question->kinds[kind] || (question->has_period && is_in_record)) {
            continue;
        }
        gaps_add(&past->gaps, (struct window){ 0, admin->state->events_since_ms[kind] });
        if (question->link != ADMIN_ANY_LINK) {
            note_drop(question, kind, question->link);
            continue;
        }
        note_drop(question, kind, SESSION_NONE);
        for (uint32_t link = 0; admin_bridge_seek_link(admin, &link); link++) {
            note_drop(question, kind, link);
        }
    }
}

static void
begin_search(struct question *question)
{
    struct past_events *past = &question->past;
    past->kinds = question->kinds;
    past->reason = question->reason;
    past->function = question->function;
    past->limit = question->limit;
    past->events = arena_take(&question->stream.arena, (past->limit + 1) * sizeof(*past->events));
    question->is_searching = past->events != NULL;
    question->stream.json.buf->overflowed |= past->events == NULL;
}

void
admin_bridge_serve_events(void *self, const struct admin_call *call)
{
    struct question question = { .admin = self, .limit = EVENTS_DEFAULT };
    uint64_t fold = 0;
    if (!admin_query_number(call, "fold", 1, &fold) ||
        !admin_query_choice(call, "kind", admin_event_kinds, ADMIN_EVENT_KIND_COUNT, question.kinds,
            "kind must be rejected, pruned, returned, link, call, reload or clock") ||
        !read_reason(&question, call) ||
        !admin_query_number(call, "after", UINT64_MAX, &question.after) ||
        !admin_query_number(call, "limit", EVENTS_MAX, &question.limit) ||
        !read_scope(&question, call, fold == 1)) {
        return;
    }
    (void)admin_query(call, "function", &question.function);
    find_gaps(&question, call);
    question.last = rib_last_event(bridge_rib(question.admin->bridge));
    struct question *state =
        admin_stream_create(self, call, sizeof(*state), fold == 1 ? step_folded : step);
    if (state != NULL) {
        question.stream = state->stream;
        *state = question;
        state->reason = admin_stream_copy(&state->stream, question.reason);
        state->function = admin_stream_copy(&state->stream, question.function);
        if (state->has_period) {
            begin_search(state);
        }
        admin_stream_begin_list(
            &state->stream, json_pack("{s:o}", "last", admin_u64(question.last)), "events");
    }
}
