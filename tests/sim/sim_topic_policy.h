/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_topic_policy.h - drawn policies for topics and services: their text for the engine, and a model that shares no code with it.
 *
 *   export: `hides` rejects orders.secret.**; `unwraps` sends wrap.X as X; then the mode decides.
 *   import: `rejects_logs`; `strips` takes FAR.X as X; then the mode decides.
 *   services: N.shop leaves as OWN-N.shop, except the vault. FAR-*.shop comes in.
 *
 * In a world with hubs, rules may also have `transit` and a condition on the route. Records keep their names in transit.
 */
#ifndef TESTS_SIM_SIM_TOPIC_POLICY_H
#define TESTS_SIM_SIM_TOPIC_POLICY_H

#include "tests/sim/sim_policy.h"

/* Of rules with `keep`. The rate is in publications a second. */
#define SIM_KEEP_NS   (600 * SEC_NS)
#define SIM_KEEP_SIZE (16u * 1024 * 1024)
#define SIM_KEEP_RATE 100u

enum sim_topic_mode {
    SIM_TOPICS_NONE = 0, /* the direction has no rules */
    SIM_TOPICS_OPEN,     /* all topics, as they are */
    SIM_TOPICS_PREFIXED, /* export: X leaves as OWN.X; import: only FAR.** */
    SIM_TOPICS_ORDERS,   /* only orders.** */
};

#define SIM_ROUTE_MAX 5u

/* The header that import rules set to the origin. Publishers in a world with hubs forge it. */
#define SIM_ORIGIN_HEADER "x-origin"

/* The federations that a publication has passed, the origin first. */
struct sim_topic_route {
    uint32_t items[SIM_ROUTE_MAX];
    uint32_t count;
};

/* The routes that one direction excludes. Records follow only SIM_FILTER_ORIGIN. */
enum sim_route_filter {
    SIM_FILTER_NONE = 0,
    SIM_FILTER_ORIGIN, /* those that begin at `filtered` */
    SIM_FILTER_PATH,   /* those that include `filtered` */
    SIM_FILTER_HOPS,   /* those of more than two federations */
    SIM_FILTER_COUNT,
};

struct sim_topic_rules {
    uint32_t own; /* federations */
    uint32_t far;
    enum sim_topic_mode modes[2]; /* by enum policy_direction, as are: */
    bool replies[2];
    bool services[2];
    bool hides;
    bool unwraps;
    bool rejects_logs;
    bool strips;
    bool keeps;    /* each rule that accepts has `keep`, but that for wrap.** */
    bool has_hubs; /* the world has; without them, the rest is 0 */
    bool transit;
    bool sets_origin; /* import rules have `origin_header` */
    bool
        filter_rejects; /* a filter is a rejecting rule, and not a condition of the accepting ones */
    enum sim_route_filter filters[2];
    uint32_t filtered[2];
};

struct sim_topic_rules sim_topic_rules_draw(struct prng *prng, uint32_t own, uint32_t far);

/* Add what a world with hubs has, but for `transit` and `sets_origin`. */
void sim_topic_rules_draw_filters(
    struct sim_topic_rules *rules, struct prng *prng, uint32_t federation_count);

/* The sections of a policy file. The function of SIM_SERVICE_WORK passes too. */
void sim_topic_rules_write(const struct sim_topic_rules *rules, char *out, size_t size);

bool sim_route_has(const struct sim_topic_route *route, uint32_t federation);

/* Whether any topic may pass on this route, which ends at the exporting federation. */
bool sim_topic_rules_admit(const struct sim_topic_rules *rules, enum policy_direction direction,
    const struct sim_topic_route *route);
/* The same for the records of `origin`. */
bool sim_topic_rules_admit_records(
    const struct sim_topic_rules *rules, enum policy_direction direction, uint32_t origin);

/* The topic's name behind the rules. false: it is denied. */
bool sim_topic_rules_pass(const struct sim_topic_rules *rules, enum policy_direction direction,
    const char *topic, char out[SIM_TEXT_MAX]);

/* Whether a bridge with these rules may ask its partner for this pattern. */
bool sim_topic_rules_may_ask(const struct sim_topic_rules *rules, struct span pattern);

#endif
