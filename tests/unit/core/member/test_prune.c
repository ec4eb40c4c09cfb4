/* SPDX-License-Identifier: Apache-2.0 */
/* test_prune.c - the names of the closed list, which metrics and logs show. */
#include <stdlib.h>

#include "core/member/prune.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST(names_are_those_of_the_closed_list_in_its_order)
{
    static const char *const names[] = { "ttl_expired", "withdrawn", "link_down", "node_goodbye",
        "node_dead", "policy_rejected", "limit_exceeded", "damped", "loop", "isolation",
        "function_id_conflict", "version_conflict", "invalid", "superseded", "stale_timeout",
        "operator", "unknown" };
    ck_assert_uint_eq(COUNT_OF(names), PRUNE_REASON_COUNT);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        ck_assert_str_eq(prune_reason_name((enum prune_reason)i), names[i]);
    }
}
