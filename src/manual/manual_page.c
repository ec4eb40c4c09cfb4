/* SPDX-License-Identifier: Apache-2.0 */
/* manual_page.c - a page in roff: what --help says of the program and of each of its verbs, on one page. */
#include <ctype.h>
#include <string.h>

#include "base/build_info.h"
#include "manual/manual.h"

/* A line of text; a dot or quote at its beginning would be a request. */
static void
write_line(const char *text, size_t size, FILE *out)
{
    if (size > 0 && (text[0] == '.' || text[0] == '\'')) {
        (void)fputs("\\&", out);
    }
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\\') {
            (void)fputs("\\e", out);
        } else if (text[i] == '-') {
            (void)fputs("\\-", out);
        } else if (text[i] == '\'') {
            (void)fputs("\\(aq", out); /* a shell does not take a typographic quote */
        } else {
            (void)fputc(text[i], out);
        }
    }
    (void)fputc('\n', out);
}

static void
write_words(const char *text, FILE *out)
{
    write_line(text, strlen(text), out);
}

/* Paragraphs, and lists of terms (config/command.h). */
static void
write_text(const char *text, FILE *out)
{
    while (text[0] != '\0') {
        size_t size = strcspn(text, "\n");
        size_t term = strcspn(text, "\t\n");
        if (term == size) {
            (void)fputs(".PP\n", out);
            write_line(text, size, out);
        } else {
            (void)fputs(".TP\n", out);
            write_line(text, term, out);
            write_line(&text[term + 1], size - term - 1, out);
        }
        text += size + (text[size] == '\n' ? 1 : 0);
    }
}

static void
write_options(const struct command_option *options, FILE *out)
{
    for (const struct command_option *option = options; option != NULL && option->name != NULL;
         option++) {
        (void)fputs(".TP\n\\fB", out);
        if (option->letter != 0) {
            (void)fprintf(out, "\\-%c\\fR, \\fB", option->letter);
        }
        (void)fputs("\\-\\-", out);
        manual_write_escaped(option->name, "-", "\\", out);
        (void)fprintf(out, "\\fR%s%s%s\n", option->value == NULL ? "" : " \\fI",
            option->value == NULL ? "" : option->value, option->value == NULL ? "" : "\\fR");
        write_words(option->help, out);
    }
}

static void
write_examples(const char *text, FILE *out)
{
    (void)fputs(".PP\nExamples:\n.PP\n.RS\n.nf\n", out);
    while (text[0] != '\0') {
        size_t size = strcspn(text, "\n");
        write_line(text, size, out);
        text += size + (text[size] == '\n' ? 1 : 0);
    }
    (void)fputs(".fi\n.RE\n", out);
}

/* `path` is the name of the outer verb with a blank behind it, or empty. */
static void
write_verbs(const struct command *verbs, const char *path, FILE *out)
{
    for (const struct command *verb = verbs; verb->name != NULL; verb++) {
        char name[128];
        if (verb->hidden) {
            continue;
        }
        if (verb->verbs != NULL) {
            (void)snprintf(name, sizeof(name), "%s%s ", path, verb->name);
            write_verbs(verb->verbs, name, out);
            continue;
        }
        (void)snprintf(name, sizeof(name), "%s%s %s", path, verb->name, verb->usage);
        (void)fputs(".SS ", out);
        write_words(name, out);
        write_text(verb->text, out);
        write_options(verb->options, out);
        if (verb->examples != NULL) {
            write_examples(verb->examples, out);
        }
    }
}

static void
write_head(const struct manual *manual, FILE *out)
{
    const struct command *program = manual->program;
    (void)fputs(".TH ", out);
    for (const char *at = program->name; *at != '\0'; at++) {
        (void)(*at == '-' ? fputs("\\-", out) : fputc(toupper((unsigned char)*at), out));
    }
    (void)fprintf(
        out, " %d \"\" \"mpreg\\-bridge %s\"\n.SH NAME\n", manual->section, BUILD_INFO_VERSION);
    manual_write_escaped(program->name, "-", "\\", out);
    (void)fputs(" \\- ", out);
    write_words(program->summary, out);
    (void)fputs(".SH SYNOPSIS\n.B ", out);
    write_words(program->name, out);
    write_words(program->usage, out);
}

static void
write_see_also(const struct manual *manual, FILE *out)
{
    static const struct {
        const char *name;
        int section;
    } pages[] = { { "mpregctl", 1 }, { "mpreg-bridge", 8 }, { "mpreg-node", 8 } };
    const char *before = ".SH SEE ALSO\n";
    for (size_t i = 0; i < sizeof(pages) / sizeof(pages[0]); i++) {
        if (strcmp(pages[i].name, manual->program->name) != 0) {
            (void)fprintf(out, "%s\\fB", before);
            manual_write_escaped(pages[i].name, "-", "\\", out);
            (void)fprintf(out, "\\fR(%d)", pages[i].section);
            before = ",\n";
        }
    }
    (void)fputs("\n.PP\nThe manual, which messages refer to as docs/, is in\n.IR ", out);
    manual_write_escaped(manual->documents, "-", "\\", out);
    (void)fputs(" .\n", out);
}

void
manual_write_page(const struct manual *manual, FILE *out)
{
    const struct command *program = manual->program;
    write_head(manual, out);
    (void)fputs(".SH DESCRIPTION\n", out);
    write_text(program->text, out);
    (void)fputs(".SH OPTIONS\n", out);
    write_options(program->options, out);
    if (program->verbs != NULL) {
        (void)fputs(".PP\nOptions may come before or after the verb.\n.SH VERBS\n", out);
        write_verbs(program->verbs, "", out);
    }
    if (program->files != NULL) {
        (void)fputs(".SH FILES\n", out);
        write_text(program->files, out);
    }
    write_see_also(manual, out);
}
