/* SPDX-License-Identifier: Apache-2.0 */
/* json_items.h - reads the items of a JSON array. A missing or wrong one is empty, or 0. */
#ifndef ADMIN_COMMON_JSON_ITEMS_H
#define ADMIN_COMMON_JSON_ITEMS_H

#include <jansson.h>

#include "base/span.h"

static inline struct span
json_item_text(const json_t *array, size_t index)
{
    return span_from_text(json_string_value(json_array_get(array, index)));
}

static inline uint64_t
json_item_number(const json_t *array, size_t index)
{
    json_int_t number = json_integer_value(json_array_get(array, index));
    return number < 0 ? 0 : (uint64_t)number;
}

#endif
