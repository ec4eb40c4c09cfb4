/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_certificates.h - the certificates of a running program follow their files.
 *
 * A second after a file has changed, and after a reload, all of them are read again, in a thread. What is good serves new
 * connections at once; connections that there are stay, save links to a bridge that is no longer trusted. What is not good
 * changes nothing, or takes down the one link that it belongs to (tls_context_inherit()), and the log says why.
 * The clock is read every second: for what becomes valid, for peers whose chain has expired, and to warn before that.
 */
#ifndef HOST_LOOP_RUNTIME_CERTIFICATES_H
#define HOST_LOOP_RUNTIME_CERTIFICATES_H

#include "host/loop/runtime.h"

/* What is pointed to is copied; the texts of `cluster` and `admin` outlive the runtime. */
struct runtime_certificates {
    struct tls_context *tls;      /* of the links, as given to runtime_open_links(); NULL: none */
    const struct ws_tls *cluster; /* NULL: no wss:// */
    const struct ws_tls *admin;   /* NULL: no https:// */
    /* The first two are needed with `tls`. */
    void *owner;
    void (*on_links_renewed)(
        void *owner, const struct tls_context *tls, const struct tls_context *before);
    void (*on_peer_expired)(void *owner, const char *link);
    /* A dial of a link has failed, or the handshake of an accepted connection. */
    void (*on_peer_refused)(void *owner, const struct link_failure *failure, bool dialed);
    /* A dialer has proved its identity. The engine may still refuse it. */
    void (*on_peer_accepted)(void *owner, const char *link, const struct link_peer *peer);
};

/* After the ports are open, before running. false: *reason says why. */
MUST_CHECK bool runtime_keep_certificates(
    struct runtime *runtime, const struct runtime_certificates *config, struct reason *reason);

/* Read them again. `links`, unless NULL, is in use at once, with its settings; it is shared (ref'd). */
void runtime_follow_certificates(struct runtime *runtime, struct tls_context *links);

enum runtime_certificate_use {
    RUNTIME_CERTIFICATE_LINKS = 0,
    RUNTIME_CERTIFICATE_CLUSTER,
    RUNTIME_CERTIFICATE_ADMIN,
};
#define RUNTIME_CERTIFICATE_USE_COUNT 3u
const char *runtime_certificate_use_name(enum runtime_certificate_use use);

/*
 * Connections between the bridges of a federation: on the cluster port, with the shared certificate of the links. Call
 * the first after runtime_keep_certificates(). The second is as ws_dial(); NULL also for a bad URL, and at the end.
 */
MUST_CHECK bool runtime_open_siblings(
    struct runtime *runtime, const struct ws_events *events, struct reason *reason);
MUST_CHECK struct ws_dial *runtime_dial_sibling(
    const struct runtime *runtime, const char *url, void *user);

/* Of the links; NULL: none. Valid until the loop runs again. */
const struct tls_context *runtime_link_certificates(const struct runtime *runtime);

/* What ends first in the chains in use: at most one item for each link, side and kind. Parses nothing. */
void runtime_list_expiries(const struct runtime *runtime, enum runtime_certificate_use use,
    tls_visit_expiry visit, void *owner);

/* As link_host_list_anchors(). */
void runtime_list_anchors(const struct runtime *runtime, tls_visit_anchor visit, void *owner);

/* As link_host_list_outdated(). */
void runtime_list_outdated(const struct runtime *runtime, tls_visit_peer visit, void *owner);

/* What is loaded now, but for the files of single links. Nothing when there is none. */
void runtime_list_certificates(
    const struct runtime *runtime, enum runtime_certificate_use use, tls_visit visit, void *owner);

/* Why the files as they are now were not taken. NULL: they are in use. */
const char *runtime_certificates_fault(
    const struct runtime *runtime, enum runtime_certificate_use use);

#endif
