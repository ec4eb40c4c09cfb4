/* SPDX-License-Identifier: Apache-2.0 */
/* block_gap.c - see block_gap.h. */
#include "admin/common/block_gap.h"

static bool
shares_blocks(const json_t *bridge)
{
    return json_is_true(json_object_get(bridge, "shares_blocks"));
}

bool
block_gap_is_older(const json_t *bridge)
{
    return json_object_get(bridge, "older_hubs") == NULL;
}

/* 0.4.0 also accepts calls from a blocked federation, and any partner can relay those without announcing a route. */
bool
block_gap_opens_with(const json_t *bridge, const json_t *non_hubs, const char *partner)
{
    return block_gap_is_older(bridge) &&
           (!shares_blocks(bridge) || json_object_get(non_hubs, partner) == NULL);
}

static bool
has_open_gap(const json_t *bridge, const json_t *non_hubs)
{
    const char *name = NULL;
    const json_t *partner = NULL;
    json_object_foreach(json_object_get(bridge, "partners"), name, partner)
    {
        if (json_is_false(json_object_get(partner, "blocked")) &&
            block_gap_opens_with(bridge, non_hubs, name)) {
            return true;
        }
    }
    return false;
}

static const char *
text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

bool
block_gap_find(
    const json_t *bridge, const json_t *non_hubs, const char *blocked, struct block_gap *gap)
{
    const char *name = text_of(json_object_get(bridge, "bridge"));
    const json_t *hubs = json_object_get(bridge, "older_hubs");
    if (json_array_size(hubs) > 0) {
        reason_set(&gap->cause,
            "%s is linked to a hub of version 0.5.0 or older (link %s%s); calls that are under "
            "way when that hub changes its path may still reach %s",
            name, text_of(json_array_get(hubs, 0)), json_array_size(hubs) > 1 ? " and others" : "",
            blocked);
        gap->remedy = "ask the hub's operator to upgrade it";
    } else if (!has_open_gap(bridge, non_hubs)) {
        return false;
    } else if (shares_blocks(bridge)) {
        reason_set(&gap->cause,
            "%s has version 0.5.0, so a hub with several paths may still send its calls to or "
            "through %s",
            name, blocked);
        gap->remedy = "upgrade it, or disable its links to hubs";
    } else {
        reason_set(&gap->cause,
            "%s has version 0.4.0, so calls to and from %s still pass it in transit through a hub",
            name, blocked);
        gap->remedy = "upgrade it, or disable its links: any partner may relay calls to it";
    }
    return true;
}
