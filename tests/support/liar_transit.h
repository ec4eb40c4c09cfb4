/* SPDX-License-Identifier: Apache-2.0 */
/* liar_transit.h - what the liar of fuzz_liar.c says as a hub: ways, paths, births, the origins of a checkpoint, and records. */
#ifndef TESTS_SUPPORT_LIAR_TRANSIT_H
#define TESTS_SUPPORT_LIAR_TRANSIT_H

#include "tests/support/liar_input.h"

/* The federations before the liar. The truth is yy. */
static inline struct text_list
draw_far_path(void)
{
    static const struct span truth[] = { T("yy"), T("zz") };
    struct text_list path = one_in(2) ? draw_path() : (struct text_list){ truth, 2 };
    path.count -= !one_in(8);
    return path;
}

static inline struct text_list
draw_avoid(void)
{
    struct text_list avoid = one_in(4) ? draw_path() : (struct text_list){ .count = 0 };
    avoid.count = (uint32_t)min_u64(avoid.count, LINK_CALL_AVOID_MAX);
    return avoid;
}

/* For a CHECKPOINT. The liar also asks for its own origins, and for those that it is denied. */
static inline struct span
draw_origins(void)
{
    uint64_t ids[COUNT_OF(federations)];
    size_t count = choose(COUNT_OF(ids) + 1);
    for (size_t i = 0; i < count; i++) {
        ids[i] = link_origin_id(span_from_text(PICK(federations)));
    }
    enum link_origin_use use = one_in(4) ? LINK_ORIGIN_STANDBY : LINK_ORIGIN_TAKEN;
    return world_encode_origins(ids, count, use, (uint8_t)choose(LINK_DISTANCE_NONE + 1));
}

/* A question about any origin, or an answer that nobody has asked for. */
static inline void
inquire(void)
{
    static const struct span names[] = { T(""), T("#"), T("ap.news"), T("zz.*"), T("..") };
    struct link_frame frame = { .type = LINK_FRAME_INQUIRY };
    frame.inquiry.question.is_topic = one_in(2);
    frame.inquiry.question.origin = span_from_text(PICK(federations));
    frame.inquiry.question.name = PICK(names);
    frame.inquiry.hops_left = (uint8_t)choose(3);
    partner_send(liar, &frame);
}

static inline void
announce_ways(void)
{
    struct link_way ways[3];
    uint32_t count = (choose(COUNT_OF(ways) + 1) + 1) % (COUNT_OF(ways) + 1);
    for (uint32_t i = 0; i < count; i++) {
        ways[i].path = draw_far_path();
        ways[i].avoid = draw_avoid();
        ways[i].hops_left = (uint8_t)distort(4, 4);
    }
    buf_reset(&rig.wire.out);
    for (uint32_t i = 0; i < count; i++) {
        link_way_encode(&rig.wire.out, &ways[i]);
    }
    struct span bytes = rig_keep(&rig, buf_span(&rig.wire.out));
    partner_send(liar, &(struct link_frame){ .type = LINK_FRAME_WAYS, .ways = bytes });
    if (one_in(2)) {
        inquire();
    }
}

static inline void
publish_in_transit(void)
{
    static const struct span topics[] = { T("zz.a"), T("zz.b"), T("zz.secret"), T("ap.news"),
        T("eu.news") };
    static const struct span headers[] = { T("{}"), T("{\"x-origin\":\"forged\"}"),
        T("{\"x-\\u006frigin\":\"forged\",\"x-origin\":\"forged\"}") };
    struct link_frame frame = { .type = LINK_FRAME_PUBLISH, .publish.message_id = T("m") };
    struct link_publish *message = &frame.publish;
    uint64_t now_ns = (uint64_t)rig.now.wall.ns + ++world.news_count;
    message->term = liar->term;
    message->topic = PICK(topics);
    message->path = draw_far_path();
    message->avoid = draw_avoid();
    message->hops_left = (uint8_t)distort(4, 8);
    message->birth.key = distort(AP_SOURCE, 4);
    message->birth.stamp = distort(now_ns, 4);
    message->position.source = distort(AP_SOURCE, 8);
    message->position.stream = distort(LINK_ALL_STREAMS, 8);
    message->position.stamp = distort(now_ns, 8);
    message->age_ms = distort(0, 8);
    message->token = one_in(4);
    message->headers = PICK(headers);
    message->payload = draw_liar_array();
    for (uint32_t count = 1 + choose(3); count > 0; count--) {
        partner_send(liar, &frame);
    }
}

/* A change of its records. Those with the target hidden.example must be refused. */
static inline void
send_records(void)
{
#define FAR_RECORD(namespace_, target_)                                                            \
    ",\"record\":{\"name\":\"zz\",\"namespace\":\"" namespace_                                     \
    "\",\"port\":1,\"targets\":[\"" target_ ".example\"]}"
    static const struct span records[] = {
        T("\"path\":[\"yy\",\"zz\"]" FAR_RECORD("db", "liar")),
        T("\"path\":[\"zz\"]" FAR_RECORD("db", "liar")),
        T("\"path\":[\"ap\",\"zz\"]" FAR_RECORD("db", "liar")),
        T("\"path\":[]" FAR_RECORD("db", "liar")),
        T("\"path\":[\"yy\",\"zz\"]" FAR_RECORD("secret", "hidden")),
        T("\"path\":[\"eu\",\"zz\"]" FAR_RECORD("db", "hidden")),
        T("\"path\":[\"us\",\"zz\"]" FAR_RECORD("db", "hidden")),
        T("\"path\":[\"yy\",\"us\",\"zz\"]" FAR_RECORD("db", "hidden")),
        T("\"path\":[\"yy\",\"ap\"]" FAR_RECORD("db", "hidden")),
        T("\"path\":[\"yy\",1,null]" FAR_RECORD("db", "hidden")),
    };
    static const struct span ids[] = { T("\"id\":1,\"provider\":1,"), T("\"id\":2,\"provider\":1,"),
        T("\"id\":-1,"), T("\"id\":18446744073709551615,\"provider\":1e300,") };
    static const struct span terms[] = { T("\"hops_left\":4,"), T("\"hops_left\":0,"),
        T("\"hops_left\":4294967296,"), T("\"hops_left\":4,\"avoid\":[\"ap\",\"us\",7],"),
        T("\"hops_left\":4,\"lost\":true,") };
    static const struct span others[] = { T(""), T(",\"complete\":\"all\""), T(",\"gone\":[1,1,9]"),
        T(",\"withdrawn\":[2,\"1\"]"), T(",\"blocks\":[\"us\",\"eu\",\"\"]") };
    struct span parts[] = { T("{\"records\":[{"), T(""), T(""), T(""), T("}]"), T(""), T("}") };
    parts[1] = PICK(ids);
    parts[2] = PICK(terms);
    parts[3] = PICK(records);
    parts[5] = PICK(others);
    struct span changes = rig_join(&rig, parts, COUNT_OF(parts));
    partner_send(liar, &(struct link_frame){ .type = LINK_FRAME_SERVICES, .services = changes });
}

#endif
