/* SPDX-License-Identifier: Apache-2.0 */
/*
 * class_world.h - up to six engines, with servers that answer each call with their own number.
 *
 *   eu-1, eu-2 --- hub --- shop --- till   eu has the servers from 0 on, which both its bridges know.
 *                   |       |              ap has two servers, the hub one, and the shop one caller.
 *                   +- ap --+
 *
 * Include it once. Failures are CHECKs, so that property tests can use it.
 */
#ifndef TESTS_SUPPORT_CLASS_WORLD_H
#define TESTS_SUPPORT_CLASS_WORLD_H

#include <stdlib.h>

#include "base/minmax.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_peers.h"

enum site { SHOP, HUB, AP, EU, EU_SIBLING, TILL, SITE_COUNT };

/* The servers, and the outcome of a call that none has answered. */
enum {
    EU_SERVERS = 10,
    AT_AP = EU_SERVERS,
    AT_HUB = AT_AP + 2,
    SERVER_COUNT,
    FAILED = SERVER_COUNT
};

/* The policies. That of HUB_IMPORT and of SHOP_IMPORT serves two links. */
enum border {
    EU_EXPORT,
    AP_EXPORT,
    HUB_IMPORT,
    HUB_EXPORT,
    AP_TO_SHOP,
    SHOP_IMPORT,
    BORDER_COUNT,
    /* Only with the till, which makes the shop a second hub. */
    SHOP_EXPORT = BORDER_COUNT,
    TILL_IMPORT,
    ALL_BORDER_COUNT,
};

static const struct site_plan {
    const char *federation;
    uint32_t link_count;
    struct rig_link links[3];
    enum border borders[3];
} plans[SITE_COUNT] = {
    { "shop", 3, { { "hub", "hub", NULL }, { .federation = "ap" }, { .federation = "till" } },
        { SHOP_IMPORT, SHOP_IMPORT, SHOP_EXPORT } },
    { "hub", 3, { { .federation = "shop" }, { .federation = "eu" }, { .federation = "ap" } },
        { HUB_EXPORT, HUB_IMPORT, HUB_IMPORT } },
    { "ap", 2, { { "hub", "hub", NULL }, { "shop", "shop", NULL } }, { AP_EXPORT, AP_TO_SHOP } },
    { "eu", 1, { { "hub", "hub", NULL } }, { EU_EXPORT } },
    { "eu", 1, { { "hub", "hub", NULL } }, { EU_EXPORT } },
    { "till", 1, { { "shop", "shop", NULL } }, { TILL_IMPORT } },
};

static struct rig rig;
static struct class_world {
    uint32_t site_count;
    struct rig_peer peers[2 * SERVER_COUNT]; /* a server of eu is a peer of each of its bridges */
    uint32_t servers[2 * SERVER_COUNT];
    uint32_t peer_count;
    struct rig_peer *caller;
    uint32_t runs;                 /* of functions, by all servers */
    bool is_hanging;               /* servers run calls, but do not answer them */
    struct fabric_response answer; /* to the last call; .request_id is empty until it comes */
} world;

/* One function of a server. Absent: version 1.0.0, scope zone, no digest. */
struct provider {
    struct rib_facts facts;
    const char *scope;
    const char *digest;
};

#define DIGEST(digit_) digit_ "bcdef0123456789abcdef0123456789abcdef0123456789abcdef0123456789"

static inline struct bridge *
bridge_at(uint32_t site)
{
    return rig.bridges[site].bridge;
}

static inline enum site
site_of(uint32_t server)
{
    return server < AT_AP ? EU : server < AT_HUB ? AP : HUB;
}

static inline uint32_t
link_count_at(uint32_t site)
{
    return plans[site].link_count - (site == SHOP && world.site_count <= TILL);
}

static inline bool
is_import(enum border border)
{
    return border == HUB_IMPORT || border == SHOP_IMPORT || border == TILL_IMPORT;
}

static inline struct span
numbered(const char *prefix, uint32_t number)
{
    char text[64];
    int size = snprintf(text, sizeof(text), "%s%u", prefix, number);
    return span_part(rig_keep(&rig, span_from(text, (size_t)size + 1)), 0, (size_t)size);
}

static inline void
serve_message(uint32_t peer, struct span bytes)
{
    struct decoded decoded;
    CHECK(wire_scan(&rig.wire, bytes) == MESSAGE_OK);
    if (rig.wire.envelope.kind != ENVELOPE_FABRIC) {
        return;
    }
    CHECK(wire_decode(&rig.wire, rig.now.wall, &decoded) == MESSAGE_OK);
    if (decoded.fabric.kind == FABRIC_RESPONSE) {
        CHECK(world.answer.request_id.size == 0);
        world.answer = decoded.fabric.response;
    } else if (decoded.fabric.kind == FABRIC_REQUEST) {
        bool is_function = span_starts_with(decoded.fabric.request.command, SPAN("f"));
        world.runs += is_function;
        if (!is_function || !world.is_hanging) {
            rig_peer_answer(&rig, &world.peers[peer], &decoded.fabric.request, true,
                numbered("", world.servers[peer]));
        }
    }
}

/* Until all inboxes are empty. The names of the servers' functions must begin with f. */
static inline void
world_serve(void)
{
    for (bool is_busy = true; is_busy;) {
        is_busy = false;
        for (uint32_t peer = 0; peer < world.peer_count; peer++) {
            struct rig_conn *conn = &rig.conns[world.peers[peer].conn];
            for (uint32_t i = 0; i < conn->inbox_count; i++) {
                is_busy = true;
                serve_message(peer, conn->inbox[i]);
            }
            conn->inbox_count = 0;
        }
    }
}

static inline void
world_pass(uint32_t ms)
{
    for (uint32_t passed = 0; passed < ms; passed += 250) {
        rig_pass(&rig, 250 * MS_NS);
        world_serve();
    }
}

static inline struct rig_peer *
world_join(uint32_t site, uint32_t server)
{
    for (uint32_t i = 0; i < world.peer_count; i++) {
        if (world.servers[i] == server && world.peers[i].bridge == site) {
            return &world.peers[i];
        }
    }
    struct rig_peer *peer = &world.peers[world.peer_count];
    world.servers[world.peer_count++] = server;
    peer->bridge = site;
    peer->url = numbered("ws://server:1", server);
    peer->conn = rig_client_connect(&rig, site);
    rig_peer_status(&rig, peer);
    rig_peer_describe(&rig, peer);
    return peer;
}

/* After rig_open() and the rig's settings: the sites before `end`. No link has a policy yet. */
static inline void
world_open_sites(enum site end)
{
    const uint32_t probe_count = rig.probe_count;
    world = (struct class_world){ .site_count = end };
    for (uint32_t site = 0; site < world.site_count; site++) {
        rig.max_bridges = site == HUB ? 2 : 0;
        rig.probe_count = site == SHOP ? probe_count : 0;
        rig_add_bridge(&rig, plans[site].federation, plans[site].links, link_count_at(site));
    }
    memcpy(rig.bridges[EU_SIBLING].name, "eu-2", sizeof("eu-2"));
    rig_start(&rig);
    world.caller = world_join(SHOP, FAILED);
    world_pass(1000);
    CHECK(end <= EU_SIBLING || bridge_link(bridge_at(HUB), 1)->session_count == 2);
}

static inline void
world_open(bool has_sibling)
{
    world_open_sites(has_sibling ? TILL : EU_SIBLING);
}

/* The next calls come from a client of this site. */
static inline void
world_call_from(enum site site)
{
    world.caller = world_join(site, FAILED);
}

/* Break the link between ap and the hub for good. */
static inline void
world_cut_ap(void)
{
    rig.bridges[HUB].unreachable = true;
    for (uint32_t conn = 0; conn < rig.conn_count; conn++) {
        if (rig.conns[conn].port == PORT_LINK && rig.conns[conn].bridges[0] == AP &&
            rig.conns[conn].bridges[1] == HUB) {
            rig_disconnect(&rig, conn, SPAN("cut"));
        }
    }
    rig_run(&rig);
}

static inline void
world_set_policy(enum border border, struct policy *policy)
{
    for (uint32_t site = 0; site < world.site_count; site++) {
        struct policy *policies[RIG_LINKS_MAX];
        bool is_used = false;
        for (uint32_t link = 0; link < link_count_at(site); link++) {
            bool is_new = plans[site].borders[link] == border;
            policies[link] = is_new ? policy : rib_policy(bridge_at(site)->rib, link);
            is_used |= is_new;
        }
        const struct reload_request request = {
            .policies = policies, .apply = true, .force = true
        };
        CHECK(!is_used || bridge_reload_begin(bridge_at(site), &request));
        rig_run(&rig);
    }
    world_serve();
}

/* The server begins or ceases to provide the function. */
static inline void
world_provide(uint32_t server, struct provider provider, bool begins)
{
    uint32_t end =
        site_of(server) == EU ? (uint32_t)min_u64(world.site_count, TILL) : site_of(server) + 1;
    for (uint32_t site = site_of(server); site < end; site++) {
        const struct rig_peer *peer = world_join(site, server);
        struct function_endpoint endpoint = rig_peer_endpoint(&rig, peer, provider.facts);
        endpoint.scope = provider.scope == NULL ? endpoint.scope : span_from_text(provider.scope);
        endpoint.spec_digest = span_from_text(provider.digest);
        if (begins) {
            rig_peer_gossip(
                &rig, peer, &(struct delta){ .functions = &endpoint, .function_count = 1 });
        } else {
            rig_peer_retract(&rig, peer, provider.facts);
        }
    }
    world_serve();
}

/* The server whose answer the last call has got, or FAILED. */
static inline uint32_t
world_outcome(void)
{
    return world.answer.success
               ? (uint32_t)strtoul((const char *)world.answer.result.data, NULL, 10)
               : FAILED;
}

static inline uint32_t
world_call(const char *function)
{
    world.answer = (struct fabric_response){ .success = false };
    rig_pass(&rig, 20 * US_NS); /* calls that arrive together would take the same route */
    (void)rig_peer_call(&rig, world.caller, function, "[]");
    world_serve();
    CHECK(world.is_hanging || world.answer.request_id.size > 0);
    return world_outcome();
}

/* The calls that the limits of this rule have admitted, on all links of the border. */
static inline uint64_t
world_charged(enum border border, struct span rule)
{
    enum policy_direction direction = is_import(border) ? POLICY_IMPORT : POLICY_EXPORT;
    uint64_t count = 0;
    for (uint32_t site = 0; site < world.site_count; site++) {
        for (uint32_t link = 0; link < link_count_at(site); link++) {
            const struct call_limit *limit =
                plans[site].borders[link] != border
                    ? NULL
                    : call_limits_find(
                          &bridge_link(bridge_at(site), link)->call_limits, direction, rule);
            count += limit == NULL ? 0 : limit->counts[CALL_LIMIT_OK];
        }
    }
    return count;
}

#endif
