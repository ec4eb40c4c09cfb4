/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_words.c - what share and unshare say of their items: a line for each, and the command for the partner. */
#include <string.h>

#include "base/shell_quote.h"
#include "ctl/share/ctl_share.h"

static bool
is_on(const char *time)
{
    return time != NULL && strcmp(time, POLICY_EDIT_OFF) != 0;
}

static void
add_time(struct reason *text, const char *done, const char *time)
{
    if (is_on(time)) {
        reason_add(text, ", %s for %s", done, time);
    } else if (time != NULL) {
        reason_add(text, ", not %s", done);
    }
}

/* Whether the bridge may accept names of the scope by other rules than those that this command has read. */
static bool
may_pass(struct sharing *sharing, const struct policy_scope *scope)
{
    bool may = !sharing->knows_rules ||
               (!sharing->shares && sharing->bridge == NULL && !sharing->needs_file);
    CTL_EACH (change, scope->pattern == NULL ? NULL : sharing->changes) {
        may = may || (ctl_is(change, "kind", policy_subject_noun(scope->subject)) &&
                         ctl_is(change, "direction", share_direction(scope)) &&
                         share_covers(sharing, scope, ctl_text(change, "name"), ""));
    }
    return may;
}

void
share_items_print(struct sharing *sharing)
{
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        const struct policy_scope *scope = &item->scope;
        const char *kind = policy_subject_name(scope->subject);
        struct reason resulting;
        struct reason what;
        const char *way = scope->direction == POLICY_EXPORT ? "exported to" : "imported from";
        if (item->is_renamed) {
            ctl_print_line("Nothing new is %s %s: no function has the name %s before a rename; the "
                           "rule applies once one has",
                way, sharing->link->name, scope->pattern);
            continue;
        }
        bool passes = share_find_resulting(sharing, item, &resulting) || may_pass(sharing, scope);
        if (scope->origin != NULL) {
            reason_set(&what, "all %s with the origin %s", kind, scope->origin);
        } else {
            bool is_renamed =
                resulting.text[0] != '\0' && strcmp(resulting.text, scope->pattern) != 0;
            reason_set(&what, "%s %s%s%s", kind, scope->pattern, is_renamed ? " as " : "",
                is_renamed ? resulting.text : "");
        }
        if (item->is_partial && passes) {
            bool is_one_name = scope->pattern != NULL && strchr(scope->pattern, '*') == NULL;
            reason_add(&what, sharing->shares && is_one_name
                                  ? ", only if it meets the rules' conditions"
                                  : ", in part");
        }
        reason_add(&what, "%s", item->is_held && passes ? ", unless still unshared" : "");
        reason_add(&what, "%s",
            item->is_unmatched && !sharing->shares ? ", but no function has such a name now" : "");
        reason_add(&what, "%s", item->lacks_transit ? ", only of our own cluster" : "");
        reason_add(&what, "%s", item->terms.replies ? ", with replies" : "");
        add_time(&what, "kept", item->terms.keep);
        add_time(&what, "cached", item->terms.cache);
        ctl_print_line("%s %s %s: %s",
            sharing->shares ? (passes ? "Now" : "Still not")
                            : (passes && !item->is_unmatched ? "No longer" : "Not"),
            way, sharing->link->name, what.text);
    }
}

/* Whether the partner has announced a function in the scope of an import. */
static bool
is_offered(struct sharing *sharing, const struct policy_scope *scope, const json_t *functions)
{
    CTL_EACH (row, scope->direction == POLICY_IMPORT && scope->subject == POLICY_FUNCTIONS
                       ? functions
                       : NULL) {
        if (ctl_is(row, "side", "imported") &&
            share_covers(sharing, scope, ctl_text(row, "source_name"), "")) {
            return true;
        }
    }
    return false;
}

/*
 * After the unshare of an export: whether merging rules can still give other names the `pattern` that the partner sees. Warns if so.
 * The partner must then keep its import, or it would stop those too.
 */
static bool
is_still_merged(struct sharing *sharing, const struct share_item *item, const char *pattern)
{
    if (sharing->shares) {
        return false;
    }
    const struct policy_scope result = { .subject = item->scope.subject,
        .direction = POLICY_EXPORT,
        .pattern = pattern,
        .since = item->scope.since };
    if (!share_is_merged(sharing, &item->scope) ||
        policy_scope_prove_no_result(&result, sharing->edit.loaded, &sharing->arena).result ==
            PROVE_HOLDS) {
        return false;
    }
    share_warn(sharing,
        "%s can still cross, since rules merge other names into it; %s should keep that import",
        reason_escape(span_from_text(pattern)).text, sharing->link->federation);
    return true;
}

/*
 * After the unshare of renamed functions: whether the `pattern` that the partner sees also covers another exported function. Warns if so.
 * The rules cannot tell, since a wide one accepts many names that do not exist.
 */
static bool
covers_other_export(
    struct sharing *sharing, const struct share_item *item, const char *pattern, const json_t *rows)
{
    const struct policy_scope *scope = &item->scope;
    const struct policy_scope result = { .pattern = pattern };
    if (sharing->shares || scope->subject != POLICY_FUNCTIONS || scope->pattern == NULL ||
        strcmp(pattern, scope->pattern) == 0) {
        return false;
    }
    bool is_name = strpbrk(pattern, "*{") == NULL;
    CTL_EACH (row, rows) {
        const char *name = ctl_text(row, "name");
        if (ctl_is(row, "side", "exported") &&
            (is_name ? strcmp(name, pattern) == 0 : share_covers(sharing, &result, name, "")) &&
            !share_covers(sharing, scope, ctl_text(row, "source_name"), "")) {
            share_warn(sharing, "%s still crosses by rule '%s'; %s should keep that import",
                reason_escape(span_from_text(name)).text, ctl_text(row, "rule"),
                sharing->link->federation);
            return true;
        }
    }
    return false;
}

/*
 * After the unshare of a transit: whether another origin still brings the name that the partner sees, which must then keep its import.
 * Warns if so. `rows` are the link's functions or services. The bridge has no list of all topics, so for those the rules decide.
 */
static bool
has_other_origin(
    struct sharing *sharing, const struct share_item *item, const char *name, const json_t *rows)
{
    const struct policy_scope *scope = &item->scope;
    const struct policy_scope result = { .subject = scope->subject,
        .direction = POLICY_EXPORT,
        .pattern = name,
        .since = scope->since };
    if (sharing->shares || scope->origin == NULL) {
        return false;
    }
    bool crosses =
        scope->subject == POLICY_TOPICS &&
        policy_scope_prove_no_result(&result, sharing->edit.loaded, &sharing->arena).result !=
            PROVE_HOLDS;
    CTL_EACH (row, rows) {
        bool has_name = scope->subject == POLICY_FUNCTIONS
                            ? ctl_is(row, "side", "exported") && ctl_is(row, "name", name)
                            : ctl_is(row, "direction", "export") &&
                                  ctl_is(row, "result", "passed") && ctl_is(row, "as", name);
        crosses = crosses || (has_name && !ctl_is(row, "origin", scope->origin));
    }
    if (crosses) {
        share_warn(sharing, "%s can still cross from another origin; %s should keep that import",
            reason_escape(span_from_text(name)).text, sharing->link->federation);
    }
    return crosses;
}

/* Where no pattern describes the names that the partner sees, append an option for each known one. */
static void
add_known_names(struct sharing *sharing, const struct share_item *item, struct buf *options)
{
    const struct policy_scope *scope = &item->scope;
    struct policy_scope mirrored = { .subject = scope->subject, .direction = POLICY_IMPORT };
    bool knows_any = false;
    json_t *rows =
        scope->subject == POLICY_TOPICS ? NULL : share_live_list(sharing, scope->subject);
    CTL_EACH (change, sharing->changes) {
        mirrored.pattern = ctl_text(change, "as");
        /* A name may contain a star, which the partner's command would read as a wildcard. */
        if (ctl_is(change, "link", sharing->link->name) && ctl_is(change, "direction", "export") &&
            ctl_is(change, "kind", policy_subject_noun(scope->subject)) &&
            strpbrk(mirrored.pattern, "*{}") == NULL &&
            share_covers(sharing, scope, ctl_text(change, "name"), scope->origin)) {
            knows_any = true;
            if (!is_still_merged(sharing, item, mirrored.pattern) &&
                !covers_other_export(sharing, item, mirrored.pattern, rows) &&
                !has_other_origin(sharing, item, mirrored.pattern, rows)) {
                buf_add_u8(options, ' ');
                buf_add_text(options, share_option(&mirrored).text);
            }
        }
    }
    json_decref(rows);
    if (!knows_any) {
        share_warn(sharing,
            "%s: tell the operator of %s the names of these %s on the link; mpregctl policy show "
            "%s has the renames",
            share_option(scope).text, sharing->link->federation,
            policy_subject_name(scope->subject), sharing->link->name);
    }
}

/* Whether the change has a function whose name on the link is outside `pattern`, since it has two spellings. */
static bool
crosses_respelled(struct sharing *sharing, const struct share_item *item, const char *pattern)
{
    const struct policy_scope result = { .pattern = pattern };
    CTL_EACH (change, item->scope.cluster.names == POLICY_NAMES_QUALIFIED &&
                              item->scope.subject == POLICY_FUNCTIONS
                          ? sharing->changes
                          : NULL) {
        if (ctl_is(change, "link", sharing->link->name) && ctl_is(change, "direction", "export") &&
            ctl_is(change, "kind", policy_subject_noun(POLICY_FUNCTIONS)) &&
            share_covers(sharing, &item->scope, ctl_text(change, "name"), "") &&
            !share_covers(sharing, &result, ctl_text(change, "as"), "")) {
            return true;
        }
    }
    return false;
}

/* Append the partner's option for an item, if it needs one. Returns whether the partner should give these new names a prefix. */
static bool
add_mirrored(struct sharing *sharing, const struct share_item *item, struct buf *options)
{
    struct policy_scope mirrored = { .subject = item->scope.subject,
        .pattern = item->scope.pattern };
    struct reason resulting;
    if (!share_find_resulting(sharing, item, &resulting)) {
        return false;
    }
    if (item->scope.direction == POLICY_EXPORT) {
        mirrored.direction = POLICY_EXPORT;
        mirrored.pattern = resulting.text;
        /* Without a prefix of its own, no pattern names an origin's exports, and the partner must not stop all others. */
        bool is_unknown =
            resulting.text[0] == '\0' || crosses_respelled(sharing, item, resulting.text) ||
            (item->scope.origin != NULL &&
                (strcmp(resulting.text, "**") == 0 ||
                    (!sharing->shares && share_live_has_renamed(sharing, &mirrored))));
        mirrored.direction = POLICY_IMPORT;
        if (is_unknown) {
            add_known_names(sharing, item, options);
            return false;
        }
        json_t *rows = sharing->shares ? NULL : share_live_list(sharing, POLICY_FUNCTIONS);
        bool keeps_import = is_still_merged(sharing, item, resulting.text) ||
                            covers_other_export(sharing, item, resulting.text, rows);
        json_decref(rows);
        if (keeps_import) {
            return false;
        }
    }
    buf_add_u8(options, ' ');
    buf_add_text(options, share_option(&mirrored).text);
    return sharing->shares && mirrored.direction == POLICY_IMPORT && item->scope.pattern != NULL &&
           strcmp(mirrored.pattern, item->scope.pattern) == 0 && !item->before.has_rules;
}

json_t *
share_partner_command(struct sharing *sharing, const json_t *functions)
{
    const char *own = sharing->peer->config->bridge.federation;
    const char *keep = ctl_text(sharing->peer->terms, "keep");
    const char *cache = ctl_text(sharing->peer->terms, "cache");
    struct buf options = ctl_buf(SIZE_MAX);
    bool needs_prefix = false;
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        if (!item->is_renamed &&
            (is_on(item->terms.cache) || !is_offered(sharing, &item->scope, functions))) {
            needs_prefix = add_mirrored(sharing, item, &options) || needs_prefix;
        }
    }
    json_t *command = options.size == 0
                          ? NULL
                          : json_sprintf("mpregctl %s %s%.*s%s%s%s%s%s%s",
                                sharing->peer->ctl->command->name, shell_quote(own).text,
                                SPAN_ARGS(buf_span(&options)), needs_prefix ? " --prefix " : "",
                                needs_prefix ? shell_quote(ctl_path("%s.", own).text).text : "",
                                keep[0] == '\0' ? "" : " --keep ", keep,
                                cache[0] == '\0' ? "" : " --cache ", cache);
    buf_destroy(&options);
    return command;
}
