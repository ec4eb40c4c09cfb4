/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_edit.h - changes one value in a YAML text, and leaves all other bytes as they are.
 *
 * New values take the style, indentation and line breaks of their surroundings, and JSON stays JSON. A path that passes an alias
 * leads to its anchor, which other aliases may share. So the caller must load the result, and check what it means.
 */
#ifndef CONFIG_YAML_YAML_EDIT_H
#define CONFIG_YAML_YAML_EDIT_H

#include "base/buf.h"

/*
 * Append the changed `text`, which is UTF-8 without a byte order mark, to the empty `out`.
 *
 * `path` has keys and positions, such as "export.rules.2.cache". `value` is one line in flow style. It replaces the value of a key,
 * or is inserted at a position; missing containers are added. A NULL `value` removes the key or item, with the comments on its lines.
 * false: the text has no such place, or there is no memory.
 */
MUST_CHECK bool yaml_edit(struct span text, const char *path, const char *value, struct buf *out);

/* Append a scalar that reads as exactly this text, which has no control characters. */
void yaml_write_scalar(const char *text, struct buf *out);

#endif
