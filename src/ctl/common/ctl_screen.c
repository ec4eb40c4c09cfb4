/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_screen.c - see ctl_screen.h. */
#include "ctl/common/ctl_screen.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "ctl/common/ctl_terminal.h"

#define WIDTH_DEFAULT  80
#define HEIGHT_DEFAULT 24

static bool is_wide;

void
ctl_screen_set_wide(void)
{
    is_wide = true;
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
    static const enum ctl_sequence sequences[] = {
        [CTL_TONE_GOOD] = CTL_SEQUENCE_GREEN,
        [CTL_TONE_PART] = CTL_SEQUENCE_YELLOW,
        [CTL_TONE_BAD] = CTL_SEQUENCE_RED,
        [CTL_TONE_FAINT] = CTL_SEQUENCE_FAINT,
    };
    return screen->has_colours && tone != CTL_TONE_PLAIN ? ctl_terminal_sequence(sequences[tone])
                                                         : "";
}

const char *
ctl_tone_end(const struct ctl_screen *screen, enum ctl_tone tone)
{
    return screen->has_colours && tone != CTL_TONE_PLAIN ? ctl_terminal_sequence(CTL_SEQUENCE_RESET)
                                                         : "";
}
