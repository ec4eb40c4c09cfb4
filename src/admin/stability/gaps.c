/* SPDX-License-Identifier: Apache-2.0 */
/* gaps.c - see gaps.h. */
#include "admin/stability/gaps.h"

static int64_t
distance_ms(const struct gaps *gaps, uint32_t first)
{
    return gaps->list[first + 1].since_ms - gaps->list[first].until_ms;
}

void
gaps_add(struct gaps *gaps, struct window gap)
{
    gap.since_ms = later_ms(gap.since_ms, gaps->asked.since_ms);
    gap.until_ms = earlier_ms(gap.until_ms, gaps->asked.until_ms);
    if (gap.since_ms >= gap.until_ms) {
        return;
    }
    uint32_t at = gaps->count++;
    for (; at > 0 && gaps->list[at - 1].since_ms > gap.since_ms; at--) {
        gaps->list[at] = gaps->list[at - 1];
    }
    gaps->list[at] = gap;
    while (gaps->count > 1) {
        uint32_t nearest = 0;
        for (uint32_t i = 1; i + 1 < gaps->count; i++) {
            nearest = distance_ms(gaps, i) < distance_ms(gaps, nearest) ? i : nearest;
        }
        if (gaps->count <= GAPS_LISTED_MAX && distance_ms(gaps, nearest) > 0) {
            return;
        }
        struct window *first = &gaps->list[nearest];
        *first = window_join(first[0], first[1]);
        gaps->count--;
        memmove(first + 1, first + 2, (gaps->count - nearest - 1) * sizeof(*first));
    }
}

void
gaps_begin(struct gaps *gaps, const struct record *record, struct window asked, bool has_start)
{
    *gaps = (struct gaps){ .asked = asked };
    int64_t covered_ms = record->run_count == 0 ? record->now_ms : record->runs[0].since_ms;
    gaps->asked.since_ms = has_start ? asked.since_ms : later_ms(asked.since_ms, covered_ms);
    gaps_add(gaps, (struct window){ 0, later_ms(covered_ms, record->floor_ms) });
    /* The time between two runs is downtime, unless the first one has ended the record. */
    bool is_recorded = true;
    for (uint32_t i = 0; i < record->run_count; i++) {
        const struct record_run *run = &record->runs[i];
        if (!is_recorded) {
            gaps_add(gaps, (struct window){ covered_ms, run->since_ms });
        }
        is_recorded = run->until_ms >= covered_ms ? !run->ends_record : is_recorded;
        covered_ms = later_ms(covered_ms, run->until_ms);
    }
}

json_t *
gaps_describe(const struct gaps *gaps)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < gaps->count; i++) {
        (void)json_array_append_new(
            list, json_pack("{s:o,s:o}", "from",
                      admin_time((struct wall){ gaps->list[i].since_ms * (int64_t)MS_NS }), "until",
                      admin_time((struct wall){ gaps->list[i].until_ms * (int64_t)MS_NS })));
    }
    return list;
}
