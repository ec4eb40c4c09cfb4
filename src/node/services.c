/* SPDX-License-Identifier: Apache-2.0 */
/* services.c - what is offered, and what callers have to give. */
#include "node/services.h"

#include "core/wire/status.h"
#include "node/worker_said.h"

static uint32_t
command_count(void)
{
    size_t cursor = 0;
    uint32_t count = 0;
    while (commands_next(&cursor) != NULL) {
        count++;
    }
    return count;
}

void
services_free(struct node *node, struct service **services, uint32_t count)
{
    for (uint32_t i = 0; services != NULL && i < count; i++) {
        mem_give(&node->mem, services[i], services[i] == NULL ? 0 : sizeof(struct service));
    }
    mem_give(&node->mem, services, services == NULL ? 0 : count * sizeof(*services));
}

bool
services_create(struct node *node)
{
    uint32_t command_total = command_count();
    node->service_count = command_total + node->config.function_count;
    node->services = mem_take(&node->mem, node->service_count * sizeof(*node->services));
    size_t cursor = 0;
    for (uint32_t i = 0; node->services != NULL && i < node->service_count; i++) {
        struct service *service = mem_take(&node->mem, sizeof(*service));
        if (service == NULL) {
            return false;
        }
        node->services[i] = service;
        if (i < command_total) {
            service->command = commands_next(&cursor);
        } else {
            service->function = &node->config.functions[i - command_total];
        }
    }
    return node->services != NULL;
}

/* What callers have to give. */

const struct function_spec *
services_spec_of(const struct node *node, const struct node_function *function)
{
    if (function->spec != NULL || node->told_specs.count == 0) {
        return function->spec;
    }
    const struct spec_key key = { function->worker, function->identity.name };
    const struct told_spec *told = map_find(&node->told_specs, hash_spec(node, &key), &key);
    return told == NULL || told_spec_has_ended(node, told) ? NULL : told->spec;
}

bool
services_say_the_same(
    const struct node *node, const struct node_function *a, const struct node_function *b)
{
    return text_list_equal(&a->tags, &b->tags) && span_equal(a->scope, b->scope) &&
           function_spec_equal(services_spec_of(node, a), services_spec_of(node, b));
}

bool
services_accept(struct node *node, const struct node_function *function,
    const struct function_arguments *arguments, struct span *fault)
{
    const struct function_spec *spec = services_spec_of(node, function);
    struct message_scratch scratch = node_scratch(node);
    struct reason why;
    if (spec == NULL ||
        function_spec_accepts(spec, function->identity.name, arguments, &scratch, &why)) {
        return true;
    }
    *fault = arena_copy(&node->arena, span_from_text(why.text));
    return false;
}

/* Offering. */

/* What is said of it in the cluster; `scratch` holds the texts of its spec. */
static struct member_offer
offer_of(struct node *node, struct service *service, struct arena *scratch)
{
    if (service->command != NULL) {
        return (struct member_offer){
            .identity = commands_identity(service->command),
            .context = service,
        };
    }
    const struct node_function *function = service->function;
    struct member_offer offer = {
        .identity = function->identity,
        .resources = function->resources,
        .tags = function->tags,
        .scope = function->scope,
        .context = service,
    };
    struct spelling_room room;
    const struct function_identity spelled = member_spell(node->member, &function->identity, &room);
    const struct function_subject subject = {
        .identity = &spelled,
        .resources = &function->resources,
        .tags = &function->tags,
        .scope = function->scope.size == 0 ? SPAN("zone") : function->scope,
    };
    struct function_texts texts;
    const struct function_spec *spec = services_spec_of(node, function);
    if (spec != NULL && function_spec_encode(spec, &subject, &node->mem, scratch, &texts)) {
        offer.rpc_summary = texts.summary;
        offer.rpc_spec = texts.spec;
        offer.spec_digest = texts.digest;
    }
    return offer;
}

static bool
is_offered(const struct node *node, const struct member_offer *offer)
{
    struct spelling_room room;
    struct function_key key = {
        .cluster_id = node->config.member.cluster_id,
        .node_id = node->config.member.url,
        .identity = member_spell(node->member, &offer->identity, &room),
        .resources = offer->resources,
    };
    return catalog_find(member_catalog(node->member), &key) != NULL;
}

/* NULL: it is offered now. */
static const char *
why_not_offered(struct node *node, const struct service *service, const struct member_offer *offer)
{
    if (is_offered(node, offer)) {
        return "the same function is already offered";
    }
    if (service->function != NULL && commands_find(offer->identity.name) != NULL) {
        return "a built-in command has this name";
    }
    enum catalog_result result = member_offer(node->member, offer);
    return result == CATALOG_OK ? NULL : catalog_result_name(result);
}

const char *
services_offer(struct node *node, struct service *service)
{
    struct arena scratch;
    arena_init(&scratch, &node->mem);
    const struct member_offer offer = offer_of(node, service, &scratch);
    const char *reason = why_not_offered(node, service, &offer);
    arena_destroy(&scratch);
    return reason;
}

void
services_offer_or_report(struct node *node, struct service *service)
{
    /* Servers of 0.3 have these commands themselves, and would take `echo` for a provider of `health.echo`. */
    if (service->command != NULL && dialect_habits(member_dialect(node->member))->qualifies_names) {
        return;
    }
    const char *reason = services_offer(node, service);
    if (reason != NULL) {
        struct span name = service->command != NULL ? commands_identity(service->command).name
                                                    : service->function->identity.name;
        LOG_ERROR(node->log, "function.not_offered", LOG_SPAN("function", name),
            LOG_TEXT("reason", reason));
    }
}

static enum catalog_result
try_offer(struct node *node, struct service *service)
{
    struct arena scratch;
    arena_init(&scratch, &node->mem);
    const struct member_offer offer = offer_of(node, service, &scratch);
    enum catalog_result result = member_offer(node->member, &offer);
    arena_destroy(&scratch);
    service->awaits_id = result == CATALOG_ID_CONFLICT;
    node->has_awaiting_services |= service->awaits_id;
    return result;
}

void
services_offer_awaiting(struct node *node)
{
    const bool is_due =
        node->has_awaiting_services && node->may_have_free_id && node->life == NODE_SERVING;
    node->may_have_free_id = false;
    if (!is_due) {
        return;
    }
    node->has_awaiting_services = false;
    for (uint32_t i = 0; i < node->service_count; i++) {
        if (node->services[i]->awaits_id) {
            (void)try_offer(node, node->services[i]);
        }
    }
    LIST_EACH (struct told_function, told, &node->told_functions, link) {
        if (told->service.awaits_id) {
            (void)try_offer(node, &told->service);
        }
    }
    member_flush(node->member);
}

bool
services_offer_again(struct node *node, struct service *service)
{
    if (node->life != NODE_SERVING) {
        return false;
    }
    const enum catalog_result result = try_offer(node, service);
    if (result != CATALOG_OK && result != CATALOG_REFRESHED) {
        LOG_ERROR(node->log, "function.not_offered",
            LOG_SPAN("function", service->function->identity.name),
            LOG_TEXT("reason", catalog_result_name(result)));
        return false;
    }
    return true;
}

void
services_respell(void *owner, void *context)
{
    struct service *service = context;
    if (service->function != NULL) {
        services_offer_again(owner, service);
    }
}

void
services_follow_dialect(void *owner)
{
    struct node *node = owner;
    for (uint32_t i = 0; i < command_count() && node->life == NODE_SERVING; i++) {
        services_offer_or_report(node, node->services[i]);
    }
}

void
services_withdraw(struct node *node, const struct service *service)
{
    const struct node_function *function = service->function;
    if (commands_find(function->identity.name) == NULL) {
        (void)member_withdraw(
            node->member, &function->identity, &function->resources, PRUNE_WITHDRAWN);
    }
}

struct command_call
node_command_call(struct node *node, struct span args, struct span kwargs)
{
    return (struct command_call){
        .member = node->member,
        .namespaces = &node->namespaces,
        .discovery = &node->discovery,
        .mem = &node->mem,
        .arena = &node->arena,
        .tape = &node->tape,
        .out = &node->out,
        .hash_key = node->hash_key,
        .now = node->now,
        .args = args,
        .kwargs = kwargs,
    };
}

struct command_result
node_run_command(struct node *node, const struct command_entry *command, struct span args,
    struct span kwargs, struct span asked_from)
{
    struct command_call call = node_command_call(node, args, kwargs);
    call.asked_from = asked_from;
    return commands_run(command, &call);
}

/* Workers that are down. */

/* For callers that choose by load alone: what the reference adds for a node that is not ok. */
#define WORKER_DOWN_LOAD 1000u

void
services_review_workers(struct node *node)
{
    struct span names[STATUS_UNAVAILABLE_MAX];
    struct text_list down = { .items = names };
    node->worker_up_at = INSTANT_NEVER;
    for (uint32_t i = 0; i < NODE_WORKERS_MAX; i++) {
        if (instant_reached(node->worker_down_until[i], node->now.mono)) {
            node->worker_down_until[i].ns = 0;
        } else {
            node->worker_up_at = instant_earlier(node->worker_up_at, node->worker_down_until[i]);
        }
    }
    for (uint32_t i = 0; i < node->service_count && down.count < COUNT_OF(names); i++) {
        const struct node_function *function = node->services[i]->function;
        if (function != NULL && node->worker_down_until[function->worker].ns != 0) {
            names[down.count++] = function->identity.name;
        }
    }
    member_set_unavailable(node->member, &down);
    member_set_load_penalty(node->member, down.count > 0 ? WORKER_DOWN_LOAD : 0);
}

void
services_worker_down(struct node *node, uint32_t worker, uint64_t down_ns)
{
    CHECK(worker < NODE_WORKERS_MAX);
    node->worker_down_until[worker] =
        instant_after(node->now.mono, down_ns + NODE_WORKER_PROBATION_NS);
    services_review_workers(node);
}

void
services_worker_up(struct node *node, uint32_t worker)
{
    CHECK(worker < NODE_WORKERS_MAX);
    if (node->worker_down_until[worker].ns != 0) {
        node->worker_down_until[worker].ns = 0;
        services_review_workers(node);
    }
}
