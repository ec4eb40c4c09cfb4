/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_state.h - the part of `mpregctl doctor` about state_dir, applied policies and the access log. */
#ifndef CTL_SETUP_CTL_DOCTOR_STATE_H
#define CTL_SETUP_CTL_DOCTOR_STATE_H

#include "ctl/setup/ctl_doctor.h"

void doctor_look_at_state(struct doctor *doctor);

#endif
