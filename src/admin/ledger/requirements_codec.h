/* SPDX-License-Identifier: Apache-2.0 */
/*
 * requirements_codec.h - requirements as a JSON list, for the database and for siblings.
 *
 *     [[CLOCK, calls, ms from its first to its last call, function, constraint, resource...]]
 */
#ifndef ADMIN_LEDGER_REQUIREMENTS_CODEC_H
#define ADMIN_LEDGER_REQUIREMENTS_CODEC_H

#include "admin/ledger/requirements.h"

/* Write the items of one function into an open list. */
void requirements_write(struct json_writer *json, const struct required_function *function);

/* The list for the functions whose callers miss a version. NULL: there are none, or no memory. */
json_t *requirements_list_missed(const struct requirements *requirements, struct mem *mem);

/*
 * Add the items that are not in use here. The list was written `age_ns` ago, and may be NULL or
 * damaged. true: it has a new function.
 */
bool requirements_merge(
    struct requirements *requirements, const json_t *list, uint64_t age_ns, struct instant now);

#endif
