/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_certificate_names.c - a line with an identity pattern, then any bytes. They are read as one URI, and as the DER of a
 * certificate's subjectAltName.
 *
 * Oracles: an identity consists of printable parts of those bytes, without a slash; a certificate is accepted only for the
 * federation that it names; the texts for operators end within their fields.
 */
#include <openssl/err.h>

#include "host/tls/tls_state.h"
#include "tests/support/check_failed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_name(const char *name, struct span source)
{
    CHECK(name[0] != '\0' && memmem(source.data, source.size, name, strlen(name)) != NULL);
    for (; name[0] != '\0'; name++) {
        CHECK(name[0] > ' ' && name[0] <= '~' && name[0] != '/');
    }
}

static void
check_uri(struct span pattern, struct span uri)
{
    struct tls_identity identity;
    if (tls_identity_federation(pattern, uri, &identity)) {
        check_name(identity.federation, uri);
        check_name(identity.bridge, uri);
        CHECK(tls_identity_matches(pattern, span_from_text(identity.federation), uri));
        CHECK(tls_identity_matches(pattern, SPAN("eu"), uri) ==
              (strcmp(identity.federation, "eu") == 0));
    }
}

static void
check_item(void *owner, const struct tls_item *item)
{
    (void)owner;
    CHECK(memchr(item->names, '\0', sizeof(item->names)) != NULL);
}

static X509 *
make_certificate(struct span names)
{
    X509 *certificate = X509_new();
    ASN1_OCTET_STRING *value = ASN1_OCTET_STRING_new();
    CHECK(ASN1_OCTET_STRING_set(value, names.data, (int)names.size) == 1);
    X509_EXTENSION *extension = X509_EXTENSION_create_by_NID(NULL, NID_subject_alt_name, 0, value);
    CHECK(X509_add_ext(certificate, extension, -1) == 1);
    X509_EXTENSION_free(extension);
    ASN1_OCTET_STRING_free(value);
    return certificate;
}

static void
check_certificate(const char *pattern, X509 *certificate)
{
    struct tls_identity identity;
    struct reason reason = { "" };
    struct span uris[TLS_FILES_URIS_MAX];
    GENERAL_NAMES *names = NULL;
    bool names_eu = false;
    size_t count = tls_files_uris(certificate, &names, uris);
    for (size_t i = 0; count != SIZE_MAX && i < count; i++) {
        check_uri(span_from_text(pattern), uris[i]);
        names_eu = names_eu || tls_identity_matches(span_from_text(pattern), SPAN("eu"), uris[i]);
    }
    if (tls_identify(pattern, certificate, SPAN("eu"), &identity, &reason) == TLS_IDENTITY_OK) {
        CHECK(names_eu && strcmp(identity.federation, "eu") == 0);
    } else {
        CHECK(reason.text[0] != '\0');
    }
    tls_list_certificate(certificate, check_item, NULL);
    GENERAL_NAMES_free(names);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span rest = span_from(data, size);
    const struct span line = span_take_until(&rest, '\n');
    char *pattern = tls_identity_pattern_fault(line) == NULL
                        ? strndup((const char *)line.data, line.size)
                        : strdup(TLS_IDENTITY_DEFAULT);
    X509 *certificate = make_certificate(rest);
    check_uri(span_from_text(pattern), rest);
    check_certificate(pattern, certificate);
    X509_free(certificate);
    free(pattern);
    ERR_clear_error();
    return 0;
}
