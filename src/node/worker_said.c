/* SPDX-License-Identifier: Apache-2.0 */
/* worker_said.c - a line is read whole; each of its items is done or refused by itself. */
#include "node/worker_said.h"

#include "base/ascii.h"
#include "core/limits.h"
#include "core/wire/message_fields.h"
#include "node/services.h"

/* ---- What they described ---- */

static bool
spec_is(const void *item, const void *key)
{
    const struct told_spec *told = item;
    const struct spec_key *wanted = key;
    return told->worker == wanted->worker && span_equal(told->name, wanted->name);
}

static void
free_spec(struct node *node, struct told_spec *told)
{
    list_remove(&told->link);
    mem_give(&node->mem, told->spec, told->spec_size);
    mem_give(&node->mem, told, sizeof(*told) + told->name.size);
}

/* NULL: it is in the table. */
static const char *
keep_spec(struct node *node, const struct spec_key *key, const struct function_spec *spec)
{
    struct told_spec *told = mem_take(&node->mem, sizeof(*told) + key->name.size);
    if (told == NULL) {
        return "out of memory";
    }
    struct packer packer = pack_into(told + 1, key->name.size);
    list_init(&told->link);
    told->worker = key->worker;
    told->is_new = true;
    told->name = pack_text(&packer, key->name);
    told->spec = function_spec_copy(&node->mem, spec, &told->spec_size);
    if (told->spec == NULL) {
        free_spec(node, told);
        return "out of memory";
    }
    uint64_t hash = hash_spec(node, key);
    struct told_spec *before = map_replace(&node->told_specs, hash, key, told);
    if (before != NULL) {
        told->is_new = before->is_new || !function_spec_equal(before->spec, told->spec);
        free_spec(node, before);
    } else if (node->told_specs.count >= SERVICES_TOLD_MAX ||
               !map_insert(&node->told_specs, hash, told)) {
        free_spec(node, told);
        return "the node keeps no more specs of workers";
    }
    list_push(&node->told_spec_list, &told->link);
    node->has_new_specs |= told->is_new;
    return NULL;
}

/* The spec that its worker has described, unless the function has one of its own; or NULL. */
static struct told_spec *
find_spec(const struct node *node, const struct node_function *function)
{
    if (function == NULL || function->spec != NULL) {
        return NULL;
    }
    const struct spec_key key = { function->worker, function->identity.name };
    return map_find(&node->told_specs, hash_spec(node, &key), &key);
}

/* Offer the configured functions with their new specs, in one pass for all. */
static void
show_new_specs(struct node *node)
{
    if (!node->has_new_specs) {
        return;
    }
    node->has_new_specs = false;
    for (uint32_t i = 0; i < node->service_count; i++) {
        const struct told_spec *told = find_spec(node, node->services[i]->function);
        if (told != NULL && told->is_new) {
            services_offer_again(node, node->services[i]);
        }
    }
    LIST_EACH (struct told_spec, told, &node->told_spec_list, link) {
        told->is_new = false;
    }
}

/* ---- What they registered ---- */

static void
free_function(struct node *node, struct told_function *told)
{
    text_index_remove(&node->told_by_name, &told->by_name);
    text_index_remove(&node->told_by_id, &told->by_id);
    list_remove(&told->link);
    node->told_function_count--;
    mem_give(&node->mem, told->spec, told->spec_size);
    mem_give(&node->mem, told, told->size);
}

static struct told_function *
copy_function(struct node *node, const struct node_function *from)
{
    const struct function_identity *identity = &from->identity;
    size_t text_size = identity->name.size + identity->function_id.size +
                       identity->version_text.size + from->scope.size +
                       text_list_size(&from->resources) + text_list_size(&from->tags);
    size_t size = sizeof(struct told_function) + text_size;
    struct told_function *told = mem_take(&node->mem, size);
    if (told == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(told + 1, text_size);
    struct span *resources = pack_spans(&packer, from->resources.count);
    struct span *tags = pack_spans(&packer, from->tags.count);
    told->size = size;
    told->function = (struct node_function){
        .identity = { .name = pack_text(&packer, identity->name),
            .function_id = pack_text(&packer, identity->function_id),
            .version_text = pack_text(&packer, identity->version_text),
            .version = identity->version },
        .resources = text_list_pack(&packer, resources, &from->resources),
        .tags = text_list_pack(&packer, tags, &from->tags),
        .scope = pack_text(&packer, from->scope),
        .worker = from->worker,
    };
    pack_done(&packer);
    told->service.function = &told->function;
    list_push(&node->told_functions, &told->link);
    node->told_function_count++;
    told->spec =
        from->spec == NULL ? NULL : function_spec_copy(&node->mem, from->spec, &told->spec_size);
    told->function.spec = told->spec;
    const struct function_identity *own = &told->function.identity;
    const bool has_name = text_index_add(&node->told_by_name, &told->by_name, own->name);
    const bool has_id = text_index_add(&node->told_by_id, &told->by_id, own->function_id);
    if (!has_name || !has_id || (from->spec != NULL && told->spec == NULL)) {
        free_function(node, told);
        return NULL;
    }
    return told;
}

static bool
is_same(const struct node_function *a, const struct node_function *b)
{
    return function_identity_equal(&a->identity, &b->identity) &&
           text_list_same(&a->resources, &b->resources);
}

/* The one of this worker, or a released one, with the same key in the cluster. */
static struct told_function *
find_function(const struct node *node, const struct node_function *function)
{
    TEXT_INDEX_EACH (
        struct told_function, told, &node->told_by_name, by_name, function->identity.name) {
        if ((told->function.worker == function->worker || told->is_released) &&
            is_same(&told->function, function)) {
            return told;
        }
    }
    return NULL;
}

static void
withdraw_function(struct node *node, struct told_function *told)
{
    services_withdraw(node, &told->service);
    free_function(node, told);
}

/* Withdraw released functions that would block this one: a name has one id, and an id one name. */
static void
withdraw_conflicts(struct node *node, const struct function_identity *identity)
{
    TEXT_INDEX_EACH (struct told_function, told, &node->told_by_name, by_name, identity->name) {
        if (told->is_released && !span_equal(told->by_id.key, identity->function_id)) {
            withdraw_function(node, told);
        }
    }
    TEXT_INDEX_EACH (struct told_function, told, &node->told_by_id, by_id, identity->function_id) {
        if (told->is_released && !span_equal(told->by_name.key, identity->name)) {
            withdraw_function(node, told);
        }
    }
}

/* Whether the cluster need not hear of this registration. */
static bool
is_repeated(const struct node *node, const struct told_function *before,
    const struct node_function *function)
{
    /* A described spec may have changed since the function was offered. */
    return before != NULL && find_spec(node, function) == NULL &&
           find_spec(node, &before->function) == NULL &&
           span_equal(before->function.identity.version_text, function->identity.version_text) &&
           services_say_the_same(node, &before->function, function);
}

/* NULL: it is offered, or offered with what is new of it. */
static const char *
register_function(struct node *node, const struct node_function *function)
{
    struct told_function *before = find_function(node, function);
    if (is_repeated(node, before, function)) {
        before->function.worker = function->worker;
        before->is_released = false;
        return NULL;
    }
    withdraw_conflicts(node, &function->identity);
    if (before == NULL && node->told_function_count >= SERVICES_TOLD_MAX) {
        return "workers have registered as many functions as a node takes";
    }
    struct told_function *told = copy_function(node, function);
    if (told == NULL) {
        return "out of memory";
    }
    if (before != NULL) {
        services_offer_again(node, &told->service);
        free_function(node, before);
        return NULL;
    }
    const char *reason = services_offer(node, &told->service);
    if (reason != NULL) {
        free_function(node, told);
    }
    return reason;
}

void
worker_said_make_room(struct node *node, const struct node_function *function)
{
    withdraw_conflicts(node, &function->identity);
    TEXT_INDEX_EACH (
        struct told_function, told, &node->told_by_name, by_name, function->identity.name) {
        if (is_same(&told->function, function)) {
            withdraw_function(node, told);
        }
    }
}

const struct service *
worker_said_next(const struct node *node, const struct service *service)
{
    const struct told_function *told =
        service == NULL ? NULL : CONTAINER_OF(service, const struct told_function, service);
    told = LIST_NEXT(const struct told_function, told, &node->told_functions, link);
    return told == NULL ? NULL : &told->service;
}

/* ---- A line ---- */

struct hearing {
    struct node *node;
    uint32_t worker;
    const struct message_reader *reader;
};

static const char *
explain(const struct message_reader *reader)
{
    static const char *const texts[] = { [MESSAGE_MISSING] = "lacks a key",
        [MESSAGE_TOO_LARGE] = "has a text that is too long, or too many",
        [MESSAGE_NO_MEMORY] = "out of memory" };
    enum message_result result = reader->fault->result;
    const char *text = result < COUNT_OF(texts) ? texts[result] : NULL;
    return text != NULL ? text : "has a key with a wrong value";
}

static void
refuse(const struct hearing *hearing, struct span name, const char *reason, const char *key)
{
    LOG_ERROR(hearing->node->log, "function.not_offered", LOG_SPAN("function", name),
        LOG_TEXT("reason", reason), LOG_TEXT("key", key), LOG_U64("worker", hearing->worker));
}

/* `object` 0: it says nothing of it. NULL in *fault: *spec is good, or NULL too. */
static const struct function_spec *
read_spec(
    const struct hearing *hearing, uint32_t object, struct function_spec *spec, const char **fault)
{
    const struct message_reader *reader = hearing->reader;
    const struct function_parameter *parameter;
    if (object == 0) {
        return NULL;
    }
    enum message_result result =
        function_spec_read(reader->doc, object, reader->arena, spec, reader->fault);
    *fault = result == MESSAGE_OK ? function_spec_fault(spec, &parameter) : explain(reader);
    return spec;
}

static void
hear_described(const struct hearing *hearing, uint32_t item)
{
    struct function_spec spec;
    struct spec_key key = { .worker = hearing->worker };
    uint32_t object = 0;
    const struct field fields[] = {
        { FIELD_NAME("name", &key.name), FIELD_REQUIRED },
        { FIELD_OBJECT("spec", &object), FIELD_REQUIRED },
    };
    const char *fault = NULL;
    if (message_read(hearing->reader, item, "describe", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        fault = explain(hearing->reader);
    } else {
        (void)read_spec(hearing, object, &spec, &fault);
    }
    fault = fault == NULL ? keep_spec(hearing->node, &key, &spec) : fault;
    if (fault != NULL) {
        LOG_ERROR(hearing->node->log, "function.spec_ignored", LOG_SPAN("function", key.name),
            LOG_TEXT("reason", fault), LOG_U64("worker", hearing->worker));
    }
}

/* The token of the object's first key that is none of `fields`, or 0. */
static uint32_t
find_unknown_key(
    const struct json_doc *doc, uint32_t object, const struct field *fields, size_t field_count)
{
    JSON_EACH_MEMBER (doc, object, key, value) {
        size_t i = 0;
        while (i < field_count && !json_text_is(doc, key, span_from_text(fields[i].key))) {
            i++;
        }
        if (i == field_count) {
            return key;
        }
    }
    return 0;
}

/* Warn unless `key` is 0, since policies do not see tags under a misspelt key. */
static void
warn_of_unknown_key(const struct hearing *hearing, struct span name, uint32_t key)
{
    if (key == 0) {
        return;
    }
    LOG_WARN(hearing->node->log, "function.unknown_key", LOG_SPAN("function", name),
        LOG_SPAN("key", json_read_text(hearing->reader->doc, key, hearing->reader->arena)),
        LOG_TEXT("advice", "the function is offered without this key; check its spelling"));
}

static void
hear_registered(const struct hearing *hearing, uint32_t item)
{
    struct function_spec spec;
    struct node_function function = { .worker = hearing->worker, .scope = SPAN("zone") };
    struct function_identity *identity = &function.identity;
    uint32_t object = 0;
    identity->version_text = SPAN("1.0.0");
    const struct field fields[] = {
        { FIELD_NAME("name", &identity->name), FIELD_REQUIRED },
        { FIELD_NAME("function_id", &identity->function_id) },
        { FIELD_NAME("version", &identity->version_text) },
        { FIELD_TEXTS("resources", &function.resources, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("tags", &function.tags, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_NAME("scope", &function.scope) },
        { FIELD_OBJECT("spec", &object) },
    };
    const char *fault = NULL;
    const char *key = "";
    if (message_read(hearing->reader, item, "register", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        fault = explain(hearing->reader);
        key = hearing->reader->fault->key;
    } else if (!version_parse(identity->version_text, &identity->version)) {
        fault = "its version is none; write 1.2.3";
    } else if (!function_is_scope(function.scope)) {
        fault = "its scope is none of local, zone, region and global";
    } else if (ascii_has_control(identity->name) || ascii_has_control(identity->function_id)) {
        fault = "its name or id has a control character";
    } else {
        function.spec = read_spec(hearing, object, &spec, &fault);
    }
    if (identity->function_id.size == 0) {
        identity->function_id = identity->name;
    }
    fault = fault == NULL ? register_function(hearing->node, &function) : fault;
    if (fault != NULL) {
        refuse(hearing, identity->name, fault, key);
        return;
    }
    uint32_t unknown = find_unknown_key(hearing->reader->doc, item, fields, COUNT_OF(fields));
    warn_of_unknown_key(hearing, identity->name, unknown);
}

/* All of this name that the worker registered; with a version, that one. */
static void
hear_withdrawn(const struct hearing *hearing, uint32_t item)
{
    struct node *node = hearing->node;
    struct span name = SPAN_NONE;
    struct span version_text = SPAN_NONE;
    struct version version;
    const struct field fields[] = {
        { FIELD_NAME("name", &name), FIELD_REQUIRED },
        { FIELD_NAME("version", &version_text) },
    };
    if (message_read(hearing->reader, item, "withdraw", fields, COUNT_OF(fields)) != MESSAGE_OK ||
        (version_text.size > 0 && !version_parse(version_text, &version))) {
        refuse(hearing, name, "cannot be withdrawn: its name or version is none", "withdraw");
        return;
    }
    TEXT_INDEX_EACH (struct told_function, told, &node->told_by_name, by_name, name) {
        const struct function_identity *identity = &told->function.identity;
        if (told->function.worker == hearing->worker &&
            (version_text.size == 0 || version_compare(identity->version, version) == 0)) {
            withdraw_function(node, told);
        }
    }
}

static void
hear_each(const struct hearing *hearing, uint32_t array,
    void (*hear)(const struct hearing *hearing, uint32_t item))
{
    if (array == 0) {
        return;
    }
    JSON_EACH_ITEM (hearing->reader->doc, array, item) {
        hear(hearing, item);
    }
}

static void
hear_line(struct node *node, uint32_t worker, struct span line)
{
    /* A tape of its own: offering a function scans its spec. */
    struct json_tape tape;
    struct json_doc doc;
    struct message_fault fault = { .key = "" };
    const struct message_reader reader = { .doc = &doc, .arena = &node->arena, .fault = &fault };
    const struct hearing hearing = { .node = node, .worker = worker, .reader = &reader };
    uint32_t described = 0;
    uint32_t registered = 0;
    uint32_t withdrawn = 0;
    const struct field fields[] = {
        { FIELD_ARRAY("describe", &described, SERVICES_TOLD_MAX) },
        { FIELD_ARRAY("register", &registered, SERVICES_TOLD_MAX) },
        { FIELD_ARRAY("withdraw", &withdrawn, SERVICES_TOLD_MAX) },
    };
    json_tape_init(&tape, &node->mem);
    if (json_scan(line, NULL, 0, &tape, &doc, NULL) != JSON_OK ||
        message_read(&reader, 0, "line", fields, COUNT_OF(fields)) != MESSAGE_OK) {
        refuse(&hearing, SPAN_NONE, "a worker's line cannot be read", fault.key);
    } else {
        hear_each(&hearing, withdrawn, hear_withdrawn);
        hear_each(&hearing, described, hear_described);
        hear_each(&hearing, registered, hear_registered);
    }
    json_tape_destroy(&tape);
}

void
worker_said(struct node *node, uint32_t worker, struct span lines)
{
    while (lines.size > 0 && node->life == NODE_SERVING) {
        hear_line(node, worker, span_take_until(&lines, '\n'));
    }
    show_new_specs(node);
}

/* ---- Its end ---- */

void
worker_said_recycle(struct node *node, uint32_t worker)
{
    node->is_worker_recycling[worker] = true;
    LIST_EACH (struct told_function, told, &node->told_functions, link) {
        told->is_released |= told->function.worker == worker;
    }
    LIST_EACH (struct told_spec, told, &node->told_spec_list, link) {
        told->is_former |= told->worker == worker;
    }
}

void
worker_said_end_recycling(struct node *node, uint32_t worker)
{
    node->is_worker_recycling[worker] = false;
    LIST_EACH (struct told_function, told, &node->told_functions, link) {
        if (told->function.worker == worker && told->is_released && node->life == NODE_SERVING) {
            withdraw_function(node, told);
            node->reconfigured = true;
        }
    }
    worker_said_drop_former_specs(node);
}

bool
worker_said_keep(struct node *node, const struct node_function *function)
{
    bool is_built_in = commands_find(function->identity.name) != NULL;
    struct told_function *told = is_built_in ? NULL : copy_function(node, function);
    if (told == NULL) {
        return false;
    }
    told->is_released = true;
    if (!services_offer_again(node, &told->service)) {
        free_function(node, told);
        return false;
    }
    return true;
}

static bool
is_released(const struct node *node, const struct function_key *key, struct span name)
{
    const struct node_function function = { .identity = spelling_rename(&key->identity, name),
        .resources = key->resources,
        .worker = NODE_WORKERS_MAX };
    return find_function(node, &function) != NULL;
}

/* Compare a replaced function with the versions of its name that stay on this node. */
static enum node_overlap
find_overlap(const struct node *node, const struct node_function *function)
{
    const struct catalog *catalog = member_catalog(node->member);
    const struct catalog_entry *entry = NULL;
    enum node_overlap overlap = NODE_OVERLAP_NONE;
    while ((entry = catalog_next_named(catalog, function->identity.name, entry)) != NULL) {
        const struct function_key key = catalog_endpoint(entry).key;
        int order = version_compare(key.identity.version, function->identity.version);
        if (order == 0 || !span_equal(key.node_id, node->config.member.url) ||
            is_released(node, &key, function->identity.name)) {
            continue;
        }
        if (order > 0) {
            return NODE_OVERLAP_RAISED;
        }
        overlap = NODE_OVERLAP_LOWERED;
    }
    return overlap;
}

enum node_overlap
node_supersede_worker(struct node *node, uint32_t worker)
{
    enum node_overlap result = NODE_OVERLAP_NONE;
    LIST_EACH (struct told_function, told, &node->told_functions, link) {
        if (told->function.worker != worker) {
            continue;
        }
        enum node_overlap overlap = find_overlap(node, &told->function);
        if (overlap == NODE_OVERLAP_NONE) {
            withdraw_function(node, told);
        }
        result = overlap > result ? overlap : result;
    }
    return result;
}

void
worker_said_end(struct node *node, uint32_t worker, bool for_ever)
{
    node->is_worker_recycling[worker] = false;
    LIST_EACH (struct told_function, told, &node->told_functions, link) {
        if (told->function.worker == worker) {
            withdraw_function(node, told);
        }
    }
    LIST_EACH (struct told_spec, told, &node->told_spec_list, link) {
        const struct spec_key key = { told->worker, told->name };
        told->is_former |= told->worker == worker;
        if (for_ever && told->worker == worker) {
            map_remove(&node->told_specs, hash_spec(node, &key), &key);
            free_spec(node, told);
        }
    }
}

static void
hide_ended_spec(struct node *node, struct service *service)
{
    const struct told_spec *told = find_spec(node, service->function);
    if (told != NULL && told_spec_has_ended(node, told)) {
        services_offer_again(node, service);
    }
}

void
worker_said_drop_former_specs(struct node *node)
{
    bool has_any = false;
    LIST_EACH (struct told_spec, told, &node->told_spec_list, link) {
        has_any |= told_spec_has_ended(node, told);
    }
    if (!has_any) {
        return;
    }
    for (uint32_t i = 0; i < node->service_count; i++) {
        hide_ended_spec(node, node->services[i]);
    }
    LIST_EACH (struct told_function, registered, &node->told_functions, link) {
        hide_ended_spec(node, &registered->service);
    }
    LIST_EACH (struct told_spec, told, &node->told_spec_list, link) {
        const struct spec_key key = { told->worker, told->name };
        if (told_spec_has_ended(node, told)) {
            map_remove(&node->told_specs, hash_spec(node, &key), &key);
            free_spec(node, told);
        }
    }
    node->reconfigured = true; /* the next step tells the cluster */
}

void
worker_said_init(struct node *node)
{
    list_init(&node->told_functions);
    text_index_init(&node->told_by_name, &node->mem, node->hash_key);
    text_index_init(&node->told_by_id, &node->mem, node->hash_key);
    list_init(&node->told_spec_list);
    map_init(&node->told_specs, &node->mem, spec_is);
}

void
worker_said_free(struct node *node)
{
    LIST_EACH (struct told_function, function, &node->told_functions, link) {
        free_function(node, function);
    }
    LIST_EACH (struct told_spec, spec, &node->told_spec_list, link) {
        free_spec(node, spec);
    }
    text_index_destroy(&node->told_by_name);
    text_index_destroy(&node->told_by_id);
    map_destroy(&node->told_specs);
}
