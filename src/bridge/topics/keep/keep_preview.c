/* SPDX-License-Identifier: Apache-2.0 */
/* keep_preview.c - see keep_preview.h. */
#include "bridge/topics/keep/keep_preview.h"

#include "base/minmax.h"
#include "bridge/topics/keep/keep_books.h"
#include "bridge/topics/rules/provenance.h"

/* All links are compared in one step. */
#define EXAMINED_MAX 1000u

/* Zeroed: the section has no such rule with `keep`. */
static struct policy_keep
find_keep(const struct policy *section, struct span rule_id)
{
    for (uint32_t i = 0; section != NULL && i < policy_rule_count(section, POLICY_EXPORT); i++) {
        if (span_equal(policy_rule_id(section, POLICY_EXPORT, i), rule_id)) {
            return policy_rule_keep(section, POLICY_EXPORT, i);
        }
    }
    return (struct policy_keep){ .for_ns = 0 };
}

static bool
would_leave(const struct bridge *bridge, const struct kept_stream *stream,
    const struct policy *section, const struct spool_record *record, struct arena *scratch)
{
    struct policy_verdict verdict;
    struct link_way_names names;
    const struct link_way way =
        provenance_read(bridge, stream->link, POLICY_EXPORT, record->publication.way, &names);
    arena_reset(scratch);
    return policy_evaluate_item(section, POLICY_EXPORT,
               (struct policy_item){ record->publication.topic, &way.path }, bridge->now.wall,
               scratch, &verdict) == POLICY_EVALUATED &&
           verdict.action == POLICY_ACCEPT &&
           keep_age_of(stream, record, bridge->now) <=
               max_u64(policy_rule_keep(section, POLICY_EXPORT, verdict.rule).for_ns,
                   PUBLICATION_WAIT_MAX_NS);
}

static struct keep_preview
examine(struct bridge *bridge, const struct kept_stream *stream, const struct policy *wanted)
{
    const struct policy *in_use = policy_section(link_policy(bridge, stream->link), POLICY_TOPICS);
    uint64_t size_max = find_keep(wanted, stream->rule_id).size;
    uint64_t size = min_u64(spool_size(&stream->spool), stream->size_max);
    struct keep_preview preview = {
        .link = stream->link->index,
        .waiting = stream->books.waiting,
        .excess_size = size_max == 0 ? 0 : size - min_u64(size, size_max),
    };
    struct spool_cursor cursor = stream->spool.head;
    struct spool_record record;
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    while (preview.examined < EXAMINED_MAX && spool_peek(&stream->spool, &cursor, &record)) {
        preview.examined++;
        preview.discarded += !would_leave(bridge, stream, wanted, &record, &scratch) &&
                             would_leave(bridge, stream, in_use, &record, &scratch);
        spool_pass(&cursor, &record);
    }
    arena_destroy(&scratch);
    return preview;
}

void
keep_preview_link(struct bridge *bridge, const struct link *link, const struct policy *wanted,
    struct arena *arena, struct keep_preview **list)
{
    LINK_EACH_KEPT (link, stream) {
        struct keep_preview preview =
            examine(bridge, stream, policy_section(wanted, POLICY_TOPICS));
        struct keep_preview *copy =
            preview.discarded + preview.excess_size == 0 ? NULL : arena_take(arena, sizeof(*copy));
        if (copy != NULL) {
            preview.rule_id = arena_copy(arena, stream->rule_id);
            preview.next = *list;
            *copy = preview;
            *list = copy;
        }
    }
}
