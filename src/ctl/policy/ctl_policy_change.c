/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_change.c - a bridge answers at once that it begins (202) and is asked again until it has ended, so
 * that no connection waits and an operator who loses it loses nothing.
 */
#include "ctl/policy/ctl_policy_change.h"

#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/policy/ctl_policy_differences.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"

/* A million functions are compared in seconds; this is for a bridge that has much else to do. */
#define AWAIT_MAX_NS       (600 * SEC_NS)
#define AWAIT_FIRST_NS     (20 * MS_NS)
#define AWAIT_INTERVAL_MAX (500 * MS_NS)

/* As a bridge has it. */
#define CONFIRM_WITHIN_MIN_NS (1 * SEC_NS)
#define CONFIRM_WITHIN_MAX_NS (24 * 3600 * SEC_NS)

/* ---- The command line ---- */

static int
take_confirm_within(struct ctl_policy_change *change, const struct options *line)
{
    enum value_result result = value_read_duration(line->value, &change->confirm_within_ns);
    if (result != VALUE_OK) {
        struct value_words words = value_explain(VALUE_DURATION, result, line->value);
        return options_fault(
            line, "--confirm-within: %s%s%s", words.message, HINT_GAP(words.hint), words.hint);
    }
    if (change->confirm_within_ns < CONFIRM_WITHIN_MIN_NS ||
        change->confirm_within_ns > CONFIRM_WITHIN_MAX_NS) {
        return options_fault(line, "--confirm-within must be from 1s to 24h");
    }
    return APP_OK;
}

static int
take_author(struct ctl_policy_change *change, const struct options *line)
{
    if (line->value[0] == '\0' || strlen(line->value) > CTL_POLICY_AUTHOR_SIZE_MAX) {
        return options_fault(line, "--author must have 1 to %d bytes", CTL_POLICY_AUTHOR_SIZE_MAX);
    }
    (void)snprintf(change->author, sizeof(change->author), "%s", line->value);
    return APP_OK;
}

static int
take_argument(struct ctl_policy_change *change, const struct options *line)
{
    if (change->argument_count == CTL_POLICY_FILES_MAX) {
        return options_fault(line, "more than %d files", CTL_POLICY_FILES_MAX);
    }
    if (change->argument_count == change->argument_max) {
        return options_fault(line, "unexpected argument '%s'", line->value);
    }
    change->arguments[change->argument_count++] = line->value;
    return APP_OK;
}

/* An option or argument of these verbs. */
static int
take_option(void *change, const struct options *line)
{
    if (options_is(line, "author")) {
        return take_author(change, line);
    }
    if (options_is(line, "confirm-within")) {
        return take_confirm_within(change, line);
    }
    return line->name == NULL ? take_argument(change, line) : APP_OK;
}

bool
ctl_policy_change_read(struct ctl *ctl, size_t argument_max, struct ctl_policy_change *change)
{
    CHECK(argument_max <= CTL_POLICY_FILES_MAX);
    *change = (struct ctl_policy_change){ .argument_max = argument_max };
    ctl_write_author(change->author, sizeof(change->author));
    bool is_read = ctl_read(ctl, take_option, change);
    change->since = ctl_option(ctl, "since");
    change->force = ctl_option(ctl, "force") != NULL;
    change->dry_run = ctl_option(ctl, "dry-run") != NULL;
    return is_read;
}

json_t *
ctl_policy_change_body(const struct ctl_policy_change *change)
{
    json_t *body = json_pack("{s:s,s:b}", "author", change->author, "force", change->force);
    if (change->confirm_within_ns > 0) {
        (void)json_object_set_new(body, "confirm_within_seconds",
            json_real((double)change->confirm_within_ns / (double)SEC_NS));
    }
    return body;
}

/* ---- Sending ---- */

void
ctl_policy_change_print_faults(const json_t *list, const char *label)
{
    CTL_EACH (error, list) {
        (void)fprintf(stderr, "%s: %s%s%s%s\n",
            ctl_problems_place(
                ctl_text(error, "file"), ctl_integer(error, "line"), ctl_integer(error, "column"))
                .text,
            label, ctl_text(error, "message"), HINT_GAP(ctl_text(error, "hint")),
            ctl_text(error, "hint"));
    }
}

/* What the bridge found wrong with the files: as this program says it of files that it checks itself. */
static void
report_faults(const struct ctl *ctl, const json_t *faults)
{
    static const char what[] = "nothing was changed: the bridge found errors in these files, "
                               "or their tests or asserts fail there";
    if (ctl->json) {
        ctl_print_json(
            json_pack("{s:b,s:s,s:s,s:O,s:O}", "ok", false, "outcome", "invalid", "error", what,
                "errors", ctl_at(faults, "errors"), "warnings", ctl_at(faults, "warnings")));
        return;
    }
    ctl_policy_change_print_faults(ctl_at(faults, "errors"), "");
    (void)ctl_fail(ctl, "%s", what);
}

/* ---- Waiting ---- */

/* Whether the answer of /v1/policy is about a later change than `number`. */
static bool
is_overtaken(const json_t *policy, json_int_t number)
{
    return ctl_integer(policy, "reload.number") != number;
}

/* Make the answer describe our change. false: reported; it was neither applied nor reverted, or that is unknown. */
static bool
take_previous_outcome(const struct ctl *ctl, json_t *policy, json_int_t number)
{
    const char *outcome = ctl_integer(policy, "reload.number") == number + 1
                              ? ctl_text(policy, "reload.previous_outcome")
                              : "unknown";
    if (strcmp(outcome, "applied") != 0 && strcmp(outcome, "reverted") != 0) {
        return ctl_refuse(ctl,
            "this change's outcome is %s, and another change has followed it; see mpregctl policy "
            "versions",
            outcome);
    }
    return json_object_set_new(policy, "reload",
               json_pack(
                   "{s:s,s:s,s:b}", "state", "idle", "outcome", outcome, "overtaken", true)) == 0;
}

json_t *
ctl_policy_change_perform(const struct ctl *ctl, const char *page, json_t *body)
{
    json_t *begun = ctl_post(ctl, page, body);
    json_int_t number = ctl_integer(begun, "number");
    struct instant deadline = instant_after(log_sink_now().mono, AWAIT_MAX_NS);
    uint64_t interval_ns = AWAIT_FIRST_NS;
    json_t *policy = begun == NULL ? NULL : ctl_get(ctl, "/v1/policy", NULL);
    json_decref(begun);
    while (policy != NULL && !is_overtaken(policy, number) &&
           ctl_policy_outcome(policy, log_sink_now().wall).end == CTL_POLICY_UNDER_WAY) {
        json_decref(policy);
        if (instant_reached(deadline, log_sink_now().mono)) {
            (void)ctl_fail(ctl,
                "the change has not ended within %d minutes; see mpregctl policy show",
                (int)(AWAIT_MAX_NS / (60 * SEC_NS)));
            return NULL;
        }
        ctl_sleep(interval_ns);
        interval_ns = 2 * interval_ns > AWAIT_INTERVAL_MAX ? AWAIT_INTERVAL_MAX : 2 * interval_ns;
        policy = ctl_get(ctl, "/v1/policy", NULL);
    }
    if (policy != NULL && is_overtaken(policy, number) &&
        !take_previous_outcome(ctl, policy, number)) {
        json_decref(policy);
        return NULL;
    }
    if (policy != NULL &&
        ctl_policy_outcome(policy, log_sink_now().wall).end == CTL_POLICY_INVALID) {
        report_faults(ctl, ctl_at(policy, "reload.faults"));
        json_decref(policy);
        return NULL;
    }
    return policy;
}

/* ---- Telling ---- */

int
ctl_policy_change_compare(const struct ctl *ctl)
{
    json_t *answer = ctl_get(ctl, "/v1/policy/differences", NULL);
    if (answer == NULL) {
        return APP_FAILED;
    }
    int code = ctl_policy_differences_any(answer) ? APP_DIFFERENT : APP_OK;
    if (ctl->json) {
        ctl_print_json(ctl_policy_differences_json(answer));
    } else {
        ctl_policy_differences_print(answer, stdout);
    }
    json_decref(answer);
    return code;
}

static void
print_json(
    const json_t *policy, const struct ctl_policy_outcome *outcome, bool good, json_t *differences)
{
    json_t *json = json_pack("{s:b,s:s,s:s,s:I}", "ok", good, "outcome", outcome->name,
        good ? "text" : "error", outcome->text.text, "version", ctl_integer(policy, "version"));
    json_t *guarded = ctl_at(policy, "reload.guarded");
    bool is_guarded = outcome->end == CTL_POLICY_GUARDED && guarded != NULL;
    (void)json_object_set_new(json, "confirm_until",
        outcome->end == CTL_POLICY_UNCONFIRMED ? json_string(outcome->until.text) : json_null());
    (void)json_object_set_new(json, "guarded", is_guarded ? json_incref(guarded) : json_null());
    if (differences != NULL) {
        (void)json_object_set_new(json, "differences", ctl_policy_differences_json(differences));
    }
    ctl_print_json(json);
}

static int
tell(const struct ctl *ctl, const json_t *policy, bool may_revert, json_t *differences)
{
    struct ctl_policy_outcome outcome = ctl_policy_outcome(policy, log_sink_now().wall);
    bool is_undone = outcome.end == CTL_POLICY_REVERTED && may_revert;
    bool good =
        is_undone || outcome.end == CTL_POLICY_APPLIED || outcome.end == CTL_POLICY_UNCONFIRMED;
    if (is_undone) {
        /* The bridge has the differences of the change that was undone. */
        ctl_policy_differences_reverse(differences);
    }
    if (ctl->json) {
        print_json(policy, &outcome, good, differences);
        return good ? APP_OK : APP_FAILED;
    }
    if (differences != NULL) {
        ctl_policy_differences_print(differences, stdout);
    }
    if (!good) {
        return ctl_fail(ctl, "%s", outcome.text.text);
    }
    (void)printf("%s\n", outcome.text.text);
    return APP_OK;
}

static void
print_sync_obstacle(const struct ctl *ctl, const json_t *policy)
{
    FILE *out = ctl->json ? stderr : stdout;
    if (ctl_policy_outcome(policy, log_sink_now().wall).end == CTL_POLICY_UNCONFIRMED) {
        (void)fprintf(out, "But sync sends nothing until you have confirmed the change.\n");
    } else if (strcmp(ctl->command->name, "reload") != 0) {
        /* The bridge has compared with the files as it last read them, which may be long ago. */
        (void)fprintf(out, "But sync sends nothing if the files have changes that are not in use. "
                           "Then repeat this change there.\n");
    }
}

void
ctl_policy_warn_of_overruled(const struct ctl *ctl)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *answer = ctl_get(&quiet, "/v1/unshares", "overruled=1");
    CTL_EACH (one, ctl_at(answer, "overruled")) {
        ctl_warn(ctl, "an unshare overrules rule '%s' of link %s: the %s was %s",
            ctl_text(one, "rule"), ctl_text(one, "link"), ctl_text(one, "names"),
            ctl_text(one, "reason"));
    }
    json_decref(answer);
}

int
ctl_policy_change_run(const struct ctl *ctl, json_t *body)
{
    const char *verb = ctl->command->name;
    bool names_version = ctl_at(body, "version") != NULL;
    json_t *policy = ctl_policy_change_perform(ctl, ctl_cell("/v1/policy/%s", verb).text, body);
    /* After a later change, the bridge has only that one's differences. */
    bool compares = strcmp(verb, "confirm") != 0 && ctl_at(policy, "reload.overtaken") == NULL;
    json_t *differences =
        policy != NULL && compares ? ctl_get(ctl, "/v1/policy/differences", NULL) : NULL;
    int code = APP_FAILED;
    if (policy != NULL && (differences != NULL || !compares)) {
        code = tell(ctl, policy, strcmp(verb, "rollback") == 0, differences);
    }
    if (code == APP_OK) {
        ctl_policy_warn_of_overruled(ctl);
        json_t *siblings = ctl_carry_find_differing(ctl, CTL_CARRY_POLICIES);
        json_t *status = json_object_size(siblings) == 0 ? NULL : ctl_get(ctl, "/v1/status", NULL);
        const json_t *differing = ctl_at(status, "state.policy_differs");
        bool is_in_files = strcmp(verb, "reload") == 0 ||
                           (json_is_array(differing) && json_array_size(differing) == 0);
        const char *config_file = is_in_files ? ctl_local_config_file(ctl) : NULL;
        if (ctl_carry_print_differing(ctl, config_file, siblings)) {
            print_sync_obstacle(ctl, policy);
        }
        if (names_version && !is_in_files && json_object_size(siblings) > 0) {
            (void)fprintf(ctl->json ? stderr : stdout,
                "But each bridge numbers its own versions, so look the number up there: "
                "mpregctl policy versions\n");
        }
        json_decref(status);
        json_decref(siblings);
    }
    json_decref(differences);
    json_decref(policy);
    return code;
}
