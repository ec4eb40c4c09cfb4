/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_state.c - a line appears only if its subject is in use. */
#include "ctl/show/ctl_state.h"

#include "ctl/show/ctl_records.h"

static void
end_line(const json_t *subject)
{
    if (ctl_text(subject, "fault")[0] != '\0') {
        (void)fputs("; FAILING: ", stdout);
        ctl_print_text(ctl_text(subject, "fault"));
    }
    (void)putchar('\n');
}

void
ctl_state_print(const json_t *status)
{
    const json_t *state = json_object_get(status, "state");
    const json_t *log = json_object_get(state, "access_log");
    if (ctl_text(state, "directory")[0] != '\0') {
        (void)fputs("state      ", stdout);
        ctl_print_text(ctl_text(state, "directory"));
        (void)printf(", %.1f of %.0f MiB", ctl_real(state, "size_bytes") / 1048576.0,
            ctl_real(state, "size_max_bytes") / 1048576.0);
        end_line(state);
    }
    ctl_records_print_lines(
        "policy     differs from the files on link ", json_object_get(state, "policy_differs"));
    if (ctl_text(log, "file")[0] != '\0') {
        (void)fputs("access log ", stdout);
        ctl_print_text(ctl_text(log, "file"));
        (void)printf(", %" JSON_INTEGER_FORMAT " lines written, %" JSON_INTEGER_FORMAT " dropped",
            ctl_integer(log, "written"), ctl_integer(log, "dropped"));
        end_line(log);
    }
}
