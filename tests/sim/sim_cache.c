/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_cache.c - the scenario "cache": callers read a value that changes all the time, directly or across a hub.
 *
 * The value is the true time of its execution, so each answer shows its own age. The oracle asks no engine:
 *
 *   - An answer belongs to the key and the function that were called.
 *   - It is no older than `for`, or than `stale` while the owner is away. Without consent it is never reused.
 *   - An error is never reused, and no answer from before a purge or a policy change is.
 *   - Equal calls at once run once for each bridge. During an outage, no call of a stored key fails.
 *   - After a block or a rejecting policy, no call succeeds.
 */
#include <stdlib.h>

#include "bridge/cache/cache_view.h"
#include "tests/sim/sim_scenario.h"

#define CALLS_MAX  16384u
#define KEY_COUNT  6u
#define CLIENTS    8u
#define RULES_SIZE 512u
#define WORK_NS    (40 * MS_NS)
#define STALE_NS   (900 * SEC_NS)

/* The function answers this key with an exception, as an MPREG server reports one. */
#define FAILING_KEY 0u

enum function { PRICE = 0, STOCK, UNCACHED, FUNCTION_COUNT };
static const char *const functions[FUNCTION_COUNT] = { "price.get", "price.stock", "order.get" };

struct read {
    enum function function;
    uint32_t key;
    uint64_t sent_at;
    uint64_t oldest; /* its value must not be from before */
    bool must_succeed;
    bool must_fail;
    bool is_answered;
};

struct readers {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_host *owner_node;
    struct sim_host *owner;
    struct sim_host *hub; /* or NULL */
    struct sim_host *caller_node;
    struct sim_host *callers[2];
    uint32_t caller_count;
    struct sim_stream *clients[CLIENTS + 1]; /* the last one publishes */
    uint64_t owner_for_ms;
    uint64_t for_ns;  /* the smallest of the rules */
    uint64_t trip_ns; /* the longest time of a call, and of a purge */
    uint64_t purged_at;
    bool is_away;
    bool must_succeed;
    bool must_fail;
    uint32_t executions;
    char text[RULES_SIZE];
    uint32_t count;
    struct read reads[CALLS_MAX];
};

static uint64_t
draw(struct readers *readers, uint64_t count)
{
    return prng_below(&readers->world->prng, count);
}

/* The number behind `label`; UINT64_MAX: there is none. */
static uint64_t
number_after(struct span bytes, const char *label)
{
    const struct span rest = sim_text_after(bytes, label);
    uint64_t number = 0;
    for (size_t at = 0; at < rest.size && rest.data[at] >= '0' && rest.data[at] <= '9'; at++) {
        number = number * 10 + (uint64_t)(rest.data[at] - '0');
    }
    return rest.data == NULL ? UINT64_MAX : number;
}

/* The oracle. */

static struct sim_result
on_work(void *owner, const struct sim_host *host, const struct action *action)
{
    struct readers *readers = owner;
    unsigned long long key = number_after(action->args, "[");
    (void)host;
    readers->executions++;
    snprintf(readers->text, sizeof(readers->text), "{\"of\":\"%.*s\",\"key\":%llu,\"at\":%llu%s}",
        SPAN_ARGS(action->function), key, (unsigned long long)readers->world->now_ns,
        key == FAILING_KEY ? ",\"error\":\"no such key\"" : "");
    return (struct sim_result){ .json = span_from_text(readers->text),
        .takes_ns = draw(readers, WORK_NS) };
}

static void
on_message(void *owner, uint32_t client, struct span bytes)
{
    struct readers *readers = owner;
    if (client == CLIENTS) {
        return;
    }
    uint64_t id = number_after(bytes, "\"u\":\"read-");
    CHECK(id < readers->count && !readers->reads[id].is_answered);
    struct read *read = &readers->reads[id];
    uint64_t at = number_after(bytes, "\"at\":");
    const char *fault = NULL;
    read->is_answered = true;
    if (at == UINT64_MAX) {
        fault = read->must_succeed ? "a call has failed" : NULL;
    } else if (read->must_fail) {
        fault = "a call succeeds against a decision";
    } else if (number_after(bytes, "\"key\":") != read->key ||
               !span_starts_with(
                   sim_text_after(bytes, "\"of\":\""), span_from_text(functions[read->function]))) {
        fault = "the answer is that of another call";
    } else if (at < read->oldest) {
        fault = "the answer is too old";
    }
    if (fault != NULL) {
        sim_scenario_fail(readers->scenario, NULL, "%s (%s of key %u at %.3f s): %.*s", fault,
            functions[read->function], read->key, (double)read->sent_at / 1e9, SPAN_ARGS(bytes));
    }
}

static void
on_closed(void *owner, uint32_t client)
{
    ((struct readers *)owner)->clients[client] = NULL;
}

/* The time of the oldest execution whose answer a call may get now. */
static uint64_t
oldest_allowed(const struct readers *readers, enum function function, uint32_t key)
{
    uint64_t now = readers->world->now_ns;
    uint64_t age_ns = key == FAILING_KEY ? 0 : readers->is_away ? STALE_NS : readers->for_ns;
    if (function == UNCACHED) {
        return now;
    }
    /* A call may join one that is under way. */
    age_ns = age_ns > readers->trip_ns ? age_ns : readers->trip_ns;
    uint64_t oldest = now > age_ns ? now - age_ns : 0;
    return oldest > readers->purged_at ? oldest : readers->purged_at;
}

/* The callers. */

static void
send_text(struct readers *readers, uint32_t client, struct sim_host *node)
{
    if (readers->clients[client] == NULL) {
        readers->clients[client] = sim_world_connect(readers->world, client, node);
    }
    sim_world_client_send(readers->world, readers->clients[client], span_from_text(readers->text));
}

static void
call(struct readers *readers, enum function function, uint32_t key)
{
    uint32_t id = readers->count++;
    CHECK(id < CALLS_MAX);
    readers->reads[id] = (struct read){ function, key, readers->world->now_ns,
        oldest_allowed(readers, function, key), readers->must_succeed, readers->must_fail, false };
    snprintf(readers->text, sizeof(readers->text),
        "{\"role\":\"rpc\",\"cmds\":[{\"name\":\"r\",\"fun\":\"%s\",\"args\":[%u]}],"
        "\"u\":\"read-%u\"}",
        functions[function], key, id);
    send_text(readers, id % CLIENTS, readers->caller_node);
}

static void
call_for(struct readers *readers, uint64_t duration_ns, uint64_t pause_max_ns)
{
    const struct sim_world *world = readers->world;
    for (uint64_t end = world->now_ns + duration_ns; world->now_ns < end && !world->failed;) {
        /* While the owner is away, only stored keys are called. */
        uint32_t key = (uint32_t)(readers->is_away + draw(readers, KEY_COUNT - readers->is_away));
        call(readers, (enum function)draw(readers, readers->is_away ? UNCACHED : FUNCTION_COUNT),
            key);
        sim_scenario_wait(readers->scenario, 2 + draw(readers, pause_max_ns));
    }
}

static void
call_each_key(struct readers *readers)
{
    for (uint32_t key = 0; key < KEY_COUNT; key++) {
        call(readers, PRICE, key);
        call(readers, STOCK, key);
    }
    sim_scenario_wait(readers->scenario, readers->trip_ns);
}

/* Setup. */

static const char *
owner_rules(struct readers *readers, const char *prices)
{
    snprintf(readers->text, sizeof(readers->text),
        "export: {rules: [{id: prices, match: {function: '%s'}, action: accept,\n"
        "  cache: {for: %llums, stale: 15m, purge_on: prices.changed}}, {id: rest, action: "
        "accept,\n"
        "  match: {function: 'order.*'}}]}\nguard: {withdraw_max: 100%%}\n",
        prices, (unsigned long long)readers->owner_for_ms);
    return readers->text;
}

static const char *
other_rules(struct readers *readers)
{
    uint64_t for_ms = draw(readers, 8) == 0 ? 0 : 500 + draw(readers, 8000);
    readers->for_ns = for_ms * MS_NS < readers->for_ns ? for_ms * MS_NS : readers->for_ns;
    snprintf(readers->text, sizeof(readers->text),
        "export: {rules: [{id: all, transit: true, cache: {for: 1h, stale: 1h}, action: accept}]}\n"
        "import: {rules: [{id: all, cache: {for: %llums, stale: 1h}, action: accept}]}\n",
        (unsigned long long)for_ms);
    return readers->text;
}

static void
set_up(struct readers *readers)
{
    struct sim_scenario *scenario = readers->scenario;
    struct sim_world *world = readers->world;
    uint32_t federation = draw(readers, 2) == 0 ? 2 : 1;
    world->path.delay_ns = sim_scenario_draw(scenario, 5, 150) * MS_NS;
    readers->trip_ns = 2 * federation * (world->path.delay_ns + 5 * MS_NS) + WORK_NS + 20 * MS_NS;
    readers->owner_for_ms = 500 + draw(readers, 8000);
    readers->for_ns = readers->owner_for_ms * MS_NS;
    readers->owner_node = sim_world_add_node(world, 0);
    readers->owner = sim_world_add_bridge(world, 0);
    for (enum function function = 0; function < FUNCTION_COUNT; function++) {
        sim_scenario_offer(readers->owner_node, &(struct sim_offer){ .name = functions[function] });
    }
    struct sim_host *upstream = readers->owner;
    if (federation == 2) {
        (void)sim_world_add_node(world, 1);
        upstream = readers->hub = sim_world_add_bridge(world, 1);
        sim_scenario_link(scenario, readers->owner, upstream, owner_rules(readers, "price.*"));
        sim_scenario_link(scenario, upstream, readers->owner, other_rules(readers));
    }
    readers->caller_node = sim_world_add_node(world, federation);
    readers->caller_count = draw(readers, 2) == 0 ? 2 : 1;
    char rules[RULES_SIZE];
    snprintf(rules, sizeof(rules), "%s", other_rules(readers));
    for (uint32_t i = 0; i < readers->caller_count; i++) {
        struct sim_host *bridge = readers->callers[i] = sim_world_add_bridge(world, federation);
        sim_scenario_link(scenario, upstream, bridge,
            upstream == readers->owner ? owner_rules(readers, "price.*") : rules);
        sim_scenario_link(scenario, bridge, upstream, rules);
    }
    sim_scenario_start(scenario, NULL);
}

/* The phases. */

static void
call_at_once(struct readers *readers)
{
    uint32_t before = readers->executions;
    sim_scenario_phase(readers->scenario, "equal calls at once");
    for (uint32_t i = 0; i < 100; i++) {
        call(readers, PRICE, KEY_COUNT);
    }
    sim_scenario_wait(readers->scenario, readers->trip_ns);
    if (readers->executions - before > readers->caller_count) {
        sim_scenario_fail(
            readers->scenario, NULL, "they ran %u times", readers->executions - before);
    }
}

/* Calls flow meanwhile, so some are open when the purge arrives. */
static void
purge(struct readers *readers)
{
    static const char *const names[] = { "purge_on", "an operator's purge", "a policy change" };
    uint64_t how = draw(readers, COUNT_OF(names));
    uint64_t at = readers->world->now_ns;
    sim_scenario_phase(readers->scenario, names[how]);
    if (how == 0) {
        snprintf(readers->text, sizeof(readers->text),
            "{\"role\":\"pubsub-publish\",\"u\":\"p\",\"message\":{\"topic\":\"prices.changed\","
            "\"timestamp\":1,\"message_id\":\"m%u\",\"publisher\":\"c\",\"headers\":{},"
            "\"payload\":1}}",
            readers->count);
        send_text(readers, CLIENTS, readers->owner_node);
    } else if (how == 1) {
        for (uint32_t link = 0; link < bridge_link_count(readers->owner->bridge); link++) {
            (void)bridge_purge_link(readers->owner->bridge, link);
        }
        sim_world_wake(readers->world, readers->owner);
    } else {
        readers->owner_for_ms--;
        sim_scenario_reload_policy(
            readers->scenario, readers->owner, 1, owner_rules(readers, "price.*"));
    }
    call_for(readers, readers->trip_ns / 2 + 10 * MS_NS, 10 * MS_NS);
    readers->purged_at = at;
    call_for(readers, readers->trip_ns, 20 * MS_NS);
}

/* Break all links between a federation and the next one. */
static void
cut(struct readers *readers, struct sim_host *upstream, uint64_t until, bool is_silent)
{
    struct sim_world *world = readers->world;
    for (uint32_t i = 0; i < world->host_count; i++) {
        if (world->hosts[i].is_bridge && world->hosts[i].federation == upstream->federation + 1) {
            uint64_t(*times)[SIM_HOSTS_MAX] = is_silent ? world->cut_until : world->refused_until;
            times[upstream->index][i] = times[i][upstream->index] = until;
        }
    }
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        if (!is_silent && stream->port == PORT_LINK && stream->ends[0].host == upstream->index) {
            sim_world_reset(world, stream);
        }
    }
}

static void
stay_away(struct readers *readers)
{
    static const char *const names[] = { "cut", "silence", "the owner is killed", "the owner stops",
        "the provider is killed", "the provider stops" };
    struct sim_world *world = readers->world;
    uint64_t how = draw(readers, COUNT_OF(names));
    struct sim_host *victim = how < 4 ? readers->owner : readers->owner_node;
    uint64_t duration_ns = (draw(readers, 3) == 0 ? 600 : 5 + draw(readers, 150)) * SEC_NS;
    call_each_key(readers);
    sim_scenario_phase(readers->scenario, names[how]);
    if (how < 2) {
        cut(readers, readers->hub != NULL && draw(readers, 2) == 0 ? readers->hub : readers->owner,
            world->now_ns + duration_ns, how == 1);
    } else if (how % 2 == 0) {
        sim_world_crash(world, victim);
    } else {
        sim_world_stop(world, victim, false);
    }
    readers->is_away = true;
    call_for(readers, 2 * SEC_NS, 100 * MS_NS);
    call_for(readers, duration_ns - 2 * SEC_NS, 4 * SEC_NS);
    readers->must_succeed = false;
    if (!victim->alive) {
        sim_world_start(world, victim);
    }
    sim_scenario_wait(readers->scenario, 60 * SEC_NS);
    readers->is_away = false;
    readers->must_succeed = true;
}

static bool
has_blocked(const void *owner, struct span federation)
{
    return span_equal(federation,
        span_from_text(sim_federation_names[((const struct sim_host *)owner)->federation]));
}

static uint32_t
list_blocked(const void *owner, struct span *names, uint32_t capacity)
{
    CHECK(capacity > 0);
    names[0] = span_from_text(sim_federation_names[((const struct sim_host *)owner)->federation]);
    return 1;
}

static void
end_consent(struct readers *readers)
{
    static const char *const names[] = { "the owner rejects", "the owner disables the link",
        "the caller disables the link", "the owner blocks the caller" };
    uint64_t how = draw(readers, COUNT_OF(names));
    call_each_key(readers);
    sim_scenario_phase(readers->scenario, names[how]);
    if (how == 0) {
        sim_scenario_reload_policy(
            readers->scenario, readers->owner, 1, owner_rules(readers, "none"));
    } else if (how == 3) {
        bridge_use_block_list(readers->owner->bridge,
            (struct block_list){ readers->callers[0], has_blocked, list_blocked });
        bridge_note_blocks(readers->owner->bridge);
        sim_world_wake(readers->world, readers->owner);
    }
    for (uint32_t i = 0; (how == 1 || how == 2) && i < readers->caller_count; i++) {
        struct sim_host *host = how == 1 ? readers->owner : readers->callers[i];
        uint32_t link = i % bridge_link_count(host->bridge);
        CHECK(bridge_link_command(host->bridge, link, LINK_VERB_DISABLE) == LINK_VERB_TAKEN);
        sim_world_wake(readers->world, host);
    }
    sim_scenario_wait(readers->scenario, readers->trip_ns);
    readers->must_succeed = false;
    readers->must_fail = true;
    call_each_key(readers);
}

void
sim_cache_run(struct sim_scenario *scenario)
{
    struct readers *readers = calloc(1, sizeof(*readers));
    const struct sim_client_events usual = scenario->world.clients;
    CHECK(readers != NULL);
    readers->scenario = scenario;
    readers->world = &scenario->world;
    readers->must_succeed = true;
    scenario->world.clients = (struct sim_client_events){
        .owner = readers, .message = on_message, .closed = on_closed, .works = on_work
    };
    set_up(readers);
    call_at_once(readers);
    for (uint32_t round = 0; round < 2 && !scenario->world.failed; round++) {
        sim_scenario_phase(scenario, "reads");
        call_for(readers, 5 * SEC_NS, 100 * MS_NS);
        /* A small step, since the clocks of a cluster must agree. */
        readers->callers[0]->skew_ns -= (int64_t)(2 * SEC_NS);
        call_for(readers, 5 * SEC_NS, 100 * MS_NS);
        purge(readers);
        purge(readers);
        stay_away(readers);
    }
    end_consent(readers);
    sim_scenario_wait(scenario, SIM_CALL_TIMEOUT_NS + 5 * SEC_NS);
    for (uint32_t i = 0; i < readers->count; i++) {
        if (!readers->reads[i].is_answered) {
            sim_scenario_fail(scenario, NULL, "call %u was never answered", i);
        }
    }
    scenario->world.clients = usual;
    free(readers);
}
