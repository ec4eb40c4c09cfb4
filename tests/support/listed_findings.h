/* SPDX-License-Identifier: Apache-2.0 */
/* listed_findings.h - findings as the items of /v1/findings, for tests that read or write that format. */
#ifndef TESTS_SUPPORT_LISTED_FINDINGS_H
#define TESTS_SUPPORT_LISTED_FINDINGS_H

#include "admin/health/verdict.h"

/* The findings of a round. The list lives until the test ends. */
static inline json_t *
findings_in(const struct note_set *round)
{
    static json_t *lists;
    json_t *list = json_array();
    NOTES_EACH (finding_item, item, round) {
        (void)json_array_append_new(list, finding_encode(item));
    }
    lists = lists != NULL ? lists : json_array();
    (void)json_array_append_new(lists, list);
    return list;
}

static inline json_t *
findings_list(const struct findings *findings)
{
    return findings_in(findings_shown(findings));
}

/* Also for a verdict. */
static inline struct wall
verdict_since_of(const json_t *item)
{
    return finding_decode(item).since;
}

/* verdict_describe() for a list of up to 16 items. */
static inline json_t *
verdict_of_list(const json_t *list, const json_t *messages, struct wall now)
{
    struct finding_item items[16];
    struct finding_item others[COUNT_OF(items)][4];
    size_t count = json_array_size(list);
    CHECK(count <= COUNT_OF(items));
    for (size_t i = 0; i < count; i++) {
        const json_t *names = json_object_get(json_array_get(list, i), "also_on");
        CHECK(json_array_size(names) <= COUNT_OF(others[i]));
        items[i] = finding_decode(json_array_get(list, i));
        items[i].next = i + 1 < count ? &items[i + 1] : NULL;
        for (size_t k = json_array_size(names); k-- > 0;) {
            others[i][k] =
                (struct finding_item){ .bridge = json_string_value(json_array_get(names, k)),
                    .also_on = items[i].also_on };
            items[i].also_on = &others[i][k];
        }
    }
    return verdict_describe(count > 0 ? items : NULL, messages, SPAN_NONE, now);
}

#endif
