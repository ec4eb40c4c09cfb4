/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_skipped.c - an answer says when its list of unreadable advertisements may lack some. */
#include "core/member/member_state.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static void
skip_function(uint32_t number)
{
    static struct log quiet = { .level = LOG_LEVEL_ERROR };
    struct reason name;
    reason_set(&name, "f%u", number);
    const struct delta_skipped entry = { .list = DELTA_FUNCTIONS,
        .node.node_id = SPAN("ws://a:1"),
        .name = span_from_text(name.text),
        .fault.key = "version" };
    skipped_add(&bridge_member(admin_us.bridge)->skipped, &entry, rig->now.mono, &quiet);
}

static const struct {
    const char *route;
    const char *mark;
} routes[] = {
    { "/v1/functions", "more_skipped" },
    { "/v1/topics", "more_skipped" },
    { "/v1/services", "more_skipped" },
    { "/v1/status", "cluster.more_skipped" },
};

TEST_LOOP(a_full_list_of_skipped_advertisements_is_marked, 0, COUNT_OF(routes))
{
    for (uint32_t count = 1; count <= SKIPPED_MAX; count++) {
        skip_function(count);
        if (count >= SKIPPED_MAX - 1) {
            json_t *json = asked(routes[_i].route, "");
            ck_assert(json_equal(at(json, routes[_i].mark), json_boolean(count == SKIPPED_MAX)));
            json_decref(json);
        }
    }
}
