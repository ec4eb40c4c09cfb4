/* SPDX-License-Identifier: Apache-2.0 */
/* policy_digest.h - identifies policy files by their text, so that versions compare across reloads and restarts. */
#ifndef CONFIG_POLICY_DIGEST_H
#define CONFIG_POLICY_DIGEST_H

#include "config/policy/policy_set.h"

/* SHA-256 over the file and those that it includes, computed once. Of NULL: "". */
const char *policy_digest(struct policy_file *file);

/* Whether both sets have the same link at this index, with a policy of the same text. */
bool policy_digest_same(const struct policy_set *a, const struct policy_set *b, size_t link);

#endif
