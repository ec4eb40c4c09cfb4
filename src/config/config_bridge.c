/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_bridge.c - the keys of bridge.yaml, what must hold between them and with the policies.
 */
#include "config/config_bridge.h"

#include <assert.h>
#include <string.h>

#include "config/config_common.h"
#include "config/config_peers.h"
#include "config/config_renames.h"
#include "config/config_write.h"
#include "core/limits.h"

static_assert(CONFIG_NAME_SIZE_MAX <= LINK_BRIDGE_NAME_MAX, "the partner takes our name");
static_assert(RIB_LINKS_MAX <= LINK_LINKS_MAX, "the transport has room for each link");

/* ---- Keys ---- */

static const char *
check_identity(const char *text)
{
    return tls_identity_pattern_fault(span_from_text(text));
}

static const char *
check_network(const char *text)
{
    struct link_network network;
    return link_network_read(text, &network)
               ? NULL
               : "is neither an IP address nor a network such as 10.0.0.0/24";
}

static const struct yaml_key name_keys[] = {
    YAML_TEXT(
        struct config_bridge_name, name, "name", .required = true, .check = config_check_name),
    YAML_TEXT(struct config_bridge_name, federation, "federation", .required = true,
        .check = config_check_federation),
};
static const struct yaml_shape name_shape =
    YAML_SHAPE(struct config_bridge_name, name_keys, "bridge", .on_reload = YAML_RESTART);

static const struct yaml_key tls_keys[] = {
    YAML_TEXT(struct config_bridge_tls, cert_file, "cert_file", .required = true),
    YAML_TEXT(struct config_bridge_tls, key_file, "key_file", .required = true),
    YAML_TEXT(struct config_bridge_tls, ca_file, "ca_file"),
    YAML_TEXT(struct config_bridge_tls, crl_file, "crl_file"),
    YAML_TEXT(struct config_bridge_tls, identity, "identity", .fallback = TLS_IDENTITY_DEFAULT,
        .check = check_identity),
};
static const struct yaml_shape tls_shape =
    YAML_SHAPE(struct config_bridge_tls, tls_keys, "tls", .on_reload = YAML_LIVE);

#define NO_HANDSHAKES "to accept no connections, leave link_listen out"

static const struct yaml_key handshake_keys[] = {
    YAML_RATE(
        struct config_link_handshakes, rate, "rate", .fallback = "100/s", .zero = NO_HANDSHAKES),
    YAML_NUMBER(
        struct config_link_handshakes, burst, "burst", .fallback = "200", .zero = NO_HANDSHAKES),
};
static const struct yaml_shape handshake_shape = YAML_SHAPE(
    struct config_link_handshakes, handshake_keys, "link_handshakes", .on_reload = YAML_RESTART);

/* A base of hours would be a mistake; so would a link that is never stable. */
#define RETRY_MAX_NS (60 * 60 * SEC_NS)

static const struct yaml_key retry_keys[] = {
    YAML_DURATION(struct config_retry, base_ns, "base", .fallback = "250ms", .min = 10 * MS_NS,
        .max = RETRY_MAX_NS),
    YAML_DURATION(struct config_retry, cap_ns, "cap", .fallback = "10s", .min = 10 * MS_NS,
        .max = RETRY_MAX_NS),
    YAML_DURATION(struct config_retry, stable_ns, "stable", .fallback = "30s", .max = RETRY_MAX_NS),
};
static const struct yaml_shape retry_shape =
    YAML_SHAPE(struct config_retry, retry_keys, "retry", .on_reload = YAML_LIVE);

/* Links are damped unless the file says otherwise, functions are not. */
#define DAMPING_KEYS(enabled_)                                                                     \
    YAML_BOOLEAN(struct config_damping, enabled, "enabled", .fallback = (enabled_)),               \
        YAML_DURATION(struct config_damping, half_life_ns, "half_life", .fallback = "1m",          \
            .min = SEC_NS, .max = 3600 * SEC_NS),                                                  \
        YAML_NUMBER(struct config_damping, suppress, "suppress", .fallback = "3000", .min = 2,     \
            .max = DAMPING_PENALTY_MAX),                                                           \
        YAML_NUMBER(struct config_damping, reuse, "reuse", .fallback = "1000", .min = 1,           \
            .max = DAMPING_PENALTY_MAX),                                                           \
        YAML_DURATION(struct config_damping, max_suppress_ns, "max_suppress", .fallback = "5m",    \
            .min = SEC_NS, .max = 24 * 3600 * SEC_NS)

static const struct yaml_key link_damping_keys[] = { DAMPING_KEYS("true") };
static const struct yaml_shape link_damping_shape = YAML_SHAPE(struct config_damping,
    link_damping_keys, "damping.links", .shorthand = &link_damping_keys[0], .on_reload = YAML_LIVE);

static const struct yaml_key function_damping_keys[] = { DAMPING_KEYS("false") };
static const struct yaml_shape function_damping_shape =
    YAML_SHAPE(struct config_damping, function_damping_keys, "damping.functions",
        .shorthand = &function_damping_keys[0], .on_reload = YAML_LIVE);

static const struct yaml_key damping_keys[] = {
    YAML_GROUP(struct config_dampings, links, &link_damping_shape, "links"),
    YAML_GROUP(struct config_dampings, functions, &function_damping_shape, "functions"),
};
static const struct yaml_shape damping_shape =
    YAML_SHAPE(struct config_dampings, damping_keys, "damping");

static const struct yaml_key breaker_keys[] = {
    YAML_NUMBER(
        struct config_breaker, failures, "failures", .fallback = "5", .min = 0, .max = 1000000),
    YAML_DURATION(struct config_breaker, open_ns, "open_time", .fallback = "10s",
        .min = 100 * MS_NS, .max = 3600 * SEC_NS),
};
static const struct yaml_shape breaker_shape =
    YAML_SHAPE(struct config_breaker, breaker_keys, "breaker", .on_reload = YAML_LIVE);

static const struct yaml_key access_log_keys[] = {
    YAML_TEXT(struct config_access_log, file, "file", .required = true),
    YAML_NUMBER(struct config_access_log, sample, "sample", .fallback = "1", .min = 1),
    YAML_BOOLEAN(struct config_access_log, errors_only, "errors_only"),
};
static const struct yaml_shape access_log_shape = YAML_SHAPE(struct config_access_log,
    access_log_keys, "access_log", .shorthand = &access_log_keys[0], .on_reload = YAML_LIVE);

static const char *
check_resume_buffer(const char *text)
{
    uint64_t size = 0;
    bool is_size =
        value_read_size(text, &size) == VALUE_OK && size >= 4096 && size <= UINT64_C(1) << 30;
    return is_size || strcmp(text, "auto") == 0 ? NULL
                                                : "is neither auto nor a size from 4KiB to 1GiB";
}

static const struct yaml_key file_keys[] = {
    YAML_GROUP(struct config_bridge, bridge, &name_shape, "bridge", .required = true),
    YAML_GROUP(
        struct config_bridge, cluster, &config_bridge_cluster_shape, "cluster", .required = true),
    YAML_GROUP(struct config_bridge, tls, &tls_shape, "tls"),
    YAML_ADDRESS(struct config_bridge, link_listen, "link_listen", .on_reload = YAML_RESTART),
    YAML_GROUP(struct config_bridge, link_handshakes, &handshake_shape, "link_handshakes"),
    YAML_TEXTS(struct config_bridge, proxies, proxy_count, "proxy_protocol_from", .or_one = true,
        .max = 64, .check = check_network, .on_reload = YAML_RESTART),
    YAML_TEXTS(struct config_bridge, front_ends, front_end_count, "forwarded_for_from",
        .or_one = true, .max = 64, .check = check_network, .on_reload = YAML_LIVE),
    YAML_GROUPS(struct config_bridge, links, link_count, &config_link_shape, "links",
        .max = RIB_LINKS_MAX, .on_reload = YAML_LIVE),
    YAML_TEXT(struct config_bridge, peers_dir, "peers_dir", .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, keepalive_ns, "keepalive", .fallback = "2s",
        .min = LINK_KEEPALIVE_MIN_NS, .max = LINK_KEEPALIVE_MAX_NS, .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, dial_timeout_ns, "dial_timeout", .fallback = "5s",
        .min = 100 * MS_NS, .max = 60 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, resume_window_ns, "resume_window", .fallback = "30s",
        .min = 0, .max = 600 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_TEXT(struct config_bridge, resume_buffer, "resume_buffer", .fallback = "auto",
        .check = check_resume_buffer, .free_text = true, .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, live.leave_time_ns, "leave_time", .fallback = "35s",
        .omit_absent = true, .max = 600 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, live.restart_grace_ns, "restart_grace", .fallback = "10s",
        .max = 60 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, live.stale_time_ns, "stale_time", .fallback = "2m",
        .min = 0, .max = 3600 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_GROUP(struct config_bridge, retry, &retry_shape, "retry"),
    YAML_GROUP(struct config_bridge, damping, &damping_shape, "damping"),
    YAML_GROUP(struct config_bridge, breaker, &breaker_shape, "breaker"),
    YAML_DURATION(struct config_bridge, live.hold_down_ns, "hold_down", .fallback = "0s", .min = 0,
        .max = 3600 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_DURATION(struct config_bridge, live.advertisement_interval_ns, "advertisement_interval",
        .fallback = "0s", .min = 0, .max = 300 * SEC_NS, .on_reload = YAML_LIVE),
    YAML_TEXTS(struct config_bridge, policies, policy_count, "policies", .or_one = true,
        .max = RIB_LINKS_MAX, .on_reload = YAML_LIVE),
    YAML_BOOLEAN(struct config_bridge, watch_policies, "watch_policies", .on_reload = YAML_LIVE),
    YAML_BOOLEAN(struct config_bridge, watch_files, "watch_files", .on_reload = YAML_LIVE),
    YAML_GROUP(struct config_bridge, admin, &config_admin_shape, "admin"),
    YAML_GROUP(struct config_bridge, monitoring, &config_monitoring_shape, "monitoring"),
    YAML_GROUP(struct config_bridge, alerts, &config_alerts_shape, "alerts"),
    YAML_TEXT(struct config_bridge, state_dir, "state_dir", .on_reload = YAML_RESTART),
    YAML_SIZE(struct config_bridge, state_max, "state_max", .fallback = "256MiB",
        .min = (uint64_t)4 * 1024 * 1024, .on_reload = YAML_RESTART),
    YAML_GROUP(struct config_bridge, access_log, &access_log_shape, "access_log"),
    YAML_BOOLEAN(struct config_bridge, error_messages, "error_messages", .fallback = "true",
        .omit_absent = true, .on_reload = YAML_LIVE),
    YAML_BOOLEAN(struct config_bridge, confine, "confine", .fallback = "true", .omit_absent = true,
        .on_reload = YAML_RESTART),
    YAML_GROUP(struct config_bridge, log, &config_log_shape, "log"),
    YAML_SIZE(struct config_bridge, live.memory_max, "memory_max",
        .fallback = CONFIG_MEMORY_DEFAULT_TEXT, .min = CONFIG_MEMORY_MIN, .on_reload = YAML_LIVE),
};
const struct yaml_shape config_bridge_shape =
    YAML_SHAPE(struct config_bridge, file_keys, "this file");

/* ---- Links ---- */

struct loader {
    struct config_bridge *config;
    struct yaml_errors *errors;
    const char *folder;
    const struct yaml_environment *environment;
    enum config_loading loading;
};

static void
check_link(struct loader *loader, const struct config_link *link)
{
    const struct config_bridge *config = loader->config;
    const char *own = config->bridge.federation;
    if (config_both_equal(own, link->federation)) {
        YAML_FAIL(loader->errors, yaml_find(link->yaml, "federation"),
            "%s.federation: '%s' is the bridge's own federation", yaml_path(link->yaml).text, own);
        yaml_errors_hint(loader->errors,
            "a link leads to another federation; bridges of one federation need no link");
    }
    if (link->accept && config->link_listen.port == 0 &&
        yaml_find(config->yaml, "link_listen") == NULL) {
        YAML_FAIL(loader->errors, yaml_find(link->yaml, "accept"),
            "%s.accept: nobody can dial this bridge without link_listen",
            yaml_path(link->yaml).text);
        yaml_errors_hint(loader->errors, "add link_listen: 0.0.0.0:9443");
    }
}

static void
check_trust(struct loader *loader, const struct config_link *link)
{
    const struct config_bridge_tls *tls = &loader->config->tls;
    if (tls->yaml != NULL && yaml_find(tls->yaml, "ca_file") == NULL &&
        yaml_find(link->yaml, "ca_file") == NULL) {
        YAML_FAIL(loader->errors, link->yaml, "%s has no ca_file, and tls has none",
            yaml_path(link->yaml).text);
        yaml_errors_hint(
            loader->errors, "add ca_file to the link, with the authority of the partner");
    }
    if (tls->crl_file != NULL && link->ca_file != NULL && link->crl_file == NULL) {
        YAML_WARN(loader->errors, link->yaml,
            "%s has its own ca_file, so tls.crl_file does not apply to it",
            yaml_path(link->yaml).text);
        yaml_errors_hint(loader->errors, "add crl_file to the link to check its revocations");
    }
}

static void
check_links(struct loader *loader)
{
    const struct config_bridge *config = loader->config;
    bool accepts = false;
    for (size_t i = 0; i < config->link_count; i++) {
        check_link(loader, &config->links[i]);
        check_trust(loader, &config->links[i]);
        config_link_check(&config->links[i],
            config->links[i].yaml->doc == config->doc ? loader->folder : config->peers_dir,
            loader->errors);
        accepts = accepts || config->links[i].accept;
        for (size_t j = 0; j < i; j++) {
            config_link_check_pair(
                &config->links[j], &config->links[i], config->tls.ca_file, loader->errors);
        }
    }
    const struct yaml_node *links = yaml_find(config->yaml, "links");
    const struct yaml_node *listen = yaml_find(config->yaml, "link_listen");
    if (config->link_count > 0 && yaml_find(config->yaml, "tls") == NULL) {
        YAML_FAIL(
            loader->errors, links == NULL ? config->yaml : links->key, "links need certificates");
        yaml_errors_hint(loader->errors, "add tls with cert_file, key_file and ca_file");
    }
    if (config->link_count == 0 && config->peers_dir == NULL &&
        (links == NULL || links->count == 0)) {
        YAML_WARN(loader->errors, links == NULL ? yaml_doc_root(config->doc) : links->key,
            "there is no link: the bridge connects to no other federation");
    }
    if (config->link_listen.port == 0) {
        return;
    }
    if (!config_is_numeric(config->link_listen.host)) {
        YAML_FAIL(loader->errors, listen, "link_listen: '%s' is not an IP address",
            config->link_listen.host);
        yaml_errors_hint(loader->errors,
            strcmp(config->link_listen.host, "localhost") == 0
                ? "write 127.0.0.1:%u"
                : "write an IP address of this host, with port %u",
            (unsigned)config->link_listen.port);
    }
    if (!accepts && config->peers_dir == NULL) {
        YAML_WARN(loader->errors, listen, "link_listen: no link has accept: true");
    }
}

static void
check_tls(struct loader *loader)
{
    struct config_bridge_tls *tls = &loader->config->tls;
    if (tls->yaml == NULL) {
        return;
    }
    const struct yaml_node *node = tls->yaml;
    config_resolve_file(node, "cert_file", loader->folder, loader->errors, &tls->cert_file);
    config_resolve_file(node, "key_file", loader->folder, loader->errors, &tls->key_file);
    config_resolve_file(node, "ca_file", loader->folder, loader->errors, &tls->ca_file);
    config_resolve_file(node, "crl_file", loader->folder, loader->errors, &tls->crl_file);
    config_warn_of_readers(node, "key_file", tls->key_file, loader->errors);
}

static void
check_retry(struct loader *loader)
{
    const struct config_retry *retry = &loader->config->retry;
    if (retry->base_ns <= retry->cap_ns) {
        return;
    }
    /* One of the two is there: the defaults are in order. */
    const struct yaml_node *base = yaml_find(retry->yaml, "base");
    const struct yaml_node *cap = yaml_find(retry->yaml, "cap");
    YAML_FAIL(loader->errors, cap != NULL ? cap : base,
        "retry: base (%llu ms) is longer than cap (%llu ms)",
        (unsigned long long)(retry->base_ns / MS_NS), (unsigned long long)(retry->cap_ns / MS_NS));
    yaml_errors_hint(loader->errors, "pauses between dials grow from base to cap");
}

/* ---- Damping ---- */

struct damping_config
config_damping_describe(const struct config_damping *damping)
{
    return (struct damping_config){
        .half_life_ns = damping->enabled ? damping->half_life_ns : 0,
        .max_suppress_ns = damping->max_suppress_ns,
        .suppress = damping->suppress,
        .reuse = damping->reuse,
    };
}

/* Where the key is, or else the mapping that it is missing in, or else `root`. */
static struct yaml_place
place_of(const struct config_damping *damping, const char *key, const struct yaml_node *root)
{
    const struct yaml_node *node = damping->yaml;
    const struct yaml_node *value = yaml_find(node, key);
    return yaml_place(value != NULL ? value : node != NULL ? node : root);
}

/* Defaults can be wrong beside what a file says; what is in no place of it is reported at `root`. */
static void
check_damping(const struct config_damping *damping, const char *name, const struct yaml_node *root,
    struct yaml_errors *errors)
{
    struct damping_config config = config_damping_describe(damping);
    if (!damping_is_on(&config)) {
        return;
    }
    if (damping->reuse >= damping->suppress) {
        yaml_errors_add(errors, YAML_ERROR, place_of(damping, "reuse", root),
            "damping.%s: reuse (%u) is not below suppress (%u)", name, (unsigned)damping->reuse,
            (unsigned)damping->suppress);
        yaml_errors_hint(errors, "suppression ends when the penalty has fallen to reuse");
    } else if (damping_ceiling(&config) < damping->suppress) {
        yaml_errors_add(errors, YAML_ERROR, place_of(damping, "max_suppress", root),
            "damping.%s: nothing would ever be suppressed: no penalty exceeds %u", name,
            (unsigned)damping_ceiling(&config));
        yaml_errors_hint(errors,
            "a penalty is capped so that it falls to reuse within max_suppress; make max_suppress "
            "longer, half_life shorter, or suppress lower");
    }
}

/* ---- Policies ---- */

static void
describe_bridge(const struct loader *loader, struct policy_set_bridge *bridge)
{
    struct config_bridge *config = loader->config;
    bridge->file = yaml_doc_name(config->doc);
    bridge->federation = config->bridge.federation;
    if (!config_bridge_align(config, NULL, NULL)) {
        YAML_FAIL(loader->errors, config->yaml,
            "there are more than %u links, with those of peers_dir", RIB_LINKS_MAX);
    }
}

static void
warn_of_links_without_policy(struct loader *loader)
{
    const struct config_bridge *config = loader->config;
    for (size_t i = 0; i < config->link_count && i < RIB_LINKS_MAX; i++) {
        if (config->policy_set.of_link[i] == NULL && config->links[i].name != NULL) {
            YAML_WARN(loader->errors, config->links[i].yaml,
                "link '%s' has no policy: nothing passes", config->links[i].name);
            yaml_errors_hint(
                loader->errors, "add a file with links: [%s] to policies", config->links[i].name);
        }
    }
}

void
config_bridge_check_memory(const struct config_bridge *config, const struct policy_set *set,
    enum yaml_severity severity, struct yaml_errors *errors)
{
    if (policy_set_size(set) > config->live.memory_max / CONFIG_POLICY_MEMORY_DIVISOR) {
        yaml_errors_add(errors, severity, yaml_place(yaml_doc_root(config->doc)),
            "the policies take %zu MiB, more than half of memory_max", policy_set_size(set) >> 20);
        yaml_errors_hint(errors, "raise memory_max");
    }
}

/* A link's `policy` is one more item of `policies`. */
static void
add_link_policies(struct config_bridge *config, const char **paths)
{
    for (size_t i = 0; i < config->link_count; i++) {
        const char *path = config->links[i].policy;
        for (size_t j = 0; path != NULL && j < config->policy_count; j++) {
            path = strcmp(paths[j], path) == 0 ? NULL : path;
        }
        if (path != NULL) {
            paths[config->policy_count++] = path;
        }
    }
}

static void
load_policies(struct loader *loader)
{
    struct config_bridge *config = loader->config;
    const char **paths = config_take(config->doc,
        (config->policy_count + config->link_count + 1) * sizeof(*paths), loader->errors);
    describe_bridge(loader, &config->policy_bridge);
    policy_set_init(&config->policy_set, &config->policy_bridge);
    list_init(&config->policy_files);
    if (paths == NULL) {
        config->policy_count = 0;
        return;
    }
    config_check_unique(config->yaml, "policies", loader->errors);
    bool runs = loader->loading == CONFIG_LOAD_TO_RUN;
    bool loads =
        runs || loader->loading == CONFIG_LOAD_ALL || loader->loading == CONFIG_LOAD_LENIENTLY;
    bool whole = loads;
    for (size_t i = 0; i < config->policy_count; i++) {
        paths[i] = config_path(config->yaml, loader->folder, config->policies[i], loader->errors);
    }
    add_link_policies(config, paths);
    for (size_t i = 0; loads && i < config->policy_count; i++) {
        struct policy_file *file = policy_file_load(
            paths[i], NULL, loader->environment, &config->policy_files, loader->errors);
        whole = whole && file != NULL;
        policy_file_compact(file, runs ? POLICY_FILE_COMPACT_MAX : 0);
        if (file != NULL) {
            policy_set_add(&config->policy_set, file, loader->errors);
        }
    }
    config->policies = paths;
    if (whole) {
        warn_of_links_without_policy(loader);
    }
    if (runs) {
        config_bridge_check_memory(config, &config->policy_set, YAML_WARNING, loader->errors);
    }
}

/* ---- Loading ---- */

/* Keys that may be written without a value, as templates leave them. Not those whose absence opens something. */
const char *const config_bridge_may_be_empty[] = { "cluster.seeds", "cluster.resources",
    "cluster.tags", "cluster.allowed_origins", "link_handshakes", "proxy_protocol_from",
    "forwarded_for_from", "links", "links.connect", "links.probes", "links.probes.args", "retry",
    "damping", "breaker", "policies", "admin", "admin.allowed_hosts", "monitoring", "alerts",
    "alerts.rules", "access_log", "log", NULL };
static const char *const may_be_empty_in_peer[] = { "connect", "probes", "probes.args", NULL };

static void
add_peers(struct loader *loader)
{
    struct config_bridge *config = loader->config;
    if (config->peers_dir == NULL) {
        return;
    }
    config->peers_dir =
        config_path(config->yaml, loader->folder, config->peers_dir, loader->errors);
    config_peers_load(&config->peers, yaml_find(config->yaml, "peers_dir"), config->peers_dir,
        loader->environment, loader->errors);
    struct config_link *links = config_take(config->doc,
        (config->link_count + config->peers.count + 1) * sizeof(*links), loader->errors);
    if (links == NULL) {
        return;
    }
    for (size_t i = 0; i < config->link_count; i++) {
        links[i] = config->links[i];
    }
    config->links = links;
    for (size_t i = 0; i < config->peers.count; i++) {
        yaml_prune(config->peers.docs[i], may_be_empty_in_peer);
        yaml_read_mapping(yaml_doc_root(config->peers.docs[i]), &config_link_shape, loader->errors,
            &links[config->link_count++]);
    }
}

struct config_bridge *
config_bridge_load(const char *path, enum config_loading loading,
    const struct yaml_environment *environment, struct yaml_errors *errors)
{
    struct loader *loader =
        &(struct loader){ .errors = errors, .environment = environment, .loading = loading };
    size_t error_count = errors->error_count;
    struct yaml_doc *doc = yaml_load_file(path, environment, errors);
    if (doc == NULL) {
        return NULL;
    }
    loader->folder = config_folder(doc, path);
    struct config_bridge *config = config_take(doc, sizeof(*config), errors);
    /* A partial load accepts a node's file: mpregctl --config finds its admin interface there. */
    if (loading != CONFIG_LOAD_PARTLY && yaml_find(yaml_doc_root(doc), "node") != NULL &&
        yaml_find(yaml_doc_root(doc), "bridge") == NULL) {
        YAML_FAIL(errors, yaml_doc_root(doc), "this is a node's file; use mpreg-node --check");
        config = NULL;
    }
    if (config == NULL) {
        yaml_doc_free(doc);
        return NULL;
    }
    yaml_prune(doc, config_bridge_may_be_empty);
    yaml_read_mapping(yaml_doc_root(doc), &config_bridge_shape, errors, config);
    config->doc = doc;
    loader->config = config;
    struct config_bridge *refused =
        config_is_snapshot(environment) ? config_renames_load(path) : NULL;
    config_renames_follow(config, loader->folder, refused);
    config_cluster_check(&config->cluster, loader->folder, errors);
    add_peers(loader);
    check_tls(loader);
    check_links(loader);
    config_renames_follow_links(config, refused);
    config_bridge_free(refused);
    check_retry(loader);
    config->state_dir = config_path(config->yaml, loader->folder, config->state_dir, errors);
    config->access_log.file =
        config_path(config->yaml, loader->folder, config->access_log.file, errors);
    check_damping(&config->damping.links, "links", yaml_doc_root(doc), errors);
    check_damping(&config->damping.functions, "functions", yaml_doc_root(doc), errors);
    config->admin.tolerates_bad_tokens = config_is_snapshot(environment);
    config_admin_check(&config->admin, loader->folder, errors);
    config_monitoring_check(&config->monitoring, errors);
    config_alerts_check(
        &config->alerts, config->links, config->link_count, loader->folder, doc, errors);
    load_policies(loader);
    if (errors->error_count > error_count && loading != CONFIG_LOAD_PARTLY &&
        loading != CONFIG_LOAD_LENIENTLY) {
        config_bridge_free(config);
        return NULL;
    }
    return config;
}

void
config_bridge_free(struct config_bridge *config)
{
    if (config == NULL) {
        return;
    }
    policy_set_destroy(&config->policy_set);
    (void)policy_files_sweep(&config->policy_files);
    CHECK(list_empty(&config->policy_files)); /* whoever was given a policy has let go of it */
    for (size_t i = 0; i < config->peers.count; i++) {
        yaml_doc_free(config->peers.docs[i]);
    }
    yaml_doc_free(config->doc);
}

void
config_bridge_print(const struct config_bridge *config, FILE *out)
{
    /* The links of peers_dir are written out, and would be there twice. */
    struct config_bridge whole = *config;
    whole.peers_dir = NULL;
    config_write(out, &config_bridge_shape, &whole);
}

void
config_bridge_diff(const struct config_bridge *before, const struct config_bridge *after,
    enum yaml_on_reload on_reload, struct config_changes *changes)
{
    config_diff(&config_bridge_shape, before, after, on_reload, changes);
    config_admin_diff(&before->admin, &after->admin, on_reload, changes);
}
