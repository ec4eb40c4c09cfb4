/* SPDX-License-Identifier: Apache-2.0 */
/* certificate_json.c - see certificate_json.h. */
#include "admin/common/certificate_json.h"

#include "admin/common/admin_json.h"

static json_t *
text(const char *text)
{
    return admin_text(span_from_text(text));
}

json_t *
certificate_json(const struct tls_item *item, struct wall now)
{
    bool ends = item->end.ns != INT64_MAX;
    json_t *json = json_pack("{s:s,s:o,s:o,s:o,s:o,s:o}", "kind", tls_item_kind_name(item->kind),
        "subject", text(item->subject), "issuer", text(item->issuer), "names", text(item->names),
        "serial", text(item->serial), "fingerprint", text(item->fingerprint));
    (void)json_object_set_new(json, "not_before", admin_time(item->start));
    (void)json_object_set_new(json, "not_after", ends ? admin_time(item->end) : json_null());
    (void)json_object_set_new(
        json, "days_left", ends ? json_integer(tls_days_left(item->end, now)) : json_null());
    return json;
}
