/* SPDX-License-Identifier: Apache-2.0 */
/* row_salvage.c - see row_salvage.h. The format is at https://www.sqlite.org/fileformat2.html, sections 1.6, 1.7 and 2.1. */
#include "state/row_salvage.h"

#include <stdlib.h>

#include <sys/stat.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/cursor.h"
#include "base/minmax.h"

#define TABLE_LEAF       0x0d
#define LEAF_HEADER_SIZE 8u
#define FIRST_BLOB_TYPE  12u

struct search {
    int descriptor;
    size_t page_size;
    size_t row_size_max;
    uint8_t *leaf;
    uint8_t *overflow;
    struct buf record;
};

/* Pages are numbered from 1. */
static bool
read_page(const struct search *search, uint64_t number, uint8_t *page)
{
    return number > 0 &&
           pread(search->descriptor, page, search->page_size,
               (off_t)((number - 1) * search->page_size)) == (ssize_t)search->page_size;
}

static uint64_t
read_varint(struct cursor *cursor)
{
    uint64_t value = 0;
    for (int i = 0; i < 8; i++) {
        uint8_t byte = cursor_u8(cursor);
        value = value << 7 | (byte & 0x7fu);
        if (byte < 0x80) {
            return value;
        }
    }
    return value << 8 | cursor_u8(cursor);
}

/* The bytes of a record of `size` that its leaf holds. The rest is in a chain of overflow pages. */
static size_t
local_size(size_t page_size, size_t size)
{
    size_t most = page_size - 35;
    size_t least = (page_size - 12) * 32 / 255 - 23;
    if (size <= most) {
        return size;
    }
    size_t remainder = least + (size - least) % (page_size - 4);
    return remainder <= most ? remainder : least;
}

/* Put the cell's record into search->record. false: it is incomplete. */
static bool
read_record(struct search *search, struct span cell, uint64_t *id)
{
    struct cursor cursor = cursor_over(cell);
    uint64_t size = read_varint(&cursor);
    *id = read_varint(&cursor);
    if (size > search->row_size_max) {
        return false;
    }
    buf_reset(&search->record);
    buf_add(&search->record, cursor_bytes(&cursor, local_size(search->page_size, size)));
    uint32_t next = search->record.size < size ? cursor_u32(&cursor) : 0;
    while (!cursor.failed && !search->record.overflowed && search->record.size < size &&
           read_page(search, next, search->overflow)) {
        cursor = cursor_over(span_from(search->overflow, search->page_size));
        next = cursor_u32(&cursor);
        buf_add(&search->record,
            cursor_bytes(&cursor, min_u64(cursor.rest.size, size - search->record.size)));
    }
    return search->record.size == size;
}

/* Types 1 to 6 are signed integers, and 8 and 9 the constants 0 and 1. */
static int64_t
read_integer(struct cursor *values, uint64_t type)
{
    static const uint8_t sizes[FIRST_BLOB_TYPE] = { 0, 1, 2, 3, 4, 6, 8, 8 };
    const struct span bytes = cursor_bytes(values, sizes[type]);
    uint64_t value = bytes.size > 0 && bytes.data[0] >= 0x80 ? UINT64_MAX : type == 9;
    for (size_t i = 0; i < bytes.size; i++) {
        value = value << 8 | bytes.data[i];
    }
    return (int64_t)value;
}

/* false: the record is invalid, or has too many columns. */
static bool
decode_record(struct span record, struct salvaged_row *row)
{
    struct cursor types = cursor_over(record);
    struct cursor values = types;
    types = cursor_over(cursor_bytes(&values, read_varint(&types)));
    (void)read_varint(&types);
    for (size_t i = 0; i < SALVAGED_COLUMNS_MAX && types.rest.size > 0; i++) {
        uint64_t type = read_varint(&types);
        if (type < FIRST_BLOB_TYPE) {
            row->numbers[i] = read_integer(&values, type);
        } else {
            row->blobs[i] = cursor_bytes(&values, (type - FIRST_BLOB_TYPE) / 2);
        }
    }
    return !types.failed && !values.failed && types.rest.size == 0 && values.rest.size == 0;
}

/* false: as for row_salvage(). */
static bool
search_leaf(struct search *search, row_salvage_found *found, void *owner)
{
    const struct span page = span_from(search->leaf, search->page_size);
    struct cursor offsets = cursor_over(span_after(page, LEAF_HEADER_SIZE));
    uint32_t count = page.data[3] * 256u + page.data[4];
    for (uint32_t i = 0; i < count && offsets.rest.size > 0; i++) {
        struct salvaged_row row = { .id = 0 };
        size_t offset = min_u64(cursor_u16(&offsets), page.size);
        bool is_row = read_record(search, span_after(page, offset), &row.id) &&
                      decode_record(buf_span(&search->record), &row);
        if (search->record.overflowed || (is_row && !found(owner, &row))) {
            return false;
        }
    }
    return true;
}

bool
row_salvage(
    int descriptor, size_t page_size, size_t row_size_max, row_salvage_found *found, void *owner)
{
    struct stat status;
    struct mem mem;
    struct search search = { descriptor, page_size, row_size_max, .leaf = malloc(page_size),
        .overflow = malloc(page_size) };
    bool done = search.leaf != NULL && search.overflow != NULL && fstat(descriptor, &status) == 0;
    mem_init(&mem, SIZE_MAX);
    buf_init(&search.record, &mem, row_size_max);
    /* The first page has only the header and the schema. */
    for (uint64_t number = 2; done && number <= (uint64_t)status.st_size / page_size; number++) {
        if (read_page(&search, number, search.leaf) && search.leaf[0] == TABLE_LEAF) {
            done = search_leaf(&search, found, owner);
        }
    }
    buf_destroy(&search.record);
    free(search.leaf);
    free(search.overflow);
    return done;
}
