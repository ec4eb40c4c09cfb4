/* SPDX-License-Identifier: Apache-2.0 */
/* tls.c - what a context has to say. tls_load.c makes contexts, and tls_session.c uses them. */
#include "host/tls/tls.h"

#include <stdlib.h>

#include "host/tls/tls_state.h"

struct tls_context *
tls_context_ref(struct tls_context *context)
{
    CHECK(context->refs > 0);
    context->refs++;
    return context;
}

static void
free_text(char *text)
{
    OPENSSL_free(text);
}

void
tls_context_unref(struct tls_context *context)
{
    if (context == NULL) {
        return;
    }
    CHECK(context->refs > 0);
    context->refs--;
    if (context->refs > 0) {
        return;
    }
    for (size_t i = 0; context->links != NULL && i < context->settings.link_count; i++) {
        struct tls_link *link = &context->links[i];
        tls_bundle_unref(link->bundle);
        SSL_CTX_free(link->own == NULL ? NULL : link->own->ssl);
        OPENSSL_free(link->own);
        tls_front_free(link->front);
    }
    tls_bundle_unref(context->bundle);
    tls_bundle_unref(context->sibling_lists);
    tls_bundle_unref(context->authorities);
    SSL_CTX_free(context->own.ssl);
    SSL_CTX_free(context->front_server);
    sk_OPENSSL_STRING_pop_free(context->texts, free_text);
    OPENSSL_free(context->link_settings);
    OPENSSL_free(context->links);
    OPENSSL_free(context);
}

const struct tls_settings *
tls_context_settings(const struct tls_context *context)
{
    return &context->settings;
}

static int
compare_name(const void *name, const void *link)
{
    return span_compare(*(const struct span *)name,
        span_from_text(((const struct tls_link *)link)->settings->name));
}

const struct tls_link *
tls_link_named(const struct tls_context *context, struct span name)
{
    return bsearch(
        &name, context->links, context->settings.link_count, sizeof(*context->links), compare_name);
}

const struct tls_link *
tls_link_like(const struct tls_context *context, const struct tls_link *other)
{
    const struct tls_link *link = tls_link_named(context, span_from_text(other->settings->name));
    bool is_like = link != NULL &&
                   tls_same_text(link->settings->federation, other->settings->federation) &&
                   tls_same_text(link->settings->bridge, other->settings->bridge);
    return is_like ? link : NULL;
}

size_t
tls_context_find_link(const struct tls_context *context, struct span name)
{
    const struct tls_link *link = tls_link_named(context, name);
    return link == NULL ? SIZE_MAX : (size_t)(link - context->links);
}

/* ---- Faults and warnings ---- */

static const char *
text_or_null(const struct reason *fault)
{
    return fault->text[0] == '\0' ? NULL : fault->text;
}

const char *
tls_context_fault(const struct tls_context *context)
{
    return text_or_null(&context->faults);
}

struct tls_link_faults
tls_context_link_faults(const struct tls_context *context, struct span name)
{
    struct tls_link_faults faults = { .count = 0 };
    const struct tls_link *link = tls_link_named(context, name);
    if (link == NULL) {
        return faults;
    }
    const char *const texts[COUNT_OF(faults.texts)] = {
        text_or_null(&tls_bundle_of(context, link)->fault),
        link->own == NULL ? NULL : text_or_null(&link->own->fault),
        link->front == NULL ? NULL : text_or_null(&link->front->fault),
    };
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        if (texts[i] != NULL) {
            faults.texts[faults.count++] = texts[i];
        }
    }
    return faults;
}

const char *
tls_context_sibling_warning(const struct tls_context *context)
{
    return context->sibling_lists == NULL || context->shares_lists
               ? NULL
               : text_or_null(&context->sibling_lists->warning);
}

const char *
tls_context_link_warning(const struct tls_context *context, struct span name)
{
    const struct tls_link *link = tls_link_named(context, name);
    return link == NULL ? NULL : text_or_null(&tls_bundle_of(context, link)->warning);
}

const char *
tls_context_link_fatal_fault(const struct tls_context *context, struct span name)
{
    const struct tls_link *link = tls_link_named(context, name);
    if (link == NULL) {
        return NULL;
    }
    const char *fault = text_or_null(&tls_bundle_of(context, link)->fault);
    return fault != NULL || link->own == NULL || link->own->ssl != NULL
               ? fault
               : text_or_null(&link->own->fault);
}

const char *
tls_context_link_own_fault(const struct tls_context *context, struct span name)
{
    const struct tls_link *link = tls_link_named(context, name);
    return link == NULL || link->own == NULL ? NULL : text_or_null(&link->own->fault);
}

bool
tls_context_link_has_certificate(const struct tls_context *context, struct span name)
{
    return tls_own_of(context, tls_link_named(context, name))->ssl != NULL;
}

struct wall
tls_context_next_start(const struct tls_context *context)
{
    return context->next_start;
}

bool
tls_context_mixes_trust(const struct tls_context *context, struct reason *warning)
{
    *warning = context->mixed_trust;
    return warning->text[0] != '\0';
}

bool
tls_context_names_itself(const struct tls_context *context)
{
    return context->own.is_named;
}

bool
tls_own_has_identity(const struct tls_own *own, const struct tls_settings *settings,
    const X509 *certificate, const char *identity)
{
    const char *pattern = settings->identity == NULL ? TLS_IDENTITY_DEFAULT : settings->identity;
    /* For a name that fits the pattern, the partner's link has no `identity`, and accepts any bridge of this federation. */
    if (tls_identity_matches(span_from_text(pattern), span_from_text(settings->federation),
            span_from_text(identity))) {
        return own->is_named;
    }
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool has_name = tls_has_name(names, identity);
    GENERAL_NAMES_free(names);
    return has_name;
}

/* ---- Contents ---- */

static void
list_files(const struct tls_own *own, const struct tls_bundle *bundle, tls_visit visit, void *owner)
{
    if (own != NULL && own->ssl != NULL) {
        tls_list_context(own->ssl, visit, owner);
    }
    if (bundle != NULL && bundle->store != NULL) {
        tls_bundle_list(bundle, visit, owner);
    }
}

void
tls_context_list(const struct tls_context *context, tls_visit visit, void *owner)
{
    list_files(&context->own, context->bundle, visit, owner);
    list_files(NULL, context->shares_lists ? NULL : context->sibling_lists, visit, owner);
}

void
tls_context_list_link(const struct tls_context *context, size_t link, tls_visit visit, void *owner)
{
    CHECK(link < context->settings.link_count);
    list_files(context->links[link].own, context->links[link].bundle, visit, owner);
}

/* The authority and the revocation list whose expiry would stop links from connecting. `is_down`: a link of the bundle has no connection. */
static struct tls_expiries
find_needed(const struct tls_bundle *bundle, bool is_down)
{
    struct tls_expiries needed = bundle->last;
    const struct tls_expiry refusing = tls_bundle_refusing_list(bundle);
    if (refusing.end.ns != 0) {
        needed.of[TLS_ITEM_REVOCATIONS] = refusing;
    } else if (is_down) {
        needed.of[TLS_ITEM_REVOCATIONS] = bundle->needed_list;
    }
    return needed;
}

struct tls_expiry
tls_context_refusing_list(const struct tls_context *context, size_t link)
{
    CHECK(link < context->settings.link_count);
    const struct tls_bundle *bundle = context->links[link].bundle;
    return bundle == NULL ? (struct tls_expiry){ 0 } : tls_bundle_refusing_list(bundle);
}

void
tls_context_list_expiries(
    const struct tls_context *context, const bool *connected, tls_visit_expiry visit, void *owner)
{
    bool shares = context->settings.link_count == 0;
    bool is_sharing_link_down = false;
    struct tls_expiries shared = context->own.expiries;
    for (size_t i = 0; i < context->settings.link_count; i++) {
        const struct tls_link *link = &context->links[i];
        bool is_down = connected == NULL || !connected[i];
        shares = shares || link->bundle == NULL;
        is_sharing_link_down = is_sharing_link_down || (link->bundle == NULL && is_down);
        if (link->own != NULL) {
            tls_expiries_list(&link->own->expiries, link->settings->name, false, visit, owner);
        }
        if (link->bundle != NULL && is_down) {
            const struct tls_expiries needed = find_needed(link->bundle, true);
            tls_expiries_list(&needed, link->settings->name, true, visit, owner);
        }
    }
    const struct tls_expiries of_files = shares && context->bundle != NULL
                                             ? find_needed(context->bundle, is_sharing_link_down)
                                             : (struct tls_expiries){ 0 };
    for (size_t kind = TLS_ITEM_AUTHORITY; kind < COUNT_OF(shared.of); kind++) {
        const struct tls_expiry *last = &of_files.of[kind];
        if (shared.of[kind].end.ns == 0 ||
            (last->end.ns != 0 && last->end.ns < shared.of[kind].end.ns)) {
            shared.of[kind] = *last;
        }
    }
    tls_expiries_list(&shared, NULL, false, visit, owner);
}

const struct tls_own *
tls_own_presented(const struct tls_context *context, const struct tls_link *link)
{
    const struct tls_own *own = tls_own_of(context, link);
    return own->ssl != NULL ? own : &context->own;
}

static bool
same_own(const struct tls_own *a, const struct tls_own *b)
{
    return a->ssl == NULL || b->ssl == NULL ? a->ssl == b->ssl : tls_list_same_own(a->ssl, b->ssl);
}

/* A root that is not sent is no part of same_own(), but its end is watched. */
static bool
same_own_and_end(const struct tls_own *a, const struct tls_own *b)
{
    return same_own(a, b) && tls_expiries_end(&a->expiries).ns == tls_expiries_end(&b->expiries).ns;
}

bool
tls_context_same(const struct tls_context *a, const struct tls_context *b)
{
    bool same = same_own_and_end(&a->own, &b->own) && tls_bundle_same(a->bundle, b->bundle) &&
                tls_bundle_same(a->sibling_lists, b->sibling_lists);
    for (size_t i = 0; same && i < a->settings.link_count; i++) {
        const struct tls_link *link = &a->links[i];
        const struct tls_link *other = tls_link_like(b, link);
        same = same_own_and_end(tls_own_of(a, link), tls_own_of(b, other)) &&
               tls_bundle_same(tls_bundle_of(a, link), tls_bundle_of(b, other));
    }
    return same;
}

bool
tls_context_same_own(const struct tls_context *a, const struct tls_context *b, struct span link)
{
    return same_own(tls_own_presented(a, tls_link_named(a, link)),
        tls_own_presented(b, tls_link_named(b, link)));
}

struct span
tls_context_trust_digest(const struct tls_context *context, struct span link)
{
    const struct tls_link *found = tls_link_named(context, link);
    const struct tls_bundle *bundle = found == NULL ? NULL : tls_bundle_of(context, found);
    return bundle == NULL ? SPAN_NONE : span_from(bundle->digest, sizeof(bundle->digest));
}
