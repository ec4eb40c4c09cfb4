/* SPDX-License-Identifier: Apache-2.0 */
/* summary.c - counting the endpoints of each name, and the reference's ServiceSummary. */
#include "node/discovery/summary.h"

#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

struct span
summary_namespace(struct span name)
{
    struct span namespace = function_namespace(name);
    return namespace.size == 0 ? name : namespace;
}

bool
summary_is_selected(const struct text_list *namespaces, struct span name)
{
    bool selected = namespaces->count == 0;
    for (uint32_t i = 0; !selected && i < namespaces->count; i++) {
        selected = commands_in_namespace(namespaces->items[i], summary_namespace(name));
    }
    return selected;
}

int
summary_compare(const void *a, const void *b)
{
    const struct summary *x = a;
    const struct summary *y = b;
    int order = span_compare(summary_namespace(x->service_id), summary_namespace(y->service_id));
    order = order != 0 ? order : span_compare(x->service_id, y->service_id);
    return order != 0 ? order : span_compare(x->cluster_id, y->cluster_id);
}

bool
summary_next(struct member *member, size_t *cursor, struct instant now, struct summary *summary)
{
    const struct catalog *catalog = member_catalog(member);
    const struct catalog_entry *entry;
    *summary = (struct summary){ .cluster_id = member_config_of(member)->cluster_id };
    while (summary->endpoint_count == 0 && (entry = catalog_next(catalog, cursor)) != NULL) {
        summary->service_id = identity_name(entry->identity);
        /* The first endpoint of a name stands for all. */
        if (catalog_next_named(catalog, summary->service_id, NULL) != entry) {
            continue;
        }
        for (; entry != NULL; entry = catalog_next_named(catalog, summary->service_id, entry)) {
            bool alive = catalog_entry_alive(entry, now);
            summary->endpoint_count += alive;
            summary->usable_count += alive && member_is_usable(member, entry);
        }
    }
    return summary->endpoint_count > 0;
}

void
summary_write(struct json_writer *writer, const struct summary *summary,
    const struct summary_context *context)
{
    if (summary->json.size > 0) {
        json_write_raw(writer, summary->json);
        return;
    }
    const struct namespace_rule *rule =
        namespaces_decide_source(context->namespaces, summary->service_id, summary->cluster_id)
            .rule;
    json_begin_object(writer);
    json_put_string(writer, "namespace", summary_namespace(summary->service_id));
    json_put_string(writer, "service_id", summary->service_id);
    message_write_list(
        writer, "regions", &(struct text_list){ &context->region, context->region.size > 0 });
    json_put_u64(writer, "endpoint_count", summary->endpoint_count);
    struct span impaired = summary->usable_count > 0 ? SPAN("degraded") : SPAN("unavailable");
    json_put_string(writer, "health_band",
        summary->usable_count == summary->endpoint_count ? SPAN("healthy") : impaired);
    /* A constant in the reference too. */
    json_put_raw(writer, "latency_band_ms", SPAN("[0,0]"));
    json_put_seconds(writer, "ttl_seconds", (int64_t)context->ttl_ns);
    json_put_seconds(writer, "generated_at", context->now.ns);
    json_put_string(writer, "source_cluster", summary->cluster_id);
    json_put_nonempty(writer, "scope", context->scope);
    json_put_nonempty(writer, "policy_version", rule == NULL ? SPAN_NONE : rule->policy_version);
    json_end_object(writer);
}
