/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl.h - what the verbs of mpregctl share: where to ask, how to print, how to fail.
 *
 * A verb gets the rest of the command line in ctl->line, reads its options (the common ones
 * work behind the verb too), prints the result on stdout and what went wrong on stderr, and returns
 * the exit code (enum app_exit).
 */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "base/buf.h"
#include "config/command.h"
#include "config/value/value.h"

#define CTL_ADMIN_DEFAULT "http://127.0.0.1:9180"
#define CTL_URL_DEFAULT   "ws://127.0.0.1:9101"

/* An option that the verb was given. */
struct ctl_given {
    const char *name;
    const char *value;
};

struct config_admin;
struct reason;

struct ctl {
    const char
        *admin; /* NULL: MPREG_ADMIN, else as ctl/common/ctl_local.h says, else CTL_ADMIN_DEFAULT */
    const char *config_file;  /* NULL: as ctl_local_config_file() says */
    const char *token_file;   /* NULL: as ctl/common/ctl_http.h says */
    bool token_is_found;      /* token_file is from bridge.yaml, not from --token-file */
    const char *former_token; /* tried first, while a reload may replace it; or NULL */
    /* The `admin` with which the bridge runs while its file is replaced: its TLS changes only at a restart. Or NULL. */
    const struct config_admin *former_admin;
    const char *admin_ca; /* these three: NULL: MPREG_ADMIN_CA, _CERT, _KEY, else none */
    const char *admin_cert;
    const char *admin_key;
    bool admin_is_pinned; /* admin_ca is the server's own certificate: its names are not compared */
    bool json;            /* -o json or lines */
    bool lines;           /* -o lines: each item of a list by itself */
    bool watch;           /* --watch, of verbs that have it */
    bool all;             /* --all, likewise */
    const char *sibling;  /* the address to which the bridge passes requests on; or NULL */
    json_t *bridges;      /* with --all, while a view is shown: the array of /v1/siblings */
    const char *program;  /* "mpregctl links" */
    const struct command *command;               /* its row in the table */
    const struct command *parent;                /* the command that has this verb */
    const struct command_option *common_options; /* of every verb */
    bool quiet;                                  /* say nothing when something fails */
    struct reason
        *refusal;    /* gets the cause when a request fails for its token or certificate; or NULL */
    long timeout_ms; /* for an answer of the admin interface; 0: CTL_HTTP_TIMEOUT_MS */
    long *http_status;   /* gets that of each answer; or NULL */
    bool *has_timed_out; /* is set when a request gets no answer in that time; or NULL */
    struct options line; /* the reader of the verb's command line */
    struct ctl_given given[COMMAND_OPTIONS_MAX];
    size_t given_count;
    const char *argument; /* the last one, or NULL */
    int exit_code;        /* after ctl_read() has returned false */
};

/* Consumes the option line->name of a verb, or an argument if that is NULL. Returns APP_OK, or the exit code. */
typedef int (*ctl_take)(void *owner, const struct options *line);

/*
 * Read the command line. The common options go into `ctl`, and all else to `take`. Arguments are refused if the verb declares
 * none; without `take`, a second one is. true: go on. false: end with ctl->exit_code.
 */
bool ctl_read(struct ctl *ctl, ctl_take take, void *owner);

/*
 * The last value of the verb's option with this long name. "": it takes no value. NULL: not given.
 * tools/check_options.py compares the names here and in options_is() with the verbs' tables, so `name` must be a literal.
 */
const char *ctl_option(const struct ctl *ctl, const char *name);

/* For verbs with one argument: put it into *slot, or refuse a second one. Returns APP_OK or APP_USAGE. */
int ctl_take_argument(const struct options *line, const char **slot);

/* "PROGRAM: what" on stderr, or with -o json {"ok":false,"error":what} on stdout. Returns APP_FAILED. */
int ctl_fail(const struct ctl *ctl, const char *format, ...) PRINTF(2);

/* Report as ctl_fail() does; the value is false. */
#define ctl_refuse(ctl_, ...) (ctl_fail(ctl_, __VA_ARGS__), false)

/* "PROGRAM: warning: what" on stderr. */
void ctl_warn(const struct ctl *ctl, const char *format, ...) PRINTF(2);

/* An empty buffer on the account of the process. */
struct buf ctl_buf(size_t size_max);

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

int ctl_status(struct ctl *ctl);
int ctl_top(struct ctl *ctl);
int ctl_links(struct ctl *ctl);
int ctl_link_change(struct ctl *ctl); /* enable, disable, drain, refresh or forget */
int ctl_link_agreement(struct ctl *ctl);
int ctl_link_discard(struct ctl *ctl);
int ctl_cache_purge(struct ctl *ctl);
int ctl_functions(struct ctl *ctl);
int ctl_topics(struct ctl *ctl); /* also services */
int ctl_events(struct ctl *ctl);
int ctl_alerts(struct ctl *ctl);
int ctl_silence(struct ctl *ctl);
int ctl_audit(struct ctl *ctl);
int ctl_usage(struct ctl *ctl);
int ctl_explain(struct ctl *ctl);
int ctl_call(struct ctl *ctl);   /* also trace */
int ctl_pubsub(struct ctl *ctl); /* publish or subscribe */
int ctl_reload(struct ctl *ctl);
int ctl_cert_make(struct ctl *ctl); /* ca or issue */
int ctl_cert_renew(struct ctl *ctl);
int ctl_cert_show(struct ctl *ctl);
int ctl_init(struct ctl *ctl);
int ctl_doctor(struct ctl *ctl);
int ctl_report(struct ctl *ctl);
int ctl_complete(struct ctl *ctl);
int ctl_help(struct ctl *ctl);
int ctl_version(struct ctl *ctl);

/*
 * Run ctl->command: its function, or the verb of its that the line names; common options may stand before that.
 * "unknown verb 'x'; did you mean ...?"
 */
int ctl_run(struct ctl *ctl, int argc, char **argv);

/* The option, else the environment variable. NULL: neither is set, or the value is empty. */
const char *ctl_setting(const char *option, const char *variable);

/* ---- JSON that mpregctl prints, and members of JSON that it was sent ---- */

/* `item_` walks a JSON array; anything else has no items. */
#define CTL_EACH(item_, array_)                                                                    \
    for (const json_t *item_##_all = (array_), *item_ = NULL; item_##_all != NULL;                 \
         item_##_all = NULL)                                                                       \
        for (size_t item_##_at = 0; (item_ = json_array_get(item_##_all, item_##_at)) != NULL;     \
             item_##_at++)

/* A line of JSON on stdout. Takes `json`, which may be NULL: then nothing. */
void ctl_print_json(json_t *json);

/* The member at a path such as "partner.wants"; NULL if there is none. Use it for each fixed key, so that the tests find a wrong one (ctl_keys.h). */
json_t *ctl_at(const json_t *object, const char *path);

/* The text of such a member, or "" when it is absent or no text. */
const char *ctl_text(const json_t *object, const char *path);
/* Likewise, 0. */
json_int_t ctl_integer(const json_t *object, const char *path);
/* Likewise, 0; whole numbers too. */
double ctl_real(const json_t *object, const char *path);

/* Whether a member is true. */
bool ctl_flag(const json_t *object, const char *path);

/* The link of the session that a member names: "eu" for "eu~2". */
struct span ctl_link_name(const json_t *object, const char *path);

/* Whether ctl_text() of a member is `text`. */
bool ctl_is(const json_t *object, const char *path, const char *text);

#endif
