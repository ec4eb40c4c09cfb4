/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function_rename.h - replaces a function's old name and id in JSON that crosses a link: errors and specs.
 *
 * A string that equals the old name becomes the new name. Inside longer strings the old name is replaced where it stands as a
 * word, unless the new name contains it and so discloses it anyway. The same holds for the id, and for the default summary,
 * which is the name with spaces for underscores. Object keys stay.
 */
#ifndef CORE_WIRE_FUNCTION_RENAME_H
#define CORE_WIRE_FUNCTION_RENAME_H

#include "base/arena.h"
#include "core/wire/function.h"

/*
 * Returns `json` itself if nothing changes, else a copy in `arena`. `only_key` limits the change to values of that key; empty:
 * all values. An empty result means that `json` is invalid, or that memory ran out.
 */
struct span function_rename_json(struct span json, struct span only_key,
    const struct function_identity *from, const struct function_identity *to, struct arena *arena);

#endif
