/* SPDX-License-Identifier: Apache-2.0 */
/* tls_thread.c - see tls_thread.h. */
#include "host/tls/tls_thread.h"

#include <openssl/crypto.h>

void
tls_thread_release(void)
{
    OPENSSL_thread_stop();
}
