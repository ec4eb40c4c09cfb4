/* SPDX-License-Identifier: Apache-2.0 */
/* tls_crl_text.h - finds revocation lists that OpenSSL would skip without an error. */
#ifndef HOST_TLS_TLS_CRL_TEXT_H
#define HOST_TLS_TLS_CRL_TEXT_H

#include "base/span.h"

/*
 * Whether the content of a `crl_file` has a list, or remains of one, that is neither leading DER nor a whole PEM part "X509 CRL".
 * A skipped certificate only narrows the trust, but a skipped list admits what it revokes.
 */
bool tls_crl_text_hides_list(struct span content);

/* Whether PEM text of any kind has binary or encoded data outside its parts, or a part without its END. */
bool tls_crl_text_has_stray_data(struct span text);

#endif
