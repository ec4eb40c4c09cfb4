/* SPDX-License-Identifier: Apache-2.0 */
/*
 * advertisement.h - one function as it crosses a border between federations.
 *
 * What policy reads and rewrites, what the RIB stores and what a link carries. Texts borrow.
 */
#ifndef POLICY_ADVERTISEMENT_H
#define POLICY_ADVERTISEMENT_H

#include "core/wire/function.h"

/* Tags under this prefix are ours: policy cannot set or remove them, exports drop them. */
#define ADVERTISEMENT_TAG_RESERVED "mpreg-bridge:"

/* A function imported from federation eu carries this tag and "eu" behind it in its cluster. */
#define ADVERTISEMENT_TAG_ORIGIN "mpreg-bridge:origin="

/* The consent of all rules on a route so far to sharing its calls and storing its answers. The smallest times apply. */
struct cache_terms {
    uint32_t for_ms;        /* the greatest age of an answer */
    uint32_t stale_ms;      /* the same while the function cannot be reached */
    bool is_allowed;        /* false: some rule has no `cache`, and the times are 0 */
    uint32_t until_seconds; /* since 1970: the consent ends by a rule's `valid`; 0: it does not */
};

static inline bool
cache_terms_equal(const struct cache_terms *a, const struct cache_terms *b)
{
    return a->is_allowed == b->is_allowed && a->for_ms == b->for_ms && a->stale_ms == b->stale_ms &&
           a->until_seconds == b->until_seconds;
}

struct advertisement {
    struct function_identity identity;
    /* The namespace before this name in our own cluster, as `app` in `app.add` (spelling.h); or empty. Links never carry it. */
    struct span namespace;
    /* In transit: the id that it leaves under if no rule sets one (bridge/rib/rib_shared_id.c); or empty. */
    struct span shared_id;
    struct text_list tags;
    struct text_list resources;
    struct span scope;
    struct span origin;    /* the federation that serves the function */
    struct text_list path; /* federations it passed, the origin first; loop control */
    uint32_t hops_left;    /* how many more borders it may cross */
    uint32_t cost;         /* lower is better */
    uint32_t preference;   /* higher is better; set by import policy, never sent */
    uint32_t timeout_ms;   /* that the exporter allows a call, if above the default; else 0 */
    bool doubted;          /* a link that it passed before ours is damped, or its probes fail */
    bool unreachable;      /* such a link does not work; implies `doubted` */
    bool lacks_worker;     /* the workers of all its providers are down; only for the record */
    bool uncompressed;     /* a rule on its way turns compression off */
    bool has_classes;      /* each bridge of its path honours the classes that a call names */
    struct cache_terms cache;
    uint64_t ttl_ns;           /* remaining, never an absolute time (clocks differ) */
    struct span spec_digest;   /* of its spec, as its own cluster says; or empty */
    struct span spec;          /* what it takes (function_share.h); empty: nobody said */
    struct span steering;      /* the keys of the hubs on its path (steering.h) */
    struct span other_classes; /* of providers that differ from the above (provider_class.h) */
};

/* How far a hub may depart from the route that it has announced, for one call. The values are those of the link protocol. */
enum route_freedom {
    ROUTE_AS_ANNOUNCED = 0,
    ROUTE_ANY_PATH, /* to the announced origin */
    ROUTE_ANY_ORIGIN,
};

#define ADVERTISEMENT_SCOPE_DEFAULT      SPAN("zone")
#define ADVERTISEMENT_HOPS_DEFAULT       5u
#define ADVERTISEMENT_PREFERENCE_DEFAULT 100u
#define ADVERTISEMENT_TIMEOUT_DEFAULT_MS 30000u

#endif
