/* SPDX-License-Identifier: Apache-2.0 */
/* hub_world.h - four engines: us reaches ap through the federations hub and spare. Each has a node. Include it once. */
#ifndef TESTS_SUPPORT_HUB_WORLD_H
#define TESTS_SUPPORT_HUB_WORLD_H

#include "tests/support/topic_world.h"

/* After US. */
enum { HUB = 1, SPARE, AP, SITE_COUNT };

/* The links of us and ap, and those of a hub. */
enum { TO_HUB, TO_SPARE };
enum { DOWNSTREAM, UPSTREAM };

/* A policy for the functions and topics that match. */
#define PASSES(direction, names, more)                                                             \
    direction ": {rules: [{id: calls, match: {function: '" names "'}, action: accept" more "}]}\n" \
              "topics: {" direction ": {rules: [{id: news, match: {topic: '" names                 \
              "'}, action: accept" more "}]}}\n"

#define TRANSIT ", transit: true"

static struct rig_peer *nodes[SITE_COUNT];

static inline struct bridge *
bridge_at(uint32_t site)
{
    return rig.bridges[site].bridge;
}

/* The node answers checks and fences, and forgets its other messages. */
static inline void
serve(struct rig_peer *peer)
{
    struct rig_conn *conn = &rig.conns[peer->conn];
    for (uint32_t i = 0; i < conn->inbox_count; i++) {
        struct decoded decoded;
        ck_assert_int_eq(wire_scan(&rig.wire, conn->inbox[i]), MESSAGE_OK);
        ck_assert_int_eq(wire_decode(&rig.wire, rig.now.wall, &decoded), MESSAGE_OK);
        if (rig.wire.envelope.kind == ENVELOPE_FABRIC && decoded.fabric.kind == FABRIC_REQUEST &&
            span_starts_with(decoded.fabric.request.command, SPAN("echo"))) {
            rig_peer_answer(&rig, peer, &decoded.fabric.request, true, SPAN("[]"));
        }
    }
    conn->inbox_count = peer->read = 0;
    rig_peer_status(&rig, peer);
    rig_peer_describe(&rig, peer);
}

static inline void
wait_seconds(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        rig_pass(&rig, SEC_NS);
        for (uint32_t site = 0; site < SITE_COUNT; site++) {
            if (!rig.conns[nodes[site]->conn].closing) {
                serve(nodes[site]);
            }
        }
    }
}

static inline void
subscribe_at(uint32_t site)
{
    rig_peer_subscribe(&rig, nodes[site], "s", (struct text_list)LIST(T("#")), NO_TEXTS);
}

static inline void
publish_at_ap(void)
{
    rig_peer_publish(
        &rig, nodes[AP], (struct fabric_publication){ .published.topic = SPAN("a.x") });
}

/* All pass `a.*`. */
static inline void
start_hubs(void)
{
    static const char *const names[] = { "us", "hub", "spare", "ap" };
    struct policy *in = load_policy(PASSES("import", "a.*", ""));
    struct policy *out = load_policy(PASSES("export", "a.*", TRANSIT));
    const struct rig_link links[SITE_COUNT][2] = {
        { { "hub", "hub", in }, { "spare", "spare", in } },
        { { "us", NULL, out }, { "ap", NULL, in } },
        { { "us", NULL, out }, { "ap", NULL, in } },
        { { "hub", "hub", out }, { "spare", "spare", out } },
    };
    for (uint32_t site = 0; site < SITE_COUNT; site++) {
        rig_add_bridge(&rig, names[site], links[site], 2);
    }
    rig_start(&rig);
    for (uint32_t site = 0; site < SITE_COUNT; site++) {
        nodes[site] = rig_peer_join(&rig, site, "ws://node:1");
    }
}

/* Likewise, and the bridges have had time to check their nodes. */
static inline void
open_hubs(void)
{
    start_hubs();
    wait_seconds(3);
}

/* The link between us or ap and a hub fails for good. */
static inline void
cut(uint32_t site, uint32_t hub)
{
    rig.bridges[hub].unreachable = true;
    for (uint32_t i = 0; i < rig.conn_count; i++) {
        if (rig.conns[i].bridges[0] == site && rig.conns[i].bridges[1] == hub) {
            rig_disconnect(&rig, i, SPAN("cut"));
        }
    }
    rig_run(&rig);
}

static inline void
set_policy(uint32_t site, uint32_t link, const char *sections)
{
    struct policy *policies[2];
    policies[link] = load_policy(sections);
    policies[1 - link] = rib_policy(bridge_rib(bridge_at(site)), 1 - link);
    ck_assert(bridge_reload_begin(bridge_at(site),
        &(struct reload_request){ .policies = policies, .apply = true, .force = true }));
    rig_run(&rig);
}

static inline void
command(uint32_t site, uint32_t link, enum link_verb verb)
{
    ck_assert_int_eq(bridge_link_command(bridge_at(site), link, verb), LINK_VERB_TAKEN);
    rig_run(&rig);
}

#endif
