/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_store.h - the baselines of the ledger as a JSON text, so that a restart during an outage does not make the outage usual.
 *
 * The text has no error message, since those may hold users' data.
 */
#ifndef ADMIN_LEDGER_LEDGER_STORE_H
#define ADMIN_LEDGER_LEDGER_STORE_H

#include <jansson.h>

#include "admin/ledger/ledger.h"
#include "base/buf.h"

/* The text is written in one step of the loop. Functions that deviate come first, and then those in use. */
#define LEDGER_STORED_MAX 2000u

void ledger_store_write(const struct ledger *ledger, struct buf *out, struct now now);

/* Add the functions of such a text to a new ledger. A malformed function is left out. */
void ledger_store_read(struct ledger *ledger, const json_t *stored, struct now now);

#endif
