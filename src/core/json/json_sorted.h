/* SPDX-License-Identifier: Apache-2.0 */
/* json_sorted.h - one text for each JSON value, for digests and signatures: members in the order of their keys, and no white space. */
#ifndef CORE_JSON_JSON_SORTED_H
#define CORE_JSON_JSON_SORTED_H

#include "base/buf.h"
#include "core/json/json_scan.h"

enum json_form : uint8_t {
    /* As Python's json.dumps(value, sort_keys=True, separators=(",", ":")). Numbers stay as they are. */
    JSON_FORM_ASCII = 0,
    /* The same with strings in UTF-8. For a text from orjson, it is what orjson writes with sorted keys. */
    JSON_FORM_UTF8,
    /* What orjson writes after reading any text: also numbers have its form, and of equal keys the last counts. */
    JSON_FORM_REREAD,
};

/*
 * Append the document, which has no opaque values. If it is an object, its members named `without` are left out; empty: none.
 * `arena` is scratch; without memory `out` overflows.
 */
void json_write_sorted(struct buf *out, const struct json_doc *doc, enum json_form form,
    struct span without, struct arena *arena);

#endif
