/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_call.h - the verbs that are clients of a node: how they find it, and how they report that it cannot be reached. */
#ifndef CTL_CALL_CTL_CALL_H
#define CTL_CALL_CTL_CALL_H

#include "ctl/common/ctl.h"
#include "ctl/common/ctl_ask.h"

/* Takes --url, --timeout, --ca, --cert or --key. APP_OK, or the exit code. */
int ctl_call_take_option(struct ctl_ask *ask, const struct options *line, int code);

/* After the last option: sets ask->url and ask->tls. APP_OK, or the exit code. */
int ctl_call_choose_node(struct ctl *ctl, struct ctl_ask *ask, const struct options *line);

/* Reports ask->reason, with advice. Returns APP_FAILED. */
int ctl_call_fail_to_reach(const struct ctl *ctl, const struct ctl_ask *ask);

int ctl_publish(struct ctl *ctl);
int ctl_subscribe(struct ctl *ctl);

#endif
