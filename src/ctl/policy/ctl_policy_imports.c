/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_imports.c - compares import.limits with the present counters of a bridge, which records calls but no announcements. */
#include "ctl/policy/ctl_policy_imports.h"

#include <math.h>

#include "ctl/common/ctl_http.h"
#include "ctl/show/ctl_view.h"
#include "host/link/link.h"

/* One link, summed over its bridges. */
struct link_imports {
    const char *name;
    const json_t *counted; /* "table.counted" */
    double updates;
    bool is_up;
    json_t *exceeded;
    json_t *incomplete;
};

static void
sum_members(struct link_imports *link, const json_t *links)
{
    CTL_EACH (member, links) {
        if (span_is(ctl_link_name(member, "name"), link->name)) {
            link->counted = ctl_at(member, "table.counted");
            link->updates += ctl_real(member, "announcements.received") +
                             ctl_real(member, "announcements.received_withdrawn");
            link->is_up |= ctl_is(member, "state", "up");
        }
    }
}

/* true: `used` is above `allowed`, and was reported. `unit` and `effect` are words of the report. */
static bool
report_excess(const struct link_imports *link, const char *key, double used, double allowed,
    const char *unit, const char *effect)
{
    if (used > allowed) {
        (void)json_array_append_new(link->exceeded,
            json_pack("{s:s,s:s,s:I,s:I,s:o}", "link", link->name, "limit", key, "used",
                (json_int_t)used, "allowed", (json_int_t)allowed, "text",
                json_sprintf("import.limits.%s of link %s allows %.0f, but there are %.0f %s (%s)",
                    key, link->name, floor(allowed), used, unit, effect)));
    }
    return used > allowed;
}

static void
report_unjudged(const struct link_imports *link, const char *key, const char *why)
{
    (void)json_array_append_new(
        link->incomplete, json_sprintf("import.limits.%s of link %s %s", key, link->name, why));
}

static void
check_table(
    const struct link_imports *link, const struct policy_table_limit *limit, const char *key)
{
    struct reason effect;
    reason_set(&effect, "action: %s", policy_limit_action_name(limit->action));
    if (limit->max == 0 || report_excess(link, key, ctl_real(link->counted, key),
                               (double)limit->max, "now", effect.text)) {
        return;
    }
    report_unjudged(link, key,
        !link->is_up
            ? "cannot be judged: the link is not up"
            : "holds now, but cannot be judged for the past: earlier imports are not recorded");
}

static void
check_updates(
    const struct link_imports *link, const struct policy_update_limit *limit, double uptime_seconds)
{
    if (limit->rate == 0) {
        return;
    }
    double each_second = (double)limit->rate * (double)SEC_NS / (double)limit->rate_per_ns;
    double burst = limit->burst > 0 ? (double)limit->burst : fmax(1, each_second);
    if (!report_excess(link, "updates", link->updates, burst + each_second * uptime_seconds,
            "since the bridge started", "the link would have been paused")) {
        report_unjudged(link, "updates",
            "cannot be judged: the total since the bridge started fits, but bursts are not "
            "recorded");
    }
}

bool
ctl_policy_check_imports(
    const struct ctl *ctl, const struct policy_yaml *loaded, json_t *exceeded, json_t *incomplete)
{
    const struct policy_import_limits *limits = &policy_settings(loaded->policy)->import_limits;
    if (limits->table[POLICY_LIMIT_FUNCTIONS].max == 0 &&
        limits->table[POLICY_LIMIT_BYTES].max == 0 && limits->updates.rate == 0) {
        return true;
    }
    json_t *answer = ctl_get(ctl, "/v1/links", NULL);
    json_t *status = answer == NULL ? NULL : ctl_get(ctl, "/v1/status", NULL);
    const json_t *links = ctl_at(answer, "links");
    bool answered = status != NULL;
    for (size_t i = 0; answered && i < json_array_size(links); i++) {
        struct link_imports link = { .name = ctl_text(json_array_get(links, i), "name"),
            .exceeded = exceeded,
            .incomplete = incomplete };
        if (text_list_has(&loaded->links, span_from_text(link.name))) {
            sum_members(&link, links);
            for (enum policy_limit_kind kind = 0; kind < POLICY_LIMIT_KIND_COUNT; kind++) {
                check_table(&link, &limits->table[kind], policy_limit_kind_name(kind));
            }
            check_updates(&link, &limits->updates, ctl_real(status, "uptime_seconds"));
        }
    }
    json_decref(status);
    json_decref(answer);
    return answered;
}
