/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_unshares.h - the unshares that hold on all bridges of the federation.
 *
 * Like blocks, they come from an operator's request, from a sibling or from state_dir, and a starting bridge waits for those of its
 * siblings. The engine puts each partner's unshares above the policies of its links.
 */
#ifndef ADMIN_FEDERATION_ADMIN_UNSHARES_H
#define ADMIN_FEDERATION_ADMIN_UNSHARES_H

#include "admin/admin.h"
#include "base/list.h"

struct admin_bridge;

struct admin_unshares {
    json_t *set;    /* unshares_json.h. A change replaces it. NULL: it has not begun */
    struct mem mem; /* of the overlays */
    struct list
        overlays; /* that the engine has asked for, since the last change of their partner */
};

/* After the engine is made, and before its first step. false: no memory. */
MUST_CHECK bool admin_unshares_begin(struct admin_bridge *admin);
/* After the engine is freed. */
void admin_unshares_end(struct admin_unshares *unshares);

/* Merge a set, and audit what is new as coming from `via`, unless that is NULL. false: no memory, and nothing has changed. */
bool admin_unshares_merge(struct admin_bridge *admin, const json_t *other, const char *via);

/* The unshares of a link's partner; borrowed. NULL: it has none. */
const json_t *admin_unshares_of_link(const struct admin_bridge *admin, uint32_t link);
/* The same in a set that need not be the stored one. */
const json_t *admin_unshares_find(
    const struct admin_bridge *admin, const json_t *set, uint32_t link);

/* The members of an audit record for a list of unshares_list_news(), as a new object. */
MUST_CHECK json_t *admin_unshares_describe_news(const json_t *news);

#endif
