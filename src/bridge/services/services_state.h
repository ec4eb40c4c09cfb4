/* SPDX-License-Identifier: Apache-2.0 */
/* services_state.h - the parts of the bridge, its links and its sessions that belong to services. Only this room reads them. */
#ifndef BRIDGE_SERVICES_SERVICES_STATE_H
#define BRIDGE_SERVICES_SERVICES_STATE_H

#include "base/token_bucket.h"
#include "bridge/services/services_view.h"
#include "core/member/member.h"

/* How much of a table is known to be complete. */
enum service_extent {
    SERVICE_EXTENT_NONE = 0,
    SERVICE_EXTENT_OWN, /* the records of the sender's federation */
    SERVICE_EXTENT_ALL, /* also those in transit */
};

/* Whether a bridge passes its partner's records on. Only a hub learns the names of blocked federations. */
enum service_role {
    SERVICE_ROLE_UNKNOWN = 0, /* the session has carried no SERVICES of that bridge yet */
    SERVICE_ROLE_SPOKE,
    SERVICE_ROLE_HUB, /* it may pass them on */
};

/* Copies by their id. The one that was confirmed last is the last in the list. */
struct service_copies {
    struct map by_id;
    struct list in_order;
    uint32_t count; /* without withdrawals */
    size_t size;
};

/* The state of a session that path selection uses. A change marks the names of all its copies. */
struct service_standing {
    bool is_working;
    bool is_superseded;    /* another session of the link has a current table */
    bool is_covered;       /* service_siblings_cover() */
    uint32_t epoch;        /* service_table.epoch */
    uint32_t blocks;       /* service_table.blocks_version */
    uint64_t ttl_least_ns; /* of its short-lived records */
};

/* The records received from one remote bridge. */
struct service_table {
    struct service_copies copies;  /* in effect */
    struct service_copies waiting; /* changes, until the pace allows them */
    bool needs_judging;
    bool can_cover; /* for the claim of service_siblings.h */
    bool has_heard; /* this process has received a SERVICES on the session */
    enum service_role role;
    enum service_extent waiting_extent;
    enum service_extent extent;      /* in this session */
    enum service_extent best_extent; /* in this process */
    uint32_t epoch;                  /* counts greetings */
    uint32_t blocks_version;
    struct text_list blocks; /* the federations that the remote bridge blocks; owned */
    struct text_list
        waiting_blocks; /* its last list. `blocks` has these at once, but loses a name only when the pace allows */
    uint64_t refresh_weight; /* the sum over the accepted copies */
    struct service_standing standing;
    struct instant silent_at;   /* without a frame by then, the partner has no records for us */
    struct instant heard_until; /* after the end of their session; else INSTANT_NEVER */
    uint32_t counts[SERVICE_RESULT_COUNT];
    uint64_t unread_count;  /* values that are no record, since the last greeting */
    uint64_t dropped_count; /* records beyond the limits, likewise */
};

struct service_marks;

/* The state of sending records to one remote bridge. */
struct service_sender {
    struct instant due;
    bool is_open;           /* the session is established */
    bool is_waiting;        /* for bridge_services.readiness to change */
    bool has_failed;        /* a change was lost for lack of memory, so the session must end */
    bool has_withheld;      /* a record was sent without its `avoid`, and for one hop only */
    enum service_role role; /* ours, as it was sent last */
    enum service_extent extent;
    uint64_t digest; /* of the last blocks; 0: none was sent */
    uint32_t unsent_count;
    uint32_t first_unsent; /* no earlier item of `marks` has an unsent route */
    uint32_t mark_count;
    struct service_marks *marks;
    struct buf withdrawals[2]; /* ids with commas between them; [1]: their providers have gone */
};

struct session_services {
    struct service_table table;
    struct service_sender sender;
};

/* What a link's rules and limits make of a route. */
enum service_placement {
    SERVICE_UNPLACED = 0, /* denied */
    SERVICE_PLACED,
    SERVICE_PLACED_NO_ROOM,
    SERVICE_PLACED_INVALID,
};
#define SERVICE_PLACEMENT_COUNT (SERVICE_PLACED_INVALID + 1)

/* On a full link, a route takes the room of one with a higher tier. */
enum service_tier {
    SERVICE_TIER_OWN = 0,
    SERVICE_TIER_SHARE,   /* in transit, and within the share of the partner that has brought it */
    SERVICE_TIER_SURPLUS, /* in transit, and beyond that share */
};
#define SERVICE_TIER_COUNT (SERVICE_TIER_SURPLUS + 1)

/* How fast a link may change what we advertise. */
struct service_pace {
    struct token_bucket changes;
    uint32_t policy_number; /* for which the bucket was made; 0: none yet */
};

/* A section of a policy, and the time at which its rules are evaluated. */
struct service_rules {
    const struct policy *section; /* NULL denies */
    struct wall at;
};

struct link_services {
    struct policy *policy; /* held for `rules`, which follow the link's policy at its review */
    struct service_rules rules;
    struct policy_period period;
    bool passes_through;
    bool is_awaited; /* after our start, its first complete table may still come */
    struct service_pace pace;
    uint32_t placements[SERVICE_TIER_COUNT][SERVICE_PLACEMENT_COUNT];
    size_t placed_size;
    uint32_t share_used;  /* by the routes that this link has brought */
    uint32_t victim_slot; /* where the search for a route to displace goes on */
    struct list in_marked;
    struct list in_reviews;
    struct list in_refills;
};

struct service_route;

struct service_routes {
    struct map by_id;
    struct service_route **slots;
    uint32_t slot_count;
    uint32_t first_free; /* no earlier slot is free */
    uint32_t own_count;
    struct list tiers[SERVICE_TIER_COUNT];
    struct list queue;   /* routes whose placements are out of date */
    struct list refills; /* links that may have room for a route that found none */
    struct instant refill_at;
};

struct bridge_services {
    bool needs_review;
    bool has_rules;       /* some link has */
    bool follows_catalog; /* from the first rules on */
    bool needs_rescan;    /* a change of the catalog found no memory */
    bool is_listed;       /* member_is_listed() at the last step */
    bool knows_cluster;   /* servers have been asked for their records */
    bool has_locals;      /* the last pass has read each changed record of the catalog */
    bool is_imported;     /* and has settled each marked name */
    bool has_left_names;  /* the bridge stops for good, and advertises nothing */
    bool needs_claims;
    bool is_settled;    /* the links' placements are complete */
    uint32_t readiness; /* changes with is_settled, and when senders may cease to wait */
    uint32_t transit_link_count;
    uint32_t awaited_link_count;
    uint32_t covered_count; /* sessions */
    struct instant due;     /* of the next pass; 0: something is marked */
    struct instant passed_at;
    struct policy_period period; /* in which no link's rules begin or end */
    struct instant review_at;
    struct list marked_links;
    struct list reviews; /* links whose rules have changed */
    struct map locals;
    struct list all_locals;
    struct list marked_locals;
    struct map names;
    struct map short_names;
    struct list all_names;
    struct list marked_names;
    struct service_routes routes;
    struct list asks; /* of service_lists.c */
    uint64_t asked;
    uint32_t leftover_count; /* member_leftover_service_count() after the last sweep */
};

#endif
