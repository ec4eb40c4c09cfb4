/* SPDX-License-Identifier: Apache-2.0 */
/* test_ws_handover.c - a connection goes from one host to another at any byte, and loses nothing. */
#include "host/ws/ws_frame.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/ws_world.h"

/* One connection, the host that has it, and what was delivered. */
struct scene {
    struct world world;
    struct end end;
    struct raw raw;
    struct buf delivered;
    struct buf unread;
    int descriptor;
    size_t detach_after; /* messages; 0: not in a callback */
};

static struct scene scene;

static void
note_message(struct end *end, struct ws_conn *conn, struct span message)
{
    buf_add(&scene.delivered, message);
    buf_add_u8(&scene.delivered, ' ');
    if (end->message_count == scene.detach_after) {
        ck_assert(ws_detach(conn, &message, 1));
    }
}

static void
note_detached(void *owner, struct ws_conn *conn, int descriptor, struct buf *unread)
{
    (void)owner;
    (void)conn;
    scene.descriptor = descriptor;
    buf_reset(&scene.unread);
    buf_add(&scene.unread, buf_span(unread));
}

static struct ws_events
events(void)
{
    struct ws_events all = end_events(&scene.end);
    all.on_detached = note_detached;
    return all;
}

static void
begin(void)
{
    struct reason reason;
    scene = (struct scene){ .end.on_message = note_message, .descriptor = -1 };
    world_init(&scene.world);
    buf_init(&scene.delivered, &scene.world.mem, SIZE_MAX);
    buf_init(&scene.unread, &scene.world.mem, SIZE_MAX);
    const struct ws_listen_config config = { .address = "127.0.0.1", .events = events() };
    struct ws_listener *listener = ws_listen(scene.world.host, &config, &reason);
    ck_assert_ptr_nonnull(listener);
    raw_upgrade(&scene.world, &scene.raw, ws_listener_port(listener));
    WORLD_WAIT(&scene.world, scene.end.opened_count == 1);
}

static void
await_detached_and_adopt(void)
{
    struct reason reason;
    WORLD_WAIT(&scene.world, scene.end.conn == NULL);
    ck_assert_int_ge(scene.descriptor, 0);
    struct ws_dialer *dialer =
        ws_dialer_open(scene.world.host, &(struct ws_dialer_config){ .events = events() }, &reason);
    scene.end.conn = ws_adopt(dialer, scene.descriptor, buf_span(&scene.unread));
    ck_assert_ptr_nonnull(scene.end.conn);
    scene.descriptor = -1;
}

static void
run_turns(void)
{
    for (int i = 0; i < 3; i++) {
        (void)uv_run(&scene.world.loop, UV_RUN_NOWAIT);
    }
}

static void
expect_and_end(const char *delivered)
{
    WORLD_WAIT(&scene.world, scene.delivered.size >= strlen(delivered));
    ck_assert_msg(span_is(buf_span(&scene.delivered), delivered), "%.*s",
        SPAN_ARGS(buf_span(&scene.delivered)));
    buf_destroy(&scene.delivered);
    buf_destroy(&scene.unread);
    raw_close(&scene.raw);
    world_destroy(&scene.world);
}

static size_t
put_frame(uint8_t *at, uint8_t first_byte, struct span payload)
{
    static const uint8_t key[4] = { 0x11, 0x22, 0x44, 0x88 };
    uint8_t *place = ws_frame_write_head(at, first_byte & 0x0f, payload.size, key);
    at[0] = first_byte;
    (void)ws_frame_mask(place, payload.data, payload.size, key, 0);
    return (size_t)(place - at) + payload.size;
}

#define STREAM_SIZE 49

TEST_LOOP(a_stream_continues_after_any_byte, 0, STREAM_SIZE + 1)
{
    uint8_t stream[STREAM_SIZE];
    size_t size = put_frame(stream, 0x82, SPAN("first"));
    size += put_frame(&stream[size], 0x01, SPAN("in thr"));
    size += put_frame(&stream[size], 0x89, SPAN("ping"));
    size += put_frame(&stream[size], 0x00, SPAN(""));
    size += put_frame(&stream[size], 0x80, SPAN("ee\xc3\xbc"));
    ck_assert_uint_eq(size, STREAM_SIZE);
    begin();
    raw_send(&scene.raw, stream, (size_t)_i);
    run_turns();
    ck_assert(ws_detach(scene.end.conn, NULL, 0));
    await_detached_and_adopt();
    raw_send(&scene.raw, &stream[_i], size - (size_t)_i);
    ws_resume(scene.end.conn);
    WORLD_WAIT(&scene.world, raw_has(&scene.raw, "\x8a\x04ping"));
    ck_assert_uint_eq(scene.raw.size, 6);
    expect_and_end("first in three\xc3\xbc ");
}

TEST(returned_messages_come_before_the_rest_of_the_same_read)
{
    uint8_t stream[32];
    size_t size = put_frame(stream, 0x82, SPAN("a"));
    size += put_frame(&stream[size], 0x82, SPAN("b"));
    size += put_frame(&stream[size], 0x82, SPAN("c"));
    begin();
    scene.detach_after = 2;
    raw_send(&scene.raw, stream, size);
    await_detached_and_adopt();
    raw_send_frame(&scene.raw, 0x82, SPAN("d"));
    run_turns();
    ck_assert_uint_eq(scene.end.message_count, 2);
    ws_resume(scene.end.conn);
    expect_and_end("a b b c d ");
}

TEST(a_paused_connection_can_be_passed_on)
{
    begin();
    ck_assert(ws_detach(scene.end.conn, &SPAN("kept"), 1));
    await_detached_and_adopt();
    raw_send_frame(&scene.raw, 0x82, SPAN("later"));
    ck_assert(ws_detach(scene.end.conn, NULL, 0));
    await_detached_and_adopt();
    ws_resume(scene.end.conn);
    expect_and_end("kept later ");
}

TEST(a_paused_connection_closes_without_a_message)
{
    begin();
    ck_assert(ws_detach(scene.end.conn, &SPAN("kept"), 1));
    await_detached_and_adopt();
    ws_close(scene.end.conn, WS_CODE_NORMAL, "unwanted");
    ck_assert(!ws_detach(scene.end.conn, NULL, 0));
    WORLD_WAIT(&scene.world, raw_has(&scene.raw, "unwanted"));
    raw_send_frame(&scene.raw, 0x88, SPAN_NONE);
    WORLD_WAIT(&scene.world, scene.end.conn == NULL);
    expect_and_end("");
}

TEST(a_frame_that_has_left_in_part_prevents_it)
{
    const size_t size = (size_t)32 * 1024 * 1024;
    uint8_t *bytes = make_bytes(size);
    begin();
    send_span(scene.end.conn, span_from(bytes, size));
    free(bytes);
    ck_assert(ws_detach(scene.end.conn, NULL, 0));
    WORLD_WAIT(&scene.world, scene.end.conn == NULL);
    ck_assert_int_eq(scene.descriptor, -1);
    ck_assert_str_eq(scene.end.reason, "not handed over");
    expect_and_end("");
}
