/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_keep_file.c - damaged files of kept publications. The input is used as a block, summary or journal row that has passed its
 * checksum, and as changes to the files of a valid backlog. The store writes that backlog itself, so the target knows no file format.
 *
 * Oracles: the store returns only what was written; the records of a block are in order; nothing is left in memory.
 */
#include <fcntl.h>
#include <glob.h>

#include "base/cursor.h"
#include "bridge/topics/keep/keep_journal.h"
#include "bridge/topics/keep/keep_summary.h"
#include "bridge/topics/keep/spool.h"
#include "state/keep_db.h"
#include "tests/support/check_failed.h"
#include "tests/support/fuzz_folder.h"

#define KEY         7u
#define BLOCK_COUNT 4u
#define SUMMARY     SPAN("the summary")
#define CHANGES_MAX 32

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
read_block(struct span bytes, uint64_t first)
{
    struct mem mem;
    struct spool spool;
    struct spool_record record;
    uint64_t lost = 0;
    mem_init(&mem, SIZE_MAX);
    spool_init(
        &spool, &mem, (struct spool_place){ first, 0 }, (struct spool_place){ 2000, 1000000 });
    spool.window_size_max = 1000000;
    enum spool_load_result result = spool_load(&spool, bytes, &lost);
    CHECK(result != SPOOL_LOAD_NO_MEMORY && lost <= 2000);
    for (uint64_t next = first; spool_peek(&spool, &spool.sending, &record);
         next = record.number + 1) {
        CHECK(result == SPOOL_LOADED && record.number >= next && record.number < 2000);
        CHECK(record.publication.payload.size < record.size && record.size <= bytes.size);
        spool_pass(&spool.sending, &record);
        spool_settle(&record);
    }
    spool_advance(&spool);
    spool_clear(&spool);
    CHECK(mem.used == 0);
}

static void
read_summary(struct span bytes)
{
    struct keep_summary summary;
    struct keep_journal journal;
    CHECK(!keep_summary_decode(bytes, &summary) || summary.head.number <= summary.next.number);
    CHECK(!keep_journal_decode_summary(bytes, &journal) || journal.first <= journal.end);
}

static void
read_journal_row(struct span bytes)
{
    struct cursor row = cursor_over(bytes);
    struct journal_entry entry;
    while (keep_journal_decode_entry(&row, &entry)) {
        CHECK(entry.summary.size + entry.blocks.size < bytes.size);
        read_summary(entry.summary);
        read_block(entry.blocks, 0);
    }
}

/* The blocks differ in size, and the last is larger than a page of a file. */
static struct span
block_of(uint64_t end)
{
    static uint8_t bytes[BLOCK_COUNT][20000];
    CHECK(end >= 1 && end <= BLOCK_COUNT);
    size_t size = end == BLOCK_COUNT ? sizeof(bytes[0]) : 40 * end;
    return span_from(memset(bytes[end - 1], (int)end, size), size);
}

static void
write_block(struct keep_db *db, uint64_t end)
{
    const struct store_task task = { .key = KEY,
        .summary = SUMMARY,
        .blocks = &(struct store_block){ end, block_of(end) },
        .block_count = 1 };
    const struct store_result *result = keep_db_run(db, &task);
    CHECK(result->is_written || result->fault.text[0] != '\0');
}

/* A change has a byte for the file, one for a multiple of 4 KiB, two for a distance from there, and the size of the new bytes. 0 cuts the file. */
static void
change_file(struct cursor *input, const glob_t *files)
{
    int file = open(files->gl_pathv[cursor_u8(input) % files->gl_pathc], O_WRONLY | O_CLOEXEC);
    CHECK(file >= 0);
    off_t offset = (off_t)cursor_u8(input) * 4096;
    offset = (offset + cursor_u16(input) % 4096) % (lseek(file, 0, SEEK_END) + 1);
    size_t size = cursor_u8(input) % 32;
    const struct span bytes = cursor_bytes(input, size);
    CHECK(size == 0 ? ftruncate(file, offset) == 0
                    : bytes.size == 0 || pwrite(file, bytes.data, bytes.size, offset) > 0);
    CHECK(close(file) == 0);
}

static void
change_files(struct span changes)
{
    struct cursor input = cursor_over(changes);
    struct reason pattern;
    glob_t files;
    reason_set(&pattern, "%s/" KEEP_DB_FOLDER "/*", fuzz_folder());
    CHECK(glob(pattern.text, 0, NULL, &files) == 0);
    for (int i = 0; i < CHANGES_MAX && input.rest.size >= 5; i++) {
        change_file(&input, &files);
    }
    globfree(&files);
}

static bool
on_found(void *owner, uint64_t key, struct span summary, const char *fault)
{
    (void)owner;
    CHECK(key == KEY && (span_equal(summary, SUMMARY) || (summary.size == 0 && fault != NULL)));
    return true;
}

/* Returns the number of blocks that are left. */
static uint32_t
read_backlog(struct keep_db *db)
{
    const struct store_task task = { .key = KEY, .read_until = BLOCK_COUNT, .read_size = 1000000 };
    const struct store_result *result = keep_db_run(db, &task);
    for (uint32_t i = 0; i < result->block_count; i++) {
        CHECK(span_equal(result->blocks[i].bytes, block_of(result->blocks[i].end)));
    }
    return result->block_count;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reason reason;
    read_block(span_from(data, size), size % 2);
    read_summary(span_from(data, size));
    read_journal_row(span_from(data, size));
    struct keep_db *db = keep_db_create(fuzz_folder());
    for (uint64_t end = 1; end <= BLOCK_COUNT; end++) {
        write_block(db, end);
    }
    CHECK(read_backlog(db) == BLOCK_COUNT);
    keep_db_free(db);
    change_files(span_from(data, size));
    db = keep_db_create(fuzz_folder());
    if (keep_db_list(db, on_found, NULL, &reason)) {
        (void)read_backlog(db);
        write_block(db, BLOCK_COUNT);
        (void)read_backlog(db);
    }
    keep_db_free(db);
    fuzz_folder_clear();
    return 0;
}
