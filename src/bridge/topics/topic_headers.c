/* SPDX-License-Identifier: Apache-2.0 */
/* topic_headers.c - see topic_headers.h. */
#include "bridge/topics/topic_headers.h"

#include "core/json/json_put.h"

enum topic_result
topic_headers_replace(struct bridge *bridge, struct span *headers, struct span name,
    struct span text, struct span *former)
{
    struct json_doc doc;
    *former = SPAN_NONE;
    if (text.size == 0 && span_equal(*headers, SPAN("{}"))) {
        return TOPIC_PASSED;
    }
    if (headers->size > PUBLICATION_HEADERS_MAX) {
        return TOPIC_TOO_LARGE;
    }
    enum json_result scanned = json_scan(*headers, NULL, 0, &bridge->tape, &doc, NULL);
    if (scanned != JSON_OK || json_kind_of(&doc, 0) != JSON_KIND_OBJECT) {
        return scanned == JSON_NO_MEMORY ? TOPIC_NO_MEMORY : TOPIC_INVALID;
    }
    struct json_writer writer = json_write_anew(&bridge->out);
    json_begin_object(&writer);
    JSON_EACH_MEMBER (&doc, 0, key, value) {
        if (!json_text_is(&doc, key, name)) {
            json_write_raw(&writer, json_raw(&doc, key));
            json_write_part(&writer, SPAN(":"), false);
            json_write_raw(&writer, json_raw(&doc, value));
        } else if (json_kind_of(&doc, value) == JSON_KIND_STRING) {
            *former = json_read_text(&doc, value, &bridge->arena);
        }
    }
    if (text.size > 0) {
        json_write_key_span(&writer, name);
        json_write_string(&writer, text);
    }
    json_end_object(&writer);
    *headers = bridge_composed(bridge);
    return headers->size > 0 ? TOPIC_PASSED : TOPIC_NO_MEMORY;
}
