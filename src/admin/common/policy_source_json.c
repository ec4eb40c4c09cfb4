/* SPDX-License-Identifier: Apache-2.0 */
/* policy_source_json.c - the path of an included file is as `include` writes it. */
#include "admin/common/policy_source_json.h"

#include "admin/common/admin_json.h"

json_t *
policy_source_json(const struct policy_yaml *loaded)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent sent = policy_yaml_texts(loaded, parts);
    json_t *includes = json_array();
    for (size_t i = 0; i < sent.include_count; i++) {
        (void)json_array_append_new(includes,
            json_pack("{s:s,s:o}", "path", parts[i].path, "text", admin_text(parts[i].text)));
    }
    return json_pack("{s:o,s:o}", "text", admin_text(sent.text), "includes", includes);
}

struct policy_yaml_sent
policy_source_json_read(
    const json_t *source, const char *name, struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX])
{
    const json_t *includes = json_object_get(source, "includes");
    struct policy_yaml_sent sent = {
        .name = name, .text = span_from_text(admin_get_text(source, "text")), .includes = parts
    };
    for (size_t i = 0; i < json_array_size(includes) && i < POLICY_YAML_INCLUDES_MAX; i++) {
        const json_t *part = json_array_get(includes, i);
        parts[sent.include_count++] = (struct policy_yaml_part){ admin_get_text(part, "path"),
            span_from_text(admin_get_text(part, "text")) };
    }
    return sent;
}
