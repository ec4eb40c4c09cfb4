/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_configuration.c - /config, and /transport/endpoints: what the program was told, and where it listens. */
#include <inttypes.h>
#include <stdio.h>

#include "admin/monitor/monitor_page.h"

#define ENDPOINT_SIZE_MAX 320

/* A text, as the reference has it. */
static void
put_version(const struct monitor_page *page, struct json_writer *json)
{
    char text[24];
    (void)snprintf(text, sizeof(text), "%" PRIu64, page->view->configuration.version);
    json_put_text(json, "configuration_version", text);
}

void
monitor_write_configuration(struct monitor_page *page)
{
    const struct monitor_configuration *configuration = &page->view->configuration;
    struct json_writer *json = &page->json;
    json_put_object(json, "configuration");
    json_put_text(json, "federation_mode", page->view->federation_mode);
    json_put_object(json, "policies");
    json_put_u64(json, "total", configuration->policies);
    json_put_u64(json, "active", configuration->policies_active);
    monitor_put_number(json, "compliance_percent", configuration->compliance_percent);
    json_end_object(json);
    json_put_object(json, "version_info");
    put_version(page, json);
    monitor_put_time(json, "last_update", configuration->changed_at);
    json_put_u64(json, "pending_changes", configuration->pending_changes);
    json_end_object(json);
    json_put_object(json, "validation");
    monitor_put_texts(json, "errors", &configuration->errors);
    json_end_object(json);
    json_end_object(json);
}

void
monitor_write_policies(struct monitor_page *page)
{
    const struct monitor_configuration *configuration = &page->view->configuration;
    struct json_writer *json = &page->json;
    json_put_object(json, "policies");
    json_put_text(json, "federation_mode", page->view->federation_mode);
    json_put_u64(json, "total_policies", configuration->policies);
    json_put_u64(json, "active_policies", configuration->policies_active);
    monitor_put_number(json, "compliance_percent", configuration->compliance_percent);
    json_end_object(json);
}

void
monitor_write_validation(struct monitor_page *page)
{
    const struct monitor_configuration *configuration = &page->view->configuration;
    struct json_writer *json = &page->json;
    json_put_object(json, "validation");
    json_put_bool(json, "is_valid", configuration->errors.count == 0);
    monitor_put_texts(json, "errors", &configuration->errors);
    monitor_put_texts(json, "warnings", &configuration->warnings);
    put_version(page, json);
    json_end_object(json);
}

/* ---- Ports ---- */

void
monitor_write_listeners(struct monitor_page *page)
{
    const struct monitor_view *view = page->view;
    struct json_writer *json = &page->json;
    json_put_object(json, "transport_endpoints");
    monitor_put_time(json, "last_updated", view->started_at);
    json_put_array(json, "assignments");
    for (size_t i = 0; i < view->listener_count; i++) {
        const struct monitor_listener *listener = &view->listeners[i];
        char endpoint[ENDPOINT_SIZE_MAX];
        bool is_ipv6 = span_find(listener->host, ':') < listener->host.size;
        (void)snprintf(endpoint, sizeof(endpoint), is_ipv6 ? "%s://[%.*s]:%u" : "%s://%.*s:%u",
            listener->protocol, SPAN_ARGS(listener->host), (unsigned)listener->port);
        json_begin_object(json);
        json_put_text(json, "connection_type", listener->connection_type);
        json_put_text(json, "protocol", listener->protocol);
        json_put_string(json, "host", listener->host);
        json_put_u64(json, "port", listener->port);
        json_put_text(json, "endpoint", endpoint);
        json_end_object(json);
    }
    json_end_array(json);
    json_end_object(json);
}
