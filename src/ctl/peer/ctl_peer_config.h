/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_config.h - the configuration for a command that may do without correct files. */
#ifndef CTL_PEER_CTL_PEER_CONFIG_H
#define CTL_PEER_CTL_PEER_CONFIG_H

#include "ctl/peer/ctl_peer.h"

/*
 * As peering_load_config(), but nothing is printed. If there are errors, they are added to `relevant`, and *fault is set. The
 * result is NULL only if the names of the bridge and its links are unknown.
 */
MUST_CHECK struct config_bridge *peering_load_faulty_config(
    const struct peering *peer, struct yaml_errors *relevant, struct reason *fault);

#endif
