/* SPDX-License-Identifier: Apache-2.0 */
/* node_settings.h - the configuration that a running node obeys, and how another one takes its place. */
#ifndef APP_NODE_SETTINGS_H
#define APP_NODE_SETTINGS_H

#include "admin/node/admin_node.h"
#include "app/daemon.h"
#include "config/config_node.h"

struct node_settings {
    const char *path;                  /* of node.yaml */
    const struct config_node *started; /* what the node was started with; outlives the settings */
    struct daemon *daemon;
    struct admin_node *admin; /* its node is there; gets the reloader */

    /* The rest is its own, and zero at first. */
    struct reloader *reloader;
    struct config_node *loaded; /* in use; NULL: it is still `started` */
    const struct runtime_worker *workers[RUNTIME_WORKERS_MAX]; /* by the runtime's index; or NULL */
};

struct daemon_config node_settings_of_daemon(const struct config_node *config);

/* false: no memory. */
MUST_CHECK bool node_settings_begin(struct node_settings *settings);

/* After the node is gone. */
void node_settings_end(struct node_settings *settings);

/* Watch the files that are in use now, if the configuration says so. false: not all of them; the log says which. */
bool node_settings_watch(struct node_settings *settings);

#endif
