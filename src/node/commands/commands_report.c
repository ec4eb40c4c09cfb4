/* SPDX-License-Identifier: Apache-2.0 */
/* commands_report.c - functions counted: rpc_report. */
#include "base/map.h"
#include "core/json/json_write.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

struct tally_count {
    struct span key;
    uint64_t count;
};

struct tally {
    struct map map;
    struct arena *arena;
    struct hash_key hash_key;
    bool failed; /* memory ran out */
};

static void
tally_init(struct tally *tally, const struct command_call *call)
{
    *tally = (struct tally){ .arena = call->arena, .hash_key = call->hash_key };
    map_init_by_text(&tally->map, call->mem, offsetof(struct tally_count, key));
}

static void
tally_add(struct tally *tally, struct span key)
{
    uint64_t hash = hash_bytes(&tally->hash_key, key);
    struct tally_count *found = map_find(&tally->map, hash, &key);
    if (found != NULL) {
        found->count++;
        return;
    }
    struct tally_count *count = arena_take(tally->arena, sizeof(*count));
    if (count == NULL || !map_insert(&tally->map, hash, count)) {
        tally->failed = true;
        return;
    }
    *count = (struct tally_count){ .key = key, .count = 1 };
}

/* The largest first, then by key. */
static int
compare_counts(const void *a, const void *b)
{
    const struct tally_count *x = a;
    const struct tally_count *y = b;
    int order = (y->count > x->count) - (y->count < x->count);
    return order != 0 ? order : span_compare(x->key, y->key);
}

static void
write_tally(struct json_writer *writer, const char *key, struct tally *tally)
{
    const void **sorted = arena_take(tally->arena, tally->map.count * sizeof(*sorted));
    size_t count = 0;
    size_t cursor = 0;
    const void *item;
    while (sorted != NULL && (item = map_next(&tally->map, &cursor)) != NULL) {
        sorted[count++] = item;
    }
    tally->failed |= sorted == NULL;
    order_sort(sorted, count, compare_counts);
    json_put_array(writer, key);
    for (size_t i = 0; i < count; i++) {
        const struct tally_count *shown = sorted[i];
        json_begin_object(writer);
        json_put_nonempty(writer, "key", shown->key);
        json_put_u64(writer, "count", shown->count);
        json_end_object(writer);
    }
    json_end_array(writer);
}

struct report {
    struct tally namespaces;
    struct tally clusters;
    struct tally tags;
    uint64_t total;
};

static void
count_functions(const struct command_filter *filter, struct report *report)
{
    const struct catalog *catalog = member_catalog(filter->call->member);
    size_t cursor = 0;
    const struct catalog_entry *entry;
    while ((entry = catalog_next(catalog, &cursor)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        if (!commands_wants_function(filter, entry)) {
            continue;
        }
        report->total++;
        tally_add(
            &report->namespaces, function_description_namespace(&endpoint, filter->call->arena));
        tally_add(&report->clusters, endpoint.key.cluster_id);
        for (uint32_t i = 0; i < endpoint.tags.count; i++) {
            tally_add(&report->tags, endpoint.tags.items[i]);
        }
    }
}

struct command_result
commands_rpc_report(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    struct report report = { .total = 0 };
    tally_init(&report.namespaces, call);
    tally_init(&report.clusters, call);
    tally_init(&report.tags, call);
    count_functions(filter, &report);
    struct json_writer writer = commands_begin_answer(call);
    commands_write_generated_at(&writer, call);
    json_put_u64(&writer, "total_functions", report.total);
    write_tally(&writer, "namespace_counts", &report.namespaces);
    write_tally(&writer, "cluster_counts", &report.clusters);
    write_tally(&writer, "tag_counts", &report.tags);
    json_end_object(&writer);
    bool failed = report.namespaces.failed || report.clusters.failed || report.tags.failed;
    map_destroy(&report.namespaces.map);
    map_destroy(&report.clusters.map);
    map_destroy(&report.tags.map);
    return failed ? commands_no_memory() : commands_written(call);
}
