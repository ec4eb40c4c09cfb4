/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_absent.c - pages of systems that neither program has, or a node alone: off, they say so as the reference does. */
#include "admin/monitor/monitor_page.h"

static void
write_off(struct monitor_page *page, const char *system, const char *key)
{
    monitor_begin(&page->json, system);
    monitor_put_bool(&page->json, key, false);
    json_end_object(&page->json);
}

void
monitor_write_persistence(struct monitor_page *page)
{
    write_off(page, "persistence_snapshots", "enabled");
}

/* "key":{"enabled":false,"generated_at":now … to which the caller adds the rest, and the end. */
static void
begin_off(struct monitor_page *page, const char *key)
{
    monitor_begin(&page->json, key);
    monitor_put_bool(&page->json, "enabled", false);
    monitor_put_time(&page->json, "generated_at", page->view->now.wall);
}

/* false: this program has no such part. */
static bool
write_own(struct monitor_page *page, const char *key,
    void (*write)(void *owner, struct json_writer *json))
{
    if (write == NULL) {
        return false;
    }
    monitor_begin(&page->json, key);
    monitor_put_time(&page->json, "generated_at", page->view->now.wall);
    write(page->monitor->source.owner, &page->json);
    json_end_object(&page->json);
    return true;
}

static void
put_no_items(struct json_writer *json, const char *key)
{
    monitor_begin_list(json, key);
    json_end_array(json);
}

void
monitor_write_discovery_summary(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    if (write_own(page, "summary_export", page->monitor->source.write_summary_export)) {
        return;
    }
    begin_off(page, "summary_export");
    monitor_put_count(json, "exports_total", 0);
    monitor_put_count(json, "summaries_exported", 0);
    monitor_put_count(json, "last_export_count", 0);
    put_no_items(json, "last_export_namespaces");
    put_no_items(json, "per_namespace");
    json_end_object(json);
}

void
monitor_write_discovery_cache(struct monitor_page *page)
{
    static const char *const kinds[] = { "functions", "topics", "queues", "services", "caches",
        "cache_profiles", "nodes" };
    struct json_writer *json = &page->json;
    begin_off(page, "resolver_cache");
    put_no_items(json, "namespaces");
    monitor_begin(json, "entry_counts");
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        monitor_put_count(json, kinds[i], 0);
    }
    json_end_object(json);
    json_end_object(json);
    if (write_own(page, "summary_cache", page->monitor->source.write_summary_cache)) {
        return;
    }
    begin_off(page, "summary_cache");
    put_no_items(json, "namespaces");
    monitor_begin(json, "entry_counts");
    monitor_put_count(json, "summaries", 0);
    json_end_object(json);
    json_end_object(json);
}

/* A node has one; a bridge answers no client, and shows nothing to anybody. */
void
monitor_write_discovery_policy(struct monitor_page *page)
{
    const struct monitor_source *source = &page->monitor->source;
    struct json_writer *json = &page->json;
    if (write_own(page, "policy", source->write_namespaces)) {
        return;
    }
    begin_off(page, "policy");
    monitor_put_bool(json, "default_allow", true);
    monitor_put_count(json, "rule_count", 0);
    put_no_items(json, "rules");
    put_no_items(json, "audit_entries");
    monitor_put_count(json, "audit_total", 0);
    put_no_items(json, "access_entries");
    monitor_put_count(json, "access_total", 0);
    json_end_object(json);
}

void
monitor_write_discovery_lag(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    monitor_begin(json, "lag");
    monitor_put_time(json, "generated_at", page->view->now.wall);
    monitor_put_bool(json, "resolver_enabled", false);
    const struct monitor_source *source = &page->monitor->source;
    if (source->write_export_lag != NULL) {
        source->write_export_lag(source->owner, json);
    } else {
        monitor_put_bool(json, "summary_export_enabled", false);
    }
    json_end_object(json);
}

void
monitor_write_dns(struct monitor_page *page)
{
    write_off(page, "dns_gateway", "enabled");
}
