/* SPDX-License-Identifier: Apache-2.0 */
/*
 * provenance.h - a publication's way: where it may come from, and where it may go.
 *
 * Inside the bridge a way is stored in the encoding of link_way.h, and its path ends with the partner that has sent it. An empty way
 * is that of a local publication on export, and of the partner's own on import.
 */
#ifndef BRIDGE_TOPICS_RULES_PROVENANCE_H
#define BRIDGE_TOPICS_RULES_PROVENANCE_H

#include "bridge/state/bridge_state.h"

/* The way with the link's partner at the end of its path. `heard` is as on the wire; its lists may be those of `names`. */
struct link_way provenance_extend(
    const struct link *link, const struct link_way *heard, struct link_way_names *names);

/* The stored form, which lives for the step. Empty: no memory, or the path is too long. */
struct span provenance_store(struct bridge *bridge, const struct link_way *way);

/* The first name of a stored way; empty if it has none. */
struct span provenance_origin(struct span way);

/* A stored way, with the path that the link's policy judges in this direction. */
struct link_way provenance_read(const struct bridge *bridge, const struct link *link,
    enum policy_direction direction, struct span stored, struct link_way_names *names);

/* Whether a way from provenance_read() or provenance_extend() has no loop, has hops left, and passes no block. */
bool provenance_allows(const struct bridge *bridge, const struct link *link,
    enum policy_direction direction, const struct link_way *way);

/* The same for a stored way. */
bool provenance_allows_stored(const struct bridge *bridge, const struct link *link,
    enum policy_direction direction, struct span stored);

/* A stored way as the session sends it, with our blocks. hops_left 0: there is nothing to say. */
struct link_way provenance_for_session(const struct bridge *bridge, const struct session *session,
    struct span stored, struct link_way_names *names);

/* The birth that a frame has for the publication. */
struct link_birth provenance_birth(const struct publication *publication);

/* Give an outgoing frame the way, birth and age of its publication, which has waited here for `waited_ns`. */
void provenance_write(const struct bridge *bridge, const struct session *session,
    const struct publication *publication, uint64_t waited_ns, struct link_way_names *names,
    struct link_publish *frame);

/* Whether a transit rule of the link may pass publications with this stored way. */
bool provenance_may_export(
    const struct bridge *bridge, const struct link *link, struct span stored);

#endif
