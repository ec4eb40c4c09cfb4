/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_notify.c - what the service manager hears of a running program (host/system/notify.h).
 *
 *      READY=1                 the loop runs, and all ports are open
 *      RELOADING=1, READY=1    a reload begins and is over
 *      STOPPING=1              no new calls
 *      STATUS=                 a line for people, with each of these and whenever it changes
 *      WATCHDOG=1              from the loop, twice in the time that the manager waits for it
 *
 * What the manager does not take at once is told again a little later.
 */
#include "host/loop/runtime.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "host/loop/log_sink.h"
#include "host/loop/runtime_state.h"

static void
describe_state(const struct runtime_notifier *notifier, struct reason *text)
{
    switch (notifier->state) {
    case NOTIFIER_STARTING:
        reason_set(text, "%s", "");
        return;
    case NOTIFIER_READY:
        reason_set(text, "READY=1\n");
        return;
    case NOTIFIER_RELOADING:
        reason_set(text, "RELOADING=1\nMONOTONIC_USEC=%" PRIu64 "\n", notifier->reloads_since_us);
        return;
    case NOTIFIER_STOPPING:
        reason_set(text, "STOPPING=1\n");
        return;
    }
}

/* What has changed since it was heard last. */
static void
tell(struct runtime_notifier *notifier)
{
    struct reason state = { .text = "" };
    struct reason line = { .text = "" };
    char text[2 * REASON_SIZE];
    notifier->config.describe(notifier->config.owner, &line);
    if (notifier->state != notifier->told_state) {
        describe_state(notifier, &state);
    } else if (strcmp(line.text, notifier->told_line.text) == 0) {
        return;
    }
    int size = snprintf(text, sizeof(text), "%sSTATUS=%s\n", state.text, line.text);
    CHECK(size > 0 && (size_t)size < sizeof(text));
    if (notify_send(notifier->config.notify, span_from(text, (size_t)size))) {
        notifier->told_state = notifier->state;
        notifier->told_line = line;
    }
}

static void
on_look(uv_timer_t *timer)
{
    tell(timer->data);
}

static void
on_watchdog(uv_timer_t *timer)
{
    const struct runtime_notifier *notifier = timer->data;
    /* One that is not heard is followed by another before the manager loses its patience. */
    (void)!notify_send(notifier->config.notify, SPAN("WATCHDOG=1\n"));
}

void
runtime_notify(struct runtime *runtime, const struct runtime_notify_config *config)
{
    struct runtime_notifier *notifier = &runtime->notifier;
    CHECK(!runtime->started && notifier->config.notify == NULL);
    if (config->notify->socket < 0) {
        return;
    }
    notifier->config = *config;
    uv_timer_init(&runtime->loop, &notifier->look);
    uv_timer_init(&runtime->loop, &notifier->watchdog);
    notifier->look.data = notifier;
    notifier->watchdog.data = notifier;
}

void
runtime_notifier_start(struct runtime_notifier *notifier)
{
    if (notifier->config.notify == NULL) {
        return;
    }
    const uint64_t look_ms = RUNTIME_NOTIFY_LOOK_NS / MS_NS;
    notifier->state = NOTIFIER_READY;
    tell(notifier);
    uv_timer_start(&notifier->look, on_look, look_ms, look_ms);
    uint64_t half_ms = notifier->config.notify->watchdog_ns / 2 / MS_NS;
    if (notifier->config.notify->watchdog_ns > 0) {
        uv_timer_start(&notifier->watchdog, on_watchdog, 0, half_ms > 0 ? half_ms : 1);
    }
}

void
runtime_notify_reload(struct runtime *runtime, bool reloads)
{
    struct runtime_notifier *notifier = &runtime->notifier;
    if (notifier->config.notify == NULL || notifier->state == NOTIFIER_STOPPING) {
        return;
    }
    notifier->reloads_since_us = log_sink_now().mono.ns / US_NS;
    notifier->state = reloads ? NOTIFIER_RELOADING : NOTIFIER_READY;
    tell(notifier);
}

void
runtime_notifier_say_goodbye(struct runtime_notifier *notifier)
{
    if (notifier->config.notify != NULL) {
        notifier->state = NOTIFIER_STOPPING;
        tell(notifier);
    }
}

void
runtime_notifier_close(struct runtime_notifier *notifier)
{
    if (notifier->config.notify != NULL) {
        uv_close((uv_handle_t *)&notifier->look, NULL);
        uv_close((uv_handle_t *)&notifier->watchdog, NULL);
    }
}
