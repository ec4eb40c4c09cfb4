/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_outcome.c - the state decides first: while something waits, the outcome is still that of before. */
#include "ctl/policy/ctl_policy_change.h"

#include <math.h>

#include "ctl/common/ctl.h"

/* Its name, and the words before the version in use. */
static const struct {
    const char *name;
    const char *text;
} ends[] = {
    [CTL_POLICY_UNDER_WAY] = { "under_way", "a change is under way: " },
    [CTL_POLICY_COMPARED] = { "compared", "" },
    [CTL_POLICY_APPLIED] = { "applied", "" },
    [CTL_POLICY_UNCONFIRMED] = { "unconfirmed", "" },
    [CTL_POLICY_GUARDED] = { "guarded", "" },
    [CTL_POLICY_REVERTED] = { "reverted", "the unconfirmed change was rolled back: " },
    [CTL_POLICY_NO_MEMORY] = { "no_memory",
        "nothing was changed, the bridge has too little memory: " },
    [CTL_POLICY_INVALID] = { "invalid", "nothing was changed, the files have errors: " },
    [CTL_POLICY_BLOCKED] = { "blocked",
        "nothing was changed, another change was under way; try again: " },
    [CTL_POLICY_SHADOWED] = { "shadowed", "a shadow comparison is running: " },
    [CTL_POLICY_UNKNOWN] = { "unknown", "" },
};

static enum ctl_policy_end
end_of(const json_t *reload)
{
    static const struct {
        const char *state;
        enum ctl_policy_end end;
    } states[] = {
        { "loading", CTL_POLICY_UNDER_WAY },
        { "comparing", CTL_POLICY_UNDER_WAY },
        { "applying", CTL_POLICY_UNDER_WAY },
        { "reverting", CTL_POLICY_UNDER_WAY },
        { "confirming", CTL_POLICY_UNCONFIRMED },
        { "shadowing", CTL_POLICY_SHADOWED },
    };
    for (size_t i = 0; i < COUNT_OF(states); i++) {
        if (ctl_is(reload, "state", states[i].state)) {
            return states[i].end;
        }
    }
    for (size_t i = 0; i < COUNT_OF(ends); i++) {
        /* That a comparison began once says nothing of now. */
        if (i != CTL_POLICY_SHADOWED && ctl_is(reload, "outcome", ends[i].name)) {
            return (enum ctl_policy_end)i;
        }
    }
    return CTL_POLICY_UNKNOWN;
}

static void
tell_guarded(const json_t *guarded, struct reason *text)
{
    const char *section = ctl_text(guarded, "section");
    const char *direction = ctl_text(guarded, "direction"); /* absent before 0.8.0 */
    reason_set(text,
        "nothing was changed: %" JSON_INTEGER_FORMAT " of %" JSON_INTEGER_FORMAT
        " %s%s%s would vanish or change their name over link %s, more than guard.withdraw_max "
        "%" JSON_INTEGER_FORMAT
        "%% allows; see mpregctl policy diff with the same files, or repeat it with --force",
        ctl_integer(guarded, "vanish"), ctl_integer(guarded, "of"), direction,
        direction[0] == '\0' ? "" : "ed ", section[0] == '\0' ? "functions" : section,
        value_quote(ctl_text(guarded, "link")).text, ctl_integer(guarded, "withdraw_max_percent"));
}

static void
tell_unconfirmed(
    const json_t *reload, json_int_t version, struct wall now, struct ctl_policy_outcome *outcome)
{
    /* Whole seconds: the way here took a part of one. */
    double left = fmin(fmax(ctl_real(reload, "confirm_seconds_left"), 0), 1e6);
    int64_t until = now.ns / (int64_t)SEC_NS + (int64_t)left;
    outcome->until = value_write_time((struct wall){ .ns = until * (int64_t)SEC_NS });
    reason_set(&outcome->text,
        "applied, and will be rolled back to version %" JSON_INTEGER_FORMAT
        " at %s (in %s) unless somebody confirms it: mpregctl policy confirm",
        version, outcome->until.text, ctl_duration(left).text);
}

struct ctl_policy_outcome
ctl_policy_outcome(const json_t *policy, struct wall now)
{
    const json_t *reload = ctl_at(policy, "reload");
    json_int_t version = ctl_integer(policy, "version");
    struct ctl_policy_outcome outcome = { .end = end_of(reload),
        .name = ends[end_of(reload)].name };
    if (outcome.end == CTL_POLICY_GUARDED) {
        tell_guarded(ctl_at(reload, "guarded"), &outcome.text);
    } else if (outcome.end == CTL_POLICY_UNCONFIRMED) {
        tell_unconfirmed(reload, version, now, &outcome);
    } else {
        reason_set(&outcome.text, "%sversion %" JSON_INTEGER_FORMAT " is in use",
            ends[outcome.end].text, version);
    }
    return outcome;
}
