/* SPDX-License-Identifier: Apache-2.0 */
/* facts_json.h - the recorded facts of a called function as an advertisement, which another policy can judge. */
#ifndef ADMIN_COMMON_FACTS_JSON_H
#define ADMIN_COMMON_FACTS_JSON_H

#include <jansson.h>

#include "core/limits.h"
#include "policy/advertisement.h"

struct facts_lists {
    struct span tags[LIST_COUNT_MAX];
    struct span resources[LIST_COUNT_MAX];
    struct span path[LIST_COUNT_MAX];
};

/* The advertisement borrows from `facts` and `lists`. false: the facts have no valid version. */
MUST_CHECK bool facts_json_read(
    const json_t *facts, struct facts_lists *lists, struct advertisement *advertisement);

#endif
