/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_remedy.c - each reason, as the programs word it, gets the advice that fits its cause. */
#include <stdlib.h>

#include "base/span.h"
#include "host/link/link_remedy.h"
#include "tests/support/test.h"

#define FAR  "the far side says: "
#define DIAL "cannot connect: 10.0.0.2:9443: "

static const struct {
    const char *reason;
    const char *advice;
} rows[] = {
    { FAR "the link is full: all places of max_bridges are taken", "raise max_bridges" },
    { "enabled: not connected yet", "tries again" },
    { FAR "enabled while it drained", "tries again" },
    { "cannot connect: [::1]:9443: connection refused", "takes no IPv6" },
    { FAR "link already held by bridge: us-1", "raise max_bridges" },
    { FAR "replaced by a newer connection of bridge: us-1", "two processes" },
    { FAR "no link is configured for your federation", "add a link" },
    { DIAL "certificate verify failed: unable to get local issuer certificate; no link expects a "
           "name of this certificate",
        "add a link" },
    { DIAL
        "the other end refused: the link to federation us has accept: false; only this side dials",
        "accept: true" },
    { FAR "the link to this federation is for another bridge", "`bridge`" },
    { "the certificate names another bridge than the link does: eu-2", "`bridge`" },
    { "the certificate names another federation: ap", "`federation`" },
    { DIAL "certificate does not have the name DNS:eu.example", "`identity`" },
    { "link eu trusts no certificate: authority file ca.pem cannot be read", "`ca_file`" },
    { DIAL "certificate verify failed: CRL has expired", "revocation list" },
    { DIAL "certificate verify failed: certificate has expired", "renew the expired" },
    { DIAL "the other end refused with TLS alert 45: our certificate has expired, or the other "
           "end's clock is wrong",
        "renew the expired" },
    { DIAL "certificate verify failed: certificate is not yet valid", "clocks" },
    { DIAL "the other end refused with TLS alert 44: our certificate is revoked",
        "new certificate" },
    { DIAL "certificate verify failed: certificate revoked", "use another authority" },
    { DIAL "certificate verify failed: unable to get local issuer certificate", "ca_file" },
    { DIAL "the other end refused with TLS alert 48: it does not trust the authority of our "
           "certificate",
        "ca_file" },
    { DIAL "certificate verify failed: self-signed certificate (link eu)", "let TLS pass" },
    { "the other end sent no certificate", "let TLS pass" },
    { "cannot connect: proxy 10.0.0.9:3128: connection refused", "`proxy`" },
    { DIAL "the other end does not speak TLS: wrong version number", "link_listen" },
    { "cannot connect: the name eu.example cannot be looked up: unknown node or service", "DNS" },
    { "no common version; this side speaks version 1 only", "upgrade" },
    { FAR "more functions than import.limits allows", "import.limits" },
    { FAR "disabled by the operator", "link enable" },
    { FAR "the bridge is shutting down", "wait" },
    { "no room to keep what the partner has not received", "memory_max" },
    { "Connection rejected: cluster_id mismatch. Local: us, Remote: xx.", "cluster_id" },
    { "nothing heard within the hold time", "loss" },
    { "nothing heard for three keepalive intervals", "firewalls" },
    { DIAL "connection refused", "start the program" },
    { DIAL "no answer within 5000 ms", "firewalls" },
    { "an invalid frame: truncated", "report it" },
    { "the connection closed: connection reset by peer", "log of the other side" },
};

TEST_LOOP(advice_fits_the_reason, 0, COUNT_OF(rows))
{
    const char *remedy = link_remedy(rows[_i].reason);
    ck_assert_msg(strstr(remedy, rows[_i].advice) != NULL, "%s: %s", rows[_i].reason, remedy);
}

TEST(no_reason_needs_no_advice)
{
    ck_assert_ptr_null(link_remedy(""));
}
