/* SPDX-License-Identifier: Apache-2.0 */
/* config_link.h - one item of `links` in bridge.yaml: its keys, and what the transport and TLS get of them. */
#ifndef CONFIG_CONFIG_LINK_H
#define CONFIG_CONFIG_LINK_H

#include "bridge/protocol/probe.h"
#include "config/yaml/yaml_read.h"
#include "host/link/link.h"

enum config_compression {
    CONFIG_COMPRESSION_AUTO = 0,
    CONFIG_COMPRESSION_OFF,
};

/* A function that is called now and then to see whether the link serves. */
struct config_probe {
    const struct yaml_node *yaml;
    const char *function;
    const char *const *args; /* each is JSON, or else a text */
    size_t arg_count;
    uint64_t every_ns;
    uint64_t timeout_ns;
    uint32_t fail_after;
    uint32_t ok_after;
};

/* For the engine, as many; they live as long as `doc`. NULL: no memory. */
MUST_CHECK const struct probe_config *config_probes_describe(
    const struct config_probe *probes, size_t count, struct yaml_doc *doc);

/* Texts are NULL where their key is absent. */
struct config_link {
    const struct yaml_node *yaml;
    const char *name;
    const char *federation;
    const char *bridge; /* the far one; NULL: any of that federation */
    const struct value_address *connect;
    size_t connect_count;
    bool accept;
    bool enabled;
    const char *ca_file;
    const char *crl_file;
    const char *identity;
    const char *cert_file;
    const char *key_file;
    const char *server_name;
    const char *proxy;
    bool wss_accept;
    const char *wss_ca_file;
    const char *wss_headers_file;
    const char *wss_cert_file;
    const char *wss_key_file;
    const char *bandwidth;
    enum config_compression compression;
    const char *congestion_control;
    uint32_t mss; /* 0: absent */
    struct config_probe *probes;
    size_t probe_count;
    uint64_t frame_size_max;
    uint32_t bridge_max;
    const char *policy; /* a file; the loader adds it to `policies` */
    uint32_t index;     /* the engine's; made by config_bridge_align() */
};

/* For a congestion control that is not in use: it was set later, or the kernel denies it. A format that takes its name twice. */
#define CONFIG_LINK_CONGESTION_ADVICE                                                              \
    "a change to %s applies with the next connection; if that does not use it either: "            \
    "modprobe tcp_%s, and add it to the sysctl "                                                   \
    "net.ipv4.tcp_allowed_congestion_control"

extern const struct yaml_shape config_link_shape;

/* For tables: what is wrong with a text; NULL: nothing. */
const char *config_check_federation(const char *text);
const char *config_check_identity(const char *text);

/* What must hold between the keys of one link. Its file names, which are relative to `folder`, become absolute. */
void config_link_check(struct config_link *link, const char *folder, struct yaml_errors *errors);

/* Report two links that share a name, a far side, or an identity and its authorities. `shared_ca_file` is tls.ca_file, or NULL. */
void config_link_check_pair(const struct config_link *first, const struct config_link *second,
    const char *shared_ca_file, struct yaml_errors *errors);

/* Both live as long as the link. false: no memory. */
MUST_CHECK bool config_link_options(const struct config_link *link, struct link_options *options);
struct tls_link_settings config_link_tls(const struct config_link *link);

#endif
