/* SPDX-License-Identifier: Apache-2.0 */
/* test_tls_request.c - what an authority reads in a request. */
#include <stdlib.h>
#include <string.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "host/tls/tls_issue.h"
#include "tests/support/check_failed.h"
#include "tests/support/pki.h"
#include "tests/support/test.h"

#define URI "spiffe://test/federation/eu/bridge/eu-1"

static struct pki pki;
static struct mem mem;
static struct buf out;

static void
take_names(X509 *certificate)
{
    int place = X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1);
    X509_EXTENSION_free(X509_delete_ext(certificate, place));
}

static void
set_up(void)
{
    pki_open(&pki);
    pki_make_ca(&pki, "ca");
    pki_issue(&pki, "ca", "eu-1", URI);
    pki_issue_odd(&pki, "ca", "eu-2", take_names);
    mem_init(&mem, (size_t)1024 * 1024);
    buf_init(&out, &mem, (size_t)64 * 1024);
}

static void
tear_down(void)
{
    buf_destroy(&out);
    pki_close(&pki);
}

TEST_FIXTURE(set_up, tear_down)

static bool
make(const char *cert, const char *key, struct reason *reason)
{
    return tls_request_make(
        pki_file(&pki, cert, "cert").text, pki_file(&pki, key, "key").text, &out, reason);
}

static X509_REQ *
read_request(void)
{
    BIO *pem = BIO_new_mem_buf(out.data, (int)out.size);
    X509_REQ *request = PEM_read_bio_X509_REQ(pem, NULL, NULL, NULL);
    BIO_free(pem);
    ck_assert_ptr_nonnull(request);
    return request;
}

TEST(it_asks_for_the_same_name_and_usages_and_proves_the_key)
{
    struct reason reason;
    ck_assert(make("eu-1", "eu-1", &reason));
    X509_REQ *request = read_request();
    ck_assert_int_eq(X509_REQ_verify(request, X509_REQ_get0_pubkey(request)), 1);
    STACK_OF(X509_EXTENSION) *list = X509_REQ_get_extensions(request);
    ck_assert_int_ge(X509v3_get_ext_by_NID(list, NID_key_usage, -1), 0);
    ck_assert_int_ge(X509v3_get_ext_by_NID(list, NID_ext_key_usage, -1), 0);
    GENERAL_NAMES *names = X509V3_get_d2i(list, NID_subject_alt_name, NULL, NULL);
    ck_assert_int_ge(sk_GENERAL_NAME_num(names), 1);
    ck_assert_int_eq(sk_GENERAL_NAME_value(names, 0)->type, GEN_URI);
    const ASN1_STRING *uri = sk_GENERAL_NAME_value(names, 0)->d.uniformResourceIdentifier;
    ck_assert_mem_eq(ASN1_STRING_get0_data(uri), URI, strlen(URI));
    GENERAL_NAMES_free(names);
    sk_X509_EXTENSION_pop_free(list, X509_EXTENSION_free);
    X509_REQ_free(request);
}

TEST(a_certificate_without_names_asks_for_none)
{
    struct reason reason;
    ck_assert(make("eu-2", "eu-2", &reason));
    X509_REQ *request = read_request();
    STACK_OF(X509_EXTENSION) *list = X509_REQ_get_extensions(request);
    ck_assert_int_lt(X509v3_get_ext_by_NID(list, NID_subject_alt_name, -1), 0);
    sk_X509_EXTENSION_pop_free(list, X509_EXTENSION_free);
    X509_REQ_free(request);
}

TEST(another_key_is_refused)
{
    struct reason reason;
    ck_assert(!make("eu-1", "eu-2", &reason));
    ck_assert_ptr_nonnull(strstr(reason.text, "does not belong to certificate"));
    ck_assert(!make("nobody", "eu-2", &reason));
    ck_assert_ptr_nonnull(strstr(reason.text, "nobody.cert.pem cannot be read"));
    ck_assert_uint_eq(out.size, 0);
}
