/* SPDX-License-Identifier: Apache-2.0 */
/* breakers.c - see breakers.h. */
#include "core/member/calls/breakers.h"

#define NOWHERE SIZE_MAX

/* The providers of a function are all links that bring it, or all nodes that serve it for one link. */
static uint64_t
scope_of(struct breaker_key key)
{
    return key.node == 0 ? 0 : (uint64_t)key.link + 1;
}

static size_t
set_of(const struct breakers *breakers, struct breaker_key key)
{
    uint64_t scope = hash_number(&breakers->hash_key, scope_of(key));
    return (size_t)(hash_number(&breakers->hash_key, key.route_id ^ scope) % BREAKERS_SETS);
}

static bool
has_function(const struct breaker *breaker, struct breaker_key key)
{
    return breaker->streak > 0 && breaker->key.route_id == key.route_id &&
           scope_of(breaker->key) == scope_of(key);
}

static size_t
search(const struct breakers *breakers, struct breaker_key key)
{
    size_t set = set_of(breakers, key);
    for (size_t i = 0; i < BREAKERS_WAYS && breakers->count_by_set[set] > 0; i++) {
        const struct breaker *breaker = &breakers->table[set * BREAKERS_WAYS + i];
        if (has_function(breaker, key) && breaker->key.link == key.link &&
            breaker->key.node == key.node) {
            return set * BREAKERS_WAYS + i;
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

uint32_t
breakers_weight(const struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    if (at == NOWHERE) {
        return 0;
    }
    const struct breaker *breaker = &breakers->table[at];
    return is_open(breakers, breaker, now)                             ? UINT32_MAX
           : instant_between(breaker->since, now) < BREAKERS_RECENT_NS ? breaker->streak
                                                                       : 0;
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
    breaker->streak = 0;
    breaker->failures = 0;
    breakers->count_by_set[(size_t)(breaker - breakers->table) / BREAKERS_WAYS]--;
    breakers->count--;
    breakers->count_by_link[breaker->key.link]--;
}

/* Whether `a` gives up its place before `b`: that of the link that holds more, a closed one, the least recently used one. */
static bool
yields_before(const struct breakers *breakers, const struct breaker *a, const struct breaker *b)
{
    int order = breakers->count_by_link[a->key.link] - breakers->count_by_link[b->key.link];
    order = order != 0 ? order : has_tripped(breakers, b) - has_tripped(breakers, a);
    return order != 0 ? order > 0 : a->since.ns < b->since.ns;
}

/* The provider's place, with one more failure in its streak. NULL: the links of all places hold fewer than key.link. */
static struct breaker *
extend_streak(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    size_t at = find(breakers, key);
    struct breaker *set = &breakers->table[set_of(breakers, key) * BREAKERS_WAYS];
    struct breaker *place = at == NOWHERE ? set : &breakers->table[at];
    for (size_t i = 1; at == NOWHERE && i < BREAKERS_WAYS && place->streak > 0; i++) {
        place = set[i].streak == 0 || yields_before(breakers, &set[i], place) ? &set[i] : place;
    }
    if (at == NOWHERE) {
        if (place->streak > 0) {
            if (breakers->count_by_link[place->key.link] < breakers->count_by_link[key.link]) {
                return NULL;
            }
            forget(breakers, place);
        }
        breakers->count++;
        breakers->count_by_set[set_of(breakers, key)]++;
        breakers->count_by_link[key.link]++;
        *place = (struct breaker){ .key = key, .only_raised = true };
    }
    place->streak = (uint16_t)(place->streak + (place->streak < UINT16_MAX));
    place->since = now;
    return place;
}

/* true: the breaker has opened by this. */
static bool
count_failure(const struct breakers *breakers, struct breaker *breaker)
{
    if (breakers->config.failures == 0 || has_tripped(breakers, breaker)) {
        return false;
    }
    breaker->failures++;
    return has_tripped(breakers, breaker);
}

bool
breakers_note_failure(struct breakers *breakers, struct breaker_key key, struct instant now)
{
    struct breaker *breaker = extend_streak(breakers, key, now);
    if (breaker == NULL) {
        return false;
    }
    breaker->only_raised = false;
    return count_failure(breakers, breaker);
}

bool
breakers_note_error(
    struct breakers *breakers, struct breaker_key key, struct span type, struct instant now)
{
    struct breaker *breaker = extend_streak(breakers, key, now);
    if (breaker == NULL) {
        return false;
    }
    bool is_suspect = !span_is(type, "TypeError") && !span_is(type, "ValueError");
    const struct breaker *set = &breakers->table[set_of(breakers, key) * BREAKERS_WAYS];
    for (const struct breaker *other = set; other < set + BREAKERS_WAYS; other++) {
        is_suspect = is_suspect && (other == breaker || !has_function(other, key) ||
                                       has_tripped(breakers, other));
    }
    bool counts = is_suspect || breaker->other_succeeded;
    breaker->other_succeeded = false;
    return counts && count_failure(breakers, breaker);
}

bool
breakers_note_success(struct breakers *breakers, struct breaker_key key)
{
    if (breakers->count == 0 || breakers->count_by_set[set_of(breakers, key)] == 0) {
        return false;
    }
    size_t at = find(breakers, key);
    bool had_tripped = at != NOWHERE && has_tripped(breakers, &breakers->table[at]);
    bool calls_were_bad = at != NOWHERE && !had_tripped && breakers->table[at].only_raised;
    if (at != NOWHERE) {
        forget(breakers, &breakers->table[at]);
    }
    struct breaker *set = &breakers->table[set_of(breakers, key) * BREAKERS_WAYS];
    for (struct breaker *other = set; other < set + BREAKERS_WAYS; other++) {
        if (has_function(other, key)) {
            other->other_succeeded = true;
            if (calls_were_bad && other->only_raised && !has_tripped(breakers, other)) {
                forget(breakers, other);
            }
        }
    }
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
        if (breakers->table[i].streak > 0 && breakers->table[i].key.link == link) {
            forget(breakers, &breakers->table[i]);
        }
    }
}
