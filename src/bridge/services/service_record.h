/* SPDX-License-Identifier: Apache-2.0 */
/* service_record.h - one service record: reading, judging, writing and keeping it. */
#ifndef BRIDGE_SERVICES_SERVICE_RECORD_H
#define BRIDGE_SERVICES_SERVICE_RECORD_H

#include "bridge/state/bridge_state.h"
#include "core/wire/message_fields.h"

struct service_record {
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

/* Ids are integers below this, which every reader of JSON holds exactly. */
#define SERVICE_ID_LIMIT (UINT64_C(1) << 53)

/* A record and its way, as tables keep it. Rules and operators need no more than this; the rest is in `json`. */
struct service_facts {
    uint64_t provider; /* tells it from the origin's other records of this name, on every path */
    struct span service;
    struct span name;
    struct span namespace;
    struct span protocol;
    struct span targets; /* separated by spaces */
    struct span json;    /* of a copy: as it came. Of a route: service_write_attributes() */
    int64_t port;
    struct text_list path;  /* never empty */
    struct text_list avoid; /* federations that those of the path block, except the last one's */
    uint32_t hops_left;
    bool is_lost; /* a link before the last one of its path does not work */
    bool is_valid;
};

/* The policy's result for a record. The texts borrow from the facts, the policy and the arena. */
struct service_verdict {
    enum service_result result; /* SERVICE_PASSED: the record is valid, and the rule accepts it */
    struct span service;        /* empty if it is denied */
    struct span name;
    struct span namespace;
    struct span rule_id;
    bool merges;
    bool resolves; /* DNS finds the name */
};

/* Read an object of the scanned text. The record borrows from the text and the arena. NULL: no memory. */
struct service_record *service_read(
    const struct json_doc *doc, uint32_t object, struct arena *arena);

/* The same for a whole text. It uses bridge->tape. */
struct service_record *service_parse(struct bridge *bridge, struct span json, struct arena *arena);

struct service_verdict service_judge(struct service_rules rules, enum policy_direction direction,
    const struct service_facts *facts, struct arena *arena);

/* Give the record the name that service_judge() has made of its own. */
void service_rename(struct service_record *record, struct span service);

/* Whether two providers of one service and priority differ only in their targets. */
bool service_has_same_attributes(const struct service_record *a, const struct service_record *b);

/* An item_key.variant that depends only on those attributes. */
uint32_t service_variant(const struct service_record *record);

/* The members of an advertisement, as an object. */
void service_write_advertisement(
    struct json_writer *writer, const struct service_record *record, struct span origin);

/* The object for a SERVICES, without name and namespace: each link's rule makes those. */
void service_write_attributes(struct json_writer *writer, const struct service_record *record);

/* The object for a SERVICES, from the facts of a route. */
void service_write_export(struct json_writer *writer, const struct service_facts *facts,
    const struct service_verdict *verdict);

/* Fill in what the record says; the provider and the way stay. false: no memory. */
MUST_CHECK bool service_facts_describe(
    struct service_facts *facts, const struct service_record *record, struct arena *arena);

/* A copy in one allocation. NULL: no memory. */
MUST_CHECK struct service_facts *service_facts_keep(
    struct mem *mem, const struct service_facts *facts);
/* NULL is allowed. */
void service_facts_free(struct mem *mem, struct service_facts *facts);

/* Whether every rule has one verdict for both, and they may go to the same links. */
bool service_facts_judge_alike(const struct service_facts *a, const struct service_facts *b);
bool service_facts_equal(const struct service_facts *a, const struct service_facts *b);

/* Fold a text into a number below SERVICE_ID_LIMIT / 2. Every process gets the same number. */
uint64_t service_fold_id(uint64_t seed, struct span part);

#endif
