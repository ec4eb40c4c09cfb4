/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_keys.h - a policy file as it is written: what policy_yaml.c makes a policy of.
 *
 * Private to this folder and to config/policy_diff.c. A value that was refused is as if it were not there; that it was can be
 * seen with yaml_find().
 */
#ifndef CONFIG_POLICY_POLICY_YAML_KEYS_H
#define CONFIG_POLICY_POLICY_YAML_KEYS_H

#include "config/policy/policy_yaml_actions.h"
#include "config/yaml/yaml_read.h"
#include "policy/policy_condition.h"
#include "policy/prove/policy_prove.h"

#define POLICY_YAML_NO_HASH                                                                        \
    "has a '#', which is no wildcard in a policy; write ** for any number of segments"

struct policy_yaml_texts {
    const char *const *items;
    size_t count;
};

/* The value of a condition or of an attribute. Its row in the table says which member is used. */
union policy_yaml_value {
    struct policy_yaml_texts texts;
    const char *text;
    uint32_t number;
};

/* Each key of the table of conditions is a member: `scope`, or `tags.all` in struct policy_yaml_match_tags. */
#define POLICY_YAML_KEY_MEMBER(constant_, key_, ...)            union policy_yaml_value key_;
#define POLICY_YAML_SUBKEY_MEMBER(constant_, group_, key_, ...) union policy_yaml_value key_;
#define POLICY_YAML_GROUP_MEMBER(group_, ...)                                                      \
    struct policy_yaml_match_##group_ {                                                            \
        const struct yaml_node *yaml;                                                              \
        __VA_ARGS__                                                                                \
    } group_;

struct policy_yaml_match {
    const struct yaml_node *yaml;
    struct policy_yaml_texts functions;
    struct policy_yaml_texts function_ids;
    POLICY_CONDITION_TABLE(
        POLICY_YAML_KEY_MEMBER, POLICY_YAML_GROUP_MEMBER, POLICY_YAML_SUBKEY_MEMBER)
};

struct policy_yaml_tags {
    const struct yaml_node *yaml;
    struct policy_yaml_texts add;
    struct policy_yaml_texts remove;
};

struct policy_yaml_resources {
    const struct yaml_node *yaml;
    const struct yaml_pair *renames;
    size_t rename_count;
    struct policy_yaml_texts add;
};

struct policy_yaml_rewrite {
    const struct yaml_node *yaml;
    const char *function;
    const char *function_id;
    struct policy_yaml_tags tags;
    struct policy_yaml_resources resources;
    const char *scope;
    uint32_t cost;
    uint32_t preference;
    uint32_t weight;
    uint64_t ttl_ns;
};

struct policy_yaml_valid {
    const struct yaml_node *yaml;
    struct wall from;
    struct wall until;
};

enum policy_yaml_action {
    POLICY_YAML_UNKNOWN = 0, /* missing or refused, which is reported */
    POLICY_YAML_ACCEPT,
    POLICY_YAML_REJECT,
};

struct policy_yaml_rule {
    const struct yaml_node *yaml;
    const char *id;
    struct policy_yaml_match match;
    struct policy_yaml_valid valid;
    bool transit;
    struct policy_yaml_rewrite set;
    POLICY_ACTION_TABLE(POLICY_YAML_ACTION_MEMBER)
    enum policy_yaml_action action;
    const char *reason;
    /* Not keys: the loader sets these when it warns of the rule, so that later checks do not repeat it. */
    bool is_behind_catch_all;
    bool is_late;
};

struct policy_yaml_table_limit {
    const struct yaml_node *yaml;
    uint64_t max;
    enum policy_limit_action action;
};

struct policy_yaml_update_limit {
    const struct yaml_node *yaml;
    struct rate rate;
    uint64_t burst;
};

/* Of what comes in. */
struct policy_yaml_import_limits {
    const struct yaml_node *yaml;
    struct policy_yaml_table_limit table[POLICY_LIMIT_KIND_COUNT];
    struct policy_yaml_update_limit updates;
    uint64_t name_size;
};

struct policy_yaml_side {
    const struct yaml_node *yaml;
    struct policy_yaml_import_limits limits; /* of import, as `overlap` and `report` */
    enum policy_overlap overlap;
    enum policy_report report;
    struct policy_yaml_rule *rules;
    size_t rule_count;
};

struct policy_yaml_section {
    const struct yaml_node
        *yaml; /* NULL: not written; those of functions stand in the file itself */
    struct policy_yaml_side sides[2]; /* by enum policy_direction */
};

/* The question of a policy test. Here and below, `names` has the keys function, topic and service. */
struct policy_yaml_question {
    const struct yaml_node *yaml; /* NULL: the test does not ask in this direction */
    const char *names[POLICY_SUBJECT_COUNT];
    const char *function_id;
    union policy_yaml_value attributes[POLICY_ATTRIBUTE_COUNT];
    struct wall at;
};

struct policy_yaml_expect {
    const struct yaml_node *yaml;
    enum policy_yaml_action action;
    const char *rule;
    const char *reason;
    const char *names[POLICY_SUBJECT_COUNT];
    bool replies;
    const char *function_id;
    struct policy_yaml_texts tags;
    struct policy_yaml_texts resources;
    const char *scope;
    uint32_t cost;
    uint32_t preference;
    uint32_t weight;
    uint64_t ttl_ns;
    enum policy_yaml_compression compression;
};

struct policy_yaml_test {
    const struct yaml_node *yaml;
    const char *name;
    struct policy_yaml_question questions[2]; /* by enum policy_direction */
    struct policy_yaml_expect expect;
};

struct policy_yaml_guard {
    const struct yaml_node *yaml;
    uint32_t withdraw_max_percent;
};

struct policy_yaml_as {
    const struct yaml_node *yaml;
    struct policy_yaml_texts names[POLICY_SUBJECT_COUNT];
    struct policy_yaml_texts except;
};

/* What an assert is about. */
struct policy_yaml_query {
    const struct yaml_node *yaml; /* NULL: it is not about this direction */
    struct policy_yaml_texts names[POLICY_SUBJECT_COUNT];
    struct policy_yaml_match match; /* its `yaml` and `functions` are not set */
    struct policy_yaml_texts except;
    struct policy_yaml_as as;
};

struct policy_yaml_claim {
    const struct yaml_node *yaml;
    struct policy_yaml_query queries[2]; /* by enum policy_direction */
};

struct policy_yaml_assert {
    const struct yaml_node *yaml;
    const char *name;
    struct policy_yaml_claim claims[POLICY_ALWAYS + 1]; /* by enum policy_claim */
    struct policy_yaml_texts only;
};

struct policy_yaml_file {
    const struct yaml_node *yaml;
    const char *name;
    const char *federation;
    struct policy_yaml_texts links;
    const struct yaml_pair *link_federations;
    size_t link_federation_count;
    struct policy_yaml_guard guard;
    struct policy_yaml_texts includes;
    const struct yaml_node *define;
    struct policy_yaml_section sections[POLICY_SUBJECT_COUNT];
    struct policy_yaml_test *tests;
    size_t test_count;
    struct policy_yaml_assert *asserts;
    size_t assert_count;
};

/* Fills a struct policy_yaml_file. */
extern const struct yaml_shape policy_yaml_file_shape;
/* The same, from a file that another one includes. */
extern const struct yaml_shape policy_yaml_included_shape;
/* Fills a struct policy_yaml_assert. */
extern const struct yaml_shape policy_yaml_assert_shape;
/* Of all keys only `include`. */
extern const struct yaml_shape policy_yaml_includes_shape;

/* A yaml_key.check for a name, tag or reason. */
const char *policy_yaml_check_label(const char *text);

/* Whether a key of the file holds rules. */
bool policy_yaml_holds_rules(const char *key);

/* For yaml_prune(): keys that may be written without a value, since their absence lets nothing more pass. */
extern const char *const policy_yaml_may_be_empty[];

#endif
