/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_event.h - an event of /v1/events as a line for people. */
#ifndef CTL_CTL_EVENT_H
#define CTL_CTL_EVENT_H

#include "ctl/show/ctl_view.h"

void ctl_event_print(const json_t *event);

/* The same as a row of three columns: time, kind and description. */
void ctl_event_add_row(struct ctl_table *table, const json_t *event);

#endif
