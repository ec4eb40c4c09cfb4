/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_siblings.h - the other bridges of our cluster: which ones there are, and where their partners differ from ours.
 *
 * In each round every known bridge is asked for /v1/partners, and the two merge their blocks, unshares and silences. The cluster only suggests whom to ask; a bridge is *proven*
 * once it has answered with a certificate of our federation.
 */
#ifndef ADMIN_FEDERATION_ADMIN_SIBLINGS_H
#define ADMIN_FEDERATION_ADMIN_SIBLINGS_H

#include "admin/admin.h"
#include "admin/common/admin_metrics.h"
#include "base/list.h"

/* ---- Requests between siblings (sibling_channel.c) ---- */

/* For one answer, and for all answers that are buffered at one time. */
#define SIBLING_ANSWER_SIZE_MAX ((size_t)16 * 1024 * 1024)
#define SIBLING_MEMORY_MAX      (4 * SIBLING_ANSWER_SIZE_MAX)

/* The owner sets the first six members. */
struct sibling_channel {
    struct admin *admin;
    const char *url; /* of this bridge in its cluster */
    void (*serve)(void *admin, const struct http_request *request, struct http_response *response);
    void (*on_news)(void *admin); /* the findings of a sibling have changed */
    json_t *blocks;               /* block_set.h; borrowed */
    void (*on_blocks)(void *admin, json_t *other, const char *via);
    json_t *silences; /* admin_silences.h, which sets these two; borrowed */
    void (*on_silences)(void *admin, json_t *other, const char *via);
    json_t *unshares; /* admin_unshares.h, likewise; NULL: it has not begun */
    void (*on_unshares)(void *admin, json_t *other, const char *via);
    bool has_news; /* our findings have changed since the last round of requests began */
    struct mem mem;
    struct list answers; /* that are being produced */
    struct instant due;  /* of their next pieces */
    uint64_t handshakes_refused;
};

/* A failed TLS handshake with a sibling. Zero: there was none. */
struct sibling_refusal {
    enum conn_cause cause;
    struct reason_escaped federation; /* tls_session_sibling_federation() */
};

/* Zeroed, no request is open. It must not move while one is. */
struct sibling_request {
    struct ws_dial *dial;
    struct ws_conn *conn;
    struct instant deadline; /* .ns 0: not begun, or ended */
    struct buf message;      /* the request; when it is done, the answer */
    struct reason fault; /* why there is no answer; empty: there is one, or the request is open */
    struct sibling_refusal refusal;
};

MUST_CHECK bool sibling_channel_open(
    struct sibling_channel *channel, struct runtime *runtime, struct reason *reason);

/* Merge the blocks, unshares and silences in a message of the sibling `via`, and answer its request. */
void sibling_channel_serve(const struct sibling_channel *channel, const json_t *message,
    const char *via, struct http_response *response);

/* After each step of the bridge: continue the answers that are due. */
void sibling_channel_notice(struct sibling_channel *channel, struct instant now);

/* Send the bridge at `url` a GET of `path` and its query, or pass on the request of `call` with that path. */
void sibling_request_begin(struct sibling_request *request, struct sibling_channel *channel,
    const char *url, struct span path, const struct admin_call *call);
/* Whether the request has its answer or its fault. The caller polls. */
bool sibling_request_is_done(struct sibling_request *request, struct instant now);
/* Cancel the request if it is open, and free its answer. */
void sibling_request_end(struct sibling_request *request);

/* ---- The rounds ---- */

#define ADMIN_SIBLINGS_MAX 64u

/* Between two looks at an open request. */
#define SIBLINGS_POLL_MS 5u

#define SIBLINGS_EACH(slot_, siblings_)                                                            \
    for (size_t slot_ = 0; slot_ < ADMIN_SIBLINGS_MAX; slot_++)                                    \
        if ((siblings_)->slots[slot_].entry != NULL)

struct admin_bridge;
struct bridge_link_stats;
struct policy_file;

struct admin_sibling {
    json_t *entry; /* its item in /v1/siblings; NULL: the slot is free */
    json_t
        *error_messages; /* of its findings, or NULL; apart from `entry`, since they need a token */
    json_t *flows;       /* of its last answer, or NULL (admin/health/flows.h) */
    json_t *last_partners;  /* of its last answer, also while it cannot be asked; or NULL */
    struct instant seen_at; /* when it last answered or was a member */
    struct sibling_request request;
    struct sibling_refusal refusal; /* behind the "error" of `entry` */
};

struct admin_siblings {
    struct sibling_channel channel;
    struct admin_sibling slots[ADMIN_SIBLINGS_MAX];
    json_t *differences; /* of the last round: [{partner, part, message}] */
    json_t *
        expected; /* expected_siblings_read() at the start, less those that were forgotten or have sent their blocks */
    json_t *
        former_urls; /* of this bridge and of siblings: {url: [since, in monotonic ns; its value in admin_siblings_list()]} */
    bool is_full;    /* the last round had no slot for a bridge */
    uint64_t rounds_begun;
    uint64_t rounds_ended;
    uint64_t rounds_wanted; /* by clients that wait */
    struct instant due;
    struct instant discovered_for; /* bridge_cluster_grew_at() at the last search for bridges */
};

/* Whether another bridge of our cluster is known, also one that does not answer. */
bool admin_siblings_exist(const struct admin_siblings *siblings);

/* Begin a round as soon as possible. Returns its number. */
uint64_t admin_siblings_want_round(struct admin_siblings *siblings);

/* Our findings have changed: ask the siblings now, and have them ask us, since each judges by what it knows of the others. */
void admin_siblings_announce_news(struct admin_siblings *siblings);

/* sibling_channel.on_news; `self` is a struct admin_bridge. */
void admin_siblings_on_news(void *self);

/* Name those whose answer a starting bridge still lacks: the cluster, and known or expected siblings. false: there are none. */
bool admin_siblings_name_awaited(const struct admin_bridge *admin, struct reason *names);

/* After each step of the bridge. */
void admin_siblings_notice(struct admin_bridge *admin, struct instant now);
/* After the loop. */
void admin_siblings_end(struct admin_siblings *siblings);

/*
 * To store and to restore: a sibling that is down must not be overlooked. {url: name}, with null for a bridge that is not proven,
 * false for our own URL and for former ones, and for a forgotten bridge the wall time of that request in ns.
 */
json_t *admin_siblings_list(const struct admin_siblings *siblings);
void admin_siblings_restore(struct admin_siblings *siblings, json_t *list, struct instant now);

void admin_siblings_add_metrics(
    struct admin_metrics *metrics, const struct admin_siblings *siblings);

/* admin_partners.c. The second adds the partners that `a` serves and `b` does not; with `rules`, also another policy or trust. */
json_t *admin_partners_describe(const struct admin_bridge *admin);
void admin_partners_compare(json_t *differences, const json_t *a, const json_t *b, bool rules);

/* Whether all known siblings have answered, with our policy, trust and block for this partner. */
bool admin_partners_agree(const struct admin_bridge *admin, struct span federation);

/*
 * A sibling that can carry the link's traffic: its cluster uses it, and it has a working link to that federation with the same
 * policy. The name lives until the next step. NULL: there is none.
 */
const char *admin_partners_find_cover(
    const struct admin_bridge *admin, const struct bridge_link_stats *link);

/* /v1/partners, /v1/siblings, and /v1/siblings/ADDRESS/...; `self` is a struct admin_bridge. */
void admin_partners_serve(void *self, const struct admin_call *call);
void admin_siblings_serve(void *self, const struct admin_call *call);
void admin_siblings_forward(void *self, const struct admin_call *call);

/* The exports that `unshare` has ended: [{section, pattern or origin}]. `file` may be NULL. */
MUST_CHECK json_t *admin_partners_list_unshared(const struct policy_file *file);

#endif
