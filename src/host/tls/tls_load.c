/* SPDX-License-Identifier: Apache-2.0 */
/* tls_load.c - from files to a context. Each file's fault stays with the links that use the file. */
#include <stdlib.h>
#include <strings.h>

#include <openssl/err.h>

#include "host/tls/tls_check.h"
#include "host/tls/tls_state.h"

/* ---- Settings ---- */

static bool
copy_texts(struct tls_context *context, const char **const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (*texts[i] == NULL) {
            continue;
        }
        char *copy = OPENSSL_strdup(*texts[i]);
        if (copy == NULL || sk_OPENSSL_STRING_push(context->texts, copy) <= 0) {
            OPENSSL_free(copy);
            return false;
        }
        *texts[i] = copy;
    }
    return true;
}

static int
compare_links(const void *a, const void *b)
{
    return span_compare(span_from_text(((const struct tls_link_settings *)a)->name),
        span_from_text(((const struct tls_link_settings *)b)->name));
}

static bool
copy_settings(struct tls_context *context, const struct tls_settings *from)
{
    struct tls_settings *to = &context->settings;
    const char **const texts[] = { &to->cert_file, &to->key_file, &to->ca_file, &to->crl_file,
        &to->identity, &to->federation, &to->bridge };
    *to = *from;
    to->identity = from->identity == NULL ? TLS_IDENTITY_DEFAULT : from->identity;
    context->texts = sk_OPENSSL_STRING_new_null();
    context->links = OPENSSL_zalloc((to->link_count + 1) * sizeof(*context->links));
    context->link_settings = OPENSSL_zalloc((to->link_count + 1) * sizeof(*to->links));
    to->links = context->link_settings;
    bool done = context->texts != NULL && context->links != NULL && to->links != NULL &&
                copy_texts(context, texts, COUNT_OF(texts));
    for (size_t i = 0; done && i < to->link_count; i++) {
        struct tls_link_settings *link = &context->link_settings[i];
        const char **const of_link[] = { &link->name, &link->federation, &link->bridge,
            &link->ca_file, &link->crl_file, &link->identity, &link->cert_file, &link->key_file,
            &link->wss_ca_file, &link->wss_headers_file, &link->wss_cert_file,
            &link->wss_key_file };
        *link = from->links[i];
        CHECK(link->ca_file != NULL || to->ca_file != NULL);
        context->links[i].settings = link;
        done = copy_texts(context, of_link, COUNT_OF(of_link));
    }
    if (done) {
        qsort(context->link_settings, to->link_count, sizeof(*to->links), compare_links);
    }
    return done;
}

static const char *
ca_file_of(const struct tls_context *context, const struct tls_link *link)
{
    return link->settings->ca_file != NULL ? link->settings->ca_file : context->settings.ca_file;
}

static void
note_start(struct tls_context *context, struct wall start)
{
    if (start.ns > context->read_at.ns && start.ns < context->next_start.ns) {
        context->next_start = start;
    }
}

/* ---- Own certificates ---- */

/* A far bridge can expect such a name as the `identity` of its link. */
static bool
has_uri_or_dns_name(const X509 *certificate)
{
    GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
    bool found = false;
    for (int i = 0; !found && i < sk_GENERAL_NAME_num(names); i++) {
        int type = sk_GENERAL_NAME_value(names, i)->type;
        found = type == GEN_URI || type == GEN_DNS;
    }
    GENERAL_NAMES_free(names);
    return found;
}

bool
tls_own_check_name(
    struct tls_own *own, const struct tls_settings *settings, const struct tls_chain *chain)
{
    struct tls_identity identity;
    struct reason why;
    const X509 *certificate = chain->leaf;
    const char *cert_file = chain->files.cert_file;
    if (settings->federation == NULL) {
        return true;
    }
    enum tls_identity_result result =
        tls_identify(settings->identity == NULL ? TLS_IDENTITY_DEFAULT : settings->identity,
            certificate, span_from_text(settings->federation), &identity, &why);
    own->is_named = result == TLS_IDENTITY_OK;
    if (!own->is_named && (result != TLS_IDENTITY_NONE || !has_uri_or_dns_name(certificate))) {
        reason_set(&own->fault,
            "%s: %s; other bridges would refuse it: issue a certificate with the identity that "
            "your partners expect, which by default is one URI for this bridge of federation %s",
            cert_file, why.text, settings->federation);
        return false;
    }
    if (own->is_named && settings->bridge != NULL &&
        strcmp(settings->bridge, identity.bridge) != 0) {
        reason_set(&own->fault,
            "%s: certificate names bridge %s, but bridge.name is %s; other bridges would refuse "
            "it: issue a certificate for %s, or change bridge.name and restart",
            cert_file, reason_escape(span_from_text(identity.bridge)).text, settings->bridge,
            settings->bridge);
        return false;
    }
    return true;
}

bool
tls_own_check(struct tls_own *own, const struct tls_settings *settings,
    const struct tls_chain *chain, struct wall now)
{
    /* A partner may have other copies of the authorities than the file. */
    const struct tls_check check = { .chain = chain,
        .roles = TLS_CHECK_LINK,
        .now = now,
        .ignored = TLS_FAULT_UNKNOWN_ROOT | TLS_FAULT_EARLY,
        .is_leaf_only = true };
    return (!tls_chain_has_expired(chain->leaf, now) ||
               tls_files_judge_dates(chain->leaf, chain->files.cert_file, now, &own->fault)) &&
           tls_check_passes(&check, &own->fault) && tls_own_check_name(own, settings, chain);
}

static void
note_dates(struct tls_context *context, const struct tls_chain *chain, struct tls_own *own)
{
    tls_list_own_chain(own->ssl, tls_expiries_keep_first, &own->expiries);
    /* A root that is not sent ends our links too. It needs a warning of its own only if it ends before the leaf. */
    X509 *root = tls_chain_count_for_links(chain) < chain->useful_count
                     ? sk_X509_value(chain->certificates, 1)
                     : NULL;
    if (root != NULL && tls_files_time(X509_get0_notAfter(root)).ns <
                            tls_files_time(X509_get0_notAfter(chain->leaf)).ns) {
        tls_list_certificate(root, tls_expiries_keep_first, &own->expiries);
    }
    for (int i = 0; i < sk_X509_num(chain->certificates); i++) {
        X509 *certificate = sk_X509_value(chain->certificates, i);
        struct wall start = tls_files_time(X509_get0_notBefore(certificate));
        /* Partners may trust different versions of a cross-signed authority, so each one counts. */
        if (i > 0 && i < tls_chain_count_for_links(chain) &&
            !tls_chain_is_superseded(certificate, chain->certificates, context->read_at)) {
            tls_list_certificate(certificate, tls_expiries_keep_first, &own->expiries);
        }
        /* A successor in the same file comes into use when the file is read again. */
        note_start(context, start);
        /* So does another version of an authority, once the one in use has ended. */
        if (i > 0 && i < tls_chain_count_for_links(chain)) {
            note_start(context, tls_files_time(X509_get0_notAfter(certificate)));
        }
        if (i < tls_chain_count_for_links(chain) && start.ns > context->read_at.ns) {
            struct reason which;
            reason_set(&which, "%s", chain->files.cert_file);
            if (i > 0) {
                reason_set(&which, "of the authority %s in %s",
                    tls_list_name(X509_get_subject_name(certificate)).text, chain->files.cert_file);
            }
            own->is_early =
                !tls_files_judge_dates(certificate, which.text, context->read_at, &own->fault);
        }
    }
}

static void
read_own(
    struct tls_context *context, const char *cert_file, const char *key_file, struct tls_own *own)
{
    struct tls_chain chain;
    const struct tls_chain_files files = { .cert_file = cert_file, .key_file = key_file };
    own->ssl = tls_session_make_context();
    if (own->ssl == NULL) {
        reason_set(&own->fault, "TLS 1.3 cannot be set up: %s",
            ERR_reason_error_string(ERR_peek_last_error()));
        ERR_clear_error();
        return;
    }
    if (tls_chain_read(&chain, &files, context->read_at, &own->fault) &&
        tls_own_check(own, &context->settings, &chain, context->read_at) &&
        tls_chain_use(&chain, tls_chain_count_for_links(&chain), own->ssl, &own->fault)) {
        note_dates(context, &chain, own);
        if (own == &context->own) {
            tls_sibling_set_trust(context, &chain);
        }
    } else {
        SSL_CTX_free(own->ssl);
        own->ssl = NULL;
        ERR_clear_error();
    }
    tls_chain_destroy(&chain);
}

/* ---- Contexts ---- */

/* Links with the same files share one bundle. false: no memory. */
static bool
read_link(struct tls_context *context, struct tls_link *link)
{
    const struct tls_link_settings *settings = link->settings;
    if (settings->cert_file != NULL) {
        link->own = OPENSSL_zalloc(sizeof(*link->own));
        if (link->own == NULL) {
            return false;
        }
        read_own(context, settings->cert_file, settings->key_file, link->own);
    }
    if (settings->ca_file == NULL && settings->crl_file == NULL) {
        return true;
    }
    for (const struct tls_link *other = context->links; other < link; other++) {
        if (tls_same_text(other->settings->ca_file, settings->ca_file) &&
            tls_same_text(other->settings->crl_file, settings->crl_file)) {
            link->bundle = tls_bundle_ref(other->bundle);
            return true;
        }
    }
    link->bundle = tls_bundle_read(ca_file_of(context, link), settings->crl_file, context->read_at);
    if (link->bundle != NULL) {
        note_start(context, link->bundle->next_start);
    }
    return link->bundle != NULL;
}

/* `counts_issuers`: also if an authority of one has issued an authority of the other, so that both trust the same certificates. */
static bool
have_common_authority(const struct tls_bundle *a, const struct tls_bundle *b, bool counts_issuers)
{
    bool is_common = false;
    for (int i = 0; !is_common && i < sk_X509_num(a->authorities); i++) {
        for (int j = 0; !is_common && j < sk_X509_num(b->authorities); j++) {
            X509 *of_a = sk_X509_value(a->authorities, i);
            X509 *of_b = sk_X509_value(b->authorities, j);
            is_common =
                X509_PUBKEY_eq(X509_get_X509_PUBKEY(of_a), X509_get_X509_PUBKEY(of_b)) == 1 ||
                (counts_issuers &&
                    (tls_files_has_issued(of_a, of_b) || tls_files_has_issued(of_b, of_a)));
        }
    }
    return is_common;
}

/* Warn if a partner with its own `ca_file` still has its authority in the shared file that another partner's link uses. */
static void
find_leftover_trust(struct tls_context *context, const struct tls_link *sharing)
{
    for (size_t i = 0; i < context->settings.link_count; i++) {
        const struct tls_link *link = &context->links[i];
        if (link->settings->ca_file != NULL &&
            !tls_same_text(link->settings->federation, sharing->settings->federation) &&
            have_common_authority(link->bundle, context->bundle, false)) {
            reason_set(&context->mixed_trust,
                "the authority of federation %s is also in %s, so it can issue a certificate for "
                "%s",
                link->settings->federation, context->settings.ca_file,
                sharing->settings->federation);
            return;
        }
    }
}

/* Whether a certificate with the `identity` of `link` fits `other` too, by that link's own `identity` or by its federation. */
static bool
fits_other(
    const struct tls_context *context, const struct tls_link *link, const struct tls_link *other)
{
    const struct tls_link_settings *expected = other->settings;
    const char *identity = link->settings->identity;
    struct tls_identity named;
    if (expected->identity != NULL) {
        return strcasecmp(expected->identity, identity) == 0;
    }
    return tls_identity_federation(
               span_from_text(context->settings.identity), span_from_text(identity), &named) &&
           tls_same_text(expected->federation, named.federation) &&
           (expected->bridge == NULL || tls_same_text(expected->bridge, named.bridge));
}

/* Warn if two partners have the same identity, and their files have an authority in common. */
static bool
find_shared_identity(struct tls_context *context)
{
    for (size_t i = 0; i < context->settings.link_count; i++) {
        const struct tls_link *link = &context->links[i];
        for (size_t j = 0; link->settings->identity != NULL && j < context->settings.link_count;
             j++) {
            const struct tls_link *other = &context->links[j];
            if ((j < i || other->settings->identity == NULL) && fits_other(context, link, other) &&
                !tls_same_text(other->settings->federation, link->settings->federation) &&
                have_common_authority(
                    tls_bundle_of(context, other), tls_bundle_of(context, link), true)) {
                reason_set(&context->mixed_trust,
                    "federations %s and %s have the same identity and related authorities: one "
                    "could act as the other, so give them different identities",
                    other->settings->federation, link->settings->federation);
                return true;
            }
        }
    }
    return false;
}

static void
find_mixed_trust(struct tls_context *context)
{
    if (find_shared_identity(context)) {
        return;
    }
    for (size_t i = 0; i < context->settings.link_count; i++) {
        const struct tls_link *link = &context->links[i];
        const struct tls_link *first = context->links;
        while (!tls_same_text(ca_file_of(context, first), ca_file_of(context, link))) {
            first++;
        }
        size_t count = tls_same_text(first->settings->federation, link->settings->federation)
                           ? 0
                           : tls_bundle_root_count(tls_bundle_of(context, link));
        if (count > 1) {
            reason_set(&context->mixed_trust,
                "federations %s and %s share the %zu authorities of %s: each of them can issue a "
                "certificate for either",
                first->settings->federation, link->settings->federation, count,
                ca_file_of(context, link));
            return;
        }
    }
    /* One link is enough: if those that share the file led to several federations, the loop above would have warned. */
    for (size_t i = 0; context->bundle != NULL && i < context->settings.link_count; i++) {
        if (context->links[i].settings->ca_file == NULL) {
            if (tls_bundle_root_count(context->bundle) > 1) {
                find_leftover_trust(context, &context->links[i]);
            }
            return;
        }
    }
}

/* Without any link, the shared files are judged as the first link would use them. */
static bool
shares_lists(const struct tls_settings *settings)
{
    bool is_shared = settings->link_count == 0;
    for (size_t i = 0; i < settings->link_count; i++) {
        is_shared = is_shared ||
                    (settings->links[i].ca_file == NULL && settings->links[i].crl_file == NULL);
    }
    return is_shared && settings->ca_file != NULL && settings->crl_file != NULL;
}

/* The siblings' lists must not depend on `ca_file`, so they are read apart unless the links have them in use. false: no memory. */
static bool
read_shared(struct tls_context *context)
{
    const struct tls_settings *settings = &context->settings;
    context->shares_lists = shares_lists(settings);
    if (settings->ca_file != NULL) {
        context->bundle = tls_bundle_read(
            settings->ca_file, context->shares_lists ? settings->crl_file : NULL, context->read_at);
        if (context->bundle == NULL) {
            return false;
        }
        context->bundle_fault = context->bundle->fault;
        note_start(context, context->bundle->next_start);
    }
    if (context->shares_lists && context->bundle->store == NULL) {
        context->authorities = tls_bundle_read(settings->ca_file, NULL, context->read_at);
        if (context->authorities == NULL) {
            return false;
        }
        note_start(context, context->authorities->next_start);
    }
    if (settings->crl_file != NULL) {
        context->sibling_lists = context->shares_lists && context->bundle->store != NULL
                                     ? tls_bundle_ref(context->bundle)
                                     : tls_bundle_read(NULL, settings->crl_file, context->read_at);
        if (context->sibling_lists == NULL) {
            return false;
        }
        if (context->bundle_fault.text[0] == '\0') {
            context->bundle_fault = context->sibling_lists->fault;
        }
        note_start(context, context->sibling_lists->next_start);
    }
    return true;
}

/* Each invalid file is named, since the last good contents of each stay in use. */
static void
list_faults(struct tls_context *context)
{
    const char *const faults[] = { context->own.fault.text, context->bundle_fault.text,
        context->authorities == NULL ? "" : context->authorities->fault.text,
        context->sibling_lists == NULL ? "" : context->sibling_lists->fault.text };
    for (size_t i = 0; i < COUNT_OF(faults); i++) {
        if (strstr(context->faults.text, faults[i]) == NULL) {
            reason_add(
                &context->faults, "%s%s", context->faults.text[0] == '\0' ? "" : "; ", faults[i]);
        }
    }
}

static struct tls_context *
read_context(const struct tls_settings *settings, struct wall now)
{
    struct tls_context *context = OPENSSL_zalloc(sizeof(*context));
    if (context == NULL) {
        return NULL;
    }
    context->refs = 1;
    context->read_at = now;
    context->next_start.ns = INT64_MAX;
    bool done = copy_settings(context, settings) && read_shared(context);
    for (size_t i = 0; done && i < settings->link_count; i++) {
        done =
            read_link(context, &context->links[i]) && tls_front_read(context, &context->links[i]);
    }
    if (!done) {
        tls_context_unref(context);
        return NULL;
    }
    read_own(context, settings->cert_file, settings->key_file, &context->own);
    find_mixed_trust(context);
    list_faults(context);
    return context;
}

static bool
can_serve(const struct tls_context *context)
{
    bool has_trust = context->bundle == NULL || context->bundle->store != NULL;
    for (size_t i = 0; i < context->settings.link_count; i++) {
        has_trust = has_trust || context->links[i].bundle != NULL;
    }
    return has_trust && context->own.ssl != NULL;
}

struct tls_context *
tls_context_create(const struct tls_settings *settings, struct wall now, struct reason *reason)
{
    CHECK(settings->cert_file != NULL);
    CHECK(settings->key_file != NULL);
    const char *fault = settings->identity == NULL
                            ? NULL
                            : tls_identity_pattern_fault(span_from_text(settings->identity));
    if (fault != NULL) {
        reason_set(reason, "identity pattern %s %s", settings->identity, fault);
        return NULL;
    }
    struct tls_context *context = read_context(settings, now);
    if (context == NULL) {
        reason_set(reason, "out of memory for TLS");
    } else if (!can_serve(context)) {
        *reason = context->own.ssl == NULL ? context->own.fault : context->bundle_fault;
        tls_context_unref(context);
        return NULL;
    }
    return context;
}

struct tls_context *
tls_context_reread(const struct tls_context *context, struct wall now)
{
    return read_context(&context->settings, now);
}

/* ---- Taking the place of another ---- */

static void
inherit_own(struct tls_own *own, const struct tls_own *previous)
{
    if (previous->ssl != NULL && (own->ssl == NULL || (own->is_early && !previous->is_early))) {
        struct reason fault = own->fault;
        CHECK(SSL_CTX_up_ref(previous->ssl) == 1);
        SSL_CTX_free(own->ssl);
        *own = *previous;
        own->fault = fault;
    }
}

static bool
have_same_issuer(const struct tls_own *a, const struct tls_own *b)
{
    X509 *of_a = a->ssl == NULL ? NULL : SSL_CTX_get0_certificate(a->ssl);
    X509 *of_b = b->ssl == NULL ? NULL : SSL_CTX_get0_certificate(b->ssl);
    if (of_a == NULL || of_b == NULL || X509_issuer_name_cmp(of_a, of_b) != 0) {
        return false;
    }
    const ASN1_OCTET_STRING *key_a = X509_get0_authority_key_id(of_a);
    const ASN1_OCTET_STRING *key_b = X509_get0_authority_key_id(of_b);
    return key_a == NULL || key_b == NULL || ASN1_OCTET_STRING_cmp(key_a, key_b) == 0;
}

static void
inherit_sibling_lists(struct tls_context *context, const struct tls_context *previous)
{
    struct tls_bundle *before = previous->sibling_lists;
    if (context->sibling_lists == NULL || before == NULL || before->store == NULL) {
        return;
    }
    if (context->sibling_lists->store == NULL) {
        struct tls_bundle *joined = tls_bundle_join(NULL, before, context->sibling_lists, NULL,
            context->settings.crl_file, context->read_at);
        tls_bundle_unref(context->sibling_lists);
        context->sibling_lists = joined != NULL ? joined : tls_bundle_ref(before);
    } else if (context->sibling_lists != context->bundle) {
        tls_bundle_inherit(context->sibling_lists, before, context->read_at);
    }
}

/*
 * The bundle for shared files of which one is invalid, with the last good contents of that one from `before`. A damaged file
 * must not keep the other from removing an authority or revoking a certificate.
 */
static struct tls_bundle *
keep_last_good(struct tls_context *context, struct tls_bundle *before)
{
    struct tls_bundle *authorities = context->authorities;
    const struct tls_bundle *lists = context->sibling_lists;
    if (authorities == NULL) {
        return tls_bundle_ref(before);
    }
    /* Siblings use lists that have all expired, but links do not. */
    bool has_lists =
        lists->store != NULL && lists->last.of[TLS_ITEM_REVOCATIONS].end.ns > context->read_at.ns;
    struct tls_bundle *joined = tls_bundle_join(authorities->store != NULL ? authorities : before,
        has_lists ? lists : before, lists, context->settings.ca_file, context->settings.crl_file,
        context->read_at);
    if (joined == NULL) {
        return tls_bundle_ref(before);
    }
    tls_bundle_inherit(joined, before, context->read_at);
    return joined;
}

static void
inherit_shared_bundle(struct tls_context *context, const struct tls_context *previous)
{
    if (context->bundle == NULL ||
        !tls_same_text(context->settings.ca_file, previous->settings.ca_file)) {
        return;
    }
    tls_bundle_inherit(context->bundle, previous->bundle, context->read_at);
    if (context->bundle->store == NULL && previous->bundle->store != NULL &&
        context->shares_lists == previous->shares_lists &&
        (!context->shares_lists ||
            tls_same_text(context->settings.crl_file, previous->settings.crl_file))) {
        tls_bundle_unref(context->bundle);
        context->bundle = keep_last_good(context, previous->bundle);
        /* The siblings' authority may have come from the file that is damaged now. */
        tls_sibling_add_shared_issuer(context);
    }
}

void
tls_context_inherit(struct tls_context *context, const struct tls_context *previous)
{
    const struct tls_settings *settings = &context->settings;
    inherit_own(&context->own, &previous->own);
    /* First the links, which need the lists as they were read. */
    inherit_shared_bundle(context, previous);
    inherit_sibling_lists(context, previous);
    for (size_t i = 0; i < settings->link_count; i++) {
        struct tls_link *link = &context->links[i];
        const struct tls_link *before = tls_link_like(previous, link);
        if (before != NULL && link->own != NULL) {
            /* A stand-in follows the renewals of `tls`, but not to an issuer that this partner may not trust. */
            const struct tls_own *last = tls_own_of(previous, before);
            bool was_shared = before->own == NULL || last->is_stand_in;
            const struct tls_own *source =
                was_shared && have_same_issuer(last, &context->own) ? &context->own : last;
            inherit_own(link->own, source);
            link->own->is_stand_in =
                was_shared && link->own->ssl != NULL && link->own->ssl == source->ssl;
        }
        if (before != NULL && link->bundle != NULL &&
            tls_same_text(ca_file_of(context, link), ca_file_of(previous, before))) {
            tls_bundle_inherit(link->bundle, tls_bundle_of(previous, before), context->read_at);
        }
    }
}
