/* SPDX-License-Identifier: Apache-2.0 */
/* admin_certificates.c - /v1/certificates: what is loaded, what ends soon, and why newer files are not in use. */
#include "admin/admin.h"
#include "admin/common/admin_json.h"
#include "admin/common/admin_stream.h"
#include "host/loop/runtime_certificates.h"
#include "host/tls/tls_export.h"

/* Of the list "ending", which is written in one step. Alerts and metrics have all. */
#define ENDING_MAX 256u

/* Enough for the PEM of all certificates that a handshake takes. */
#define CHAIN_TEXT_SIZE_MAX ((size_t)512 * 1024)

struct listing {
    struct admin_stream stream;
    size_t list; /* in `lists` of step() */
    size_t ending_count;
    size_t position; /* first the uses, then the links */
    enum runtime_certificate_use use;
    const char *link;      /* within one step; NULL: none */
    struct span chains_of; /* the link whose far bridges are listed with their certificates */
    json_t *far_bridges;   /* {link: [item]}, from one pass over the connections of all links */
};

static void
release(void *state)
{
    json_decref(((struct listing *)state)->far_bridges);
}

/* Takes `json`. */
static void
add(struct listing *listing, json_t *json, const char *link)
{
    (void)json_object_set_new(json, "use", json_string(runtime_certificate_use_name(listing->use)));
    (void)json_object_set_new(json, "link", admin_string_or_null(link));
    admin_stream_add(&listing->stream, json);
}

static void
add_item(void *owner, const struct tls_item *item)
{
    struct listing *listing = owner;
    add(listing, certificate_json(item, listing->stream.now.wall), listing->link);
}

static void
add_ending(void *owner, const struct tls_expiry *item)
{
    struct listing *listing = owner;
    if (tls_ends_soon(item->start, item->end, listing->stream.now.wall, TLS_WARNING_NS) &&
        listing->ending_count++ < ENDING_MAX) {
        add(listing,
            json_pack("{s:s,s:o,s:b,s:o,s:o}", "kind", tls_item_kind_name(item->kind), "name",
                admin_string(item->name), "of_peer", item->of_peer, "not_before",
                admin_time(item->start), "not_after", admin_time(item->end)),
            item->link);
    }
}

/* Go on to the next use or link. false: there is none, and the next call begins again. */
static bool
advance(struct listing *listing, const struct runtime *runtime)
{
    const struct tls_context *tls = runtime == NULL ? NULL : runtime_link_certificates(runtime);
    size_t position = listing->position++;
    size_t link = position - RUNTIME_CERTIFICATE_USE_COUNT;
    if (runtime != NULL && position < RUNTIME_CERTIFICATE_USE_COUNT) {
        listing->use = (enum runtime_certificate_use)position;
        listing->link = NULL;
    } else if (tls != NULL && link < tls_context_settings(tls)->link_count) {
        listing->use = RUNTIME_CERTIFICATE_LINKS;
        listing->link = tls_context_settings(tls)->links[link].name;
    } else {
        listing->position = 0;
    }
    return listing->position > 0;
}

static void
add_certificates(struct listing *listing, const struct runtime *runtime)
{
    const struct tls_context *tls = runtime_link_certificates(runtime);
    if (listing->link == NULL) {
        runtime_list_certificates(runtime, listing->use, add_item, listing);
    } else {
        tls_context_list_link(
            tls, tls_context_find_link(tls, span_from_text(listing->link)), add_item, listing);
    }
}

/* NULL: no memory. */
static json_t *
describe_chain(const struct ssl_st *session)
{
    struct mem mem;
    struct buf text;
    mem_init(&mem, 4 * CHAIN_TEXT_SIZE_MAX);
    buf_init(&text, &mem, CHAIN_TEXT_SIZE_MAX);
    json_t *chain = tls_export_peer(session, &text) ? admin_text(buf_span(&text)) : NULL;
    buf_destroy(&text);
    return chain;
}

static void
note_far_bridge(void *owner, const char *link, const char *bridge, const struct tls_expiry *anchor,
    bool is_outdated, const struct ssl_st *session)
{
    struct listing *listing = owner;
    if (json_object_get(listing->far_bridges, link) == NULL) {
        (void)json_object_set_new(listing->far_bridges, link, json_array());
    }
    (void)json_array_append_new(json_object_get(listing->far_bridges, link),
        json_pack("{s:o,s:o,s:o,s:b,s:o*}", "far_bridge", admin_string(bridge), "authority",
            admin_string(anchor->name), "serial", admin_string(anchor->serial), "outdated",
            is_outdated, "chain",
            span_is(listing->chains_of, link) ? describe_chain(session) : NULL));
}

static void
add_far_bridges(struct listing *listing, const struct runtime *runtime)
{
    if (listing->link == NULL) {
        return;
    }
    if (listing->far_bridges == NULL) {
        listing->far_bridges = json_object();
        runtime_list_anchors(runtime, note_far_bridge, listing);
    }
    const json_t *items = json_object_get(listing->far_bridges, listing->link);
    for (size_t i = 0; i < json_array_size(items); i++) {
        add(listing, json_incref(json_array_get(items, i)), listing->link);
    }
}

static void
add_refused(struct listing *listing, const struct runtime *runtime)
{
    if (listing->link == NULL) {
        const char *fault = runtime_certificates_fault(runtime, listing->use);
        if (fault != NULL) {
            add(listing, json_pack("{s:o}", "reason", admin_string(fault)), NULL);
        }
        return;
    }
    const struct tls_link_faults faults =
        tls_context_link_faults(runtime_link_certificates(runtime), span_from_text(listing->link));
    for (size_t i = 0; i < faults.count; i++) {
        add(listing, json_pack("{s:o}", "reason", admin_string(faults.texts[i])), listing->link);
    }
}

static bool
step(void *state)
{
    static const struct {
        void (*add)(struct listing *listing, const struct runtime *runtime);
        const char *next_key;
    } lists[] = { { add_certificates, "far_bridges" }, { add_far_bridges, "refused" },
        { add_refused, "ending" } };
    struct listing *listing = state;
    const struct runtime *runtime = ((const struct admin *)listing->stream.admin)->runtime;
    if (advance(listing, runtime)) {
        lists[listing->list].add(listing, runtime);
        return true;
    }
    json_end_array(&listing->stream.json);
    json_put_array(&listing->stream.json, lists[listing->list++].next_key);
    if (listing->list < COUNT_OF(lists)) {
        return true;
    }
    while (advance(listing, runtime) && listing->link == NULL) {
        runtime_list_expiries(runtime, listing->use, add_ending, listing);
    }
    return admin_stream_end_list(
        &listing->stream, json_pack("{s:b}", "more", listing->ending_count > ENDING_MAX));
}

void
admin_serve_certificates(void *self, const struct admin_call *call)
{
    struct span link;
    struct listing *listing = admin_stream_create(self, call, sizeof(*listing), step);
    if (listing == NULL) {
        return;
    }
    listing->stream.release = release;
    if (admin_query(call, "chains", &link)) {
        listing->chains_of = admin_stream_copy(&listing->stream, link);
    }
    admin_stream_begin_list(&listing->stream, json_object(), "certificates");
}
