/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_explain.c - `mpregctl policy explain`: which rules of a file are tried for a function, why
 * they do not match, and what becomes of it.
 */
#include <stdio.h>
#include <string.h>

#include "admin/common/admin_json.h"
#include "admin/common/policy_json.h"
#include "config/value/value.h"
#include "ctl/common/ctl_explanation.h"
#include "ctl/common/ctl_json.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_question.h"
#include "host/loop/log_sink.h"
#include "policy/policy_explain.h"

struct explaining {
    struct ctl *ctl;
    struct ctl_policy_files files;
    const char *path;
    const char *direction_name;
    enum policy_direction direction;
    struct ctl_policy_question question;
    struct wall at;
    struct policy_yaml *loaded;
    struct policy_explanation explanation;
    struct policy_verdict verdict;
};

static const struct policy_call_limits *
limits_of(const struct explaining *explaining)
{
    const struct policy_verdict *verdict = &explaining->verdict;
    return verdict->action == POLICY_ACCEPT ? policy_rule_limits(explaining->loaded->policy,
                                                  explaining->direction, verdict->rule)
                                            : NULL;
}

/* As ctl/common/ctl_explanation.h says. */
static json_t *
json_of_explanation(const struct explaining *explaining)
{
    const struct policy_verdict *verdict = &explaining->verdict;
    bool accepted = verdict->action == POLICY_ACCEPT;
    bool weighted = accepted && explaining->direction == POLICY_IMPORT;
    const char *compression = verdict->uncompressed ? "off" : "auto";
    return json_pack("{s:s,s:o,s:o,s:s,s:o,s:b,s:o,s:s?,s:o,s:o}", "action",
        accepted ? "accept" : "reject", "rule", admin_text(verdict->rule_id), "reason",
        admin_text(verdict->reason), "at", value_write_time(explaining->at).text, "advertisement",
        accepted ? policy_json_advertisement(&verdict->out) : json_null(), "merge",
        accepted && verdict->merge, "weight",
        weighted ? json_integer(verdict->weight) : json_null(), "compression",
        accepted ? compression : NULL, "limits", policy_json_limits(limits_of(explaining)), "trace",
        policy_json_trace(explaining->loaded, explaining->direction, &explaining->explanation));
}

/* ---- The verb ---- */

static int
explain(struct explaining *explaining)
{
    struct ctl *ctl = explaining->ctl;
    const struct advertisement *in = &explaining->question.in;
    explaining->loaded = ctl_policy_files_load(&explaining->files, explaining->path);
    if (explaining->loaded == NULL) {
        return ctl_policy_refuse(ctl, &explaining->files.errors);
    }
    explaining->at = explaining->question.has_at ? explaining->question.at : log_sink_now().wall;
    enum policy_evaluation evaluation = policy_evaluate(explaining->loaded->policy,
        explaining->direction, in, explaining->at, &explaining->files.arena, &explaining->verdict);
    if (evaluation == POLICY_OUT_OF_MEMORY ||
        !policy_explain(&explaining->loaded->source, explaining->direction, in, explaining->at,
            &explaining->files.arena, &explaining->explanation)) {
        return ctl_fail(ctl, "no memory");
    }
    CHECK(explaining->explanation.rule == explaining->verdict.rule);
    json_t *explanation = json_of_explanation(explaining);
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
    if (strcmp(line->value, ctl_policy_direction_name(explaining->direction)) != 0) {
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
