/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mpreg_manual.c - `mpreg-manual FOLDER DOCUMENTS`: writes all pages, completions and schemas into
 * FOLDER. The build runs it; DOCUMENTS is where the documentation will be installed.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "app/daemon_commands.h"
#include "config/config_bridge.h"
#include "config/config_node.h"
#include "ctl/ctl_commands.h"
#include "manual/manual.h"
#include "manual/manual_schema.h"

struct product {
    const char *format; /* of its file name, from the program's */
    void (*write)(const struct manual *manual, FILE *out);
};

/* false: reported. */
static bool
write_file(const char *folder, const struct product *product, const struct manual *manual)
{
    char name[128];
    char path[4096];
    (void)snprintf(name, sizeof(name), product->format, manual->program->name);
    int size = snprintf(path, sizeof(path), "%s/%s", folder, name);
    FILE *out = size > 0 && (size_t)size < sizeof(path) ? fopen(path, "we") : NULL;
    if (out != NULL) {
        product->write(manual, out);
    }
    if (out == NULL || fclose(out) != 0) {
        (void)fprintf(
            stderr, "mpreg-manual: cannot write %s/%s: %s\n", folder, name, strerror(errno));
        return false;
    }
    return true;
}

/* false: reported. */
static bool
write_schema(const char *folder, const struct manual_config_file *file)
{
    char path[4096];
    int size = snprintf(path, sizeof(path), "%s/%s.schema.json", folder, file->name);
    json_t *schema = manual_schema_create(file);
    bool is_written = size > 0 && (size_t)size < sizeof(path) &&
                      json_dump_file(schema, path, JSON_INDENT(2)) == 0;
    if (!is_written) {
        (void)fprintf(stderr, "mpreg-manual: cannot write %s: %s\n", path, strerror(errno));
    }
    json_decref(schema);
    return is_written;
}

int
main(int argc, char **argv)
{
    if (argc != 3) {
        (void)fputs("Usage: mpreg-manual FOLDER DOCUMENTS\n", stderr);
        return APP_USAGE;
    }
    const struct manual manuals[] = {
        { &ctl_program, ctl_common_options, 1, argv[2] },
        { &daemon_bridge_command, NULL, 8, argv[2] },
        { &daemon_node_command, NULL, 8, argv[2] },
    };
    static const struct product shells[] = {
        { "%s.bash", manual_write_bash },
        { "_%s", manual_write_zsh },
        { "%s.fish", manual_write_fish },
    };
    static const struct manual_config_file configs[] = {
        { "bridge", &config_bridge_shape, config_bridge_may_be_empty },
        { "node", &config_node_shape, config_node_may_be_empty },
    };
    bool good = true;
    for (size_t i = 0; i < COUNT_OF(configs); i++) {
        good = write_schema(argv[1], &configs[i]) && good;
    }
    for (size_t i = 0; i < sizeof(manuals) / sizeof(manuals[0]); i++) {
        const struct product page = { manuals[i].section == 1 ? "%s.1" : "%s.8",
            manual_write_page };
        good = write_file(argv[1], &page, &manuals[i]) && good;
        for (size_t j = 0; j < sizeof(shells) / sizeof(shells[0]); j++) {
            good = write_file(argv[1], &shells[j], &manuals[i]) && good;
        }
    }
    return good ? APP_OK : APP_FAILED;
}
