/* SPDX-License-Identifier: Apache-2.0 */
/* admin_access.h - authenticates a request to the admin interface. */
#ifndef ADMIN_ADMIN_ACCESS_H
#define ADMIN_ADMIN_ACCESS_H

#include "admin/admin.h"

/*
 * The token that an Authorization header carries; NULL: none, or an unknown one. The header is "Bearer TOKEN";
 * the scheme's name may be written in any case (RFC 9110 11.1).
 */
const struct admin_token *admin_access_find_token(
    const struct admin_access *access, struct span given);

#endif
