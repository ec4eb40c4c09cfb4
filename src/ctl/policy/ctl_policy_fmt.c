/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_fmt.c - `mpregctl policy fmt`: a policy file in its canonical form.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <sys/stat.h>

#include "admin/common/admin_json.h"
#include "config/policy/policy_yaml.h"
#include "config/yaml/yaml_format.h"
#include "ctl/common/ctl.h"
#include "ctl/policy/ctl_policy.h"
#include "host/system/whole_file.h"

struct formatting {
    struct ctl *ctl;
    const char *path;
    bool write;
    bool force;
    struct ctl_policy_files *files;
    struct buf text;
    struct buf out;
};

static int
fail_to(const struct formatting *formatting, const char *verb)
{
    return ctl_fail(formatting->ctl, "cannot %s '%s': %s", verb, formatting->path, strerror(errno));
}

/* It keeps its mode. */
static bool
replace_file(const struct formatting *formatting)
{
    struct stat status;
    return stat(formatting->path, &status) == 0 &&
           whole_file_write(
               formatting->path, buf_span(&formatting->out), status.st_mode & 07777, true);
}

static int
give(const struct formatting *formatting, struct yaml_comments comments)
{
    const struct ctl *ctl = formatting->ctl;
    if (formatting->write && comments.count > 0 && !formatting->force) {
        return ctl_fail(ctl,
            "'%s' has comments on %zu lines, the first in line %u: they would be lost, so nothing "
            "was written; --force writes it without them",
            formatting->path, comments.count, comments.line);
    }
    if (comments.count > 0) {
        (void)fprintf(stderr, "%s: comments on %zu lines are lost\n", ctl->program, comments.count);
    }
    if (!formatting->write) {
        struct span out = buf_span(&formatting->out);
        if (ctl->json) {
            ctl_print_json(json_pack(
                "{s:o,s:I}", "text", admin_text(out), "comments_lost", (json_int_t)comments.count));
            return APP_OK;
        }
        return fwrite(out.data, 1, out.size, stdout) == out.size ? APP_OK
                                                                 : fail_to(formatting, "print");
    }
    bool same = span_equal(buf_span(&formatting->text), buf_span(&formatting->out));
    return same || replace_file(formatting) ? APP_OK : fail_to(formatting, "write");
}

static int
format(struct formatting *formatting)
{
    if (ctl_policy_files_load(formatting->files, formatting->path) == NULL) {
        return ctl_policy_refuse(formatting->ctl, &formatting->files->errors);
    }
    if (!whole_file_read(formatting->path, &formatting->text)) {
        return fail_to(formatting, "read");
    }
    struct span text = buf_span(&formatting->text);
    if (!policy_format(formatting->path, text, &formatting->out, &formatting->files->errors)) {
        return ctl_policy_refuse(formatting->ctl, &formatting->files->errors);
    }
    return give(formatting, yaml_find_comments(text));
}

static int
read_and_format(struct ctl *ctl, struct ctl_policy_files *files)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    struct formatting formatting = { .ctl = ctl,
        .path = ctl->argument,
        .write = ctl_option(ctl, "write") != NULL,
        .force = ctl_option(ctl, "force") != NULL,
        .files = files,
        .text = ctl_buf(2 * YAML_FILE_SIZE_MAX),
        .out = ctl_buf(YAML_FILE_SIZE_MAX) };
    int code = formatting.path == NULL ? options_fault(&ctl->line, "FILE is missing")
                                       : format(&formatting);
    buf_destroy(&formatting.out);
    buf_destroy(&formatting.text);
    return code;
}

int
ctl_policy_fmt(struct ctl *ctl)
{
    return ctl_policy_with_files(ctl, read_and_format);
}
