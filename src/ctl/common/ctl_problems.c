/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_problems.c - see ctl_problems.h. Certificates are read by the same code as in the daemons. */
#include "ctl/common/ctl_problems.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "admin/common/peers_json.h"
#include "config/config_tls_warnings.h"
#include "ctl/common/ctl_socket.h"
#include "host/system/whole_file.h"

static void
add_problem(json_t *problems, const char *text)
{
    (void)json_array_append_new(problems, json_string_nocheck(text));
}

bool
ctl_problems_check_certificate(const struct config_bridge *config,
    struct tls_verdict_bridge options, const char *cert_file, const char *key_file,
    struct reason *reason)
{
    struct buf announced = ctl_buf(PEERS_JSON_AUTHORITIES_SIZE_MAX);
    peers_json_read_authorities(config->peers_dir, "*.json", &announced);
    options.settings = (struct tls_settings){ .cert_file = config->tls.cert_file,
        .ca_file = config->tls.ca_file,
        .identity = config->tls.identity,
        .federation = config->bridge.federation,
        .bridge = options.settings.bridge != NULL ? options.settings.bridge : config->bridge.name };
    options.config_file =
        options.config_file != NULL ? options.config_file : yaml_doc_name(config->doc);
    options.announced = buf_span(&announced);
    options.now = options.now.ns != 0 ? options.now : log_sink_now().wall;
    bool can_work = tls_verdict_for_links(&options, cert_file, key_file, reason);
    buf_destroy(&announced);
    return can_work;
}

/* Warn of the first link whose partner would refuse `file` by the identity and the authorities that it has got. `config` has no errors. */
static void
warn_of_partner(const struct ctl *ctl, const struct config_bridge *config, const char *file)
{
    struct reason reason;
    for (size_t i = 0; config->tls.yaml != NULL && i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (whole_file_is_same(
                link->cert_file != NULL ? link->cert_file : config->tls.cert_file, file) &&
            !peers_json_check_certificate(config, link, log_sink_now().wall, &reason)) {
            ctl_warn(ctl, "%s", reason.text);
            break;
        }
    }
}

static const char *
base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash == NULL ? path : slash + 1;
}

bool
ctl_problems_is_same_place(const char *own, const char *file)
{
    return own != NULL &&
           (whole_file_is_same(own, file) || (whole_file_is_same(ctl_path_beside(own, ".").text,
                                                  ctl_path_beside(file, ".").text) &&
                                                 strcmp(base_name(own), base_name(file)) == 0));
}

bool
ctl_problems_is_shared_certificate(const char *config_file, const char *file)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(config_file, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    bool is_shared = config != NULL && ctl_problems_is_same_place(config->tls.cert_file, file);
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
    return is_shared;
}

void
ctl_problems_warn_of_file(const struct ctl *ctl, const char *config_file, const char *file)
{
    static struct yaml_errors errors;
    struct reason reason;
    yaml_errors_init(&errors);
    struct config_bridge *config =
        config_bridge_load(config_file, CONFIG_LOAD_PARTLY, &yaml_process_environment, &errors);
    for (size_t i = 0; config != NULL && i <= config->link_count; i++) {
        const char *cert_file = i == 0 ? config->tls.cert_file : config->links[i - 1].cert_file;
        const char *key_file = i == 0 ? config->tls.key_file : config->links[i - 1].key_file;
        if (whole_file_is_same(cert_file, file) &&
            !ctl_problems_check_certificate(
                config, (struct tls_verdict_bridge){ 0 }, cert_file, key_file, &reason)) {
            ctl_warn(ctl, "the bridge of %s cannot work with this certificate: %s", config_file,
                reason.text);
            break;
        }
    }
    if (config != NULL && errors.error_count == 0) {
        warn_of_partner(ctl, config, file);
    }
    config_bridge_free(config);
    yaml_errors_destroy(&errors);
}

static void
add_found(void *problems, const struct config_problem *problem)
{
    add_problem(
        problems, problem->link != NULL ? ctl_path("link %s: %s", problem->link, problem->text).text
                  : problem->key != NULL ? ctl_path("%s: %s", problem->key, problem->text).text
                                         : problem->text);
}

void
ctl_problems_add(json_t *problems, struct config_check check)
{
    check.report = add_found;
    check.owner = problems;
    (void)config_check(&check);
}

struct tls_context *
ctl_problems_add_certificates(json_t *problems, const struct config_bridge *config)
{
    struct reason reason;
    struct tls_context *tls =
        config->tls.yaml == NULL ? NULL : config_bridge_read_tls(config, &config->bridge, &reason);
    ctl_problems_add(problems, (struct config_check){ config, tls, .kinds = CTL_PROBLEMS_FAULTS });
    if (config->tls.yaml != NULL && tls == NULL) {
        add_problem(problems, reason.text);
    }
    return tls;
}

void
ctl_problems_add_sibling(json_t *problems, const struct config_bridge *config, const char *sibling)
{
    struct reason reason;
    const struct tls_verdict_bridge usual = { 0 };
    const struct tls_verdict_bridge as_sibling = { .settings = { .bridge = sibling } };
    for (size_t i = 0; i < config->link_count; i++) {
        const struct config_link *link = &config->links[i];
        if (link->cert_file != NULL &&
            ctl_problems_check_certificate(
                config, usual, link->cert_file, link->key_file, &reason) &&
            !ctl_problems_check_certificate(
                config, as_sibling, link->cert_file, link->key_file, &reason)) {
            add_problem(problems,
                ctl_path(
                    "link %s: %s names this bridge, so %s needs a certificate of its own in that "
                    "file; "
                    "for another authority, mpregctl cert renew --force there writes the request",
                    link->name, link->cert_file, sibling)
                    .text);
        }
    }
}

void
ctl_problems_add_cluster_name(json_t *problems, const struct config_bridge *config)
{
    struct reason reason;
    if (!config_tls_check_cluster_name(&config->cluster, &reason)) {
        add_problem(problems, ctl_path("cluster.tls: %s", reason.text).text);
    }
}

void
ctl_problems_add_addresses(json_t *problems, const struct config_bridge *config)
{
    const struct {
        const char *key;
        const struct value_address *address;
    } listeners[] = { { "cluster.listen", &config->cluster.listen.address },
        { "link_listen", &config->link_listen }, { "admin.listen", &config->admin.listen },
        { "monitoring.listen", &config->monitoring.listen } };
    for (size_t i = 0; i < COUNT_OF(listeners); i++) {
        /* Any free port will do: a running bridge may hold the configured one. */
        struct value_address any_port = *listeners[i].address;
        any_port.port = 0;
        if (listeners[i].address->port != 0 && config_is_numeric(any_port.host) &&
            ctl_socket_try_listen(&any_port) == EADDRNOTAVAIL) {
            (void)json_array_append_new(problems,
                json_sprintf("%s: this host does not have the address %s; add it, or restore with "
                             "--address IP --force",
                    listeners[i].key, any_port.host));
        }
    }
}

struct ctl_path
ctl_problems_place(const char *file, int64_t line, int64_t column)
{
    return line == 0 ? ctl_path("%s", file)
                     : ctl_path("%s:%" PRId64 ":%" PRId64, file, line, column);
}
