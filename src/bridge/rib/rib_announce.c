/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_announce.c - what each session has to send: withdrawals first, then changes, then what has waited for its
 * interval (rib_pace.c), then the rest of the table since the session began or a REFRESH came.
 *
 * The sessions of a link share its exports. Each has its own record of an export, a struct rib_announcement. A withdrawn export
 * stays until no record is in a queue.
 */
#include "bridge/rib/rib_state.h"
#include "core/limits.h"

/* ---- Records ---- */

static struct rib_announcing *
announcing_of(const struct rib *rib, uint32_t session)
{
    return &rib_session_at(rib, session)->announcing;
}

static struct rib_announcement *
find_record(const struct rib_export *exported, uint32_t session)
{
    /* Through the back pointer, since some callers change the record. */
    struct rib_announcement *record = &exported->announcement.exported->announcement;
    while (record != NULL && record->session != session) {
        record = record->next;
    }
    return record;
}

static void
init_record(struct rib_announcement *record, struct rib_export *exported, uint32_t session)
{
    record->exported = exported;
    record->session = (uint16_t)session;
    list_init(&record->change);
}

void
rib_announce_init(struct rib_export *exported)
{
    init_record(&exported->announcement, exported, session_id(exported->link, 0));
}

/* NULL: no memory, and the session has failed. */
static struct rib_announcement *
ensure_record(struct rib *rib, struct rib_export *exported, uint32_t session)
{
    struct rib_announcement *record = find_record(exported, session);
    if (record != NULL) {
        return record;
    }
    record = mem_take(rib->config.mem, sizeof(*record));
    if (record == NULL) {
        announcing_of(rib, session)->has_failed = true;
        return NULL;
    }
    init_record(record, exported, session);
    record->next = exported->announcement.next;
    exported->announcement.next = record;
    return record;
}

static void
dequeue(struct rib *rib, struct rib_announcement *record)
{
    list_remove(&record->change);
    rib_pace_leave(rib, record);
}

static bool
was_sent(const struct rib *rib, const struct rib_announcement *record)
{
    return record->epoch >= announcing_of(rib, record->session)->session;
}

bool
rib_export_announced(const struct rib *rib, uint32_t session, const struct rib_export *exported)
{
    const struct rib_announcement *record = find_record(exported, session);
    return record != NULL && was_sent(rib, record);
}

void
rib_export_destroy(struct rib *rib, struct rib_export *exported)
{
    for (struct rib_announcement *record; (record = exported->announcement.next) != NULL;) {
        exported->announcement.next = record->next;
        mem_give(rib->config.mem, record, sizeof(*record));
    }
    kept_drop(&rib->kept, &exported->out);
    identity_release(exported->source);
    mem_give(rib->config.mem, exported, sizeof(*exported));
}

/* Free a withdrawn export, unless a session has it in a queue. */
static void
release_withdrawn(struct rib *rib, struct rib_export *exported)
{
    for (const struct rib_announcement *record = &exported->announcement; record != NULL;
         record = record->next) {
        if (!list_empty(&record->change) || record->due.place != 0) {
            return;
        }
    }
    map_remove(&rib->links[exported->link].routes, rib_hash_number(rib, exported->route_id),
        &exported->route_id);
    rib_export_destroy(rib, exported);
}

/* ---- Changes of exports ---- */

void
rib_announce_change(struct rib *rib, struct rib_export *exported)
{
    RIB_EACH_SESSION (rib, exported->link, session) {
        /* A session that has ended needs no new record, since the next one announces the whole table. */
        bool has_ended = session->announcing.epoch < session->announcing.session;
        struct rib_announcement *record = has_ended ? find_record(exported, session->id)
                                                    : ensure_record(rib, exported, session->id);
        if (record == NULL) {
            continue;
        }
        list_remove(&record->change);
        if (!rib_pace_delays(rib, record)) {
            list_push(&session->announcing.changes, &record->change);
        }
    }
}

void
rib_fail_announcing(struct rib *rib, uint32_t session)
{
    announcing_of(rib, session)->has_failed = true;
}

bool
rib_announce_at_once(struct rib *rib, uint32_t session, const struct rib_export *exported)
{
    struct rib_announcement *record = find_record(exported, session);
    if (record == NULL || record->due.place == 0 || rib_export_withdrawn(exported)) {
        return false;
    }
    dequeue(rib, record);
    list_push(&announcing_of(rib, session)->changes, &record->change);
    return true;
}

void
rib_announce_withdrawal(struct rib *rib, struct rib_export *exported)
{
    for (struct rib_announcement *record = &exported->announcement; record != NULL;
         record = record->next) {
        dequeue(rib, record);
        if (was_sent(rib, record)) {
            list_push(&announcing_of(rib, record->session)->withdrawals, &record->change);
        } else {
            (void)rib_pace_delays(rib, record);
        }
    }
    release_withdrawn(rib, exported);
}

void
rib_announce_unlink(struct rib *rib, struct rib_export *exported)
{
    RIB_EACH_SESSION (rib, exported->link, session) {
        if (session->announcing.next == &exported->in_link) {
            session->announcing.next = exported->in_link.next;
        }
    }
    list_remove(&exported->in_link);
}

/* The remote bridges know the route as `old` was sent, until they receive its withdrawal or the new export. */
void
rib_announce_replace(struct rib *rib, struct rib_export *old, struct rib_export *exported)
{
    CHECK(exported->announcement.next == NULL);
    for (struct rib_announcement *record = &old->announcement; record != NULL;
         record = record->next) {
        dequeue(rib, record);
        record->exported = exported;
    }
    exported->announcement = old->announcement;
    list_init(&exported->announcement.change);
    old->announcement.next = NULL;
    rib_export_destroy(rib, old);
}

/* ---- Sending ---- */

/* The next export that the session has not sent in this epoch, or NULL. */
static struct rib_export *
next_of_table(struct rib *rib, uint32_t session)
{
    struct rib_announcing *announcing = announcing_of(rib, session);
    const struct list *end = &rib_link_of(rib, session)->in_order;
    while (announcing->next != NULL && announcing->next != end) {
        struct rib_export *exported = CONTAINER_OF(announcing->next, struct rib_export, in_link);
        const struct rib_announcement *record = ensure_record(rib, exported, session);
        if (record == NULL || record->epoch != announcing->epoch) {
            return record == NULL ? NULL : exported;
        }
        announcing->next = announcing->next->next;
    }
    announcing->next = NULL;
    return NULL;
}

struct rib_export *
rib_next_export(struct rib *rib, uint32_t session)
{
    struct rib_announcing *announcing = announcing_of(rib, session);
    const struct list *queues[] = { &announcing->withdrawals, &announcing->changes };
    for (size_t i = 0; i < COUNT_OF(queues); i++) {
        if (!list_empty(queues[i])) {
            return CONTAINER_OF(queues[i]->next, struct rib_announcement, change)->exported;
        }
    }
    for (struct heap_node *due; (due = heap_due(&announcing->paced, rib->mono)) != NULL;) {
        struct rib_announcement *paced = CONTAINER_OF(due, struct rib_announcement, due);
        if (!rib_export_withdrawn(paced->exported)) {
            return paced->exported;
        }
        /* The withdrawn export was kept only in case it returned. */
        rib_pace_leave(rib, paced);
        release_withdrawn(rib, paced->exported);
    }
    return next_of_table(rib, session);
}

void
rib_export_take(struct rib *rib, uint32_t session, struct rib_export *exported)
{
    struct rib_announcing *announcing = announcing_of(rib, session);
    struct rib_announcement *record = find_record(exported, session);
    CHECK(record != NULL);
    dequeue(rib, record);
    if (was_sent(rib, record)) {
        link_table_remove(&announcing->table, record->digest);
    }
    record->epoch = announcing->epoch;
}

void
rib_export_done(struct rib *rib, uint32_t session, struct rib_export *exported, uint64_t digest)
{
    struct rib_announcing *announcing = announcing_of(rib, session);
    struct rib_announcement *record = find_record(exported, session);
    CHECK(record != NULL);
    rib->changes++;
    if (rib_export_withdrawn(exported)) {
        record->epoch = 0;
        if (heap_count(&announcing->paced) < FLAPS_GONE_MAX) {
            (void)rib_pace_delays(rib, record);
        }
        release_withdrawn(rib, exported);
        return;
    }
    record->digest = digest;
    record->sent_at = rib->mono;
    link_table_add(&announcing->table, digest);
}

bool
rib_announcing_has_failed(const struct rib *rib, uint32_t session)
{
    return announcing_of(rib, session)->has_failed;
}

struct link_table
rib_announced_table(const struct rib *rib, uint32_t session)
{
    return announcing_of(rib, session)->table;
}

/* ---- Sessions that begin and end ---- */

void
rib_end_announcing(struct rib *rib, uint32_t session)
{
    rib->changes++;
    struct rib_announcing *announcing = announcing_of(rib, session);
    announcing->epoch++;
    announcing->session = announcing->epoch + 1;
    announcing->next = NULL;
    announcing->has_failed = false;
    announcing->table = (struct link_table){ .routes = 0 };
    /* Withdrawals that this session did not carry mean nothing to another one. */
    LIST_EACH (struct rib_announcement, record, &announcing->withdrawals, change) {
        list_remove(&record->change);
        release_withdrawn(rib, record->exported);
    }
}

void
rib_announce_again(struct rib *rib, uint32_t session)
{
    rib->changes++;
    struct rib_announcing *announcing = announcing_of(rib, session);
    announcing->epoch++;
    announcing->next = rib_link_of(rib, session)->in_order.next;
}

void
rib_begin_announcing(struct rib *rib, uint32_t session)
{
    rib_end_announcing(rib, session);
    rib_announce_again(rib, session);
}

void
rib_retire_announcing(struct rib *rib, uint32_t link)
{
    RIB_EACH_SESSION (rib, link, session) {
        for (struct heap_node *first; (first = heap_first(&session->announcing.paced)) != NULL;) {
            struct rib_announcement *record = CONTAINER_OF(first, struct rib_announcement, due);
            rib_pace_leave(rib, record);
            if (rib_export_withdrawn(record->exported)) {
                release_withdrawn(rib, record->exported);
            }
        }
    }
}
