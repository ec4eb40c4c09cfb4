/* SPDX-License-Identifier: Apache-2.0 */
/* test_tls_check.c - the cases of certificate files: what is read of each form, and what OpenSSL makes of each chain. */
#include <stdio.h>
#include <string.h>

#include <openssl/pem.h>

#include "host/tls/tls_check.h"
#include "tests/support/pki.h"
#include "tests/support/test.h"

constexpr long DAY = 86400;

static struct pki pki;

static void
set_up(void)
{
    pki_open(&pki);
}

static void
tear_down(void)
{
    pki_close(&pki);
}

TEST_FIXTURE(set_up, tear_down)

/* How a certificate differs from a good one. */
struct oddity {
    const char *key;       /* a curve, or "RSA" for 1,024 bits */
    long start_days;       /* and it lasts ten days */
    const char *extension; /* with `value`, in the language of OpenSSL's configuration */
    const char *value;
    const char *digest;
};

struct party {
    EVP_PKEY *key;
    X509 *certificate;
};

static void
add_extension(X509 *certificate, const char *name, const char *value)
{
    X509_EXTENSION *extension = X509V3_EXT_conf(NULL, NULL, name, value);
    ck_assert_ptr_nonnull(extension);
    ck_assert_int_eq(X509_add_ext(certificate, extension, -1), 1);
    X509_EXTENSION_free(extension);
}

/* `issuer` NULL: a root. All but "leaf" are authorities. */
static struct party
make_party(const char *name, const struct party *issuer, const struct oddity *odd)
{
    const char *type = odd->key == NULL ? "P-256" : odd->key;
    struct party party = { strcmp(type, "RSA") == 0
                               ? EVP_PKEY_Q_keygen(NULL, NULL, "RSA", (size_t)1024)
                               : EVP_PKEY_Q_keygen(NULL, NULL, "EC", type),
        X509_new() };
    X509 *made = party.certificate;
    issuer = issuer == NULL ? &party : issuer;
    ck_assert(X509_set_version(made, X509_VERSION_3) == 1 && X509_set_pubkey(made, party.key) == 1);
    ck_assert_int_eq(X509_NAME_add_entry_by_txt(X509_get_subject_name(made), "CN", MBSTRING_ASC,
                         (const unsigned char *)name, -1, -1, 0),
        1);
    ck_assert_int_eq(X509_set_issuer_name(made, X509_get_subject_name(issuer->certificate)), 1);
    ck_assert_ptr_nonnull(X509_gmtime_adj(X509_getm_notBefore(made), (odd->start_days - 1) * DAY));
    ck_assert_ptr_nonnull(X509_gmtime_adj(X509_getm_notAfter(made), (odd->start_days + 9) * DAY));
    if (strcmp(name, "leaf") == 0) {
        add_extension(made, "subjectAltName", "DNS:us.example");
    } else {
        add_extension(made, "basicConstraints", "critical,CA:TRUE");
    }
    if (odd->extension != NULL) {
        add_extension(made, odd->extension, odd->value);
    }
    ck_assert_int_gt(X509_sign(made, issuer->key,
                         EVP_get_digestbyname(odd->digest == NULL ? "SHA256" : odd->digest)),
        0);
    return party;
}

struct company {
    struct party root, issuer, leaf;
    X509_CRL *list; /* of the root */
};

static struct company
found_company(const struct oddity *root, const struct oddity *issuer, const struct oddity *leaf)
{
    struct company company = { .root = make_party("root", NULL, root), .list = X509_CRL_new() };
    company.issuer = make_party("issuer", &company.root, issuer);
    company.leaf = make_party("leaf", &company.issuer, leaf);
    ck_assert_int_eq(
        X509_CRL_set_issuer_name(company.list, X509_get_subject_name(company.root.certificate)), 1);
    ck_assert_int_eq(
        X509_CRL_set1_lastUpdate(company.list, X509_get0_notBefore(company.root.certificate)), 1);
    ck_assert_int_gt(X509_CRL_sign(company.list, company.root.key, EVP_sha256()), 0);
    return company;
}

static void
dissolve(struct company *company)
{
    const struct party parties[] = { company->root, company->issuer, company->leaf };
    for (size_t i = 0; i < COUNT_OF(parties); i++) {
        EVP_PKEY_free(parties[i].key);
        X509_free(parties[i].certificate);
    }
    X509_CRL_free(company->list);
}

/* L, I and R are the leaf, its issuer and the root, K the leaf's key, and C a list, in PEM. Small letters are DER, and T is the list as text. */
static void
write_object(BIO *out, const struct company *company, char letter)
{
    const X509 *certificate = letter == 'R'   ? company->root.certificate
                              : letter == 'I' ? company->issuer.certificate
                                              : company->leaf.certificate;
    const int done =
        letter == 'K' ? PEM_write_bio_PrivateKey(out, company->leaf.key, NULL, NULL, 0, NULL, NULL)
        : letter == 'C' ? PEM_write_bio_X509_CRL(out, company->list)
        : letter == 'c' ? i2d_X509_CRL_bio(out, company->list)
        : letter == 'T' ? X509_CRL_print(out, company->list)
        : letter == 'l' ? i2d_X509_bio(out, certificate)
                        : PEM_write_bio_X509(out, certificate);
    ck_assert_int_eq(done, 1);
}

/* ---- Chains ---- */

/* Only a handshake finds this fault, and its code depends on the version of OpenSSL. */
#define ANY_CODE (-1)

#define PORT TLS_CHECK_SERVES

static const struct chain_case {
    const char *name;
    struct oddity root, issuer, leaf;
    const char *file; /* NULL: "LI" */
    bool trusts_nothing;
    unsigned roles; /* 0: a link */
    unsigned ignored;
    enum tls_fault fault;
    int code;
    int depth;
    const char *subject;
} chain_cases[] = {
    { .name = "good" },
    { "any order, twice, and with the key", .file = "RKILI" },
    { "P-384 under P-521", .issuer.key = "P-521", .leaf.key = "P-384" },
    { "no issuer", .file = "L", .fault = TLS_FAULT_UNKNOWN_ROOT,
        .code = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, .subject = "CN=issuer" },
    { "another root", .trusts_nothing = true, .fault = TLS_FAULT_UNKNOWN_ROOT,
        .code = X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, .depth = 1, .subject = "CN=root" },
    { "an expired leaf", .leaf.start_days = -20, .fault = TLS_FAULT_EXPIRED,
        .code = X509_V_ERR_CERT_HAS_EXPIRED, .subject = "CN=leaf" },
    { "an expired root", .root.start_days = -20, .fault = TLS_FAULT_EXPIRED,
        .code = X509_V_ERR_CERT_HAS_EXPIRED, .depth = 2, .subject = "CN=root" },
    { "an expired issuer under an unknown root", .issuer.start_days = -20, .trusts_nothing = true,
        .ignored = TLS_FAULT_UNKNOWN_ROOT, .fault = TLS_FAULT_EXPIRED,
        .code = X509_V_ERR_CERT_HAS_EXPIRED, .depth = 1, .subject = "CN=issuer" },
    { "an expired root that nobody may need", .root.start_days = -20, .file = "LIR",
        .trusts_nothing = true, .ignored = TLS_FAULT_UNKNOWN_ROOT },
    { "an early issuer", .issuer.start_days = 5, .fault = TLS_FAULT_EARLY,
        .code = X509_V_ERR_CERT_NOT_YET_VALID, .depth = 1, .subject = "CN=issuer" },
    { "an ignored fault hides no other", .issuer.start_days = 5, .leaf.start_days = -20,
        .ignored = TLS_FAULT_EARLY, .fault = TLS_FAULT_EXPIRED, .code = X509_V_ERR_CERT_HAS_EXPIRED,
        .subject = "CN=leaf" },
    { "only for servers", .leaf = { .extension = "extendedKeyUsage", "serverAuth" },
        .fault = TLS_FAULT_USAGE, .code = X509_V_ERR_INVALID_PURPOSE, .subject = "CN=leaf" },
    { "only for servers, at a port", .leaf = { .extension = "extendedKeyUsage", "serverAuth" },
        .roles = PORT },
    { "only for clients, at a port", .leaf = { .extension = "extendedKeyUsage", "clientAuth" },
        .roles = PORT, .fault = TLS_FAULT_USAGE, .code = X509_V_ERR_INVALID_PURPOSE,
        .subject = "CN=leaf" },
    { "may not sign", .leaf = { .extension = "keyUsage", "keyEncipherment" },
        .fault = TLS_FAULT_USAGE, .code = X509_V_ERR_INVALID_PURPOSE, .subject = "CN=leaf" },
    { "an issuer only for servers", .issuer = { .extension = "extendedKeyUsage", "serverAuth" },
        .fault = TLS_FAULT_USAGE, .code = X509_V_ERR_INVALID_PURPOSE, .depth = 1,
        .subject = "CN=issuer" },
    { "an unknown critical extension, without the issuer",
        .leaf = { .extension = "1.2.3.4", "critical,ASN1:NULL" }, .file = "L",
        .ignored = TLS_FAULT_UNKNOWN_ROOT, .fault = TLS_FAULT_OTHER,
        .code = X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION, .subject = "CN=leaf" },
    { "a name outside the constraints",
        .issuer = { .extension = "nameConstraints", "permitted;DNS:eu.example" },
        .fault = TLS_FAULT_OTHER, .code = X509_V_ERR_PERMITTED_VIOLATION, .subject = "CN=leaf" },
    { "a root that allows no issuer", .root = { .extension = "keyUsage", "digitalSignature" },
        .fault = TLS_FAULT_OTHER, .code = X509_V_ERR_INVALID_CA, .depth = 2, .subject = "CN=root" },
    { "a weak root", .root.key = "RSA", .fault = TLS_FAULT_WEAK,
        .code = X509_V_ERR_CA_KEY_TOO_SMALL, .depth = 2, .subject = "CN=root" },
    { "a weak key", .leaf.key = "RSA", .fault = TLS_FAULT_UNUSABLE,
        .code = SSL_R_EE_KEY_TOO_SMALL },
    { "a weak signature", .leaf.digest = "SHA1", .fault = TLS_FAULT_UNUSABLE,
        .code = SSL_R_CA_MD_TOO_WEAK },
    { "a curve that TLS 1.3 lacks", .leaf.key = "secp256k1", .fault = TLS_FAULT_UNUSABLE,
        .code = ANY_CODE },
};

static void
write_file(const char *path, const struct company *company, const char *letters)
{
    BIO *file = BIO_new_file(path, "w");
    for (; *letters != '\0'; letters++) {
        write_object(file, company, *letters);
    }
    BIO_free(file);
}

TEST_LOOP(
    a_chain_gets_the_verdict_of_a_handshake_also_without_its_key, 0, 2 * COUNT_OF(chain_cases))
{
    const struct chain_case *c = &chain_cases[_i / 2];
    const bool has_key = _i % 2 == 0 || c->code == ANY_CODE;
    struct company company = found_company(&c->root, &c->issuer, &c->leaf);
    const struct pki_path cert = pki_file(&pki, "own", "cert");
    const struct pki_path key = pki_file(&pki, "own", "key");
    write_file(cert.text, &company, c->file == NULL ? "LI" : c->file);
    write_file(key.text, &company, "K");
    struct tls_chain chain;
    struct reason reason;
    const struct tls_check check = { .chain = &chain,
        .trusted = sk_X509_new_null(),
        .roles = c->roles == 0 ? TLS_CHECK_LINK : c->roles,
        .now = pki_now(),
        .ignored = c->ignored };
    ck_assert(c->trusts_nothing || sk_X509_push(check.trusted, company.root.certificate) == 1);
    ck_assert(tls_chain_read(&chain,
        &(struct tls_chain_files){ .cert_file = cert.text, .key_file = has_key ? key.text : NULL },
        check.now, &reason));
    const struct tls_check_result result = tls_check(&check);
    ck_assert_msg(result.fault == c->fault && (result.code == c->code || c->code == ANY_CODE) &&
                      result.depth == c->depth,
        "%s: fault %u, code %d at depth %d: %s", c->name, result.fault, result.code, result.depth,
        result.reason.text);
    ck_assert_str_eq(result.subject.text, c->subject == NULL ? "" : c->subject);
    ck_assert((strstr(result.reason.text, cert.text) != NULL) == (c->fault != TLS_FAULT_NONE));
    tls_chain_destroy(&chain);
    sk_X509_free(check.trusted);
    dissolve(&company);
}

/* ---- Forms ---- */

enum reading { WHOLE, UNREAD, DAMAGED };

/* In `layout`, % and a letter is an object of write_object(). Then each `from` becomes `to`. */
static const struct form_case {
    const char *name;
    const char *layout;
    const char *from, *to;
    int certificate_count, list_count;
    enum reading reading;
    bool is_utf_16; /* the last object */
} form_cases[] = {
    { .name = "nothing", "" },
    { "all in one file", "%K%R%C%L", .certificate_count = 2, .list_count = 1 },
    { "CRLF", "%L%C", "\n", "\r\n", 1, 1, .reading = WHOLE },
    { "spaces at the ends of lines", "%L%C", "\n", " \n", 1, 1, .reading = WHOLE },
    { "joined files with a mark each", "\xef\xbb\xbf%L\xef\xbb\xbf%C", .certificate_count = 1,
        .list_count = 1 },
    { "words, also in Latin-1", "Bag Attributes\n  name: caf\xe9\n%L\n\n0 more\n%C-- the end",
        .certificate_count = 1, .list_count = 1 },
    { "a list with its text", "%T%C", .list_count = 1 },
    { "a list that is turned off", "#%C", "\n", "\n#", .reading = WHOLE },
    { "lists in DER, and one in PEM", "%c%c%C", .list_count = 3 },
    { "DER that is cut after its first byte", "%c0", .list_count = 1, .reading = UNREAD },
    { "only the text of a list", "%C%T", .list_count = 1, .reading = UNREAD },
    { "DER behind PEM", "%C%c", .list_count = 1, .reading = UNREAD },
    { "DER behind a comment", "%C# %c", .list_count = 1, .reading = UNREAD },
    { "a certificate in DER", "%l", .reading = UNREAD },
    { "UTF-16", "%C", .reading = UNREAD, .is_utf_16 = true },
    { "UTF-16 behind UTF-8", "%C%C", .list_count = 1, .reading = UNREAD, .is_utf_16 = true },
    { "a mark behind words", "%Cwords\n\xef\xbb\xbf%C%C", .list_count = 3 },
    { "indented", "%L  %C", "\n-----END X509", "\n  -----END X509", 1, .reading = UNREAD },
    { "behind other words", "%Lcrl  %C", .certificate_count = 1, .reading = UNREAD },
    { "CR alone, behind a comment", "# a list\n%C", "\n", "\r", .reading = UNREAD },
    { "no BEGIN", "%L%C", "-----BEGIN X509 CRL-----\n", "", 1, .reading = UNREAD },
    { "a cut BEGIN", "%C-----BEG", .list_count = 1, .reading = UNREAD },
    { "another label", "%L%C", "X509 CRL", "CRL", 1, .reading = UNREAD },
    { "a list with the label of a certificate", "%C", "X509 CRL", "CERTIFICATE",
        .reading = DAMAGED },
    { "no line end between the parts", "%C%C", "-----\n-----", "----------", .reading = DAMAGED },
    { "behind a list that is cut", "-----BEGIN X509 CRL-----\nMIIB\n%C", .list_count = 1,
        .reading = DAMAGED },
    { "no END", "%L%C", "-----END X509 CRL-----\n", "", 1, .reading = DAMAGED },
};

static void
compose(BIO *out, const struct company *company, const struct form_case *c)
{
    BIO *plain = BIO_new(BIO_s_mem());
    size_t last_at = 0;
    for (const char *at = c->layout; *at != '\0'; at++) {
        if (*at == '%') {
            last_at = BIO_ctrl_pending(plain);
            write_object(plain, company, *++at);
        } else {
            ck_assert_int_eq(BIO_write(plain, at, 1), 1);
        }
    }
    const struct span text = tls_files_content(plain);
    for (size_t at = 0; at < text.size;) {
        const bool is_replaced =
            c->from != NULL && span_starts_with(span_after(text, at), span_from_text(c->from));
        (void)(is_replaced ? BIO_puts(out, c->to) : BIO_write(out, &text.data[at], 1));
        (void)BIO_write(out, "", c->is_utf_16 && at >= last_at);
        at += is_replaced ? strlen(c->from) : 1;
    }
    BIO_free(plain);
}

TEST_LOOP(a_file_is_read_whole_or_says_that_it_is_not, 0, COUNT_OF(form_cases))
{
    const struct form_case *c = &form_cases[_i];
    const struct oddity none = { .key = NULL };
    struct company company = found_company(&none, &none, &none);
    BIO *content = BIO_new(BIO_s_mem());
    compose(content, &company, c);
    struct tls_pem pem = tls_pem_parse(tls_files_content(content));
    const enum reading reading = pem.is_damaged ? DAMAGED : pem.has_unread ? UNREAD : WHOLE;
    ck_assert_msg(reading == c->reading && sk_X509_num(pem.certificates) == c->certificate_count &&
                      sk_X509_CRL_num(pem.lists) == c->list_count,
        "%s: reading %d, %d certificates, %d lists", c->name, reading,
        sk_X509_num(pem.certificates), sk_X509_CRL_num(pem.lists));
    ck_assert(pem.has_unread || !pem.is_damaged);
    tls_pem_destroy(&pem);
    BIO_free(content);
    dissolve(&company);
}
