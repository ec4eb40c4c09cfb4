/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_caller.c - exported functions that cannot rely on mpreg_caller. */
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

#include "core/wire/function_caller.h"

/* Report each function once, whatever the number of its links and versions. */
static void
check_providers(struct doctor *doctor, const json_t *functions)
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

static json_t *
ask_sibling(const struct doctor *doctor, const json_t *sibling, const char *route)
{
    struct reason page;
    reason_set(&page, "/v1/siblings/%s%s", ctl_text(sibling, "address"), route);
    return doctor_ask(doctor, page.text);
}

/* An older sibling reports only how many functions it exports, so it may export one that we deny. */
static void
check_sibling(struct doctor *doctor, const json_t *sibling, const json_t *function)
{
    json_t *status = ask_sibling(doctor, sibling, "/v1/status");
    bool is_exported = ctl_is(function, "side", "exported");
    if (status == NULL) {
        doctor_find(doctor, DOCTOR_SKIPPED, "see mpregctl status --all",
            "the sibling at %s does not report its version, and " CALLER_KEYWORD " needs 0.8.0",
            ctl_text(sibling, "address"));
    } else if (strverscmp(ctl_text(status, "version"), "0.8") < 0) {
        json_t *answer = ask_sibling(doctor, sibling, "/v1/links");
        bool may_export = answer == NULL;
        CTL_EACH (link, ctl_at(answer, "links")) {
            may_export |= ctl_real(link, "functions.exported") > 0;
        }
        if (may_export) {
            doctor_find(doctor, is_exported ? DOCTOR_FAULT : DOCTOR_WARNING,
                "upgrade that bridge to 0.8.0, or unshare such functions with --all",
                "%s exports with version %s, which lets a partner pass any " CALLER_KEYWORD
                " if it exports '%s'",
                ctl_text(status, "bridge"), ctl_text(status, "version"),
                ctl_text(function, is_exported ? "source_name" : "name"));
        }
        json_decref(answer);
    }
    json_decref(status);
}

void
doctor_look_at_caller(struct doctor *doctor, const json_t *functions)
{
    const json_t *example = json_array_get(functions, 0);
    CTL_EACH (function, functions) {
        example = ctl_is(function, "side", "exported") ? function : example;
    }
    check_providers(doctor, functions);
    CTL_EACH (bridge, ctl_at(doctor->siblings, "bridges")) {
        if (bridge_at > 0) {
            check_sibling(doctor, bridge, example);
        }
    }
}
