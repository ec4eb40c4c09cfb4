/* SPDX-License-Identifier: Apache-2.0 */
/* service_sender.c - see service_sender.h. */
#include "bridge/services/service_sender.h"

#include "base/minmax.h"
#include "bridge/services/service_changes.h"
#include "bridge/services/services.h"

/* A frame of changes ends with the record that makes it this large. A hub has frames in flight on all its links at once. */
#define BATCH_SIZE ((size_t)16 * 1024)

struct service_marks {
    uint64_t unsent;
    uint64_t sent; /* the remote bridge has the route, perhaps with older facts */
};

void
service_sender_init(struct bridge *bridge, struct session *session)
{
    struct service_sender *sender = &session->services.sender;
    *sender = (struct service_sender){ .due = INSTANT_NEVER };
    for (size_t i = 0; i < COUNT_OF(sender->withdrawals); i++) {
        buf_init(&sender->withdrawals[i], &bridge->mem, LINK_SERVICES_SIZE_MAX);
    }
}

void
service_sender_destroy(struct bridge *bridge, struct session *session)
{
    struct service_sender *sender = &session->services.sender;
    mem_give(&bridge->mem, sender->marks, sender->mark_count * sizeof(*sender->marks));
    for (size_t i = 0; i < COUNT_OF(sender->withdrawals); i++) {
        buf_destroy(&sender->withdrawals[i]);
    }
}

void
service_sender_wake(struct bridge *bridge, struct session *session)
{
    struct service_sender *sender = &session->services.sender;
    if (sender->is_open) {
        sender->due.ns = 0;
        work_scheduler_mark(bridge, session);
    }
}

/* ---- Marks ---- */

/* false: no memory. */
static bool
grow_marks(struct bridge *bridge, struct service_sender *sender)
{
    const size_t size = sizeof(*sender->marks);
    uint32_t count = bridge->services.routes.slot_count / SERVICE_MARKED_SLOTS;
    struct service_marks *marks =
        mem_resize(&bridge->mem, sender->marks, sender->mark_count * size, count * size);
    if (marks == NULL) {
        return false;
    }
    memset(&marks[sender->mark_count], 0, (count - sender->mark_count) * size);
    sender->marks = marks;
    sender->mark_count = count;
    return true;
}

static void
mark_unsent(struct bridge *bridge, struct service_sender *sender, uint32_t slot)
{
    uint32_t index = slot / SERVICE_MARKED_SLOTS;
    uint64_t bit = UINT64_C(1) << slot % SERVICE_MARKED_SLOTS;
    if (index >= sender->mark_count && !grow_marks(bridge, sender)) {
        sender->has_failed = true;
        return;
    }
    sender->first_unsent =
        sender->unsent_count == 0 ? index : (uint32_t)min_u64(sender->first_unsent, index);
    sender->unsent_count += (sender->marks[index].unsent & bit) == 0;
    sender->marks[index].unsent |= bit;
}

static void
mark_withdrawn(struct service_sender *sender, const struct service_route *route)
{
    uint32_t index = route->slot / SERVICE_MARKED_SLOTS;
    uint64_t bit = UINT64_C(1) << route->slot % SERVICE_MARKED_SLOTS;
    if (index >= sender->mark_count) {
        return;
    }
    struct service_marks *marks = &sender->marks[index];
    if ((marks->sent & bit) != 0) {
        struct buf *ids = &sender->withdrawals[route->has_ended && route->is_gone];
        buf_add_text(ids, ids->size > 0 ? "," : "");
        buf_add_decimal(ids, route->id);
        sender->has_failed |= ids->overflowed;
    }
    sender->unsent_count -= (marks->unsent & bit) != 0;
    marks->unsent &= ~bit;
    marks->sent &= ~bit;
}

void
service_sender_announce(struct bridge *bridge, struct link *link, const struct service_route *route)
{
    LINK_EACH_SESSION (link, session) {
        struct service_sender *sender = &session->services.sender;
        if (sender->is_open) {
            service_sender_wake(bridge, session);
            mark_unsent(bridge, sender, route->slot);
        }
    }
}

void
service_sender_withdraw(struct bridge *bridge, struct link *link, const struct service_route *route)
{
    LINK_EACH_SESSION (link, session) {
        if (session->services.sender.is_open) {
            service_sender_wake(bridge, session);
            mark_withdrawn(&session->services.sender, route);
        }
    }
}

static void
mark_all_placed(struct bridge *bridge, struct session *session)
{
    const struct link *link = session->link;
    uint32_t placed_count =
        service_count_placements(&link->services, SERVICE_TIER_OWN, SERVICE_PLACED);
    for (uint32_t slot = 0; placed_count > 0; slot++) {
        const struct service_route *route = bridge->services.routes.slots[slot];
        if (route != NULL && service_placement_of(route, link->index) == SERVICE_PLACED) {
            mark_unsent(bridge, &session->services.sender, slot);
            placed_count--;
        }
    }
}

void
service_sender_reset(struct bridge *bridge, struct session *session)
{
    struct service_sender *sender = &session->services.sender;
    service_sender_destroy(bridge, session);
    service_sender_init(bridge, session);
    if (!link_session_is_greeted(&session->protocol)) {
        return;
    }
    sender->is_open = true;
    if (session->link->services.rules.section != NULL) {
        service_sender_wake(bridge, session);
    }
    mark_all_placed(bridge, session);
}

/* ---- Frames ---- */

/* A placement does not store the name, so the route is judged again. One in the queue is left out: it is marked again when it is placed. */
static struct service_verdict
judge_again(const struct link *link, const struct service_route *route, struct arena *arena)
{
    arena_reset(arena);
    if (!service_route_is_for_rules(link, route) || !list_empty(&route->in_queue)) {
        return (struct service_verdict){ .result = SERVICE_DENIED };
    }
    return service_judge(link->services.rules, POLICY_EXPORT, route->facts, arena);
}

static bool
send_frame(struct bridge *bridge, struct session *session, const struct buf *records)
{
    if (records->overflowed) {
        return false;
    }
    buf_reset(&bridge->out);
    link_encode_services(&bridge->out, buf_span(records));
    return bridge_send_table(bridge, session);
}

/*
 * NULL: no route can be sent now. One that blocks restrict waits until the partner has said whether it is a hub. Otherwise a hub would
 * withdraw it from its spokes for a moment in each new session.
 */
static const struct service_route *
next_unsent(const struct bridge *bridge, struct session *session)
{
    struct service_sender *sender = &session->services.sender;
    if (sender->unsent_count == 0) {
        return NULL;
    }
    while (sender->marks[sender->first_unsent].unsent == 0) {
        sender->first_unsent++;
    }
    uint32_t bit = (uint32_t)__builtin_ctzll(sender->marks[sender->first_unsent].unsent);
    const struct service_route *route =
        bridge->services.routes.slots[sender->first_unsent * SERVICE_MARKED_SLOTS + bit];
    bool waits = session->services.table.role == SERVICE_ROLE_UNKNOWN &&
                 bridge->blocked.count + route->facts->avoid.count > 0;
    return waits ? NULL : route;
}

static void
write_unsent(
    struct bridge *bridge, struct session *session, struct json_writer *writer, struct arena *arena)
{
    struct service_sender *sender = &session->services.sender;
    service_changes_begin_records(writer);
    size_t size_max = writer->buf->size + BATCH_SIZE;
    const struct service_route *route;
    while (writer->buf->size < size_max && (route = next_unsent(bridge, session)) != NULL) {
        struct service_marks *marks = &sender->marks[sender->first_unsent];
        const struct service_verdict verdict = judge_again(session->link, route, arena);
        marks->unsent &= marks->unsent - 1;
        sender->unsent_count--;
        if (verdict.result == SERVICE_PASSED) {
            bool hides_avoid =
                route->facts->avoid.count > 0 && session->services.table.role != SERVICE_ROLE_HUB;
            service_changes_write_record(writer, route, &verdict, hides_avoid);
            sender->has_withheld |= hides_avoid;
            marks->sent |= UINT64_C(1) << route->slot % SERVICE_MARKED_SLOTS;
        }
    }
    json_end_array(writer);
}

/* After our start, the partner keeps its records in transit until our other links have had the time to bring them again. */
static enum service_extent
known_extent(const struct bridge *bridge, const struct link_services *link)
{
    if (!bridge->services.is_settled) {
        return SERVICE_EXTENT_NONE;
    }
    bool waits = link->passes_through && bridge->services.awaited_link_count > link->is_awaited;
    return waits ? SERVICE_EXTENT_OWN : SERVICE_EXTENT_ALL;
}

static void
write_role(const struct bridge *bridge, struct session *session, struct json_writer *writer)
{
    const struct policy *rules = session->link->services.rules.section;
    bool is_hub = bridge->services.transit_link_count > 0 && rules != NULL &&
                  policy_rule_count(rules, POLICY_IMPORT) > 0;
    enum service_role role = is_hub ? SERVICE_ROLE_HUB : SERVICE_ROLE_SPOKE;
    if (role != session->services.sender.role) {
        service_changes_put_role(writer, role);
        session->services.sender.role = role;
    }
}

/* A partner that is no hub learns only that it must pass nothing on. That takes one frame, however many records it has. */
static void
write_blocks(const struct bridge *bridge, struct session *session, struct json_writer *writer)
{
    const struct span hidden = SPAN(SERVICE_BLOCKS_HIDDEN);
    enum service_role role = session->services.table.role;
    struct text_list blocks = { bridge->blocked.items, bridge->blocked.count };
    if (blocks.count > 0 && role == SERVICE_ROLE_UNKNOWN) {
        return;
    }
    if (blocks.count > 0 && role == SERVICE_ROLE_SPOKE) {
        blocks = (struct text_list){ &hidden, 1 };
    }
    uint64_t digest = text_list_hash_set(&bridge->hash_key, &blocks) | 1;
    if (digest != session->services.sender.digest) {
        service_changes_put_blocks(writer, &blocks);
        session->services.sender.digest = digest;
    }
}

/* false: no memory. */
static bool
send_changes(struct bridge *bridge, struct session *session, struct buf *out, struct arena *arena)
{
    struct service_sender *sender = &session->services.sender;
    uint64_t denied = bridge->mem.denied;
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    write_role(bridge, session, &writer);
    write_blocks(bridge, session, &writer);
    if (sender->has_withheld && session->services.table.role == SERVICE_ROLE_HUB) {
        sender->has_withheld = false;
        mark_all_placed(bridge, session);
    }
    for (size_t i = 0; i < COUNT_OF(sender->withdrawals); i++) {
        service_changes_put_withdrawals(&writer, i == 1, buf_span(&sender->withdrawals[i]));
        buf_destroy(&sender->withdrawals[i]);
        buf_init(&sender->withdrawals[i], &bridge->mem, LINK_SERVICES_SIZE_MAX);
    }
    if (next_unsent(bridge, session) != NULL) {
        write_unsent(bridge, session, &writer, arena);
    }
    enum service_extent extent = known_extent(bridge, &session->link->services);
    if (next_unsent(bridge, session) != NULL) {
        sender->due.ns = 0;
    } else if (sender->unsent_count == 0 && extent > sender->extent) {
        service_changes_put_extent(&writer, extent);
        sender->extent = extent;
    }
    sender->is_waiting = sender->extent != SERVICE_EXTENT_ALL;
    json_end_object(&writer);
    return bridge->mem.denied == denied &&
           (out->size == SPAN("{}").size || send_frame(bridge, session, out));
}

bool
services_flush_session(struct bridge *bridge, struct session *session)
{
    struct service_sender *sender = &session->services.sender;
    if (!instant_reached(sender->due, bridge->now.mono) ||
        !link_session_wants_table(&session->protocol)) {
        return true;
    }
    sender->due = INSTANT_NEVER;
    /* A link without rules sends no frame, unless it has records to take back. */
    if (sender->has_failed || (session->link->services.rules.section == NULL &&
                                  sender->digest == 0 && sender->role == SERVICE_ROLE_UNKNOWN)) {
        return !sender->has_failed;
    }
    struct buf out;
    struct arena arena;
    buf_init(&out, &bridge->mem, LINK_SERVICES_SIZE_MAX);
    arena_init(&arena, &bridge->mem);
    bool whole = send_changes(bridge, session, &out, &arena);
    arena_destroy(&arena);
    buf_destroy(&out);
    return whole;
}

struct instant
services_session_deadline(const struct bridge *bridge, const struct session *session)
{
    struct instant due = session->services.sender.due;
    if (due.ns == INSTANT_NEVER.ns || !link_session_wants_table(&session->protocol)) {
        return INSTANT_NEVER;
    }
    return (struct instant){ max_u64(due.ns, bridge->now.mono.ns) };
}
