/* SPDX-License-Identifier: Apache-2.0 */
/* sim_server_items.c - see sim_server_items.h. */
#include "tests/sim/sim_server_items.h"

#include "base/ascii.h"
#include "tests/sim/sim_scenario.h"

#define PAGE_RECORDS 2u

/* Removes the first segment from *text. After the last one, text->data is NULL. */
static struct span
take_segment(struct span *text)
{
    size_t dot = span_find(*text, '.');
    struct span segment = span_part(*text, 0, dot);
    *text = dot < text->size ? span_after(*text, dot + 1) : (struct span){ .data = NULL };
    return segment;
}

bool
sim_pattern_matches(struct span pattern, struct span topic)
{
    if (pattern.data == NULL) {
        return topic.data == NULL;
    }
    struct span rest = pattern;
    struct span wanted = take_segment(&rest);
    if (span_is(wanted, "#") && sim_pattern_matches(rest, topic)) {
        return true;
    }
    if (topic.data == NULL) {
        return false;
    }
    struct span segment = take_segment(&topic);
    return span_is(wanted, "#") ? sim_pattern_matches(pattern, topic)
                                : (span_is(wanted, "*") || span_equal(wanted, segment)) &&
                                      sim_pattern_matches(rest, topic);
}

struct sim_item *
sim_items_find(struct sim_items *items, const struct item_key *key)
{
    for (uint32_t i = 0; i < items->count; i++) {
        const struct item_key *known = &items->all[i].is.key;
        /* The id of a subscription is unique in the cluster. */
        if (key->kind == ITEM_TOPIC
                ? known->kind == ITEM_TOPIC && span_equal(known->name, key->name)
                : item_key_equal(known, key)) {
            return &items->all[i];
        }
    }
    return NULL;
}

struct sim_item *
sim_items_put(
    struct sim_items *items, const struct catalog_item *item, struct message_scratch *scratch)
{
    struct sim_item *entry = sim_items_find(items, &item->key);
    if (entry == NULL) {
        CHECK(items->count < COUNT_OF(items->all));
        entry = &items->all[items->count++];
        *entry = (struct sim_item){ .client = CONN_NONE };
    } else if (item->advertised_at.ns <= entry->is.advertised_at.ns) {
        return NULL;
    }
    entry->is = *item;
    struct span *texts[] = { &entry->is.key.node_id, &entry->is.key.name, &entry->is.key.namespace,
        &entry->is.key.protocol, &entry->is.cluster_id, &entry->is.json };
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        sim_catalog_keep(items->catalog, texts[i]);
    }
    if (item->key.kind == ITEM_TOPIC) {
        bool has_patterns = item_read_list(&entry->is, "patterns", scratch, &entry->patterns);
        CHECK(has_patterns);
        sim_catalog_keep_list(items->catalog, &entry->patterns);
    }
    return entry;
}

void
sim_items_remove(struct sim_items *items, struct sim_item *item)
{
    *item = items->all[--items->count];
}

bool
sim_items_apply(struct sim_items *items, const struct delta *delta, struct span own_url,
    struct message_scratch *scratch)
{
    bool changed = false;
    for (uint32_t i = 0; i < delta->item_removal_count; i++) {
        struct sim_item *known = sim_items_find(items, &delta->item_removals[i]);
        if (known != NULL && known->members.size == 0) {
            sim_items_remove(items, known);
            changed = true;
        }
    }
    for (uint32_t i = 0; i < delta->item_count; i++) {
        const struct item_key *key = &delta->items[i].key;
        if ((key->kind == ITEM_TOPIC || key->kind == ITEM_SERVICE) &&
            !span_equal(key->node_id, own_url)) {
            changed |= sim_items_put(items, &delta->items[i], scratch) != NULL;
        }
    }
    return changed;
}

void
sim_items_expire(struct sim_items *items, struct wall now)
{
    for (uint32_t i = items->count; i-- > 0;) {
        struct sim_item *item = &items->all[i];
        if (item->members.size == 0 &&
            now.ns > item->is.advertised_at.ns + (int64_t)item->is.ttl_ns) {
            sim_items_remove(items, item);
        }
    }
}

bool
sim_item_wants(const struct sim_item *item, struct span topic)
{
    bool wants = false;
    for (uint32_t i = 0; i < item->patterns.count && !wants; i++) {
        wants = sim_pattern_matches(item->patterns.items[i], topic);
    }
    return wants;
}

uint64_t
sim_items_route(struct sim_items *items, struct span topic, struct instant now)
{
    size_t oldest = 0;
    for (size_t i = 0; i < COUNT_OF(items->routes); i++) {
        if (items->routes[i].until.ns > now.ns && span_equal(items->routes[i].topic, topic)) {
            return items->routes[i].hosts;
        }
        oldest = items->routes[i].until.ns < items->routes[oldest].until.ns ? i : oldest;
    }
    uint64_t hosts = 0;
    for (uint32_t i = 0; i < items->count; i++) {
        if (sim_item_wants(&items->all[i], topic)) {
            hosts |= UINT64_C(1) << sim_catalog_host(items->catalog, items->all[i].is.key.node_id);
        }
    }
    sim_catalog_keep(items->catalog, &topic);
    items->routes[oldest].topic = topic;
    items->routes[oldest].hosts = hosts;
    items->routes[oldest].until = instant_after(now, SIM_ROUTE_CACHE_NS);
    return hosts;
}

/* The JSON string after `key`; empty if there is none. */
static struct span
read_text(struct span query, const char *key)
{
    struct span rest = sim_text_after(query, key);
    return rest.data == NULL ? SPAN_NONE : span_part(rest, 0, span_find(rest, '"'));
}

void
sim_items_list_services(const struct sim_items *items, struct span query, struct buf *out)
{
    struct span node_id = read_text(query, "\"node_id\":\"");
    struct span token = read_text(query, "\"page_token\":\"");
    uint64_t first = 0;
    bool is_number = token.size == 0 || ascii_read_decimal(token, UINT32_MAX, &first);
    CHECK(is_number);
    bool wants_all = sim_text_after(query, "\"limit\":").data != NULL;
    uint64_t end = wants_all ? UINT64_MAX : first + PAGE_RECORDS;
    uint64_t count = 0;
    buf_add_text(out, "{\"items\":[");
    for (uint32_t i = 0; i < items->count; i++) {
        const struct catalog_item *item = &items->all[i].is;
        if (item->key.kind != ITEM_SERVICE ||
            (node_id.size > 0 && !span_equal(item->key.node_id, node_id))) {
            continue;
        }
        if (count >= first && count < end) {
            buf_add_text(out, count > first ? "," : "");
            buf_add(out, item->json);
        }
        count++;
    }
    char next[32] = "null";
    if (count > end) {
        snprintf(next, sizeof(next), "\"%llu\"", (unsigned long long)end);
    }
    buf_add_text(out, "],\"next_page_token\":");
    buf_add_text(out, next);
    buf_add_text(out, "}");
}
