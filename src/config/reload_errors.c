/* SPDX-License-Identifier: Apache-2.0 */
/* reload_errors.c - logs and summarises the errors of a reload, of the whole configuration or of the policies alone. */
#include "config/reloader.h"

void
reload_errors_log(struct yaml_errors *errors, struct log *log, const char *event)
{
    yaml_errors_sort(errors);
    for (size_t i = 0; i < errors->count; i++) {
        const struct yaml_error *error = &errors->list[i];
        enum log_level level = error->severity == YAML_ERROR ? LOG_LEVEL_ERROR : LOG_LEVEL_WARN;
        LOG_AT(log, level, event, LOG_TEXT("file", error->place.file),
            LOG_U64("line", error->place.line), LOG_U64("column", error->place.column),
            LOG_TEXT("message", error->message), LOG_TEXT("hint", error->hint));
    }
}

struct reason
reload_errors_summary(const struct yaml_errors *errors, const char *verb)
{
    struct reason summary;
    for (size_t i = 0; i < errors->count; i++) {
        const struct yaml_error *error = &errors->list[i];
        if (error->severity == YAML_ERROR) {
            reason_set(&summary, "an error at %s:%u; mpregctl %s tells which", error->place.file,
                error->place.line, verb);
            return summary;
        }
    }
    reason_set(&summary, "mpregctl %s tells why", verb);
    return summary;
}
