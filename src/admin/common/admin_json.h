/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_json.h - what both ends of the admin interface share: its values as JSON, and how much may be sent to it.
 */
#ifndef ADMIN_ADMIN_JSON_H
#define ADMIN_ADMIN_JSON_H

#include <jansson.h>

#include "admin/common/json_memory.h"
#include "base/buf.h"
#include "base/instant.h"
#include "core/wire/function.h"
#include "host/tls/tls_list.h"

/* Of a request by whoever has the token: policy files. */
#define ADMIN_BODY_SIZE_MAX ((size_t)16 * 1024 * 1024)

/* Append `json` as compact text, and take it. false: it is NULL, or the task has lacked memory (json_memory.h). */
MUST_CHECK bool admin_dump(struct buf *out, json_t *json);

/* The same as a text for free(), and with exact numbers; `json` stays the caller's. */
MUST_CHECK char *admin_dump_text(const json_t *json);

/* NULL: it is not JSON, or there was no memory. */
static inline json_t *
admin_parse(struct span text)
{
    /* Without memory, the parser can drop bytes of a string and still succeed. */
    return json_memory_keep(json_loadb((const char *)text.data, text.size, 0, NULL));
}

/* The text, or what printable.h makes of one that is not UTF-8. */
json_t *admin_text(struct span text);
json_t *admin_text_or_null(struct span text); /* null: empty */
/* The same for C strings; NULL is empty. */
json_t *admin_string(const char *text);
json_t *admin_string_or_null(const char *text);
json_t *admin_u64(uint64_t value);
json_t *admin_seconds(uint64_t duration_ns);
json_t *admin_time(struct wall time);
json_t *admin_time_or_null(struct wall at); /* null: 0 */
json_t *admin_texts(const struct text_list *list);

/* A member that is a text; otherwise "". */
struct span admin_get_span(const json_t *object, const char *key);
const char *admin_get_text(const json_t *object, const char *key);

/* {name: count} of those that are not 0. */
json_t *admin_counts(const uint64_t *counts, uint32_t count, const char *(*name)(uint32_t index));

/*
 * {"kind", "subject", "issuer", "names", "serial", "fingerprint", "not_before", "not_after", "days_left"}. The last two are
 * null when it does not say.
 */
json_t *certificate_json(const struct tls_item *item, struct wall now);

#endif
