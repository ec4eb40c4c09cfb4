/* SPDX-License-Identifier: Apache-2.0 */
/* config_link.c - see config_link.h. */
#include "config/config_link.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "bridge/protocol/link_session.h"
#include "config/config_common.h"
#include "core/json/json_write.h"
#include "host/system/whole_file.h"
#include "host/ws/http_head.h"

static_assert(TLS_IDENTITY_NAME_MAX == 255, "the size is written out below");
static_assert(CONFIG_NAME_SIZE_MAX < LINK_NAME_SIZE, "the transport has room for a link's name");
static_assert(VALUE_PATH_SIZE_MAX < LINK_PATH_SIZE, "the transport has room for a path");

/* Bytes a second: 64 kbit. Below that, keepalives and tables leave no room for calls. */
#define BANDWIDTH_MIN 8000u

/* ---- Probes ---- */

/* Of all arguments of a probe, as they are written: it only asks whether somebody is there. */
#define ARGS_SIZE_MAX ((size_t)4096)

/* The same as JSON: a byte is two at most, as files have no control characters; an argument has quotes and a comma. */
#define ARGS_JSON_SIZE_MAX ((size_t)16 * 1024)

#define ARGS_MAX 64

/* A hundred, every 10 s, are a quarter of an hour. */
#define IN_A_ROW_MAX 100

static_assert(2 * ARGS_SIZE_MAX + 3 * ARGS_MAX + 2 <= ARGS_JSON_SIZE_MAX, "what fits is whole");

static const struct yaml_key probe_keys[] = {
    YAML_TEXT(struct config_probe, function, "function", .names_item = true, .required = true,
        .check = config_check_label),
    YAML_TEXTS(struct config_probe, args, arg_count, "args", .or_one = true, .may_be_empty = true,
        .any_type = true, .max = ARGS_MAX),
    YAML_DURATION(struct config_probe, every_ns, "every", .fallback = "10s", .min = 100 * MS_NS,
        .max = 3600 * SEC_NS),
    YAML_DURATION(struct config_probe, timeout_ns, "timeout", .fallback = "2s", .min = 10 * MS_NS,
        .max = 60 * SEC_NS),
    YAML_NUMBER(struct config_probe, fail_after, "fail_after", .fallback = "3", .min = 1,
        .max = IN_A_ROW_MAX),
    YAML_NUMBER(
        struct config_probe, ok_after, "ok_after", .fallback = "2", .min = 1, .max = IN_A_ROW_MAX),
};
static const struct yaml_shape probe_shape =
    YAML_SHAPE(struct config_probe, probe_keys, "this probe", .on_reload = YAML_LIVE);

static void
check_probe_times(const struct config_probe *probe, struct yaml_errors *errors)
{
    const struct yaml_node *timeout = yaml_find(probe->yaml, "timeout");
    const struct yaml_node *every = yaml_find(probe->yaml, "every");
    if (probe->timeout_ns > probe->every_ns) {
        /* One of the two is there: the defaults are in order. */
        YAML_FAIL(errors, timeout != NULL ? timeout : every,
            "%s: timeout (%llu ms) is longer than every (%llu ms)", yaml_path(probe->yaml).text,
            (unsigned long long)(probe->timeout_ns / MS_NS),
            (unsigned long long)(probe->every_ns / MS_NS));
        yaml_errors_hint(errors, "a call must end before the next one begins");
    }
}

static void
check_probe_args(const struct config_probe *probe, struct yaml_errors *errors)
{
    size_t size = 0;
    for (size_t i = 0; i < probe->arg_count; i++) {
        size += strlen(probe->args[i]);
    }
    if (size > ARGS_SIZE_MAX) {
        YAML_FAIL(errors, yaml_find(probe->yaml, "args"), "%s.args are %zu bytes long; at most %zu",
            yaml_path(probe->yaml).text, size, ARGS_SIZE_MAX);
    }
}

static void
check_probe_pair(
    const struct config_probe *first, const struct config_probe *second, struct yaml_errors *errors)
{
    if (!config_both_equal(first->function, second->function)) {
        return;
    }
    struct yaml_place before = yaml_place(yaml_find(first->yaml, "function"));
    YAML_FAIL(errors, yaml_find(second->yaml, "function"),
        "%s: '%s' has a probe on this link already, in line %u, column %u",
        yaml_path(second->yaml).text, second->function, before.line, before.column);
}

/* Of one link. */
static void
check_probes(const struct config_probe *probes, size_t count, struct yaml_errors *errors)
{
    for (size_t i = 0; i < count; i++) {
        check_probe_times(&probes[i], errors);
        check_probe_args(&probes[i], errors);
        for (size_t j = 0; j < i; j++) {
            check_probe_pair(&probes[j], &probes[i], errors);
        }
    }
}

/* As mpregctl call takes its arguments. */
static void
write_args(struct buf *out, struct json_tape *tape, const struct config_probe *probe)
{
    struct json_writer writer = json_write_into(out);
    json_begin_array(&writer);
    for (size_t i = 0; i < probe->arg_count; i++) {
        enum json_kind kind;
        if (json_check(span_from_text(probe->args[i]), tape, &kind) == JSON_OK) {
            json_write_raw(&writer, span_from_text(probe->args[i]));
        } else {
            json_write_text(&writer, probe->args[i]);
        }
    }
    json_end_array(&writer);
}

const struct probe_config *
config_probes_describe(const struct config_probe *probes, size_t count, struct yaml_doc *doc)
{
    struct mem mem;
    struct buf out;
    struct json_tape tape;
    mem_init(&mem, 16 * ARGS_JSON_SIZE_MAX);
    buf_init(&out, &mem, ARGS_JSON_SIZE_MAX);
    json_tape_init(&tape, &mem);
    struct probe_config *configs = yaml_doc_take(doc, (count + 1) * sizeof(*configs));
    bool whole = configs != NULL;
    for (size_t i = 0; i < count && whole; i++) {
        buf_reset(&out);
        write_args(&out, &tape, &probes[i]);
        configs[i] = (struct probe_config){
            .function = span_from_text(probes[i].function),
            .args = yaml_doc_copy(doc, buf_span(&out)),
            .every_ns = probes[i].every_ns,
            .timeout_ns = probes[i].timeout_ns,
            .fail_after = probes[i].fail_after,
            .ok_after = probes[i].ok_after,
        };
        whole = !out.overflowed && configs[i].args.data != NULL;
    }
    json_tape_destroy(&tape);
    buf_destroy(&out);
    return whole ? configs : NULL;
}

/* ---- Values ---- */

const char *
config_check_federation(const char *text)
{
    if (strlen(text) > TLS_IDENTITY_NAME_MAX) {
        return "is longer than 255 bytes";
    }
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at >= 0x7f || *at == '/') {
            return "has characters that the URI of a certificate cannot contain";
        }
    }
    return NULL;
}

static const char *
check_host_name(const char *text)
{
    char with_port[VALUE_HOST_SIZE_MAX + sizeof(":1")];
    struct value_address address;
    bool fits = snprintf(with_port, sizeof(with_port), "%s:1", text) < (int)sizeof(with_port);
    return fits && value_read_address(with_port, &address) == VALUE_OK &&
                   !config_is_numeric(address.host)
               ? NULL
               : "is not a DNS name, such as bridge.example.com";
}

const char *
config_check_identity(const char *text)
{
    const char *colon = strchr(text, ':');
    if (colon == NULL) {
        return check_host_name(strncmp(text, "*.", 2) == 0 ? &text[2] : text) == NULL
                   ? NULL
                   : "is neither a URI nor a DNS name";
    }
    for (const char *at = text; *at != '\0'; at++) {
        if (*at <= ' ' || *at >= 0x7f || strchr("*{}", *at) != NULL) {
            return "is not a URI; write it as it stands in the certificate, without wildcards";
        }
    }
    if (strncasecmp(text, "DNS:", 4) == 0 || strncasecmp(text, "URI:", 4) == 0) {
        return "begins with DNS: or URI:; write the name alone";
    }
    return colon[1 + strspn(&colon[1], "0123456789")] == '\0' ? "has a port; write the name alone"
                                                              : NULL;
}

struct proxy_url {
    struct value_address address;
    uint8_t room[LINK_PROXY_CREDENTIALS_MAX];
    struct span credentials; /* in `room` */
};

/* NULL, or what is wrong with it. */
static const char *
read_proxy(const char *text, struct proxy_url *url)
{
    char address[VALUE_HOST_SIZE_MAX + sizeof("[]:65535")];
    if (strncasecmp(text, "http://", strlen("http://")) != 0) {
        return "does not begin with http://";
    }
    const char *user = &text[strlen("http://")];
    const char *at = strrchr(user, '@');
    const char *host = at == NULL ? user : &at[1];
    size_t size = strcspn(host, "/");
    if (strlen(&host[size]) > 1 ||
        snprintf(address, sizeof(address), "%.*s", (int)size, host) >= (int)sizeof(address) ||
        value_read_address(address, &url->address) != VALUE_OK) {
        return "does not end with a host and a port, as http://proxy.example:3128 does";
    }
    struct span written = span_from(user, at == NULL ? 0 : (size_t)(at - user));
    if (at != NULL &&
        (written.size > sizeof(url->room) || span_find(written, ':') == written.size)) {
        return "needs user:password before the @, at most 1024 bytes";
    }
    return http_unescape(written, url->room, &url->credentials)
               ? NULL
               : "has a % that is no escape; write %25";
}

static const char *
check_proxy(const char *text)
{
    struct proxy_url url;
    return read_proxy(text, &url);
}

static const char *
check_bandwidth(const char *text)
{
    uint64_t size = 0;
    if (value_read_bandwidth(text, &size) != VALUE_OK) {
        return "is not a bandwidth such as 10Mbit (allowed: kbit, Mbit, Gbit, KB/s, MB/s, KiB/s, "
               "MiB/s)";
    }
    return size < BANDWIDTH_MIN ? "is less than 64kbit; for no limit, leave it out" : NULL;
}

static const char *
check_algorithm(const char *text)
{
    size_t size = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789_");
    return text[size] == '\0' && size < 16
               ? NULL
               : "is neither `system` nor the name of an algorithm, such as bbr or cubic";
}

static const struct yaml_choice compressions[] = {
    { "auto", CONFIG_COMPRESSION_AUTO },
    { "off", CONFIG_COMPRESSION_OFF },
    { "false", CONFIG_COMPRESSION_OFF }, /* what YAML 1.1 tools make of `off` */
    { NULL, 0 },
};

static const struct yaml_key link_keys[] = {
    YAML_TEXT(struct config_link, name, "name", .names_item = true, .required = true,
        .check = config_check_name),
    YAML_TEXT(struct config_link, federation, "federation", .required = true,
        .check = config_check_federation),
    YAML_TEXT(struct config_link, bridge, "bridge", .check = config_check_name),
    YAML_NUMBER(struct config_link, bridge_max, "max_bridges", .fallback = "1", .min = 1,
        .max = LINK_SESSIONS_MAX, .omit_absent = true),
    YAML_ADDRESSES(struct config_link, connect, connect_count, "connect", .or_one = true,
        .or_wss = true, .max = LINK_ADDRESSES_MAX),
    YAML_BOOLEAN(struct config_link, accept, "accept", .omit_absent = true),
    YAML_BOOLEAN(struct config_link, enabled, "enabled", .fallback = "true", .omit_absent = true),
    YAML_TEXT(struct config_link, ca_file, "ca_file"),
    YAML_TEXT(struct config_link, crl_file, "crl_file"),
    YAML_TEXT(struct config_link, identity, "identity", .check = config_check_identity),
    YAML_TEXT(struct config_link, cert_file, "cert_file"),
    YAML_TEXT(struct config_link, key_file, "key_file"),
    YAML_TEXT(struct config_link, server_name, "server_name", .check = check_host_name),
    YAML_TEXT(struct config_link, proxy, "proxy", .check = check_proxy, .free_text = true,
        .secret = true),
    YAML_BOOLEAN(struct config_link, wss_accept, "wss_accept", .omit_absent = true),
    YAML_TEXT(struct config_link, wss_ca_file, "wss_ca_file"),
    YAML_TEXT(struct config_link, wss_headers_file, "wss_headers_file"),
    YAML_TEXT(struct config_link, wss_cert_file, "wss_cert_file"),
    YAML_TEXT(struct config_link, wss_key_file, "wss_key_file"),
    YAML_TEXT(
        struct config_link, bandwidth, "bandwidth", .check = check_bandwidth, .free_text = true),
    YAML_CHOICE(struct config_link, compression, compressions, "compression", .fallback = "auto"),
    YAML_TEXT(struct config_link, congestion_control, "congestion_control", .fallback = "bbr",
        .check = check_algorithm),
    YAML_NUMBER(struct config_link, mss, "mss", .min = 256, .max = 9000, .omit_absent = true),
    YAML_TEXT(struct config_link, policy, "policy"),
    YAML_GROUPS(struct config_link, probes, probe_count, &probe_shape, "probes", .max = PROBES_MAX),
    YAML_SIZE(struct config_link, frame_size_max, "frame_max", .fallback = "16MiB",
        .min = LINK_FRAME_SIZE_MIN, .max = LINK_FRAME_SIZE_MAX),
};
const struct yaml_shape config_link_shape =
    YAML_SHAPE(struct config_link, link_keys, "this link", .on_reload = YAML_LIVE);

/* ---- Checks ---- */

static bool
dials_wss(const struct config_link *link)
{
    for (size_t i = 0; i < link->connect_count; i++) {
        if (link->connect[i].path != NULL) {
            return true;
        }
    }
    return false;
}

static void
check_wss(struct config_link *link, const char *folder, struct yaml_errors *errors)
{
    if (link->wss_accept && !link->accept) {
        YAML_WARN(errors, link->yaml, "%s: wss_accept has no effect without accept: true",
            yaml_path(link->yaml).text);
    }
    link->wss_ca_file = config_path(link->yaml, folder, link->wss_ca_file, errors);
    link->wss_headers_file = config_path(link->yaml, folder, link->wss_headers_file, errors);
    link->wss_cert_file = config_path(link->yaml, folder, link->wss_cert_file, errors);
    link->wss_key_file = config_path(link->yaml, folder, link->wss_key_file, errors);
    config_warn_of_readers(link->yaml, "wss_headers_file", link->wss_headers_file, errors);
    config_warn_of_readers(link->yaml, "wss_key_file", link->wss_key_file, errors);
    if ((link->wss_cert_file == NULL) != (link->wss_key_file == NULL)) {
        YAML_FAIL(errors, link->yaml, "%s needs both wss_cert_file and wss_key_file, or neither",
            yaml_path(link->yaml).text);
    }
}

void
config_link_check(struct config_link *link, const char *folder, struct yaml_errors *errors)
{
    bool connects = yaml_find(link->yaml, "connect") != NULL;
    if (!connects && !link->accept && link->yaml->kind == YAML_MAPPING) {
        YAML_FAIL(
            errors, link->yaml, "%s has neither connect nor accept", yaml_path(link->yaml).text);
        yaml_errors_hint(errors, "write connect: [host:port] to dial the partner's bridge, or "
                                 "accept: true to be dialed by it");
    }
    if (!connects && (link->proxy != NULL || link->server_name != NULL)) {
        YAML_WARN(errors, link->yaml, "%s: proxy and server_name have no effect without connect",
            yaml_path(link->yaml).text);
    }
    if ((link->cert_file == NULL) != (link->key_file == NULL)) {
        YAML_FAIL(errors, link->yaml, "%s needs both cert_file and key_file, or neither",
            yaml_path(link->yaml).text);
    }
    if (link->bridge_max > 1 && link->bridge != NULL) {
        YAML_FAIL(
            errors, link->yaml, "%s has both bridge and max_bridges", yaml_path(link->yaml).text);
        yaml_errors_hint(errors, "remove bridge to take any bridges of the federation");
    }
    if (link->bridge_max > 1 && link->name != NULL &&
        strlen(link->name) + strlen("~16") > CONFIG_NAME_SIZE_MAX) {
        YAML_FAIL(errors, link->yaml, "%s: with max_bridges a name has at most 61 bytes",
            yaml_path(link->yaml).text);
    }
    link->policy = config_path(link->yaml, folder, link->policy, errors);
    /* Whether they can be read is not asked here: that must not keep other links from starting. */
    link->ca_file = config_path(link->yaml, folder, link->ca_file, errors);
    link->crl_file = config_path(link->yaml, folder, link->crl_file, errors);
    link->cert_file = config_path(link->yaml, folder, link->cert_file, errors);
    link->key_file = config_path(link->yaml, folder, link->key_file, errors);
    config_warn_of_readers(link->yaml, "key_file", link->key_file, errors);
    check_wss(link, folder, errors);
    check_probes(link->probes, link->probe_count, errors);
}

static void
check_identities(const struct config_link *first, const struct config_link *second,
    const char *shared_ca_file, struct yaml_errors *errors)
{
    if (first->identity == NULL || second->identity == NULL ||
        strcasecmp(first->identity, second->identity) != 0) {
        return;
    }
    const char *of_first = first->ca_file != NULL ? first->ca_file : shared_ca_file;
    const char *of_second = second->ca_file != NULL ? second->ca_file : shared_ca_file;
    if (config_same_text(of_first, of_second) || whole_file_is_same(of_first, of_second)) {
        YAML_FAIL(errors, yaml_find(second->yaml, "identity"),
            "federations '%s' and '%s' have the same identity and authorities: each could act as "
            "the other",
            first->federation, second->federation);
        yaml_errors_hint(errors, "give them different identities, or each its own ca_file");
    }
}

/* Where a key of the first link is, for a message about the second. */
static struct reason
place_of(const struct config_link *first, const struct config_link *second, const char *key)
{
    struct reason text;
    struct yaml_place place = yaml_place(yaml_find(first->yaml, key));
    reason_set(&text, "line %u, column %u", place.line, place.column);
    if (first->yaml->doc != second->yaml->doc) {
        reason_add(&text, " of %s", place.file);
    }
    return text;
}

/* Two links: their names differ, and their far sides, since an incoming one is known by its certificate alone. */
void
config_link_check_pair(const struct config_link *first, const struct config_link *second,
    const char *shared_ca_file, struct yaml_errors *errors)
{
    if (config_both_equal(first->name, second->name)) {
        struct reason before = place_of(first, second, "name");
        YAML_FAIL(errors, yaml_find(second->yaml, "name"),
            "link '%s' is defined twice; the first is in %s", second->name, before.text);
    }
    if (first->federation == NULL || second->federation == NULL) {
        return;
    }
    if (strcmp(first->federation, second->federation) != 0) {
        check_identities(first, second, shared_ca_file, errors);
        return;
    }
    bool told_apart = first->bridge != NULL && second->bridge != NULL &&
                      strcmp(first->bridge, second->bridge) != 0;
    if (!told_apart) {
        struct reason before = place_of(first, second, "federation");
        YAML_FAIL(errors, yaml_find(second->yaml, "federation"),
            "federation '%s' has a link already, in %s, to the same bridge or to "
            "any",
            second->federation, before.text);
        yaml_errors_hint(errors,
            "name another of the partner's bridges in each of them, such as bridge: %s-1 and "
            "bridge: %s-2, or give one link all addresses: connect: [host:port, host:port]",
            second->federation, second->federation);
    }
}

/* ---- For the host ---- */

bool
config_link_options(const struct config_link *link, struct link_options *options)
{
    struct link_address *addresses =
        yaml_doc_take(link->yaml->doc, (link->connect_count + 1) * sizeof(*addresses));
    if (addresses == NULL) {
        return false;
    }
    for (size_t i = 0; i < link->connect_count; i++) {
        addresses[i] = (struct link_address){ link->connect[i].host, link->connect[i].port,
            link->connect[i].path };
    }
    *options = (struct link_options){
        .name = link->name,
        .server_name = link->server_name,
        .frame_size_max = (size_t)link->frame_size_max,
        .congestion_control =
            strcmp(link->congestion_control, "system") == 0 ? "" : link->congestion_control,
        .mss = link->connect_count == 0 || link->accept ? link->mss : 0,
        .expects_dials = link->accept,
        .takes_many = link->bridge_max > 1,
        .addresses = addresses,
        .address_count = link->connect_count,
    };
    if (link->proxy == NULL) {
        return true;
    }
    struct proxy_url *url = yaml_doc_take(link->yaml->doc, sizeof(*url));
    if (url == NULL || read_proxy(link->proxy, url) != NULL) {
        return false;
    }
    options->proxy = (struct link_proxy){
        .host = url->address.host, .port = url->address.port, .credentials = url->credentials
    };
    return true;
}

struct tls_link_settings
config_link_tls(const struct config_link *link)
{
    return (struct tls_link_settings){
        .name = link->name,
        .federation = link->federation,
        .bridge = link->bridge,
        .ca_file = link->ca_file,
        .crl_file = link->crl_file,
        .identity = link->identity,
        .cert_file = link->cert_file,
        .key_file = link->key_file,
        .refuses_dials = !link->accept && yaml_find(link->yaml, "accept") != NULL,
        .accepts_wss = link->accept && link->wss_accept,
        .dials_wss = dials_wss(link),
        .wss_ca_file = link->wss_ca_file,
        .wss_headers_file = link->wss_headers_file,
        .wss_cert_file = link->wss_cert_file,
        .wss_key_file = link->wss_key_file,
    };
}
