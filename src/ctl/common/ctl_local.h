/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_local.h - the bridge on this host, found by its configuration. */
#ifndef CTL_COMMON_CTL_LOCAL_H
#define CTL_COMMON_CTL_LOCAL_H

#include "config/config_bridge.h"
#include "ctl/common/ctl.h"

/* Must not be copied: `ctl` may point to `address`. */
struct ctl_local {
    struct ctl ctl;
    char address[VALUE_HOST_SIZE_MAX + 32];
};

/*
 * `given`, with the address, certificate and token of `admin` unless the command line names another address.
 * false: the bridge has no admin interface.
 */
MUST_CHECK bool ctl_local_init(
    struct ctl_local *local, const struct ctl *given, const struct config_admin *admin);

struct ctl_path {
    char text[4096];
};

/* A path that is too long becomes empty, which is the name of no file. */
struct ctl_path ctl_path(const char *format, ...) PRINTF(1);

/* `name` in the folder of `file`. */
struct ctl_path ctl_path_beside(const char *file, const char *name);

/* The file of --config, else bridge.yaml in this folder, else the one in CTL_LOCAL_CONFIG_FOLDER, else that of the installed service. */
const char *ctl_local_config_file(const struct ctl *ctl);
/* false: reported; that file was found in this folder, and belongs to a stranger. */
MUST_CHECK bool ctl_local_check_owner(const struct ctl *ctl);

/*
 * For verbs that only talk to a program: the configuration in ctl_local_config_file(). It is read once, without its policies,
 * and may have errors. *config is NULL if there is none, or if --admin or MPREG_ADMIN names the program.
 * false: reported; the file exists or was named, but cannot be used.
 */
MUST_CHECK bool ctl_local_find(const struct ctl *ctl, const struct config_bridge **config);

/* Whether `doc` is the file of a node. A partial load of a bridge's configuration finds only `admin` in it. */
bool ctl_local_is_node(const struct yaml_doc *doc);

/* The section `node` of such a file, which lives as long as `doc`. A key with an error stays unset. */
struct config_cluster ctl_local_read_node(struct yaml_doc *doc);

/* `given`, completed from that configuration unless it names another address. false: reported. */
MUST_CHECK bool ctl_local_find_admin(struct ctl_local *local, const struct ctl *given);

/* The absolute paths of peers_dir and of the files that a bridge reads besides its configuration, for json_decref(). */
MUST_CHECK json_t *ctl_local_list_files(
    const struct config_bridge *config, bool with_own_certificate);

/* Whether an answer of /v1/status comes from the bridge of `config`. */
bool ctl_local_is_ours(const struct config_bridge *config, const json_t *status);

/* The service that would run this configuration: mpreg-bridge, or mpreg-bridge@eu for one in /etc/mpreg/eu. */
struct ctl_path ctl_local_service_name(const struct config_bridge *config);

/* For a `status` that is not ours: that another program runs at admin.listen, and what to do. */
struct reason ctl_local_describe_other(const struct config_bridge *config, const json_t *status);

/* A configured link in the array of /v1/links. NULL: it is not there. */
const json_t *ctl_local_link(const json_t *links, const char *name);

/* Where the packages keep configurations and state, and as whom they run a bridge. */
#define CTL_LOCAL_CONFIG_FOLDER "/etc/mpreg"
#define CTL_LOCAL_STATE_FOLDER  "/var/lib/mpreg-bridge"
#define CTL_LOCAL_USER          "mpreg-bridge"

struct passwd;

/* The user of the packaged service, if there is one and `path` is in its folder; else NULL. */
const struct passwd *ctl_local_service_user(const char *path);

/* The cluster of this configuration for policies. `status` is that of its running bridge, or NULL. */
struct policy_cluster ctl_local_policy_cluster(
    const struct config_bridge *config, const json_t *status);

#endif
