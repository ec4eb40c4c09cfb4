/* SPDX-License-Identifier: Apache-2.0 */
/* tls_cause.h - OpenSSL's errors as causes of a failed connection. */
#ifndef HOST_TLS_TLS_CAUSE_H
#define HOST_TLS_TLS_CAUSE_H

#include "base/reason.h"
#include "core/conn_cause.h"

struct ssl_ctx_st; /* OpenSSL's SSL_CTX */

/* For an X509_V_ERR_ value, with which we have refused the peer. */
enum conn_cause tls_cause_of_verdict(long verdict);

/* For an SSL_AD_ value, with which the peer has refused us. */
enum conn_cause tls_cause_of_alert(int alert);

/* Whether an item of OpenSSL's error queue stands for an alert of the peer. */
bool tls_error_is_alert(unsigned long error);

/* A peer's alert in words. `advice` NULL: what that alert usually means. */
void tls_describe_alert(int alert, const char *advice, struct reason *reason);

/* For a library that hides OpenSSL's errors: a peer's fatal alert sets *reason, which must outlive the connections of `context`. */
void tls_watch_alerts(struct ssl_ctx_st *context, struct reason *reason);

/* Whether OpenSSL's verdict says that the chain leads to no trusted authority. */
bool tls_cause_is_unknown_issuer(long verdict);

#endif
