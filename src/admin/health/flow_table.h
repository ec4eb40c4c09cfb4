/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_table.h - the imported flows that this bridge or a sibling has carried. The table is stored, and siblings exchange it.
 *
 * So a flow is still missed after a restart, or when the bridge that carried it is gone. The functions that this bridge has carried
 * are not in the table, since the usage has them.
 */
#ifndef ADMIN_HEALTH_FLOW_TABLE_H
#define ADMIN_HEALTH_FLOW_TABLE_H

#include "admin/health/flow.h"
#include "base/list.h"
#include "base/map.h"
#include "bridge/bridge.h"

/* A partner has so many topics, and so many functions. A further one replaces an unused one, else one that came once, else the oldest. */
#define FLOWS_OF_PARTNER_MAX 128u
#define FLOWS_MAX            2048u

/* Visit the keys of an object. */
#define EACH_KEY(key_, object_)                                                                    \
    for (const char *key_ = json_object_iter_key(json_object_iter(object_)); (key_) != NULL;       \
         (key_) =                                                                                  \
             json_object_iter_key(json_object_iter_next(object_, json_object_key_to_iter(key_))))

struct flow_pace {
    struct instant used_at;
    struct instant in_use_until;
    uint64_t rounds;     /* with a publication */
    uint64_t watched_ns; /* the sum of the pauses between them, without outages */
    uint64_t longest_pause_ns;
};

struct known_flow {
    struct list in_all;
    struct list in_bucket;
    struct span key;     /* behind the struct */
    struct flow is;      /* its texts are owned; a round sets `link` */
    struct span partner; /* the federation that it last came from; owned */
    struct flow_pace pace;
    bool is_own;               /* this bridge has carried it last */
    struct instant left_until; /* the sibling that has carried it last evaluates it */
    /* Only topics use the members below. */
    struct instant open_since;    /* it has had a subscriber and no obstacle since then */
    struct instant stopped_since; /* an obstacle appeared, and nothing has come since; or .ns 0 */
    enum finding_party party;     /* of that obstacle */
    struct span party_federation; /* owned */
    struct span obstacle;         /* its text, unless it is our own link; owned */
    struct span member;           /* the URL of its subscriber's server or node; owned */
    bool is_cut_off;              /* its last subscriber went when that member stopped answering */
};

/* The state of a link and its flows in one round. */
struct flow_link {
    bool is_up;
    bool is_needed;       /* it is not up, and an import in use has no other way */
    bool is_unreachable;  /* the partner cannot reach one of its own functions */
    bool is_silent;       /* a session that had a lost function hears nothing from the partner */
    bool lacks_cluster;   /* a lost function suggests that the partner has no server or node */
    bool blames_cluster;  /* the partner's bridge has said so itself */
    uint32_t asked_count; /* of its idle topics */
};

struct flow_table {
    struct mem mem;
    struct hash_key hash_key;
    struct map by_key;
    struct list all;
    struct list buckets[256]; /* by a hash of the partner, so a new flow searches few others */
    struct instant noted_at;  /* earlier publications have been noted */
    json_t *origins;          /* {partner: {origin: true}}: all that each hub has offered */
    json_t *routes; /* {origin: {partner: true}}: who offers its functions, as of `rib_changes` */
    uint64_t rib_changes;
    json_t *taken;            /* {origin: partner}: the ways by which this bridge takes topics */
    struct round_notes notes; /* flow_conditions.c */
    bool has_news;            /* that the store lacks */
    /* The progress of the round of checks that is open. */
    size_t use_count; /* uses checked so far, up to function_uses.cursor */
    struct flow_link links[RIB_LINKS_MAX];
};

void flow_table_init(struct flow_table *table, struct hash_key hash_key);
void flow_table_destroy(struct flow_table *table);

/* Find or add a flow that has come from `partner`. NULL: a later use is known, or there is no room. */
struct known_flow *flow_table_put(
    struct flow_table *table, const struct flow *flow, struct span partner, struct instant used_at);
void flow_table_remove(struct flow_table *table, struct known_flow *known);

/* Replace an owned text. Without memory it becomes empty. */
void flow_table_set_text(struct flow_table *table, struct span *owned, struct span text);

static inline bool
flow_is_in_use(const struct known_flow *known, struct instant now)
{
    return !instant_reached(known->pace.in_use_until, now);
}

/* A flow as an item of a list for siblings or the store. Its times count from `now`. */
json_t *flow_table_write(const struct known_flow *known, struct instant now);
/* Add such an item, which was written `age_ns` before `now`. NULL: as flow_table_put(), or it is not valid. */
struct known_flow *flow_table_read(
    struct flow_table *table, const json_t *item, uint64_t age_ns, struct instant now);

json_t *flow_table_save(const struct flow_table *table, struct now now);
/* `stored` may be NULL or damaged. */
void flow_table_restore(struct flow_table *table, const json_t *stored, struct now now);

/* flow_conditions.c: the stored member {"condition WHAT NAME": its age in ms}, and one item of it. */
json_t *flow_conditions_save(const struct flow_table *table, struct instant now);
void flow_conditions_restore(struct flow_table *table, struct span key, struct instant since);

#endif
