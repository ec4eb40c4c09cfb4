/* SPDX-License-Identifier: Apache-2.0 */
/* service_record.h - one service record: reading, judging, writing, and its entry for operators. */
#ifndef BRIDGE_SERVICES_SERVICE_RECORD_H
#define BRIDGE_SERVICES_SERVICE_RECORD_H

#include "bridge/bridge_state.h"
#include "core/wire/message_fields.h"

struct service_record {
    struct service_record *next;
    struct item_key key;
    struct span service; /* name.namespace */
    struct span scope;
    struct text_list targets;
    struct text_list tags; /* without those of bridges */
    struct text_list capabilities;
    struct span metadata; /* a JSON object */
    int64_t priority;
    int64_t weight;
    uint64_t ttl_ns;    /* 0: the bridge's own lifetime */
    struct span json;   /* as it was read */
    struct span origin; /* the federation in that tag: */
    bool is_import;     /* it had the origin tag of a bridge */
    bool is_valid;      /* servers and their DNS can take it */
};

/* A record on one link. */
struct service_crossing {
    uint32_t session;
    enum policy_direction direction;
    const struct service_record *record;
    /* Set by service_judge(): */
    struct service_record out; /* renamed */
    struct span rule_id;
    bool merge;
    enum service_caveat caveat;
};

/* Read an object of the scanned text. The record borrows from the text and the arena. NULL: no memory. */
struct service_record *service_read(
    const struct json_doc *doc, uint32_t object, struct arena *arena);

/* SERVICE_PASSED: the record is valid, and the link's policy accepts it. */
enum service_result service_judge(
    struct bridge *bridge, struct service_crossing *crossing, struct arena *arena);

/* Whether two providers of one service and priority differ only in their targets. */
bool service_has_same_attributes(const struct service_record *a, const struct service_record *b);

/* An item_key.variant that depends only on those attributes. */
uint32_t service_variant(const struct service_record *record);

/* The object for a SERVICES, or with `origin` the members of an advertisement. */
void service_write(
    struct json_writer *writer, const struct service_record *record, struct span origin);

/* Count the record, and keep its entry. */
void service_note(
    struct bridge *bridge, const struct service_crossing *crossing, enum service_result result);

#endif
