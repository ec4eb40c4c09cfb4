/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_local.c - see ctl_local.h. */
#include "ctl/setup/ctl_local.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <pwd.h>

/* One that allows changes, if there is one. */
static const char *
find_token_file(const struct config_admin *admin)
{
    const char *file = NULL;
    for (size_t i = 0; i < admin->token_count; i++) {
        if (file == NULL || admin->tokens[i].role == CONFIG_ROLE_CHANGE) {
            file = admin->tokens[i].file;
        }
    }
    return admin->token_file != NULL ? admin->token_file : file;
}

bool
ctl_local_init(struct ctl_local *local, const struct ctl *given, const struct config_admin *admin)
{
    struct ctl *ctl = &local->ctl;
    const struct value_address *listen = &admin->listen;
    bool is_any = strcmp(listen->host, "0.0.0.0") == 0 || strcmp(listen->host, "::") == 0;
    const char *loopback = listen->is_ipv6 ? "::1" : "127.0.0.1";
    *ctl = *given;
    if (ctl->admin != NULL) {
        return true;
    }
    (void)snprintf(local->address, sizeof(local->address),
        listen->is_ipv6 ? "%s://[%s]:%u" : "%s://%s:%u",
        admin->tls.cert_file == NULL ? "http" : "https", is_any ? loopback : listen->host,
        (unsigned)listen->port);
    ctl->admin = local->address;
    if (ctl->admin_ca == NULL && admin->tls.cert_file != NULL) {
        ctl->admin_ca = admin->tls.cert_file;
        ctl->admin_is_pinned = true;
    }
    if (ctl->token_file == NULL && getenv("MPREG_TOKEN_FILE") == NULL &&
        getenv("MPREG_TOKEN") == NULL) {
        ctl->token_file = find_token_file(admin);
    }
    return listen->port != 0;
}

bool
ctl_local_is_ours(const struct config_bridge *config, const json_t *status)
{
    return strcmp(ctl_text(status, "bridge"), config->bridge.name) == 0 &&
           strcmp(ctl_text(status, "federation"), config->bridge.federation) == 0;
}

const struct passwd *
ctl_local_service_user(const char *path)
{
    char *real = realpath(path, NULL);
    size_t size = strlen(CTL_LOCAL_CONFIG_FOLDER);
    bool is_inside = real != NULL && strncmp(real, CTL_LOCAL_CONFIG_FOLDER, size) == 0 &&
                     (real[size] == '\0' || real[size] == '/');
    free(real);
    return is_inside ? getpwnam(CTL_LOCAL_USER) : NULL;
}

const json_t *
ctl_local_link(const json_t *links, const char *name)
{
    size_t index = 0;
    const json_t *link = NULL;
    json_array_foreach(links, index, link)
    {
        /* Of a group, a member that is up stands for all. */
        if (span_is(link_name_of_member(span_from_text(ctl_text(link, "name"))), name) &&
            !json_is_true(json_object_get(link, "spare"))) {
            return link;
        }
    }
    return NULL;
}
