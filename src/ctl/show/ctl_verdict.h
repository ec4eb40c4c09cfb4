/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_verdict.h - prints a bridge's verdict, for status, doctor and top. */
#ifndef CTL_SHOW_CTL_VERDICT_H
#define CTL_SHOW_CTL_VERDICT_H

#include "ctl/common/ctl.h"

/*
 * Print the member `verdict` of an answer in the colour of its state, and return the number of lines. A pipe gets nothing, since
 * scripts may parse it. Nodes have no verdict.
 */
size_t ctl_verdict_print(const json_t *answer);

#endif
