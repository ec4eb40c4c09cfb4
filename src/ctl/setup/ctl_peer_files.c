/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_peer_files.c - a partner's files in peers_dir: NAME.yaml, and NAME.d with its authority and policy. None is secret. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "ctl/setup/ctl_init.h"
#include "ctl/setup/ctl_peer.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"
#include "host/tls/tls_issue.h"

struct peering_path
peering_path(const struct peering *peer, const char *name, const char *suffix)
{
    struct peering_path path;
    if (snprintf(path.text, sizeof(path.text), "%s/%s%s", peer->config->peers_dir, name, suffix) >=
        (int)sizeof(path.text)) {
        path.text[0] = '\0'; /* no file has this name */
    }
    return path;
}

/* Root gives what it makes to the owner of bridge.yaml. */
static bool
finish(const struct peering *peer, bool is_made, const char *path)
{
    struct stat config;
    if (is_made && (geteuid() != 0 || (stat(peer->config_file, &config) == 0 &&
                                          lchown(path, config.st_uid, config.st_gid) == 0))) {
        return true;
    }
    (void)ctl_fail(peer->ctl, "cannot write '%s': %s", path, strerror(errno));
    return false;
}

static bool
make_folder(const struct peering *peer, const char *path)
{
    return access(path, F_OK) == 0 ||
           finish(peer, mkdir(path, 0755) == 0 && chmod(path, 0755) == 0, path);
}

bool
peering_make_folders(const struct peering *peer, const char *name)
{
    return make_folder(peer, peer->config->peers_dir) &&
           make_folder(peer, peering_path(peer, name, ".d").text);
}

/* A file with other contents is kept as a numbered copy. */
static bool
write_text(struct peering *peer, const char *path)
{
    struct reason reason;
    struct stat status;
    struct buf before;
    bool exists = lstat(path, &status) == 0;
    if (peer->text.overflowed || (exists && !S_ISREG(status.st_mode))) {
        (void)ctl_fail(peer->ctl, "cannot write '%s': %s", path,
            peer->text.overflowed ? "too large" : "not a regular file");
        return false;
    }
    buf_init(&before, &peer->mem, PEERING_TEXT_SIZE_MAX);
    bool is_same = exists && whole_file_read(path, &before) &&
                   span_equal(buf_span(&before), buf_span(&peer->text));
    buf_destroy(&before);
    if (!is_same && !tls_issue_keep_copy(path, &reason)) {
        (void)ctl_fail(peer->ctl, "%s", reason.text);
        return false;
    }
    return finish(peer, whole_file_write(path, buf_span(&peer->text), 0644, true), path);
}

bool
peering_write_json(struct peering *peer, const char *path, const json_t *json)
{
    char *text = json_dumps(json, JSON_INDENT(2));
    if (text == NULL) {
        return finish(peer, false, path);
    }
    buf_reset(&peer->text);
    buf_add_text(&peer->text, text);
    buf_add_u8(&peer->text, '\n');
    free(text);
    return write_text(peer, path);
}

static void
add_line(struct buf *out, const char *before, const char *value, const char *after)
{
    buf_add_text(out, before);
    ctl_init_write_scalar(value, out);
    buf_add_text(out, after);
}

/* math.* with the prefix eu. becomes the pattern math.{part1} and the template eu.math.{part1}. */
static void
add_renaming(struct buf *out, const char *pattern, const char *prefix)
{
    struct reason match = { "" };
    struct reason template;
    reason_set(&template, "%s", prefix);
    for (unsigned part = 1; pattern[0] != '\0'; part++) {
        int size = (int)strcspn(pattern, "*");
        size_t stars = strspn(&pattern[size], "*");
        reason_add(&match, "%.*s", size, pattern);
        reason_add(&template, "%.*s", size, pattern);
        if (stars > 0) {
            reason_add(&match, "{part%u%s}", part, stars > 1 ? "**" : "");
            reason_add(&template, "{part%u}", part);
        }
        pattern += (size_t)size + stars;
    }
    add_line(out, "      match: {function: ", match.text, "}\n");
    add_line(out, "      set: {function: ", template.text, "}\n");
}

static void
add_rules(struct peering *peer, const char *direction, const char *prefix)
{
    struct buf *out = &peer->text;
    const json_t *patterns = json_object_get(peer->terms, direction);
    add_line(out, "\n", direction,
        json_array_size(patterns) == 0 ? ":\n  rules: []\n" : ":\n  rules:\n");
    for (size_t i = 0; i < json_array_size(patterns); i++) {
        const char *pattern = json_string_value(json_array_get(patterns, i));
        add_line(out, "    - id: ", direction, "-");
        buf_add_decimal(out, i + 1);
        buf_add_u8(out, '\n');
        if (pattern != NULL && prefix[0] != '\0') {
            add_renaming(out, pattern, prefix);
        } else {
            add_line(out, "      match: {function: ", pattern == NULL ? "" : pattern, "}\n");
        }
        buf_add_text(out, "      action: accept\n");
    }
}

static bool
write_policy(struct peering *peer, const char *name)
{
    struct buf *out = &peer->text;
    buf_reset(out);
    buf_add_text(out,
        "# The first rule that matches a function decides; without one it does not pass.\n"
        "# After a change: mpregctl reload\n");
    add_line(out, "policy: ", name, "\n");
    add_line(out, "federation: ", peer->config->bridge.federation, "\n");
    add_line(out, "links: ", name, "\n");
    add_rules(peer, "export", "");
    add_rules(peer, "import", ctl_text(peer->terms, "prefix"));
    return write_text(peer, peering_path(peer, name, ".d/policy.yaml").text);
}

static bool
write_link(struct peering *peer, const char *name)
{
    struct buf *out = &peer->text;
    struct reason file;
    const char *identity = ctl_text(peer->far, "identity");
    const json_t *addresses = json_object_get(peer->far, "addresses");
    buf_reset(out);
    buf_add_text(
        out, "# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.\n");
    add_line(out, "name: ", name, "\n");
    add_line(out, "federation: ", name, "\n");
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        add_line(out, i == 0 ? "connect:\n  - " : "  - ",
            json_string_value(json_array_get(addresses, i)), "\n");
    }
    buf_add_text(out, json_array_size(json_object_get(peer->own, "addresses")) > 0
                          ? "accept: true\n"
                          : "accept: false\n");
    if (!tls_identity_matches(span_from_text(peer->config->tls.identity), span_from_text(name),
            span_from_text(identity))) {
        add_line(out, "identity: ", identity, "\n");
    }
    reason_set(&file, "%s.d/ca.pem", name);
    add_line(out, "ca_file: ", file.text, "\n");
    reason_set(&file, "%s.d/policy.yaml", name);
    add_line(out, "policy: ", file.text, "\n");
    return write_text(peer, peering_path(peer, name, ".yaml").text);
}

bool
peering_write_link(struct peering *peer)
{
    const char *name = ctl_text(peer->far, "from");
    buf_reset(&peer->text);
    if (!tls_export_far(
            span_from_text(ctl_text(peer->far, "authority")), log_sink_now().wall, &peer->text)) {
        (void)ctl_fail(peer->ctl, "the authority of %s has expired", name);
        return false;
    }
    return peering_make_folders(peer, name) &&
           write_text(peer, peering_path(peer, name, ".d/ca.pem").text) &&
           write_policy(peer, name) && write_link(peer, name);
}
