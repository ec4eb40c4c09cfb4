/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_list.h - what certificates and revocation lists say, one by one: for operators, and for warnings before they end.
 */
#ifndef HOST_TLS_TLS_LIST_H
#define HOST_TLS_TLS_LIST_H

#include <stdint.h>

#include "base/check.h"
#include "base/instant.h"
#include "base/reason.h"

#define TLS_ITEM_NAME_SIZE   ((size_t)256)
#define TLS_ITEM_NAMES_SIZE  ((size_t)1024)
#define TLS_ITEM_SERIAL_SIZE ((size_t)64)

struct ssl_ctx_st; /* OpenSSL's SSL_CTX */
struct ssl_st;     /* OpenSSL's SSL */
struct x509_st;
struct X509_crl_st;
struct X509_name_st;
struct stack_st_X509;
struct stack_st_X509_CRL;

enum tls_item_kind {
    TLS_ITEM_CERTIFICATE = 0, /* of a bridge or node */
    TLS_ITEM_AUTHORITY,
    TLS_ITEM_REVOCATIONS,
};
const char *tls_item_kind_name(enum tls_item_kind kind);

/* All texts end with NUL; what does not fit is cut. They may contain any characters. */
struct tls_item {
    enum tls_item_kind kind;
    char serial[TLS_ITEM_SERIAL_SIZE]; /* hexadecimal; of a revocation list its number, or "" */
    char subject[TLS_ITEM_NAME_SIZE];  /* of a revocation list "" */
    char issuer[TLS_ITEM_NAME_SIZE];
    char names[TLS_ITEM_NAMES_SIZE]; /* "URI:spiffe://…, DNS:…" */
    char fingerprint[65];            /* SHA-256, hexadecimal */
    struct wall start;
    struct wall end;    /* .ns == INT64_MAX: it does not say */
    bool is_superseded; /* its file has a better certificate for this key */
};

typedef void (*tls_visit)(void *owner, const struct tls_item *item);

/* A subject or an issuer, safe to print. */
struct reason_escaped tls_list_name(const struct X509_name_st *name);

void tls_list_certificate(struct x509_st *certificate, tls_visit visit, void *owner);
/* The certificate with which a program identifies itself. It is listed as no authority, even if it has CA:TRUE. */
void tls_list_leaf(struct x509_st *certificate, tls_visit visit, void *owner);
void tls_list_crl(struct X509_crl_st *crl, tls_visit visit, void *owner);
/* Either list may be NULL. Only an expired certificate counts as superseded, since a valid one may be in use. */
void tls_list_all(struct stack_st_X509 *certificates, struct stack_st_X509_CRL *crls,
    tls_visit visit, void *owner);

/* The own certificate and its issuers, as far as the context knows them. */
void tls_list_own_chain(struct ssl_ctx_st *context, tls_visit visit, void *owner);

/* The own certificate with its chain, then the authorities. */
void tls_list_context(struct ssl_ctx_st *context, tls_visit visit, void *owner);

/* All that is in a PEM file. false: nothing, or the file is damaged; *reason names it. */
MUST_CHECK bool tls_list_file(
    const char *path, tls_visit visit, void *owner, struct reason *reason);

/* Whether a link can use a `ca_file` and a `crl_file`, apart from their dates. Either may be NULL. A `ca_file` that cannot be opened passes: it may be delivered later. false: see *reason. */
MUST_CHECK bool tls_list_check_trust_files(
    const char *ca_file, const char *crl_file, struct reason *reason);

/* Whether both send the same certificate and issuers. */
bool tls_list_same_own(struct ssl_ctx_st *a, struct ssl_ctx_st *b);

/* The same for a context and the certificate that a session has presented. */
bool tls_list_same_as_session(struct ssl_ctx_st *context, struct ssl_st *session);

/* Whether both trust the same authorities, in any order. */
bool tls_list_same_trust(const struct ssl_ctx_st *a, const struct ssl_ctx_st *b);

/* Whole days until `end`, rounded down; negative: it is over. */
int64_t tls_days_left(struct wall end, struct wall now);

#endif
