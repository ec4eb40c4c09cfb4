/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_backlog.c - fills a backlog, or measures how fast it drains (script/bench keep).
 *
 *   bench_backlog fill  mpreg|jetstream|mqtt PORT COUNT RATE RECORDS_FILE
 *       Publishes COUNT records, at most RATE a second, and waits for their acknowledgements.
 *   bench_backlog drain mpreg|jetstream|mqtt PORT COUNT SECONDS PATTERN
 *       Prints "subscribed". Then it takes COUNT publications, or those that arrive within SECONDS of the first, and prints
 *       their rate and the number of repeated ones as one line of JSON.
 *
 * Exit 1 when a publication was refused, lost or out of order.
 */
#include "tests/bench/topic_clients.h"

#define UNACKNOWLEDGED_MAX 1024u

/* A broker may load its whole backlog before it sends. */
#define SILENCE_NS (120 * SEC_NS)

static struct {
    uint64_t count;
    uint64_t repeated;
    uint64_t first_ns;
    uint64_t last_ns;
} delivered;

static void
note_delivery(const struct end *end, uint64_t number)
{
    (void)end;
    if (number < delivered.count) {
        delivered.repeated++;
        return;
    }
    if (number != delivered.count) {
        fprintf(stderr, "bench_backlog: expected %lu, got %lu\n", (unsigned long)delivered.count,
            (unsigned long)number);
        exit(EXIT_FAILURE);
    }
    delivered.first_ns = delivered.count++ == 0 ? ends.now_ns : delivered.first_ns;
    delivered.last_ns = ends.now_ns;
}

static void
fill(struct end *end, uint64_t count, double rate)
{
    uint64_t began_ns = ends.now_ns;
    for (uint64_t sent = 0; acknowledged[PUBLISHER] < count && refused == 0; ends_turn(1)) {
        double due = (double)(ends.now_ns - began_ns) / 1e9 * rate;
        for (; sent < count && (double)sent < due &&
               sent - acknowledged[PUBLISHER] < UNACKNOWLEDGED_MAX;
             sent++) {
            (void)put_publication(end, sent, bodies[sent % body_count]);
        }
        end_flush(end);
    }
}

static void
drain(uint64_t count, double seconds)
{
    while (acknowledged[SUBSCRIBER] == 0 && refused == 0) {
        ends_turn(100);
    }
    printf("subscribed\n");
    (void)fflush(stdout);
    delivered.first_ns = delivered.last_ns = ends.now_ns;
    while (refused == 0 && delivered.count < count &&
           (double)(delivered.last_ns - delivered.first_ns) < seconds * 1e9) {
        if (ends.now_ns - delivered.last_ns > SILENCE_NS) {
            die("no publication arrives");
        }
        ends_turn(100);
    }
    seconds = (double)(delivered.last_ns - delivered.first_ns + 1) / 1e9;
    printf("{\"calls\":%lu,\"repeated\":%lu,\"rate\":%.0f}\n", (unsigned long)delivered.count,
        (unsigned long)delivered.repeated, (double)delivered.count / seconds);
}

int
main(int argc, char **argv)
{
    bool fills = argc == 7 && strcmp(argv[1], "fill") == 0;
    if (!fills && (argc != 7 || strcmp(argv[1], "drain") != 0)) {
        die("usage: fill PROTOCOL PORT COUNT RATE RECORDS | drain PROTOCOL PORT COUNT SECONDS "
            "PATTERN");
    }
    open_clients(argv[2], fills ? argv[6] : NULL);
    struct end *end = join(fills ? PUBLISHER : SUBSCRIBER, (int)number_of(argv[3]), NULL);
    if (fills) {
        fill(end, (uint64_t)number_of(argv[4]), number_of(argv[5]));
    } else {
        subscribe(end, argv[6]);
        drain((uint64_t)number_of(argv[4]), number_of(argv[5]));
    }
    return refused == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
