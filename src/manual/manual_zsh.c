/* SPDX-License-Identifier: Apache-2.0 */
/* manual_zsh.c - completion for zsh: one function for each command, which gives _arguments what the table says. */
#include "manual/manual.h"

static const char head[] =
    "#compdef PROGRAM\n"
    "# Completion of PROGRAM for zsh. Made from its table of commands.\n"
    "\n"
    "# Where to ask: an array of the caller. Each command on the line has options of its own.\n"
    "_FUNCTION_remember()\n"
    "{\n"
    "    local option\n"
    "    for option in -a --admin -T --token-file; do\n"
    "        [[ -z ${opt_args[$option]} ]] || ask+=($option ${opt_args[$option]//\\\\:/:})\n"
    "    done\n"
    "}\n"
    "\n"
    "# Names that the running program knows: the last argument says which. Those before it are for "
    "compadd.\n"
    "_FUNCTION_names()\n"
    "{\n"
    "    local -a names\n"
    "    _FUNCTION_remember\n"
    "    names=(${(f)\"$(PROGRAM $ask complete $argv[-1] 2>/dev/null)\"})\n"
    "    compadd \"${@[1,-2]}\" -a names\n"
    "}\n";

/* Inside of single quotes. */
static void
write_quoted(const char *text, const char *special, FILE *out)
{
    for (const char *at = text; *at != '\0'; at++) {
        char one[2] = { *at, '\0' };
        if (*at == '\'') {
            (void)fputs("'\\''", out);
        } else {
            manual_write_escaped(one, special, "\\", out);
        }
    }
}

/* ":LINK:_names links" */
static void
write_value(const struct command *program, const char *name, enum command_value kind,
    const char *words, FILE *out)
{
    const char *names = manual_names(kind);
    (void)fprintf(out, ":%s:", name);
    if (names != NULL) {
        manual_write_template(program, "_FUNCTION_names ", out);
        (void)fputs(names, out);
    } else if (kind == COMMAND_WORD) {
        (void)fputc('(', out);
        manual_write_words(words, out);
        (void)fputc(')', out);
    } else if (kind != COMMAND_TEXT) {
        (void)fputs(kind == COMMAND_FILE ? "_files" : "_files -/", out);
    } else {
        (void)fputc(' ', out);
    }
}

/* '*'{-l+,--link=}'[help]:LINK:_names links' */
static void
write_options(const struct command *program, const struct command_option *options,
    const struct command *own, FILE *out)
{
    for (const struct command_option *option = options; option != NULL && option->name != NULL;
         option++) {
        const char *value = option->value;
        if (own != NULL && command_has_option(own, option->name)) {
            continue;
        }
        (void)fputs(" \\\n        '*'", out);
        if (option->letter != 0) {
            (void)fprintf(out, "{-%c%s,--%s%s}", option->letter, value == NULL ? "" : "+",
                option->name, value == NULL ? "" : "=");
        } else {
            (void)fprintf(out, "--%s%s", option->name, value == NULL ? "" : "=");
        }
        (void)fputs("'[", out);
        write_quoted(option->help, "[]:\\", out);
        (void)fputc(']', out);
        if (value != NULL) {
            write_value(program, value, option->kind, option->words, out);
        }
        (void)fputc('\'', out);
    }
}

static void
write_arguments(const struct command *program, const struct command *command, FILE *out)
{
    const struct command_argument *argument = command->arguments;
    for (int number = 1; argument->name != NULL; number++, argument++) {
        bool is_last = argument[1].name == NULL;
        if (is_last) {
            (void)fputs(" \\\n        '*", out);
        } else {
            (void)fprintf(out, " \\\n        '%d", number);
        }
        write_value(program, argument->name, argument->kind, argument->words, out);
        (void)fputc('\'', out);
    }
}

static void
write_verbs(
    const struct command *program, const struct command *verbs, const char *function, FILE *out)
{
    (void)fputs("    case $state in\n    verb)\n        verbs=(", out);
    for (const struct command *verb = verbs; verb->name != NULL; verb++) {
        if (!verb->hidden) {
            (void)fprintf(out, "\n            '%s:", verb->name);
            write_quoted(verb->summary, ":\\", out);
            (void)fputc('\'', out);
        }
    }
    manual_write_template(program,
        ")\n        _describe -t verbs verb verbs ;;\n    rest)\n        _FUNCTION_remember\n",
        out);
    (void)fprintf(out, "        (( ! $+functions[%s_$words[1]] )) || %s_$words[1] ;;\n    esac\n",
        function, function);
}

/* `function`: _mpregctl_link. Those of its verbs come before it, so that the last one is the program's. */
static void
write_command(
    const struct manual *manual, const struct command *command, const char *function, FILE *out)
{
    bool is_program = command == manual->program;
    for (const struct command *verb = command->verbs; verb != NULL && verb->name != NULL; verb++) {
        char name[128];
        if (!verb->hidden) {
            (void)snprintf(name, sizeof(name), "%s_%s", function, verb->name);
            write_command(manual, verb, name, out);
        }
    }
    (void)fprintf(out, "\n%s()\n{\n", function);
    if (command->verbs != NULL) {
        (void)fputs("    local context state state_descr line\n    local -a verbs\n", out);
    }
    if (is_program) {
        (void)fputs("    local -A opt_args\n    local -a ask\n", out);
    }
    (void)fprintf(out, "    _arguments%s", command->verbs == NULL ? "" : " -C");
    write_options(manual->program, command->options, NULL, out);
    write_options(manual->program, is_program ? NULL : manual->common, command, out);
    if (command->verbs == NULL) {
        write_arguments(manual->program, command, out);
        (void)fputs("\n}\n", out);
        return;
    }
    (void)fputs(" \\\n        '(-)1: :->verb' '(-)*:: :->rest'\n", out);
    write_verbs(manual->program, command->verbs, function, out);
    (void)fputs("}\n", out);
}

void
manual_write_zsh(const struct manual *manual, FILE *out)
{
    char function[64];
    size_t size = 0;
    manual_write_template(manual->program, head, out);
    function[size++] = '_';
    for (const char *at = manual->program->name; *at != '\0' && size + 1 < sizeof(function); at++) {
        function[size++] = *at == '-' ? '_' : *at;
    }
    function[size] = '\0';
    write_command(manual, manual->program, function, out);
    (void)fprintf(out, "\n%s \"$@\"\n", function);
}
