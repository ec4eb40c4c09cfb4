/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_terms.c - the terms of a partnership: the options of invite and accept that say what is shared. */
#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "base/ascii.h"
#include "base/shell_quote.h"
#include "config/policy/policy_yaml.h"
#include "config/yaml/yaml_edit.h"
#include "ctl/peer/ctl_peer.h"

static const char *const list_keys[] = { "export", "import", "transit", "export-topic",
    "import-topic", "export-service", "import-service", "transit-topic", "transit-service" };

bool
peering_has_text(const json_t *array, const char *text)
{
    CTL_EACH (item, array) {
        if (json_is_string(item) && strcmp(json_string_value(item), text) == 0) {
            return true;
        }
    }
    return false;
}

void
peering_add_line(struct buf *out, const char *before, const char *value, const char *after)
{
    buf_add_text(out, before);
    yaml_write_scalar(value, out);
    buf_add_text(out, after);
}

bool
peering_terms_are_empty(const json_t *terms)
{
    size_t count = ctl_at(terms, "prefix") != NULL || ctl_at(terms, "keep") != NULL ||
                   ctl_flag(terms, "replies");
    for (size_t i = 0; i < COUNT_OF(list_keys); i++) {
        count += json_array_size(json_object_get(terms, list_keys[i]));
    }
    return count == 0;
}

static void
add_terms(json_t *terms, const json_t *more)
{
    for (size_t i = 0; i < COUNT_OF(list_keys); i++) {
        CTL_EACH (pattern, json_object_get(more, list_keys[i])) {
            (void)json_object_update_missing_new(terms, json_pack("{s:[]}", list_keys[i]));
            json_t *patterns = json_object_get(terms, list_keys[i]);
            if (json_is_string(pattern) &&
                !peering_has_text(patterns, json_string_value(pattern))) {
                (void)json_array_append_new(patterns, json_deep_copy(pattern));
            }
        }
    }
    if (ctl_flag(more, "replies")) {
        (void)json_object_set_new(terms, "replies", json_true());
    }
    if (ctl_at(terms, "keep") == NULL) {
        (void)json_object_set(terms, "keep", ctl_at(more, "keep"));
    }
    if (ctl_at(terms, "prefix") == NULL) {
        (void)json_object_set(terms, "prefix", ctl_at(more, "prefix"));
    }
}

void
peering_terms_load(struct peering *peer)
{
    json_decref(peer->terms);
    peer->terms = json_pack("{s:[],s:[]}", "export", "import");
    add_terms(peer->terms, ctl_at(peer->record, "options"));
    add_terms(peer->terms, ctl_at(peer->record, "invited"));
}

const json_t *
peering_terms_patterns(
    const struct peering *peer, enum policy_subject subject, const char *direction)
{
    struct reason key;
    reason_set(&key, "%s-%s", direction, policy_subject_noun(subject));
    return json_object_get(peer->terms, subject == POLICY_FUNCTIONS ? direction : key.text);
}

struct reason
peering_terms_prefix(const struct peering *peer, enum policy_subject subject, const char *direction)
{
    struct reason prefix;
    reason_set(
        &prefix, "%s", strcmp(direction, "import") == 0 ? ctl_text(peer->terms, "prefix") : "");
    /* The first dot of a service ends its name. */
    for (char *dot; subject == POLICY_SERVICES && (dot = strchr(prefix.text, '.')) != NULL;) {
        *dot = '-';
    }
    return prefix;
}

bool
peering_terms_allow_replies(
    const struct peering *peer, enum policy_subject subject, const char *direction)
{
    return subject == POLICY_TOPICS && strcmp(direction, "export") == 0 &&
           ctl_flag(peer->terms, "replies");
}

const char *
peering_terms_keep(const struct peering *peer, enum policy_subject subject)
{
    return subject == POLICY_TOPICS ? json_string_value(ctl_at(peer->terms, "keep")) : NULL;
}

/* Whether the recorded terms of a partner or of an open invitation have this option. */
static bool
is_recorded(const struct peering *peer, const char *option)
{
    struct dirent **entries = NULL;
    int count = peer->config->peers_dir == NULL
                    ? 0
                    : scandir(peer->config->peers_dir, &entries, NULL, alphasort);
    bool is_found = false;
    for (int i = 0; i < count; i++) {
        char *name = entries[i]->d_name;
        char *suffix = strrchr(name, '.');
        if (!is_found && suffix != NULL && strcmp(suffix, ".d") == 0) {
            *suffix = '\0';
            json_t *pending =
                json_load_file(peering_path(peer, name, PEERING_PENDING).text, 0, NULL);
            json_t *record = json_load_file(peering_path(peer, name, PEERING_RECORD).text, 0, NULL);
            is_found = json_object_get(pending, option) != NULL ||
                       json_object_get(ctl_at(record, "options"), option) != NULL ||
                       json_object_get(ctl_at(record, "invited"), option) != NULL;
            json_decref(record);
            json_decref(pending);
        }
        free(entries[i]);
    }
    free(entries);
    return is_found;
}

void
peering_terms_extend_transit(struct peering *peer)
{
    const json_t *origins = ctl_at(peer->terms, "transit");
    for (enum policy_subject subject = POLICY_TOPICS;
         origins != NULL && subject < POLICY_SUBJECT_COUNT; subject++) {
        const char *noun = policy_subject_noun(subject);
        if (peering_terms_patterns(peer, subject, "export") != NULL ||
            peering_terms_patterns(peer, subject, "import") != NULL ||
            is_recorded(peer, ctl_path("import-%s", noun).text)) {
            (void)json_object_set_new(
                peer->terms, ctl_path("transit-%s", noun).text, json_deep_copy(origins));
        }
    }
}

/* ---- Showing ---- */

/* `term` is export, import or transit. The items of transit are origins, and those of the others are patterns. */
static void
add_shared(const struct peering *peer, const char *term, json_t *shared)
{
    const bool is_transit = strcmp(term, "transit") == 0;
    const char *direction = is_transit ? "export" : term;
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct reason prefix = peering_terms_prefix(peer, subject, direction);
        CTL_EACH (item, peering_terms_patterns(peer, subject, term)) {
            const char *pattern = is_transit ? "**" : json_string_value(item);
            (void)json_array_append_new(
                shared, json_pack("{s:s,s:s,s:s,s:s+,s:s*,s:s*}", "direction", direction, "kind",
                            policy_subject_name(subject), "pattern", pattern, "as", prefix.text,
                            pattern, "origin", is_transit ? json_string_value(item) : NULL, "keep",
                            peering_terms_keep(peer, subject)));
            if (peering_terms_allow_replies(peer, subject, direction)) {
                (void)json_object_set_new(
                    json_array_get(shared, json_array_size(shared) - 1), "replies", json_true());
            }
        }
    }
}

json_t *
peering_terms_list(const struct peering *peer)
{
    json_t *shared = json_array();
    add_shared(peer, "export", shared);
    add_shared(peer, "transit", shared);
    add_shared(peer, "import", shared);
    return shared;
}

static void
print_direction(const json_t *shared, const char *direction, const char *heading, const char *name)
{
    size_t count = 0;
    CTL_EACH (item, shared) {
        if (!ctl_is(item, "direction", direction)) {
            continue;
        }
        count++;
        struct reason what;
        if (ctl_at(item, "origin") != NULL) {
            reason_set(&what, "all %s with the origin %s", ctl_text(item, "kind"),
                ctl_text(item, "origin"));
        } else {
            reason_set(&what, "%s %s", ctl_text(item, "kind"), ctl_text(item, "pattern"));
        }
        bool is_renamed = !ctl_is(item, "as", ctl_text(item, "pattern"));
        ctl_print_line("%s %s: %s%s%s%s%s%s", heading, name, what.text, is_renamed ? " as " : "",
            is_renamed ? ctl_text(item, "as") : "",
            ctl_flag(item, "replies") ? ", with replies" : "",
            ctl_at(item, "keep") == NULL ? "" : ", kept for ", ctl_text(item, "keep"));
    }
    if (count == 0) {
        ctl_print_line("%s %s: nothing", heading, name);
    }
}

void
peering_terms_print(const struct peering *peer, const char *name)
{
    json_t *shared = peering_terms_list(peer);
    print_direction(shared, "export", "Exports to", name);
    print_direction(shared, "import", "Imports from", name);
    json_decref(shared);
}

/* ---- Warnings ---- */

/* Print the policy loader's warnings about a rule with this pattern, so that they are those of `doctor` and `policy check`. */
static void
warn_as_loader(
    struct peering *peer, enum policy_subject subject, const char *option, const char *pattern)
{
    static struct yaml_errors errors;
    struct buf *text = &peer->text;
    buf_reset(text);
    buf_add_text(text, "policy: option\nlinks: partner\n");
    if (subject != POLICY_FUNCTIONS) {
        peering_add_line(text, "", policy_subject_name(subject), ":\n  ");
    }
    peering_add_line(text, "export: {rules: [{id: option, action: accept, match: {",
        policy_subject_noun(subject), ": ");
    peering_add_line(text, "", pattern, "}}]}\n");
    yaml_errors_init(&errors);
    policy_yaml_free(policy_yaml_load_text(
        option, buf_span(text), &yaml_process_environment, &peer->mem, &errors));
    for (size_t i = 0; i < errors.count; i++) {
        const struct yaml_error *error = &errors.list[i];
        /* Only a message about the pattern begins with the path of its key. */
        const char *path_end = strstr(error->message, ": ");
        if (error->severity == YAML_WARNING && path_end != NULL &&
            memmem(error->message, (size_t)(path_end - error->message), ".match.",
                strlen(".match.")) != NULL) {
            ctl_warn(peer->ctl, "--%s%s%s%s", option, path_end, HINT_GAP(error->hint), error->hint);
        }
    }
    yaml_errors_destroy(&errors);
}

static void
warn_of_patterns(struct peering *peer, enum policy_subject subject, const char *direction)
{
    struct reason option;
    reason_set(&option, "%s", direction);
    if (subject != POLICY_FUNCTIONS) {
        reason_add(&option, "-%s", policy_subject_noun(subject));
    }
    CTL_EACH (item, peering_terms_patterns(peer, subject, direction)) {
        const char *pattern = json_string_value(item);
        if (strcmp(pattern, "*") == 0) {
            ctl_warn(peer->ctl,
                "--%s '*' matches no name that has a dot; for all names, write '**'", option.text);
        }
        warn_as_loader(peer, subject, option.text, pattern);
    }
}

void
peering_terms_warn(struct peering *peer)
{
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        warn_of_patterns(peer, subject, "export");
        warn_of_patterns(peer, subject, "import");
    }
    if (peering_terms_keep(peer, POLICY_TOPICS) != NULL && ctl_at(peer->terms, "transit") == NULL &&
        peering_terms_patterns(peer, POLICY_TOPICS, "export") == NULL &&
        peering_terms_patterns(peer, POLICY_TOPICS, "import") == NULL) {
        ctl_warn(peer->ctl, "--keep has no effect without --export-topic or --import-topic");
    }
    const char *prefix = ctl_text(peer->terms, "prefix");
    const char *last = prefix[0] == '\0' ? "." : &prefix[strlen(prefix) - 1];
    if (ascii_is_word(*last) && *last != '_') {
        ctl_warn(peer->ctl,
            "--prefix %s ends without a dot, so an import math.add is named %smath.add; for "
            "%s.math.add, %srepeat this command with --prefix %s",
            prefix, prefix, prefix,
            strcmp(peer->ctl->command->name, "share") == 0 ? "unshare these imports and " : "",
            shell_quote(ctl_path("%s.", prefix).text).text);
    }
}
