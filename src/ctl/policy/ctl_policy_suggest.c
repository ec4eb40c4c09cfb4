/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_suggest.c - `mpregctl policy suggest`: prints a policy file, with everything else in its comments. */

#include "admin/common/admin_json.h"
#include "admin/common/policy_json.h"
#include "config/policy/policy_file.h"
#include "ctl/policy/ctl_policy_calls.h"
#include "ctl/policy/ctl_policy_narrow.h"
#include "ctl/policy/ctl_policy_tree.h"
#include "ctl/show/ctl_records.h"

/* `policy` is the answer of /v1/policy/source. A link without a policy gets an empty one. NULL: reported. */
static struct policy_yaml *
load_source(const struct ctl *ctl, const json_t *policy, struct mem *mem)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    struct policy_yaml_sent sent =
        policy_source_json_read(ctl_at(policy, "source"), "the policy in use", parts);
    struct yaml_errors errors;
    if (sent.text.size == 0) {
        sent.text = SPAN("{policy: suggested, links: none}");
    }
    yaml_errors_init(&errors);
    struct policy_yaml *loaded =
        policy_yaml_load_sent(&sent, &yaml_process_environment, mem, &errors);
    if (loaded == NULL) {
        (void)ctl_policy_refuse(ctl, &errors);
    }
    yaml_errors_destroy(&errors);
    return loaded;
}

/* The local names of the link's exports without a call. NULL: reported. */
static json_t *
list_unused(const struct ctl *ctl, const char *link, const json_t *rows)
{
    const struct ctl_records_query query = { .link = link, .side = "exported", .limit = "1000000" };
    json_t *answer = ctl_records_get(ctl, "/v1/functions", &query);
    json_t *unused = answer == NULL ? NULL : json_array();
    json_t *seen = json_object();
    CTL_EACH (item, rows) {
        if (ctl_policy_calls_direction(item) == POLICY_EXPORT) {
            (void)json_object_set_new(seen, ctl_text(item, "function"), json_true());
        }
    }
    CTL_EACH (item, ctl_at(answer, "functions")) {
        const char *name = ctl_text(item, "source_name");
        if (json_object_get(seen, name) == NULL) {
            (void)json_object_set_new(seen, name, json_true());
            (void)json_array_append_new(unused, json_string(name));
        }
    }
    json_decref(seen);
    json_decref(answer);
    return unused;
}

/* The policy in use may be shared; the suggestion is for one link. Takes `narrowed`. NULL: no memory. */
static json_t *
write_policy(json_t *narrowed, const json_t *policy, struct mem *mem)
{
    const char *link = ctl_text(policy, "link");
    const char *far = ctl_text(policy, "link_federation");
    json_t *tree = json_pack("{s:s,s:s,s:[s],s:o?}", "policy", ctl_text(narrowed, "policy"),
        "federation", ctl_text(policy, "federation"), "links", link, "link_federations",
        strcmp(link, far) == 0 ? NULL : json_pack("{s:s}", link, far));
    struct buf text;
    buf_init(&text, mem, CTL_HTTP_BODY_MAX);
    (void)json_object_update_missing(tree, narrowed);
    ctl_policy_tree_write(&text, tree);
    json_t *written = text.overflowed ? NULL : admin_text(buf_span(&text));
    buf_destroy(&text);
    json_decref(tree);
    json_decref(narrowed);
    return written;
}

/* Check the text as a reload does, since a new rule can break an assert that stays. */
static void
check_policy(const struct ctl *ctl, const json_t *text, struct ctl_policy_calls *calls)
{
    const struct policy_yaml_sent sent = { .name = "the suggestion",
        .text = span_from(json_string_value(text), json_string_length(text)) };
    struct yaml_errors errors;
    struct list files;
    yaml_errors_init(&errors);
    list_init(&files);
    struct policy_file *file =
        policy_file_load(sent.name, &sent, &yaml_process_environment, &files, &errors);
    if (file != NULL) {
        (void)policy_file_prove(file, (struct policy_cluster){}, calls->at, &errors);
    }
    for (size_t i = 0; i < errors.count; i++) {
        const struct yaml_error *error = &errors.list[i];
        if (error->severity == YAML_ERROR) {
            json_t *line = json_sprintf("a reload would refuse this file: %s%s%s", error->message,
                HINT_GAP(error->hint), error->hint);
            /* Standard output usually goes to a file. */
            ctl_warn(ctl, "%s", json_string_value(line));
            (void)json_array_append_new(calls->incomplete, line);
        }
    }
    (void)policy_files_sweep(&files);
    yaml_errors_destroy(&errors);
}

/* Takes the suggestion. */
static int
print_suggestion(const struct ctl *ctl, json_t *suggestion)
{
    if (suggestion == NULL) {
        return ctl_fail(ctl, "no memory for the suggestion");
    }
    if (ctl->json) {
        ctl_print_json(suggestion);
        return APP_OK;
    }
    (void)fputs("# The narrowest policy for the calls since ", stdout);
    ctl_print_text(ctl_text(suggestion, "from"));
    (void)putchar('\n');
    ctl_records_print_lines("# incomplete: ", ctl_at(suggestion, "incomplete"));
    ctl_records_print_lines(
        "# WARNING: this reopens what the policy in use refuses: ", ctl_at(suggestion, "reopened"));
    ctl_records_print_lines("# exported, but not called: ", ctl_at(suggestion, "unused_exports"));
    (void)fputs(ctl_text(suggestion, "policy"), stdout);
    json_decref(suggestion);
    return APP_OK;
}

static int
suggest(const struct ctl *ctl, const json_t *policy, struct ctl_policy_calls *calls)
{
    struct policy_yaml *loaded = load_source(ctl, policy, &calls->mem);
    json_t *unused =
        loaded == NULL ? NULL : list_unused(ctl, ctl_text(policy, "link"), calls->rows);
    int code = APP_FAILED;
    if (unused != NULL) {
        json_t *reopened = json_array();
        json_t *text =
            write_policy(ctl_policy_narrow(loaded, calls, reopened), policy, &calls->mem);
        if (text != NULL) {
            check_policy(ctl, text, calls);
        }
        ctl_policy_calls_drop_repeats(reopened);
        ctl_policy_calls_drop_repeats(calls->incomplete);
        code = print_suggestion(
            ctl, json_pack("{s:s,s:s,s:o,s:o,s:o,s:O}", "link", ctl_text(policy, "link"), "from",
                     ctl_text(calls->usage, "from"), "policy", text, "unused_exports", unused,
                     "reopened", reopened, "incomplete", calls->incomplete));
    }
    policy_yaml_free(loaded);
    return code;
}

int
ctl_policy_suggest(struct ctl *ctl)
{
    struct ctl_records_query query;
    struct ctl_policy_calls calls;
    if (!ctl_records_read(ctl, &query)) {
        return ctl->exit_code;
    }
    query.since = query.since == NULL ? "7d" : query.since;
    json_t *policy = ctl_records_get(ctl, "/v1/policy/source", &query);
    if (policy == NULL) {
        return APP_FAILED;
    }
    int code = ctl_policy_calls_fetch(&calls, ctl, query.since, ctl_text(policy, "link"))
                   ? suggest(ctl, policy, &calls)
                   : APP_FAILED;
    ctl_policy_calls_destroy(&calls);
    json_decref(policy);
    return code;
}
