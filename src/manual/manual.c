/* SPDX-License-Identifier: Apache-2.0 */
/* manual.c - what the writers share. */
#include "manual/manual.h"

#include <string.h>

void
manual_write_template(const struct command *program, const char *text, FILE *out)
{
    while (text[0] != '\0') {
        if (strncmp(text, "PROGRAM", 7) == 0) {
            (void)fputs(program->name, out);
            text += 7;
        } else if (strncmp(text, "FUNCTION", 8) == 0) {
            for (const char *at = program->name; *at != '\0'; at++) {
                (void)fputc(*at == '-' ? '_' : *at, out);
            }
            text += 8;
        } else {
            (void)fputc(*text, out);
            text++;
        }
    }
}

void
manual_write_escaped(const char *text, const char *special, const char *escape, FILE *out)
{
    for (const char *at = text; *at != '\0'; at++) {
        (void)fprintf(out, "%s%c", strchr(special, *at) != NULL ? escape : "", *at);
    }
}

const char *
manual_names(enum command_value kind)
{
    switch (kind) {
    case COMMAND_LINK:
        return "links";
    case COMMAND_FUNCTION:
        return "functions";
    case COMMAND_RULE:
        return "rules";
    case COMMAND_TEXT:
    case COMMAND_WORD:
    case COMMAND_FILE:
    case COMMAND_FOLDER:
        return NULL;
    }
    return NULL;
}

void
manual_write_words(const char *words, FILE *out)
{
    for (const char *at = words; *at != '\0'; at++) {
        (void)fputc(*at == '|' ? ' ' : *at, out);
    }
}
