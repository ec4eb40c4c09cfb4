/* SPDX-License-Identifier: Apache-2.0 */
/* stored_losses.c - recent losses of publications that no running counter has, since their process or their link is gone. */
#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"

void
stored_losses_restore(struct admin_state *state, const json_t *settings)
{
    state->losses = json_deep_copy(json_object_get(settings, "stream_losses"));
}

static json_t *
encode(struct stored_loss loss)
{
    return json_pack("{s:o,s:o,s:o,s:I}", "link", admin_text(loss.link), "cause",
        admin_string(loss.cause), "count", admin_u64(loss.count), "at_ms", (json_int_t)loss.at_ms);
}

void
stored_losses_add(struct admin_state *state, struct state_batch *batch, struct span link,
    const char *cause, uint64_t count)
{
    const struct wall now = admin_now(state->admin).wall;
    json_t *losses = json_array();
    struct stored_loss loss;
    for (size_t cursor = 0; admin_state_next_loss(state->admin, now, &cursor, &loss);) {
        (void)json_array_append_new(losses, encode(loss));
    }
    (void)json_array_append_new(
        losses, encode((struct stored_loss){ link, cause, count, stored_time(now) }));
    json_decref(state->losses);
    state->losses = losses;
    stored_put(batch, STATE_PUT_SETTING, "stream_losses", json_incref(losses));
}
