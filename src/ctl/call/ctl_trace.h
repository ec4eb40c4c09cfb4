/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_trace.h - the way of a traced call, as the bridge of the caller's cluster tells it. */
#ifndef CTL_CTL_TRACE_H
#define CTL_CTL_TRACE_H

#include "ctl/common/ctl.h"

/* On stdout. The exit code. */
int ctl_trace_show(struct ctl *ctl, const char *trace_id);

#endif
