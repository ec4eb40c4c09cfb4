/* SPDX-License-Identifier: Apache-2.0 */
/* conn_cause_wire.c - see conn_cause_wire.h. */
#include "core/conn_cause_wire.h"

#include "base/span.h"

/* The numbers are part of the link protocol, so a new cause goes to the end. */
static const enum conn_cause causes[] = {
    [1] = CONN_CAUSE_OTHER,
    [2] = CONN_CAUSE_NOT_A_BRIDGE,
    [3] = CONN_CAUSE_SILENT,
    [4] = CONN_CAUSE_NO_WSS_ACCEPT,
    [5] = CONN_CAUSE_NO_LINK,
    [6] = CONN_CAUSE_NO_ACCEPT,
    [7] = CONN_CAUSE_WRONG_BRIDGE,
    [8] = CONN_CAUSE_WRONG_IDENTITY,
    [9] = CONN_CAUSE_AUTHORITY_FILE,
    [10] = CONN_CAUSE_OWN_CERTIFICATE,
    [11] = CONN_CAUSE_REVOCATION_LIST,
    [12] = CONN_CAUSE_EXPIRED,
    [13] = CONN_CAUSE_NOT_YET_VALID,
    [14] = CONN_CAUSE_REVOKED,
    [15] = CONN_CAUSE_UNTRUSTED,
    [16] = CONN_CAUSE_UNTRUSTED_BY_PARTNER,
    [17] = CONN_CAUSE_FULL,
    [18] = CONN_CAUSE_REPLACED,
    [19] = CONN_CAUSE_RECONNECTING,
    [20] = CONN_CAUSE_DISABLED,
    [21] = CONN_CAUSE_SHUTDOWN,
    [22] = CONN_CAUSE_VERSION,
    [23] = CONN_CAUSE_IMPORT_LIMIT,
    [24] = CONN_CAUSE_NO_MEMORY,
    [25] = CONN_CAUSE_PROTOCOL,
};

uint64_t
conn_cause_to_wire(enum conn_cause cause)
{
    size_t number = COUNT_OF(causes) - 1;
    while (number > 1 && causes[number] != cause) {
        number--;
    }
    return number;
}

enum conn_cause
conn_cause_from_wire(uint64_t number, enum conn_cause fallback)
{
    return number > 0 && number < COUNT_OF(causes) ? causes[number] : fallback;
}
