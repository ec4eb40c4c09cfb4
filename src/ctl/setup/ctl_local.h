/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_local.h - the bridge on this host, found by its configuration. */
#ifndef CTL_SETUP_CTL_LOCAL_H
#define CTL_SETUP_CTL_LOCAL_H

#include "config/config_bridge.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_json.h"

/* Must not be copied: `ctl` may point to `address`. */
struct ctl_local {
    struct ctl ctl;
    char address[VALUE_HOST_SIZE_MAX + 32];
};

/*
 * `given`, with the address, certificate and token of `admin` unless the command line names another address.
 * false: the bridge has no admin interface.
 */
MUST_CHECK bool ctl_local_init(
    struct ctl_local *local, const struct ctl *given, const struct config_admin *admin);

/* Whether an answer of /v1/status comes from the bridge of `config`. */
bool ctl_local_is_ours(const struct config_bridge *config, const json_t *status);

/* A configured link in the array of /v1/links. NULL: it is not there. */
const json_t *ctl_local_link(const json_t *links, const char *name);

/* Where the packages keep configurations and state, and as whom they run a bridge. */
#define CTL_LOCAL_CONFIG_FOLDER "/etc/mpreg"
#define CTL_LOCAL_STATE_FOLDER  "/var/lib/mpreg-bridge"
#define CTL_LOCAL_USER          "mpreg-bridge"

struct passwd;

/* The user of the packaged service, if there is one and `path` is in its folder; else NULL. */
const struct passwd *ctl_local_service_user(const char *path);

#endif
