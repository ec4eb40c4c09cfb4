/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_stream.h - responses that grow with the tables, written in small steps so that the loop keeps serving calls.
 *
 * The engine may run between any two steps. A stream therefore keeps cursors and copies, never pointers into the engine or
 * the request.
 */
#ifndef ADMIN_COMMON_ADMIN_STREAM_H
#define ADMIN_COMMON_ADMIN_STREAM_H

#include "admin/admin.h"
#include "base/arena.h"
#include "core/json/json_put.h"

/* The first member of a route's own state. */
struct admin_stream {
    struct http_stream http;
    bool (*step)(void *state);
    void (*release)(void *state); /* frees what the state owns; or NULL */
    const void *admin;            /* the route's `self` */
    struct now now;               /* of this step */
    struct json_writer json;      /* the output; json.buf takes other formats */
    struct mem mem;
    struct arena arena; /* freed with the stream */
};

/*
 * Answer by calling `step` until it returns false. A step does well under a millisecond of work. `admin` begins with a
 * struct admin. Returns `size` zeroed bytes of state that begin with the stream; NULL: answered with 500.
 */
MUST_CHECK void *admin_stream_create(
    const void *admin, const struct admin_call *call, size_t size, bool (*step)(void *state));

/* Write `{...members, "key": [`. Takes `members`, an object; it may be empty. */
void admin_stream_begin_list(struct admin_stream *stream, json_t *members, const char *key);

/* admin_stream_create() for a state that starts zeroed, and an answer that begins with `{"key": [`. */
void admin_stream_list(const void *admin, const struct admin_call *call, size_t size,
    bool (*step)(void *state), const char *key);

/* Write a value, and take it. NULL, for lack of memory, fails the response. */
void admin_stream_add(struct admin_stream *stream, json_t *value);

/* Write the members of an object, and take it. */
void admin_stream_add_members(struct admin_stream *stream, json_t *members);

/* Write `], ...members}` and a newline. Takes `members`. Returns false, as the last step does. */
bool admin_stream_end_list(struct admin_stream *stream, json_t *members);

/* A copy of a text of the request. */
struct span admin_stream_copy(struct admin_stream *stream, struct span text);

#endif
