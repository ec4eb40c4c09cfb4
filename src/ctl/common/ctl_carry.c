/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_carry.c - see ctl_carry.h. */
#include "ctl/common/ctl_carry.h"

#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "base/shell_quote.h"
#include "ctl/common/ctl_siblings.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"

bool
ctl_carry_is_source(const char *config_file, const char *sibling)
{
    struct stat status;
    /* Only the bridge that has written a sibling's files has their history. */
    const struct ctl_path history =
        ctl_path_beside(config_file, ctl_path(SIBLINGS_FOLDER "/%s", sibling).text);
    return stat(history.text, &status) == 0 && S_ISREG(status.st_mode) && status.st_size > 0;
}

/* A link that a verb has disabled on one bridge is no difference, as for the alert `siblings-differ`. */
static bool
has_same_trust_and_block(const json_t *ours, const json_t *theirs)
{
    const json_t *closed = ctl_flag(ours, "blocked") ? ours : theirs;
    return json_equal(ctl_at(ours, "trust"), ctl_at(theirs, "trust")) &&
           (ctl_flag(ours, "blocked") == ctl_flag(theirs, "blocked") ||
               ctl_flag(closed, "in_maintenance"));
}

static bool
is_alike(const json_t *bridge, const json_t *own, enum ctl_carry_parts parts)
{
    const json_t *theirs = ctl_at(bridge, "partners");
    json_t *ours = ctl_at(own, "partners");
    const char *name = NULL;
    const json_t *partner = NULL;
    bool is_same = json_object_size(theirs) == json_object_size(ours);
    json_object_foreach(ours, name, partner)
    {
        const json_t *other = json_object_get(theirs, name);
        is_same = is_same && json_equal(ctl_at(partner, "policy"), ctl_at(other, "policy")) &&
                  (parts == CTL_CARRY_POLICIES || has_same_trust_and_block(partner, other));
    }
    return is_same;
}

json_t *
ctl_carry_find_differing(const struct ctl *ctl, enum ctl_carry_parts parts)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *bridges = ctl_siblings_list(&quiet);
    json_t *names = json_object();
    CTL_EACH (bridge, bridges) {
        bool answers = ctl_at(bridge, "error") == NULL;
        if (bridge_at > 0 && (!answers || !is_alike(bridge, json_array_get(bridges, 0), parts))) {
            (void)json_object_set_new(names, ctl_text(bridge, "bridge"), json_boolean(answers));
        }
    }
    json_decref(bridges);
    return names;
}

void
ctl_carry_print_command(const char *config_file, FILE *out)
{
    const struct ctl ordinary = { .config_file = NULL };
    bool is_default = whole_file_is_same(config_file, ctl_local_config_file(&ordinary));
    (void)fprintf(out, "To carry the change over: mpregctl sync%s%s\n",
        is_default ? "" : " --config ", is_default ? "" : shell_quote_path(config_file).text);
}

void
ctl_carry_print_obstacle(const json_t *applied_links, FILE *out)
{
    const char *link = json_string_value(json_array_get(applied_links, 0));
    if (link != NULL) {
        (void)fprintf(out,
            "But sync sends nothing while link %s has an applied or rolled back policy. "
            "First correct its file if needed, and reload.\n",
            reason_escape(span_from_text(link)).text);
    }
}

bool
ctl_carry_print_differing(const struct ctl *ctl, const char *config_file, json_t *names)
{
    FILE *out = ctl->json ? stderr : stdout;
    const char *name = NULL;
    const json_t *is_known = NULL;
    bool can_sync = false;
    json_object_foreach(names, name, is_known)
    {
        bool is_source = config_file != NULL && ctl_carry_is_source(config_file, name);
        can_sync = can_sync || is_source;
        (void)fprintf(out, "Sibling %s %s.%s\n", reason_escape(span_from_text(name)).text,
            json_is_null(is_known)   ? "does not have the changed files"
            : json_is_true(is_known) ? "differs"
                                     : "cannot be asked, and may differ",
            is_source ? ""
            : config_file == NULL
                ? " This change is not in the files, as the bridge last read them. "
                  "If they have it now, reload; otherwise repeat it there."
                : " It does not get its files from here, so make each change on both.");
    }
    if (can_sync) {
        ctl_carry_print_command(config_file, out);
    }
    return can_sync;
}

static void
set_all(json_t *names, json_t *value)
{
    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at)) {
        (void)json_object_iter_set(names, at, value);
    }
}

void
ctl_carry_print_lacking(const struct ctl *ctl, const char *config_file, json_t *names)
{
    set_all(names, json_null());
    ctl_carry_print_differing(ctl, config_file, names);
}

void
ctl_carry_print(
    const struct ctl *ctl, const char *config_file, const char *own, const json_t *running)
{
    json_t *names = expected_siblings_read(config_file);
    CTL_EACH (bridge, running) {
        (void)json_object_set_new(names, ctl_text(bridge, "bridge"), json_true());
    }
    (void)json_object_del(names, own);
    (void)json_object_del(names, "");
    ctl_carry_print_lacking(ctl, config_file, names);
    json_decref(names);
}

void
ctl_carry_print_unasked(const struct ctl *ctl, const char *config_file, const char *own)
{
    json_t *names = expected_siblings_read(config_file);
    (void)json_object_del(names, own);
    set_all(names, json_false());
    ctl_carry_print_differing(ctl, config_file, names);
    json_decref(names);
}

/* Whether `backup --sibling` has made a sibling's files under an earlier authority than that in authority/. */
static bool
has_new_authority(const char *config_file)
{
    const struct ctl_path root = ctl_path_beside(config_file, "authority/ca.pem");
    json_t *names = expected_siblings_read(config_file);
    struct buf ignored = ctl_buf((size_t)1024 * 1024);
    const char *name = NULL;
    const json_t *value = NULL;
    bool found = false;
    json_object_foreach(names, name, value)
    {
        struct reason identity;
        struct reason reason;
        const struct ctl_path issuer = ctl_path_beside(root.text, ctl_path("%s/ca.pem", name).text);
        const struct tls_export export = {
            .cert_file = issuer.text, .ca_file = root.text, .now = log_sink_now().wall
        };
        buf_reset(&ignored);
        found = found || (ctl_carry_is_source(config_file, name) &&
                             !tls_export_own(&export, &ignored, &identity, &reason));
    }
    buf_destroy(&ignored);
    json_decref(names);
    return found;
}

void
ctl_carry_print_for_file(const struct ctl *ctl, const char *config_file, const char *file)
{
    static struct yaml_errors errors;
    if (access(ctl_path_beside(config_file, SIBLINGS_FOLDER).text, F_OK) != 0) {
        return;
    }
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(config_file, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    if (config != NULL && config->bridge.name != NULL) {
        json_t *copied = ctl_local_list_files(config, false);
        bool differs =
            whole_file_is_same(config->tls.cert_file, file) && has_new_authority(config_file);
        CTL_EACH (path, copied) {
            differs = differs || whole_file_is_same(json_string_value(path), file);
        }
        if (differs) {
            ctl_carry_print(ctl, config_file, config->bridge.name, NULL);
        }
        json_decref(copied);
    }
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
}
