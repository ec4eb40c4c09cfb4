/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_members.c - the setting "members": the servers and nodes by which a start finds its cluster when no seed answers.
 *
 *     {"cluster_id": ID, "seeds": [URL, …], "members": {NODE_ID: ADDRESS, …}}
 */
#include "admin/store/admin_state_parts.h"

/* One member that runs is enough, and a start dials all of them several times a second. */
#define MEMBERS_MAX 32u

json_t *
stored_members_list(const struct admin_state *state)
{
    const struct member *member = bridge_member(state->admin->bridge);
    const struct member_config *config = member_config_of(member);
    json_t *seeds = json_array();
    json_t *members = json_object();
    struct member_known known;
    for (uint32_t i = 0; i < config->seeds.count; i++) {
        (void)json_array_append_new(seeds, admin_text(config->seeds.items[i]));
    }
    /* Connected members come first, since those that have gone can be many after a rollout. */
    for (int pass = 0; pass < 2; pass++) {
        for (size_t cursor = 0; json_object_size(members) < MEMBERS_MAX &&
                                member_next_known(member, &cursor, &known);) {
            if (member_connected(member, known.node_id) == (pass == 0)) {
                (void)json_object_setn_new(members, (const char *)known.node_id.data,
                    known.node_id.size, admin_text(known.address));
            }
        }
    }
    return json_pack("{s:o,s:o,s:o}", "cluster_id", admin_text(config->cluster_id), "seeds", seeds,
        "members", members);
}

static struct span
span_of(const json_t *text)
{
    return json_is_string(text) ? span_from(json_string_value(text), json_string_length(text))
                                : SPAN_NONE;
}

/*
 * With none of its former seeds, the bridge may have been moved to another cluster of the same id, as when a backup is restored
 * elsewhere. It must not join the two.
 */
static bool
is_same_cluster(const struct member_config *config, const json_t *stored)
{
    const json_t *seeds = json_object_get(stored, "seeds");
    bool shares_seed = json_array_size(seeds) == 0 && config->seeds.count == 0;
    for (size_t i = 0; i < json_array_size(seeds); i++) {
        shares_seed |= text_list_has(&config->seeds, span_of(json_array_get(seeds, i)));
    }
    return shares_seed && span_equal(admin_get_span(stored, "cluster_id"), config->cluster_id);
}

void
stored_members_restore(struct admin_state *state, const json_t *stored)
{
    struct member *member = bridge_member(state->admin->bridge);
    json_t *members = json_object_get(stored, "members");
    const char *node_id = NULL;
    const json_t *address = NULL;
    if (!is_same_cluster(member_config_of(member), stored)) {
        return;
    }
    json_object_foreach(members, node_id, address)
    {
        member_remember(
            member, &(struct member_known){ span_from_text(node_id), span_of(address) });
    }
}
