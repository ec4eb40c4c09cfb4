/* SPDX-License-Identifier: Apache-2.0 */
/*
 * transit.h - publications through hubs (docs/internals/streams.md#publications-through-hubs): the
 * state.
 *
 *   provenance.c       a publication's way: where it may come from and go
 *
 * The importer takes each origin over one way:
 *
 *   origins.c          the table
 *   origin_offers.c    the ways that a carrier's partner offers, and the list in its checkpoint
 *   origin_election.c  which way and which sibling        origin_marks.c  what the former way has brought
 *   origin_samples.c   the topics that only another way has   way_views.c  the ways, for operators
 *
 * The exporter and the hub:
 *
 *   standby.c          what a link holds while another way is chosen
 *   ways.c             WAYS on the links                  transit_demand.c  what the hub asks for
 *   transit_siblings.c what a hub's bridges tell each other, and relay
 *   receivers.c        whether those behind a failed link have another way
 */
#ifndef BRIDGE_TOPICS_TRANSIT_TRANSIT_H
#define BRIDGE_TOPICS_TRANSIT_TRANSIT_H

#include "base/arena.h"
#include "base/list.h"
#include "base/map.h"
#include "bridge/protocol/link_way.h"

struct carrier;
struct origin;

/* In origin.distance: the demand has not been reviewed since the origin came. */
#define ORIGIN_DISTANCE_UNKNOWN UINT8_MAX

/* Further names are set only by their own rules. */
#define ORIGIN_HEADERS_MAX 16u

/* A lower rank is preferred. */
enum offer_rank {
    OFFER_KEPT = 0, /* an import rule with `keep` admits it */
    OFFER_DIRECT,
    OFFER_INDIRECT,
};

/* One origin on the session of one carrier. It lives for one review. */
struct origin_offer {
    struct carrier *carrier;
    struct origin *origin;     /* NULL: the table lacks it */
    struct origin_offer *next; /* of the same origin */
    struct link_origin listed; /* in the term's checkpoint */
    struct span heard;         /* the way as WAYS has it; empty: the partner has not announced it */
    uint32_t length;           /* of its path; 0: it is neither announced nor direct */
    enum offer_rank rank;
    bool is_refused; /* by the policy or a block, or since `keep` pins another way */
    bool has_listener;
    bool works;
};

/* What the ways of one origin have brought (origin_marks.h). */
struct origin_marks {
    struct list all; /* the oldest first */
    uint32_t count;
    uint64_t floor_stamp;   /* the highest of the marks that had no room */
    uint64_t floor_partner; /* that has brought those */
    uint64_t newest_stamp;  /* of the last publication; 0: unknown */
    struct instant newest_at;
    struct instant known_since; /* the marks say nothing of publications that are older */
    uint64_t
        doubted_count; /* dropped publications that are copies only if their mark's digest follows */
    struct instant doubted_at; /* of the last of them */
};

/* A topic that a way on standby has, and the chosen one has not brought. */
struct missing_topic {
    struct list in_origin;
    struct span topic;   /* in our cluster; behind the struct */
    struct span partner; /* behind the struct */
    struct link_birth birth;
    struct instant sampled_at;
};

/* The samples of one link and direction in this second. */
struct sample_pace {
    struct instant renewed_at;
    uint64_t count;
};

/* A federation whose publications can come over a hub, or that this bridge passes on. */
struct origin {
    struct list in_all;
    uint64_t id;             /* link_origin_id() */
    struct span federation;  /* behind the struct */
    struct carrier *sponsor; /* whose partner has brought it into the table, or NULL */
    struct instant needed_at;
    struct instant indirect_at; /* when it last had a way through a hub; .ns 0: never */
    struct origin_marks marks;
    struct list missing; /* the oldest first */
    uint32_t missing_count;
    /* The election (origin_election.c) */
    struct origin_offer *offers; /* during a review */
    struct carrier *holder;      /* whose term takes it; NULL: this bridge does not */
    uint64_t last_holder;        /* the id of the last one; 0: there was none */
    struct instant taken_at;
    struct carrier *pinned_to;  /* `keep` allows only this partner; NULL: any */
    bool is_leaving;            /* the holder's term ends, and another way follows */
    bool is_doubtful;           /* another way may have brought what the holder's has held */
    bool is_held_by_sibling;    /* at the last review */
    struct instant released_at; /* when a holder, here or at a sibling, has last ended its term */
    bool was_given_up;          /* that holder has left the origin to another way */
    uint64_t
        wanted_way; /* a hash of the holder's way when it last worked; 0: nobody listened then */
    struct instant troubled_since;  /* INSTANT_NEVER: some bridge takes it over a working way */
    struct instant rival_since;     /* INSTANT_NEVER: no way works but the holder's */
    struct instant outranked_since; /* INSTANT_NEVER: no better way works */
    uint32_t claim;                 /* our flags, with ORIGIN_CLAIMED; 0: we have no claim */
    /* At a hub */
    struct span way; /* owned: what we announce; empty: nothing */
    bool has_way;    /* during a review: this bridge or a sibling has one */
    bool has_own_way;
    uint8_t own_distance;                   /* to the nearest subscriber beyond our links */
    uint8_t distance;                       /* to the nearest one beyond the links of any sibling */
    uint16_t receivers[LINK_RECEIVERS_MAX]; /* the links whose partners want it */
    uint32_t receiver_count;                /* may exceed that array */
    uint32_t rerouting_link;                /* over which it has last named rerouted receivers */
    uint64_t relay_serial;
    uint64_t heard_serial;   /* of the last relay that has arrived */
    uint64_t heard_instance; /* of the process that has sent it */
    uint64_t heard_stamp;    /* bridge_topics.stamp at that time */
};

/* A way of the partner's last WAYS. */
struct heard_way {
    uint64_t origin_id;
    struct span way;
};

struct session_ways {
    struct heard_way *heard; /* sorted by origin; their bytes follow */
    uint32_t heard_count;
    size_t heard_size;
    uint64_t told_version;
    uint64_t told_digest; /* 0: the partner knows of no way */
};

/* Publications that wait for the partner to choose this link. Only standby.c writes it. */
struct standby {
    struct list entries; /* the oldest of each origin first */
    size_t size;
    uint32_t count;
    struct map floors;        /* for each origin, the newest publication that is no longer held */
    uint64_t origins_version; /* of the checkpoint that it has followed */
    struct instant
        taken_at; /* when the partner last took an origin of which publications were dropped */
};

/* Who gets our own publications over one link. Only receivers.c writes it. */
struct link_receivers {
    uint64_t partner_id;        /* of the partner as a receiver; 0: it has not greeted */
    struct list in_hubs;        /* once it has a list */
    struct span behind;         /* owned: the partner's last link_interest.receivers */
    struct instant valid_until; /* for publications that have arrived before */
};

/* The last note of a sibling. Its spans borrow from `note`. */
struct transit_sibling {
    struct list in_all;
    struct span url;  /* behind the struct */
    struct span note; /* owned */
    uint64_t instance;
    bool wants_all;       /* it has not heard yet which origins its partners want */
    struct span patterns; /* each behind its u16 size */
    struct span wanted;   /* as in link_checkpoint.origins, in any order */
    struct span partners; /* the u64 ids of those that it has transit rules for */
    struct span ways;
    struct span rerouted;   /* from receivers_encode_rerouted() */
    bool is_compared;       /* `has_other_partner` is from after the last review */
    bool has_other_partner; /* one that no link of ours has */
};

struct bridge_transit {
    uint64_t own_id;
    struct list origins; /* sorted by id */
    struct map origins_by_id;
    struct map marks;
    struct list siblings;
    struct list hubs;                               /* the links that have named receivers */
    struct span origin_headers[ORIGIN_HEADERS_MAX]; /* owned: the names that import rules give */
    uint32_t origin_header_count;
    bool has_rules; /* some link exports topics in transit */
    /* transit_demand.c: what is wanted beyond our links and those of siblings, by the names in our cluster. */
    struct arena demand_memory;
    struct text_list demand;
    uint32_t own_demand_count; /* the first ones are wanted beyond our links */
    bool wants_all;
    uint64_t demand_version;
    struct instant demand_at; /* it is not reviewed sooner */
    uint64_t note_digest;     /* of the note that the siblings have; 0: they have none */
    bool has_sent_note;
    /* ways.c */
    bool has_new_ways;
    uint64_t ways_version;
    uint64_t blocks_digest;
    struct instant ways_at; /* the version does not change sooner */
};

/* Whether this bridge or a sibling exports topics in transit. */
static inline bool
transit_is_used(const struct bridge_transit *transit)
{
    return transit->has_rules || !list_empty(&transit->siblings);
}

#endif
