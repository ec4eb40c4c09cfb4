/* SPDX-License-Identifier: Apache-2.0 */
/*
 * command.h - what a program understands, as a table: its verbs, their options and arguments, and what they mean.
 *
 * The command line is read by it (command_line), and --help, manual pages and completion are made from it, so that
 * none of them can differ.
 *
 * A `text` has one paragraph a line. A line with a tab is a term and what it means; such lines stand together as a list.
 */
#ifndef CONFIG_COMMAND_H
#define CONFIG_COMMAND_H

#include <stdio.h>

#include "config/options.h"

/* What a value is, for whoever completes it. */
enum command_value {
    COMMAND_TEXT = 0, /* nobody can know it */
    COMMAND_WORD,     /* one of `words` */
    COMMAND_FILE,
    COMMAND_FOLDER,
    COMMAND_LINK, /* names that the running program knows */
    COMMAND_FUNCTION,
    COMMAND_RULE,
};

struct command_option {
    char letter;       /* of the short form; 0: none */
    const char *name;  /* "link", by which the code asks for it; NULL ends a list */
    const char *value; /* "LINK"; NULL: it takes none */
    enum command_value kind;
    const char *words; /* "export|import" */
    const char *help;
};

struct command_argument {
    const char *
        name; /* "FILE"; NULL ends a list. It is offered for each further argument, too, when it is the last */
    enum command_value kind;
    const char *words;
};

#define COMMAND_ARGUMENTS_MAX 3
#define COMMAND_OPTIONS_MAX   32

struct ctl;

struct command {
    const char *name;  /* NULL ends a list */
    const char *usage; /* what follows the name: "[OPTION]... FILE..." */
    const char *summary;
    const char *text;
    const char *examples; /* lines for a shell, each of at most 78 columns; or NULL */
    const char *heading;  /* in --help, above this verb and those that follow it; or NULL */
    const char *files;    /* of a program: a text about the files that it uses; or NULL */
    const struct command_option *options; /* NULL: only those of all verbs */
    struct command_argument arguments[COMMAND_ARGUMENTS_MAX + 1];
    const struct command *verbs; /* NULL: none */
    int (*run)(struct ctl *ctl); /* of a verb of mpregctl; NULL: it only has verbs */
    bool hidden;                 /* for programs: it works, and nobody is told */
};

/* For getopt. */
struct command_line {
    struct option longs[COMMAND_OPTIONS_MAX + 1];
    char shorts[2 * COMMAND_OPTIONS_MAX + 1];
};

/*
 * A reader of `argv` for the options of a command and those of `common` that it does not have itself; either may be
 * NULL. `line` is its memory.
 */
struct options command_read(const struct command *command, const struct command_option *common,
    struct command_line *line, int argc, char **argv);

/* "Usage: PROGRAM ...", the text, the verbs, the examples and the options; PROGRAM includes the verb. */
void command_print_help(const struct command *command, const char *program, FILE *out);

/* Whether a command has an option of that name itself. */
bool command_has_option(const struct command *command, const char *name);

#endif
