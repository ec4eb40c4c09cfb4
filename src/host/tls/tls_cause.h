/* SPDX-License-Identifier: Apache-2.0 */
/* tls_cause.h - OpenSSL's errors as causes of a failed connection. */
#ifndef HOST_TLS_TLS_CAUSE_H
#define HOST_TLS_TLS_CAUSE_H

#include <stdbool.h>

#include "core/conn_cause.h"

/* For an X509_V_ERR_ value, with which we have refused the peer. */
enum conn_cause tls_cause_of_verdict(long verdict);

/* For an SSL_AD_ value, with which the peer has refused us. */
enum conn_cause tls_cause_of_alert(int alert);

/* Whether an item of OpenSSL's error queue stands for an alert of the peer. */
bool tls_error_is_alert(unsigned long error);

#endif
