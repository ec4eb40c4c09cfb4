/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage.h - sums of calls by link and function: of the last minutes, and of the time since they were last saved.
 *
 * A call finds its row by its route, without looking at a name, until the RIB changes. Rows are shared among the links
 * (base/share.h), and a row stays until the hour of its last call is over. That bounds the rows that one hour can store.
 */
#ifndef ADMIN_STATE_USAGE_H
#define ADMIN_STATE_USAGE_H

#include "admin/state/usage_key.h"
#include "state/state_batch.h"

/* Of all rows. One takes about 600 bytes. */
#define USAGE_SIZE_MAX ((size_t)8 * 1024 * 1024)

/* "Recent" is the present period and the one before. */
#define USAGE_PERIOD_NS (150 * SEC_NS)

#define USAGE_HOUR_MS INT64_C(3600000)

struct usage_sums {
    uint64_t calls;
    uint64_t failed;  /* the function returned an error */
    uint64_t refused; /* the call did not reach it, or no answer came */
    uint64_t time_ns;
};

struct usage_row {
    struct list in_all;
    uint64_t hash;
    uint32_t link;
    int64_t hour; /* of the last call */
    /* The total, and its value at earlier times. */
    struct usage_sums total;
    struct usage_sums saved;
    struct usage_sums period_start[2]; /* the previous period, the present one */
    struct {
        uint64_t args_size, result_size, args_max, result_max, time_max_ns;
    } unsaved;
    struct usage_key key; /* its text is behind the row */
};

struct usage {
    const struct admin_bridge *admin;
    const struct rib *rib;
    struct hash_key hash_key;
    struct mem *mem;
    struct list all;
    struct map rows;   /* by key */
    struct map routes; /* to rows */
    struct usage_route *last_route;
    struct arena route_memory;
    struct buf scratch;
    size_t size;
    size_t link_sizes[RIB_LINKS_MAX];
    struct instant period_start[2];
    int64_t hour;     /* since 1970 */
    int64_t saved_ms; /* Unix time of the last save */
};

void usage_init(
    struct usage *usage, const struct admin_bridge *admin, struct mem *mem, struct now now);
void usage_destroy(struct usage *usage);

/* Returns the row that counted it; NULL: it has no link, or there is no memory. */
const struct usage_row *usage_count(
    struct usage *usage, const struct call_record *call, uint64_t took_ns);

/* Whether usage_turn() has work. Save before it, since it begins the next hour and frees rows. */
bool usage_is_due(const struct usage *usage, struct now now);
void usage_turn(struct usage *usage, struct now now);

void usage_save(struct usage *usage, struct state_batch *batch, struct wall now);

struct usage_sums usage_recent(const struct usage_row *row);

#endif
