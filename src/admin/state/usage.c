/* SPDX-License-Identifier: Apache-2.0 */
/* usage.c - counting is a few additions; names are looked up once for each route and change of the RIB. */
#include "admin/state/usage.h"

#include "base/share.h"
#include "host/loop/runtime.h"

#define ROUTES_MAX       32768u
#define SCRATCH_SIZE_MAX ((size_t)1024 * 1024)

struct usage_route {
    uint64_t route_id;
    uint64_t way;     /* link and direction */
    uint64_t changes; /* rib_changes() when the row was found */
    struct usage_row *row;
};

static bool
is_same_route(const void *item, const void *key)
{
    const struct usage_route *a = item;
    const struct usage_route *b = key;
    return a->route_id == b->route_id && a->way == b->way;
}

static bool
is_same_row(const void *item, const void *key)
{
    return span_equal(((const struct usage_row *)item)->key.text, *(const struct span *)key);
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
        .saved_ms = now.wall.ns / (int64_t)MS_NS,
    };
    list_init(&usage->all);
    map_init(&usage->rows, mem, is_same_row);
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

static void
free_row(struct usage *usage, struct usage_row *row)
{
    size_t size = sizeof(*row) + row->key.text.size;
    usage->size -= size;
    usage->link_sizes[row->link] -= size;
    (void)map_remove(&usage->rows, row->hash, &row->key.text);
    list_remove(&row->in_all);
    mem_give(usage->mem, row, size);
}

void
usage_destroy(struct usage *usage)
{
    LIST_EACH (at, &usage->all) {
        free_row(usage, CONTAINER_OF(at, struct usage_row, in_all));
    }
    map_destroy(&usage->rows);
    map_destroy(&usage->routes);
    arena_destroy(&usage->route_memory);
    buf_destroy(&usage->scratch);
}

/* ---- Counting ---- */

/* Find or add the row. NULL: there is no room. */
static struct usage_row *
row_of(struct usage *usage, uint32_t link, const struct usage_key *key, bool is_named)
{
    const struct share_pool pool = { USAGE_SIZE_MAX, usage->size,
        bridge_link_count(usage->admin->bridge) };
    uint64_t hash = hash_bytes(&usage->hash_key, key->text);
    struct usage_row *row = map_find(&usage->rows, hash, &key->text);
    size_t size = sizeof(*row) + key->text.size;
    if (row != NULL || key->text.size == 0 ||
        (is_named && !share_allows(pool, usage->link_sizes[link], size))) {
        return row;
    }
    row = mem_take(usage->mem, size);
    if (row == NULL) {
        return NULL;
    }
    *row = (struct usage_row){ .hash = hash, .link = link, .key = *key };
    row->key.text.data = memcpy(row + 1, key->text.data, key->text.size);
    list_push(&usage->all, &row->in_all);
    usage->size += size;
    usage->link_sizes[link] += size;
    if (!map_insert(&usage->rows, hash, row)) {
        free_row(usage, row);
        return NULL;
    }
    return row;
}

/* `known` is the route's row so far, or NULL. It still serves the calls that were under way when the route went. */
static struct usage_row *
look_up_row(struct usage *usage, const struct call_record *call, struct usage_row *known)
{
    struct usage_key key = usage_key_write(&usage->scratch, usage->admin, call, true);
    /* A key begins with the link's name. Another link may have got its index. */
    struct span link = span_part(key.text, 0, span_find(key.text, ','));
    if (!key.is_routed && known != NULL && span_starts_with(known->key.text, link)) {
        return known;
    }
    struct usage_row *row = row_of(usage, call->link, &key, true);
    if (row == NULL) {
        key = usage_key_write(&usage->scratch, usage->admin, call, false);
        row = row_of(usage, call->link, &key, false);
    }
    return row;
}

/* Find or add the route. NULL: no memory. */
static struct usage_route *
route_of(struct usage *usage, const struct usage_route *wanted)
{
    uint64_t hash = hash_number(
        &usage->hash_key, hash_number(&usage->hash_key, wanted->route_id) + wanted->way);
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

static struct usage_row *
find_row(struct usage *usage, const struct call_record *call)
{
    struct usage_route wanted = { .route_id = call->route_id,
        .way = (uint64_t)call->link * 2 + call->direction };
    if (usage->last_route == NULL || !is_same_route(usage->last_route, &wanted)) {
        usage->last_route = route_of(usage, &wanted);
    }
    struct usage_route *route = usage->last_route == NULL ? &wanted : usage->last_route;
    uint64_t changes = rib_changes(usage->rib);
    if (route->row == NULL || route->changes != changes) {
        route->row = look_up_row(usage, call, route->row);
        route->changes = changes;
    }
    return route->row;
}

static void
raise_to(uint64_t *max, uint64_t value)
{
    *max = value > *max ? value : *max;
}

const struct usage_row *
usage_count(struct usage *usage, const struct call_record *call, uint64_t took_ns)
{
    struct usage_row *row = call->link == BRIDGE_EVENT_NO_LINK ? NULL : find_row(usage, call);
    if (row == NULL) {
        return NULL;
    }
    row->hour = usage->hour;
    row->total.calls++;
    row->total.failed += call->result == CALL_RESULT_FAILED;
    row->total.refused += call->result > CALL_RESULT_FAILED;
    row->total.time_ns += took_ns;
    row->unsaved.args_size += call->args_size;
    row->unsaved.result_size += call->result_size;
    /* The largest call that was carried shows whether a limit would have mattered. */
    if (call->result <= CALL_RESULT_FAILED) {
        raise_to(&row->unsaved.args_max, call->args_size);
        raise_to(&row->unsaved.result_max, call->result_size);
        raise_to(&row->unsaved.time_max_ns, took_ns);
    }
    return row;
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
    };
}

struct usage_sums
usage_recent(const struct usage_row *row)
{
    return growth(row, &row->period_start[0]);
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
    usage->period_start[0] = usage->period_start[1];
    usage->period_start[1] = now.mono;
    size_t size = usage->size;
    LIST_EACH (at, &usage->all) {
        struct usage_row *row = CONTAINER_OF(at, struct usage_row, in_all);
        row->period_start[0] = row->period_start[1];
        row->period_start[1] = row->total;
        if (row->hour != usage->hour && usage_recent(row).calls == 0) {
            free_row(usage, row);
        }
    }
    if (usage->size != size) {
        forget_routes(usage);
    }
}

void
usage_save(struct usage *usage, struct state_batch *batch, struct wall now)
{
    int64_t now_ms = now.ns / (int64_t)MS_NS;
    LIST_EACH (at, &usage->all) {
        struct usage_row *row = CONTAINER_OF(at, struct usage_row, in_all);
        const struct usage_sums sums = growth(row, &row->saved);
        if (sums.calls == 0) {
            continue;
        }
        STATE_ADD(batch, STATE_PUT_USAGE_KEY, STATE_SPAN(row->key.text));
        STATE_ADD(batch, STATE_ADD_USAGE, STATE_SPAN(row->key.text),
            STATE_NUMBER(row->hour * USAGE_HOUR_MS), STATE_NUMBER(sums.calls),
            STATE_NUMBER(sums.failed), STATE_NUMBER(sums.refused),
            STATE_NUMBER(row->unsaved.args_size), STATE_NUMBER(row->unsaved.result_size),
            STATE_NUMBER(sums.time_ns / US_NS), STATE_NUMBER(row->unsaved.args_max),
            STATE_NUMBER(row->unsaved.result_max), STATE_NUMBER(row->unsaved.time_max_ns / US_NS));
        row->saved = row->total;
        memset(&row->unsaved, 0, sizeof(row->unsaved));
    }
    if (now_ms > usage->saved_ms) {
        STATE_ADD(batch, STATE_ADD_RECORDED, STATE_NUMBER(usage->saved_ms), STATE_NUMBER(now_ms));
    }
    usage->saved_ms = now_ms;
}
