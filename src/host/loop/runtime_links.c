/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_links.c - the link transport and the settings of each link. */
#include "host/loop/runtime_state.h"

void
runtime_link_opened(
    const struct runtime *runtime, struct link_conn *conn, const struct link_peer *peer)
{
    for (size_t i = 0; i < runtime->link_peer_count; i++) {
        const struct runtime_link_peer *link = &runtime->link_peers[i];
        if (link->frame_size_max > 0 && span_equal(link->federation, peer->federation)) {
            link_conn_limit_frames(conn, link->frame_size_max);
        }
    }
}
