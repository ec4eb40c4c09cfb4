/* SPDX-License-Identifier: Apache-2.0 */
/* audit_difference.h - the "difference" of an audit record: a JSON array of lines, as in a diff without context. */
#ifndef ADMIN_STATE_AUDIT_DIFFERENCE_H
#define ADMIN_STATE_AUDIT_DIFFERENCE_H

#include <jansson.h>

#include "config/config_diff.h"
#include "config/policy/policy_set.h"

/* After so many lines, one more says that the rest is left out. */
#define AUDIT_LINES_MAX 200u

void audit_difference_of_texts(json_t *lines, struct span before, struct span after);

/* Returns the names of the links that differ, as a text; NULL: none. */
json_t *audit_difference_of_policies(
    json_t *lines, const struct policy_set *before, const struct policy_set *after);

void audit_difference_of_keys(json_t *lines, const struct config_changes *changes);

#endif
