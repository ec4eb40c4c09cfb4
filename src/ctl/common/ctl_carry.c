/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_carry.c - see ctl_carry.h. */
#include "ctl/common/ctl_carry.h"

#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "base/shell_quote.h"
#include "ctl/common/ctl_siblings.h"
#include "host/tls/tls_export.h"

static void
print_sibling(const struct ctl *ctl, const char *config_file, const char *name)
{
    struct stat status;
    FILE *out = ctl->json ? stderr : stdout;
    const struct reason_escaped shown = reason_escape(span_from_text(name));
    const struct ctl_path history =
        ctl_path_beside(config_file, ctl_path(SIBLINGS_FOLDER "/%s", name).text);
    /* Only the bridge that has written a sibling's files has their history. */
    if (stat(history.text, &status) != 0 || status.st_size == 0) {
        (void)fprintf(out,
            "Sibling %s now differs. It does not get its files from here, so make the same "
            "change there.\n",
            shown.text);
        return;
    }
    const struct ctl ordinary = { .config_file = NULL };
    bool is_default = ctl_is_same_file(config_file, ctl_local_config_file(&ordinary));
    const struct shell_word quoted = shell_quote(shown.text);
    (void)fprintf(out,
        "Sibling %s now differs. To carry the change over:\n"
        "    mpregctl backup%s%s --sibling %s - | ssh %s mpregctl restore -\n",
        shown.text, is_default ? "" : " --config ",
        is_default ? "" : shell_quote_path(config_file).text, quoted.text, quoted.text);
}

void
ctl_carry_print(
    const struct ctl *ctl, const char *config_file, const char *own, const json_t *running)
{
    json_t *names = expected_siblings_read(config_file);
    const char *name = NULL;
    const json_t *value = NULL;
    CTL_EACH (bridge, running) {
        (void)json_object_set_new(names, ctl_text(bridge, "bridge"), json_true());
    }
    (void)json_object_del(names, own);
    (void)json_object_del(names, "");
    json_object_foreach(names, name, value)
    {
        print_sibling(ctl, config_file, name);
    }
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
        struct stat status;
        struct reason identity;
        struct reason reason;
        const struct ctl_path history =
            ctl_path_beside(config_file, ctl_path(SIBLINGS_FOLDER "/%s", name).text);
        const struct ctl_path issuer = ctl_path_beside(root.text, ctl_path("%s/ca.pem", name).text);
        const struct tls_export export = {
            .cert_file = issuer.text, .ca_file = root.text, .now = log_sink_now().wall
        };
        buf_reset(&ignored);
        found = found || (stat(history.text, &status) == 0 && status.st_size > 0 &&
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
            ctl_is_same_file(config->tls.cert_file, file) && has_new_authority(config_file);
        CTL_EACH (path, copied) {
            differs = differs || ctl_is_same_file(json_string_value(path), file);
        }
        if (differs) {
            ctl_carry_print(ctl, config_file, config->bridge.name, NULL);
        }
        json_decref(copied);
    }
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
}
