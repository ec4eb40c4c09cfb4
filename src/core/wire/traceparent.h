/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traceparent.h - what ties a call to a trace: the header of that name of W3C Trace Context, "00-TRACE-PARENT-FLAGS".
 *
 * It is passed on by nodes and bridges. Calls whose flags say "sampled" are timed by the bridges on their way.
 */
#ifndef CORE_WIRE_TRACEPARENT_H
#define CORE_WIRE_TRACEPARENT_H

#include <stdbool.h>

#include "base/span.h"

#define TRACE_ID_SIZE ((size_t)32)

struct traceparent {
    struct span text; /* without the further fields of later versions; empty: there is none */
    struct span id;   /* TRACE_ID_SIZE hexadecimal digits */
    bool sampled;
};

/* Without a fault: what cannot be read is none. */
struct traceparent traceparent_read(struct span text);

/* The size that W3C Trace Context asks to be propagated. */
#define TRACESTATE_SIZE_MAX ((size_t)512)

/* The header `tracestate`; empty if it is too long or not printable ASCII. */
struct span tracestate_read(struct span text);

#endif
