/* SPDX-License-Identifier: Apache-2.0 */
/* admin_events.c - /v1/events: what became of functions, links, calls, policies and clocks, one by one, and why. */
#include "admin/bridge/admin_bridge.h"

#define EVENTS_DEFAULT    100u
#define EVENTS_MAX        20000u
#define EVENTS_A_STEP     128u
#define EVENTS_FOLDED_MAX 100u

/* Kinds of the RIB's events come first, then those of the bridge. */
#define KIND_COUNT (RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_KIND_COUNT)

static const char *const kind_names[KIND_COUNT] = {
    [RIB_EVENT_REJECTED] = "rejected",
    [RIB_EVENT_PRUNED] = "pruned",
    [RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_LINK] = "link",
    [RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_CALL] = "call",
    [RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_RELOAD] = "reload",
    [RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_CLOCK] = "clock",
};

struct question {
    struct admin_stream stream;
    const struct admin_bridge *admin;
    bool kinds[KIND_COUNT];
    uint32_t link;        /* or ADMIN_ANY_LINK */
    struct span reason;   /* of functions, so only their events have it; empty: any */
    struct span function; /* by one of its names; empty: any, and what is not about functions */
    uint64_t after;       /* only those with a higher number */
    uint64_t last;        /* the newest event at the time of the request */
    uint64_t limit;
    bool unused
        [RIB_LINKS_MAX]; /* places of max_bridges, whose exports only repeat those of their link */
};

/* The next event of one kind; both NULL: none is left. */
struct head {
    const struct rib_event *function;
    const struct bridge_event *other;
};

static uint64_t
number_of(const struct head *head)
{
    return head->function != NULL ? head->function->number
           : head->other != NULL  ? head->other->number
                                  : 0;
}

static json_t *
link_name(const struct admin_bridge *admin, uint32_t link)
{
    return link == BRIDGE_EVENT_NO_LINK ? json_null()
                                        : admin_text(bridge_link_stats(admin->bridge, link).name);
}

static json_t *
describe_function(const struct admin_bridge *admin, const struct rib_event *event)
{
    json_t *json = json_pack("{s:o,s:o,s:s,s:o,s:s,s:s,s:o,s:o,s:o,s:o}", "number",
        admin_u64(event->number), "at", admin_time(event->at), "kind", kind_names[event->kind],
        "link", link_name(admin, event->link), "direction",
        admin_bridge_direction(event->direction), "reason", prune_reason_name(event->reason),
        "function", admin_text(event->function), "rule", admin_text_or_null(event->rule_id), "text",
        admin_text_or_null(event->rule_reason), "age_seconds",
        event->kind == RIB_EVENT_PRUNED ? admin_seconds(event->age_ns) : json_null());
    if (event->renamed_to.size > 0) {
        (void)json_object_set_new(json, "renamed_to", admin_text(event->renamed_to));
    }
    return json;
}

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

/* The keys of functions, so that readers of those find them, and some more. */
static json_t *
describe_other(const struct admin_bridge *admin, const struct bridge_event *event)
{
    bool is_call = event->kind == BRIDGE_EVENT_CALL && event->more == 0;
    json_t *json = json_pack("{s:o,s:o,s:s,s:o,s:s?,s:s,s:o,s:o,s:o,s:n}", "number",
        admin_u64(event->number), "at", admin_time(event->at), "kind",
        kind_names[RIB_EVENT_KIND_COUNT + event->kind], "link", link_name(admin, event->link),
        "direction", is_call ? admin_bridge_direction(event->direction) : NULL, "reason",
        event->reason, "function", admin_text_or_null(event->function), "rule",
        admin_text_or_null(event->rule), "text", admin_text_or_null(event->text), "age_seconds");
    if (event->kind == BRIDGE_EVENT_LINK) {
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

static json_t *
describe(const struct admin_bridge *admin, const struct head *head)
{
    return head->function != NULL ? describe_function(admin, head->function)
                                  : describe_other(admin, head->other);
}

/* Events of links that were removed are not shown; reloads and clocks have none. */
static bool
has_its_link(const struct bridge *bridge, uint32_t link)
{
    return link == BRIDGE_EVENT_NO_LINK || bridge_link_is_there(bridge, link);
}

static bool
is_about(const struct head *head, struct span function)
{
    return function.size == 0 ||
           (head->function != NULL ? span_equal(head->function->function, function) ||
                                         span_equal(head->function->renamed_to, function)
                                   : span_equal(head->other->function, function));
}

static bool
is_wanted(const struct question *question, const struct head *head)
{
    uint32_t link = head->function != NULL ? head->function->link : head->other->link;
    bool any_link = question->link == ADMIN_ANY_LINK;
    bool any_reason = question->reason.size == 0;
    const struct bridge *bridge = question->admin->bridge;
    if (any_link && head->function != NULL && head->function->direction == POLICY_EXPORT &&
        question->unused[link]) {
        return false;
    }
    return number_of(head) <= question->last && (any_link || question->link == link) &&
           has_its_link(bridge, link) && is_about(head, question->function) &&
           (head->function == NULL || rib_event_is_current(bridge_rib(bridge), head->function)) &&
           (any_reason ||
               (head->function != NULL &&
                   span_is(question->reason, prune_reason_name(head->function->reason))));
}

static struct head
older(const struct head *head)
{
    return (struct head){
        .function = head->function == NULL ? NULL : rib_older_event(head->function),
        .other = head->other == NULL ? NULL : bridge_older_event(head->other),
    };
}

/* From `head` on, the next one that is wanted. */
static struct head
find_wanted(const struct question *question, struct head head)
{
    while (number_of(&head) > question->after && !is_wanted(question, &head)) {
        head = older(&head);
    }
    return number_of(&head) > question->after ? head : (struct head){ .function = NULL };
}

static struct head
newest(const struct question *question, int kind)
{
    const struct bridge *bridge = question->admin->bridge;
    struct head head = { .function = NULL };
    if (kind < RIB_EVENT_KIND_COUNT) {
        head.function = rib_newest_event(bridge_rib(bridge), (enum rib_event_kind)kind);
    } else {
        head.other =
            bridge_newest_event(bridge, (enum bridge_event_kind)(kind - RIB_EVENT_KIND_COUNT));
    }
    return find_wanted(question, head);
}

static void
begin_walk(const struct question *question, struct head heads[static KIND_COUNT])
{
    for (int kind = 0; kind < KIND_COUNT; kind++) {
        heads[kind] =
            question->kinds[kind] ? newest(question, kind) : (struct head){ .function = NULL };
    }
}

/* The wanted events of all kinds, from new to old. false: none is left. */
static bool
walk(const struct question *question, struct head heads[static KIND_COUNT], struct head *event)
{
    struct head *next = &heads[0];
    for (int kind = 1; kind < KIND_COUNT; kind++) {
        next = number_of(&heads[kind]) > number_of(next) ? &heads[kind] : next;
    }
    *event = *next;
    *next = find_wanted(question, older(next));
    return number_of(event) != 0;
}

/* Equal for events of one kind, link, direction and reason. */
static uint64_t
fold_key(const struct head *head)
{
    static const struct hash_key key = { 0 };
    const struct rib_event *function = head->function;
    const struct bridge_event *other = head->other;
    if (function != NULL) {
        return (uint64_t)function->link << 32 | function->reason << 8 | function->kind << 1 |
               function->direction;
    }
    return hash_fold(&key, (uint64_t)other->link << 32 | other->kind << 1 | other->direction,
        span_from_text(other->reason));
}

/* ?fold=1: the newest event of each key, and how many more there are like it. One step. */
static bool
step_folded(void *state)
{
    struct question *question = state;
    struct {
        uint64_t key;
        uint64_t similar;
        struct head newest;
    } groups[EVENTS_FOLDED_MAX];
    struct head heads[KIND_COUNT];
    struct head next;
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
        }
    }
    while (count-- > 0) {
        json_t *json = describe(question->admin, &groups[count].newest);
        (void)json_object_set_new(json, "similar", admin_u64(groups[count].similar));
        admin_stream_add(&question->stream, json);
    }
    return admin_stream_end_list(&question->stream, json_object());
}

/*
 * The answer has the newest `limit` events of all kinds, oldest first. Events are linked from new to old, so each step
 * walks down to the last one written and keeps the batch just above it.
 */
static bool
step(void *state)
{
    struct question *question = state;
    struct head batch[EVENTS_A_STEP];
    uint64_t count = 0;
    struct head heads[KIND_COUNT];
    struct head next;
    begin_walk(question, heads);
    for (; count < question->limit && walk(question, heads, &next); count++) {
        batch[count % EVENTS_A_STEP] = next;
    }
    for (uint32_t i = 0; i < EVENTS_A_STEP && count > 0; i++) {
        const struct head *head = &batch[--count % EVENTS_A_STEP];
        admin_stream_add(&question->stream, describe(question->admin, head));
        question->after = number_of(head);
    }
    return count > 0 || admin_stream_end_list(&question->stream, json_object());
}

static bool
read_reason(struct question *question, const struct admin_call *call)
{
    question->reason = SPAN_NONE;
    bool found = !admin_query(call, "reason", &question->reason);
    for (int reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
        found = found || span_is(question->reason, prune_reason_name((enum prune_reason)reason));
    }
    if (!found) {
        admin_reply_error(
            call->response, 400, "there is no such reason; docs/metrics.md lists them");
    }
    return found;
}

void
admin_bridge_serve_events(void *self, const struct admin_call *call)
{
    struct question question = { .admin = self, .limit = EVENTS_DEFAULT };
    uint64_t fold = 0;
    if (!admin_query_number(call, "fold", 1, &fold) ||
        !admin_query_choice(call, "kind", kind_names, KIND_COUNT, question.kinds,
            "kind must be rejected, pruned, link, call, reload or clock") ||
        !read_reason(&question, call) ||
        !admin_bridge_query_link(question.admin, call, &question.link) ||
        !admin_query_number(call, "after", UINT64_MAX, &question.after) ||
        !admin_query_number(call, "limit", EVENTS_MAX, &question.limit)) {
        return;
    }
    (void)admin_query(call, "function", &question.function);
    for (uint32_t i = 0; admin_bridge_seek_link(question.admin, &i); i++) {
        question.unused[i] = admin_bridge_is_unused(question.admin, i);
    }
    question.last = rib_last_event(bridge_rib(question.admin->bridge));
    struct question *state =
        admin_stream_create(self, call, sizeof(*state), fold == 1 ? step_folded : step);
    if (state != NULL) {
        question.stream = state->stream;
        *state = question;
        state->reason = admin_stream_copy(&state->stream, question.reason);
        state->function = admin_stream_copy(&state->stream, question.function);
        admin_stream_begin_list(
            &state->stream, json_pack("{s:o}", "last", admin_u64(question.last)), "events");
    }
}
