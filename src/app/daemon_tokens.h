/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_tokens.h - the admin tokens and the secrets of the cluster follow their files, independently of reloads.
 *
 * The configuration decides which tokens exist. Their secrets are read again when a file changes, so a refused reload cannot lock
 * out the operator who has the new token. A file without a valid token changes nothing.
 */
#ifndef APP_DAEMON_TOKENS_H
#define APP_DAEMON_TOKENS_H

#include <limits.h>

#include "admin/admin.h"

/* The places of the files. The admin tokens follow in the order of admin->access.tokens. */
enum daemon_secret : size_t {
    DAEMON_CLUSTER_TOKEN = 0,
    DAEMON_GOSSIP_SECRET,
    DAEMON_FIRST_ADMIN_TOKEN,
};

#define DAEMON_TOKENS_MAX                                                                          \
    (DAEMON_FIRST_ADMIN_TOKEN + CONFIG_TOKENS_MAX + 1) /* with admin.token_file */

/* Set `admin` and `runtime`; the rest starts as zero. It outlives runtime_run(). */
struct daemon_tokens {
    struct admin *admin;
    struct runtime *runtime;
    struct member *member;                   /* NULL until daemon_tokens_attach() */
    char files[DAEMON_TOKENS_MAX][PATH_MAX]; /* "": the cluster has no such secret */
    char cluster_secrets[DAEMON_FIRST_ADMIN_TOKEN]
                        [CONFIG_TOKEN_SIZE_MAX + 1]; /* in use; "": none */
    bool is_reading;
    bool is_outdated; /* the files or their names have changed since the read began */
    /* Owned by the thread while is_reading. */
    struct {
        char file[PATH_MAX];
        char text[CONFIG_TOKEN_SIZE_MAX + 1];
        bool is_valid;
    } reads[DAEMON_TOKENS_MAX];
    size_t read_count;
};

/* Use the tokens of this configuration, and watch their files. Nothing is borrowed from it. */
void daemon_tokens_configure(struct daemon_tokens *tokens, const struct config_admin *admin,
    const struct config_cluster *cluster);

/* Before the engine's first step: its member gets the gossip secret, now and after each change. */
void daemon_tokens_attach(struct daemon_tokens *tokens, struct member *member);

/* Read the files again on a thread. */
void daemon_tokens_refresh(struct daemon_tokens *tokens);

#endif
