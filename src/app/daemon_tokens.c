/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_tokens.c - watches the token files, reads them on a thread, and replaces the secrets on the loop. */
#include "app/daemon_tokens.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static_assert(DAEMON_TOKENS_MAX <= RUNTIME_TOKEN_WATCHES_MAX, "each token file can be watched");

static void
read_files(void *self)
{
    struct daemon_tokens *tokens = self;
    for (size_t i = 0; i < tokens->read_count; i++) {
        tokens->reads[i].is_valid = config_token_read(tokens->reads[i].file, tokens->reads[i].text);
    }
}

static void
log_refusal(const struct daemon_tokens *tokens, size_t index, const char *reason)
{
    bool has_previous = tokens->admin->access.tokens[index].text[0] != '\0';
    LOG_WARN(tokens->admin->log, "admin.token_refused", LOG_TEXT("file", tokens->files[index]),
        LOG_TEXT("reason", reason),
        LOG_TEXT("advice", has_previous
                               ? "the previous token stays in use"
                               : "this token is not accepted until its file is corrected"));
}

/* Two tokens with one secret could give a reader the role change, so a duplicate rejects all changes. */
static void
replace_secrets(struct daemon_tokens *tokens)
{
    struct admin_token *in_use = tokens->admin->access.tokens;
    const char *texts[DAEMON_TOKENS_MAX];
    for (size_t i = 0; i < tokens->read_count; i++) {
        texts[i] = tokens->reads[i].is_valid ? tokens->reads[i].text : in_use[i].text;
        if (!tokens->reads[i].is_valid) {
            log_refusal(tokens, i, "it is unreadable, or has no token of 16 to 512 characters");
        }
        for (size_t j = 0; j < i; j++) {
            if (texts[i][0] != '\0' && strcmp(texts[i], texts[j]) == 0) {
                log_refusal(tokens, strcmp(texts[i], in_use[i].text) != 0 ? i : j,
                    "another token has the same secret");
                return;
            }
        }
    }
    for (size_t i = 0; i < tokens->read_count; i++) {
        if (strcmp(texts[i], in_use[i].text) == 0) {
            continue;
        }
        memcpy(in_use[i].text, tokens->reads[i].text, sizeof(in_use[i].text));
        LOG_INFO(tokens->admin->log, "admin.token_changed", LOG_TEXT("token", in_use[i].name));
    }
}

static void
on_read(void *self)
{
    struct daemon_tokens *tokens = self;
    tokens->is_reading = false;
    if (tokens->is_outdated) {
        daemon_tokens_refresh(tokens);
    } else {
        replace_secrets(tokens);
    }
}

void
daemon_tokens_refresh(struct daemon_tokens *tokens)
{
    tokens->is_outdated = tokens->is_reading;
    if (tokens->is_reading || tokens->admin->access.token_count == 0) {
        return;
    }
    tokens->read_count = tokens->admin->access.token_count;
    for (size_t i = 0; i < tokens->read_count; i++) {
        memcpy(tokens->reads[i].file, tokens->files[i], sizeof(tokens->files[i]));
    }
    tokens->is_reading = true;
    if (!runtime_work(tokens->runtime, tokens, read_files, on_read)) {
        read_files(tokens);
        tokens->is_reading = false;
        replace_secrets(tokens);
    }
}

static void
on_file_change(void *tokens)
{
    daemon_tokens_refresh(tokens);
}

void
daemon_tokens_configure(struct daemon_tokens *tokens, const struct config_admin *config)
{
    struct reason reason;
    const char *files[DAEMON_TOKENS_MAX];
    size_t count = 0;
    /* An admin interface that was removed stays open until the restart, and keeps its tokens. */
    if (config->listen.port == 0) {
        return;
    }
    admin_access_set(&tokens->admin->access, config);
    if (config->token != NULL) {
        files[count++] = config->token_file;
    }
    for (size_t i = 0; i < config->token_count; i++) {
        files[count++] = config->tokens[i].file;
    }
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(tokens->files[i], sizeof(tokens->files[i]), "%s", files[i]);
        if (tokens->admin->access.tokens[i].text[0] == '\0') {
            log_refusal(tokens, i, "it has no valid token, or that of another file");
        }
    }
    tokens->is_outdated = true;
    if (!runtime_watch_files(tokens->runtime, RUNTIME_WATCH_TOKENS, files, count,
            &(struct runtime_hangup){ tokens, on_file_change }, &reason)) {
        LOG_ERROR(tokens->admin->log, "config.not_watched", LOG_TEXT("reason", reason.text));
    }
}
