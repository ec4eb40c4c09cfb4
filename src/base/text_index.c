/* SPDX-License-Identifier: Apache-2.0 */
/* text_index.c - see text_index.h. */
#include "base/text_index.h"

void
text_index_init(struct text_index *index, struct mem *mem, struct hash_key hash_key)
{
    map_init_by_text(&index->map, mem, offsetof(struct text_entry, key));
    index->hash_key = hash_key;
}

void
text_index_destroy(struct text_index *index)
{
    map_destroy(&index->map);
}

static struct text_entry *
entry_of(struct list *link)
{
    return CONTAINER_OF(link, struct text_entry, ring);
}

bool
text_index_add(struct text_index *index, struct text_entry *entry, struct span key)
{
    const uint64_t hash = hash_bytes(&index->hash_key, key);
    struct text_entry *first = map_find(&index->map, hash, &key);
    entry->key = key;
    list_init(&entry->ring);
    if (first == NULL) {
        return map_insert(&index->map, hash, entry);
    }
    list_push(&first->ring, &entry->ring);
    return true;
}

void
text_index_remove(struct text_index *index, struct text_entry *entry)
{
    const uint64_t hash = hash_bytes(&index->hash_key, entry->key);
    if (list_empty(&entry->ring)) {
        (void)map_remove(&index->map, hash, &entry->key);
        return;
    }
    (void)map_replace(&index->map, hash, &entry->key, entry_of(entry->ring.next));
    list_remove(&entry->ring);
}

struct text_walk
text_index_walk(const struct text_index *index, struct span key)
{
    struct text_entry *first = map_find(&index->map, hash_bytes(&index->hash_key, key), &key);
    return (struct text_walk){ first, first == NULL ? NULL : entry_of(first->ring.prev) };
}

struct text_entry *
text_walk_next(struct text_walk *walk)
{
    struct text_entry *entry = walk->next;
    if (entry != NULL) {
        walk->next = entry == walk->last ? NULL : entry_of(entry->ring.next);
    }
    return entry;
}
