/* SPDX-License-Identifier: Apache-2.0 */
/* sim_pubsub.c - the world, and what its clients do. */
#include "tests/sim/sim_pubsub.h"

#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "bridge/services/services.h"
#include "tests/sim/sim_disk.h"
#include "tests/sim/sim_routes.h"
#include "tests/sim/sim_server.h"

#define RULES_SIZE 4096u
#define BALANCE_NS (500 * MS_NS)

#define PUBLISHER(host)  (SIM_OTHER_CLIENT + 1 + 2 * (host))
#define SUBSCRIBER(host) (PUBLISHER(host) + 1)
#define STUCK_CLIENT     PUBLISHER(SIM_PUBSUB_HOSTS)

const char *const sim_service_names[SIM_SERVICE_NAMES] = { "db", "cache", "vault" };

/* The world. */

bool
sim_pubsub_are_linked(const struct sim_pubsub *pubsub, uint32_t own, uint32_t far)
{
    return pubsub->topology.borders[own][far].style != SIM_STYLE_NONE;
}

struct sim_host *
sim_pubsub_draw_node(struct sim_pubsub *pubsub, uint32_t federation)
{
    const struct sim_federation *own = &pubsub->world->federations[federation];
    return &pubsub->world->hosts[own->nodes[sim_topology_draw(&pubsub->topology, own->node_count)]];
}

struct sim_host *
sim_pubsub_draw_bridge(struct sim_pubsub *pubsub, uint32_t federation)
{
    const struct sim_federation *own = &pubsub->world->federations[federation];
    uint32_t number = sim_topology_draw(&pubsub->topology, own->bridge_count);
    return &pubsub->world->hosts[own->bridges[number]];
}

bool
sim_pubsub_reload(
    struct sim_pubsub *pubsub, struct sim_host *bridge, const struct sim_topic_rules *rules)
{
    struct sim_topic_uses *uses = &pubsub->uses[bridge->index][rules->far];
    char text[RULES_SIZE];
    if (uses->count == SIM_TOPIC_USES_MAX ||
        (bridge->alive && !(sim_world_has_operator(pubsub->world, bridge) &&
                              bridge_reload_is_possible(bridge->bridge)))) {
        return false;
    }
    uses->rules[uses->count] = *rules;
    uses->until[uses->count++] = UINT64_MAX;
    sim_topic_rules_write(rules, text, sizeof(text));
    if (pubsub->world->trace) {
        printf("  %s, for %s:\n%s", bridge->name, sim_federation_names[rules->far], text);
    }
    sim_scenario_reload_policy(pubsub->scenario, bridge, rules->far, text);
    return true;
}

const struct sim_topic_rules *
sim_pubsub_rules(const struct sim_pubsub *pubsub, uint32_t own, uint32_t far)
{
    const struct sim_topic_uses *uses =
        &pubsub->uses[pubsub->world->federations[own].bridges[0]][far];
    return uses->count == 0 ? NULL : &uses->rules[uses->count - 1];
}

/* A federation sets the origin header on all its links or on none, so that its subscribers can rely on it. */
static bool
sets_origin(const struct sim_pubsub *pubsub, uint32_t federation)
{
    return pubsub->has_hubs && (pubsub->world->seed + federation) % 3 != 0;
}

struct sim_topic_rules
sim_pubsub_draw_rules(struct sim_pubsub *pubsub, uint32_t own, uint32_t far)
{
    struct prng *prng = &pubsub->topology.prng;
    struct sim_topic_rules rules = sim_topic_rules_draw(prng, own, far);
    if (pubsub->has_hubs) {
        sim_topic_rules_draw_filters(&rules, prng, pubsub->world->federation_count);
        rules.transit = pubsub->topology.borders[own][far].transit;
        rules.sets_origin = sets_origin(pubsub, own);
    }
    return rules;
}

static uint32_t
list_blocked(const void *owner, struct span *names, uint32_t capacity)
{
    const struct sim_blocked *blocked = owner;
    uint32_t count = 0;
    for (uint32_t i = 0; i < SIM_PUBSUB_FEDERATIONS && count < capacity; i++) {
        if (blocked->since[i] != 0) {
            names[count++] = span_from_text(sim_federation_names[i]);
        }
    }
    return count;
}

static bool
is_blocked(const void *owner, struct span name)
{
    struct span names[SIM_PUBSUB_FEDERATIONS];
    const struct text_list list = { names, list_blocked(owner, names, COUNT_OF(names)) };
    return text_list_has(&list, name);
}

void
sim_pubsub_block(struct sim_pubsub *pubsub, uint32_t own, uint32_t other, bool blocks)
{
    struct sim_world *world = pubsub->world;
    pubsub->blocked[own].since[other] = blocks ? world->now_ns : 0;
    if (world->trace) {
        printf("%.3f s: %s %s %s\n", (double)world->now_ns / 1e9, sim_federation_names[own],
            blocks ? "blocks" : "unblocks", sim_federation_names[other]);
    }
    for (uint32_t i = 0; i < world->federations[own].bridge_count; i++) {
        struct sim_host *host = &world->hosts[world->federations[own].bridges[i]];
        if (host->alive) {
            bridge_note_blocks(host->bridge);
            sim_world_wake(world, host);
        }
    }
}

static void
draw_border(struct sim_pubsub *pubsub, uint32_t own, uint32_t far, bool open)
{
    const struct sim_federation *federation = &pubsub->world->federations[own];
    struct sim_topic_rules rules = sim_pubsub_draw_rules(pubsub, own, far);
    rules.keeps = pubsub->world->has_disks;
    if (open) {
        rules.modes[POLICY_IMPORT] = SIM_TOPICS_OPEN;
        rules.modes[POLICY_EXPORT] += rules.modes[POLICY_EXPORT] == SIM_TOPICS_NONE;
    }
    /* A hub may get orders.new with a prefix. Replies and records must pass several borders in a row. */
    if (open && pubsub->has_hubs) {
        if (rules.modes[POLICY_EXPORT] == SIM_TOPICS_ORDERS) {
            rules.modes[POLICY_EXPORT] = SIM_TOPICS_OPEN;
        }
        for (uint32_t direction = 0; direction < 2 && pubsub->world->seed % 4 != 0; direction++) {
            rules.replies[direction] = rules.services[direction] = true;
        }
    }
    for (uint32_t i = 0; i < federation->bridge_count; i++) {
        (void)sim_pubsub_reload(pubsub, &pubsub->world->hosts[federation->bridges[i]], &rules);
    }
}

static void
on_end(void *owner, const struct sim_host *host)
{
    sim_books_note_end(owner, host);
}

static struct sim_pubsub *
create_empty(struct sim_scenario *scenario, bool has_hubs)
{
    struct sim_pubsub *pubsub = calloc(1, sizeof(*pubsub));
    CHECK(pubsub != NULL);
    struct sim_world *world = &scenario->world;
    scenario->pubsub = pubsub;
    pubsub->scenario = scenario;
    pubsub->world = world;
    world->on_end = on_end;
    world->on_end_owner = pubsub;
    arena_init(&pubsub->arena, &world->mem);
    buf_init(&pubsub->text, &world->mem, SIZE_MAX);
    for (uint32_t i = 0; i < SIM_PUBSUB_HOSTS; i++) {
        buf_init(&pubsub->listings[i], &world->mem, SIZE_MAX);
    }
    pubsub->has_hubs = has_hubs;
    return pubsub;
}

struct sim_pubsub *
sim_pubsub_build(struct sim_scenario *scenario, const struct sim_layout *layout)
{
    struct sim_pubsub *pubsub = create_empty(scenario, layout->bridge_counts[2] > 0);
    struct sim_world *world = pubsub->world;
    sim_topology_build(&pubsub->topology, scenario, layout);
    world->faults.delay_max_ns = MS_NS;
    for (uint32_t i = 0; i < world->host_count; i++) {
        struct sim_host *host = &world->hosts[i];
        for (uint32_t far = 0; host->is_bridge && far < world->federation_count; far++) {
            const struct sim_topic_rules rules = {
                .own = host->federation,
                .far = far,
                .modes = { SIM_TOPICS_OPEN, SIM_TOPICS_OPEN },
                .has_hubs = pubsub->has_hubs,
                .transit = layout->borders[host->federation][far].transit,
                .sets_origin = sets_origin(pubsub, host->federation),
            };
            if (sim_pubsub_are_linked(pubsub, host->federation, far)) {
                (void)sim_pubsub_reload(pubsub, host, &rules);
            }
        }
    }
    return pubsub;
}

static struct sim_pubsub *
create(struct sim_scenario *scenario, bool open, bool has_hubs)
{
    struct sim_pubsub *pubsub = create_empty(scenario, has_hubs);
    struct sim_world *world = pubsub->world;
    if (has_hubs) {
        sim_topology_generate_hubs(&pubsub->topology, scenario, world->has_disks);
    } else {
        sim_topology_generate(&pubsub->topology, scenario, SIM_PUBSUB_WITHOUT_HUBS);
    }
    /* A cluster's own connections are faster than a link, unless a fault holds them up. */
    world->faults.delay_max_ns = MS_NS;
    world->path.delay_ns = max_u64(world->path.delay_ns, 4 * MS_NS);
    for (uint32_t i = 0; i < world->host_count; i++) {
        struct sim_host *host = &world->hosts[i];
        host->is_server |= !host->is_bridge && sim_topology_draw(&pubsub->topology, 4) == 0;
        if (has_hubs) {
            host->block_list =
                (struct block_list){ &pubsub->blocked[host->federation], is_blocked, list_blocked };
        }
    }
    if (world->trace) {
        sim_topology_print(&pubsub->topology, stdout);
    }
    for (uint32_t own = 0; own < world->federation_count; own++) {
        for (uint32_t far = 0; far < world->federation_count; far++) {
            if (sim_pubsub_are_linked(pubsub, own, far)) {
                draw_border(pubsub, own, far, open);
            }
        }
    }
    sim_scenario_start(scenario, NULL);
    return pubsub;
}

struct sim_pubsub *
sim_pubsub_create(struct sim_scenario *scenario, bool open)
{
    return create(scenario, open, false);
}

struct sim_pubsub *
sim_pubsub_create_hubs(struct sim_scenario *scenario, bool open)
{
    return create(scenario, open, true);
}

void
sim_pubsub_free(struct sim_pubsub *pubsub)
{
    if (pubsub == NULL) {
        return;
    }
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        buf_destroy(&pubsub->listings[i]);
    }
    sim_disk_free_all(pubsub->world);
    buf_destroy(&pubsub->text);
    arena_destroy(&pubsub->arena);
    pubsub->scenario->pubsub = NULL;
    pubsub->world->on_end = NULL;
    free(pubsub);
}

static void
end_former_policies(struct sim_pubsub *pubsub, const struct sim_host *bridge)
{
    for (uint32_t link = 0; bridge->alive && link < bridge->bridge_config.link_count; link++) {
        if (rib_policy(bridge_rib(bridge->bridge), link) != bridge->policies[link]) {
            return;
        }
    }
    for (uint32_t far = 0; far < SIM_PUBSUB_FEDERATIONS; far++) {
        struct sim_topic_uses *uses = &pubsub->uses[bridge->index][far];
        for (uint32_t i = 0; i + 1 < uses->count; i++) {
            uses->until[i] = min_u64(uses->until[i], pubsub->world->now_ns);
        }
    }
}

static bool
is_apart(const struct sim_world *world, const struct sim_host *bridge, const struct sim_host *other)
{
    uint64_t until = max_u64(max_u64(bridge->frozen_until, other->frozen_until),
        max_u64(world->cut_until[bridge->index][other->index],
            world->cut_until[other->index][bridge->index]));
    return until > world->now_ns ||
           (other->is_bridge && bridge->alive && other->alive &&
               !member_connected(bridge_member(bridge->bridge), span_from_text(other->url)));
}

static void
look(struct sim_pubsub *pubsub)
{
    const struct sim_world *world = pubsub->world;
    for (uint32_t a = 0; a < world->host_count; a++) {
        const struct sim_host *bridge = &world->hosts[a];
        if (!bridge->is_bridge) {
            continue;
        }
        end_former_policies(pubsub, bridge);
        if (!bridge->alive || bridge->stops_until != 0) {
            sim_incidents_note(&pubsub->incidents, a, a, world->now_ns);
        }
        for (uint32_t b = 0; b < world->host_count; b++) {
            const struct sim_host *other = &world->hosts[b];
            if (a != b && other->federation == bridge->federation &&
                is_apart(world, bridge, other)) {
                sim_incidents_note(&pubsub->incidents, a, b, world->now_ns);
            }
        }
    }
}

void
sim_pubsub_wait(struct sim_pubsub *pubsub, uint64_t duration_ns)
{
    uint64_t end = pubsub->world->now_ns + duration_ns;
    while (pubsub->world->now_ns < end && !pubsub->world->failed) {
        look(pubsub);
        if (pubsub->world->now_ns >= pubsub->balance_at) {
            pubsub->balance_at = pubsub->world->now_ns + BALANCE_NS;
            sim_books_check_balance(pubsub);
        }
        sim_world_run(pubsub->world, min_u64(end, pubsub->world->now_ns + SIM_INCIDENT_POLL_NS));
    }
}

/* Clients. */

/* NULL: the node is not there. */
static struct sim_stream *
connect_client(struct sim_pubsub *pubsub, struct sim_host *node, uint32_t client,
    const char *pattern, const char *id)
{
    char own_id[SIM_TEXT_MAX];
    char text[512];
    struct sim_stream *stream = node->frozen_until > pubsub->world->now_ns
                                    ? NULL
                                    : sim_world_connect(pubsub->world, client, node);
    snprintf(own_id, sizeof(own_id), "s%u", ++pubsub->serial);
    snprintf(text, sizeof(text),
        "{\"role\":\"pubsub-subscribe\",\"u\":\"s\",\"subscription\":{\"subscription_id\":\"%s\","
        "\"patterns\":[{\"pattern\":\"%s\"}],\"subscriber\":\"c\",\"created_at\":1,"
        "\"get_backlog\":false}}",
        id == NULL ? own_id : id, pattern);
    if (stream != NULL) {
        sim_world_client_send(pubsub->world, stream, span_from_text(text));
    }
    return stream;
}

void
sim_pubsub_subscribe(struct sim_pubsub *pubsub, struct sim_host *node, const char *pattern)
{
    struct sim_subscriber *subscriber = &pubsub->subscribers[node->index];
    if (subscriber->stream != NULL) {
        sim_world_reset(pubsub->world, subscriber->stream);
    }
    while (subscriber->stream != NULL && !pubsub->world->failed) {
        sim_pubsub_wait(pubsub, MS_NS);
    }
    *subscriber = (struct sim_subscriber){ .pattern = pattern, .since = pubsub->world->now_ns };
    if (pattern != NULL) {
        subscriber->stream = connect_client(pubsub, node, SUBSCRIBER(node->index), pattern, NULL);
    }
}

struct sim_stream *
sim_pubsub_subscribe_stuck(struct sim_pubsub *pubsub, struct sim_host *node, const char *pattern)
{
    return connect_client(pubsub, node, STUCK_CLIENT, pattern, SIM_STUCK_ID);
}

static struct sim_stream *
publisher_of(struct sim_pubsub *pubsub, struct sim_host *node)
{
    struct sim_stream **stream = &pubsub->publishers[node->index];
    char pattern[SIM_TEXT_MAX];
    if (*stream == NULL && pubsub->publishers_ignore_replies) {
        *stream = sim_world_connect(pubsub->world, PUBLISHER(node->index), node);
    } else if (*stream == NULL) {
        snprintf(pattern, sizeof(pattern), "reply.h%u.*", node->index);
        *stream = connect_client(pubsub, node, PUBLISHER(node->index), pattern, NULL);
    }
    return *stream;
}

void
sim_pubsub_reply_topic(const struct sim_publication *request, char out[SIM_TEXT_MAX])
{
    snprintf(out, SIM_TEXT_MAX, "reply.h%u.%u", request->from, request->id);
}

static struct sim_publication *
publish_on(
    struct sim_pubsub *pubsub, struct sim_stream *stream, const char *topic, size_t size, bool asks)
{
    char text[512];
    char reply_to[SIM_TEXT_MAX];
    CHECK(pubsub->count < SIM_PUBLICATIONS_MAX);
    struct sim_publication *made = &pubsub->publications[pubsub->count];
    made->id = pubsub->count++;
    made->from = stream->ends[1].host;
    made->at = pubsub->world->now_ns;
    made->asks = asks;
    made->is_large = size > 0;
    snprintf(made->topic, sizeof(made->topic), "%s", topic);
    sim_pubsub_reply_topic(made, reply_to);
    snprintf(text, sizeof(text),
        "{\"role\":\"pubsub-publish\",\"u\":\"p\",\"message\":{\"topic\":\"%s\",\"timestamp\":1,"
        "\"message_id\":\"m%u\",\"publisher\":\"c\",\"headers\":{%s\"%s\":\"%s\"},"
        "\"payload\":" SIM_PAYLOAD_HEAD "%u,\"data\":\"",
        topic, made->id, pubsub->has_hubs ? "\"" SIM_ORIGIN_HEADER "\":\"forged\"," : "",
        asks ? "reply_to" : "note", asks ? reply_to : "", made->id);
    buf_reset(&pubsub->text);
    buf_add_text(&pubsub->text, text);
    struct prng prng = { .state = made->id };
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        const uint64_t each_byte = UINT64_C(0x0101010101010101);
        buf_add_u64(&pubsub->text, (prng_next(&prng) & 0x1f * each_byte) + 0x5d * each_byte);
    }
    buf_add_text(&pubsub->text, "\"}}}");
    sim_world_client_send(pubsub->world, stream, buf_span(&pubsub->text));
    return made;
}

struct sim_publication *
sim_pubsub_publish(
    struct sim_pubsub *pubsub, struct sim_host *node, const char *topic, size_t size, bool asks)
{
    struct sim_stream *stream = publisher_of(pubsub, node);
    return stream == NULL ? NULL : publish_on(pubsub, stream, topic, size, asks);
}

void
sim_pubsub_publish_any(struct sim_pubsub *pubsub)
{
    /* Some of these become reserved only by a rename. */
    static const char *const topics[] = { "orders.new", "orders.new", "orders.new", "orders.new",
        "orders.secret.card", "logs.app", "chat.room", "wrap.chat.room", "mpreg.notice",
        "wrap.mpreg.notice", "us.mpreg.notice", "eu.orders.new" };
    struct sim_topology *topology = &pubsub->topology;
    struct sim_host *node =
        sim_pubsub_draw_node(pubsub, sim_topology_draw(topology, pubsub->world->federation_count));
    const char *topic = topics[sim_topology_draw(topology, COUNT_OF(topics))];
    size_t size = sim_topology_draw(topology, 40) == 0 ? sim_topology_draw(topology, 80000) : 0;
    (void)sim_pubsub_publish(pubsub, node, topic, size, sim_topology_draw(topology, 8) == 0);
}

static void
call(struct sim_pubsub *pubsub, struct sim_host *node, const char *function, const char *argument)
{
    struct sim_stream *stream = publisher_of(pubsub, node);
    char text[512];
    snprintf(text, sizeof(text),
        "{\"role\":\"rpc\",\"u\":\"%s\",\"cmds\":[{\"name\":\"r\",\"fun\":\"%s\",\"args\":[%s]}]}",
        function, function, argument);
    if (stream != NULL) {
        sim_world_client_send(pubsub->world, stream, span_from_text(text));
    }
}

void
sim_pubsub_provide(
    struct sim_pubsub *pubsub, struct sim_host *node, uint32_t service, bool provides)
{
    char record[256];
    snprintf(record, sizeof(record),
        "{\"name\":\"%s\",\"namespace\":\"shop\",\"protocol\":\"tcp\",\"port\":80,"
        "\"targets\":[\"%s.example\"]}",
        sim_service_names[service], node->name);
    call(pubsub, node, provides ? "dns_register" : "dns_unregister", record);
    pubsub->provides[node->index][service] = provides;
}

/* Copies the JSON string after `key`; it is empty if there is none. */
static void
read_text(struct span bytes, const char *key, char out[SIM_TEXT_MAX])
{
    struct span rest = sim_text_after(bytes, key);
    snprintf(out, SIM_TEXT_MAX, "%.*s", rest.data == NULL ? 0 : (int)span_find(rest, '"'),
        rest.data == NULL ? "" : (const char *)rest.data);
}

static void
check_origin_header(struct sim_pubsub *pubsub, const struct sim_publication *publication,
    const struct sim_host *node, struct span bytes)
{
    static const char key[] = "\"" SIM_ORIGIN_HEADER "\":\"";
    uint32_t origin = pubsub->world->hosts[publication->from].federation;
    char named[SIM_TEXT_MAX];
    read_text(bytes, key, named);
    if (sets_origin(pubsub, node->federation) && publication->answers == NULL &&
        (strcmp(named, sim_federation_names[origin]) != 0 ||
            sim_text_after(sim_text_after(bytes, key), key).data != NULL)) {
        sim_scenario_fail(pubsub->scenario, NULL,
            "%s gets publication %u of %s with the origin '%s', or with two", node->name,
            publication->id, sim_federation_names[origin], named);
    }
}

void
sim_pubsub_message(struct sim_pubsub *pubsub, uint32_t client, struct span bytes)
{
    const struct sim_host *hosts = pubsub->world->hosts;
    uint32_t node = (client - PUBLISHER(0)) / 2;
    struct sim_publication *publication = sim_pubsub_find(pubsub, bytes);
    if (client == STUCK_CLIENT) {
        return;
    }
    if (publication == NULL && sim_text_after(bytes, "\"u\":\"dns_list\"").data != NULL) {
        buf_add(&pubsub->listings[node], bytes);
    }
    if (publication == NULL || hosts[publication->from].federation == hosts[node].federation) {
        return;
    }
    char topic[SIM_TEXT_MAX];
    char reply_to[SIM_TEXT_MAX];
    read_text(bytes, "\"topic\":\"", topic);
    read_text(bytes, "\"reply_to\":\"", reply_to);
    sim_pubsub_judge(pubsub, publication, node, topic, reply_to);
    check_origin_header(pubsub, publication, &hosts[node], bytes);
    if (client == PUBLISHER(node)) {
        if (publication->answers != NULL) {
            pubsub->publications[publication->answers->id].replied |= SIM_BIT(publication->from);
        }
        return;
    }
    struct sim_subscriber *subscriber = &pubsub->subscribers[node];
    subscriber->first_at = subscriber->first_at == 0 ? pubsub->world->now_ns : subscriber->first_at;
    sim_pubsub_judge_order(pubsub, publication, node);
    if (reply_to[0] != '\0') {
        publish_on(pubsub, subscriber->stream, reply_to, 0, false)->answers = publication;
    }
}

void
sim_pubsub_closed(struct sim_pubsub *pubsub, uint32_t client)
{
    uint32_t node = (client - PUBLISHER(0)) / 2;
    if (client == SUBSCRIBER(node)) {
        pubsub->subscribers[node].stream = NULL;
    } else if (client != STUCK_CLIENT) {
        pubsub->publishers[node] = NULL;
    }
}

/* Services. */

static void
check_listing(struct sim_pubsub *pubsub, const struct sim_host *node,
    const struct sim_host *provider, uint64_t cut_off)
{
    struct span listing = buf_span(&pubsub->listings[node->index]);
    uint32_t far = provider->federation;
    bool is_cut_off = (cut_off & (SIM_BIT(far) | SIM_BIT(node->federation))) != 0;
    enum sim_demand demand =
        is_cut_off ? SIM_FORBIDDEN : sim_routes_of_records(pubsub, far, node->federation);
    for (uint32_t i = 0; i < SIM_SERVICE_NAMES; i++) {
        char text[3 * SIM_TEXT_MAX];
        bool is_offered = pubsub->provides[provider->index][i] && i + 1 < SIM_SERVICE_NAMES;
        bool is_due = is_offered && demand == SIM_REQUIRED;
        uint32_t copies = 0;
        /* The name stands before the targets. A record under a wrong name counts too. */
        snprintf(text, sizeof(text), "%s\",\"namespace\"", sim_service_names[i]);
        for (struct span rest = sim_text_after(listing, text); rest.data != NULL;
             rest = sim_text_after(rest, text)) {
            struct span targets = sim_text_after(rest, "\"targets\":[");
            targets = span_part(targets, 0, span_find(targets, ']'));
            copies += sim_text_after(targets, provider->name).data != NULL;
        }
        snprintf(text, sizeof(text), "\"%s-%s\"", sim_federation_names[far], sim_service_names[i]);
        uint32_t copies_max = is_offered && demand != SIM_FORBIDDEN
                                  ? pubsub->world->federations[node->federation].bridge_count
                                  : 0;
        bool is_missing = is_due && (copies == 0 || sim_text_after(listing, text).data == NULL);
        if (is_missing || (copies > copies_max && (copies_max == 0 || pubsub->has_hubs))) {
            sim_scenario_fail(pubsub->scenario, NULL, "%s %s the service %s of %s", node->name,
                is_missing        ? "lacks"
                : copies_max == 0 ? "lists"
                                  : "repeats",
                sim_service_names[i], provider->name);
        }
    }
}

/* The lengths of the paths on which one bridge gets the records of one origin. */
struct record_paths {
    const char *origin;
    uint32_t longest_taken;
    uint32_t shortest_spare;
};

static void
note_record_path(void *owner, const struct service_entry *entry)
{
    struct record_paths *paths = owner;
    if (entry->path.count == 0 || !span_is(entry->path.items[0], paths->origin)) {
        return;
    }
    if (entry->result == SERVICE_PASSED) {
        paths->longest_taken = (uint32_t)max_u64(paths->longest_taken, entry->path.count);
    } else if (entry->result == SERVICE_OTHER_PATH) {
        paths->shortest_spare = (uint32_t)min_u64(paths->shortest_spare, entry->path.count);
    }
}

/* All records of an origin have the same routes, so none may be taken on a longer path than another has to spare. */
static void
check_record_paths(struct sim_pubsub *pubsub, const struct sim_host *bridge, uint32_t origin)
{
    struct record_paths paths = { sim_federation_names[origin], 0, UINT32_MAX };
    for (uint32_t link = 0; link < bridge->bridge_config.link_count; link++) {
        for (uint32_t id = link; id != SESSION_NONE; id = bridge_next_session(bridge->bridge, id)) {
            struct service_walk walk = { .session = id,
                .direction = POLICY_IMPORT,
                .owner = &paths,
                .visit = note_record_path };
            for (bool has_more = true; has_more;) {
                has_more = bridge_walk_services(bridge->bridge, &walk, 64);
            }
        }
    }
    if (paths.longest_taken > paths.shortest_spare) {
        sim_scenario_fail(pubsub->scenario, NULL,
            "%s does not take the records of %s on the shortest path", bridge->name, paths.origin);
    }
}

void
sim_pubsub_check_services(struct sim_pubsub *pubsub, uint64_t cut_off)
{
    struct sim_world *world = pubsub->world;
    for (uint32_t i = 0; i < world->host_count; i++) {
        buf_reset(&pubsub->listings[i]);
        if (!world->hosts[i].is_bridge) {
            call(pubsub, &world->hosts[i], "dns_list", "{\"limit\":1000000}");
        }
    }
    sim_pubsub_wait(pubsub, 10 * MS_NS);
    for (uint32_t i = 0; pubsub->has_hubs && i < world->host_count; i++) {
        for (uint32_t origin = 0;
             world->hosts[i].bridge != NULL && origin < world->federation_count; origin++) {
            check_record_paths(pubsub, &world->hosts[i], origin);
        }
    }
    for (uint32_t i = 0; i < world->host_count; i++) {
        for (uint32_t k = 0;
             k < world->host_count && !world->hosts[i].is_bridge && world->hosts[i].alive; k++) {
            if (world->hosts[k].federation != world->hosts[i].federation) {
                check_listing(pubsub, &world->hosts[i], &world->hosts[k], cut_off);
            }
        }
    }
}

void
sim_pubsub_separate(struct sim_pubsub *pubsub, uint32_t own, uint32_t far, uint64_t duration_ns)
{
    struct sim_world *world = pubsub->world;
    const struct sim_federation *from = &world->federations[own];
    const struct sim_federation *to = &world->federations[far];
    for (uint32_t i = 0; i < from->bridge_count * to->bridge_count; i++) {
        uint32_t a = from->bridges[i / to->bridge_count];
        uint32_t b = to->bridges[i % to->bridge_count];
        world->cut_until[a][b] = world->cut_until[b][a] = world->now_ns + duration_ns;
    }
}
