/* SPDX-License-Identifier: Apache-2.0 */
/* service_table.c - see service_table.h. */
#include "bridge/services/service_table.h"

#include "base/minmax.h"
#include "base/pack.h"
#include "bridge/services/service_changes.h"
#include "bridge/services/service_names.h"
#include "bridge/services/service_pace.h"
#include "bridge/services/service_siblings.h"

/* A record is refreshed three times in its life. So these two keep a link below 100 refreshes a second. */
#define TTL_STEP_NS      (5 * SEC_NS)
#define TTL_STEP_RECORDS 128u

static struct service_table *
table_of(struct session *session)
{
    return &session->services.table;
}

/* ---- Sets of copies ---- */

static void
init_copies(struct bridge *bridge, struct service_copies *copies)
{
    *copies = (struct service_copies){ .count = 0 };
    map_init_by_number(&copies->by_id, &bridge->mem, offsetof(struct service_copy, id));
    list_init(&copies->in_order);
}

static uint64_t
hash_id(const struct bridge *bridge, uint64_t id)
{
    return hash_fold(&bridge->hash_key, id, SPAN_NONE);
}

static struct service_copy *
find_copy(const struct bridge *bridge, const struct service_copies *copies, uint64_t id)
{
    return map_find(&copies->by_id, hash_id(bridge, id), &id);
}

static size_t
size_of(const struct service_facts *facts)
{
    return facts == NULL ? 0
                         : facts->json.size + text_list_text_size(&facts->path) +
                               text_list_text_size(&facts->avoid);
}

static bool
has_room(const struct service_copies *copies, const struct service_facts *facts)
{
    return copies->count < SERVICES_MAX && copies->size + size_of(facts) <= SERVICES_SIZE_MAX;
}

/* Add a copy with this id, and without facts. NULL: no memory. */
static struct service_copy *
add_copy(struct bridge *bridge, struct service_copies *copies, uint64_t id)
{
    struct service_copy *copy = mem_take(&bridge->mem, sizeof(*copy));
    if (copy == NULL) {
        return NULL;
    }
    *copy = (struct service_copy){ .id = id, .result = SERVICE_HIDDEN };
    list_init(&copy->in_name);
    if (!map_insert(&copies->by_id, hash_id(bridge, id), copy)) {
        service_copy_free(bridge, copy);
        return NULL;
    }
    list_push(&copies->in_order, &copy->in_table);
    return copy;
}

/* Returns the facts that it had. Either may be NULL. */
static struct service_facts *
swap_facts(struct service_copies *copies, struct service_copy *copy, struct service_facts *facts)
{
    struct service_facts *before = copy->facts;
    copies->count = copies->count - (before != NULL) + (facts != NULL);
    copies->size = copies->size - size_of(before) + size_of(facts);
    copy->facts = facts;
    return before;
}

static void
unlink_copy(struct bridge *bridge, struct service_copies *copies, struct service_copy *copy)
{
    (void)map_remove(&copies->by_id, hash_id(bridge, copy->id), &copy->id);
    list_remove(&copy->in_table);
    copies->count -= copy->facts != NULL;
    copies->size -= size_of(copy->facts);
}

static void
free_waiting(struct bridge *bridge, struct service_table *table, struct service_copy *copy)
{
    unlink_copy(bridge, &table->waiting, copy);
    service_copy_free(bridge, copy);
}

static void
clear_waiting(struct bridge *bridge, struct service_table *table)
{
    LIST_EACH (struct service_copy, copy, &table->waiting.in_order, in_table) {
        free_waiting(bridge, table, copy);
    }
    map_destroy(&table->waiting.by_id);
    init_copies(bridge, &table->waiting);
    table->waiting_extent = SERVICE_EXTENT_NONE;
}

/* ---- Copies in effect ---- */

static void
leave_name(struct bridge *bridge, struct service_copy *copy)
{
    if (copy->name != NULL) {
        table_of(copy->session)->refresh_weight -= copy->refresh_weight;
        service_mark_name(bridge, copy->name);
        list_remove(&copy->in_name);
        copy->name = NULL;
    }
}

/* With `is_gone` it stays in its name, where the next choice learns of it. */
static void
end_copy(struct bridge *bridge, struct service_copy *copy, bool is_gone)
{
    struct service_name *name = copy->name;
    service_copy_set_result(bridge, copy, SERVICE_HIDDEN);
    leave_name(bridge, copy);
    unlink_copy(bridge, &table_of(copy->session)->copies, copy);
    if (is_gone && name != NULL) {
        copy->session = NULL;
        list_push(&name->copies, &copy->in_name);
    } else {
        service_copy_free(bridge, copy);
    }
}

/* SERVICE_PASSED: the rules decide. */
static enum service_result
check_path(const struct bridge *bridge, const struct link *link, const struct service_facts *facts)
{
    const struct span own = bridge->config.federation;
    if (rib_path_loops(&facts->path, facts->hops_left, own) ||
        !rib_path_ends_with(&facts->path, link_federation(link))) {
        return SERVICE_BAD_PATH;
    }
    bool is_blocked =
        link_block_covers_path(bridge, &facts->path) || text_list_has(&facts->avoid, own);
    return is_blocked ? SERVICE_BLOCKED : SERVICE_PASSED;
}

/* An accepted copy joins its name, whose import gives it a result. */
static void
judge_copy(struct bridge *bridge, struct service_copy *copy, struct arena *arena)
{
    const struct link *link = copy->session->link;
    uint64_t denied = bridge->mem.denied;
    struct service_verdict verdict = { .result = check_path(bridge, link, copy->facts) };
    struct service_name *name = NULL;
    if (verdict.result == SERVICE_PASSED) {
        verdict = service_judge(link->services.rules, POLICY_IMPORT, copy->facts, arena);
    }
    if (verdict.result == SERVICE_PASSED) {
        name = service_names_ensure(bridge, verdict.service);
        verdict.result = name == NULL ? SERVICE_NO_ROOM : SERVICE_PASSED;
    }
    table_of(copy->session)->needs_judging |= bridge->mem.denied != denied;
    if (name == NULL) {
        leave_name(bridge, copy);
        service_copy_set_result(bridge, copy, (uint8_t)verdict.result);
        copy->is_new = false;
    } else if (name != copy->name || verdict.merges != copy->merges) {
        leave_name(bridge, copy);
        copy->name = name;
        copy->merges = verdict.merges;
        copy->resolves = verdict.resolves;
        table_of(copy->session)->refresh_weight += copy->refresh_weight;
        list_push(&name->copies, &copy->in_name);
        service_mark_name(bridge, name);
    }
}

static void
confirm(struct bridge *bridge, struct service_copy *copy)
{
    struct service_table *table = table_of(copy->session);
    if (copy->epoch != table->epoch && copy->name != NULL) {
        service_mark_name(bridge, copy->name);
    }
    copy->epoch = table->epoch;
    list_move(&table->copies.in_order, &copy->in_table);
}

/* The copy takes `facts`. */
static void
replace_facts(struct bridge *bridge, struct service_copy *copy, struct service_facts *facts,
    uint32_t refresh_weight, struct arena *arena)
{
    leave_name(bridge, copy);
    service_facts_free(&bridge->mem, swap_facts(&table_of(copy->session)->copies, copy, facts));
    copy->refresh_weight = refresh_weight;
    copy->is_new = true;
    copy->is_outdated = false;
    confirm(bridge, copy);
    judge_copy(bridge, copy, arena);
}

static void
free_names(struct bridge *bridge, struct text_list *names)
{
    mem_give(&bridge->mem, (void *)(uintptr_t)names->items, text_list_size(names));
    *names = (struct text_list){ .count = 0 };
}

static void
end_all(struct bridge *bridge, struct service_table *table)
{
    LIST_EACH (struct service_copy, copy, &table->copies.in_order, in_table) {
        end_copy(bridge, copy, false);
    }
    clear_waiting(bridge, table);
    free_names(bridge, &table->blocks);
    free_names(bridge, &table->waiting_blocks);
    table->extent = SERVICE_EXTENT_NONE;
    table->unread_count = 0;
    table->dropped_count = 0;
}

/* ---- Birth and sessions ---- */

void
service_table_init(struct bridge *bridge, struct session *session)
{
    struct service_table *table = table_of(session);
    *table = (struct service_table){ .silent_at = INSTANT_NEVER, .heard_until = INSTANT_NEVER };
    init_copies(bridge, &table->copies);
    init_copies(bridge, &table->waiting);
}

void
service_table_destroy(struct bridge *bridge, struct session *session)
{
    struct service_table *table = table_of(session);
    end_all(bridge, table);
    map_destroy(&table->copies.by_id);
    map_destroy(&table->waiting.by_id);
    bridge->services.covered_count -= table->standing.is_covered;
    bridge->services.needs_claims |= table->can_cover;
}

void
service_table_begin(struct bridge *bridge, struct session *session)
{
    struct service_table *table = table_of(session);
    clear_waiting(bridge, table);
    table->epoch++;
    table->role = SERVICE_ROLE_UNKNOWN;
    table->extent = SERVICE_EXTENT_NONE;
    table->unread_count = 0;
    table->dropped_count = 0;
}

static bool
has_waiting(const struct service_table *table)
{
    return !list_empty(&table->waiting.in_order) || table->waiting_extent != SERVICE_EXTENT_NONE ||
           table->blocks.count > table->waiting_blocks.count;
}

bool
service_table_is_used(const struct session *session)
{
    const struct service_table *table = &session->services.table;
    return table->copies.count > 0 || table->extent != SERVICE_EXTENT_NONE || has_waiting(table);
}

/* ---- Receiving ---- */

static uint32_t
refresh_weight_of(const struct service_record *record)
{
    bool is_short_lived = record->ttl_ns > 0 && record->ttl_ns < MEMBER_TTL_NS;
    return is_short_lived ? (uint32_t)(1 + record->json.size / SERVICE_CHANGE_SIZE) : 0;
}

/* Replace an owned list. `names` may borrow from it. false: no memory. */
static bool
keep_names(struct bridge *bridge, struct text_list *kept, const struct text_list *names)
{
    struct text_list copy = { .count = 0 };
    if (names->count > 0) {
        size_t size = text_list_size(names);
        void *room = mem_take(&bridge->mem, size);
        if (room == NULL) {
            return false;
        }
        struct packer packer = pack_into(room, size);
        copy = text_list_pack(&packer, pack_spans(&packer, names->count), names);
    }
    free_names(bridge, kept);
    *kept = copy;
    return true;
}

/* false: no memory. */
static bool
set_blocks(struct bridge *bridge, struct service_table *table, const struct text_list *blocks)
{
    if (text_list_same(&table->blocks, blocks)) {
        return true;
    }
    table->blocks_version++;
    return keep_names(bridge, &table->blocks, blocks);
}

/* Append the names that `all` lacks, up to the count that stands for an incomplete list. */
static void
add_names(struct text_list *all, struct span *items, const struct text_list *names)
{
    for (uint32_t i = 0; i < names->count && all->count <= LINK_CALL_AVOID_MAX; i++) {
        if (!text_list_has(all, names->items[i])) {
            items[all->count++] = names->items[i];
        }
    }
}

/* A new block holds at once. The end of one waits for the pace, or a partner could make a hub send all its records again and again. */
static bool
receive_blocks(struct bridge *bridge, struct service_table *table, const struct text_list *blocks)
{
    struct span items[2][LINK_CALL_AVOID_MAX + 1];
    struct text_list named = { .items = items[0] };
    struct text_list all = { .items = items[1] };
    add_names(&named, items[0], blocks);
    add_names(&all, items[1], &table->blocks);
    add_names(&all, items[1], blocks);
    return set_blocks(bridge, table, &all) && keep_names(bridge, &table->waiting_blocks, &named);
}

/* A withdrawal waits only for a copy that is in effect, so those are bounded too. */
static void
receive_withdrawal(struct bridge *bridge, struct service_table *table, uint64_t id, bool is_gone)
{
    struct service_copy *earlier = find_copy(bridge, &table->waiting, id);
    if (earlier != NULL) {
        free_waiting(bridge, table, earlier);
    }
    struct service_copy *withdrawal = find_copy(bridge, &table->copies, id) == NULL
                                          ? NULL
                                          : add_copy(bridge, &table->waiting, id);
    if (withdrawal != NULL) {
        withdrawal->is_gone = is_gone;
    }
}

static void
receive_record(struct bridge *bridge, struct service_table *table,
    const struct message_reader *reader, uint32_t object)
{
    struct service_change change;
    if (!service_changes_read_record(reader, object, &change)) {
        table->unread_count++;
        return;
    }
    const struct service_record *record = service_read(reader->doc, change.record, reader->arena);
    if (record == NULL || !service_facts_describe(&change.facts, record, reader->arena)) {
        return;
    }
    struct service_copy *earlier = find_copy(bridge, &table->waiting, change.id);
    if (earlier != NULL) {
        free_waiting(bridge, table, earlier);
    }
    if (!has_room(&table->waiting, &change.facts)) {
        table->dropped_count++;
        receive_withdrawal(bridge, table, change.id, false);
        return;
    }
    struct service_facts *facts = service_facts_keep(&bridge->mem, &change.facts);
    struct service_copy *copy = facts == NULL ? NULL : add_copy(bridge, &table->waiting, change.id);
    if (copy == NULL) {
        service_facts_free(&bridge->mem, facts);
        return;
    }
    (void)swap_facts(&table->waiting, copy, facts);
    copy->refresh_weight = refresh_weight_of(record);
}

/* The caller learns of a lack of memory from the account. */
static void
receive_changes(
    struct bridge *bridge, struct service_table *table, struct span json, struct arena *arena)
{
    struct json_doc doc;
    struct message_fault fault;
    struct service_changes changes;
    const struct message_reader reader = { &doc, arena, &fault };
    uint64_t denied = bridge->mem.denied;
    if (json_scan(json, NULL, 0, &bridge->tape, &doc, NULL) != JSON_OK ||
        !service_changes_read(&reader, &changes) ||
        (changes.has_blocks && !receive_blocks(bridge, table, &changes.blocks))) {
        table->unread_count++;
        return;
    }
    table->role = changes.role == SERVICE_ROLE_UNKNOWN ? table->role : changes.role;
    for (size_t kind = 0; kind < COUNT_OF(changes.withdrawals); kind++) {
        if (changes.withdrawals[kind] == 0) {
            continue;
        }
        JSON_EACH_ITEM (&doc, changes.withdrawals[kind], item) {
            uint64_t id = 0;
            if (service_changes_read_id(&doc, item, &id)) {
                receive_withdrawal(bridge, table, id, kind == 1);
            }
        }
    }
    if (changes.records != 0) {
        JSON_EACH_ITEM (&doc, changes.records, item) {
            arena_reset(arena);
            receive_record(bridge, table, &reader, item);
        }
    }
    if (changes.extent > table->waiting_extent && bridge->mem.denied == denied) {
        table->waiting_extent = changes.extent;
    }
}

bool
service_table_receive(struct bridge *bridge, struct session *session, struct span records)
{
    struct service_table *table = table_of(session);
    uint64_t denied = bridge->mem.denied;
    table->role = table->role == SERVICE_ROLE_UNKNOWN ? SERVICE_ROLE_SPOKE : table->role;
    struct arena arena;
    arena_init(&arena, &bridge->mem);
    receive_changes(bridge, table, records, &arena);
    arena_destroy(&arena);
    return bridge->mem.denied == denied;
}

/* ---- Applying what waits ---- */

static void
raise_extent(struct service_table *table, enum service_extent extent)
{
    table->extent = extent > table->extent ? extent : table->extent;
    table->best_extent = extent > table->best_extent ? extent : table->best_extent;
}

/* A copy that is not confirmed yields to one that is. Those are first in the list. false: there is no room. */
static bool
make_room(struct bridge *bridge, struct service_table *table, const struct service_facts *facts)
{
    LIST_EACH (struct service_copy, copy, &table->copies.in_order, in_table) {
        if (has_room(&table->copies, facts) || copy->epoch == table->epoch) {
            break;
        }
        end_copy(bridge, copy, false);
    }
    return has_room(&table->copies, facts);
}

/* Any older copy with its id has ended. false: no memory. */
static bool
apply_record(struct bridge *bridge, struct session *session, struct service_copy *waiting,
    struct arena *arena)
{
    struct service_table *table = table_of(session);
    if (!make_room(bridge, table, waiting->facts)) {
        table->dropped_count++;
        return true;
    }
    struct service_copy *copy = add_copy(bridge, &table->copies, waiting->id);
    if (copy == NULL) {
        return false;
    }
    copy->session = session;
    arena_reset(arena);
    replace_facts(
        bridge, copy, swap_facts(&table->waiting, waiting, NULL), waiting->refresh_weight, arena);
    return true;
}

/* false: no memory, and some still wait. */
static bool
apply_changes(struct bridge *bridge, struct session *session, struct arena *arena)
{
    struct service_table *table = table_of(session);
    /* All that ends goes first, so that no record is dropped for room that another one is about to leave. */
    LIST_EACH (struct service_copy, waiting, &table->waiting.in_order, in_table) {
        struct service_copy *copy = find_copy(bridge, &table->copies, waiting->id);
        bool is_same = copy != NULL && waiting->facts != NULL &&
                       service_facts_equal(copy->facts, waiting->facts);
        if (is_same) {
            confirm(bridge, copy);
        } else if (copy != NULL) {
            end_copy(bridge, copy, waiting->is_gone);
        }
        if (is_same || waiting->facts == NULL) {
            free_waiting(bridge, table, waiting);
        }
    }
    LIST_EACH (struct service_copy, waiting, &table->waiting.in_order, in_table) {
        if (!apply_record(bridge, session, waiting, arena)) {
            return false;
        }
        free_waiting(bridge, table, waiting);
    }
    return true;
}

/* The partner has sent all of this extent, so what it has not confirmed has ended. */
static void
sweep(struct bridge *bridge, struct service_table *table, enum service_extent extent)
{
    LIST_EACH (struct service_copy, copy, &table->copies.in_order, in_table) {
        bool is_partners_own = copy->facts->path.count == 1;
        if (copy->epoch == table->epoch) {
            break;
        }
        if (is_partners_own || extent == SERVICE_EXTENT_ALL) {
            end_copy(bridge, copy, is_partners_own);
        }
    }
    raise_extent(table, extent);
}

/* false: no memory. */
static bool
apply_waiting(struct bridge *bridge, struct session *session, struct arena *arena)
{
    struct service_table *table = table_of(session);
    if (!apply_changes(bridge, session, arena) ||
        !set_blocks(bridge, table, &table->waiting_blocks)) {
        return false;
    }
    if (table->waiting_extent > table->extent) {
        sweep(bridge, table, table->waiting_extent);
    }
    clear_waiting(bridge, table);
    return true;
}

struct instant
service_table_update(struct bridge *bridge, struct session *session)
{
    struct service_table *table = table_of(session);
    const struct instant now = bridge->now.mono;
    struct arena arena;
    uint64_t wait_ns = 0;
    arena_init(&arena, &bridge->mem);
    if (instant_reached(table->heard_until, now)) {
        end_all(bridge, table);
        table->heard_until = INSTANT_NEVER;
    }
    if (table->needs_judging) {
        table->needs_judging = false;
        LIST_EACH (struct service_copy, copy, &table->copies.in_order, in_table) {
            arena_reset(&arena);
            judge_copy(bridge, copy, &arena);
        }
    }
    if (has_waiting(table)) {
        wait_ns = token_bucket_wait_ns(service_pace_bucket(bridge, session->link), now);
        wait_ns =
            wait_ns > 0 || apply_waiting(bridge, session, &arena) ? wait_ns : SERVICE_RETRY_NS;
    }
    arena_destroy(&arena);
    struct instant due = service_table_is_used(session) ? table->heard_until : INSTANT_NEVER;
    due = wait_ns > 0 ? instant_earlier(due, instant_after(now, wait_ns)) : due;
    return table->needs_judging ? instant_earlier(due, instant_after(now, SERVICE_RETRY_NS)) : due;
}

/* ---- Standing ---- */

static bool
is_superseded(const struct session *session)
{
    bool found = false;
    LINK_EACH_SESSION (session->link, other) {
        found = found || (other != session && service_table_is_current(other));
    }
    /* A current table has no lost copy of the partner's own, so its standing need not follow the others. */
    return found && !service_table_is_current(session);
}

static bool
standings_equal(const struct service_standing *a, const struct service_standing *b)
{
    return a->is_working == b->is_working && a->is_superseded == b->is_superseded &&
           a->is_covered == b->is_covered && a->epoch == b->epoch && a->blocks == b->blocks &&
           a->ttl_least_ns == b->ttl_least_ns;
}

bool
service_table_review_standing(struct bridge *bridge, struct session *session)
{
    struct service_table *table = table_of(session);
    const struct service_standing before = table->standing;
    table->standing = (struct service_standing){
        .is_working = session->reachability.state == REACHABILITY_WORKING &&
                      table->heard_until.ns == INSTANT_NEVER.ns,
        .is_superseded = is_superseded(session),
        .is_covered = service_table_is_used(session) && service_siblings_cover(bridge, session),
        .epoch = table->epoch,
        .blocks = table->blocks_version,
        .ttl_least_ns =
            min_u64(TTL_STEP_NS * (1 + table->refresh_weight / TTL_STEP_RECORDS), MEMBER_TTL_NS),
    };
    if (standings_equal(&before, &table->standing)) {
        return false;
    }
    LIST_EACH (struct service_copy, copy, &table->copies.in_order, in_table) {
        if (copy->name != NULL) {
            /* Other blocks change each route that the link has brought, so it pays for them. */
            copy->is_new |= before.blocks != table->standing.blocks;
            service_mark_name(bridge, copy->name);
        }
    }
    bridge->services.covered_count += table->standing.is_covered;
    bridge->services.covered_count -= before.is_covered;
    return before.is_covered != table->standing.is_covered;
}
