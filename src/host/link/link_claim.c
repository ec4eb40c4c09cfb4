/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_claim.c - a link that takes several bridges of its federation.
 *
 * The engine has a session for each, "eu", "eu~2" and so on, and each dials by itself. Here a session skips the addresses that
 * others are connected to. Two addresses may still lead to one bridge, or that bridge may have dialed us. The handshake shows
 * it, and the second connection ends before READY: after that the far side would let it replace the first.
 *
 * An address that has led to several bridges is a balancer. A wss:// address may be one, and so
 * may any other if the partner has more bridges than addresses.
 * Any session may dial such an address while the engine seeks a further bridge.
 */

#include <string.h>

#include "base/minmax.h"
#include "host/link/link_conn.h"

/* Addresses that are remembered. Beyond that, all are forgotten. */
#define PLACES_MAX (8 * (size_t)LINK_LINKS_MAX)

/* The bridges that handshakes have found at one address. */
struct place {
    uint64_t id;
    uint64_t bridges[8]; /* hashes of the latest names; 0: none */
    size_t bridge_count;
    struct {
        uint64_t member; /* a hash of its session's name; 0: that session has dialed since */
        size_t address_asked;
        size_t address_reached;
    } kept; /* the last dial that was kept here */
};

static uint64_t
hash_of(const char *text)
{
    return hash_bytes(&(struct hash_key){ .k0 = 0 }, span_from_text(text)) | 1;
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

/* ---- Balancers ---- */

void
link_claim_init(struct link_host *host)
{
    buf_init(&host->places, host->mem, PLACES_MAX * sizeof(struct place));
}

static struct place *
find_place(const struct link_host *host, uint64_t id)
{
    struct place *places = (void *)host->places.data;
    for (size_t i = 0; i < host->places.size / sizeof(*places); i++) {
        if (places[i].id == id) {
            return &places[i];
        }
    }
    return NULL;
}

static void
note_bridge(const struct link_conn *conn)
{
    struct buf *places = &conn->host->places;
    struct place *place = find_place(conn->host, conn->setup.place);
    uint64_t bridge = hash_of(conn->identity.bridge);
    if (place == NULL) {
        const struct place first = {
            .id = conn->setup.place, .bridges = { bridge }, .bridge_count = 1
        };
        if (places->overflowed) {
            buf_reset(places);
        }
        buf_add(places, span_from(&first, sizeof(first)));
        return;
    }
    for (size_t i = 0; i < COUNT_OF(place->bridges); i++) {
        if (place->bridges[i] == bridge) {
            return;
        }
    }
    place->bridges[place->bridge_count++ % COUNT_OF(place->bridges)] = bridge;
}

static bool
is_held_by_other_session(const struct link_conn *conn, uint64_t bridge)
{
    LIST_EACH (const struct link_conn, other, &conn->host->conns, link) {
        if (is_sibling(conn, other) && !is_same_member(conn, other) &&
            link_conn_is_identified(other) && hash_of(other->identity.bridge) == bridge) {
            return true;
        }
    }
    return false;
}

/* The link's addresses. The name being dialed counts once for each IP address of one family. */
static size_t
count_addresses(const struct link_conn *conn, const struct link_options *link)
{
    size_t v4 = 0;
    for (size_t i = 0; i < conn->place_count; i++) {
        v4 += conn->places[i].any.sa_family == AF_INET;
    }
    bool is_of_proxy = conn->setup.state == LINK_SETUP_RESPONSE;
    size_t of_name = is_of_proxy ? 1 : (size_t)max_u64(v4, conn->place_count - v4);
    return link->address_count + (of_name > 1 ? of_name - 1 : 0);
}

/* Whether an address may lead to a bridge for this dial, although `holder` is connected there. */
static bool
may_lead_elsewhere(const struct link_conn *conn, const struct link_conn *holder, uint64_t id)
{
    const struct link_config *config = &conn->host->config;
    uint32_t sought =
        config->count_sought == NULL ? 1 : config->count_sought(config->engine, conn->setup.member);
    const struct place *place = find_place(conn->host, id);
    /* An identified holder may have no record: its link took one bridge, or the table was reset. */
    if (sought == 0 || (place == NULL && !link_conn_is_identified(holder))) {
        return false;
    }
    bool is_balancer = place != NULL && place->bridge_count > 1;
    for (size_t i = 0; is_balancer && i < COUNT_OF(place->bridges); i++) {
        if (place->bridges[i] != 0 && !is_held_by_other_session(conn, place->bridges[i])) {
            return true;
        }
    }
    const struct link_options *link =
        link_host_options(conn->host, span_from_text(conn->setup.link));
    if (link == NULL) {
        return false;
    }
    /* If each bridge seems to have an address of its own, only the free ones are dialed. */
    if (conn->setup.path[0] == '\0') {
        return sought > 1 &&
               (count_addresses(conn, link) < sought || holder->setup.has_two_addresses);
    }
    return link->address_count == 1 || link->address_count < sought ||
           holder->setup.alias_count > 0;
}

/* ---- Redials ---- */

static void
note_kept_dial(const struct link_conn *conn, const struct link_options *link)
{
    const struct link_setup *setup = &conn->setup;
    struct place *place = setup->takes_many ? find_place(conn->host, setup->place) : NULL;
    if (place != NULL && link->address_count > 0) {
        place->kept.member = hash_of(setup->member);
        place->kept.address_asked = setup->address_asked;
        place->kept.address_reached =
            (setup->address_first + setup->addresses_tried - 1) % link->address_count;
    }
}

size_t
link_claim_choose_first(const struct link_conn *conn)
{
    struct place *places = (void *)conn->host->places.data;
    uint64_t member = hash_of(conn->setup.member);
    size_t asked = conn->setup.address_asked;
    for (size_t i = 0; i < conn->host->places.size / sizeof(*places); i++) {
        if (places[i].kept.member == member) {
            places[i].kept.member = 0;
            return places[i].kept.address_asked == asked ? places[i].kept.address_reached : asked;
        }
    }
    return asked;
}

/* ---- Claims ---- */

/* The open connection of this dial's session, or NULL. With one, the dial is a move. */
static const struct link_conn *
find_held(const struct link_conn *conn)
{
    LIST_EACH (const struct link_conn, other, &conn->host->conns, link) {
        if (is_sibling(conn, other) && is_same_member(conn, other) &&
            other->state == LINK_CONN_OPEN) {
            return other;
        }
    }
    return NULL;
}

/* Whether another connection of the link keeps a dial from an address. */
static bool
excludes(const struct link_conn *other, const struct link_conn *conn, uint64_t place)
{
    /* A session that dials while it is connected moves, and must reach the same bridge. */
    if (is_same_member(conn, other)) {
        return !is_at(other, place) && !other->setup.is_displaced;
    }
    if (!is_at(other, place) || may_lead_elsewhere(conn, other, place)) {
        return false;
    }
    /* A move does not yield to a search that may hang: it would take the address for that of another bridge. */
    return link_conn_is_identified(other) || find_held(other) != NULL || find_held(conn) == NULL;
}

bool
link_claim_claim(struct link_conn *conn, const char *address)
{
    uint64_t place = hash_of(address) ^ hash_of(conn->setup.link) << 1;
    LIST_EACH (const struct link_conn, other, &conn->host->conns, link) {
        if (conn->setup.takes_many && is_sibling(conn, other) && excludes(other, conn, place)) {
            conn->setup.has_skipped |= other->state == LINK_CONN_OPEN;
            conn->setup.has_yielded |= other->state != LINK_CONN_OPEN;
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

/* A move that has reached another federation is kept, so that the engine reports it. */
static bool
may_hold(const struct link_conn *conn)
{
    const struct link_config *config = &conn->host->config;
    const struct link_conn *held = conn->dialed ? find_held(conn) : NULL;
    bool is_stranger =
        held != NULL && strcmp(conn->identity.federation, held->identity.federation) != 0;
    return !conn->dialed || config->may_hold == NULL || is_stranger ||
           config->may_hold(config->engine, conn->setup.member, conn->identity.bridge);
}

static bool
has_open_sibling(const struct link_conn *conn)
{
    LIST_EACH (const struct link_conn, other, &conn->host->conns, link) {
        if (is_sibling(conn, other) && other->state == LINK_CONN_OPEN) {
            return true;
        }
    }
    return false;
}

static bool
is_needed(const struct link_conn *conn)
{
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
            holder->has_two_addresses |= other->dialed && holder->place != conn->setup.place &&
                                         (conn->address[0] == '[') == (other->address[0] == '[');
            return false;
        }
        if (other->state == LINK_CONN_ADMITTING && ours_survives) {
            return false;
        }
    }
    return true;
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
    if (link->takes_many && conn->dialed) {
        note_bridge(conn);
    }
    if ((!link->takes_many || is_needed(conn)) && may_hold(conn)) {
        note_kept_dial(conn, link);
        return true;
    }
    conn->outcome = LINK_HANDSHAKE_SILENT;
    if (conn->dialed) {
        /* In TLS 1.3 the listener judges our certificate after our handshake has ended, so it may yet refuse the other session's dial. */
        conn->setup.has_yielded |= !has_open_sibling(conn);
        /* The listener needs the end of our handshake, or it takes us for a stranger. */
        link_close(conn, "");
    } else {
        link_conn_drop(conn, CONN_CAUSE_NONE, "");
    }
    return false;
}
