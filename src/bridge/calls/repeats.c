/* SPDX-License-Identifier: Apache-2.0 */
/* repeats.c - ids of calls, and the answers they got. */
#include "bridge/calls/repeats.h"

#include <string.h>

#include "base/check.h"

static bool
id_same(const void *item, const void *key)
{
    return memcmp(((const struct repeat *)item)->id, key, LINK_CALL_ID_SIZE) == 0;
}

static uint64_t
hash_id(const struct repeats *repeats, const uint8_t *id)
{
    return hash_bytes(&repeats->hash_key, span_from(id, LINK_CALL_ID_SIZE));
}

void
repeats_init(struct repeats *repeats, struct mem *mem, struct hash_key hash_key)
{
    *repeats = (struct repeats){ .mem = mem, .hash_key = hash_key };
    map_init(&repeats->by_id, mem, id_same);
    list_init(&repeats->answered);
    for (uint32_t i = 0; i < RIB_LINKS_MAX; i++) {
        list_init(&repeats->accounts[i].answered);
    }
}

static void
free_repeat(struct repeats *repeats, struct repeat *repeat)
{
    repeats->size -= repeat->reply.body.size;
    mem_give_copy(repeats->mem, repeat->reply.body);
    mem_give(repeats->mem, repeat, sizeof(*repeat));
}

void
repeats_destroy(struct repeats *repeats)
{
    size_t cursor = 0;
    for (struct repeat *repeat; (repeat = map_next(&repeats->by_id, &cursor)) != NULL;) {
        free_repeat(repeats, repeat);
    }
    map_destroy(&repeats->by_id);
}

struct repeat *
repeats_find(const struct repeats *repeats, struct span id)
{
    CHECK(id.size == LINK_CALL_ID_SIZE);
    return map_find(&repeats->by_id, hash_id(repeats, id.data), id.data);
}

void
repeats_forget(struct repeats *repeats, struct repeat *repeat)
{
    if (repeat->ticket == 0) {
        struct repeats_account *account = &repeats->accounts[repeat->link];
        list_remove(&repeat->in_link);
        account->size -= repeat->reply.body.size;
        account->count--;
        repeats->answer_count--;
        repeats->active_links -= account->count == 0;
    }
    list_remove(&repeat->in_order);
    map_remove(&repeats->by_id, hash_id(repeats, repeat->id), repeat->id);
    free_repeat(repeats, repeat);
}

static bool
holds_its_share(const struct repeats *repeats, uint32_t link, bool by_size, uint32_t links)
{
    const struct repeats_account *account = &repeats->accounts[link];
    return account->count > 0 && (by_size ? account->size > REPEATS_SIZE_MAX / links
                                          : account->count >= repeats->answer_count / links);
}

/* Drop the oldest answer of a link that holds its share or more, else of `link` itself. false: there is none. */
static bool
make_room(struct repeats *repeats, uint32_t link, bool by_size)
{
    uint32_t links = repeats->active_links + (repeats->accounts[link].count == 0);
    for (uint32_t i = 0;
         i < RIB_LINKS_MAX && links > 1 && !holds_its_share(repeats, link, by_size, links); i++) {
        if (holds_its_share(repeats, repeats->victim, by_size, links)) {
            link = repeats->victim;
        } else {
            repeats->victim = (repeats->victim + 1) % RIB_LINKS_MAX;
        }
    }
    const struct list *answered = &repeats->accounts[link].answered;
    if (list_empty(answered)) {
        return false;
    }
    repeats_forget(repeats, CONTAINER_OF(answered->next, struct repeat, in_link));
    return true;
}

struct repeat *
repeats_begin(struct repeats *repeats, uint32_t link, struct span id, uint64_t ticket)
{
    bool room = repeats->by_id.count < REPEATS_COUNT_MAX || make_room(repeats, link, false);
    struct repeat *repeat = room ? mem_take(repeats->mem, sizeof(*repeat)) : NULL;
    if (repeat == NULL) {
        return NULL;
    }
    memcpy(repeat->id, id.data, LINK_CALL_ID_SIZE);
    repeat->ticket = ticket;
    repeat->link = link;
    list_init(&repeat->in_order);
    if (!map_insert(&repeats->by_id, hash_id(repeats, repeat->id), repeat)) {
        mem_give(repeats->mem, repeat, sizeof(*repeat));
        return NULL;
    }
    return repeat;
}

void
repeats_answered(struct repeats *repeats, struct repeat *repeat, const struct link_reply *reply,
    struct instant now)
{
    size_t size = reply->body.size;
    bool fits = size <= REPEATS_SIZE_MAX;
    while (fits && size > REPEATS_SIZE_MAX - repeats->size) {
        fits = make_room(repeats, repeat->link, true);
    }
    const struct span body = fits ? mem_copy(repeats->mem, reply->body) : SPAN_NONE;
    if (body.size != size) {
        repeats_forget(repeats, repeat);
        return;
    }
    repeat->ticket = 0;
    repeat->reply = *reply;
    repeat->reply.body = body;
    repeat->forget_at = instant_after(now, REPEATS_KEEP_NS);
    repeats->size += size;
    list_push(&repeats->answered, &repeat->in_order);
    struct repeats_account *account = &repeats->accounts[repeat->link];
    list_push(&account->answered, &repeat->in_link);
    repeats->active_links += account->count == 0;
    repeats->answer_count++;
    account->count++;
    account->size += size;
}

void
repeats_expire(struct repeats *repeats, struct instant now)
{
    LIST_EACH (struct repeat, repeat, &repeats->answered, in_order) {
        if (!instant_reached(repeat->forget_at, now)) {
            break;
        }
        repeats_forget(repeats, repeat);
    }
}
