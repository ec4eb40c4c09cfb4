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
#include "config/value/suggest.h"
#include "config/value/value.h"
#include "ctl/common/ctl_json.h"
#include "ctl/common/ctl_screen.h"
#include "ctl/ctl_commands.h"

/* As the admin interface writes them. */
#define REAL_DIGITS 14

/* Of a text that is printed, each byte four when it is escaped. */
#define PRINTED_SIZE_MAX ((size_t)512 * 1024)

struct options
ctl_read(struct ctl *ctl, int argc, char **argv)
{
    struct options line = command_read(ctl->command, ctl->common_options, &ctl->line, argc, argv);
    line.program = ctl->program;
    return line;
}

static void
print_help(const struct ctl *ctl, FILE *out)
{
    command_print_help(ctl->command, ctl->program, out);
    if (strcmp(ctl->program, ctl->command->name) != 0) {
        (void)fputs("\nEvery verb also takes --config, --admin, --token-file and --output; see "
                    "mpregctl --help.\n",
            out);
    }
}

/* The result of reading an option that all verbs have. */
enum ctl_common {
    CTL_COMMON_TAKEN = 0,
    CTL_COMMON_HELP,  /* the help of the verb was printed: end with APP_OK */
    CTL_COMMON_WRONG, /* reported: end with APP_USAGE */
    CTL_COMMON_OTHER, /* it is an option of the verb */
};

static enum ctl_common
take_common(struct ctl *ctl, const struct options *options, int code)
{
    /* A verb may have output formats of its own, or use -w for --write. */
    if ((code == 'o' && ctl->command->run != NULL && command_has_option(ctl->command, "output")) ||
        (code == 'w' && command_has_option(ctl->command, "write"))) {
        return CTL_COMMON_OTHER;
    }
    switch (code) {
    case 'a':
        ctl->admin = options->value;
        return CTL_COMMON_TAKEN;
    case CTL_OPTION_CONFIG:
        ctl->config_file = options->value;
        return CTL_COMMON_TAKEN;
    case CTL_OPTION_ADMIN_CA:
        ctl->admin_ca = options->value;
        return CTL_COMMON_TAKEN;
    case CTL_OPTION_ADMIN_CERT:
        ctl->admin_cert = options->value;
        return CTL_COMMON_TAKEN;
    case CTL_OPTION_ADMIN_KEY:
        ctl->admin_key = options->value;
        return CTL_COMMON_TAKEN;
    case 'o':
        ctl->lines = strcmp(options->value, "lines") == 0;
        ctl->json = ctl->lines || strcmp(options->value, "json") == 0;
        if (!ctl->json && strcmp(options->value, "table") != 0) {
            (void)options_fault(
                options, "unknown output '%s' (allowed: table, json, lines)", options->value);
            return CTL_COMMON_WRONG;
        }
        return CTL_COMMON_TAKEN;
    case CTL_OPTION_WIDE:
        ctl_screen_set_wide();
        return CTL_COMMON_TAKEN;
    case 'w':
        ctl->watch = true;
        return CTL_COMMON_TAKEN;
    case CTL_OPTION_ALL:
        ctl->all = true;
        return CTL_COMMON_TAKEN;
    case 'T':
        ctl->token_file = options->value;
        return CTL_COMMON_TAKEN;
    case 'h':
        print_help(ctl, stdout);
        return CTL_COMMON_HELP;
    case CTL_OPTION_VERSION:
        (void)printf("%s %s (%s)\n", ctl->program, BUILD_INFO_VERSION, BUILD_INFO_COMPILER);
        return CTL_COMMON_HELP;
    default:
        return code == OPTIONS_BAD ? CTL_COMMON_WRONG : CTL_COMMON_OTHER;
    }
}

bool
ctl_next_option(struct ctl *ctl, struct options *line, int *code)
{
    enum ctl_common common = CTL_COMMON_TAKEN;
    while (common == CTL_COMMON_TAKEN && (*code = options_next(line)) != OPTIONS_END) {
        if (*code == OPTIONS_ARGUMENT && ctl->command->run != NULL &&
            ctl->command->arguments[0].name == NULL) {
            *code = options_fault(line, "unexpected argument '%s'", line->value);
            return false;
        }
        common = take_common(ctl, line, *code);
    }
    if (common == CTL_COMMON_HELP || common == CTL_COMMON_WRONG) {
        *code = common == CTL_COMMON_HELP ? APP_OK : APP_USAGE;
    }
    return common == CTL_COMMON_OTHER;
}

bool
ctl_read_no_arguments(struct ctl *ctl, int argc, char **argv, int *exit_code)
{
    struct options line = ctl_read(ctl, argc, argv);
    return !ctl_next_option(ctl, &line, exit_code) && *exit_code == OPTIONS_END;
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

int
ctl_value_fault(
    const struct options *line, enum value_kind kind, enum value_result result, const char *text)
{
    struct value_words words = value_explain(kind, result, text);
    return options_fault(line, "%s; %s", words.message, words.hint);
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
    struct mem mem;
    struct buf escaped;
    mem_init(&mem, 2 * PRINTED_SIZE_MAX);
    buf_init(&escaped, &mem, PRINTED_SIZE_MAX);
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
ctl_text(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

json_int_t
ctl_integer(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

double
ctl_real(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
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

static int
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
    return APP_USAGE;
}

/* The verb that argv[0] names. */
static int
dispatch(struct ctl *ctl, int argc, char **argv)
{
    char name[128];
    const char *program = ctl->program;
    const struct command *command = ctl->command;
    struct suggest suggest;
    suggest_init(&suggest, argv[0]);
    for (const struct command *verb = ctl->command->verbs; verb->name != NULL; verb++) {
        if (strcmp(verb->name, argv[0]) == 0) {
            (void)snprintf(name, sizeof(name), "%s %s", program, verb->name);
            ctl->program = name;
            ctl->command = verb;
            int code = ctl_run(ctl, argc, argv);
            ctl->program = program;
            ctl->command = command;
            return code;
        }
        if (!verb->hidden) {
            suggest_offer(&suggest, verb->name);
        }
    }
    return report_unknown(ctl, argv[0], suggest.best);
}

int
ctl_run(struct ctl *ctl, int argc, char **argv)
{
    int code = 0;
    if (ctl->command->run != NULL) {
        return ctl->command->run(ctl, argc, argv);
    }
    struct options line = ctl_read(ctl, argc, argv);
    if (ctl_next_option(ctl, &line, &code)) {
        int used = options_used(&line) - 1;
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
