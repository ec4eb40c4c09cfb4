/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_confinement.c - see bridge_confinement.h. */
#include "app/bridge_confinement.h"

#include <errno.h>
#include <string.h>

#include <libgen.h>

#include "admin/store/state_folders.h"
#include "app/daemon_service.h"
#include "host/system/confinement.h"
#include "host/system/log_opener.h"

struct source {
    const struct config_bridge *started;
    const char *path;
};

static bool
has_access_log(const struct config_bridge *config, const char *path)
{
    return config != NULL && config->access_log.file != NULL &&
           strcmp(config->access_log.file, path) == 0;
}

/* The opener reads the configuration itself, since the bridge cannot write that file. */
static bool
is_access_log(const void *owner, const char *path)
{
    static struct yaml_errors errors;
    const struct source *source = owner;
    if (has_access_log(source->started, path)) {
        return true;
    }
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(source->path, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    bool is_named = has_access_log(config, path);
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
    return is_named;
}

bool
bridge_confinement_begin(const struct config_bridge *config, const char *path,
    const struct bridge_fallback *fallback, struct reason *reason)
{
    if (!config->confine) {
        return true;
    }
    struct state_folders state;
    char snapshot[sizeof(fallback->file)];
    const struct reason runtime = daemon_service_runtime_folder();
    memcpy(snapshot, fallback->file, sizeof(snapshot));
    state_folders_prepare(&state, config->state_dir);
    const char *const folders[] = { config->state_dir, state.backlogs, state.database,
        snapshot[0] == '\0' ? NULL : dirname(snapshot), runtime.text };
    confinement_deny_calls();
    if (!confinement_can_deny_writes(folders, COUNT_OF(folders))) {
        return true;
    }
    if (!log_opener_start(is_access_log, &(struct source){ config, path })) {
        reason_set(reason,
            "cannot start the process that opens the access log: %s; raise the limit of processes, "
            "or set confine: false",
            strerror(errno));
        return false;
    }
    confinement_deny_writes(folders, COUNT_OF(folders));
    return true;
}

void
bridge_confinement_end(void)
{
    log_opener_stop();
}
