/* SPDX-License-Identifier: Apache-2.0 */
/* test_yaml_plain.c - what YAML 1.1 and 1.2 find by its form. */
#include "config/yaml/yaml_format.h"

#include <stdlib.h>

#include "base/check.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const char *const others[] = { "", "~", "null", "NULL", "true", "False", "yes", "No", "on",
    "OFF", "y", "N", "0", "010", "-7", "+7", "1_000", "1.10", "3.", ".5", "1e3", "1.5E-3", "0x1F",
    "0b101", "0o17", "12:30", "12:30:45.5", ".inf", "-.Inf", ".NaN", "2026-12-01", "2026-1-1",
    "2026-12-01T08:00:00Z", "2026-12-01 08:00:00", "=", "<<" };
static const char *const texts[] = { "norway", "none", "yesterday", "2.1.0", "127.0.0.1:9443", "5s",
    "64MiB", "0xyz", "1e", "e3", "eu-1", "2026-12", "2026-12-010", "20261-12-01", "a", "+a",
    "caf\xc3\xa9", "-", "1-2" };

TEST_LOOP(other_types_are_found_by_their_form, 0, COUNT_OF(others))
{
    ck_assert_msg(!yaml_is_text_when_plain(span_from_text(others[_i])), "%s", others[_i]);
}

TEST_LOOP(texts_are_texts, 0, COUNT_OF(texts))
{
    ck_assert_msg(yaml_is_text_when_plain(span_from_text(texts[_i])), "%s", texts[_i]);
}
