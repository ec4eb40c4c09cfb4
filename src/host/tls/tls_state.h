/* SPDX-License-Identifier: Apache-2.0 */
/* tls_state.h - a context from the inside. For host/tls only. */
#ifndef HOST_TLS_TLS_STATE_H
#define HOST_TLS_TLS_STATE_H

#include <string.h>

#include "host/tls/tls.h"
#include "host/tls/tls_bundle.h"
#include "host/tls/tls_chain.h"

/* An own certificate with its key. */
struct tls_own {
    SSL_CTX *ssl;        /* NULL: none */
    struct reason fault; /* of the files; "": none */
    bool is_early;       /* `ssl` is not valid yet */
    bool
        is_stand_in; /* a link's: it is the certificate of `tls`, until the link's own files are good */
    bool is_named; /* by the identity pattern */
    struct tls_expiries expiries;
};

/* A link's settings for dialing a front end. */
struct tls_front {
    SSL_CTX *ssl;        /* NULL: its authorities cannot be read */
    uint64_t digest;     /* of the certificates in `ssl` */
    char *headers;       /* whole lines; NULL: none */
    struct reason fault; /* of the files; "": none */
};

struct tls_link {
    const struct tls_link_settings *settings;
    struct tls_bundle *bundle; /* NULL: the shared one */
    struct tls_own *own;       /* likewise */
    struct tls_front *front;   /* NULL: it has no wss:// address */
};

struct tls_context {
    size_t refs;
    struct tls_settings settings;
    struct tls_link_settings *link_settings;
    STACK_OF(OPENSSL_STRING) * texts; /* of the settings */
    struct wall read_at;
    struct wall next_start;
    struct tls_own own;
    struct tls_bundle *bundle;        /* NULL: there is no shared ca_file */
    bool shares_lists;                /* `bundle` has the shared crl_file, since a link uses it */
    struct tls_bundle *sibling_lists; /* NULL: there is no shared crl_file. It may be `bundle` */
    /* tls.ca_file alone, if it cannot be used together with tls.crl_file; otherwise NULL. */
    struct tls_bundle *authorities;
    struct reason bundle_fault; /* of either */
    struct reason faults;       /* of all shared files */
    struct reason mixed_trust;  /* tls_context_mixes_trust() */
    struct tls_link *links;     /* as settings.links */
    SSL_CTX *front_server;      /* NULL: no link accepts WebSockets */
};

/* What counts for a link; `link` may be NULL. */
static inline const struct tls_bundle *
tls_bundle_of(const struct tls_context *context, const struct tls_link *link)
{
    return link != NULL && link->bundle != NULL ? link->bundle : context->bundle;
}

static inline const struct tls_own *
tls_own_of(const struct tls_context *context, const struct tls_link *link)
{
    return link != NULL && link->own != NULL ? link->own : &context->own;
}

/* tls.c. NULL: there is no such link. */
const struct tls_link *tls_link_named(const struct tls_context *context, struct span name);

/* tls.c: the link with the name and the far side of `other`, which is of another context. NULL: none. */
const struct tls_link *tls_link_like(
    const struct tls_context *context, const struct tls_link *other);

/* Either may be NULL. */
static inline bool
tls_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

/* tls_load.c: whether a bridge with these settings can present the chain. own->ssl is not used. false: own->fault says why. */
MUST_CHECK bool tls_own_check(struct tls_own *own, const struct tls_settings *settings,
    const struct tls_chain *chain, struct wall now);

/* tls_load.c: only the check of the leaf's names. Sets own->is_named. */
MUST_CHECK bool tls_own_check_name(
    struct tls_own *own, const struct tls_settings *settings, const struct tls_chain *chain);

/* tls.c: the certificate that a dialer of the link gets: that of `tls` while the link's own is not loaded. `link` may be NULL. */
const struct tls_own *tls_own_presented(
    const struct tls_context *context, const struct tls_link *link);

/* tls.c: whether a partner that has got `identity` from us accepts `certificate`, which has passed tls_own_check_name(). */
bool tls_own_has_identity(const struct tls_own *own, const struct tls_settings *settings,
    const X509 *certificate, const char *identity);

/* tls_front.c: read what a link needs for front ends. false: no memory. */
MUST_CHECK bool tls_front_read(struct tls_context *context, struct tls_link *link);
void tls_front_free(struct tls_front *front);

/* tls_sibling.c: find the authorities of the shared own certificate, which has been read as `own`. */
void tls_sibling_set_trust(const struct tls_context *context, const struct tls_chain *own);

/* tls_sibling.c: add the direct issuer of that certificate's chain, if the shared authorities in use have it. */
void tls_sibling_add_shared_issuer(const struct tls_context *context);

/* tls_sibling.c: X509_V_OK, or why the peer is no sibling. *identity is set if its certificate names one. */
MUST_CHECK int tls_sibling_verify(
    const struct tls_context *context, X509_STORE_CTX *check, struct tls_identity *identity);

/* tls_session.c: a context with the rules and callbacks of a link. NULL: OpenSSL's error queue says why. */
MUST_CHECK SSL_CTX *tls_session_make_context(void);

/* tls_session.c: the same without the callbacks, which need a session. */
MUST_CHECK SSL_CTX *tls_session_make_plain_context(void);

/* tls_session.c: URIs are compared exactly, DNS names without regard to case. A wildcard is plain text. */
bool tls_has_name(const GENERAL_NAMES *names, const char *wanted);

/* tls_session.c: whom a certificate names by `pattern`. Unless the result is TLS_IDENTITY_OK, *reason is set. */
MUST_CHECK enum tls_identity_result tls_identify(const char *pattern, const X509 *certificate,
    struct span expected, struct tls_identity *identity, struct reason *reason);

#endif
