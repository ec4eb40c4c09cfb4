/* SPDX-License-Identifier: Apache-2.0 */
/* file_watches.c - a round looks at one file after the other, so that a slow disk holds one thread of the pool and no more. */
#include "host/loop/file_watches.h"

#include <stdlib.h>
#include <string.h>

/* Between two rounds. */
#define INTERVAL_MS 1000u

/* true: the file is not as it was at the last look. */
static bool
note_look(struct file_watch *watch, const uv_fs_t *look)
{
    const uv_stat_t *stat = &look->statbuf;
    struct file_stamp stamp = { .result = look->result };
    if (look->result == 0) {
        stamp = (struct file_stamp){ 0, stat->st_dev, stat->st_ino, stat->st_size, stat->st_mtim,
            stat->st_ctim };
    }
    bool changed = watch->seen && memcmp(&stamp, &watch->stamp, sizeof(stamp)) != 0;
    watch->stamp = stamp;
    watch->seen = true;
    return changed;
}

static void look_on(struct file_watches *watches);

static void
on_looked(uv_fs_t *look)
{
    struct file_watches *watches = look->data;
    struct file_watch *watch = &watches->items[watches->at++];
    if (watch->path != NULL && strcmp(watch->path, look->path) == 0) {
        watches->changed |= note_look(watch, look);
    }
    uv_fs_req_cleanup(look);
    if (uv_is_closing((uv_handle_t *)&watches->timer) == 0) {
        look_on(watches);
    }
}

static void
on_timer(uv_timer_t *timer)
{
    struct file_watches *watches = timer->data;
    watches->at = 0;
    watches->looking = true;
    watches->added = false;
    look_on(watches);
}

static void
await_round(struct file_watches *watches)
{
    if (!watches->looking && watches->count > 0) {
        uv_timer_start(&watches->timer, on_timer, watches->added ? 0 : INTERVAL_MS, 0);
    }
}

static void
look_on(struct file_watches *watches)
{
    for (; watches->at < watches->count; watches->at++) {
        const char *path = watches->items[watches->at].path;
        if (path != NULL && uv_fs_stat(watches->loop, &watches->look, path, on_looked) == 0) {
            return;
        }
    }
    watches->looking = false;
    await_round(watches);
    if (watches->changed) {
        watches->changed = false;
        watches->on_change(watches->owner);
    }
}

/* With NULL, a free one. Paths come in the same order each time, so the search begins where the last one ended. */
static struct file_watch *
find(struct file_watches *watches, const char *path)
{
    for (uint32_t step = 0; step < watches->count; step++) {
        uint32_t i = (watches->found + step) % watches->count;
        const char *own = watches->items[i].path;
        if (own == path || (own != NULL && path != NULL && strcmp(own, path) == 0)) {
            watches->found = i;
            return &watches->items[i];
        }
    }
    return NULL;
}

static bool
begin(struct file_watches *watches, const char *path, bool at_start, struct reason *reason)
{
    struct file_watch *watch = find(watches, NULL);
    if (watch == NULL && watches->count == watches->max) {
        reason_set(reason, "'%s': more files than can be watched", path);
        return false;
    }
    watch = watch != NULL ? watch : &watches->items[watches->count++];
    *watch = (struct file_watch){ .path = strdup(path) };
    if (watch->path == NULL) {
        reason_set(reason, "cannot watch '%s': out of memory", path);
        return false;
    }
    if (at_start) {
        uv_fs_t look;
        (void)uv_fs_stat(watches->loop, &look, path, NULL);
        (void)note_look(watch, &look);
        uv_fs_req_cleanup(&look);
    }
    watches->added = true;
    await_round(watches);
    return true;
}

static void
keep_only(struct file_watches *watches, const char *const *paths, size_t path_count)
{
    for (size_t i = 0; i < path_count; i++) {
        struct file_watch *watch = paths[i] == NULL ? NULL : find(watches, paths[i]);
        if (watch != NULL) {
            watch->wanted = true;
        }
    }
    for (uint32_t i = 0; i < watches->count; i++) {
        struct file_watch *watch = &watches->items[i];
        if (!watch->wanted) {
            free(watch->path);
            watch->path = NULL;
        }
        watch->wanted = false;
    }
}

bool
file_watches_set(struct file_watches *watches, const char *const *paths, size_t path_count,
    bool at_start, struct reason *reason)
{
    bool all = true;
    if (watches->timer.data == NULL) {
        uv_timer_init(watches->loop, &watches->timer);
        watches->timer.data = watches->look.data = watches;
    }
    keep_only(watches, paths, path_count);
    for (size_t i = 0; i < path_count; i++) {
        if (paths[i] != NULL && find(watches, paths[i]) == NULL) {
            all = begin(watches, paths[i], at_start, reason) && all;
        }
    }
    return all;
}

void
file_watches_close(struct file_watches *watches)
{
    keep_only(watches, NULL, 0);
    if (watches->timer.data != NULL) {
        uv_close((uv_handle_t *)&watches->timer, NULL);
    }
}
