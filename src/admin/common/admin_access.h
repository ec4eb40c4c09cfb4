/* SPDX-License-Identifier: Apache-2.0 */
/* admin_access.h - the tokens of the admin interface. They are copies, and outlive a reloaded configuration. */
#ifndef ADMIN_COMMON_ADMIN_ACCESS_H
#define ADMIN_COMMON_ADMIN_ACCESS_H

#include "config/config_common.h"

struct admin_token {
    char name[CONFIG_NAME_SIZE_MAX + 1];
    char text[CONFIG_TOKEN_SIZE_MAX + 1];
    enum config_role role;
};

/* Zeroed: no tokens. */
struct admin_access {
    struct admin_token tokens[CONFIG_TOKENS_MAX + 1];
    size_t token_count;
    bool require_token; /* for reading over loopback too */
};

/* The token of admin.token_file gets the name "token_file". */
void admin_access_set(struct admin_access *access, const struct config_admin *config);

/* The token that an Authorization header carries; NULL: none, or an unknown one. */
const struct admin_token *admin_access_find(const struct admin_access *access, struct span given);

#endif
