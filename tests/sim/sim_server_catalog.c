/* SPDX-License-Identifier: Apache-2.0 */
/* sim_server_catalog.c - a list of entries, and a cache of routes. */
#include "tests/sim/sim_server_catalog.h"

#include <string.h>

#define STATUS_STALE_NS (15 * SEC_NS)

uint32_t
sim_catalog_host(const struct sim_catalog *catalog, struct span url)
{
    uint32_t host = 0;
    while (!span_is(url, catalog->world->hosts[host].url)) {
        host++;
        CHECK(host < catalog->world->host_count);
    }
    return host;
}

void
sim_catalog_keep(struct sim_catalog *catalog, struct span *text)
{
    if (text->size > 0) {
        void *copy = arena_take(&catalog->texts, text->size);
        CHECK(copy != NULL);
        text->data = memcpy(copy, text->data, text->size);
    }
}

void
sim_catalog_keep_list(struct sim_catalog *catalog, struct text_list *list)
{
    struct span *items = arena_take(&catalog->texts, (list->count + 1) * sizeof(*items));
    CHECK(items != NULL);
    for (uint32_t i = 0; i < list->count; i++) {
        items[i] = list->items[i];
        sim_catalog_keep(catalog, &items[i]);
    }
    list->items = items;
}

static struct function_endpoint *
find_function(struct sim_catalog *catalog, const struct function_key *key)
{
    for (uint32_t i = 0; i < catalog->function_count; i++) {
        const struct function_key *known = &catalog->functions[i].key;
        if (span_equal(known->node_id, key->node_id) &&
            span_equal(known->identity.name, key->identity.name) &&
            span_equal(known->identity.version_text, key->identity.version_text) &&
            text_list_same(&known->resources, &key->resources)) {
            return &catalog->functions[i];
        }
    }
    return NULL;
}

static bool
put_function(struct sim_catalog *catalog, const struct function_endpoint *function)
{
    struct function_endpoint *entry = find_function(catalog, &function->key);
    if (entry == NULL) {
        CHECK(catalog->function_count < COUNT_OF(catalog->functions));
        entry = &catalog->functions[catalog->function_count++];
    } else if (function->advertised_at.ns <= entry->advertised_at.ns) {
        return false;
    }
    *entry = *function;
    struct span *texts[] = { &entry->key.cluster_id, &entry->key.node_id, &entry->key.identity.name,
        &entry->key.identity.function_id, &entry->key.identity.version_text, &entry->scope,
        &entry->rpc_summary, &entry->rpc_spec, &entry->spec_digest };
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        sim_catalog_keep(catalog, texts[i]);
    }
    sim_catalog_keep_list(catalog, &entry->key.resources);
    sim_catalog_keep_list(catalog, &entry->tags);
    return true;
}

static bool
put_node(struct sim_catalog *catalog, const struct node_descriptor *node)
{
    struct node_descriptor *entry = &catalog->nodes[sim_catalog_host(catalog, node->key.node_id)];
    if (node->advertised_at.ns <= entry->advertised_at.ns) {
        return false;
    }
    *entry = (struct node_descriptor){
        .key = node->key,
        .scope = SPAN("zone"),
        .capabilities = node->capabilities,
        .transport_endpoints = node->transport_endpoints,
        .advertised_at = node->advertised_at,
        .ttl_ns = node->ttl_ns,
    };
    sim_catalog_keep(catalog, &entry->key.cluster_id);
    sim_catalog_keep(catalog, &entry->key.node_id);
    sim_catalog_keep(catalog, &entry->transport_endpoints);
    sim_catalog_keep_list(catalog, &entry->capabilities);
    return true;
}

bool
sim_catalog_apply(struct sim_catalog *catalog, const struct delta *delta)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->function_count; i++) {
        changed |= put_function(catalog, &delta->functions[i]);
    }
    for (uint32_t i = 0; i < delta->function_removal_count; i++) {
        struct function_endpoint *entry = find_function(catalog, &delta->function_removals[i]);
        if (entry != NULL) {
            *entry = catalog->functions[--catalog->function_count];
            changed = true;
        }
    }
    for (uint32_t i = 0; i < delta->node_count; i++) {
        changed |= put_node(catalog, &delta->nodes[i]);
    }
    return changed;
}

void
sim_catalog_remove_node(struct sim_catalog *catalog, uint32_t host)
{
    catalog->nodes[host].ttl_ns = 0;
    for (uint32_t i = catalog->function_count; i-- > 0;) {
        if (span_is(catalog->functions[i].key.node_id, catalog->world->hosts[host].url)) {
            catalog->functions[i] = catalog->functions[--catalog->function_count];
        }
    }
}

void
sim_catalog_encode(const struct sim_catalog *catalog, struct delta delta, struct buf *out)
{
    struct node_descriptor nodes[SIM_HOSTS_MAX];
    delta.functions = catalog->functions;
    delta.function_count = catalog->function_count;
    delta.nodes = nodes;
    for (uint32_t i = 0; i < catalog->world->host_count; i++) {
        if (catalog->nodes[i].ttl_ns > 0) {
            nodes[delta.node_count++] = catalog->nodes[i];
        }
    }
    delta_encode(out, &delta);
}

static int64_t
load_of(const struct sim_catalog *catalog, uint32_t host, struct instant now)
{
    uint64_t at = catalog->loads[host].at.ns;
    return at == 0 ? 1000 : catalog->loads[host].score + (now.ns - at > STATUS_STALE_NS ? 500 : 0);
}

static uint32_t
choose(const struct sim_catalog *catalog, const struct rpc_command *command, struct now now)
{
    const struct sim_host *hosts = catalog->world->hosts;
    uint32_t best = SIM_NO_HOST;
    int64_t best_load = INT64_MAX;
    for (uint32_t i = 0; i < catalog->function_count; i++) {
        const struct function_endpoint *entry = &catalog->functions[i];
        if (!span_equal(entry->key.identity.name, command->function) ||
            !text_list_includes(&entry->key.resources, &command->resources) ||
            now.wall.ns > entry->advertised_at.ns + (int64_t)entry->ttl_ns) {
            continue;
        }
        uint32_t host = sim_catalog_host(catalog, entry->key.node_id);
        int64_t load = load_of(catalog, host, now.mono);
        if (best == SIM_NO_HOST || load < best_load ||
            (load == best_load && strcmp(hosts[host].url, hosts[best].url) < 0)) {
            best = host;
            best_load = load;
        }
    }
    return best;
}

uint32_t
sim_catalog_route(struct sim_catalog *catalog, const struct rpc_command *command, struct now now)
{
    struct sim_route *route = catalog->routes;
    const struct sim_route *end = &catalog->routes[catalog->route_count];
    while (route < end && !(span_equal(route->function, command->function) &&
                              text_list_same(&route->resources, &command->resources))) {
        route++;
    }
    if (route == end) {
        CHECK(catalog->route_count < COUNT_OF(catalog->routes));
        catalog->route_count++;
        *route =
            (struct sim_route){ .function = command->function, .resources = command->resources };
        sim_catalog_keep(catalog, &route->function);
        sim_catalog_keep_list(catalog, &route->resources);
    }
    if (now.mono.ns >= route->until.ns) {
        route->host = choose(catalog, command, now);
        route->until = instant_after(now.mono, SIM_ROUTE_CACHE_NS);
    }
    return route->host;
}

void
sim_catalog_answer_self_query(const struct member_config *config, struct span u, struct buf *out)
{
    char result[4 * SIM_TEXT_MAX];
    snprintf(result, sizeof(result),
        "{\"cluster_map_v2\":{\"nodes\":[{\"node_id\":\"%.*s\",\"cluster_id\":\"%.*s\"}]}}",
        SPAN_ARGS(config->url), SPAN_ARGS(config->cluster_id));
    answer_encode(out, span_from_text(result), u);
}
