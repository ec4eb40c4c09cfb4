/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_keys.c - reports policy keys that cannot have their effect in this installation. */
#include "ctl/doctor/ctl_doctor.h"

static void
check_overlap(struct doctor *doctor, const struct policy_yaml *policy)
{
    if (policy->source.overlap == POLICY_OVERLAP_BALANCE && doctor->status != NULL &&
        ctl_flag(doctor->status, "cluster.has_servers")) {
        doctor_find(doctor, DOCTOR_WARNING,
            "use overlap: failover, or connect the callers to an mpreg-node",
            "%s: overlap: balance does not spread the calls of an MPREG server, which may send "
            "all of them to the partner",
            yaml_doc_name(policy->doc));
    }
}

/* Rules see only the resources of a function, so one in a server's settings holds nothing back. */
static void
check_resources(
    struct doctor *doctor, const struct policy_rule_source *rule, const struct text_list *withheld)
{
    CTL_EACH (node, withheld->count == 0 ? NULL : ctl_at(doctor->status, "cluster.nodes")) {
        CTL_EACH (resource, ctl_at(node, "resources")) {
            const char *name = json_string_value(resource);
            if (name != NULL && text_list_has(withheld, span_from_text(name))) {
                doctor_find(doctor, DOCTOR_NOTE,
                    "register each function that must stay inside with this resource",
                    "%s:%u: '%s' is a resource of the server %s, but rule '%.*s' sees only the "
                    "resources of each function",
                    rule->file, rule->line, name, ctl_text(node, "url"), SPAN_ARGS(rule->id));
            }
        }
    }
}

/* A node answers a cancelled call at once, so the bridge cannot tell when its worker ends. */
static void
check_in_flight(struct doctor *doctor, const struct policy_rule_source *rule)
{
    CTL_EACH (node, rule->limits.in_flight == 0 ? NULL : ctl_at(doctor->status, "cluster.nodes")) {
        if (json_is_false(ctl_at(node, "is_server")) && !ctl_flag(node, "is_bridge") &&
            ctl_flag(node, "dialed")) {
            doctor_find(doctor, DOCTOR_NOTE, "let the workers stop a call that is cancelled",
                "%s:%u: in_flight of rule '%.*s' does not count a timed-out call that a worker "
                "still runs on an mpreg-node, such as %s",
                rule->file, rule->line, SPAN_ARGS(rule->id), ctl_text(node, "url"));
            return;
        }
    }
}

/* A link does not tell the version of the partner, nor of the bridges behind it. */
static void
check_cache_period(struct doctor *doctor, const struct policy_rule_source *rule)
{
    if (rule->has_valid_until && rule->cache.terms.is_allowed) {
        doctor_find(doctor, DOCTOR_NOTE,
            "ask the partners for their versions, or shorten cache.for and cache.stale",
            "%s:%u: during an outage, a partner or hub older than 0.8.0 serves cached answers of "
            "rule '%.*s' after valid.until",
            rule->file, rule->line, SPAN_ARGS(rule->id));
    }
}

static void
check_rule(
    struct doctor *doctor, const struct policy_rule_source *rule, enum policy_direction direction)
{
    if (rule->ttl_ns > 0 && rule->ttl_ns < doctor->config->resume_window_ns) {
        doctor_find(doctor, DOCTOR_NOTE, "lower resume_window, or raise the ttl",
            "%s:%u: set.ttl of rule '%.*s' is below resume_window, for which functions stay "
            "after a break",
            rule->file, rule->line, SPAN_ARGS(rule->id));
    }
    if (span_is(rule->set_scope, "local")) {
        doctor_find(doctor, DOCTOR_NOTE, "to prevent calls, reject the functions",
            "%s:%u: set.scope is only a label, so the functions of rule '%.*s' can be called",
            rule->file, rule->line, SPAN_ARGS(rule->id));
    }
    if (direction == POLICY_EXPORT && rule->action == POLICY_ACCEPT) {
        check_resources(doctor, rule, &rule->resources.none);
        check_in_flight(doctor, rule);
        check_cache_period(doctor, rule);
    } else if (direction == POLICY_EXPORT) {
        check_resources(doctor, rule, &rule->resources.any);
        check_resources(doctor, rule, &rule->resources.all);
    }
}

void
doctor_look_at_keys(struct doctor *doctor)
{
    const struct policy_set *set = &doctor->config->policy_set;
    for (size_t file = 0; file < set->file_count; file++) {
        const struct policy_yaml *policy = set->files[file]->loaded;
        check_overlap(doctor, policy);
        for (enum policy_direction side = POLICY_EXPORT; side <= POLICY_IMPORT; side++) {
            for (uint32_t i = 0; i < policy->source.rule_count[side]; i++) {
                check_rule(doctor, &policy->source.rules[side][i], side);
            }
        }
    }
}
