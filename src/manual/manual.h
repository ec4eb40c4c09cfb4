/* SPDX-License-Identifier: Apache-2.0 */
/*
 * manual.h - what is written from a program's table of commands (config/command.h): its manual page, and the files by
 * which shells complete its command line.
 */
#ifndef MANUAL_MANUAL_H
#define MANUAL_MANUAL_H

#include "config/command.h"

struct manual {
    const struct command *program;
    const struct command_option *common; /* options of every verb; NULL: there are no verbs */
    int section;                         /* of its page */
    const char *documents;               /* the folder where the documentation is installed */
};

/* A page in roff, with the macros of man(7). */
void manual_write_page(const struct manual *manual, FILE *out);

void manual_write_bash(const struct manual *manual, FILE *out);
void manual_write_zsh(const struct manual *manual, FILE *out);
void manual_write_fish(const struct manual *manual, FILE *out);

/*
 * A text in which PROGRAM stands for the name of the program, and FUNCTION for the same as a part of the name of a
 * function.
 */
void manual_write_template(const struct command *program, const char *text, FILE *out);

/* `text`, with `escape` before each character that is one of `special`. */
void manual_write_escaped(const char *text, const char *special, const char *escape, FILE *out);

/* What `PROGRAM complete` calls names of this kind; NULL: it is no kind that the running program knows. */
const char *manual_names(enum command_value kind);

/* "a|b|c" as "a b c". */
void manual_write_words(const char *words, FILE *out);

#endif
