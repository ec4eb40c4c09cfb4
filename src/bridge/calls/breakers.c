/* SPDX-License-Identifier: Apache-2.0 */
/* breakers.c - see breakers.h. A key has BREAKERS_WAYS places, one after the other. */
#include "bridge/calls/breakers.h"

#define NOWHERE SIZE_MAX

static size_t
first_place(const struct breakers *breakers, struct breaker_key key)
{
    uint64_t provider = hash_number(&breakers->hash_key, (uint64_t)key.link << 32 | key.node);
    return (size_t)(hash_number(&breakers->hash_key, key.route_id ^ provider) % BREAKERS_SETS) *
           BREAKERS_WAYS;
}

static size_t
search(const struct breakers *breakers, struct breaker_key key)
{
    size_t first = first_place(breakers, key);
    for (size_t i = first; i < first + BREAKERS_WAYS; i++) {
        const struct breaker *breaker = &breakers->table[i];
        if (breaker->failures > 0 && breaker->key.route_id == key.route_id &&
            breaker->key.link == key.link && breaker->key.node == key.node) {
            return i;
        }
    }
    return NOWHERE;
}

static inline size_t
find(const struct breakers *breakers, struct breaker_key key)
{
    return breakers->count == 0 ? NOWHERE : search(breakers, key);
}

/* Open or half open. */
static bool
has_tripped(const struct breakers *breakers, const struct breaker *breaker)
{
    return breakers->config.failures > 0 && breaker->failures >= breakers->config.failures;
}

static bool
is_open(const struct breakers *breakers, const struct breaker *breaker, struct instant now)
{
    return has_tripped(breakers, breaker) &&
           instant_between(breaker->since, now) < breakers->config.open_ns;
}

bool
breakers_is_open(const struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    return at != NOWHERE && is_open(breakers, &breakers->table[at], now);
}

void
breakers_note_call(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    if (at != NOWHERE && !is_open(breakers, &breakers->table[at], now)) {
        breakers->table[at].since = now;
    }
}

static void
forget(struct breakers *breakers, struct breaker *breaker)
{
    breaker->failures = 0;
    breakers->count--;
    breakers->count_by_link[breaker->key.link]--;
}

/* A free place, else the least recently used one of the link that holds the most. NULL: all their links hold fewer than key.link. */
static struct breaker *
add(struct breakers *breakers, struct breaker_key key)
{
    const uint16_t *held = breakers->count_by_link;
    struct breaker *set = &breakers->table[first_place(breakers, key)];
    struct breaker *place = set;
    for (size_t i = 1; i < BREAKERS_WAYS && place->failures > 0; i++) {
        int more = held[set[i].key.link] - held[place->key.link];
        if (set[i].failures == 0 || more > 0 || (more == 0 && set[i].since.ns < place->since.ns)) {
            place = &set[i];
        }
    }
    if (place->failures > 0) {
        if (held[place->key.link] < held[key.link]) {
            return NULL;
        }
        forget(breakers, place);
    }
    breakers->count++;
    breakers->count_by_link[key.link]++;
    *place = (struct breaker){ .key = key };
    return place;
}

bool
breakers_note_failure(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    if (breakers->config.failures == 0) {
        return false;
    }
    size_t at = find(breakers, key);
    struct breaker *breaker = at == NOWHERE ? add(breakers, key) : &breakers->table[at];
    if (breaker == NULL) {
        return false;
    }
    breaker->since = now;
    if (has_tripped(breakers, breaker)) {
        return false;
    }
    breaker->failures++;
    return has_tripped(breakers, breaker);
}

bool
breakers_note_success(struct breakers *breakers, struct breaker_key key)
{
    size_t at = find(breakers, key);
    if (at == NOWHERE) {
        return false;
    }
    bool had_tripped = has_tripped(breakers, &breakers->table[at]);
    forget(breakers, &breakers->table[at]);
    return had_tripped;
}

uint32_t
breakers_count_open(const struct breakers *breakers, uint32_t link, struct instant now)
{
    uint32_t count = 0;
    for (size_t i = 0; i < COUNT_OF(breakers->table) && breakers->count_by_link[link] > 0; i++) {
        const struct breaker *breaker = &breakers->table[i];
        count += breaker->key.link == link && is_open(breakers, breaker, now);
    }
    return count;
}

void
breakers_forget_link(struct breakers *breakers, uint32_t link)
{
    for (size_t i = 0; i < COUNT_OF(breakers->table) && breakers->count_by_link[link] > 0; i++) {
        if (breakers->table[i].failures > 0 && breakers->table[i].key.link == link) {
            forget(breakers, &breakers->table[i]);
        }
    }
}
