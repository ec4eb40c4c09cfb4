/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_json.c - answers are written as Jansson would write them. */
#include <stdlib.h>

#include "admin/common/admin_json.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const char *const texts[] = {
    "null",
    "{}",
    "[[],{},[{}],true,false,null]",
    "[0,-1,9223372036854775807,-9223372036854775808]",
    "[0.0,2.0,-0.25,0.1234567890123456789,1e-7,1e22,-1.2345678901234567e-300]",
    "{\"a\":{\"b\":[1,{\"c\":\"d\"}],\"\":\"\"},\"e\":2}",
    "{\"q\\\"\":\"\\\\ / \\b\\f\\n\\r\\t \\u0000 \\u0001 \\u007f \\u00e4 \\ud83d\\ude00\"}",
};

TEST_LOOP(a_dump_has_the_bytes_of_jansson, 0, COUNT_OF(texts))
{
    struct mem mem;
    struct buf out;
    mem_init(&mem, SIZE_MAX);
    buf_init(&out, &mem, 4096);
    json_t *json = json_loads(texts[_i], JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    char *expected = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY | JSON_REAL_PRECISION(14));
    ck_assert(admin_dump(&out, json));
    buf_add_u8(&out, 0);
    ck_assert_str_eq((const char *)out.data, expected);
    free(expected);
    buf_destroy(&out);
}
