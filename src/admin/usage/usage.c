/* SPDX-License-Identifier: Apache-2.0 */
/* usage.c - counting is a few additions; names are looked up once for each route and change of the RIB. */
#include "admin/usage/usage.h"

#include <stdlib.h>

#include "admin/usage/function_uses.h"
#include "admin/views/admin_topics.h"
#include "base/minmax.h"
#include "base/pack.h"
#include "base/share.h"
#include "host/link/link.h"
#include "host/loop/runtime.h"

#define ROUTES_MAX       32768u
#define SCRATCH_SIZE_MAX ((size_t)1024 * 1024)
#define HOUR_PERIODS     (3600 * SEC_NS / USAGE_PERIOD_NS)

/* The wall clock may be slewed by this much between two saves. */
#define CLOCK_DRIFT_MAX_MS 2000

struct usage_route {
    uint64_t route_id;
    uint64_t way; /* link and direction */
    struct rib_rule export_rule;
    uint64_t changes; /* rib_changes() when the row was found */
    struct usage_row *row;
};

static bool
is_same_route(const void *item, const void *key)
{
    const struct usage_route *a = item;
    const struct usage_route *b = key;
    return a->route_id == b->route_id && a->way == b->way &&
           a->export_rule.index == b->export_rule.index &&
           a->export_rule.policy_number == b->export_rule.policy_number;
}

static int64_t
hour_of(struct wall time)
{
    return time.ns / (int64_t)MS_NS / USAGE_HOUR_MS;
}

void
usage_init(struct usage *usage, const struct admin_bridge *admin, struct mem *mem, struct now now)
{
    *usage = (struct usage){
        .admin = admin,
        .rib = bridge_rib(admin->bridge),
        .hash_key = { runtime_entropy(), runtime_entropy() },
        .mem = mem,
        .period_start = { now.mono, now.mono },
        .hour = hour_of(now.wall),
        .saved = now,
    };
    mem_init(&usage->latency_memory, USAGE_SIZE_MAX);
    ledger_init(&usage->ledger, mem, usage->hash_key);
    list_init(&usage->all);
    map_init_by_text(&usage->rows, mem, offsetof(struct usage_row, key.text));
    map_init(&usage->routes, mem, is_same_route);
    arena_init(&usage->route_memory, mem);
    buf_init(&usage->scratch, mem, SCRATCH_SIZE_MAX);
}

static void
forget_routes(struct usage *usage)
{
    map_destroy(&usage->routes);
    map_init(&usage->routes, usage->mem, is_same_route);
    arena_reset(&usage->route_memory);
    usage->last_route = NULL;
}

static size_t
row_size(const struct usage_key *key)
{
    return sizeof(struct usage_row) + key->text.size + key->link.size + key->function.size +
           key->link_function.size + key->origin.size;
}

/* Also frees the parents that have no other child. They stand before it in the list. */
static void
free_row(struct usage *usage, struct usage_row *row)
{
    if (row->use != NULL && row->use->row == row) {
        row->use->row = NULL;
    }
    while (row != NULL && row->child_count == 0) {
        struct usage_row *parent = row->parent;
        size_t size = row_size(&row->key);
        if (usage_has_own_series(row)) {
            usage->series_count -= parent != NULL;
            usage->link_series_counts[row->link] -= parent != NULL;
            mem_give(usage->mem, row->series, sizeof(*row->series));
        }
        if (parent != NULL) {
            parent->child_count--;
        }
        if (row->ledger_item != NULL) {
            ledger_release(&usage->ledger, row->ledger_item);
        }
        usage->size -= size;
        usage->link_sizes[row->link] -= size;
        latency_clear(&row->latency[0], &usage->latency_memory);
        latency_clear(&row->latency[1], &usage->latency_memory);
        (void)map_remove(&usage->rows, row->hash, &row->key.text);
        list_remove(&row->in_all);
        mem_give(usage->mem, row, size);
        row = parent;
    }
}

void
usage_destroy(struct usage *usage)
{
    LIST_EACH (struct usage_row, row, &usage->all, in_all) {
        if (row->level == USAGE_ROUTE) {
            free_row(usage, row);
        }
    }
    ledger_destroy(&usage->ledger);
    map_destroy(&usage->rows);
    map_destroy(&usage->routes);
    arena_destroy(&usage->route_memory);
    buf_destroy(&usage->scratch);
    json_decref(usage->saved_topics);
}

/* ---- Counting ---- */

static bool
has_share(const struct usage *usage, uint64_t capacity, uint64_t used, uint64_t held, uint64_t more)
{
    const struct share_pool pool = { capacity, used, bridge_link_count(usage->admin->bridge) };
    return share_allows(pool, held, more);
}

static void
assign_series(struct usage *usage, struct usage_row *row)
{
    bool is_function = row->level == USAGE_FUNCTION && row->key.is_routed &&
                       !span_is(row->key.function, "(other)") &&
                       has_share(usage, USAGE_SERIES_MAX, usage->series_count,
                           usage->link_series_counts[row->link], 1);
    if (is_function || row->level == USAGE_LINK) {
        row->series = mem_take(usage->mem, sizeof(*row->series));
    }
    if (row->series == NULL) {
        row->series = row->parent == NULL ? NULL : row->parent->series;
    } else if (is_function) {
        usage->series_count++;
        usage->link_series_counts[row->link]++;
    }
}

struct usage_row *
usage_find(const struct usage *usage, struct span key)
{
    return map_find(&usage->rows, hash_bytes(&usage->hash_key, key), &key);
}

/* Find or add a row like this one. NULL: no memory. */
static struct usage_row *
row_like(struct usage *usage, const struct usage_row *like)
{
    uint64_t hash = hash_bytes(&usage->hash_key, like->key.text);
    struct usage_row *row = map_find(&usage->rows, hash, &like->key.text);
    size_t size = row_size(&like->key);
    if (row != NULL) {
        return row;
    }
    row = mem_take(usage->mem, size);
    if (row == NULL || !map_insert(&usage->rows, hash, row)) {
        mem_give(usage->mem, row, row == NULL ? 0 : size);
        free_row(usage, like->parent);
        return NULL;
    }
    struct packer packer = pack_into(row + 1, size - sizeof(*row));
    *row = *like;
    row->hash = hash;
    row->key.text = pack_text(&packer, like->key.text);
    row->key.link = pack_text(&packer, like->key.link);
    row->key.function = pack_text(&packer, like->key.function);
    row->key.link_function = pack_text(&packer, like->key.link_function);
    row->key.origin = pack_text(&packer, like->key.origin);
    list_push(&usage->all, &row->in_all);
    usage->size += size;
    usage->link_sizes[row->link] += size;
    if (row->parent != NULL) {
        row->parent->child_count++;
    }
    assign_series(usage, row);
    if (row->level == USAGE_FUNCTION) {
        row->ledger_item = ledger_hold(
            &usage->ledger, session_name_link(row->key.link), row->direction, row->key.function);
    }
    return row;
}

/* Find or add the row of a route, and its parents. NULL: there is no room. */
static struct usage_row *
route_row_of(
    struct usage *usage, const struct call_record *call, const struct usage_key *key, bool is_named)
{
    const size_t text_sizes[] = { key->text.size, key->function_size, key->link_size };
    struct usage_row like = {
        .link = call->session == SESSION_NONE ? RIB_LINKS_MAX : session_id_link(call->session),
        .direction = call->direction,
        .since_ns = call->started_at.ns,
        .key = *key
    };
    struct usage_row *row = usage_find(usage, key->text);
    if (row != NULL || key->text.size == 0 ||
        (is_named && !has_share(usage, USAGE_SIZE_MAX, usage->size, usage->link_sizes[like.link],
                         COUNT_OF(text_sizes) * row_size(key)))) {
        return row;
    }
    for (size_t level = COUNT_OF(text_sizes); level-- > 0;) {
        like.level = (enum usage_level)level;
        like.key.text.size = text_sizes[level];
        like.parent = row_like(usage, &like);
        if (like.parent == NULL) {
            break;
        }
    }
    return like.parent;
}

/* `known` is the route's row so far, or NULL. It still serves the calls that were under way when the route went. */
static struct usage_row *
look_up_row(struct usage *usage, const struct call_record *call, struct usage_row *known)
{
    struct usage_key key = usage_key_write(&usage->scratch, usage->admin, call, true);
    /* A key begins with the link's name. Another link may have got its index. */
    struct span link = span_part(key.text, 0, key.link_size);
    if (!key.is_routed && known != NULL && span_starts_with(known->key.text, link)) {
        return known;
    }
    struct usage_row *row = route_row_of(usage, call, &key, true);
    if (row == NULL) {
        key = usage_key_write(&usage->scratch, usage->admin, call, false);
        row = route_row_of(usage, call, &key, false);
    }
    for (struct usage_row *at = row; at != NULL; at = at->parent) {
        at->last_session = call->session;
        at->route_id = call->route_id;
        at->checked_changes = UINT64_MAX;
    }
    return row;
}

/* Find or add the route. NULL: no memory. */
static struct usage_route *
route_of(struct usage *usage, const struct usage_route *wanted)
{
    uint64_t hash =
        hash_number(&usage->hash_key, hash_number(&usage->hash_key, wanted->route_id) +
                                          wanted->way + wanted->export_rule.policy_number);
    struct usage_route *route = map_find(&usage->routes, hash, wanted);
    if (route != NULL) {
        return route;
    }
    if (usage->routes.count == ROUTES_MAX) {
        forget_routes(usage);
    }
    route = arena_take(&usage->route_memory, sizeof(*route));
    if (route == NULL) {
        return NULL;
    }
    *route = *wanted;
    return map_insert(&usage->routes, hash, route) ? route : NULL;
}

/* Whether the row is of another function than the call's, as the route of a merged export leads to several. */
static bool
is_of_other_source(const struct usage_row *row, const struct call_record *call)
{
    return call->direction == POLICY_EXPORT && call->function.size > 0 &&
           row->key.function.size > 0 && !span_equal(row->key.function, call->function);
}

static struct usage_row *
find_row(struct usage *usage, const struct call_record *call)
{
    if (call->route_id == 0 || call->session == SESSION_NONE) {
        return look_up_row(usage, call, NULL);
    }
    struct usage_route wanted = { .route_id = call->route_id,
        .way = (uint64_t)call->session * 2 + call->direction,
        .export_rule = call->export_rule };
    if (usage->last_route == NULL || !is_same_route(usage->last_route, &wanted)) {
        usage->last_route = route_of(usage, &wanted);
    }
    struct usage_route *route = usage->last_route == NULL ? &wanted : usage->last_route;
    uint64_t changes = rib_changes(usage->rib);
    if (route->row == NULL || route->changes != changes || is_of_other_source(route->row, call)) {
        route->row = look_up_row(usage, call, route->row);
        route->changes = changes;
    }
    return route->row;
}

static void
add_sums(struct usage_sums *sums, const struct usage_sums *more)
{
    sums->calls += more->calls;
    sums->failed += more->failed;
    sums->refused += more->refused;
    sums->time_ns += more->time_ns;
}

/* Percentiles are of calls that were answered or ran out of time; quick refusals would hide a slow function. */
static void
count_latency(
    struct usage *usage, struct usage_row *route, const struct call_record *call, uint64_t took_ns)
{
    uint32_t total_us = (uint32_t)min_u64(took_ns / US_NS, UINT32_MAX);
    uint32_t far_us = (uint32_t)min_u64(call->far_us, total_us);
    const uint32_t times_us[LATENCY_PART_COUNT] = { total_us, total_us - far_us, far_us };
    bool is_answered = call->result <= CALL_RESULT_FAILED;
    bool is_timed = is_answered || call->result == call_result_index(CALL_TIMED_OUT) ||
                    call->result == call_result_index(CALL_DEADLINE_EXCEEDED);
    size_t part_count = is_answered && call->far_us > 0 ? LATENCY_PART_COUNT : 1;
    for (size_t part = 0; part < part_count; part++) {
        uint32_t bucket = latency_bucket(times_us[part]);
        for (struct usage_row *row = route; row != NULL; row = row->parent) {
            struct latency_histogram *histogram = &row->latency[1].of[part];
            histogram->max_us = (uint32_t)max_u64(histogram->max_us, times_us[part]);
            if (is_timed) {
                latency_count(histogram, &usage->latency_memory, bucket, 1);
            }
        }
    }
}

static void
count_in_ledger(struct usage *usage, struct ledger_item *item, const struct call_record *call,
    uint64_t took_ns, struct now now)
{
    uint32_t total_us = (uint32_t)min_u64(took_ns / US_NS, UINT32_MAX);
    if (call->result == CALL_RESULT_OK && cache_use_saves_call(call->cached.use)) {
        item->entry.pending_hits++;
    } else if (call->result == CALL_RESULT_OK) {
        ledger_entry_count_success(&item->entry, latency_bucket(total_us), total_us,
            (uint32_t)min_u64(call->far_us, total_us));
    } else {
        ledger_count_failure(&usage->ledger, item, call, now);
    }
}

static void
count_partner_hits(struct usage_row *route, uint32_t hits)
{
    for (struct usage_row *row = route; row != NULL; row = row->parent) {
        row->total.partner_hits += hits;
        if (row->ledger_item != NULL) {
            row->ledger_item->entry.pending_hits += hits;
        }
    }
}

const struct usage_row *
usage_count(struct usage *usage, const struct call_record *call, struct now now)
{
    uint64_t took_ns = instant_between(call->started_at, now.mono);
    struct usage_row *row = find_row(usage, call);
    const struct usage_sums one = { 1, call->result == CALL_RESULT_FAILED,
        call->result > CALL_RESULT_FAILED, took_ns, 0 };
    if (call->is_transit) {
        add_sums(&usage->transit, &one);
    }
    if (row == NULL) {
        return NULL;
    }
    row->hour = usage->hour;
    add_sums(&row->total, &one);
    add_sums(&row->parent->total, &one);
    add_sums(&row->parent->parent->total, &one);
    if (row->series != NULL) {
        add_sums(&row->series->sums, &one);
        row->series->buckets[bridge_call_bucket(took_ns)]++;
    }
    count_latency(usage, row, call, took_ns);
    if (call->cached.use != CACHE_UNUSED) {
        cache_counters_add(&row->unsaved.cache, &call->cached);
    }
    if (call->partner_hits > 0) {
        count_partner_hits(row, call->partner_hits);
    }
    if (row->parent->ledger_item != NULL) {
        count_in_ledger(usage, row->parent->ledger_item, call, took_ns, now);
    }
    row->unsaved.args_size += call->args_size;
    row->unsaved.result_size += call->result_size;
    /* The largest call that was carried shows whether a limit would have mattered. */
    if (call->result <= CALL_RESULT_FAILED) {
        row->unsaved.args_max = max_u64(row->unsaved.args_max, call->args_size);
        row->unsaved.result_max = max_u64(row->unsaved.result_max, call->result_size);
        row->unsaved.time_max_ns = max_u64(row->unsaved.time_max_ns, took_ns);
    }
    return row;
}

void
usage_restore(struct usage *usage, const struct call_record *first, const struct usage_key *key,
    uint64_t calls, uint64_t idle_ns)
{
    for (struct usage_row *row = route_row_of(usage, first, key, true); row != NULL;
         row = row->parent) {
        row->last_session = first->session;
        row->idle_periods = (uint32_t)(idle_ns / USAGE_PERIOD_NS);
        row->total.calls += calls;
        row->followed_calls = row->total.calls;
        row->saved = row->period_start[0] = row->period_start[1] = row->total;
    }
}

/* ---- Time ---- */

static struct usage_sums
growth(const struct usage_row *row, const struct usage_sums *since)
{
    return (struct usage_sums){
        .calls = row->total.calls - since->calls,
        .failed = row->total.failed - since->failed,
        .refused = row->total.refused - since->refused,
        .time_ns = row->total.time_ns - since->time_ns,
        .partner_hits = row->total.partner_hits - since->partner_hits,
    };
}

bool
usage_has_link(const struct usage *usage, const struct usage_row *row)
{
    const struct bridge *bridge = usage->admin->bridge;
    struct session_name name;
    return row->last_session != SESSION_NONE &&
           bridge_link_is_there(bridge, session_id_link(row->last_session)) &&
           span_equal(bridge_session_name(bridge, row->last_session, &name), row->key.link);
}

uint32_t
usage_session(const struct usage *usage, uint32_t last_session)
{
    const struct bridge *bridge = usage->admin->bridge;
    const struct bridge_link_stats link = bridge_link_stats(bridge, session_id_link(last_session));
    bool is_up = link.session_id == last_session ||
                 (bridge_has_session(bridge, last_session) &&
                     bridge_session_stats(bridge, last_session).state == LINK_UP);
    return is_up ? last_session : link.session_id;
}

/* An export gets another route when the bridge or its node restarts. false: the link does not export the function. */
static bool
follow_export(const struct rib *rib, uint32_t session, struct usage_row *row)
{
    const struct rib_export *exported = rib_find_export(rib, session, row->route_id);
    if (exported == NULL) {
        exported = rib_export_named(
            rib, session_id_link(session), row->key.function, row->key.link_function);
    }
    row->route_id = exported == NULL ? row->route_id : exported->route_id;
    return exported != NULL && !rib_facts_lack_provider(kept_attributes(&exported->out));
}

bool
usage_is_withdrawn(const struct usage *usage, struct usage_row *row)
{
    const struct rib *rib = usage->rib;
    if (row->checked_changes != rib_changes(rib)) {
        uint32_t session = usage_session(usage, row->last_session);
        row->checked_changes = rib_changes(rib);
        row->is_withdrawn = row->direction == POLICY_EXPORT
                                ? !follow_export(rib, session, row)
                                : rib_route_over(rib, row->key.function, session) == NULL;
    }
    return row->is_withdrawn;
}

struct usage_sums
usage_recent(const struct usage_row *row)
{
    return growth(row, &row->period_start[0]);
}

static void
add_present_times(const struct usage *usage, uint64_t times[LATENCY_BUCKET_COUNT])
{
    LIST_EACH (const struct usage_row, row, &usage->all, in_all) {
        const struct latency_histogram *present = &row->latency[1].of[LATENCY_TOTAL];
        for (uint32_t i = 0; row->level == USAGE_LINK && i < present->size; i++) {
            times[present->first + i] += present->counts[i];
        }
    }
}

void
usage_read_times(const struct usage *usage, uint64_t times[LATENCY_BUCKET_COUNT])
{
    memcpy(times, usage->past_times, sizeof(usage->past_times));
    add_present_times(usage, times);
}

static bool
is_period_over(const struct usage *usage, struct instant now)
{
    return instant_between(usage->period_start[1], now) >= USAGE_PERIOD_NS;
}

bool
usage_is_due(const struct usage *usage, struct now now)
{
    return hour_of(now.wall) != usage->hour || is_period_over(usage, now.mono);
}

void
usage_turn(struct usage *usage, struct now now)
{
    usage->hour = hour_of(now.wall);
    if (!is_period_over(usage, now.mono)) {
        return;
    }
    /* Several periods have passed if the host was suspended. */
    uint32_t periods =
        (uint32_t)(instant_between(usage->period_start[1], now.mono) / USAGE_PERIOD_NS);
    usage->period_start[0] = usage->period_start[1];
    usage->period_start[1] = now.mono;
    usage->transit_calls_at[0] = usage->transit_calls_at[1];
    usage->transit_calls_at[1] = usage->transit.calls;
    add_present_times(usage, usage->past_times);
    size_t size = usage->size;
    LIST_EACH (struct usage_row, row, &usage->all, in_all) {
        row->period_start[0] = row->period_start[1];
        row->period_start[1] = row->total;
        row->idle_periods =
            usage_recent(row).calls == 0 ? row->idle_periods + periods : periods - 1;
        latency_clear(&row->latency[0], &usage->latency_memory);
        row->latency[0] = row->latency[1];
        memset(&row->latency[1], 0, sizeof(row->latency[1]));
        if (row->level == USAGE_ROUTE && row->hour != usage->hour &&
            row->idle_periods >= (row->key.is_routed ? HOUR_PERIODS : 1)) {
            free_row(usage, row);
        }
    }
    if (usage->size != size) {
        forget_routes(usage);
    }
}

/* Note the counters of topic rules in `saved`. */
static void
note_topics(const struct admin_link *link, enum policy_direction direction, json_t *saved)
{
    for (uint32_t i = 0; i < admin_topic_rule_count(link, direction); i++) {
        const struct topic_rule_view rule = admin_topic_rule(link, direction, i);
        const struct topic_use use = rule.use;
        (void)json_object_set_new(saved, admin_topics_key(link, direction, "rule", rule.id).text,
            json_pack(
                "[III]", (json_int_t)use.passed, (json_int_t)use.bytes, (json_int_t)use.dropped));
    }
}

/* Store how far the counters of topic rules have grown since the last save. */
static void
save_topics(const struct usage *usage, struct state_batch *batch, const struct admin_link *link,
    enum policy_direction direction)
{
    for (uint32_t i = 0; i < admin_topic_rule_count(link, direction); i++) {
        const struct topic_rule_view rule = admin_topic_rule(link, direction, i);
        const struct topic_use use = rule.use;
        const json_int_t now[] = { (json_int_t)use.passed, (json_int_t)use.bytes,
            (json_int_t)use.dropped };
        const struct reason key = admin_topics_key(link, direction, "rule", rule.id);
        json_int_t old[3] = { 0 };
        (void)json_unpack(
            json_object_get(usage->saved_topics, key.text), "[III]", &old[0], &old[1], &old[2]);
        /* A rule that was removed and added again counts from 0. */
        if (now[0] < old[0] || now[1] < old[1] || now[2] < old[2]) {
            memset(old, 0, sizeof(old));
        }
        if (memcmp(now, old, sizeof(old)) != 0) {
            STATE_ADD(batch, STATE_ADD_TOPIC_USAGE, STATE_NUMBER(usage->hour * USAGE_HOUR_MS),
                STATE_SPAN(link->stats.name), STATE_SPAN(link->stats.name),
                STATE_TEXT(admin_bridge_direction(direction)), STATE_SPAN(rule.id),
                STATE_NUMBER(now[0] - old[0]), STATE_NUMBER(now[1] - old[1]),
                STATE_NUMBER(now[2] - old[2]));
        }
    }
}

/* Without memory nothing is stored, and the next save has the growth. */
static void
save_all_topics(struct usage *usage, struct state_batch *batch)
{
    json_t *saved = json_object();
    for (uint32_t i = 0; admin_bridge_seek_link(usage->admin, &i); i++) {
        const struct admin_link link = { .admin = usage->admin,
            .stats = bridge_link_stats(usage->admin->bridge, i) };
        note_topics(&link, POLICY_EXPORT, saved);
        note_topics(&link, POLICY_IMPORT, saved);
    }
    saved = json_memory_keep(saved);
    if (saved == NULL) {
        return;
    }
    for (uint32_t i = 0; json_object_size(saved) > 0 && admin_bridge_seek_link(usage->admin, &i);
         i++) {
        const struct admin_link link = { .admin = usage->admin,
            .stats = bridge_link_stats(usage->admin->bridge, i) };
        save_topics(usage, batch, &link, POLICY_EXPORT);
        save_topics(usage, batch, &link, POLICY_IMPORT);
    }
    json_decref(usage->saved_topics);
    usage->saved_topics = saved;
}

static void
save_cache(struct state_batch *batch, const struct usage_row *row)
{
    const struct cache_counters *cache = &row->unsaved.cache;
    if (memcmp(cache, &(struct cache_counters){ .saved_ns = 0 }, sizeof(*cache)) != 0) {
        STATE_ADD(batch, STATE_ADD_CACHE_USAGE, STATE_NUMBER(row->hour * USAGE_HOUR_MS),
            STATE_SPAN(session_name_link(row->key.link)), STATE_SPAN(row->key.function),
            STATE_NUMBER(cache->by_use[CACHE_HIT]), STATE_NUMBER(cache->by_use[CACHE_STALE]),
            STATE_NUMBER(cache->by_use[CACHE_SHARED]), STATE_NUMBER(cache->by_use[CACHE_MISS]),
            STATE_NUMBER(cache->saved_ns / US_NS));
    }
    for (enum cache_refusal refusal = CACHE_REFUSAL_ERROR; refusal < CACHE_REFUSAL_COUNT;
         refusal++) {
        if (cache->by_refusal[refusal] > 0) {
            STATE_ADD(batch, STATE_ADD_NOT_STORED, STATE_NUMBER(row->hour * USAGE_HOUR_MS),
                STATE_SPAN(session_name_link(row->key.link)), STATE_SPAN(row->key.function),
                STATE_TEXT(cache_refusal_describe(refusal).name),
                STATE_NUMBER(cache->by_refusal[refusal]));
        }
    }
}

void
usage_save(struct usage *usage, struct state_batch *batch, struct now now)
{
    LIST_EACH (struct usage_row, row, &usage->all, in_all) {
        const struct usage_sums sums = growth(row, &row->saved);
        if (row->level != USAGE_ROUTE || sums.calls == 0) {
            continue;
        }
        STATE_ADD(batch, STATE_PUT_USAGE_KEY, STATE_SPAN(row->key.text));
        STATE_ADD(batch, STATE_ADD_USAGE, STATE_SPAN(row->key.text),
            STATE_NUMBER(row->hour * USAGE_HOUR_MS), STATE_NUMBER(sums.calls),
            STATE_NUMBER(sums.failed), STATE_NUMBER(sums.refused),
            STATE_NUMBER(row->unsaved.args_size), STATE_NUMBER(row->unsaved.result_size),
            STATE_NUMBER(sums.time_ns / US_NS), STATE_NUMBER(row->unsaved.args_max),
            STATE_NUMBER(row->unsaved.result_max), STATE_NUMBER(row->unsaved.time_max_ns / US_NS));
        buf_reset(&usage->scratch);
        latency_encode(&usage->scratch, &row->latency[1]);
        STATE_ADD(batch, STATE_ADD_LATENCY, STATE_SPAN(row->key.text),
            STATE_NUMBER(row->hour * USAGE_HOUR_MS), STATE_BLOB(buf_span(&usage->scratch)));
        latency_clear(&row->latency[1], &usage->latency_memory);
        save_cache(batch, row);
        row->saved = row->total;
        memset(&row->unsaved, 0, sizeof(row->unsaved));
    }
    save_all_topics(usage, batch);
    /* Time that the wall clock has skipped is not recorded. */
    int64_t from_ms = usage->saved.wall.ns / (int64_t)MS_NS;
    int64_t now_ms = now.wall.ns / (int64_t)MS_NS;
    int64_t until_ms = from_ms + (int64_t)(instant_between(usage->saved.mono, now.mono) / MS_NS);
    until_ms = llabs(now_ms - until_ms) > CLOCK_DRIFT_MAX_MS ? until_ms : now_ms;
    if (until_ms > from_ms) {
        STATE_ADD(batch, STATE_ADD_RECORDED, STATE_NUMBER(from_ms), STATE_NUMBER(until_ms));
    }
    usage->saved = now;
}
