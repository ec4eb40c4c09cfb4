/* SPDX-License-Identifier: Apache-2.0 */
/* manual_fish.c - completion for fish: a line for each verb and option, with the command that it belongs to. */

#include "manual/manual.h"

static const char engine[] =
    "# Completion of PROGRAM for fish. Made from its table of commands.\n"
    "\n"
    "# The options that have a value wherever they stand, and the verbs: __FUNCTION_at finds the "
    "command by them.\n"
    "function __FUNCTION_at --argument-names wanted\n"
    "    set -l command\n"
    "    set -l skip 0\n"
    "    for word in (commandline -opc)[2..-1]\n"
    "        if test $skip = 1\n"
    "            set skip 0\n"
    "        else if contains -- $word $__FUNCTION_valued\n"
    "            set skip 1\n"
    "        else if contains -- (string join -- ' ' $command $word) $__FUNCTION_verbs\n"
    "            set -a command $word\n"
    "        end\n"
    "    end\n"
    "    test \"$command\" = \"$wanted\"\n"
    "end\n"
    "\n"
    "# Names that the running program knows, asked as the line says.\n"
    "function __FUNCTION_names\n"
    "    set -l ask\n"
    "    set -l words (commandline -opc)\n"
    "    for i in (seq 2 (count $words))\n"
    "        if contains -- $words[$i] -a --admin -T --token-file; and set -q words[(math $i + "
    "1)]\n"
    "            set -a ask $words[$i] $words[(math $i + 1)]\n"
    "        else if string match -q -- '--admin=*' $words[$i]; or string match -q -- "
    "'--token-file=*' "
    "$words[$i]\n"
    "            set -a ask $words[$i]\n"
    "        end\n"
    "    end\n"
    "    PROGRAM $ask complete $argv 2>/dev/null\n"
    "end\n"
    "\n";

static void
write_quoted(const char *text, FILE *out)
{
    (void)fputc('\'', out);
    manual_write_escaped(text, "'\\", "\\", out);
    (void)fputc('\'', out);
}

/* How a value is completed. */
static void
write_kind(const struct command *program, enum command_value kind, const char *words, FILE *out)
{
    const char *names = manual_names(kind);
    if (names != NULL) {
        manual_write_template(program, " -a '(__FUNCTION_names ", out);
        (void)fprintf(out, "%s)'", names);
    } else if (kind == COMMAND_WORD) {
        (void)fputs(" -a '", out);
        manual_write_words(words, out);
        (void)fputc('\'', out);
    } else if (kind == COMMAND_FOLDER) {
        (void)fputs(" -a '(__fish_complete_directories)'", out);
    }
}

/* "complete -c PROGRAM -n '__at "link drain"'"; `path` NULL: everywhere. */
static void
write_begin(const struct command *program, const char *path, FILE *out)
{
    (void)fprintf(out, "complete -c %s", program->name);
    if (path != NULL) {
        manual_write_template(program, " -n '__FUNCTION_at \"", out);
        (void)fprintf(out, "%s\"'", path);
    }
}

static void
write_options(const struct command *program, const struct command_option *options, const char *path,
    FILE *out)
{
    for (const struct command_option *option = options; option != NULL && option->name != NULL;
         option++) {
        write_begin(program, path, out);
        (void)fprintf(out, " -l %s", option->name);
        if (option->letter != 0) {
            (void)fprintf(out, " -s %c", option->letter);
        }
        if (option->value != NULL) {
            (void)fputs(option->kind == COMMAND_FILE ? " -r -F" : " -x", out);
            write_kind(program, option->kind, option->words, out);
        }
        (void)fputs(" -d ", out);
        write_quoted(option->help, out);
        (void)fputc('\n', out);
    }
}

static void
write_arguments(
    const struct command *program, const struct command *command, const char *path, FILE *out)
{
    for (const struct command_argument *argument = command->arguments; argument->name != NULL;
         argument++) {
        if (argument->kind != COMMAND_TEXT) {
            write_begin(program, path, out);
            (void)fputs(argument->kind == COMMAND_FILE ? " -F" : "", out);
            write_kind(program, argument->kind, argument->words, out);
            (void)fputc('\n', out);
        }
    }
}

static void
write_command(
    const struct command *program, const struct command *command, const char *path, FILE *out)
{
    for (const struct command *verb = command->verbs; verb != NULL && verb->name != NULL; verb++) {
        char name[128];
        if (verb->hidden) {
            continue;
        }
        write_begin(program, path, out);
        (void)fprintf(out, " -a %s -d ", verb->name);
        write_quoted(verb->summary, out);
        (void)fputc('\n', out);
        (void)snprintf(name, sizeof(name), "%s%s%s", path, path[0] == '\0' ? "" : " ", verb->name);
        write_options(program, verb->options, name, out);
        write_arguments(program, verb, name, out);
        write_command(program, verb, name, out);
    }
}

/* 'link' 'link drain' ... */
static void
write_paths(const struct command *verbs, const char *before, FILE *out)
{
    for (const struct command *verb = verbs; verb != NULL && verb->name != NULL; verb++) {
        char name[128];
        if (verb->hidden) {
            continue;
        }
        (void)snprintf(name, sizeof(name), "%s%s", before, verb->name);
        (void)fprintf(out, " '%s'", name);
        (void)snprintf(name, sizeof(name), "%s%s ", before, verb->name);
        write_paths(verb->verbs, name, out);
    }
}

void
manual_write_fish(const struct manual *manual, FILE *out)
{
    const struct command *program = manual->program;
    manual_write_template(program, engine, out);
    manual_write_template(program, "set -g __FUNCTION_verbs", out);
    write_paths(program->verbs, "", out);
    manual_write_template(program, "\nset -g __FUNCTION_valued", out);
    for (const struct command_option *option = program->options; option->name != NULL; option++) {
        if (option->value != NULL && option->letter != 0) {
            (void)fprintf(out, " -%c --%s", option->letter, option->name);
        }
    }
    (void)fprintf(out, "\n\ncomplete -c %s -f\n", program->name);
    write_options(program, program->options, NULL, out);
    write_command(program, program, "", out);
}
