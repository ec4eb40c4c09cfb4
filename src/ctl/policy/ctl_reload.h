/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_reload.h - a reload, for verbs that have changed the files. */
#ifndef CTL_POLICY_CTL_RELOAD_H
#define CTL_POLICY_CTL_RELOAD_H

#include "ctl/common/ctl_http.h"

/* Reload, and wait for the end. The answer of /v1/reload; NULL: reported. */
MUST_CHECK json_t *ctl_reload_run(const struct ctl *ctl);

#endif
