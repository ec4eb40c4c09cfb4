/* SPDX-License-Identifier: Apache-2.0 */
/* secret.h - comparing secrets. */
#ifndef BASE_SECRET_H
#define BASE_SECRET_H

#include "base/span.h"

/* In a time that depends on the lengths only. Nothing matches an empty secret. */
static inline bool
secret_matches(struct span given, struct span secret)
{
    uint8_t differs = given.size != secret.size || secret.size == 0;
    for (size_t i = 0; i < given.size && secret.size > 0; i++) {
        differs |= given.data[i] ^ secret.data[i % secret.size];
    }
    return differs == 0;
}

#endif
