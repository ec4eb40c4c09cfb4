/* SPDX-License-Identifier: Apache-2.0 */
/* reload_errors.h - how the errors of a reload are reported, of the whole configuration or of the policies alone. */
#ifndef CONFIG_RELOAD_ERRORS_H
#define CONFIG_RELOAD_ERRORS_H

#include "base/log.h"
#include "base/reason.h"
#include "config/yaml/yaml_errors.h"

/* Sort them, and log each as `event`. */
void reload_errors_log(struct yaml_errors *errors, struct log *log, const char *event);

/* Only the place of the first error, since readers of the status may not see the files. `verb` of mpregctl shows the rest. */
struct reason reload_errors_summary(const struct yaml_errors *errors, const char *verb);

#endif
