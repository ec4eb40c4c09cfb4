/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_chunks.c - size, data, size, data, 0, trailers. Lines end with CR and LF here: whoever takes less sees another end
 * of the body than a proxy before it.
 */
#include "host/http/http_chunks.h"

#include <string.h>

#include "base/ascii.h"

void
http_chunks_begin(struct http_chunks *chunks, size_t start, size_t size_max)
{
    CHECK(size_max <= SIZE_MAX / 32); /* a size has one digit more than it may */
    *chunks = (struct http_chunks){
        .end = start,
        .room = size_max,
        .rest_left = HTTP_CHUNKS_REST_MAX,
    };
}

static enum http_chunks_result
go_to(struct http_chunks *chunks, enum http_chunks_place place)
{
    chunks->place = place;
    return HTTP_CHUNKS_PART;
}

/* Only this byte may come, and leads to `place`. */
static enum http_chunks_result
want(struct http_chunks *chunks, bool is_it, enum http_chunks_place place)
{
    return is_it ? go_to(chunks, place) : HTTP_CHUNKS_MALFORMED;
}

/* A byte that has no meaning, in a line that ends with CR. */
static enum http_chunks_result
skip(struct http_chunks *chunks, uint8_t byte, enum http_chunks_place place)
{
    if ((byte < ' ' && byte != '\t') || byte == 0x7f) {
        return HTTP_CHUNKS_MALFORMED;
    }
    if (chunks->rest_left == 0) {
        return HTTP_CHUNKS_TOO_LARGE;
    }
    chunks->rest_left--;
    return go_to(chunks, place);
}

static enum http_chunks_result
take_size(struct http_chunks *chunks, uint8_t byte)
{
    int digit = ascii_hex_value(byte);
    bool is_first = chunks->place == HTTP_CHUNKS_SIZE_FIRST;
    bool has_leading_zero = chunks->left == 0 && !is_first;
    if (digit < 0 && is_first) {
        return HTTP_CHUNKS_MALFORMED;
    }
    if (digit < 0) {
        bool goes_on = byte == ';' || byte == ' ' || byte == '\t';
        return goes_on ? skip(chunks, byte, HTTP_CHUNKS_EXTENSION)
                       : want(chunks, byte == '\r', HTTP_CHUNKS_SIZE_END);
    }
    chunks->left = chunks->left * 16 + (size_t)digit;
    if (chunks->left > chunks->room) {
        return HTTP_CHUNKS_TOO_LARGE;
    }
    return has_leading_zero ? skip(chunks, byte, HTTP_CHUNKS_SIZE)
                            : go_to(chunks, HTTP_CHUNKS_SIZE);
}

static enum http_chunks_result
take_byte(struct http_chunks *chunks, uint8_t byte)
{
    bool is_cr = byte == '\r';
    bool is_lf = byte == '\n';
    switch (chunks->place) {
    case HTTP_CHUNKS_SIZE_FIRST:
    case HTTP_CHUNKS_SIZE:
        return take_size(chunks, byte);
    case HTTP_CHUNKS_EXTENSION:
        return is_cr ? go_to(chunks, HTTP_CHUNKS_SIZE_END)
                     : skip(chunks, byte, HTTP_CHUNKS_EXTENSION);
    case HTTP_CHUNKS_SIZE_END:
        return want(chunks, is_lf, chunks->left > 0 ? HTTP_CHUNKS_DATA : HTTP_CHUNKS_LINE);
    case HTTP_CHUNKS_DATA:
        return want(chunks, is_cr, HTTP_CHUNKS_DATA_END);
    case HTTP_CHUNKS_DATA_END:
        return want(chunks, is_lf, HTTP_CHUNKS_SIZE_FIRST);
    case HTTP_CHUNKS_LINE:
        return is_cr ? go_to(chunks, HTTP_CHUNKS_END) : skip(chunks, byte, HTTP_CHUNKS_TRAILER);
    case HTTP_CHUNKS_TRAILER:
        return is_cr ? go_to(chunks, HTTP_CHUNKS_TRAILER_END)
                     : skip(chunks, byte, HTTP_CHUNKS_TRAILER);
    case HTTP_CHUNKS_TRAILER_END:
        return want(chunks, is_lf, HTTP_CHUNKS_LINE);
    case HTTP_CHUNKS_END:
        return is_lf ? HTTP_CHUNKS_WHOLE : HTTP_CHUNKS_MALFORMED;
    }
    return HTTP_CHUNKS_MALFORMED;
}

/* Data of a chunk, from `from` to behind what is there already. Returns how many bytes. */
static size_t
take_data(struct http_chunks *chunks, struct buf *in, size_t from)
{
    size_t come = in->size - from;
    size_t size = come < chunks->left ? come : chunks->left;
    memmove(&in->data[chunks->end], &in->data[from], size);
    chunks->end += size;
    chunks->room -= size;
    chunks->left -= size;
    return size;
}

enum http_chunks_result
http_chunks_read(struct http_chunks *chunks, struct buf *in)
{
    enum http_chunks_result result = HTTP_CHUNKS_PART;
    size_t at = chunks->end;
    while (at < in->size && result == HTTP_CHUNKS_PART) {
        if (chunks->place == HTTP_CHUNKS_DATA && chunks->left > 0) {
            at += take_data(chunks, in, at);
        } else {
            result = take_byte(chunks, in->data[at]);
            at++;
        }
    }
    size_t rest = in->size - at;
    if (rest > 0) {
        memmove(&in->data[chunks->end], &in->data[at], rest);
    }
    in->size = chunks->end + rest;
    return result;
}
