/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_actions.h - the table of actions: the keys of an accepting rule that say how its traffic is treated.
 *
 * The loader, the compiler and the explanation take the actions from the table (CONTRIBUTING.md has the recipe).
 * `set` is not a row, since it rewrites the advertisement and the prover follows it.
 */
#ifndef POLICY_POLICY_ACTIONS_H
#define POLICY_POLICY_ACTIONS_H

#include "base/instant.h"
#include "policy/advertisement.h"

/* The limits on calls of a rule's functions. 0: no limit of this kind. */
struct policy_call_limits {
    uint64_t rate; /* calls in `rate_per_ns`, of all functions of the rule together */
    uint64_t rate_per_ns;
    uint64_t burst;       /* calls at once after a pause; 0: see policy_limits_burst() */
    uint64_t in_flight;   /* calls under way at once */
    uint64_t timeout_ns;  /* the most time that a call gets */
    uint64_t args_size;   /* bytes of arguments, positional and named together */
    uint64_t result_size; /* bytes of a result */
};

static inline bool
policy_limits_anything(const struct policy_call_limits *limits)
{
    return limits->rate > 0 || limits->in_flight > 0 || limits->timeout_ns > 0 ||
           limits->args_size > 0 || limits->result_size > 0;
}

/* The default burst of a rule is the count of its rate up to this, so that 1000/h does not mean one call in 3.6 s. */
#define POLICY_BURST_DEFAULT_MAX 100u

/* The burst of limits with a rate. Its default is at least what the rate allows in a second. */
uint64_t policy_limits_burst(const struct policy_call_limits *limits);

/* Over each link a call goes once. */
#define POLICY_RETRIES_MAX 10u

/* Without `keep`, a publication waits for 30 s. */
#define POLICY_KEEP_FOR_MIN_NS (60 * SEC_NS)
#define POLICY_KEEP_FOR_MAX_NS (SEC_NS * 3600 * 24 * 30)

/* `keep` of a topic rule (docs/tasks/keep-publications.md). */
struct policy_keep {
    uint64_t for_ns; /* 0: the rule has no `keep` */
    uint64_t size;   /* export: bytes of the backlog */
    uint64_t rate;   /* import: so many old publications in: */
    uint64_t rate_per_ns;
};

/* In milliseconds it fits 32 bits. */
#define POLICY_CACHE_TIME_MAX_NS (SEC_NS * 3600 * 24 * 30)

/* `cache` of a function rule (docs/tasks/cache.md). */
struct policy_cache {
    struct cache_terms terms;  /* .is_allowed false: the rule has no `cache` */
    uint64_t size;             /* import: bytes of the stored answers, for each link */
    struct text_list purge_on; /* export: topics */
};

/*
 * ACTION(constant, key, member, type, functions, topics, services, is_set, text)
 *
 *   constant     of enum policy_action_key, without POLICY_ACTION_
 *   member       of struct policy_rule_source and of struct policy_actions, with its type. It is zero in a rule without the key
 *   functions,   YES if the rules of that subject may have the key
 *   topics,
 *   services
 *   is_set       whether the rule has the action, as an expression of `it`, which points to the member
 *   text         TEXT(path) or TEXTS(path) if the member borrows a text or a list, which the compiler must copy; else NO_TEXT
 *
 * This is a macro because structs and the loader's constant tables of keys are generated from it. Messages and `policy fmt` show
 * the order of the rows.
 */
/* clang-format off */
#define POLICY_ACTION_TABLE(ACTION)                                                                \
    /* Export: several functions may get one name by such rules; they are one service then. */     \
    ACTION(MERGE, merge, merge, bool, YES, YES, YES, *it, NO_TEXT)                                 \
    /* A publication may ask for replies. */                                                       \
    ACTION(REPLIES, replies, replies, bool, NO, YES, NO, *it, NO_TEXT)                             \
    ACTION(LIMITS, limits, limits, struct policy_call_limits, YES, YES, NO,                        \
        policy_limits_anything(it), NO_TEXT)                                                       \
    /* Import: how often a call that may have run goes over another link. */                       \
    ACTION(RETRY, retry, retries, uint32_t, YES, NO, NO, *it > 0, NO_TEXT)                         \
    ACTION(CACHE, cache, cache, struct policy_cache, YES, NO, NO,                                  \
        it->terms.is_allowed, TEXTS(cache.purge_on))                                               \
    /* Arguments and results cross the link without compression. */                                \
    ACTION(COMPRESSION, compression, uncompressed, bool, YES, NO, NO, *it, NO_TEXT)                \
    ACTION(KEEP, keep, keep, struct policy_keep, NO, YES, NO, it->for_ns > 0, NO_TEXT)           \
    /* Import: the bridge sets this header to the federation that the publication began in. */     \
    ACTION(ORIGIN_HEADER, origin_header, origin_header, struct span, NO, YES, NO,                  \
        it->size > 0, TEXT(origin_header))
/* clang-format on */

#define POLICY_ACTION_CONSTANT(constant_, ...)                     POLICY_ACTION_##constant_,
#define POLICY_ACTION_MEMBER(constant_, key_, member_, type_, ...) type_ member_;

/* clang-format off */
enum policy_action_key {
    POLICY_ACTION_TABLE(POLICY_ACTION_CONSTANT)
    POLICY_ACTION_COUNT
};
/* clang-format on */

/* The actions of a compiled rule. */
struct policy_actions {
    uint32_t present; /* bits by enum policy_action_key */
    POLICY_ACTION_TABLE(POLICY_ACTION_MEMBER)
};

static inline bool
policy_actions_have(const struct policy_actions *actions, enum policy_action_key key)
{
    return (actions->present >> key & 1) != 0;
}

struct policy_action_row {
    const char *key;
    uint32_t subjects;    /* bits by enum policy_subject */
    size_t offset;        /* of the member in struct policy_actions */
    size_t source_offset; /* and in struct policy_rule_source */
    size_t size;
    size_t text_offset;  /* of its struct span in struct policy_actions; 0: it has none */
    size_t texts_offset; /* the same for a struct text_list */
    bool (*is_set)(const void *member);
};

/* By enum policy_action_key. */
extern const struct policy_action_row policy_action_rows[POLICY_ACTION_COUNT];

#endif
