/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_verdict.c - see ctl_verdict.h. */
#include "ctl/show/ctl_verdict.h"

#include <stdio.h>

#include "ctl/common/ctl_table.h"

size_t
ctl_verdict_print(const json_t *answer)
{
    const json_t *verdict = ctl_at(answer, "verdict");
    const struct ctl_screen screen = ctl_screen_of(stdout);
    if (verdict == NULL || !screen.is_terminal) {
        return 0;
    }
    enum ctl_tone tone = ctl_is(verdict, "state", "ok")       ? CTL_TONE_GOOD
                         : ctl_is(verdict, "state", "failed") ? CTL_TONE_BAD
                                                              : CTL_TONE_PART;
    (void)fputs(ctl_tone_begin(&screen, tone), stdout);
    size_t line_count = ctl_print_wrapped(0, "%s", ctl_text(verdict, "text"));
    (void)fputs(ctl_tone_end(&screen, tone), stdout);
    return line_count;
}
