/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_problems.c - see ctl_problems.h. Certificates are read by the same code as in the daemons. */
#include "ctl/setup/ctl_problems.h"

#include <errno.h>

#include "ctl/setup/ctl_socket.h"
#include "host/tls/tls_peer.h"

static void
add_port(json_t *problems, const char *key, const struct config_tls *tls)
{
    struct reason reason;
    const struct tls_peer_files files = {
        .cert_file = tls->cert_file, .key_file = tls->key_file, .ca_file = tls->ca_file
    };
    if (tls->yaml != NULL && !tls_peer_check(&files, log_sink_now().wall, &reason)) {
        (void)json_array_append_new(
            problems, json_string_nocheck(ctl_path("%s: %s", key, reason.text).text));
    }
}

struct tls_context *
ctl_problems_add_certificates(json_t *problems, const struct config_bridge *config)
{
    struct reason reason;
    add_port(problems, "cluster.tls", &config->cluster.tls);
    add_port(problems, "admin.tls", &config->admin.tls);
    if (config->tls.yaml == NULL) {
        return NULL;
    }
    struct tls_context *tls = config_bridge_read_tls(config, &config->bridge, NULL, &reason);
    const char *shared = tls == NULL ? reason.text : tls_context_fault(tls);
    if (shared != NULL) {
        (void)json_array_append_new(problems, json_string_nocheck(shared));
    }
    for (size_t i = 0; tls != NULL && i < config->link_count; i++) {
        const char *name = config->links[i].name;
        const char *fault = tls_context_link_fault(tls, span_from_text(name));
        if (fault != NULL) {
            (void)json_array_append_new(
                problems, json_string_nocheck(ctl_path("link %s: %s", name, fault).text));
        }
    }
    return tls;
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
