/* SPDX-License-Identifier: Apache-2.0 */
/* link_trust.c - connections follow the settings and the trust of their links, and the clock. */
#include "host/link/link_conn.h"
#include "host/tls/tls_front.h"

static void
report_changed_settings(const struct link_host *host, const char *link)
{
    if (host->config.retry_link != NULL) {
        host->config.retry_link(host->config.engine, link);
    }
}

void
link_host_set_options(struct link_host *host, const struct link_config *config)
{
    for (size_t i = 0; i < config->link_count; i++) {
        const struct link_options *link = &config->links[i];
        const struct link_options *before = link_host_options(host, span_from_text(link->name));
        if (before != NULL && link_setup_hash_route(before) != link_setup_hash_route(link)) {
            report_changed_settings(host, link->name);
        }
    }
    host->config.links = config->links;
    host->config.link_count = config->link_count;
    host->config.front_ends = config->front_ends;
    host->config.front_end_count = config->front_end_count;
    LIST_EACH (struct link_conn, conn, &host->conns, link) {
        link_front_follow_addresses(conn);
    }
    LIST_EACH (struct link_listener, listener, &host->listeners, link) {
        link_listener_set_mss(listener);
    }
}

const struct link_options *
link_host_options(const struct link_host *host, struct span name)
{
    for (size_t i = 0; i < host->config.link_count; i++) {
        if (span_is(name, host->config.links[i].name)) {
            return &host->config.links[i];
        }
    }
    return NULL;
}

const char *
link_conn_link(const struct link_conn *conn)
{
    size_t link = tls_session_link(conn->stream.ssl);
    return link == SIZE_MAX ? "" : tls_context_settings(conn->tls)->links[link].name;
}

const struct tls_expiries *
link_conn_expiries(const struct link_conn *conn)
{
    return tls_session_expiries(conn->stream.ssl);
}

void
link_host_set_tls(struct link_host *host, struct tls_context *tls)
{
    struct tls_context *before = host->tls;
    struct reason reason;
    host->tls = tls_context_ref(tls);
    for (size_t i = 0; i < host->config.link_count; i++) {
        const struct span link = span_from_text(host->config.links[i].name);
        if (!tls_front_same(tls, before, link) || !tls_context_same_own(tls, before, link) ||
            !span_equal(
                tls_context_trust_digest(tls, link), tls_context_trust_digest(before, link))) {
            report_changed_settings(host, host->config.links[i].name);
        }
    }
    tls_context_unref(before);
    LIST_EACH (struct link_conn, conn, &host->conns, link) {
        if (conn->stream.ssl == NULL || conn->state == LINK_CONN_CLOSING ||
            conn->state == LINK_CONN_GONE) {
            continue;
        }
        if (!tls_context_same_own(tls, conn->tls, span_from_text(link_conn_link(conn)))) {
            conn->is_outdated = true;
            conn->needs_move |= conn->state != LINK_CONN_OPEN;
        }
        conn->setup.needs_trial |=
            conn->dialed && conn->tunnel != NULL &&
            !tls_front_same(tls, conn->tls, span_from_text(conn->setup.link));
        tls_context_unref(conn->tls);
        conn->tls = tls_context_ref(tls);
        enum tls_standing standing = tls_session_follow(conn->stream.ssl, tls, &reason);
        /* A renewal may have been taken back. */
        if (conn->is_outdated && conn->state == LINK_CONN_OPEN &&
            tls_session_has_present_certificate(conn->stream.ssl)) {
            conn->is_outdated = false;
        }
        /* The engine ends the open connection of a removed link, and tells the far side why. */
        if (standing == TLS_STANDING_DISTRUSTED ||
            (standing == TLS_STANDING_NO_LINK && conn->state != LINK_CONN_OPEN)) {
            link_conn_close(conn, tls_session_cause(conn->stream.ssl), reason.text);
        }
    }
}

void
link_host_end_expired(struct link_host *host, struct now now,
    void (*on_expired)(void *owner, const char *link), void *owner)
{
    LIST_EACH (struct link_conn, conn, &host->conns, link) {
        struct instant *until = &conn->setup.expired_until;
        if (conn->state == LINK_CONN_OPEN && conn->setup.needs_trial &&
            host->config.try_settings != NULL) {
            conn->setup.needs_trial = false;
            host->config.try_settings(host->config.engine, conn->setup.member);
        }
        if (conn->state == LINK_CONN_OPEN && conn->needs_move) {
            conn->needs_move = false;
            on_expired(owner, link_conn_link(conn));
        }
        if (conn->state != LINK_CONN_OPEN ||
            tls_expiries_end(link_conn_expiries(conn)).ns > now.wall.ns) {
            until->ns = 0;
        } else if (until->ns == 0) {
            *until = instant_after(now.mono, LINK_EXPIRED_GRACE_NS);
            on_expired(owner, link_conn_link(conn));
        } else if (instant_reached(*until, now.mono)) {
            link_conn_close(conn, CONN_CAUSE_EXPIRED,
                "the other end's certificate, one of its issuers or a revocation list has expired");
        }
    }
}

/* SIZE_MAX: the connection is not open, or has no link. */
static size_t
link_of_open(const struct link_conn *conn)
{
    return conn->state == LINK_CONN_OPEN ? tls_session_link(conn->stream.ssl) : SIZE_MAX;
}

/* The name decides between equal ends, so that siblings name the same item first, whatever the order of their connections. */
static bool
ends_before(const struct tls_expiry *item, const struct tls_expiry *other)
{
    return item->end.ns != other->end.ns ? item->end.ns < other->end.ns
                                         : strcmp(item->name, other->name) < 0;
}

static void
list_far_items(
    const struct link_host *host, enum tls_item_kind kind, tls_visit_expiry visit, void *owner)
{
    const struct tls_settings *settings = tls_context_settings(host->tls);
    const struct tls_expiry *first[LINK_LINKS_MAX] = { NULL };
    LIST_EACH (const struct link_conn, conn, &host->conns, link) {
        size_t link = link_of_open(conn);
        const struct tls_expiry *item =
            link == SIZE_MAX ? NULL : &link_conn_expiries(conn)->of[kind];
        if (item != NULL && item->end.ns != 0 &&
            (first[link] == NULL || ends_before(item, first[link]))) {
            first[link] = item;
        }
    }
    for (size_t link = 0; link < settings->link_count; link++) {
        if (first[link] == NULL) {
            continue;
        }
        struct tls_expiry item = *first[link];
        /* A list that shuts out one of the partner's bridges is in use too, although no connection shows it. */
        const struct tls_expiry refusing = kind == TLS_ITEM_REVOCATIONS
                                               ? tls_context_refusing_list(host->tls, link)
                                               : (struct tls_expiry){ 0 };
        if (refusing.end.ns != 0 && ends_before(&refusing, &item)) {
            tls_expiry_list(refusing, settings->links[link].name, true, visit, owner);
            item.is_further = true;
        }
        tls_expiry_list(item, settings->links[link].name, true, visit, owner);
    }
    /* A short-lived item ends first without ending soon, so it must not hide those of the partner's other bridges. */
    LIST_EACH (const struct link_conn, conn, &host->conns, link) {
        size_t link = link_of_open(conn);
        if (link == SIZE_MAX || first[link] == NULL) {
            continue;
        }
        struct tls_expiry item = link_conn_expiries(conn)->of[kind];
        item.is_further = true;
        if (item.end.ns != first[link]->end.ns || strcmp(item.name, first[link]->name) != 0) {
            tls_expiry_list(item, settings->links[link].name, true, visit, owner);
        }
    }
}

void
link_host_list_expiries(const struct link_host *host, tls_visit_expiry visit, void *owner)
{
    bool connected[LINK_LINKS_MAX] = { false };
    CHECK(tls_context_settings(host->tls)->link_count <= LINK_LINKS_MAX);
    LIST_EACH (const struct link_conn, conn, &host->conns, link) {
        if (link_of_open(conn) != SIZE_MAX) {
            connected[link_of_open(conn)] = true;
        }
    }
    for (enum tls_item_kind kind = 0; kind <= TLS_ITEM_REVOCATIONS; kind++) {
        list_far_items(host, kind, visit, owner);
    }
    tls_context_list_expiries(host->tls, connected, visit, owner);
}

void
link_host_list_anchors(const struct link_host *host, tls_visit_anchor visit, void *owner)
{
    LIST_EACH (const struct link_conn, conn, &host->conns, link) {
        if (link_of_open(conn) != SIZE_MAX) {
            visit(owner, link_conn_link(conn), conn->identity.bridge,
                &link_conn_expiries(conn)->anchor, conn->is_outdated, conn->stream.ssl);
        }
    }
}

void
link_host_list_outdated(const struct link_host *host, tls_visit_peer visit, void *owner)
{
    const struct tls_settings *settings = tls_context_settings(host->tls);
    LIST_EACH (const struct link_conn, conn, &host->conns, link) {
        if (conn->state == LINK_CONN_OPEN && conn->is_outdated &&
            tls_session_link(conn->stream.ssl) < settings->link_count) {
            visit(owner, settings->links[tls_session_link(conn->stream.ssl)].name,
                conn->identity.bridge);
        }
    }
}
