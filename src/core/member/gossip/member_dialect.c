/* SPDX-License-Identifier: Apache-2.0 */
/* member_dialect.c - see member_dialect.h. */
#include "core/member/gossip/member_dialect.h"

#include "core/member/member_state.h"

static void
change_dialect(struct member *member, enum dialect dialect)
{
    if (dialect == member_dialect(member)) {
        return;
    }
    LOG_INFO(member->log, "cluster.dialect", LOG_TEXT("dialect", dialect_name(dialect)));
    member->cluster_dialect.dialect = dialect;
    catalog_set_namespace(member->catalog,
        dialect_habits(dialect)->qualifies_names ? member->config.namespace : SPAN_NONE);
    member_respell_offers(member);
    if (member->events.dialect_changed != NULL) {
        member->events.dialect_changed(member->events.owner);
    }
}

static void
note_new_server(struct member *member, struct span node_id)
{
    peer_text_set_cut(&member->cluster_dialect.last_server, node_id);
    member->cluster_dialect.last_seen_at = member->now->mono;
    change_dialect(member, DIALECT_0_3);
}

static struct span
sign_of_new_server(void)
{
    return dialect_command(DIALECT_0_3, BUILT_IN_ECHOS);
}

/* Our nodes advertise no command under its new name. A bridge of 0.8.0 can import one. */
static bool
is_of_server(const struct text_list *tags)
{
    return !text_list_has_prefix(tags, SPAN(FUNCTION_TAG_ORIGIN));
}

static bool
lists_new_server(const struct member *member)
{
    const struct catalog_entry *entry = NULL;
    do {
        entry = catalog_next_named(member->catalog, sign_of_new_server(), entry);
    } while (entry != NULL && !is_of_server(&entry->facts->tags));
    return entry != NULL;
}

/*
 * A node keeps its qualified names while the servers restart. A bridge must follow it, or a rule
 * that rejects `wipe` would miss the node's `app.wipe`. Nodes follow only servers, so that all
 * return to 0.1 with them.
 */
static bool
must_follow(const struct member *member, const struct text_list *tags)
{
    return text_list_has(tags, SPAN(FUNCTION_TAG_BARE)) && member_runs_bridge(member);
}

void
member_note_spelling(struct member *member, const struct function_endpoint *endpoint)
{
    if (span_equal(endpoint->key.identity.name, sign_of_new_server()) &&
        is_of_server(&endpoint->tags)) {
        note_new_server(member, endpoint->key.node_id);
    } else if (must_follow(member, &endpoint->tags)) {
        change_dialect(member, DIALECT_0_3);
    }
}

/* Whether the last server of 0.3 may only be restarting: it has not returned with 0.1, and a reboot may still last. */
static bool
awaits_new_server(const struct member *member)
{
    const struct cluster_dialect *state = &member->cluster_dialect;
    const struct peer *peer = member_peer_of(member, peer_text_span(&state->last_server));
    return state->last_server.size > 0 && peer == NULL &&
           instant_between(state->last_seen_at, member->now->mono) < MEMBER_SERVER_AWAITED_NS;
}

static bool
follows_node(const struct member *member)
{
    size_t cursor = 0;
    const struct catalog_entry *entry;
    while ((entry = catalog_next(member->catalog, &cursor)) != NULL) {
        if (must_follow(member, &entry->facts->tags)) {
            return true;
        }
    }
    return false;
}

bool
member_has_dialect(const struct member *member, enum dialect dialect)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        const struct peer *peer = member_peer(member, member_connection(member, node));
        if (peer != NULL && peer->serial && peer->dialect == dialect) {
            return true;
        }
    }
    return false;
}

void
member_review_dialect(struct member *member)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        const struct peer *peer = member_peer(member, member_connection(member, node));
        if (peer != NULL && peer->dialect == DIALECT_0_3) {
            note_new_server(member, peer_text_span(&node->url));
            return;
        }
    }
    if (member_dialect(member) != DIALECT_0_1 && member_has_dialect(member, DIALECT_0_1) &&
        !lists_new_server(member) && !awaits_new_server(member) && !follows_node(member)) {
        change_dialect(member, DIALECT_0_1);
    }
}

bool
member_is_misspelled(const struct member *member, const struct function_key *key)
{
    const struct peer *peer =
        spelling_is_bare(key->identity.name) ? member_peer_of(member, key->node_id) : NULL;
    return peer != NULL && peer->serial && dialect_habits(peer->dialect)->qualifies_names;
}

void
member_drop_misspelled(struct member *member, struct span node_id)
{
    const struct catalog_node *node = catalog_find_node(member->catalog, node_id);
    const struct catalog_entry *entry = node == NULL ? NULL : catalog_next_of_node(node, NULL);
    while (entry != NULL) {
        /* The node may go with its last entry. */
        const struct catalog_entry *next = catalog_next_of_node(node, entry);
        const struct function_key key = catalog_key(entry);
        if (member_is_misspelled(member, &key)) {
            (void)catalog_remove(member->catalog, &key, PRUNE_SUPERSEDED);
        }
        entry = next;
    }
}
