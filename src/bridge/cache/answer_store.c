/* SPDX-License-Identifier: Apache-2.0 */
/* answer_store.c - see answer_store.h. */
#include "bridge/cache/answer_store.h"

#include "base/pack.h"

/* About what an answer costs in the index, the ghosts and the allocator. */
#define OVERHEAD_SIZE ((size_t)48)

#define PROBATION_PART 10u
#define USES_MAX       3u
#define GHOSTS_MIN     ((size_t)64)

/* One eviction spares at most this many answers, so that it takes little time also when all were used. */
#define SPARED_MAX 1024u

struct answer_key
answer_key_make(const struct hash_key *secret, uint64_t scope, struct span args, struct span kwargs)
{
    uint64_t hash = hash_fold(secret, hash_fold(secret, scope, args), kwargs);
    return (struct answer_key){ .scope = scope, .args = args, .kwargs = kwargs, .hash = hash };
}

bool
answer_key_equal(const struct answer_key *a, const struct answer_key *b)
{
    return a->scope == b->scope && span_equal(a->args, b->args) && span_equal(a->kwargs, b->kwargs);
}

static struct span
texts_of(const struct stored_answer *answer)
{
    return span_from(
        answer + 1, (size_t)answer->args_size + answer->kwargs_size + answer->body_size);
}

static struct answer_key
key_of(const struct stored_answer *answer)
{
    return (struct answer_key){
        .scope = answer->scope,
        .args = span_part(texts_of(answer), 0, answer->args_size),
        .kwargs = span_part(texts_of(answer), answer->args_size, answer->kwargs_size),
        .hash = answer->hash,
    };
}

struct span
answer_body(const struct stored_answer *answer)
{
    return span_after(texts_of(answer), (size_t)answer->args_size + answer->kwargs_size);
}

static size_t
cost_of(const struct stored_answer *answer)
{
    return sizeof(*answer) + texts_of(answer).size + OVERHEAD_SIZE;
}

static bool
has_key(const void *item, const void *key)
{
    const struct answer_key own = key_of(item);
    return answer_key_equal(&own, key);
}

/* Ghosts. */

static uint32_t
fingerprint_of(uint64_t hash)
{
    return (uint32_t)(hash >> 32) | 1u;
}

static bool
has_ghost(const struct answer_store *store, uint64_t hash)
{
    return store->ghost_count > 0 &&
           store->ghosts[hash & (store->ghost_count - 1)] == fingerprint_of(hash);
}

/* There are about as many ghosts as answers. A table that grows begins empty, and without memory the old one stays. */
static void
add_ghost(struct answer_store *store, uint64_t hash)
{
    size_t count = store->ghost_count == 0 ? GHOSTS_MIN : store->ghost_count;
    while (count < store->by_key.count) {
        count *= 2;
    }
    uint32_t *ghosts =
        count == store->ghost_count ? NULL : mem_take(store->mem, count * sizeof(*ghosts));
    if (ghosts != NULL) {
        mem_give(store->mem, store->ghosts, store->ghost_count * sizeof(*ghosts));
        store->ghosts = ghosts;
        store->ghost_count = count;
    }
    if (store->ghost_count > 0) {
        store->ghosts[hash & (store->ghost_count - 1)] = fingerprint_of(hash);
    }
}

/* The table. */

static void
free_answer(struct answer_store *store, struct stored_answer *answer)
{
    const struct answer_key key = key_of(answer);
    (void)map_remove(&store->by_key, key.hash, &key);
    list_remove(&answer->in_queue);
    list_remove(&answer->in_scope);
    store->size -= cost_of(answer);
    store->probation_size -= answer->is_in_main ? 0 : cost_of(answer);
    mem_give(store->mem, answer, sizeof(*answer) + texts_of(answer).size);
}

void
answer_store_init(struct answer_store *store, struct mem *mem, size_t size_max)
{
    *store = (struct answer_store){ .mem = mem, .size_max = size_max };
    map_init(&store->by_key, mem, has_key);
    list_init(&store->probation);
    list_init(&store->main);
    list_init(&store->in_group);
}

void
answer_store_join(struct answer_store *store, struct list *group)
{
    store->group = group;
    list_push(group, &store->in_group);
}

void
answer_store_destroy(struct answer_store *store)
{
    list_move_all(&store->main, &store->probation);
    LIST_EACH (struct stored_answer, answer, &store->main, in_queue) {
        free_answer(store, answer);
    }
    list_remove(&store->in_group);
    map_destroy(&store->by_key);
    mem_give(store->mem, store->ghosts, store->ghost_count * sizeof(*store->ghosts));
}

struct stored_answer *
answer_store_find(struct answer_store *store, const struct answer_key *key)
{
    struct stored_answer *answer = map_find(&store->by_key, key->hash, key);
    if (answer != NULL && answer->uses < USES_MAX) {
        answer->uses++;
    }
    return answer;
}

void
answer_store_remove(struct answer_store *store, struct stored_answer *answer)
{
    /* A popular key whose answer has expired needs no new probation. */
    if (answer->uses > 0) {
        add_ghost(store, answer->hash);
    }
    free_answer(store, answer);
}

/* The store must not be empty. */
static void
evict_one(struct answer_store *store)
{
    for (uint32_t spared = 0;; spared++) {
        bool is_from_probation =
            list_empty(&store->main) || store->probation_size > store->size / PROBATION_PART;
        struct list *queue = is_from_probation ? &store->probation : &store->main;
        struct stored_answer *oldest = CONTAINER_OF(queue->next, struct stored_answer, in_queue);
        if (oldest->uses == 0 || spared == SPARED_MAX) {
            if (is_from_probation) {
                add_ghost(store, oldest->hash);
            }
            free_answer(store, oldest);
            return;
        }
        store->probation_size -= is_from_probation ? cost_of(oldest) : 0;
        oldest->uses = is_from_probation ? 0 : (uint8_t)(oldest->uses - 1);
        oldest->is_in_main = true;
        list_move(&store->main, &oldest->in_queue);
    }
}

/* The store that would be the largest if this one grew by `cost`, unless that is empty. */
static struct answer_store *
find_largest(struct answer_store *store, size_t cost)
{
    struct answer_store *largest = store;
    size_t size = store->size == 0 ? 0 : store->size + cost;
    if (store->group != NULL) {
        LIST_EACH (struct answer_store, other, store->group, in_group) {
            largest = other->size > size ? other : largest;
            size = other->size > size ? other->size : size;
        }
    }
    return largest;
}

/* false: an answer of this cost does not fit. Tables may have filled the account, so no more is evicted than the answer needs. */
static bool
make_space(struct answer_store *store, size_t cost)
{
    const struct mem *mem = store->mem;
    while (store->size + cost > store->size_max) {
        evict_one(store);
    }
    for (size_t freed = 0; mem->used + cost > mem->cap / 2 && freed < 2 * cost;) {
        struct answer_store *largest = find_largest(store, cost);
        size_t size_before = largest->size;
        if (size_before == 0) {
            break;
        }
        evict_one(largest);
        freed += size_before - largest->size;
    }
    return mem->used + cost <= mem->cap / 2;
}

bool
answer_store_is_too_large(
    const struct answer_store *store, const struct answer_key *key, struct span body)
{
    size_t text_size = key->args.size + key->kwargs.size + body.size;
    return text_size > UINT32_MAX || sizeof(struct stored_answer) + text_size + OVERHEAD_SIZE >
                                         store->size_max / ANSWER_STORE_LARGEST_PART;
}

struct stored_answer *
answer_store_put(struct answer_store *store, const struct answer_key *key, struct span body)
{
    size_t text_size = key->args.size + key->kwargs.size + body.size;
    size_t cost = sizeof(struct stored_answer) + text_size + OVERHEAD_SIZE;
    struct stored_answer *former = map_find(&store->by_key, key->hash, key);
    bool is_in_main = former != NULL ? former->is_in_main : has_ghost(store, key->hash);
    uint8_t uses = former != NULL ? former->uses : 0;
    if (former != NULL) {
        free_answer(store, former);
    }
    if (answer_store_is_too_large(store, key, body) || !make_space(store, cost)) {
        return NULL;
    }
    struct stored_answer *answer = mem_take(store->mem, sizeof(*answer) + text_size);
    if (answer == NULL) {
        return NULL;
    }
    *answer = (struct stored_answer){
        .scope = key->scope,
        .hash = key->hash,
        .args_size = (uint32_t)key->args.size,
        .kwargs_size = (uint32_t)key->kwargs.size,
        .body_size = (uint32_t)body.size,
        .uses = uses,
        .is_in_main = is_in_main,
    };
    struct packer packer = pack_into(answer + 1, text_size);
    (void)pack_text(&packer, key->args);
    (void)pack_text(&packer, key->kwargs);
    (void)pack_text(&packer, body);
    if (!map_insert(&store->by_key, key->hash, answer)) {
        mem_give(store->mem, answer, sizeof(*answer) + text_size);
        return NULL;
    }
    list_init(&answer->in_scope);
    list_push(is_in_main ? &store->main : &store->probation, &answer->in_queue);
    store->size += cost;
    store->probation_size += is_in_main ? 0 : cost;
    return answer;
}
