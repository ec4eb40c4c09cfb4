/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_files.c - a partner's files in peers_dir: NAME.yaml, and NAME.d with its authority and policy. None is secret. */
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "base/decode.h"
#include "config/policy/policy_draft.h"
#include "config/yaml/yaml_edit.h"
#include "ctl/init/ctl_init.h"
#include "ctl/peer/ctl_peer.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"

/* Root gives what it makes to the owner of bridge.yaml. */
static bool
set_owner(const struct peering *peer, const char *path)
{
    struct stat config;
    return geteuid() != 0 ||
           (stat(peer->config_file, &config) == 0 &&
               lchown(path, config.st_uid, config.st_gid) == 0) ||
           ctl_fail_path(peer->ctl, "write", path);
}

bool
peering_make_folder(const struct peering *peer, const char *path)
{
    return access(path, F_OK) == 0 ||
           (ctl_changes_make_folder(&peer->changes, path, 0755) && set_owner(peer, path));
}

bool
peering_make_folders(const struct peering *peer, const char *name)
{
    return peering_make_folder(peer, peer->config->peers_dir) &&
           peering_make_folder(peer, peering_path(peer, name, ".d").text);
}

void
peering_load_partner(struct peering *peer, const char *name)
{
    peer->pending = json_load_file(peering_path(peer, name, PEERING_PENDING).text, 0, NULL);
    json_t *record = json_load_file(peering_path(peer, name, PEERING_RECORD).text, 0, NULL);
    peer->record = json_pack("{s:{},s:[]}", "written", "removed");
    (void)json_object_update(peer->record, record);
    json_decref(record);
}

struct yaml_doc *
peering_load_removed_link(const struct peering *peer, const char *name)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_file(
        peering_path(peer, name, PEERING_REMOVED_LINK).text, &yaml_process_environment, &errors);
    yaml_errors_destroy(&errors);
    return doc;
}

json_t *
peering_read_text(struct peering *peer, const char *path)
{
    struct buf text;
    buf_init(&text, &peer->mem, peer->text.size_max);
    json_t *string = whole_file_read(path, &text) ? peering_string(&text) : NULL;
    buf_destroy(&text);
    return string;
}

json_t *
peering_string(const struct buf *text)
{
    return json_stringn_nocheck(text->size == 0 ? "" : (const char *)text->data, text->size);
}

bool
peering_replace_file(struct peering *peer, const char *path, const json_t *text, mode_t mode)
{
    struct stat status;
    if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode)) {
        return peering_fail(peer, "cannot write '%s': not a regular file", path);
    }
    return text == NULL ? ctl_changes_remove(&peer->changes, path)
                        : ctl_changes_write(&peer->changes, path, peering_span(text), mode, true);
}

bool
peering_write_text(struct peering *peer, const char *path, const char *like)
{
    struct stat status;
    if (peer->text.overflowed) {
        return peering_fail(peer, "cannot write '%s': too large", path);
    }
    json_t *before =
        lstat(path, &status) == 0 && S_ISREG(status.st_mode) ? peering_read_text(peer, path) : NULL;
    json_t *after = peering_string(&peer->text);
    mode_t mode = stat(like, &status) == 0 ? status.st_mode & 0777 : 0644;
    bool done = json_equal(before, after) ||
                (peering_replace_file(peer, path, after, mode) && set_owner(peer, path));
    json_decref(before);
    json_decref(after);
    return done;
}

bool
peering_write_json(struct peering *peer, const char *path, const json_t *json)
{
    char *text = json_dumps(json, JSON_INDENT(2));
    if (text == NULL) {
        return ctl_fail_path(peer->ctl, "write", path);
    }
    buf_reset(&peer->text);
    buf_add_text(&peer->text, text);
    buf_add_u8(&peer->text, '\n');
    free(text);
    return peering_write_text(peer, path, path);
}

/* Append one direction of a section to the policy in peer->text. */
static void
add_rules(struct peering *peer, enum policy_subject subject, enum policy_direction side)
{
    const char *direction = policy_side_name(POLICY_FUNCTIONS, side);
    const struct reason prefix = peering_terms_prefix(peer, subject, direction);
    const char *const terms[] = { direction, "transit" };
    struct buf rules = ctl_buf(PEERING_TEXT_SIZE_MAX);
    buf_add_u8(&rules, '[');
    for (size_t i = 0; i < (side == POLICY_EXPORT ? 2u : 1u); i++) {
        CTL_EACH (item, peering_terms_patterns(peer, subject, terms[i])) {
            const struct ctl_path id = ctl_path("%s-%zu", terms[i], item_at + 1);
            struct policy_draft draft = { .subject = subject,
                .id = id.text,
                .prefix = prefix.text,
                .keep = peering_terms_keep(peer, subject),
                .replies = peering_terms_allow_replies(peer, subject, direction),
                .action = POLICY_ACCEPT };
            *(i == 0 ? &draft.pattern : &draft.origin) =
                json_is_string(item) ? json_string_value(item) : "";
            policy_draft_write(&draft, &rules);
            buf_add_u8(&rules, ',');
        }
    }
    buf_add(&rules, span_from("]", sizeof("]")));
    peering_add_line(&peer->text, subject == POLICY_FUNCTIONS ? "\n" : "  ", direction,
        subject == POLICY_FUNCTIONS ? ":\n  rules:\n" : ":\n    rules:\n");
    if (rules.overflowed || peer->text.overflowed ||
        !yaml_edit_file(&peer->text, ctl_path("%s.rules", policy_side_name(subject, side)).text,
            (const char *)rules.data)) {
        peer->text.overflowed = true;
    }
    buf_destroy(&rules);
}

bool
peering_is_partner(const struct peering *peer, const char *name)
{
    const struct config_bridge *config = peer->config;
    bool is_taken = access(peering_path(peer, name, ".yaml").text, F_OK) == 0;
    for (size_t i = 0; i < config->link_count; i++) {
        is_taken = is_taken || strcmp(config->links[i].name, name) == 0 ||
                   strcmp(config->links[i].federation, name) == 0;
    }
    return is_taken;
}

struct yaml_doc *
peering_parse_link(struct span text)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_text("link", text, NULL, &errors);
    yaml_errors_destroy(&errors);
    return doc;
}

bool
peering_link_has_other_policy(struct peering *peer, const char *name, struct ctl_path *file)
{
    const struct ctl_path generated = peering_path(peer, name, PEERING_POLICY);
    *file = generated;
    for (size_t i = 0; i < peer->config->policy_count; i++) {
        if (whole_file_is_same(peer->config->policies[i], generated.text)) {
            return false;
        }
    }
    /* The loaded configuration lacks a link that is removed, or that this command has written. */
    bool is_partner = peering_is_partner(peer, name);
    json_t *text = peering_read_text(
        peer, peering_path(peer, name, is_partner ? ".yaml" : PEERING_REMOVED_LINK).text);
    if (text == NULL && !is_partner) {
        return false;
    }
    struct yaml_doc *link = text == NULL ? NULL : peering_parse_link(peering_span(text));
    const struct yaml_node *policy = link == NULL ? NULL : yaml_find(yaml_doc_root(link), "policy");
    if (policy == NULL) {
        *file = ctl_path("under `policies` in %s", peer->config_file);
    } else if (policy->text[0] == '/' || policy->text[0] == '$') {
        *file = ctl_path("%s", policy->text);
    } else {
        *file = peering_path(peer, policy->text, "");
    }
    yaml_doc_free(link);
    json_decref(text);
    return strcmp(file->text, generated.text) != 0 &&
           !whole_file_is_same(file->text, generated.text);
}

static bool
is_generated_file_edited(struct peering *peer, const char *name)
{
    const struct ctl_path path = peering_path(peer, name, PEERING_POLICY);
    json_t *present = peering_read_text(peer, path.text);
    bool is_edited = access(path.text, F_OK) == 0 &&
                     !json_equal(present, ctl_at(peer->record, "written.policy"));
    json_decref(present);
    return is_edited;
}

bool
peering_policy_is_edited(struct peering *peer, const char *name)
{
    struct ctl_path file;
    return peering_link_has_other_policy(peer, name, &file) || is_generated_file_edited(peer, name);
}

bool
peering_replaces_policy(const struct peering *peer, const char *name)
{
    bool was_partner = ctl_at(peer->record, "written.policy") != NULL ||
                       access(peering_path(peer, name, PEERING_REMOVED_LINK).text, F_OK) == 0;
    return was_partner && !peering_is_partner(peer, name) && !peering_terms_are_empty(peer->terms);
}

/* Move the edited policy of a former partner out of the way. */
static bool
set_policy_aside(struct peering *peer, const char *name)
{
    const struct ctl_path aside = peering_path(peer, name, PEERING_REMOVED_POLICY);
    if (!ctl_changes_move(
            &peer->changes, peering_path(peer, name, PEERING_POLICY).text, aside.text)) {
        return false;
    }
    (void)fprintf(stderr, "%s: the options replace the former policy, which is now %s\n",
        peer->ctl->program, aside.text);
    return true;
}

bool
peering_write_policy(struct peering *peer, const char *name)
{
    struct buf *out = &peer->text;
    buf_reset(out);
    buf_add_text(out,
        "# The first rule that matches a function decides; without one it does not pass.\n"
        "# After a change: mpregctl reload\n");
    peering_add_line(out, "policy: ", name, "\n");
    peering_add_line(out, "federation: ", peer->config->bridge.federation, "\n");
    peering_add_line(out, "links: ", name, "\n");
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        if (peering_terms_patterns(peer, subject, "export") == NULL &&
            peering_terms_patterns(peer, subject, "import") == NULL &&
            peering_terms_patterns(peer, subject, "transit") == NULL) {
            continue;
        }
        if (subject != POLICY_FUNCTIONS) {
            peering_add_line(out, "\n", policy_subject_name(subject), ":\n");
        }
        add_rules(peer, subject, POLICY_EXPORT);
        add_rules(peer, subject, POLICY_IMPORT);
    }

    const struct ctl_path path = peering_path(peer, name, PEERING_POLICY);
    const struct ctl_path beside = peering_path(peer, name, PEERING_POLICY ".new");
    bool is_edited = is_generated_file_edited(peer, name);
    bool replaces = peering_replaces_policy(peer, name);
    (void)json_object_set_new(ctl_at(peer->record, "written"), "policy", peering_string(out));
    /* An edit that equals the new policy is no edit. */
    is_edited = is_edited && is_generated_file_edited(peer, name);
    if (replaces) {
        return (!is_edited || set_policy_aside(peer, name)) &&
               peering_write_text(peer, path.text, path.text);
    }
    struct ctl_path other;
    if (peering_link_has_other_policy(peer, name, &other)) {
        ctl_warn(peer->ctl,
            "the link keeps its policy %s; --export, --import and --prefix are not applied. "
            "Give them to mpregctl share",
            other.text);
        return peering_write_text(peer, is_edited ? beside.text : path.text, path.text);
    }
    if (!is_edited) {
        return peering_write_text(peer, path.text, path.text);
    }
    (void)json_array_append_new(peer->kept, json_string(path.text));
    ctl_warn(peer->ctl,
        "the edited policy %s stays in use; --export, --import and --prefix are not "
        "applied. "
        "Give them to mpregctl share, or rename %s to it and reload",
        path.text, beside.text);
    return peering_write_text(peer, beside.text, path.text);
}

/* Append the text of the link's file to the new authority in peer->text, or put it in its place if it has that authority. */
static bool
add_present_authorities(struct peering *peer, const char *path)
{
    struct reason reason;
    struct buf content = ctl_buf(PEERING_TEXT_SIZE_MAX);
    struct buf decoded = ctl_buf(DECODED_SIZE_MAX(PEERING_TEXT_SIZE_MAX));
    bool done =
        (whole_file_read_watched(path, &content) || ctl_fail_path(peer->ctl, "read", path)) &&
        (tls_list_check_trust_files(path, NULL, &reason) ||
            peering_fail(
                peer, "nothing was changed: %s; repair it, and accept again", reason.text));
    if (done) {
        const struct span present = decode_text(buf_span(&content), &decoded);
        const uint8_t *found = memmem(present.data, present.size, peer->text.data, peer->text.size);
        /* Behind other text, as in a comment, it is not in use. */
        if (found != NULL && (found == present.data || found[-1] == '\n')) {
            buf_reset(&peer->text);
        }
        buf_add(&peer->text, present);
    }
    buf_destroy(&decoded);
    buf_destroy(&content);
    return done;
}

bool
peering_write_authority(struct peering *peer, const char *name)
{
    const struct ctl_path path = peering_path(peer, name, ".d/ca.pem");
    buf_reset(&peer->text);
    const char *next =
        peering_card_is_update(peer->far) ? "" : ctl_text(peer->far, "next_authority");
    if (!tls_export_far(
            span_from_text(ctl_text(peer->far, "authority")), log_sink_now().wall, &peer->text) ||
        (next[0] != '\0' &&
            !tls_export_far(span_from_text(next), log_sink_now().wall, &peer->text))) {
        return peering_fail(peer, "an authority of %s is damaged or has expired", name);
    }
    if (peering_card_is_update(peer->far) && ctl_flag(peer->far, "keep_authorities") &&
        !add_present_authorities(peer, path.text)) {
        return false;
    }
    return peering_write_text(peer, path.text, path.text);
}
