/* SPDX-License-Identifier: Apache-2.0 */
/* admin_access.c - keeps tokens, and compares them in constant time. */
#include "admin/common/admin_access.h"

#include <stdio.h>
#include <strings.h>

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

/* In a time that depends on the lengths only. */
static bool
same_secret(struct span given, struct span secret)
{
    uint8_t differs = given.size != secret.size;
    for (size_t i = 0; i < given.size && secret.size > 0; i++) {
        differs |= given.data[i] ^ secret.data[i % secret.size];
    }
    return differs == 0;
}

/* "Bearer TOKEN"; the scheme's name may be written in any case (RFC 9110 11.1). */
const struct admin_token *
admin_access_find(const struct admin_access *access, struct span given)
{
    static const char scheme[] = "Bearer ";
    size_t scheme_size = sizeof(scheme) - 1;
    const struct admin_token *found = NULL;
    if (given.size < scheme_size ||
        strncasecmp((const char *)given.data, scheme, scheme_size) != 0) {
        return NULL;
    }
    given = span_after(given, scheme_size);
    while (given.size > 0 && given.data[0] == ' ') {
        given = span_after(given, 1);
    }
    for (size_t i = 0; i < access->token_count; i++) {
        if (same_secret(given, span_from_text(access->tokens[i].text))) {
            found = &access->tokens[i];
        }
    }
    return found;
}
