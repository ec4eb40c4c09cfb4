/* SPDX-License-Identifier: Apache-2.0 */
/* node_members.h - peers of each kind around the node of node_rig.h. */
#ifndef TESTS_SUPPORT_NODE_MEMBERS_H
#define TESTS_SUPPORT_NODE_MEMBERS_H

#include "tests/support/node_peers.h"

/* What tells them apart in a STATUS. */
#define KIND_SERVER   "'metrics':{'route_metrics':{}}"
#define KIND_RELEASED "'metrics':{}"
#define KIND_CURRENT  "'mpreg_bridge':{}"

static inline void
rig_status(struct rig *rig, uint32_t conn, uint32_t node, const char *instance, const char *kind)
{
    RIG_SEND(rig, conn,
        "{'role':'server','u':'s','server':{'what':'STATUS','server_url':'" PEER_URL "',"
        "'cluster_id':'c1','instance_id':'%s',%s}}",
        node, instance, kind);
}

/* Node number `conn` dials us, and offers `function`. */
static inline void
rig_member(struct rig *rig, uint32_t conn, const char *kind, const char *function)
{
    rig_event(rig, EVENT_ACCEPTED, conn);
    rig_status(rig, conn, conn, "i", kind);
    rig_tell_function(rig, conn, conn, RIG_CLUSTER, function);
}

/* The first dial of the last step. */
static inline uint64_t
rig_dial_ticket(const struct rig *rig)
{
    const struct rig_action *dial = rig_find(rig, ACTION_DIAL, 0);
    CHECK(dial != NULL);
    return dial->ticket;
}

/* `conn` 0: it is refused. */
static inline void
rig_dialed(struct rig *rig, uint64_t ticket, uint32_t conn, const char *address)
{
    const struct event event = {
        .kind = conn == 0 ? EVENT_REFUSED : EVENT_OPENED,
        .ticket = ticket,
        .conn = { conn },
        .address = span_from_text(address),
    };
    rig_step(rig, &event);
}

static inline void
rig_notice(struct rig *rig, uint32_t conn, const char *topic, const char *id, uint32_t ms)
{
    RIG_SEND(rig, conn,
        "{'role':'fabric-message','payload':{'message_id':'m','topic':'%s',"
        "'headers':{'correlation_id':'%s','metadata':{'timeout_ms':%u}}}}",
        topic, id, ms);
}

/* The message of the last step on `conn`, for later steps. */
static inline struct rig_json
rig_copy_sent(const struct rig *rig, uint32_t conn)
{
    CHECK(rig_sent(rig, conn)[0] != '\0');
    return rig_json("%s", rig_sent(rig, conn));
}

static inline void
rig_answer(struct rig *rig, uint32_t conn, const struct rig_json *call, const char *outcome)
{
    rig_respond(rig, conn, rig_json(PEER_URL, conn).text, call->text, rig_json("%s", outcome).text);
}

#endif
