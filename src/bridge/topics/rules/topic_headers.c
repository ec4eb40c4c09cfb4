/* SPDX-License-Identifier: Apache-2.0 */
/* topic_headers.c - see topic_headers.h. */
#include "bridge/topics/rules/topic_headers.h"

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

void
topic_headers_destroy(struct bridge *bridge)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    while (transit->origin_header_count > 0) {
        mem_give_copy(&bridge->mem, transit->origin_headers[--transit->origin_header_count]);
    }
}

/* false: no memory. */
static bool
add_origin_header(struct bridge *bridge, struct span name)
{
    struct bridge_transit *transit = &bridge->topics.transit;
    if (text_list_has(
            &(struct text_list){ transit->origin_headers, transit->origin_header_count }, name)) {
        return true;
    }
    if (transit->origin_header_count == ORIGIN_HEADERS_MAX) {
        LOG_WARN(bridge->log, "topics.too_many_origin_headers", LOG_SPAN("header", name),
            LOG_TEXT("advice", "use at most 16 names for origin_header: a second way can "
                               "bring a forged header of this name"));
        return true;
    }
    const struct span copy = mem_copy(&bridge->mem, name);
    if (copy.size > 0) {
        transit->origin_headers[transit->origin_header_count++] = copy;
    }
    return copy.size > 0;
}

bool
topic_headers_follow_policies(struct bridge *bridge)
{
    topic_headers_destroy(bridge);
    BRIDGE_EACH_LINK (bridge, link) {
        const struct policy *section = policy_section(link_policy(bridge, link), POLICY_TOPICS);
        uint32_t rule_count = section == NULL || link_is_removed(link)
                                  ? 0
                                  : policy_rule_count(section, POLICY_IMPORT);
        for (uint32_t i = 0; i < rule_count; i++) {
            const struct span name = policy_rule_origin_header(section, i);
            if (name.size > 0 && !add_origin_header(bridge, name)) {
                return false;
            }
        }
    }
    return true;
}

enum topic_result
topic_headers_set_origins(struct bridge *bridge, struct span *headers, struct span origin)
{
    const struct bridge_transit *transit = &bridge->topics.transit;
    enum topic_result result = TOPIC_PASSED;
    struct span ignored;
    for (uint32_t i = 0; i < transit->origin_header_count && result == TOPIC_PASSED; i++) {
        result =
            topic_headers_replace(bridge, headers, transit->origin_headers[i], origin, &ignored);
    }
    return result;
}
