/* SPDX-License-Identifier: Apache-2.0 */
/* tls_cause.c - see tls_cause.h. */
#include "host/tls/tls_cause.h"

#include <stdint.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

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
