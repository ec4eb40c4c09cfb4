/* SPDX-License-Identifier: Apache-2.0 */
/* utf8.c - see utf8.h. */
#include "config/value/utf8.h"

#include "base/utf8.h"

size_t
utf8_size(struct span text)
{
    return text.size == 0 ? 0 : utf8_sequence_size(text, 0);
}

bool
utf8_valid(struct span text)
{
    while (text.size > 0) {
        size_t size = utf8_size(text);
        if (size == 0) {
            return false;
        }
        text = span_after(text, size);
    }
    return true;
}
