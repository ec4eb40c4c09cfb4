/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_local.h - the bridge on this host, found by its configuration. */
#ifndef CTL_SETUP_CTL_LOCAL_H
#define CTL_SETUP_CTL_LOCAL_H

#include "config/config_common.h"
#include "ctl/common/ctl.h"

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

#endif
