/* SPDX-License-Identifier: Apache-2.0 */
/* admin_certificates.c - /v1/certificates: what is in use, and why newer files are not. */
#include "admin/admin.h"
#include "admin/common/certificate_json.h"
#include "host/loop/runtime_certificates.h"

struct listing {
    json_t *certificates;
    const char *use;
    struct wall now;
};

static void
add(void *owner, const struct tls_item *item)
{
    const struct listing *listing = owner;
    json_t *json = certificate_json(item, listing->now);
    (void)json_object_set_new(json, "use", json_string(listing->use));
    (void)json_array_append_new(listing->certificates, json);
}

void
admin_serve_certificates(void *self, const struct admin_call *call)
{
    const struct admin *admin = self;
    struct listing listing = { .certificates = json_array(), .now = call->now.wall };
    json_t *refused = json_array();
    for (uint32_t i = 0; admin->runtime != NULL && i < RUNTIME_CERTIFICATE_USE_COUNT; i++) {
        enum runtime_certificate_use use = (enum runtime_certificate_use)i;
        const char *fault = runtime_certificates_fault(admin->runtime, use);
        listing.use = runtime_certificate_use_name(use);
        runtime_list_certificates(admin->runtime, use, add, &listing);
        if (fault != NULL) {
            (void)json_array_append_new(refused, json_pack("{s:s,s:o}", "use", listing.use,
                                                     "reason", admin_text(span_from_text(fault))));
        }
    }
    admin_reply_json(call->response,
        json_pack("{s:o,s:o}", "certificates", listing.certificates, "refused", refused));
}
