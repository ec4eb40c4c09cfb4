/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function_share.h - specs that cross a border between federations: what the function takes, without who and where it is.
 *
 * They are written as workers tell them (docs/node/exec-workers.md). On the other side function_spec_encode() makes a RpcSpec of
 * them again, under the name that the function has there. Two more members cross: `capabilities`, and a `namespace` that does not
 * follow from the name.
 */
#ifndef CORE_WIRE_FUNCTION_SHARE_H
#define CORE_WIRE_FUNCTION_SHARE_H

#include "core/wire/function_spec.h"

/*
 * Of a RpcSpec (cluster-protocol.md 4.2), in `arena`. Empty: it is none, or too large.
 * `hides_caller` omits the parameter that the bridge fills (function_caller.h).
 */
struct span function_share_spec(
    struct span rpc_spec, bool hides_caller, struct mem *mem, struct arena *arena);

/*
 * The shared spec of a function that is renamed. If the new name is the old one with a prefix, the namespace gets that prefix too.
 * Otherwise it becomes null: a new name must neither disclose the old namespace, nor leave the one that the rule has chosen.
 * Returns `spec` itself if nothing changes, else a copy in `arena`. Empty: it is no JSON, or memory ran out.
 */
struct span function_share_move_namespace(
    struct span spec, struct span old_name, struct span new_name, struct arena *arena);

/* The same, and its descriptions get the new name (function_rename.h). */
struct span function_share_rename(struct span spec, const struct function_identity *from,
    const struct function_identity *to, struct arena *arena);

/* A message for operators that names the attributes a function loses with this spec; or NULL. The spec is not parsed. */
const char *function_share_loss(struct span spec, struct span old_name, struct span new_name);

/* Lower-case hex digits, as many as a SHA-256 has. */
bool function_share_is_digest(struct span text);

/*
 * The texts of a shared spec for `subject`. false: it is none - a stranger may have written it -, too large, or there is no
 * memory.
 */
MUST_CHECK bool function_share_restore(struct span spec, const struct function_subject *subject,
    struct mem *mem, struct arena *arena, struct function_texts *texts);

#endif
