/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_node_fabric.c - a node between peers of two clusters: topics, forwarded calls, watches, summaries, specs, policies.
 *
 * The first byte chooses the memory. Each line is then an operation, a connection and a text that goes into a message, with '
 * for ". Held: every message that is sent is JSON; a call of the foreign peer is never forwarded as one of our cluster; a
 * publication is sent to a peer at most once; all memory comes back.
 */
#include "tests/support/check_failed.h"
#include "tests/support/node_peers.h"

#define STEPS_MAX 100u
#define TEXT_MAX  1000u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { CLIENT = 1, WATCHER, NEAR, FOREIGN, DISTANT };

static struct rig rig;
static struct rig_json last_call; /* its request id, as rig_respond() finds it */

static const char *
cluster_of(uint32_t conn)
{
    return conn == FOREIGN ? "c2" : RIG_CLUSTER;
}

static void
come(uint32_t conn)
{
    if (conn < NEAR) {
        rig_event(&rig, EVENT_ACCEPTED, conn);
    } else {
        rig_join(&rig, conn, cluster_of(conn));
    }
}

static void
operate(uint8_t operation, uint32_t conn, const char *text)
{
    switch (operation) {
    case 's':
        rig_subscribe(&rig, conn, strlen(text) % 2 == 0 ? "even" : "odd", text, "");
        break;
    case 'p':
        RIG_SEND(&rig, conn,
            "{'role':'pubsub-publish','u':'u','message':{'timestamp':1,'message_id':'m','publisher'"
            ":'p',%s}}",
            text);
        CHECK(conn == NEAR || rig_count(&rig, ACTION_SEND, NEAR) <=
                                  1 + rig_count_with(&rig, NEAR, "pubsub-notification") +
                                      rig_count_with(&rig, NEAR, "fabric-gossip"));
        break;
    case 'r':
        rig_relay(&rig, conn, "a.b", "1", text);
        break;
    case 'u':
        rig_relay(&rig, conn, SUMMARY_TOPIC ".global", text,
            rig_json("'correlation_id':'%zu'", strlen(text)).text);
        break;
    case 'g':
        rig_gossip(&rig, conn, text);
        break;
    case 't':
        rig_tell(&rig, conn, conn, cluster_of(conn), "topics", text);
        break;
    case 'f':
        rig_tell_function(
            &rig, conn, strlen(text) % 2 == 0 ? DISTANT : conn, cluster_of(conn), text);
        break;
    case 'c':
        RIG_SEND(&rig, conn,
            "{'role':'fabric-message','payload':{'message_id':'q','topic':'t','message_type':'rpc',"
            "'payload':{'kind':'rpc-request','request_id':'q','command':'a.f','reply_to':'x'},'"
            "headers':{'correlation_id':'q',%s}}}",
            text);
        CHECK(conn != FOREIGN || rig_count_with(&rig, NEAR, "'source_cluster':'c1'") == 0);
        break;
    case 'a':
        rig_respond(&rig, conn, "ws://n3:1", last_call.text,
            rig_json("'success':true,'result':%s", text).text);
        break;
    case 'd':
        RIG_SEND(&rig, conn,
            "{'role':'fabric-message','payload':{'message_id':'q','topic':'t','message_type':'rpc',"
            "'payload':{'kind':'rpc-response',%s}}}",
            text);
        break;
    case 'q':
        rig_ask(&rig, conn, rig_json("[{'name':'r',%s}]", text).text, "u");
        break;
    case 'x':
        rig_event(&rig, EVENT_CLOSED, conn);
        come(conn);
        break;
    case 'z':
        rig_event(&rig, text[0] == '\0' ? EVENT_CONGESTED : EVENT_STOP, conn);
        break;
    default:
        rig_wait(&rig, strlen(text) * SEC_NS);
        break;
    }
}

static void
check_actions(struct json_tape *tape)
{
    enum json_kind kind;
    char id[64];
    for (uint32_t i = 0; i < rig.count; i++) {
        const char *text = rig.actions[i].text;
        if (rig.actions[i].kind == ACTION_SEND) {
            enum json_result result = json_check(span_from_text(text), tape, &kind);
            CHECK(result == JSON_OK);
            if (strstr(text, "\"rpc-request\"") != NULL) {
                last_call =
                    rig_json("'request_id':'%s'", rig_read(text, "request_id", id, sizeof(id)));
            }
        }
    }
}

static void
start(uint8_t memory)
{
    static const struct span exported = { (const uint8_t *)"a", 1 };
    struct node_config config = rig_config(NULL, 0);
    config.live.memory_max = memory < 128 ? RIG_MEMORY_MAX : 225000 + (size_t)2000 * memory;
    config.member.isolation.mode = ISOLATION_OPEN;
    config.discovery = (struct discovery_config){
        .tenants = { .enabled = true, .by_request = true },
        .rate_limit = { 3, SEC_NS },
        .summary_cache.enabled = true,
        .summary_export = { .enabled = true,
            .interval_ns = SEC_NS,
            .ttl_ns = 3 * SEC_NS,
            .hold_down_ns = 2 * SEC_NS,
            .backlog_ns = 9 * SEC_NS,
            .backlog_count = 3,
            .scope = SPAN("global"),
            .namespaces = { &exported, 1 } },
    };
    last_call.text[0] = '\0';
    rig_start(&rig, &config);
    for (uint32_t conn = CLIENT; conn <= FOREIGN; conn++) {
        come(conn);
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem mem;
    struct json_tape tape;
    struct span rest = span_from(data, size);
    mem_init(&mem, SIZE_MAX);
    json_tape_init(&tape, &mem);
    start(size == 0 ? 0 : data[0]);
    for (uint32_t step = 0; step < STEPS_MAX && rest.size > 1; step++) {
        rest = span_after(rest, 1);
        struct span line = span_part(rest, 0, span_find(rest, '\n'));
        rest = span_after(rest, line.size);
        if (line.size >= 2 && line.size < TEXT_MAX) {
            char *text = rig_text(span_after(line, 2));
            /* The digits 1 to 4 mean themselves. */
            operate(line.data[0], CLIENT + (line.data[1] + 3u) % FOREIGN, text);
            free(text);
            check_actions(&tape);
        }
    }
    rig_stop(&rig);
    json_tape_destroy(&tape);
    return 0;
}
