/* SPDX-License-Identifier: Apache-2.0 */
/* test_pattern_near.c - which names are near misses of a pattern. */
#include <stdlib.h>

#include "policy/pattern_near.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *pattern;
    const char *name;
    bool is_near;
} rows[] = {
    { "vault.*", "vault.key.read", true },
    { "vault.{op}", "vault.key.read", true },
    { "vault.**", "vault", true },
    { "vault", "vault.open", true },
    { "vault.", "vault.open", true },
    { "HR.**", "hr_salary", true },
    { "valut.**", "vault.open", true },
    { "vaults.**", "vault.open", true },
    { "vaut.**", "vault.open", true },
    { "*.delete", "user.all.delote", true },
    { "hr.**", "pr.open", false },
    { "vault.**", "value.get", false },
    { "admin.**", "administration.list", false },
    { "billing.*.internal", "billing.card.pay", false },
    { "billing.secret_*", "billing.charge", false },
    { "vault.**", "", false },
};

TEST_LOOP(one_slip_is_near_and_another_word_is_not, 0, COUNT_OF(rows))
{
    bool is_near = pattern_is_near(span_from_text(rows[_i].pattern), span_from_text(rows[_i].name));
    ck_assert_msg(is_near == rows[_i].is_near, "%s, %s", rows[_i].pattern, rows[_i].name);
}
