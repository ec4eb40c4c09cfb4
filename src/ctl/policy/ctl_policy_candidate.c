/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_candidate.c - the texts that were checked are the ones that are sent. */
#include "ctl/policy/ctl_policy_candidate.h"

#include <stdio.h>

#include "admin/common/admin_json.h"
#include "admin/common/policy_source_json.h"

json_t *
ctl_policy_candidate_read(const struct ctl *ctl, const char *const *paths, size_t count)
{
    struct mem mem;
    struct yaml_errors errors;
    json_t *files = json_array();
    mem_init(&mem, CTL_POLICY_MEMORY_MAX);
    yaml_errors_init(&errors);
    /* All are checked, so that all that is wrong is said in one run. */
    for (size_t i = 0; i < count; i++) {
        struct policy_yaml *loaded =
            policy_yaml_load_file(paths[i], &yaml_process_environment, &mem, &errors);
        if (loaded == NULL) {
            continue;
        }
        policy_yaml_lint(loaded, &mem, &errors);
        json_t *file = policy_source_json(loaded);
        if (json_object_set_new(file, "path", admin_text(span_from_text(paths[i]))) != 0 ||
            json_array_append(files, file) != 0) {
            yaml_errors_add(&errors, YAML_ERROR, (struct yaml_place){ .file = paths[i] },
                "no memory to send it");
        }
        json_decref(file);
        policy_yaml_free(loaded);
    }
    if (errors.error_count > 0) {
        (void)ctl_policy_refuse(ctl, &errors);
        json_decref(files);
        files = NULL;
    } else if (!ctl->json) {
        yaml_errors_print(&errors, stderr);
    }
    yaml_errors_destroy(&errors);
    return files;
}
