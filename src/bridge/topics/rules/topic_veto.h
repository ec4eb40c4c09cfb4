/* SPDX-License-Identifier: Apache-2.0 */
/* topic_veto.h - whether a publication is stopped by the veto of its link (bridge/state/veto.h). */
#ifndef BRIDGE_TOPICS_RULES_TOPIC_VETO_H
#define BRIDGE_TOPICS_RULES_TOPIC_VETO_H

#include "bridge/state/veto.h"
#include "bridge/topics/rules/provenance.h"
#include "bridge/topics/rules/topic_rules.h"

static inline bool
topic_is_vetoed(struct bridge *bridge, const struct crossing *crossing)
{
    const struct link *link = crossing->session->link;
    if (!link->has_veto) {
        return false;
    }
    struct link_way_names names;
    const struct text_list path =
        provenance_read(bridge, link, crossing->direction, crossing->way, &names).path;
    return veto_rejects(bridge, link, POLICY_TOPICS, crossing->direction,
        &(struct advertisement){
            .identity.name = crossing->topic, .origin = path.items[0], .path = path });
}

#endif
