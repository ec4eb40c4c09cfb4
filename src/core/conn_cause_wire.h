/* SPDX-License-Identifier: Apache-2.0 */
/* conn_cause_wire.h - the numbers by which REFUSED and ERROR frames tell a partner their cause. */
#ifndef CORE_CONN_CAUSE_WIRE_H
#define CORE_CONN_CAUSE_WIRE_H

#include <stdint.h>

#include "core/conn_cause.h"

/* At least 1. A cause that only a dialer can find has the number of CONN_CAUSE_OTHER. */
uint64_t conn_cause_to_wire(enum conn_cause cause);

/* Returns `fallback` for 0, and for a number of a later version. */
enum conn_cause conn_cause_from_wire(uint64_t number, enum conn_cause fallback);

#endif
