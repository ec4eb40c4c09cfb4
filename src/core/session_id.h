/* SPDX-License-Identifier: Apache-2.0 */
/*
 * session_id.h - how tables, calls and events refer to a session: one bridge of a partner.
 *
 * An id combines the index of the link with the session's number within that link. Number 0 has the link's own name, such as "eu";
 * number 1 is "eu~2". The id of number 0 equals the index of its link.
 */
#ifndef CORE_SESSION_ID_H
#define CORE_SESSION_ID_H

#include <assert.h>
#include <stdint.h>

#include "base/span.h"
#include "core/limits.h"

#define SESSION_NONE UINT32_MAX

/* Between the name of a link and the number of a further session. */
#define SESSION_NAME_MARK '~'

/* Memory for the name of a session. */
struct session_name {
    char text[68];
};

static_assert(RIB_LINKS_MAX * LINK_SESSIONS_MAX <= UINT16_MAX, "tables store an id in two bytes");

static inline uint32_t
session_id(uint32_t link, uint32_t number)
{
    return number * RIB_LINKS_MAX + link;
}

static inline uint32_t
session_id_link(uint32_t id)
{
    return id % RIB_LINKS_MAX;
}

static inline uint32_t
session_id_number(uint32_t id)
{
    return id / RIB_LINKS_MAX;
}

/* The link's own name for number 0. Any other name is written to `buffer`. */
struct span session_name_format(struct session_name *buffer, struct span link, uint32_t id);

/* The "eu" of "eu~2". */
static inline struct span
session_name_link(struct span name)
{
    return name.size == 0 ? name : span_part(name, 0, span_find(name, SESSION_NAME_MARK));
}

/* The number in a session's name. SESSION_NONE: the name has a suffix that session_name_format() does not write. */
uint32_t session_name_number(struct span name);

#endif
