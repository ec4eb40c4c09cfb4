/* SPDX-License-Identifier: Apache-2.0 */
/* test_crashes.c - the copy of a running bridge is no crash of it. */
#include "admin/health/crashes.h"
#include "tests/support/flow_steps.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

static json_t *
crashing_sibling(const char *name)
{
    return json_pack("{s:s,s:[{s:s,s:s,s:s}]}", "bridge", name, "findings", "id", "bridge-crashing",
        "subject", name, "cause", "it has crashed");
}

static bool
finds_crashes(const struct crashes *own)
{
    findings_begin_round(&admin, rig.now);
    crashes_check(&admin, own);
    findings_end_round(&admin);
    return find_finding("bridge-crashing") != NULL;
}

TEST(a_copy_of_a_sibling_has_not_crashed)
{
    const struct crashes none = { 0 };
    open_flows();
    admin.siblings.slots[0].entry = crashing_sibling("us-2");
    ck_assert(finds_crashes(&none));
    admin.siblings.slots[1].entry = json_pack("{s:s,s:[]}", "bridge", "us-2", "findings");
    ck_assert(!finds_crashes(&none));
}

TEST(neither_a_bridge_nor_its_copy_has_crashed)
{
    const struct crashes own = { .count = 3, .period_ns = 60 * SEC_NS };
    open_flows();
    admin.admin.started = rig.now;
    admin.blocks.is_waiting = true;
    ck_assert(!finds_crashes(&own));
    ck_assert(finds_crashes(&(struct crashes){ .count = 4, .period_ns = 60 * SEC_NS }));
    ck_assert(!fires("bridge-crashing"));
    admin.blocks.is_waiting = false;
    ck_assert(finds_crashes(&own));
    ck_assert(fires("bridge-crashing"));
    admin.siblings.slots[0].entry = crashing_sibling("us-1");
    ck_assert(!finds_crashes(&own));
}
