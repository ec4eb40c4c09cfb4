/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topic_world.h - one bridge with rules for topics and services, between a node of its cluster and two far bridges made of
 * frames. Include it once, in the file with main().
 */
#ifndef TESTS_SUPPORT_TOPIC_WORLD_H
#define TESTS_SUPPORT_TOPIC_WORLD_H

#include <check.h>
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "config/policy/policy_yaml.h"
#include "tests/support/bridge_topics.h"
#include "tests/support/link_numbered.h"

static struct rig rig;
static struct rig_peer *node;
static struct link_frame frame __attribute__((unused));

#define WINDOW_NS (10 * SEC_NS)

enum { US };
enum { TO_EU, TO_AP, LINK_COUNT };

#define NO_TEXTS ((struct text_list){ .count = 0 })

static struct rig_peer server; /* not among rig.peers, to which pass() gives the STATUS of a node */
static uint32_t far[LINK_COUNT];       /* conns */
static uint32_t echoed[RIG_CONNS_MAX]; /* frames of each inbox that were looked at */

static inline void
set_up(void)
{
    rig_open(&rig);
    rig.links_wait = true;
    memset(echoed, 0, sizeof(echoed));
}

static inline void
tear_down(void)
{
    ck_assert(rig_close(&rig));
}

static inline struct bridge *
us(void)
{
    return rig.bridges[US].bridge;
}

static inline struct policy *
load_policy(const char *sections)
{
    static const struct yaml_environment no_variables = { .lookup = NULL };
    const struct span parts[] = { SPAN("policy: test\nlinks: far\n"), span_from_text(sections) };
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct policy_yaml *loaded = policy_yaml_load_text(
        "test", rig_join(&rig, parts, COUNT_OF(parts)), &no_variables, &rig.wire.mem, &errors);
    yaml_errors_print(&errors, stderr);
    ck_assert_ptr_nonnull(loaded);
    ck_assert_uint_lt(rig.policy_count, RIG_POLICIES_MAX);
    struct policy *policy = rig.policies[rig.policy_count++] = policy_ref(loaded->policy);
    policy_yaml_free(loaded);
    yaml_errors_destroy(&errors);
    return policy;
}

/* The far bridge acknowledges everything, and echoes the newest MARK. */
static inline void
echo(uint32_t conn)
{
    struct link_mark mark = { .features = (uint8_t)RIG_FEATURES };
    for (uint32_t i = 0; i < rig.conns[conn].inbox_count; i++) {
        struct link_frame heard;
        ck_assert_int_eq(link_decode(rig.conns[conn].inbox[i], &rig.wire.arena, &heard), LINK_OK);
        mark.received += link_frame_is_numbered(heard.type);
        mark.calls_done |= heard.type == LINK_FRAME_DRAIN;
        if (i >= echoed[conn] && heard.type == LINK_FRAME_MARK && !heard.mark.is_echo) {
            mark.is_echo = true;
            mark.clock_ns = mark.echoed_ns = heard.mark.clock_ns;
        }
    }
    echoed[conn] = rig.conns[conn].inbox_count;
    if (rig.conns[conn].tell_drained) {
        rig.conns[conn].tell_drained = false;
        rig_push_event(&rig, conn, 0, (struct event){ .kind = EVENT_DRAINED });
    }
    rig_far_send(&rig, conn,
        mark.is_echo || mark.calls_done
            ? &(struct link_frame){ .type = LINK_FRAME_MARK, .mark = mark }
            : &(struct link_frame){ .type = LINK_FRAME_PING });
}

/* Time passes, and the peers and far bridges stay alive. */
static inline void
pass(uint64_t duration_ns)
{
    const uint64_t turn_ns = duration_ns > 5 * SEC_NS ? SEC_NS : 100 * MS_NS;
    for (uint64_t passed_ns = 0; passed_ns < duration_ns; passed_ns += turn_ns) {
        rig_pass(&rig, turn_ns);
        echo(far[TO_EU]);
        echo(far[TO_AP]);
        for (uint32_t i = 0; i < rig.peer_count && passed_ns % (5 * SEC_NS) == 0; i++) {
            rig_peer_status(&rig, &rig.peers[i]);
        }
    }
}

/* Neither far bridge has sent INTEREST yet. */
static inline void
open_world(const char *sections)
{
    struct policy *policy = load_policy(sections);
    const struct rig_link links[] = { { "eu", NULL, policy }, { "ap", NULL, policy } };
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    far[TO_EU] = rig_far_join(&rig, US, "eu", "eu-1");
    far[TO_AP] = rig_far_join(&rig, US, "ap", "ap-1");
    pass(SEC_NS);
}

static inline void
reload(const char *sections)
{
    struct policy *policy = load_policy(sections);
    struct policy *policies[LINK_COUNT] = { policy, policy };
    const struct reload_request request = { .policies = policies, .apply = true, .force = true };
    ck_assert(bridge_reload_begin(us(), &request));
    rig_run(&rig);
}

/* A far bridge sends its INTEREST. As a carrier it first sends a checkpoint of that term, without positions. */
static inline void
carry(uint32_t conn, struct link_interest interest)
{
    const struct link_checkpoint checkpoint = { .epoch = ++rig.numbers, .term = interest.term };
    if (interest.term != 0) {
        rig_far_send(&rig, conn,
            &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = checkpoint });
    }
    interest.knows_subscribers = true;
    rig_far_interest(&rig, conn, interest);
}

/* The term of the bridge's last INTEREST, which is left in `frame`. */
static inline uint64_t
term_at(uint32_t link)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far[link], LINK_FRAME_INTEREST, &frame), 0);
    return frame.interest.term;
}

/* A reference server, which the bridge has dialed. Its further dials wait for the test. */
static inline void
add_server(const char *url)
{
    char text[512];
    rig.dials_wait = true;
    server = (struct rig_peer){ .url = span_from_text(url) };
    rig_peer_tell_of_node(&rig, node, server.url);
    rig_pass(&rig, SEC_NS);
    struct rig_dial dial = rig_peer_dialed(&rig, &server);
    server.conn = rig_connect(&rig, PORT_CLUSTER, US, RIG_SCRIPT);
    rig_push_event(
        &rig, server.conn, 0, (struct event){ .kind = EVENT_OPENED, .ticket = dial.ticket });
    snprintf(text, sizeof(text),
        "{\"role\":\"server\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"%s\",\"cluster_id\":"
        "\"us\",\"instance_id\":\"%s\",\"metrics\":{\"route_metrics\":{}}},\"u\":\"s\"}",
        url, url);
    rig_say(&rig, server.conn, span_from_text(text));
}

/* The conn of the dial to the server that waits. */
static inline uint32_t
accept_dial(void)
{
    struct rig_dial dial = rig_peer_dialed(&rig, &server);
    uint32_t conn = rig_connect(&rig, PORT_CLUSTER, US, RIG_SCRIPT);
    rig_push_event(&rig, conn, 0, (struct event){ .kind = EVENT_OPENED, .ticket = dial.ticket });
    rig_run(&rig);
    char text[512];
    snprintf(text, sizeof(text),
        "{\"r\":{\"cluster_map_v2\":{\"nodes\":[{\"node_id\":\"%.*s\",\"cluster_id\":\"us\"}]}}}",
        SPAN_ARGS(server.url));
    rig_say(&rig, conn, span_from_text(text));
    return conn;
}

/* A text of `size` bytes, with letters between `open` and `close`. It lives as long as the rig. */
static inline struct span
padded(const char *open, size_t size, const char *close)
{
    uint8_t *text = arena_take_raw(&rig.wire.arena, size);
    ck_assert_ptr_nonnull(text);
    memset(text, 'x', size);
    memcpy(text, open, strlen(open));
    memcpy(&text[size - strlen(close)], close, strlen(close));
    return span_from(text, size);
}

#endif
