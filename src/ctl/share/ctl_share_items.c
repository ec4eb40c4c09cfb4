/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_items.c - the options of share and unshare as scopes of a policy, and the checks of those scopes. */
#include "ctl/share/ctl_share.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"
#include "policy/pattern.h"

bool
share_covers(
    struct sharing *sharing, const struct policy_scope *scope, const char *name, const char *origin)
{
    struct pattern pattern;
    if (scope->origin != NULL) {
        return strcmp(origin, scope->origin) == 0;
    }
    const struct span text = span_from_text(scope->pattern);
    const struct span namespace = scope->cluster.namespace;
    struct spelling_room room;
    /* The bridge lists `add` for the servers' `app.add`. The pattern matches as its rule will (policy_spelling.h). */
    bool has_two_spellings = scope->cluster.names == POLICY_NAMES_QUALIFIED &&
                             scope->subject == POLICY_FUNCTIONS &&
                             scope->direction == POLICY_EXPORT &&
                             (!sharing->shares || policy_pattern_is_explicit(text, namespace));
    struct arena arena;
    arena_init(&arena, &sharing->mem);
    bool matches = pattern_compile(text, &arena, &pattern) == PATTERN_OK &&
                   (pattern_match(&pattern, span_from_text(name), NULL) ||
                       (has_two_spellings &&
                           pattern_match(&pattern,
                               spelling_qualified(namespace, span_from_text(name), &room), NULL)));
    arena_destroy(&arena);
    return matches;
}

/*
 * Whether a policy accepts something in the scope. *prefix is what all accepting rules put before the names, and *has_prefix
 * whether they agree on one.
 */
static bool
find_accepted(struct sharing *sharing, const struct policy_scope *scope,
    const struct policy_yaml *policy, struct reason *prefix, bool *has_prefix)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, policy);
    const bool *decides = policy_scope_find_deciders(scope, policy, &sharing->arena);
    bool accepts = false;
    *prefix = (struct reason){ "" };
    *has_prefix = true;
    for (uint32_t i = 0; decides != NULL && i < rules.count; i++) {
        if (decides[i] && rules.items[i].action == POLICY_ACCEPT) {
            const struct reason earlier = *prefix;
            *has_prefix = *has_prefix && policy_draft_find_prefix(&rules.items[i], prefix) &&
                          (!accepts || strcmp(earlier.text, prefix->text) == 0);
            accepts = true;
        }
    }
    return accepts;
}

/* Whether this bridge imports anything in a scope of transit, and under which prefix. A direct link to the origin counts alone. */
static bool
find_imported(struct sharing *sharing, struct policy_scope scope, struct reason *prefix)
{
    bool is_partner = peering_is_partner(sharing->peer, scope.origin);
    scope.direction = POLICY_IMPORT;
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        bool has_prefix = false;
        if ((is_partner
                    ? text_list_has(&file->loaded->link_federations, span_from_text(scope.origin))
                    : file->loaded != sharing->before) &&
            find_accepted(sharing, &scope, file->loaded, prefix, &has_prefix)) {
            *prefix = has_prefix ? *prefix : (struct reason){ "" };
            return true;
        }
    }
    *prefix = (struct reason){ "" };
    return false;
}

/* Whether an earlier item of the list is equal. A second share would widen the first one's undo. */
static bool
is_repeated(const json_t *list, size_t at)
{
    for (size_t i = 0; i < at; i++) {
        if (json_equal(json_array_get(list, i), json_array_get(list, at))) {
            return true;
        }
    }
    return false;
}

static bool
has_any_option(const struct peering *peer)
{
    return ctl_text(peer->terms, "cache")[0] != '\0' || ctl_text(peer->terms, "keep")[0] != '\0' ||
           ctl_flag(peer->terms, "replies");
}

static void
add_item(struct sharing *sharing, const struct policy_scope *scope)
{
    const struct peering *peer = sharing->peer;
    struct share_item *item = &sharing->items[sharing->item_count++];
    *item = (struct share_item){ .scope = *scope };
    bool was_unshared = sharing->shares && share_state_knows(sharing, scope);
    item->before = policy_edit_find_state(&sharing->edit, *scope);
    item->prefix = peering_terms_prefix(peer, scope->subject, share_direction(scope));
    item->terms = (struct policy_edit_terms){
        .prefix = item->prefix.text[0] == '\0' ? NULL : item->prefix.text,
        .cache = scope->subject == POLICY_FUNCTIONS
                     ? json_string_value(ctl_at(peer->terms, "cache"))
                     : NULL,
        .keep = peering_terms_keep(peer, scope->subject),
        .replies = peering_terms_allow_replies(peer, scope->subject, share_direction(scope)),
        /* An option also keeps the reach of the kinds of names that it is not for. */
        .keeps_reach = has_any_option(peer) && scope->pattern != NULL &&
                       (item->before.has_rules || item->before.is_unshared ||
                           share_state_stops(sharing, scope)),
        .is_stopped = share_state_stops(sharing, scope),
        .adds_no_rule = was_unshared && !sharing->adds_rule,
    };
}

/*
 * Add the sections of a transit that exists: with an option those that it is for, and else those
 * that were unshared. Other sections must not begin to cross with them. Returns whether it exists.
 */
static bool
add_existing_transit(struct sharing *sharing, struct policy_scope scope)
{
    const json_t *terms = sharing->peer->terms;
    const char *const times[] = { ctl_text(terms, "cache"), ctl_text(terms, "keep") };
    const bool has_option[POLICY_SUBJECT_COUNT] = { [POLICY_FUNCTIONS] = times[0][0] != '\0',
        [POLICY_TOPICS] = times[1][0] != '\0' || ctl_flag(terms, "replies") };
    struct policy_edit_state states[POLICY_SUBJECT_COUNT];
    bool crosses = false;
    bool is_unshared = false;
    const bool is_stored = !sharing->adds_rule && share_state_knows(sharing, &scope);
    for (scope.subject = 0; scope.subject < POLICY_SUBJECT_COUNT; scope.subject++) {
        states[scope.subject] = policy_edit_find_state(&sharing->edit, scope);
        /* A stored unshare is one for all sections, but only those with a rule get anything back. */
        states[scope.subject].is_unshared |= is_stored && states[scope.subject].has_rules;
        crosses = crosses || states[scope.subject].crosses;
        is_unshared = is_unshared || states[scope.subject].is_unshared;
    }
    states[POLICY_FUNCTIONS].is_unshared |= is_stored && !is_unshared;
    is_unshared |= is_stored;
    bool keeps_reach =
        (crosses || is_unshared) && (has_option[POLICY_FUNCTIONS] || has_option[POLICY_TOPICS]);
    for (scope.subject = 0; scope.subject < POLICY_SUBJECT_COUNT; scope.subject++) {
        if (keeps_reach ? has_option[scope.subject] : states[scope.subject].is_unshared) {
            add_item(sharing, &scope);
            sharing->items[sharing->item_count - 1].terms.keeps_reach = keeps_reach;
        }
    }
    return keeps_reach || is_unshared;
}

static void
add_transit(struct sharing *sharing, struct policy_scope scope)
{
    bool imports_any = !sharing->shares;
    if (sharing->shares && add_existing_transit(sharing, scope)) {
        return;
    }
    for (scope.subject = 0; scope.subject < POLICY_SUBJECT_COUNT; scope.subject++) {
        struct reason prefix;
        bool imports = sharing->shares && find_imported(sharing, scope, &prefix);
        imports_any = imports_any || imports;
        if (imports || !sharing->shares || scope.subject == POLICY_FUNCTIONS) {
            add_item(sharing, &scope);
        }
    }
    if (!peering_is_partner(sharing->peer, scope.origin) || !imports_any) {
        share_warn(
            sharing, "--transit %s names no partner that this bridge imports from", scope.origin);
    }
}

static void
add_patterns(struct sharing *sharing, struct policy_scope scope)
{
    const json_t *patterns =
        peering_terms_patterns(sharing->peer, scope.subject, share_direction(&scope));
    CTL_EACH (pattern, patterns) {
        scope.pattern = json_string_value(pattern);
        if (!is_repeated(patterns, pattern_at)) {
            add_item(sharing, &scope);
        }
    }
}

void
share_items_read(struct sharing *sharing)
{
    const struct peering *peer = sharing->peer;
    json_t *status = sharing->bridge == NULL ? NULL : ctl_get(sharing->bridge, "/v1/status", NULL);
    sharing->cluster = ctl_local_policy_cluster(peer->config, status);
    json_decref(status);
    struct policy_scope scope = {
        .stored = sharing->state.overlay, .since = log_sink_now().wall, .cluster = sharing->cluster
    };
    sharing->item_count = 0;
    sharing->items = arena_take(&sharing->arena,
        (size_t)peer->ctl->line.argc * POLICY_SUBJECT_COUNT * sizeof(*sharing->items));
    CHECK(sharing->items != NULL);
    for (scope.direction = 0; scope.direction <= POLICY_IMPORT; scope.direction++) {
        for (scope.subject = 0; scope.subject < POLICY_SUBJECT_COUNT; scope.subject++) {
            add_patterns(sharing, scope);
        }
    }
    CTL_EACH (origin, ctl_at(peer->terms, "transit")) {
        if (is_repeated(ctl_at(peer->terms, "transit"), origin_at)) {
            continue;
        }
        add_transit(sharing, (struct policy_scope){ .origin = json_string_value(origin),
                                 .stored = scope.stored,
                                 .since = scope.since });
    }
    share_state_name_items(sharing);
}

void
share_items_limit_to_undo(struct sharing *sharing)
{
    bool undoes = false;
    size_t count = 0;
    for (size_t i = 0; !has_any_option(sharing->peer) && i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        undoes = undoes || (item->before.has_rules && item->before.is_unshared);
    }
    for (size_t i = 0; i < sharing->item_count; i++) {
        const struct share_item *item = &sharing->items[i];
        bool is_new = undoes && !item->before.has_rules && !item->before.is_unshared &&
                      !item->terms.adds_no_rule;
        if (is_new && (item->scope.pattern == NULL || strcmp(item->scope.pattern, "**") == 0)) {
            share_warn(sharing,
                "%s is left out, since this share undoes an unshare and no rule accepts these %s; "
                "another share, with only these names, would add one",
                share_option(&item->scope).text, policy_subject_name(item->scope.subject));
            continue;
        }
        if (is_new) {
            reason_add(&sharing->bypassed, "%s", share_option(&item->scope).text);
            share_warn(sharing, "%s undoes nothing: it shares names that no rule has accepted",
                share_option(&item->scope).text);
        }
        struct share_item *kept = &sharing->items[count++];
        *kept = *item;
        kept->terms.prefix = kept->terms.prefix == NULL ? NULL : kept->prefix.text;
    }
    sharing->item_count = count;
}

bool
share_check_not_renamed(struct sharing *sharing, struct share_item *item, bool is_known)
{
    const struct policy_scope *scope = &item->scope;
    if (scope->pattern == NULL) {
        return true;
    }
    const struct policy_proof proof =
        policy_scope_prove_no_result(scope, sharing->edit.loaded, &sharing->arena);
    if (proof.result == PROVE_UNDECIDED) {
        share_warn(sharing,
            "%s stops names as they are before a rename; whether others get such a name is "
            "unknown, since %s",
            share_option(scope).text, prove_doubt_text(proof.doubt));
    }
    if (proof.result != PROVE_BROKEN) {
        return true;
    }
    const struct policy_rule_source *rule =
        &policy_scope_rules(scope, sharing->edit.loaded).items[proof.rule];
    struct reason name;
    bool has_prefix = policy_draft_find_prefix(rule, &name) &&
                      span_starts_with(span_from_text(scope->pattern), span_from_text(name.text)) &&
                      scope->pattern[strlen(name.text)] != '\0';
    struct span source =
        has_prefix ? span_from_text(&scope->pattern[strlen(name.text)]) : proof.in.identity.name;
    /* Advice to unshare all names would also stop those of other rules. */
    struct reason own_pattern;
    if (has_prefix && span_is(source, "**") && rule->functions.count == 1) {
        own_pattern = policy_draft_without_captures(rule->functions.items[0]);
        source = span_from_text(own_pattern.text);
    }
    struct policy_scope earlier = *scope;
    reason_set(&name, "%.*s", SPAN_ARGS(source));
    earlier.pattern = name.text;
    bool is_name = strchr(scope->pattern, '*') == NULL;
    const char *caveat = has_prefix || text_list_has(&rule->functions, source)
                             ? ""
                             : " (an example, which need not exist)";
    bool is_mistaken = has_prefix || !item->before.has_rules;
    if (is_mistaken && !sharing->peer->force) {
        return peering_fail(sharing->peer,
            "nothing was changed: %s would go on crossing, since rule '%.*s' makes that name by a "
            "rename; give the earlier name%s %s%s",
            scope->pattern, SPAN_ARGS(rule->id), has_prefix ? ":" : ", such as",
            share_option(&earlier).text, caveat);
    }
    /* A wildcard often matches a renamed name that could exist, but does not. */
    item->is_partial = is_mistaken || is_name || is_known;
    share_warn(sharing,
        "%s%s can still cross, since rule '%.*s' makes %s by a rename; to stop that, unshare %s%s",
        is_name ? "" : "names that match ", scope->pattern, SPAN_ARGS(rule->id),
        is_name ? "that name" : "such names", share_option(&earlier).text, caveat);
    return true;
}

bool
share_passes_on(struct sharing *sharing, const struct policy_scope *scope)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, sharing->edit.loaded);
    const bool *decides = policy_scope_find_deciders(scope, sharing->edit.loaded, &sharing->arena);
    bool passes = false;
    for (uint32_t i = 0; decides != NULL && !passes && i < rules.count; i++) {
        passes = decides[i] && rules.items[i].action == POLICY_ACCEPT && rules.items[i].transit;
    }
    return passes;
}

/* Whether a rule accepted names of our own cluster in the scope, before any unshare. */
static bool
exported_own(struct sharing *sharing, struct policy_scope scope)
{
    const struct span own = span_from_text(sharing->peer->config->bridge.federation);
    const struct policy_scope_rules rules = policy_scope_rules(&scope, sharing->before);
    scope.is_local = scope.skips_unshared = true;
    const bool *decides = policy_scope_find_deciders(&scope, sharing->before, &sharing->arena);
    bool accepts = decides == NULL;
    for (uint32_t i = 0; !accepts && i < rules.count; i++) {
        const struct policy_rule_source *rule = &rules.items[i];
        accepts = decides[i] && rule->action == POLICY_ACCEPT &&
                  (rule->origins.count == 0 || text_list_has(&rule->origins, own));
    }
    return accepts;
}

/* Whether the rules that pass on a part of the scope all name other partners than those of `importing`. */
static bool
passes_on_only_others(
    struct sharing *sharing, const struct policy_scope *scope, const struct policy_yaml *importing)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, sharing->edit.loaded);
    const bool *decides = policy_scope_find_deciders(scope, sharing->edit.loaded, &sharing->arena);
    bool only = decides != NULL;
    for (uint32_t i = 0; only && i < rules.count; i++) {
        const struct policy_rule_source *rule = &rules.items[i];
        if (!decides[i] || rule->action != POLICY_ACCEPT || !rule->transit) {
            continue;
        }
        only = rule->origins.count > 0;
        for (uint32_t k = 0; only && k < rule->origins.count; k++) {
            struct reason origin;
            reason_set(&origin, "%.*s", SPAN_ARGS(rule->origins.items[k]));
            only = peering_is_partner(sharing->peer, origin.text) &&
                   !text_list_has(&importing->link_federations, rule->origins.items[k]);
        }
    }
    return only;
}

void
share_warn_of_transit(struct sharing *sharing, struct share_item *item)
{
    struct policy_scope imported = item->scope;
    bool looks_imported = false;
    if (item->scope.pattern == NULL || item->scope.direction != POLICY_EXPORT) {
        return;
    }
    imported.direction = POLICY_IMPORT;
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        const struct policy_scope_rules rules = policy_scope_rules(&imported, file->loaded);
        for (uint32_t i = 0; file->loaded != sharing->before && i < rules.count; i++) {
            struct reason prefix;
            if (!policy_draft_find_prefix(&rules.items[i], &prefix) || prefix.text[0] == '\0' ||
                !span_starts_with(span_from_text(imported.pattern), span_from_text(prefix.text))) {
                continue;
            }
            if (!share_passes_on(sharing, &item->scope)) {
                item->lacks_transit = true;
                share_warn(sharing,
                    "%s has the prefix of an import, but no import is passed on by it; use "
                    "--transit FEDERATION, or a rule with transit: true",
                    share_option(&item->scope).text);
                return;
            }
            if (!passes_on_only_others(sharing, &item->scope, file->loaded)) {
                return;
            }
            looks_imported = true;
        }
    }
    if (looks_imported) {
        share_warn(sharing,
            "%s has the prefix of an import, but the rules pass on only what begins at other "
            "partners; use --transit FEDERATION, or a rule with transit: true",
            share_option(&item->scope).text);
    }
}

bool
share_check_not_prefixed(struct sharing *sharing, const struct share_item *item)
{
    struct policy_scope imported = item->scope;
    struct reason options = { "" };
    struct reason name;
    bool has_prefix = false;
    if (item->scope.pattern == NULL || item->scope.direction != POLICY_EXPORT) {
        return true;
    }
    imported.direction = POLICY_IMPORT;
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        if (file->loaded == sharing->before && file->loaded->links.count == 1) {
            continue;
        }
        if (policy_scope_prove_no_result(&imported, file->loaded, &sharing->arena).result !=
            PROVE_HOLDS) {
            return true; /* an import can have the name as it is given */
        }
        if (find_accepted(sharing, &imported, file->loaded, &name, &has_prefix) && has_prefix) {
            struct policy_scope prefixed = item->scope;
            reason_add(&name, "%s", item->scope.pattern);
            prefixed.pattern = name.text;
            if (policy_edit_find_state(&sharing->edit, prefixed).crosses &&
                share_passes_on(sharing, &prefixed)) {
                reason_add(&options, " %s", share_option(&prefixed).text);
            }
        }
    }
    if (options.text[0] == '\0') {
        return true;
    }
    reason_set(&name,
        "%s stops nothing in transit, since the import adds a prefix; for that, give%s",
        share_option(&item->scope).text, options.text);
    if (!exported_own(sharing, item->scope) && !sharing->peer->force) {
        return peering_fail(sharing->peer, "nothing was changed: %s", name.text);
    }
    share_warn(sharing, "%s", name.text);
    return true;
}

bool
share_find_resulting(struct sharing *sharing, const struct share_item *item, struct reason *pattern)
{
    struct reason imported = { "" };
    bool has_prefix = false;
    bool passes = find_accepted(sharing, &item->scope,
        sharing->shares ? sharing->edit.loaded : sharing->before, pattern, &has_prefix);
    if (item->scope.origin != NULL) {
        (void)find_imported(sharing, item->scope, &imported);
    }
    reason_add(
        pattern, "%s%s", imported.text, item->scope.origin != NULL ? "**" : item->scope.pattern);
    *pattern = has_prefix ? *pattern : (struct reason){ "" };
    return passes;
}

bool
share_is_merged(struct sharing *sharing, const struct policy_scope *scope)
{
    const struct policy_scope_rules rules = policy_scope_rules(scope, sharing->before);
    const bool *decides = policy_scope_find_deciders(scope, sharing->before, &sharing->arena);
    bool merges = false;
    for (uint32_t i = 0; decides != NULL && i < rules.count; i++) {
        merges = merges || (decides[i] && rules.items[i].merge);
    }
    return merges;
}
