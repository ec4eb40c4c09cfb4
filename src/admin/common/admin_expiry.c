/* SPDX-License-Identifier: Apache-2.0 */
/* admin_expiry.c - metrics of the certificate chains in use. */
#include "admin/common/admin_metrics.h"

struct listing {
    struct admin_metrics *metrics;
    enum admin_expiry_metric metric;
    enum runtime_certificate_use use;
    struct wall now;
    int64_t first_end_ns[TLS_ITEM_REVOCATIONS + 1];
};

static void
visit(void *owner, const struct tls_expiry *item)
{
    struct listing *listing = owner;
    int64_t *first_ns = &listing->first_end_ns[item->kind];
    if (item->end.ns == INT64_MAX) {
        return;
    }
    if (listing->metric != ADMIN_EXPIRY_FIRST) {
        int64_t start_ns = item->start.ns < 0 ? 0 : item->start.ns;
        admin_metrics_seconds(listing->metrics,
            ADMIN_LABELS({ "use", span_from_text(runtime_certificate_use_name(listing->use)) },
                { "link", span_from_text(item->link) },
                { "side", item->of_peer ? SPAN("peer") : SPAN("own") },
                { "kind", span_from_text(tls_item_kind_name(item->kind)) }),
            item->end.ns - (listing->metric == ADMIN_EXPIRY_LEFT ? listing->now.ns : start_ns));
    } else if (listing->use == RUNTIME_CERTIFICATE_LINKS && item->end.ns < *first_ns &&
               !(item->of_peer && item->kind == TLS_ITEM_CERTIFICATE)) {
        *first_ns = item->end.ns;
    }
}

void
admin_metrics_expiry(struct admin_metrics *metrics, const struct admin *admin,
    enum admin_expiry_metric metric, struct wall now)
{
    static const char *const families[][2] = {
        [ADMIN_EXPIRY_FIRST] = { "mpreg_certificate_expiry_seconds",
            "Time until expiry; negative when expired." },
        [ADMIN_EXPIRY_LEFT] = { "mpreg_chain_expiry_seconds",
            "Time until a part of a certificate chain in use expires; negative when expired." },
        [ADMIN_EXPIRY_LIFETIME] = { "mpreg_chain_lifetime_seconds",
            "Whole validity of that part." },
    };
    static const char *const kinds[] = { "certificate", "authority", "crl" };
    struct listing listing = { .metrics = metrics,
        .metric = metric,
        .now = now,
        .first_end_ns = { INT64_MAX, INT64_MAX, INT64_MAX } };
    if (admin->source.list_expiries == NULL) {
        return;
    }
    admin_metrics_family(metrics, families[metric][0], families[metric][1]);
    for (; listing.use < RUNTIME_CERTIFICATE_USE_COUNT; listing.use++) {
        admin->source.list_expiries(admin->source.owner, listing.use, visit, &listing);
    }
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        if (listing.first_end_ns[i] != INT64_MAX) {
            admin_metrics_seconds(metrics, ADMIN_LABELS({ "which", span_from_text(kinds[i]) }),
                listing.first_end_ns[i] - now.ns);
        }
    }
}
