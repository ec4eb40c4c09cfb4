/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_local.c - see ctl_local.h. */
#include "ctl/common/ctl_local.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/system/whole_file.h"

#define CONFIG_NAME   "bridge.yaml"
#define SERVICE_NAME  "mpreg-bridge"
#define UNIT_SIZE_MAX 65536

/* The file of a token that this user can read; one that allows changes is preferred. */
static const char *
find_token_file(const struct config_admin *admin)
{
    const char *file = NULL;
    for (size_t i = 0; i < admin->token_count; i++) {
        if (admin->tokens[i].text != NULL &&
            (file == NULL || admin->tokens[i].role == CONFIG_ROLE_CHANGE)) {
            file = admin->tokens[i].file;
        }
    }
    return admin->token != NULL ? admin->token_file : file;
}

bool
ctl_local_init(struct ctl_local *local, const struct ctl *given, const struct config_admin *admin)
{
    struct ctl *ctl = &local->ctl;
    const struct value_address *listen = &admin->listen;
    bool is_any = strcmp(listen->host, "0.0.0.0") == 0 || strcmp(listen->host, "::") == 0;
    const char *loopback = listen->is_ipv6 ? "::1" : "127.0.0.1";
    const char *cert_file =
        (given->former_admin != NULL ? given->former_admin : admin)->tls.cert_file;
    *ctl = *given;
    if (ctl->admin != NULL) {
        return true;
    }
    (void)snprintf(local->address, sizeof(local->address),
        listen->is_ipv6 ? "%s://[%s]:%u" : "%s://%s:%u", cert_file == NULL ? "http" : "https",
        is_any ? loopback : listen->host, (unsigned)listen->port);
    ctl->admin = local->address;
    ctl->admin_ca = ctl_setting(ctl->admin_ca, "MPREG_ADMIN_CA");
    if (ctl->admin_ca == NULL && cert_file != NULL) {
        ctl->admin_ca = cert_file;
        ctl->admin_is_pinned = true;
    }
    /* A given token is in former_token, if that is set. */
    if (ctl->former_token != NULL ||
        (ctl->token_file == NULL && getenv("MPREG_TOKEN_FILE") == NULL &&
            getenv("MPREG_TOKEN") == NULL)) {
        ctl->token_file = find_token_file(admin);
        ctl->token_is_found = true;
    }
    return listen->port != 0;
}

struct ctl_path
ctl_path(const char *format, ...)
{
    struct ctl_path path;
    va_list arguments;
    va_start(arguments, format);
    if (vsnprintf(path.text, sizeof(path.text), format, arguments) >= (int)sizeof(path.text)) {
        path.text[0] = '\0';
    }
    va_end(arguments);
    return path;
}

struct ctl_path
ctl_path_beside(const char *file, const char *name)
{
    const char *slash = strrchr(file, '/');
    return ctl_path("%.*s%s", slash == NULL ? 0 : (int)(slash + 1 - file), file, name);
}

/*
 * The configuration of the service that was installed with this program: for PREFIX/bin/mpregctl, the file that the unit in
 * PREFIX/lib names. The prefix is chosen after the build, so it cannot be compiled in. Empty if there is no such unit.
 */
static struct ctl_path
installed_config_file(void)
{
    static const char option[] = "/mpreg-bridge --config ";
    struct ctl_path file = { "" };
    struct buf unit = ctl_buf(UNIT_SIZE_MAX);
    char *program = realpath("/proc/self/exe", NULL);
    if (program != NULL &&
        whole_file_read(
            ctl_path_beside(program, "../lib/systemd/system/mpreg-bridge.service").text, &unit)) {
        buf_add(&unit, span_from("", 1));
        const char *found = unit.overflowed ? NULL : strstr((const char *)unit.data, option);
        if (found != NULL) {
            found += strlen(option);
            file = ctl_path("%.*s", (int)strcspn(found, " \n"), found);
        }
    }
    free(program);
    buf_destroy(&unit);
    return file;
}

const char *
ctl_local_config_file(const struct ctl *ctl)
{
    static const char packaged[] = CTL_LOCAL_CONFIG_FOLDER "/" CONFIG_NAME;
    static struct ctl_path installed;
    if (ctl->config_file != NULL) {
        return ctl->config_file;
    }
    if (access(CONFIG_NAME, F_OK) == 0) {
        return CONFIG_NAME;
    }
    if (access(packaged, F_OK) == 0 || errno != ENOENT) {
        return packaged;
    }
    installed = installed_config_file();
    return installed.text[0] != '\0' ? installed.text : packaged;
}

/* A configuration can send any file as a token to any address, so a stranger's file in a folder such as /tmp is not used. */
static bool
has_trusted_owner(const char *path)
{
    struct stat status;
    uint64_t sudo_user = 0;
    const char *sudo_text = getenv("SUDO_UID");
    return lstat(path, &status) == 0 &&
           (status.st_uid == 0 || status.st_uid == geteuid() ||
               ctl_local_service_user(".") != NULL ||
               (sudo_text != NULL && value_read_number(sudo_text, &sudo_user) == VALUE_OK &&
                   sudo_user == status.st_uid));
}

bool
ctl_local_check_owner(const struct ctl *ctl)
{
    const char *path = ctl_local_config_file(ctl);
    if (ctl->config_file == NULL && strcmp(path, CONFIG_NAME) == 0 && !has_trusted_owner(path)) {
        return ctl_refuse(
            ctl, "%s belongs to another user; to use it, add --config %s", path, path);
    }
    return true;
}

bool
ctl_local_is_node(const struct yaml_doc *doc)
{
    const struct yaml_node *root = yaml_doc_root(doc);
    return yaml_find(root, "node") != NULL && yaml_find(root, "bridge") == NULL;
}

struct config_cluster
ctl_local_read_node(struct yaml_doc *doc)
{
    static struct yaml_errors errors;
    struct config_cluster node = { 0 };
    yaml_errors_init(&errors);
    yaml_read_mapping(
        yaml_find(yaml_doc_root(doc), "node"), &config_node_cluster_shape, &errors, &node);
    config_cluster_check(&node, config_folder(doc, yaml_doc_name(doc)), &errors);
    yaml_errors_destroy(&errors);
    return node;
}

/* *config stays as it is if there is no file. false: reported. */
static bool
load_config(const struct ctl *ctl, const struct config_bridge **config)
{
    static struct config_bridge *found; /* lives as long as the process */
    static struct yaml_errors errors;
    const char *path = ctl_local_config_file(ctl);
    bool is_named = ctl->config_file != NULL;
    if (!is_named && access(path, R_OK) != 0) {
        return true;
    }
    if (!ctl_local_check_owner(ctl)) {
        return false;
    }
    if (found == NULL) {
        yaml_errors_init(&errors);
        found = config_bridge_load(path, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
        /* Other errors do not matter here: `reload` has the bridge report them. */
        if (found != NULL && found->admin.listen.port == 0 && errors.error_count > 0 &&
            !(ctl_local_is_node(found->doc) && found->admin.yaml == NULL)) {
            config_bridge_free(found);
            found = NULL;
        }
        if (found == NULL && !ctl->quiet) {
            yaml_errors_print(&errors, stderr);
        }
        yaml_errors_destroy(&errors);
    }
    if (found == NULL) {
        (void)ctl_fail(
            ctl, "cannot find the bridge: %s cannot be used; see --config and --admin", path);
    }
    *config = found;
    return found != NULL;
}

/* The admin address that an option or variable names; NULL: none. */
static const char *
named_address(const struct ctl *ctl)
{
    return ctl->config_file != NULL ? ctl->admin : ctl_setting(ctl->admin, "MPREG_ADMIN");
}

bool
ctl_local_find(const struct ctl *ctl, const struct config_bridge **config)
{
    *config = NULL;
    return named_address(ctl) != NULL || load_config(ctl, config);
}

bool
ctl_local_find_admin(struct ctl_local *local, const struct ctl *given)
{
    const struct config_bridge *config = NULL;
    const char *named = named_address(given);
    struct ctl ctl = *given;
    ctl.admin = NULL;
    ctl.quiet = given->quiet || named != NULL;
    bool is_usable = load_config(&ctl, &config);
    if (config != NULL && !ctl_local_init(local, &ctl, &config->admin)) {
        (void)ctl_fail(
            &ctl, "%s has no admin.listen; add it, or see --admin", ctl_local_config_file(given));
        is_usable = false;
    }
    /* The token of the configuration goes to a named address only if that is its own. */
    if (!is_usable || config == NULL ||
        (named != NULL && strcmp(named, local->address) != 0 &&
            strcmp(named, strrchr(local->address, '/') + 1) != 0)) {
        local->ctl = *given;
    }
    local->ctl.quiet = given->quiet;
    return is_usable || named != NULL;
}

/* Each path may be NULL. */
#define ADD_PATHS(list_, ...)                                                                      \
    add_paths(list_, (const char *[]){ __VA_ARGS__ }, COUNT_OF(((const char *[]){ __VA_ARGS__ })))

static void
add_paths(json_t *list, const char *const *paths, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        (void)json_array_append_new(list, json_string_nocheck(paths[i]));
    }
}

json_t *
ctl_local_list_files(const struct config_bridge *config, bool with_own_certificate)
{
    json_t *list = json_array();
    if (with_own_certificate) {
        ADD_PATHS(list, config->tls.cert_file, config->tls.key_file);
    }
    ADD_PATHS(list, config->peers_dir, config->tls.ca_file, config->tls.crl_file,
        config->cluster.tls.cert_file, config->cluster.tls.key_file, config->cluster.tls.ca_file,
        config->cluster.token.file, config->cluster.gossip_secret.file, config->admin.token_file,
        config->admin.tls.cert_file, config->admin.tls.key_file, config->admin.tls.ca_file,
        config->alerts.webhook.ca_file);
    for (size_t i = 0; i < config->policy_set.file_count; i++) {
        const struct policy_yaml *policy = config->policy_set.files[i]->loaded;
        ADD_PATHS(list, yaml_doc_name(policy->doc));
        for (size_t k = 0; k < policy->included_count; k++) {
            ADD_PATHS(list, yaml_doc_name(policy->included[k]));
        }
    }
    for (size_t i = 0; i < config->admin.token_count; i++) {
        ADD_PATHS(list, config->admin.tokens[i].file);
    }
    for (size_t i = 0; i < config->peers.count; i++) {
        ADD_PATHS(list, yaml_doc_name(config->peers.docs[i]));
    }
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        ADD_PATHS(list, link->ca_file, link->crl_file, link->cert_file, link->key_file,
            link->wss_ca_file, link->wss_headers_file, link->wss_cert_file, link->wss_key_file);
    }
    return list;
}

bool
ctl_local_is_ours(const struct config_bridge *config, const json_t *status)
{
    return ctl_is(status, "bridge", config->bridge.name) &&
           ctl_is(status, "federation", config->bridge.federation);
}

struct ctl_path
ctl_local_service_name(const struct config_bridge *config)
{
    const char *file = yaml_doc_name(config->doc);
    const struct ctl_path installed = installed_config_file();
    const struct ctl_path above = ctl_path_beside(file, "..");
    bool is_instance = whole_file_is_same(above.text, CTL_LOCAL_CONFIG_FOLDER) ||
                       (installed.text[0] == '/' && whole_file_is_same(above.text,
                                                        ctl_path_beside(installed.text, ".").text));
    char *folder = is_instance ? realpath(ctl_path_beside(file, ".").text, NULL) : NULL;
    const char *slash = folder == NULL ? NULL : strrchr(folder, '/');
    const struct ctl_path name =
        slash == NULL ? ctl_path(SERVICE_NAME) : ctl_path(SERVICE_NAME "@%s", slash + 1);
    free(folder);
    return name;
}

struct reason
ctl_local_describe_other(const struct config_bridge *config, const json_t *status)
{
    struct reason text;
    const char *bridge = ctl_text(status, "bridge");
    if (bridge[0] == '\0') {
        reason_set(&text,
            "a program that is no bridge answers at admin.listen; give %s another port",
            config->bridge.name);
        return text;
    }
    /* The names in the example configuration of the packages. */
    bool is_example = strcmp(bridge, "local-1") == 0 && ctl_is(status, "federation", "local");
    const struct ctl_path service = ctl_local_service_name(config);
    const char *advice = "give one of them other ports, or replace it by a restart";
    if (is_example) {
        advice = strcmp(service.text, SERVICE_NAME) == 0
                     ? "a new configuration needs a restart"
                     : "give the instance other ports, and then run";
    }
    reason_set(&text,
        "%s %s of federation %s still runs at admin.listen, not %s; %s: systemctl restart %s",
        is_example ? "the example bridge" : "the bridge",
        reason_escape(span_from_text(bridge)).text,
        reason_escape(span_from_text(ctl_text(status, "federation"))).text, config->bridge.name,
        advice, service.text);
    return text;
}

static bool
is_in_folder(const char *path, const char *folder)
{
    char *real = realpath(path, NULL);
    char *real_folder = realpath(folder, NULL);
    size_t size = real_folder == NULL ? 0 : strlen(real_folder);
    bool is_inside = real != NULL && size > 0 && strncmp(real, real_folder, size) == 0 &&
                     (real[size] == '\0' || real[size] == '/');
    free(real_folder);
    free(real);
    return is_inside;
}

const struct passwd *
ctl_local_service_user(const char *path)
{
    const struct ctl_path installed = installed_config_file();
    bool is_of_service =
        is_in_folder(path, CTL_LOCAL_CONFIG_FOLDER) ||
        (installed.text[0] == '/' && is_in_folder(path, ctl_path_beside(installed.text, ".").text));
    return is_of_service ? getpwnam(CTL_LOCAL_USER) : NULL;
}

const json_t *
ctl_local_link(const json_t *links, const char *name)
{
    CTL_EACH (link, links) {
        /* A member that is up stands for its group. */
        if (span_is(ctl_link_name(link, "name"), name) && !ctl_flag(link, "spare")) {
            return link;
        }
    }
    return NULL;
}

struct policy_cluster
ctl_local_policy_cluster(const struct config_bridge *config, const json_t *status)
{
    struct policy_cluster cluster = config_policy_cluster(&config->cluster);
    if (ctl_is(status, "cluster.names", "qualified")) {
        cluster.names = POLICY_NAMES_QUALIFIED;
    } else if (ctl_is(status, "cluster.names", "bare")) {
        cluster.names = POLICY_NAMES_BARE;
    }
    return cluster;
}
