/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_pem.h - the certificates and revocation lists of a file's content, and whether that is all that it has. For host/tls only.
 *
 * OpenSSL passes over what it does not know without a word. A skipped list would admit what it revokes.
 */
#ifndef HOST_TLS_TLS_PEM_H
#define HOST_TLS_TLS_PEM_H

#include <openssl/x509.h>

#include "base/span.h"

struct tls_pem {
    STACK_OF(X509) * certificates;
    STACK_OF(X509_CRL) * lists;
    bool is_damaged; /* a certificate, or the frame of a part; or there is no memory */
    bool has_unread; /* that, or anything else that is neither a key nor words */
};

/* Lists may also be DER, in front of the rest. tls_pem_destroy() follows. */
struct tls_pem tls_pem_parse(struct span content);
void tls_pem_destroy(struct tls_pem *pem);

#endif
