/* SPDX-License-Identifier: Apache-2.0 */
/* stored_inbox.c - reads what mpregctl has left in state_dir while the bridge did not answer (inbox_json.h). */
#include <unistd.h>

#include "admin/common/inbox_json.h"
#include "admin/store/admin_state_parts.h"

#define VIA "state_dir"

bool
stored_inbox_restore(struct admin_state *state)
{
    json_t *files = inbox_read(state->directory);
    const char *path = NULL;
    const json_t *settings = NULL;
    bool is_complete = true;
    json_object_foreach(files, path, settings)
    {
        is_complete = is_complete && stored_decisions_merge(state, settings, VIA);
    }
    json_decref(files);
    return is_complete;
}

/* Beside the loop, since the disk may hang. It owns `files` meanwhile. */
static void
turn_over(void *self)
{
    struct admin_state *state = self;
    const char *path = NULL;
    const json_t *settings = NULL;
    json_object_foreach(state->inbox.is_stored ? state->inbox.files : NULL, path, settings)
    {
        (void)unlink(path);
    }
    json_decref(state->inbox.files);
    json_memory_begin_task();
    state->inbox.files = inbox_read(state->directory);
}

static void
merge(void *self)
{
    struct admin_state *state = self;
    const char *path = NULL;
    const json_t *settings = NULL;
    bool is_complete = true;
    json_memory_begin_task();
    /* Only a restore leaves blocks, and the start after it has read them. */
    json_object_foreach(state->inbox.files, path, settings)
    {
        is_complete =
            admin_unshares_merge(state->admin, json_object_get(settings, "unshares"), VIA) &&
            is_complete;
    }
    state->inbox.is_merged = is_complete && !json_memory_has_failed();
    state->inbox.is_busy = false;
}

void
stored_inbox_poll(struct admin_state *state)
{
    const struct beside *beside = &state->admin->backlogs.beside;
    if (state->inbox.is_busy || state->is_stopping || beside->run == NULL) {
        return;
    }
    state->inbox.is_stored = state->inbox.is_merged && state->stored == state->changed &&
                             state->unshares == state->admin->unshares.set;
    state->inbox.is_busy = beside->run(beside->owner, state, turn_over, merge);
}
