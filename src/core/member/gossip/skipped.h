/* SPDX-License-Identifier: Apache-2.0 */
/*
 * skipped.h - the advertisements of other members that we cannot read, for operators.
 *
 * An entry stays while its member refreshes it. At most SKIPPED_MAX are kept; further ones are only counted.
 */
#ifndef CORE_MEMBER_SKIPPED_H
#define CORE_MEMBER_SKIPPED_H

#include "base/list.h"
#include "base/log.h"
#include "core/wire/delta.h"

/* The longest lifetime that servers, nodes and bridges give an advertisement. */
#define SKIPPED_LIFETIME_NS (240 * SEC_NS)

struct skipped_entry {
    struct list link;
    struct delta_skipped is; /* its texts follow the struct */
    struct instant expires_at;
    size_t size;
};

struct skipped {
    struct mem *mem;
    struct list entries; /* the oldest first */
    uint32_t count;
};

void skipped_init(struct skipped *skipped, struct mem *mem);
void skipped_destroy(struct skipped *skipped);

/* Add or refresh an entry. A new one is logged. Does nothing if the list is full or memory runs out. */
void skipped_add(struct skipped *skipped, const struct delta_skipped *entry, struct instant now,
    struct log *log);

/* Remove the entry with the same list, node, name and version, if there is one. */
void skipped_remove(struct skipped *skipped, const struct delta_skipped *entry);

/* Remove the entries that `delta` withdraws, or replaces by readable ones. */
void skipped_apply(struct skipped *skipped, const struct delta *delta);

void skipped_remove_node(struct skipped *skipped, struct span node_id);
void skipped_expire(struct skipped *skipped, struct instant now);

#endif
