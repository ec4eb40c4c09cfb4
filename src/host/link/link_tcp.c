/* SPDX-License-Identifier: Apache-2.0 */
/* link_tcp.c - see link_tcp.h. */
#include "host/link/link_tcp.h"

#include <string.h>

#include "host/link/link_conn.h"

void
link_conn_set_congestion(struct link_conn *conn, const char *name)
{
    uv_os_fd_t descriptor;
    if (conn->socket != NULL &&
        uv_fileno((const uv_handle_t *)&conn->socket->tcp, &descriptor) == 0) {
        (void)setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, name, (socklen_t)strlen(name));
    }
}
