/* SPDX-License-Identifier: Apache-2.0 */
/* round_notes.c - see round_notes.h. */
#include "admin/common/round_notes.h"

#include <string.h>

#include "admin/common/json_memory.h"
#include "host/loop/runtime.h"

static const max_align_t absent[NOTE_SIZE_MAX / sizeof(max_align_t)];

static bool
has_key(const void *item, const void *key)
{
    const struct note_key *a = &((const struct round_note *)item)->key;
    const struct note_key *b = key;
    return a->number == b->number && (a->type == b->type || strcmp(a->type, b->type) == 0) &&
           span_equal(a->name, b->name) && span_equal(a->detail, b->detail);
}

static uint64_t
hash_of(const struct round_notes *notes, const struct note_key *key)
{
    uint64_t hash = hash_fold(&notes->hash_key, key->number * NOTE_SIZE_MAX + key->size, key->name);
    return key->detail.size == 0 ? hash : hash_fold(&notes->hash_key, hash, key->detail);
}

static struct round_note *
find(const struct note_set *set, uint64_t hash, const struct note_key *key)
{
    CHECK(key->size <= sizeof(absent));
    return set->chains == NULL ? NULL : map_find(&set->by_key, hash, key);
}

static void
fail(struct round_notes *notes)
{
    notes->open.is_incomplete = true;
    json_memory_fail();
}

static void
prepare(struct round_notes *notes)
{
    if (notes->mem.cap == 0) {
        mem_init(&notes->mem, SIZE_MAX);
        notes->hash_key = (struct hash_key){ runtime_entropy(), runtime_entropy() };
    }
}

static void *
allocate(struct round_notes *notes, size_t size)
{
    prepare(notes);
    if (notes->open.arena.mem == NULL) {
        arena_init(&notes->open.arena, &notes->mem);
        map_init(&notes->open.by_key, &notes->mem, has_key);
    }
    return arena_take(&notes->open.arena, size);
}

struct span
round_notes_copy(struct round_notes *notes, struct span text)
{
    if (text.size == 0) {
        return SPAN("");
    }
    void *copy = allocate(notes, text.size + 1);
    if (copy == NULL) {
        fail(notes);
        return SPAN("");
    }
    return span_from(memcpy(copy, text.data, text.size), text.size);
}

/* The chain for a note with this key; or NULL. */
static struct note_chain *
find_chain(const struct note_set *set, const struct note_key *key)
{
    struct note_chain *chain = set->chains;
    while (chain != NULL && (chain->first->key.size != key->size ||
                                strcmp(chain->first->key.type, key->type) != 0)) {
        chain = chain->next;
    }
    return chain;
}

void *
round_notes_put(struct round_notes *notes, const struct note_key *key)
{
    struct note_set *set = &notes->open;
    prepare(notes);
    uint64_t hash = hash_of(notes, key);
    struct round_note *note = find(set, hash, key);
    if (note != NULL) {
        return note->value;
    }
    struct note_chain *chain = find_chain(set, key);
    chain = chain != NULL ? chain : allocate(notes, sizeof(*chain));
    note = allocate(notes, sizeof(*note) + key->size);
    if (note != NULL) {
        note->key = *key;
        note->key.name = round_notes_copy(notes, key->name);
        note->key.detail = round_notes_copy(notes, key->detail);
    }
    if (chain == NULL || note == NULL || !has_key(note, key) ||
        !map_insert(&set->by_key, hash, note)) {
        fail(notes);
        return memset(notes->discarded, 0, sizeof(notes->discarded));
    }
    if (chain->first == NULL) {
        *chain = (struct note_chain){ .next = set->chains, .first = note };
        set->chains = chain;
    } else {
        chain->newest->next = note;
    }
    chain->newest = note;
    return note->value;
}

const void *
round_notes_get(const struct round_notes *notes, bool of_last, const struct note_key *key)
{
    const struct round_note *note =
        find(of_last ? &notes->last : &notes->open, hash_of(notes, key), key);
    return note == NULL ? absent : note->value;
}

const void *
round_notes_get_latest(const struct round_notes *notes, const struct note_key *key)
{
    const void *value = round_notes_get(notes, false, key);
    return value != absent ? value : round_notes_get(notes, true, key);
}

static const struct round_note *
note_of(const void *value)
{
    return (const void *)((const char *)value - offsetof(struct round_note, value));
}

const void *
round_notes_next(const struct note_set *set, const struct note_key *type, const void *value)
{
    const struct note_chain *chain = value == NULL ? find_chain(set, type) : NULL;
    const struct round_note *note = value != NULL   ? note_of(value)->next
                                    : chain != NULL ? chain->first
                                                    : NULL;
    return note == NULL ? NULL : note->value;
}

const struct note_key *
round_notes_key(const void *value)
{
    return &note_of(value)->key;
}

void
round_notes_end_round(struct round_notes *notes)
{
    if (notes->last.arena.mem != NULL) {
        map_destroy(&notes->last.by_key);
        arena_destroy(&notes->last.arena);
    }
    notes->last = notes->open;
    notes->open = (struct note_set){};
}

void
round_notes_destroy(struct round_notes *notes)
{
    round_notes_end_round(notes);
    round_notes_end_round(notes);
}
