/* SPDX-License-Identifier: Apache-2.0 */
/* tls_expiry.c - see tls_expiry.h. */
#include "host/tls/tls_expiry.h"

#include <string.h>

#define DAY_NS (UINT64_C(86400) * SEC_NS)

static void
keep(struct tls_expiries *expiries, const struct tls_item *item, bool first)
{
    struct tls_expiry *kept = &expiries->of[item->kind];
    if (kept->end.ns != 0 && (item->end.ns < kept->end.ns) != first) {
        return;
    }
    *kept = (struct tls_expiry){ .kind = item->kind, .start = item->start, .end = item->end };
    /* Certificates of Istio and cert-manager have no subject. */
    const char *name = item->subject[0] != '\0' ? item->subject
                       : item->names[0] != '\0' ? item->names
                                                : item->issuer;
    memcpy(kept->name, name, sizeof(kept->name) - 1);
    memcpy(kept->serial, item->serial, sizeof(kept->serial));
}

void
tls_expiries_keep_first(void *expiries, const struct tls_item *item)
{
    keep(expiries, item, true);
}

void
tls_expiries_keep_last(void *expiries, const struct tls_item *item)
{
    keep(expiries, item, false);
}

struct wall
tls_expiries_end(const struct tls_expiries *expiries)
{
    struct wall end = { .ns = INT64_MAX };
    for (size_t i = 0; i < COUNT_OF(expiries->of); i++) {
        if (expiries->of[i].end.ns != 0 && expiries->of[i].end.ns < end.ns) {
            end = expiries->of[i].end;
        }
    }
    return end;
}

void
tls_expiry_list(
    struct tls_expiry expiry, const char *link, bool of_peer, tls_visit_expiry visit, void *owner)
{
    if (expiry.end.ns != 0 && expiry.end.ns != INT64_MAX) {
        expiry.link = link;
        expiry.of_peer = of_peer;
        visit(owner, &expiry);
    }
}

void
tls_expiries_list(const struct tls_expiries *expiries, const char *link, bool of_peer,
    tls_visit_expiry visit, void *owner)
{
    for (size_t i = 0; i < COUNT_OF(expiries->of); i++) {
        tls_expiry_list(expiries->of[i], link, of_peer, visit, owner);
    }
}

bool
tls_ends_soon(struct wall start, struct wall end, struct wall now, uint64_t limit_ns)
{
    uint64_t left_ns = wall_between(now, end);
    return end.ns != INT64_MAX && left_ns <= limit_ns && left_ns <= wall_between(start, end) / 10;
}

bool
tls_must_warn(struct wall start, struct wall end, struct wall before, struct wall now)
{
    static const uint64_t limits_ns[] = { TLS_WARNING_NS, 7 * DAY_NS, DAY_NS, 0 };
    for (size_t i = 0; i < COUNT_OF(limits_ns); i++) {
        if (tls_ends_soon(start, end, now, limits_ns[i]) &&
            !tls_ends_soon(start, end, before, limits_ns[i])) {
            return true;
        }
    }
    return false;
}
