/* SPDX-License-Identifier: Apache-2.0 */
/*
 * command.c - a row of the table becomes getopt's, and a paragraph of help.
 */
#include "config/command.h"

#include <string.h>

#define LINE_WIDTH     80
#define GAP            3
#define TERM_WIDTH_MAX 30 /* what a longer one means begins in the next line */

/* getopt needs a distinct code for each option that has no letter. */
#define FIRST_LONG_CODE 256

/* ---- The command line ---- */

bool
command_has_option(const struct command *command, const char *name)
{
    const struct command_option *option = command->options;
    while (option != NULL && option->name != NULL && strcmp(option->name, name) != 0) {
        option++;
    }
    return option != NULL && option->name != NULL;
}

struct reading {
    struct command_line *line;
    size_t count;
    size_t short_count;
};

static void
add(struct reading *reading, const struct command_option *option)
{
    int takes = option->value == NULL ? no_argument : required_argument;
    CHECK(reading->count < COMMAND_OPTIONS_MAX);
    int code = option->letter != 0 ? option->letter : FIRST_LONG_CODE + (int)reading->count;
    reading->line->longs[reading->count] =
        (struct option){ .name = option->name, .has_arg = takes, .val = code };
    reading->count++;
    if (option->letter != 0) {
        reading->line->shorts[reading->short_count++] = option->letter;
        if (takes == required_argument) {
            reading->line->shorts[reading->short_count++] = ':';
        }
    }
}

struct options
command_read(const struct command *command, const struct command_option *common,
    struct command_line *line, int argc, char **argv)
{
    struct reading reading = { .line = line };
    *line = (struct command_line){ .shorts = "" };
    for (const struct command_option *option = command->options;
         option != NULL && option->name != NULL; option++) {
        add(&reading, option);
    }
    for (const struct command_option *option = common; option != NULL && option->name != NULL;
         option++) {
        if (!command_has_option(command, option->name)) {
            add(&reading, option);
        }
    }
    return (struct options){
        .program = command->name,
        .shorts = line->shorts,
        .longs = line->longs,
        .argc = argc,
        .argv = argv,
    };
}

/* ---- Help ---- */

/* Words of `text` up to `size`, from column `at` on, further lines indented by `indent`; and the end of the line. */
static void
print_wrapped(const char *text, size_t size, size_t at, size_t indent, FILE *out)
{
    size_t column = at;
    while (size > 0) {
        size_t word = 0;
        while (word < size && text[word] != ' ') {
            word++;
        }
        if (column > indent && column + 1 + word > LINE_WIDTH) {
            (void)fprintf(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (column > indent) {
            (void)fputc(' ', out);
            column++;
        }
        (void)fprintf(out, "%.*s", (int)word, text);
        column += word;
        word += word < size ? 1 : 0;
        text += word;
        size -= word;
    }
    (void)fputc('\n', out);
}

/* A term, and what it means behind it, in columns. */
static void
print_row(const char *term, size_t width, const char *meaning, size_t size, FILE *out)
{
    size_t indent = 2 + width + GAP;
    if (strlen(term) > width) {
        (void)fprintf(out, "  %s\n%*s", term, (int)indent, "");
    } else {
        (void)fprintf(out, "  %-*s", (int)(width + GAP), term);
    }
    print_wrapped(meaning, size, indent, indent, out);
}

/* The width of a column that has this term, too. */
static size_t
widened(size_t width, size_t term)
{
    return term > width && term <= TERM_WIDTH_MAX ? term : width;
}

/* How wide the terms are in the list that begins at `text`. */
static size_t
list_width(const char *text)
{
    size_t width = 0;
    while (text[0] != '\0') {
        size_t size = strcspn(text, "\n");
        size_t term = strcspn(text, "\t\n");
        if (term == size) {
            return width;
        }
        width = widened(width, term);
        text += size + (text[size] == '\n' ? 1 : 0);
    }
    return width;
}

static void
print_text(const char *text, FILE *out)
{
    size_t width = 0; /* of the list that we are in; 0: in none */
    while (text[0] != '\0') {
        size_t size = strcspn(text, "\n");
        size_t term = strcspn(text, "\t\n");
        if (term == size) {
            (void)fputc('\n', out);
            print_wrapped(text, size, 0, 0, out);
            width = 0;
        } else {
            char name[LINE_WIDTH];
            (void)snprintf(name, sizeof(name), "%.*s", (int)term, text);
            if (width == 0) {
                width = list_width(text);
                (void)fputc('\n', out);
            }
            print_row(name, width, &text[term + 1], size - term - 1, out);
        }
        text += size + (text[size] == '\n' ? 1 : 0);
    }
}

struct term {
    char text[LINE_WIDTH];
};

/* "-l, --link LINK" */
static struct term
option_term(const struct command_option *option)
{
    struct term term;
    char letter[5] = "    ";
    if (option->letter != 0) {
        (void)snprintf(letter, sizeof(letter), "-%c, ", option->letter);
    }
    (void)snprintf(term.text, sizeof(term.text), "%s--%s%s%s", letter, option->name,
        option->value == NULL ? "" : " ", option->value == NULL ? "" : option->value);
    return term;
}

static void
print_options(const struct command_option *options, FILE *out)
{
    size_t width = 0;
    for (const struct command_option *option = options; option->name != NULL; option++) {
        width = widened(width, strlen(option_term(option).text));
    }
    (void)fputs("\nOptions:\n", out);
    for (const struct command_option *option = options; option->name != NULL; option++) {
        print_row(option_term(option).text, width, option->help, strlen(option->help), out);
    }
}

/* "status", or "peer ..." for a verb that has verbs. */
static struct term
verb_term(const struct command *verb)
{
    struct term term;
    (void)snprintf(
        term.text, sizeof(term.text), "%s%s", verb->name, verb->verbs == NULL ? "" : " ...");
    return term;
}

static void
print_verbs(const struct command *verbs, const char *program, FILE *out)
{
    size_t width = 0;
    for (const struct command *verb = verbs; verb->name != NULL; verb++) {
        width = verb->hidden ? width : widened(width, strlen(verb_term(verb).text));
    }
    for (const struct command *verb = verbs; verb->name != NULL; verb++) {
        if (verb == verbs || verb->heading != NULL) {
            (void)fprintf(out, "\n%s:\n", verb->heading == NULL ? "Verbs" : verb->heading);
        }
        if (!verb->hidden) {
            print_row(verb_term(verb).text, width, verb->summary, strlen(verb->summary), out);
        }
    }
    (void)fprintf(out, "\n%s VERB --help shows the examples and options of a verb.\n", program);
}

static void
print_examples(const char *text, FILE *out)
{
    (void)fputs("\nExamples:\n", out);
    while (text[0] != '\0') {
        size_t size = strcspn(text, "\n");
        (void)fprintf(out, "  %.*s\n", (int)size, text);
        text += size + (text[size] == '\n' ? 1 : 0);
    }
}

void
command_print_help(const struct command *command, const char *program, FILE *out)
{
    (void)fprintf(
        out, "Usage: %s%s%s\n", program, command->usage[0] == '\0' ? "" : " ", command->usage);
    print_text(command->text, out);
    if (command->verbs != NULL) {
        print_verbs(command->verbs, program, out);
    }
    if (command->examples != NULL) {
        print_examples(command->examples, out);
    }
    if (command->options != NULL) {
        print_options(command->options, out);
    }
}
