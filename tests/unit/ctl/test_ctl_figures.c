/* SPDX-License-Identifier: Apache-2.0 */
/* test_ctl_figures.c - which items of /v1/links the tables hide as unused. */
#include "ctl/show/ctl_figures.h"
#include "tests/support/test.h"

#include <stdlib.h>
#include <string.h>

static const struct item {
    const char *name;
    const char *state;
    bool is_spare;
    const char *shown;
} items[] = {
    { "a link that is down", "down", false, "down" },
    { "a session whose bridge has left", "down", true, "unused" },
    { "a connected session", "up", false, "up" },
    { "a session that was disabled before it connected", "disabled", true, "disabled" },
};

TEST_LOOP(a_session_without_a_bridge_is_unused, 0, COUNT_OF(items))
{
    const struct item *row = &items[_i];
    json_t *link = json_pack("{s:s,s:b}", "state", row->state, "spare", row->is_spare);
    ck_assert_msg(
        strcmp(ctl_link_state(link), row->shown) == 0, "%s: %s", row->name, ctl_link_state(link));
    json_decref(link);
}
