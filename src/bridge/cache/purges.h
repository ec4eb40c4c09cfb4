/* SPDX-License-Identifier: Apache-2.0 */
/*
 * purges.h - ending the answers that partners have stored.
 *
 * A session remembers the routes that it has announced with consent. A purge marks some of them, and the next flush names those in
 * PURGE frames. So any number of purges of one route wait as one, while the link is busy or down.
 *
 * Only a decision ends answers. Where a purge may merely have been missed, a soft one follows, which leaves them as stale ones.
 */
#ifndef BRIDGE_CACHE_PURGES_H
#define BRIDGE_CACHE_PURGES_H

#include "bridge/cache/cache_view.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/rib/rib.h"

struct bridge;
struct link;
struct session;

void purges_init(struct bridge *bridge);
void purges_destroy(struct bridge *bridge);
void purges_init_session(struct bridge *bridge, struct session *session);
void purges_destroy_session(struct bridge *bridge, struct session *session);

/* The session is about to announce this route. Its consent is removed if no purge could follow it. */
void purges_note_announcement(
    struct bridge *bridge, struct session *session, struct link_route *route);
void purges_note_withdrawal(struct bridge *bridge, struct session *session, uint64_t route_id);
/*
 * A new session has begun, so purges of the partner may have been lost. Its answers become stale,
 * here and behind a hub.
 */
void purges_note_greeting(struct bridge *bridge, struct session *session);
/* A new session begins to announce. Forget the routes that went without a WITHDRAW, and repeat the last purges of the old session. */
void purges_note_new_session(struct bridge *bridge, struct session *session);

/* Collect the topics that the export rules of all links name in `purge_on`. false: no memory. */
MUST_CHECK bool purges_follow_policies(struct bridge *bridge);
/* Iterate over them: *cursor starts as 0, NULL at the end. */
const struct span *purges_next_topic(const struct bridge *bridge, size_t *cursor);

/* Our cluster has published on this topic. false: no rule names it in `purge_on`. */
bool purges_note_publication(struct bridge *bridge, struct span topic);

/*
 * A member has connected or disconnected. Its publications were missed while it was not connected, so each rule with `purge_on` gets a soft purge.
 * An MPREG server may remember for 30 s more that a topic has no subscriber, so purges_step() repeats that purge.
 */
void purges_note_member(struct bridge *bridge, struct span node_id);
void purges_step(struct bridge *bridge);

/* The blocks may have changed. Only a purge ends the answers of a blocked federation that is behind a hub. */
void purges_note_blocks(struct bridge *bridge);

/* End the answers of the link's imports, here and at the partners that get them in transit. */
void purges_end_link(struct bridge *bridge, struct link *link);
/* The same for one import; for rib_config.cached_import_changed. */
void purges_note_import(
    void *owner, const struct rib_import *import, enum rib_import_change change);

/* A PURGE frame. A hub passes it on to the partners that it has announced these routes to. */
void purges_receive(struct bridge *bridge, struct session *session, const struct link_purge *purge);

/* A sibling has got a PURGE from this partner. `route_ids` has a u64 for each route. */
void purges_receive_shared(struct bridge *bridge, struct span federation, struct span route_ids);

void purges_flush(struct bridge *bridge, struct session *session);

/* Whether the partner may store answers of this export. */
bool purges_cover_export(const struct rib_export *exported);

#endif
