/* SPDX-License-Identifier: Apache-2.0 */
/* ws_reader.c - see ws_reader.h. */
#include "host/ws/ws_reader.h"

#include "base/utf8.h"

/* Memory for the rest of a message that a connection keeps while it has none. */
#define KEPT_SIZE_MAX ((size_t)4096)
/* Less than this is as well read together with what follows it. */
#define PLACE_SIZE_MIN ((size_t)16 * 1024)

void
ws_reader_init(struct ws_reader *reader, struct mem *mem, size_t message_size_max, bool from_client)
{
    *reader =
        (struct ws_reader){ .message_size_max = message_size_max, .from_client = from_client };
    buf_init(&reader->message, mem, message_size_max);
}

void
ws_reader_destroy(struct ws_reader *reader)
{
    buf_destroy(&reader->message);
}

static void
forget_message(struct ws_reader *reader)
{
    if (reader->message.room > KEPT_SIZE_MAX) {
        buf_destroy(&reader->message);
    }
    buf_reset(&reader->message);
    reader->is_delivered = false;
}

void
ws_reader_skip(struct ws_reader *reader)
{
    reader->skips = true;
    forget_message(reader);
}

uint8_t *
ws_reader_place(struct ws_reader *reader, size_t *size)
{
    if (!reader->in_frame || reader->skips || reader->is_discarding ||
        ws_frame_is_control(&reader->frame) || reader->left < PLACE_SIZE_MIN) {
        return NULL;
    }
    *size = reader->left < *size ? (size_t)reader->left : *size;
    return buf_reserve(&reader->message, *size);
}

static void
step_over(struct ws_bytes *bytes, size_t size)
{
    bytes->data += size;
    bytes->size -= size;
}

/* The next head, of which a part may have come before. */
static enum ws_frame_result
take_head(struct ws_reader *reader, struct ws_bytes *bytes)
{
    enum ws_frame_result result = WS_FRAME_PART;
    if (reader->head_size == 0) {
        result = ws_frame_read(span_from(bytes->data, bytes->size), &reader->frame);
        if (result == WS_FRAME_OK) {
            step_over(bytes, reader->frame.head_size);
        }
    }
    while (result == WS_FRAME_PART && bytes->size > 0) {
        CHECK(reader->head_size < sizeof(reader->head));
        reader->head[reader->head_size++] = bytes->data[0];
        step_over(bytes, 1);
        result = ws_frame_read(span_from(reader->head, reader->head_size), &reader->frame);
    }
    return result;
}

/* A frame begins. */
static enum ws_reading
enter(struct ws_reader *reader)
{
    const struct ws_frame *frame = &reader->frame;
    reader->head_size = 0;
    reader->in_frame = true;
    reader->left = frame->size;
    if (frame->is_masked != reader->from_client) {
        return WS_READING_MALFORMED;
    }
    if (ws_frame_is_control(frame)) {
        return WS_READING_MORE;
    }
    if ((frame->opcode == WS_FRAME_CONTINUATION) != reader->in_message) {
        return WS_READING_MALFORMED;
    }
    if (!reader->in_message) {
        reader->is_text = frame->opcode == WS_FRAME_TEXT;
        reader->seen = 0;
    }
    reader->in_message = true;
    bool fits = frame->size <= reader->message_size_max - reader->message.size;
    if (!fits && reader->discards_large) {
        reader->is_discarding = true;
        forget_message(reader);
    }
    return fits || reader->skips || reader->is_discarding ? WS_READING_MORE : WS_READING_TOO_LARGE;
}

/* Unmask a piece of the frame's payload into `to`, and step over it. */
static void
unmask(struct ws_reader *reader, struct ws_bytes *bytes, uint8_t *to, size_t size)
{
    const struct ws_frame *frame = &reader->frame;
    if (frame->is_masked || reader->is_text) {
        static const uint8_t none[4] = { 0 };
        reader->seen |= ws_frame_mask(to, bytes->data, size, frame->is_masked ? frame->key : none,
            frame->size - reader->left);
    } else if (to != bytes->data && size > 0) {
        memcpy(to, bytes->data, size);
    }
    step_over(bytes, size);
    reader->left -= size;
}

static enum ws_reading
finish_control(struct ws_reader *reader, struct span *payload, const uint8_t *data)
{
    reader->in_frame = false;
    *payload = span_from(data, (size_t)reader->frame.size);
    switch (reader->frame.opcode) {
    case WS_FRAME_PING:
        return WS_READING_PING;
    case WS_FRAME_PONG:
        return WS_READING_PONG;
    default:
        return WS_READING_CLOSE;
    }
}

static enum ws_reading
take_control(struct ws_reader *reader, struct ws_bytes *bytes, struct span *payload)
{
    size_t size = reader->left < bytes->size ? (size_t)reader->left : bytes->size;
    uint8_t seen = reader->seen;
    unmask(reader, bytes, &reader->control[reader->frame.size - reader->left], size);
    reader->seen = seen; /* it is no part of the message around it */
    return reader->left > 0 ? WS_READING_MORE : finish_control(reader, payload, reader->control);
}

/* The last frame's payload is whole. */
static enum ws_reading
finish_message(struct ws_reader *reader, struct span message, struct span *payload)
{
    reader->in_message = false;
    if (reader->skips) {
        return WS_READING_MORE;
    }
    if (reader->is_discarding) {
        reader->is_discarding = false;
        return WS_READING_DISCARDED;
    }
    *payload = message;
    bool good = !reader->is_text || reader->seen < 0x80 || utf8_valid(message);
    return good ? WS_READING_MESSAGE : WS_READING_BAD_TEXT;
}

static enum ws_reading
take_data(struct ws_reader *reader, struct ws_bytes *bytes, struct span *payload)
{
    size_t size = reader->left < bytes->size ? (size_t)reader->left : bytes->size;
    bool ends = size == reader->left;
    uint8_t *here = bytes->data;
    if (reader->skips || reader->is_discarding) {
        step_over(bytes, size);
        reader->left -= size;
    } else if (ends && reader->frame.is_final && reader->message.size == 0) {
        unmask(reader, bytes, here, size);
        reader->in_frame = false;
        return finish_message(reader, span_from(here, size), payload);
    } else {
        uint8_t *place = buf_reserve(&reader->message, size);
        if (place == NULL) {
            return WS_READING_NO_MEMORY;
        }
        unmask(reader, bytes, place, size);
        buf_commit(&reader->message, size);
    }
    reader->in_frame = !ends;
    if (!ends || !reader->frame.is_final) {
        return WS_READING_MORE;
    }
    reader->is_delivered = true;
    return finish_message(reader, buf_span(&reader->message), payload);
}

enum ws_reading
ws_reader_next(struct ws_reader *reader, struct ws_bytes *bytes, struct span *payload)
{
    enum ws_reading result = WS_READING_MORE;
    if (reader->is_delivered) {
        forget_message(reader);
    }
    while (result == WS_READING_MORE) {
        if (!reader->in_frame) {
            switch (take_head(reader, bytes)) {
            case WS_FRAME_PART:
                return WS_READING_MORE;
            case WS_FRAME_MALFORMED:
                return WS_READING_MALFORMED;
            case WS_FRAME_OK:
                result = enter(reader);
                break;
            }
        }
        if (result == WS_READING_MORE) {
            result = ws_frame_is_control(&reader->frame) ? take_control(reader, bytes, payload)
                                                         : take_data(reader, bytes, payload);
        }
        if (result == WS_READING_MORE && reader->in_frame) {
            return result; /* the rest has not come */
        }
    }
    return result;
}

/* Append the head of `frame`, and as much of its payload as there is. */
static void
save_frame(struct buf *out, const struct ws_frame *frame, struct span payload)
{
    uint8_t *head = buf_reserve(out, WS_FRAME_HEAD_MAX + payload.size);
    if (head == NULL) {
        return;
    }
    uint8_t *place = ws_frame_write_head(head, frame->opcode, (size_t)frame->size, frame->key);
    head[0] = frame->is_final ? head[0] : frame->opcode;
    (void)ws_frame_mask(place, payload.data, payload.size, frame->key, 0);
    buf_commit(out, (size_t)(place - head) + payload.size);
}

void
ws_reader_save_message(struct buf *out, struct span message)
{
    const struct ws_frame frame = {
        .opcode = WS_FRAME_BINARY, .is_final = true, .size = message.size
    };
    save_frame(out, &frame, message);
}

void
ws_reader_save(const struct ws_reader *reader, struct buf *out)
{
    CHECK(reader->from_client);
    if (reader->in_message) {
        const struct ws_frame begun = {
            .opcode = reader->is_text ? WS_FRAME_TEXT : WS_FRAME_BINARY,
            .size = reader->message.size,
        };
        save_frame(out, &begun, buf_span(&reader->message));
    }
    if (!reader->in_frame) {
        buf_add(out, span_from(reader->head, reader->head_size));
        return;
    }
    size_t taken = (size_t)(reader->frame.size - reader->left);
    if (ws_frame_is_control(&reader->frame)) {
        save_frame(out, &reader->frame, span_from(reader->control, taken));
        return;
    }
    /* The rest of the frame becomes a fragment of its own, whose key continues the mask. */
    struct ws_frame rest = {
        .opcode = WS_FRAME_CONTINUATION,
        .is_final = reader->frame.is_final,
        .size = reader->left,
    };
    for (size_t i = 0; i < sizeof(rest.key); i++) {
        rest.key[i] = reader->frame.key[(taken + i) % sizeof(rest.key)];
    }
    save_frame(out, &rest, SPAN_NONE);
}
