/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_topics.c - a publisher and a subscriber, as clients of MPREG nodes, NATS servers or MQTT brokers (script/bench topics).
 *
 *   bench_topics mpreg|nats|jetstream|mqtt PUBLISHER_PORT SUBSCRIBER_PORT PATTERN WINDOW WARM_SECONDS SECONDS
 *                [RECORDS_FILE [PUBLISHER_NAMESPACE SUBSCRIBER_NAMESPACE]]
 *   bench_topics nodes:OWN_PORT US_BRIDGE_PORT EU_BRIDGE_PORT PATTERN WINDOW WARM_SECONDS SECONDS
 *       Both ends are nodes, named by OWN_PORT and the next one, so that only the bridges are measured.
 *
 * SUBSCRIBER_PORT may be a list with commas: each port gets a subscriber, and the slowest one decides what counts as delivered.
 *
 * It publishes on bench.topic, and keeps WINDOW messages undelivered. So both ends are in one process. A publication has
 * 931 bytes, or carries one line of RECORDS_FILE. The namespaces are files for setns().
 *
 * It prints the delivered rate as one line of JSON. Exit 1 when a message was lost, repeated, out of order or refused.
 */
#include "tests/bench/topic_clients.h"

#define PROBE_NS (100 * MS_NS)

static struct {
    uint64_t window; /* 0: it publishes no more */
    uint64_t sent;
    uint64_t expected; /* the next number; 0: no probe has arrived */
    uint64_t first;    /* the first number that is no probe */
    uint64_t delivered;
    uint64_t bytes; /* of the delivered bodies */
    uint64_t lost;
    uint64_t failed;
} flow = { .first = UINT64_MAX };

static struct {
    uint32_t count;
    uint64_t expected[ENDS_MAX]; /* the next number, by the index of an end */
    uint32_t slowest_count;      /* of those that expect flow.expected */
} subscribers;

static void
publish(void)
{
    (void)put_publication(&ends.list[PUBLISHER], flow.sent, bodies[flow.sent % body_count]);
    flow.sent++;
}

static void
fill_window(void)
{
    while (flow.sent - flow.expected < flow.window) {
        publish();
    }
}

/* The slowest subscribers have gone on. */
static void
advance(void)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t i = SUBSCRIBER; i < SUBSCRIBER + subscribers.count; i++) {
        subscribers.slowest_count = subscribers.expected[i] < least ? 0 : subscribers.slowest_count;
        least = subscribers.expected[i] < least ? subscribers.expected[i] : least;
        subscribers.slowest_count += subscribers.expected[i] == least;
    }
    if (least > flow.first) {
        flow.delivered++;
        flow.bytes += bodies[(least - 1) % body_count].size;
    }
    flow.expected = least;
    fill_window();
}

static void
note_delivery(const struct end *end, uint64_t number)
{
    uint64_t *expected = &subscribers.expected[end->index];
    bool was_slowest = *expected == flow.expected;
    if (number < *expected || number >= flow.sent) {
        flow.failed++;
        return;
    }
    if (number >= flow.first) {
        flow.lost += number - (*expected > flow.first ? *expected : flow.first);
    }
    *expected = number + 1;
    if (was_slowest && --subscribers.slowest_count == 0) {
        advance();
    }
}

/* Publications are dropped until the subscription has reached the publisher's side, so it probes until one arrives. */
static void
probe(void)
{
    uint64_t end_ns = ends.now_ns + WAIT_NS;
    for (uint64_t next_ns = 0; flow.expected == 0; ends_turn(10)) {
        if (ends.now_ns > end_ns) {
            die("no publication arrives");
        }
        if (ends.now_ns >= next_ns) {
            next_ns = ends.now_ns + PROBE_NS;
            publish();
            end_flush(&ends.list[PUBLISHER]);
        }
    }
}

static void
run_for(double seconds)
{
    for (uint64_t end_ns = ends.now_ns + (uint64_t)(seconds * 1e9); ends.now_ns < end_ns;) {
        ends_turn(10);
    }
}

/* Returns the exit code. */
static int
measure(uint64_t window, double warm_seconds, double seconds)
{
    flow.window = window;
    flow.first = flow.sent;
    fill_window();
    end_flush(&ends.list[PUBLISHER]);
    run_for(warm_seconds);
    uint64_t began_ns = ends.now_ns;
    uint64_t delivered = flow.delivered;
    uint64_t bytes = flow.bytes;
    run_for(seconds);
    seconds = (double)(ends.now_ns - began_ns) / 1e9;
    delivered = flow.delivered - delivered;
    bytes = flow.bytes - bytes;
    flow.window = 0;
    flow.failed += refused;
    for (uint64_t end_ns = ends.now_ns + WAIT_NS;
         flow.expected < flow.sent && ends.now_ns < end_ns;) {
        ends_turn(100);
    }
    flow.lost += flow.sent - flow.expected;
    printf("{\"calls\":%lu,\"lost\":%lu,\"failed\":%lu,\"rate\":%.0f,\"mbit\":%.2f}\n",
        (unsigned long)flow.delivered, (unsigned long)flow.lost, (unsigned long)flow.failed,
        (double)delivered / seconds, (double)bytes * 8 / 1e6 / seconds);
    return flow.lost == 0 && flow.failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int
main(int argc, char **argv)
{
    bool is_wide = argc == 11;
    if ((argc != 8 && argc != 9 && !is_wide) || number_of(argv[5]) < 1) {
        die("usage: PROTOCOL PORT PORT PATTERN WINDOW WARM_SECONDS SECONDS [RECORDS [NAMESPACE "
            "NAMESPACE]]");
    }
    open_clients(argv[1], argc > 8 ? argv[8] : NULL);
    (void)join(PUBLISHER, (int)number_of(argv[2]), is_wide ? argv[9] : NULL);
    for (const char *port; (port = strsep(&argv[3], ",")) != NULL; subscribers.count++) {
        subscribe(join(SUBSCRIBER, (int)number_of(port), is_wide ? argv[10] : NULL), argv[4]);
    }
    subscribers.slowest_count = subscribers.count;
    probe();
    return measure((uint64_t)number_of(argv[5]), number_of(argv[6]), number_of(argv[7]));
}
