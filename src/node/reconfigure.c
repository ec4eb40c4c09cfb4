/* SPDX-License-Identifier: Apache-2.0 */
/* reconfigure.c - replaces the services of the configuration while the node runs. */
#include "node/services.h"
#include "node/worker_said.h"

/* For the cluster: its key in the catalog. */
static bool
is_one_function(const struct node_function *a, const struct node_function *b)
{
    return span_equal(a->identity.name, b->identity.name) &&
           span_equal(a->identity.function_id, b->identity.function_id) &&
           span_equal(a->identity.version_text, b->identity.version_text) &&
           text_list_equal(&a->resources, &b->resources);
}

/* NULL: it is new. */
static struct service *
find_service(const struct text_index *by_name, const struct node_function *function)
{
    TEXT_INDEX_EACH (struct service, service, by_name, by_name, function->identity.name) {
        if (!service->stays && is_one_function(service->function, function)) {
            return service;
        }
    }
    return NULL;
}

/* The services of another configuration: those that stay, and new ones. NULL: no memory. */
static struct service **
choose_services(struct node *node, const struct node_config *config, uint32_t count)
{
    struct service **services = mem_take(&node->mem, count * sizeof(*services));
    uint32_t command_total = count - config->function_count;
    struct text_index by_name;
    text_index_init(&by_name, &node->mem, node->hash_key);
    bool whole = services != NULL;
    for (uint32_t i = command_total; whole && i < node->service_count; i++) {
        struct service *service = node->services[i];
        whole = text_index_add(&by_name, &service->by_name, service->function->identity.name);
    }
    for (uint32_t i = 0; whole && i < count; i++) {
        struct service *known = i < command_total
                                    ? node->services[i]
                                    : find_service(&by_name, &config->functions[i - command_total]);
        services[i] = known != NULL ? known : mem_take(&node->mem, sizeof(*known));
        whole = services[i] != NULL;
        if (known != NULL) {
            known->stays = true;
        }
    }
    text_index_destroy(&by_name);
    if (whole) {
        return services;
    }
    for (uint32_t i = 0; services != NULL && i < count; i++) {
        if (services[i] != NULL && services[i]->stays) {
            services[i]->stays = false;
            services[i] = NULL;
        }
    }
    services_free(node, services, count);
    return NULL;
}

/* First what goes: a name or an id may be wanted by what comes. */
static void
withdraw_others(struct node *node, const bool *replaced)
{
    LIST_EACH (struct told_function, told, &node->told_functions, link) {
        told->is_released |= replaced != NULL && replaced[told->function.worker];
    }
    for (uint32_t i = 0; i < node->service_count; i++) {
        struct service *service = node->services[i];
        if (service->stays) {
            service->stays = false;
            node->services[i] = NULL;
        } else if (replaced == NULL || !replaced[service->function->worker] ||
                   !worker_said_keep(node, service->function)) {
            services_withdraw(node, service);
        }
    }
}

static void
take_function(struct node *node, struct service *service, const struct node_function *function)
{
    bool is_new = service->function == NULL;
    bool same = !is_new && services_say_the_same(node, service->function, function);
    service->function = function;
    if (node->life != NODE_SERVING || same) {
        return;
    }
    if (is_new) {
        worker_said_make_room(node, function);
        services_offer_or_report(node, service);
    } else {
        services_offer_again(node, service);
    }
}

bool
node_reconfigure(struct node *node, const struct node_config *config)
{
    uint32_t command_total = node->service_count - node->config.function_count;
    uint32_t count = command_total + config->function_count;
    struct service **services = choose_services(node, config, count);
    if (services == NULL) {
        return false;
    }
    withdraw_others(node, config->replaced_workers);
    services_free(node, node->services, node->service_count);
    node->services = services;
    node->service_count = count;
    for (uint32_t i = command_total; i < count; i++) {
        take_function(node, services[i], &config->functions[i - command_total]);
    }
    node->config.functions = config->functions;
    node->config.function_count = config->function_count;
    member_change_seeds(node->member, &config->member.seeds);
    node->config.live = config->live;
    node->mem.cap = config->live.memory_max;
    node->reconfigured = true;
    services_review_workers(node);
    return true;
}
