/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_path.c - a wide-area path between two new network namespaces, for script/bench wan.
 *
 *   bench_path ROUND_TRIP_MS MBIT LOSS_PER_MILLE UPLINK_KBIT
 *
 * Each namespace has a TUN device wan0. In each direction a packet meets random loss, a drop-tail queue of one round trip, the
 * bottleneck (which counts IP bytes), and half the delay. The first line of output names the namespaces, as files for setns().
 * UPLINK_KBIT, unless 0, is the rate from the first namespace to the second, with a queue of one second.
 * A line of input says which packets to drop silently: 0 none, -1 all, -2 those above 1,400 bytes, else those of that TCP port.
 */
#include <fcntl.h>
#include <linux/if_tun.h>
#include <linux/virtio_net.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/instant.h"
#include "base/minmax.h"
#include "base/prng.h"
#include "tests/support/check_failed.h"

#define PORTS_AT     20u /* after an IPv4 header without options */
#define HEADERS_SIZE 52u /* IPv4, and TCP with timestamps */
#define HOLE_SIZE    1400u

/* From this rate on, the kernel hands over up to 64 kB at once. Single packets would take a whole processor. */
#define OFFLOAD_MBIT 500u

/* Packets are moved in batches, which leaves the processors to the programs that are measured. */
#define TICK_NS (500 * US_NS)

struct packet {
    struct packet *next;
    uint64_t due_ns;
    size_t size; /* of the rest */
    struct virtio_net_hdr offload;
    uint8_t bytes[];
};

struct direction {
    int from;
    int to;
    uint64_t kbit;
    uint64_t queue_ns;
    uint64_t busy_until_ns; /* of the bottleneck */
    struct packet *first;
    struct packet *last;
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
    struct ifreq request = { .ifr_name = "wan0", .ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR };
    int device = unshare(CLONE_NEWNET) == 0 ? open("/dev/net/tun", O_RDWR | O_NONBLOCK) : -1;
    if (device < 0 || ioctl(device, TUNSETIFF, &request) != 0 ||
        ioctl(device, TUNSETOFFLOAD, mbit >= OFFLOAD_MBIT ? TUN_F_CSUM | TUN_F_TSO4 : 0) != 0) {
        perror("bench_path: cannot create a network namespace with a TUN device");
        exit(EXIT_FAILURE);
    }
    printf("/proc/%d/fd/%d ", getpid(), open("/proc/self/ns/net", O_RDONLY));
    return device;
}

static bool
is_dropped(const uint8_t *bytes, size_t size)
{
    const uint8_t *ports = &bytes[PORTS_AT];
    return dropped_port == -1 || (dropped_port == -2 && size > HOLE_SIZE) ||
           ports[0] * 256 + ports[1] == dropped_port || ports[2] * 256 + ports[3] == dropped_port ||
           prng_chance(&prng, loss);
}

static void
receive(struct direction *direction, uint64_t now_ns)
{
    static struct {
        struct virtio_net_hdr offload;
        uint8_t bytes[UINT16_MAX + 1];
    } in;
    for (ssize_t got;
         (got = read(direction->from, &in, sizeof(in))) > (ssize_t)sizeof(in.offload);) {
        size_t size = (size_t)got - sizeof(in.offload);
        if (is_dropped(in.bytes, size) || direction->busy_until_ns > now_ns + direction->queue_ns) {
            continue;
        }
        size_t more_segments =
            in.offload.gso_size == 0 ? 0 : (size - HEADERS_SIZE - 1) / in.offload.gso_size;
        direction->busy_until_ns =
            max_u64(direction->busy_until_ns, now_ns) +
            (size + more_segments * HEADERS_SIZE) * 8 * MS_NS / direction->kbit;
        struct packet *packet = malloc(sizeof(*packet) + size);
        CHECK(packet != NULL);
        *packet = (struct packet){ NULL, direction->busy_until_ns + round_trip_ns / 2, (size_t)got,
            in.offload };
        memcpy(packet->bytes, in.bytes, size);
        *(direction->first == NULL ? &direction->first : &direction->last->next) = packet;
        direction->last = packet;
    }
}

static void
deliver(struct direction *direction, uint64_t now_ns)
{
    struct packet *packet;
    while ((packet = direction->first) != NULL && packet->due_ns <= now_ns &&
           write(direction->to, &packet->offload, packet->size) >= 0) {
        direction->first = packet->next;
        free(packet);
    }
}

int
main(int argc, char **argv)
{
    if (argc != 5) {
        fputs("usage: bench_path ROUND_TRIP_MS MBIT LOSS_PER_MILLE UPLINK_KBIT\n", stderr);
        return EXIT_FAILURE;
    }
    round_trip_ns = strtoul(argv[1], NULL, 10) * MS_NS;
    mbit = max_u64(strtoul(argv[2], NULL, 10), 1);
    loss = (uint32_t)strtoul(argv[3], NULL, 10);
    uint64_t uplink_kbit = strtoul(argv[4], NULL, 10);
    directions[0] = directions[1] =
        (struct direction){ .kbit = mbit * 1000, .queue_ns = round_trip_ns };
    if (uplink_kbit > 0) {
        directions[0] = (struct direction){ .kbit = uplink_kbit, .queue_ns = SEC_NS };
    }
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
