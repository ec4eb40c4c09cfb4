/* SPDX-License-Identifier: Apache-2.0 */
/* facts_json.c - reads what admin/usage/usage_key.c writes. */
#include "admin/common/facts_json.h"

#include "admin/common/admin_json.h"

static struct text_list
read_list(const json_t *facts, const char *key, struct span items[LIST_COUNT_MAX])
{
    const json_t *list = json_object_get(facts, key);
    uint32_t count = 0;
    for (; count < json_array_size(list) && count < LIST_COUNT_MAX; count++) {
        const json_t *item = json_array_get(list, count);
        items[count] = span_from(json_string_value(item), json_string_length(item));
    }
    return (struct text_list){ items, count };
}

bool
facts_json_read(const json_t *facts, struct facts_lists *lists, struct advertisement *advertisement)
{
    *advertisement = (struct advertisement){
        .identity = { .name = admin_get_span(facts, "function"),
            .function_id = admin_get_span(facts, "function_id"),
            .version_text = admin_get_span(facts, "version") },
        .namespace = admin_get_span(facts, "namespace"),
        .tags = read_list(facts, "tags", lists->tags),
        .resources = read_list(facts, "resources", lists->resources),
        .path = read_list(facts, "path", lists->path),
        .scope = admin_get_span(facts, "scope"),
        .origin = admin_get_span(facts, "origin"),
        .spec_digest = admin_get_span(facts, "spec_digest"),
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
        .preference = ADVERTISEMENT_PREFERENCE_DEFAULT,
    };
    return version_parse(advertisement->identity.version_text, &advertisement->identity.version);
}
