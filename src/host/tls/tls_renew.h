/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_renew.h - renews a certificate with the authority that issued it. Only mpregctl calls this.
 *
 * The new certificate has the key, names, usages and lifetime of the old one. So one rename replaces it, and a program never
 * reads a key and a certificate that do not match.
 */
#ifndef HOST_TLS_TLS_RENEW_H
#define HOST_TLS_TLS_RENEW_H

#include <limits.h>
#include <stdbool.h>

#include "base/check.h"
#include "base/instant.h"
#include "base/reason.h"

struct tls_renewal {
    const char *cert_file;
    const char *key_file;
    const char *ca_cert_file; /* need not exist */
    const char *ca_key_file;  /* read only if the certificate is due */
    struct wall now;
    bool force; /* renew before two thirds of the lifetime are over */
    /* Results, for the certificate that is in the file afterwards; not set after a failure. */
    struct wall due;
    struct wall end;
    char target[PATH_MAX]; /* cert_file without symbolic links */
};

enum tls_renew_result {
    TLS_RENEW_NOT_DUE = 0,
    TLS_RENEW_DONE,            /* the file keeps its owner, mode and further certificates */
    TLS_RENEW_OTHER_AUTHORITY, /* it is due, but ca_cert_file has not issued it */
    TLS_RENEW_FAILED,          /* *reason says why; the file is unchanged */
};

/* The new certificate ends with its authority at the latest. Changes the working directory, so all paths must be absolute. */
MUST_CHECK enum tls_renew_result tls_renew(struct tls_renewal *renewal, struct reason *reason);

#endif
