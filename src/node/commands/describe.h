/* SPDX-License-Identifier: Apache-2.0 */
/*
 * describe.h - rpc_describe for functions of real servers, which gossip only the digest of a spec.
 *
 * Their nodes are asked with rpc_describe_local. The answers go into the catalog, and the command runs again. A spec stays
 * there while its digest does, so it is fetched once.
 */
#ifndef NODE_DESCRIBE_H
#define NODE_DESCRIBE_H

#include "node/request/request.h"

/* Unless the request says otherwise, as in the reference. */
#define DESCRIBE_TIMEOUT_NS (UINT64_C(5) * SEC_NS)

/* true: the command waits for other nodes. false: *result is its result. */
MUST_CHECK bool describe_begin(struct node *node, struct command *command,
    const struct command_entry *entry, const struct rpc_command *ready,
    struct command_result *result);

/* The end of a WORK_SPECS. Returns the command that this completes, with its result in *body; or NULL. */
struct command *describe_answered(
    struct node *node, struct work *work, enum member_outcome outcome, struct span *body);

void describe_free_all(struct node *node);

#endif
