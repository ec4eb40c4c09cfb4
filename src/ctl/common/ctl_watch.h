/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_watch.h - a verb shown again and again, until Ctrl-C. */
#ifndef CTL_CTL_WATCH_H
#define CTL_CTL_WATCH_H

#include "ctl/common/ctl.h"

#define CTL_WATCH_INTERVAL_NS (2 * SEC_NS)

struct ctl_view {
    void *owner;
    int (*show)(struct ctl *ctl, void *owner); /* asks, and prints on stdout; the exit code */
    uint64_t times;                            /* 0: without end */
};

/* Once, or with --watch as below. */
int ctl_show(struct ctl *ctl, int (*show)(struct ctl *ctl, void *owner), void *owner);

/*
 * On a terminal each picture takes the place of the one before, and a program that does not answer is asked again. Elsewhere
 * an empty line stands between them, and the first failure ends it.
 */
int ctl_watch(struct ctl *ctl, const struct ctl_view *view);

#endif
