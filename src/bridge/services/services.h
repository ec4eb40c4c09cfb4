/* SPDX-License-Identifier: Apache-2.0 */
/*
 * services.h - service records across links and through hubs (docs/internals/topic-delivery.md). Only the record crosses, not the traffic.
 *
 *   catalog --> local --------------------------------> route --export rule, for each link--> sender
 *   session --> copy --import rule--> name --choice--<
 *                                                       advertisement
 *
 * A change marks the name or the route that it concerns, and a *pass* works through the marks. The files call each other downwards:
 *
 *   services.c          when a pass runs, and its order     service_entries.c   what operators see
 *   service_locals.c    the catalog's records               service_table.c     the copies of one session
 *   service_import.c    the advertisements of one name      service_lists.c     asking MPREG servers for their records
 *   service_choice.c    the best path to each origin        service_siblings.c  claims
 *   service_export.c    routes, and the links that get each service_pace.c      rates, and the wait for first tables
 *   service_sender.c    the frames of one session           service_names.c     the index of names
 *   service_changes.c   the JSON of changes                 service_record.c    one record
 */
#ifndef BRIDGE_SERVICES_SERVICES_H
#define BRIDGE_SERVICES_SERVICES_H

#include "bridge/state/bridge_state.h"

void services_init_bridge(struct bridge *bridge);
/* After all links. */
void services_destroy_bridge(struct bridge *bridge);
void services_init_link(struct bridge *bridge, struct link *link);
void services_destroy_link(struct bridge *bridge, struct link *link);
void services_init_session(struct bridge *bridge, struct session *session);
void services_destroy_session(struct bridge *bridge, struct session *session);

/* The session has begun or ended. The records of a partner that has announced a restart stay for that time. */
void services_reset_session(struct bridge *bridge, struct session *session);

/* The session has begun or ceased to work, or has become unreachable. */
void services_note_reachability(struct bridge *bridge, struct session *session);

/* The `records` of a SERVICES. false: no memory. The partner sends them again only in another session. */
MUST_CHECK bool services_hear(struct bridge *bridge, struct session *session, struct span records);

/* Send the next frame, if one is due. false: no memory, and the session must end. */
MUST_CHECK bool services_flush_session(struct bridge *bridge, struct session *session);
struct instant services_session_deadline(
    const struct bridge *bridge, const struct session *session);

/* An item of the cluster's catalog has changed. */
void services_notice_item(struct bridge *bridge, enum item_change change, const struct item *item);

/* A sibling's CLAIM_SERVICES has changed, or whether it is in force. */
void services_note_claim(struct bridge *bridge);

/* A policy or a block has changed, or the bridge stops: the next step makes a pass, without a pause. */
static inline void
services_review(struct bridge *bridge)
{
    bridge->services.needs_review = true;
}

/* Once a step, after policies and links have changed. */
void services_step(struct bridge *bridge);
struct instant services_deadline(const struct bridge *bridge);

#endif
