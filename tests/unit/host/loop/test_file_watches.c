/* SPDX-License-Identifier: Apache-2.0 */
/* test_file_watches.c - no change of a watched file is missed. */
#include <stdlib.h>

#include <unistd.h>

#include "host/loop/file_watches.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

/* libuv's default. */
#define THREADS 4

static uv_sem_t go_on;
static bool was_told;

static void
block(uv_work_t *work)
{
    (void)work;
    uv_sem_wait(&go_on);
}

static void
on_change(void *owner)
{
    was_told = true;
    file_watches_close(owner);
}

TEST(change_right_after_the_start_is_seen_though_all_threads_are_busy)
{
    char path[] = "/tmp/mpreg-watch-XXXXXX";
    const char *const paths[] = { NULL, path, path };
    uv_loop_t loop;
    uv_work_t works[THREADS];
    struct reason reason;
    struct file_watch item;
    struct file_watches watches = {
        .loop = &loop, .items = &item, .max = 1, .owner = &watches, .on_change = on_change
    };
    ck_assert(close(mkstemp(path)) == 0 && uv_loop_init(&loop) == 0 && uv_sem_init(&go_on, 0) == 0);
    for (int i = 0; i < THREADS; i++) {
        ck_assert_int_eq(uv_queue_work(&loop, &works[i], block, NULL), 0);
    }
    ck_assert(file_watches_set(&watches, paths, COUNT_OF(paths), true, &reason));
    ck_assert_int_eq(unlink(path), 0);
    for (int i = 0; i < THREADS; i++) {
        uv_sem_post(&go_on);
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    ck_assert(was_told);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
}
