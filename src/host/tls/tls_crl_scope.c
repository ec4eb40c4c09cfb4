/* SPDX-License-Identifier: Apache-2.0 */
/* tls_crl_scope.c - see tls_crl_scope.h, and RFC 5280, 5.2.5. */
#include "host/tls/tls_crl_scope.h"

#include <openssl/x509v3.h>

static bool
is_for_kind(const ISSUING_DIST_POINT *scope, X509 *certificate)
{
    return scope->onlyattr <= 0 &&
           (X509_check_ca(certificate) != 0 ? scope->onlyuser : scope->onlyCA) <= 0;
}

bool
tls_crl_scope_is_implied(const X509_CRL *crl, X509 *certificate)
{
    ISSUING_DIST_POINT *scope =
        X509_CRL_get_ext_d2i(crl, NID_issuing_distribution_point, NULL, NULL);
    bool is_implied = scope != NULL && is_for_kind(scope, certificate) &&
                      X509_get_ext_by_NID(certificate, NID_crl_distribution_points, -1) < 0;
    ISSUING_DIST_POINT_free(scope);
    return is_implied;
}

/* Either may be NULL. Type 0 is a list of full names. */
static bool
is_same_point(const DIST_POINT_NAME *a, const DIST_POINT_NAME *b)
{
    bool is_same = a == NULL || b == NULL || a->type != 0 || b->type != 0;
    for (int i = 0; !is_same && i < sk_GENERAL_NAME_num(a->name.fullname); i++) {
        for (int j = 0; !is_same && j < sk_GENERAL_NAME_num(b->name.fullname); j++) {
            is_same = GENERAL_NAME_cmp(sk_GENERAL_NAME_value(a->name.fullname, i),
                          sk_GENERAL_NAME_value(b->name.fullname, j)) == 0;
        }
    }
    return is_same;
}

bool
tls_crl_scope_covers(const X509_CRL *crl, X509 *certificate)
{
    ISSUING_DIST_POINT *scope =
        X509_CRL_get_ext_d2i(crl, NID_issuing_distribution_point, NULL, NULL);
    CRL_DIST_POINTS *points =
        X509_get_ext_d2i(certificate, NID_crl_distribution_points, NULL, NULL);
    bool is_named = scope == NULL || points == NULL;
    for (int i = 0; !is_named && i < sk_DIST_POINT_num(points); i++) {
        is_named = is_same_point(scope->distpoint, sk_DIST_POINT_value(points, i)->distpoint);
    }
    bool covers = is_named && (scope == NULL || is_for_kind(scope, certificate));
    CRL_DIST_POINTS_free(points);
    ISSUING_DIST_POINT_free(scope);
    return covers;
}

static const ASN1_OCTET_STRING *
encoded_scope(const X509_CRL *crl)
{
    int index = X509_CRL_get_ext_by_NID(crl, NID_issuing_distribution_point, -1);
    return index < 0 ? NULL : X509_EXTENSION_get_data(X509_CRL_get_ext(crl, index));
}

bool
tls_crl_scope_is_same(const X509_CRL *a, const X509_CRL *b)
{
    const ASN1_OCTET_STRING *of_a = encoded_scope(a);
    const ASN1_OCTET_STRING *of_b = encoded_scope(b);
    return of_a == NULL || of_b == NULL ? of_a == of_b : ASN1_OCTET_STRING_cmp(of_a, of_b) == 0;
}

bool
tls_crl_scope_differs(const X509_CRL *a, const X509_CRL *b)
{
    return encoded_scope(a) != NULL && encoded_scope(b) != NULL && !tls_crl_scope_is_same(a, b);
}
