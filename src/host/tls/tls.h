/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls.h - TLS 1.3 with certificates on both sides, for the links between bridges.
 *
 * A context holds the own certificate and key, and for each link whom it trusts: the authorities that
 * a peer's certificate must lead to (the system's are not asked), the revocations, and the name that
 * the certificate must have (docs/internals/link-sending.md#trust). One context serves both roles.
 * It does not change once it is in use: a reload creates another, and sessions follow to it.
 *
 * Law: TLS 1.3 only; the peer is verified in both roles; ALPN is "mpreg-link/1" on both sides or
 * there is no handshake; no session tickets, no early data. The address at which a peer was found is
 * never compared with its certificate.
 *
 * With a CRL file, every authority in a chain needs a CRL in it that has not run out.
 *
 * Not thread-safe: contexts and sessions belong to one loop.
 */
#ifndef HOST_TLS_TLS_H
#define HOST_TLS_TLS_H

#include "base/instant.h"
#include "base/reason.h"
#include "base/span.h"
#include "core/conn_cause.h"
#include "host/tls/tls_expiry.h"
#include "host/tls/tls_identity.h"
#include "host/tls/tls_list.h"

#define TLS_ALPN         "mpreg-link/1"
#define TLS_ALPN_SIBLING "mpreg-sibling/1"

struct ssl_st; /* OpenSSL's SSL */
struct tls_context;

enum tls_role {
    TLS_ROLE_DIAL = 0,
    TLS_ROLE_ACCEPT,
};

struct tls_link_settings {
    const char *name;
    const char *federation;
    const char *bridge; /* NULL: any */
    const char
        *ca_file; /* NULL: the shared one, and its revocation lists unless there is a crl_file */
    const char *crl_file;
    const char *identity;  /* a URI or DNS name; NULL: by the identity pattern */
    const char *cert_file; /* NULL, and key_file too: the shared ones */
    const char *key_file;
    bool refuses_dials;
    /* Links through HTTPS front ends: tls_front.h. */
    bool accepts_wss;
    bool dials_wss;
    const char *wss_ca_file;      /* NULL: the system's authorities */
    const char *wss_headers_file; /* NULL: none */
    const char *wss_cert_file; /* NULL, and wss_key_file too: the link's own, if it is asked for */
    const char *wss_key_file;
};

struct tls_settings {
    const char *cert_file;  /* PEM: the own certificate and intermediate ones, in any order */
    const char *key_file;   /* PEM, not encrypted */
    const char *ca_file;    /* PEM, one or more; NULL: each link has its own */
    const char *crl_file;   /* PEM, one or more; NULL: revocation is not checked */
    const char *identity;   /* pattern; NULL: TLS_IDENTITY_DEFAULT */
    const char *federation; /* what the own certificate must name; NULL: not checked */
    const char *bridge;     /* likewise; NULL: any */
    const struct tls_link_settings *links;
    size_t link_count;
};

/*
 * Read the files. `now` judges the own certificate, the authorities and the CRLs.
 *
 * NULL: no link could work; *reason names the file, what is wrong with it and what to do. For the files of
 * single links see tls_context_link_faults().
 */
MUST_CHECK struct tls_context *tls_context_create(
    const struct tls_settings *settings, struct wall now, struct reason *reason);

/* Read the files of `context` again, in any thread, whatever is wrong with them. NULL: no memory. */
MUST_CHECK struct tls_context *tls_context_reread(
    const struct tls_context *context, struct wall now);

/*
 * Before `context` takes the place of `previous`: keep own certificates and shared authorities whose files are bad, and
 * everything whose successor is not valid yet. The authorities of a link are not kept when its files are bad.
 */
void tls_context_inherit(struct tls_context *context, const struct tls_context *previous);

struct tls_context *tls_context_ref(struct tls_context *context);

/* NULL is allowed. */
void tls_context_unref(struct tls_context *context);

/* The context's own copy. Links are sorted by name; `link` below is an index into them. */
const struct tls_settings *tls_context_settings(const struct tls_context *context);

/* SIZE_MAX: there is no such link. */
size_t tls_context_find_link(const struct tls_context *context, struct span name);

/* The error message for the files under `tls`, which the links share. NULL: they have no error. */
const char *tls_context_fault(const struct tls_context *context);

/* The error messages for one link's files: at most one each for its trust, its own certificate and its wss_ files. */
struct tls_link_faults {
    size_t count;
    const char *texts[3];
};
struct tls_link_faults tls_context_link_faults(const struct tls_context *context, struct span name);

/* Why a revocation list of the link cannot be used, although its file is in use. NULL: all can. */
const char *tls_context_link_warning(const struct tls_context *context, struct span name);
/* The same for a shared `crl_file` that only siblings use. */
const char *tls_context_sibling_warning(const struct tls_context *context);

/* The fault that leaves a link without its trust or its own certificate, unlike a refused renewal or a file for wss. NULL: there is none. */
const char *tls_context_link_fatal_fault(const struct tls_context *context, struct span name);

/* Why the link does not present the certificate in its own `cert_file`. NULL: it does, or has no such file. */
const char *tls_context_link_own_fault(const struct tls_context *context, struct span name);

/* Whether the link has a certificate to present, its own or the shared one. */
bool tls_context_link_has_certificate(const struct tls_context *context, struct span name);

/* When something in the files becomes valid, so that they should be read again. .ns == INT64_MAX: never. */
struct wall tls_context_next_start(const struct tls_context *context);

/* Whether several federations share several authorities, each of which can speak for all of them. *warning says where. */
bool tls_context_mixes_trust(const struct tls_context *context, struct reason *warning);

/* Whether the shared own certificate matches the identity pattern. If not, far bridges need an `identity` for it. */
bool tls_context_names_itself(const struct tls_context *context);

/* The contents of the shared files, or of the files of one link (tls_list.h). */
void tls_context_list(const struct tls_context *context, tls_visit visit, void *owner);
void tls_context_list_link(
    const struct tls_context *context, size_t link, tls_visit visit, void *owner);

/*
 * What ends first in each own chain, and last among the authorities and revocation lists of each file: no peer can be
 * verified after that. `connected`, by link, leaves out those whose session knows better; NULL: none.
 */
void tls_context_list_expiries(
    const struct tls_context *context, const bool *connected, tls_visit_expiry visit, void *owner);

/* The expired list in the link's own `crl_file` that has refused a peer. `end` is 0 if there is none. */
struct tls_expiry tls_context_refusing_list(const struct tls_context *context, size_t link);

/* Whether both have the same certificates, authorities and revocation lists. */
bool tls_context_same(const struct tls_context *a, const struct tls_context *b);

/* Whether both present the same certificate on this link. An empty name stands for `tls.cert_file`. */
bool tls_context_same_own(
    const struct tls_context *a, const struct tls_context *b, struct span link);

/* A digest of the authorities and revocation lists of a link; empty: there is no such link. */
struct span tls_context_trust_digest(const struct tls_context *context, struct span link);

/* ---- Sessions ---- */

/* One session, without a BIO yet. It holds a reference to its context. NULL: no memory. Freed with SSL_free(). */
MUST_CHECK struct ssl_st *tls_session_create(struct tls_context *context, enum tls_role role);

/* A session that accepts only a bridge of our own federation, and after its handshake the name of that bridge. */
MUST_CHECK struct ssl_st *tls_session_create_sibling(
    struct tls_context *context, enum tls_role role);
const char *tls_session_sibling(const struct ssl_st *ssl);

/* Before the handshake of a dial: only the trust of this link counts. false: *reason says why it cannot be dialed. */
MUST_CHECK bool tls_session_set_link(struct ssl_st *ssl, struct span link, struct reason *reason);

/* The link whose authorities have verified the peer, in the session's context. SIZE_MAX: none. */
size_t tls_session_link(const struct ssl_st *ssl);

/* Whether the peer has named itself as a bridge of a federation that has no link here. Nothing proves that name. */
bool tls_session_lacks_link(const struct ssl_st *ssl);

/* The link of the federation that the peer's hello has named, or NULL. Nothing proves that claim either. */
const char *tls_session_claimed_link(const struct ssl_st *ssl);

/* The bridge that it has named, equally unproven. Empty: none, or one of another federation than the session's link. */
struct span tls_session_claimed_bridge(const struct ssl_st *ssl);

/*
 * After the handshake: who is the peer? `expected` is the federation it must name, empty: any.
 *
 * true: *identity is filled in. false: *reason says why the session does not do: no agreement on
 * the protocol, a certificate that names no, another or more than one federation or bridge, or a link
 * that accepts no dials. If *identity fits a link of an acceptor, that link's authorities have verified it.
 */
MUST_CHECK bool tls_session_identify(const struct tls_context *context, const struct ssl_st *ssl,
    struct span expected, struct tls_identity *identity, struct reason *reason);

enum tls_standing {
    TLS_STANDING_GOOD = 0,
    TLS_STANDING_NO_LINK,    /* its link is gone or leads elsewhere now, or it never had one */
    TLS_STANDING_DISTRUSTED, /* revoked, its authority is gone, or the link expects another name */
};

/*
 * Move a session, in any state, to a newer context, and judge its peer by that. *reason says what is not good. A chain that
 * has only expired is good here: see tls_session_expiries().
 */
MUST_CHECK enum tls_standing tls_session_follow(
    struct ssl_st *ssl, struct tls_context *context, struct reason *reason);

/* After the handshake: whether the session has presented what its link would present now. */
bool tls_session_has_present_certificate(struct ssl_st *ssl);

/* What ends first in the peer's verified chain and among its revocation lists. */
const struct tls_expiries *tls_session_expiries(const struct ssl_st *ssl);

/* The end of the peer's certificate. After a handshake only. */
struct wall tls_session_peer_expiry(const struct ssl_st *ssl);

/*
 * Why the last call on `ssl` failed, from its verify result and from OpenSSL's error queue, which
 * is emptied: "certificate verify failed: certificate has expired".
 */
enum conn_cause tls_session_explain(const struct ssl_st *ssl, struct reason *reason);

/* Why tls_session_set_link(), tls_session_identify() or tls_session_follow() has refused. */
enum conn_cause tls_session_cause(const struct ssl_st *ssl);

/* The link whose authorities have refused the peer's certificate in the handshake, or NULL. */
const char *tls_session_refusing_link(const struct ssl_st *ssl);

/* The federation that a sibling's certificate names, unverified. Empty: ours, or none. */
const char *tls_session_sibling_federation(const struct ssl_st *ssl);

#endif
