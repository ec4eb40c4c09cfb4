/* SPDX-License-Identifier: Apache-2.0 */
/* test_function.c - equality of what names an advertisement, and how long it lives. */
#include <stdlib.h>

#include "core/wire/function.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define TEXT(literal_)                                                                             \
    {                                                                                              \
        (const uint8_t *)"" literal_, sizeof(literal_) - 1                                         \
    }

static const struct span gpu_cuda[] = { TEXT("gpu"), TEXT("cuda") };
static const struct span cuda_gpu[] = { TEXT("cuda"), TEXT("gpu"), TEXT("cuda") };
static const struct span gpu[] = { TEXT("gpu") };

static const struct text_list none = { NULL, 0 };
static const struct text_list both = { gpu_cuda, 2 };
static const struct text_list both_again = { cuda_gpu, 3 };
static const struct text_list one = { gpu, 1 };

TEST(list_has_what_is_in_it)
{
    ck_assert(text_list_has(&both, SPAN("cuda")));
    ck_assert(!text_list_has(&both, SPAN("cud")));
    ck_assert(!text_list_has(&none, SPAN("")));
}

TEST(part_is_included_and_empty_always)
{
    ck_assert(text_list_includes(&both, &one));
    ck_assert(!text_list_includes(&one, &both));
    ck_assert(text_list_includes(&one, &none));
    ck_assert(text_list_includes(&none, &none));
}

TEST(lists_are_the_same_as_sets)
{
    ck_assert(text_list_same(&both, &both_again));
    ck_assert(!text_list_same(&both, &one));
    ck_assert(!text_list_same(&none, &one));
    ck_assert(text_list_same(&none, &none));
}

static struct function_key
some_key(void)
{
    return (struct function_key){
        .cluster_id = SPAN("c1"),
        .node_id = SPAN("ws://n1"),
        .identity = { SPAN("add"), SPAN("add-id"), SPAN("1.0.0"), { 1, 0, 0 }, NULL },
        .resources = both,
    };
}

TEST(keys_are_equal_only_in_all_parts)
{
    struct function_key a = some_key();
    struct function_key b = some_key();
    b.identity.version_text = SPAN("v1");
    b.resources = both_again;
    ck_assert(function_key_equal(&a, &b));

    struct function_key other = some_key();
    other.cluster_id = SPAN("c2");
    ck_assert(!function_key_equal(&a, &other));
    other = some_key();
    other.node_id = SPAN("ws://n2");
    ck_assert(!function_key_equal(&a, &other));
    other = some_key();
    other.identity.name = SPAN("sub");
    ck_assert(!function_key_equal(&a, &other));
    other = some_key();
    other.identity.function_id = SPAN("other");
    ck_assert(!function_key_equal(&a, &other));
    other = some_key();
    other.identity.version.patch = 1;
    ck_assert(!function_key_equal(&a, &other));
    other = some_key();
    other.resources = one;
    ck_assert(!function_key_equal(&a, &other));
}
