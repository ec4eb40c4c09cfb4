/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_exports.h - functions that a running bridge exports although its operator hardly meant it to. */
#ifndef CTL_SETUP_CTL_DOCTOR_EXPORTS_H
#define CTL_SETUP_CTL_DOCTOR_EXPORTS_H

#include "ctl/setup/ctl_doctor.h"

/* Adds warnings to the current group, once for each policy file. */
void doctor_look_at_exports(struct doctor *doctor);

#endif
