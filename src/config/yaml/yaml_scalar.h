/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_scalar.h - writes a text as a YAML scalar, with quotes only where they are needed. */
#ifndef CONFIG_YAML_YAML_SCALAR_H
#define CONFIG_YAML_YAML_SCALAR_H

#include "base/buf.h"

/* Where a scalar goes. The first two spellings are interfaces: scripts compare that output. */
enum yaml_style {
    YAML_STYLE_CANONICAL = 0, /* `policy fmt` and keys: a dollar sign stays as it is */
    YAML_STYLE_LISTING,       /* `--check` and differences: addresses and paths have no quotes */
    YAML_STYLE_FILE,          /* a value in a file that mpregctl writes */
    YAML_STYLE_RULE,          /* the same where a leading @ would name a definition */
};

/* Whether the style has quotes for one of these characters. "7" and "true" have none. */
bool yaml_has_special_characters(const char *text, enum yaml_style style);

/* Append a scalar that reads as exactly this text, also inside brackets. */
void yaml_write_styled(const char *text, enum yaml_style style, struct buf *out);

/* The same with YAML_STYLE_FILE. */
void yaml_write_scalar(const char *text, struct buf *out);

#endif
