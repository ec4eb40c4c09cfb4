/* SPDX-License-Identifier: Apache-2.0 */
/* catalog_select.c - which of the endpoints that serve a name gets the call (cluster-protocol.md 6.2). */
#include "core/member/catalog/catalog.h"
#include "core/wire/dialect.h"
#include "core/wire/spelling.h"

static bool
text_fits(struct span wanted, struct span given)
{
    return wanted.size == 0 || span_equal(wanted, given);
}

static bool
has_origin(const struct text_list *tags, struct span origin)
{
    const struct span prefix = SPAN(FUNCTION_TAG_ORIGIN);
    for (uint32_t i = 0; i < tags->count; i++) {
        if (span_starts_with(tags->items[i], prefix)) {
            return span_equal(span_after(tags->items[i], prefix.size), origin);
        }
    }
    return false;
}

static bool
entry_fits(const struct catalog_entry *entry, const struct catalog_query *query, struct instant now)
{
    const struct function_key key = catalog_key(entry);
    bool excepted = query->except_node.size > 0 && span_equal(query->except_node, key.node_id);
    return !excepted && catalog_entry_alive(entry, now) && catalog_id_fits(query, &key.identity) &&
           text_fits(query->target_cluster, key.cluster_id) &&
           text_fits(query->target_node, key.node_id) &&
           version_satisfies(key.identity.version, &query->constraint) &&
           text_list_includes(&key.resources, &query->resources) &&
           (!query->exact || text_list_includes(&query->resources, &key.resources)) &&
           (query->origin.size == 0 || has_origin(&entry->facts->tags, query->origin)) &&
           (query->filter == NULL || query->filter(query->filter_owner, entry));
}

struct candidate {
    const struct catalog_entry *entry;
    bool local;
    bool fallback;
    bool exact; /* resources were asked for, and it has no others */

    uint64_t load;
};

static bool
candidate_is_better(const struct candidate *a, const struct candidate *b)
{
    if (b->entry == NULL || a->local != b->local) {
        return b->entry == NULL || a->local;
    }
    if (a->fallback != b->fallback) {
        return b->fallback;
    }
    if (a->load != b->load) {
        return a->load < b->load;
    }
    const struct function_key x = catalog_key(a->entry);
    const struct function_key y = catalog_key(b->entry);
    int order = span_compare(x.cluster_id, y.cluster_id);
    order = order != 0 ? order : span_compare(x.node_id, y.node_id);
    order = order != 0 ? order : (int)b->exact - (int)a->exact;
    order = order != 0 ? order : version_compare(y.identity.version, x.identity.version);
    return order != 0 ? order < 0 : x.resources.count < y.resources.count;
}

static bool
is_excepted(const struct catalog_entry *entry, const struct catalog_query *query)
{
    const uint32_t *at = query->except_numbers;
    while (at != NULL && *at != 0 && *at != entry->node->number) {
        at++;
    }
    return at != NULL && *at != 0;
}

struct selection {
    const struct catalog *catalog;
    const struct catalog_query *query;
    const struct catalog_load *load;
    struct instant now;
    struct candidate best;
};

/* The best of those before and of these, which may be NULL. `is_all`: the query has no other candidates. */
static void
select_among(struct selection *selection, const struct list *entries, bool is_all)
{
    const struct catalog_query *query = selection->query;
    if (entries == NULL) {
        return;
    }
    bool is_only = entries->next == entries->prev && is_all;
    LIST_EACH (const struct catalog_entry, entry, entries, in_name) {
        if (!entry_fits(entry, query, selection->now) || is_excepted(entry, query)) {
            continue;
        }
        if (is_only) {
            selection->best.entry = entry;
            return;
        }
        const struct function_key key = catalog_key(entry);
        struct candidate candidate = {
            .entry = entry,
            .local = span_equal(key.cluster_id, query->local_cluster),
            .fallback = text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_FALLBACK)),
            .exact =
                query->resources.count > 0 && text_list_includes(&query->resources, &key.resources),
            .load = selection->load->score(selection->load->owner, key.node_id),
        };
        candidate.fallback |= selection->load->out_of_service > 0 &&
                              candidate.load >= selection->load->out_of_service;
        if (candidate_is_better(&candidate, &selection->best)) {
            selection->best = candidate;
        }
    }
}

const struct list *
catalog_named_otherwise(const struct catalog *catalog, struct span namespace, struct span name)
{
    if (namespace.size == 0) {
        return NULL;
    }
    struct spelling_room room;
    const struct span other = spelling_other(namespace, name, &room);
    const struct list *entries = other.size == 0 ? NULL : catalog_named(catalog, other);
    return entries == NULL || dialect_is_built_in(other) ? NULL : entries;
}

static void
select_named(struct selection *selection, struct span name)
{
    const struct catalog *catalog = selection->catalog;
    const struct list *entries = catalog_named(catalog, name);
    const struct list *others = catalog_named_otherwise(catalog, catalog_namespace(catalog), name);
    bool is_all = selection->query->functions.count == 0 && (entries == NULL || others == NULL);
    select_among(selection, entries, is_all);
    select_among(selection, others, is_all);
}

const struct catalog_entry *
catalog_select(const struct catalog *catalog, const struct catalog_query *query,
    const struct catalog_load *load, struct instant now)
{
    struct selection selection = { .catalog = catalog, .query = query, .load = load, .now = now };
    select_named(&selection, query->function);
    for (uint32_t i = 0; i < query->functions.count; i++) {
        select_named(&selection, query->functions.items[i]);
    }
    return selection.best.entry;
}

const struct catalog_entry *
catalog_next_named(
    const struct catalog *catalog, struct span name, const struct catalog_entry *entry)
{
    const struct list *entries;
    if (entry == NULL || identity_name(entry->identity).size == name.size) {
        entries = catalog_named(catalog, name);
        entry =
            entries == NULL ? NULL : LIST_NEXT(const struct catalog_entry, entry, entries, in_name);
        if (entry != NULL) {
            return entry;
        }
    }
    entries = catalog_named_otherwise(catalog, catalog_namespace(catalog), name);
    return entries == NULL ? NULL : LIST_NEXT(const struct catalog_entry, entry, entries, in_name);
}
