/* SPDX-License-Identifier: Apache-2.0 */
/* deliveries.c - see deliveries.h. */
#include "bridge/calls/deliveries.h"

#include "base/pack.h"

/* The host reports congestion from 4 MiB, and closes at 64 MiB. */
#define TURN_SIZE_MAX ((size_t)4 * 1024 * 1024)

/* The host sends after half a millisecond of ticks at most, so it has done so between two turns. */
#define TURN_NS MS_NS

static bool
is_same_answer(const void *item, const void *key)
{
    const struct waiting_answer *a = item;
    const struct waiting_answer *b = key;
    return a == b || (a->hash == b->hash && span_equal(a->body, b->body));
}

void
deliveries_init(struct deliveries *deliveries, struct mem *mem)
{
    *deliveries = (struct deliveries){ .mem = mem };
    list_init(&deliveries->calls);
    list_init(&deliveries->for_siblings);
    map_init(&deliveries->answers, mem, is_same_answer);
}

static void
free_answer(struct deliveries *deliveries, struct waiting_answer *answer)
{
    mem_give(deliveries->mem, answer, sizeof(*answer) + answer->body.size);
}

void
deliveries_destroy(struct deliveries *deliveries)
{
    size_t cursor = 0;
    for (struct waiting_answer *answer;
         (answer = map_next(&deliveries->answers, &cursor)) != NULL;) {
        free_answer(deliveries, answer);
    }
    map_destroy(&deliveries->answers);
}

bool
deliveries_has_budget(struct deliveries *deliveries)
{
    bool has_budget = deliveries->sent_size < TURN_SIZE_MAX;
    deliveries->is_due |= !has_budget;
    return has_budget;
}

struct instant
deliveries_deadline(const struct deliveries *deliveries)
{
    return deliveries->is_due ? instant_after(deliveries->turn_at, TURN_NS) : INSTANT_NEVER;
}

bool
deliveries_begin_turn(struct deliveries *deliveries, struct instant now)
{
    if (!instant_reached(deliveries_deadline(deliveries), now)) {
        return false;
    }
    deliveries->is_due = false;
    deliveries->sent_size = 0;
    deliveries->turn_at = now;
    return true;
}

struct waiting_answer *
deliveries_hold(struct deliveries *deliveries, struct span body, uint64_t hash)
{
    const struct waiting_answer like = { .body = body, .hash = hash };
    struct waiting_answer *answer = map_find(&deliveries->answers, hash, &like);
    if (answer == NULL) {
        answer = mem_take(deliveries->mem, sizeof(*answer) + body.size);
        if (answer == NULL) {
            return NULL;
        }
        struct packer packer = pack_into(answer + 1, body.size);
        *answer = (struct waiting_answer){ .body = pack_text(&packer, body), .hash = hash };
        if (!map_insert(&deliveries->answers, hash, answer)) {
            free_answer(deliveries, answer);
            return NULL;
        }
    }
    answer->holder_count++;
    return answer;
}

void
deliveries_release(struct deliveries *deliveries, struct waiting_answer *answer)
{
    if (--answer->holder_count == 0) {
        (void)map_remove(&deliveries->answers, answer->hash, answer);
        free_answer(deliveries, answer);
    }
}
