/* SPDX-License-Identifier: Apache-2.0 */
/* certificate_json.c - see certificate_json.h. */
#include "admin/common/certificate_json.h"

#include "admin/common/admin_json.h"

json_t *
certificate_json(const struct tls_item *item, struct wall now)
{
    bool ends = item->end.ns != INT64_MAX;
    return json_pack("{s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "kind",
        tls_item_kind_name(item->kind), "subject", admin_string(item->subject), "issuer",
        admin_string(item->issuer), "names", admin_string(item->names), "serial",
        admin_string(item->serial), "fingerprint", admin_string(item->fingerprint), "not_before",
        admin_time(item->start), "not_after", ends ? admin_time(item->end) : json_null(),
        "days_left", ends ? json_integer(tls_days_left(item->end, now)) : json_null());
}
