/* SPDX-License-Identifier: Apache-2.0 */
/* test_keep_db.c - the files of backlogs: what they keep, their size and modes, damage and versions. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "state/keep_db.h"
#include "tests/support/test.h"

#define KEY        UINT64_C(0xabc)
#define BLOCK_SIZE 40000u
#define PAGE_BYTES 16384

static char directory[64];
static char folder[80];
static char path[128];
static struct keep_db *db;
static char found_summary[32];
static char found_fault[512];
static uint32_t found_count;

static void
set_up(void)
{
    strcpy(directory, "/tmp/test_keep_db.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    (void)snprintf(folder, sizeof(folder), "%s/" KEEP_DB_FOLDER, directory);
    (void)snprintf(path, sizeof(path), "%s/0000000000000abc.db", folder);
    db = keep_db_create(directory);
    ck_assert_ptr_nonnull(db);
}

static void
tear_down(void)
{
    ck_assert(keep_db_run(db, &(struct store_task){ .key = KEY, .erases = true })->is_erased);
    keep_db_free(db);
    ck_assert_int_eq(rmdir(folder), 0);
    ck_assert_int_eq(rmdir(directory), 0);
}

TEST_FIXTURE(set_up, tear_down)

static void
restart(void)
{
    keep_db_free(db);
    db = keep_db_create(directory);
    ck_assert_ptr_nonnull(db);
}

/* The block that ends at 10 * n consists of the byte n. */
static void
write_blocks(uint32_t count)
{
    static uint8_t bytes[BLOCK_SIZE];
    for (uint32_t n = 1; n <= count; n++) {
        const struct store_block block = { UINT64_C(10) * n, span_from(bytes, sizeof(bytes)) };
        memset(bytes, (int)n, sizeof(bytes));
        const struct store_task task = {
            .key = KEY, .summary = SPAN("summary"), .blocks = &block, .block_count = 1
        };
        ck_assert(keep_db_run(db, &task)->is_written);
    }
}

static const struct store_result *
read_blocks(uint64_t from, uint64_t until, size_t size)
{
    const struct store_result *result = keep_db_run(
        db, &(struct store_task){
                .key = KEY, .read_from = from, .read_until = until, .read_size = size });
    ck_assert(result->is_read);
    for (uint32_t i = 0; i < result->block_count; i++) {
        ck_assert_uint_eq(result->blocks[i].bytes.size, BLOCK_SIZE);
        ck_assert_uint_eq(result->blocks[i].bytes.data[BLOCK_SIZE - 1], result->blocks[i].end / 10);
    }
    return result;
}

static bool
note_found(void *owner, uint64_t key, struct span summary, const char *fault)
{
    (void)owner;
    (void)snprintf(found_fault, sizeof(found_fault), "%s", fault == NULL ? "" : fault);
    ck_assert_uint_eq(key, KEY);
    (void)snprintf(found_summary, sizeof(found_summary), "%.*s",
        summary.size == 0 ? 0 : (int)summary.size,
        summary.size == 0 ? "" : (const char *)summary.data);
    found_count++;
    return true;
}

static bool
list(struct reason *reason)
{
    found_count = 0;
    return keep_db_list(db, note_found, NULL, reason);
}

static struct stat
status_of(const char *name)
{
    struct stat status;
    ck_assert_int_eq(stat(name, &status), 0);
    return status;
}

/* The store must be closed. */
static void
overwrite(off_t at, uint8_t value, size_t size)
{
    static uint8_t bytes[PAGE_BYTES];
    int descriptor = open(path, O_WRONLY);
    memset(bytes, value, size);
    ck_assert_int_eq(pwrite(descriptor, bytes, size, at), (ssize_t)size);
    ck_assert_int_eq(close(descriptor), 0);
}

TEST(a_restart_finds_the_summary_and_the_blocks_in_private_files)
{
    struct reason reason;
    ck_assert(list(&reason));
    ck_assert_uint_eq(found_count, 0);
    write_blocks(5);
    ck_assert_uint_eq(status_of(folder).st_mode & 0777, 0700);
    ck_assert_uint_eq(status_of(path).st_mode & 0777, 0600);
    restart();
    ck_assert(list(&reason));
    ck_assert_uint_eq(found_count, 1);
    ck_assert_str_eq(found_summary, "summary");
    ck_assert_str_eq(found_fault, "");
    const struct store_result *result = read_blocks(15, 40, SIZE_MAX);
    ck_assert_uint_eq(result->block_count, 3);
    ck_assert_uint_eq(result->blocks[0].end, 20);
    ck_assert_uint_eq(read_blocks(0, 50, 1)->block_count, 1);
}

TEST(deleted_blocks_return_their_space)
{
    const struct store_task trim = { .key = KEY, .summary = SPAN("summary"), .first = 1495 };
    write_blocks(150);
    restart();
    ck_assert_int_gt(status_of(path).st_size, 150 * BLOCK_SIZE);
    for (int i = 0; keep_db_run(db, &trim)->has_garbage; i++) {
        ck_assert_int_lt(i, 10);
    }
    ck_assert_int_lt(status_of(path).st_size, 10 * BLOCK_SIZE);
    ck_assert_uint_eq(read_blocks(0, 1500, SIZE_MAX)->block_count, 1);
}

/* The number of blocks that can be read. *is_reported becomes true if a read has a fault. */
static uint32_t
count_blocks(uint64_t until, bool *is_reported)
{
    uint32_t count = 0;
    for (uint64_t from = 0; from < until;) {
        const struct store_result *result = read_blocks(from, until, SIZE_MAX);
        *is_reported = *is_reported || result->fault.text[0] != '\0';
        count += result->block_count;
        from = result->block_count == 0 ? until : result->blocks[result->block_count - 1].end;
    }
    return count;
}

/* Each page in turn after the first four, which have no blocks. */
TEST_LOOP(a_damaged_page_costs_only_its_blocks, 0, 12)
{
    bool is_reported = false;
    write_blocks(12);
    restart();
    overwrite((off_t)(4 + _i) * PAGE_BYTES, 0xee, PAGE_BYTES);
    uint32_t count = count_blocks(120, &is_reported);
    ck_assert(is_reported);
    ck_assert_uint_lt(count, 12);
    ck_assert_uint_ge(count, 9);
}

/* The bits are the pages with the header, the map of pointers, the summary and the root of the blocks. */
TEST_LOOP(damage_in_the_first_pages_costs_no_block, 1, 16)
{
    struct reason reason;
    write_blocks(12);
    restart();
    for (int page = 0; page < 4; page++) {
        if ((_i >> page & 1) != 0) {
            overwrite((off_t)page * PAGE_BYTES, _i % 3 == 0 ? 0 : 0xee, PAGE_BYTES);
        }
    }
    ck_assert(list(&reason));
    ck_assert_str_eq(found_summary, "summary");
    bool is_reported = found_fault[0] != '\0';
    ck_assert_uint_eq(count_blocks(120, &is_reported), 12);
    ck_assert(is_reported || _i == 2); /* only a write uses the map */
    write_blocks(13);
    ck_assert_uint_eq(count_blocks(130, &is_reported), 13);
    ck_assert_uint_eq(status_of(path).st_mode & 0777, 0600);
}

TEST(a_truncated_file_keeps_the_blocks_before_the_cut)
{
    struct reason reason;
    bool is_reported = false;
    write_blocks(12);
    restart();
    ck_assert_int_eq(truncate(path, status_of(path).st_size - 2 * BLOCK_SIZE), 0);
    ck_assert(list(&reason));
    ck_assert_str_eq(found_summary, "summary");
    ck_assert_str_ne(found_fault, "");
    ck_assert_uint_ge(count_blocks(120, &is_reported), 8);
}

/* Each seed changes single bytes all over the file, so that the search for rows meets invalid sizes, offsets and page numbers. */
TEST_LOOP(scattered_damage_returns_no_wrong_block, 0, 10)
{
    struct reason reason;
    bool is_reported = false;
    uint64_t random = (uint64_t)_i;
    write_blocks(12);
    restart();
    overwrite(0, 0xee, 16);
    for (off_t page = 1; page < status_of(path).st_size / PAGE_BYTES; page++) {
        random = random * 6364136223846793005u + 1442695040888963407u;
        overwrite(page * PAGE_BYTES + (off_t)(random >> 60), (uint8_t)(random >> 40),
            (random >> 32) % 4 == 0);
    }
    ck_assert(list(&reason));
    ck_assert_str_ne(found_fault, "");
    ck_assert_uint_ge(count_blocks(120, &is_reported), 1);
}

TEST(a_file_without_an_intact_row_is_reported_and_removed)
{
    struct reason reason;
    write_blocks(2);
    restart();
    ck_assert_int_eq(truncate(path, 200), 0);
    overwrite(0, 0xee, 100);
    ck_assert(list(&reason));
    ck_assert_uint_eq(found_count, 1);
    ck_assert_str_eq(found_summary, "");
    ck_assert_str_ne(found_fault, "");
    ck_assert_int_ne(access(path, F_OK), 0);
}

/* Remove the file or folder that the fault names as set aside. */
static void
remove_aside(const char *fault)
{
    char aside[200];
    const char *suffix = strstr(fault, ".aside-");
    ck_assert_ptr_nonnull(suffix);
    (void)snprintf(aside, sizeof(aside), "%s%.40s", path, suffix);
    ck_assert_int_eq(remove(aside), 0);
}

/* A folder stands for any file that cannot be opened, since root may open all others. */
TEST(a_file_that_cannot_be_opened_is_set_aside)
{
    struct reason reason;
    ck_assert_int_eq(mkdir(folder, 0700), 0);
    ck_assert_int_eq(mkdir(path, 0700), 0);
    ck_assert(list(&reason));
    write_blocks(1);
    remove_aside(found_fault);
}

TEST(a_file_that_appears_after_the_start_is_set_aside)
{
    const struct store_task first = { .key = KEY, .erases = true, .sets_aside = true };
    ck_assert_str_eq(keep_db_run(db, &first)->fault.text, "");
    write_blocks(2);
    restart();
    const struct store_result *result = keep_db_run(db, &first);
    ck_assert(result->is_erased);
    remove_aside(result->fault.text);
}

TEST(a_file_of_a_newer_version_stops_the_start_and_stays)
{
    struct reason reason;
    write_blocks(2);
    restart();
    overwrite(63, KEEP_DB_VERSION + 1, 1); /* the low byte of user_version in SQLite's header */
    ck_assert(!list(&reason));
    ck_assert_ptr_nonnull(strstr(reason.text, "of a newer mpreg-bridge"));
    ck_assert_int_gt(status_of(path).st_size, 2 * BLOCK_SIZE);
}
