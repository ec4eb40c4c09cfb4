/* SPDX-License-Identifier: Apache-2.0 */
/* tls_crl_scope.h - which certificates a revocation list with an issuing distribution point covers. For host/tls only. */
#ifndef HOST_TLS_TLS_CRL_SCOPE_H
#define HOST_TLS_TLS_CRL_SCOPE_H

#include <openssl/x509.h>

/* Whether the list has a scope for this kind of certificate, which names no distribution point. OpenSSL would find no list for it. */
bool tls_crl_scope_is_implied(const X509_CRL *crl, X509 *certificate);

/* Whether a list of the certificate's issuer covers it. A point without full names is taken to match. */
bool tls_crl_scope_covers(const X509_CRL *crl, X509 *certificate);

/* Whether both lists have the same scope, or none. */
bool tls_crl_scope_is_same(const X509_CRL *a, const X509_CRL *b);

/* Whether both lists have a scope and the scopes differ, so that neither list replaces the other. */
bool tls_crl_scope_differs(const X509_CRL *a, const X509_CRL *b);

#endif
