/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_redact.h - removes secrets and users' data from the parts of a bug report.
 *
 * A text is kept only if its key is on an allow-list, so a new key is hidden until somebody adds it there.
 */
#ifndef CTL_REPORT_CTL_REDACT_H
#define CTL_REPORT_CTL_REDACT_H

#include "config/yaml/yaml_read.h"
#include "ctl/common/ctl.h"

/* A mapping of a configuration as JSON. It may have errors. Keys that `shape` lacks lose their names too. */
json_t *ctl_redact_config(const struct yaml_node *mapping, const struct yaml_shape *shape);

/* A copy of an answer of the admin interface. Takes `answer`. */
json_t *ctl_redact_answer(json_t *answer);

/* Append a text in which each URL has only its scheme, host and port. */
void ctl_redact_urls(struct buf *out, const char *text);

#endif
