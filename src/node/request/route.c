/* SPDX-License-Identifier: Apache-2.0 */
/* route.c - who runs a command. */
#include "node/request/route.h"

#include "node/worker_said.h"

static struct route
route_of_service(const struct service *service)
{
    return (struct route){
        .kind = service->command != NULL ? ROUTE_COMMAND : ROUTE_FUNCTION,
        .command = service->command,
        .function = service->function,
    };
}

static bool
service_fits(const struct service *service, const struct catalog_query *query)
{
    const struct node_function *function = service->function;
    if (function == NULL) {
        return commands_find(query->function) == service->command;
    }
    return span_equal(function->identity.name, query->function) &&
           catalog_id_fits(query, &function->identity) &&
           version_satisfies(function->identity.version, &query->constraint) &&
           text_list_includes(&function->resources, &query->resources) &&
           (!query->exact || text_list_includes(&query->resources, &function->resources));
}

/* `service` if it fits and is better than `best`, in the order of catalog_select(). */
static const struct service *
better_service(
    const struct service *best, const struct service *service, const struct catalog_query *query)
{
    if (!service_fits(service, query) || (best != NULL && best->command != NULL)) {
        return best;
    }
    if (best == NULL) {
        return service;
    }
    const struct node_function *a = service->function;
    const struct node_function *b = best->function;
    int order = query->resources.count == 0
                    ? 0
                    : (int)text_list_includes(&query->resources, &a->resources) -
                          (int)text_list_includes(&query->resources, &b->resources);
    order = order != 0 ? order : version_compare(a->identity.version, b->identity.version);
    return order > 0 || (order == 0 && a->resources.count < b->resources.count) ? service : best;
}

static void
rename_query(struct catalog_query *query, struct span name)
{
    query->function_id =
        span_equal(query->function_id, query->function) ? name : query->function_id;
    query->function = name;
}

static const struct service *
find_service(const struct node *node, const struct catalog_query *query)
{
    const struct service *best = NULL;
    for (uint32_t i = 0; i < node->service_count; i++) {
        best = better_service(best, node->services[i], query);
    }
    for (const struct service *told = NULL; (told = worker_said_next(node, told)) != NULL;) {
        best = better_service(best, told, query);
    }
    return best;
}

const struct service *
route_find_retired(const struct node *node, const struct catalog_query *query)
{
    if (query->target_cluster.size > 0 &&
        !span_equal(query->target_cluster, query->local_cluster)) {
        return NULL;
    }
    const struct service *found = find_service(node, query);
    struct spelling_room room;
    struct catalog_query respelled = *query;
    rename_query(&respelled,
        spelling_other(member_config_of(node->member)->namespace, query->function, &room));
    return found != NULL || dialect_is_built_in(respelled.function)
               ? found
               : find_service(node, &respelled);
}

static bool
is_ours(const struct node *node, const struct catalog_entry *entry)
{
    return span_equal(catalog_endpoint(entry).key.node_id, node->config.member.url);
}

/* Directly, or by way of a neighbour if it is in another cluster. */
static bool
is_connected(void *owner, const struct catalog_entry *entry)
{
    const struct node *node = owner;
    const struct function_key key = catalog_endpoint(entry).key;
    const struct node_key to = { .cluster_id = key.cluster_id, .node_id = key.node_id };
    return span_equal(to.node_id, node->config.member.url) ||
           member_connected(node->member, to.node_id) ||
           member_way_to(node->member, &to, NULL) == MEMBER_WAY_OPEN;
}

static bool
is_expected(void *owner, const struct catalog_entry *entry)
{
    const struct node *node = owner;
    return member_connecting(node->member, catalog_endpoint(entry).key.node_id);
}

/* The best of those that are connected, else of those that will be, else of all. A silent one comes after those that will be. */
static struct route
choose(const struct node *node, const struct catalog_query *query)
{
    struct catalog_query narrow = *query;
    narrow.filter_owner = (void *)(uintptr_t)node;
    const struct catalog_entry *best = member_select(node->member, query);
    if (best == NULL || is_connected(narrow.filter_owner, best)) {
        return (struct route){ .kind = best == NULL ? ROUTE_NONE : ROUTE_NODE, .entry = best };
    }
    /* What asks with a filter of its own asks for connected ones, and does not come here. */
    CHECK(query->filter == NULL);
    narrow.filter = is_connected;
    const struct catalog_entry *entry = member_select(node->member, &narrow);
    if (entry != NULL &&
        (!is_expected(narrow.filter_owner, best) ||
            member_is_answering(node->member, catalog_endpoint(entry).key.node_id))) {
        return (struct route){ .kind = ROUTE_NODE, .entry = entry };
    }
    narrow.filter = is_expected;
    entry = member_select(node->member, &narrow);
    return (struct route){ .kind = entry == NULL ? ROUTE_UNREACHABLE : ROUTE_EXPECTED,
        .entry = entry == NULL ? best : entry };
}

static struct route
find_as_spelled(const struct node *node, const struct catalog_query *query)
{
    struct route route = choose(node, query);
    if (route.kind == ROUTE_NONE && query->target_cluster.size > 0) {
        struct catalog_query bridged = *query;
        bridged.origin = query->target_cluster;
        bridged.target_cluster = query->local_cluster;
        route = choose(node, &bridged);
        /* Ours is a worker's function with a bridge's tag. Beside a silent bridge, another may have a hidden import. */
        if (route.entry != NULL && is_ours(node, route.entry)) {
            route = (struct route){ .kind = ROUTE_NONE };
        } else if (route.kind == ROUTE_NODE &&
                   !member_is_answering(node->member, catalog_endpoint(route.entry).key.node_id)) {
            route.kind = ROUTE_NONE;
        }
    }
    if (route.kind != ROUTE_NODE) {
        const struct service *retired =
            node->life == NODE_SERVING ? NULL : route_find_retired(node, query);
        return retired == NULL ? route : route_of_service(retired);
    }
    if (!is_ours(node, route.entry)) {
        return route;
    }
    const struct service *service = member_find_offer(node->member, query);
    CHECK(service != NULL);
    return route_of_service(service);
}

/*
 * The name under which the catalog has a function that it lacks under `name`; or empty. Clients of
 * both versions use a node, whichever spelling its cluster has.
 */
static struct span
find_other_spelling(const struct node *node, struct span name)
{
    const struct catalog *catalog = member_catalog(node->member);
    const enum built_in command = dialect_find_command(name);
    if (command != BUILT_IN_NONE) {
        return dialect_command(dialect_is_reserved(name) ? DIALECT_0_1 : DIALECT_0_3, command);
    }
    const struct list *entries =
        catalog_named(catalog, name) != NULL
            ? NULL
            : catalog_named_otherwise(catalog, member_config_of(node->member)->namespace, name);
    return entries == NULL
               ? SPAN_NONE
               : identity_name(
                     CONTAINER_OF(entries->next, struct catalog_entry, in_name)->identity);
}

static struct route
find_in_catalog(const struct node *node, const struct catalog_query *query)
{
    const struct route route = find_as_spelled(node, query);
    const struct span other =
        route.kind == ROUTE_NONE ? find_other_spelling(node, query->function) : SPAN_NONE;
    if (other.size == 0) {
        return route;
    }
    struct catalog_query respelled = *query;
    rename_query(&respelled, other);
    return find_as_spelled(node, &respelled);
}

/* false: the version constraint is none. */
static bool
make_query(const struct node *node, const struct rpc_command *command, struct span except_node,
    struct catalog_query *query)
{
    *query = (struct catalog_query){
        .function = command->function,
        .function_id = command->function_id,
        .resources = command->resources,
        .target_cluster = command->target_cluster,
        .local_cluster = node->config.member.cluster_id,
        .except_node = except_node,
    };
    return version_constraint_parse(command->version_constraint, &query->constraint);
}

bool
route_is_foreign(const struct node *node, const struct rpc_command *command)
{
    return command->target_cluster.size > 0 &&
           !span_equal(command->target_cluster, node->config.member.cluster_id);
}

struct route
route_find(const struct node *node, const struct rpc_command *command, struct span except_node)
{
    struct catalog_query query;
    if (!make_query(node, command, except_node, &query)) {
        return (struct route){ .kind = ROUTE_BAD_VERSION };
    }
    const struct command_entry *built_in = commands_find(command->function);
    if (built_in != NULL && !route_is_foreign(node, command)) {
        bool fits = commands_fits(built_in, &query);
        return (struct route){ .kind = fits ? ROUTE_COMMAND : ROUTE_NONE, .command = built_in };
    }
    return find_in_catalog(node, &query);
}

enum dialect_error
route_explain_none(const struct node *node, const struct rpc_command *command)
{
    if (route_is_foreign(node, command)) {
        return DIALECT_ERROR_NO_CLUSTER;
    }
    struct rpc_command any_version = *command;
    any_version.version_constraint = SPAN_NONE;
    return route_find(node, &any_version, SPAN_NONE).kind == ROUTE_NONE ? DIALECT_ERROR_NOT_FOUND
                                                                        : DIALECT_ERROR_NO_VERSION;
}

struct route
route_find_other(const struct node *node, const struct rpc_command *command, struct span last,
    const uint32_t *earlier)
{
    struct catalog_query query;
    if (!make_query(node, command, last, &query)) {
        return (struct route){ .kind = ROUTE_NONE };
    }
    query.except_numbers = earlier;
    return find_in_catalog(node, &query);
}

static bool
takes_again(void *owner, const struct catalog_entry *entry)
{
    const struct node *node = owner;
    struct span node_id = catalog_endpoint(entry).key.node_id;
    return text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_IDEMPOTENT)) &&
           (span_equal(node_id, node->config.member.url) ||
               (member_connected(node->member, node_id) &&
                   member_silence_ns(node->member, node_id) < NODE_SILENCE_NS));
}

struct route
route_find_again(
    const struct node *node, const struct rpc_command *command, struct span failed_node)
{
    struct catalog_query query;
    if (!make_query(node, command, failed_node, &query)) {
        return (struct route){ .kind = ROUTE_NONE };
    }
    query.filter_owner = (void *)(uintptr_t)node;
    query.filter = takes_again;
    struct route route = find_in_catalog(node, &query);
    bool found = route.kind == ROUTE_NODE || route.kind == ROUTE_FUNCTION;
    return found ? route : (struct route){ .kind = ROUTE_NONE };
}
