/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quick.h - calls, answers and publications, decoded in one pass without tokens (docs/internals/runtime.md#the-fast-path).
 *
 * It reads what servers and clients usually write: `role` first, known keys, no white space outside of arguments and results,
 * names in plain ASCII. It refuses nothing: any other message, valid or not, is left to envelope_scan() and the decoders.
 * What it reads, they read the same.
 */
#ifndef CORE_WIRE_QUICK_H
#define CORE_WIRE_QUICK_H

#include "core/wire/fabric.h"
#include "core/wire/rpc.h"

/* true: a request, a response or a publication; only that part of *fabric is set. It borrows from `message` and `arena`. */
MUST_CHECK bool quick_fabric(struct span message, struct arena *arena, struct fabric *fabric);

/* true: a client's request with one command. */
MUST_CHECK bool quick_rpc(struct span message, struct arena *arena, struct rpc_request *request);

#endif
