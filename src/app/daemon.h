/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon.h - what mpreg-node and mpreg-bridge share: their command line, and how they begin.
 */
#ifndef APP_DAEMON_H
#define APP_DAEMON_H

#include <stdint.h>

#include "admin/common/admin_monitor.h"
#include "app/daemon_commands.h"
#include "base/hash.h"
#include "config/beside.h"
#include "config/config_common.h"
#include "config/options.h"
#include "config/yaml/yaml_errors.h"
#include "host/http/http.h"
#include "host/loop/log_writer.h"
#include "host/loop/runtime.h"
#include "host/loop/runtime_certificates.h"
#include "host/loop/runtime_notify.h"

struct daemon_options {
    const char *config; /* the file */
    bool check;         /* only look at it */
};

/* First of all in main(): from here on no signal and no closed descriptor does harm. */
void daemon_begin(void);

/*
 * Read the command line.
 *
 * true: go on. false: it is all done (--help, --version), or wrong; end with *exit_code.
 */
MUST_CHECK bool daemon_read_options(const struct command *command, int argc, char **argv,
    struct daemon_options *options, int *exit_code);

/* Everything that a daemon has besides its engine. */
struct daemon {
    const char *program;
    struct log_sink sink;
    struct log_writer writer; /* where it writes */
    struct mem mem;           /* of the transports */
    struct runtime *runtime;
    struct notify notify; /* the service manager, if one has started us */
    struct now started;
    struct admin *admin;     /* from daemon_open_admin() on */
    struct ws_tls admin_tls; /* without files: plain HTTP */
    char instance_id[33];    /* hexadecimal, drawn for this start */
};

struct daemon_config {
    const char *program;
    const struct config_log *log;
    uint64_t memory_max; /* of the transports */
    const struct runtime_worker *workers;
    uint32_t worker_count;
};

/* false: reported. The daemon is static: all zero, and there as long as the process. */
MUST_CHECK bool daemon_init(struct daemon *daemon, const struct daemon_config *config);
void daemon_destroy(struct daemon *daemon);

/* The cluster port, and the admin interface if there is one. false: reported. */
MUST_CHECK bool daemon_open_cluster(struct daemon *daemon, const struct config_cluster *cluster);
MUST_CHECK bool daemon_open_admin(struct daemon *daemon, const struct config_admin *admin,
    void *owner,
    void (*serve)(void *owner, const struct http_request *request, struct http_response *response));
/* The monitoring pages on a port of their own, if the configuration has one. false: reported. */
MUST_CHECK bool daemon_open_monitoring(struct daemon *daemon,
    const struct config_monitoring *monitoring, void *owner,
    void (*serve)(void *owner, const struct http_request *request, struct http_response *response));

/* What the monitoring pages tell of ports that both programs have. */
void daemon_list_ports(struct admin_monitor *monitor, const struct config_cluster *cluster,
    const struct config_admin *admin, const struct config_monitoring *monitoring);

/* What the service manager hears. `describe` as in runtime_notify_config. false: reported. */
MUST_CHECK bool daemon_notify(
    struct daemon *daemon, void *owner, void (*describe)(void *owner, struct reason *line));

/* Add to that line how the last reload has failed, if it has. */
void daemon_describe_reload(const struct admin *admin, struct reason *line);

/* For whoever reads files while the daemon runs. */
struct beside daemon_beside(struct daemon *daemon);

/* What another configuration says of the log, and of whom the admin interface obeys. */
void daemon_change_log(struct daemon *daemon, const struct config_log *log);
void daemon_change_token(
    struct daemon *daemon, struct admin *admin, const struct config_admin *config);

/* Watch these files (NULL: none), and no others. What cannot be watched is in the log, and false is returned. */
bool daemon_watch(struct daemon *daemon, const char *const *files, size_t file_count,
    const struct runtime_hangup *change);

/* Certificates of the cluster and, when `links` has some, of the links follow their files. false: reported. */
MUST_CHECK bool daemon_keep_certificates(struct daemon *daemon,
    const struct config_cluster *cluster, const struct runtime_certificates *links);

struct hash_key daemon_hash_key(void);

/* "http://127.0.0.1:9180", or "" when the port is 0. For logs. */
struct daemon_url {
    char text[VALUE_HOST_SIZE_MAX + 32];
};
struct daemon_url daemon_url(const char *scheme, const struct value_address *address);

/* "PROGRAM: what is wrong" on stderr. */
void daemon_complain(const char *program, const char *what);

#endif
