/* SPDX-License-Identifier: Apache-2.0 */
/* admin_stream.c - groups steps into pieces of bounded size and time. */
#include "admin/common/admin_stream.h"

#include <stdlib.h>

#define PIECE_SIZE ((size_t)64 * 1024)
#define PIECE_NS   MS_NS
#define MEMORY_MAX ((size_t)4 * 1024 * 1024)

static bool
write_piece(struct http_stream *http, struct buf *body)
{
    struct admin_stream *stream = CONTAINER_OF(http, struct admin_stream, http);
    stream->json.buf = body;
    stream->now = admin_now(stream->admin);
    const struct instant end = instant_after(stream->now.mono, PIECE_NS);
    bool has_more = false;
    json_memory_begin_task();
    while (!body->overflowed && (has_more = stream->step(stream))) {
        stream->now = admin_now(stream->admin);
        if (http->pause_ms > 0 || body->size >= PIECE_SIZE ||
            instant_reached(end, stream->now.mono)) {
            break;
        }
    }
    body->overflowed |= json_memory_has_failed();
    return has_more && !body->overflowed;
}

static void
release(struct http_stream *http)
{
    struct admin_stream *stream = CONTAINER_OF(http, struct admin_stream, http);
    if (stream->release != NULL) {
        stream->release(stream);
    }
    arena_destroy(&stream->arena);
    free(stream);
}

void *
admin_stream_create(
    const void *admin, const struct admin_call *call, size_t size, bool (*step)(void *state))
{
    CHECK(size >= sizeof(struct admin_stream));
    struct admin_stream *stream = admin_reply_later(call, size, write_piece, release);
    if (stream == NULL) {
        return NULL;
    }
    *stream = (struct admin_stream){
        .http = stream->http,
        .step = step,
        .admin = admin,
        .now = call->now,
        .json = json_write_into(call->response->body),
    };
    mem_init(&stream->mem, MEMORY_MAX);
    arena_init(&stream->arena, &stream->mem);
    return stream;
}

void
admin_stream_add(struct admin_stream *stream, json_t *value)
{
    json_write_part(&stream->json, stream->json.comma ? SPAN(",") : SPAN_NONE, true);
    if (!admin_dump(stream->json.buf, value)) {
        stream->json.buf->overflowed = true;
    }
}

void
admin_stream_add_members(struct admin_stream *stream, json_t *members)
{
    const char *key;
    json_t *value;
    stream->json.buf->overflowed |= members == NULL;
    json_object_foreach(members, key, value)
    {
        json_write_key(&stream->json, key);
        admin_stream_add(stream, json_incref(value));
    }
    json_decref(members);
}

void
admin_stream_begin_list(struct admin_stream *stream, json_t *members, const char *key)
{
    json_begin_object(&stream->json);
    admin_stream_add_members(stream, members);
    json_put_array(&stream->json, key);
}

void
admin_stream_list(const void *admin, const struct admin_call *call, size_t size,
    bool (*step)(void *state), const char *key)
{
    struct admin_stream *stream = admin_stream_create(admin, call, size, step);
    if (stream != NULL) {
        admin_stream_begin_list(stream, json_object(), key);
    }
}

bool
admin_stream_end_list(struct admin_stream *stream, json_t *members)
{
    json_end_array(&stream->json);
    admin_stream_add_members(stream, members);
    json_end_object(&stream->json);
    buf_add_u8(stream->json.buf, '\n');
    return false;
}

struct span
admin_stream_copy(struct admin_stream *stream, struct span text)
{
    struct span copy = arena_copy(&stream->arena, text);
    stream->json.buf->overflowed |= copy.size != text.size;
    return copy;
}
