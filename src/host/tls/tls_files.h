/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_files.h - PEM files read and judged, with errors that say what to do. Used by host/tls* only.
 */
#ifndef HOST_TLS_TLS_FILES_H
#define HOST_TLS_TLS_FILES_H

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/instant.h"
#include "base/reason.h"
#include "host/tls/tls_pem.h"

/* docs/tasks/certificates.md lists these limits. */
#define TLS_FILES_SIZE_MAX     ((size_t)8 * 1024 * 1024)
#define TLS_FILES_CRL_SIZE_MAX ((size_t)256 * 1024 * 1024)

#define TLS_FILES_URIS_MAX ((size_t)256)
/* Authorities between a link's certificate and the trusted one. */
#define TLS_CHAIN_DEPTH_MAX 10
/* The certificates that one side sends in a handshake. */
#define TLS_CHAIN_SIZE_MAX ((long)256 * 1024)

/* For signatures: OpenSSL chooses the digest by the key. That is SHA-256 for RSA and ECDSA; EdDSA refuses any. */
#define TLS_FILES_DIGEST NULL

/* All that a file has. tls_pem_destroy() follows in any case. false: *reason names the file. */
MUST_CHECK bool tls_files_read(const char *path, const char *what, size_t size_max,
    struct tls_pem *pem, struct reason *reason);

/* All certificates of a PEM file, at least one. NULL: *reason names the file. */
MUST_CHECK STACK_OF(X509) *
    tls_files_read_certificates(const char *path, const char *what, struct reason *reason);

/* The certificates of PEM text. NULL: there is none, or one is damaged. */
MUST_CHECK STACK_OF(X509) * tls_files_parse_certificates(struct span text);

/*
 * The revocation lists of a file, in PEM or DER. false: it has none, or data that was not read, and *reason names it.
 * *lists has those that were read all the same, or is NULL; free it with sk_X509_CRL_pop_free().
 */
MUST_CHECK bool tls_files_read_crls(
    const char *path, STACK_OF(X509_CRL) * *lists, struct reason *reason);

/* false: tls_files_read_certificates() accepts the file, but skips a part of it. *reason says so. */
MUST_CHECK bool tls_files_is_read_whole(const char *path, const char *what, struct reason *reason);

/* The words for a file with a skipped part, and for one without certificates. */
void tls_files_explain_unread(const char *path, const char *what, struct reason *reason);
void tls_files_explain_no_certificate(const char *path, const char *what, struct reason *reason);

/* Append the PEM parts of a file that are not certificates, such as a key, to `into`. false: *reason names the file. */
MUST_CHECK bool tls_files_copy_other_parts(const char *path, BIO *into, struct reason *reason);

/* The list and what is in it. NULL is allowed. */
void tls_files_free_certificates(STACK_OF(X509) * list);

/* The private key of a PEM file. Only mpregctl may wait for a pipe, for the key that it signs with. NULL: *reason names the file. */
MUST_CHECK EVP_PKEY *tls_files_read_key(
    const char *path, bool waits_for_pipe, struct reason *reason);

/*
 * Trust each of `list`, which keeps its own references. An intermediate authority whose issuer is not in the list is
 * trusted by itself, while it is valid. false: no memory.
 */
MUST_CHECK bool tls_files_trust(X509_STORE *store, STACK_OF(X509) * list);

/* Whether it is good at `now`. false: *reason names `path` and what to do. */
MUST_CHECK bool tls_files_judge_dates(
    const X509 *certificate, const char *path, struct wall now, struct reason *reason);

/* The wall clock, for callers that are given no time. */
struct wall tls_files_now(void);

/* "2026-11-22T10:00:00Z" */
const char *tls_files_show_time(struct wall time, char text[32]);

/* A time of a certificate. What cannot be read is the beginning of time, so that it counts as over. */
struct wall tls_files_time(const ASN1_TIME *time);

/*
 * The URIs of a certificate's subjectAltName, at most TLS_FILES_URIS_MAX; more, or an extension that
 * cannot be read: SIZE_MAX. They borrow from *names, which the caller gives to GENERAL_NAMES_free().
 */
MUST_CHECK size_t tls_files_uris(
    const X509 *certificate, GENERAL_NAMES **names, struct span uris[TLS_FILES_URIS_MAX]);

/* Whether the key of `authority` has signed `certificate`. The authority may come from a partner. */
bool tls_files_has_issued(X509 *authority, X509 *certificate);

/* Whether `candidate` is `certificate` issued again, by the same issuer and for the same name and key, and ends later. */
bool tls_files_is_later_copy(X509 *candidate, X509 *certificate);

/* What a memory BIO holds. It borrows. */
struct span tls_files_content(BIO *memory);

#endif
