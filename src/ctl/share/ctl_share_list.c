/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_list.c - what crosses a link, and what the partner offers in vain. Nobody announces topics, so their rules stand for them. */
#include <stdlib.h>

#include "admin/common/unshares_json.h"
#include "base/shell_quote.h"
#include "ctl/share/ctl_share.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"

#define OFFERED "offered"

struct row {
    const char *state;
    enum policy_subject subject;
    struct span name;
    struct span as; /* empty: the name stays */
    struct span rule;
};

static json_t *
text_or_null(struct span text)
{
    return text.size == 0 ? json_null() : json_stringn((const char *)text.data, text.size);
}

static void
add_row(json_t *rows, struct row row)
{
    (void)json_array_append_new(
        rows, json_pack("{s:s,s:s,s:o,s:o,s:o}", "state", row.state, "kind",
                  policy_subject_noun(row.subject), "name", text_or_null(row.name), "as",
                  text_or_null(span_equal(row.as, row.name) ? SPAN_NONE : row.as), "rule",
                  text_or_null(row.rule)));
}

static struct span
member(const json_t *object, const char *key)
{
    return span_from_text(ctl_text(object, key));
}

static void
add_functions(const struct sharing *sharing, json_t *rows)
{
    json_t *functions = share_live_list(sharing, POLICY_FUNCTIONS);
    CTL_EACH (one, functions) {
        if (ctl_is(one, "side", "rejected")) {
            add_row(rows, (struct row){ OFFERED, POLICY_FUNCTIONS, member(one, "name"),
                              .rule = member(one, "rule") });
        } else if (!ctl_is(one, "side", "denied")) {
            add_row(
                rows, (struct row){ ctl_text(one, "side"), POLICY_FUNCTIONS,
                          member(one, "source_name"), member(one, "name"), member(one, "rule") });
        }
    }
    json_decref(functions);
}

static void
add_services(const struct sharing *sharing, json_t *rows)
{
    json_t *services = share_live_list(sharing, POLICY_SERVICES);
    CTL_EACH (one, services) {
        bool is_export = ctl_is(one, "direction", "export");
        bool passes = ctl_is(one, "result", "passed");
        if (passes || (!is_export && ctl_is(one, "result", "denied"))) {
            add_row(rows, (struct row){ !passes     ? OFFERED
                                        : is_export ? "exported"
                                                    : "imported",
                              POLICY_SERVICES, member(one, "service"), member(one, "as"),
                              member(one, "rule") });
        }
    }
    json_decref(services);
}

/* Whether an unshare of its patterns or of its origin leaves nothing to a rule. */
static bool
is_unshared(struct sharing *sharing, const struct policy_scope *side, uint32_t rule)
{
    const struct policy_rule_source *rules = policy_scope_rules(side, sharing->before).items;
    for (uint32_t i = 0; rules[rule].origins.count == 1 && i < rule; i++) {
        if (policy_rule_is_unshared(&rules[i]) && !policy_scope_is_copy(side, sharing->before, i) &&
            rules[i].functions.count == 0 &&
            text_list_has(&rules[i].origins, rules[rule].origins.items[0])) {
            return true;
        }
    }
    struct policy *used;
    CHECK(policy_overlay_apply(sharing->state.overlay, sharing->before->policy, &used));
    const struct policy *section = policy_section(used, side->subject);
    const struct advertisement routed = {
        .origin = rules[rule].origins.count == 1 ? rules[rule].origins.items[0] : SPAN_NONE
    };
    bool is_stopped = policy_overlay_find(section, side->direction, &routed).size > 0 ||
                      policy_rule_is_suspended(section, side->direction, rule, &sharing->mem);
    policy_unref(used);
    return is_stopped;
}

/* Whether nothing of a pattern crosses, as when it is one of a rule's several and unshared. */
static bool
is_closed(struct sharing *sharing, struct policy_scope scope, const char *pattern)
{
    scope.pattern = pattern;
    scope.since = log_sink_now().wall;
    const struct policy_scope_rules rules = policy_scope_rules(&scope, sharing->before);
    const bool *decides = policy_scope_find_deciders(&scope, sharing->before, &sharing->arena);
    bool accepts = decides == NULL;
    for (uint32_t i = 0; !accepts && i < rules.count; i++) {
        accepts = decides[i] && rules.items[i].action == POLICY_ACCEPT;
    }
    return !accepts || share_state_stops(sharing, &scope);
}

static void
add_rules(struct sharing *sharing, struct policy_scope side, json_t *rows)
{
    static const char *const states[2][2] = { { "not exported", "exported" },
        { "not imported", "imported" } };
    const struct policy_scope_rules rules = policy_scope_rules(&side, sharing->before);
    bool has_unshare = sharing->state.overlay != NULL;
    side.stored = sharing->state.overlay;
    UNSHARES_EACH (share_state_of_partner(sharing), id, unshare) {
        const struct policy_scope scope = unshare_scope(unshare);
        if (!unshare_is_lifted(unshare) && scope.pattern != NULL && scope.subject == side.subject &&
            scope.direction == side.direction) {
            add_row(rows, (struct row){ states[side.direction][POLICY_REJECT], side.subject,
                              span_from_text(scope.pattern), .rule = span_from_text(id) });
        }
    }
    for (uint32_t i = 0; i < rules.count; i++) {
        const struct policy_rule_source *rule = &rules.items[i];
        has_unshare = has_unshare || policy_rule_is_unshared(rule);
        if (policy_scope_is_copy(&side, sharing->before, i) ||
            (rule->has_valid_until && rule->valid_until.ns <= log_sink_now().wall.ns) ||
            (rule->has_valid_from && rule->valid_from.ns > log_sink_now().wall.ns) ||
            (rule->action == POLICY_ACCEPT && is_unshared(sharing, &side, i))) {
            continue;
        }
        for (uint32_t k = 0; k == 0 || k < rule->functions.count; k++) {
            const struct reason name = policy_draft_without_captures(
                rule->functions.count == 0 ? SPAN("**") : rule->functions.items[k]);
            if (rule->action == POLICY_ACCEPT && has_unshare && rule->functions.count > 1 &&
                is_closed(sharing, side, name.text)) {
                continue;
            }
            struct reason as;
            bool has_prefix = policy_draft_find_prefix(rule, &as);
            reason_add(&as, "%s", name.text);
            add_row(
                rows, (struct row){ states[side.direction][rule->action], side.subject,
                          span_from_text(name.text),
                          has_prefix ? span_from_text(as.text) : rule->set_function, rule->id });
        }
    }
}

/* The partner's bridge says only whether it exports any topic. */
static void
add_offered_topics(const struct sharing *sharing, json_t *rows)
{
    json_t *answer = sharing->bridge == NULL ? NULL : ctl_get(sharing->bridge, "/v1/topics", NULL);
    CTL_EACH (link, ctl_at(answer, "links")) {
        if (span_is(ctl_link_name(link, "name"), sharing->link->name) &&
            ctl_flag(link, "partner.exports") && !ctl_flag(link, "import.accepts")) {
            add_row(rows, (struct row){ OFFERED, POLICY_TOPICS, .rule = SPAN("default") });
        }
    }
    json_decref(answer);
}

static int
compare(const void *a, const void *b)
{
    static const char *const keys[] = { "state", "kind", "name", "as", "rule" };
    int order = 0;
    for (size_t i = 0; order == 0 && i < COUNT_OF(keys); i++) {
        order = strcmp(ctl_text(*(const json_t *const *)a, keys[i]),
            ctl_text(*(const json_t *const *)b, keys[i]));
    }
    return order;
}

/* Takes `rows`. A name has a row for each of its versions, providers and sessions. */
static json_t *
sort_unique(json_t *rows)
{
    json_t *unique = json_array();
    const json_t **sorted = ctl_sorted(rows, compare);
    for (size_t i = 0; sorted != NULL && sorted[i] != NULL; i++) {
        if (i == 0 || compare(&sorted[i - 1], &sorted[i]) != 0) {
            (void)json_array_append_new(unique, json_deep_copy(sorted[i]));
        }
    }
    free(sorted);
    json_decref(rows);
    return unique;
}

/* Print the command for the first offered function, with the prefix that the last import rule has. */
static void
print_advice(const struct sharing *sharing, const json_t *rows)
{
    struct policy_scope scope = { .direction = POLICY_IMPORT };
    const struct policy_scope_rules rules = sharing->before == NULL
                                                ? (struct policy_scope_rules){ .count = 0 }
                                                : policy_scope_rules(&scope, sharing->before);
    struct reason prefix;
    bool has_prefix = rules.count > 0 &&
                      policy_draft_find_prefix(&rules.items[rules.count - 1], &prefix) &&
                      prefix.text[0] != '\0';
    CTL_EACH (row, rows) {
        if (!ctl_is(row, "state", OFFERED)) {
            continue;
        }
        if (ctl_is(row, "kind", "topic")) {
            ctl_print_line(
                "%s exports topics; ask its operator for their names.", sharing->link->name);
        } else if (scope.pattern == NULL && ctl_is(row, "kind", "function") &&
                   ctl_is(row, "rule", "default")) {
            scope.pattern = ctl_text(row, "name");
            ctl_print_line("To take an offer: mpregctl share %s %s%s%s", sharing->link->name,
                share_option(&scope).text, has_prefix ? " --prefix " : "",
                has_prefix ? shell_quote(prefix.text).text : "");
        }
    }
}

/*
 * Print the list of sharing->bridge, unless JSON is wanted. Returns that JSON.
 * sharing->before is NULL for a link without a policy.
 */
static json_t *
list_names(struct sharing *sharing)
{
    static const struct ctl_column columns[] = { { "STATE", "state", 0 }, { "KIND", "kind", 0 },
        { "NAME", "name", 0 }, { "AS", "as", 0 }, { "RULE", "rule", 1 }, { 0 } };
    json_t *links =
        sharing->bridge == NULL ? NULL : ctl_get(sharing->bridge, "/v1/links", "view=partners");
    bool is_live =
        ctl_is(ctl_local_link(ctl_at(links, "links"), sharing->link->name), "state", "up");
    json_t *rows = json_array();
    json_decref(links);
    if (is_live) {
        add_functions(sharing, rows);
        add_services(sharing, rows);
        add_offered_topics(sharing, rows);
    }
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        if (sharing->before != NULL && (subject == POLICY_TOPICS || !is_live)) {
            add_rules(sharing, (struct policy_scope){ subject, .direction = POLICY_EXPORT }, rows);
            add_rules(sharing, (struct policy_scope){ subject, .direction = POLICY_IMPORT }, rows);
        }
    }
    rows = sort_unique(rows);
    json_t *output =
        json_pack("{s:s,s:b,s:o}", "peer", sharing->link->name, "live", is_live, "names", rows);
    if (sharing->peer->ctl->json) {
        return output;
    }
    if (!is_live && !sharing->peer->files_only) {
        ctl_print_line("%s, so this is only what the rules name.",
            sharing->bridge == NULL ? "The bridge does not answer" : "The link is not up");
    }
    if (json_array_size(rows) == 0) {
        ctl_print_line("Nothing is shared with %s.", sharing->link->name);
    } else {
        ctl_print_rows(rows, columns, false);
    }
    print_advice(sharing, rows);
    return output;
}

/*
 * The same by the policy that `bridge` uses, which may differ from the file. NULL: it is unknown;
 * with `has_failed`, that is reported, and the file must not stand in for it.
 */
static json_t *
list_in_use(struct sharing *sharing, struct ctl *bridge, bool *has_failed)
{
    const char *link = sharing->link->name;
    struct ctl *own = sharing->bridge;
    const struct policy_yaml *file = sharing->before;
    struct policy_yaml *used = share_fetch_policy(sharing, bridge, link, &yaml_process_environment);
    json_t *answer =
        used != NULL ? NULL : ctl_get(bridge, "/v1/policy/source", ctl_path("link=%s", link).text);
    bool has_none = json_is_null(ctl_at(answer, "source"));
    *has_failed = ctl_text(answer, "source.text")[0] != '\0';
    json_decref(answer);
    if (*has_failed) {
        (void)ctl_fail(sharing->peer->ctl,
            "the policy that link %s uses does not load in this shell; set its variables as the "
            "service does, or run mpregctl policy show %s",
            link, link);
    }
    sharing->bridge = bridge;
    sharing->before = used;
    (void)json_object_clear(sharing->listed); /* those were another bridge's rows */
    if (used != NULL) {
        share_warn_of_variables(sharing);
        share_print_warnings(sharing);
    }
    json_t *output = used != NULL || has_none ? list_names(sharing) : NULL;
    sharing->bridge = own;
    sharing->before = file;
    policy_yaml_free(used);
    return output;
}

static json_t *
list_bridge(struct ctl *bridge, void *owner)
{
    bool has_failed = false;
    json_t *output = list_in_use(owner, bridge, &has_failed);
    return has_failed ? json_pack("{s:s}", "error", "its policy does not load in this shell")
                      : output;
}

int
share_list(struct sharing *sharing)
{
    const struct ctl *ctl = sharing->peer->ctl;
    share_warn_of_default(sharing);
    share_print_warnings(sharing);
    if (ctl->all) {
        return sharing->bridge == NULL
                   ? ctl_fail(ctl, "--all needs the running bridge, which does not answer")
                   : ctl_siblings_show_each(sharing->bridge, list_bridge, sharing);
    }
    bool has_failed = false;
    json_t *output =
        sharing->bridge == NULL ? NULL : list_in_use(sharing, sharing->bridge, &has_failed);
    if (has_failed) {
        return APP_FAILED;
    }
    output = output != NULL ? output : list_names(sharing);
    if (ctl->json) {
        ctl_print_answer(ctl, json_incref(output), "names");
    }
    json_decref(output);
    return APP_OK;
}
