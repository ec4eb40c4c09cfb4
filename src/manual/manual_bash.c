/* SPDX-License-Identifier: Apache-2.0 */
/*
 * manual_bash.c - completion for bash: the table as a function that describes one command, and a function that finds the
 * command on the line and offers what it takes. It needs no other package.
 */
#include "manual/manual.h"

/* The line is split at blanks alone: bash's own words end at each "=" and ":", too. */
static const char engine[] =
    "\n"
    "# What the value of option $1 is, in $kind; nothing when it takes none.\n"
    "_FUNCTION_kind()\n"
    "{\n"
    "    local value\n"
    "    kind=\n"
    "    for value in $values; do\n"
    "        [[ ${value%%:*} == \"$1\" ]] && kind=${value#*:}\n"
    "    done\n"
    "}\n"
    "\n"
    "# Offer what $kind says for the beginning $1.\n"
    "_FUNCTION_offer()\n"
    "{\n"
    "    local begun=$1 offered=\n"
    "    case $kind in\n"
    "    file) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f -- \"$begun\"); return "
    ";;\n"
    "    folder) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -d -- \"$begun\"); return "
    ";;\n"
    "    links|functions|rules) offered=$(PROGRAM \"${ask[@]}\" complete \"$kind\" 2>/dev/null) "
    ";;\n"
    "    words=*) offered=${kind#words=}; offered=${offered//|/ } ;;\n"
    "    esac\n"
    "    mapfile -t COMPREPLY < <(compgen -W \"$offered\" -- \"$begun\")\n"
    "    # Bash has its own idea of where the word begins.\n"
    "    [[ $begun != *:* ]] || COMPREPLY=(\"${COMPREPLY[@]#\"${begun%\"${begun##*:}\"}\"}\")\n"
    "}\n"
    "\n"
    "_FUNCTION()\n"
    "{\n"
    "    local line=${COMP_LINE:0:COMP_POINT} command=PROGRAM current= kind= option= word given=0\n"
    "    local verbs options values arguments\n"
    "    local -a words ask=()\n"
    "    COMPREPLY=()\n"
    "    read -ra words <<<\"$line\"\n"
    "    if [[ $line != *[[:space:]] ]]; then\n"
    "        current=${words[-1]}\n"
    "        unset 'words[-1]'\n"
    "    fi\n"
    "    _FUNCTION_describe \"$command\"\n"
    "    for word in \"${words[@]:1}\"; do\n"
    "        if [[ $kind ]]; then\n"
    "            [[ $option != @(-a|--admin|-T|--token-file) ]] || ask+=(\"$option\" "
    "\"${word/#\\~\\//$HOME/}\")\n"
    "            kind=\n"
    "        elif [[ $word == --@(admin|token-file)=* ]]; then\n"
    "            ask+=(\"$word\")\n"
    "        elif [[ $word == -* ]]; then\n"
    "            option=$word\n"
    "            _FUNCTION_kind \"$word\"\n"
    "        elif [[ \" $verbs \" == *\" $word \"* ]]; then\n"
    "            command+=\" $word\"\n"
    "            _FUNCTION_describe \"$command\"\n"
    "        else\n"
    "            given=$((given + 1))\n"
    "        fi\n"
    "    done\n"
    "    if [[ $kind ]]; then\n"
    "        _FUNCTION_offer \"$current\"\n"
    "    elif [[ $current == --*=* ]]; then\n"
    "        _FUNCTION_kind \"${current%%=*}\"\n"
    "        _FUNCTION_offer \"${current#*=}\"\n"
    "    elif [[ $current == -* ]]; then\n"
    "        mapfile -t COMPREPLY < <(compgen -W \"$options\" -- \"$current\")\n"
    "    elif [[ $verbs ]]; then\n"
    "        mapfile -t COMPREPLY < <(compgen -W \"$verbs\" -- \"$current\")\n"
    "    elif [[ $arguments ]]; then\n"
    "        read -ra words <<<\"$arguments\"\n"
    "        kind=${words[given < ${#words[@]} ? given : ${#words[@]} - 1]}\n"
    "        _FUNCTION_offer \"$current\"\n"
    "    fi\n"
    "}\n"
    "complete -F _FUNCTION PROGRAM\n";

static void
write_kind(enum command_value kind, const char *words, FILE *out)
{
    const char *names = manual_names(kind);
    if (names != NULL) {
        (void)fputs(names, out);
    } else if (kind == COMMAND_WORD) {
        (void)fprintf(out, "words=%s", words);
    } else {
        (void)fputs(kind == COMMAND_FILE     ? "file"
                    : kind == COMMAND_FOLDER ? "folder"
                                             : "text",
            out);
    }
}

/* --link -l; with `values` only those that take one, and its kind behind each. */
static void
write_options(
    const struct command_option *options, const struct command *own, bool values, FILE *out)
{
    for (const struct command_option *option = options; option != NULL && option->name != NULL;
         option++) {
        bool is_other = own != NULL && command_has_option(own, option->name);
        if (is_other || (values && option->value == NULL)) {
            continue;
        }
        (void)fprintf(out, " --%s", option->name);
        if (values) {
            (void)fputc(':', out);
            write_kind(option->kind, option->words, out);
        }
        if (option->letter != 0) {
            (void)fprintf(out, " -%c", option->letter);
        }
        if (values && option->letter != 0) {
            (void)fputc(':', out);
            write_kind(option->kind, option->words, out);
        }
    }
}

static void
write_command(
    const struct manual *manual, const struct command *command, const char *path, FILE *out)
{
    (void)fprintf(out, "    '%s')\n        verbs='", path);
    for (const struct command *verb = command->verbs; verb != NULL && verb->name != NULL; verb++) {
        if (!verb->hidden) {
            (void)fprintf(out, "%s%s", verb == command->verbs ? "" : " ", verb->name);
        }
    }
    (void)fputs("'\n        options='", out);
    write_options(command->options, NULL, false, out);
    write_options(manual->common, command, false, out);
    (void)fputs("'\n        values='", out);
    write_options(command->options, NULL, true, out);
    write_options(manual->common, command, true, out);
    (void)fputs("'\n        arguments='", out);
    for (const struct command_argument *argument = command->arguments; argument->name != NULL;
         argument++) {
        (void)fputs(argument == command->arguments ? "" : " ", out);
        write_kind(argument->kind, argument->words, out);
    }
    (void)fputs("' ;;\n", out);
    for (const struct command *verb = command->verbs; verb != NULL && verb->name != NULL; verb++) {
        char name[128];
        if (!verb->hidden) {
            (void)snprintf(name, sizeof(name), "%s %s", path, verb->name);
            write_command(manual, verb, name, out);
        }
    }
}

void
manual_write_bash(const struct manual *manual, FILE *out)
{
    manual_write_template(manual->program,
        "# Completion of PROGRAM for bash. Made from its table of commands.\n"
        "\n"
        "# The verbs, options and arguments of command $1.\n"
        "_FUNCTION_describe()\n"
        "{\n"
        "    case $1 in\n",
        out);
    write_command(manual, manual->program, manual->program->name, out);
    (void)fputs("    esac\n}\n", out);
    manual_write_template(manual->program, engine, out);
}
