/* SPDX-License-Identifier: Apache-2.0 */
/* tls_cause.c - see tls_cause.h. */
#include "host/tls/tls_cause.h"

#include <stdint.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "host/tls/tls.h"

enum conn_cause
tls_cause_of_verdict(long verdict)
{
    switch (verdict) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return CONN_CAUSE_EXPIRED;
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return CONN_CAUSE_NOT_YET_VALID;
    case X509_V_ERR_CERT_REVOKED:
        return CONN_CAUSE_REVOKED;
    case X509_V_ERR_UNABLE_TO_GET_CRL:
    case X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER:
    case X509_V_ERR_UNABLE_TO_DECRYPT_CRL_SIGNATURE:
    case X509_V_ERR_CRL_SIGNATURE_FAILURE:
    case X509_V_ERR_CRL_NOT_YET_VALID:
    case X509_V_ERR_CRL_HAS_EXPIRED:
    case X509_V_ERR_CRL_PATH_VALIDATION_ERROR:
    case X509_V_ERR_ERROR_IN_CRL_LAST_UPDATE_FIELD:
    case X509_V_ERR_ERROR_IN_CRL_NEXT_UPDATE_FIELD:
    case X509_V_ERR_KEYUSAGE_NO_CRL_SIGN:
    case X509_V_ERR_UNHANDLED_CRITICAL_CRL_EXTENSION:
    case X509_V_ERR_DIFFERENT_CRL_SCOPE:
        return CONN_CAUSE_REVOCATION_LIST;
    default:
        return CONN_CAUSE_UNTRUSTED;
    }
}

bool
tls_cause_is_unknown_issuer(long verdict)
{
    return verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
           verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT ||
           verdict == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE ||
           verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
           verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT;
}

enum conn_cause
tls_cause_of_alert(int alert)
{
    switch (alert) {
    case SSL_AD_CERTIFICATE_EXPIRED:
        return CONN_CAUSE_EXPIRED;
    case SSL_AD_BAD_CERTIFICATE:
        return CONN_CAUSE_NOT_YET_VALID;
    case SSL_AD_CERTIFICATE_REVOKED:
        return CONN_CAUSE_REVOKED;
    case SSL_AD_UNKNOWN_CA:
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
    case SSL_AD_CERTIFICATE_UNKNOWN:
    case SSL_AD_DECRYPT_ERROR:
        return CONN_CAUSE_UNTRUSTED_BY_PARTNER;
    case SSL_AD_CERTIFICATE_REQUIRED:
        return CONN_CAUSE_UNTRUSTED;
    case SSL_AD_NO_APPLICATION_PROTOCOL:
    case SSL_AD_PROTOCOL_VERSION:
        return CONN_CAUSE_NOT_A_BRIDGE;
    default:
        return CONN_CAUSE_OTHER;
    }
}

bool
tls_error_is_alert(unsigned long error)
{
    int code = ERR_GET_REASON(error);
    return ERR_GET_LIB(error) == ERR_LIB_SSL && code > SSL_AD_REASON_OFFSET &&
           code <= SSL_AD_REASON_OFFSET + UINT8_MAX;
}

/* What an alert of the peer says about us. NULL: nothing better than its name. */
static const char *
alert_advice(int alert)
{
    switch (alert) {
    case SSL_AD_CERTIFICATE_EXPIRED:
        return "our certificate has expired, or an issuer of it has, or the other end's clock is "
               "wrong";
    case SSL_AD_BAD_CERTIFICATE:
        return "bad certificate: ours, or its revocation list, may not be valid yet by the other "
               "end's clock; --check finds other causes";
    case SSL_AD_CERTIFICATE_REVOKED:
        return "our certificate is revoked";
    case SSL_AD_UNKNOWN_CA:
        return "it does not trust the authority of our certificate";
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
        return "it does not trust our certificate for this use; --check names the cause";
    case SSL_AD_CERTIFICATE_UNKNOWN:
        return "it does not trust our certificate, or cannot use its revocation list";
    case SSL_AD_DECRYPT_ERROR:
        return "it does not trust a signature of our chain, or of its revocation list";
    case SSL_AD_CERTIFICATE_REQUIRED:
        return "we sent no certificate";
    case SSL_AD_NO_APPLICATION_PROTOCOL:
        return "it does not speak " TLS_ALPN " (ALPN)";
    case SSL_AD_PROTOCOL_VERSION:
        return "it does not speak TLS 1.3";
    default: /* not an enumeration: a byte that the peer sent */
        return NULL;
    }
}

void
tls_describe_alert(int alert, const char *advice, struct reason *reason)
{
    advice = advice != NULL ? advice : alert_advice(alert);
    reason_set(reason, "the other end refused with TLS alert %d: %s", alert,
        advice != NULL ? advice : SSL_alert_desc_string_long(alert));
}

static void
note_alert(const SSL *ssl, int event, int level_and_alert)
{
    if (event == SSL_CB_READ_ALERT && level_and_alert / 256 == SSL3_AL_FATAL) {
        tls_describe_alert(level_and_alert % 256, NULL, SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
    }
}

void
tls_watch_alerts(struct ssl_ctx_st *context, struct reason *reason)
{
    if (SSL_CTX_set_app_data(context, reason) == 1) {
        SSL_CTX_set_info_callback(context, note_alert);
    }
}
