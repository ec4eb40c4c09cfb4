/* SPDX-License-Identifier: Apache-2.0 */
/* shell_quote.h - quotes a user's text for a command that we print, so that a shell reads it as one word and runs none of it. */
#ifndef BASE_SHELL_QUOTE_H
#define BASE_SHELL_QUOTE_H

#include <stddef.h>

#define SHELL_WORD_SIZE ((size_t)4096)

struct shell_word {
    char text[SHELL_WORD_SIZE]; /* ends with NUL */
};

/* `text` as one word of a POSIX shell. A text that needs no quotes is unchanged. One that does not fit is cut inside its quotes. */
struct shell_word shell_quote(const char *text);

/* The same for a path. One that begins with a dash gets "./" in front, so that it is not read as an option. */
struct shell_word shell_quote_path(const char *path);

#endif
