/* SPDX-License-Identifier: Apache-2.0 */
/* flow_table.c - see flow_table.h. */
#include "admin/health/flow_table.h"

#include "admin/common/admin_json.h"
#include "base/minmax.h"

#define MEMORY_MAX ((size_t)4 * 1024 * 1024)

/* Larger numbers are cut, so that multiples of their values in nanoseconds cannot overflow. */
#define NUMBER_MAX (UINT64_C(1) << 36)

void
flow_table_init(struct flow_table *table, struct hash_key hash_key)
{
    *table = (struct flow_table){ .hash_key = hash_key, .origins = json_object() };
    mem_init(&table->mem, MEMORY_MAX);
    map_init_by_text(&table->by_key, &table->mem, offsetof(struct known_flow, key));
    list_init(&table->all);
    for (size_t i = 0; i < COUNT_OF(table->buckets); i++) {
        list_init(&table->buckets[i]);
    }
}

void
flow_table_remove(struct flow_table *table, struct known_flow *known)
{
    const struct span texts[] = { known->is.name, known->is.remote_name, known->is.origin,
        known->partner, known->party_federation, known->obstacle, known->member };
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        mem_give_copy(&table->mem, texts[i]);
    }
    (void)map_remove(&table->by_key, hash_bytes(&table->hash_key, known->key), &known->key);
    list_remove(&known->in_all);
    list_remove(&known->in_bucket);
    mem_give(&table->mem, known, sizeof(*known) + known->key.size);
}

void
flow_table_destroy(struct flow_table *table)
{
    LIST_EACH (struct known_flow, known, &table->all, in_all) {
        flow_table_remove(table, known);
    }
    map_destroy(&table->by_key);
    json_decref(table->origins);
    json_decref(table->routes);
    json_decref(table->taken);
    round_notes_destroy(&table->notes);
}

void
flow_table_set_text(struct flow_table *table, struct span *owned, struct span text)
{
    if (!span_equal(*owned, text)) {
        mem_give_copy(&table->mem, *owned);
        *owned = text.size == 0 ? SPAN_NONE : mem_copy(&table->mem, text);
    }
}

static struct list *
bucket_of(struct flow_table *table, struct span partner)
{
    return &table->buckets[hash_bytes(&table->hash_key, partner) % COUNT_OF(table->buckets)];
}

/* Topics with an id in their names come only once, and must not displace the steady ones. */
static bool
is_worth_less(const struct known_flow *a, const struct known_flow *b, struct instant now)
{
    int a_rank = flow_is_in_use(a, now) ? 1 + (a->pace.rounds > 1) : 0;
    int b_rank = flow_is_in_use(b, now) ? 1 + (b->pace.rounds > 1) : 0;
    return a_rank != b_rank ? a_rank < b_rank : a->pace.used_at.ns < b->pace.used_at.ns;
}

/* The flow that a new one must replace: itself under a former name, or another of its partner. NULL: none. */
static struct known_flow *
find_replaced(
    struct flow_table *table, const struct flow *flow, struct span partner, struct instant now)
{
    struct list *bucket = bucket_of(table, partner);
    struct known_flow *least = NULL;
    uint32_t count = 0;
    LIST_EACH (struct known_flow, known, bucket, in_bucket) {
        if (known->is.is_topic != flow->is_topic || !span_equal(known->partner, partner)) {
            continue;
        }
        if (span_equal(known->is.remote_name, flow->remote_name) &&
            span_equal(known->is.origin, flow->origin)) {
            return known;
        }
        least = count++ == 0 || is_worth_less(known, least, now) ? known : least;
    }
    return count >= FLOWS_OF_PARTNER_MAX || table->by_key.count >= FLOWS_MAX ? least : NULL;
}

struct known_flow *
flow_table_put(
    struct flow_table *table, const struct flow *flow, struct span partner, struct instant used_at)
{
    struct reason text;
    reason_set(&text, "%d %.*s %.*s", flow->is_topic,
        SPAN_ARGS(flow->origin.size > 0 ? flow->origin : partner), SPAN_ARGS(flow->name));
    const struct span key = span_from_text(text.text);
    uint64_t hash = hash_bytes(&table->hash_key, key);
    struct known_flow *known = map_find(&table->by_key, hash, &key);
    if (known != NULL && known->is_own && known->pace.used_at.ns > used_at.ns) {
        return NULL;
    }
    if (known == NULL) {
        struct known_flow *replaced = find_replaced(table, flow, partner, used_at);
        if (replaced != NULL ? replaced->pace.used_at.ns >= used_at.ns
                             : table->by_key.count >= FLOWS_MAX) {
            return NULL;
        }
        table->has_news |= replaced == NULL;
        if (replaced != NULL) {
            flow_table_remove(table, replaced);
        }
        known = map_insert_new(&table->by_key, hash, sizeof(*known), key);
        if (known == NULL) {
            return NULL;
        }
        list_push(&table->all, &known->in_all);
        list_init(&known->in_bucket);
    }
    list_move(bucket_of(table, partner), &known->in_bucket);
    known->is.is_topic = flow->is_topic;
    known->is.direction = POLICY_IMPORT;
    flow_table_set_text(table, &known->is.name, flow->name);
    flow_table_set_text(table, &known->is.remote_name, flow->remote_name);
    flow_table_set_text(table, &known->is.origin, flow->origin);
    flow_table_set_text(table, &known->partner, partner);
    if (known->is.name.size == 0 || known->is.remote_name.size == 0 || known->partner.size == 0 ||
        known->is.origin.size < flow->origin.size) {
        flow_table_remove(table, known);
        return NULL;
    }
    return known;
}

json_t *
flow_table_write(const struct known_flow *known, struct instant now)
{
    const struct flow_pace *pace = &known->pace;
    return json_pack("{s:o,s:o,s:o,s:o,s:[o,o,o,o,o]}", known->is.is_topic ? "topic" : "function",
        admin_text(known->is.name), "remote_name", admin_text(known->is.remote_name), "origin",
        admin_text_or_null(known->is.origin), "partner", admin_text(known->partner), "pace",
        admin_u64(instant_between(pace->used_at, now) / MS_NS),
        admin_u64(instant_between(now, pace->in_use_until) / MS_NS), admin_u64(pace->rounds),
        admin_u64(pace->watched_ns / MS_NS), admin_u64(pace->longest_pause_ns / MS_NS));
}

static uint64_t
read_number(const json_t *value)
{
    json_int_t number = json_integer_value(value);
    return number < 0 ? 0 : min_u64((uint64_t)number, NUMBER_MAX);
}

static uint64_t
read_pace(const json_t *item, size_t index)
{
    return read_number(json_array_get(json_object_get(item, "pace"), index));
}

struct known_flow *
flow_table_read(struct flow_table *table, const json_t *item, uint64_t age_ns, struct instant now)
{
    bool is_topic = json_object_get(item, "topic") != NULL;
    const struct flow flow = { .is_topic = is_topic,
        .name = admin_get_span(item, is_topic ? "topic" : "function"),
        .remote_name = admin_get_span(item, "remote_name"),
        .origin = admin_get_span(item, "origin") };
    uint64_t left_ns = read_pace(item, 1) * MS_NS;
    if (left_ns <= age_ns || flow.name.size == 0 ||
        max_u64(flow.name.size, flow.remote_name.size) > NAME_SIZE_MAX) {
        return NULL;
    }
    /* After a reboot the monotonic clock may not reach back so far. */
    const struct flow_pace pace = { { now.ns -
                                        min_u64(read_pace(item, 0) * MS_NS + age_ns, now.ns) },
        instant_after(now, left_ns - age_ns), read_pace(item, 2), read_pace(item, 3) * MS_NS,
        read_pace(item, 4) * MS_NS };
    struct known_flow *known =
        flow_table_put(table, &flow, admin_get_span(item, "partner"), pace.used_at);
    if (known != NULL) {
        known->pace = pace;
        known->is_own = false;
    }
    return known;
}

json_t *
flow_table_save(const struct flow_table *table, struct now now)
{
    json_t *list = json_array();
    LIST_EACH (const struct known_flow, known, &table->all, in_all) {
        if (flow_is_in_use(known, now.mono)) {
            json_t *item = flow_table_write(known, now.mono);
            (void)json_object_update_new(
                item, json_pack("{s:b,s:o*}", "own", known->is_own, "cut_off_at",
                          known->is_cut_off ? admin_text(known->member) : NULL));
            (void)json_array_append_new(list, item);
        }
    }
    return json_pack("{s:I,s:o,s:O*,s:o}", "at", (json_int_t)(now.wall.ns / (int64_t)MS_NS), "list",
        list, "origins", table->origins, "conditions", flow_conditions_save(table, now.mono));
}

void
flow_table_restore(struct flow_table *table, const json_t *stored, struct now now)
{
    const json_t *list = json_object_get(stored, "list");
    json_int_t at_ms = json_integer_value(json_object_get(stored, "at"));
    int64_t now_ms = now.wall.ns / (int64_t)MS_NS;
    uint64_t age_ns = at_ms > 0 && at_ms < now_ms ? (uint64_t)(now_ms - at_ms) * MS_NS : 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        struct known_flow *known = flow_table_read(table, item, age_ns, now.mono);
        if (known != NULL) {
            flow_table_set_text(table, &known->member, admin_get_span(item, "cut_off_at"));
            known->is_cut_off = known->member.size > 0;
            known->is_own = json_is_true(json_object_get(item, "own"));
            known->open_since = now.mono;
        }
    }
    (void)json_object_update(table->origins, json_object_get(stored, "origins"));
    json_t *ages = json_object_get(stored, "conditions");
    EACH_KEY (key, ages) {
        uint64_t ago_ns = read_number(json_object_get(ages, key)) * MS_NS + age_ns;
        flow_conditions_restore(table, span_from_text(key),
            (struct instant){ now.mono.ns - min_u64(ago_ns, now.mono.ns - 1) });
    }
    round_notes_end_round(&table->notes);
}
