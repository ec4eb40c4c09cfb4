/* SPDX-License-Identifier: Apache-2.0 */
/* test_config_live.c - a key that says YAML_LIVE is in the struct that a reload copies, or is known to be applied elsewhere. */
#include <stdlib.h>
#include <string.h>

#include "config/config_bridge.h"
#include "config/config_node.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct file {
    const struct yaml_shape *shape;
    size_t live_offset;
    size_t live_size;
    const char *const *applied_elsewhere; /* ends with NULL */
} files[] = {
    { &config_bridge_shape, offsetof(struct config_bridge, live), sizeof(struct bridge_live_config),
        (const char *const[]){ /* config_bridge_engine() converts them into `live`. */
            "damping", "breaker",
            /* They are part of each link's configuration, which is copied whole. */
            "links", "peers_dir", "keepalive", "dial_timeout", "resume_window", "resume_buffer",
            "retry",
            /* apply() in app/bridge_settings.c, and its callees. */
            "cluster", "tls", "policies", "watch_policies", "watch_files", "admin", "alerts",
            "access_log", "error_messages", "forwarded_for_from", "log", NULL } },
    { &config_node_shape, offsetof(struct config_node, live), sizeof(struct node_live_config),
        (const char *const[]){ /* app/mpreg_node.c, and its callees. */
            "node", "functions", "workers", "hang_time", "watch_files", "admin", "alerts", "log",
            NULL } },
};

static bool
has_live_key(const struct yaml_key *key)
{
    bool is_live = key->on_reload == YAML_LIVE;
    for (size_t i = 0; key->type == YAML_TYPE_MAPPING && i < key->shape->key_count; i++) {
        const struct yaml_key inner = yaml_shape_key(key->shape, i);
        is_live = is_live || has_live_key(&inner);
    }
    return is_live;
}

static bool
is_listed(const char *const *names, const char *name)
{
    while (*names != NULL && strcmp(*names, name) != 0) {
        names++;
    }
    return *names != NULL;
}

TEST_LOOP(each_live_key_is_applied_by_a_reload, 0, COUNT_OF(files))
{
    const struct file *file = &files[_i];
    for (size_t i = 0; i < file->shape->key_count; i++) {
        const struct yaml_key key = yaml_shape_key(file->shape, i);
        bool is_copied =
            key.at >= file->live_offset && key.at < file->live_offset + file->live_size;
        bool is_applied = is_copied || is_listed(file->applied_elsewhere, key.name);
        ck_assert_msg(has_live_key(&key) == is_applied, "%s: %s", key.name,
            is_applied ? "a reload applies it, but it is not YAML_LIVE"
                       : "it is YAML_LIVE, but its member is not in `live`");
    }
}
