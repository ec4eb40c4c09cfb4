/* SPDX-License-Identifier: Apache-2.0 */
/*
 * round_notes.h - structs by key, for code that runs in rounds.
 *
 * A round writes its own notes and reads those of the last round. So a note ends with the first
 * round that does not write it, and a removed link or member needs no cleanup.
 */
#ifndef ADMIN_COMMON_ROUND_NOTES_H
#define ADMIN_COMMON_ROUND_NOTES_H

#include "base/arena.h"
#include "base/hash.h"
#include "base/map.h"

#define NOTE_SIZE_MAX 512u

struct note_key {
    const char *type; /* the tag of the note's struct */
    size_t size;
    struct span name;
    struct span detail;
    uint64_t number;
};

struct round_note {
    struct round_note *next; /* of its type, in the order of writing */
    struct note_key key;     /* its texts end with NUL */
    max_align_t value[];
};

/* The notes of one type, so that a visit does not pass those of others. */
struct note_chain {
    struct note_chain *next;
    struct round_note *first;
    struct round_note *newest;
};

struct note_set {
    struct arena arena;
    struct map by_key;
    struct note_chain *chains;
    bool is_incomplete; /* a note has found no memory */
};

/* Zeroed is empty. It must not move after its first note. */
struct round_notes {
    struct mem mem;
    struct hash_key hash_key;
    struct note_set open;
    struct note_set last;
    max_align_t discarded[NOTE_SIZE_MAX / sizeof(max_align_t)];
};

/* The arguments after the tag are the name, and optionally `.detail = …` and `.number = …`. */
#define NOTE_KEY(tag_, ...)                                                                        \
    (&(struct note_key){ .type = #tag_, .size = sizeof(struct tag_), .name = __VA_ARGS__ })

/*
 * The note of the open round, for writing. A new one is zeroed. `owner_` points to a struct with a
 * member `notes`. Without memory the task fails (json_memory.h), and the write is discarded.
 */
#define NOTE(owner_, tag_, ...)                                                                    \
    ((struct tag_ *)round_notes_put(&(owner_)->notes, NOTE_KEY(tag_, __VA_ARGS__)))

/* The note of the open or of the last round, for reading. An absent one reads as zeroed. */
#define NOTED(owner_, tag_, ...)                                                                   \
    ((const struct tag_ *)round_notes_get(&(owner_)->notes, false, NOTE_KEY(tag_, __VA_ARGS__)))
#define NOTED_LAST(owner_, tag_, ...)                                                              \
    ((const struct tag_ *)round_notes_get(&(owner_)->notes, true, NOTE_KEY(tag_, __VA_ARGS__)))

/* The latest note: from the open round if that has one, else from the last round. */
#define NOTED_LATELY(owner_, tag_, ...)                                                            \
    ((const struct tag_ *)round_notes_get_latest(&(owner_)->notes, NOTE_KEY(tag_, __VA_ARGS__)))

/* Visit the notes of one type in a struct note_set. The loop may add notes. */
#define NOTES_EACH(tag_, item_, set_)                                                              \
    for (const struct tag_ *item_ = NULL;                                                          \
         (item_ = round_notes_next(set_, NOTE_KEY(tag_, SPAN_NONE), item_)) != NULL;)

void *round_notes_put(struct round_notes *notes, const struct note_key *key);
const void *round_notes_get(
    const struct round_notes *notes, bool of_last, const struct note_key *key);
const void *round_notes_get_latest(const struct round_notes *notes, const struct note_key *key);
const void *round_notes_next(
    const struct note_set *set, const struct note_key *type, const void *value);

/* The key of a note from NOTES_EACH. */
const struct note_key *round_notes_key(const void *value);

/* A copy that ends with NUL, for a note of the open round. Without memory it is empty. */
struct span round_notes_copy(struct round_notes *notes, struct span text);

/* The open round becomes the last one. */
void round_notes_end_round(struct round_notes *notes);
void round_notes_destroy(struct round_notes *notes);

#endif
