/* SPDX-License-Identifier: Apache-2.0 */
/*
 * text_index.h - finds things by a text that several of them may have, as the versions of a function have its name.
 *
 * The map holds one of them, and a ring joins them.
 */
#ifndef BASE_TEXT_INDEX_H
#define BASE_TEXT_INDEX_H

#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"

/* Lives inside its thing, and borrows the key. */
struct text_entry {
    struct span key;
    struct list ring; /* has no head */
};

struct text_index {
    struct map map;
    struct hash_key hash_key;
};

void text_index_init(struct text_index *index, struct mem *mem, struct hash_key hash_key);
void text_index_destroy(struct text_index *index);

/* false: no memory. The entry may be removed all the same. */
MUST_CHECK bool text_index_add(struct text_index *index, struct text_entry *entry, struct span key);
void text_index_remove(struct text_index *index, struct text_entry *entry);

/* A walk over the entries of one key. The entry that it has just given may be removed. */
struct text_walk {
    struct text_entry *next; /* NULL: the end */
    const struct text_entry *last;
};

struct text_walk text_index_walk(const struct text_index *index, struct span key);

/* NULL: the end. */
struct text_entry *text_walk_next(struct text_walk *walk);

/* Declares `item_`, which walks the things with this key; the body may remove it, but cannot `break`. */
#define TEXT_INDEX_EACH(type_, item_, index_, member_, key_)                                       \
    for (struct text_walk item_##_walk = text_index_walk((index_), (key_));                        \
         item_##_walk.next != NULL;)                                                               \
        for (type_ *item_ = CONTAINER_OF(text_walk_next(&item_##_walk), type_, member_);           \
             (item_) != NULL; (item_) = NULL)

#endif
