/* SPDX-License-Identifier: Apache-2.0 */
/*
 * verdict.h - the findings of a federation in one line: what is harmed, since when, which party has the fault, and the last error.
 *
 * status, doctor, top, the web page and the webhook all show this line (docs/reference/admin-api.md#the-verdict).
 */
#ifndef ADMIN_HEALTH_VERDICT_H
#define ADMIN_HEALTH_VERDICT_H

#include "admin/common/admin_json.h"
#include "admin/health/findings.h"

/*
 * `findings` is the first of a merged list, or NULL. `messages` has the last error message for the subject of a function's finding,
 * and is NULL for a reader without a token. `starting` names a bridge that cannot tell yet whether traffic passes, or is empty.
 */
json_t *verdict_describe(const struct finding_item *findings, const json_t *messages,
    struct span starting, struct wall now);

#endif
