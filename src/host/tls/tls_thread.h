/* SPDX-License-Identifier: Apache-2.0 */
/* tls_thread.h - the state that OpenSSL keeps for each thread. */
#ifndef HOST_TLS_TLS_THREAD_H
#define HOST_TLS_TLS_THREAD_H

/* Free the calling thread's state. The thread may use TLS again afterwards. */
void tls_thread_release(void);

#endif
