/* SPDX-License-Identifier: Apache-2.0 */
/* notify.c - see notify.h. */
#include "host/system/notify.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/instant.h"

/* "/run/…", or "@…" for a name without a file. false: it is neither, or too long. */
static bool
read_address(struct notify *notify, const char *text)
{
    size_t size = text == NULL ? 0 : strlen(text);
    if (size < 2 || size >= sizeof(notify->address.sun_path) ||
        (text[0] != '/' && text[0] != '@')) {
        return false;
    }
    notify->address.sun_family = AF_UNIX;
    memcpy(notify->address.sun_path, text, size);
    if (text[0] == '@') {
        notify->address.sun_path[0] = '\0';
    }
    notify->address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + size);
    return true;
}

/* false: it is no number from 1 on. */
static bool
read_number(const char *text, uint64_t *number)
{
    return ascii_read_decimal(span_from_text(text), UINT64_MAX, number) && *number > 0;
}

/* $WATCHDOG_PID says whose it is, if it is there: it may be that of a shell which started us. */
static uint64_t
read_watchdog_ns(void)
{
    const char *pid_text = getenv("WATCHDOG_PID");
    uint64_t pid = 0;
    uint64_t limit_us = 0;
    if (pid_text != NULL && (!read_number(pid_text, &pid) || pid != (uint64_t)getpid())) {
        return 0;
    }
    if (!read_number(getenv("WATCHDOG_USEC"), &limit_us) || limit_us > UINT64_MAX / US_NS) {
        return 0;
    }
    return limit_us * US_NS;
}

void
notify_open(struct notify *notify)
{
    *notify = (struct notify){ .socket = -1 };
    if (read_address(notify, getenv("NOTIFY_SOCKET"))) {
        notify->socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        notify->watchdog_ns = read_watchdog_ns();
    }
    (void)unsetenv("NOTIFY_SOCKET");
    (void)unsetenv("WATCHDOG_USEC");
    (void)unsetenv("WATCHDOG_PID");
}

void
notify_close(struct notify *notify)
{
    if (notify->socket >= 0) {
        (void)close(notify->socket);
        notify->socket = -1;
    }
}

bool
notify_send(const struct notify *notify, struct span lines)
{
    return notify->socket >= 0 && sendto(notify->socket, lines.data, lines.size, MSG_NOSIGNAL,
                                      (const struct sockaddr *)&notify->address,
                                      notify->address_size) == (ssize_t)lines.size;
}
