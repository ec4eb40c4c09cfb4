/* SPDX-License-Identifier: Apache-2.0 */
/* client_names.c - resolves a host on a loop of its own: getaddrinfo() alone may block for longer than the user will wait. */
#include "ctl/call/client_names.h"

#include <stdio.h>

#include "base/check.h"
#include "base/list.h"

static void
on_time(uv_timer_t *timer)
{
    struct search *search = CONTAINER_OF(timer, struct search, timer);
    search->late = true;
    reason_set(search->reason, "no answer in time");
    names_cancel(&search->lookup);
}

static void
on_answer(struct names_lookup *lookup, const struct addrinfo *found, const char *why_not)
{
    struct search *search = CONTAINER_OF(lookup, struct search, lookup);
    if (found == NULL) {
        reason_set(search->reason, "no address found: %s", why_not);
    }
    for (; found != NULL && search->count < CLIENT_ADDRESSES_MAX; found = found->ai_next) {
        char *text = search->texts[search->count];
        search->count += getnameinfo(found->ai_addr, found->ai_addrlen, text,
                             sizeof(search->texts[0]), NULL, 0, NI_NUMERICHOST) == 0;
    }
    (void)uv_timer_stop(&search->timer);
}

bool
client_find_addresses(
    const char *host, uint64_t timeout_ms, struct search *search, struct reason *reason)
{
    struct names names;
    uv_loop_t loop;
    *search = (struct search){ .lookup.on_answer = on_answer, .reason = reason };
    if (names_is_number(host)) {
        search->count = 1;
        (void)snprintf(search->texts[0], sizeof(search->texts[0]), "%.*s",
            (int)sizeof(search->texts[0]) - 1, host);
        return true;
    }
    reason_set(reason, "the name has no address");
    if (uv_loop_init(&loop) != 0) {
        reason_set(reason, "the system cannot create an event loop");
        return false;
    }
    names_open(&names, &loop, 0);
    CHECK(uv_timer_init(&loop, &search->timer) == 0);
    if (names_look_up(&names, &search->lookup, host)) {
        (void)uv_timer_start(&search->timer, on_time, timeout_ms, 0);
        (void)uv_run(&loop, UV_RUN_DEFAULT);
    } else {
        reason_set(reason, "no memory for the lookup of the name");
    }
    uv_close((uv_handle_t *)&search->timer, NULL);
    names_close(&names, NULL, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&loop) == 0);
    return search->count > 0;
}
