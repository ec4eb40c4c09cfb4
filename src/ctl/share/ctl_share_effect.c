/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_effect.c - what an edit changes, as the running bridge has measured it. */
#include "ctl/policy/ctl_policy_change.h"
#include "ctl/policy/ctl_policy_differences.h"
#include "ctl/share/ctl_share.h"

/* Names that are printed of one list. */
#define SHOWN_MAX 50u

/* The kinds of /v1/policy/differences, with their words after and before the change. */
static const struct {
    const char *kind;
    const char *words[2];
} changes[] = {
    { "appear", { "now crosses", "would cross" } },
    { "vanish", { "no longer crosses", "would stop crossing" } },
    { "rename", { "is renamed", "would be renamed" } },
    { "alter", { "crosses on other terms", "would cross on other terms" } },
};

json_t *
share_effect_list(const json_t *differences)
{
    json_t *rows = json_array();
    json_t *seen = json_object();
    CTL_EACH (link, ctl_at(differences, "links")) {
        CTL_EACH (one, ctl_at(link, "differences")) {
            const char *kind = ctl_is(one, "section", "topics")     ? "topic"
                               : ctl_is(one, "section", "services") ? "service"
                                                                    : "function";
            json_t *row = json_pack("{s:s,s:s,s:s,s:s,s:s,s:s,s:O*}", "link",
                ctl_text(link, "link"), "kind", kind, "direction", ctl_text(one, "direction"),
                "change", ctl_text(one, "kind"), "name", ctl_text(one, "function"), "as",
                ctl_text(one, ctl_is(one, "kind", "vanish") ? "before" : "after"), "at",
                ctl_at(one, "at"));
            /* A name has a difference for each of its versions and providers. */
            struct ctl_path key = { "" };
            (void)json_dumpb(row, key.text, sizeof(key.text) - 1, JSON_COMPACT);
            if (json_object_get(seen, key.text) == NULL) {
                (void)json_object_set_new_nocheck(seen, key.text, json_true());
                (void)json_array_append(rows, row);
            }
            json_decref(row);
        }
    }
    json_decref(seen);
    return rows;
}

static struct reason_escaped
escaped(const json_t *row, const char *key)
{
    return reason_escape(span_from_text(ctl_text(row, key)));
}

static void
print_change(const json_t *row, const char *words, FILE *out)
{
    bool is_renamed = !ctl_is(row, "as", ctl_text(row, "name"));
    (void)fprintf(out, "    %s %s %s: %s %s%s%s%s%s\n", words,
        ctl_is(row, "direction", "export") ? "to" : "from", escaped(row, "link").text,
        ctl_text(row, "kind"), escaped(row, "name").text, is_renamed ? " as " : "",
        is_renamed ? escaped(row, "as").text : "", ctl_at(row, "at") == NULL ? "" : ", from ",
        escaped(row, "at").text);
}

/* Whether topics or records can begin to cross that the bridge has not evaluated for this link. */
static bool
may_miss_names(const struct sharing *sharing)
{
    bool may = false;
    for (size_t i = 0; sharing->shares && i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        may = may || (item->scope.subject != POLICY_FUNCTIONS && !item->terms.keeps_reach);
    }
    return may;
}

/* Whether a topic in use is not among the `rows` of this bridge, which compares only what it has carried itself. */
static bool
lacks_used_topic(const struct sharing *sharing, const json_t *rows)
{
    bool lacks = false;
    CTL_EACH (use, sharing->use) {
        const char *local = ctl_is(use, "direction", "export") ? "name" : "as";
        bool is_listed = !ctl_is(use, "kind", "topic");
        CTL_EACH (row, is_listed ? NULL : rows) {
            is_listed = is_listed || (ctl_is(row, "kind", "topic") &&
                                         ctl_is(row, "direction", ctl_text(use, "direction")) &&
                                         ctl_is(row, local, ctl_text(use, "name")));
        }
        lacks = lacks || !is_listed;
    }
    return lacks;
}

static void
print_changes(const struct sharing *sharing, const json_t *differences, bool is_preview, FILE *out)
{
    json_t *rows = share_effect_list(differences);
    for (size_t i = 0; i < COUNT_OF(changes); i++) {
        json_int_t total = 0;
        size_t count = 0;
        CTL_EACH (link, ctl_at(differences, "links")) {
            total += ctl_integer(ctl_at(link, "counts"), changes[i].kind);
        }
        CTL_EACH (row, rows) {
            if (ctl_is(row, "change", changes[i].kind) && count++ < SHOWN_MAX) {
                print_change(row, changes[i].words[is_preview], out);
            }
        }
        if (count > SHOWN_MAX) {
            (void)fprintf(out, "    ... and more, %" JSON_INTEGER_FORMAT " in all\n", total);
        }
    }
    if (may_miss_names(sharing)) {
        (void)fputs("    topics and records that are new to this link are not listed; see mpregctl "
                    "topics and services\n",
            out);
    } else if (json_object_size(differences) > 0 && lacks_used_topic(sharing, rows)) {
        (void)fputs(
            "    topics of a sibling, or of several origins, are listed under \"In use\"\n", out);
    } else if (json_array_size(rows) == 0) {
        (void)fputs(json_object_size(differences) == 0
                        ? "    the bridge has not said which names that affects\n"
                        : "    no name that the bridge knows now begins or stops crossing\n",
            out);
    }
    json_decref(rows);
}

static struct reason
describe_hold(const char *rule)
{
    struct reason why = { "see mpregctl explain" };
    if (strcmp(rule, "default") == 0) {
        reason_set(&why, "no rule accepts it");
    } else if (rule[0] != '\0') {
        reason_set(&why, "rule '%s' has decided it; see mpregctl explain", rule);
    }
    return why;
}

void
share_effect_print(struct sharing *sharing, const json_t *functions)
{
    size_t count = 0;
    if (json_array_size(sharing->links) > 0) {
        print_changes(sharing, sharing->effect, false, stdout);
    }
    for (size_t i = 0; sharing->shares && i < sharing->item_count; i++) {
        const struct policy_scope *scope = &sharing->items[i].scope;
        CTL_EACH (row, scope->subject == POLICY_FUNCTIONS ? functions : NULL) {
            if (ctl_is(row, "side", scope->direction == POLICY_EXPORT ? "denied" : "rejected") &&
                share_covers(sharing, scope, ctl_text(row, "name"), "") && count++ < SHOWN_MAX) {
                ctl_print_line("    still held back: function %s %s (%s)", ctl_text(row, "name"),
                    ctl_text(row, "version"), describe_hold(ctl_text(row, "rule")).text);
            }
        }
    }
    if (count > SHOWN_MAX) {
        ctl_print_line("    ... and more, %zu in all", count);
    }
}

void
share_effect_preview(struct sharing *sharing)
{
    if (sharing->bridge == NULL) {
        return;
    }
    json_t *stored = share_state_preview(sharing);
    json_t *policy = sharing->needs_file ? ctl_policy_change_perform(sharing->bridge,
                                               "/v1/policy/diff", share_files_describe(sharing))
                                         : NULL;
    json_t *differences = ctl_is(policy, "reload.outcome", "compared")
                              ? ctl_get(sharing->bridge, "/v1/policy/differences", NULL)
                              : NULL;
    (void)ctl_end_change(sharing->bridge, APP_FAILED);
    share_effect_add(sharing->effect, stored);
    share_effect_add(sharing->effect, differences);
    (void)fputs("With this edit:\n", stderr);
    print_changes(sharing, sharing->effect, true, stderr);
    if (ctl_flag(stored, "needs_force") || ctl_flag(differences, "needs_force")) {
        (void)fputs(CTL_POLICY_NEEDS_FORCE, stderr);
    }
    json_decref(differences);
    json_decref(policy);
    json_decref(stored);
}
