/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_explain.c - `mpregctl policy explain`: which rules of a file are tried for a function, why
 * they do not match, and what becomes of it.
 */
#include <stdio.h>
#include <string.h>

#include "admin/common/policy_json.h"
#include "config/value/value.h"
#include "ctl/common/ctl_explanation.h"
#include "ctl/common/ctl_json.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_question.h"
#include "host/loop/log_sink.h"

struct explaining {
    struct ctl *ctl;
    struct ctl_policy_files files;
    const char *path;
    const char *direction_name;
    enum policy_direction direction;
    struct ctl_policy_question question;
};

static int
explain(struct explaining *explaining)
{
    struct ctl *ctl = explaining->ctl;
    const struct policy_json_question question = {
        .loaded = ctl_policy_files_load(&explaining->files, explaining->path),
        .subject = explaining->question.subject,
        .direction = explaining->direction,
        .in = &explaining->question.in,
        .at = explaining->question.has_at ? explaining->question.at : log_sink_now().wall,
    };
    if (question.loaded == NULL) {
        return ctl_policy_refuse(ctl, &explaining->files.errors);
    }
    json_t *explanation = policy_json_explain(&question, &explaining->files.arena);
    if (explanation == NULL) {
        return ctl_fail(ctl, "no memory");
    }
    /* Unlike in the bridge's answer, the reason is never null. */
    (void)json_object_set_new(explanation, "reason", json_string(ctl_text(explanation, "reason")));
    (void)json_object_set_new(explanation, "at", json_string(value_write_time(question.at).text));
    if (ctl->json) {
        ctl_print_json(json_incref(explanation));
    } else {
        ctl_explanation_print(explanation);
    }
    json_decref(explanation);
    return APP_OK;
}

/* FILE, then the direction, then keys. false: wrong, which was said. */
static bool
take_argument(struct explaining *explaining, const struct options *line)
{
    if (explaining->path == NULL) {
        explaining->path = line->value;
        return true;
    }
    if (explaining->direction_name != NULL) {
        return ctl_policy_question_take(
            &explaining->question, line, line->value, &explaining->files.arena);
    }
    explaining->direction_name = line->value;
    explaining->direction = strcmp(line->value, "import") == 0 ? POLICY_IMPORT : POLICY_EXPORT;
    if (strcmp(line->value, policy_side_name(POLICY_FUNCTIONS, explaining->direction)) != 0) {
        (void)options_fault(
            line, "%s is not a direction (allowed: export, import)", value_quote(line->value).text);
        return false;
    }
    return true;
}

static int
read_and_explain(struct explaining *explaining, struct options *line)
{
    int code = 0;
    while (ctl_next_option(explaining->ctl, line, &code)) {
        if (!take_argument(explaining, line)) {
            return APP_USAGE;
        }
    }
    if (code != OPTIONS_END) {
        return code;
    }
    if (explaining->direction_name == NULL) {
        return options_fault(
            line, explaining->path == NULL ? "FILE is missing" : "export or import is missing");
    }
    return ctl_policy_question_complete(&explaining->question, line) ? explain(explaining)
                                                                     : APP_USAGE;
}

int
ctl_policy_explain(struct ctl *ctl, int argc, char **argv)
{
    static struct explaining explaining;
    struct options line = ctl_read(ctl, argc, argv);
    explaining = (struct explaining){ .ctl = ctl };
    ctl_policy_files_init(&explaining.files, 1);
    ctl_policy_question_init(&explaining.question);
    int code = read_and_explain(&explaining, &line);
    ctl_policy_files_destroy(&explaining.files);
    return code;
}
