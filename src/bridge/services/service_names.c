/* SPDX-License-Identifier: Apache-2.0 */
/* service_names.c - see service_names.h. */
#include "bridge/services/service_names.h"

void
service_names_init(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    map_init_by_text(&services->names, &bridge->mem, offsetof(struct service_name, text));
    map_init_by_text(
        &services->short_names, &bridge->mem, offsetof(struct service_short_name, text));
    list_init(&services->all_names);
    list_init(&services->marked_names);
}

void
service_names_destroy(struct bridge *bridge)
{
    LIST_EACH (struct service_name, name, &bridge->services.all_names, in_all) {
        LIST_EACH (struct service_copy, copy, &name->copies, in_name) {
            service_copy_free(bridge, copy);
        }
        service_names_free_unused(bridge, name);
    }
    map_destroy(&bridge->services.names);
    map_destroy(&bridge->services.short_names);
}

/* ---- Short names ---- */

/* As in DNS, the short name is the first label, however the provider has divided the name. NULL: no memory. */
static struct service_short_name *
ensure_short_name(struct bridge *bridge, struct span service)
{
    struct map *map = &bridge->services.short_names;
    const struct span text = span_part(service, 0, span_find(service, '.'));
    uint64_t hash = hash_bytes(&bridge->hash_key, text);
    struct service_short_name *short_name = map_find(map, hash, &text);
    if (short_name == NULL) {
        short_name = map_insert_new(map, hash, sizeof(*short_name), text);
        if (short_name != NULL) {
            list_init(&short_name->names);
        }
    }
    return short_name;
}

static void
free_unused_short_name(struct bridge *bridge, struct service_short_name *short_name)
{
    if (short_name->local_count == 0 && list_empty(&short_name->names)) {
        (void)map_remove(&bridge->services.short_names,
            hash_bytes(&bridge->hash_key, short_name->text), &short_name->text);
        mem_give(&bridge->mem, short_name, sizeof(*short_name) + short_name->text.size);
    }
}

static void
mark_names_of(struct bridge *bridge, const struct service_short_name *short_name)
{
    LIST_EACH (struct service_name, name, &short_name->names, in_short_name) {
        service_mark_name(bridge, name);
    }
}

struct service_short_name *
service_names_add_local(struct bridge *bridge, struct span service)
{
    struct service_short_name *short_name = ensure_short_name(bridge, service);
    if (short_name != NULL && short_name->local_count++ == 0) {
        mark_names_of(bridge, short_name);
    }
    return short_name;
}

void
service_names_remove_local(struct bridge *bridge, struct service_short_name *short_name)
{
    if (--short_name->local_count == 0) {
        mark_names_of(bridge, short_name);
        free_unused_short_name(bridge, short_name);
    }
}

/* ---- Names ---- */

struct service_name *
service_names_ensure(struct bridge *bridge, struct span text)
{
    struct bridge_services *services = &bridge->services;
    uint64_t hash = hash_bytes(&bridge->hash_key, text);
    struct service_name *name = map_find(&services->names, hash, &text);
    struct service_short_name *short_name = name != NULL ? NULL : ensure_short_name(bridge, text);
    if (short_name == NULL) {
        return name;
    }
    name = map_insert_new(&services->names, hash, sizeof(*name), text);
    if (name == NULL) {
        free_unused_short_name(bridge, short_name);
        return NULL;
    }
    name->short_name = short_name;
    list_init(&name->copies);
    list_init(&name->sightings);
    list_init(&name->routes);
    list_push(&short_name->names, &name->in_short_name);
    list_push(&services->all_names, &name->in_all);
    list_push(&services->marked_names, &name->in_marked);
    return name;
}

void
service_names_free_unused(struct bridge *bridge, struct service_name *name)
{
    if (!list_empty(&name->copies) || !list_empty(&name->sightings) || !list_empty(&name->routes)) {
        return;
    }
    (void)map_remove(
        &bridge->services.names, hash_bytes(&bridge->hash_key, name->text), &name->text);
    list_remove(&name->in_short_name);
    list_remove(&name->in_all);
    list_remove(&name->in_marked);
    free_unused_short_name(bridge, name->short_name);
    mem_give(&bridge->mem, name, sizeof(*name) + name->text.size);
}

void
service_names_mark_all(struct bridge *bridge)
{
    LIST_EACH (struct service_name, name, &bridge->services.all_names, in_all) {
        service_mark_name(bridge, name);
    }
}

/* ---- Copies ---- */

void
service_copy_set_result(struct bridge *bridge, struct service_copy *copy, uint8_t result)
{
    uint32_t *counts = copy->session->services.table.counts;
    if (copy->result == result) {
        return;
    }
    if (copy->result != SERVICE_HIDDEN) {
        counts[copy->result]--;
    }
    if (result != SERVICE_HIDDEN) {
        counts[result]++;
    }
    copy->result = result;
    /* The link's claim depends on the counts. A link that is being destroyed has no rules. */
    struct link *link = copy->session->link;
    if (link->services.rules.section != NULL && list_empty(&link->services.in_marked)) {
        service_mark_link(bridge, link);
    }
}

void
service_copy_free(struct bridge *bridge, struct service_copy *copy)
{
    list_remove(&copy->in_name);
    service_facts_free(&bridge->mem, copy->facts);
    mem_give(&bridge->mem, copy, sizeof(*copy));
}
