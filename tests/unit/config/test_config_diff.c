/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_config_diff.c - every key of both files says what a running program does with another value, and another value
 * of any key is found, with what it was and is.
 */
#include "config/config_diff.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/config_bridge.h"
#include "config/config_node.h"
#include "tests/support/check_failed.h"
#include "tests/support/config_text.h"
#include "tests/support/test.h"
#include "tests/support/yaml_support.h"

static struct yaml_errors errors;
static struct config_changes changes;
static char folder[] = "/tmp/test_config_diff.XXXXXX";

static const char *const files[][2] = {
    { "a.pem", "" },
    { "b.pem", "" },
    { "a.token", "0123456789abcdef\n" },
    { "b.token", "fedcba9876543210\n" },
    { "c.token", "cccccccccccccccc\n" },
    { "d.token", "dddddddddddddddd\n" },
    { "c.yaml", "policy: c\nlinks: [sa]\n" },
    { "a.yaml", "policy: a\nlinks: [eu]\n" },
    { "b.yaml", "policy: b\nlinks: [eu]\n" },
};

static void
write_file(const char *name, const char *text)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    (void)fputs(text, file);
    ck_assert_int_eq(fclose(file), 0);
}

static void
set_up(void)
{
    memcpy(strrchr(folder, '.'), ".XXXXXX", sizeof(".XXXXXX"));
    ck_assert_ptr_nonnull(mkdtemp(folder));
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        write_file(files[i][0], files[i][1]);
    }
    yaml_errors_init(&errors);
    changes = (struct config_changes){ .count = 0 };
}

static void
tear_down(void)
{
    char path[128];
    config_changes_destroy(&changes);
    yaml_errors_destroy(&errors);
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        (void)snprintf(path, sizeof(path), "%s/%s", folder, files[i][0]);
        ck_assert_int_eq(unlink(path), 0);
    }
    ck_assert_int_eq(rmdir(folder), 0);
}

TEST_FIXTURE(set_up, tear_down)

static const struct yaml_environment environment = { .lookup = yaml_support_lookup };

static struct config_bridge *
load_bridge(const char *text)
{
    struct config_bridge *config =
        config_bridge_load_text("bridge.yaml", span_from_text(text), folder, &environment, &errors);
    ck_assert_msg(config != NULL, "%s", yaml_support_printed(&errors));
    return config;
}

static struct config_node *
load_node(const char *text)
{
    struct config_node *config =
        config_node_load_text("n.yaml", span_from_text(text), folder, &environment, &errors);
    ck_assert_msg(config != NULL, "%s", yaml_support_printed(&errors));
    return config;
}

/* "links[eu].frame_max" without what is in brackets. */
static void
without_names(char *path, size_t size, const char *key)
{
    size_t length = 0;
    bool named = false;
    for (const char *at = key; *at != '\0' && length + 1 < size; at++) {
        named = named || *at == '[';
        if (!named) {
            path[length++] = *at;
        }
        named = named && *at != ']';
    }
    path[length] = '\0';
}

static const struct config_change *
find_change(const char *path)
{
    char found[256];
    for (size_t i = 0; i < changes.count; i++) {
        without_names(found, sizeof(found), changes.items[i].key);
        if (strcmp(found, path) == 0) {
            return &changes.items[i];
        }
    }
    return NULL;
}

/* Each key below `shape` has a verdict, and is among the changes. */
static size_t
expect_all_keys(const struct yaml_shape *shape, const char *above)
{
    char path[256];
    size_t count = 0;
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key with_shape = yaml_shape_key(shape, i);
        const struct yaml_key *key = &with_shape;
        (void)snprintf(path, sizeof(path), "%s%s%s", above, above[0] == '\0' ? "" : ".", key->name);
        bool has_keys = key->type == YAML_TYPE_MAPPING;
        if (has_keys) {
            count += expect_all_keys(key->shape, path);
        }
        if (has_keys && !key->is_list) {
            continue;
        }
        ck_assert_msg(key->on_reload != YAML_UNSAID, "%s: its table does not say .on_reload", path);
        /* An item of another name is another item. */
        if (!key->names_item) {
            const struct config_change *change = find_change(path);
            ck_assert_msg(change != NULL, "%s: the files of this test do not differ in it", path);
            ck_assert_int_eq(change->on_reload, key->on_reload);
            ck_assert(change->before != NULL || change->after != NULL);
            count++;
        }
    }
    return count;
}

static void
diff_bridges(const struct config_bridge *before, const struct config_bridge *after)
{
    config_bridge_diff(before, after, YAML_LIVE, &changes);
    config_bridge_diff(before, after, YAML_RESTART, &changes);
    ck_assert(!changes.lost);
}

static void
diff_nodes(const struct config_node *before, const struct config_node *after)
{
    config_node_diff(before, after, YAML_LIVE, &changes);
    config_node_diff(before, after, YAML_RESTART, &changes);
    ck_assert(!changes.lost);
}

static const char first_bridge[] =
    "bridge: {name: us-1, federation: us}\n"
    "cluster: {cluster_id: us, listen: 'wss://127.0.0.1:9100', seeds: 'ws://127.0.0.1:9101',\n"
    "          advertise: 'wss://us.example:9100', resources: gpu, tags: a, region: east,\n"
    "          tls: {cert_file: a.pem, key_file: a.pem, ca_file: a.pem}}\n"
    "tls: {cert_file: a.pem, key_file: a.pem, ca_file: a.pem, crl_file: a.pem}\n"
    "link_listen: 127.0.0.1:9443\n"
    "links:\n"
    "  - {name: eu, federation: eu, connect: 'eu.example:1', probes: [{function: p}, {function: "
    "q}]}\n"
    "  - {name: ap, federation: ap, connect: 'ap.example:1'}\n"
    "  - {name: sa, federation: sa, connect: 'sa.example:1'}\n"
    "policies: a.yaml\n"
    "alerts: {rules: [{name: a, when: link_down}, {name: b, when: prunes, limit: 1},\n"
    "                 {name: c, when: divergence}, {name: d, when: latency, limit: 1s}]}\n"
    "admin: {listen: '127.0.0.1:9180', token_file: a.token, tokens: [{name: a, role: read, "
    "token_file: c.token}]}\n";

static const char other_bridge[] =
    "bridge: {name: us-2, federation: usa}\n"
    "cluster: {cluster_id: usa, namespace: shop, listen: 'wss://127.0.0.1:9101', seeds: "
    "'ws://127.0.0.1:9102',\n"
    "          advertise: 'wss://usa.example:9100', resources: cpu, tags: b, region: west,\n"
    "allowed_origins: 'https://b.example', token_file: a.token, gossip_secret_file: b.token,\n"
    "          tls: {cert_file: b.pem, key_file: b.pem, ca_file: b.pem, require_client_cert: "
    "false}}\n"
    "tls: {cert_file: b.pem, key_file: b.pem, ca_file: b.pem, crl_file: b.pem,\n"
    "      identity: 'spiffe://prod/{federation}/*'}\n"
    "link_listen: 127.0.0.1:9444\n"
    "proxy_protocol_from: 10.0.0.0/8\nleave_time: 1s\nrestart_grace: 1s\n"
    "confine: false\nforwarded_for_from: 10.0.0.0/8\n"
    "state_dir: s\npeers_dir: peers\nstate_max: 1GiB\nerror_messages: false\naccess_log: {file: f, "
    "sample: 2, "
    "errors_only: true}\n"
    "link_handshakes: {rate: 20/m, burst: 3}\n"
    "links:\n"
    "  - {name: me, federation: me, connect: 'me.example:1'}\n"
    "  - {name: sa, federation: sa, connect: 'sa.example:1', max_bridges: 2, policy: c.yaml}\n"
    "  - {name: eu, federation: europe, bridge: eu-1, connect: 'eu.example:2', accept: true,\n"
    "     ca_file: b.pem, crl_file: b.pem, cert_file: b.pem, key_file: b.pem, enabled: false,\n"
    "     identity: eu.example, server_name: eu.example, proxy: 'http://proxy.example:1',\n"
    "     bandwidth: 10Mbit/s, compression: off, congestion_control: cubic, mss: 1300,\n"
    "     wss_accept: true, wss_ca_file: b.pem, wss_headers_file: b.pem,\n"
    "     wss_cert_file: b.pem, wss_key_file: b.pem,\n"
    "     frame_max: 4MiB, probes: [{function: p, args: [1], every: 5s, timeout: 1s, fail_after: "
    "1,\n"
    "     ok_after: 1}]}\n"
    "keepalive: 1s\ndial_timeout: 1s\nresume_window: 1s\nresume_buffer: 1MiB\nstale_time: 1s\n"
    "retry: {base: 1s, cap: 2s, stable: 1s}\n"
    "damping: {links: {enabled: false, half_life: 2m, suppress: 5000, reuse: 500, max_suppress: "
    "30m},\n"
    "          functions: {enabled: true, half_life: 2m, suppress: 5000, reuse: 500,\n"
    "                      max_suppress: 30m}}\n"
    "breaker: {failures: 0, open_time: 1s}\n"
    "hold_down: 1s\nadvertisement_interval: 1s\npolicies: b.yaml\nwatch_policies: true\n"
    "watch_files: true\n"
    "alerts: {enabled: false, webhook: {url: 'http://b.example/', format: slack, ca_file: b.pem, "
    "wait: 1s},\n"
    "         disabled_rules: diverged,\n"
    "         rules: [{name: a, when: divergence}, {name: b, when: prunes, limit: 2, window: 1h,\n"
    "                 reasons: damped, links: eu, for: 1s, severity: info},\n"
    "                 {name: d, when: latency, limit: 1s, functions: 'eu.*'}]}\n"
    "monitoring: {listen: '127.0.0.1:9190'}\n"
    "admin: {listen: '127.0.0.1:9181', token_file: b.token, allowed_hosts: b.example,\n"
    "  require_token: true, tls: {cert_file: b.pem, key_file: b.pem, ca_file: b.pem},\n"
    "  tokens: [{name: a, role: change, token_file: d.token},\n"
    "           {name: b, role: read, token_file: c.token}]}\n"
    "log: {level: debug, format: json}\nmemory_max: 2GiB\n";

TEST(every_key_of_a_bridge_says_what_a_reload_does_and_is_compared)
{
    struct config_bridge *before = load_bridge(first_bridge);
    struct config_bridge *after = load_bridge(other_bridge);
    diff_bridges(before, after);
    ck_assert_uint_ge(expect_all_keys(&config_bridge_shape, ""), 60);
    config_bridge_free(before);
    config_bridge_free(after);
}

static const char first_node[] =
    "node: {cluster_id: us, listen: 'wss://127.0.0.1:9100', seeds: 'ws://127.0.0.1:9101',\n"
    "       advertise: 'wss://us.example:9100', resources: gpu, tags: a, region: east,\n"
    "       tls: {cert_file: a.pem, key_file: a.pem, ca_file: a.pem}}\n"
    "discovery: {policy: {enabled: false, rules: [{namespace: b}, {namespace: a, cutover_windows:\n"
    "  [{starts_at: '2027-01-01T00:00:00Z'}, {starts_at: '2028-01-01T00:00:00Z'}]}]}}\n"
    "federation: {mode: bridging, allowed_foreign_cluster_ids: eu, bridges: [{cluster_id: ap}], "
    "transit: true}\n"
    "functions:\n"
    "  - {name: add, exec: adder, scope: region, spec: {parameters: [a], returns: int}}\n"
    "  - {name: sub, exec: adder}\n"
    "  - {name: sub, exec: adder, version: 2.0.0}\n"
    "workers: [{exec: pool}]\n"
    "admin: {listen: '127.0.0.1:9180', token_file: a.token, tokens: [{name: a, role: read, "
    "token_file: c.token}]}\n";

static const char other_node[] =
    "node: {cluster_id: usa, namespace: shop, listen: 'wss://127.0.0.1:9101', seeds: "
    "'ws://127.0.0.1:9102',\n"
    "       advertise: 'wss://usa.example:9100', resources: cpu, tags: b, region: west,\n"
    "allowed_origins: 'https://b.example', token_file: a.token, gossip_secret_file: b.token,\n"
    "       tls: {cert_file: b.pem, key_file: b.pem, ca_file: b.pem, require_client_cert: false}}\n"
    "discovery:\n"
    "  policy: {enabled: true, default_allow: false, rules: [{namespace: a, owners: us,\n"
    "    visibility: us, visibility_tenants: t, allow_summaries: true, export_scopes: zone,\n"
    "    policy_version: v, cutover_windows: [{starts_at: '2027-01-01T00:00:00Z',\n"
    "    ends_at: '2029-01-01T00:00:00Z', export_scopes: zone, summaries: deny}]}]}\n"
    "  tenants: {enabled: true, from_request: false, default: t}\n"
    "  rate_limit: {requests: 1, window: 1s}\n"
    "  summary_export: {enabled: true, interval: 1s, ttl: 9s, scope: zone, unscoped: false,\n"
    "    namespaces: a, hold_down: 1s, backlog: 1s, backlog_messages: 1}\n"
    "  summary_resolver: {enabled: true, scopes: region, namespaces: a}\n"
    "federation: {max_hops: 2, mode: open}\n"
    "functions:\n"
    "  - {name: sub, exec: adder, version: 2.0.0}\n"
    "  - {name: add, function_id: plus, exec: [adder, -v], directory: /tmp, tags: idempotent,\n"
    "     processes: 2, concurrency: 1,\n"
    "     spec: {doc: d, parameters: [{name: a, kind: positional_only, type: int, default: 1, doc: "
    "d},\n"
    "            {name: b, default: 2}], returns: {type: float, doc: d}, check_types: false}}\n"
    "workers: [{exec: more}, {exec: pool, processes: 2, concurrency: 1}]\nleave_time: "
    "1s\nhang_time: 1s\n"
    "monitoring: {listen: '127.0.0.1:9190'}\n"
    "admin: {listen: '127.0.0.1:9181', token_file: b.token, allowed_hosts: b.example,\n"
    "  require_token: true, tls: {cert_file: b.pem, key_file: b.pem, ca_file: b.pem},\n"
    "  tokens: [{name: a, role: change, token_file: d.token},\n"
    "           {name: b, role: read, token_file: c.token}]}\n"
    "log: {level: debug, format: json}\nmemory_max: 2GiB\nwatch_files: true\n";

static const char bridging_node[] = "node: {cluster_id: us, listen: 'ws://127.0.0.1:9100'}\n"
                                    "federation: {mode: bridging, bridges: [{cluster_id: ap, "
                                    "allowed_nodes: 'ws://ap.example:1'}]}\n";

TEST(every_key_of_a_node_says_what_a_reload_does_and_is_compared)
{
    struct config_node *before = load_node(first_node);
    struct config_node *after = load_node(other_node);
    struct config_node *bridging = load_node(bridging_node);
    diff_nodes(before, after);
    diff_nodes(before, bridging);
    ck_assert_uint_ge(expect_all_keys(&config_node_shape, ""), 25);
    config_node_free(before);
    config_node_free(after);
    config_node_free(bridging);
}

static void
expect_change(size_t index, const char *key, const char *before, const char *after)
{
    ck_assert_uint_lt(index, changes.count);
    const struct config_change *change = &changes.items[index];
    ck_assert_str_eq(change->key, key);
    ck_assert_pstr_eq(change->before, before);
    ck_assert_pstr_eq(change->after, after);
}

TEST(a_change_has_its_old_and_its_new_value)
{
    static const char common[] = "bridge: {name: us-1, federation: us}\n"
                                 "cluster: {cluster_id: us, listen: 'ws://127.0.0.1:9100'}\n"
                                 "tls: {cert_file: a.pem, key_file: a.pem, ca_file: a.pem}\n";
    char text[1024];
    (void)snprintf(text, sizeof(text),
        "%skeepalive: 2s\nlinks: [{name: ap, federation: ap, connect: 'ap:1'}, "
        "{name: eu, federation: eu, connect: 'eu:1'}]\n",
        common);
    struct config_bridge *before = load_bridge(text);
    (void)snprintf(text, sizeof(text),
        "%shold_down: 1m\nlinks: [{name: eu, federation: eu, connect: 'eu:1', frame_max: 2MiB}]\n",
        common);
    struct config_bridge *after = load_bridge(text);
    diff_bridges(before, after);
    ck_assert_uint_eq(changes.count, 3);
    expect_change(0, "links[ap]",
        "{name: ap, federation: ap, connect: [ap:1], compression: auto, congestion_control: bbr, "
        "frame_max: 16MiB}",
        NULL);
    expect_change(1, "links[eu].frame_max", "16MiB", "2MiB");
    expect_change(2, "hold_down", "0s", "1m");
    config_bridge_free(before);
    config_bridge_free(after);
}

TEST(the_same_file_differs_in_nothing_but_a_token_that_was_replaced)
{
    struct config_bridge *before = load_bridge(first_bridge);
    struct config_bridge *same = load_bridge(first_bridge);
    diff_bridges(before, same);
    ck_assert_uint_eq(changes.count, 0);
    write_file("a.token", "another-token-of-16-characters");
    struct config_bridge *after = load_bridge(first_bridge);
    diff_bridges(before, after);
    ck_assert_uint_eq(changes.count, 1);
    expect_change(0, "admin.token_file", before->admin.token_file, before->admin.token_file);
    config_bridge_free(before);
    config_bridge_free(same);
    config_bridge_free(after);
}
