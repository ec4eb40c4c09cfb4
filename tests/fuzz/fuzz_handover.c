/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_handover.c - any bytes from the previous process, over a real handover socket. The input is a series of pieces: a byte
 * with the piece's size, then its bytes. If that byte's highest bit is set, a descriptor travels with the piece.
 *
 * Oracles: no more arrives than was sent; a note that decodes encodes to the same; no descriptor or memory is left.
 */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include "base/minmax.h"
#include "core/member/server/handover_note.h"
#include "host/system/handover.h"
#include "tests/support/check_failed.h"

/* More could fill the socket, or the table of descriptors. */
#define PIECES_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct sender {
    struct handover handover;
    struct span input;
    int descriptor;
    size_t descriptors_sent;
};

static void
send_piece(int channel, struct span piece, int descriptor)
{
    uint8_t bytes[128];
    union {
        struct cmsghdr header;
        uint8_t room[CMSG_SPACE(sizeof(int))];
    } control = { .header = { .cmsg_len = CMSG_LEN(sizeof(int)),
                      .cmsg_level = SOL_SOCKET,
                      .cmsg_type = SCM_RIGHTS } };
    const struct msghdr message = { .msg_iov = &(struct iovec){ bytes, piece.size },
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = descriptor < 0 ? 0 : sizeof(control) };
    memcpy(bytes, piece.data, piece.size);
    memcpy(CMSG_DATA(&control.header), &descriptor, sizeof(int));
    (void)sendmsg(channel, &message, MSG_NOSIGNAL);
}

static void *
send_input(void *self)
{
    struct sender *sender = self;
    struct span rest = sender->input;
    int channel;
    while ((channel = accept(sender->handover.listener, NULL, NULL)) < 0) {
        (void)poll(&(struct pollfd){ .fd = sender->handover.listener, .events = POLLIN }, 1, -1);
    }
    for (int i = 0; i < PIECES_MAX && rest.size > 1; i++) {
        bool has_descriptor = rest.data[0] >= 128;
        size_t size = min_u64(max_u64(rest.data[0] % 128, 1), rest.size - 1);
        send_piece(channel, span_part(rest, 1, size), has_descriptor ? sender->descriptor : -1);
        sender->descriptors_sent += has_descriptor;
        rest = span_after(rest, 1 + size);
    }
    (void)close(channel);
    return NULL;
}

static void
check_note(struct span bytes, struct mem *mem)
{
    struct handover_note note;
    struct buf again;
    buf_init(&again, mem, SIZE_MAX);
    if (handover_note_decode(bytes, &note)) {
        handover_note_encode(&again, &note);
        CHECK(span_equal(span_after(buf_span(&again), 1), span_after(bytes, 1)));
    }
    buf_destroy(&again);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const pid_t name = getpid();
    struct mem mem;
    struct handover receiver;
    pthread_t thread;
    int ends[2];
    CHECK(pipe2(ends, O_NONBLOCK) == 0);
    struct sender sender = { .input = span_from(data, size), .descriptor = ends[1] };
    mem_init(&mem, (size_t)1024 * 1024);
    handover_init(&sender.handover, &mem, span_from(&name, sizeof(name)));
    handover_init(&receiver, &mem, span_from(&name, sizeof(name)));
    CHECK(handover_listen(&sender.handover));
    CHECK(pthread_create(&thread, NULL, send_input, &sender) == 0);
    handover_fetch(&receiver);
    CHECK(pthread_join(thread, NULL) == 0);
    size_t count = 0;
    size_t received_size = 0;
    LIST_EACH (struct handover_connection, connection, &receiver.connections, link) {
        count++;
        received_size += connection->note.size + connection->unread.size;
        check_note(buf_span(&connection->note), &mem);
    }
    CHECK(count <= sender.descriptors_sent && received_size <= size);
    handover_destroy(&receiver);
    handover_destroy(&sender.handover);
    /* The pipe ends only if each copy of its writing end is closed. */
    uint8_t byte;
    CHECK(close(ends[1]) == 0 && read(ends[0], &byte, 1) == 0 && close(ends[0]) == 0);
    CHECK(mem.used == 0);
    return 0;
}
