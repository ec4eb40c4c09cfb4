/* SPDX-License-Identifier: Apache-2.0 */
/* summary_export.c - a round brings the list of exported namespaces up to date, and publishes it. */
#include "core/json/json_put.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"
#include "node/node_state.h"

/* Summaries in one message. */
#define BATCH_COUNT_MAX 200u

static_assert(
    BATCH_COUNT_MAX * SUMMARY_SIZE_MAX < DIALED_MESSAGE_SIZE_MAX, "every member takes a batch");

struct exported {
    struct list link;
    struct span namespace;
    struct instant changed_at;
    uint64_t rounds;
    uint64_t total;            /* summaries in all rounds */
    struct summary *summaries; /* behind the struct, with their texts */
    size_t count;
    size_t size;
};

/* Pointers to struct summary, in the order of summary_compare(). */
struct run {
    const void **items;
    size_t count;
};

void
summary_export_init(struct node *node)
{
    struct summary_export *export = &node->discovery.summary_export;
    export->config = &node->config.discovery.summary_export;
    const struct backlog_limits limits = { export->config->backlog_count,
        node->topics.backlog.limits.size, export->config->backlog_ns };
    list_init(&export->namespaces);
    backlog_init(&export->backlog, &node->mem, &limits);
}

static void
forget(struct node *node, struct exported *exported)
{
    list_remove(&exported->link);
    mem_give(&node->mem, exported, exported->size);
}

static void
forget_all(struct node *node, struct list *namespaces)
{
    LIST_EACH (struct exported, exported, namespaces, link) {
        forget(node, exported);
    }
}

void
summary_export_destroy(struct node *node)
{
    forget_all(node, &node->discovery.summary_export.namespaces);
    backlog_destroy(&node->discovery.summary_export.backlog);
}

/* What is exported. */

static bool
may_export(const struct node *node, struct span name)
{
    const struct summary_export_config *config = node->discovery.summary_export.config;
    return summary_is_selected(&config->namespaces, name) &&
           namespaces_may_export(&node->namespaces, name, node->config.member.cluster_id,
               config->scope, node->now.wall);
}

/* false: no memory. */
static bool
collect(struct node *node, struct run *all)
{
    struct summary summary;
    size_t cursor = 0;
    size_t most = catalog_count(member_catalog(node->member));
    *all = (struct run){ .items = arena_take(&node->arena, most * sizeof(*all->items)) };
    if (all->items == NULL) {
        return false;
    }
    while (summary_next(node->member, &cursor, node->now.mono, &summary)) {
        if (may_export(node, summary.service_id)) {
            struct summary *kept = arena_take(&node->arena, sizeof(*kept));
            if (kept == NULL) {
                return false;
            }
            *kept = summary;
            all->items[all->count++] = kept;
        }
    }
    order_sort(all->items, all->count, summary_compare);
    return true;
}

static struct span
namespace_at(const struct run *run, size_t index)
{
    return summary_namespace(((const struct summary *)run->items[index])->service_id);
}

/* NULL: no memory. */
static struct exported *
copy_run(struct node *node, const struct run *run)
{
    size_t rest = run->count * sizeof(struct summary);
    for (size_t i = 0; i < run->count; i++) {
        rest += ((const struct summary *)run->items[i])->service_id.size;
    }
    struct exported *exported = mem_take(&node->mem, sizeof(*exported) + rest);
    if (exported == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(exported + 1, rest);
    exported->summaries = pack_room(&packer, run->count * sizeof(struct summary));
    for (size_t i = 0; i < run->count; i++) {
        const struct summary *summary = run->items[i];
        exported->summaries[i] = *summary;
        exported->summaries[i].service_id = pack_text(&packer, summary->service_id);
    }
    list_init(&exported->link);
    exported->namespace = summary_namespace(exported->summaries[0].service_id);
    exported->changed_at = node->now.mono;
    exported->count = run->count;
    exported->size = sizeof(*exported) + rest;
    return exported;
}

/* Whether the last summaries are exported again: nothing has changed, or the change is held down. */
static bool
stays(struct node *node, const struct exported *known, const struct run *run)
{
    bool same = known->count == run->count;
    for (size_t i = 0; same && i < run->count; i++) {
        const struct summary *summary = run->items[i];
        same = span_equal(summary->service_id, known->summaries[i].service_id) &&
               summary->endpoint_count == known->summaries[i].endpoint_count;
    }
    struct summary_export *export = &node->discovery.summary_export;
    bool held =
        !same && instant_between(known->changed_at, node->now.mono) < export->config->hold_down_ns;
    export->hold_downs += held;
    return same || held;
}

/* Both lists are sorted: what `before` has ahead of this namespace is exported no more. NULL: it is new. */
static struct exported *
advance_to(struct node *node, struct list *before, struct span namespace)
{
    LIST_EACH (struct exported, known, before, link) {
        int order = span_compare(known->namespace, namespace);
        if (order >= 0) {
            return order == 0 ? known : NULL;
        }
        forget(node, known);
    }
    return NULL;
}

/* false: no memory; some namespaces are missing then. */
static bool
update(struct node *node, const struct run *all)
{
    struct list *namespaces = &node->discovery.summary_export.namespaces;
    struct list before;
    bool whole = true;
    /* `before` takes the place of the list's head. */
    list_push(namespaces, &before);
    list_remove(namespaces);
    for (size_t at = 0; whole && at < all->count;) {
        struct span namespace = namespace_at(all, at);
        struct run run = { .items = &all->items[at] };
        for (; at < all->count && span_equal(namespace_at(all, at), namespace); at++) {
            run.count++;
        }
        struct exported *known = advance_to(node, &before, namespace);
        struct exported *next =
            known != NULL && stays(node, known, &run) ? known : copy_run(node, &run);
        whole = next != NULL;
        if (whole) {
            next->rounds = (known == NULL ? 0 : known->rounds) + 1;
            next->total = (known == NULL ? 0 : known->total) + next->count;
            list_move(namespaces, &next->link);
        }
    }
    forget_all(node, &before);
    return whole;
}

/* Publishing. */

struct batch {
    struct span namespace; /* of its topic; empty: it has all namespaces */
    const struct summary *summaries[BATCH_COUNT_MAX];
    size_t count;
};

static void
publish_on(struct node *node, struct span topic, const struct batch *batch)
{
    struct summary_export *export = &node->discovery.summary_export;
    const struct member_config *own = &node->config.member;
    const struct summary_context context = { &node->namespaces, own->region, export->config->scope,
        node->now.wall, export->config->ttl_ns };
    struct span namespaces[BATCH_COUNT_MAX];
    struct text_list named = { .items = namespaces };
    struct pubsub_publish published;
    struct json_writer writer =
        discovery_begin_message(node, topic, SPAN("discovery.summary_export"), &published);
    json_put_array(&writer, "summaries");
    for (size_t i = 0; i < batch->count; i++) {
        struct span namespace = summary_namespace(batch->summaries[i]->service_id);
        summary_write(&writer, batch->summaries[i], &context);
        if (named.count == 0 || !span_equal(namespaces[named.count - 1], namespace)) {
            namespaces[named.count++] = namespace;
        }
    }
    json_end_array(&writer);
    message_write_list(&writer, "namespaces", &named);
    json_put_string(&writer, "scope", context.scope);
    if (!discovery_end_message(node, &writer, &published)) {
        node->stats.topics.drops[TOPICS_DROP_NO_MEMORY]++;
        return;
    }
    topics_deliver(node, &published);
    (void)topics_send(node, &published);
    backlog_add(&export->backlog, &published, node->now.mono);
    summary_cache_take(node, &published, own->cluster_id);
}

static void
flush(struct node *node, struct batch *batch)
{
    const struct summary_export_config *config = node->discovery.summary_export.config;
    struct span dot = batch->namespace.size > 0 ? SPAN(".") : SPAN_NONE;
    publish_on(node,
        ARENA_JOIN(&node->arena, SPAN(SUMMARY_TOPIC "."), config->scope, dot, batch->namespace),
        batch);
    if (config->unscoped) {
        publish_on(
            node, ARENA_JOIN(&node->arena, SPAN(SUMMARY_TOPIC), dot, batch->namespace), batch);
    }
    batch->count = 0;
}

static void
add(struct node *node, struct batch *batch, const struct summary *summary)
{
    if (batch->count == BATCH_COUNT_MAX) {
        flush(node, batch);
    }
    batch->summaries[batch->count++] = summary;
}

static void
publish_round(struct node *node)
{
    struct summary_export *export = &node->discovery.summary_export;
    struct batch all = { .count = 0 };
    LIST_EACH (const struct exported, exported, &export->namespaces, link) {
        struct batch one = { .namespace = exported->namespace };
        for (size_t i = 0; i < exported->count; i++) {
            add(node, &one, &exported->summaries[i]);
            add(node, &all, &exported->summaries[i]);
        }
        flush(node, &one);
        node->stats.discovery.summaries_exported += exported->count;
    }
    flush(node, &all);
    node->stats.discovery.exports++;
    export->last_at = node->now.wall;
}

struct instant
summary_export_step(struct node *node)
{
    struct summary_export *export = &node->discovery.summary_export;
    struct run all;
    if (!export->config->enabled || node->life != NODE_SERVING) {
        return INSTANT_NEVER;
    }
    if (instant_reached(export->next_at, node->now.mono)) {
        export->next_at = instant_after(node->now.mono, export->config->interval_ns);
        if (collect(node, &all) && update(node, &all)) {
            publish_round(node);
        } else {
            node->stats.topics.drops[TOPICS_DROP_NO_MEMORY]++;
        }
    }
    return export->next_at;
}

uint64_t
summary_export_count(const struct summary_export *export, struct span name)
{
    uint64_t count = 0;
    LIST_EACH (const struct exported, exported, &export->namespaces, link) {
        count += commands_in_namespace(name, exported->namespace) ? exported->total : 0;
    }
    return count;
}

/* Showing. */

void
summary_export_write_status(const struct node *node, struct json_writer *writer)
{
    const struct summary_export *export = &node->discovery.summary_export;
    const struct summary_export_config *config = export->config;
    uint64_t last_count = 0;
    json_put_bool(writer, "enabled", config->enabled);
    json_put_seconds(writer, "interval_seconds", (int64_t)config->interval_ns);
    json_put_optional(writer, "export_scope", config->scope);
    json_put_seconds(writer, "hold_down_seconds", (int64_t)config->hold_down_ns);
    json_put_seconds(writer, "store_forward_seconds", (int64_t)config->backlog_ns);
    json_put_u64(writer, "store_forward_max_messages", config->backlog_count);
    json_put_u64(writer, "store_forward_queued", export->backlog.count);
    message_write_list(writer, "configured_namespaces", &config->namespaces);
    json_put_u64(writer, "hold_downs_total", export->hold_downs);
    json_put_u64(writer, "exports_total", node->stats.discovery.exports);
    json_put_u64(writer, "summaries_exported", node->stats.discovery.summaries_exported);
    json_put_array(writer, "last_export_namespaces");
    LIST_EACH (const struct exported, exported, &export->namespaces, link) {
        json_write_string(writer, exported->namespace);
    }
    json_end_array(writer);
    json_put_array(writer, "per_namespace");
    LIST_EACH (const struct exported, exported, &export->namespaces, link) {
        json_begin_object(writer);
        json_put_string(writer, "namespace", exported->namespace);
        json_put_u64(writer, "exports_total", exported->rounds);
        json_put_u64(writer, "summaries_exported", exported->total);
        json_put_seconds(writer, "last_export_at", export->last_at.ns);
        json_put_u64(writer, "last_export_count", exported->count);
        json_end_object(writer);
        last_count += exported->count;
    }
    json_end_array(writer);
    json_put_u64(writer, "last_export_count", last_count);
    if (node->stats.discovery.exports > 0) {
        json_put_seconds(writer, "last_export_at", export->last_at.ns);
    }
}

void
summary_export_write_lag(const struct node *node, struct json_writer *writer, struct wall now)
{
    const struct summary_export *export = &node->discovery.summary_export;
    json_put_bool(writer, "summary_export_enabled", export->config->enabled);
    if (node->stats.discovery.exports > 0) {
        json_put_seconds(writer, "last_summary_export_at", export->last_at.ns);
        json_put_seconds(
            writer, "summary_export_lag_seconds", (int64_t)wall_between(export->last_at, now));
    }
}
