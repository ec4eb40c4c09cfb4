/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link.h - reads the NAME argument of the verbs of `mpregctl link`. */
#ifndef CTL_CTL_LINK_H
#define CTL_CTL_LINK_H

#include "ctl/common/ctl.h"

/* NULL: reported, or help was wanted. */
const char *ctl_link_read_name(struct ctl *ctl);

#endif
