/* SPDX-License-Identifier: Apache-2.0 */
/* stored_losses.c - recent losses of publications that no running counter has, since their process or their link is gone. */
#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"

static json_int_t
milliseconds_of(struct wall time)
{
    return time.ns / (int64_t)MS_NS;
}

void
stored_losses_restore(struct admin_state *state, const json_t *settings)
{
    state->losses = json_deep_copy(json_object_get(settings, "stream_losses"));
}

void
stored_losses_add(struct admin_state *state, struct state_batch *batch, struct span link,
    const char *cause, uint64_t count)
{
    const struct wall now = admin_now(state->admin).wall;
    json_t *losses = admin_state_losses(state->admin, now);
    (void)json_array_append_new(
        losses, json_pack("{s:o,s:o,s:o,s:I}", "link", admin_text(link), "cause",
                    admin_string(cause), "count", admin_u64(count), "at_ms", milliseconds_of(now)));
    json_decref(state->losses);
    state->losses = losses;
    stored_put(batch, STATE_PUT_SETTING, "stream_losses", json_incref(losses));
}

json_t *
admin_state_losses(const struct admin_bridge *admin, struct wall now)
{
    const json_t *all = admin->state == NULL ? NULL : admin->state->losses;
    json_t *recent = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *loss = json_array_get(all, i);
        if (json_integer_value(json_object_get(loss, "at_ms")) >
            milliseconds_of(now) - (json_int_t)(ADMIN_TOPICS_LOSS_NS / MS_NS)) {
            (void)json_array_append(recent, loss);
        }
    }
    return recent;
}
