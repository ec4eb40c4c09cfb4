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

void
stored_inbox_poll(struct admin_state *state)
{
    json_t *files = inbox_read(state->directory);
    const char *path = NULL;
    const json_t *settings = NULL;
    json_object_foreach(files, path, settings)
    {
        /* Only a restore leaves blocks, and the start after it has read them. */
        (void)admin_unshares_merge(state->admin, json_object_get(settings, "unshares"), VIA);
        if (state->stored == state->changed && state->unshares == state->admin->unshares.set &&
            !json_memory_has_failed()) {
            (void)unlink(path);
        }
    }
    json_decref(files);
}
