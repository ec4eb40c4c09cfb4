/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_topic_policy.h - drawn policies for topics and services: their text for the engine, and a model that shares no code with it.
 *
 *   export: `hides` rejects orders.secret.**; `unwraps` sends wrap.X as X; then the mode decides.
 *   import: `rejects_logs`; `strips` takes FAR.X as X; then the mode decides.
 *   services: N.shop leaves as OWN-N.shop, except the vault. FAR-*.shop comes in.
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
    bool keeps; /* each rule that accepts has `keep`, but that for wrap.** */
};

struct sim_topic_rules sim_topic_rules_draw(struct prng *prng, uint32_t own, uint32_t far);

/* The sections of a policy file. The function of SIM_SERVICE_WORK passes too. */
void sim_topic_rules_write(const struct sim_topic_rules *rules, char *out, size_t size);

/* The topic's name behind the rules. false: it is denied. */
bool sim_topic_rules_pass(const struct sim_topic_rules *rules, enum policy_direction direction,
    const char *topic, char out[SIM_TEXT_MAX]);

/* Whether a bridge with these rules may ask its partner for this pattern. */
bool sim_topic_rules_may_ask(const struct sim_topic_rules *rules, struct span pattern);

#endif
