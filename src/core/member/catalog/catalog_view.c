/* SPDX-License-Identifier: Apache-2.0 */
/* catalog_view.c - what an entry and a node of the catalog show of themselves. */
#include "core/member/catalog/catalog.h"

struct function_endpoint
catalog_endpoint(const struct catalog_entry *entry)
{
    const struct facts *facts = entry->facts;
    return (struct function_endpoint){
        .key = catalog_key(entry),
        .scope = facts->scope,
        .tags = facts->tags,
        .advertised_at = entry->advertised_at,
        .ttl_ns = entry->ttl_ns,
        .rpc_summary = facts->rpc_summary,
        .rpc_spec = facts->rpc_spec,
        .spec_digest = facts->spec_digest,
    };
}

const struct catalog_entry *
catalog_next_of_node(const struct catalog_node *node, const struct catalog_entry *entry)
{
    return LIST_NEXT(const struct catalog_entry, entry, &node->functions, in_node);
}

bool
catalog_entry_alive(const struct catalog_entry *entry, struct instant now)
{
    return !hearing_is_over(&entry->expiry, now);
}

bool
catalog_node_alive(const struct catalog_node *node, struct instant now)
{
    return node->described && !hearing_is_over(&node->expiry, now);
}

uint64_t
catalog_node_age_ns(const struct catalog_node *node, struct instant now)
{
    const uint64_t left_ns = instant_between(now, (struct instant){ (uint64_t)node->expiry.at });
    return node->described && node->descriptor.ttl_ns > left_ns ? node->descriptor.ttl_ns - left_ns
                                                                : 0;
}

const char *
catalog_result_name(enum catalog_result result)
{
    switch (result) {
    case CATALOG_OK:
        return "ok";
    case CATALOG_REFRESHED:
        return "refreshed";
    case CATALOG_STALE:
        return "stale";
    case CATALOG_EXPIRED:
        return "expired";
    case CATALOG_ID_CONFLICT:
        return "id_conflict";
    case CATALOG_FULL:
        return "full";
    case CATALOG_UNKNOWN:
        return "unknown";
    }
    return "unknown";
}
