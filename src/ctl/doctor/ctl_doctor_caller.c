/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_caller.c - exported functions that cannot rely on mpreg_caller. */
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

#include "core/wire/function_caller.h"

/* Report each function once, whatever the number of its links and versions. */
static void
check_providers(struct doctor *doctor, const json_t *exported)
{
    json_t *reported = json_object();
    CTL_EACH (function, exported) {
        const char *name = ctl_text(function, "source_name");
        const char *error = ctl_text(function, "caller.error");
        if (error[0] != '\0' && json_object_get(reported, name) == NULL) {
            (void)json_object_set_new(reported, name, json_true());
            doctor_find(doctor, DOCTOR_FAULT,
                "write `*, " CALLER_KEYWORD "` in its signature, and register it with the "
                "tag " FUNCTION_TAG_CALLER,
                "'%s' on %s %s", name, ctl_text(function, "caller.node"), error);
        }
    }
    json_decref(reported);
}

static json_t *
ask_sibling(const struct doctor *doctor, const json_t *sibling, const char *route)
{
    struct reason page;
    reason_set(&page, "/v1/siblings/%s%s", ctl_text(sibling, "address"), route);
    return doctor_ask(doctor, page.text);
}

/* An older sibling reports only how many functions it exports, so any export counts. */
static void
check_sibling(struct doctor *doctor, const json_t *sibling, const char *function)
{
    json_t *status = ask_sibling(doctor, sibling, "/v1/status");
    if (status != NULL && strverscmp(ctl_text(status, "version"), "0.8") < 0) {
        json_t *answer = ask_sibling(doctor, sibling, "/v1/links");
        bool may_export = answer == NULL;
        CTL_EACH (link, ctl_at(answer, "links")) {
            may_export |= ctl_real(link, "functions.exported") > 0;
        }
        if (may_export) {
            doctor_find(doctor, DOCTOR_FAULT,
                "upgrade that bridge to 0.8.0, or unshare such functions with --all",
                "%s exports with version %s, which lets a partner pass any " CALLER_KEYWORD
                " to functions such as '%s'",
                ctl_text(status, "bridge"), ctl_text(status, "version"), function);
        }
        json_decref(answer);
    }
    json_decref(status);
}

void
doctor_look_at_caller(struct doctor *doctor, const json_t *exported)
{
    check_providers(doctor, exported);
    CTL_EACH (bridge, ctl_at(doctor->siblings, "bridges")) {
        if (bridge_at > 0 && ctl_at(bridge, "error") == NULL) {
            check_sibling(doctor, bridge, ctl_text(json_array_get(exported, 0), "source_name"));
        }
    }
}
