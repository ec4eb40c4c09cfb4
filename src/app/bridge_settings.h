/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_settings.h - the configuration that a running bridge obeys, and how another one takes its place: policies first,
 * since their guard may refuse them, then everything else at once (docs/adr/0017-a-reload-is-a-transaction.md).
 */
#ifndef APP_BRIDGE_SETTINGS_H
#define APP_BRIDGE_SETTINGS_H

#include "admin/bridge/admin_bridge.h"
#include "app/daemon.h"
#include "config/config_bridge.h"
#include "config/policy_store.h"

struct bridge_settings;

struct bridge_settings_config {
    const char *path; /* of bridge.yaml */
    const struct config_bridge
        *started;  /* what the bridge was started with; outlives the settings */
    uint64_t boot; /* config_bridge_engine() */
    struct daemon *daemon;
    struct admin_bridge *admin; /* its bridge and policies are there; gets the reloader */
};

struct daemon_config bridge_settings_of_daemon(const struct config_bridge *config);

/* NULL: no memory. */
MUST_CHECK struct bridge_settings *bridge_settings_create(
    const struct bridge_settings_config *config);

/* After the bridge and its policies are gone. */
void bridge_settings_free(struct bridge_settings *settings);

/* Watch the files that are in use now, if the configuration says so. false: not all of them; the log says which. */
bool bridge_settings_watch(struct bridge_settings *settings);

/* To be called after policy_store_notice(). Cheap. */
void bridge_settings_notice(struct bridge_settings *settings);

#endif
