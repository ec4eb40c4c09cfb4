/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_merge.c - see ledger_merge.h. Times are compared as texts, since all have one format. */
#include "admin/ledger/ledger_merge.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"

/* A sibling's numbers are cut to this, so that no sum overflows. */
#define COUNT_MAX ((UINT64_C(1) << 40) - 1)

static const char *const part_names[LATENCY_PART_COUNT] = { "total", "path", "far" };

static uint64_t
count_of(const json_t *number)
{
    json_int_t value = json_integer_value(number);
    return value < 0 ? 0 : min_u64((uint64_t)value, COUNT_MAX);
}

static uint64_t
get_count(const json_t *object, const char *key)
{
    return count_of(json_object_get(object, key));
}

static double
get_real(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

static uint32_t
get_microseconds(const json_t *object, const char *key)
{
    return (uint32_t)fmin(fmax(get_real(object, key) * 1e6, 0), UINT32_MAX);
}

static void
add_count(json_t *to, const json_t *from, const char *key)
{
    (void)json_object_set_new(to, key, admin_u64(get_count(to, key) + get_count(from, key)));
}

/* An absent member becomes null. */
static void
copy_member(json_t *to, const json_t *from, const char *key)
{
    json_t *value = json_object_get(from, key);
    (void)json_object_set(to, key, value == NULL ? json_null() : value);
}

static int
compare_texts(const json_t *a, const json_t *b, const char *key)
{
    return strcmp(admin_get_text(a, key), admin_get_text(b, key));
}

/* ---- Latency ---- */

json_t *
ledger_merge_buckets(void)
{
    return json_pack("{s:[],s:[],s:[]}", part_names[0], part_names[1], part_names[2]);
}

static void
append_bucket(json_t *list, uint32_t bucket, uint64_t count)
{
    if (count > 0) {
        (void)json_array_append_new(list, admin_u64(bucket));
        (void)json_array_append_new(list, admin_u64(count));
    }
}

void
ledger_merge_add_buckets(json_t *buckets, const struct latency *latency)
{
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        const struct latency_histogram *from = &latency->of[part];
        for (uint32_t i = 0; i < from->size; i++) {
            append_bucket(
                json_object_get(buckets, part_names[part]), from->first + i, from->counts[i]);
        }
    }
}

static void
add_latency(json_t *to, const json_t *row)
{
    const json_t *latency = json_object_get(row, "latency");
    const json_t *buckets = json_object_get(row, "buckets");
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        json_t *list = json_object_get(json_object_get(to, "buckets"), part_names[part]);
        (void)json_array_extend(list, json_object_get(buckets, part_names[part]));
    }
    (void)json_object_set_new(to, "max_seconds",
        json_real(fmax(get_real(to, "max_seconds"), get_real(latency, "max_seconds"))));
}

/* Returns the sum of the times, in microseconds. */
static double
read_buckets(struct latency_histogram *to, struct mem *mem, const json_t *list)
{
    double sum_us = 0;
    for (size_t i = 0; i + 1 < json_array_size(list); i += 2) {
        uint32_t bucket =
            (uint32_t)min_u64(count_of(json_array_get(list, i)), latency_bucket(UINT32_MAX));
        uint64_t count = count_of(json_array_get(list, i + 1));
        latency_count(to, mem, bucket, count);
        sum_us += (double)count * (double)latency_bucket_middle_us(bucket);
    }
    return sum_us;
}

static json_t *
ratio_or_null(double part, double whole)
{
    return whole > 0 ? json_real(part / whole) : json_null();
}

/* Replace the histograms by percentiles and shares. */
static void
finish_latency(json_t *row)
{
    struct mem mem;
    struct buf text;
    struct latency latency = { 0 };
    double sums_us[LATENCY_PART_COUNT];
    mem_init(&mem, SIZE_MAX);
    buf_init(&text, &mem, SIZE_MAX);
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        latency.of[part].max_us = get_microseconds(row, "max_seconds");
        sums_us[part] = read_buckets(&latency.of[part], &mem,
            json_object_get(json_object_get(row, "buckets"), part_names[part]));
    }
    struct json_writer writer = json_write_into(&text);
    latency_write(&writer, &latency, 1);
    if (mem.denied > 0) {
        json_memory_fail();
    }
    double split_us = sums_us[LATENCY_PATH] + sums_us[LATENCY_FAR];
    (void)json_object_set_new(row, "latency", admin_parse(buf_span(&text)));
    (void)json_object_set_new(row, "path_share", ratio_or_null(sums_us[LATENCY_PATH], split_us));
    (void)json_object_set_new(row, "provider_share", ratio_or_null(sums_us[LATENCY_FAR], split_us));
    (void)json_object_del(row, "buckets");
    (void)json_object_del(row, "max_seconds");
    latency_clear(&latency, &mem);
    buf_destroy(&text);
}

/* ---- Errors and states ---- */

static void
add_error(json_t *errors, const json_t *error)
{
    json_t *same = NULL;
    for (size_t i = 0; i < json_array_size(errors) && same == NULL; i++) {
        json_t *known = json_array_get(errors, i);
        bool is_same = compare_texts(known, error, "type") == 0 &&
                       json_object_get(known, "refused") == json_object_get(error, "refused");
        same = is_same ? known : NULL;
    }
    if (same == NULL) {
        (void)json_array_append_new(errors, json_deep_copy(error));
        return;
    }
    add_count(same, error, "count");
    if (compare_texts(error, same, "first_at") < 0) {
        copy_member(same, error, "first_at");
    }
    bool is_later = compare_texts(error, same, "last_at") > 0;
    if (is_later) {
        copy_member(same, error, "last_at");
    }
    if (json_is_string(json_object_get(error, "message")) &&
        (is_later || !json_is_string(json_object_get(same, "message")))) {
        copy_member(same, error, "message");
    }
}

static uint64_t
rank_of_state(const char *state)
{
    static const char *const states[] = { "usual", "recovered", "slow", "failing" };
    uint64_t rank = COUNT_OF(states) - 1;
    while (rank > 0 && (state == NULL || strcmp(state, states[rank]) != 0)) {
        rank--;
    }
    return rank;
}

/* The worst state counts, with its earliest start. Of bridges with the same state, the first one gives the usual values. */
static void
add_state(json_t *to, const json_t *row)
{
    uint64_t known = rank_of_state(admin_get_text(to, "state"));
    uint64_t added = rank_of_state(admin_get_text(row, "state"));
    if (added > known || !json_is_string(json_object_get(to, "state"))) {
        copy_member(to, row, "state");
        copy_member(to, row, "rule");
        copy_member(to, row, "since");
        copy_member(to, row, "usual");
    } else if (added == known && added > 0 && compare_texts(row, to, "since") < 0) {
        copy_member(to, row, "since");
    }
}

/* ---- Rows ---- */

static json_t *
find_or_add_row(json_t *rows, const json_t *row, bool is_function)
{
    json_t *key = json_sprintf("%s %s %s", admin_get_text(row, "federation"),
        admin_get_text(row, "direction"), admin_get_text(row, "function"));
    json_t *sum = key == NULL ? NULL : json_object_get(rows, json_string_value(key));
    if (key != NULL && sum == NULL) {
        sum = json_pack("{s:o}", "buckets", ledger_merge_buckets());
        copy_member(sum, row, "federation");
        copy_member(sum, row, "link");
        copy_member(sum, row, "direction");
        if (is_function) {
            copy_member(sum, row, "function");
            (void)json_object_set_new(sum, "errors", json_array());
        }
        sum = json_object_set_new(rows, json_string_value(key), sum) == 0 ? sum : NULL;
    }
    json_decref(key);
    return sum;
}

bool
ledger_merge_add(json_t *sum, const json_t *part, size_t index)
{
    const size_t function_count = json_array_size(json_object_get(part, "functions"));
    const bool is_function = index < function_count;
    const char *list = is_function ? "functions" : "links";
    const json_t *row =
        json_array_get(json_object_get(part, list), is_function ? index : index - function_count);
    if (json_is_true(json_object_get(part, "more"))) {
        (void)json_object_set_new(sum, "more", json_true());
    }
    if (row == NULL) {
        return false;
    }
    if (json_object_get(sum, list) == NULL) {
        (void)json_object_set_new(sum, list, json_object());
    }
    const double seconds = fmax(get_real(part, "seconds"), 1);
    const json_t *errors = json_object_get(row, "errors");
    json_t *to = find_or_add_row(json_object_get(sum, list), row, is_function);
    add_count(to, row, "calls");
    add_count(to, row, "failed");
    add_count(to, row, "refused");
    (void)json_object_set_new(to, "calls_per_second",
        json_real(get_real(to, "calls_per_second") + (double)get_count(row, "calls") / seconds));
    add_latency(to, row);
    if (is_function) {
        add_state(to, row);
    }
    for (size_t at = 0; at < json_array_size(errors); at++) {
        add_error(json_object_get(to, "errors"), json_array_get(errors, at));
    }
    return true;
}

/* The state counts most, then the share of errors in percent, then the calls. */
uint64_t
ledger_merge_rank(const char *state, uint64_t errors, uint64_t calls)
{
    uint64_t percent = errors == 0 ? 0 : 1 + min_u64(errors, calls) * 99 / max_u64(calls, 1);
    return (rank_of_state(state) * 101 + percent) * (COUNT_MAX + 1) + min_u64(calls, COUNT_MAX);
}

static uint64_t
count_errors(const json_t *row)
{
    return get_count(row, "failed") + get_count(row, "refused");
}

struct ordered_row {
    uint64_t rank;
    const char *function;
    json_t *row;
};

static int
compare_rows(const void *left, const void *right)
{
    const struct ordered_row *a = left;
    const struct ordered_row *b = right;
    return a->rank == b->rank ? strcmp(a->function, b->function) : a->rank > b->rank ? -1 : 1;
}

/* The latest first. A function has only a few types, so they are sorted by insertion. */
static void
sort_errors(json_t *errors)
{
    for (size_t i = 1; i < json_array_size(errors); i++) {
        json_t *error = json_array_get(errors, i);
        size_t at = i;
        while (at > 0 && compare_texts(json_array_get(errors, at - 1), error, "last_at") < 0) {
            at--;
        }
        if (json_array_insert(errors, at, error) == 0) {
            (void)json_array_remove(errors, i + 1);
        }
    }
}

void
ledger_merge_finish_row(json_t *row)
{
    double calls = (double)get_count(row, "calls");
    (void)json_object_set_new(
        row, "success_ratio", ratio_or_null(fmax(calls - (double)count_errors(row), 0), calls));
    finish_latency(row);
    sort_errors(json_object_get(row, "errors"));
}

static json_t *
order_rows(json_t *rows, size_t limit)
{
    struct ordered_row *sorted = calloc(json_object_size(rows) + 1, sizeof(*sorted));
    size_t count = 0;
    const char *key = NULL;
    json_t *row = NULL;
    if (sorted == NULL) {
        return NULL;
    }
    json_object_foreach(rows, key, row)
    {
        const uint64_t rank = ledger_merge_rank(
            admin_get_text(row, "state"), count_errors(row), get_count(row, "calls"));
        sorted[count++] = (struct ordered_row){ rank, admin_get_text(row, "function"), row };
    }
    qsort(sorted, count, sizeof(*sorted), compare_rows);
    json_t *list = json_array();
    for (size_t i = 0; i < count && i < limit; i++) {
        (void)json_array_append(list, sorted[i].row);
    }
    free(sorted);
    return list;
}

json_t *
ledger_merge_order(json_t *sum, size_t limit)
{
    json_t *functions = json_object_get(sum, "functions");
    json_t *links = json_object_get(sum, "links");
    bool has_more = json_is_true(json_object_get(sum, "more")) ||
                    json_object_size(functions) > limit || json_object_size(links) > limit;
    json_t *answer = json_pack("{s:o,s:o,s:b}", "functions", order_rows(functions, limit),
        "partners", order_rows(links, limit), "more", has_more);
    json_decref(sum);
    return answer;
}
