/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_check.h - whether a certificate file works, found by a handshake in memory. For host/tls only.
 *
 * OpenSSL judges, with the settings of a real link or port. The loaders and all verbs ask here, so they notice the same faults.
 */
#ifndef HOST_TLS_TLS_CHECK_H
#define HOST_TLS_TLS_CHECK_H

#include "host/tls/tls_chain.h"

/* OpenSSL's codes, grouped by what callers do about them. A set of faults is a mask. */
enum tls_fault : unsigned {
    TLS_FAULT_NONE = 0,
    TLS_FAULT_UNUSABLE = 1 << 0, /* the files cannot be loaded, or the key cannot sign */
    TLS_FAULT_UNKNOWN_ROOT = 1 << 1,
    TLS_FAULT_EARLY = 1 << 2,
    TLS_FAULT_EXPIRED = 1 << 3,
    TLS_FAULT_USAGE = 1 << 4,
    TLS_FAULT_WEAK = 1 << 5,
    TLS_FAULT_OTHER = 1 << 6,
};

enum tls_check_role : unsigned {
    TLS_CHECK_SERVES = 1 << 0,
    TLS_CHECK_DIALS = 1 << 1,
    TLS_CHECK_LINK = 1 << 2 | TLS_CHECK_SERVES | TLS_CHECK_DIALS,
};

struct tls_check {
    const struct tls_chain *chain; /* without its key, only the certificates are verified */
    STACK_OF(X509) * trusted;      /* by the peer; NULL: nothing */
    unsigned roles;
    struct wall now;
    unsigned ignored;  /* faults; never TLS_FAULT_UNUSABLE */
    bool is_leaf_only; /* faults of authorities are ignored too */
};

/* The first fault that is not ignored. */
struct tls_check_result {
    enum tls_fault fault;
    int code;  /* X509_V_ERR_…; for TLS_FAULT_UNUSABLE, the reason in OpenSSL's queue */
    int depth; /* 0: the leaf */
    struct reason subject; /* of that certificate; for an unknown root, of its issuer */
    struct reason reason;  /* the file, the cause and what to do */
};

MUST_CHECK struct tls_check_result tls_check(const struct tls_check *check);

/* The same, for callers that need only the words. false: *reason has them. */
MUST_CHECK bool tls_check_passes(const struct tls_check *check, struct reason *reason);

#endif
