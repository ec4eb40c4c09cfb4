/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_screen.c - see ctl_screen.h. */
#include "ctl/common/ctl_screen.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/printable.h"
#include "base/utf8.h"

/* ---- The filter below stdout and stderr ---- */

/* The only control sequences that mpregctl sends: one for each tone, and this one. */
#define SEQUENCE_CLEAR (CTL_TONE_FAINT + 1)

/* A sequence travels to the filter as a byte that UTF-8 does not have, so that no text in JSON can pose as one. */
static const struct {
    const char *mark;
    const char *text;
} sequences[] = {
    [CTL_TONE_PLAIN] = { "\xf5", "\x1b[0m" },
    [CTL_TONE_GOOD] = { "\xf6", "\x1b[32m" },
    [CTL_TONE_PART] = { "\xf7", "\x1b[33m" },
    [CTL_TONE_BAD] = { "\xf8", "\x1b[31m" },
    [CTL_TONE_FAINT] = { "\xf9", "\x1b[2m" },
    [SEQUENCE_CLEAR] = { "\xfa", "\x1b[H\x1b[J" },
};

struct filter {
    FILE *terminal;
    uint8_t pending[UTF8_SEQUENCE_MAX]; /* a character may arrive in two writes */
    size_t pending_size;
};

static bool is_guarded;

/* Handed out and not yet seen by the filter. Other such bytes, as of a Latin-1 file name, are escaped. */
static size_t expected[COUNT_OF(sequences)];

/* What to print on a terminal for it. */
static const char *
use_sequence(size_t sequence)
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
ctl_screen_guard(void)
{
    static struct filter filters[2];
    stdout = guard(stdout, &filters[0], _IOLBF);
    stderr = guard(stderr, &filters[1], _IONBF);
    is_guarded = true;
}

/* ---- Size and colours ---- */

#define WIDTH_DEFAULT  80
#define HEIGHT_DEFAULT 24

static bool is_wide;

void
ctl_screen_set_wide(void)
{
    is_wide = true;
}

bool
ctl_screen_is_wide(void)
{
    return is_wide;
}

static bool
wants_colours(void)
{
    const char *refused = getenv("NO_COLOR"); /* no-color.org: any text but an empty one */
    const char *kind = getenv("TERM");
    return (refused == NULL || refused[0] == '\0') && kind != NULL && strcmp(kind, "dumb") != 0;
}

struct ctl_screen
ctl_screen_of(FILE *out)
{
    /* A filtered stream has no descriptor. */
    int fd = out == stdout ? STDOUT_FILENO : fileno(out);
    struct winsize size = { .ws_col = 0 };
    if (fd < 0 || isatty(fd) == 0) {
        return (struct ctl_screen){ .width = SIZE_MAX, .height = SIZE_MAX };
    }
    (void)ioctl(fd, TIOCGWINSZ, &size);
    return (struct ctl_screen){
        .is_terminal = true,
        .has_colours = wants_colours(),
        .width = is_wide           ? SIZE_MAX
                 : size.ws_col > 0 ? size.ws_col
                                   : WIDTH_DEFAULT,
        .height = size.ws_row > 0 ? size.ws_row : HEIGHT_DEFAULT,
    };
}

enum ctl_tone
ctl_tone_of_state(struct span text)
{
    static const struct {
        const char *state;
        enum ctl_tone tone;
    } states[] = {
        { "up", CTL_TONE_GOOD },
        { "yes", CTL_TONE_GOOD },
        { "greeting", CTL_TONE_PART },
        { "syncing", CTL_TONE_PART },
        { "suspended", CTL_TONE_PART },
        { "draining", CTL_TONE_PART },
        { "slow", CTL_TONE_PART },
        { "failing", CTL_TONE_BAD },
        { "down", CTL_TONE_BAD },
        { "held", CTL_TONE_BAD },
        { "no", CTL_TONE_BAD },
        { "never reached", CTL_TONE_BAD },
        { "disabled", CTL_TONE_FAINT },
        { "drained", CTL_TONE_FAINT },
    };
    struct span word = span_part(text, 0, span_find(text, ','));
    word = span_part(word, 0, span_find(word, ':'));
    for (size_t i = 0; i < COUNT_OF(states); i++) {
        if (span_is(word, states[i].state)) {
            /* "up, doubted" */
            bool has_more = states[i].tone == CTL_TONE_GOOD && word.size < text.size;
            return has_more ? CTL_TONE_PART : states[i].tone;
        }
    }
    return CTL_TONE_PLAIN;
}

const char *
ctl_tone_begin(const struct ctl_screen *screen, enum ctl_tone tone)
{
    return screen->has_colours && tone != CTL_TONE_PLAIN ? use_sequence(tone) : "";
}

const char *
ctl_tone_end(const struct ctl_screen *screen, enum ctl_tone tone)
{
    return screen->has_colours && tone != CTL_TONE_PLAIN ? use_sequence(CTL_TONE_PLAIN) : "";
}

const char *
ctl_screen_clear(void)
{
    return use_sequence(SEQUENCE_CLEAR);
}
