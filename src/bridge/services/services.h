/* SPDX-License-Identifier: Apache-2.0 */
/*
 * services.h - service records across links and through hubs (docs/internals/topic-delivery.md). Only the record crosses, not the traffic.
 *
 *   catalog --> local --------------------------------> route --export rule, for each link--> sender
 *   session --> copy --import rule--> name --choice--<
 *                                                       advertisement
 *
 * A change marks the name or the route that it concerns, and a *pass* works through the marks. The files call each other downwards:
 *
 *   services.c          when a pass runs, and its order     service_entries.c   what operators see
 *   service_locals.c    the catalog's records               service_table.c     the copies of one session
 *   service_import.c    the advertisements of one name      service_lists.c     asking MPREG servers for their records
 *   service_choice.c    the best path to each origin        service_siblings.c  claims
 *   service_export.c    routes, and the links that get each service_pace.c      rates, and the wait for first tables
 *   service_sender.c    the frames of one session           service_names.c     the index of names
 *   service_changes.c   the JSON of changes                 service_record.c    one record
 */
#ifndef BRIDGE_SERVICES_SERVICES_H
#define BRIDGE_SERVICES_SERVICES_H

#include "base/token_bucket.h"
#include "core/member/member.h"
#include "policy/policy.h"

enum service_result {
    SERVICE_PASSED = 0,
    SERVICE_DENIED,
    SERVICE_LOCAL_NAME,    /* import: a service of our cluster has the same short name */
    SERVICE_OTHER_PARTNER, /* import: another origin's service has the same name */
    SERVICE_STANDBY,       /* import: another provider of the service has a better priority */
    SERVICE_INVALID,
    SERVICE_NO_ROOM,
    SERVICE_OTHER_PATH, /* import: a better path brings this name from the same origin */
    SERVICE_BLOCKED,    /* import: we block a federation of its path, or one of them blocks us */
    SERVICE_BAD_PATH,   /* import: it has been here, has no hop left, or names another sender */
};
#define SERVICE_RESULT_COUNT (SERVICE_BAD_PATH + 1)

/* What a record loses although it passes. */
enum service_caveat {
    SERVICE_INTACT = 0,
    SERVICE_NOT_IN_DNS,  /* servers' DNS cannot find its name */
    SERVICE_TTL_RAISED,  /* import: its lifetime would need too many refreshes */
    SERVICE_TTL_LOWERED, /* import: its lifetime is above the bridge's */
};

/* ---- For operators ---- */

/* One record on one link. */
struct service_entry {
    struct span service; /* name.namespace, before the link's rule renames it */
    struct span as;      /* after that; empty if it is denied */
    struct span protocol;
    int64_t port;
    struct span targets;   /* separated by spaces */
    struct text_list path; /* the origin first; it ends with the partner, or on export with us */
    struct span rule_id;
    enum service_result result;
    enum service_caveat caveat;
};

/* One direction of one session, now. Records in transit that an export rule denies are neither counted nor listed. */
struct service_side {
    uint64_t counts[SERVICE_RESULT_COUNT];
    uint64_t withheld; /* export: accepted records in transit that the partner is too old for */
};

/* A walk over the entries of one side. Tables may change between its pieces. */
struct service_walk {
    uint32_t session;
    enum policy_direction direction;
    uint32_t position;       /* 0 at first */
    bool has_denied_transit; /* export: also visit what is not listed */
    void *owner;
    void (*visit)(void *owner, const struct service_entry *entry); /* borrowed for the call */
};

struct bridge;
struct link;
struct session;

struct service_side bridge_link_services(
    const struct bridge *bridge, uint32_t session, enum policy_direction direction);
/* Visit at most `count` entries, and advance the position. true: more may follow. */
bool bridge_walk_services(struct bridge *bridge, struct service_walk *walk, uint32_t count);
const char *service_result_name(uint32_t result);
const char *service_result_text(enum service_result result);
/* The text of its result, or of its caveat. */
const char *service_entry_text(const struct service_entry *entry);

/* ---- State. Only this folder reads it. ---- */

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
    struct buf waiting_array;      /* a whole table, which comes before those */
    bool has_waiting_array;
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
    uint64_t unread_count;  /* values that are no record, since the last greeting or whole table */
    uint64_t dropped_count; /* records beyond the limits, likewise */
};

struct service_marks;

/* The state of sending records to one remote bridge. */
struct service_sender {
    struct instant due;
    bool is_open;           /* the session is established */
    bool takes_changes;     /* LINK_FEATURE_RECORDS; else each frame is a whole table */
    bool is_waiting;        /* for bridge_services.readiness to change */
    bool has_failed;        /* a change was lost for lack of memory, so the session must end */
    bool has_withheld;      /* a record was sent without its `avoid`, and for one hop only */
    enum service_role role; /* ours, as it was sent last */
    enum service_extent extent;
    uint64_t digest;        /* of the last whole table, or of the last blocks; 0: none was sent */
    uint32_t omitted_count; /* records that the last whole table had no room for */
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

/* ---- For the engine ---- */

void services_init_bridge(struct bridge *bridge);
/* After all links. */
void services_destroy_bridge(struct bridge *bridge);
void services_init_link(struct bridge *bridge, struct link *link);
void services_destroy_link(struct bridge *bridge, struct link *link);
void services_init_session(struct bridge *bridge, struct session *session);
void services_destroy_session(struct bridge *bridge, struct session *session);

/* The session has begun or ended. The records of a partner that has announced a restart stay for that time. */
void services_reset_session(struct bridge *bridge, struct session *session);

/* The session has begun or ceased to work, or has become unreachable. */
void services_note_reachability(struct bridge *bridge, struct session *session);

/* The `records` of a SERVICES. false: no memory. The partner sends them again only in another session. */
MUST_CHECK bool services_hear(struct bridge *bridge, struct session *session, struct span records);

/* Send the next frame, if one is due. false: no memory, and the session must end. */
MUST_CHECK bool services_flush_session(struct bridge *bridge, struct session *session);
struct instant services_session_deadline(
    const struct bridge *bridge, const struct session *session);

/* An item of the cluster's catalog has changed. */
void services_notice_item(struct bridge *bridge, enum item_change change, const struct item *item);

/* A sibling's CLAIM_SERVICES has changed, or whether it is in force. */
void services_note_claim(struct bridge *bridge);

/* A policy or a block has changed, or the bridge stops: the next step makes a pass, without a pause. */
static inline void
services_review(struct bridge_services *services)
{
    services->needs_review = true;
}

/* Once a step, after policies and links have changed. */
void services_step(struct bridge *bridge);
struct instant services_deadline(const struct bridge *bridge);

#endif
