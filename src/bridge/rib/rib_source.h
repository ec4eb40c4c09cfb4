/* SPDX-License-Identifier: Apache-2.0 */
/* rib_source.h - where an exported function comes from, or came from before it was withdrawn. */
#ifndef BRIDGE_RIB_RIB_SOURCE_H
#define BRIDGE_RIB_RIB_SOURCE_H

#include "bridge/rib/rib.h"

enum rib_source_kind {
    RIB_SOURCE_UNKNOWN = 0, /* neither the link's exports nor its events have the name */
    RIB_SOURCE_DENIED,
    RIB_SOURCE_CLUSTER,
    RIB_SOURCE_LINK,
};

struct rib_source {
    enum rib_source_kind kind;
    bool is_present;  /* the source still supplies the export */
    uint32_t link;    /* RIB_SOURCE_LINK */
    struct span name; /* on that link; borrowed until the RIB changes */
};

/* `name` is that on the link, and `is_own` says whether our federation is its origin. Call rib_pass_on() first. */
struct rib_source rib_find_source(
    const struct rib *rib, uint32_t link, struct span name, bool is_own);

/* Whether the import policy rejects a function with this name on the link. It searches only the first rejected ones of each session. */
bool rib_rejects_name(const struct rib *rib, uint32_t link, struct span name);

#endif
