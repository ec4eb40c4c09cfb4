/* SPDX-License-Identifier: Apache-2.0 */
/* link_report.h - what each end of a link tells the other of what became of its functions. */
#ifndef BRIDGE_PORTS_LINK_REPORT_H
#define BRIDGE_PORTS_LINK_REPORT_H

#include "bridge/bridge_state.h"

/* The session goes on over another connection: what was told last may have been lost with the old one. */
void link_report_again(struct bridge *bridge, uint32_t link);
void link_report_tell(struct bridge *bridge, uint32_t link);
struct instant link_report_deadline(const struct bridge *bridge, uint32_t link);
void link_report_hear(struct bridge *bridge, uint32_t link, const struct link_report *report);
/* What the far side told is not true any more. */
void link_report_forget(struct bridge *bridge, uint32_t link);

#endif
