/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_links.c - the link transport and the settings of each link. */
#include "host/link/link_tcp.h"
#include "host/loop/runtime_state.h"

bool
runtime_open_links(struct runtime *runtime, struct tls_context *tls,
    const struct runtime_link_port *config, struct reason *reason)
{
    struct link_callbacks callbacks = runtime_link_callbacks(runtime);
    runtime->links =
        link_host_create(&runtime->loop, runtime->config.mem, tls, &config->transport, &callbacks);
    if (runtime->links == NULL) {
        reason_set(reason, "no memory for links");
        return false;
    }
    return config->address == NULL ||
           link_listen(runtime->links, config->address, config->port, reason) != NULL;
}

void
runtime_set_links(struct runtime *runtime, const struct link_options *links, size_t count)
{
    if (runtime->links != NULL) {
        link_host_set_options(runtime->links, links, count);
    }
}

void
runtime_link_opened(
    const struct runtime *runtime, struct link_conn *conn, const struct link_peer *peer)
{
    const struct link_options *link =
        link_host_options(runtime->links, span_from_text(link_conn_link(conn)));
    if (link == NULL) {
        return; /* the engine refuses it */
    }
    link_conn_limit_frames(conn, link->frame_size_max);
    link_conn_set_congestion(conn, link->congestion_control);
    runtime_warn_of_peer(runtime, conn);
    if (!peer->dialed && !link->expects_dials) {
        LOG_WARN(runtime->config.log, "link.accept_missing", LOG_TEXT("link", link->name),
            LOG_TEXT("address", peer->address),
            LOG_TEXT("advice", "the partner's bridge has dialed; write accept: true to allow that, "
                               "or accept: false to refuse it"));
    }
}
