/* SPDX-License-Identifier: Apache-2.0 */
/* sim_topic_policy.c - see sim_topic_policy.h. */
#include "tests/sim/sim_topic_policy.h"

#include <string.h>

struct sim_topic_rules
sim_topic_rules_draw(struct prng *prng, uint32_t own, uint32_t far)
{
    static const enum sim_topic_mode modes[] = { SIM_TOPICS_NONE, SIM_TOPICS_ORDERS,
        SIM_TOPICS_PREFIXED, SIM_TOPICS_PREFIXED, SIM_TOPICS_OPEN, SIM_TOPICS_OPEN, SIM_TOPICS_OPEN,
        SIM_TOPICS_OPEN, SIM_TOPICS_OPEN, SIM_TOPICS_OPEN };
    struct sim_topic_rules rules = { .own = own, .far = far };
    for (uint32_t direction = 0; direction < 2; direction++) {
        rules.modes[direction] = modes[prng_below(prng, COUNT_OF(modes))];
        rules.replies[direction] = prng_chance(prng, 750);
        rules.services[direction] = prng_chance(prng, 750);
    }
    rules.hides = prng_chance(prng, 500);
    rules.unwraps = prng_chance(prng, 500);
    rules.rejects_logs = prng_chance(prng, 500);
    rules.strips = prng_chance(prng, 500);
    return rules;
}

/* For the engine. */

/* A rule that accepts PREFIX + `match`, and renames it to `new_prefix` + {t} if that is not NULL. */
static void
write_accept(
    FILE *file, const char *prefix, const char *match, const char *new_prefix, const char *keys)
{
    fprintf(file, "      - {id: r%ld, match: {topic: '%s%s'}, %s, action: accept", ftell(file),
        prefix, match, keys);
    if (new_prefix != NULL) {
        fprintf(file, ", set: {topic: '%s{t}'}", new_prefix);
    }
    fputs("}\n", file);
}

static void
write_topics(FILE *file, const struct sim_topic_rules *rules, enum policy_direction direction)
{
    bool exports = direction == POLICY_EXPORT;
    const char *replies = rules->replies[direction] ? "replies: true" : "replies: false";
    char keys[2 * SIM_TEXT_MAX];
    snprintf(keys, sizeof(keys), "%s", replies);
    if (rules->keeps) {
        snprintf(keys, sizeof(keys), "%s, keep: {for: %us, %s: %u%s}", replies,
            (unsigned)(SIM_KEEP_NS / SEC_NS), exports ? "size" : "rate",
            exports ? SIM_KEEP_SIZE : SIM_KEEP_RATE, exports ? "B" : "/s");
    }
    char prefix[SIM_TEXT_MAX];
    snprintf(
        prefix, sizeof(prefix), "%s.", sim_federation_names[exports ? rules->own : rules->far]);
    if (rules->modes[direction] == SIM_TOPICS_NONE) {
        return;
    }
    fprintf(file, "  %s:\n    rules:\n", exports ? "export" : "import");
    if (exports ? rules->hides : rules->rejects_logs) {
        fprintf(file, "      - {id: denied, match: {topic: %s}, action: reject}\n",
            exports ? "'orders.secret.**'" : "['logs.*', '*.logs.*']");
    }
    if (exports ? rules->unwraps : rules->strips) {
        write_accept(file, exports ? "wrap." : prefix, "{t**}", "", exports ? replies : keys);
    }
    if (rules->modes[direction] != SIM_TOPICS_PREFIXED) {
        write_accept(
            file, rules->modes[direction] == SIM_TOPICS_OPEN ? "" : "orders.", "**", NULL, keys);
    } else {
        write_accept(file, exports ? "" : prefix, "{t**}", exports ? prefix : NULL, keys);
    }
}

void
sim_topic_rules_write(const struct sim_topic_rules *rules, char *out, size_t size)
{
    FILE *file = fmemopen(out, size, "w");
    CHECK(file != NULL);
    fputs("export: {rules: [{id: work, match: {function: '*.work'}, action: accept}]}\n"
          "import: {rules: [{id: all, action: accept}]}\n",
        file);
    if (rules->modes[0] != SIM_TOPICS_NONE || rules->modes[1] != SIM_TOPICS_NONE) {
        fputs("topics:\n", file);
        write_topics(file, rules, POLICY_EXPORT);
        write_topics(file, rules, POLICY_IMPORT);
    }
    fputs(rules->services[0] || rules->services[1] ? "services:\n" : "", file);
    if (rules->services[POLICY_EXPORT]) {
        fprintf(file,
            "  export:\n    rules:\n"
            "      - {id: vault, match: {service: 'vault.*'}, action: reject}\n"
            "      - {id: shop, match: {service: '{n}.shop'}, set: {service: '%s-{n}.shop'},"
            " action: accept}\n",
            sim_federation_names[rules->own]);
    }
    if (rules->services[POLICY_IMPORT]) {
        fprintf(file,
            "  import: {rules: [{id: shop, match: {service: '%s-*.shop'}, action: accept}]}\n",
            sim_federation_names[rules->far]);
    }
    CHECK(ftell(file) < (long)size - 1);
    fclose(file);
}

/* The model. */

/* What follows the first segment, if that is `segment`; else NULL. */
static const char *
after(const char *topic, const char *segment)
{
    size_t size = strlen(segment);
    return strncmp(topic, segment, size) == 0 && topic[size] == '.' ? &topic[size + 1] : NULL;
}

static bool
is_reserved(const char *topic)
{
    return strcmp(topic, "mpreg") == 0 || after(topic, "mpreg") != NULL ||
           after(topic, "reply.mpreg-bridge") != NULL;
}

static bool
is_log(const char *topic)
{
    const char *dot = strchr(topic, '.');
    return after(topic, "logs") != NULL || (dot != NULL && after(dot + 1, "logs") != NULL);
}

bool
sim_topic_rules_pass(const struct sim_topic_rules *rules, enum policy_direction direction,
    const char *topic, char out[SIM_TEXT_MAX])
{
    bool exports = direction == POLICY_EXPORT;
    enum sim_topic_mode mode = rules->modes[direction];
    const char *of_far = after(topic, sim_federation_names[rules->far]);
    const char *inner =
        exports ? (rules->unwraps ? after(topic, "wrap") : NULL) : (rules->strips ? of_far : NULL);
    bool is_rejected = exports ? rules->hides && after(topic, "orders.secret") != NULL
                               : rules->rejects_logs && is_log(topic);
    bool is_accepted = inner != NULL || mode == SIM_TOPICS_OPEN ||
                       (mode == SIM_TOPICS_ORDERS && after(topic, "orders") != NULL) ||
                       (mode == SIM_TOPICS_PREFIXED && (exports || of_far != NULL));
    if (inner == NULL && exports && mode == SIM_TOPICS_PREFIXED) {
        snprintf(out, SIM_TEXT_MAX, "%s.%.80s", sim_federation_names[rules->own], topic);
    } else {
        snprintf(out, SIM_TEXT_MAX, "%.90s", inner != NULL ? inner : topic);
    }
    return mode != SIM_TOPICS_NONE && is_accepted && !is_rejected && !is_reserved(topic) &&
           !is_reserved(out);
}

bool
sim_topic_rules_may_ask(const struct sim_topic_rules *rules, struct span pattern)
{
    enum sim_topic_mode mode = rules->modes[POLICY_IMPORT];
    char of_far[SIM_TEXT_MAX];
    snprintf(of_far, sizeof(of_far), "%s.#", sim_federation_names[rules->far]);
    return (mode == SIM_TOPICS_OPEN && span_is(pattern, "#")) ||
           (mode == SIM_TOPICS_ORDERS && span_is(pattern, "orders.#")) ||
           (mode != SIM_TOPICS_NONE && (mode == SIM_TOPICS_PREFIXED || rules->strips) &&
               span_is(pattern, of_far));
}
