/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_pubsub.h - publishers, subscribers and service records in a generated world, and the account of each publication.
 *
 * Each node has one publisher and at most one subscriber, which answers the requests of other federations.
 * sim_pubsub_judge.c checks at all times:
 *
 *   - Nothing crosses a link or reaches a subscriber that a policy or a block on its route denies, or under another name.
 *   - Nothing returns to a federation that it has passed. A reply retraces its request, and reaches only that one's topic.
 *   - The path of a PUBLISH is true, and so is the header that an import rule sets to the origin.
 *   - A PUBLISH matches an INTEREST of its term, and an INTEREST has only the patterns of import rules.
 *   - A subscriber gets a far publication once, and in its publisher's order within an export
 *     rule, except as sim_causes.h says.
 */
#ifndef TESTS_SIM_SIM_PUBSUB_H
#define TESTS_SIM_SIM_PUBSUB_H

#include "tests/sim/sim_books.h"
#include "tests/sim/sim_incidents.h"
#include "tests/sim/sim_topic_policy.h"
#include "tests/sim/sim_topology.h"

#define SIM_PUBSUB_FEDERATIONS  SIM_ROUTE_MAX
#define SIM_PUBSUB_WITHOUT_HUBS 3u /* federations at most */
#define SIM_PUBSUB_HOSTS        (SIM_PUBSUB_FEDERATIONS * (3 + SIM_BRIDGES_MAX))
#define SIM_PUBLICATIONS_MAX    32768u
#define SIM_TOPIC_USES_MAX      16u
#define SIM_INTERESTS_MAX       32768u

/* An exporter holds a publication this long (docs/internals/streams.md). */
#define SIM_HELD_NS (30 * SEC_NS)

#define SIM_SERVICE_NAMES 3u /* the last one is denied */
extern const char *const sim_service_names[SIM_SERVICE_NAMES];

/* A publication as a bridge has sent it to one node. */
struct sim_feeding {
    uint32_t bridge;
    uint64_t term;       /* differs for each process, term and session; 0: it was not sent */
    uint64_t connection; /* when that was opened */
};

/* A publication as the subscriber of one node has got it. */
struct sim_receipt {
    uint64_t first_at;
    uint64_t feeders; /* a bit for each bridge that has sent it to the node */
    uint32_t copies;
};

struct sim_publication {
    uint32_t id;
    uint32_t from; /* host */
    char topic[SIM_TEXT_MAX];
    uint64_t at;
    bool asks;                             /* it has reply_to */
    const struct sim_publication *answers; /* or NULL */
    bool is_large;                         /* it may cross in segments, which are not read */
    bool crossed;                          /* some link, in one piece */
    uint8_t senders
        [SIM_PUBSUB_FEDERATIONS]; /* likewise, to each federation: a bit for each that has sent it */
    uint8_t first_sender[SIM_PUBSUB_FEDERATIONS]; /* the first of those bits */
    uint64_t entered_at[SIM_PUBSUB_FEDERATIONS];  /* and when it was set */
    uint64_t received;                            /* a bit for the subscriber of each host */
    uint64_t replied;                       /* likewise: its reply has reached the publisher */
    uint64_t connections[SIM_PUBSUB_HOSTS]; /* on which its node sent it to each host; 0: none */
    uint64_t sent_at[SIM_PUBSUB_HOSTS];     /* and when */
    struct sim_feeding feedings[SIM_PUBSUB_HOSTS][2]; /* the first and the last */
    struct sim_receipt receipts[SIM_PUBSUB_HOSTS];
};

struct sim_subscriber {
    struct sim_stream *stream; /* NULL: not connected */
    const char *pattern;       /* NULL: none is wanted */
    uint64_t since;
    uint64_t first_at; /* of its first far publication; 0: none yet */
    const struct sim_publication *newest[SIM_PUBSUB_HOSTS][2]; /* by publisher; [1]: of wrap.** */
};

/* The policies that a bridge has had for one federation. The last one is configured now. */
struct sim_topic_uses {
    struct sim_topic_rules rules[SIM_TOPIC_USES_MAX];
    uint64_t until[SIM_TOPIC_USES_MAX]; /* UINT64_MAX: it may still decide */
    uint32_t count;
};

struct sim_interest {
    uint32_t from; /* hosts */
    uint32_t to;
    uint64_t term;
    uint64_t at;
    char pattern[16];
};

/* The federations that one federation blocks. */
struct sim_blocked {
    uint64_t since[SIM_PUBSUB_FEDERATIONS]; /* 0: not this one */
};

struct sim_pubsub {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_topology topology;
    struct sim_topic_uses uses[SIM_PUBSUB_HOSTS][SIM_PUBSUB_FEDERATIONS];
    bool has_hubs;
    bool publishers_ignore_replies; /* new ones have no subscription */
    struct sim_blocked blocked[SIM_PUBSUB_FEDERATIONS];
    bool is_severed[SIM_PUBSUB_FEDERATIONS][SIM_PUBSUB_FEDERATIONS]; /* by the scenario, for long */
    struct sim_topic_route last_routes[SIM_PUBSUB_FEDERATIONS]
                                      [SIM_PUBSUB_FEDERATIONS]; /* by origin and receiver */
    struct sim_stream *publishers[SIM_PUBSUB_HOSTS];
    struct sim_subscriber subscribers[SIM_PUBSUB_HOSTS];
    bool provides[SIM_PUBSUB_HOSTS][SIM_SERVICE_NAMES];
    struct buf listings[SIM_PUBSUB_HOSTS]; /* the last answers to dns_list */
    struct sim_incidents incidents;
    struct sim_interest interests[SIM_INTERESTS_MAX];
    uint32_t interest_count;
    uint32_t serial;              /* of subscriptions */
    struct sim_books ended_books; /* of the processes that have ended */
    uint64_t balance_at;
    uint32_t repeats_left; /* so many duplicates are excused: those of a kept stream after a KILL */
    struct arena arena;
    struct buf text;
    uint32_t count;
    struct sim_publication publications[SIM_PUBLICATIONS_MAX];
};

/* Generate the scenario's world with drawn policies, and start it. With `open`, orders.new passes each border. */
struct sim_pubsub *sim_pubsub_create(struct sim_scenario *scenario, bool open);
/* The same with hubs, where orders.new passes each border that admits its route. A world with disks is a tree. */
struct sim_pubsub *sim_pubsub_create_hubs(struct sim_scenario *scenario, bool open);
/* The world of the layout, with policies that pass all topics. It is not started. */
struct sim_pubsub *sim_pubsub_build(struct sim_scenario *scenario, const struct sim_layout *layout);
/* NULL is allowed. */
void sim_pubsub_free(struct sim_pubsub *pubsub);

/* As sim_scenario_wait(); it also notes which policies decide and which hosts are apart. */
void sim_pubsub_wait(struct sim_pubsub *pubsub, uint64_t duration_ns);

struct sim_host *sim_pubsub_draw_node(struct sim_pubsub *pubsub, uint32_t federation);
struct sim_host *sim_pubsub_draw_bridge(struct sim_pubsub *pubsub, uint32_t federation);
bool sim_pubsub_are_linked(const struct sim_pubsub *pubsub, uint32_t own, uint32_t far);

/* Rules of the kind that this world has. */
struct sim_topic_rules sim_pubsub_draw_rules(struct sim_pubsub *pubsub, uint32_t own, uint32_t far);
/* Those that the first bridge of `own` has now; NULL: the two are not linked. */
const struct sim_topic_rules *sim_pubsub_rules(
    const struct sim_pubsub *pubsub, uint32_t own, uint32_t far);
/* All bridges of `own` begin or end a block of `other`, which is no partner of theirs. */
void sim_pubsub_block(struct sim_pubsub *pubsub, uint32_t own, uint32_t other, bool blocks);

/* Give the bridge these rules for rules->far. false: it cannot take them now. */
bool sim_pubsub_reload(
    struct sim_pubsub *pubsub, struct sim_host *bridge, const struct sim_topic_rules *rules);

/* Replace the node's subscriber; NULL: remove it. */
void sim_pubsub_subscribe(struct sim_pubsub *pubsub, struct sim_host *node, const char *pattern);
/* One more subscriber, which hardly reads and is not judged. The caller resets its stream. */
struct sim_stream *sim_pubsub_subscribe_stuck(
    struct sim_pubsub *pubsub, struct sim_host *node, const char *pattern);
/* NULL: the node is not there. */
struct sim_publication *sim_pubsub_publish(
    struct sim_pubsub *pubsub, struct sim_host *node, const char *topic, size_t size, bool asks);
/* One of the drawn topics, from a drawn node. */
void sim_pubsub_publish_any(struct sim_pubsub *pubsub);
/* Register the service with this number on the node, or remove it. */
void sim_pubsub_provide(
    struct sim_pubsub *pubsub, struct sim_host *node, uint32_t service, bool provides);

/* Whether the publication, or the reply to it, has not arrived although the present policies and subscribers ask for it. */
bool sim_pubsub_is_lost(const struct sim_pubsub *pubsub, const struct sim_publication *publication);
/* No publication from number `first` on is lost. */
void sim_pubsub_check_delivered(struct sim_pubsub *pubsub, uint32_t first);
/* Each node lists just the far services that the policies pass, and bridges take the shortest paths. Those of the federations in the mask `cut_off` are gone. */
void sim_pubsub_check_services(struct sim_pubsub *pubsub, uint64_t cut_off);

/* For sim_scenario.c. */
void sim_pubsub_message(struct sim_pubsub *pubsub, uint32_t client, struct span bytes);
void sim_pubsub_closed(struct sim_pubsub *pubsub, uint32_t client);
void sim_pubsub_sent(
    struct sim_pubsub *pubsub, struct sim_stream *stream, uint32_t to, struct span bytes);

/* For sim_pubsub.c. */
#define SIM_PAYLOAD_HEAD "{\"publication\":"
/* The publication whose payload is in `bytes`; or NULL. */
struct sim_publication *sim_pubsub_find(struct sim_pubsub *pubsub, struct span bytes);
/* A client of the node gets a publication of another federation. `reply_to` may be empty. */
void sim_pubsub_judge(struct sim_pubsub *pubsub, const struct sim_publication *publication,
    uint32_t node, const char *topic, const char *reply_to);
/* The client is the node's subscriber. */
void sim_pubsub_judge_order(
    struct sim_pubsub *pubsub, struct sim_publication *publication, uint32_t node);
void sim_pubsub_reply_topic(const struct sim_publication *request, char out[SIM_TEXT_MAX]);

/* All paths between the two federations fall silent for this time. */
void sim_pubsub_separate(
    struct sim_pubsub *pubsub, uint32_t own, uint32_t far, uint64_t duration_ns);

#endif
