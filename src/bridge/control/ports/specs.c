/* SPDX-License-Identifier: Apache-2.0 */
/* specs.c - a walk over the catalog finds nodes that have something to describe; each of them is asked in turn. */
#include "bridge/control/ports/specs.h"

#include "core/json/json_write.h"
#include "core/wire/function_caller.h"
#include "core/wire/function_share.h"

/* No call of a link has it: those are counted from 1. */
#define TICKET_BIT (UINT64_C(1) << 63)

static bool
lacks_spec(const struct bridge *bridge, const struct function_endpoint *endpoint)
{
    return endpoint->rpc_spec.size == 0 && function_share_is_digest(endpoint->spec_digest) &&
           !span_equal(endpoint->key.node_id, bridge->config.member.url) && rib_is_own(endpoint);
}

void
specs_notice(struct bridge *bridge, const struct function_endpoint *endpoint)
{
    bridge->specs.wanted = bridge->specs.wanted || lacks_spec(bridge, endpoint);
    /* A tagged function refuses calls until its spec is known, so the pause does not apply. */
    if (lacks_spec(bridge, endpoint) && text_list_has(&endpoint->tags, SPAN(FUNCTION_TAG_CALLER))) {
        bridge->specs.next_at = bridge->now.mono;
    }
}

void
specs_node_connected(struct bridge *bridge, struct span node_id)
{
    const struct catalog_node *node = catalog_find_node(member_catalog(bridge->member), node_id);
    const struct catalog_entry *entry = NULL;
    while (node != NULL && (entry = catalog_next_of_node(node, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        if (lacks_spec(bridge, &endpoint)) {
            bridge->specs.wanted = true;
            bridge->specs.next_at = bridge->now.mono;
            return;
        }
    }
}

static bool
is_asked(const struct bridge_specs *specs, struct span node_id)
{
    for (size_t i = 0; i < COUNT_OF(specs->asks); i++) {
        if (specs->asks[i].ticket != 0 && span_equal(specs->asks[i].node_id, node_id)) {
            return true;
        }
    }
    return false;
}

/* NULL: as many are asked as may be at once. */
static struct specs_ask *
free_ask(struct bridge_specs *specs)
{
    for (size_t i = 0; i < COUNT_OF(specs->asks); i++) {
        if (specs->asks[i].ticket == 0) {
            return &specs->asks[i];
        }
    }
    return NULL;
}

static void
end_ask(struct bridge *bridge, struct specs_ask *ask)
{
    mem_give_copy(&bridge->mem, ask->node_id);
    *ask = (struct specs_ask){ .ticket = 0 };
}

/* The digests of what this node has, and some link may have. How many. */
static uint32_t
write_question(struct bridge *bridge, const struct catalog_node *node)
{
    const struct catalog_entry *entry = NULL;
    uint32_t count = 0;
    struct json_writer writer = json_write_anew(&bridge->out);
    json_write_part(
        &writer, SPAN("[{\"mode\":\"local\",\"detail_level\":\"full\",\"spec_digests\":["), false);
    while (count < SPECS_ASKED_MAX && (entry = catalog_next_of_node(node, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        if (lacks_spec(bridge, &endpoint) && rib_is_exported(bridge->rib, &endpoint)) {
            json_write_string(&writer, endpoint.spec_digest);
            count++;
        }
    }
    json_write_part(&writer, SPAN("]}]"), true);
    return bridge->out.overflowed ? 0 : count;
}

static void
ask_node(struct bridge *bridge, const struct catalog_node *node)
{
    struct bridge_specs *specs = &bridge->specs;
    struct span node_id = node->descriptor.key.node_id;
    struct specs_ask *ask = free_ask(specs);
    if (ask == NULL || write_question(bridge, node) == 0) {
        return;
    }
    ask->node_id = mem_copy(&bridge->mem, node_id);
    if (ask->node_id.size == 0) {
        return;
    }
    ask->ticket = TICKET_BIT | ++specs->asked;
    const struct member_call call = {
        .ticket = ask->ticket,
        .function = dialect_command(
            member_dialect_of(bridge->member, node_id), BUILT_IN_RPC_DESCRIBE_LOCAL),
        .target_node = ask->node_id,
        .args = bridge_composed(bridge),
        .kwargs = SPAN("{}"),
        .deadline = instant_after(bridge->now.mono, SPECS_TIMEOUT_NS),
    };
    if (member_call(bridge->member, &call) != MEMBER_CALL_OK) {
        end_ask(bridge, ask);
    }
}

/* ---- The walk ---- */

static void
go_on_walking(struct bridge *bridge)
{
    struct bridge_specs *specs = &bridge->specs;
    struct catalog *catalog = member_catalog(bridge->member);
    for (uint32_t i = 0; i < SPECS_PIECE_MAX && specs->walk.at != NULL; i++) {
        const struct catalog_entry *entry = catalog_walk_next(catalog, &specs->walk);
        if (entry == NULL) {
            return;
        }
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        struct span node_id = endpoint.key.node_id;
        if (lacks_spec(bridge, &endpoint) && !is_asked(specs, node_id) &&
            member_connected(bridge->member, node_id)) {
            /* Who finds no place now is found by the next walk. */
            specs->wanted = specs->wanted || free_ask(specs) == NULL;
            ask_node(bridge, entry->node);
        }
    }
}

void
specs_step(struct bridge *bridge)
{
    struct bridge_specs *specs = &bridge->specs;
    if (bridge->stopping) {
        catalog_walk_end(&specs->walk);
        return;
    }
    if (specs->walk.at == NULL && specs->wanted && !rib_has_work(bridge->rib) &&
        instant_reached(specs->next_at, bridge->now.mono)) {
        specs->wanted = false;
        specs->next_at = instant_after(bridge->now.mono, SPECS_PAUSE_NS);
        catalog_walk_begin(member_catalog(bridge->member), &specs->walk);
    }
    if (specs->walk.at != NULL) {
        go_on_walking(bridge);
    }
}

struct instant
specs_deadline(const struct bridge *bridge)
{
    const struct bridge_specs *specs = &bridge->specs;
    if (bridge->stopping) {
        return INSTANT_NEVER;
    }
    return specs->walk.at != NULL ? bridge->now.mono
                                  : (specs->wanted ? specs->next_at : INSTANT_NEVER);
}

/* ---- What they answer ---- */

bool
specs_answered(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    struct bridge_specs *specs = &bridge->specs;
    if ((ticket & TICKET_BIT) == 0) {
        return false;
    }
    for (size_t i = 0; i < COUNT_OF(specs->asks); i++) {
        struct specs_ask *ask = &specs->asks[i];
        if (ask->ticket == ticket) {
            struct message_scratch scratch = { .tape = &bridge->tape, .arena = &bridge->arena };
            if (outcome == MEMBER_ANSWERED &&
                catalog_learn_specs(member_catalog(bridge->member), ask->node_id, body, &scratch)) {
                /* It may have more. */
                specs->wanted = true;
                specs->next_at = bridge->now.mono;
            }
            end_ask(bridge, ask);
        }
    }
    return true;
}

void
specs_free(struct bridge *bridge)
{
    catalog_walk_end(&bridge->specs.walk);
    for (size_t i = 0; i < COUNT_OF(bridge->specs.asks); i++) {
        if (bridge->specs.asks[i].ticket != 0) {
            end_ask(bridge, &bridge->specs.asks[i]);
        }
    }
}
