/* SPDX-License-Identifier: Apache-2.0 */
/* commands_summary.c - summary_query: of our catalog, or what a resolver has collected. */
#include "core/json/json_put.h"
#include "node/commands/commands_request.h"
#include "node/discovery/discovery.h"

static bool
wants(const struct command_filter *filter, const struct summary *summary)
{
    const struct command_request *request = filter->request;
    struct span name = summary->service_id;
    return !filter->hidden && commands_shows(filter, name) &&
           (request->service_id.size == 0 || span_equal(request->service_id, name)) &&
           commands_in_namespace(request->namespace_filter, summary_namespace(name));
}

/* false: no memory. */
static bool
page_own(const struct command_filter *filter, struct command_page *page)
{
    const struct command_call *call = filter->call;
    struct summary summary;
    size_t cursor = 0;
    if (!commands_begin_page(
            call, catalog_count(member_catalog(call->member)), summary_compare, page)) {
        return false;
    }
    while (summary_next(call->member, &cursor, call->now.mono, &summary)) {
        if (wants(filter, &summary)) {
            struct summary *kept = arena_take(call->arena, sizeof(*kept));
            if (kept == NULL) {
                return false;
            }
            *kept = summary;
            order_page_offer(&page->sorted, kept);
        }
    }
    return true;
}

static bool
page_cached(const struct command_filter *filter, struct command_page *page)
{
    const struct summary_cache *cache = &filter->call->discovery->summary_cache;
    const struct summary *summary;
    size_t cursor = 0;
    if (!commands_begin_page(filter->call, cache->by_key.count, summary_compare, page)) {
        return false;
    }
    while ((summary = summary_cache_next(cache, filter->request->scope, &cursor)) != NULL) {
        if (wants(filter, summary)) {
            order_page_offer(&page->sorted, summary);
        }
    }
    return true;
}

/* The nodes at which a cluster can be reached. A scope that is none reaches nobody. */
static struct text_list
find_ingress(const struct command_filter *filter, struct span cluster_id)
{
    const struct command_request *request = filter->request;
    const struct command_request wanted = { .scope = request->ingress_scope,
        .capabilities = request->ingress_capabilities };
    struct command_page page = { .limit = COMMANDS_PAGE_MAX };
    struct text_list found = { .count = 0 };
    struct command_filter nodes;
    struct command_result failure;
    if (!commands_make_filter(filter->call, &wanted, &nodes, &failure)) {
        return found;
    }
    /* Here a scope is the least that a node must have, not a place. */
    nodes.cluster_id = cluster_id;
    nodes.node_id = SPAN_NONE;
    if (!commands_page_nodes(&nodes, SPAN_NONE, &page)) {
        return found;
    }
    int64_t limit = request->has_ingress_limit ? request->ingress_limit : INT64_MAX;
    struct span *urls = arena_take(filter->call->arena, page.sorted.count * sizeof(*urls));
    for (size_t i = 0; urls != NULL && i < page.sorted.count && found.count < limit; i++) {
        const struct catalog_node *node = page.sorted.items[i];
        if (text_list_includes(&node->descriptor.tags, &request->ingress_tags) &&
            !text_list_has(&node->descriptor.capabilities, SPAN(MEMBER_CAPABILITY_BRIDGE))) {
            urls[found.count++] = node->descriptor.key.node_id;
        }
    }
    found.items = urls;
    return found;
}

static int
compare_clusters(const void *a, const void *b)
{
    return span_compare(
        ((const struct summary *)a)->cluster_id, ((const struct summary *)b)->cluster_id);
}

/* Of each cluster that one of the summaries is from. They are sorted in place. */
static void
write_ingress(struct json_writer *writer, const struct command_filter *filter,
    const void **summaries, size_t count)
{
    bool begun = false;
    order_sort(summaries, count, compare_clusters);
    for (size_t i = 0; i < count; i++) {
        const struct summary *summary = summaries[i];
        if (i > 0 && compare_clusters(summaries[i - 1], summary) == 0) {
            continue;
        }
        const struct text_list urls = find_ingress(filter, summary->cluster_id);
        if (urls.count == 0) {
            continue;
        }
        if (!begun) {
            json_put_object(writer, "ingress");
            begun = true;
        }
        json_write_key_span(writer, summary->cluster_id);
        text_list_encode(writer, &urls);
    }
    if (begun) {
        json_end_object(writer);
    }
}

struct command_result
commands_summary_query(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    const struct command_request *request = filter->request;
    struct command_page page = commands_page_of(request);
    bool cached =
        call->discovery->summary_cache.config->enabled && filter->scope >= COMMAND_SCOPE_REGION;
    if (!(cached ? page_cached(filter, &page) : page_own(filter, &page))) {
        return commands_no_memory();
    }
    order_page_end(&page.sorted);
    const struct summary_context context = { call->namespaces, filter->own->region, request->scope,
        call->now.wall, MEMBER_TTL_NS };
    struct json_writer writer = commands_begin_answer(call);
    commands_write_generated_at(&writer, call);
    json_put_array(&writer, "items");
    for (size_t i = page.offset; i < page.sorted.count; i++) {
        summary_write(&writer, page.sorted.items[i], &context);
    }
    json_end_array(&writer);
    if (request->include_ingress && page.sorted.count > page.offset) {
        write_ingress(
            &writer, filter, &page.sorted.items[page.offset], page.sorted.count - page.offset);
    }
    return commands_end_page(&writer, call, &page);
}
