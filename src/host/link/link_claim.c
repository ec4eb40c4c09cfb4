/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_claim.c - a link that takes several bridges of its federation.
 *
 * The engine has a session for each, "eu", "eu~2" and so on, and each dials by itself. Here a session skips the addresses that
 * others are connected to. Two addresses may still lead to one bridge, or that bridge may have dialed us. The handshake shows
 * it, and the second connection ends before READY: after that the far side would let it replace the first.
 */

#include <string.h>

#include "host/link/link_conn.h"

static uint64_t
place_of(const char *address)
{
    return hash_bytes(&(struct hash_key){ .k0 = 0 }, span_from_text(address)) | 1;
}

/* Another living connection of the same link. */
static bool
is_sibling(const struct link_conn *conn, const struct link_conn *other)
{
    return other != conn && other->state != LINK_CONN_CLOSING && other->state != LINK_CONN_GONE &&
           strcmp(conn->setup.link, other->setup.link) == 0;
}

static bool
is_same_member(const struct link_conn *a, const struct link_conn *b)
{
    return strcmp(a->setup.member, b->setup.member) == 0;
}

static bool
is_at(const struct link_conn *conn, uint64_t place)
{
    bool found = conn->setup.place == place;
    for (size_t i = 0; i < COUNT_OF(conn->setup.aliases); i++) {
        found = found || conn->setup.aliases[i] == place;
    }
    return found;
}

bool
link_claim_claim(struct link_conn *conn, const char *address)
{
    uint64_t place = place_of(address);
    LIST_EACH (const struct link_conn, other, &conn->host->conns, link) {
        /* A session that dials while it is connected moves, and must reach the same bridge. */
        if (conn->setup.takes_many && is_sibling(conn, other) &&
            is_at(other, place) != is_same_member(conn, other)) {
            conn->setup.has_skipped |= other->state == LINK_CONN_OPEN;
            return false;
        }
    }
    conn->setup.place = place;
    return true;
}

void
link_claim_note_exhausted(const struct link_conn *conn)
{
    LIST_EACH (struct link_conn, other, &conn->host->conns, link) {
        if (conn->setup.takes_many && is_sibling(conn, other) && other->state == LINK_CONN_OPEN) {
            other->setup.is_stranded = other->dialed && !conn->setup.has_skipped;
        }
    }
}

bool
link_host_is_stranded(const struct link_host *host, struct span link)
{
    bool is_connected = false;
    LIST_EACH (const struct link_conn, conn, &host->conns, link) {
        if (conn->state == LINK_CONN_OPEN && span_is(link, conn->setup.link)) {
            if (!conn->setup.is_stranded) {
                return false;
            }
            is_connected = true;
        }
    }
    return is_connected;
}

static bool
is_needed(const struct link_conn *conn)
{
    const struct link_config *config = &conn->host->config;
    /* When dials cross, that of the federation that orders lower survives, as in the session. */
    bool ours_survives =
        strcmp(tls_context_settings(conn->tls)->federation, conn->identity.federation) < 0;
    LIST_EACH (struct link_conn, other, &conn->host->conns, link) {
        if (!is_sibling(conn, other) || !link_conn_is_identified(other) ||
            is_same_member(conn, other) ||
            strcmp(conn->identity.bridge, other->identity.bridge) != 0) {
            continue;
        }
        if (conn->dialed) {
            struct link_setup *holder = &other->setup;
            holder->aliases[holder->alias_count++ % COUNT_OF(holder->aliases)] = conn->setup.place;
            return false;
        }
        if (other->state == LINK_CONN_ADMITTING && ours_survives) {
            return false;
        }
    }
    return !conn->dialed || config->may_hold == NULL ||
           config->may_hold(config->may_hold_owner, conn->setup.member, conn->identity.bridge);
}

bool
link_claim_admit(struct link_conn *conn)
{
    const struct link_options *link =
        link_host_options(conn->host, span_from_text(link_conn_link(conn)));
    if (link == NULL) {
        return true;
    }
    memcpy(conn->setup.link, link->name, strlen(link->name) + 1);
    if (!link->takes_many || is_needed(conn)) {
        return true;
    }
    conn->outcome = LINK_HANDSHAKE_SILENT;
    if (conn->dialed) {
        /* The listener needs the end of our handshake, or it takes us for a stranger. */
        link_close(conn, "");
    } else {
        link_conn_drop(conn, "");
    }
    return false;
}
