/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_session.c - the handshake of a link: which link a peer belongs to, and whether that link trusts it.
 *
 * Start at verify_peer(). The names in a certificate only select links; each link then verifies the chain by its own
 * authorities. Both sides also state "FEDERATION/BRIDGE" in a private TLS extension. That claim proves nothing: it lets an
 * acceptor choose its certificate, and tells replicas apart that share one identity.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include <openssl/err.h>

#include "host/tls/tls_cause.h"
#include "host/tls/tls_state.h"

/* From the range for private use (RFC 8446, section 11). */
#define EXTENSION_CLAIM 0xff4du
#define CLAIM_PATTERN   "{federation}/*"

static_assert(sizeof(TLS_ALPN) - 1 < 256, "ALPN names have one byte of length");

struct session {
    struct tls_context *context;
    const struct tls_link *link; /* in `context`; NULL: none, or not known yet */
    bool is_verified;
    bool is_sibling;
    bool lacks_link;
    bool
        has_expired_list; /* the peer was refused for that; OpenSSL's verify result says "no list" */
    enum conn_cause cause;
    struct reason_escaped sibling_issuer;     /* of the certificate that a sibling has presented */
    struct reason_escaped sibling_federation; /* that it names, unverified; empty: ours, or none */
    struct tls_identity claim;                /* of the peer; empty texts: it has made none */
    char own_claim[2 * (TLS_IDENTITY_NAME_MAX + 1)];
    struct tls_expiries expiries;
};

static CRYPTO_ONCE session_index_once = CRYPTO_ONCE_STATIC_INIT;
static int session_index;

static void
free_session(void *ssl, void *data, CRYPTO_EX_DATA *all, int index, long number, void *pointer)
{
    struct session *session = data;
    (void)ssl, (void)all, (void)index, (void)number, (void)pointer;
    if (session != NULL) {
        tls_context_unref(session->context);
        OPENSSL_free(session);
    }
}

static void
make_session_index(void)
{
    session_index = SSL_get_ex_new_index(0, NULL, NULL, NULL, free_session);
}

static int
get_session_index(void)
{
    CHECK(
        CRYPTO_THREAD_run_once(&session_index_once, make_session_index) == 1 && session_index >= 0);
    return session_index;
}

static struct session *
session_of(const SSL *ssl)
{
    return SSL_get_ex_data(ssl, get_session_index());
}

static struct wall
wall_now(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (struct wall){ .ns = (int64_t)now.tv_sec * (int64_t)SEC_NS };
}

/* ---- Names ---- */

static void
say_unidentified(
    enum tls_identity_result result, const char *pattern, struct span uri, struct reason *reason)
{
    switch (result) {
    case TLS_IDENTITY_OK:
    case TLS_IDENTITY_OTHER:
        break;
    case TLS_IDENTITY_NONE:
        reason_set(reason, "certificate names no federation: URI %s does not match %s",
            uri.size == 0 ? "(none)" : reason_escape(uri).text, pattern);
        break;
    case TLS_IDENTITY_AMBIGUOUS:
        reason_set(
            reason, "certificate names more than one bridge or federation; issue one for each");
        break;
    }
}

enum tls_identity_result
tls_identify(const char *pattern, const X509 *certificate, struct span expected,
    struct tls_identity *identity, struct reason *reason)
{
    struct span uris[TLS_FILES_URIS_MAX];
    GENERAL_NAMES *names = NULL;
    size_t count = tls_files_uris(certificate, &names, uris);
    if (count == SIZE_MAX) {
        GENERAL_NAMES_free(names);
        reason_set(reason, "certificate has an unreadable subjectAltName or more than %zu URIs",
            TLS_FILES_URIS_MAX);
        return TLS_IDENTITY_AMBIGUOUS;
    }
    enum tls_identity_result result =
        tls_identity_choose(span_from_text(pattern), expected, uris, count, identity);
    if (result == TLS_IDENTITY_OTHER) {
        reason_set(reason, "certificate names federation %s, expected %s",
            reason_escape(span_from_text(identity->federation)).text, reason_escape(expected).text);
    } else {
        say_unidentified(result, pattern, count == 0 ? SPAN_NONE : uris[0], reason);
    }
    GENERAL_NAMES_free(names);
    return result;
}

/* What a peer's certificate says, read once for all links. */
struct names {
    GENERAL_NAMES *alternative;
    struct tls_identity by_pattern; /* empty texts: none, because of */
    struct reason fault;
};

static void
read_names(const struct session *session, const X509 *certificate, struct span expected,
    struct names *names)
{
    names->alternative = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    if (tls_identify(session->context->settings.identity, certificate, expected, &names->by_pattern,
            &names->fault) != TLS_IDENTITY_OK) {
        memset(&names->by_pattern, 0, sizeof(names->by_pattern));
    }
}

bool
tls_has_name(const GENERAL_NAMES *names, const char *wanted)
{
    int type = strchr(wanted, ':') != NULL ? GEN_URI : GEN_DNS;
    size_t size = strlen(wanted);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type != type || (size_t)ASN1_STRING_length(name->d.ia5) != size) {
            continue;
        }
        const char *text = (const char *)ASN1_STRING_get0_data(name->d.ia5);
        if ((type == GEN_URI ? memcmp(text, wanted, size) : strncasecmp(text, wanted, size)) == 0) {
            return true;
        }
    }
    return false;
}

static bool
leads_to(const struct tls_link_settings *link, const struct tls_identity *identity)
{
    return strcmp(link->federation, identity->federation) == 0 &&
           (link->bridge == NULL || strcmp(link->bridge, identity->bridge) == 0);
}

static const struct tls_link *
find_link_to(const struct tls_context *context, const struct tls_identity *identity)
{
    for (size_t i = 0; i < context->settings.link_count; i++) {
        if (leads_to(context->links[i].settings, identity)) {
            return &context->links[i];
        }
    }
    return NULL;
}

/* Find the peer's federation and bridge. false: its certificate lacks the link's `identity`, or the peer does not name its bridge. */
static bool
name_peer(const struct session *session, const struct tls_link *link, const struct names *names,
    struct tls_identity *identity)
{
    const struct tls_link_settings *settings = link == NULL ? NULL : link->settings;
    if (settings != NULL && settings->identity != NULL &&
        !tls_has_name(names->alternative, settings->identity)) {
        return false;
    }
    *identity = names->by_pattern;
    if (settings == NULL || settings->identity == NULL ||
        strcmp(identity->federation, settings->federation) == 0) {
        return identity->federation[0] != '\0';
    }
    *identity = session->claim;
    return identity->federation[0] != '\0';
}

/* The engine finds the link of an accepted connection by *identity, so that must lead to the link that verified it. */
static bool
identify_peer(
    const SSL *ssl, struct span expected, struct tls_identity *identity, struct reason *reason)
{
    struct session *session = session_of(ssl);
    const struct tls_link_settings *link = session->link == NULL ? NULL : session->link->settings;
    struct names names;
    read_names(session, SSL_get0_peer_certificate(ssl), expected, &names);
    bool is_named = name_peer(session, session->link, &names, identity);
    bool is_accepted = link != NULL && SSL_is_server(ssl) == 1;
    GENERAL_NAMES_free(names.alternative);
    if (!is_named && link != NULL && link->identity != NULL) {
        session->cause = CONN_CAUSE_WRONG_IDENTITY;
        reason_set(reason, "certificate does not have the name %s", link->identity);
    } else if (!is_named) {
        session->cause = CONN_CAUSE_WRONG_IDENTITY;
        *reason = names.fault;
    } else if (is_accepted && !leads_to(link, identity)) {
        session->cause = CONN_CAUSE_WRONG_BRIDGE;
        reason_set(reason,
            "certificate names bridge %s of federation %s, which this link does not lead to",
            identity->bridge, identity->federation);
    } else if (is_accepted && link->refuses_dials) {
        session->cause = CONN_CAUSE_NO_ACCEPT;
        reason_set(reason, "the link to federation %s has accept: false; only this side dials",
            link->federation);
    } else {
        return true;
    }
    return false;
}

/* ---- The handshake ---- */

static int
verify_for_link(
    struct session *session, const struct tls_link *link, const struct tls_presented *peer)
{
    const struct wall now = wall_now();
    return tls_bundle_verify(tls_bundle_of(session->context, link), peer, &now, &session->expiries);
}

/* Several links may expect one name: two Istio meshes both issue spiffe://cluster.local/ns/... */
static int
find_and_verify(struct session *session, const struct tls_presented *peer)
{
    const struct tls_context *context = session->context;
    struct names names;
    struct tls_identity identity;
    int verdict = X509_V_ERR_UNSPECIFIED;
    read_names(session, peer->certificate, SPAN_NONE, &names);
    for (size_t i = 0; verdict != X509_V_OK && i < context->settings.link_count; i++) {
        const struct tls_link *link = &context->links[i];
        if (name_peer(session, link, &names, &identity) && leads_to(link->settings, &identity)) {
            session->link = link;
            verdict = verify_for_link(session, link, peer);
        }
    }
    if (session->link == NULL) {
        /* It is refused in any case, but a peer with a trusted chain is told why. */
        const struct tls_identity *named =
            names.by_pattern.federation[0] != '\0' ? &names.by_pattern : &session->claim;
        session->link = find_link_to(context, named);
        session->lacks_link = session->link == NULL && named->federation[0] != '\0';
        verdict = verify_for_link(session, session->link, peer);
    }
    GENERAL_NAMES_free(names.alternative);
    return verdict;
}

static bool
has_protocol(const SSL *ssl, const char *name)
{
    const unsigned char *protocol;
    unsigned size;
    SSL_get0_alpn_selected(ssl, &protocol, &size);
    return span_is(span_from(protocol, size), name);
}

/* Keep what explains the refusal of a sibling's certificate. */
static void
note_sibling(struct session *session, const X509 *certificate)
{
    const struct tls_settings *own = &session->context->settings;
    struct tls_identity named;
    struct reason ignored;
    session->sibling_issuer = tls_list_name(X509_get_issuer_name(certificate));
    if (tls_identify(own->identity, certificate, SPAN_NONE, &named, &ignored) == TLS_IDENTITY_OK &&
        !span_is(span_from_text(own->federation), named.federation)) {
        session->sibling_federation = reason_escape(span_from_text(named.federation));
    }
}

static int
verify_peer(X509_STORE_CTX *check, void *unused)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx());
    struct session *session = session_of(ssl);
    const struct tls_presented peer = { .certificate = X509_STORE_CTX_get0_cert(check),
        .chain = X509_STORE_CTX_get0_untrusted(check),
        .is_client = SSL_is_server(ssl) == 1 };
    (void)unused;
    int verdict = X509_V_ERR_INVALID_PURPOSE;
    if (!session->is_sibling) {
        verdict = session->link != NULL ? verify_for_link(session, session->link, &peer)
                                        : find_and_verify(session, &peer);
    } else if (has_protocol(ssl, TLS_ALPN_SIBLING)) {
        note_sibling(session, peer.certificate);
        verdict = tls_sibling_verify(session->context, check, &session->claim);
    }
    session->is_verified = verdict == X509_V_OK;
    /* For an expired list, OpenSSL would tell the peer that its certificate has expired. Send the alert of a missing list instead. */
    session->has_expired_list = verdict == X509_V_ERR_CRL_HAS_EXPIRED;
    X509_STORE_CTX_set_error(
        check, session->has_expired_list ? X509_V_ERR_UNABLE_TO_GET_CRL : verdict);
    return session->is_verified;
}

/* NOLINTBEGIN(readability-function-size) */
/* The signature is OpenSSL's. */
static int
write_claim(SSL *ssl, unsigned type, unsigned message, const unsigned char **data, size_t *size,
    X509 *certificate, size_t depth, int *alert, void *unused)
{
    const struct session *session = session_of(ssl);
    (void)type, (void)message, (void)certificate, (void)depth, (void)alert, (void)unused;
    *data = (const unsigned char *)session->own_claim;
    *size = strlen(session->own_claim);
    return *size > 0;
}
/* NOLINTEND(readability-function-size) */

/* A malformed claim counts as none. */
static void
read_claim(struct session *session, struct span text)
{
    if (!tls_identity_federation(SPAN(CLAIM_PATTERN), text, &session->claim)) {
        memset(&session->claim, 0, sizeof(session->claim));
    }
}

/* NOLINTBEGIN(readability-function-size) */
/* The signature is OpenSSL's. */
static int
parse_claim(SSL *ssl, unsigned type, unsigned message, const unsigned char *data, size_t size,
    X509 *certificate, size_t depth, int *alert, void *unused)
{
    (void)type, (void)message, (void)certificate, (void)depth, (void)alert, (void)unused;
    read_claim(session_of(ssl), span_from(data, size));
    return 1;
}
/* NOLINTEND(readability-function-size) */

static int
on_client_hello(SSL *ssl, int *alert, void *unused)
{
    struct session *session = session_of(ssl);
    const unsigned char *data;
    size_t size;
    (void)unused;
    /* Without the extension OpenSSL would go on without asking choose_alpn(). */
    if (SSL_client_hello_get0_ext(
            ssl, TLSEXT_TYPE_application_layer_protocol_negotiation, &data, &size) != 1) {
        *alert = SSL_AD_NO_APPLICATION_PROTOCOL;
        return SSL_CLIENT_HELLO_ERROR;
    }
    if (SSL_client_hello_get0_ext(ssl, EXTENSION_CLAIM, &data, &size) == 1) {
        read_claim(session, span_from(data, size));
    }
    const struct tls_own *own =
        tls_own_of(session->context, find_link_to(session->context, &session->claim));
    if (own->ssl != NULL && !session->is_sibling) {
        (void)SSL_set_SSL_CTX(ssl, own->ssl);
    }
    return SSL_CLIENT_HELLO_SUCCESS;
}

static int
choose_alpn(SSL *ssl, const unsigned char **chosen, unsigned char *chosen_size,
    const unsigned char *offered, unsigned offered_size, void *unused)
{
    (void)unused;
    struct span rest = span_from(offered, offered_size);
    while (rest.size > 0 && rest.data[0] < rest.size) {
        struct span name = span_part(rest, 1, rest.data[0]);
        if (span_is(name, session_of(ssl)->is_sibling ? TLS_ALPN_SIBLING : TLS_ALPN)) {
            *chosen = name.data;
            *chosen_size = (unsigned char)name.size;
            return SSL_TLSEXT_ERR_OK;
        }
        rest = span_after(rest, 1 + name.size);
    }
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

SSL_CTX *
tls_session_make_plain_context(void)
{
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());
    if (ssl == NULL) {
        return NULL;
    }
    SSL_CTX_set_security_level(ssl, TLS_SECURITY_LEVEL);
    SSL_CTX_set_max_cert_list(ssl, TLS_CHAIN_SIZE_MAX);
    SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
    SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    if (SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_max_proto_version(ssl, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_num_tickets(ssl, 0) != 1) {
        SSL_CTX_free(ssl);
        return NULL;
    }
    return ssl;
}

SSL_CTX *
tls_session_make_context(void)
{
    unsigned char alpn[sizeof(TLS_ALPN)];
    SSL_CTX *ssl = tls_session_make_plain_context();
    if (ssl == NULL) {
        return NULL;
    }
    alpn[0] = sizeof(TLS_ALPN) - 1;
    memcpy(&alpn[1], TLS_ALPN, sizeof(TLS_ALPN) - 1);
    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(ssl, verify_peer, NULL);
    SSL_CTX_set_client_hello_cb(ssl, on_client_hello, NULL);
    SSL_CTX_set_alpn_select_cb(ssl, choose_alpn, NULL);
    if (SSL_CTX_set_alpn_protos(ssl, alpn, sizeof(alpn)) != 0 ||
        SSL_CTX_add_custom_ext(ssl, EXTENSION_CLAIM,
            SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS, write_claim, NULL, NULL,
            parse_claim, NULL) != 1) {
        SSL_CTX_free(ssl);
        return NULL;
    }
    return ssl;
}

/* ---- Sessions ---- */

struct ssl_st *
tls_session_create(struct tls_context *context, enum tls_role role)
{
    const struct tls_settings *settings = &context->settings;
    struct session *session = OPENSSL_zalloc(sizeof(*session));
    SSL *ssl = session == NULL ? NULL : SSL_new(context->own.ssl);
    if (ssl == NULL || SSL_set_ex_data(ssl, get_session_index(), session) != 1) {
        SSL_free(ssl);
        OPENSSL_free(session);
        ERR_clear_error();
        return NULL;
    }
    session->context = tls_context_ref(context);
    if (settings->federation != NULL && settings->bridge != NULL) {
        (void)snprintf(session->own_claim, sizeof(session->own_claim), "%s/%s",
            settings->federation, settings->bridge);
    }
    switch (role) {
    case TLS_ROLE_DIAL:
        SSL_set_connect_state(ssl);
        break;
    case TLS_ROLE_ACCEPT:
        SSL_set_accept_state(ssl);
        break;
    }
    return ssl;
}

struct ssl_st *
tls_session_create_sibling(struct tls_context *context, enum tls_role role)
{
    static const unsigned char alpn[] = "\x0f" TLS_ALPN_SIBLING;
    SSL *ssl = tls_session_create(context, role);
    if (ssl == NULL || SSL_set_alpn_protos(ssl, alpn, sizeof(alpn) - 1) != 0) {
        SSL_free(ssl);
        return NULL;
    }
    session_of(ssl)->is_sibling = true;
    return ssl;
}

const char *
tls_session_sibling(const struct ssl_st *ssl)
{
    CHECK(session_of(ssl)->is_sibling && session_of(ssl)->is_verified);
    return session_of(ssl)->claim.bridge;
}

bool
tls_session_set_link(struct ssl_st *ssl, struct span link, struct reason *reason)
{
    struct session *session = session_of(ssl);
    session->link = tls_link_named(session->context, link);
    const struct tls_own *own = tls_own_of(session->context, session->link);
    if (session->link == NULL) {
        session->cause = CONN_CAUSE_NO_LINK;
        reason_set(reason, "the link is no longer configured");
    } else if (own->ssl == NULL) {
        session->cause = CONN_CAUSE_OWN_CERTIFICATE;
        *reason = own->fault;
    } else if (SSL_set_SSL_CTX(ssl, own->ssl) == NULL) {
        session->cause = CONN_CAUSE_NO_MEMORY;
        reason_set(reason, "out of memory for TLS");
    } else {
        return true;
    }
    return false;
}

size_t
tls_session_link(const struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    return session->link == NULL || !session->is_verified
               ? SIZE_MAX
               : (size_t)(session->link - session->context->links);
}

bool
tls_session_identify(const struct tls_context *context, const struct ssl_st *ssl,
    struct span expected, struct tls_identity *identity, struct reason *reason)
{
    if (!has_protocol(ssl, TLS_ALPN)) {
        session_of(ssl)->cause = CONN_CAUSE_NOT_A_BRIDGE;
        reason_set(reason, "the other end does not speak " TLS_ALPN " (ALPN)");
        return false;
    }
    CHECK(session_of(ssl)->context == context);
    CHECK(session_of(ssl)->is_verified);
    return identify_peer(ssl, expected, identity, reason);
}

const char *
tls_session_claimed_link(const struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    const struct tls_link *link = session != NULL && session->claim.federation[0] != '\0'
                                      ? find_link_to(session->context, &session->claim)
                                      : NULL;
    return link == NULL ? NULL : link->settings->name;
}

struct span
tls_session_claimed_bridge(const struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    bool is_of_link = session != NULL && session->link != NULL &&
                      tls_same_text(session->link->settings->federation, session->claim.federation);
    return is_of_link ? span_from_text(session->claim.bridge) : SPAN_NONE;
}

bool
tls_session_lacks_link(const struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    return session != NULL && session->lacks_link;
}

enum conn_cause
tls_session_cause(const struct ssl_st *ssl)
{
    return session_of(ssl)->cause;
}

const char *
tls_session_refusing_link(const struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    bool has_refused = session->link != NULL && SSL_get_verify_result(ssl) != X509_V_OK &&
                       tls_bundle_of(session->context, session->link)->store != NULL;
    return has_refused ? session->link->settings->name : NULL;
}

const char *
tls_session_sibling_federation(const struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    return session == NULL ? "" : session->sibling_federation.text;
}

/* Why we have refused a certificate. `session` may be NULL. */
static enum conn_cause
cause_of_refusal(const struct session *session, long verdict)
{
    if (session == NULL || session->is_sibling || session->context->settings.link_count == 0) {
        return tls_cause_of_verdict(verdict);
    }
    if (session->link == NULL) {
        return CONN_CAUSE_NO_LINK;
    }
    const struct tls_bundle *bundle = tls_bundle_of(session->context, session->link);
    return bundle->store == NULL ? bundle->cause : tls_cause_of_verdict(verdict);
}

/* Whether a certificate is refused for its dates, which advice about names and issuers would hide. */
static bool
is_out_of_date(long verdict)
{
    return verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CERT_NOT_YET_VALID;
}

/* `session` is NULL on a connection of the cluster. */
static void
explain_link(const struct session *session, long verdict, struct reason *reason)
{
    if (session != NULL && session->is_sibling) {
        if (verdict == X509_V_ERR_UNABLE_TO_GET_CRL && session->context->sibling_lists != NULL) {
            reason_set(
                reason, "no sibling is trusted: %s", session->context->sibling_lists->fault.text);
        } else if (verdict == X509_V_ERR_CERT_REVOKED ||
                   verdict == X509_V_ERR_CRL_SIGNATURE_FAILURE) {
            reason_add(reason, " (tls.crl_file)");
        } else if (verdict == X509_V_ERR_CERT_REJECTED && !session->context->own.is_named) {
            reason_add(reason, "; our certificate names no federation, so a sibling's needs the "
                               "same alternative names");
        } else if (verdict == X509_V_ERR_CERT_REJECTED) {
            reason_add(reason, "; a sibling's certificate needs a URI of this federation");
        } else if (verdict == X509_V_ERR_CERT_UNTRUSTED) {
            reason_add(
                reason, "; an issuing authority other than ours needs a URI of this federation");
        } else if (tls_cause_is_unknown_issuer(verdict)) {
            reason_add(reason, "; siblings need the same authority, and our authority must follow "
                               "our certificate in tls.cert_file");
        }
        return;
    }
    if (session == NULL || session->context->settings.link_count == 0) {
        return;
    }
    const struct tls_bundle *bundle = tls_bundle_of(session->context, session->link);
    if (session->link == NULL) {
        reason_add(reason, "; no link fits this certificate's names and federation, so no link's "
                           "own ca_file was tried");
    } else if (bundle->store == NULL) {
        reason_set(reason, "link %s trusts no certificate: %s", session->link->settings->name,
            bundle->fault.text);
    } else {
        reason_add(reason, " (link %s)", session->link->settings->name);
    }
}

static bool
is_still_trusted(const SSL *ssl, struct reason *reason)
{
    struct session *session = session_of(ssl);
    const struct tls_presented peer = { .certificate = SSL_get0_peer_certificate(ssl),
        .chain = SSL_get_peer_cert_chain(ssl),
        .is_client = SSL_is_server(ssl) == 1 };
    int verdict = verify_for_link(session, session->link, &peer);
    if (verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CRL_NOT_YET_VALID) {
        verdict = tls_bundle_verify(
            tls_bundle_of(session->context, session->link), &peer, NULL, &session->expiries);
    }
    if (verdict != X509_V_OK) {
        reason_set(reason, "the other end's certificate is not trusted any more: %s",
            X509_verify_cert_error_string(verdict));
        explain_link(session, verdict, reason);
        session->cause = cause_of_refusal(session, verdict);
    }
    return verdict == X509_V_OK;
}

static enum tls_standing
judge_again(const SSL *ssl, const struct tls_context *before, const struct tls_link *link_before,
    struct reason *reason)
{
    const struct session *session = session_of(ssl);
    const struct tls_context *context = session->context;
    struct tls_identity identity;
    if (session->link == NULL &&
        (link_before != NULL || (session->is_verified && context->settings.link_count > 0))) {
        session_of(ssl)->cause = CONN_CAUSE_RECONNECTING;
        reason_set(reason, "the links have changed during the handshake");
        return TLS_STANDING_NO_LINK;
    }
    if (!session->is_verified) {
        return TLS_STANDING_GOOD;
    }
    /* Signatures are checked only where something has changed: a hub has a thousand sessions. */
    bool is_same =
        tls_bundle_same(tls_bundle_of(before, link_before), tls_bundle_of(context, session->link));
    return (is_same || is_still_trusted(ssl, reason)) &&
                   identify_peer(ssl, SPAN_NONE, &identity, reason)
               ? TLS_STANDING_GOOD
               : TLS_STANDING_DISTRUSTED;
}

enum tls_standing
tls_session_follow(struct ssl_st *ssl, struct tls_context *context, struct reason *reason)
{
    struct session *session = session_of(ssl);
    struct tls_context *before = session->context;
    const struct tls_link *link_before = session->link;
    session->context = tls_context_ref(context);
    session->link = link_before == NULL ? NULL : tls_link_like(context, link_before);
    enum tls_standing standing = judge_again(ssl, before, link_before, reason);
    tls_context_unref(before);
    return standing;
}

bool
tls_session_has_present_certificate(struct ssl_st *ssl)
{
    const struct session *session = session_of(ssl);
    SSL_CTX *own = tls_own_presented(session->context, session->link)->ssl;
    return own != NULL && tls_list_same_as_session(own, ssl);
}

const struct tls_expiries *
tls_session_expiries(const struct ssl_st *ssl)
{
    return &session_of(ssl)->expiries;
}

struct wall
tls_session_peer_expiry(const struct ssl_st *ssl)
{
    const X509 *certificate = SSL_get0_peer_certificate(ssl);
    CHECK(certificate != NULL);
    return tls_files_time(X509_get0_notAfter(certificate));
}

static enum conn_cause
explain_alert(const struct session *session, int alert, struct reason *reason)
{
    bool is_of_issuer = session != NULL && session->is_sibling && alert == SSL_AD_BAD_CERTIFICATE;
    tls_describe_alert(alert,
        is_of_issuer ? "bad certificate: siblings need the same issuing authority, fitting names "
                       "and valid dates; "
                       "mpregctl doctor on the other bridge names the cause"
                     : NULL,
        reason);
    return is_of_issuer ? CONN_CAUSE_UNTRUSTED_BY_PARTNER : tls_cause_of_alert(alert);
}

/* Name the federation and the issuer of a refused sibling, if they differ from ours. */
static void
explain_issuers(const SSL *ssl, struct reason *reason)
{
    const struct session *session = session_of(ssl);
    const X509 *own = SSL_get_certificate(ssl);
    if (session == NULL || own == NULL || session->sibling_issuer.text[0] == '\0') {
        return;
    }
    const struct span federation = span_from_text(session->sibling_federation.text);
    if (federation.size > 0) {
        reason_add(reason, "; it names the federation '%.*s'", SPAN_ARGS(federation));
    }
    const struct reason_escaped issuer = tls_list_name(X509_get_issuer_name(own));
    if (strcmp(issuer.text, session->sibling_issuer.text) != 0) {
        reason_add(reason, "; its issuer is %s, and ours is %s", session->sibling_issuer.text,
            issuer.text);
    }
}

enum conn_cause
tls_session_explain(const struct ssl_st *ssl, struct reason *reason)
{
    unsigned long error = ERR_peek_last_error();
    long verdict = session_of(ssl) != NULL && session_of(ssl)->has_expired_list
                       ? X509_V_ERR_CRL_HAS_EXPIRED
                       : SSL_get_verify_result(ssl);
    int code = ERR_GET_REASON(error);
    enum conn_cause cause = CONN_CAUSE_OTHER;
    const char *text = ERR_reason_error_string(error);
    ERR_clear_error();
    if (error == 0 || ERR_GET_LIB(error) != ERR_LIB_SSL) {
        reason_set(reason, "TLS failed: %s", text == NULL ? "the reason is unknown" : text);
    } else if (code == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        reason_set(reason, "certificate verify failed: %s", X509_verify_cert_error_string(verdict));
        if (!is_out_of_date(verdict)) {
            explain_issuers(ssl, reason);
        }
        explain_link(session_of(ssl), verdict, reason);
        cause = cause_of_refusal(session_of(ssl), verdict);
    } else if (code == SSL_R_CALLBACK_FAILED || code == SSL_R_NO_APPLICATION_PROTOCOL) {
        bool is_sibling = session_of(ssl) != NULL && session_of(ssl)->is_sibling;
        reason_set(reason, "the other end does not speak %s (ALPN)",
            is_sibling ? TLS_ALPN_SIBLING : TLS_ALPN);
        cause = CONN_CAUSE_NOT_A_BRIDGE;
    } else if (code == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
        reason_set(reason, "the other end sent no certificate");
        cause = CONN_CAUSE_UNTRUSTED;
    } else if (code == SSL_R_WRONG_VERSION_NUMBER || code == SSL_R_HTTP_REQUEST) {
        reason_set(reason, "the other end does not speak TLS: %s", text);
        cause = CONN_CAUSE_NOT_A_BRIDGE;
        if (code == SSL_R_HTTP_REQUEST && session_of(ssl) != NULL && !session_of(ssl)->is_sibling) {
            reason_add(reason, "; an HTTPS front end needs a link with wss_accept: true");
        }
    } else if (tls_error_is_alert(error)) {
        cause = explain_alert(session_of(ssl), code - SSL_AD_REASON_OFFSET, reason);
    } else {
        reason_set(reason, "TLS failed: %s", text);
    }
    return cause;
}
