/* SPDX-License-Identifier: Apache-2.0 */
/* sim_group.c - see sim_group.h. */
#include "tests/sim/sim_group.h"

static bool
is_grouped(const struct sim_world *world, const struct sim_dial *dial)
{
    return dial->port == PORT_LINK &&
           world->hosts[dial->host].links[session_id_link(dial->member)].max_bridges > 1;
}

bool
sim_group_begin(const struct sim_host *host, struct sim_dial *dial, const struct action *action)
{
    for (uint32_t i = 0; action->port == PORT_LINK && i < host->bridge_config.link_count; i++) {
        const struct link_session_config *session = &host->links[i].session;
        if (span_equal(session->name, session_name_link(action->link))) {
            dial->member = session_id(i, session_name_number(action->link));
            while (dial->address_first < session->address_count &&
                   !span_equal(session->addresses[dial->address_first], action->address)) {
                dial->address_first++;
            }
            return host->links[i].max_bridges > 1;
        }
    }
    return false;
}

/* No other member is connected with the target, and this member with no other bridge. */
static bool
fits_streams(const struct sim_world *world, const struct sim_dial *dial)
{
    LIST_EACH (const struct sim_stream, stream, &world->streams, link) {
        uint32_t own = stream->ends[0].host == dial->host ? 0 : 1;
        bool same_member = own == 0 && stream->member == dial->member;
        if (stream->port == PORT_LINK && stream->ends[own].host == dial->host &&
            !stream->closing[own] &&
            ((int32_t)stream->ends[1 - own].host == dial->target) != same_member) {
            return false;
        }
    }
    return true;
}

static bool
fits_dials(const struct sim_world *world, const struct sim_dial *dial)
{
    LIST_EACH (const struct sim_dial, other, &world->dials, link) {
        if (other != dial && other->host == dial->host && other->life == dial->life &&
            other->target == dial->target) {
            return false;
        }
    }
    return true;
}

bool
sim_group_aim_next(const struct sim_world *world, struct sim_dial *dial)
{
    const struct link_session_config *session =
        &world->hosts[dial->host].links[session_id_link(dial->member)].session;
    while (is_grouped(world, dial) && dial->addresses_tried < session->address_count) {
        uint32_t index = (dial->address_first + dial->addresses_tried++) % session->address_count;
        dial->target = sim_world_find_listener(world, PORT_LINK, session->addresses[index]);
        if (fits_streams(world, dial) && fits_dials(world, dial)) {
            return true;
        }
    }
    return false;
}

bool
sim_group_admits(const struct sim_world *world, const struct sim_dial *dial)
{
    const struct sim_host *host = &world->hosts[dial->host];
    struct session_name name;
    return !is_grouped(world, dial) ||
           (fits_streams(world, dial) && bridge_may_keep_dial(host->bridge,
                                             bridge_session_name(host->bridge, dial->member, &name),
                                             span_from_text(world->hosts[dial->target].name)));
}
