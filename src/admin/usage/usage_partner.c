/* SPDX-License-Identifier: Apache-2.0 */
/* usage_partner.c - see usage_partner.h. A key begins {"link":"eu", then "member":"eu~2" if there is one, then "federation". */
#include "admin/usage/usage_partner.h"

#include <stdio.h>

#include "host/link/link.h"

#define FEDERATION_MEMBER SPAN(",\"federation\":")

static void
add_row(struct usage_group *group, const struct usage_row *row)
{
    const struct usage_sums recent = usage_recent(row);
    group->recent.partner_hits += recent.partner_hits;
    group->rows[group->count++] = row;
    group->recent.calls += recent.calls;
    group->recent.failed += recent.failed;
    group->recent.refused += recent.refused;
    group->recent.time_ns += recent.time_ns;
    group->total_calls += row->total.calls;
}

/* NULL: that session has no such row. */
static const struct usage_row *
find_in_session(const struct usage *usage, const struct usage_group *group, uint32_t number)
{
    char text[USAGE_KEY_SIZE_MAX];
    int size = number == 0
                   ? snprintf(text, sizeof(text), "{\"link\":\"%.*s\"%.*s", SPAN_ARGS(group->link),
                         SPAN_ARGS(group->key_end))
                   : snprintf(text, sizeof(text), "{\"link\":\"%.*s\",\"member\":\"%.*s%c%u\"%.*s",
                         SPAN_ARGS(group->link), SPAN_ARGS(group->link), SESSION_NAME_MARK,
                         number + 1, SPAN_ARGS(group->key_end));
    if (size < 0 || (size_t)size >= sizeof(text)) {
        return NULL;
    }
    return usage_find(usage, span_from(text, (size_t)size));
}

bool
usage_group_of(const struct usage *usage, const struct usage_row *row, bool joins_sessions,
    struct usage_group *group)
{
    const struct span text = row->key.text;
    const uint8_t *end =
        memmem(text.data, text.size, FEDERATION_MEMBER.data, FEDERATION_MEMBER.size);
    *group = (struct usage_group){ .link = row->key.link };
    if (joins_sessions && row->key.link.size > 0 && end != NULL) {
        group->link = session_name_link(row->key.link);
        group->key_end = span_after(text, (size_t)(end - text.data));
    }
    for (uint32_t number = 0; group->key_end.size > 0 && number < LINK_SESSIONS_MAX; number++) {
        const struct usage_row *found = find_in_session(usage, group, number);
        if (found != NULL && group->count == 0 && found != row) {
            return false;
        }
        if (found != NULL) {
            add_row(group, found);
        }
    }
    if (group->count == 0) {
        add_row(group, row);
    }
    return true;
}
