/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_reader.h - a stream of bytes becomes messages and control frames (RFC 6455 5).
 *
 * Bytes come in any pieces and are unmasked where they stand. A message that is whole in one piece is never copied; of
 * others the payload is collected. A text has to be UTF-8.
 */
#ifndef HOST_WS_WS_READER_H
#define HOST_WS_WS_READER_H

#include "base/buf.h"
#include "host/ws/ws_frame.h"

enum ws_reading {
    WS_READING_MORE = 0, /* all bytes are used up */
    WS_READING_MESSAGE,  /* a whole one, text or binary */
    WS_READING_PING,
    WS_READING_PONG,
    WS_READING_CLOSE,
    WS_READING_MALFORMED, /* this is no stream of frames, or not of this peer: nothing more can be read */
    WS_READING_TOO_LARGE, /* the message; then ws_reader_skip() */
    WS_READING_DISCARDED, /* the end of a message that was too large, with `discards_large` */
    WS_READING_BAD_TEXT,  /* the message is a text, but not UTF-8 */
    WS_READING_NO_MEMORY, /* for the message; then ws_reader_skip() */
};

/* What has come and is not read yet. */
struct ws_bytes {
    uint8_t *data;
    size_t size;
};

struct ws_reader {
    size_t message_size_max;
    bool from_client; /* then frames must be masked, else they must not */
    bool skips;
    bool discards_large; /* instead of WS_READING_TOO_LARGE */
    bool is_discarding;  /* the current message */
    bool in_frame;       /* its head is read */
    bool in_message;     /* a frame of it was read that was not the last one */
    bool is_text;        /* the message */
    bool is_delivered;   /* `message` was handed out */
    uint8_t seen;        /* all bytes of the message, or-ed together */
    uint8_t head_size;   /* of the bytes in `head` */
    uint8_t head[WS_FRAME_HEAD_MAX];
    uint8_t control[WS_FRAME_CONTROL_MAX];
    struct ws_frame frame;
    uint64_t left;      /* of the frame's payload */
    struct buf message; /* its payload so far */
};

void ws_reader_init(
    struct ws_reader *reader, struct mem *mem, size_t message_size_max, bool from_client);
void ws_reader_destroy(struct ws_reader *reader);

/* What comes next in *bytes, which then begins behind it. The payload lives until the next call. */
MUST_CHECK enum ws_reading ws_reader_next(
    struct ws_reader *reader, struct ws_bytes *bytes, struct span *payload);

/* From now on messages are thrown away, however long they are; control frames still come. */
void ws_reader_skip(struct ws_reader *reader);

/*
 * In the middle of a long message: where its next bytes may be put at once, at most *size, so that they need no copy.
 * NULL: put them anywhere.
 */
uint8_t *ws_reader_place(struct ws_reader *reader, size_t *size);

/* Append a client's frame with this message. */
void ws_reader_save_message(struct buf *out, struct span message);

/* Append bytes that bring a new reader to where this one is in a client's stream, and that deliver no message. */
void ws_reader_save(const struct ws_reader *reader, struct buf *out);

#endif
