/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_actions.c - the loading of each action of POLICY_ACTION_TABLE.
 *
 * The action `x` has its shapes, a function describe_x that gives its member of struct policy_rule_source, and x_checks.
 * The build fails if one is missing.
 */
#include "config/policy/policy_yaml_actions.h"

#include <string.h>

#include "config/policy/policy_yaml_parts.h"

/* An action as one rule has it. */
struct written {
    struct policy_yaml_loader *loader;
    const struct policy_yaml_rule *rule;
    const struct yaml_node *node;
    enum policy_subject subject;
    enum policy_direction direction;
};

/* No rejecting rule may have an action. The texts are for rules of functions; those of sections get a plain one. */
struct action_checks {
    const char *on_reject;
    const char *on_import; /* NULL: import rules may have it */
    const char *on_import_hint;
    void (*check)(const struct written *action); /* what the shape cannot express; or NULL */
};

#define NOT_CALLED " not allowed in a rejecting rule: rejected functions are not called"

static bool
exports_functions(const struct written *action)
{
    return action->subject == POLICY_FUNCTIONS && action->direction == POLICY_EXPORT &&
           action->rule->action == POLICY_YAML_ACCEPT;
}

/* ---- merge ---- */

static bool
describe_merge(const bool *merge)
{
    return *merge;
}

static void
check_merge(const struct written *action)
{
    if (exports_functions(action) && yaml_find(action->rule->set.yaml, "function") == NULL) {
        policy_yaml_report_key(action->loader, action->node,
            "merge needs set.function: without it, each function keeps its own name",
            "add set.function, or remove 'merge'");
    }
}

static const struct action_checks merge_checks = {
    .on_reject = "merge is not allowed in a rejecting rule: rejected functions get no name",
    .on_import = "merge is not allowed on import: of several functions with one name, one is used",
    .on_import_hint = "remove it; set.preference decides which",
    .check = check_merge,
};

/* ---- replies ---- */

static bool
describe_replies(const bool *replies)
{
    return *replies;
}

static const struct action_checks replies_checks = { .check = NULL };

/* ---- limits ---- */

#define NO_CALLS "to allow no calls, reject the function"

static const struct yaml_key limits_keys[] = {
    YAML_RATE(struct policy_yaml_limits, rate, "rate", .zero = NO_CALLS),
    YAML_NUMBER(struct policy_yaml_limits, burst, "burst", .zero = NO_CALLS),
    YAML_NUMBER(struct policy_yaml_limits, in_flight, "in_flight", .zero = NO_CALLS),
    YAML_DURATION(struct policy_yaml_limits, timeout_ns, "timeout", .zero = NO_CALLS),
    YAML_SIZE(struct policy_yaml_limits, args_size, "args", .zero = NO_CALLS),
    YAML_SIZE(struct policy_yaml_limits, result_size, "result", .zero = NO_CALLS),
};
const struct yaml_shape policy_yaml_functions_limits_shape =
    YAML_SHAPE(struct policy_yaml_limits, limits_keys, "limits");

#define NO_PUBLICATIONS "to allow no publications, reject the topic"

static const struct yaml_key topic_limits_keys[] = {
    YAML_RATE(struct policy_yaml_limits, rate, "rate", .zero = NO_PUBLICATIONS),
    YAML_NUMBER(struct policy_yaml_limits, burst, "burst", .zero = NO_PUBLICATIONS),
    YAML_SIZE(struct policy_yaml_limits, args_size, "size", .zero = NO_PUBLICATIONS),
};
const struct yaml_shape policy_yaml_topics_limits_shape =
    YAML_SHAPE(struct policy_yaml_limits, topic_limits_keys, "the limits of a topic rule");

static struct policy_call_limits
describe_limits(const struct policy_yaml_limits *limits)
{
    return (struct policy_call_limits){
        .rate = limits->rate.count,
        .rate_per_ns = limits->rate.period_ns,
        .burst = limits->burst,
        .in_flight = limits->in_flight,
        .timeout_ns = limits->timeout_ns,
        .args_size = limits->args_size,
        .result_size = limits->result_size,
    };
}

static void
check_limits(const struct written *action)
{
    const struct yaml_node *limits = action->rule->limits.yaml;
    if (!policy_yaml_is_mapping(limits)) {
        return;
    }
    const struct yaml_node *burst = yaml_find(limits, "burst");
    if (limits->count == 0) {
        policy_yaml_report_key(action->loader, limits, "limits is empty",
            action->subject == POLICY_FUNCTIONS
                ? "add a limit, such as in_flight: 200, or remove it"
                : "add a limit, such as rate: 500/s, or remove it");
    } else if (burst != NULL && yaml_find(limits, "rate") == NULL) {
        policy_yaml_report_key(action->loader, burst, "burst needs a rate",
            "add a rate, such as rate: 500/s, or remove 'burst'");
    }
}

static const struct action_checks limits_checks = {
    .on_reject = "limits are" NOT_CALLED,
    .check = check_limits,
};

/* ---- retry ---- */

static const struct yaml_choice retry_causes[] = {
    { "link_down", POLICY_YAML_RETRY_LINK_DOWN },
    { NULL, 0 },
};
static const struct yaml_key retry_keys[] = {
    YAML_CHOICE(struct policy_yaml_retry, on, retry_causes, "on", .required = true),
    YAML_NUMBER(struct policy_yaml_retry, max, "max", .fallback = "1", .max = POLICY_RETRIES_MAX,
        .zero = "to try once, remove 'retry'"),
};
const struct yaml_shape policy_yaml_retry_shape =
    YAML_SHAPE(struct policy_yaml_retry, retry_keys, "retry");

static uint32_t
describe_retry(const struct policy_yaml_retry *retry)
{
    return retry->yaml == NULL ? 0 : (uint32_t)retry->max;
}

static void
check_retry(const struct written *action)
{
    if (exports_functions(action)) {
        policy_yaml_report_key(action->loader, action->node,
            "retry is not allowed on export: the caller's bridge repeats calls",
            "write it into the import rules of the partner, or tag the function 'idempotent'");
    }
}

static const struct action_checks retry_checks = {
    .on_reject = "retry is" NOT_CALLED,
    .check = check_retry,
};

/* ---- cache ---- */

static const char *
check_purge_topic(const char *text)
{
    if (strpbrk(text, "*#{}") != NULL) {
        return "is a pattern; write the name of one topic";
    }
    return policy_is_reserved(POLICY_TOPICS, span_from_text(text))
               ? "is reserved for servers and bridges"
               : policy_yaml_check_label(text);
}

static const struct yaml_key cache_keys[] = {
    YAML_DURATION(
        struct policy_yaml_cache, for_ns, "for", .required = true, .max = POLICY_CACHE_TIME_MAX_NS),
    YAML_DURATION(struct policy_yaml_cache, stale_ns, "stale", .fallback = "0s",
        .max = POLICY_CACHE_TIME_MAX_NS),
    YAML_SIZE(struct policy_yaml_cache, size, "size", .fallback = "64MiB", .omit_absent = true,
        .min = UINT64_C(1) << 16),
    YAML_TEXTS(struct policy_yaml_cache, purge_on, purge_on_count, "purge_on", .or_one = true,
        .check = check_purge_topic),
};
const struct yaml_shape policy_yaml_cache_shape =
    YAML_SHAPE(struct policy_yaml_cache, cache_keys, "cache");

static struct policy_cache
describe_cache(const struct policy_yaml_cache *cache)
{
    const struct policy_cache given = {
        .terms = { (uint32_t)(cache->for_ns / MS_NS), (uint32_t)(cache->stale_ns / MS_NS), true,
            0 },
        .size = cache->size,
    };
    return cache->yaml == NULL ? (struct policy_cache){ .size = 0 } : given;
}

static void
check_cache(const struct written *action)
{
    struct policy_yaml_loader *loader = action->loader;
    const struct policy_yaml_cache *cache = &action->rule->cache;
    if (!policy_yaml_is_mapping(cache->yaml)) {
        return;
    }
    const struct yaml_node *size = yaml_find(cache->yaml, "size");
    const struct yaml_node *purge_on = yaml_find(cache->yaml, "purge_on");
    if (size != NULL && action->direction == POLICY_EXPORT) {
        policy_yaml_report_key(loader, size,
            "cache.size is not allowed on export: the caller's bridge stores answers",
            "write it into the partner's import rule");
    }
    if (purge_on != NULL && action->direction == POLICY_IMPORT) {
        policy_yaml_report_key(loader, purge_on,
            "cache.purge_on is not allowed on import: the function's owner knows when it changes",
            "write it into the partner's export rule");
    }
    if (cache->stale_ns > 0 && cache->stale_ns < cache->for_ns) {
        YAML_WARN(loader->errors, yaml_find(cache->yaml, "stale")->key,
            "cache.stale is shorter than cache.for, so it allows no older answer");
        yaml_errors_hint(loader->errors, "both are the whole age of an answer; raise 'stale'");
    }
}

static const struct action_checks cache_checks = {
    .on_reject = "cache is" NOT_CALLED,
    .check = check_cache,
};

/* ---- compression ---- */

const struct yaml_choice policy_yaml_compressions[] = {
    { "auto", POLICY_YAML_COMPRESSION_AUTO },
    { "off", POLICY_YAML_COMPRESSION_OFF },
    { NULL, 0 },
};

static bool
describe_compression(const enum policy_yaml_compression *compression)
{
    return *compression == POLICY_YAML_COMPRESSION_OFF;
}

static const struct action_checks compression_checks = { .on_reject = "compression is" NOT_CALLED };

/* ---- keep ---- */

#define KEEP_FOR                                                                                   \
    YAML_DURATION(struct policy_yaml_keep, for_ns, "for", .required = true,                        \
        .min = POLICY_KEEP_FOR_MIN_NS, .max = POLICY_KEEP_FOR_MAX_NS)

static const struct yaml_key export_keep_keys[] = {
    KEEP_FOR,
    YAML_SIZE(struct policy_yaml_keep, size, "size", .fallback = "1GiB", .min = UINT64_C(1) << 20),
};
static const struct yaml_stray not_of_export_keep[] = {
    { "rate", "the importing side sets the pace: write it into the partner's import rule" },
    { NULL, NULL },
};
const struct yaml_shape policy_yaml_export_keep_shape = YAML_SHAPE(struct policy_yaml_keep,
    export_keep_keys, "the keep of an export rule", .strays = not_of_export_keep);

static const struct yaml_key import_keep_keys[] = {
    KEEP_FOR,
    YAML_RATE(struct policy_yaml_keep, rate, "rate", .fallback = "1000/s",
        .zero = "to take no old publications, remove keep"),
};
static const struct yaml_stray not_of_import_keep[] = {
    { "size", "the exporting side stores the backlog: write it into the partner's export rule" },
    { NULL, NULL },
};
const struct yaml_shape policy_yaml_import_keep_shape = YAML_SHAPE(struct policy_yaml_keep,
    import_keep_keys, "the keep of an import rule", .strays = not_of_import_keep);

static struct policy_keep
describe_keep(const struct policy_yaml_keep *keep)
{
    const struct policy_keep given = { keep->for_ns, keep->size, keep->rate.count,
        keep->rate.period_ns };
    return keep->yaml == NULL ? (struct policy_keep){ .for_ns = 0 } : given;
}

static const struct action_checks keep_checks = { .check = NULL };

/* ---- origin_header ---- */

const char *
policy_yaml_check_origin_header(const char *text)
{
    return strcmp(text, "reply_to") == 0
               ? "is the header that names the topic for replies; choose another name"
               : policy_yaml_check_label(text);
}

static struct span
describe_origin_header(const char *const *name)
{
    return span_from_text(*name);
}

static void
check_origin_header(const struct written *action)
{
    if (action->direction == POLICY_EXPORT && action->rule->action != POLICY_YAML_REJECT) {
        policy_yaml_report_key(action->loader, action->node,
            "origin_header is not allowed on export: the subscriber's bridge sets the header",
            "write it into the partner's import rule");
    }
}

static const struct action_checks origin_header_checks = { .check = check_origin_header };

/* ---- All actions ---- */

#define DESCRIBE(constant_, key_, member_, ...) source->member_ = describe_##key_(&rule->key_);

bool
policy_yaml_describe_actions(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    struct policy_rule_source *source)
{
    POLICY_ACTION_TABLE(DESCRIBE)
    return yaml_doc_texts(
        loader->doc, rule->cache.purge_on, rule->cache.purge_on_count, &source->cache.purge_on);
}

#define CHECKS(constant_, key_, ...) &key_##_checks,

void
policy_yaml_check_actions(struct policy_yaml_loader *loader, const struct policy_yaml_rule *rule,
    enum policy_subject subject, enum policy_direction direction)
{
    static const struct action_checks *const all_checks[] = { POLICY_ACTION_TABLE(CHECKS) };
    const bool of_functions = subject == POLICY_FUNCTIONS;
    for (size_t i = 0; i < POLICY_ACTION_COUNT; i++) {
        const struct action_checks *checks = all_checks[i];
        const struct yaml_node *node = yaml_find(rule->yaml, policy_action_rows[i].key);
        if (node == NULL || (policy_action_rows[i].subjects >> subject & 1) == 0) {
            continue;
        }
        if (of_functions && checks->on_import != NULL && direction == POLICY_IMPORT) {
            policy_yaml_report_key(loader, node, checks->on_import, checks->on_import_hint);
        } else if (rule->action == POLICY_YAML_REJECT) {
            policy_yaml_report_in_reject(loader, node, of_functions ? checks->on_reject : NULL);
        }
        if (checks->check != NULL) {
            checks->check(&(const struct written){ loader, rule, node, subject, direction });
        }
    }
}
