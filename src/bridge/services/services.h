/* SPDX-License-Identifier: Apache-2.0 */
/*
 * services.h - service records across links (docs/concepts/topics.md). Only the record crosses, not the traffic.
 *
 * Tables are small and rarely change, so each change makes all of them anew: the SERVICES of each link from our cluster's
 * records, and our advertisements from those of all links.
 *
 *   services.c  when that happens, and the export    service_import.c  the import
 *   service_lists.c  asking MPREG servers for their records    service_record.c  one record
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
    SERVICE_OTHER_PARTNER, /* import: another federation's service has the same name */
    SERVICE_STANDBY,       /* import: another provider of the service has a better priority */
    SERVICE_INVALID,
    SERVICE_NO_ROOM,
};
#define SERVICE_RESULT_COUNT (SERVICE_NO_ROOM + 1)

/* What a record loses although it passes. */
enum service_caveat {
    SERVICE_INTACT = 0,
    SERVICE_NOT_IN_DNS,  /* servers' DNS cannot find its name */
    SERVICE_TTL_RAISED,  /* import: its lifetime would need too many refreshes */
    SERVICE_TTL_LOWERED, /* import: its lifetime is above the bridge's */
};

/* One record on one link. */
struct service_entry {
    struct service_entry *next;
    struct span service; /* name.namespace, before our rules rename it */
    struct span as;      /* after that; empty if it is denied */
    struct span protocol;
    int64_t port;
    struct span targets; /* separated by spaces */
    struct span rule_id;
    enum service_result result;
    enum service_caveat caveat;
};

/* One direction of one link. */
struct service_side {
    struct service_entry *entries; /* those that pass, and at most SERVICES_MAX others */
    struct service_entry **end;
    uint64_t counts[SERVICE_RESULT_COUNT]; /* now */
};

/* How fast a link may change what we advertise. */
struct service_pace {
    struct token_bucket changes;
    uint32_t policy_number; /* for which the bucket was made; 0: none yet */
};

struct link_services {
    struct service_side sides[2]; /* by enum policy_direction */
    struct buf heard;             /* the records of the partner's SERVICES that is in effect */
    struct buf waiting;           /* of a later one, until the pace allows it */
    bool has_waiting;
    bool is_table_new;             /* `heard` has been replaced, and is not advertised yet */
    struct instant expected_until; /* the first table of this process is not expected after that */
    struct instant heard_until;    /* after the end of their session; else INSTANT_NEVER */
    uint64_t told_digest;          /* of our last SERVICES in this session; 0: none */
};

struct bridge_services {
    bool needs_review;
    bool has_rules;     /* some link has */
    bool is_listed;     /* member_is_listed() at the last step */
    bool knows_cluster; /* servers have been asked for their records */
    struct instant due; /* of services_step(); 0: a table has changed */
    struct instant made_at;
    struct arena entries;
    struct list asks; /* of service_lists.c */
    uint64_t asked;
    uint32_t leftover_count; /* member_leftover_service_count() after the last sweep */
};

struct bridge;
struct service_record;

/* For operators; borrowed until the next step. */
const struct service_side *bridge_link_services(
    const struct bridge *bridge, uint32_t session, enum policy_direction direction);
const char *service_result_name(uint32_t result);
const char *service_result_text(enum service_result result);
/* The text of its result, or of its caveat. */
const char *service_entry_text(const struct service_entry *entry);

/* ---- For the engine ---- */

void services_init_bridge(struct bridge *bridge);
void services_destroy_bridge(struct bridge *bridge);
void services_init_link(struct bridge *bridge, uint32_t session);
void services_destroy_link(struct bridge *bridge, uint32_t session);

/* The session `id` has begun or ended. The records of a partner that has announced a restart stay for that time. */
void services_reset_link(struct bridge *bridge, uint32_t id);

/* The session `id` has begun or ceased to work, or has become unreachable. */
void services_note_reachability(struct bridge *bridge, uint32_t id);

/* false: no memory. The partner sends its table again only in another session. */
bool services_hear(struct bridge *bridge, uint32_t session, struct span records);

/* An ITEM_SERVICE of the cluster's catalog has changed. */
void services_notice_item(struct bridge *bridge, enum item_change change, const struct item *item);

/* A sibling's CLAIM_SERVICES has changed, or whether it is in force. */
void services_note_claim(struct bridge *bridge);

/* A policy has changed, or the bridge stops: the next step makes the tables, without a pause. */
static inline void
services_review(struct bridge_services *services)
{
    services->needs_review = true;
}

/* Once a step, after policies and links have changed. */
void services_step(struct bridge *bridge);
struct instant services_deadline(const struct bridge *bridge);

/* For services.c. `locals` are the records of our cluster, also those of its bridges. false: memory ran out, and some records are as they were. */
MUST_CHECK bool service_import_all(
    struct bridge *bridge, const struct service_record *locals, struct arena *arena);

#endif
