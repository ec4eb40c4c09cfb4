/* SPDX-License-Identifier: Apache-2.0 */
/* admin_access.c - stores the tokens of the admin interface, and matches a request's token against them. */
#include "admin/common/admin_access.h"

#include <stdio.h>

#include "base/ascii.h"
#include "base/secret.h"
#include "host/ws/http_head.h"

static void
add_token(struct admin_access *access, const char *name, const char *text, enum config_role role)
{
    CHECK(access->token_count < COUNT_OF(access->tokens));
    struct admin_token *token = &access->tokens[access->token_count++];
    (void)snprintf(token->name, sizeof(token->name), "%s", name);
    (void)snprintf(token->text, sizeof(token->text), "%s", text);
    token->role = role;
}

void
admin_access_set(struct admin_access *access, const struct config_admin *config)
{
    *access = (struct admin_access){ .require_token = config->require_token };
    if (config->token != NULL) {
        add_token(access, "token_file", config->token, CONFIG_ROLE_CHANGE);
    }
    for (size_t i = 0; i < config->token_count; i++) {
        add_token(access, config->tokens[i].name, config->tokens[i].text, config->tokens[i].role);
    }
}

const struct admin_token *
admin_access_find_token(const struct admin_access *access, struct span given)
{
    const struct admin_token *found = NULL;
    given = http_bearer_token(given);
    for (size_t i = 0; i < access->token_count; i++) {
        if (secret_matches(given, span_from_text(access->tokens[i].text))) {
            found = &access->tokens[i];
        }
    }
    return found;
}
