/* SPDX-License-Identifier: Apache-2.0 */
/* sim_topology.c - see sim_topology.h. Settings that are not drawn have the product's defaults. */
#include "tests/sim/sim_topology.h"

#include <string.h>

#include "base/minmax.h"
#include "host/link/link_zstd.h"

/* What the manual recommends beside reference servers. */
#define LEAVE_TIME_NS (35 * SEC_NS)

#define RULES_SIZE 2048u

uint32_t
sim_topology_draw(struct sim_topology *topology, uint64_t count)
{
    return (uint32_t)prng_below(&topology->prng, count);
}

static bool
one_in(struct sim_topology *topology, uint64_t count)
{
    return sim_topology_draw(topology, count) == 0;
}

static struct sim_host *
bridge_of(const struct sim_topology *topology, uint32_t federation, uint32_t number)
{
    return &topology->world->hosts[topology->world->federations[federation].bridges[number]];
}

/* Hosts. */

static void
name_federation(struct sim_topology *topology, uint32_t index)
{
    const char *name = sim_federation_names[index];
    snprintf(topology->names[index][SIM_SERVICE_WORK], SIM_TEXT_MAX, "%s.work", name);
    snprintf(topology->names[index][SIM_SERVICE_READ], SIM_TEXT_MAX, "%s.read", name);
    snprintf(topology->names[index][SIM_SERVICE_MODEL], SIM_TEXT_MAX, "model");
    snprintf(topology->names[index][SIM_SERVICE_SHARED], SIM_TEXT_MAX, "shared");
    snprintf(topology->link_names[index], SIM_TEXT_MAX, "%s", name);
}

static void
add_federation(struct sim_topology *topology, uint32_t index)
{
    static const uint32_t bridge_counts[] = { 1, 1, 2, 2, 2, 3 };
    struct sim_world *world = topology->world;
    bool has_servers = one_in(topology, 4);
    uint64_t leave_time_ns = has_servers ? LEAVE_TIME_NS : 0;
    name_federation(topology, index);
    sim_world_add_node(world, index)->is_server = has_servers && !one_in(topology, 3);
    for (uint32_t left = 1 + sim_topology_draw(topology, 2); left > 0; left--) {
        struct sim_host *node = sim_world_add_node(world, index);
        node->is_server = has_servers && one_in(topology, 2);
        node->node_config.live.leave_time_ns = leave_time_ns;
        for (uint32_t service = 0; service < SIM_SERVICE_COUNT; service++) {
            const char *tag = service == SIM_SERVICE_READ ? "idempotent" : NULL;
            sim_scenario_offer(node,
                &(struct sim_offer){ .name = topology->names[index][service], .tags = { tag } });
        }
    }
    uint32_t count = bridge_counts[sim_topology_draw(topology, COUNT_OF(bridge_counts))];
    for (uint32_t i = 0; i < count; i++) {
        struct bridge_config *config = &sim_world_add_bridge(world, index)->bridge_config;
        config->live.leave_time_ns = leave_time_ns;
        config->link_room = SIM_LINKS_MAX;
    }
}

/* Borders. */

static void
add_border(struct sim_topology *topology, uint32_t a, uint32_t b)
{
    enum sim_style style = (enum sim_style)(1 + sim_topology_draw(topology, SIM_STYLE_ADDRESSES));
    bool first_dials = one_in(topology, 2);
    bool both_dial = style != SIM_STYLE_ADDRESSES && one_in(topology, 5);
    for (uint32_t side = 0; side < 2; side++) {
        struct sim_border *border = side == 0 ? &topology->borders[a][b] : &topology->borders[b][a];
        *border = (struct sim_border){ .style = style, .preference = 100 };
        border->dials = both_dial || first_dials == (side == 0);
        border->transit = !one_in(topology, 10);
        border->cost = one_in(topology, 3) ? 1 + sim_topology_draw(topology, 500) : 0;
    }
}

/* The first `hubs` federations are linked with all others, which pass nothing on, and may prefer a hub. */
static void
add_hubs(struct sim_topology *topology, uint32_t hubs)
{
    for (uint32_t leaf = hubs; leaf < topology->world->federation_count; leaf++) {
        for (uint32_t hub = 0; hub < hubs; hub++) {
            add_border(topology, hub, leaf);
            topology->borders[leaf][hub].transit = false;
            topology->borders[leaf][hub].preference = one_in(topology, 3) ? 200 : 100;
        }
    }
}

static void
add_shape(struct sim_topology *topology, uint32_t count_max)
{
    static const uint32_t counts[] = { 2, 2, 2, 3, 3, 3, 4, 4, 4, 5, 6 };
    uint32_t count = counts[sim_topology_draw(topology, COUNT_OF(counts))];
    count = count < count_max ? count : count_max;
    uint32_t choice = count == 2 ? 0 : sim_topology_draw(topology, count == 3 ? 3 : 6);
    topology->world->federation_count = count;
    topology->shape = choice == 0   ? "line"
                      : choice == 1 ? "ring"
                      : choice == 2 ? "hub"
                                    : "two hubs";
    topology->is_ring = choice == 1;
    if (choice >= 2) {
        add_hubs(topology, choice == 2 ? 1 : 2);
    }
    for (uint32_t i = 0; choice < 2 && i + 1 < count + choice; i++) {
        add_border(topology, i, (i + 1) % count);
    }
}

/* A random tree keeps the federations connected. Each other pair has a border with a chance of one in three. */
static void
add_mesh(struct sim_topology *topology)
{
    topology->world->federation_count =
        4 + sim_topology_draw(topology, SIM_TOPOLOGY_FEDERATIONS - 3);
    topology->shape = "mesh";
    for (uint32_t b = 1; b < topology->world->federation_count; b++) {
        uint32_t parent = sim_topology_draw(topology, b);
        for (uint32_t a = 0; a < b; a++) {
            if (a == parent || one_in(topology, 3)) {
                add_border(topology, a, b);
            }
        }
    }
}

/* In half of the worlds, the spokes pass everything on too. */
static void
add_hub_shape(struct sim_topology *topology, bool is_tree)
{
    static const char *const shapes[] = { "chain", "hub", "ring", "hub and direct link", "diamond",
        "two hubs", "two linked hubs" };
    uint32_t choice = sim_topology_draw(topology, is_tree ? 2 : COUNT_OF(shapes));
    uint32_t count = choice == 4  ? 4
                     : choice > 4 ? 4 + sim_topology_draw(topology, 2)
                                  : 3 + sim_topology_draw(topology, 3);
    topology->world->federation_count = count;
    topology->shape = shapes[choice];
    topology->is_ring = choice == 2;
    if (choice == 0 || choice == 2) {
        for (uint32_t i = 0; i + 1 < count + topology->is_ring; i++) {
            add_border(topology, i, (i + 1) % count);
        }
        return;
    }
    add_hubs(topology, choice < 4 ? 1 : 2);
    if (choice == 3 || choice == 6) {
        add_border(topology, choice == 3, 1 + (choice == 3));
    }
    bool spokes_pass = one_in(topology, 2);
    for (uint32_t own = 0; own < count && spokes_pass; own++) {
        for (uint32_t far = 0; far < count; far++) {
            topology->borders[own][far].transit = true;
        }
    }
}

/* Give each bridge of the federation the links of other partners, if it has enough of them. */
static void
divide_links(struct sim_topology *topology, uint32_t own)
{
    uint32_t bridge_count = topology->world->federations[own].bridge_count;
    uint32_t partner_count = 0;
    for (uint32_t far = 0; far < topology->world->federation_count; far++) {
        partner_count += topology->borders[own][far].style != SIM_STYLE_NONE;
    }
    for (uint32_t far = 0, turn = 0;
         far < topology->world->federation_count && partner_count >= bridge_count; far++) {
        if (topology->borders[own][far].style != SIM_STYLE_NONE) {
            topology->borders[own][far].unlinked = ~SIM_BIT(turn++ % bridge_count);
        }
    }
}

/* Links. */

/* The bridges of one federation that have links to another. */
struct linked_bridges {
    struct sim_host *items[SIM_BRIDGES_MAX];
    uint32_t count;
};

static struct linked_bridges
bridges_at(const struct sim_topology *topology, uint32_t own, uint32_t far)
{
    struct linked_bridges bridges = { .count = 0 };
    for (uint32_t i = 0; i < topology->world->federations[own].bridge_count; i++) {
        if ((topology->borders[own][far].unlinked & SIM_BIT(i)) == 0) {
            bridges.items[bridges.count++] = bridge_of(topology, own, i);
        }
    }
    CHECK(bridges.count > 0);
    return bridges;
}

static void
write_rules(
    const struct sim_topology *topology, const struct sim_border *border, char *out, size_t size)
{
    FILE *file = fmemopen(out, size, "w");
    CHECK(file != NULL);
    fprintf(file,
        "export:\n  rules:\n"
        "    - {id: shared, match: {function: shared}, action: accept}\n"
        "    - {id: all, match: {function: ['*.work', '*.read', model]}, transit: %s, set: {cost: "
        "%u}, action: accept}\n"
        "import:\n  rules:\n",
        border->transit ? "true" : "false", border->cost);
    for (uint32_t i = 0; i < topology->world->federation_count; i++) {
        const char *name = sim_federation_names[i];
        fprintf(file,
            "    - {id: %s, match: {function: model, origin: %s}, set: {resources: {add: %s}, "
            "preference: %u}, action: accept}\n",
            name, name, name, border->preference);
    }
    fprintf(file, "    - {id: all, set: {preference: %u}, action: accept}\n", border->preference);
    CHECK(ftell(file) < (long)size - 1);
    fclose(file);
}

/* A running bridge still reads the former list, so each list gets a place of its own. */
static struct span *
new_addresses(struct sim_topology *topology, struct link_session_config *session, uint32_t count)
{
    struct span *addresses = &topology->addresses[topology->address_count];
    topology->address_count += count;
    CHECK(topology->address_count <= SIM_TOPOLOGY_ADDRESSES);
    session->addresses = addresses;
    session->address_count = count;
    return addresses;
}

static struct link_session_config *
add_link(struct sim_topology *topology, struct sim_host *bridge, const struct sim_host *far)
{
    const struct sim_border *border = &topology->borders[bridge->federation][far->federation];
    char rules[RULES_SIZE];
    write_rules(topology, border, rules, sizeof(rules));
    struct link_session_config *session = sim_scenario_link(topology->scenario, bridge, far, rules);
    session->address_count = border->dials ? 1 : 0;
    session->compressor = &link_zstd;
    topology->linked[bridge->index] |= SIM_BIT(far->index);
    return session;
}

/* A link to any bridge of `far`. */
static void
add_open_link(struct sim_topology *topology, struct sim_host *bridge, uint32_t far)
{
    const struct linked_bridges ends = bridges_at(topology, far, bridge->federation);
    uint32_t count = ends.count;
    struct link_session_config *session = add_link(topology, bridge, ends.items[0]);
    struct span *addresses = new_addresses(topology, session, session->address_count * count);
    session->name = span_from_text(topology->link_names[far]);
    session->bridge = SPAN_NONE;
    for (uint32_t i = 0; i < count; i++) {
        topology->linked[bridge->index] |= SIM_BIT(ends.items[i]->index);
    }
    for (uint32_t i = 0; i < session->address_count; i++) {
        addresses[i] = span_from_text(ends.items[i]->link_address);
    }
}

static void
add_links(struct sim_topology *topology, uint32_t own, uint32_t number, uint32_t far)
{
    const struct sim_border *border = &topology->borders[own][far];
    struct sim_host *bridge = bridge_of(topology, own, number);
    const struct linked_bridges ends = bridges_at(topology, far, own);
    uint32_t far_count = ends.count;
    uint32_t pairs = (uint32_t)min_u64(far_count, bridges_at(topology, own, far).count);
    uint32_t first = bridge->bridge_config.link_count;
    if ((border->unlinked & SIM_BIT(number)) != 0) {
        return;
    }
    if (border->style == SIM_STYLE_ADDRESSES && border->dials) {
        add_open_link(topology, bridge, far);
    } else if (border->style == SIM_STYLE_GROUP) {
        add_open_link(topology, bridge, far);
        bridge->links[first].max_bridges = (uint32_t)max_u64(2, far_count);
    } else if (border->style != SIM_STYLE_NONE) {
        for (uint32_t i = 0; i < far_count; i++) {
            if (border->style != SIM_STYLE_PAIRS || i % pairs == number % pairs) {
                add_link(topology, bridge, ends.items[i]);
            }
        }
    }
}

static void
begin_world(struct sim_topology *topology, struct sim_scenario *scenario)
{
    struct sim_world *world = &scenario->world;
    *topology = (struct sim_topology){ .scenario = scenario, .world = world };
    topology->prng.state = world->seed ^ UINT64_C(0x6c6976656e657373);
    topology->extra_prng.state = ~topology->prng.state;
    world->path.delay_ns = (UINT64_C(1) << sim_topology_draw(topology, 7)) * MS_NS;
    world->faults.delay_max_ns = (UINT64_C(1) << sim_topology_draw(topology, 3)) * MS_NS;
    world->link_damping = (struct damping_config){
        .half_life_ns = 60 * SEC_NS,
        .max_suppress_ns = 300 * SEC_NS,
        .suppress = 3000,
        .reuse = 1000,
    };
}

static void
add_all_links(struct sim_topology *topology)
{
    const struct sim_world *world = topology->world;
    for (uint32_t own = 0; own < world->federation_count; own++) {
        for (uint32_t number = 0; number < world->federations[own].bridge_count; number++) {
            for (uint32_t far = 0; far < world->federation_count; far++) {
                add_links(topology, own, number, far);
            }
        }
    }
}

static void
add_hosts_and_links(struct sim_topology *topology, bool may_divide)
{
    const struct sim_world *world = topology->world;
    for (uint32_t i = 0; i < world->federation_count; i++) {
        add_federation(topology, i);
        if (may_divide && one_in(topology, 3)) {
            divide_links(topology, i);
        }
    }
    add_all_links(topology);
}

void
sim_topology_build(
    struct sim_topology *topology, struct sim_scenario *scenario, const struct sim_layout *layout)
{
    struct sim_world *world = &scenario->world;
    begin_world(topology, scenario);
    topology->shape = "scripted";
    world->path.delay_ns = 8 * MS_NS;
    memcpy(topology->borders, layout->borders, sizeof(topology->borders));
    for (uint32_t i = 0; i < SIM_TOPOLOGY_FEDERATIONS && layout->bridge_counts[i] > 0; i++) {
        world->federation_count = i + 1;
        name_federation(topology, i);
        sim_world_add_node(world, i)->is_server = layout->has_servers;
        (void)sim_world_add_node(world, i);
        for (uint32_t number = 0; number < layout->bridge_counts[i]; number++) {
            sim_world_add_bridge(world, i)->bridge_config.link_room = SIM_LINKS_MAX;
        }
    }
    add_all_links(topology);
}

void
sim_topology_generate(
    struct sim_topology *topology, struct sim_scenario *scenario, uint32_t federations_max)
{
    begin_world(topology, scenario);
    add_shape(topology, federations_max);
    add_hosts_and_links(topology, false);
}

void
sim_topology_generate_mesh(struct sim_topology *topology, struct sim_scenario *scenario)
{
    begin_world(topology, scenario);
    add_mesh(topology);
    add_hosts_and_links(topology, false);
}

void
sim_topology_generate_hubs(
    struct sim_topology *topology, struct sim_scenario *scenario, bool is_tree)
{
    begin_world(topology, scenario);
    add_hub_shape(topology, is_tree);
    add_hosts_and_links(topology, true);
}

bool
sim_topology_leads_to(const struct sim_host *bridge, uint32_t link, const struct sim_host *far)
{
    struct span name = bridge->links[link].session.bridge;
    return bridge->link_far[link] == far->federation &&
           (name.size == 0 || span_is(name, far->name));
}

void
sim_topology_print(const struct sim_topology *topology, FILE *out)
{
    static const char *const styles[] = { "", "pairs", "mesh", "max_bridges", "addresses" };
    const struct sim_world *world = topology->world;
    fprintf(out, "  world: %s, %llu ms one way\n", topology->shape,
        (unsigned long long)(world->path.delay_ns / MS_NS));
    for (uint32_t own = 0; own < world->federation_count; own++) {
        fprintf(out, "   ");
        for (uint32_t i = 0; i < world->host_count; i++) {
            if (world->hosts[i].federation == own) {
                fprintf(out, " %s%s", world->hosts[i].name,
                    world->hosts[i].is_server ? "(server)" : "");
            }
        }
        fputc('\n', out);
        for (uint32_t far = 0; far < world->federation_count; far++) {
            const struct sim_border *border = &topology->borders[own][far];
            if (border->style != SIM_STYLE_NONE) {
                fprintf(out,
                    "      to %s: %s%s, %s, exports%s at cost %u, imports with preference %u\n",
                    sim_federation_names[far], styles[border->style],
                    border->unlinked != 0 ? " of one bridge" : "",
                    border->dials ? "dials" : "accepts", border->transit ? " with transit" : "",
                    border->cost, border->preference);
            }
        }
    }
}

/* Reloads. */

static void
apply(struct sim_topology *topology, struct sim_host *bridge)
{
    bool taken = bridge_reconfigure(bridge->bridge, &bridge->bridge_config);
    CHECK(taken);
    sim_world_wake(topology->world, bridge);
}

static uint32_t
first_link_to(const struct sim_host *bridge, const struct sim_host *far)
{
    uint32_t link = 0;
    while (!sim_topology_leads_to(bridge, link, far)) {
        link++;
    }
    return link;
}

/* The addresses in another order, or with one more at which nobody listens. */
static void
change_addresses(struct sim_topology *topology, struct link_session_config *session)
{
    const struct span *before = session->addresses;
    uint32_t count = session->address_count;
    bool adds = count < LINK_ADDRESSES_MAX / 2 && (count == 1 || one_in(topology, 2));
    struct span *after = new_addresses(topology, session, count + adds);
    after[0] = adds ? SPAN("nobody:9443") : before[count - 1];
    memcpy(&after[1], before, (session->address_count - 1) * sizeof(*after));
}

static const char *
change_key(struct sim_topology *topology, struct link_session_config *session)
{
    switch (sim_topology_draw(topology, session->address_count > 0 ? 8 : 6)) {
    case 0:
        session->keepalive_ns = (100 + sim_topology_draw(topology, 1900)) * MS_NS;
        return "keepalive";
    case 1:
        session->bandwidth = session->bandwidth == 0 ? 12500000 : 0;
        return "bandwidth";
    case 2:
        session->compressor = session->compressor == NULL ? &link_zstd : NULL;
        return "compression";
    case 3:
        session->frame_size_max = session->frame_size_max == 0 ? 2 * 1024 * 1024 : 0;
        return "frame_max";
    case 4:
        session->resume_buffer_size = session->resume_buffer_size == 0 ? 64 * 1024 * 1024 : 0;
        return "resume_buffer";
    case 5:
        session->retry.base_ns = (10 + sim_topology_draw(topology, 240)) * MS_NS;
        return "retry";
    default:
        change_addresses(topology, session);
        return "connect";
    }
}

/* The far bridge begins to dial, and this one stops. */
static void
reverse_link(struct sim_topology *topology, struct sim_host *bridge, struct sim_host *far)
{
    *new_addresses(topology, &far->links[first_link_to(far, bridge)].session, 1) =
        span_from_text(bridge->link_address);
    apply(topology, far);
    bridge->links[first_link_to(bridge, far)].session.address_count = 0;
}

/* A link with a probe loses it, and one without gets one. */
static void
change_probes(struct sim_topology *topology, struct bridge_link_config *link, uint32_t far)
{
    topology->probes[far] = (struct probe_config){
        .function = span_from_text(topology->names[far][SIM_SERVICE_READ]),
        .args = SPAN(SIM_PROBE_ARGS),
        .every_ns = SEC_NS,
        .timeout_ns = SEC_NS,
        .fail_after = 2,
        .ok_after = 2,
    };
    link->probes = &topology->probes[far];
    link->probe_count = link->probe_count == 0;
}

/* Another cost, so every export is announced again while the same ways stay allowed. */
static void
change_policy(struct sim_topology *topology, struct sim_host *bridge, uint32_t far)
{
    struct sim_border border = topology->borders[bridge->federation][far];
    char rules[RULES_SIZE];
    border.cost += 1 + (uint32_t)prng_below(&topology->extra_prng, 500);
    write_rules(topology, &border, rules, sizeof(rules));
    sim_scenario_reload_policy(topology->scenario, bridge, far, rules);
}

const char *
sim_topology_reload(struct sim_topology *topology, struct sim_host *bridge, struct sim_host *far)
{
    enum sim_style style = topology->borders[bridge->federation][far->federation].style;
    uint32_t first = first_link_to(bridge, far);
    uint32_t members = bridge->links[first].max_bridges;
    const char *key = "max_bridges";
    if ((style == SIM_STYLE_PAIRS || style == SIM_STYLE_MESH) && one_in(topology, 2)) {
        bool dials = bridge->links[first].session.address_count > 0;
        reverse_link(topology, dials ? bridge : far, dials ? far : bridge);
        apply(topology, far);
        key = "connect and accept";
    } else if (members > 0 && members <= SIM_BRIDGES_MAX && one_in(topology, 4)) {
        bridge->links[first].max_bridges++;
    } else {
        key = change_key(topology, &bridge->links[first].session);
    }
    if (prng_chance(&topology->extra_prng, 400)) {
        change_probes(topology, &bridge->links[first], far->federation);
    }
    apply(topology, bridge);
    if (prng_chance(&topology->extra_prng, 400) && bridge_reload_is_possible(bridge->bridge)) {
        change_policy(topology, bridge, far->federation);
    }
    return key;
}
