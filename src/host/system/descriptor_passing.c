/* SPDX-License-Identifier: Apache-2.0 */
/* descriptor_passing.c - see descriptor_passing.h. */
#include "host/system/descriptor_passing.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include <sys/socket.h>
#include <unistd.h>

union control {
    struct cmsghdr header;
    uint8_t room[CMSG_SPACE(sizeof(int))];
};

bool
descriptor_passing_send(int channel, int descriptor, void *record, size_t size)
{
    struct iovec part = { .iov_base = record, .iov_len = size };
    union control control;
    memset(&control, 0, sizeof(control));
    const struct msghdr message = { .msg_iov = &part,
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = descriptor < 0 ? 0 : sizeof(control) };
    control.header.cmsg_level = SOL_SOCKET;
    control.header.cmsg_type = SCM_RIGHTS;
    control.header.cmsg_len = CMSG_LEN(sizeof(int));
    memcpy(CMSG_DATA(&control.header), &descriptor, sizeof(int));
    return sendmsg(channel, &message, MSG_NOSIGNAL) == (ssize_t)size;
}

int
descriptor_passing_receive(int channel, void *record, size_t size)
{
    struct iovec part = { .iov_base = record, .iov_len = size };
    union control control;
    struct msghdr message = { .msg_iov = &part,
        .msg_iovlen = 1,
        .msg_control = &control,
        .msg_controllen = sizeof(control) };
    int descriptor = -1;
    ssize_t received;
    do {
        received = recvmsg(channel, &message, MSG_CMSG_CLOEXEC | MSG_WAITALL);
    } while (received < 0 && errno == EINTR);
    if (received > 0 && message.msg_controllen >= CMSG_LEN(sizeof(int)) &&
        control.header.cmsg_type == SCM_RIGHTS) {
        memcpy(&descriptor, CMSG_DATA(&control.header), sizeof(int));
    }
    if (descriptor >= 0 && received != (ssize_t)size) {
        (void)close(descriptor);
        return -1;
    }
    return descriptor;
}
