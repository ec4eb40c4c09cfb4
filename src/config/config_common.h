/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_common.h - what node.yaml and bridge.yaml have in common: the cluster, its TLS, the admin
 * interface, the log.
 *
 * Shapes read the keys; the checks below say what a table cannot: that one value does not go with
 * another. Everything borrows from the document.
 */
#ifndef CONFIG_CONFIG_COMMON_H
#define CONFIG_CONFIG_COMMON_H

#include "base/log.h"
#include "config/config_diff.h"
#include "config/yaml/yaml.h"
#include "config/yaml/yaml_read.h"
#include "core/member/member.h"
#include "host/loop/log_sink.h"
#include "host/loop/runtime.h"
#include "host/ws/ws.h"
#include "policy/policy_spelling.h"

/* Less than this, and an engine cannot hold one large message. */
#define CONFIG_MEMORY_MIN          ((uint64_t)64 * 1024 * 1024)
#define CONFIG_MEMORY_DEFAULT_TEXT "1GiB"

/* Names that become metric labels: of links, of bridges. */
#define CONFIG_NAME_SIZE_MAX 64

struct config_log {
    const struct yaml_node *yaml;
    enum log_level level;
    enum log_sink_format format;
};

#define CONFIG_TOKEN_SIZE_MAX 512u
#define CONFIG_TOKENS_MAX     32u

/* wss inside the cluster, or HTTPS of the admin interface. Files NULL: none. */
struct config_tls {
    const struct yaml_node *yaml;
    const char *cert_file;
    const char *key_file;
    const char *ca_file;
    bool require_client_cert;
};

enum config_role {
    CONFIG_ROLE_READ = 0,
    CONFIG_ROLE_CHANGE, /* includes reading */
};

struct config_token {
    const struct yaml_node *yaml;
    const char *name;
    enum config_role role;
    const char *file;
    const char *text; /* of the file, trimmed */
};

struct config_admin {
    const struct yaml_node *yaml;
    struct value_address listen; /* port 0: there is no admin interface */
    const char *token_file;      /* of an unnamed token with the role change; or NULL */
    const char *token;           /* what the file says, without white space around it */
    const char *const *hosts;    /* that it answers by on loopback, besides loopback names */
    size_t host_count;
    struct config_token *tokens;
    size_t token_count;
    bool require_token; /* for reading over loopback too */
    /* Set before config_admin_check(): a token with a bad file is no error, but has the text "", which nothing matches. */
    bool tolerates_bad_tokens;
    struct config_tls tls;
};

/* The monitoring pages on a port of their own (admin/monitor/monitor.h). */
struct config_monitoring {
    const struct yaml_node *yaml;
    struct value_address listen; /* port 0: there is none */
};

/* A secret that the servers of the cluster have too. */
struct config_secret {
    const char *file; /* NULL: there is none */
    const char *text; /* NULL: none, or its file is invalid */
};

/* Being a member of a cluster: `node` in node.yaml, `cluster` in bridge.yaml. */
struct config_cluster {
    const struct yaml_node *yaml;
    const char *cluster_id;
    struct value_url listen;
    struct value_url advertise; /* after config_cluster_check: always there */
    const struct value_url *seeds;
    size_t seed_count;
    const char *const *resources;
    size_t resource_count;
    const char *const *tags;
    size_t tag_count;
    const char *region;
    const char *namespace;
    const char *const *origins; /* web pages that may connect */
    size_t origin_count;
    struct config_secret token;
    struct config_secret gossip_secret;
    struct config_tls tls;
};

extern const struct yaml_shape config_log_shape;
extern const struct yaml_shape config_admin_shape;
extern const struct yaml_shape config_monitoring_shape;
extern const struct yaml_shape config_node_cluster_shape;   /* says "node" */
extern const struct yaml_shape config_bridge_cluster_shape; /* says "cluster" */

/* For tables: what is wrong with a text; NULL: nothing. */
const char *config_check_name(const char *text);    /* a metric label */
const char *config_check_label(const char *text);   /* at most 512 bytes, no control characters */
const char *config_check_cluster(const char *text); /* the same, 256 bytes */

/*
 * A file's name as it was written becomes the name of the file it means: relative ones are relative to
 * `folder`. NULL stays NULL. A file that cannot be read is reported at `node`'s key `key`.
 */
void config_resolve_file(const struct yaml_node *node, const char *key, const char *folder,
    struct yaml_errors *errors, const char **path);

/* Warn at `node`'s key `key` when everybody on this machine can read the secret in `path`. NULL is allowed. */
void config_warn_of_readers(
    const struct yaml_node *node, const char *key, const char *path, struct yaml_errors *errors);

/* config_resolve_file() for the three files of a `tls` group, and the warning for its key. */
void config_tls_resolve(struct config_tls *tls, const char *folder, struct yaml_errors *errors);

/* yaml_doc_take(), which reports a lack of memory at the top of the file. */
MUST_CHECK void *config_take(struct yaml_doc *doc, size_t size, struct yaml_errors *errors);

/* The folder that `path` is in, absolute, for config_resolve_file. Lives as long as the document. */
const char *config_folder(struct yaml_doc *doc, const char *path);

/* Cross checks, the files of `tls`, and the secrets. Sets `advertise` when the file does not. */
void config_cluster_check(
    struct config_cluster *cluster, const char *folder, struct yaml_errors *errors);

/* The address is numeric; one that other machines can reach gets a warning. */
/* Also reads the token; it lives as long as the document. */
void config_admin_check(struct config_admin *admin, const char *folder, struct yaml_errors *errors);

/* The one line of text in a file, without white space around it. Blocks. false: the file is unreadable, or has no such line. */
MUST_CHECK bool config_secret_read(const char *path, char text[CONFIG_TOKEN_SIZE_MAX + 1]);

/* The token in a file, without white space around it. Blocks. false: the file is unreadable, or has no valid token. */
MUST_CHECK bool config_token_read(const char *path, char token[CONFIG_TOKEN_SIZE_MAX + 1]);

/* Fills in and returns `tls`; NULL: plain HTTP. */
const struct ws_tls *config_admin_tls(const struct config_admin *admin, struct ws_tls *tls);

/* The same for the address. */
void config_monitoring_check(
    const struct config_monitoring *monitoring, struct yaml_errors *errors);

/* A token that changed in its file, which is still the same one, is a change too. */
void config_admin_diff(const struct config_admin *before, const struct config_admin *after,
    enum yaml_on_reload on_reload, struct config_changes *changes);

/* Two items of a list of texts that are equal are reported. */
void config_check_unique(const struct yaml_node *node, const char *key, struct yaml_errors *errors);

/* Two texts of which either may be NULL, as after an error; NULL equals nothing. */
static inline bool
config_both_equal(const char *a, const char *b)
{
    return a != NULL && b != NULL && strcmp(a, b) == 0;
}

/* The same, but NULL equals NULL: a key that is absent twice. */
static inline bool
config_same_text(const char *a, const char *b)
{
    return a == b || config_both_equal(a, b);
}

/* Whether `host` is an IP address. */
bool config_is_numeric(const char *host);

/* ---- For the engines ---- */

/* false: no memory. The list lives as long as the document. */
MUST_CHECK bool config_url_list(
    struct yaml_doc *doc, const struct value_url *urls, size_t count, struct text_list *list);

/* All of a member_config but instance_id, capabilities and isolation. false: no memory. */
MUST_CHECK bool config_cluster_member(
    const struct config_cluster *cluster, struct yaml_doc *doc, struct member_config *member);

/* What the runtime opens. `listen` and `dial` are filled in and pointed to where they are needed. */
struct runtime_cluster_port config_cluster_port(
    const struct config_cluster *cluster, struct ws_tls *listen, struct ws_tls *dial);

/*
 * `written` as an absolute path, which need not exist and lives as long as the document of `node`. NULL stays NULL. Lack of
 * memory is an error at `node`.
 */
const char *config_path(const struct yaml_node *node, const char *folder, const char *written,
    struct yaml_errors *errors);

/* NULL, or why the text is not the namespace of a cluster. */
const char *config_check_namespace(const char *text);

/* The cluster as its configuration describes it to policies: with its namespace, and of either version. */
static inline struct policy_cluster
config_policy_cluster(const struct config_cluster *cluster)
{
    return (struct policy_cluster){ .namespace = span_from_text(cluster->namespace) };
}

#endif
