/* SPDX-License-Identifier: Apache-2.0 */
/* admin_state_status.c - how state_dir and the access log are doing: status and metrics. */
#include "admin/store/admin_state_parts.h"

static uint64_t
disk_size(const struct admin_state *state)
{
    return state->disk == NULL ? 0 : state_status(state->disk).size;
}

static json_t *
list_applied(const struct policy_store *store)
{
    const struct policy_set_bridge *bridge = policy_store_files(store)->bridge;
    json_t *links = json_array();
    for (uint32_t i = 0; i < bridge->link_count; i++) {
        if (policy_store_is_applied(store, i)) {
            (void)json_array_append_new(links, json_string(bridge->links[i].name));
        }
    }
    return links;
}

json_t *
admin_state_describe(const struct admin_bridge *admin)
{
    const struct admin_state *state = admin->state;
    if (state == NULL) {
        return json_null();
    }
    const struct line_file_status log = access_log_status(&state->access_log);
    return json_pack("{s:o,s:o,s:o,s:o,s:o,s:{s:o,s:o,s:o,s:o}}", "directory",
        admin_string_or_null(state->directory), "fault", admin_string_or_null(state->fault.text),
        "size_bytes", admin_u64(disk_size(state)), "size_max_bytes", admin_u64(state->size_max),
        "policy_differs", list_applied(admin->policies), "access_log", "file",
        admin_string_or_null(state->access_log.path), "fault", admin_string_or_null(log.fault.text),
        "written", admin_u64(log.written), "dropped", admin_u64(log.dropped));
}

void
admin_state_add_metrics(struct admin_metrics *metrics, const struct admin_bridge *admin)
{
    const struct admin_state *state = admin->state;
    struct line_file_status log = { .written = 0 };
    json_t *applied = NULL;
    if (state != NULL) {
        log = access_log_status(&state->access_log);
        applied = list_applied(admin->policies);
    }
    admin_metrics_one(metrics, "mpreg_state_failing", "1 while state_dir cannot be written.",
        state != NULL && state->fault.text[0] != '\0');
    admin_metrics_one(metrics, "mpreg_state_bytes", "Bytes in use in the database of state_dir.",
        state == NULL ? 0 : disk_size(state));
    admin_metrics_one(metrics, "mpreg_policy_applied_links",
        "Links whose policy in use differs from the files as last read.", json_array_size(applied));
    admin_metrics_family(
        metrics, "mpreg_access_log_lines_total", "Lines of the access log, by result.");
    admin_metrics_by(metrics, "result", "written", log.written);
    admin_metrics_by(metrics, "result", "dropped", log.dropped);
    json_decref(applied);
}
