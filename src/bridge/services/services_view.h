/* SPDX-License-Identifier: Apache-2.0 */
/* services_view.h - the service records of each link, for admin. */
#ifndef BRIDGE_SERVICES_SERVICES_VIEW_H
#define BRIDGE_SERVICES_SERVICES_VIEW_H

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

struct service_side bridge_link_services(
    const struct bridge *bridge, uint32_t session, enum policy_direction direction);
/* Visit at most `count` entries, and advance the position. true: more may follow. */
bool bridge_walk_services(struct bridge *bridge, struct service_walk *walk, uint32_t count);
const char *service_result_name(uint32_t result);
const char *service_result_text(enum service_result result);
/* The text of its result, or of its caveat. */
const char *service_entry_text(const struct service_entry *entry);

#endif
