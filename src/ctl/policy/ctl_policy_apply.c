/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_apply.c - `mpregctl policy` diff, apply, reload, confirm, rollback and shadow: other policies for a
 * bridge that runs.
 */
#include <stdio.h>
#include <string.h>

#include "admin/common/admin_json.h"
#include "admin/common/policy_json.h"
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_local.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_change.h"
#include "host/loop/log_sink.h"

/* ---- diff, apply, reload ---- */

/*
 * Check the files as `mpregctl policy check` does, and read them with what they include:
 * [{"path", "text", "includes": [{"path", "text"}]}], the paths of includes as the file writes them.
 * Warnings are printed on stderr, unless -o json is wanted. `links`, if not NULL, gets each link of the files, with the name of its policy.
 *
 * Returns `body`, which is taken, with that list as "files"; or NULL: reported.
 */
static json_t *
read_files(
    const struct ctl *ctl, const struct ctl_policy_change *change, json_t *body, json_t *links)
{
    const char *const *paths = change->arguments;
    struct mem mem;
    struct yaml_errors errors;
    json_t *files = json_array();
    mem_init(&mem, CTL_POLICY_MEMORY_MAX);
    yaml_errors_init(&errors);
    /* All are checked, so that all that is wrong is said in one run. */
    for (size_t i = 0; i < change->argument_count; i++) {
        struct policy_yaml *loaded =
            policy_yaml_load_file(paths[i], &yaml_process_environment, &mem, &errors);
        if (loaded == NULL) {
            continue;
        }
        policy_yaml_lint(loaded, &mem, &errors);
        json_t *file = policy_source_json(loaded);
        if (json_object_set_new(file, "path", admin_text(span_from_text(paths[i]))) != 0 ||
            json_array_append(files, file) != 0) {
            yaml_errors_add(&errors, YAML_ERROR, (struct yaml_place){ .file = paths[i] },
                "no memory to send it");
        }
        json_decref(file);
        for (uint32_t k = 0; links != NULL && k < loaded->links.count; k++) {
            (void)json_object_set_new(links,
                ctl_path("%.*s", SPAN_ARGS(loaded->links.items[k])).text,
                admin_text(loaded->source.name));
        }
        policy_yaml_free(loaded);
    }
    (void)json_object_set_new(body, "files", files);
    if (errors.error_count > 0) {
        (void)ctl_policy_refuse(ctl, &errors);
        json_decref(body);
        body = NULL;
    } else if (!ctl->json) {
        yaml_errors_print(&errors, stderr);
    }
    yaml_errors_destroy(&errors);
    return body;
}

static bool
has_policy(json_t *links, const char *name)
{
    const char *link = NULL;
    const json_t *policy = NULL;
    json_object_foreach(links, link, policy)
    {
        if (span_is(span_from_text(json_string_value(policy)), name)) {
            return true;
        }
    }
    return false;
}

/* The bridge compares only the links that the files list, as `policy apply` changes no other. But a reload takes the policy from a link that has left the list. */
static void
warn_of_unlisted_links(const struct ctl *ctl, const json_t *policies, json_t *links)
{
    CTL_EACH (policy, policies) {
        const char *name = ctl_text(policy, "policy");
        CTL_EACH (link, has_policy(links, name) ? ctl_at(policy, "links") : NULL) {
            if (json_object_get(links, json_string_value(link)) == NULL) {
                ctl_warn(ctl,
                    "link %s is not compared, since policy %s no longer lists it. A reload stops "
                    "all "
                    "its names, unless another policy lists it; see mpregctl reload --dry-run",
                    json_string_value(link), name);
            }
        }
    }
}

/* Hand in the files at `page` and wait for what becomes of them. false: reported. */
static bool
hand_in(const struct ctl *ctl, const struct ctl_policy_change *change, const char *page,
    struct ctl_policy_outcome *outcome)
{
    json_t *links = json_object();
    json_t *body = read_files(ctl, change, json_object(), links);
    json_t *policy = body == NULL ? NULL : ctl_policy_change_perform(ctl, page, body);
    if (policy != NULL && !ctl->json) {
        warn_of_unlisted_links(ctl, ctl_at(policy, "policies"), links);
    }
    json_decref(links);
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

static int
apply(const struct ctl *ctl, const struct ctl_policy_change *change)
{
    json_t *body = read_files(ctl, change, ctl_policy_change_body(change), NULL);
    return body == NULL ? APP_FAILED : ctl_policy_change_run(ctl, body);
}

/* Take the policy files of the bridge on this host, if there is one. false: reported. */
static bool
take_configured_files(const struct ctl *ctl, struct ctl_policy_change *change)
{
    const struct config_bridge *config = NULL;
    if (!ctl_local_find(ctl, &config)) {
        return false;
    }
    for (size_t i = 0; config != NULL && i < config->policy_count && i < CTL_POLICY_FILES_MAX;
         i++) {
        change->arguments[change->argument_count++] = config->policies[i];
    }
    return true;
}

int
ctl_policy_apply(struct ctl *ctl)
{
    bool only_compares = strcmp(ctl->command->name, "diff") == 0;
    struct ctl_policy_change change;
    if (!ctl_policy_change_read(ctl, CTL_POLICY_FILES_MAX, &change)) {
        return ctl->exit_code;
    }
    if (change.argument_count == 0 && only_compares && !take_configured_files(ctl, &change)) {
        return APP_FAILED;
    }
    if (change.argument_count == 0) {
        return options_fault(&ctl->line, "FILE is missing");
    }
    return only_compares || change.dry_run ? compare(ctl, &change) : apply(ctl, &change);
}

int
ctl_policy_reload(struct ctl *ctl)
{
    struct ctl_policy_change change;
    return ctl_policy_change_read(ctl, 0, &change)
               ? ctl_policy_change_run(ctl, ctl_policy_change_body(&change))
               : ctl->exit_code;
}

/* ---- confirm, rollback ---- */

int
ctl_policy_confirm(struct ctl *ctl)
{
    return ctl_read(ctl, NULL, NULL) ? ctl_policy_change_run(ctl, json_object()) : ctl->exit_code;
}

int
ctl_policy_rollback(struct ctl *ctl)
{
    struct ctl_policy_change change;
    if (!ctl_policy_change_read(ctl, 1, &change)) {
        return ctl->exit_code;
    }
    const char *text = ctl->argument;
    uint64_t version = 0;
    if (text != NULL &&
        (value_read_number(text, &version) != VALUE_OK || version == 0 || version > UINT32_MAX)) {
        return options_fault(&ctl->line, "%s is not a version; see mpregctl policy versions",
            value_quote(text).text);
    }
    return ctl_policy_change_run(ctl, json_pack("{s:s,s:o*}", "author", change.author, "version",
                                          text == NULL ? NULL : json_integer((json_int_t)version)));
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
    if (!ctl_send(ctl, "/v1/policy/shadow", json_pack("{s:b}", "stop", 1))) {
        return APP_FAILED;
    }
    return tell_ok(ctl, "the shadow comparison has ended");
}

int
ctl_policy_shadow(struct ctl *ctl)
{
    struct ctl_policy_change change;
    if (!ctl_policy_change_read(ctl, CTL_POLICY_FILES_MAX, &change)) {
        return ctl->exit_code;
    }
    if (ctl_option(ctl, "stop") != NULL) {
        return change.argument_count > 0
                   ? options_fault(&ctl->line, "--stop takes no file '%s'", change.arguments[0])
                   : stop_shadow(ctl);
    }
    return change.argument_count > 0 ? begin_shadow(ctl, &change) : show_shadow(ctl);
}
