/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_zip.c - each file follows its header. A directory at the end repeats the headers with their offsets. */
#include "ctl/report/ctl_zip.h"

#include "ctl/common/ctl.h"

#define ARCHIVE_SIZE_MAX ((size_t)1024 * 1024 * 1024)

#define FILE_SIGNATURE      0x04034b50u
#define DIRECTORY_SIGNATURE 0x02014b50u
#define END_SIGNATURE       0x06054b50u
#define FORMAT_VERSION      10u
#define CRC32_POLYNOMIAL    0xedb88320u

/* ZIP has its numbers in little-endian order. */
static void
add_number(struct buf *out, uint64_t value, size_t size)
{
    for (size_t i = 0; i < size; i++, value >>= 8) {
        buf_add_u8(out, (uint8_t)value);
    }
}

static uint32_t
crc32_of(struct span bytes)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < bytes.size; i++) {
        crc ^= bytes.data[i];
        for (int bit = 0; bit < 8; bit++) {
            crc = crc >> 1 ^ (crc & 1) * CRC32_POLYNOMIAL;
        }
    }
    return ~crc;
}

/* The fields that a file's header and its entry in the directory share. */
static void
add_header(struct buf *out, uint32_t dos_time, uint32_t crc, size_t size, const char *name)
{
    add_number(out, FORMAT_VERSION, 2);
    add_number(out, 0, 4); /* no flags, no compression */
    add_number(out, dos_time, 4);
    add_number(out, crc, 4);
    add_number(out, size, 4); /* as stored */
    add_number(out, size, 4);
    add_number(out, strlen(name), 2);
    add_number(out, 0, 2); /* no extra fields */
}

void
ctl_zip_init(struct ctl_zip *zip, const struct tm *made)
{
    int years_since_1980 = made->tm_year > 80 ? made->tm_year - 80 : 0;
    int date = years_since_1980 << 9 | (made->tm_mon + 1) << 5 | made->tm_mday;
    int time_of_day = made->tm_hour << 11 | made->tm_min << 5 | made->tm_sec / 2;
    *zip = (struct ctl_zip){ .bytes = ctl_buf(ARCHIVE_SIZE_MAX),
        .directory = ctl_buf(ARCHIVE_SIZE_MAX),
        .dos_time = (uint32_t)date << 16 | (uint32_t)time_of_day };
}

void
ctl_zip_destroy(struct ctl_zip *zip)
{
    buf_destroy(&zip->bytes);
    buf_destroy(&zip->directory);
}

void
ctl_zip_add(struct ctl_zip *zip, const char *name, struct span content)
{
    uint32_t crc = crc32_of(content);
    add_number(&zip->directory, DIRECTORY_SIGNATURE, 4);
    add_number(&zip->directory, FORMAT_VERSION, 2);
    add_header(&zip->directory, zip->dos_time, crc, content.size, name);
    add_number(&zip->directory, 0, 10); /* no comment, disk number or attributes */
    add_number(&zip->directory, zip->bytes.size, 4);
    buf_add_text(&zip->directory, name);

    add_number(&zip->bytes, FILE_SIGNATURE, 4);
    add_header(&zip->bytes, zip->dos_time, crc, content.size, name);
    buf_add_text(&zip->bytes, name);
    buf_add(&zip->bytes, content);
    zip->file_count++;
}

bool
ctl_zip_finish(struct ctl_zip *zip)
{
    size_t directory_at = zip->bytes.size;
    buf_add(&zip->bytes, buf_span(&zip->directory));
    add_number(&zip->bytes, END_SIGNATURE, 4);
    add_number(&zip->bytes, 0, 4);               /* disk numbers */
    add_number(&zip->bytes, zip->file_count, 2); /* on this disk */
    add_number(&zip->bytes, zip->file_count, 2);
    add_number(&zip->bytes, zip->directory.size, 4);
    add_number(&zip->bytes, directory_at, 4);
    add_number(&zip->bytes, 0, 2); /* no comment */
    return !zip->bytes.overflowed && !zip->directory.overflowed;
}
