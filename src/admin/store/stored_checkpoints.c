/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_checkpoints.c - up to where our cluster has each partner's publications, while no link can tell the partner.
 *
 * Without it, a restart of all importers during an outage would bring the unconfirmed publications twice.
 * The setting "checkpoints" is {"at_ms", "frames": {FEDERATION: the CHECKPOINT frame in hexadecimal}}.
 */
#include "admin/store/admin_state_parts.h"
#include "base/minmax.h"
#include "bridge/topics/topics_view.h"

void
stored_checkpoints_save(struct admin_state *state, struct state_batch *batch)
{
    const struct now now = admin_now(state->admin);
    const struct bridge *bridge = state->admin->bridge;
    json_t *frames = json_object();
    struct buf frame;
    buf_init(&frame, &state->mem, SIZE_MAX / 2);
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        buf_reset(&frame);
        if (bridge_encode_unsent_checkpoint(bridge, link, now.mono, &frame)) {
            stored_set_hex(
                frames, bridge_link_stats(bridge, link).federation, buf_span(&frame), &state->mem);
        }
    }
    buf_destroy(&frame);
    if (state->has_checkpoints || json_object_size(frames) > 0) {
        stored_put(batch, STATE_PUT_SETTING, "checkpoints",
            json_pack("{s:I,s:O}", "at_ms", (json_int_t)stored_time(now.wall), "frames", frames));
    }
    state->has_checkpoints = json_object_size(frames) > 0;
    json_decref(frames);
}

void
stored_checkpoints_restore(struct admin_state *state, const json_t *settings, struct now now)
{
    struct bridge *bridge = state->admin->bridge;
    const json_t *stored = json_object_get(settings, "checkpoints");
    const json_t *frames = json_object_get(stored, "frames");
    uint64_t age_ns = wall_between(stored_wall(stored_number(stored, "at_ms")), now.wall);
    const struct instant saved_at = { now.mono.ns - min_u64(now.mono.ns, age_ns) };
    state->has_checkpoints = json_object_size(frames) > 0;
    /* A release that does not know this setting has run since, so later terms may have lower epochs. */
    if (stored_number(json_object_get(settings, "exporting"), "at_ms") >
        stored_number(stored, "at_ms")) {
        return;
    }
    struct buf frame;
    buf_init(&frame, &state->mem, SIZE_MAX / 2);
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        const struct span name = bridge_link_stats(bridge, link).federation;
        const json_t *text = json_object_getn(frames, (const char *)name.data, name.size);
        if (json_is_string(text) && stored_read_hex(text, &frame)) {
            bridge_restore_checkpoint(bridge, link, buf_span(&frame), saved_at);
        }
    }
    buf_destroy(&frame);
}
