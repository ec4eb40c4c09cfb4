/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon.h - what mpreg-node and mpreg-bridge share: their command line, and how they begin.
 */
#ifndef APP_DAEMON_H
#define APP_DAEMON_H

#include <stdint.h>

#include "admin/common/admin_monitor.h"
#include "app/daemon_commands.h"
#include "app/daemon_tokens.h"
#include "base/hash.h"
#include "config/beside.h"
#include "config/config_common.h"
#include "config/options.h"
#include "config/reloader.h"
#include "host/http/http.h"
#include "host/loop/log_writer.h"
#include "host/loop/runtime.h"
#include "host/loop/runtime_certificates.h"

struct daemon_options {
    const char *config; /* the file */
    bool check;         /* only look at it */
};

/*
 * Read the command line. Call it first of all in main(): from here on no signal and no closed descriptor does harm.
 *
 * true: go on. false: it is all done (--help, --version), or wrong; end with *exit_code.
 */
MUST_CHECK bool daemon_read_options(const struct command *command, int argc, char **argv,
    struct daemon_options *options, int *exit_code);

/* The settings that both programs have. */
struct daemon_config {
    const struct config_log *log;
    const struct config_cluster *cluster;
    const struct config_admin *admin;
    const struct config_monitoring *monitoring;
    uint64_t memory_max; /* of the transports */
    uint64_t leave_time_ns;
};

/* Everything that a daemon has besides its engine. */
struct daemon {
    const char *program;
    struct daemon_config config; /* that it was started with */
    struct log_sink sink;
    struct log_writer writer; /* where it writes */
    struct mem mem;           /* of the transports */
    struct runtime *runtime;
    struct notify notify; /* the service manager, if one has started us */
    struct now started;
    struct admin *admin;     /* from daemon_open_admin() on */
    struct ws_tls admin_tls; /* without files: plain HTTP */
    struct daemon_tokens tokens;
    char instance_id[33]; /* hexadecimal, drawn for this start */
};

/* false: reported. The daemon is static: all zero, and there as long as the process. */
MUST_CHECK bool daemon_init(
    struct daemon *daemon, const char *program, const struct daemon_config *config);
void daemon_destroy(struct daemon *daemon);

/* false: reported. */
MUST_CHECK bool daemon_open_cluster(struct daemon *daemon);

/*
 * Fill in `admin`, the first member of the struct that `serve` expects, and open the admin and monitoring ports that the configuration has. Certificates of these, of the
 * cluster and, when `links` has some, of the links follow their files. false: reported.
 */
MUST_CHECK bool daemon_open_admin(struct daemon *daemon, struct admin *admin,
    struct admin_monitor *monitor, http_handler serve, const struct runtime_certificates *links);

/* The reloader of the admin interface, of HUP and of changed files; it tells the service manager. NULL: no memory. */
MUST_CHECK struct reloader *daemon_create_reloader(
    struct daemon *daemon, struct reloader_program program);

/*
 * The last step before runtime_run(). `is_watching`: the files are watched as configured. `describe` gets engine->self, and
 * writes the status line for the service manager. false: reported.
 */
MUST_CHECK bool daemon_set_engine(struct daemon *daemon, const struct runtime_engine *engine,
    bool is_watching, void (*describe)(void *owner, struct reason *line));

/* Add to that line how the last reload has failed, if it has. */
void daemon_describe_reload(const struct admin *admin, struct reason *line);

/* While a reload is prepared: warn of members that stay connected although their seed goes. */
void daemon_warn_of_removed_seeds(struct daemon *daemon, const struct member *member,
    const struct config_cluster *next, struct yaml_doc *doc, bool is_dry_run);

/* For whoever reads files while the daemon runs. */
struct beside daemon_beside(struct daemon *daemon);

/* Follow a reloaded configuration. `tls`: the new certificates of the links, or NULL. */
void daemon_follow(
    struct daemon *daemon, const struct daemon_config *config, struct tls_context *tls);

struct daemon_files {
    const char *names[RUNTIME_WATCHES_MAX + 1]; /* one more is too many, which is reported */
    size_t count;
};

/* NULL is ignored. */
void daemon_files_add(struct daemon_files *files, const char *name);
/* The configuration file at `path`, and the token files that it names. */
void daemon_files_add_config(
    struct daemon_files *files, const char *path, const struct config_admin *admin);

/*
 * Watch these files, and no others. `change` NULL: a change reloads the configuration. What cannot be watched is in the log,
 * and false is returned.
 */
bool daemon_watch(
    struct daemon *daemon, const struct daemon_files *files, const struct runtime_hangup *change);

struct hash_key daemon_hash_key(void);

/* "http://127.0.0.1:9180", or "" when the port is 0. For logs. */
struct daemon_url {
    char text[sizeof(struct value_address_text) + 16];
};
struct daemon_url daemon_url(const char *scheme, const struct value_address *address);

/* "PROGRAM: what is wrong" on stderr. */
void daemon_complain(const char *program, const char *what);

/* Returns `done`, after complaining of the reason if that is false. */
MUST_CHECK bool daemon_check(const struct daemon *daemon, bool done, const struct reason *reason);

#endif
