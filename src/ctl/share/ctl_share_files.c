/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_files.c - the files of an edit: the partner's policy and its includes, which other policies may use too. */
#include <stdlib.h>

#include <sys/stat.h>
#include <unistd.h>

#include "admin/common/admin_json.h"
#include "admin/common/policy_json.h"
#include "base/decode.h"
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_line_diff.h"
#include "ctl/share/ctl_share.h"
#include "host/loop/log_sink.h"
#include "host/system/whole_file.h"

/* A policy has included_count + 1 documents. The last is its own file. */
static const struct yaml_doc *
doc_at(const struct policy_yaml *policy, size_t at)
{
    return at < policy->included_count ? policy->included[at] : policy->doc;
}

/* The edited form of a document of the link's policy; NULL: it is unchanged. */
static const struct yaml_doc *
changed_doc(const struct sharing *sharing, size_t at)
{
    const struct yaml_doc *doc = doc_at(sharing->edit.loaded, at);
    return span_equal(yaml_doc_text(doc), yaml_doc_text(doc_at(sharing->before, at))) ? NULL : doc;
}

/* Begin the edit with a copy of `policy`. */
static void
begin_edit(struct sharing *sharing, const struct policy_yaml *policy)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent texts = policy_yaml_texts(policy, parts);
    struct yaml_errors reported_before;
    yaml_errors_init(&reported_before);
    policy_yaml_free(sharing->edit.loaded);
    sharing->before = policy;
    sharing->edit.mem = &sharing->mem;
    sharing->edit.federation = span_from_text(sharing->peer->config->bridge.federation);
    sharing->edit.loaded =
        policy_yaml_load_sent(&texts, &yaml_process_environment, &sharing->mem, &reported_before);
    CHECK(sharing->edit.loaded != NULL);
    yaml_errors_destroy(&reported_before);
}

/* Takes `policy`, which is no file. */
static void
use_stand_in(struct sharing *sharing, struct policy_yaml *policy)
{
    CHECK(policy != NULL);
    policy_yaml_free(sharing->stand_in);
    sharing->stand_in = policy;
    begin_edit(sharing, policy);
}

void
share_files_load(struct sharing *sharing)
{
    const struct config_bridge *config = sharing->peer->config;
    const char *link = sharing->link->name;
    struct yaml_errors errors;
    yaml_errors_init(&errors);
    for (size_t i = 0; i < config->policy_count; i++) {
        const struct policy_file *file =
            config->policies[i] == NULL ? NULL
                                        : policy_file_load(config->policies[i], NULL,
                                              &yaml_process_environment, &sharing->files, &errors);
        if (file != NULL && text_list_has(&file->loaded->links, span_from_text(link))) {
            begin_edit(sharing, file->loaded);
            sharing->digest_before = file->rules_hash;
        }
    }
    if (errors.error_count > 0 && !share_has_obstacle(sharing)) {
        yaml_errors_append(sharing->errors, &errors);
        (void)share_note_obstacle(sharing, "the policies have errors");
    }
    sharing->knows_rules = sharing->before != NULL;
    if (!sharing->knows_rules) {
        const struct policy_yaml_sent empty = { .name = link,
            .text = SPAN("{policy: none, links: none}") };
        (void)share_note_obstacle(sharing,
            "link %s has no policy; write {policy: %s, links: %s} into a file, and add that to "
            "policies in %s",
            link, link, link, sharing->peer->config_file);
        use_stand_in(sharing,
            policy_yaml_load_sent(&empty, &yaml_process_environment, &sharing->mem, &errors));
    }
    yaml_errors_destroy(&errors);
}

struct policy_yaml *
share_fetch_policy(struct sharing *sharing, const struct ctl *bridge, const char *link,
    const struct yaml_environment *environment)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    struct yaml_errors errors;
    json_t *answer = ctl_get(bridge, "/v1/policy/source", ctl_path("link=%s", link).text);
    const struct policy_yaml_sent sent =
        policy_source_json_read(ctl_at(answer, "source"), link, parts);
    yaml_errors_init(&errors);
    struct policy_yaml *loaded =
        sent.text.size == 0 ? NULL
                            : policy_yaml_load_sent(&sent, environment, &sharing->mem, &errors);
    yaml_errors_destroy(&errors);
    json_decref(answer);
    return loaded;
}

bool
share_files_follow_bridge(struct sharing *sharing)
{
    const char *link = sharing->link->name;
    struct policy_yaml *used =
        sharing->bridge == NULL
            ? NULL
            : share_fetch_policy(sharing, sharing->bridge, link, &yaml_process_environment);
    if (used == NULL || share_files_match(sharing->before, used)) {
        policy_yaml_free(used);
        return false;
    }
    (void)share_note_obstacle(sharing,
        "link %s does not use its file as it is now; see mpregctl policy diff, and reload", link);
    sharing->knows_rules = true;
    use_stand_in(sharing, used);
    return true;
}

/* Put the edited texts into those of a policy. Returns the name of a file that it shares with the edit; NULL: none. */
static const char *
substitute(const struct sharing *sharing, const struct policy_yaml *policy, struct span *own,
    struct policy_yaml_part *parts)
{
    const char *name = NULL;
    for (size_t i = 0; i <= sharing->before->included_count; i++) {
        const struct yaml_doc *doc = changed_doc(sharing, i);
        for (size_t k = 0; doc != NULL && k <= policy->included_count; k++) {
            if (whole_file_is_same(yaml_doc_name(doc), yaml_doc_name(doc_at(policy, k)))) {
                *(k < policy->included_count ? &parts[k].text : own) = yaml_doc_text(doc);
                name = yaml_doc_name(doc);
            }
        }
    }
    return name;
}

/* Add the policy's links to `links`, and those that lead to another federation than the partner to `names`. */
static void
note_links(const struct sharing *sharing, const struct policy_yaml *policy, struct reason *names)
{
    const struct config_bridge *config = sharing->peer->config;
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (!text_list_has(&policy->links, span_from_text(link->name))) {
            continue;
        }
        (void)json_array_append_new(sharing->links, json_string(link->name));
        if (strcmp(link->federation, sharing->link->federation) != 0) {
            reason_add(names, "%s%s", names->text[0] == '\0' ? "" : ", ", link->name);
        }
    }
}

static void
check_policy(
    const struct policy_yaml_sent *texts, struct policy_cluster cluster, struct yaml_errors *errors)
{
    struct list files;
    list_init(&files);
    struct policy_file *file =
        policy_file_load(texts->name, texts, &yaml_process_environment, &files, errors);
    if (file != NULL) {
        policy_file_prove(file, cluster, log_sink_now().wall, errors);
    }
    (void)policy_files_sweep(&files);
}

bool
share_files_check(struct sharing *sharing)
{
    struct reason others = { "" };
    const char *shared = NULL;
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
        struct policy_yaml_sent texts = policy_yaml_texts(file->loaded, parts);
        const char *name = substitute(sharing, file->loaded, &texts.text, parts);
        if (name != NULL) {
            shared = others.text[0] == '\0' ? name : shared;
            note_links(sharing, file->loaded, &others);
            check_policy(&texts, sharing->cluster, sharing->errors);
        }
        /* Included rules come first, so the new one would overrule this policy's own. */
        if (name != NULL && file->loaded != sharing->before && sharing->edit.has_widened_include) {
            return share_note_obstacle(sharing,
                "the exception would stand in %s, above the rules for %.*s; "
                "undo the wider unshare, or move it from there into each policy",
                name, SPAN_ARGS(file->loaded->links.items[0]));
        }
    }
    if (others.text[0] != '\0' && !sharing->allows_others) {
        return share_note_obstacle(sharing,
            "%s also applies to %s; --shared-file changes it for them too", shared, others.text);
    }
    if (others.text[0] != '\0') {
        share_warn(sharing, "the change also applies to %s", others.text);
    }
    return sharing->errors->error_count == 0 ||
           share_note_obstacle(sharing, "the edited policy would fail a test or an assert (the "
                                        "lines are those of the edited text)");
}

bool
share_files_change_rules(const struct sharing *sharing)
{
    const struct policy_yaml *const both[] = { sharing->before, sharing->edit.loaded };
    uint64_t hashes[2];
    struct yaml_errors reported_before;
    struct list files;
    yaml_errors_init(&reported_before);
    list_init(&files);
    for (size_t i = 0; i < COUNT_OF(both); i++) {
        struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
        const struct policy_yaml_sent texts = policy_yaml_texts(both[i], parts);
        const struct policy_file *file = policy_file_load(
            texts.name, &texts, &yaml_process_environment, &files, &reported_before);
        hashes[i] = file == NULL ? i : file->rules_hash;
    }
    (void)policy_files_sweep(&files);
    yaml_errors_destroy(&reported_before);
    return hashes[0] != hashes[1];
}

bool
share_files_match(const struct policy_yaml *a, const struct policy_yaml *b)
{
    bool is_same = a->included_count == b->included_count;
    for (size_t i = 0; is_same && i <= a->included_count; i++) {
        is_same = span_equal(yaml_doc_text(doc_at(a, i)), yaml_doc_text(doc_at(b, i)));
    }
    return is_same;
}

json_t *
share_files_list(const struct sharing *sharing)
{
    json_t *paths = json_array();
    for (size_t i = 0; !share_has_obstacle(sharing) && i <= sharing->before->included_count; i++) {
        const struct yaml_doc *doc = changed_doc(sharing, i);
        if (doc != NULL) {
            (void)json_array_append_new(paths, admin_text(span_from_text(yaml_doc_name(doc))));
        }
    }
    return paths;
}

json_t *
share_files_list_digests(const struct sharing *sharing)
{
    json_t *digests = json_object();
    struct yaml_errors errors;
    struct list files;
    yaml_errors_init(&errors);
    list_init(&files);
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
        struct policy_yaml_sent texts = policy_yaml_texts(file->loaded, parts);
        if (substitute(sharing, file->loaded, &texts.text, parts) == NULL) {
            continue;
        }
        const char *digest = policy_digest(
            policy_file_load(texts.name, &texts, &yaml_process_environment, &files, &errors));
        CTL_EACH (name, sharing->links) {
            if (text_list_has(&file->loaded->links, peering_span(name))) {
                (void)json_object_set_new(digests, json_string_value(name), json_string(digest));
            }
        }
    }
    (void)policy_files_sweep(&files);
    yaml_errors_destroy(&errors);
    return digests;
}

void
share_files_diff(const struct sharing *sharing, struct buf *out)
{
    for (size_t i = 0; !share_has_obstacle(sharing) && i <= sharing->before->included_count; i++) {
        const struct yaml_doc *doc = changed_doc(sharing, i);
        if (doc != NULL) {
            buf_add_text(out, ctl_path("--- %s\n", yaml_doc_name(doc)).text);
            buf_add_text(out, ctl_path("+++ %s\n", yaml_doc_name(doc)).text);
            ctl_line_diff(yaml_doc_text(doc_at(sharing->before, i)), yaml_doc_text(doc), out);
        }
    }
}

/* A symbolic link stays, and its target is replaced. The file keeps its encoding, mode and owner. */
static bool
write_doc(struct peering *peer, const struct yaml_doc *doc)
{
    struct stat status;
    struct buf old = ctl_buf(SIZE_MAX);
    struct buf text = ctl_buf(SIZE_MAX);
    char *path = realpath(yaml_doc_name(doc), NULL);
    bool done = path != NULL && stat(path, &status) == 0 && whole_file_read(path, &old);
    if (done) {
        encode_text_like(yaml_doc_text(doc), buf_span(&old), &text);
        CHECK(!text.overflowed);
        done = ctl_changes_write(
            &peer->changes, path, buf_span(&text), status.st_mode & ALLPERMS, true);
    } else {
        (void)ctl_fail_path(peer->ctl, "read", yaml_doc_name(doc));
    }
    free(path);
    buf_destroy(&text);
    buf_destroy(&old);
    return done;
}

bool
share_files_write(struct sharing *sharing)
{
    /* A text editor takes no lock. */
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        if (!policy_file_is_current(file)) {
            return share_note_obstacle(sharing,
                "somebody has edited %s meanwhile; repeat the command",
                yaml_doc_name(file->loaded->doc));
        }
    }
    bool done = true;
    for (size_t i = 0; done && i <= sharing->before->included_count; i++) {
        const struct yaml_doc *doc = changed_doc(sharing, i);
        done = doc == NULL || write_doc(sharing->peer, doc) ||
               (!sharing->needs_file &&
                   share_note_obstacle(sharing, "%s cannot be written", yaml_doc_name(doc)));
    }
    return done;
}

static json_t *
describe_policy(const struct policy_yaml *policy)
{
    json_t *file = policy_source_json(policy);
    (void)json_object_set_new(file, "path", admin_text(span_from_text(yaml_doc_name(policy->doc))));
    return file;
}

json_t *
share_files_describe(const struct sharing *sharing)
{
    json_t *files = json_pack("[o]", describe_policy(sharing->edit.loaded));
    LIST_EACH (const struct policy_file, file, &sharing->files, link) {
        struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
        struct policy_yaml_sent texts = policy_yaml_texts(file->loaded, parts);
        if (file->loaded == sharing->before ||
            substitute(sharing, file->loaded, &texts.text, parts) == NULL) {
            continue;
        }
        struct yaml_errors errors;
        yaml_errors_init(&errors);
        struct policy_yaml *edited =
            policy_yaml_load_sent(&texts, &yaml_process_environment, sharing->edit.mem, &errors);
        if (edited != NULL) {
            (void)json_array_append_new(files, describe_policy(edited));
        }
        policy_yaml_free(edited);
        yaml_errors_destroy(&errors);
    }
    return json_pack("{s:o}", "files", files);
}

void
share_files_tidy(const struct sharing *sharing)
{
    CTL_EACH (change, sharing->peer->changes.log) {
        if (sharing->peer->files_only) {
            (void)unlink(ctl_text(change, "old")); /* a repository has its own history */
        } else {
            ctl_changes_bound_copies(change);
        }
    }
}
