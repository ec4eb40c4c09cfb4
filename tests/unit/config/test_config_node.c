/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_config_node.c - every key of node.yaml reaches the engine, what is printed loads to the same, and
 * everything that is wrong is said at once, at its place.
 */
#include "config/config_node.h"

#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "config/config_write.h"
#include "tests/support/check_failed.h"
#include "tests/support/config_text.h"
#include "tests/support/test.h"
#include "tests/support/yaml_support.h"

static struct yaml_errors errors;
static char folder[] = "/tmp/test_config_node.XXXXXX";

static void
write_file(const char *name)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fclose(file), 0);
}

static void
remove_file(const char *name)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    ck_assert_int_eq(unlink(path), 0);
}

static void
set_up(void)
{
    memcpy(strrchr(folder, '.'), ".XXXXXX", sizeof(".XXXXXX"));
    ck_assert_ptr_nonnull(mkdtemp(folder));
    (void)umask(0077);
    write_file("n.pem");
    write_file("n.key");
    write_file("ca.pem");
    yaml_errors_init(&errors);
}

static void
tear_down(void)
{
    yaml_errors_destroy(&errors);
    remove_file("n.pem");
    remove_file("n.key");
    remove_file("ca.pem");
    ck_assert_int_eq(rmdir(folder), 0);
}

TEST_FIXTURE(set_up, tear_down)

static struct config_node *
loaded(const char *text)
{
    const struct yaml_environment environment = { .lookup = yaml_support_lookup };
    return config_node_load_text("n.yaml", span_from_text(text), folder, &environment, &errors);
}

static struct config_node *
loaded_clean(const char *text)
{
    struct config_node *config = loaded(text);
    yaml_support_expect(&errors, "a good file", "");
    ck_assert_ptr_nonnull(config);
    return config;
}

static char *
printed(const struct config_node *config)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    ck_assert_ptr_nonnull(out);
    config_write(out, &config_node_shape, config);
    ck_assert_int_eq(fclose(out), 0);
    return text;
}

/* ---- Good files ---- */

static const char whole[] =
    "node:\n"
    "  cluster_id: us\n"
    "  listen: wss://0.0.0.0:9101\n"
    "  advertise: wss://us-node-1:9101\n"
    "  seeds: [ws://127.0.0.1:9102, 'wss://[::1]:9103']\n"
    "  resources: [gpu, \"a $$5 disk\"]\n"
    "  tags: blue\n"
    "  region: us-east\n"
    "  allowed_origins: ['https://app.example', 'null']\n"
    "  tls: {cert_file: n.pem, key_file: n.key, ca_file: ca.pem, require_client_cert: false}\n"
    "federation:\n"
    "  mode: bridging\n"
    "  allowed_foreign_cluster_ids: [ap]\n"
    "  bridges: [{cluster_id: eu, allowed_nodes: [ws://eu-1:9]}, {cluster_id: af}]\n"
    "  transit: true\n"
    "  max_hops: 3\n"
    "discovery:\n"
    "  policy:\n"
    "    enabled: true\n"
    "    rules: [{namespace: pay, owners: us, cutover_windows: [{starts_at: "
    "'2027-01-01T00:00:00Z', summaries: deny}]}]\n"
    "  tenants: {enabled: true, from_request: false, default: shop}\n"
    "  rate_limit: {requests: 7}\n"
    "  summary_export: {enabled: true, scope: region, hold_down: 2s}\n"
    "  summary_resolver: true\n"
    "functions:\n"
    "  - {name: math.add, version: 1.2.0, exec: [python3, f.py], resources: [gpu], tags: "
    "[public]}\n"
    "  - {name: math.sub, function_id: sub, exec: [python3, g.py]}\n"
    "  - {name: math.mul, exec: [python3, f.py]}\n"
    "  - {name: math.div, exec: [python3, f.py], directory: /}\n"
    "admin: {listen: 127.0.0.1:9181, allowed_hosts: admin.example}\n"
    "log: {level: debug, format: json}\n"
    "memory_max: 128MiB\n";

TEST(every_key_reaches_the_engine)
{
    struct config_node *config = loaded_clean(whole);
    struct node_config engine;
    ck_assert(config_node_engine(config, NULL, &engine));
    const struct member_config *member = &engine.member;
    ck_assert(span_is(member->cluster_id, "us"));
    ck_assert(span_is(member->url, "wss://us-node-1:9101"));
    ck_assert(span_is(member->region, "us-east"));
    ck_assert_uint_eq(member->seeds.count, 2);
    ck_assert(span_is(member->seeds.items[1], "wss://[::1]:9103"));
    ck_assert_uint_eq(member->resources.count, 2);
    ck_assert(span_is(member->resources.items[1], "a $5 disk"));
    ck_assert_uint_eq(member->tags.count, 1);
    ck_assert_uint_eq(member->capabilities.count, 1);
    ck_assert(span_is(member->capabilities.items[0], "rpc"));
    ck_assert_int_eq(member->isolation.mode, ISOLATION_BRIDGING);
    ck_assert(span_is(member->isolation.cluster_id, "us"));
    ck_assert_uint_eq(member->isolation.allowed_clusters.count, 1);
    ck_assert_uint_eq(member->isolation.bridge_count, 2);
    ck_assert(span_is(member->isolation.bridges[0].allowed_nodes.items[0], "ws://eu-1:9"));
    ck_assert_uint_eq(member->isolation.bridges[1].allowed_nodes.count, 0);
    ck_assert(member->isolation.transit);
    ck_assert_uint_eq(member->hops_max, 3);
    const struct discovery_config *discovery = &engine.discovery;
    ck_assert(discovery->policy.enabled && discovery->policy.default_allow);
    ck_assert(span_is(discovery->policy.rules,
        "[{\"namespace\":\"pay\",\"owners\":[\"us\"],\"visibility\":[],\"export_scopes\":[],"
        "\"allow_summaries\":false,\"cutover_windows\":[{\"starts_at\":1798761600.0,\"allow_"
        "summaries\":false}]}]"));
    ck_assert(!discovery->tenants.by_request && span_is(discovery->tenants.tenant_id, "shop"));
    ck_assert_uint_eq(discovery->rate_limit.count, 7);
    ck_assert_uint_eq(discovery->summary_export.hold_down_ns, 2 * SEC_NS);
    ck_assert(
        span_is(discovery->summary_export.scope, "region") && discovery->summary_cache.enabled);
    ck_assert_uint_eq(engine.live.memory_max, (size_t)128 * 1024 * 1024);
    ck_assert_uint_eq(engine.request_timeout_ns, NODE_REQUEST_TIMEOUT_NS);
    ck_assert_int_eq(config->log.level, LOG_LEVEL_DEBUG);
    ck_assert_int_eq(config->log.format, LOG_SINK_JSON);
    ck_assert_uint_eq(config->admin.listen.port, 9181);
    ck_assert_uint_eq(config->admin.host_count, 1);
    ck_assert_str_eq(config->admin.hosts[0], "admin.example");
    struct ws_tls tls[2];
    struct runtime_cluster_port port = config_cluster_port(&config->node, &tls[0], &tls[1]);
    ck_assert_uint_eq(port.origins.count, 2);
    ck_assert_str_eq(port.origins.items[0], "https://app.example");
    config_node_free(config);
}

TEST(schemes_have_any_case_and_reach_the_cluster_in_lower_case)
{
    struct config_node *config = loaded_clean(
        "node: {cluster_id: us, listen: 'WS://127.0.0.1:1', seeds: [Ws://Node-a:2, 'ws://b:3']}");
    struct node_config engine;
    ck_assert(config_node_engine(config, NULL, &engine));
    ck_assert(span_is(engine.member.url, "ws://127.0.0.1:1"));
    ck_assert(span_is(engine.member.seeds.items[0], "ws://Node-a:2"));
    ck_assert(span_is(engine.member.seeds.items[1], "ws://b:3"));
    config_node_free(config);
}

TEST(functions_with_the_same_exec_and_directory_share_a_worker)
{
    struct config_node *config = loaded_clean(whole);
    struct node_config engine;
    ck_assert(config_node_engine(config, NULL, &engine));
    ck_assert_uint_eq(engine.function_count, 4);
    const struct node_function *functions = engine.functions;
    ck_assert(span_is(functions[0].identity.name, "math.add"));
    ck_assert(span_is(functions[0].identity.function_id, "math.add"));
    ck_assert_uint_eq(functions[0].identity.version.minor, 2);
    ck_assert_uint_eq(functions[0].resources.count, 1);
    ck_assert(span_is(functions[0].tags.items[0], "public"));
    ck_assert(span_is(functions[1].identity.function_id, "sub"));
    ck_assert(span_is(functions[1].identity.version_text, "1.0.0"));
    ck_assert_uint_eq(functions[0].worker, 0);
    ck_assert_uint_eq(functions[1].worker, 1);
    ck_assert_uint_eq(functions[2].worker, 0);
    ck_assert_uint_eq(functions[3].worker, 2);
    ck_assert_uint_eq(config->worker_count, 3);
    ck_assert_str_eq(config->workers[1].arguments[1], "g.py");
    ck_assert_ptr_null(config->workers[1].arguments[2]);
    ck_assert_str_eq(config->workers[0].directory, folder);
    ck_assert_str_eq(config->workers[2].directory, "/");
    config_node_free(config);
}

TEST(ports_get_their_files)
{
    struct config_node *config = loaded_clean(whole);
    struct ws_tls listen;
    struct ws_tls dial;
    char want[128];
    struct runtime_cluster_port port = config_cluster_port(&config->node, &listen, &dial);
    (void)snprintf(want, sizeof(want), "%s/ca.pem", folder);
    ck_assert_str_eq(port.address, "0.0.0.0");
    ck_assert_uint_eq(port.port, 9101);
    ck_assert_ptr_eq(port.tls, &listen);
    ck_assert_ptr_eq(port.dial_tls, &dial);
    ck_assert_str_eq(listen.ca_file, want);
    ck_assert(!listen.require_client_cert);
    config_node_free(config);
}

TEST(little_is_needed)
{
    struct config_node *config = loaded_clean("node: {cluster_id: us, listen: 'ws://127.0.0.1:1'}");
    struct node_config engine;
    struct ws_tls listen;
    struct ws_tls dial;
    ck_assert(config_node_engine(config, NULL, &engine));
    ck_assert(span_is(engine.member.url, "ws://127.0.0.1:1"));
    ck_assert_uint_eq(engine.function_count, 0);
    ck_assert_int_eq(engine.member.isolation.mode, ISOLATION_STRICT);
    ck_assert_uint_eq(engine.live.memory_max, (size_t)1024 * 1024 * 1024);
    ck_assert_uint_eq(config->admin.listen.port, 0);
    ck_assert_int_eq(config->log.level, LOG_LEVEL_INFO);
    struct runtime_cluster_port port = config_cluster_port(&config->node, &listen, &dial);
    ck_assert_ptr_null(port.tls);
    ck_assert_ptr_null(port.dial_tls);
    config_node_free(config);
}

/* A function as it is told in full, and one whose spec says that it takes nothing. */
static const char typed[] =
    "node: {cluster_id: us, listen: 'ws://127.0.0.1:1'}\n"
    "functions:\n"
    "  - name: pay.charge\n"
    "    exec: [python3, f.py]\n"
    "    scope: global\n"
    "    spec:\n"
    "      doc: |\n"
    "        Charge an account.\n"
    "        It \"costs\" $$5.\n"
    "      parameters:\n"
    "        - account\n"
    "        - {name: cents, type: int, default: 100, doc: 'how much: in cents'}\n"
    "        - {name: currency, default: EUR}\n"
    "        - {name: limits, type: 'dict[str,float]|None', default: {a: [1.5, '2', null], 'b': "
    "true}}\n"
    "        - {name: more, kind: var_keyword}\n"
    "      returns: {type: bool, doc: whether it was charged}\n"
    "  - {name: pay.list, exec: [python3, f.py],"
    " spec: {parameters: [], returns: 'list[str]', check_types: false}}\n"
    "workers:\n"
    "  - {exec: [python3, f.py]}\n"
    "  - {exec: python3, directory: /}\n";

TEST(a_spec_reaches_the_engine)
{
    struct config_node *config = loaded_clean(typed);
    struct node_config engine;
    ck_assert(config_node_engine(config, NULL, &engine));
    ck_assert(span_is(engine.functions[0].scope, "global"));
    const struct function_spec *spec = engine.functions[0].spec;
    ck_assert(span_is(spec->doc, "Charge an account.\nIt \"costs\" $5.\n"));
    ck_assert_uint_eq(spec->parameter_count, 5);
    ck_assert(span_is(spec->parameters[0].name, "account"));
    ck_assert(parameter_is_required(&spec->parameters[0]));
    ck_assert(span_is(spec->parameters[1].default_value, "100"));
    ck_assert(span_is(spec->parameters[2].default_value, "\"EUR\""));
    ck_assert(span_is(spec->parameters[3].type, "dict[str, float] | None"));
    ck_assert(span_is(spec->parameters[3].default_value, "{\"a\":[1.5,\"2\",null],\"b\":true}"));
    ck_assert_int_eq(spec->parameters[4].kind, PARAMETER_OTHERS);
    ck_assert(span_is(spec->returns, "bool"));
    ck_assert(span_is(spec->returns_doc, "whether it was charged"));
    ck_assert(!spec->types_unchecked && engine.functions[1].spec->types_unchecked);
    ck_assert_uint_eq(engine.functions[1].spec->parameter_count, 0);
    /* A worker that is named by itself too is the same one. */
    ck_assert_uint_eq(config->worker_count, 2);
    ck_assert_str_eq(config->workers[1].directory, "/");
    config_node_free(config);
}

static const char *const good_files[] = {
    whole,
    typed,
    "node: {cluster_id: us, listen: 'ws://127.0.0.1:1'}",
    "node: {cluster_id: 'null', listen: 'ws://[::1]:1', region: \"a \\\"b\\\" \\\\ c: d #e\"}",
    ("node: {cluster_id: '~', listen: 'ws://127.0.0.1:1', tags: ['- x', '{a}', 'x:', '$$$$', "
     "'ü']}\n"
     "functions: [{name: x, exec: ['/bin/sh', '-c', 'cat; echo \"$${HOME}\"']}]"),
};

TEST_LOOP(what_is_printed_loads_to_the_same, 0, COUNT_OF(good_files))
{
    struct config_node *config = loaded_clean(good_files[_i]);
    char *first = printed(config);
    config_node_free(config);
    config = loaded_clean(first);
    char *second = printed(config);
    ck_assert_msg(strcmp(first, second) == 0, "got\n%s\nwant\n%s", second, first);
    config_node_free(config);
    free(first);
    free(second);
}

TEST(printed_values_are_those_of_the_file)
{
    struct config_node *config = loaded_clean(good_files[4]);
    char *text = printed(config);
    config_node_free(config);
    config = loaded_clean(text);
    ck_assert_str_eq(config->node.cluster_id, "~");
    ck_assert_str_eq(config->node.tags[0], "- x");
    ck_assert_str_eq(config->node.tags[3], "$$");
    ck_assert_str_eq(config->node.tags[4], "ü");
    ck_assert_str_eq(config->functions[0].exec[2], "cat; echo \"${HOME}\"");
    config_node_free(config);
    free(text);
}

/* ---- Wrong files ---- */

#define NODE "node: {cluster_id: us, listen: ws://127.0.0.1:1}\n"

static const struct wrong {
    const char *name;
    const char *text;
    const char *want;
} wrong[] = {
    { "empty", "{}", "n.yaml:1:1: key 'node' is missing in this file; give it a mapping\n" },
    { "a spec that is none",
        NODE "functions:\n"
             "  - name: x\n"
             "    exec: a\n"
             "    scope: moon\n"
             "    spec: {parameters: [{name: b, type: string}], returns: 'list[int'}\n"
             "  - {name: y, exec: a, spec: {parameters: [{name: b, default: 1}, c]}}\n"
             "  - {name: z, exec: a, spec: {parameters: [{name: b, default: 0x1F}]}}\n"
             "  - {name: w, exec: a, spec: {doc: it waits}}",
        "n.yaml:5:12: functions[0].scope: 'moon' is no scope; write local, zone, region or global\n"
        "n.yaml:6:41: functions[0].spec.parameters[0].type: 'string' is no type; write str\n"
        "n.yaml:6:60: functions[0].spec.returns: 'list[int' has a bracket or a quote without its "
        "other half\n"
        "n.yaml:7:67: parameter 'c' has no default, but one before it has\n"
        "n.yaml:8:63: functions[2].spec.parameters[0].default: '0x1F' is a number or a boolean in "
        "YAML, but not in JSON; put a text in quotes; write numbers as 12, 1.5 or 1e3\n"
        "n.yaml:9:30: key 'parameters' is missing in spec; give it a list\n" },
    { "unknown keys", NODE "fuctions: []\nnote: 1\n",
        "n.yaml:2:1: unknown key 'fuctions' in this file; did you mean 'functions'? (allowed: "
        "node, "
        "federation, discovery, functions, workers, admin, monitoring, log, memory_max, "
        "leave_time, hang_time, watch_files)\n"
        "n.yaml:3:1: unknown key 'note' in this file; did you mean 'node'? (allowed: node, "
        "federation, discovery, functions, workers, admin, monitoring, log, memory_max, "
        "leave_time, hang_time, watch_files)\n" },
    { "missing keys", "node: {region: x}",
        "n.yaml:1:7: key 'cluster_id' is missing in node; give it a text\n"
        "n.yaml:1:7: key 'listen' is missing in node; give it a URL such as "
        "ws://127.0.0.1:9101\n" },
    { "listen on a name", "node: {cluster_id: us, listen: ws://node-1:9101}",
        "n.yaml:1:32: node.listen: 'node-1' is not an IP address; listen on an IP address of "
        "this host, and give the name with advertise: ws://node-1:9101\n" },
    { "listen on every address", "node: {cluster_id: us, listen: ws://0.0.0.0:9101}",
        "n.yaml:1:32: node.listen: nobody can dial 'ws://0.0.0.0:9101', which would be this one's "
        "address in the cluster; add advertise: ws://NAME:9101 with the name or address that other "
        "nodes reach it by\n" },
    { "advertise every address",
        "node: {cluster_id: us, listen: ws://0.0.0.0:1, advertise: 'ws://[::]:1'}",
        "n.yaml:1:59: node.advertise: nobody can dial 'ws://[::]:1'; write the name or address "
        "that "
        "other nodes reach this one by\n" },
    { "a seed twice, and itself",
        "node: {cluster_id: us, listen: ws://127.0.0.1:1, seeds: [ws://a:1, ws://a:1, "
        "ws://127.0.0.1:1]}",
        "n.yaml:1:68: node.seeds: 'ws://a:1' is named twice; the first is in line 1, column 58\n"
        "n.yaml:1:78: node.seeds[2]: 'ws://127.0.0.1:1' is this process itself; name other nodes "
        "of the cluster\n" },
    { "an origin with a path, and a host with a port",
        "node: {cluster_id: us, listen: ws://127.0.0.1:1, allowed_origins: ['https://a/']}\n"
        "admin: {listen: 127.0.0.1:2, allowed_hosts: ['http://a']}",
        "n.yaml:1:68: node.allowed_origins[0]: 'https://a/' is not an origin; write https://HOST, "
        "https://HOST:PORT, or '*' for any\n"
        "n.yaml:2:46: admin.allowed_hosts[0]: 'http://a' is not the name of a host; write it as in "
        "the URL, without scheme and port\n" },
    { "a seed of another kind",
        "node: {cluster_id: us, listen: ws://127.0.0.1:1, seeds: http://a:1}",
        "n.yaml:1:57: node.seeds: 'http://a:1' begins with neither ws:// nor wss://; write a URL "
        "such as ws://127.0.0.1:9101\n" },
    { "wss without certificates",
        "node: {cluster_id: us, listen: wss://127.0.0.1:1, seeds: [wss://a:1]}",
        "n.yaml:1:32: node.listen: 'wss://127.0.0.1:1' needs certificates; add node.tls with "
        "cert_file, key_file and ca_file\n"
        "n.yaml:1:59: node.seeds[0]: 'wss://a:1' needs certificates; add node.tls with cert_file, "
        "key_file and ca_file\n" },
    { "half a certificate",
        "node: {cluster_id: us, listen: wss://127.0.0.1:1, tls: {cert_file: n.pem, ca_file: "
        "ca.pem}}",
        "n.yaml:1:56: key 'key_file' is missing in tls; give it a text\n" },
    { "foreign clusters in strict mode", NODE "federation: {allowed_foreign_cluster_ids: [eu]}",
        "n.yaml:2:14: federation.allowed_foreign_cluster_ids requires mode: bridging; write mode: "
        "bridging, or remove the key\n" },
    { "bridges in open mode", NODE "federation: {mode: open, bridges: [{cluster_id: eu}]}",
        "n.yaml:2:20: warning: federation.mode: open admits nodes of every cluster; all their "
        "functions share one catalog; use a bridge between federations\n"
        "n.yaml:2:26: federation.bridges requires mode: bridging; write mode: bridging, or remove "
        "the key\n" },
    { "a namespace with two rules",
        NODE "discovery: {policy: {rules: [{namespace: a}, {namespace: a}]}}",
        "n.yaml:2:21: warning: discovery.policy has rules, but is not enabled; write enabled: "
        "true\n"
        "n.yaml:2:46: namespace 'a' has two rules; the first is in line 2\n" },
    { "a window that ends first",
        NODE "discovery: {policy: {enabled: true, rules: [{namespace: a, cutover_windows: [{\n"
             "  ends_at: '2026-01-01T00:00:00Z', starts_at: '2027-01-01T00:00:00Z'}]}]}}",
        "n.yaml:3:12: ends_at is not after starts_at\n" },
    { "summaries that expire between two exports",
        NODE "discovery: {summary_export: {enabled: true, ttl: 1s}}",
        "n.yaml:2:29: discovery.summary_export: ttl must be longer than interval\n" },
    { "what only the reference has", NODE "discovery: {resolver: true}",
        "n.yaml:2:13: unknown key 'resolver' in discovery; a node has no resolver mode: it answers "
        "queries from its catalog, which needs no cache\n" },
    { "transit in strict mode", NODE "federation: {transit: true}",
        "n.yaml:2:23: federation.transit requires mode: bridging; strict admits no other cluster, "
        "and open admits all of them\n" },
    { "the own cluster as a foreign one",
        NODE "federation: {mode: bridging, allowed_foreign_cluster_ids: [us, eu, eu], bridges: "
             "[{cluster_id: us}]}",
        "n.yaml:2:60: federation.allowed_foreign_cluster_ids[0]: 'us' is the node's own cluster; "
        "name other clusters only\n"
        "n.yaml:2:68: federation.allowed_foreign_cluster_ids: 'eu' is named twice; the first is in "
        "line 2, column 64\n"
        "n.yaml:2:96: federation.bridges[0].cluster_id: 'us' is the node's own cluster; name other "
        "clusters only\n" },
    { "an unknown mode", NODE "federation: {mode: stict}",
        "n.yaml:2:20: federation.mode cannot be 'stict'; did you mean 'strict'? (allowed: "
        "strict, bridging, open)\n" },
    { "a plugin", NODE "functions: [{name: img.thumb, plugin: ./thumb.so}]",
        "n.yaml:2:13: key 'exec' is missing in this function; give it a list\n"
        "n.yaml:2:31: unknown key 'plugin' in this function (allowed: name, function_id, version, "
        "exec, directory, processes, concurrency, resources, tags, scope, spec)\n" },
    { "a version that is none", NODE "functions: [{name: x, exec: x, version: 1.0-beta}]",
        "n.yaml:2:41: functions[0].version: '1.0-beta' is not a version; write 1.2.3\n" },
    { "nothing to run", NODE "functions: [{name: x, exec: []}]",
        "n.yaml:2:29: functions[0].exec has 0 items (allowed: 1 to 256)\n" },
    { "a function twice",
        NODE
        "functions: [{name: x, version: 1.0.0, exec: a, resources: [p, q]}, {name: x, version: "
        "v1, exec: b, resources: [q, p]}]",
        "n.yaml:2:75: function 'x' v1 is defined twice; the first is in line 2, column 20; give "
        "one of them another version or other resources\n" },
    { "a name with two ids",
        NODE "functions: [{name: x, function_id: a, exec: a}, {name: x, function_id: b, version: "
             "2.0.0, exec: b}, {name: y, function_id: a, exec: c}]",
        "n.yaml:2:56: function 'x' has the id 'b', but 'x' in line 2 has the id 'a'; in a cluster "
        "each name has one id, and each id one name\n"
        "n.yaml:2:108: function 'y' has the id 'a', but 'x' in line 2 has the id 'a'; in a cluster "
        "each name has one id, and each id one name\n" },
    { "a folder that is not there", NODE "functions: [{name: x, exec: a, directory: /nowhere}]",
        "n.yaml:2:43: functions[0].directory: cannot read '/nowhere': No such file or "
        "directory\n" },
    { "admin on a name", NODE "admin: {listen: localhost:9181}",
        "n.yaml:2:17: admin.listen: 'localhost' is not an IP address; write 127.0.0.1:9181\n" },
    { "a log level that is none", NODE "log: {level: verbose, format: yaml}",
        "n.yaml:2:14: log.level cannot be 'verbose' (allowed: error, warn, info, debug)\n"
        "n.yaml:2:31: log.format cannot be 'yaml' (allowed: text, json)\n" },
    { "too little memory", NODE "memory_max: 1MiB",
        "n.yaml:2:13: memory_max: '1MiB' is out of range (allowed: 64MiB or more)\n" },
    { "no variable", "node: {cluster_id: \"${NOWHERE}\", listen: 'ws://127.0.0.1:1'}",
        "n.yaml:1:20: 'NOWHERE' is not defined in the environment; define it, or "
        "write ${NOWHERE:-default}\n" },
};

TEST_LOOP(wrong_files_are_explained, 0, COUNT_OF(wrong))
{
    struct config_node *config = loaded(wrong[_i].text);
    ck_assert_msg(config == NULL, "%s", wrong[_i].name);
    yaml_support_expect(&errors, wrong[_i].name, wrong[_i].want);
}

TEST(files_that_are_not_there_are_named)
{
    char want[512];
    struct config_node *config =
        loaded("node:\n  cluster_id: us\n  listen: wss://127.0.0.1:1\n"
               "  tls: {cert_file: n.pem, key_file: /nowhere/n.key, ca_file: lost.pem}\n");
    ck_assert_ptr_null(config);
    (void)snprintf(want, sizeof(want),
        "n.yaml:4:37: node.tls.key_file: cannot read '/nowhere/n.key': No such file or directory\n"
        "n.yaml:4:62: node.tls.ca_file: cannot read '%s/lost.pem': No such file or directory\n",
        folder);
    yaml_support_expect(&errors, "files", want);
}

static const struct wrong warned[] = {
    { "bridging without anybody", NODE "federation: {mode: bridging}",
        "n.yaml:2:20: warning: federation.mode: bridging without allowed_foreign_cluster_ids or "
        "bridges is the same as strict\n" },
    { "open", NODE "federation: {mode: open}",
        "n.yaml:2:20: warning: federation.mode: open admits nodes of every cluster; all their "
        "functions share one catalog; use a bridge between federations\n" },
    { "an empty list of nodes",
        NODE "federation: {mode: bridging, bridges: [{cluster_id: eu, allowed_nodes: []}]}",
        "n.yaml:2:72: warning: federation.bridges[0].allowed_nodes is empty, so this entry admits "
        "no node of 'eu'; to admit all its nodes, leave the key out\n" },
    { "a list of nodes that another entry voids",
        NODE "federation: {mode: bridging, bridges: [{cluster_id: eu, allowed_nodes: ws://a:1}, "
             "{cluster_id: eu}]}",
        "n.yaml:2:72: warning: federation.bridges[0].allowed_nodes has no effect: the entry in "
        "line 2 admits all nodes of 'eu'; remove one of the two entries\n" },
    { "the name of a built-in command", NODE "functions: [{name: echo, exec: x}]",
        "n.yaml:2:20: warning: function 'echo' is not offered: a built-in command has this name; "
        "choose another\n" },
    { "the id of a built-in command",
        NODE "functions: [{name: a.b, function_id: list_peers, exec: x}]",
        "n.yaml:2:38: warning: function 'a.b' is not offered: a built-in command has this id; "
        "choose another\n" },
    { "admin for everybody", NODE "admin: {listen: '0.0.0.0:9181'}",
        "n.yaml:2:17: warning: admin.listen: whoever reaches '0.0.0.0' can read the names of "
        "functions, nodes and links; listen on 127.0.0.1, or restrict access with a firewall\n" },
    { "certificates for nothing",
        "node:\n  cluster_id: us\n  listen: ws://127.0.0.1:1\n"
        "  tls: {cert_file: n.pem, key_file: n.key, ca_file: ca.pem}\n",
        "n.yaml:4:3: warning: node.tls has no effect: neither listen nor a seed is wss://\n" },
};

TEST_LOOP(odd_files_are_warned_of, 0, COUNT_OF(warned))
{
    struct config_node *config = loaded(warned[_i].text);
    yaml_support_expect(&errors, warned[_i].name, warned[_i].want);
    ck_assert_msg(config != NULL, "%s", warned[_i].name);
    config_node_free(config);
}

static bool
admits(const struct config_node *config, const char *cluster_id, const char *url)
{
    struct node_config engine;
    ck_assert_ptr_nonnull(config);
    ck_assert(config_node_engine(config, NULL, &engine));
    return isolation_judge(&engine.member.isolation, span_from_text(cluster_id),
               span_from_text(url)) == ISOLATION_NONE;
}

TEST(an_empty_list_of_nodes_admits_none_also_when_printed_and_loaded_again)
{
    struct config_node *configs[2] = { loaded(
        NODE "federation:\n"
             "  mode: bridging\n"
             "  allowed_foreign_cluster_ids: [both, listed]\n"
             "  bridges: [{cluster_id: eu, allowed_nodes: []}, {cluster_id: any},\n"
             "    {cluster_id: both, allowed_nodes: []}, {cluster_id: two, allowed_nodes: []},\n"
             "    {cluster_id: two, allowed_nodes: ws://a:1}]\n") };
    ck_assert_ptr_nonnull(configs[0]);
    char *text = printed(configs[0]);
    configs[1] = loaded(text);
    for (size_t i = 0; i < COUNT_OF(configs); i++) {
        ck_assert(!admits(configs[i], "eu", "ws://a:1"));
        ck_assert(!admits(configs[i], "both", "ws://a:1"));
        ck_assert(!admits(configs[i], "two", "ws://b:1"));
        ck_assert(admits(configs[i], "two", "ws://a:1"));
        ck_assert(admits(configs[i], "any", "ws://a:1"));
        ck_assert(admits(configs[i], "listed", "ws://a:1"));
        config_node_free(configs[i]);
    }
    free(text);
}

static const struct token_case {
    const char *name;
    struct span content;
} token_cases[] = {
    { "a line", { (const uint8_t *)"0123456789abcdef\n", 17 } },
    { "a line of Windows", { (const uint8_t *)"0123456789abcdef\r\n", 18 } },
    { "a byte order mark", { (const uint8_t *)"\xef\xbb\xbf"
                                              "0123456789abcdef",
                               19 } },
    { "UTF-16", { (const uint8_t *)"\xff\xfe"
                                   "0\0"
                                   "1\0"
                                   "2\0"
                                   "3\0"
                                   "4\0"
                                   "5\0"
                                   "6\0"
                                   "7\0"
                                   "8\0"
                                   "9\0"
                                   "a\0b\0c\0d\0e\0f\0\r\0\n\0",
                    38 } },
};

TEST_LOOP(a_token_is_read_however_it_was_saved, 0, COUNT_OF(token_cases))
{
    const struct token_case *c = &token_cases[_i];
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/token", folder);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(c->content.data, 1, c->content.size, file), c->content.size);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod(path, 0600), 0);
    struct config_node *config =
        loaded_clean("node: {cluster_id: us, listen: \"ws://127.0.0.1:9101\"}\n"
                     "admin: {listen: \"127.0.0.1:9181\", token_file: token}\n");
    ck_assert_msg(strcmp(config->admin.token, "0123456789abcdef") == 0, "%s", c->name);
    config_node_free(config);
    remove_file("token");
}

TEST(a_token_without_tls_is_not_called_open_to_all)
{
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/token", folder);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs("0123456789abcdef", file), 0);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_int_eq(chmod(path, 0600), 0);
    struct config_node *config = loaded(NODE "admin: {listen: '0.0.0.0:9181', token_file: token}");
    yaml_support_expect(&errors, "a token without TLS",
        "n.yaml:2:17: warning: admin.listen: tokens and answers cross the network unencrypted; "
        "set admin.tls, or listen on 127.0.0.1\n");
    config_node_free(config);
    remove_file("token");
}

TEST(texts_keep_their_quotes_for_other_readers)
{
    struct config_node *config = loaded_clean("node: {cluster_id: \"no\", listen: "
                                              "\"ws://127.0.0.1:9101\", tags: [\"010\", a]}\n");
    char *text = printed(config);
    ck_assert_ptr_nonnull(strstr(text, "cluster_id: \"no\"\n"));
    ck_assert_ptr_nonnull(strstr(text, "tags: [\"010\", a]\n"));
    free(text);
    config_node_free(config);
}

TEST(too_many_workers_are_refused)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    (void)fputs(NODE "functions:\n", out);
    for (unsigned i = 0; i <= CONFIG_NODE_WORKERS_MAX; i++) {
        (void)fprintf(out, "- {name: f%u, exec: [w, '%u']}\n", i, i);
    }
    ck_assert_int_eq(fclose(out), 0);
    ck_assert_ptr_null(loaded(text));
    yaml_support_expect(&errors, "workers",
        "n.yaml:67:21: there are more than 64 different workers; functions with the same exec "
        "share "
        "one process\n");
    free(text);
}

TEST(a_file_is_found_and_its_folder_is_absolute)
{
    const struct yaml_environment environment = { .lookup = NULL };
    char path[128];
    (void)snprintf(path, sizeof(path), "%s/../%s/n.yaml", folder, strrchr(folder, '/') + 1);
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    (void)fputs(NODE "functions: [{name: x, exec: a}]\n", file);
    ck_assert_int_eq(fclose(file), 0);
    struct config_node *config = config_node_load_file(path, &environment, &errors);
    ck_assert_ptr_nonnull(config);
    ck_assert_str_eq(config->functions[0].directory, folder);
    config_node_free(config);
    remove_file("n.yaml");
    ck_assert_ptr_null(config_node_load_file(path, &environment, &errors));
    ck_assert_uint_eq(errors.error_count, 1);
}
