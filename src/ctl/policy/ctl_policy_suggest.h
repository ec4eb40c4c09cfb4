/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_suggest.h - `mpregctl policy suggest`. */
#ifndef CTL_POLICY_CTL_POLICY_SUGGEST_H
#define CTL_POLICY_CTL_POLICY_SUGGEST_H

#include "ctl/common/ctl.h"

int ctl_policy_suggest(struct ctl *ctl);

#endif
