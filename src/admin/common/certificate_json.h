/* SPDX-License-Identifier: Apache-2.0 */
/* certificate_json.h - one certificate or revocation list as JSON: for mpregctl and for the admin interface alike. */
#ifndef ADMIN_CERTIFICATE_JSON_H
#define ADMIN_CERTIFICATE_JSON_H

#include <jansson.h>

#include "base/instant.h"
#include "host/tls/tls_list.h"

/*
 * {"kind", "subject", "issuer", "names", "serial", "fingerprint", "not_before", "not_after", "days_left"}. The last two are
 * null when it does not say.
 */
json_t *certificate_json(const struct tls_item *item, struct wall now);

#endif
