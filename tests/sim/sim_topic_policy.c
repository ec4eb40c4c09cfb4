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

void
sim_topic_rules_draw_filters(
    struct sim_topic_rules *rules, struct prng *prng, uint32_t federation_count)
{
    rules->has_hubs = true;
    rules->filter_rejects = prng_chance(prng, 500);
    for (uint32_t direction = 0; direction < 2; direction++) {
        uint64_t filter = prng_chance(prng, 200) ? prng_below(prng, SIM_FILTER_COUNT) : 0;
        uint64_t other = rules->own + 1 + prng_below(prng, federation_count - 1);
        rules->filters[direction] = (enum sim_route_filter)filter;
        rules->filtered[direction] = (uint32_t)(other % federation_count);
    }
}

/* For the engine. */

/* The keys that all accepting rules of one direction share. */
struct shared_keys {
    char match[SIM_TEXT_MAX];
    const char *action;
};

/* A rule that accepts PREFIX + `match`, and renames it to `new_prefix` + {t} if that is not NULL. */
static void
write_accept(FILE *file, const struct shared_keys *shared, const char *prefix, const char *match,
    const char *new_prefix, const char *keys)
{
    fprintf(file, "      - {id: r%ld, match: {topic: '%s%s'%s}, %s%s, action: accept", ftell(file),
        prefix, match, shared->match, keys, shared->action);
    if (new_prefix != NULL) {
        fprintf(file, ", set: {topic: '%s{t}'}", new_prefix);
    }
    fputs("}\n", file);
}

static void
write_rejected_origin(
    FILE *file, const struct sim_topic_rules *rules, enum policy_direction direction)
{
    if (rules->filters[direction] == SIM_FILTER_ORIGIN) {
        fprintf(file, "      - {id: filter, match: {origin: %s}, action: reject}\n",
            sim_federation_names[rules->filtered[direction]]);
    }
}

/* Writes the filter as a rejecting rule, or returns it as a condition. */
static struct shared_keys
write_filter(FILE *file, const struct sim_topic_rules *rules, enum policy_direction direction)
{
    struct shared_keys shared = { .action = "" };
    const char *const *names = sim_federation_names;
    uint32_t filtered = rules->filtered[direction];
    enum sim_route_filter filter = rules->filters[direction];
    if (direction == POLICY_EXPORT ? rules->transit : rules->sets_origin) {
        shared.action =
            direction == POLICY_EXPORT ? ", transit: true" : ", origin_header: " SIM_ORIGIN_HEADER;
    }
    if (filter == SIM_FILTER_HOPS) {
        snprintf(shared.match, sizeof(shared.match), ", path: {max_hops: 2}");
    } else if (filter == SIM_FILTER_PATH && rules->filter_rejects) {
        fprintf(file, "      - {id: filter, match: {path: {includes: [%s]}}, action: reject}\n",
            names[filtered]);
    } else if (filter == SIM_FILTER_PATH) {
        snprintf(shared.match, sizeof(shared.match), ", path: {excludes: [%s]}", names[filtered]);
    } else if (filter == SIM_FILTER_ORIGIN && !rules->filter_rejects) {
        snprintf(shared.match, sizeof(shared.match), ", origin: [%s, %s, %s, %s]",
            names[(filtered + 1) % SIM_ROUTE_MAX], names[(filtered + 2) % SIM_ROUTE_MAX],
            names[(filtered + 3) % SIM_ROUTE_MAX], names[(filtered + 4) % SIM_ROUTE_MAX]);
    } else {
        write_rejected_origin(file, rules, direction);
    }
    return shared;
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
    const struct shared_keys shared = write_filter(file, rules, direction);
    if (exports ? rules->hides : rules->rejects_logs) {
        fprintf(file, "      - {id: denied, match: {topic: %s}, action: reject}\n",
            exports ? "'orders.secret.**'" : "['logs.*', '*.logs.*']");
    }
    if (exports ? rules->unwraps : rules->strips) {
        write_accept(
            file, &shared, exports ? "wrap." : prefix, "{t**}", "", exports ? replies : keys);
    }
    if (rules->modes[direction] != SIM_TOPICS_PREFIXED) {
        write_accept(file, &shared, rules->modes[direction] == SIM_TOPICS_OPEN ? "" : "orders.",
            "**", NULL, keys);
    } else {
        write_accept(file, &shared, exports ? "" : prefix, "{t**}", exports ? prefix : NULL, keys);
    }
}

static void
write_services(FILE *file, const struct sim_topic_rules *rules)
{
    fputs(rules->services[0] || rules->services[1] ? "services:\n" : "", file);
    if (rules->services[POLICY_EXPORT]) {
        fputs("  export:\n    rules:\n", file);
        write_rejected_origin(file, rules, POLICY_EXPORT);
        fprintf(file,
            "      - {id: vault, match: {service: 'vault.*'}, action: reject}\n"
            "      - {id: shop, match: {service: '{n}.shop'}, set: {service: '%s-{n}.shop'},"
            " action: accept}\n%s",
            sim_federation_names[rules->own],
            rules->transit ? "      - {id: through, transit: true, action: accept}\n" : "");
    }
    if (rules->services[POLICY_IMPORT]) {
        fputs("  import:\n    rules:\n", file);
        write_rejected_origin(file, rules, POLICY_IMPORT);
        fprintf(file, "      - {id: shop, match: {service: '%s%s*.shop'}, action: accept}\n",
            rules->has_hubs ? "" : sim_federation_names[rules->far], rules->has_hubs ? "" : "-");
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
    write_services(file, rules);
    CHECK(ftell(file) < (long)size - 1);
    fclose(file);
}

/* The model. */

bool
sim_route_has(const struct sim_topic_route *route, uint32_t federation)
{
    bool found = false;
    for (uint32_t i = 0; i < route->count; i++) {
        found = found || route->items[i] == federation;
    }
    return found;
}

bool
sim_topic_rules_admit(const struct sim_topic_rules *rules, enum policy_direction direction,
    const struct sim_topic_route *route)
{
    enum sim_route_filter filter = rules->filters[direction];
    uint32_t filtered = rules->filtered[direction];
    return rules->modes[direction] != SIM_TOPICS_NONE &&
           (direction == POLICY_IMPORT || route->count == 1 || rules->transit) &&
           !(filter == SIM_FILTER_ORIGIN && route->items[0] == filtered) &&
           !(filter == SIM_FILTER_PATH && sim_route_has(route, filtered)) &&
           !(filter == SIM_FILTER_HOPS && route->count > 2);
}

bool
sim_topic_rules_admit_records(
    const struct sim_topic_rules *rules, enum policy_direction direction, uint32_t origin)
{
    return rules->services[direction] &&
           (direction == POLICY_IMPORT || origin == rules->own || rules->transit) &&
           !(rules->filters[direction] == SIM_FILTER_ORIGIN &&
               origin == rules->filtered[direction]);
}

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
