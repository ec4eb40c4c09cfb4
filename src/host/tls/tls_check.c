/* SPDX-License-Identifier: Apache-2.0 */
/* tls_check.c - see tls_check.h. */
#include "host/tls/tls_check.h"

#include <openssl/err.h>

#include "host/tls/tls_cause.h"
#include "host/tls/tls_peer.h"
#include "host/tls/tls_state.h"

struct remedy {
    int code;
    enum tls_fault fault;
    const char *text;
};

/* Any other code gets only OpenSSL's words. */
static const struct remedy remedies[] = {
    { X509_V_ERR_CERT_HAS_EXPIRED, TLS_FAULT_EXPIRED, "replace it by a valid certificate" },
    { X509_V_ERR_CERT_NOT_YET_VALID, TLS_FAULT_EARLY,
        "check the clock, and do not restart before then" },
    { X509_V_ERR_INVALID_PURPOSE, TLS_FAULT_USAGE,
        "issue it with keyUsage digitalSignature, and with extendedKeyUsage serverAuth and "
        "clientAuth for it and its issuers" },
    { X509_V_ERR_EE_KEY_TOO_SMALL, TLS_FAULT_WEAK, TLS_CHAIN_STRENGTH },
    { X509_V_ERR_CA_KEY_TOO_SMALL, TLS_FAULT_WEAK, TLS_CHAIN_STRENGTH },
    { X509_V_ERR_CA_MD_TOO_WEAK, TLS_FAULT_WEAK, TLS_CHAIN_STRENGTH },
    { X509_V_ERR_CERT_CHAIN_TOO_LONG, TLS_FAULT_OTHER, "use an issuer nearer to the root" },
};

struct trial {
    const struct tls_check *check;
    X509_STORE *store;
    bool is_root_unknown;
    struct tls_check_result result;
};

static struct remedy
find_remedy(int code)
{
    if (tls_cause_is_unknown_issuer(code)) {
        return (struct remedy){ code, TLS_FAULT_UNKNOWN_ROOT,
            "if that is an issuing authority, append its certificate to the file; if it is a root, "
            "peers must trust it" };
    }
    for (size_t i = 0; i < COUNT_OF(remedies); i++) {
        if (remedies[i].code == code) {
            return remedies[i];
        }
    }
    return (struct remedy){ code, TLS_FAULT_OTHER, "ask its issuer for another" };
}

static void
describe(struct trial *trial, const struct remedy *remedy, X509 *culprit, int depth)
{
    char date[32];
    struct tls_check_result *result = &trial->result;
    const bool is_unknown = remedy->fault == TLS_FAULT_UNKNOWN_ROOT;
    const X509_NAME *name =
        is_unknown ? X509_get_issuer_name(culprit) : X509_get_subject_name(culprit);
    *result =
        (struct tls_check_result){ .fault = remedy->fault, .code = remedy->code, .depth = depth };
    reason_set(&result->subject, "%s", tls_list_name(name).text);
    reason_set(&result->reason, "certificate %s cannot be verified: %s ",
        trial->check->chain->files.cert_file, result->subject.text);
    if (remedy->fault == TLS_FAULT_EXPIRED) {
        reason_add(&result->reason, "has expired on %s",
            tls_files_show_time(tls_files_time(X509_get0_notAfter(culprit)), date));
    } else if (remedy->fault == TLS_FAULT_EARLY) {
        reason_add(&result->reason, "is not valid before %s",
            tls_files_show_time(tls_files_time(X509_get0_notBefore(culprit)), date));
    } else {
        reason_add(&result->reason, "is %s (%s)", is_unknown ? "not trusted" : "refused",
            X509_verify_cert_error_string(remedy->code));
    }
    reason_add(&result->reason, "; %s", remedy->text);
}

/* OpenSSL's callback. The verification always goes on, so that an ignored fault hides no other. */
static int
note_fault(int is_good, X509_STORE_CTX *verification)
{
    struct trial *trial = X509_STORE_CTX_get_app_data(verification);
    if (is_good == 1 || trial->result.fault != TLS_FAULT_NONE) {
        return 1;
    }
    const struct remedy remedy = find_remedy(X509_STORE_CTX_get_error(verification));
    const int depth = X509_STORE_CTX_get_error_depth(verification);
    X509 *culprit = X509_STORE_CTX_get_current_cert(verification);
    trial->is_root_unknown |= remedy.fault == TLS_FAULT_UNKNOWN_ROOT;
    /* Above the direct issuer, it may be an old cross-signed root that no peer needs. */
    const bool is_spare = remedy.fault == TLS_FAULT_EXPIRED && depth > 1 && trial->is_root_unknown;
    if ((remedy.fault & trial->check->ignored) == 0 && !is_spare &&
        (depth == 0 || !trial->check->is_leaf_only)) {
        describe(trial, &remedy, culprit == NULL ? trial->check->chain->leaf : culprit, depth);
    }
    return 1;
}

/* Verify what one end has sent, as its peer does. */
static void
verify(struct trial *trial, X509 *leaf, STACK_OF(X509) * sent, enum tls_check_role role)
{
    const struct tls_check *check = trial->check;
    const bool is_link = check->roles == TLS_CHECK_LINK;
    if ((check->roles & role) == 0) {
        return;
    }
    /* A partner reorders the issuers by what it trusts. Clients of the other ports do not. */
    STACK_OF(X509) *ordered = tls_chain_order_for(sent, is_link ? check->trusted : NULL);
    X509_STORE_CTX *verification = X509_STORE_CTX_new();
    bool is_done = ordered != NULL && verification != NULL &&
                   X509_STORE_CTX_init(verification, trial->store, leaf, ordered) == 1 &&
                   X509_STORE_CTX_set_app_data(verification, trial) == 1 &&
                   X509_STORE_CTX_set_default(
                       verification, role == TLS_CHECK_SERVES ? "ssl_server" : "ssl_client") == 1;
    if (is_done) {
        X509_STORE_CTX_set_time(verification, 0, (time_t)(check->now.ns / (int64_t)SEC_NS));
        X509_VERIFY_PARAM_set_auth_level(
            X509_STORE_CTX_get0_param(verification), TLS_SECURITY_LEVEL);
        if (is_link) {
            X509_STORE_CTX_set_depth(verification, TLS_CHAIN_DEPTH_MAX);
        }
        X509_STORE_CTX_set_verify_cb(verification, note_fault);
        is_done = X509_verify_cert(verification) == 1;
    }
    if (!is_done && trial->result.fault == TLS_FAULT_NONE) {
        const struct remedy remedy = find_remedy(X509_V_ERR_UNSPECIFIED);
        describe(trial, &remedy, leaf, 0);
    }
    X509_STORE_CTX_free(verification);
    sk_X509_free(ordered);
}

static int
verify_in_handshake(X509_STORE_CTX *presented, void *trial)
{
    const SSL *verifier =
        X509_STORE_CTX_get_ex_data(presented, SSL_get_ex_data_X509_STORE_CTX_idx());
    verify(trial, X509_STORE_CTX_get0_cert(presented), X509_STORE_CTX_get0_untrusted(presented),
        SSL_is_server(verifier) == 1 ? TLS_CHECK_DIALS : TLS_CHECK_SERVES);
    return 1;
}

/* Both ends have the context. A host's OpenSSL configuration may forbid a key, and only this shows it. false: OpenSSL's queue says why. */
static bool
shake_hands(struct trial *trial, SSL_CTX *context)
{
    BIO *pipes[2] = { NULL, NULL };
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_cert_verify_callback(context, verify_in_handshake, trial);
    /* The group is not in question, and a host may prefer one that is far slower. */
    const bool has_group = SSL_CTX_set1_groups(context, (int[]){ NID_X9_62_prime256v1 }, 1) == 1;
    SSL *client = has_group ? SSL_new(context) : NULL;
    SSL *server = has_group ? SSL_new(context) : NULL;
    bool goes_on =
        client != NULL && server != NULL && BIO_new_bio_pair(&pipes[0], 0, &pipes[1], 0) == 1;
    if (goes_on) {
        SSL_set_bio(client, pipes[0], pipes[0]);
        SSL_set_bio(server, pipes[1], pipes[1]);
        SSL_set_connect_state(client);
        SSL_set_accept_state(server);
    }
    for (SSL *end = client; goes_on && SSL_is_init_finished(server) != 1;
         end = end == client ? server : client) {
        const int error = SSL_get_error(end, SSL_do_handshake(end));
        goes_on = error == SSL_ERROR_NONE || error == SSL_ERROR_WANT_READ ||
                  error == SSL_ERROR_WANT_WRITE;
    }
    SSL_free(client);
    SSL_free(server);
    return goes_on;
}

/* false: *reason says why the files are unusable. */
static bool
try_context(struct trial *trial, SSL_CTX *context, struct reason *reason)
{
    const struct tls_chain *chain = trial->check->chain;
    const int count = trial->check->roles == TLS_CHECK_LINK ? tls_chain_count_for_links(chain)
                                                            : chain->useful_count;
    if (!tls_chain_use(chain, count, context, reason)) {
        return false;
    }
    if (chain->key == NULL) {
        STACK_OF(X509) *sent = NULL;
        (void)SSL_CTX_get0_chain_certs(context, &sent);
        verify(trial, chain->leaf, sent, TLS_CHECK_SERVES);
        verify(trial, chain->leaf, sent, TLS_CHECK_DIALS);
    } else if (!shake_hands(trial, context)) {
        const char *words = ERR_reason_error_string(ERR_peek_last_error());
        reason_set(reason,
            "certificate %s cannot sign a TLS 1.3 handshake on this host (%s); use a key of RSA, "
            "P-256, P-384, P-521, Ed25519 or Ed448",
            chain->files.cert_file, words == NULL ? "out of memory" : words);
        return false;
    }
    return true;
}

struct tls_check_result
tls_check(const struct tls_check *check)
{
    struct reason reason;
    struct trial trial = { .check = check, .store = X509_STORE_new() };
    ERR_clear_error();
    SSL_CTX *context =
        check->roles == TLS_CHECK_LINK
            ? tls_session_make_plain_context()
            : tls_peer_context_create(&(struct tls_peer_files){ .cert_file = NULL }, &reason);
    reason_set(&reason, "no memory to check %s", check->chain->files.cert_file);
    const bool is_usable = context != NULL && trial.store != NULL &&
                           tls_files_trust(trial.store, check->trusted) &&
                           try_context(&trial, context, &reason);
    if (!is_usable && trial.result.fault == TLS_FAULT_NONE) {
        trial.result = (struct tls_check_result){ .fault = TLS_FAULT_UNUSABLE,
            .code = ERR_GET_REASON(ERR_peek_last_error()),
            .reason = reason };
    }
    SSL_CTX_free(context);
    X509_STORE_free(trial.store);
    ERR_clear_error();
    return trial.result;
}

bool
tls_check_passes(const struct tls_check *check, struct reason *reason)
{
    const struct tls_check_result result = tls_check(check);
    if (result.fault != TLS_FAULT_NONE) {
        *reason = result.reason;
    }
    return result.fault == TLS_FAULT_NONE;
}
