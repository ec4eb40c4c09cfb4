/* SPDX-License-Identifier: Apache-2.0 */
/* test_runtime_notify.c - the life of a program as its service manager hears it. */
#include "host/loop/runtime.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <unistd.h>

#include "base/arena.h"
#include "host/loop/runtime_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define HEARD_MAX 32u

/* A program that waits for nothing but its end, and a manager on the same loop. */
static struct {
    struct runtime *runtime;
    struct arena arena;
    struct actions actions;
    struct notify notify;
    const char *line;
    int manager;
    uv_poll_t poll;
    char heard[HEARD_MAX][128];
    size_t heard_count;
    void (*on_heard)(const char *text);
} world;

static struct mem mem;
static struct log discarded;

static const struct actions *
step(void *self, const struct event *event, struct now now)
{
    (void)self;
    (void)now;
    arena_reset(&world.arena);
    actions_begin(&world.actions, &world.arena);
    if (event->kind == EVENT_STOP) {
        actions_add(&world.actions, ACTION_FINISHED);
    }
    return &world.actions;
}

static struct instant
deadline(void *self, struct now now)
{
    (void)self;
    (void)now;
    return INSTANT_NEVER;
}

static size_t
memory_used(void *self)
{
    (void)self;
    return mem.used;
}

static void
describe(void *owner, struct reason *line)
{
    (void)owner;
    reason_set(line, "%s", world.line);
}

static void
listen_up(uv_poll_t *poll, int status, int events)
{
    char text[128];
    ssize_t size = 0;
    (void)status;
    (void)events;
    while (uv_is_closing((uv_handle_t *)poll) == 0 &&
           (size = recv(world.manager, text, sizeof(text) - 1, 0)) > 0) {
        text[size] = '\0';
        ck_assert_uint_lt(world.heard_count, HEARD_MAX);
        memcpy(world.heard[world.heard_count++], text, sizeof(text));
        world.on_heard(text);
    }
}

static void
set_up(void)
{
    struct reason reason;
    const struct runtime_config config = {
        .engine = { .step = step, .deadline = deadline, .memory_used = memory_used },
        .log = &discarded,
        .mem = &mem,
    };
    memset(&world, 0, sizeof(world));
    mem_init(&mem, (size_t)64 * 1024 * 1024);
    arena_init(&world.arena, &mem);
    world.line = "fine";
    world.runtime = runtime_create(&config, &reason);
    ck_assert_ptr_nonnull(world.runtime);

    /* The system chooses a name. */
    world.manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    world.notify.socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    world.notify.address.sun_family = AF_UNIX;
    struct sockaddr *address = (struct sockaddr *)&world.notify.address;
    ck_assert_int_eq(bind(world.manager, address, sizeof(sa_family_t)), 0);
    world.notify.address_size = sizeof(world.notify.address);
    ck_assert_int_eq(getsockname(world.manager, address, &world.notify.address_size), 0);
    ck_assert_int_eq(uv_poll_init(&world.runtime->loop, &world.poll, world.manager), 0);
    ck_assert_int_eq(uv_poll_start(&world.poll, UV_READABLE, listen_up), 0);
}

static void
tear_down(void)
{
    runtime_free(world.runtime);
    notify_close(&world.notify);
    (void)close(world.manager);
    arena_destroy(&world.arena);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

/* Until somebody has called runtime_stop(). */
static void
run(void (*on_heard)(const char *text))
{
    const struct runtime_notify_config config = { .notify = &world.notify, .describe = describe };
    world.on_heard = on_heard;
    runtime_notify(world.runtime, &config);
    ck_assert_int_eq(runtime_run(world.runtime), 0);
}

static void
end(void)
{
    runtime_stop(world.runtime, false);
    uv_close((uv_handle_t *)&world.poll, NULL);
}

static void
reload_and_end(const char *text)
{
    if (strcmp(text, "READY=1\nSTATUS=fine\n") == 0) {
        runtime_notify_reload(world.runtime, true);
        world.line = "better";
        runtime_notify_reload(world.runtime, false);
    } else if (strcmp(text, "READY=1\nSTATUS=better\n") == 0) {
        end();
        runtime_notify_reload(world.runtime, true); /* too late */
    }
}

TEST(a_life_with_a_reload)
{
    char last[64] = "";
    static const char begin[] = "RELOADING=1\nMONOTONIC_USEC=";
    char *rest = NULL;
    run(reload_and_end);
    ck_assert_uint_eq(world.heard_count, 3);
    ck_assert_str_eq(world.heard[0], "READY=1\nSTATUS=fine\n");
    ck_assert_int_eq(strncmp(world.heard[1], begin, strlen(begin)), 0);
    ck_assert_uint_gt(strtoull(&world.heard[1][strlen(begin)], &rest, 10), 0);
    ck_assert_str_eq(rest, "\nSTATUS=fine\n");
    ck_assert_str_eq(world.heard[2], "READY=1\nSTATUS=better\n");
    ck_assert_int_gt(recv(world.manager, last, sizeof(last) - 1, 0), 0);
    ck_assert_str_eq(last, "STOPPING=1\nSTATUS=better\n");
    ck_assert_int_lt(recv(world.manager, last, sizeof(last) - 1, 0), 0);
}

static void
change_line_and_end(const char *text)
{
    if (strcmp(text, "READY=1\nSTATUS=fine\n") == 0) {
        world.line = "better";
    } else {
        end();
    }
}

TEST(another_line_is_told_without_the_state)
{
    run(change_line_and_end);
    ck_assert_uint_eq(world.heard_count, 2);
    ck_assert_str_eq(world.heard[1], "STATUS=better\n");
}

static void
end_after_some(const char *text)
{
    (void)text;
    if (world.heard_count == 5) {
        end();
    }
}

TEST(the_watchdog_hears_the_loop)
{
    world.notify.watchdog_ns = 2 * MS_NS;
    run(end_after_some);
    ck_assert_str_eq(world.heard[0], "READY=1\nSTATUS=fine\n");
    for (size_t i = 1; i < world.heard_count; i++) {
        ck_assert_str_eq(world.heard[i], "WATCHDOG=1\n");
    }
}

static void
end_when_ready(const char *text)
{
    if (strcmp(text, "READY=1\nSTATUS=fine\n") == 0) {
        end();
    }
}

TEST(what_a_busy_manager_misses_is_told_again)
{
    while (notify_send(&world.notify, SPAN("x"))) {
    }
    /* Nothing is read before the first turn has tried to tell. */
    run(end_when_ready);
    ck_assert_str_eq(world.heard[world.heard_count - 1], "READY=1\nSTATUS=fine\n");
}

TEST(without_a_manager_nothing_happens)
{
    notify_close(&world.notify);
    const struct runtime_notify_config config = { .notify = &world.notify, .describe = describe };
    runtime_notify(world.runtime, &config);
    ck_assert_ptr_null(world.runtime->notifier.config.notify);
    runtime_notify_reload(world.runtime, true);
    uv_close((uv_handle_t *)&world.poll, NULL);
}
