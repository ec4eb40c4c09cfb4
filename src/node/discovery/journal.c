/* SPDX-License-Identifier: Apache-2.0 */
/* journal.c - see journal.h */
#include "node/discovery/journal.h"

#include <string.h>

#include "core/json/json_write.h"

struct entry {
    struct list link;
    size_t size;
    uint8_t json[];
};

void
journal_init(struct journal *journal, struct mem *mem)
{
    *journal = (struct journal){ .mem = mem };
    list_init(&journal->entries);
}

static void
drop_first(struct journal *journal)
{
    struct entry *entry = CONTAINER_OF(journal->entries.next, struct entry, link);
    list_remove(&entry->link);
    journal->count--;
    journal->size -= entry->size;
    mem_give(journal->mem, entry, sizeof(*entry) + entry->size);
}

void
journal_destroy(struct journal *journal)
{
    while (journal->count > 0) {
        drop_first(journal);
    }
}

void
journal_add(struct journal *journal, struct span json)
{
    if (json.size > JOURNAL_SIZE_MAX) {
        return;
    }
    while (journal->count == JOURNAL_COUNT_MAX || journal->size + json.size > JOURNAL_SIZE_MAX) {
        drop_first(journal);
    }
    struct entry *entry = mem_take(journal->mem, sizeof(*entry) + json.size);
    if (entry == NULL) {
        return;
    }
    entry->size = json.size;
    memcpy(entry->json, json.data, json.size);
    list_push(&journal->entries, &entry->link);
    journal->count++;
    journal->size += json.size;
}

void
journal_write(const struct journal *journal, uint64_t limit, struct json_writer *writer)
{
    uint64_t skipped = journal->count > limit ? journal->count - limit : 0;
    json_begin_array(writer);
    LIST_EACH (const struct entry, entry, &journal->entries, link) {
        if (skipped > 0) {
            skipped--;
            continue;
        }
        json_write_raw(writer, span_from(entry->json, entry->size));
    }
    json_end_array(writer);
}
