/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_classes.c - bridges before 0.8.0 evaluate one provider of a function and call all. */
#include "ctl/doctor/ctl_doctor.h"

#include <string.h>

/* Warn once for each rule of one side of the link. */
static void
check_routes(struct doctor *doctor, const char *link, const char *side)
{
    json_t *functions = json_array();
    json_t *reported = json_object();
    if (!doctor_list_functions(doctor, link, side, functions)) {
        doctor_find(doctor, DOCTOR_SKIPPED, "see mpregctl functions",
            "the bridge does not list the %s functions of link %s", side, link);
    }
    CTL_EACH (function, functions) {
        const char *rule = ctl_text(function, "unenforced_rule");
        if (rule[0] != '\0' && json_object_get(reported, rule) == NULL) {
            (void)json_object_set_new(reported, rule, json_true());
            doctor_find(doctor, DOCTOR_WARNING,
                "have the owner and each hub upgrade, or match on a resource or a version",
                "rule '%s' of link %s cannot be enforced: '%s' comes from %s through a bridge "
                "older than 0.8.0, which lets calls reach providers with any tags, scope and "
                "digest",
                rule, link, ctl_text(function, "name"), ctl_text(function, "origin"));
        }
    }
    json_decref(reported);
    json_decref(functions);
}

static void
check_version(struct doctor *doctor, const json_t *status, const char *link)
{
    if (status != NULL && strverscmp(ctl_text(status, "version"), "0.8") < 0) {
        doctor_find(doctor, DOCTOR_WARNING, "upgrade that bridge",
            "rules on tags, scope and spec_digest, as for link %s, cannot be enforced by %s: %s "
            "evaluates only one provider of an import",
            link, ctl_text(status, "bridge"), ctl_text(status, "version"));
    }
}

static void
check_own_bridges(struct doctor *doctor, const char *link)
{
    check_version(doctor, doctor->status, link);
    CTL_EACH (bridge, ctl_at(doctor->siblings, "bridges")) {
        if (bridge_at > 0 && ctl_at(bridge, "error") == NULL) {
            struct reason page;
            reason_set(&page, "/v1/siblings/%s/v1/status", ctl_text(bridge, "address"));
            json_t *status = doctor_ask(doctor, page.text);
            check_version(doctor, status, link);
            json_decref(status);
        }
    }
}

void
doctor_look_at_classes(struct doctor *doctor)
{
    const struct config_bridge *config = doctor->config;
    const char *affected = NULL;
    for (size_t i = 0; i < config->link_count && config->policy_set.file_count > 0; i++) {
        const struct policy_file *file = config->policy_set.of_link[i];
        const char *link = config->links[i].name;
        if (file == NULL || doctor_link(doctor, link) == NULL) {
            continue;
        }
        const struct policy_settings *settings = policy_settings(file->loaded->policy);
        if (settings->tests_classes[POLICY_IMPORT]) {
            check_routes(doctor, link, "imported");
            affected = link;
        }
        if (settings->tests_classes[POLICY_EXPORT] && settings->passes_through) {
            check_routes(doctor, link, "exported");
            affected = link;
        }
    }
    if (affected != NULL) {
        check_own_bridges(doctor, affected);
    }
}
