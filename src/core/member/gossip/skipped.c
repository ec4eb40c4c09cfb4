/* SPDX-License-Identifier: Apache-2.0 */
/* skipped.c - a short list, searched linearly. It is empty in most clusters. */
#include "core/member/gossip/skipped.h"

#include <string.h>

#include "core/limits.h"

void
skipped_init(struct skipped *skipped, struct mem *mem)
{
    *skipped = (struct skipped){ .mem = mem };
    list_init(&skipped->entries);
}

static void
free_entry(struct skipped *skipped, struct skipped_entry *entry)
{
    list_remove(&entry->link);
    skipped->count--;
    mem_give(skipped->mem, entry, entry->size);
}

void
skipped_destroy(struct skipped *skipped)
{
    skipped_expire(skipped, INSTANT_NEVER);
}

static struct skipped_entry *
find(const struct skipped *skipped, const struct delta_skipped *wanted)
{
    LIST_EACH (struct skipped_entry, entry, &skipped->entries, link) {
        const struct delta_skipped *is = &entry->is;
        if (span_equal(is->name, wanted->name) && span_equal(is->version, wanted->version) &&
            span_equal(is->node.node_id, wanted->node.node_id) &&
            span_is(span_from_text(is->list), wanted->list)) {
            return entry;
        }
    }
    return NULL;
}

/* NULL: no memory. */
static struct skipped_entry *
append(struct skipped *skipped, const struct delta_skipped *from)
{
    size_t texts_size = from->node.node_id.size + from->name.size + from->version.size;
    struct skipped_entry *entry = mem_take(skipped->mem, sizeof(*entry) + texts_size);
    if (entry == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(entry + 1, texts_size);
    entry->size = sizeof(*entry) + texts_size;
    entry->is = (struct delta_skipped){ .list = from->list, .fault = from->fault };
    entry->is.node.node_id = pack_text(&packer, from->node.node_id);
    entry->is.name = pack_text(&packer, from->name);
    entry->is.version = pack_text(&packer, from->version);
    list_push(&skipped->entries, &entry->link);
    skipped->count++;
    return entry;
}

void
skipped_add(
    struct skipped *skipped, const struct delta_skipped *entry, struct instant now, struct log *log)
{
    struct skipped_entry *known = find(skipped, entry);
    if (known == NULL && skipped->count < SKIPPED_MAX) {
        known = append(skipped, entry);
        LOG_WARN(log, "advertisement.skipped", LOG_SPAN("node", entry->node.node_id),
            LOG_TEXT("list", entry->list), LOG_SPAN("name", entry->name),
            LOG_TEXT("fault", message_result_name(entry->fault.result)),
            LOG_TEXT("key", entry->fault.key));
    }
    if (known != NULL) {
        known->is.fault = entry->fault;
        known->expires_at = instant_after(now, SKIPPED_LIFETIME_NS);
    }
}

void
skipped_remove(struct skipped *skipped, const struct delta_skipped *entry)
{
    struct skipped_entry *known = find(skipped, entry);
    if (known != NULL) {
        free_entry(skipped, known);
    }
}

static void
remove_item(struct skipped *skipped, const struct item_key *key)
{
    const struct delta_skipped entry = {
        .list = item_kind_key(key->kind),
        .node.node_id = key->node_id,
        .name = key->name,
    };
    skipped_remove(skipped, &entry);
}

static void
remove_function(struct skipped *skipped, const struct function_key *key)
{
    const struct delta_skipped entry = {
        .list = DELTA_FUNCTIONS,
        .node.node_id = key->node_id,
        .name = key->identity.name,
        .version = key->identity.version_text,
    };
    skipped_remove(skipped, &entry);
}

void
skipped_apply(struct skipped *skipped, const struct delta *delta)
{
    if (skipped->count == 0) {
        return;
    }
    for (uint32_t i = 0; i < delta->function_removal_count; i++) {
        remove_function(skipped, &delta->function_removals[i]);
    }
    for (uint32_t i = 0; i < delta->item_removal_count; i++) {
        remove_item(skipped, &delta->item_removals[i]);
    }
    for (uint32_t i = 0; i < delta->item_count; i++) {
        remove_item(skipped, &delta->items[i].key);
    }
}

void
skipped_remove_node(struct skipped *skipped, struct span node_id)
{
    LIST_EACH (struct skipped_entry, entry, &skipped->entries, link) {
        if (span_equal(entry->is.node.node_id, node_id)) {
            free_entry(skipped, entry);
        }
    }
}

void
skipped_expire(struct skipped *skipped, struct instant now)
{
    LIST_EACH (struct skipped_entry, entry, &skipped->entries, link) {
        if (instant_reached(entry->expires_at, now)) {
            free_entry(skipped, entry);
        }
    }
}
