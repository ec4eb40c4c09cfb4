/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_explain.c - `mpregctl explain`: what a bridge does with a function that it knows, and why.
 */
#include <stdio.h>
#include <string.h>

#include "base/reason.h"
#include "ctl/common/ctl_explanation.h"
#include "ctl/show/ctl_stability.h"
#include "ctl/show/ctl_view.h"

struct question {
    const char *key; /* "function", "topic" or "service" */
    const char *name;
    const char *link;
    const char *direction; /* "export" or "import" */
};

static bool
passes(const char *state)
{
    return strcmp(state, "exported") == 0 || strcmp(state, "imported") == 0;
}

/* "math.add 1.0.0 over link eu, export: denied: function_id_conflict, although policy accepts it" */
static void
print_state(const json_t *answer, const json_t *explanation)
{
    const char *state = ctl_text(explanation, "state");
    const char *reason = ctl_text(explanation, "state_reason");
    bool accepted = ctl_is(explanation, "action", "accept");
    if (strcmp(state, "exported") == 0 && ctl_text(answer, "link_closed")[0] != '\0') {
        state = "withheld";
    }
    ctl_print_line("%s %s, %s over link %s: %s%s%s%s", ctl_text(explanation, "in.function"),
        ctl_text(explanation, "in.version"), ctl_text(answer, "direction"),
        ctl_text(answer, "link"), state, reason[0] == '\0' ? "" : ": ", reason,
        accepted && !passes(state) ? ", although policy accepts it" : "");
    if (accepted && ctl_text(explanation, "state_text")[0] != '\0') {
        ctl_print_line("  %s", ctl_text(explanation, "state_text"));
    }
}

/* "  providers    in eu with tags [staging], scope zone, digest e013a81c" */
static void
print_class(const json_t *explanation)
{
    const char *digest = ctl_text(explanation, "spec_digest");
    struct reason tags = { "" };
    CTL_EACH (tag, ctl_at(explanation, "in.tags")) {
        reason_add(&tags, "%s%s", tag_at == 0 ? "" : ", ",
            json_is_string(tag) ? json_string_value(tag) : "");
    }
    ctl_print_line("  providers    in %s with tags [%s], scope %s%s%.12s",
        ctl_text(explanation, "in.origin"), tags.text, ctl_text(explanation, "in.scope"),
        digest[0] == '\0' ? "" : ", digest ", digest);
}

/* "  calls        20 % by weight" */
static void
print_share(const json_t *share)
{
    json_int_t classes = ctl_integer(share, "classes");
    struct reason text;
    if (ctl_text(share, "lost_by")[0] != '\0') {
        reason_set(&text, "none of those that ask only for the name; it loses by %s",
            ctl_text(share, "lost_by"));
    } else {
        reason_set(&text, "%.3g %%%s", 100 * json_number_value(ctl_at(share, "part")),
            ctl_flag(share, "weighted") ? " by weight" : "");
        if (classes > 1) {
            reason_add(
                &text, ", for %" JSON_INTEGER_FORMAT " classes of providers together", classes);
        }
    }
    ctl_print_line("  calls        %s", text.text);
}

/* Whether the rank among the imports of one version is not what decides on the calls. */
static bool
is_rank_overruled(const json_t *explanation, const json_t *share)
{
    bool is_first = strcmp(ctl_text(explanation, "offer"), "offered") == 0;
    bool is_standby = strcmp(ctl_text(explanation, "offer"), "standby") == 0;
    bool has_calls = ctl_text(share, "lost_by")[0] == '\0';
    return (is_first || is_standby) &&
           (ctl_flag(share, "weighted") || has_calls != is_first || ctl_share_is_partial(share));
}

/* "  choice       first of 2 by hops" */
static void
print_choice(const json_t *explanation)
{
    char text[512];
    ctl_choice_write(explanation, 1, text, sizeof(text));
    const json_t *share = ctl_at(explanation, "share"); /* absent before 0.8.0 */
    if (share != NULL) {
        print_share(share);
        if (is_rank_overruled(explanation, share)) {
            const char *doubt = ctl_flag(explanation, "doubted") ? "doubted" : "";
            (void)snprintf(
                text, sizeof(text), "%s", ctl_flag(explanation, "stale") ? "stale" : doubt);
        }
    }
    if (ctl_at(explanation, "offer") != NULL && (share == NULL || text[0] != '\0')) {
        ctl_print_line("  choice       %s", text[0] == '\0' ? "the only one" : text);
    }
}

/* "topic orders.new of us, export over link eu, path [us, hub]" */
static void
print_route(const json_t *answer, const json_t *explanation)
{
    const char *noun = ctl_at(answer, "topic") != NULL ? "topic" : "service";
    struct reason path = { "" };
    CTL_EACH (federation, ctl_at(explanation, "path")) {
        reason_add(&path, "%s%s", federation_at == 0 ? "" : ", ",
            json_is_string(federation) ? json_string_value(federation) : "");
    }
    ctl_print_line("%s %s of %s, %s over link %s, path [%s]", noun, ctl_text(answer, noun),
        ctl_text(explanation, "origin"), ctl_text(answer, "direction"), ctl_text(answer, "link"),
        path.text);
}

/* A rule for another origin fails on the default path, which a user may not expect. */
static void
print_origin_hint(const json_t *explanation)
{
    if (json_array_size(ctl_at(explanation, "path")) != 1 ||
        ctl_is(explanation, "action", "accept")) {
        return;
    }
    CTL_EACH (step, ctl_at(explanation, "trace")) {
        if (ctl_is(step, "failed_on", "origin") || ctl_is(step, "failed_on", "path.includes")) {
            ctl_print_line(
                "Rule '%s' is for other federations; to ask about one, add --origin FEDERATION.",
                ctl_text(step, "rule"));
            return;
        }
    }
}

static void
print_explanations(const json_t *answer)
{
    CTL_EACH (explanation, ctl_at(answer, "explanations")) {
        (void)fputs(explanation_at == 0 ? "" : "\n", stdout);
        if (ctl_at(explanation, "in") != NULL) {
            print_state(answer, explanation);
            /* Bridges before 0.8.0 send no notes, and their entries are no classes. */
            if (ctl_at(answer, "notes") != NULL &&
                json_array_size(ctl_at(answer, "explanations")) > 1) {
                print_class(explanation);
            }
        } else if (ctl_at(explanation, "path") != NULL) {
            print_route(answer, explanation);
        }
        ctl_explanation_print(explanation);
        print_origin_hint(explanation);
        print_choice(explanation);
    }
    CTL_EACH (note, ctl_at(answer, "notes")) {
        ctl_print_line("%s", ctl_text(note, "text"));
    }
    if (ctl_text(answer, "link_closed")[0] != '\0') {
        ctl_print_line("Nothing is %sed, because link %s is %s.", ctl_text(answer, "direction"),
            ctl_text(answer, "link"), ctl_text(answer, "link_closed"));
    }
}

static int
take_option(void *owner, const struct options *line)
{
    struct question *question = owner;
    if (options_is(line, "origin") || options_is(line, "path")) {
        return APP_OK;
    }
    if (!options_is(line, "export") && !options_is(line, "import")) {
        question->key = options_is(line, "topic")     ? "topic"
                        : options_is(line, "service") ? "service"
                                                      : "function";
        return ctl_take_argument(line, &question->name);
    }
    if (question->link != NULL) {
        return options_fault(line, "give either --export or --import, and only once");
    }
    question->link = line->value;
    question->direction = options_is(line, "export") ? "export" : "import";
    return APP_OK;
}

static json_t *
find_prunes(const struct ctl *ctl, const struct question *question)
{
    return strcmp(question->key, "function") == 0
               ? ctl_stability_find_prunes(ctl, question->name, question->link, question->direction)
               : NULL;
}

/* NULL: reported. */
static json_t *
ask(const struct ctl *ctl, const struct question *question)
{
    const char *const arguments[][2] = { { question->key, question->name },
        { "link", question->link }, { "direction", question->direction },
        { "origin", ctl_option(ctl, "origin") }, { "path", ctl_option(ctl, "path") } };
    return ctl_get_query(ctl, "/v1/policy/explain", arguments, COUNT_OF(arguments),
        (size_t)8 * 1024, "the name of the function or of the link is too long");
}

/*
 * Append the answers for a pruned function under its name before the rules. The name that a rule gave it
 * is unknown to the policy once that rule no longer applies, so it comes from the stability record.
 */
static void
ask_by_source_name(const struct ctl *quiet, const struct question *asked, json_t *answers)
{
    json_t *prunes = find_prunes(quiet, asked);
    CTL_EACH (prune, prunes) {
        struct question question = *asked;
        question.link = ctl_text(prune, "link");
        question.direction = ctl_text(prune, "direction");
        question.name =
            ctl_text(prune, ctl_is(prune, "direction", "import") ? "link_function" : "function");
        if (ctl_is(prune, "version", "")) {
            (void)json_array_append_new(answers, ask(quiet, &question));
        }
    }
    json_decref(prunes);
}

static void
print_answers(const json_t *all)
{
    CTL_EACH (answer, ctl_at(all, "answers")) {
        (void)fputs(answer_at == 0 ? "" : "\n", stdout);
        print_explanations(answer);
    }
}

/* Show the answer, which is taken, and the function's last prunes. Those are shown for NULL too. */
static int
present(const struct ctl *ctl, const struct question *question, json_t *answer)
{
    bool is_of_one_link = question->link != NULL;
    json_t *prunes = find_prunes(ctl, question);
    if (ctl->json && json_array_size(prunes) > 0) {
        if (answer == NULL) {
            ctl_print_json(json_pack("{s:O}", "pruned", prunes));
        }
        (void)json_object_set(answer, "pruned", prunes);
    }
    int code = ctl_present(ctl, answer, is_of_one_link ? NULL : "answers",
        is_of_one_link ? print_explanations : print_answers);
    if (!ctl->json) {
        ctl_stability_print_prunes(prunes);
    }
    (void)fflush(stdout);
    json_decref(prunes);
    return code;
}

static int
explain_on_link(const struct ctl *ctl, const struct question *question)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *answer = ask(&quiet, question);
    if (answer == NULL) {
        json_t *answers = json_array();
        ask_by_source_name(&quiet, question, answers);
        answer = json_incref(json_array_get(answers, 0));
        json_decref(answers);
    }
    /* Without an answer, ask again to print the bridge's refusal. */
    return present(ctl, question, answer != NULL ? answer : ask(ctl, question));
}

/* Ask in both directions of each link. The bridge refuses those that lack the function, so refusals are not printed. */
static int
explain_everywhere(const struct ctl *ctl, struct question question, const json_t *links)
{
    const struct question asked = question;
    struct ctl quiet = *ctl;
    json_t *answers = json_array();
    quiet.quiet = true;
    for (size_t i = 0; i < 2 * json_array_size(links); i++) {
        question.link = ctl_text(json_array_get(links, i / 2), "name");
        question.direction = i % 2 == 0 ? "export" : "import";
        (void)json_array_append_new(answers, ask(&quiet, &question));
    }
    if (json_array_size(answers) == 0) {
        ask_by_source_name(&quiet, &asked, answers);
    }
    if (json_array_size(answers) > 0) {
        return present(ctl, &asked, json_pack("{s:o}", "answers", answers));
    }
    json_decref(answers);
    (void)present(ctl, &asked, NULL);
    if (json_array_size(links) == 0) {
        return ctl_fail(ctl, "this bridge has no link; see mpregctl peer");
    }
    if (strcmp(question.key, "function") == 0) {
        return ctl_fail(ctl,
            "neither the cluster nor a partner offers a function %s; for one that does not exist "
            "see mpregctl policy explain",
            value_quote(question.name).text);
    }
    /* Every topic and service has an answer, so an option is wrong. The bridge says which. */
    return ctl_present(ctl, ask(ctl, &question), NULL, print_explanations);
}

int
ctl_explain(struct ctl *ctl)
{
    struct question question = { .name = NULL };
    if (!ctl_read(ctl, take_option, &question)) {
        return ctl->exit_code;
    }
    if (question.name == NULL) {
        return options_fault(&ctl->line, "FUNCTION is missing");
    }
    bool has_route = ctl_option(ctl, "origin") != NULL || ctl_option(ctl, "path") != NULL;
    if (has_route && strcmp(question.key, "function") == 0) {
        return options_fault(&ctl->line, "--origin and --path go with --topic or --service");
    }
    if (question.link != NULL) {
        return explain_on_link(ctl, &question);
    }
    json_t *links = ctl_get(ctl, "/v1/links", "view=partners");
    int code =
        links == NULL ? APP_FAILED : explain_everywhere(ctl, question, ctl_at(links, "links"));
    json_decref(links);
    return code;
}
