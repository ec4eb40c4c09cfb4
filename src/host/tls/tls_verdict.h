/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_verdict.h - whether an own certificate can work. --check and all verbs of mpregctl ask here, so they name the same cause.
 *
 * The verdict is stricter than a start: a daemon also runs with a certificate that only its peers refuse. A certificate that is
 * not valid yet passes.
 */
#ifndef HOST_TLS_TLS_VERDICT_H
#define HOST_TLS_TLS_VERDICT_H

#include "host/tls/tls.h"
#include "host/tls/tls_peer.h"

/* A format, for the file and the host. */
#define TLS_VERDICT_WRONG_HOST                                                                     \
    "certificate %s is not issued for %s, so clients refuse it; issue one for that address"

/* A bridge, as far as its certificates depend on it. */
struct tls_verdict_bridge {
    struct tls_settings settings; /* without links */
    const char *config_file;      /* own-authority.pem and authority/ca.pem are beside it */
    const char *authority_file;   /* one more file that may have our authority; or NULL */
    struct span announced;        /* PEM: the authorities that partners were asked to trust */
    const char *destination;      /* the file whose place the certificate will take; or NULL */
    bool key_is_optional;
    bool allows_unknown_root;
    struct wall now;
};

/*
 * A certificate for links: its key, names, usages and chain. If own-authority.pem exists, a shared certificate in BRIDGE.pem must
 * lead to a known authority. false: *reason names the file, the cause and what to do.
 */
MUST_CHECK bool tls_verdict_for_links(const struct tls_verdict_bridge *bridge,
    const char *cert_file, const char *key_file, struct reason *reason);

/* The same for each certificate of this key in the file that is not valid yet, at its start. The present one works, so false is only a *warning. */
MUST_CHECK bool tls_verdict_for_successors(const struct tls_verdict_bridge *bridge,
    const char *cert_file, const char *key_file, struct reason *warning);

/* The first time later than `after` at which another certificate of this key begins in the file. .ns == INT64_MAX: there is none. */
struct wall tls_verdict_next_successor(
    const char *cert_file, const char *key_file, struct wall after);

/* Whether a partner that expects `identity` finds it in the certificate of `own` at `now`. The faults that tls_verdict_for_links() finds pass. */
bool tls_verdict_has_identity(
    const struct tls_settings *own, const char *identity, struct wall now);

enum tls_verdict_trust {
    TLS_VERDICT_NO_OBJECTION = 0, /* also for the faults that tls_verdict_for_links() finds */
    TLS_VERDICT_UNKNOWN,          /* *reason ends with "leads to no valid authority" */
    TLS_VERDICT_WEAK,             /* a key or signature of the chain; *reason says which */
};

/* A certificate for links, as a partner judges it that has the authorities in `trusted`, which is PEM. */
MUST_CHECK enum tls_verdict_trust tls_verdict_for_partner(const char *cert_file,
    const char *key_file, struct span trusted, struct wall now, struct reason *reason);

/* The files of cluster.tls or admin.tls. false: likewise. */
MUST_CHECK bool tls_verdict_for_port(
    const struct tls_peer_files *files, struct wall now, struct reason *reason);

/* How a port's certificate is used. */
struct tls_verdict_use {
    bool serves;
    bool dials;          /* peers that it dials check it */
    bool shares_ca_file; /* peers are expected to trust what its own ca_file has */
    const char *address; /* the one IP address that clients reach; or NULL */
};

/*
 * Check a port's certificate for faults that make peers refuse it. What peers trust is not known here, so false is
 * only a warning; *reason names the file, the cause and what to do. The faults that tls_verdict_for_port() finds pass.
 */
MUST_CHECK bool tls_verdict_for_peers(const struct tls_peer_files *files,
    const struct tls_verdict_use *use, struct wall now, struct reason *reason);

/* Whether libcurl can load all authorities of this file. false: *reason names the file and the cause. */
MUST_CHECK bool tls_verdict_for_webhook(const char *ca_file, struct reason *reason);

/* false: `file`, which may be NULL, has certificates, and a part in a format that is skipped. *reason says which. */
MUST_CHECK bool tls_verdict_is_read_whole(const char *file, struct reason *reason);

/* false: the certificate can be read, and is not issued for `host`, a name or an address. */
bool tls_verdict_names_host(const struct tls_peer_files *files, const char *host);

/* An authority's key must fit its certificate. An unreadable key passes: it may be kept elsewhere. false: *reason says why. */
MUST_CHECK bool tls_verdict_for_authority(
    const char *cert_file, const char *key_file, struct reason *reason);

#endif
