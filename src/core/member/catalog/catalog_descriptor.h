/* SPDX-License-Identifier: Apache-2.0 */
/* catalog_descriptor.h - copies and compares the node descriptors of a catalog. Private to catalog.c. */
#ifndef CORE_MEMBER_CATALOG_DESCRIPTOR_H
#define CORE_MEMBER_CATALOG_DESCRIPTOR_H

#include "core/member/catalog/catalog.h"

/* The bytes that its texts and lists take, without the node's id. */
size_t catalog_descriptor_size(const struct node_descriptor *node);

/* Copy `from` into the node, whose `text` has that size and one more byte. */
void catalog_descriptor_pack(struct catalog_node *node, const struct node_descriptor *from);

/* Whether they differ only in their times. */
bool catalog_descriptor_same(const struct node_descriptor *a, const struct node_descriptor *b);

#endif
