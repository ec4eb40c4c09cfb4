/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_watch.c - see ctl_watch.h. */
#include "ctl/common/ctl_watch.h"

#include <stdio.h>

#include "base/instant.h"
#include "ctl/common/ctl_screen.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/common/ctl_terminal.h"

/* One write a picture, so that it does not flicker. */
static char picture[256 * 1024];

int
ctl_watch(struct ctl *ctl, const struct ctl_view *view)
{
    bool is_terminal = ctl_screen_of(stdout).is_terminal;
    int code = APP_OK;
    (void)setvbuf(stdout, picture, _IOFBF, sizeof(picture));
    for (uint64_t i = 0; view->times == 0 || i < view->times; i++) {
        if (i > 0) {
            ctl_sleep(CTL_WATCH_INTERVAL_NS);
        }
        if (is_terminal) {
            (void)fputs(ctl_terminal_sequence(CTL_SEQUENCE_CLEAR), stdout);
        } else if (i > 0 && !ctl->json) {
            (void)fputc('\n', stdout);
        }
        code = ctl_siblings_show(ctl, view->show, view->owner);
        (void)fflush(stdout);
        if (code == APP_FAILED && !is_terminal) {
            break;
        }
    }
    return code;
}

int
ctl_show(struct ctl *ctl, int (*show)(struct ctl *ctl, void *owner), void *owner)
{
    const struct ctl_view view = { .owner = owner, .show = show };
    return ctl->watch ? ctl_watch(ctl, &view) : ctl_siblings_show(ctl, show, owner);
}
