/* SPDX-License-Identifier: Apache-2.0 */
/* sim_fabric.c - each node has one function and one client. An errand is a call and a publication from one node to another. */
#include "tests/sim/sim_fabric.h"

#include <stdlib.h>
#include <string.h>

#define NODES_MAX   8u
#define TURNS       80u
#define TURN_NS     (250 * MS_NS)
#define ERRANDS_MAX (TURNS + NODES_MAX * NODES_MAX)

/* Longer than a stall, the pause between two dials, and the refresh of an advertisement together. */
#define SETTLE_NS (90 * SEC_NS)
#define ARRIVE_NS (10 * SEC_NS)

struct errand {
    uint32_t from;
    uint32_t to;
    bool to_all; /* of the publication */
    bool executed;
    bool answered;
    bool notified[NODES_MAX];
};

struct fabric_world {
    struct sim_world world;
    struct span neighbours[SIM_FEDERATIONS_MAX][2];
    struct sim_stream *clients[NODES_MAX]; /* by host; or NULL */
    struct errand errands[ERRANDS_MAX];
    uint32_t errand_count;
};

static void
configure(struct fabric_world *fabric, struct sim_host *host, bool ring)
{
    struct sim_world *world = &fabric->world;
    struct member_config *member = &host->node_config.member;
    uint32_t own = host->federation;
    uint32_t count = world->federation_count;
    const struct sim_federation *before = &world->federations[(own + count - 1) % count];
    struct span *neighbours = fabric->neighbours[own];
    struct span name = span_from_text(host->name);
    bool first = world->federations[own].nodes[0] == host->index;
    host->node_functions[0] =
        (struct node_function){ .identity = { name, name, SPAN("1.0.0"), { .major = 1 }, NULL } };
    host->node_config.function_count = 1;
    /* The clock of a node that is no peer cannot be measured, so it has to be about right. */
    host->skew_ns %= SIM_SKEW_NS;
    if (!first && prng_below(&world->prng, 2) == 0) {
        return; /* it stays strict */
    }
    struct text_list allowed = { .items = neighbours };
    if (ring || own > 0) {
        neighbours[allowed.count++] = span_from_text(before->name);
        host->seeds[member->seeds.count++] = span_from_text(world->hosts[before->nodes[0]].url);
    }
    if (ring || own + 1 < count) {
        neighbours[allowed.count++] = span_from_text(world->federations[(own + 1) % count].name);
    }
    member->isolation.mode = ISOLATION_BRIDGING;
    member->isolation.transit = true;
    member->isolation.allowed_clusters = allowed;
}

/* What must hold. */

static bool
may_pass(const struct fabric_world *fabric, uint32_t from, uint32_t to)
{
    const struct sim_host *a = &fabric->world.hosts[from];
    const struct sim_host *b = &fabric->world.hosts[to];
    return a->federation == b->federation ||
           (a->node_config.member.isolation.mode != ISOLATION_STRICT &&
               b->node_config.member.isolation.mode != ISOLATION_STRICT);
}

static bool
is_due(const struct fabric_world *fabric, const struct errand *errand, uint32_t subscriber)
{
    return (errand->to_all || errand->to == subscriber) &&
           may_pass(fabric, errand->from, subscriber);
}

static void
fail(struct fabric_world *fabric, const struct errand *errand, uint32_t at, const char *what)
{
    const struct sim_host *hosts = fabric->world.hosts;
    sim_world_fail(&fabric->world, "direct peers, from %s to %s: %s", hosts[errand->from].name,
        hosts[at].name, what);
}

/* The errand whose number follows `mark`, or NULL. */
static struct errand *
find_errand(struct fabric_world *fabric, struct span bytes, struct span mark)
{
    for (size_t at = 0; at < bytes.size; at++) {
        if (span_starts_with(span_after(bytes, at), mark)) {
            /* JSON never ends in a digit here. */
            unsigned long number = strtoul((const char *)&bytes.data[at + mark.size], NULL, 10);
            CHECK(number < fabric->errand_count);
            return &fabric->errands[number];
        }
    }
    return NULL;
}

static bool
on_execute(void *owner, const struct sim_host *host, struct span function, struct span args)
{
    struct errand *errand = find_errand(owner, args, SPAN("["));
    CHECK(errand != NULL && span_is(function, host->name));
    if (errand->executed || !may_pass(owner, errand->from, host->index)) {
        fail(owner, errand, host->index,
            errand->executed ? "a call ran twice" : "a call passed a strict border");
    }
    errand->executed = true;
    return true;
}

static void
on_message(void *owner, uint32_t client, struct span bytes)
{
    struct errand *errand = find_errand(owner, bytes, SPAN("\"payload\":"));
    if (errand != NULL) {
        if (errand->notified[client] || !is_due(owner, errand, client)) {
            fail(owner, errand, client,
                errand->notified[client] ? "a message came twice" : "a message came that must not");
        }
        errand->notified[client] = true;
    } else if (span_starts_with(bytes, SPAN("{\"r\":{\"r\":{\"by\""))) {
        errand = find_errand(owner, bytes, SPAN("\"u\":\""));
        CHECK(errand != NULL);
        errand->answered = true;
    }
}

static void
on_closed(void *owner, uint32_t client)
{
    struct fabric_world *fabric = owner;
    fabric->clients[client] = NULL;
}

static void
check_done(struct fabric_world *fabric, const struct errand *errand)
{
    if (may_pass(fabric, errand->from, errand->to) && !errand->answered) {
        fail(fabric, errand, errand->to, "a call failed in a healed world");
    }
    for (uint32_t i = 0; i < fabric->world.host_count; i++) {
        if (is_due(fabric, errand, i) && !errand->notified[i]) {
            fail(fabric, errand, i, "a message was lost in a healed world");
        }
    }
}

/* Clients. */

static void
connect_clients(struct fabric_world *fabric)
{
    struct sim_world *world = &fabric->world;
    char text[512];
    for (uint32_t i = 0; i < world->host_count; i++) {
        struct sim_host *host = &world->hosts[i];
        if (fabric->clients[i] != NULL || !host->alive || host->frozen_until > world->now_ns) {
            continue;
        }
        /* A node that has restarted does not know what its former life delivered. */
        for (uint32_t errand = 0; errand < fabric->errand_count; errand++) {
            fabric->errands[errand].notified[i] = false;
        }
        fabric->clients[i] = sim_world_connect(world, i, host);
        snprintf(text, sizeof(text),
            "{\"role\":\"pubsub-subscribe\",\"u\":\"s\",\"subscription\":{\"subscription_id\":"
            "\"s\","
            "\"patterns\":[{\"pattern\":\"all.#\"},{\"pattern\":\"*.%u\"}],\"subscriber\":\"c\","
            "\"created_at\":1,\"get_backlog\":false}}",
            i);
        sim_world_client_send(world, fabric->clients[i], span_from_text(text));
    }
}

static void
send_errand(struct fabric_world *fabric, uint32_t from, uint32_t to)
{
    struct sim_world *world = &fabric->world;
    uint32_t number = fabric->errand_count++;
    bool to_all = prng_below(&world->prng, 2) == 0;
    char text[512];
    fabric->errands[number] = (struct errand){ .from = from, .to = to, .to_all = to_all };
    if (fabric->clients[from] == NULL) {
        return;
    }
    snprintf(text, sizeof(text),
        "{\"role\":\"rpc\",\"u\":\"%u\",\"cmds\":[{\"name\":\"r\",\"fun\":\"%s\",\"args\":[%u]}]}",
        number, world->hosts[to].name, number);
    sim_world_client_send(world, fabric->clients[from], span_from_text(text));
    snprintf(text, sizeof(text),
        "{\"role\":\"pubsub-publish\",\"u\":\"p\",\"message\":{\"topic\":\"%s.%u\",\"payload\":%u,"
        "\"timestamp\":1,\"message_id\":\"m\",\"publisher\":\"c\"}}",
        to_all ? "all" : "one", to, number);
    sim_world_client_send(world, fabric->clients[from], span_from_text(text));
}

/* Phases. */

static void
run_safety(struct fabric_world *fabric)
{
    struct sim_world *world = &fabric->world;
    for (uint32_t turn = 0; turn < TURNS; turn++) {
        sim_world_run(world, world->now_ns + TURN_NS);
        connect_clients(fabric);
        uint32_t from = (uint32_t)prng_below(&world->prng, world->host_count);
        send_errand(fabric, from, (uint32_t)prng_below(&world->prng, world->host_count));
        sim_world_break_something(world);
    }
}

static void
run_liveness(struct fabric_world *fabric)
{
    struct sim_world *world = &fabric->world;
    sim_world_heal(world);
    sim_world_run(world, world->now_ns + SETTLE_NS);
    connect_clients(fabric);
    sim_world_run(world, world->now_ns + ARRIVE_NS);
    for (uint32_t from = 0; from < world->host_count; from++) {
        for (uint32_t to = 0; to < world->host_count; to++) {
            send_errand(fabric, from, to);
        }
    }
    sim_world_run(world, world->now_ns + ARRIVE_NS);
    for (uint32_t i = TURNS; i < fabric->errand_count && !world->failed; i++) {
        check_done(fabric, &fabric->errands[i]);
    }
    for (uint32_t i = 0; i < world->host_count && !world->failed; i++) {
        sim_world_reset(world, fabric->clients[i]);
    }
    /* A withdrawal that overtakes a refresh on another path leaves it to its ttl. */
    sim_world_run(world, world->now_ns + MEMBER_TTL_NS + ARRIVE_NS);
    for (uint32_t i = 0; i < world->host_count && !world->failed; i++) {
        if (node_stats(world->hosts[i].node).topics.subscriptions_remote > 0) {
            sim_world_fail(world, "direct peers: %s knows a subscription whose client has left",
                world->hosts[i].name);
        }
    }
}

bool
sim_fabric_run(uint64_t seed, bool trace, uint64_t *hash)
{
    struct fabric_world *fabric = calloc(1, sizeof(*fabric));
    CHECK(fabric != NULL);
    struct sim_world *world = &fabric->world;
    sim_world_init_nodes(world, seed, trace);
    CHECK(world->host_count <= NODES_MAX);
    world->clients = (struct sim_client_events){
        .owner = fabric,
        .message = on_message,
        .closed = on_closed,
        .executes = on_execute,
    };
    world->faults.clock_permille = 0;
    bool ring = prng_below(&world->prng, 2) == 0;
    for (uint32_t i = 0; i < world->host_count; i++) {
        configure(fabric, &world->hosts[i], ring);
        sim_world_start(world, &world->hosts[i]);
    }
    run_safety(fabric);
    if (!world->failed) {
        run_liveness(fabric);
    }
    bool passed = !world->failed;
    *hash ^= world->hash;
    sim_world_destroy(world);
    free(fabric);
    return passed;
}
