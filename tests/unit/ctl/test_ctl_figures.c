/* SPDX-License-Identifier: Apache-2.0 */
/* test_ctl_figures.c - which items of /v1/links the tables hide as unused. */
#include "ctl/show/ctl_figures.h"
#include "tests/support/test.h"

#include <stdlib.h>
#include <string.h>

static const struct item {
    const char *name;
    const char *link;
    const char *state;
    int session_count;
    bool is_spare;
    bool is_of_0_4_0; /* it has no "blocked_by" */
    const char *shown;
} items[] = {
    { "0.4.0: a disabled session that never connected", "eu~2", "disabled", 0, false, true,
        "unused" },
    { "0.4.0: a disabled session that had a bridge", "eu~2", "disabled", 1, false, true,
        "disabled" },
    { "0.4.0: a link that never connected", "eu", "down", 0, false, true, "down" },
    { "0.4.0: a session whose bridge has left", "eu~2", "down", 1, true, true, "unused" },
    { "0.4.0: a connected session", "eu~2", "up", 1, false, true, "up" },
    { "a session that was disabled before it connected", "eu~2", "disabled", 0, false, false,
        "disabled" },
};

TEST_LOOP(a_session_without_a_bridge_is_unused, 0, COUNT_OF(items))
{
    const struct item *row = &items[_i];
    json_t *link = json_pack("{s:s,s:s,s:b,s:{s:i},s:o*}", "name", row->link, "state", row->state,
        "spare", row->is_spare, "session", "count", row->session_count, "blocked_by",
        row->is_of_0_4_0 ? NULL : json_null());
    ck_assert_msg(
        strcmp(ctl_link_state(link), row->shown) == 0, "%s: %s", row->name, ctl_link_state(link));
    json_decref(link);
}
