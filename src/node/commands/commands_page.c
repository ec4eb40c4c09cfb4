/* SPDX-License-Identifier: Apache-2.0 */
/* commands_page.c - listings in pages, sorted as the reference sorts them. */
#include "base/ascii.h"
#include "core/json/json_put.h"
#include "node/commands/commands_request.h"

/* More than any offset could be. */
#define PAGE_NUMBER_MAX (UINT32_MAX * UINT64_C(10) + 9)

/* A token is "<offset>:<limit>", as the reference writes it; what is none starts over, as there. */
struct command_page
commands_page_of(const struct command_request *request)
{
    struct command_page page = { .limit = COMMANDS_PAGE_DEFAULT };
    struct span token = request->page_token;
    uint64_t offset;
    uint64_t limit;
    if (ascii_read_decimal(span_take_until(&token, ':'), PAGE_NUMBER_MAX, &offset) &&
        ascii_read_decimal(token, PAGE_NUMBER_MAX, &limit)) {
        page = (struct command_page){ .offset = offset, .limit = limit > 0 ? limit : 1 };
    }
    if (request->has_limit) {
        page.limit = request->limit > 0 ? (size_t)request->limit : 0;
    }
    page.limit = page.limit < COMMANDS_PAGE_MAX ? page.limit : COMMANDS_PAGE_MAX;
    return page;
}

bool
commands_begin_page(
    const struct command_call *call, size_t most, order_compare compare, struct command_page *page)
{
    size_t room = page->offset + page->limit;
    room = room < most ? room : most;
    page->sorted = (struct order_page){
        .items = arena_take(call->arena, room * sizeof(*page->sorted.items)),
        .room = room,
        .compare = compare,
    };
    return page->sorted.items != NULL;
}

struct command_result
commands_end_page(
    struct json_writer *writer, const struct command_call *call, const struct command_page *page)
{
    size_t next = page->offset + page->limit;
    if (next < page->sorted.total) {
        struct reason token;
        reason_set(&token, "%zu:%zu", next, page->limit);
        json_put_text(writer, "next_page_token", token.text);
    }
    return commands_end_answer(writer, call);
}

/* In the order of (cluster_id, node_id). */
static int
compare_nodes(const void *a, const void *b)
{
    const struct node_key *x = &((const struct catalog_node *)a)->descriptor.key;
    const struct node_key *y = &((const struct catalog_node *)b)->descriptor.key;
    int order = span_compare(x->cluster_id, y->cluster_id);
    return order != 0 ? order : span_compare(x->node_id, y->node_id);
}

/* By name, id, version, cluster and node, as the reference orders them. */
static int
compare_functions(const void *a, const void *b)
{
    const struct function_key x = catalog_endpoint(a).key;
    const struct function_key y = catalog_endpoint(b).key;
    int order = span_compare(x.identity.name, y.identity.name);
    order = order != 0 ? order : span_compare(x.identity.function_id, y.identity.function_id);
    order = order != 0 ? order : version_compare(x.identity.version, y.identity.version);
    order = order != 0 ? order : span_compare(x.cluster_id, y.cluster_id);
    return order != 0 ? order : span_compare(x.node_id, y.node_id);
}

/* The next candidate: those of one name when a name is asked for, else all. */
static const struct catalog_entry *
next_entry(const struct command_filter *filter, const struct catalog_entry *entry, size_t *cursor)
{
    const struct catalog *catalog = member_catalog(filter->call->member);
    struct span name = filter->request->function_name;
    if (name.size > 0 && filter->request->function_names.count == 0) {
        return catalog_next_named(catalog, name, entry);
    }
    return catalog_next(catalog, cursor);
}

bool
commands_page_functions(const struct command_filter *filter, struct command_page *page)
{
    const struct catalog *catalog = member_catalog(filter->call->member);
    if (!commands_begin_page(filter->call, catalog_count(catalog), compare_functions, page)) {
        return false;
    }
    size_t cursor = 0;
    const struct catalog_entry *entry = NULL;
    while ((entry = next_entry(filter, entry, &cursor)) != NULL) {
        if (commands_wants_function(filter, entry)) {
            order_page_offer(&page->sorted, entry);
        }
    }
    order_page_end(&page->sorted);
    return true;
}

/* For nodes the filter is the beginning of one of their texts, not a namespace. */
static bool
starts_as_wanted(const struct node_descriptor *node, struct span head)
{
    return head.size == 0 || span_starts_with(node->key.node_id, head) ||
           span_starts_with(node->key.cluster_id, head) ||
           text_list_has_prefix(&node->resources, head) ||
           text_list_has_prefix(&node->capabilities, head);
}

bool
commands_page_nodes(
    const struct command_filter *filter, struct span head, struct command_page *page)
{
    const struct catalog *catalog = member_catalog(filter->call->member);
    if (!commands_begin_page(filter->call, catalog_node_count(catalog), compare_nodes, page)) {
        return false;
    }
    size_t cursor = 0;
    const struct catalog_node *node;
    while ((node = catalog_next_node(catalog, &cursor)) != NULL) {
        if (commands_wants_node(filter, node) && starts_as_wanted(&node->descriptor, head)) {
            order_page_offer(&page->sorted, node);
        }
    }
    order_page_end(&page->sorted);
    return true;
}
