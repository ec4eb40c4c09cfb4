/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_apply.c - `mpregctl policy` diff, apply, reload, confirm, rollback and shadow: other policies for a
 * bridge that runs.
 */
#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_http.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_candidate.h"
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/policy/ctl_policy_replay.h"
#include "host/loop/log_sink.h"

/* ---- diff ---- */

/* {"files": [...]}, or `body`, which is taken, with them. NULL: reported. */
static json_t *
add_files(const struct ctl *ctl, const struct ctl_policy_change *change, json_t *body)
{
    json_t *files = ctl_policy_candidate_read(ctl, change->arguments, change->argument_count);
    if (files == NULL) {
        json_decref(body);
        return NULL;
    }
    (void)json_object_set_new(body, "files", files);
    return body;
}

/* Hand in the files at `page` and wait for what becomes of them. false: reported. */
static bool
hand_in(const struct ctl *ctl, const struct ctl_policy_change *change, const char *page,
    struct ctl_policy_outcome *outcome)
{
    json_t *body = add_files(ctl, change, json_object());
    json_t *policy = body == NULL ? NULL : ctl_policy_change_perform(ctl, page, body);
    if (policy == NULL) {
        return false;
    }
    *outcome = ctl_policy_outcome(policy, log_sink_now().wall);
    json_decref(policy);
    return true;
}

static int
compare(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    struct ctl_policy_outcome outcome;
    if (!hand_in(ctl, change, "/v1/policy/diff", &outcome)) {
        return APP_FAILED;
    }
    if (outcome.end != CTL_POLICY_COMPARED) {
        return ctl_fail(
            ctl, "another change ended the comparison: %s; try again", outcome.text.text);
    }
    return change->since != NULL ? ctl_policy_replay(ctl, change) : ctl_policy_change_compare(ctl);
}

int
ctl_policy_diff(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    struct ctl_policy_change change;
    int code = APP_OK;
    if (!ctl_policy_change_read(ctl, &line, CTL_POLICY_FILES_MAX, &change, &code)) {
        return code;
    }
    return change.argument_count == 0 ? options_fault(&line, "FILE is missing")
                                      : compare(ctl, &change);
}

/* ---- apply, reload ---- */

static int
apply(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    static const struct ctl_policy_change_plan plan = { "/v1/policy/apply", .differences = true };
    json_t *body = add_files(ctl, change, ctl_policy_change_body(change));
    return body == NULL ? APP_FAILED : ctl_policy_change_run(ctl, &plan, body);
}

int
ctl_policy_apply(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    struct ctl_policy_change change;
    int code = APP_OK;
    if (!ctl_policy_change_read(ctl, &line, CTL_POLICY_FILES_MAX, &change, &code)) {
        return code;
    }
    if (change.argument_count == 0) {
        return options_fault(&line, "FILE is missing");
    }
    return change.dry_run ? compare(ctl, &change) : apply(ctl, &change);
}

int
ctl_policy_reload(struct ctl *ctl, int argc, char **argv)
{
    static const struct ctl_policy_change_plan plan = { "/v1/policy/reload", .differences = true };
    struct options line = ctl_read(ctl, argc, argv);
    struct ctl_policy_change change;
    int code = APP_OK;
    if (ctl_policy_change_read(ctl, &line, 0, &change, &code)) {
        code = ctl_policy_change_run(ctl, &plan, ctl_policy_change_body(&change));
    }
    return code;
}

/* ---- confirm, rollback ---- */

int
ctl_policy_confirm(struct ctl *ctl, int argc, char **argv)
{
    static const struct ctl_policy_change_plan plan = { "/v1/policy/confirm",
        .differences = false };
    int code = APP_OK;
    if (ctl_read_no_arguments(ctl, argc, argv, &code)) {
        code = ctl_policy_change_run(ctl, &plan, json_object());
    }
    return code;
}

/* VERSION, if it is given. false: wrong, which was said. */
static bool
take_version(const struct options *line, const struct ctl_policy_change *change, json_t *body)
{
    const char *text = change->argument_count == 0 ? NULL : change->arguments[0];
    uint64_t version = 0;
    if (text == NULL) {
        return true;
    }
    if (value_read_number(text, &version) != VALUE_OK || version == 0 || version > UINT32_MAX) {
        (void)options_fault(
            line, "%s is not a version; see mpregctl policy versions", value_quote(text).text);
        return false;
    }
    return json_object_set_new(body, "version", json_integer((json_int_t)version)) == 0;
}

int
ctl_policy_rollback(struct ctl *ctl, int argc, char **argv)
{
    static const struct ctl_policy_change_plan plan = { "/v1/policy/rollback", .differences = true,
        .may_revert = true };
    struct options line = ctl_read(ctl, argc, argv);
    struct ctl_policy_change change;
    int code = APP_OK;
    if (!ctl_policy_change_read(ctl, &line, 1, &change, &code)) {
        return code;
    }
    json_t *body = json_pack("{s:s}", "author", change.author);
    if (!take_version(&line, &change, body)) {
        json_decref(body);
        return APP_USAGE;
    }
    return ctl_policy_change_run(ctl, &plan, body);
}

/* ---- shadow ---- */

static int
tell_ok(const struct ctl *ctl, const char *text)
{
    if (ctl->json) {
        ctl_print_json(json_pack("{s:b,s:s}", "ok", 1, "text", text));
    } else {
        (void)printf("%s\n", text);
    }
    return APP_OK;
}

static int
begin_shadow(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    struct ctl_policy_outcome outcome;
    if (!hand_in(ctl, change, "/v1/policy/shadow", &outcome)) {
        return APP_FAILED;
    }
    if (outcome.end != CTL_POLICY_SHADOWED) {
        return ctl_fail(ctl, "%s", outcome.text.text);
    }
    return tell_ok(ctl,
        "all functions are now judged by these files too; mpregctl policy shadow shows the "
        "differences so far, --stop ends it");
}

static int
show_shadow(const struct ctl *ctl)
{
    json_t *policy = ctl_get(ctl, "/v1/policy", NULL);
    if (policy == NULL) {
        return APP_FAILED;
    }
    struct ctl_policy_outcome outcome = ctl_policy_outcome(policy, log_sink_now().wall);
    json_decref(policy);
    if (outcome.end != CTL_POLICY_SHADOWED) {
        return ctl_fail(
            ctl, "no shadow comparison is running; start one: mpregctl policy shadow FILE");
    }
    return ctl_policy_change_compare(ctl);
}

static int
stop_shadow(const struct ctl *ctl)
{
    if (!ctl_policy_change_send(ctl, "/v1/policy/shadow", json_pack("{s:b}", "stop", 1))) {
        return APP_FAILED;
    }
    return tell_ok(ctl, "the shadow comparison has ended");
}

int
ctl_policy_shadow(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    struct ctl_policy_change change;
    int code = APP_OK;
    if (!ctl_policy_change_read(ctl, &line, CTL_POLICY_FILES_MAX, &change, &code)) {
        return code;
    }
    if (change.stop) {
        return change.argument_count > 0
                   ? options_fault(&line, "--stop takes no file '%s'", change.arguments[0])
                   : stop_shadow(ctl);
    }
    return change.argument_count > 0 ? begin_shadow(ctl, &change) : show_shadow(ctl);
}
