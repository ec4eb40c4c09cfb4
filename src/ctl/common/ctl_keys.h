/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_keys.h - a log of the keys that mpregctl looks up in an answer and does not find.
 *
 * A missing key reads as 0 or "", since some are optional. That would hide a wrong key, so the tests set MPREG_MISSING_KEYS to a
 * file, which gets lines such as "/v1/links .links[].stat". Without that variable these functions do nothing.
 */
#ifndef CTL_COMMON_CTL_KEYS_H
#define CTL_COMMON_CTL_KEYS_H

#include <jansson.h>

#include "base/span.h"

/* Log the misses in each object of `answer`, which may be NULL. The objects then live until the process ends. */
void ctl_keys_watch(json_t *answer, const char *route);

/* Log the misses in `copy` as those of `original`. Returns `copy`. */
json_t *ctl_keys_watch_copy(json_t *copy, const json_t *original);

void ctl_keys_note_missing(const json_t *object, struct span key);

#endif
