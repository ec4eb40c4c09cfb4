/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_path.c - a wide-area path between two new network namespaces, for script/bench wan.
 *
 *   bench_path ROUND_TRIP_MS MBIT LOSS_PER_MILLE
 *
 * Each namespace has a TUN device wan0. In each direction a packet meets random loss, a drop-tail queue of one round trip, the
 * bottleneck (which counts IP bytes), and half the delay. The first line of output names the namespaces, as files for setns().
 * A line of input says which packets to drop silently: 0 none, -1 all, else those of that TCP port.
 */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/instant.h"
#include "base/minmax.h"
#include "base/prng.h"
#include "tests/support/check_failed.h"

#define PACKETS_MAX 8192u
#define PORTS_AT    20u /* after an IPv4 header without options */

/* Packets are moved in batches, which leaves the processors to the programs that are measured. */
#define TICK_NS (500 * US_NS)

struct packet {
    uint64_t due_ns;
    size_t size;
    uint8_t bytes[1500];
};

struct direction {
    int from;
    int to;
    uint64_t busy_until_ns; /* of the bottleneck */
    size_t head;
    size_t tail;
    struct packet packets[PACKETS_MAX];
};

static struct direction directions[2];
static struct prng prng = { .state = 1 };
static uint64_t round_trip_ns;
static uint64_t mbit;
static uint32_t loss;
static long dropped_port;

static int
open_side(void)
{
    struct ifreq request = { .ifr_name = "wan0", .ifr_flags = IFF_TUN | IFF_NO_PI };
    int device = unshare(CLONE_NEWNET) == 0 ? open("/dev/net/tun", O_RDWR | O_NONBLOCK) : -1;
    if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0) {
        perror("bench_path: cannot create a network namespace with a TUN device");
        exit(EXIT_FAILURE);
    }
    printf("/proc/%d/fd/%d ", getpid(), open("/proc/self/ns/net", O_RDONLY));
    return device;
}

static bool
is_dropped(const struct packet *packet)
{
    const uint8_t *ports = &packet->bytes[PORTS_AT];
    return dropped_port < 0 || ports[0] * 256 + ports[1] == dropped_port ||
           ports[2] * 256 + ports[3] == dropped_port || prng_chance(&prng, loss);
}

static void
receive(struct direction *direction, uint64_t now_ns)
{
    while (direction->tail - direction->head < PACKETS_MAX) {
        struct packet *packet = &direction->packets[direction->tail % PACKETS_MAX];
        ssize_t size = read(direction->from, packet->bytes, sizeof(packet->bytes));
        if (size <= 0) {
            return;
        }
        if (!is_dropped(packet) && direction->busy_until_ns <= now_ns + round_trip_ns) {
            packet->size = (size_t)size;
            direction->busy_until_ns =
                max_u64(direction->busy_until_ns, now_ns) + packet->size * 8 * US_NS / mbit;
            packet->due_ns = direction->busy_until_ns + round_trip_ns / 2;
            direction->tail++;
        }
    }
}

static void
deliver(struct direction *direction, uint64_t now_ns)
{
    for (; direction->head < direction->tail; direction->head++) {
        const struct packet *packet = &direction->packets[direction->head % PACKETS_MAX];
        if (packet->due_ns > now_ns || write(direction->to, packet->bytes, packet->size) < 0) {
            return;
        }
    }
}

int
main(int argc, char **argv)
{
    if (argc != 4) {
        fputs("usage: bench_path ROUND_TRIP_MS MBIT LOSS_PER_MILLE\n", stderr);
        return EXIT_FAILURE;
    }
    round_trip_ns = strtoul(argv[1], NULL, 10) * MS_NS;
    mbit = max_u64(strtoul(argv[2], NULL, 10), 1);
    loss = (uint32_t)strtoul(argv[3], NULL, 10);
    directions[0].from = directions[1].to = open_side();
    directions[1].from = directions[0].to = open_side();
    puts("");
    fflush(stdout);
    for (;;) {
        struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
        struct timespec time = { .tv_nsec = mbit > 10 ? TICK_NS : 4 * TICK_NS };
        char line[32];
        if (ppoll(&input, 1, &time, NULL) > 0) {
            if (fgets(line, sizeof(line), stdin) == NULL) {
                return EXIT_SUCCESS;
            }
            dropped_port = strtol(line, NULL, 10);
        }
        clock_gettime(CLOCK_MONOTONIC, &time);
        uint64_t now_ns = (uint64_t)time.tv_sec * SEC_NS + (uint64_t)time.tv_nsec;
        for (size_t i = 0; i < 2; i++) {
            deliver(&directions[i], now_ns);
            receive(&directions[i], now_ns);
        }
    }
}
