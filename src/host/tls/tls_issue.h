/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_issue.h - a small certificate authority for development and small installations, and requests to another one.
 *
 * Keys are on P-256, signatures ECDSA with SHA-256, serial numbers random. The authority's key lies
 * in a file without a password: whoever can read it can be any bridge. Large installations bring
 * their own authority; a link asks only for the URI (tls_identity.h) and the two key usages.
 */
#ifndef HOST_TLS_TLS_ISSUE_H
#define HOST_TLS_TLS_ISSUE_H

#include <limits.h>

#include "base/buf.h"
#include "base/check.h"
#include "base/instant.h"
#include "base/reason.h"

/* The issuer's name in a certificate that stands in until an authority has signed the request. */
#define TLS_ISSUE_PROVISIONAL "provisional until an authority signs the request"

#define TLS_ISSUE_CA_DAYS  3650u
#define TLS_ISSUE_DAYS     365u
#define TLS_ISSUE_DAYS_MAX 36500u
/* A certificate is valid from a little before it was made: clocks differ. */
#define TLS_ISSUE_BACKDATE_NS (300 * SEC_NS)

/*
 * Key files are made with mode 0600, certificates with 0644. A file that takes the place of another keeps its owner and
 * group, if the user may give it to them, and the group may still read it.
 */
struct tls_issue_files {
    const char *cert_file;
    const char *key_file;
    bool force; /* replace files that exist; else they are refused and nothing is written */
    /* Before files are replaced: whether the new ones, still under other names, may take their place. NULL: they may. */
    bool (*may_replace)(const struct tls_issue_files *files, const char *new_cert_file,
        const char *new_key_file, struct reason *reason);
    const void *owner;
};

struct tls_issue_ca {
    const char *name; /* the common name; 1 to 64 bytes */
    struct wall now;
    unsigned days; /* 0: TLS_ISSUE_CA_DAYS */
    struct tls_issue_files files;
};

struct tls_issue_request {
    const char *ca_cert_file;
    const char *ca_key_file;
    const char *name;         /* the common name; 1 to 64 bytes */
    const char *uri;          /* who it speaks for; NULL: none (a node's certificate) */
    const char *const *hosts; /* DNS names and IP addresses */
    size_t host_count;
    struct wall now;
    unsigned days;         /* 0: TLS_ISSUE_DAYS, or until the authority ends */
    struct wall not_after; /* .ns != 0: this instead of days; in the past: for tests of refusal */
    bool
        is_authority; /* an intermediate one that issues no further authority, and ends with its issuer */
    bool is_for_links; /* its file gets the root as with `uri`, also if it has only a DNS name */
    struct tls_issue_files files;
};

/*
 * false: *reason names the file or the value that is wrong and what to do. Files are written aside
 * and renamed, the key first: what was there before is whole, or replaced by what is whole.
 * A certificate that would outlive its authority is refused. The intermediate authorities of ca_cert_file follow it in its file;
 * so does a root that issues a bridge's certificate.
 */
MUST_CHECK bool tls_issue_create_ca(const struct tls_issue_ca *ca, struct reason *reason);
MUST_CHECK bool tls_issue_create_certificate(
    const struct tls_issue_request *request, struct reason *reason);

struct x509_st;

/* Give a certificate a random serial number and these dates, before it is signed. false: no memory. */
MUST_CHECK bool tls_issue_stamp(struct x509_st *certificate, struct wall start, struct wall end);

/*
 * Before `path` is replaced or removed, keep it as PATH.~1~, or with the next free number; the two functions above do so. A
 * file gets a second name if the file system allows it; anything else is renamed. true also if there is none.
 */
MUST_CHECK bool tls_issue_keep_copy(const char *path, struct reason *reason);

/* The name that the next copy of `path` gets. */
struct tls_issue_copy {
    char text[4096 + 16];
};
struct tls_issue_copy tls_issue_next_copy(const char *path);

/* ---- Renewal with the authority that issued (tls_renew.c) ---- */

struct tls_renewal {
    const char *cert_file;
    const char *key_file;     /* need not be readable */
    const char *ca_cert_file; /* need not exist */
    const char *ca_key_file;  /* read only if the certificate is due */
    struct wall now;
    bool is_for_links; /* the file gets the authority, also if the certificate has no URI */
    bool force;        /* renew before two thirds of the lifetime are over */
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

/* ---- A request (PKCS #10) that a foreign authority certify an existing key (tls_request.c) ---- */

/*
 * Append the request, PEM, to `out`: for the key, the subject, the names and the usages of the certificate in `cert_file`,
 * whoever issued that one.
 *
 * false: *reason names the file that is wrong and what to do.
 */
MUST_CHECK bool tls_request_make(
    const char *cert_file, const char *key_file, struct buf *out, struct reason *reason);

struct tls_settings;

/*
 * The same for the files in `own`, but usages or names for which the bridge would refuse the certificate are corrected. `identity` is
 * the URI or DNS name that partners expect, or empty. true: *reason is empty, or completes the sentence "The request ...".
 */
MUST_CHECK bool tls_request_make_for_links(
    const struct tls_settings *own, const char *identity, struct buf *out, struct reason *reason);

#endif
