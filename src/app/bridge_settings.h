/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge_settings.h - the configuration that a running bridge obeys, and how another one takes its place: policies first,
 * since their guard may refuse them, then everything else at once
 * (docs/internals/runtime.md#reloads).
 */
#ifndef APP_BRIDGE_SETTINGS_H
#define APP_BRIDGE_SETTINGS_H

#include "admin/views/admin_bridge.h"
#include "app/bridge_fallback.h"
#include "app/daemon.h"
#include "config/config_bridge.h"
#include "config/reloader.h"

/* The one in use, the one before, and one whose policies alone came into use. */
#define BRIDGE_SETTINGS_KEPT_MAX 3

struct bridge_settings {
    const char *path; /* of bridge.yaml */
    const struct config_bridge
        *started;  /* what the bridge was started with; outlives the settings */
    uint64_t boot; /* config_bridge_engine() */
    struct daemon *daemon;
    struct admin_bridge *admin; /* its bridge and policies are there; gets the reloader */
    struct bridge_fallback *fallback;

    /* The rest is its own, and zero at first. */
    struct reloader *reloader;
    struct config_bridge *kept[BRIDGE_SETTINGS_KEPT_MAX]; /* all that were in use but `started` */
    size_t kept_count;
    const struct config_bridge *current;
    void *next;                      /* it waits until the engine is ready for policies; or NULL */
    struct reloader_request request; /* of `next` */
    bool waits;                      /* for the policies of the next one */
    struct tls_context *next_tls;    /* of the configuration that is being reloaded; or NULL */
    bool policy_file_changed;        /* and is read when no other change is under way */
};

struct daemon_config bridge_settings_of_daemon(const struct config_bridge *config);

/* false: no memory. */
MUST_CHECK bool bridge_settings_begin(struct bridge_settings *settings);

/* After the bridge and its policies are gone. */
void bridge_settings_end(struct bridge_settings *settings);

/* Watch the files that are in use now, if the configuration says so. false: not all of them; the log says which. */
bool bridge_settings_watch(struct bridge_settings *settings);

/* To be called after policy_store_notice(). Cheap. */
void bridge_settings_notice(struct bridge_settings *settings);

#endif
