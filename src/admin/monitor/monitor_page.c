/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_page.c - the words that pages are written with. */
#include "admin/monitor/monitor_page.h"

#include "core/wire/message.h"

void
monitor_refuse(struct monitor_page *page, uint16_t status, const char *message)
{
    page->refusal = (struct monitor_refusal){ .status = status, .message = message };
}

void
monitor_refuse_memory(struct monitor_page *page)
{
    monitor_refuse(page, 500, "no memory for the answer");
}

void
monitor_put_number(struct json_writer *json, const char *key, struct monitor_number number)
{
    json_write_key(json, key);
    if (number.known) {
        json_write_seconds(json, number.billionths);
    } else {
        json_write_null(json);
    }
}

void
monitor_put_time(struct json_writer *json, const char *key, struct wall at)
{
    monitor_put_number(
        json, key, (struct monitor_number){ .known = at.ns != 0, .billionths = at.ns });
}

void
monitor_put_health(struct json_writer *json, const char *key, enum monitor_health health)
{
    json_put_text(json, key, monitor_health_name(health));
}

void
monitor_put_texts(struct json_writer *json, const char *key, const struct text_list *texts)
{
    json_write_key(json, key);
    text_list_encode(json, texts);
}
