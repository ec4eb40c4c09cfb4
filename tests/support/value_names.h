/* SPDX-License-Identifier: Apache-2.0 */
/* value_names.h - results of the value readers, for the messages of tests. */
#ifndef TESTS_SUPPORT_VALUE_NAMES_H
#define TESTS_SUPPORT_VALUE_NAMES_H

#include "config/value/value.h"

static inline const char *
value_result_name(enum value_result result)
{
    switch (result) {
    case VALUE_OK:
        return "ok";
    case VALUE_MALFORMED:
        return "malformed";
    case VALUE_NO_UNIT:
        return "no_unit";
    case VALUE_BAD_UNIT:
        return "bad_unit";
    case VALUE_TOO_FINE:
        return "too_fine";
    case VALUE_TOO_LARGE:
        return "too_large";
    case VALUE_NO_OFFSET:
        return "no_offset";
    case VALUE_BAD_DATE:
        return "bad_date";
    case VALUE_BAD_CLOCK:
        return "bad_clock";
    case VALUE_NO_PORT:
        return "no_port";
    case VALUE_BAD_PORT:
        return "bad_port";
    case VALUE_BAD_HOST:
        return "bad_host";
    case VALUE_NO_BRACKETS:
        return "no_brackets";
    case VALUE_IS_URL:
        return "is_url";
    case VALUE_BAD_SCHEME:
        return "bad_scheme";
    case VALUE_NOT_BARE:
        return "not_bare";
    case VALUE_NOT_WSS:
        return "not_wss";
    case VALUE_BAD_PATH:
        return "bad_path";
    }
    return "unknown";
}

#endif
