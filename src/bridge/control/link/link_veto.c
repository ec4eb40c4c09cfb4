/* SPDX-License-Identifier: Apache-2.0 */
/* link_veto.c - adding and removing the veto of a link (bridge/state/veto.h). */
#include "bridge/control/reactions.h"

void
bridge_add_veto(struct bridge *bridge, uint32_t link, const struct policy *veto)
{
    bridge_link(bridge, link)->has_veto = true;
    bridge_link(bridge, link)->veto = veto;
}

void
bridge_remove_veto(struct bridge *bridge, uint32_t link)
{
    bridge_link(bridge, link)->has_veto = false;
    bridge_link(bridge, link)->veto = NULL;
    react(bridge, (struct change){ .kind = CHANGE_BLOCKS }); /* kept publications may go on */
}
