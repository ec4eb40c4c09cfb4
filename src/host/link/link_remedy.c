/* SPDX-License-Identifier: Apache-2.0 */
/* link_remedy.c - see link_remedy.h. */
#include "host/link/link_remedy.h"

#include "base/span.h"

enum trust {
    UNRELATED = 0,
    DISTRUST, /* a bridge does not accept the other's authority or identity */
    INVALID,  /* a certificate has expired, is not valid yet, or is revoked */
};

/* clang-format off */
static const struct {
    const char *name;
    enum trust trust;
    const char *remedy;
} rows[CONN_CAUSE_COUNT] = {
    [CONN_CAUSE_OTHER] = { "other", UNRELATED,
        "see the log of the other side for why it ended the connection" },
    [CONN_CAUSE_PROXY] = { "proxy", UNRELATED,
        "check `proxy` of this link" },
    [CONN_CAUSE_NAME_LOOKUP] = { "name_lookup", UNRELATED,
        "correct the name, or add it to the DNS or to /etc/hosts" },
    [CONN_CAUSE_PORT_CLOSED_IPV6] = { "port_closed_ipv6", UNRELATED,
        "start the program at that address, or let it listen on [::]: 0.0.0.0 takes no IPv6; a "
        "firewall may also reject it" },
    [CONN_CAUSE_PORT_CLOSED] = { "port_closed", UNRELATED,
        "start the program at that address, or correct the address; a firewall may also reject "
        "it" },
    [CONN_CAUSE_UNREACHABLE] = { "unreachable", UNRELATED,
        "check the address, and let its port through the firewalls on the way" },
    [CONN_CAUSE_NOT_A_BRIDGE] = { "not_a_bridge", UNRELATED,
        "that port is no bridge's link_listen: correct `connect`, and let TLS pass unopened; an"
        " HTTPS front end needs a wss:// address" },
    [CONN_CAUSE_SLOW] = { "slow", UNRELATED,
        "check the network for loss and for its MTU (links[].mss), and the partner's host for "
        "overload" },
    [CONN_CAUSE_SILENT] = { "silent", UNRELATED,
        "let the link's port through the firewalls, and check that the partner's bridge is not "
        "frozen; then check the path for loss and for its MTU (links[].mss)" },
    [CONN_CAUSE_FRONT_END] = { "front_end", UNRELATED,
        "check that the address is an HTTPS port and that the partner's bridge runs; the front "
        "end's log has the cause" },
    [CONN_CAUSE_FRONT_REDIRECT] = { "front_redirect", UNRELATED,
        "a bridge cannot log in and follows no redirect: exempt this path at the front end, put"
        " a service token into `wss_headers_file`, or correct the address" },
    [CONN_CAUSE_FRONT_DENIED] = { "front_denied", UNRELATED,
        "put the header that the front end asks for into `wss_headers_file` of this link, or "
        "have its operator allow this host" },
    [CONN_CAUSE_FRONT_NO_ROUTE] = { "front_no_route", UNRELATED,
        "correct the host and path in `connect`, or have the partner route them to its link "
        "port" },
    [CONN_CAUSE_FRONT_NO_BRIDGE] = { "front_no_bridge", UNRELATED,
        "the front end must reach the link port of the partner's bridge; that bridge must run, "
        "reach its cluster, and have accepted the reply or have wss_accept: true" },
    [CONN_CAUSE_FRONT_BUSY] = { "front_busy", UNRELATED,
        "wait, or have the front end's operator raise its rate limit for this host" },
    [CONN_CAUSE_FRONT_HEADERS_TOO_LARGE] = { "front_headers_too_large", UNRELATED,
        "shorten `wss_headers_file`, or have the front end add fewer headers; a bridge reads 16"
        " KiB of them" },
    [CONN_CAUSE_FRONT_NO_UPGRADE] = { "front_no_upgrade", UNRELATED,
        "turn on WebSocket at the front end: it must route this path to the link port with "
        "HTTP/1.1, and pass on the headers Upgrade and Connection" },
    [CONN_CAUSE_PROXY_NO_UPGRADE] = { "proxy_no_upgrade", UNRELATED,
        "if `proxy` of this link inspects TLS, let it pass WebSocket (Squid: "
        "http_upgrade_request_protocols); otherwise turn on WebSocket at the front end" },
    [CONN_CAUSE_FRONT_WRONG_HOST] = { "front_wrong_host", UNRELATED,
        "use the host name of the front end's certificate in `connect`" },
    [CONN_CAUSE_FRONT_EXPIRED] = { "front_expired", UNRELATED,
        "have the front end's certificate renewed, and check this host's clock" },
    [CONN_CAUSE_FRONT_UNTRUSTED] = { "front_untrusted", UNRELATED,
        "put the authority of the front end, or of a proxy that inspects TLS, into "
        "`wss_ca_file` of this link; the front end must send its whole chain; if it passes "
        "TLS on unopened, dial HOST:PORT" },
    [CONN_CAUSE_FRONT_CLIENT_CERTIFICATE] = { "front_client_certificate", UNRELATED,
        "set `wss_cert_file` and `wss_key_file` of this link to a valid client certificate that"
        " the front end trusts" },
    [CONN_CAUSE_FRONT_FILES] = { "front_files", UNRELATED,
        "repair that file of this link; mpreg-bridge --check names it" },
    [CONN_CAUSE_NO_WSS_ACCEPT] = { "no_wss_accept", UNRELATED,
        "set wss_accept: true in the link on the side that refuses" },
    [CONN_CAUSE_NO_LINK] = { "no_link", DISTRUST,
        "add a link for this federation on the side that refuses: mpregctl peer accept" },
    [CONN_CAUSE_NO_ACCEPT] = { "no_accept", DISTRUST,
        "set accept: true in the link on that side, or let it dial" },
    [CONN_CAUSE_WRONG_BRIDGE] = { "wrong_bridge", DISTRUST,
        "correct or remove `bridge` in the link on the side that refuses" },
    [CONN_CAUSE_WRONG_IDENTITY] = { "wrong_identity", DISTRUST,
        "`federation` and `identity` of each link must match the other side's `bridge.federation` and certificate: "
        "mpregctl cert show FILE" },
    [CONN_CAUSE_AUTHORITY_FILE] = { "authority_file", DISTRUST,
        "repair the `ca_file` of this link on the side that refuses" },
    [CONN_CAUSE_OWN_CERTIFICATE] = { "own_certificate", DISTRUST,
        "renew or repair `cert_file` and `key_file` of this link; mpreg-bridge --check says "
        "what is wrong" },
    [CONN_CAUSE_REVOCATION_LIST] = { "revocation_list", DISTRUST,
        "renew or repair the revocation list in `crl_file` of the side that refuses; each authority needs"
        " a valid one" },
    [CONN_CAUSE_EXPIRED] = { "expired", INVALID,
        "renew the expired certificate, authority or revocation list, and check both clocks: "
        "mpregctl cert show FILE" },
    [CONN_CAUSE_NOT_YET_VALID] = { "not_yet_valid", INVALID,
        "set the clocks of both hosts, or wait until the certificate or revocation list is valid" },
    [CONN_CAUSE_REVOKED] = { "revoked", INVALID,
        "issue a new certificate for the revoked bridge; if its issuing authority is the "
        "revoked one, use another authority" },
    [CONN_CAUSE_UNTRUSTED] = { "untrusted", DISTRUST,
        "each side needs the other one's authority in the `ca_file` of its link, and its whole "
        "chain in `cert_file`; a load balancer between them must let TLS pass unopened, or "
        "have a wss:// address" },
    [CONN_CAUSE_UNTRUSTED_BY_PARTNER] = { "untrusted_by_partner", DISTRUST,
        "the partner lacks our authority in `ca_file`, expects another identity, has not accepted our reply yet, or has "
        "removed this bridge; if it has a `crl_file`, it needs an unexpired list of each of "
        "our authorities. mpreg-bridge --check finds faults of our own certificate" },
    [CONN_CAUSE_FULL] = { "full", UNRELATED,
        "raise max_bridges of this link on the side that refuses, or stop a surplus bridge" },
    [CONN_CAUSE_REPLACED] = { "replaced", UNRELATED,
        "if this repeats, two processes run as the same bridge: give each its own name and "
        "certificate" },
    [CONN_CAUSE_RECONNECTING] = { "reconnecting", UNRELATED,
        "wait: the side that dials tries again by itself; if the link stays down, check that new connections get through" },
    [CONN_CAUSE_DISABLED] = { "disabled", UNRELATED,
        "the operator who closed the link can reopen it with mpregctl link enable" },
    [CONN_CAUSE_SHUTDOWN] = { "shutdown", UNRELATED,
        "wait for the partner's bridge, or start it" },
    [CONN_CAUSE_VERSION] = { "version", UNRELATED,
        "upgrade the bridge that the error names, or else the older one" },
    [CONN_CAUSE_IMPORT_LIMIT] = { "import_limit", UNRELATED,
        "raise import.limits on the importing side, or export fewer functions; if the link then"
        " stays held, run mpregctl link enable on the importing side" },
    [CONN_CAUSE_NO_MEMORY] = { "no_memory", UNRELATED,
        "raise memory_max on the side that reports it" },
    [CONN_CAUSE_PROTOCOL] = { "protocol", UNRELATED,
        "one bridge breaks the link protocol: report it with the logs of both" },
};
/* clang-format on */

const char *
conn_cause_name(enum conn_cause cause)
{
    return rows[cause].name;
}

const char *
link_remedy(enum conn_cause cause)
{
    return rows[cause].remedy;
}

bool
conn_cause_is_distrust(enum conn_cause cause)
{
    return rows[cause].trust != UNRELATED;
}

bool
conn_cause_is_invalid_certificate(enum conn_cause cause)
{
    return rows[cause].trust == INVALID;
}

enum conn_cause
conn_cause_of_text(const char *text)
{
    /* The first match applies. Each phrase has a space, so that no host or bridge name matches. */
    static const struct {
        const char *phrase;
        enum conn_cause cause;
    } phrases[] = {
        { "lacks wss_accept", CONN_CAUSE_NO_WSS_ACCEPT },
        { "has accept: false", CONN_CAUSE_NO_ACCEPT },
        { "does not lead to", CONN_CAUSE_WRONG_BRIDGE },
        { "certificate names", CONN_CAUSE_WRONG_IDENTITY },
        { "does not have the name", CONN_CAUSE_WRONG_IDENTITY },
        { "has expired", CONN_CAUSE_EXPIRED },
        { "not yet valid", CONN_CAUSE_NOT_YET_VALID },
        { "not be valid yet", CONN_CAUSE_NOT_YET_VALID },
        { " revoked", CONN_CAUSE_REVOKED },
        { "does not trust", CONN_CAUSE_UNTRUSTED_BY_PARTNER },
        { "certificate verify failed", CONN_CAUSE_UNTRUSTED },
        { "not trusted", CONN_CAUSE_UNTRUSTED },
        { "sent no certificate", CONN_CAUSE_UNTRUSTED },
        { "does not speak", CONN_CAUSE_NOT_A_BRIDGE },
        { "no address found", CONN_CAUSE_NAME_LOOKUP },
        { "shutting down", CONN_CAUSE_SHUTDOWN },
        { "no memory", CONN_CAUSE_NO_MEMORY },
        { "onnection refused", CONN_CAUSE_PORT_CLOSED },
        { "no answer within", CONN_CAUSE_UNREACHABLE },
        { "timed out", CONN_CAUSE_UNREACHABLE },
        { " unreachable", CONN_CAUSE_UNREACHABLE },
        { "o route to", CONN_CAUSE_UNREACHABLE },
    };
    for (size_t i = 0; i < COUNT_OF(phrases); i++) {
        if (strstr(text, phrases[i].phrase) != NULL) {
            return phrases[i].cause;
        }
    }
    return text[0] == '\0' ? CONN_CAUSE_NONE : CONN_CAUSE_OTHER;
}
