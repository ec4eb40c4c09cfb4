/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_trace.h - prints the answer of /v1/traces. */
#ifndef CTL_CTL_TRACE_H
#define CTL_CTL_TRACE_H

#include <jansson.h>

void ctl_trace_print(const json_t *answer);

#endif
