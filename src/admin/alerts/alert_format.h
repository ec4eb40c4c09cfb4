/* SPDX-License-Identifier: Apache-2.0 */
/* alert_format.h - the body of a message about alerts, in the format of its receiver. */
#ifndef ADMIN_ALERTS_ALERT_FORMAT_H
#define ADMIN_ALERTS_ALERT_FORMAT_H

#include "admin/alerts/alert_sender.h"
#include "base/buf.h"

struct alert_batch {
    const struct alert_sender *sender;
    const struct alert *const *alerts;
    size_t count;
    struct wall now;
};

void alert_format_write(const struct alert_batch *batch, struct buf *body);

#endif
