/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function_uses.h - the functions that are in use over each link, or were lately (use_clock.h).
 *
 * The usage keeps a row for an hour, and one for each rule and session. This table follows those
 * rows once a second, with one entry for each function, and so adds nothing to a call.
 */
#ifndef ADMIN_USAGE_FUNCTION_USES_H
#define ADMIN_USAGE_FUNCTION_USES_H

#include "admin/ledger/use_clock.h"
#include "admin/usage/usage.h"

/* About 50,000 functions. Above three quarters of it, idle ones go early. */
#define FUNCTION_USES_SIZE_MAX ((size_t)16 * 1024 * 1024)

struct function_names {
    enum policy_direction direction;
    struct span link;
    struct span function; /* in our cluster */
    struct span link_function;
    struct span origin; /* of a function that passes a hub; else empty */
};

struct function_use {
    struct list in_all;
    struct function_names names; /* its texts are behind the struct */
    struct use_clock clock;
    uint64_t calls;           /* of its last run; 0: only a sibling has carried it */
    struct wall run_began_at; /* .ns 0: before this process */
    uint32_t session; /* of its last call, or else of its link; SESSION_NONE: the link is gone */
    struct usage_row *row; /* of its last call, or NULL */
    bool is_in_run;        /* false: the next call restarts `calls`, unless its row is restored */
    /* For the reader. */
    int64_t usual_at_ms; /* the time of the loss that is_usual is about */
    bool is_usual;       /* absences_are_usual() */
    bool is_lost;        /* as of its last check */
    uint64_t reported;   /* rib_report_version() when the partner was told of its loss */
};

struct function_uses {
    struct mem mem;
    struct usage *usage;
    struct map by_names;
    struct list all;
    struct list *
        cursor; /* in `all`, of a walk that pauses; it moves back when its use is freed. NULL: there is no walk */
    struct instant updated_at;
    bool has_news; /* that the store lacks */
};

void function_uses_init(struct function_uses *uses, struct usage *usage, struct instant now);
void function_uses_destroy(struct function_uses *uses);

/* Find or add. NULL: no memory. */
struct function_use *function_uses_ensure(
    struct function_uses *uses, const struct function_names *names);

/* Advance the clocks, note the new calls, and follow links that a reload has moved. */
void function_uses_update(struct function_uses *uses, struct now now);

static inline struct function_names
function_names_of(const struct usage_key *key, enum policy_direction direction)
{
    return (struct function_names){ direction, session_name_link(key->link), key->function,
        key->link_function, key->origin };
}

#endif
