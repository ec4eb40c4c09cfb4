/* SPDX-License-Identifier: Apache-2.0 */
/* link_remedy.h - what to do about a link that is down or a seed that refuses, for doctor, links and the web page. */
#ifndef HOST_LINK_LINK_REMEDY_H
#define HOST_LINK_LINK_REMEDY_H

#include <stdbool.h>

/* The advice for a reason as the bridge words it. NULL: there is none. */
const char *link_remedy(const char *reason);

/* Whether the reason says that both bridges are there, but one does not accept the other's certificate or identity. */
bool link_remedy_is_distrust(const char *reason);

/* Whether that is because a certificate has expired, is not valid yet, or is revoked. */
bool link_remedy_is_invalid_certificate(const char *reason);

#endif
