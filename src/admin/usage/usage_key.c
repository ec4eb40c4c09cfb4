/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_key.c - describes the function of a call as a JSON object. Its names are for people; its "facts" are the
 * advertisements that policy judged, so that another policy can be tried on them after the function is gone.
 * Facts have the keys of a policy's tests.
 */
#include "admin/usage/usage.h"

#include "core/json/json_put.h"
#include "core/wire/message.h"
#include "host/link/link.h"
#include "policy/provider_class.h"

/* Of an export that merges several functions. */
#define FACTS_MAX 16u

struct route {
    struct span function;
    struct span link_function;
    struct span rule;
    uint32_t fact_count;
    uint64_t classes; /* a bit for each class of an advertisement that may have run the call */
};

static struct route
find_route(const struct rib *rib, const struct call_record *call, struct advertisement *facts)
{
    const struct rib_export *exported = call->direction == POLICY_EXPORT
                                            ? rib_find_export(rib, call->session, call->route_id)
                                            : NULL;
    const struct rib_import *import = call->direction == POLICY_IMPORT
                                          ? rib_find_import(rib, call->session, call->route_id)
                                          : NULL;
    if (exported != NULL) {
        /* A merged export has several sources, and the call knows which function of our cluster has served it. */
        return (struct route){ call->function.size > 0 ? call->function
                                                       : rib_export_source_name(exported),
            rib_export_out(exported).identity.name,
            rib_charged_rule_id(rib, exported, call->export_rule),
            rib_export_facts(exported, facts, FACTS_MAX), 1 };
    }
    if (import != NULL && import->state == RIB_IMPORT_CANDIDATE) {
        facts[0] = rib_import_announced(import);
        return (struct route){ rib_import_out(import).identity.name, facts[0].identity.name,
            rib_import_rule_id(rib, import), 1, import->classes };
    }
    return (struct route){ .function = call->function };
}

static void
write_list(struct json_writer *json, const char *key, const struct text_list *list)
{
    json_write_key(json, key);
    text_list_encode(json, list);
}

static void
write_facts(struct json_writer *json, const struct advertisement *facts)
{
    json_begin_object(json);
    json_put_optional(json, "function", facts->identity.name);
    json_put_optional(json, "function_id", facts->identity.function_id);
    json_put_nonempty(json, "namespace", facts->namespace);
    json_put_optional(json, "version", facts->identity.version_text);
    write_list(json, "tags", &facts->tags);
    write_list(json, "resources", &facts->resources);
    json_put_optional(json, "scope", facts->scope);
    json_put_optional(json, "origin", facts->origin);
    write_list(json, "path", &facts->path);
    json_put_optional(json, "spec_digest", facts->spec_digest);
    json_end_object(json);
}

/* The oldest classes stand for those that the key has no room for. */
static void
write_classes(struct json_writer *json, const struct advertisement *route, uint64_t wanted)
{
    struct provider_classes classes;
    const size_t start = json->buf->size;
    provider_classes_begin(&classes, route);
    do {
        if ((wanted >> classes.index & 1) == 0) {
            continue;
        }
        size_t size = json->buf->size;
        write_facts(json, &classes.one);
        if (size > start && json->buf->size - start > USAGE_KEY_SIZE_MAX / 2) {
            json->buf->size = size;
            return;
        }
    } while (provider_classes_next(&classes));
}

struct usage_key
usage_key_write(struct buf *out, const struct admin_bridge *admin, const struct call_record *call,
    bool is_named)
{
    struct advertisement facts[FACTS_MAX];
    struct route route = { .function = is_named ? call->function : SPAN_NONE };
    struct bridge_link_stats link = { .name = SPAN_NONE };
    struct json_writer json = json_write_into(out);
    if (call->session != SESSION_NONE) {
        /* A call without a caller may outlive its link, whose index another one has by now. */
        link = bridge_session_stats(admin->bridge, bridge_has_session(admin->bridge, call->session)
                                                       ? call->session
                                                       : session_id_link(call->session));
        route = is_named ? find_route(bridge_rib(admin->bridge), call, facts) : route;
    }
    buf_reset(out);
    json_begin_object(&json);
    json_put_optional(&json, "link", session_name_link(link.name));
    if (session_name_link(link.name).size < link.name.size) {
        json_put_string(&json, "member", link.name);
    }
    json_put_optional(&json, "federation", link.federation);
    json_put_optional(
        &json, "direction", call->direction == POLICY_EXPORT ? SPAN("export") : SPAN("import"));
    struct usage_key key = { .link_size = out->size,
        .link = link.name,
        .function = route.function,
        .link_function = route.link_function,
        .origin = route.fact_count > 0 && facts[0].path.count > 1 ? facts[0].origin : SPAN_NONE,
        .is_routed = route.fact_count > 0 };
    json_put_optional(&json, "function", route.function);
    key.function_size = out->size;
    json_put_optional(&json, "link_function", route.link_function);
    json_put_optional(&json, "rule", route.rule);
    key.names_size = out->size;
    json_put_array(&json, "facts");
    size_t facts_at = out->size;
    for (uint32_t i = 0;
         route.fact_count <= FACTS_MAX && i < route.fact_count && out->size <= USAGE_KEY_SIZE_MAX;
         i++) {
        write_classes(&json, &facts[i], route.classes);
    }
    if (out->size > USAGE_KEY_SIZE_MAX) {
        out->size = facts_at;
    }
    buf_add_text(out, "]}");
    if (out->overflowed) {
        return (struct usage_key){ .text = SPAN_NONE };
    }
    key.text = buf_span(out);
    return key;
}
