/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_test.h - the tests in a policy file: a function, and what must become of it (docs/reference/policy.md).
 *
 * Running them needs nothing but the policy, and changes nothing. A rule is covered when it decided at least
 * one of the tests, passed or failed.
 */
#ifndef CONFIG_POLICY_POLICY_TEST_H
#define CONFIG_POLICY_POLICY_TEST_H

#include "config/yaml/yaml_errors.h"
#include "policy/policy.h"
#include "policy/policy_spelling.h"

/* What must hold; the rest may be as it likes. Empty texts expect nothing. */
struct policy_test_expectation {
    bool has_action;
    enum policy_action action;
    struct span rule;   /* the id of the one that decides, perhaps "default" */
    struct span reason; /* of a reject */
    /* Of what is accepted, as it leaves the policy. Lists are compared as sets. */
    struct span function; /* or the topic or service */
    bool has_replies;
    bool replies;
    struct span function_id;
    bool has_tags;
    struct text_list tags;
    bool has_resources;
    struct text_list resources;
    struct span scope;
    bool has_cost;
    uint32_t cost;
    bool has_preference;
    uint32_t preference;
    bool has_weight;
    uint32_t weight;
    bool has_compression;
    bool uncompressed;
    uint64_t ttl_ns; /* 0: expects nothing */
};

struct policy_test {
    struct span name;
    struct yaml_place place;
    enum policy_subject subject;
    enum policy_direction direction;
    struct advertisement in;
    struct text_list other_exporters; /* policy_test_complete_route(); it must pass for each */
    bool has_at;                      /* else it is asked about the time when it is run */
    struct wall at;
    struct policy_test_expectation expect;
};

/* One expectation that did not hold. */
struct policy_test_mismatch {
    const char *key; /* as in the file: "function" */
    struct span want;
    struct span got;
};

#define POLICY_TEST_EXPECTATIONS_MAX 13

struct policy_test_outcome {
    enum policy_action action;
    uint32_t rule; /* the one that decided; POLICY_NO_RULE: the default */
    struct policy_test_mismatch mismatches[POLICY_TEST_EXPECTATIONS_MAX];
    uint32_t mismatch_count; /* 0: passed */
    const char *
        fails_with; /* policy_test_run_for(): it passes, but not with this version of MPREG; or NULL */
};

/*
 * A function of which only the name is known: its id is its name, version 1.0.0, scope zone, no tags and
 * resources, of no federation, cost 0, preference 100, and a lifetime that no rule leaves as long as it is.
 */
struct advertisement policy_test_advertisement(struct span function);

/*
 * Origin and path say the same at the path's beginning: what is given of them gives the other. *slot becomes the
 * path when there is only an origin, and must live as long as the advertisement.
 *
 * false: both are given, and the path does not begin with the origin.
 */
MUST_CHECK bool policy_test_complete_path(struct advertisement *advertisement, struct span *slot);

struct policy_yaml;

/* The federations that can end a path in this file, which is not compacted: the partners on import, and the own one on export. Empty: unknown. */
struct text_list policy_test_find_exporters(
    const struct policy_yaml *loaded, enum policy_subject subject, enum policy_direction direction);

/*
 * After policy_test_complete_path(): complete the route as a bridge has it. There each path ends with the exporting federation,
 * which is one of `exporters` (policy_test_find_exporters()). So the first of them becomes the origin if there is none, and
 * follows another origin that is the whole path. `slots` must live as long as the advertisement.
 *
 * Returns the exporters that could stand in the place of that first one.
 */
struct text_list policy_test_complete_route(
    struct advertisement *advertisement, struct text_list exporters, struct span slots[2]);

/* An advertisement for which policy_test_complete_route() has returned `exporter`, as it comes from that one. It borrows `slots`. */
struct advertisement policy_test_with_exporter(
    const struct advertisement *completed, struct span exporter, struct span slots[2]);

/*
 * Run one test; `now` is what it asks about unless it says another time. Texts in *outcome live as long as the arena, the policy and the test.
 *
 * false: no memory in the arena.
 */
MUST_CHECK bool policy_test_run(const struct policy *policy, const struct policy_test *test,
    struct wall now, struct arena *arena, struct policy_test_outcome *outcome);

/* The same for the functions of this cluster. policy_test_run() is for one of MPREG 0.1. */
MUST_CHECK bool policy_test_run_for(const struct policy *policy, const struct policy_test *test,
    struct policy_cluster cluster, struct wall now, struct arena *arena,
    struct policy_test_outcome *outcome);

/* Warn of an outcome with `fails_with`. */
void policy_test_report_difference(const struct policy_test *test,
    const struct policy_test_outcome *outcome, struct yaml_errors *errors);

/*
 * For a test that fails now: whether it has no `at`, and passed in an earlier period of the rules,
 * in which its name was accepted. Resets the arena.
 */
bool policy_test_is_outdated(const struct policy *policy, const struct policy_test *test,
    struct wall now, struct arena *arena);

/* Whether a test without `at` passes in some periods of the rules only. Resets the arena. */
bool policy_test_depends_on_time(
    const struct policy *policy, const struct policy_test *test, struct arena *arena);

#endif
