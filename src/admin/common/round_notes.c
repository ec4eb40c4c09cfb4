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
    return a->number == b->number && strcmp(a->type, b->type) == 0 &&
           span_equal(a->name, b->name) && span_equal(a->detail, b->detail);
}

static uint64_t
hash_of(const struct round_notes *notes, const struct note_key *key)
{
    uint64_t hash = hash_fold(&notes->hash_key, key->number * NOTE_SIZE_MAX + key->size, key->name);
    return key->detail.size == 0 ? hash : hash_fold(&notes->hash_key, hash, key->detail);
}

static struct round_note *
find(const struct round_notes *notes, const struct note_set *set, const struct note_key *key)
{
    CHECK(key->size <= sizeof(absent));
    return set->first == NULL ? NULL : map_find(&set->by_key, hash_of(notes, key), key);
}

static void
fail(struct round_notes *notes)
{
    notes->open.is_incomplete = true;
    json_memory_fail();
}

static void *
allocate(struct round_notes *notes, size_t size)
{
    if (notes->mem.cap == 0) {
        mem_init(&notes->mem, SIZE_MAX);
        notes->hash_key = (struct hash_key){ runtime_entropy(), runtime_entropy() };
    }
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

void *
round_notes_put(struct round_notes *notes, const struct note_key *key)
{
    struct note_set *set = &notes->open;
    struct round_note *note = find(notes, set, key);
    if (note != NULL) {
        return note->value;
    }
    note = allocate(notes, sizeof(*note) + key->size);
    if (note != NULL) {
        note->key = *key;
        note->key.name = round_notes_copy(notes, key->name);
        note->key.detail = round_notes_copy(notes, key->detail);
    }
    if (note == NULL || !has_key(note, key) ||
        !map_insert(&set->by_key, hash_of(notes, key), note)) {
        fail(notes);
        return memset(notes->discarded, 0, sizeof(notes->discarded));
    }
    *(set->first == NULL ? &set->first : &set->newest->next) = note;
    set->newest = note;
    return note->value;
}

const void *
round_notes_get(const struct round_notes *notes, bool of_last, const struct note_key *key)
{
    const struct round_note *note = find(notes, of_last ? &notes->last : &notes->open, key);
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
round_notes_next(const struct note_set *set, const char *type, const void *value)
{
    const struct round_note *note = value == NULL ? set->first : note_of(value)->next;
    while (note != NULL && strcmp(note->key.type, type) != 0) {
        note = note->next;
    }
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
    notes->open = (struct note_set){ .first = NULL };
}

void
round_notes_destroy(struct round_notes *notes)
{
    round_notes_end_round(notes);
    round_notes_end_round(notes);
}
