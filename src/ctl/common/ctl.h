/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl.h - what the verbs of mpregctl share: where to ask, how to print, how to fail.
 *
 * A verb gets the rest of the command line, its own name as [0], reads its options (the common ones
 * work behind the verb too), prints the result on stdout and what went wrong on stderr, and returns
 * the exit code (enum app_exit).
 */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "config/command.h"
#include "config/value/value.h"

#define CTL_ADMIN_DEFAULT "http://127.0.0.1:9180"
#define CTL_URL_DEFAULT   "ws://127.0.0.1:9101"

struct ctl {
    const char
        *admin; /* NULL: MPREG_ADMIN, else as ctl/common/ctl_local.h says, else CTL_ADMIN_DEFAULT */
    const char *config_file;  /* NULL: as ctl_local_config_file() says */
    const char *token_file;   /* NULL: as ctl/common/ctl_token.h says */
    const char *former_token; /* tried first, while a reload may replace it; or NULL */
    const char *admin_ca;     /* these three: NULL: MPREG_ADMIN_CA, _CERT, _KEY, else none */
    const char *admin_cert;
    const char *admin_key;
    bool admin_is_pinned; /* admin_ca is the server's own certificate: its names are not compared */
    bool json;            /* -o json or lines */
    bool lines;           /* -o lines: each item of a list by itself */
    bool watch;           /* --watch, of verbs that have it */
    bool all;             /* --all, likewise */
    const char *sibling;  /* the address to which the bridge passes requests on; or NULL */
    struct json_t *bridges; /* with --all, while a view is shown: the array of /v1/siblings */
    const char *program;    /* "mpregctl links" */
    const struct command *command;               /* its row in the table */
    const struct command_option *common_options; /* of every verb */
    bool quiet;                                  /* say nothing when something fails */
    long timeout_ms;          /* for an answer of the admin interface; 0: CTL_HTTP_TIMEOUT_MS */
    struct command_line line; /* of ctl_read() */
};

/* A reader for the options of the verb that runs, and the common ones. */
struct options ctl_read(struct ctl *ctl, int argc, char **argv);

/*
 * Takes the common options, and refuses arguments if the verb declares none. true: *code is an option of the verb, or
 * OPTIONS_ARGUMENT. false: it is OPTIONS_END, or the exit code to end with.
 */
MUST_CHECK bool ctl_next_option(struct ctl *ctl, struct options *line, int *code);

/*
 * For verbs that have only the common options and no argument. true: go on. false: end with *exit_code.
 */
MUST_CHECK bool ctl_read_no_arguments(struct ctl *ctl, int argc, char **argv, int *exit_code);

/* "PROGRAM: what" on stderr, or with -o json {"ok":false,"error":what} on stdout. Returns APP_FAILED. */
int ctl_fail(const struct ctl *ctl, const char *format, ...) PRINTF(2);

/* What is wrong with an option's or argument's value of this kind. Returns APP_USAGE. */
int ctl_value_fault(
    const struct options *line, enum value_kind kind, enum value_result result, const char *text);

/* On stdout; texts may come from anybody, and are made printable (base/printable.h). */
void ctl_print_text(const char *text);

/* One line on stdout, made printable as by ctl_print_text(). */
void ctl_print_line(const char *format, ...) PRINTF(1);

/* "3h12m", "4.2s", "850us": two units at most. */
struct ctl_duration {
    char text[32];
};
struct ctl_duration ctl_duration(double seconds);

/* "user@host", who runs this program; cut to `size`. */
void ctl_write_author(char *author, size_t size);

/* Between two questions to a program that runs. */
void ctl_sleep(uint64_t duration_ns);

/* ---- Verbs ---- */

int ctl_status(struct ctl *ctl, int argc, char **argv);
int ctl_top(struct ctl *ctl, int argc, char **argv);
int ctl_links(struct ctl *ctl, int argc, char **argv);
int ctl_link_change(struct ctl *ctl, int argc,
    char **argv); /* argv[0]: enable, disable, drain, refresh or forget */
int ctl_link_agreement(struct ctl *ctl, int argc, char **argv);
int ctl_functions(struct ctl *ctl, int argc, char **argv);
int ctl_topics(struct ctl *ctl, int argc, char **argv); /* also services */
int ctl_events(struct ctl *ctl, int argc, char **argv);
int ctl_alerts(struct ctl *ctl, int argc, char **argv);
int ctl_explain(struct ctl *ctl, int argc, char **argv);
int ctl_call(struct ctl *ctl, int argc, char **argv);
int ctl_trace(struct ctl *ctl, int argc, char **argv);
int ctl_reload(struct ctl *ctl, int argc, char **argv);
int ctl_cert_ca(struct ctl *ctl, int argc, char **argv);
int ctl_cert_issue(struct ctl *ctl, int argc, char **argv);
int ctl_cert_renew(struct ctl *ctl, int argc, char **argv);
int ctl_init(struct ctl *ctl, int argc, char **argv);
int ctl_doctor(struct ctl *ctl, int argc, char **argv);
int ctl_complete(struct ctl *ctl, int argc, char **argv);

/*
 * Run ctl->command: its function, or the verb of its that the line names; common options may stand before that.
 * "unknown verb 'x'; did you mean ...?"
 */
int ctl_run(struct ctl *ctl, int argc, char **argv);

/* The option, else the environment variable. NULL: neither is set, or the value is empty. */
const char *ctl_setting(const char *option, const char *variable);

#endif
