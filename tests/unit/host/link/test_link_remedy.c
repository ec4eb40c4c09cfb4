/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_remedy.c - each error gets its cause, and each cause the advice that fits. */
#include <openssl/ssl.h>

#include "base/span.h"
#include "bridge/protocol/link_session.h"
#include "core/conn_cause_wire.h"
#include "host/link/link_conn.h"
#include "host/link/link_remedy.h"
#include "host/tls/tls_cause.h"
#include "tests/support/test.h"

static void
expect_advice(enum conn_cause cause, const char *advice)
{
    ck_assert_msg(strstr(link_remedy(cause), advice) != NULL, "%s", link_remedy(cause));
}

static const struct {
    enum link_error_code code;
    const char *advice;
} errors[] = {
    { LINK_ERROR_REPLACED, "tries again" },
    { LINK_ERROR_NOT_WANTED, "add a link" },
    { LINK_ERROR_IDENTITY, "`federation`" },
    { LINK_ERROR_VERSION, "upgrade" },
    { LINK_ERROR_LIMIT, "import.limits" },
    { LINK_ERROR_DISABLED, "link enable" },
    { LINK_ERROR_SHUTDOWN, "wait" },
    { LINK_ERROR_OVERLOADED, "memory_max" },
    { LINK_ERROR_SILENT, "firewalls" },
    { LINK_ERROR_PROTOCOL, "report it" },
    { LINK_ERROR_NONE, "log of the other side" },
};

TEST_LOOP(advice_fits_an_error_of_the_protocol, 0, COUNT_OF(errors))
{
    expect_advice(conn_cause_of_error(errors[_i].code), errors[_i].advice);
}

static const struct {
    long verdict;
    const char *advice;
} verdicts[] = {
    { X509_V_ERR_CRL_HAS_EXPIRED, "`crl_file`" },
    { X509_V_ERR_CERT_HAS_EXPIRED, "renew the expired" },
    { X509_V_ERR_CERT_NOT_YET_VALID, "set the clocks" },
    { X509_V_ERR_CERT_REVOKED, "use another authority" },
    { X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, "ca_file" },
    { X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, "let TLS pass" },
};

TEST_LOOP(advice_fits_a_refused_certificate, 0, COUNT_OF(verdicts))
{
    expect_advice(tls_cause_of_verdict(verdicts[_i].verdict), verdicts[_i].advice);
}

static const struct {
    int alert;
    const char *advice;
} alerts[] = {
    { SSL_AD_CERTIFICATE_EXPIRED, "renew the expired" },
    { SSL_AD_CERTIFICATE_REVOKED, "new certificate" },
    { SSL_AD_UNKNOWN_CA, "ca_file" },
};

TEST_LOOP(advice_fits_an_alert, 0, COUNT_OF(alerts))
{
    expect_advice(tls_cause_of_alert(alerts[_i].alert), alerts[_i].advice);
}

static const struct {
    enum conn_cause cause;
    const char *advice;
} causes[] = {
    { CONN_CAUSE_RECONNECTING, "tries again" },
    { CONN_CAUSE_PORT_CLOSED_IPV6, "takes no IPv6" },
    { CONN_CAUSE_NO_LINK, "add a link" },
    { CONN_CAUSE_AUTHORITY_FILE, "`ca_file`" },
    { CONN_CAUSE_PROXY, "`proxy`" },
    { CONN_CAUSE_NAME_LOOKUP, "DNS" },
};

TEST_LOOP(advice_fits_a_cause_of_the_transport, 0, COUNT_OF(causes))
{
    expect_advice(causes[_i].cause, causes[_i].advice);
}

static const struct {
    const char *text;
    const char *advice;
} texts[] = {
    { "the link to federation us has accept: false; only this side dials", "accept: true" },
    { "certificate does not have the name DNS:eu.example", "`identity`" },
    { "the other end sent no certificate", "let TLS pass" },
    { "the other end does not speak TLS: wrong version number", "link_listen" },
    { "ws://expired-proxy.example:9001: connection refused", "start the program" },
    { "no answer within 5000 ms", "firewalls" },
};

TEST_LOOP(advice_fits_a_text_without_a_code, 0, COUNT_OF(texts))
{
    expect_advice(conn_cause_of_text(texts[_i].text), texts[_i].advice);
}

TEST_LOOP(each_cause_has_a_code_and_advice, CONN_CAUSE_OTHER, CONN_CAUSE_COUNT)
{
    ck_assert_ptr_nonnull(conn_cause_name((enum conn_cause)_i));
    ck_assert_ptr_nonnull(link_remedy((enum conn_cause)_i));
}

TEST(the_advice_for_an_import_limit_says_how_a_held_link_returns)
{
    expect_advice(CONN_CAUSE_IMPORT_LIMIT, "link enable");
}

TEST(no_reason_needs_no_advice)
{
    ck_assert_ptr_null(link_remedy(conn_cause_of_text("")));
}

TEST(a_reset_connection_points_at_the_other_side)
{
    expect_advice(conn_cause_of_status(UV_ECONNRESET), "log of the other side");
}

TEST_LOOP(each_cause_of_a_refusal_crosses_the_wire, CONN_CAUSE_NO_WSS_ACCEPT, CONN_CAUSE_COUNT)
{
    const uint64_t number = conn_cause_to_wire((enum conn_cause)_i);
    ck_assert_int_eq(conn_cause_from_wire(number, CONN_CAUSE_NONE), _i);
}
