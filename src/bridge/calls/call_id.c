/* SPDX-License-Identifier: Apache-2.0 */
/* call_id.c - see call_id.h. */
#include "bridge/calls/call_id.h"

#include "base/sha256.h"

struct span
call_id_of_request(struct bridge *bridge, const struct call_request *request)
{
    static const struct hash_key open_keys[] = { { 1, 0 }, { 2, 0 } };
    uint64_t halves[COUNT_OF(open_keys)];
    for (size_t i = 0; i < COUNT_OF(open_keys); i++) {
        halves[i] = hash_fold(&open_keys[i], 0, bridge->config.federation);
        halves[i] = hash_fold(&open_keys[i], halves[i], request->reply_to);
        halves[i] = hash_fold(&open_keys[i], halves[i], request->request_id);
    }
    return arena_copy(&bridge->arena, span_from(halves, LINK_CALL_ID_SIZE));
}

struct span
call_id_in_transit(struct bridge *bridge, uint32_t link, struct span id)
{
    uint8_t *onward = id.size == 0 ? NULL : arena_take(&bridge->arena, LINK_CALL_ID_SIZE);
    buf_reset(&bridge->out);
    buf_add(&bridge->out, id);
    buf_add(&bridge->out, bridge->link_federations[link]);
    if (onward == NULL || bridge->out.overflowed) {
        return SPAN_NONE;
    }
    char hex[SHA256_TEXT_SIZE];
    sha256_write(buf_span(&bridge->out), hex);
    for (size_t i = 0; i < (size_t)2 * LINK_CALL_ID_SIZE; i++) {
        int digit = hex[i] <= '9' ? hex[i] - '0' : hex[i] - 'a' + 10;
        onward[i / 2] = (uint8_t)(i % 2 == 0 ? digit << 4 : onward[i / 2] | digit);
    }
    return span_from(onward, LINK_CALL_ID_SIZE);
}

struct span
call_id_key(const struct bridge *bridge, const struct rib_export *exported, struct span id,
    uint8_t room[static LINK_CALL_ID_SIZE])
{
    const struct hash_key *secret = &bridge->hash_key;
    uint64_t scope =
        hash_fold(secret, exported->route_id, bridge->link_federations[exported->link]);
    scope = hash_fold(secret, scope, rib_export_source_name(exported));
    const uint64_t halves[] = { hash_fold(secret, scope, id), hash_fold(secret, ~scope, id) };
    return span_from(memcpy(room, halves, LINK_CALL_ID_SIZE), LINK_CALL_ID_SIZE);
}
