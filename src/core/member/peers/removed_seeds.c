/* SPDX-License-Identifier: Apache-2.0 */
/* removed_seeds.c - see removed_seeds.h. */
#include "core/member/peers/removed_seeds.h"

#include "core/member/member_state.h"

#define NAMED_MAX 5u

static bool
is_left_over(const struct member *member, struct span node_id, const struct text_list *kept)
{
    for (uint32_t i = 0; i < kept->count; i++) {
        const struct seed *seed = seeds_find(&member->seeds, kept->items[i]);
        if (span_equal(node_id, seed == NULL ? kept->items[i] : peer_text_span(&seed->member_id))) {
            return false;
        }
    }
    return member_connected(member, node_id);
}

static void
add_name(struct reason *names, size_t *count, struct span node_id)
{
    if (++*count <= NAMED_MAX) {
        reason_add(names, "%s%s", *count > 1 ? ", " : "", reason_escape(node_id).text);
    }
}

struct reason
removed_seeds_list_members(
    const struct member *member, struct span url, const struct text_list *kept)
{
    const struct seed *seed = seeds_find(&member->seeds, url);
    struct reason names = { "" };
    struct member_node node;
    size_t count = 0;
    if (seed == NULL) {
        return names;
    }
    const struct span first = peer_text_span(&seed->member_id);
    if (is_left_over(member, first, kept)) {
        add_name(&names, &count, first);
    } else if (seed->answer == SEED_ANSWER_NONE || seed->answer == SEED_ANSWER_OVERDUE) {
        return names;
    }
    for (size_t cursor = 0; member_next_node(member, &cursor, *member->now, &node);) {
        if (!span_equal(node.url, first) && is_left_over(member, node.url, kept)) {
            add_name(&names, &count, node.url);
        }
    }
    if (count > NAMED_MAX) {
        reason_add(&names, " and %zu more", count - NAMED_MAX);
    }
    return names;
}
