/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_state.h - the lines of `mpregctl status` about state_dir, applied policies and the access log. */
#ifndef CTL_SHOW_CTL_STATE_H
#define CTL_SHOW_CTL_STATE_H

#include <jansson.h>

/* `status` is the answer of /v1/status. */
void ctl_state_print(const json_t *status);

#endif
