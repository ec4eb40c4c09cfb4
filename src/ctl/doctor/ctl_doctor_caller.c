/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_caller.c - exported functions that cannot rely on mpreg_caller. */
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

#include "core/wire/function_caller.h"

/* Report each function once, whatever the number of its links and versions. */
void
doctor_look_at_caller(struct doctor *doctor, const json_t *functions)
{
    json_t *reported = json_object();
    CTL_EACH (function, functions) {
        const char *name = ctl_text(function, "source_name");
        const char *error = ctl_text(function, "caller.error");
        if (ctl_is(function, "side", "exported") && error[0] != '\0' &&
            json_object_get(reported, name) == NULL) {
            (void)json_object_set_new(reported, name, json_true());
            doctor_find(doctor, DOCTOR_FAULT,
                ctl_is(function, "caller.state", "pending")
                    ? "let that server describe its functions to the bridge"
                    : "write `*, " CALLER_KEYWORD "` in its signature, and register it with the "
                      "tag " FUNCTION_TAG_CALLER,
                "'%s' on %s %s", name, ctl_text(function, "caller.node"), error);
        }
    }
    json_decref(reported);
}
