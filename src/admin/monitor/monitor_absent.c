/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_absent.c - pages of systems that neither program has, or a node alone: off, they say so as the reference does. */
#include "admin/monitor/monitor_page.h"

void
monitor_write_off(struct monitor_page *page)
{
    json_put_object(&page->json, page->subject);
    json_put_bool(&page->json, "enabled", false);
    json_end_object(&page->json);
}

/* A part of discovery. `write` NULL: this program lacks it, and `empty` has its other members. */
static void
write_part(struct monitor_page *page, const char *key,
    void (*write)(void *owner, struct json_writer *json), const char *empty)
{
    json_put_object(&page->json, key);
    if (write == NULL) {
        json_put_bool(&page->json, "enabled", false);
    }
    monitor_put_time(&page->json, "generated_at", page->view->now.wall);
    if (write == NULL) {
        json_write_part(&page->json, span_from_text(empty), true);
    } else {
        write(page->monitor->source.owner, &page->json);
    }
    json_end_object(&page->json);
}

void
monitor_write_discovery_summary(struct monitor_page *page)
{
    write_part(page, "summary_export", page->monitor->source.write_summary_export,
        ",\"exports_total\":0,\"summaries_exported\":0,\"last_export_count\":0,"
        "\"last_export_namespaces\":[],\"per_namespace\":[]");
}

void
monitor_write_discovery_cache(struct monitor_page *page)
{
    write_part(page, "resolver_cache", NULL,
        ",\"namespaces\":[],\"entry_counts\":{\"functions\":0,\"topics\":0,\"queues\":0,"
        "\"services\":0,\"caches\":0,\"cache_profiles\":0,\"nodes\":0}");
    write_part(page, "summary_cache", page->monitor->source.write_summary_cache,
        ",\"namespaces\":[],\"entry_counts\":{\"summaries\":0}");
}

/* A node has one; a bridge answers no client, and shows nothing to anybody. */
void
monitor_write_discovery_policy(struct monitor_page *page)
{
    write_part(page, "policy", page->monitor->source.write_namespaces,
        ",\"default_allow\":true,\"rule_count\":0,\"rules\":[],\"audit_entries\":[],"
        "\"audit_total\":0,\"access_entries\":[],\"access_total\":0");
}

void
monitor_write_discovery_lag(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    json_put_object(json, "lag");
    monitor_put_time(json, "generated_at", page->view->now.wall);
    json_put_bool(json, "resolver_enabled", false);
    const struct monitor_source *source = &page->monitor->source;
    if (source->write_export_lag != NULL) {
        source->write_export_lag(source->owner, json);
    } else {
        json_put_bool(json, "summary_export_enabled", false);
    }
    json_end_object(json);
}
