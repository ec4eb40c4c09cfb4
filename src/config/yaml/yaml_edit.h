/* SPDX-License-Identifier: Apache-2.0 */
/*
 * yaml_edit.h - changes one value in a YAML text, and leaves all other bytes as they are.
 *
 * New values take the style, indentation and line breaks of their surroundings, and JSON stays JSON. A path that passes an alias
 * leads to its anchor, which other aliases may share. So the caller must load the result, and check what it means.
 */
#ifndef CONFIG_YAML_YAML_EDIT_H
#define CONFIG_YAML_YAML_EDIT_H

#include "config/yaml/yaml.h"
#include "config/yaml/yaml_scalar.h"

/*
 * Append the changed `text`, which is UTF-8 without a byte order mark, to the empty `out`.
 *
 * `path` has keys and positions, such as "export.rules.2.cache". `value` is one line in flow style. It replaces the value of a key,
 * or is inserted at a position; missing containers are added. A NULL `value` removes the key or item, with the comments on its lines.
 * An item also loses the comments directly above it.
 * The value for a key that exists may also be a block, and stays one where that is possible.
 * A position with a dot behind it, as in "seeds.0.", replaces that item.
 * false: the text has no such place, or there is no memory.
 */
MUST_CHECK bool yaml_edit(struct span text, const char *path, const char *value, struct buf *out);

/* The same in place, for a file in any encoding that the loader reads. false: it is unchanged. */
MUST_CHECK bool yaml_edit_file(struct buf *file, const char *path, const char *value);

/* Whether two nodes have the same value, in any style. NULL is a key that is absent. */
bool yaml_values_equal(const struct yaml_node *a, const struct yaml_node *b);

#endif
