/* SPDX-License-Identifier: Apache-2.0 */
/*
 * client_names.c - one lookup on a loop of its own: getaddrinfo() alone may block for longer than the user will wait.
 */
#include "ctl/call/client_names.h"

#include <stdio.h>

#include "host/system/names.h"

struct search {
    struct names names;
    struct names_lookup lookup;
    uv_timer_t timer;
    struct client_addresses *addresses;
    struct reason *reason;
};

static void
on_names_closed(struct names *names)
{
    (void)names;
}

/* Once; then the loop ends. */
static void
finish(struct search *search)
{
    names_cancel(&search->lookup);
    uv_close((uv_handle_t *)&search->timer, NULL);
    names_close(&search->names, on_names_closed);
}

static void
on_time(uv_timer_t *timer)
{
    struct search *search = timer->data;
    search->addresses->late = true;
    reason_set(search->reason, "no answer in time");
    finish(search);
}

/* names_close() is not for callbacks of the lookup: the timer ends the search in the next turn. */
static void
on_end(uv_timer_t *timer)
{
    finish(timer->data);
}

static void
on_answer(struct names_lookup *lookup, const struct addrinfo *found, const char *why_not)
{
    struct search *search = CONTAINER_OF(lookup, struct search, lookup);
    struct client_addresses *addresses = search->addresses;
    if (found == NULL) {
        reason_set(search->reason, "no address found: %s", why_not);
    }
    for (; found != NULL && addresses->count < CLIENT_ADDRESSES_MAX; found = found->ai_next) {
        char *text = addresses->texts[addresses->count];
        addresses->count += getnameinfo(found->ai_addr, found->ai_addrlen, text,
                                sizeof(addresses->texts[0]), NULL, 0, NI_NUMERICHOST) == 0;
    }
    (void)uv_timer_start(&search->timer, on_end, 0, 0);
}

bool
client_find_addresses(const char *host, uint64_t timeout_ms, struct client_addresses *addresses,
    struct reason *reason)
{
    struct search search = { .addresses = addresses, .reason = reason };
    uv_loop_t loop;
    *addresses = (struct client_addresses){ .count = 0 };
    if (names_is_number(host)) {
        addresses->count = 1;
        (void)snprintf(addresses->texts[0], sizeof(addresses->texts[0]), "%s", host);
        return true;
    }
    reason_set(reason, "the name has no address");
    if (uv_loop_init(&loop) != 0) {
        reason_set(reason, "the system cannot create an event loop");
        return false;
    }
    names_open(&search.names, &loop, 0);
    CHECK(uv_timer_init(&loop, &search.timer) == 0);
    search.timer.data = &search;
    list_init(&search.lookup.link);
    search.lookup.on_answer = on_answer;
    (void)uv_timer_start(&search.timer, on_time, timeout_ms, 0);
    if (!names_look_up(&search.names, &search.lookup, host)) {
        reason_set(reason, "no memory for the lookup of the name");
        (void)uv_timer_start(&search.timer, on_end, 0, 0);
    }
    while (uv_run(&loop, UV_RUN_DEFAULT) != 0) {
        continue;
    }
    CHECK(uv_loop_close(&loop) == 0);
    return addresses->count > 0;
}
