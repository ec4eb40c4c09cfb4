/* SPDX-License-Identifier: Apache-2.0 */
/* daemon_tokens.c - watches the token files, reads them on a thread, and replaces the secrets on the loop. */
#include "app/daemon_tokens.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static_assert(DAEMON_TOKENS_MAX <= RUNTIME_TOKEN_WATCHES_MAX, "each token file can be watched");
static_assert(CONFIG_TOKEN_SIZE_MAX <= MEMBER_SECRET_SIZE_MAX, "the member takes each secret");

static void
read_files(void *self)
{
    struct daemon_tokens *tokens = self;
    for (size_t i = 0; i < tokens->read_count; i++) {
        tokens->reads[i].is_valid =
            (i < DAEMON_FIRST_ADMIN_TOKEN ? config_secret_read : config_token_read)(
                tokens->reads[i].file, tokens->reads[i].text);
    }
}

static void
log_refusal(const struct daemon_tokens *tokens, size_t index, const char *reason)
{
    bool has_previous = tokens->admin->access.tokens[index].text[0] != '\0';
    LOG_WARN(tokens->admin->log, "admin.token_refused",
        LOG_TEXT("file", tokens->files[DAEMON_FIRST_ADMIN_TOKEN + index]),
        LOG_TEXT("reason", reason),
        LOG_TEXT("advice", has_previous
                               ? "the previous token stays in use"
                               : "this token is not accepted until its file is corrected"));
}

/* Two tokens with one secret could give a reader the role change, so a duplicate rejects all changes. */
static void
replace_admin_tokens(struct daemon_tokens *tokens)
{
    auto reads = &tokens->reads[DAEMON_FIRST_ADMIN_TOKEN];
    const size_t count = tokens->read_count - DAEMON_FIRST_ADMIN_TOKEN;
    struct admin_token *in_use = tokens->admin->access.tokens;
    const char *texts[DAEMON_TOKENS_MAX];
    for (size_t i = 0; i < count; i++) {
        texts[i] = reads[i].is_valid ? reads[i].text : in_use[i].text;
        if (!reads[i].is_valid) {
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
    for (size_t i = 0; i < count; i++) {
        if (strcmp(texts[i], in_use[i].text) == 0) {
            continue;
        }
        memcpy(in_use[i].text, reads[i].text, sizeof(in_use[i].text));
        LOG_INFO(tokens->admin->log, "admin.token_changed", LOG_TEXT("token", in_use[i].name));
    }
}

static void
use_cluster_secret(struct daemon_tokens *tokens, enum daemon_secret which, const char *text)
{
    char *in_use = tokens->cluster_secrets[which];
    if (tokens->member != NULL && strcmp(in_use, text) != 0) {
        LOG_INFO(
            tokens->admin->log, "cluster.secret_changed", LOG_TEXT("file", tokens->files[which]));
    }
    (void)snprintf(in_use, sizeof(tokens->cluster_secrets[which]), "%s", text);
    if (tokens->member != NULL && which == DAEMON_GOSSIP_SECRET) {
        member_set_gossip_secret(tokens->member, span_from_text(in_use));
    }
}

static void
log_secret_refusal(const struct daemon_tokens *tokens, enum daemon_secret which)
{
    LOG_WARN(tokens->admin->log, "cluster.secret_refused", LOG_TEXT("file", tokens->files[which]),
        LOG_TEXT("reason", "it is unreadable, or has not one line of 1 to 512 bytes"),
        LOG_TEXT("advice", "the previous secret stays in use"));
}

static void
replace_secrets(struct daemon_tokens *tokens)
{
    for (enum daemon_secret i = 0; i < DAEMON_FIRST_ADMIN_TOKEN; i++) {
        if (tokens->reads[i].is_valid) {
            use_cluster_secret(tokens, i, tokens->reads[i].text);
        } else if (tokens->files[i][0] != '\0') {
            log_secret_refusal(tokens, i);
        }
    }
    replace_admin_tokens(tokens);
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
    if (tokens->is_reading) {
        return;
    }
    tokens->read_count = DAEMON_FIRST_ADMIN_TOKEN + tokens->admin->access.token_count;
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

static void
set_file(struct daemon_tokens *tokens, size_t index, const char *file)
{
    (void)snprintf(
        tokens->files[index], sizeof(tokens->files[index]), "%s", file == NULL ? "" : file);
}

static void
configure_admin(struct daemon_tokens *tokens, const struct config_admin *config)
{
    size_t count = DAEMON_FIRST_ADMIN_TOKEN;
    admin_access_set(&tokens->admin->access, config);
    if (config->token != NULL) {
        set_file(tokens, count++, config->token_file);
    }
    for (size_t i = 0; i < config->token_count; i++) {
        set_file(tokens, count++, config->tokens[i].file);
    }
    for (size_t i = 0; i < tokens->admin->access.token_count; i++) {
        if (tokens->admin->access.tokens[i].text[0] == '\0') {
            log_refusal(tokens, i, "it has no valid token, or that of another file");
        }
    }
}

static void
configure_cluster_secret(
    struct daemon_tokens *tokens, enum daemon_secret which, const struct config_secret *secret)
{
    CHECK(secret->file == NULL || secret->text != NULL);
    set_file(tokens, which, secret->file);
    use_cluster_secret(tokens, which, secret->file == NULL ? "" : secret->text);
}

void
daemon_tokens_configure(struct daemon_tokens *tokens, const struct config_admin *admin,
    const struct config_cluster *cluster)
{
    struct reason reason;
    const char *files[DAEMON_TOKENS_MAX];
    size_t count = 0;
    configure_cluster_secret(tokens, DAEMON_CLUSTER_TOKEN, &cluster->token);
    configure_cluster_secret(tokens, DAEMON_GOSSIP_SECRET, &cluster->gossip_secret);
    /* An admin interface that was removed stays open until the restart, and keeps its tokens. */
    if (admin->listen.port != 0) {
        configure_admin(tokens, admin);
    }
    for (size_t i = 0; i < DAEMON_FIRST_ADMIN_TOKEN + tokens->admin->access.token_count; i++) {
        if (tokens->files[i][0] != '\0') {
            files[count++] = tokens->files[i];
        }
    }
    tokens->is_outdated = true;
    if (!runtime_watch_files(tokens->runtime, RUNTIME_WATCH_TOKENS, files, count,
            &(struct runtime_hangup){ tokens, on_file_change }, &reason)) {
        LOG_ERROR(tokens->admin->log, "config.not_watched", LOG_TEXT("reason", reason.text));
    }
}

void
daemon_tokens_attach(struct daemon_tokens *tokens, struct member *member)
{
    tokens->member = member;
    member_set_gossip_secret(member, span_from_text(tokens->cluster_secrets[DAEMON_GOSSIP_SECRET]));
}
