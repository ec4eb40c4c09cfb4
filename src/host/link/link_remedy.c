/* SPDX-License-Identifier: Apache-2.0 */
/* link_remedy.c - reasons come as text from OpenSSL, the system and far bridges of any version, so rows match phrases. */
#include "host/link/link_remedy.h"

#include "base/span.h"

enum cause {
    OTHER = 0,
    DISTRUST, /* a bridge does not accept the other's authority or identity */
    INVALID,  /* a certificate has expired, is not valid yet, or is revoked */
};

/* The first row with a phrase of the reason applies. */
/* clang-format off */
static const struct row {
    const char *phrases[4];
    const char *remedy;
    enum cause cause;
} rows[] = {
    { { "a redirect, as to a login" },
        "a bridge cannot log in and follows no redirect: exempt this path at the front end, put a service token into `wss_headers_file`, or correct the address", OTHER },
    { { "access is denied" }, "put the header that the front end asks for into `wss_headers_file` of this link, or have its operator allow this host", OTHER },
    { { "no route for this host and path" }, "correct the host and path in `connect`, or have the partner route them to its link port", OTHER },
    { { "front end answered 5", "front end did not answer" },
        "the front end must reach the link port of the partner's bridge; that bridge must run, and have accepted the reply or have wss_accept: true", OTHER },
    { { "WebSocket upgrade is missing" },
        "turn on WebSocket at the front end: it must route this path to the link port with HTTP/1.1, and pass on the headers Upgrade and Connection", OTHER },
    { { "front end's certificate is for another host" }, "use the host name of the front end's certificate in `connect`", OTHER },
    { { "front end's certificate is not trusted: certificate has expired", "front end's certificate is not trusted: certificate is not yet" },
        "have the front end's certificate renewed, and check this host's clock", OTHER },
    { { "front end's certificate" },
        "put the authority of the front end, or of a proxy that inspects TLS, into `wss_ca_file` of this link; the front end must send its whole chain", OTHER },
    { { "wss_ca_file", "wss_headers_file" }, "repair that file of this link; mpreg-bridge --check names it", OTHER },
    { { "lacks wss_accept" }, "set wss_accept: true in the link on the side that refuses", OTHER },
    { { "front end" }, "check that the address is an HTTPS port and that the partner's bridge runs; the front end's log has the cause", OTHER },
    { { "the link is full", "link already held" },
        "raise max_bridges of this link on the side that refuses, or stop a surplus bridge", OTHER },
    { { "replaced by a newer connection" },
        "if this repeats, two processes run as the same bridge: give each its own name and certificate", OTHER },
    { { "no link is configured", "no link expects", "link is no longer configured" },
        "add a link for this federation on the side that refuses: mpregctl peer accept", DISTRUST },
    { { "has accept: false" }, "set accept: true in the link on that side, or let it dial", DISTRUST },
    { { "names another bridge", "does not lead to", "is for another bridge" },
        "correct or remove `bridge` in the link on the side that refuses", DISTRUST },
    { { "certificate names", "HELLO names", "does not have the name", "certificate's name" },
        "`federation` and `identity` of each link must match the other side's certificate: mpregctl cert show FILE", DISTRUST },
    { { "trusts no certificate: authority" }, "repair the `ca_file` of this link on the side that refuses", DISTRUST },
    { { "CRL", "trusts no certificate" },
        "renew the revocation list in `crl_file` of the side that refuses; each authority needs a valid one", DISTRUST },
    { { "expired" }, "renew the expired certificate, authority or revocation list, and check both clocks: mpregctl cert show FILE", INVALID },
    { { "not yet valid", "not be valid yet" }, "set the clocks of both hosts, or wait until the certificate is valid", INVALID },
    { { "revoked" },
        "issue a new certificate for the revoked bridge; if its issuing authority is the revoked one, use another authority", INVALID },
    { { "does not trust" },
        "the partner has removed this bridge, has not accepted its reply yet, or lacks its authority in `ca_file`; if it has a `crl_file`, it needs the list of each of our authorities", DISTRUST },
    { { "certificate verify failed", "not trusted", "sent no certificate" },
        "each side needs the other one's authority in the `ca_file` of its link, and its whole chain in `cert_file`; a load balancer between them must let TLS pass unopened", DISTRUST },
    { { "proxy" }, "check `proxy` of this link", OTHER },
    { { "does not speak" }, "that port is no bridge's link_listen: correct `connect`, and let TLS pass unopened; an HTTPS front end needs a wss:// address", OTHER },
    { { "cannot be looked up", "looking up the name" }, "correct the name, or add it to the DNS or to /etc/hosts", OTHER },
    { { "no common version" }, "upgrade the older bridge", OTHER },
    { { "import.limits", "import policy" }, "export fewer functions, or raise import.limits on the importing side", OTHER },
    { { "enabled" }, "wait: the side that dials tries again by itself", OTHER },
    { { "disabled", "drained" }, "the operator who closed the link can reopen it with mpregctl link enable", OTHER },
    { { "stopped by", "shutting down" }, "wait for the partner's bridge, or start it", OTHER },
    { { "no memory", "out of memory", "no room" }, "raise memory_max on the side that reports it", OTHER },
    { { "cluster_id mismatch", "another federation; use" }, "set cluster.cluster_id to that of the seed, which calls its own Local, and restart the bridge", OTHER },
    { { "nothing heard" },
        "let the link's port through the firewalls, and check that the partner's bridge is not frozen; then check the path for loss and for its MTU (links[].mss)", OTHER },
    { { "no HELLO came", "handshake was not over", "slow reader" },
        "check the network for loss and for its MTU (links[].mss), and the partner's host for overload", OTHER },
    { { "onnection refused" }, "start the program at that address, or correct the address; a firewall may also reject it", OTHER },
    { { "no answer within", "timed out", "unreachable", "no route" },
        "check the address, and let its port through the firewalls on the way", OTHER },
    { { "frame", "sequence", "invalid fragments", "without its" },
        "one bridge breaks the link protocol: report it with the logs of both", OTHER },
};
/* clang-format on */

static const struct row *
find_row(const char *reason)
{
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        for (size_t j = 0; j < COUNT_OF(rows[i].phrases) && rows[i].phrases[j] != NULL; j++) {
            if (strstr(reason, rows[i].phrases[j]) != NULL) {
                return &rows[i];
            }
        }
    }
    return NULL;
}

const char *
link_remedy(const char *reason)
{
    if (strstr(reason, "]:") != NULL && strstr(reason, "onnection refused") != NULL) {
        return "start the program at that address, or let it listen on [::]: 0.0.0.0 takes no "
               "IPv6; a firewall may also reject it";
    }
    const struct row *row = find_row(reason);
    if (row != NULL) {
        return row->remedy;
    }
    return reason[0] == '\0' ? NULL
                             : "see the log of the other side for why it ended the connection";
}

bool
link_remedy_is_distrust(const char *reason)
{
    const struct row *row = find_row(reason);
    return row != NULL && row->cause != OTHER;
}

bool
link_remedy_is_invalid_certificate(const char *reason)
{
    const struct row *row = find_row(reason);
    return row != NULL && row->cause == INVALID;
}
