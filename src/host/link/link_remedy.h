/* SPDX-License-Identifier: Apache-2.0 */
/* link_remedy.h - what to do about a link that is down, for doctor, links and the web page. */
#ifndef HOST_LINK_LINK_REMEDY_H
#define HOST_LINK_LINK_REMEDY_H

#include "base/reason.h"
#include "core/conn_cause.h"

/* The code of the admin interface, such as "name_lookup". NULL for CONN_CAUSE_NONE. */
const char *conn_cause_name(enum conn_cause cause);

/* The advice for a cause. NULL for CONN_CAUSE_NONE. */
const char *link_remedy(enum conn_cause cause);

/* Whether both bridges are there, but one does not accept the other's certificate or identity. */
bool conn_cause_is_distrust(enum conn_cause cause);

/* Whether that is because a certificate has expired, is not valid yet, or is revoked. */
bool conn_cause_is_invalid_certificate(enum conn_cause cause);

/* Only for the errors of a bridge of 0.8.0, which come without a code. */
enum conn_cause conn_cause_of_text(const char *text);

#endif
