/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_cert_show.h - `mpregctl cert show`: the certificates in use, or those in files, and when they end. */
#ifndef CTL_CTL_CERT_SHOW_H
#define CTL_CTL_CERT_SHOW_H

#include "ctl/common/ctl.h"

int ctl_cert_show(struct ctl *ctl);

#endif
