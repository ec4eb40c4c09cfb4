/* SPDX-License-Identifier: Apache-2.0 */
/* node_peers.h - peers and clients around the node of node_rig.h. JSON is written with ' for ". */
#ifndef TESTS_SUPPORT_NODE_PEERS_H
#define TESTS_SUPPORT_NODE_PEERS_H

#include <check.h>
#include <stdarg.h>

#include "tests/support/node_rig.h"

/* The peer on connection N is the node ws://nN:1. */
#define PEER_URL "ws://n%u:1"

struct rig_json {
    char text[4096];
};

static inline struct rig_json PRINTF(1) rig_json(const char *format, ...)
{
    struct rig_json json;
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(json.text, sizeof(json.text), format, arguments);
    va_end(arguments);
    CHECK(size >= 0 && (size_t)size < sizeof(json.text));
    for (char *at = json.text; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    return json;
}

#define RIG_SEND(rig_, conn_, ...) rig_message((rig_), (conn_), rig_json(__VA_ARGS__).text)

/* How many messages of the last step on this connection contain `part`. */
static inline uint32_t
rig_count_with(const struct rig *rig, uint32_t conn, const char *part)
{
    const struct rig_json wanted = rig_json("%s", part);
    uint32_t count = 0;
    for (uint32_t i = 0; i < rig->count; i++) {
        const struct rig_action *action = &rig->actions[i];
        count += action->kind == ACTION_SEND && action->conn == conn &&
                 strstr(action->text, wanted.text) != NULL;
    }
    return count;
}

/* These two look at the test's own `rig`. */
#define ASSERT_SENT(conn_, part_)                                                                  \
    ck_assert_msg(rig_count_with(&rig, (conn_), (part_)) == 1, "%s: %.1500s", (part_),             \
        rig_sent(&rig, (conn_)))
#define ASSERT_NOT_SENT(conn_, part_) ck_assert_uint_eq(rig_count_with(&rig, (conn_), (part_)), 0)

/* `lists` are the members of a delta. */
static inline void
rig_gossip(struct rig *rig, uint32_t conn, const char *lists)
{
    rig->now.mono.ns += MS_NS;
    rig->now.wall.ns += (int64_t)MS_NS;
    RIG_SEND(rig, conn,
        "{'role':'fabric-gossip','payload':{'message_id':'g','ttl':0,"
        "'message_type':'catalog_update','sender_id':'" PEER_URL "','payload':{%s}}}",
        conn, lists);
}

/* The peer on `conn` tells one entry of node number `node`; `members` end with a comma. */
static inline void
rig_tell(struct rig *rig, uint32_t conn, uint32_t node, const char *cluster, const char *list,
    const char *members)
{
    rig_gossip(rig, conn,
        rig_json("'%s':[{%s'node_id':'" PEER_URL "','cluster_id':'%s','ttl_seconds':120}]", list,
            members, node, cluster)
            .text);
}

static inline void
rig_tell_function(
    struct rig *rig, uint32_t conn, uint32_t node, const char *cluster, const char *name)
{
    rig_tell(rig, conn, node, cluster, "nodes", "");
    rig_tell(rig, conn, node, cluster, "functions",
        rig_json("'identity':{'name':'%s','function_id':'%s','version':'1.0.0'},", name, name)
            .text);
}

static inline void
rig_join(struct rig *rig, uint32_t conn, const char *cluster)
{
    rig_event(rig, EVENT_ACCEPTED, conn);
    RIG_SEND(rig, conn,
        "{'role':'server','u':'s','server':{'what':'STATUS','server_url':'" PEER_URL "',"
        "'cluster_id':'%s','instance_id':'i'}}",
        conn, cluster);
}

/* A client calls a function with one argument. */
static inline void
rig_command(struct rig *rig, uint32_t conn, const char *function, const char *argument)
{
    rig_ask(
        rig, conn, rig_json("[{'name':'r','fun':'%s','args':[%s]}]", function, argument).text, "u");
}

/* `more` are further members of the subscription, each with a comma behind it. */
static inline void
rig_subscribe(struct rig *rig, uint32_t conn, const char *id, const char *pattern, const char *more)
{
    RIG_SEND(rig, conn,
        "{'role':'pubsub-subscribe','u':'u','subscription':{%s'subscription_id':'%s',"
        "'patterns':[{'pattern':'%s'}],'subscriber':'me','created_at':1}}",
        more, id, pattern);
}

/* A peer forwards a publication; `headers` are the members of its fabric headers. */
static inline void
rig_relay(
    struct rig *rig, uint32_t conn, const char *topic, const char *payload, const char *headers)
{
    RIG_SEND(rig, conn,
        "{'role':'fabric-message','payload':{'message_id':'m','topic':'%s',"
        "'message_type':'pubsub','payload':{'topic':'%s','payload':%s,'timestamp':1,"
        "'message_id':'m','publisher':'p'},'headers':{%s}}}",
        topic, topic, payload, headers);
}

#endif
