/* SPDX-License-Identifier: Apache-2.0 */
/* ledger_part.c - this bridge's part of /v1/ledger: its recent usage, joined with the ledger's errors and states. */
#include <stdlib.h>

#include "admin/ledger/ledger_merge.h"
#include "admin/usage/ledger_rules.h"
#include "admin/usage/usage.h"
#include "base/minmax.h"

/* The row itself may be freed before its turn. */
struct ranked_row {
    uint64_t rank;
    uint64_t since_ns;
    struct span key;
};

/* Why a function is not usual. Either may be NULL. */
struct evidence {
    const struct baseline *baseline; /* that deviates */
    const struct config_alert *rule; /* that it misses */
};

/* Whether the function misses a rule with this condition; without such a rule, whether `status` deviates. */
static bool
is_unusual(const struct usage *usage, const struct usage_group *group, enum config_condition when,
    struct ledger_status status, struct evidence *evidence)
{
    const struct config_alert *rule = ledger_rules_next(usage, group->rows[0], when, NULL);
    bool is_found = rule == NULL && status.state == BASELINE_DEVIATES;
    for (; rule != NULL && !is_found; rule = ledger_rules_next(usage, group->rows[0], when, rule)) {
        is_found = ledger_rules_is_missed(rule, group);
        evidence->rule = is_found ? rule : NULL;
    }
    evidence->baseline = is_found && status.state == BASELINE_DEVIATES ? status.baseline : NULL;
    return is_found;
}

/* "failing", "slow", "recovered" or "usual". */
static const char *
state_of(const struct usage *usage, const struct usage_group *group, struct instant now,
    struct evidence *evidence)
{
    const struct ledger_entry *entry = &group->rows[0]->ledger_item->entry;
    const struct ledger_status failures = ledger_entry_failure_status(entry, now);
    if (is_unusual(usage, group, CONDITION_SUCCESS_RATE, failures, evidence)) {
        return "failing";
    }
    const struct ledger_status speed = ledger_entry_speed_status(entry, now);
    if (is_unusual(usage, group, CONDITION_LATENCY, speed, evidence)) {
        return "slow";
    }
    return failures.state == BASELINE_ENDED || speed.state == BASELINE_ENDED ? "recovered"
                                                                             : "usual";
}

static json_t *
list_errors(const struct ledger_entry *entry, bool shows_messages, struct instant now)
{
    json_t *list = json_array();
    for (const struct ledger_error *error = entry->errors; error != NULL; error = error->next) {
        if (ledger_error_is_listed(error, now)) {
            (void)json_array_append_new(list,
                json_pack("{s:o,s:b,s:o,s:o,s:o,s:o}", "type", admin_string(error->type), "refused",
                    error->is_refusal, "count", admin_u64(error->count), "first_at",
                    admin_time(error->first_at), "last_at", admin_time(error->last_at.wall),
                    "message", admin_string_or_null(shows_messages ? error->message : NULL)));
        }
    }
    return list;
}

static json_t *
describe_entry(
    const struct usage *usage, const struct usage_group *group, bool shows_messages, struct now now)
{
    const struct ledger_entry *entry = &group->rows[0]->ledger_item->entry;
    struct evidence evidence = { NULL, NULL };
    const char *state = state_of(usage, group, now.mono, &evidence);
    const struct baseline *deviating = evidence.baseline;
    const struct baseline_counts usual = entry->failures.usual;
    uint64_t typical_us = ledger_entry_typical_us(entry);
    struct wall since = { 0 };
    if (deviating != NULL) {
        since.ns = now.wall.ns - (int64_t)instant_between(deviating->resumed_at, now.mono);
    }
    return json_pack("{s:s,s:s?,s:o,s:{s:o,s:o},s:o}", "state", state, "rule",
        evidence.rule == NULL ? NULL : evidence.rule->name, "since", admin_time_or_null(since),
        "usual", "success_ratio",
        baseline_is_learning(&entry->failures) ? json_null() : json_real(1 - baseline_share(usual)),
        "typical_seconds", typical_us == 0 ? json_null() : admin_seconds(typical_us * US_NS),
        "errors", list_errors(entry, shows_messages, now.mono));
}

/* The key of a function or link is the start of a JSON object. */
static json_t *
describe_names(struct usage *usage, const struct usage_group *group)
{
    buf_reset(&usage->scratch);
    buf_add(&usage->scratch, group->rows[0]->key.text);
    buf_add_u8(&usage->scratch, '}');
    json_t *names = admin_parse(buf_span(&usage->scratch));
    (void)json_object_del(names, "member");
    return names;
}

static json_t *
describe_group(
    struct usage *usage, const struct usage_group *group, bool shows_messages, struct now now)
{
    const struct ledger_item *item = group->rows[0]->ledger_item;
    json_t *buckets = ledger_merge_buckets();
    uint64_t max_us = 0;
    for (size_t i = 0; i < group->count; i++) {
        for (size_t period = 0; period < COUNT_OF(group->rows[i]->latency); period++) {
            const struct latency *latency = &group->rows[i]->latency[period];
            ledger_merge_add_buckets(buckets, latency);
            max_us = max_u64(max_us, latency->of[LATENCY_TOTAL].max_us);
        }
    }
    json_t *row = describe_names(usage, group);
    (void)json_object_update_new(
        row, json_pack("{s:o,s:o,s:o,s:{s:o},s:o}", "calls",
                 admin_u64(usage_sums_judged(&group->recent)), "failed",
                 admin_u64(group->recent.failed), "refused", admin_u64(group->recent.refused),
                 "latency", "max_seconds", admin_seconds(max_us * US_NS), "buckets", buckets));
    if (item != NULL) {
        (void)json_object_update_new(row, describe_entry(usage, group, shows_messages, now));
    }
    return row;
}

/* 0: the row is left out, since it has neither recent calls nor errors to list, or another row stands for its group. */
static uint64_t
rank_of(const struct usage *usage, const struct usage_row *row, struct instant now)
{
    struct evidence evidence = { NULL, NULL };
    struct usage_group group;
    if (!usage_group_of(usage, row, true, &group)) {
        return 0;
    }
    uint64_t errors = group.recent.failed + group.recent.refused;
    if (row->ledger_item == NULL) {
        return ledger_merge_rank(NULL, errors, group.recent.calls);
    }
    const struct ledger_entry *entry = &row->ledger_item->entry;
    for (const struct ledger_error *error = entry->errors; error != NULL; error = error->next) {
        errors += ledger_error_is_listed(error, now);
    }
    return ledger_merge_rank(state_of(usage, &group, now, &evidence), errors, group.recent.calls);
}

/* Of equal ranks, the older row comes first. */
static int
compare_ranks(const void *left, const void *right)
{
    const struct ranked_row *a = left;
    const struct ranked_row *b = right;
    const int64_t later_ns = (int64_t)(a->since_ns - b->since_ns);
    return a->rank != b->rank ? (a->rank < b->rank) - (a->rank > b->rank)
           : later_ns != 0    ? (later_ns > 0) - (later_ns < 0)
                              : span_compare(a->key, b->key);
}

static bool
is_wanted(const struct ledger_request *request, const struct usage_row *row)
{
    struct reason member;
    if (row->level == USAGE_ROUTE || request->federation.text[0] == '\0') {
        return row->level != USAGE_ROUTE;
    }
    reason_set(&member, ",\"federation\":\"%s\"", request->federation.text);
    return memmem(row->key.text.data, row->key.text.size, member.text, strlen(member.text)) != NULL;
}

static void
rank_next(struct ledger_part *part, struct instant now)
{
    const struct usage_row *row =
        part->usage == NULL ? NULL : map_scan(&part->usage->rows, &part->cursor);
    if (row == NULL) {
        if (part->ranked.size > 0) {
            qsort(part->ranked.data, part->ranked.size / sizeof(struct ranked_row),
                sizeof(struct ranked_row), compare_ranks);
        }
        part->is_ranked = true;
        part->cursor = 0;
        return;
    }
    const uint64_t rank = is_wanted(&part->request, row) ? rank_of(part->usage, row, now) : 0;
    if (rank > 0) {
        const struct ranked_row ranked = { rank, row->since_ns,
            arena_copy(&part->keys, row->key.text) };
        buf_add(&part->ranked, span_from(&ranked, sizeof(ranked)));
    }
}

/* false: none is left. */
static bool
describe_next(struct ledger_part *part, struct now now)
{
    struct ranked_row ranked;
    struct usage_group group;
    if (part->cursor == part->ranked.size) {
        return false;
    }
    memcpy(&ranked, &part->ranked.data[part->cursor], sizeof(ranked));
    part->cursor += sizeof(ranked);
    const struct usage_row *row = usage_find(part->usage, ranked.key);
    if (row == NULL) {
        return true;
    }
    json_t *list = json_object_get(part->json, row->level == USAGE_LINK ? "links" : "functions");
    if (json_array_size(list) == part->request.limit) {
        (void)json_object_set_new(part->json, "more", json_true());
    } else if (usage_group_of(part->usage, row, true, &group)) {
        (void)json_array_append_new(
            list, describe_group(part->usage, &group, part->request.shows_messages, now));
    }
    return true;
}

void
ledger_part_begin(struct ledger_part *part, struct usage *usage,
    const struct ledger_request *request, struct now now)
{
    *part = (struct ledger_part){ .usage = usage,
        .request = *request,
        .json = json_pack("{s:o*,s:[],s:[]}", "seconds",
            usage == NULL ? NULL : admin_seconds(instant_between(usage->period_start[0], now.mono)),
            "functions", "links") };
    mem_init(&part->mem, SIZE_MAX);
    buf_init(&part->ranked, &part->mem, SIZE_MAX / 2);
    arena_init(&part->keys, &part->mem);
}

bool
ledger_part_step(struct ledger_part *part, struct now now)
{
    if (part->is_ranked) {
        return describe_next(part, now);
    }
    rank_next(part, now.mono);
    if (part->mem.denied > 0) {
        json_memory_fail();
    }
    return part->mem.denied == 0;
}

void
ledger_part_end(struct ledger_part *part)
{
    json_decref(part->json);
    buf_destroy(&part->ranked);
    arena_destroy(&part->keys);
}
