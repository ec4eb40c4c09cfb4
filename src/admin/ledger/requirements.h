/* SPDX-License-Identifier: Apache-2.0 */
/*
 * requirements.h - the version constraints and resources that our callers ask of imported functions.
 *
 * When a deployment leaves no function that meets a requirement, its calls fail at the callers' servers and never reach a bridge.
 * Only the requirement of the earlier calls can show that.
 */
#ifndef ADMIN_LEDGER_REQUIREMENTS_H
#define ADMIN_LEDGER_REQUIREMENTS_H

#include "admin/ledger/use_clock.h"
#include "base/hash.h"
#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"
#include "core/wire/function.h"

/* A further requirement of a function replaces the one that was unused for longest. */
#define REQUIREMENTS_OF_FUNCTION_MAX 4u

/* A larger requirement is not recorded, and neither is one beyond the memory limit: about 3,000 functions. */
#define REQUIREMENT_RESOURCES_MAX 4u
#define REQUIREMENT_TEXT_SIZE_MAX 128u
#define REQUIREMENTS_SIZE_MAX     ((size_t)6 * 1024 * 1024)

struct requirement {
    uint64_t calls; /* 0: the slot is free */
    struct instant first_at;
    struct instant last_at;
    struct span constraint; /* these point into `text` */
    struct span resources[REQUIREMENT_RESOURCES_MAX];
    uint32_t resource_count;
    uint8_t text[REQUIREMENT_TEXT_SIZE_MAX];
    struct use_clock clock;
    uint64_t clocked_calls;   /* `calls` at the last requirements_update() */
                              /* For the reader, and zeroed in a new requirement. */
    uint64_t checked_changes; /* rib_changes() at the last check */
    bool is_unmet;
    struct instant unmet_since;
    uint32_t link; /* that has last met it, plus 1 */
};

struct required_function {
    struct span name;
    struct list in_all;
    struct requirement slots[REQUIREMENTS_OF_FUNCTION_MAX];
};

struct requirements {
    struct mem mem;
    struct hash_key hash_key;
    struct map by_name;
    struct list all;
    struct instant updated_at;
};

void requirements_init(
    struct requirements *requirements, struct hash_key hash_key, struct instant now);
void requirements_destroy(struct requirements *requirements);

/* Count a call that has a constraint or resources. The texts are copied. NULL: it is not recorded. */
struct requirement *requirements_count(struct requirements *requirements, struct span function,
    struct span constraint, const struct text_list *resources, struct instant now);

/* NULL: it is not recorded. */
struct requirement *requirements_find(const struct requirements *requirements, struct span function,
    struct span constraint, const struct text_list *resources);

/* Advance the clocks, note the new calls, and forget old requirements. true: one has come into use. */
bool requirements_update(struct requirements *requirements, struct now now);

/*
 * Whether the callers of an unmet requirement have moved on. Either another requirement of the function had its first call after the
 * last one of this, or this one was long idle when it became unmet, while another still had calls.
 */
bool requirement_is_replaced(
    const struct required_function *function, const struct requirement *requirement);

#endif
