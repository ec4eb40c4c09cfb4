/* SPDX-License-Identifier: Apache-2.0 */
/* services.c - see services.h. */
#include "bridge/services/services.h"

#include "base/minmax.h"
#include "bridge/services/service_link.h"
#include "bridge/services/service_lists.h"
#include "bridge/services/service_pace.h"
#include "bridge/services/service_record.h"
#include "bridge/services/service_siblings.h"

/* Tables are made at most so often, however often a record or a partner changes. */
#define PAUSE_NS (200 * MS_NS)
/* Rules may begin or cease to be valid, and the clock may be set. */
#define REVIEW_NS (10 * SEC_NS)

/* The records of a session stay so long in the next one, whose partner may still be asking its servers. */
#define TABLE_WAIT_NS (5 * SEC_NS)

static void
forget_entries(struct link_services *services)
{
    for (size_t i = 0; i < COUNT_OF(services->sides); i++) {
        services->sides[i] = (struct service_side){ .end = &services->sides[i].entries };
    }
}

void
services_init_bridge(struct bridge *bridge)
{
    bridge->services.needs_review = true;
    bridge->services.due = INSTANT_NEVER;
    arena_init(&bridge->services.entries, &bridge->mem);
    list_init(&bridge->services.asks);
}

void
services_destroy_bridge(struct bridge *bridge)
{
    service_lists_free(bridge);
    arena_destroy(&bridge->services.entries);
}

void
services_init_link(struct bridge *bridge, uint32_t session)
{
    struct link_services *services = service_state(bridge, session);
    forget_entries(services);
    buf_init(&services->heard, &bridge->mem, LINK_SERVICES_SIZE_MAX);
    buf_init(&services->waiting, &bridge->mem, LINK_SERVICES_SIZE_MAX);
    services->heard_until = INSTANT_NEVER;
    services->expected_until = INSTANT_NEVER;
}

void
services_destroy_link(struct bridge *bridge, uint32_t session)
{
    buf_destroy(&service_state(bridge, session)->heard);
    buf_destroy(&service_state(bridge, session)->waiting);
}

const struct service_side *
bridge_link_services(const struct bridge *bridge, uint32_t session, enum policy_direction direction)
{
    return &service_state(bridge, session)->sides[direction];
}

/* ---- Pacing ---- */

static void
empty_table(struct bridge *bridge, struct buf *table)
{
    buf_destroy(table);
    buf_init(table, &bridge->mem, LINK_SERVICES_SIZE_MAX);
}

/* Drop the link's table if it has expired, or replace it if the pace allows. Returns when to look again. */
static struct instant
update_table(struct bridge *bridge, uint32_t session)
{
    struct link_services *services = service_state(bridge, session);
    struct instant now = bridge->now.mono;
    if (instant_reached(services->heard_until, now)) {
        empty_table(bridge, &services->heard);
        empty_table(bridge, &services->waiting);
        services->has_waiting = false;
        services->heard_until = INSTANT_NEVER;
    }
    uint64_t wait_ns =
        services->has_waiting ? token_bucket_wait_ns(service_pace_bucket(bridge, session), now) : 0;
    if (services->has_waiting && wait_ns == 0) {
        const struct buf replaced = services->heard;
        services->heard = services->waiting;
        services->waiting = replaced;
        empty_table(bridge, &services->waiting);
        services->has_waiting = false;
        services->is_table_new = true;
        services->expected_until = now;
    }
    struct instant expected =
        service_pace_expected_until(bridge, bridge_session(bridge, session)->link);
    struct instant due = instant_reached(expected, now) ? INSTANT_NEVER : expected;
    due = instant_earlier(due, wait_ns == 0 ? INSTANT_NEVER : instant_after(now, wait_ns));
    return instant_earlier(due, services->heard_until);
}

/* ---- Changes ---- */

void
services_reset_link(struct bridge *bridge, uint32_t id)
{
    struct session *session = bridge_session(bridge, id);
    struct instant until = !session_is_enabled(session) ? bridge->now.mono
                           : link_session_is_greeted(&session->protocol)
                               ? instant_after(bridge->now.mono, TABLE_WAIT_NS)
                               : session->protocol.restart_until;
    session->services.heard_until = instant_earlier(session->services.heard_until, until);
    session->services.told_digest = 0;
    if (link_session_is_greeted(&session->protocol)) {
        session->services.expected_until = instant_earlier(session->services.expected_until, until);
    }
    if (bridge->services.has_rules || session->services.heard.size > 0) {
        bridge->services.due.ns = 0;
    }
}

void
services_note_reachability(struct bridge *bridge, uint32_t id)
{
    const struct session *session = bridge_session(bridge, id);
    if (session->services.heard.size > 0) {
        bridge->services.due.ns = 0;
    }
}

bool
services_hear(struct bridge *bridge, uint32_t session, struct span records)
{
    struct link_services *services = service_state(bridge, session);
    uint64_t wait_ns = token_bucket_wait_ns(service_pace_bucket(bridge, session), bridge->now.mono);
    buf_reset(&services->waiting);
    buf_add(&services->waiting, records);
    services->has_waiting = !services->waiting.overflowed;
    services->heard_until = INSTANT_NEVER;
    bridge_session(bridge, session)->counters.update_pauses += wait_ns > 0;
    bridge->services.due =
        instant_earlier(bridge->services.due, instant_after(bridge->now.mono, wait_ns));
    LOG_INFO(bridge->log, "services.received",
        LOG_SPAN("link", session_name(bridge_session(bridge, session))),
        LOG_U64("bytes", records.size));
    return services->has_waiting;
}

void
services_notice_item(struct bridge *bridge, enum item_change change, const struct item *item)
{
    if (bridge->services.has_rules && change != ITEM_REFRESHED &&
        item->is.key.kind == ITEM_SERVICE &&
        !span_equal(item->is.key.node_id, bridge->config.member.url)) {
        bridge->services.due.ns = 0;
    }
}

void
services_note_claim(struct bridge *bridge)
{
    if (bridge->services.has_rules) {
        bridge->services.due.ns = 0;
    }
}

static void
ask_all_servers(struct bridge *bridge)
{
    size_t cursor = 0;
    struct member_node node;
    while (member_next_node(bridge->member, &cursor, bridge->now, &node)) {
        service_lists_want(bridge, node.url);
    }
}

static void
review(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    bool had_rules = services->has_rules;
    bool has_records = false;
    services->needs_review = false;
    services->has_rules = false;
    BRIDGE_EACH_SESSION (bridge, session) {
        services->has_rules = services->has_rules || service_rules(bridge, session->id) != NULL;
        has_records = has_records || service_state(bridge, session->id)->heard.size > 0;
    }
    /* A block must not wait for the pause. */
    if (had_rules || services->has_rules || has_records) {
        services->due.ns = 0;
        services->made_at.ns = 0;
    }
    services->knows_cluster = services->knows_cluster && (had_rules || !services->has_rules);
    if (!had_rules && services->has_rules) {
        ask_all_servers(bridge);
    }
}

/* ---- Making the tables ---- */

/* The records of our cluster, also those of its bridges. false: no memory. */
static bool
read_locals(struct bridge *bridge, struct arena *arena, struct service_record **end)
{
    const struct item *item = NULL;
    while (bridge->services.has_rules &&
           (item = items_next(member_items(bridge->member), ITEM_SERVICE, item)) != NULL) {
        struct json_doc doc;
        bool scanned = json_scan(item->is.json, NULL, 0, &bridge->tape, &doc, NULL) == JSON_OK;
        struct service_record *record = scanned ? service_read(&doc, 0, arena) : NULL;
        if (record == NULL) {
            return false;
        }
        if (span_equal(item->is.cluster_id, bridge->config.member.cluster_id)) {
            *end = record;
            end = &record->next;
        }
    }
    return true;
}

/* Write the records that pass as a JSON array. */
static void
write_exports(
    struct bridge *bridge, uint32_t session, const struct service_record *record, struct buf *table)
{
    const uint64_t *counts = service_state(bridge, session)->sides[POLICY_EXPORT].counts;
    struct json_writer writer = json_write_into(table);
    struct arena arena;
    arena_init(&arena, &bridge->mem);
    json_begin_array(&writer);
    for (; record != NULL && service_rules(bridge, session) != NULL; record = record->next) {
        if (record->is_import) {
            continue;
        }
        struct service_crossing crossing = {
            .session = session, .direction = POLICY_EXPORT, .record = record
        };
        enum service_result result = service_judge(bridge, &crossing, &arena);
        /* An item is about as large as its record. */
        if (result == SERVICE_PASSED &&
            (counts[SERVICE_PASSED] == SERVICES_MAX ||
                table->size + 2 * ITEM_SIZE_MAX > LINK_SERVICES_SIZE_MAX)) {
            result = SERVICE_NO_ROOM;
        }
        if (result == SERVICE_PASSED) {
            service_write(&writer, &crossing.out, SPAN_NONE);
        }
        service_note(bridge, &crossing, result);
    }
    json_end_array(&writer);
    arena_destroy(&arena);
}

/* false: it has to wait for memory, or for the link. */
static bool
export_to(struct bridge *bridge, uint32_t id, const struct service_record *locals)
{
    struct session *session = bridge_session(bridge, id);
    uint64_t denied = bridge->mem.denied;
    struct buf table;
    buf_init(&table, &bridge->mem, LINK_SERVICES_SIZE_MAX);
    write_exports(bridge, id, locals, &table);
    uint64_t digest = hash_bytes(&bridge->hash_key, buf_span(&table)) | 1;
    bool is_told = !link_session_has_topics(&session->protocol) ||
                   digest == session->services.told_digest ||
                   (service_rules(bridge, id) == NULL && session->services.told_digest == 0);
    /* A table without the records that found no memory would take them from the partner. */
    if (!is_told && !table.overflowed && bridge->mem.denied == denied) {
        buf_reset(&bridge->out);
        link_encode_services(&bridge->out, buf_span(&table));
        is_told = bridge_send_table(bridge, session);
        session->services.told_digest = is_told ? digest : session->services.told_digest;
    }
    buf_destroy(&table);
    return is_told && bridge->mem.denied == denied;
}

/* Returns when they have to be made again, if nothing changes. */
static struct instant
make_tables(struct bridge *bridge)
{
    struct now now = bridge->now;
    struct instant due = INSTANT_NEVER;
    struct service_record *locals = NULL;
    struct arena arena;
    arena_init(&arena, &bridge->mem);
    arena_destroy(&bridge->services.entries);
    bool has_locals = read_locals(bridge, &arena, &locals);
    bool is_done = has_locals;
    BRIDGE_EACH_SESSION (bridge, session) {
        forget_entries(service_state(bridge, session->id));
        due = instant_earlier(due, update_table(bridge, session->id));
        struct wall change =
            service_rules(bridge, session->id) == NULL
                ? POLICY_VALID_FOR_EVER
                : policy_period(service_rules(bridge, session->id), now.wall).until;
        if (change.ns != POLICY_VALID_FOR_EVER.ns) {
            due = instant_earlier(
                due, instant_after(now.mono, min_u64(wall_between(now.wall, change), REVIEW_NS)));
        }
        is_done = has_locals &&
                  (!session_is_in_use(session) || export_to(bridge, session->id, locals)) &&
                  is_done;
    }
    bool is_imported = has_locals && service_import_all(bridge, locals, &arena);
    is_done = service_siblings_advertise(bridge, is_imported) && is_imported && is_done;
    arena_destroy(&arena);
    bridge->services.leftover_count = member_leftover_service_count(bridge->member);
    return is_done ? due : instant_earlier(due, instant_after(now.mono, SEC_NS));
}

void
services_step(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    struct instant now = bridge->now.mono;
    if (services->needs_review) {
        review(bridge);
    }
    if (!services->is_listed && member_is_listed(bridge->member)) {
        services->is_listed = true;
        if (!services->has_rules) {
            ask_all_servers(bridge);
        }
    }
    if (member_leftover_service_count(bridge->member) != services->leftover_count) {
        services->due.ns = 0;
    }
    if (!instant_reached(services_deadline(bridge), now)) {
        return;
    }
    struct instant due = service_lists_step(bridge);
    /* A table that is sent sooner would take records from the partner. */
    bool has_joined =
        (member_ready(bridge->member) && instant_between(bridge->learnt_at, now) >= PAUSE_NS) ||
        instant_between(bridge->started_at, now) > BRIDGE_STARTUP_NS;
    services->knows_cluster = services->knows_cluster || !services->has_rules ||
                              (has_joined && list_empty(&services->asks));
    services->made_at = now;
    services->due = instant_earlier(due, services->knows_cluster ? make_tables(bridge) : now);
}

struct instant
services_deadline(const struct bridge *bridge)
{
    const struct bridge_services *services = &bridge->services;
    uint64_t pause_ends = services->made_at.ns == 0 ? 0 : services->made_at.ns + PAUSE_NS;
    return bridge->left ? INSTANT_NEVER : (struct instant){ max_u64(services->due.ns, pause_ends) };
}
