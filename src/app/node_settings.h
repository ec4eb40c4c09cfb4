/* SPDX-License-Identifier: Apache-2.0 */
/* node_settings.h - the configuration that a running node obeys, and how another one takes its place. */
#ifndef APP_NODE_SETTINGS_H
#define APP_NODE_SETTINGS_H

#include "admin/node/admin_node.h"
#include "app/daemon.h"
#include "config/config_node.h"

struct node_settings;

struct node_settings_config {
    const char *path;                  /* of node.yaml */
    const struct config_node *started; /* what the node was started with; outlives the settings */
    struct daemon *daemon;
    struct admin_node *admin; /* its node is there; gets the reloader */
};

struct daemon_config node_settings_of_daemon(const struct config_node *config);

/* NULL: no memory. */
MUST_CHECK struct node_settings *node_settings_create(const struct node_settings_config *config);

/* After the node is gone. */
void node_settings_free(struct node_settings *settings);

/* Watch the files that are in use now, if the configuration says so. false: not all of them; the log says which. */
bool node_settings_watch(struct node_settings *settings);

#endif
