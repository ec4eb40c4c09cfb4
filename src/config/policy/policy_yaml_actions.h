/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_actions.h - how each action of POLICY_ACTION_TABLE is written in a rule.
 *
 * The action with the constant X has these macros. The build fails if one is missing.
 *
 *   POLICY_YAML_TYPE_X                 the type of its member of struct policy_yaml_rule
 *   POLICY_YAML_KEY_X(subject, side)   its row in the keys of a rule. `subject` is functions, topics or services, and `side` is
 *                                      export or import. The rules of functions and services have one shape, so `side` is both
 */
#ifndef CONFIG_POLICY_POLICY_YAML_ACTIONS_H
#define CONFIG_POLICY_POLICY_YAML_ACTIONS_H

#include "config/yaml/yaml_read.h"
#include "policy/policy_actions.h"

/* The action `limits`, as read from YAML. */
struct policy_yaml_limits {
    const struct yaml_node *yaml;
    struct rate rate;
    uint64_t burst;
    uint64_t in_flight;
    uint64_t timeout_ns;
    uint64_t args_size;
    uint64_t result_size;
};

struct policy_yaml_keep {
    const struct yaml_node *yaml;
    uint64_t for_ns;
    uint64_t size;
    struct rate rate;
};

struct policy_yaml_cache {
    const struct yaml_node *yaml;
    uint64_t for_ns;
    uint64_t stale_ns;
    uint64_t size;
    const char *const *purge_on;
    size_t purge_on_count;
};

/* Whether a call goes over another link when its own one breaks. */
enum policy_yaml_retry_on {
    POLICY_YAML_RETRY_LINK_DOWN = 0,
};

struct policy_yaml_retry {
    const struct yaml_node *yaml;
    enum policy_yaml_retry_on on;
    uint64_t max;
};

enum policy_yaml_compression {
    POLICY_YAML_COMPRESSION_AUTO = 0,
    POLICY_YAML_COMPRESSION_OFF,
};

extern const struct yaml_shape policy_yaml_functions_limits_shape;
extern const struct yaml_shape policy_yaml_topics_limits_shape;
extern const struct yaml_shape policy_yaml_retry_shape;
extern const struct yaml_shape policy_yaml_cache_shape;
extern const struct yaml_shape policy_yaml_export_keep_shape;
extern const struct yaml_shape policy_yaml_import_keep_shape;
extern const struct yaml_choice policy_yaml_compressions[];

/* A yaml_key.check. */
const char *policy_yaml_check_origin_header(const char *text);

#define POLICY_YAML_TYPE_MERGE bool
#define POLICY_YAML_KEY_MERGE(subject_, side_)                                                     \
    YAML_BOOLEAN(struct policy_yaml_rule, merge, "merge", .fallback = "false")

#define POLICY_YAML_REPLIES_export "false"
#define POLICY_YAML_REPLIES_import "true"
#define POLICY_YAML_TYPE_REPLIES   bool
#define POLICY_YAML_KEY_REPLIES(subject_, side_)                                                   \
    YAML_BOOLEAN(                                                                                  \
        struct policy_yaml_rule, replies, "replies", .fallback = POLICY_YAML_REPLIES_##side_)

#define POLICY_YAML_TYPE_LIMITS struct policy_yaml_limits
#define POLICY_YAML_KEY_LIMITS(subject_, side_)                                                    \
    YAML_GROUP(struct policy_yaml_rule, limits, &policy_yaml_##subject_##_limits_shape, "limits")

#define POLICY_YAML_TYPE_RETRY struct policy_yaml_retry
#define POLICY_YAML_KEY_RETRY(subject_, side_)                                                     \
    YAML_GROUP(struct policy_yaml_rule, retry, &policy_yaml_retry_shape, "retry")

#define POLICY_YAML_TYPE_CACHE struct policy_yaml_cache
#define POLICY_YAML_KEY_CACHE(subject_, side_)                                                     \
    YAML_GROUP(struct policy_yaml_rule, cache, &policy_yaml_cache_shape, "cache")

#define POLICY_YAML_TYPE_COMPRESSION enum policy_yaml_compression
#define POLICY_YAML_KEY_COMPRESSION(subject_, side_)                                               \
    YAML_CHOICE(struct policy_yaml_rule, compression, policy_yaml_compressions, "compression",     \
        .fallback = "auto")

#define POLICY_YAML_TYPE_KEEP struct policy_yaml_keep
#define POLICY_YAML_KEY_KEEP(subject_, side_)                                                      \
    YAML_GROUP(struct policy_yaml_rule, keep, &policy_yaml_##side_##_keep_shape, "keep")

#define POLICY_YAML_TYPE_ORIGIN_HEADER const char *
#define POLICY_YAML_KEY_ORIGIN_HEADER(subject_, side_)                                             \
    YAML_TEXT(struct policy_yaml_rule, origin_header, "origin_header",                             \
        .check = policy_yaml_check_origin_header)

/* An argument of the table: the member of struct policy_yaml_rule. */
#define POLICY_YAML_ACTION_MEMBER(constant_, key_, ...) POLICY_YAML_TYPE_##constant_ key_;

#endif
