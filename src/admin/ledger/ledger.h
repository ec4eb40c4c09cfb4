/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger.h - the ledger entries of all functions, by link, direction and name.
 *
 * The usage rows of a function hold its item, so the limit of usage bounds the items in use. An item outlives its last row for
 * some days, so that a function that is called once a night keeps its baseline.
 */
#ifndef ADMIN_LEDGER_LEDGER_H
#define ADMIN_LEDGER_LEDGER_H

#include "admin/ledger/ledger_entry.h"
#include "base/arena.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "bridge/state/bridge_events.h"
#include "core/json/json_scan.h"

/* Items without a usage row. Beyond these limits the oldest is freed. */
#define LEDGER_IDLE_MAX 10000u
#define LEDGER_IDLE_NS  (UINT64_C(8) * 86400 * SEC_NS)

/* The memory of all error types, about 500 bytes each. */
#define LEDGER_ERRORS_SIZE_MAX ((size_t)32 * 1024 * 1024)

/* The type of a function's error that names none, or is too large to be read. */
#define LEDGER_UNKNOWN_TYPE  "(unknown)"
#define LEDGER_BODY_SIZE_MAX ((size_t)256 * 1024)

struct ledger_item {
    struct span key;
    struct list in_list; /* ledger.held or ledger.idle */
    uint32_t holder_count;
    struct instant idle_since;
    struct ledger_entry entry;
};

struct ledger {
    struct mem *mem;
    struct mem error_memory;
    struct hash_key hash_key;
    struct map items;
    struct list held;
    struct list idle; /* the oldest first */
    uint32_t idle_count;
    bool keeps_messages;
    struct instant updated_at;
    struct instant expiry_due; /* of the next pass over all error types */
    struct json_tape tape;     /* these two are for reading one error */
    struct arena texts;
};

void ledger_init(struct ledger *ledger, struct mem *mem, struct hash_key hash_key);

/* After the last ledger_release(). */
void ledger_destroy(struct ledger *ledger);

/* Switching messages off also erases those that are kept. They are on after ledger_init(). */
void ledger_keep_messages(struct ledger *ledger, bool keeps_messages);

/* Find or add an item. `link` is the name without a session number. NULL: no memory. */
MUST_CHECK struct ledger_item *ledger_hold(
    struct ledger *ledger, struct span link, enum policy_direction direction, struct span function);
/* The same by the key of an item. */
MUST_CHECK struct ledger_item *ledger_hold_key(struct ledger *ledger, struct span key);
void ledger_release(struct ledger *ledger, struct ledger_item *item);

/* Count a call whose result is not CALL_RESULT_OK. */
void ledger_count_failure(struct ledger *ledger, struct ledger_item *item,
    const struct call_record *call, struct now now);

/* Each second: update the entries, and free old items. */
void ledger_update(struct ledger *ledger, struct instant now);

#endif
