/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_visit.h - a visit to a far bridge: do both sides accept each other's certificates?
 *
 * It connects as a bridge does (link.h) and leaves before the greeting. The far bridge takes it for the one that the
 * certificate names: while that one has a connection, this one would take its place.
 */
#ifndef HOST_LINK_LINK_VISIT_H
#define HOST_LINK_LINK_VISIT_H

#include "host/link/link.h"

struct link_visited {
    char bridge[TLS_IDENTITY_NAME_MAX + 1];
    struct tls_expiries expiries;
    enum conn_cause cause; /* of a failure */
};

/* Blocks. false: *reason says why not, in the words of who refused. */
MUST_CHECK bool link_visit(struct tls_context *tls, const struct link_options *options,
    const struct link_target *target, struct link_visited *visited, struct reason *reason);

#endif
