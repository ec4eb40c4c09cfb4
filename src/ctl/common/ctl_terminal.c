/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_terminal.c - see ctl_terminal.h. */
#include "ctl/common/ctl_terminal.h"

#include <stdio.h>
#include <unistd.h>

#include "base/printable.h"
#include "base/utf8.h"

/* A sequence travels to the filter as a byte that UTF-8 does not have, so that no text in JSON can pose as one. */
static const struct {
    const char *mark;
    const char *text;
} sequences[] = {
    [CTL_SEQUENCE_RESET] = { "\xf5", "\x1b[0m" },
    [CTL_SEQUENCE_GREEN] = { "\xf6", "\x1b[32m" },
    [CTL_SEQUENCE_YELLOW] = { "\xf7", "\x1b[33m" },
    [CTL_SEQUENCE_RED] = { "\xf8", "\x1b[31m" },
    [CTL_SEQUENCE_FAINT] = { "\xf9", "\x1b[2m" },
    [CTL_SEQUENCE_CLEAR] = { "\xfa", "\x1b[H\x1b[J" },
};

struct filter {
    FILE *terminal;
    uint8_t pending[UTF8_SEQUENCE_MAX]; /* a character may arrive in two writes */
    size_t pending_size;
};

static bool is_guarded;

/* Handed out and not yet seen by the filter. Other such bytes, as of a Latin-1 file name, are escaped. */
static size_t expected[COUNT_OF(sequences)];

const char *
ctl_terminal_sequence(enum ctl_sequence sequence)
{
    expected[sequence]++;
    return is_guarded ? sequences[sequence].mark : sequences[sequence].text;
}

static void
put_byte(struct filter *filter, uint8_t byte)
{
    if (!utf8_is_continuation(byte) || filter->pending_size == UTF8_SEQUENCE_MAX) {
        for (size_t i = 0; i < filter->pending_size; i++) {
            (void)fprintf(filter->terminal, "\\x%02x", filter->pending[i]);
        }
        filter->pending_size = 0;
    }
    for (size_t i = 0; i < COUNT_OF(sequences); i++) {
        if (byte == (uint8_t)sequences[i].mark[0] && expected[i] > 0) {
            expected[i]--;
            (void)fputs(sequences[i].text, filter->terminal);
            return;
        }
    }
    filter->pending[filter->pending_size++] = byte;
    const struct span character = span_from(filter->pending, filter->pending_size);
    if (utf8_sequence_size(character, 0) == 0) {
        return;
    }
    if (byte == '\n' || byte == '\t' || printable_size(character) > 0) {
        (void)fwrite(character.data, 1, character.size, filter->terminal);
    } else {
        (void)fprintf(filter->terminal, "\\u%04x", (unsigned)utf8_decode(character));
    }
    filter->pending_size = 0;
}

static ssize_t
write_filtered(void *cookie, const char *bytes, size_t size)
{
    struct filter *filter = cookie;
    for (size_t i = 0; i < size; i++) {
        put_byte(filter, (uint8_t)bytes[i]);
    }
    return fflush(filter->terminal) == 0 ? (ssize_t)size : 0;
}

static FILE *
guard(FILE *stream, struct filter *filter, int buffering)
{
    if (isatty(fileno(stream)) == 0) {
        return stream;
    }
    FILE *guarded = fopencookie(filter, "w", (cookie_io_functions_t){ .write = write_filtered });
    CHECK(guarded != NULL);
    filter->terminal = stream;
    (void)setvbuf(stream, NULL, _IOFBF, 0);
    (void)setvbuf(guarded, NULL, buffering, 0);
    return guarded;
}

void
ctl_terminal_guard(void)
{
    static struct filter filters[2];
    stdout = guard(stdout, &filters[0], _IOLBF);
    stderr = guard(stderr, &filters[1], _IONBF);
    is_guarded = true;
}
