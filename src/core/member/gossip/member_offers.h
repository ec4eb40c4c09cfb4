/* SPDX-License-Identifier: Apache-2.0 */
/* member_offers.h - the state of what this process advertises. Private to member*.c. */
#ifndef CORE_MEMBER_MEMBER_OFFERS_H
#define CORE_MEMBER_MEMBER_OFFERS_H

#include "core/member/member.h"

enum offer_kind {
    OFFER_FUNCTION = 0,
    OFFER_ITEM,
};
#define OFFER_KIND_COUNT (OFFER_ITEM + 1)

/* The start of a struct function_offer or item_offer. The catalog or the table of items has its advertisement. */
struct offer {
    struct heap_node refresh; /* monotonic */
    struct list queued;       /* in at most one list of its struct offer_queue */
    uint32_t size;            /* of the whole allocation */
    uint8_t kind;             /* enum offer_kind */
    bool is_disputed;         /* its next refresh is a correction, which is sent twice */
    bool awaits_repeat;       /* its next refresh is the second one, which must not leave early */
    bool is_ending;           /* it is withdrawn in the place of its next refresh */
};

struct function_offer {
    struct offer offer;
    struct identity *identity;
    struct text_list resources; /* behind the struct */
    void *context;
    bool is_qualified; /* the engine's name is bare, and `identity` has the namespace */
};

struct item_offer {
    struct offer offer;
    struct item_key key; /* its texts stand behind the struct, like `members` */
    struct span members;
    uint64_t ttl_ns; /* 0: that of functions */
};

/* Each kind has its own, so that a large table of functions does not delay a subscription. */
struct offer_queue {
    struct heap refreshes;
    struct list unsent;
    struct list withdrawn; /* whose removal is unsent */
    struct list repeats; /* whose removal may have overtaken an advertisement (member_ordering.c) */
    uint32_t repeat_count;
    struct list
        leftovers; /* what a peer lists in our name, such as offers of our previous process */
    uint32_t leftover_count;
    struct conn_id leftover_source;
};

#endif
