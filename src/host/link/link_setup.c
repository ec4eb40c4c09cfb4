/* SPDX-License-Identifier: Apache-2.0 */
/* link_setup.c - see link_setup.h. */
#include "host/link/link_setup.h"

#include "host/link/link_conn.h"

bool
link_setup_step(struct link_conn *conn)
{
    if (conn->dialed && SSL_in_before(conn->ssl) == 1) {
        struct addrinfo *number = names_read_number(conn->host_name);
        if (number == NULL) {
            (void)SSL_set_tlsext_host_name(conn->ssl, conn->host_name);
        } else {
            freeaddrinfo(number);
        }
    }
    return true;
}
