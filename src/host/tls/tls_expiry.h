/* SPDX-License-Identifier: Apache-2.0 */
/* tls_expiry.h - when a certificate or revocation list in use ends, and whether that is soon. */
#ifndef HOST_TLS_TLS_EXPIRY_H
#define HOST_TLS_TLS_EXPIRY_H

#include "host/tls/tls_list.h"

/* The log and `mpregctl doctor` warn no earlier than this. */
#define TLS_WARNING_NS (UINT64_C(30) * 86400 * SEC_NS)

struct tls_expiry {
    enum tls_item_kind kind;
    const char *link;       /* NULL: it belongs to the program, not to one link */
    bool of_peer;           /* it is part of the check of a far bridge */
    bool of_authority_file; /* no connection has shown it */
    bool is_further; /* another one of its link, side and kind ends no later, and is listed too */
    char name[TLS_ITEM_NAME_SIZE]; /* the subject; of a revocation list the issuer */
    char serial[TLS_ITEM_SERIAL_SIZE];
    struct wall start;
    struct wall end;
};

/* For an authority that is not known to be a partner's. `mpregctl cert renew` renews no authority. */
#define TLS_AUTHORITY_REMEDY                                                                       \
    "unless the file has a later version, get the authority's successor, or replace your own: "    \
    "docs/tasks/certificates.md#replace-the-authority"

typedef void (*tls_visit_expiry)(void *owner, const struct tls_expiry *expiry);

/* One item of each kind. Zero is the empty set. */
struct tls_expiries {
    struct tls_expiry of[TLS_ITEM_REVOCATIONS + 1];
    struct tls_expiry anchor; /* of a verified chain: the trusted authority at which it ends */
};

struct ssl_st; /* OpenSSL's SSL */

/* `is_outdated`: the connection was made with a certificate of ours that has been replaced since. `session` is that of the connection. */
typedef void (*tls_visit_anchor)(void *owner, const char *link, const char *bridge,
    const struct tls_expiry *anchor, bool is_outdated, const struct ssl_st *session);

typedef void (*tls_visit_peer)(void *owner, const char *link, const char *bridge);

/* Two tls_visit functions for a struct tls_expiries: keep the item of each kind that ends first, or last. */
void tls_expiries_keep_first(void *expiries, const struct tls_item *item);
void tls_expiries_keep_last(void *expiries, const struct tls_item *item);

/* The earliest end; .ns == INT64_MAX: there is none. */
struct wall tls_expiries_end(const struct tls_expiries *expiries);

/* Visit one item, or all of a set, with `link` and `of_peer` filled in. An item without an end is left out. */
void tls_expiry_list(
    struct tls_expiry expiry, const char *link, bool of_peer, tls_visit_expiry visit, void *owner);
void tls_expiries_list(const struct tls_expiries *expiries, const char *link, bool of_peer,
    tls_visit_expiry visit, void *owner);

/*
 * Whether at most `limit_ns` and at most a tenth of the lifetime is left. Automatic issuers renew before that, so a healthy
 * short-lived certificate never ends soon.
 */
bool tls_ends_soon(struct wall start, struct wall end, struct wall now, uint64_t limit_ns);

/*
 * Whether a warning is due that was not due at `before` (INT64_MIN: never asked): when it begins to end soon, again 7 days
 * and 1 day ahead, and when it has ended.
 */
bool tls_must_warn(struct wall start, struct wall end, struct wall before, struct wall now);

#endif
