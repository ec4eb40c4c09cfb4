/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl.c - common options, failures, and small texts of mpregctl.
 */
#include "ctl/common/ctl.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <pwd.h>
#include <unistd.h>

#include "base/build_info.h"
#include "base/instant.h"
#include "base/printable.h"
#include "base/reason.h"
#include "base/utf8.h"
#include "config/value/suggest.h"
#include "config/yaml/yaml_errors.h"
#include "core/session_id.h"
#include "ctl/common/ctl_keys.h"
#include "ctl/common/ctl_screen.h"
#include "ctl/ctl_commands.h"

/* As the admin interface writes them. */
#define REAL_DIGITS 14

/* Of a text that is printed, each byte four when it is escaped. */
#define PRINTED_SIZE_MAX ((size_t)512 * 1024)

static void
print_help(const struct ctl *ctl, FILE *out)
{
    command_print_help(ctl->command, ctl->program, out);
    if (strcmp(ctl->program, ctl->command->name) != 0) {
        (void)fputs(
            "\nmpregctl --help lists the options of all verbs, such as --config and --output.\n",
            out);
    }
}

static void
print_version(void)
{
    (void)printf("mpregctl %s (%s)\n", BUILD_INFO_VERSION, BUILD_INFO_COMPILER);
}

/* The options of all verbs that only set something. false: it is none of them. */
static bool
take_common(struct ctl *ctl, const struct options *line)
{
    if (options_is(line, "admin")) {
        ctl->admin = line->value;
    } else if (options_is(line, "token-file")) {
        ctl->token_file = line->value;
    } else if (options_is(line, "config")) {
        ctl->config_file = line->value;
    } else if (options_is(line, "admin-ca")) {
        ctl->admin_ca = line->value;
    } else if (options_is(line, "admin-cert")) {
        ctl->admin_cert = line->value;
    } else if (options_is(line, "admin-key")) {
        ctl->admin_key = line->value;
    } else if (options_is(line, "wide")) {
        ctl_screen_set_wide();
    } else if (options_is(line, "all")) {
        ctl->all = true;
    } else if (options_is(line, "watch")) {
        ctl->watch = true;
    } else {
        return false;
    }
    return true;
}

/* true: *code is an option of the verb, or OPTIONS_ARGUMENT. false: it is OPTIONS_END, or the exit code to end with. */
static bool
next_option(struct ctl *ctl, int *code)
{
    struct options *line = &ctl->line;
    const struct command *command = ctl->command;
    while ((*code = options_next(line)) != OPTIONS_END) {
        /* A verb may have output formats of its own. */
        if (options_is(line, "output") &&
            (command->run == NULL || !command_has_option(command, "output"))) {
            ctl->lines = strcmp(line->value, "lines") == 0;
            ctl->json = ctl->lines || strcmp(line->value, "json") == 0;
            if (!ctl->json && strcmp(line->value, "table") != 0) {
                *code = options_fault(
                    line, "unknown output '%s' (allowed: table, json, lines)", line->value);
                return false;
            }
        } else if (!take_common(ctl, line)) {
            break;
        }
    }
    if (*code == OPTIONS_ARGUMENT && command->run != NULL && command->arguments[0].name == NULL) {
        *code = options_fault(line, "unexpected argument '%s'", line->value);
    } else if (options_is(line, "help")) {
        print_help(ctl, stdout);
        *code = APP_OK;
    } else if (options_is(line, "version")) {
        print_version();
        *code = APP_OK;
    } else if (*code == OPTIONS_BAD) {
        *code = APP_USAGE;
    } else {
        return *code != OPTIONS_END;
    }
    return false;
}

/* ctl->given_count: it was not given. */
static size_t
find_given(const struct ctl *ctl, const char *name)
{
    size_t at = 0;
    while (at < ctl->given_count && strcmp(ctl->given[at].name, name) != 0) {
        at++;
    }
    return at;
}

const char *
ctl_option(const struct ctl *ctl, const char *name)
{
    size_t at = find_given(ctl, name);
    return at < ctl->given_count ? ctl->given[at].value : NULL;
}

static void
note_given(struct ctl *ctl, const struct options *line)
{
    if (line->name == NULL) {
        ctl->argument = line->value;
        return;
    }
    size_t at = find_given(ctl, line->name);
    ctl->given[at] = (struct ctl_given){ line->name, line->value == NULL ? "" : line->value };
    ctl->given_count += at == ctl->given_count;
}

int
ctl_take_argument(const struct options *line, const char **slot)
{
    if (*slot != NULL) {
        return options_fault(line, "unexpected argument '%s'", line->value);
    }
    *slot = line->value;
    return APP_OK;
}

/* The value of an option goes into JSON or YAML, which must be UTF-8. Only a path may have other bytes. */
static int
check_encoding(const struct ctl *ctl)
{
    const struct options *line = &ctl->line;
    for (const struct command_option *option = ctl->command->options;
         option != NULL && option->name != NULL; option++) {
        if (options_is(line, option->name) && option->kind != COMMAND_FILE &&
            option->kind != COMMAND_FOLDER && !utf8_valid(span_from_text(line->value))) {
            return options_fault(line,
                "--%s is not UTF-8; check the encoding of your terminal or script", line->name);
        }
    }
    return APP_OK;
}

bool
ctl_read(struct ctl *ctl, ctl_take take, void *owner)
{
    const char *argument = NULL;
    int code = 0;
    ctl->exit_code = APP_OK;
    while (ctl->exit_code == APP_OK && next_option(ctl, &code)) {
        note_given(ctl, &ctl->line);
        if (take != NULL) {
            ctl->exit_code = take(owner, &ctl->line);
        } else if (code == OPTIONS_ARGUMENT) {
            ctl->exit_code = ctl_take_argument(&ctl->line, &argument);
        }
        ctl->exit_code = ctl->exit_code == APP_OK ? check_encoding(ctl) : ctl->exit_code;
    }
    ctl->exit_code = ctl->exit_code == APP_OK ? code : ctl->exit_code;
    return code == OPTIONS_END;
}

int
ctl_fail(const struct ctl *ctl, const char *format, ...)
{
    char text[2 * REASON_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (ctl->quiet) {
        return APP_FAILED;
    }
    if (ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s}", "ok", 0, "error", text));
    } else {
        (void)fprintf(stderr, "%s: %s\n", ctl->program, text);
    }
    return APP_FAILED;
}

void
ctl_warn(const struct ctl *ctl, const char *format, ...)
{
    va_list arguments;
    (void)fprintf(stderr, "%s: warning: ", ctl->program);
    va_start(arguments, format);
    (void)vfprintf(stderr, format, arguments);
    va_end(arguments);
    (void)fputc('\n', stderr);
}

struct buf
ctl_buf(size_t size_max)
{
    static struct mem mem = { .cap = SIZE_MAX };
    struct buf buf;
    buf_init(&buf, &mem, size_max);
    return buf;
}

int
ctl_value_fault(
    const struct options *line, enum value_kind kind, enum value_result result, const char *text)
{
    struct value_words words = value_explain(kind, result, text);
    return options_fault(line, "%s%s%s", words.message, HINT_GAP(words.hint), words.hint);
}

const char *
ctl_setting(const char *option, const char *variable)
{
    const char *value = option != NULL ? option : getenv(variable);
    return value == NULL || value[0] == '\0' ? NULL : value;
}

void
ctl_print_text(const char *text)
{
    struct buf escaped = ctl_buf(PRINTED_SIZE_MAX);
    printable_add(&escaped, span_from_text(text), 0);
    (void)printf("%.*s", SPAN_ARGS(buf_span(&escaped)));
    buf_destroy(&escaped);
}

void
ctl_print_json(json_t *json)
{
    if (json != NULL) {
        (void)json_dumpf(json, stdout, JSON_COMPACT | JSON_REAL_PRECISION(REAL_DIGITS));
        (void)fputc('\n', stdout);
    }
    json_decref(json);
}

const char *
ctl_text(const json_t *object, const char *path)
{
    const char *text = json_string_value(ctl_at(object, path));
    return text == NULL ? "" : text;
}

json_int_t
ctl_integer(const json_t *object, const char *path)
{
    return json_integer_value(ctl_at(object, path));
}

double
ctl_real(const json_t *object, const char *path)
{
    return json_number_value(ctl_at(object, path));
}

static json_t *
find_member(const json_t *object, const char *key, size_t size)
{
    json_t *member = json_object_getn(object, key, size);
    if (member == NULL) {
        ctl_keys_note_missing(object, span_from(key, size));
    }
    return member;
}

json_t *
ctl_at(const json_t *object, const char *path)
{
    size_t size = strcspn(path, ".");
    json_t *member = find_member(object, path, size);
    for (; path[size] == '.'; member = find_member(member, path, size)) {
        path += size + 1;
        size = strcspn(path, ".");
    }
    return member;
}

bool
ctl_flag(const json_t *object, const char *path)
{
    return json_is_true(ctl_at(object, path));
}

struct span
ctl_link_name(const json_t *object, const char *path)
{
    return session_name_link(span_from_text(ctl_text(object, path)));
}

bool
ctl_is(const json_t *object, const char *path, const char *text)
{
    return strcmp(ctl_text(object, path), text) == 0;
}

/* ---- Durations ---- */

struct ctl_duration
ctl_duration(double seconds)
{
    struct ctl_duration written;
    char *text = written.text;
    size_t size = sizeof(written.text);
    /* What nobody waits for, also because it has to fit into an unsigned below. */
    double shown = seconds < 0 ? 0 : fmin(seconds, 1e9);
    unsigned whole = (unsigned)shown;
    if (shown < 0.001) {
        (void)snprintf(text, size, "%.0fus", shown * 1e6);
    } else if (shown < 1) {
        (void)snprintf(text, size, "%.1fms", shown * 1e3);
    } else if (whole < 60) {
        (void)snprintf(text, size, "%.1fs", shown);
    } else if (whole < 3600) {
        (void)snprintf(text, size, "%um%us", whole / 60, whole % 60);
    } else if (whole < 86400) {
        (void)snprintf(text, size, "%uh%um", whole / 3600, whole % 3600 / 60);
    } else {
        (void)snprintf(text, size, "%ud%uh", whole / 86400, whole % 86400 / 3600);
    }
    return written;
}

/* ---- Verbs ---- */

static void
report_unknown(const struct ctl *ctl, const char *name, const char *best)
{
    const char *before = "allowed: ";
    (void)fprintf(stderr, "%s: unknown verb %s", ctl->program, value_quote(name).text);
    if (best != NULL) {
        (void)fprintf(stderr, "; did you mean '%s'?", best);
    }
    (void)fprintf(stderr, " (");
    for (const struct command *verb = ctl->command->verbs; verb->name != NULL; verb++) {
        if (!verb->hidden) {
            (void)fprintf(stderr, "%s%s", before, verb->name);
            before = ", ";
        }
    }
    (void)fprintf(stderr, ")\n");
}

#define PROGRAM_NAME_SIZE 128

/* Make the verb `name` of ctl->command the current command; its full name goes into `program`. false: reported. */
static bool
enter_verb(struct ctl *ctl, const char *name, char program[PROGRAM_NAME_SIZE])
{
    struct suggest suggest;
    suggest_init(&suggest, name);
    for (const struct command *verb = ctl->command->verbs; verb->name != NULL; verb++) {
        if (strcmp(verb->name, name) == 0) {
            (void)snprintf(program, PROGRAM_NAME_SIZE, "%.64s %s", ctl->program, verb->name);
            ctl->program = program;
            ctl->command = verb;
            return true;
        }
        if (!verb->hidden) {
            suggest_offer(&suggest, verb->name);
        }
    }
    report_unknown(ctl, name, suggest.best);
    return false;
}

/* The verb that argv[0] names. */
static int
dispatch(struct ctl *ctl, int argc, char **argv)
{
    char name[PROGRAM_NAME_SIZE];
    const char *program = ctl->program;
    const struct command *command = ctl->command;
    ctl->parent = command;
    int code = enter_verb(ctl, argv[0], name) ? ctl_run(ctl, argc, argv) : APP_USAGE;
    ctl->program = program;
    ctl->command = command;
    return code;
}

/* The command that the arguments of `help` have named so far. */
struct help_subject {
    struct ctl ctl;
    char names[2][PROGRAM_NAME_SIZE];
    size_t depth;
};

static int
take_help_verb(void *owner, const struct options *line)
{
    struct help_subject *subject = owner;
    if (subject->ctl.command->verbs == NULL || subject->depth == COUNT_OF(subject->names)) {
        return options_fault(line, "unexpected argument '%s'", line->value);
    }
    return enter_verb(&subject->ctl, line->value, subject->names[subject->depth++]) ? APP_OK
                                                                                    : APP_USAGE;
}

int
ctl_help(struct ctl *ctl)
{
    struct help_subject subject = { .ctl = {
                                        .command = ctl->parent, .program = ctl->parent->name } };
    if (!ctl_read(ctl, take_help_verb, &subject)) {
        return ctl->exit_code;
    }
    print_help(&subject.ctl, stdout);
    return APP_OK;
}

int
ctl_version(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    if (ctl->json) {
        ctl_print_json(
            json_pack("{s:s,s:s}", "version", BUILD_INFO_VERSION, "compiler", BUILD_INFO_COMPILER));
    } else {
        print_version();
    }
    return APP_OK;
}

int
ctl_run(struct ctl *ctl, int argc, char **argv)
{
    struct command_line memory;
    int code = 0;
    ctl->line = command_read(ctl->command, ctl->common_options, &memory, argc, argv);
    ctl->line.program = ctl->program;
    if (ctl->command->run != NULL) {
        return ctl->command->run(ctl);
    }
    if (next_option(ctl, &code)) {
        int used = options_used(&ctl->line) - 1;
        return dispatch(ctl, argc - used, &argv[used]);
    }
    if (code != OPTIONS_END) {
        return code;
    }
    print_help(ctl, stderr);
    return APP_USAGE;
}

void
ctl_sleep(uint64_t duration_ns)
{
    struct timespec time = { .tv_sec = (time_t)(duration_ns / SEC_NS),
        .tv_nsec = (long)(duration_ns % SEC_NS) };
    (void)nanosleep(&time, NULL);
}

void
ctl_write_author(char *author, size_t size)
{
    char host[256] = "";
    const char *user = ctl_setting(NULL, "USER");
    const struct passwd *entry = user == NULL ? getpwuid(geteuid()) : NULL;
    user = entry != NULL ? entry->pw_name : user != NULL ? user : "unknown";
    if (snprintf(author, size, "%s@%s", user,
            gethostname(host, sizeof(host) - 1) == 0 ? host : "unknown") < 0) {
        author[0] = '\0';
    }
    for (char *at = author; *at != '\0'; at += utf8_size(span_from_text(at))) {
        if (utf8_size(span_from_text(at)) == 0) {
            *at = '?';
        }
    }
}

void
ctl_print_line(const char *format, ...)
{
    char *line = NULL;
    va_list arguments;
    va_start(arguments, format);
    if (vasprintf(&line, format, arguments) >= 0) {
        ctl_print_text(line);
        free(line);
    }
    va_end(arguments);
    (void)putchar('\n');
}
