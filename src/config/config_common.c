/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_common.c - the keys both files share, and what must hold between them.
 */
#include "config/config_common.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <arpa/inet.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/shell_quote.h"
#include "core/limits.h"
#include "core/member/peers/peer.h"
#include "node/node.h"

/* Messages say these numbers. */
static_assert(CONFIG_NAME_SIZE_MAX == 64, "the size is written out below");
static_assert(NAME_SIZE_MAX == 512, "the size is written out below");
static_assert(PEER_TEXT_MAX == 256, "the size is written out below");

/* ---- What a text may be ---- */

const char *
config_check_name(const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    size_t size = strlen(text);
    if (size > CONFIG_NAME_SIZE_MAX) {
        return "is longer than 64 bytes";
    }
    return strspn(text, allowed) == size
               ? NULL
               : "has characters other than letters, digits, '-', '_' and '.'";
}

const char *
config_check_label(const char *text)
{
    if (strlen(text) > NAME_SIZE_MAX) {
        return "is longer than 512 bytes";
    }
    return ascii_has_control(span_from_text(text)) ? "has a control character, such as a line break"
                                                   : NULL;
}

const char *
config_check_cluster(const char *text)
{
    return strlen(text) > PEER_TEXT_MAX ? "is longer than 256 bytes" : config_check_label(text);
}

bool
config_is_numeric(const char *host)
{
    struct in6_addr ipv6;
    struct in_addr ipv4;
    return inet_pton(AF_INET, host, &ipv4) == 1 || inet_pton(AF_INET6, host, &ipv6) == 1;
}

static bool
is_wildcard(const char *host)
{
    struct in6_addr ipv6;
    struct in_addr ipv4;
    if (inet_pton(AF_INET, host, &ipv4) == 1) {
        return ipv4.s_addr == htonl(INADDR_ANY);
    }
    return inet_pton(AF_INET6, host, &ipv6) == 1 && memcmp(&ipv6, &in6addr_any, sizeof(ipv6)) == 0;
}

/* ---- Keys ---- */

static const struct yaml_choice levels[] = {
    { "error", LOG_LEVEL_ERROR },
    { "warn", LOG_LEVEL_WARN },
    { "info", LOG_LEVEL_INFO },
    { "debug", LOG_LEVEL_DEBUG },
    { NULL, 0 },
};
static const struct yaml_choice formats[] = {
    { "text", LOG_SINK_TEXT },
    { "json", LOG_SINK_JSON },
    { NULL, 0 },
};
static const struct yaml_key log_keys[] = {
    YAML_CHOICE(struct config_log, level, levels, "level", .fallback = "info"),
    YAML_CHOICE(struct config_log, format, formats, "format", .fallback = "text"),
};
const struct yaml_shape config_log_shape =
    YAML_SHAPE(struct config_log, log_keys, "log", .on_reload = YAML_LIVE);

static const struct yaml_key tls_keys[] = {
    YAML_TEXT(struct config_tls, cert_file, "cert_file", .required = true),
    YAML_TEXT(struct config_tls, key_file, "key_file", .required = true),
    YAML_TEXT(struct config_tls, ca_file, "ca_file", .required = true),
    YAML_BOOLEAN(struct config_tls, require_client_cert, "require_client_cert", .fallback = "true"),
};
static const struct yaml_shape tls_shape =
    YAML_SHAPE(struct config_tls, tls_keys, "tls", .on_reload = YAML_RESTART);

/* As browsers write it: scheme, host and port, and nothing behind them. */
static const char *
check_origin(const char *text)
{
    const char *mark = strstr(text, "://");
    if (strcmp(text, "*") == 0 || strcmp(text, "null") == 0) {
        return NULL;
    }
    bool good =
        mark != NULL && mark != text && mark[3] != '\0' && strpbrk(&mark[3], "/?#@ ") == NULL;
    return good ? NULL : "is not an origin; write https://HOST, https://HOST:PORT, or '*' for any";
}

const char *
config_check_namespace(const char *text)
{
    const struct span name = span_from_text(text);
    if (name.size == 0 || name.size > SPELLING_NAMESPACE_SIZE_MAX || text[0] == '.' ||
        text[name.size - 1] == '.' || strpbrk(text, " \t\n*?{}\\") != NULL) {
        return "is not a namespace; write the servers' default_rpc_namespace, such as app";
    }
    return dialect_is_reserved(name) ? "is reserved for MPREG's own commands" : NULL;
}

static const struct yaml_key cluster_keys[] = {
    YAML_TEXT(struct config_cluster, cluster_id, "cluster_id", .required = true,
        .check = config_check_cluster, .on_reload = YAML_RESTART),
    YAML_URL(struct config_cluster, listen, "listen", .required = true, .on_reload = YAML_RESTART),
    YAML_URL(struct config_cluster, advertise, "advertise", .on_reload = YAML_RESTART),
    YAML_URLS(struct config_cluster, seeds, seed_count, "seeds", .or_one = true,
        .max = LIST_COUNT_MAX, .on_reload = YAML_LIVE),
    YAML_TEXTS(struct config_cluster, resources, resource_count, "resources", .or_one = true,
        .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label, .on_reload = YAML_RESTART),
    YAML_TEXTS(struct config_cluster, tags, tag_count, "tags", .or_one = true,
        .max = CLUSTER_LIST_COUNT_MAX, .check = config_check_label, .on_reload = YAML_RESTART),
    YAML_TEXT(struct config_cluster, region, "region", .fallback = "local",
        .check = config_check_label, .on_reload = YAML_RESTART),
    YAML_TEXT(struct config_cluster, namespace, "namespace", .fallback = SPELLING_NAMESPACE_DEFAULT,
        .check = config_check_namespace, .on_reload = YAML_RESTART),
    YAML_TEXTS(struct config_cluster, origins, origin_count, "allowed_origins", .or_one = true,
        .max = LIST_COUNT_MAX, .check = check_origin, .on_reload = YAML_RESTART),
    YAML_TEXT(struct config_cluster, token.file, "token_file", .on_reload = YAML_LIVE),
    YAML_TEXT(
        struct config_cluster, gossip_secret.file, "gossip_secret_file", .on_reload = YAML_LIVE),
    YAML_GROUP(struct config_cluster, tls, &tls_shape, "tls"),
};
const struct yaml_shape config_node_cluster_shape =
    YAML_SHAPE(struct config_cluster, cluster_keys, "node");
const struct yaml_shape config_bridge_cluster_shape =
    YAML_SHAPE(struct config_cluster, cluster_keys, "cluster");

/* ---- Files ---- */

const char *
config_folder(struct yaml_doc *doc, const char *path)
{
    const char *slash = strrchr(path, '/');
    struct span folder =
        yaml_doc_copy(doc, slash == NULL ? SPAN(".") : span_from(path, (size_t)(slash - path) + 1));
    char absolute[PATH_MAX];
    if (folder.data == NULL) {
        return ".";
    }
    struct span real = realpath((const char *)folder.data, absolute) == NULL
                           ? SPAN_NONE
                           : yaml_doc_copy(doc, span_from_text(absolute));
    return (const char *)(real.data == NULL ? folder.data : real.data);
}

const char *
config_path(const struct yaml_node *node, const char *folder, const char *written,
    struct yaml_errors *errors)
{
    if (written == NULL || written[0] == '/') {
        return written;
    }
    size_t size = strlen(folder) + 1 + strlen(written) + 1;
    char *joined = yaml_doc_take(node->doc, size);
    if (joined == NULL) {
        YAML_FAIL(errors, node, "the file needs too much memory");
        return written;
    }
    (void)snprintf(joined, size, "%s/%s", folder, written);
    return joined;
}

void
config_resolve_file(const struct yaml_node *node, const char *key, const char *folder,
    struct yaml_errors *errors, const char **path)
{
    if (*path == NULL) {
        return;
    }
    const struct yaml_node *value = yaml_find(node, key);
    *path = config_path(node, folder, *path, errors);
    if (access(*path, R_OK) != 0) {
        YAML_FAIL(errors, value, "%s: cannot read '%s': %s", yaml_path(value).text, *path,
            strerror(errno));
    }
}

void
config_warn_of_readers(
    const struct yaml_node *node, const char *key, const char *path, struct yaml_errors *errors)
{
    struct stat status;
    if (path != NULL && stat(path, &status) == 0 && (status.st_mode & S_IRWXO) != 0) {
        YAML_WARN(errors, yaml_find(node, key), "%s%s%s: everybody on this machine can read '%s'",
            node->parent == NULL ? "" : yaml_path(node).text, node->parent == NULL ? "" : ".", key,
            path);
        yaml_errors_hint(errors, "chmod 640 %s", shell_quote_path(path).text);
    }
}

void
config_tls_resolve(struct config_tls *tls, const char *folder, struct yaml_errors *errors)
{
    config_resolve_file(tls->yaml, "cert_file", folder, errors, &tls->cert_file);
    config_resolve_file(tls->yaml, "key_file", folder, errors, &tls->key_file);
    config_resolve_file(tls->yaml, "ca_file", folder, errors, &tls->ca_file);
    config_warn_of_readers(tls->yaml, "key_file", tls->key_file, errors);
}

void *
config_take(struct yaml_doc *doc, size_t size, struct yaml_errors *errors)
{
    void *taken = yaml_doc_take(doc, size);
    if (taken == NULL) {
        YAML_FAIL(errors, yaml_doc_root(doc), "the configuration needs too much memory");
    }
    return taken;
}

/* ---- Cross checks ---- */

static bool
same_text(const void *item, const void *key)
{
    return strcmp(((const struct yaml_node *)item)->text, key) == 0;
}

void
config_check_unique(const struct yaml_node *node, const char *key, struct yaml_errors *errors)
{
    static const struct hash_key hash_key = { .k0 = 0, .k1 = 0 };
    const struct yaml_node *list = yaml_find(node, key);
    struct mem mem;
    struct map seen;
    if (list == NULL || list->kind != YAML_SEQUENCE) {
        return;
    }
    mem_init(&mem, YAML_MEMORY_MAX);
    map_init(&seen, &mem, same_text);
    for (struct yaml_node *item = list->first; item != NULL; item = item->next) {
        uint64_t hash = hash_bytes(&hash_key, span_from_text(item->text));
        const struct yaml_node *first = map_find(&seen, hash, item->text);
        if (item->kind != YAML_SCALAR || item->faulty) {
            continue;
        }
        if (first != NULL) {
            YAML_FAIL(errors, item, "%s: %s is named twice; the first is in line %u, column %u",
                yaml_path(list).text, value_quote(item->text).text, first->line, first->column);
        } else if (!map_insert(&seen, hash, item)) {
            YAML_FAIL(errors, list, "%s needs too much memory", yaml_path(list).text);
            break;
        }
    }
    map_destroy(&seen);
}

static void
check_url_size(
    const struct yaml_node *node, const struct value_url *url, struct yaml_errors *errors)
{
    if (url->text != NULL && node != NULL && strlen(url->text) > PEER_TEXT_MAX) {
        YAML_FAIL(errors, node, "%s is longer than 256 bytes", yaml_path(node).text);
    }
}

static void
check_listen(struct config_cluster *cluster, struct yaml_errors *errors)
{
    const struct yaml_node *node = cluster->yaml;
    const struct value_url *listen = &cluster->listen;
    const struct value_url *advertise = &cluster->advertise;
    const struct yaml_node *place = yaml_find(node, "listen");
    check_url_size(yaml_find(node, "advertise"), advertise, errors);
    if (advertise->text != NULL && is_wildcard(advertise->address.host)) {
        YAML_FAIL(errors, yaml_find(node, "advertise"), "%s.advertise: nobody can dial '%s'",
            yaml_path(node).text, advertise->text);
        yaml_errors_hint(errors, "write the name or address that other nodes reach this one by");
    }
    if (listen->text == NULL) {
        return;
    }
    if (!config_is_numeric(listen->address.host)) {
        YAML_FAIL(errors, place, "%s.listen: '%s' is not an IP address", yaml_path(node).text,
            listen->address.host);
        if (http_host_is_loopback(span_from_text(listen->address.host))) {
            yaml_errors_hint(errors, "write %s://127.0.0.1:%u", listen->secure ? "wss" : "ws",
                (unsigned)listen->address.port);
        } else {
            yaml_errors_hint(errors,
                "listen on an IP address of this host, and give the name with advertise: %s",
                listen->text);
        }
    } else if (is_wildcard(listen->address.host) && yaml_find(node, "advertise") == NULL) {
        YAML_FAIL(errors, place,
            "%s.listen: nobody can dial '%s', which would be this one's address in the cluster",
            yaml_path(node).text, listen->text);
        yaml_errors_hint(errors,
            "add advertise: %s://NAME:%u with the name or address that other nodes reach it by",
            listen->secure ? "wss" : "ws", (unsigned)listen->address.port);
    }
    if (advertise->text == NULL) {
        cluster->advertise = *listen;
    }
}

static void
check_seeds(const struct config_cluster *cluster, struct yaml_errors *errors)
{
    const struct yaml_node *list = yaml_find(cluster->yaml, "seeds");
    config_check_unique(cluster->yaml, "seeds", errors);
    for (size_t i = 0; i < cluster->seed_count; i++) {
        const struct value_url *seed = &cluster->seeds[i];
        const struct yaml_node *item =
            list->kind == YAML_SEQUENCE ? yaml_item(list, (uint32_t)i) : list;
        check_url_size(item, seed, errors);
        if (cluster->advertise.text != NULL && strcmp(seed->text, cluster->advertise.text) == 0) {
            YAML_FAIL(
                errors, item, "%s: '%s' is this process itself", yaml_path(item).text, seed->text);
            yaml_errors_hint(errors, "name other nodes of the cluster");
        }
        if (seed->secure && yaml_find(cluster->yaml, "tls") == NULL) {
            YAML_FAIL(
                errors, item, "%s: '%s' needs certificates", yaml_path(item).text, seed->text);
            yaml_errors_hint(errors, "add %s.tls with cert_file, key_file and ca_file",
                yaml_path(cluster->yaml).text);
        }
    }
}

static void
check_tls(struct config_cluster *cluster, const char *folder, struct yaml_errors *errors)
{
    struct config_tls *tls = &cluster->tls;
    bool used = cluster->listen.secure || cluster->advertise.secure;
    if (cluster->listen.text != NULL && cluster->listen.secure &&
        yaml_find(cluster->yaml, "tls") == NULL) {
        YAML_FAIL(errors, yaml_find(cluster->yaml, "listen"), "%s.listen: '%s' needs certificates",
            yaml_path(cluster->yaml).text, cluster->listen.text);
        yaml_errors_hint(errors, "add %s.tls with cert_file, key_file and ca_file",
            yaml_path(cluster->yaml).text);
    }
    if (tls->yaml == NULL) {
        return;
    }
    config_tls_resolve(tls, folder, errors);
    for (size_t i = 0; i < cluster->seed_count; i++) {
        used = used || cluster->seeds[i].secure;
    }
    if (!used) {
        YAML_WARN(errors, tls->yaml->key, "%s has no effect: neither listen nor a seed is wss://",
            yaml_path(tls->yaml).text);
    }
}

static void
read_secret(const struct yaml_node *node, const char *key, const char *folder,
    struct yaml_errors *errors, struct config_secret *secret)
{
    char text[CONFIG_TOKEN_SIZE_MAX + 1];
    const size_t errors_before = errors->error_count;
    config_resolve_file(node, key, folder, errors, &secret->file);
    if (secret->file == NULL || errors->error_count > errors_before) {
        return;
    }
    config_warn_of_readers(node, key, secret->file, errors);
    if (!config_secret_read(secret->file, text)) {
        YAML_FAIL(errors, yaml_find(node, key),
            "%s.%s: '%s' does not contain one line of 1 to 512 bytes", yaml_path(node).text, key,
            secret->file);
        yaml_errors_hint(errors, "write only the value that the servers have, without quotes");
        return;
    }
    char *copy = config_take(node->doc, strlen(text) + 1, errors);
    secret->text = copy == NULL ? NULL : memcpy(copy, text, strlen(text) + 1);
}

void
config_cluster_check(struct config_cluster *cluster, const char *folder, struct yaml_errors *errors)
{
    if (cluster->yaml == NULL) {
        return;
    }
    check_listen(cluster, errors);
    check_seeds(cluster, errors);
    check_tls(cluster, folder, errors);
    read_secret(cluster->yaml, "token_file", folder, errors, &cluster->token);
    read_secret(cluster->yaml, "gossip_secret_file", folder, errors, &cluster->gossip_secret);
    config_check_unique(cluster->yaml, "resources", errors);
    config_check_unique(cluster->yaml, "tags", errors);
}

/* ---- For the engines ---- */

bool
config_url_list(
    struct yaml_doc *doc, const struct value_url *urls, size_t count, struct text_list *list)
{
    const char **texts = yaml_doc_take(doc, (count + 1) * sizeof(*texts));
    if (texts == NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        texts[i] = urls[i].text;
    }
    return yaml_doc_texts(doc, texts, count, list);
}

bool
config_cluster_member(
    const struct config_cluster *cluster, struct yaml_doc *doc, struct member_config *member)
{
    *member = (struct member_config){
        .cluster_id = span_from_text(cluster->cluster_id),
        .url = span_from_text(cluster->advertise.text),
        .region = span_from_text(cluster->region),
        .namespace = span_from_text(cluster->namespace),
        .dials_tls = cluster->tls.yaml != NULL,
        .function_count_max = CATALOG_FUNCTIONS_MAX,
        .call_timeout_ns = NODE_REQUEST_TIMEOUT_NS,
    };
    return config_url_list(doc, cluster->seeds, cluster->seed_count, &member->seeds) &&
           yaml_doc_texts(doc, cluster->resources, cluster->resource_count, &member->resources) &&
           yaml_doc_texts(doc, cluster->tags, cluster->tag_count, &member->tags);
}

struct runtime_cluster_port
config_cluster_port(
    const struct config_cluster *cluster, struct ws_tls *listen, struct ws_tls *dial)
{
    const struct config_tls *tls = &cluster->tls;
    *dial = (struct ws_tls){
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
    *listen = *dial;
    listen->require_client_cert = tls->require_client_cert;
    return (struct runtime_cluster_port){
        .address = cluster->listen.address.host,
        .port = cluster->listen.address.port,
        .origins = { .items = cluster->origins, .count = cluster->origin_count },
        .tls = cluster->listen.secure ? listen : NULL,
        .dial_tls = tls->yaml != NULL ? dial : NULL,
    };
}
