/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_keys.c - the keys of a policy file, and what each text may be.
 */
#include "config/policy/policy_yaml_keys.h"

#include <assert.h>
#include <string.h>

#include "config/policy/policy_yaml.h"
#include "core/limits.h"
#include "core/wire/function_share.h"
#include "core/wire/version.h"
#include "policy/pattern.h"

/* Messages say these numbers. */
static_assert(POLICY_YAML_ID_SIZE_MAX == 64, "the size is written out below");
static_assert(NAME_SIZE_MAX == 512, "the size is written out below");

/* ---- What a text may be ---- */

static const char *
check_id(const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    size_t size = strlen(text);
    if (size > POLICY_YAML_ID_SIZE_MAX) {
        return "is longer than 64 bytes";
    }
    return strspn(text, allowed) == size
               ? NULL
               : "has other characters in it than letters, digits, '-', '_' and '.'";
}

/* A file beside or below the one that includes it, so that nothing else on the machine is read. */
static const char *
check_include(const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./";
    bool is_below = text[0] != '/' && strstr(text, "..") == NULL;
    return is_below && strspn(text, allowed) == strlen(text)
               ? NULL
               : "is not a file beside or below this one; write a relative path of letters, "
                 "digits, '-', '_', '.' and '/', without '..'";
}

static const char *
check_label(const char *text)
{
    struct span label = span_from_text(text);
    if (label.size > NAME_SIZE_MAX) {
        return "is longer than 512 bytes";
    }
    return pattern_is_plain(label) ? NULL : "has a control character in it, such as a line break";
}

const char *
policy_yaml_check_label(const char *text)
{
    return check_label(text);
}

static const char *
check_own_tag(const char *text)
{
    bool reserved = span_starts_with(span_from_text(text), SPAN(ADVERTISEMENT_TAG_RESERVED));
    return reserved ? "has the prefix 'mpreg-bridge:', which is reserved for bridges"
                    : check_label(text);
}

static const char *
check_scope(const char *text)
{
    return function_is_scope(span_from_text(text))
               ? NULL
               : "is not a scope (allowed: local, zone, region, global)";
}

static const char *
check_digest(const char *text)
{
    return function_share_is_digest(span_from_text(text))
               ? NULL
               : "is not the digest of a spec, which has 64 lower-case hex digits; a server's "
                 "list of functions shows it";
}

static const char *
check_one_version(const char *text)
{
    struct version version;
    return version_parse(span_from_text(text), &version) ? NULL : "is not a version; write 1.2.3";
}

static const char *
check_version(const char *text)
{
    struct version_constraint constraint;
    return version_constraint_parse(span_from_text(text), &constraint)
               ? NULL
               : "is not a version constraint; write >=2.0.0,<3.0.0 (allowed: >= <= > < == =)";
}

static const char *
check_syntax(enum policy_syntax syntax, const char *text)
{
    switch (syntax) {
    case POLICY_SYNTAX_LABEL:
        break;
    case POLICY_SYNTAX_VERSION:
        return check_one_version(text);
    case POLICY_SYNTAX_SCOPE:
        return check_scope(text);
    case POLICY_SYNTAX_DIGEST:
        return check_digest(text);
    }
    return check_label(text);
}

/* Defines check_TAGS() and so on, since the check of a key gets only the text. */
#define ATTRIBUTE_CHECK(constant_, ...)                                                            \
    static const char *check_##constant_(const char *text)                                         \
    {                                                                                              \
        return check_syntax(policy_attributes[POLICY_ATTRIBUTE_##constant_].syntax, text);         \
    }
POLICY_ATTRIBUTE_TABLE(ATTRIBUTE_CHECK)

static const char *
check_wildcards(const char *text, bool is_template)
{
    struct mem mem;
    struct arena arena;
    struct pattern pattern;
    struct pattern_template made;
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    enum pattern_result result = is_template
                                     ? pattern_template_compile(span_from_text(text), &arena, &made)
                                     : pattern_compile(span_from_text(text), &arena, &pattern);
    arena_destroy(&arena);
    return result == PATTERN_OK ? NULL : pattern_result_text(result);
}

static const char *
check_pattern(const char *text)
{
    return check_wildcards(text, false);
}

static const char *
check_template(const char *text)
{
    return check_wildcards(text, true);
}

static const char *
check_section_pattern(const char *text)
{
    return strchr(text, '#') != NULL ? POLICY_YAML_NO_HASH : check_pattern(text);
}

static const char *
check_section_template(const char *text)
{
    return strchr(text, '#') != NULL ? POLICY_YAML_NO_HASH ", and capture them: {x**}"
                                     : check_template(text);
}

/* Wherever a list of texts stands, one text alone may stand without brackets. A condition on nothing is
 * refused: it would hold for everything, which is hardly what an empty list is meant to say. */
#define TEXTS(struct_, member_, name_, ...)                                                        \
    YAML_TEXTS(struct_, member_.items, member_.count, name_, .or_one = true, __VA_ARGS__)

/* ---- The keys of conditions, generated from the table in policy/policy_condition.h ---- */

/* The key for each comparison. */
#define OPERAND_HAS_ALL(struct_, member_, name_, check_)                                           \
    TEXTS(struct_, member_.texts, name_, .min = 1, .check = (check_))
#define OPERAND_HAS_ANY  OPERAND_HAS_ALL
#define OPERAND_HAS_NONE OPERAND_HAS_ALL
#define OPERAND_IN_RANGE(struct_, member_, name_, check_)                                          \
    YAML_TEXT(struct_, member_.text, name_, .check = check_version)
#define OPERAND_MAX_HOPS(struct_, member_, name_, check_)                                          \
    YAML_NUMBER(struct_, member_.number, name_, .max = PATH_COUNT_MAX)

/* Defines match_tags_keys, match_tags_shape and so on. */
#define GROUP_KEY(constant_, group_, key_, attribute_, comparison_, member_)                       \
    OPERAND_##comparison_(struct policy_yaml_match_##group_, key_, #key_, check_##attribute_),
#define GROUP_SHAPE(group_, ...)                                                                   \
    static const struct yaml_key match_##group_##_keys[] = { __VA_ARGS__ };                        \
    static const struct yaml_shape match_##group_##_shape =                                        \
        YAML_SHAPE(struct policy_yaml_match_##group_, match_##group_##_keys, "match." #group_);
POLICY_CONDITION_TABLE(POLICY_CONDITION_SKIP, GROUP_SHAPE, GROUP_KEY)

#define MATCH_KEY(constant_, key_, attribute_, comparison_, member_)                               \
    OPERAND_##comparison_(struct policy_yaml_match, key_, #key_, check_##attribute_),
#define MATCH_GROUP(group_, ...)                                                                   \
    YAML_GROUP(struct policy_yaml_match, group_, &match_##group_##_shape, #group_),

/* ---- Rules ---- */

/* clang-format off */
static const struct yaml_key match_keys[] = {
    TEXTS(struct policy_yaml_match, functions, "function", .min = 1, .check = check_pattern),
    TEXTS(struct policy_yaml_match, function_ids, "function_id", .min = 1, .check = check_pattern),
    POLICY_CONDITION_TABLE(MATCH_KEY, MATCH_GROUP, POLICY_CONDITION_SKIP)
};
/* clang-format on */
static const struct yaml_stray of_sections[] = {
    { "topic", "rules for topics stand in topics.export and topics.import" },
    { "service", "rules for services stand in services.export and services.import" },
    { NULL, NULL },
};
static const struct yaml_shape match_shape =
    YAML_SHAPE(struct policy_yaml_match, match_keys, "match", .strays = of_sections);

static const struct yaml_key tags_keys[] = {
    TEXTS(struct policy_yaml_tags, add, "add", .check = check_own_tag, .max = LIST_COUNT_MAX),
    TEXTS(struct policy_yaml_tags, remove, "remove", .check = check_own_tag),
};
static const struct yaml_shape tags_shape =
    YAML_SHAPE(struct policy_yaml_tags, tags_keys, "set.tags");

static const struct yaml_key resources_keys[] = {
    YAML_PAIRS(struct policy_yaml_resources, renames, rename_count, "rename", .check = check_label),
    TEXTS(struct policy_yaml_resources, add, "add", .check = check_label, .max = LIST_COUNT_MAX),
};
static const struct yaml_shape resources_shape =
    YAML_SHAPE(struct policy_yaml_resources, resources_keys, "set.resources");

static const struct yaml_key rewrite_keys[] = {
    YAML_TEXT(struct policy_yaml_rewrite, function, "function", .check = check_template),
    YAML_TEXT(struct policy_yaml_rewrite, function_id, "function_id", .check = check_template),
    YAML_GROUP(struct policy_yaml_rewrite, tags, &tags_shape, "tags"),
    YAML_GROUP(struct policy_yaml_rewrite, resources, &resources_shape, "resources"),
    YAML_TEXT(struct policy_yaml_rewrite, scope, "scope", .check = check_scope),
    YAML_NUMBER(struct policy_yaml_rewrite, cost, "cost"),
    YAML_NUMBER(struct policy_yaml_rewrite, preference, "preference", .fallback = "100"),
    YAML_NUMBER(
        struct policy_yaml_rewrite, weight, "weight", .fallback = "100", .max = POLICY_WEIGHT_MAX),
    YAML_DURATION(struct policy_yaml_rewrite, ttl_ns, "ttl", .min = SEC_NS),
};
static const struct yaml_shape rewrite_shape =
    YAML_SHAPE(struct policy_yaml_rewrite, rewrite_keys, "set");

static const struct yaml_key valid_keys[] = {
    YAML_TIME(struct policy_yaml_valid, from, "from"),
    YAML_TIME(struct policy_yaml_valid, until, "until"),
};
static const struct yaml_shape valid_shape =
    YAML_SHAPE(struct policy_yaml_valid, valid_keys, "valid");

static const struct yaml_choice actions[] = {
    { "accept", POLICY_YAML_ACCEPT },
    { "reject", POLICY_YAML_REJECT },
    { NULL, 0 },
};

/* The keys that a rule of any subject begins and ends with. */
#define RULE_HEAD(match_shape_)                                                                    \
    YAML_TEXT(struct policy_yaml_rule, id, "id", .required = true, .check = check_id,              \
        .names_item = true),                                                                       \
        YAML_GROUP(struct policy_yaml_rule, match, (match_shape_), "match"),                       \
        YAML_GROUP(struct policy_yaml_rule, valid, &valid_shape, "valid")
#define RULE_TRANSIT         YAML_BOOLEAN(struct policy_yaml_rule, transit, "transit", .fallback = "false")
#define RULE_SET(set_shape_) YAML_GROUP(struct policy_yaml_rule, set, (set_shape_), "set")
#define RULE_TAIL                                                                                  \
    YAML_CHOICE(struct policy_yaml_rule, action, actions, "action", .required = true),             \
        YAML_TEXT(                                                                                 \
            struct policy_yaml_rule, reason, "reason", .check = check_label, .free_text = true)

/* Arguments of POLICY_ACTION_TABLE. Each gives the key, and a comma, if the rules of its subject may have the action. */
#define KEY_YES(constant_, subject_, side_) POLICY_YAML_KEY_##constant_(subject_, side_),
#define KEY_NO(constant_, subject_, side_)
#define FUNCTION_ACTION(constant_, key_, member_, type_, functions_, ...)                          \
    KEY_##functions_(constant_, functions, both)
#define TOPIC_EXPORT_ACTION(constant_, key_, member_, type_, functions_, topics_, ...)             \
    KEY_##topics_(constant_, topics, export)
#define TOPIC_IMPORT_ACTION(constant_, key_, member_, type_, functions_, topics_, ...)             \
    KEY_##topics_(constant_, topics, import)
#define SERVICE_ACTION(constant_, key_, member_, type_, functions_, topics_, services_, ...)       \
    KEY_##services_(constant_, services, both)

static const struct yaml_key rule_keys[] = {
    RULE_HEAD(&match_shape),
    RULE_TRANSIT,
    RULE_SET(&rewrite_shape),
    POLICY_ACTION_TABLE(FUNCTION_ACTION) RULE_TAIL,
};
static const struct yaml_shape rule_shape =
    YAML_SHAPE(struct policy_yaml_rule, rule_keys, "this rule");

static const struct yaml_choice limit_actions[] = {
    { "warn", POLICY_LIMIT_WARN },
    { "block", POLICY_LIMIT_BLOCK },
    { "restart", POLICY_LIMIT_RESTART },
    { "disable", POLICY_LIMIT_DISABLE },
    { NULL, 0 },
};
#define NO_IMPORTS "to import nothing, write no rules"

static const struct yaml_key function_limit_keys[] = {
    YAML_NUMBER(struct policy_yaml_table_limit, max, "max", .required = true, .zero = NO_IMPORTS),
    YAML_CHOICE(
        struct policy_yaml_table_limit, action, limit_actions, "action", .fallback = "warn"),
};
static const struct yaml_shape function_limit_shape =
    YAML_SHAPE(struct policy_yaml_table_limit, function_limit_keys, "import.limits.functions");

static const struct yaml_key byte_limit_keys[] = {
    YAML_SIZE(struct policy_yaml_table_limit, max, "max", .required = true, .zero = NO_IMPORTS),
    YAML_CHOICE(
        struct policy_yaml_table_limit, action, limit_actions, "action", .fallback = "warn"),
};
static const struct yaml_shape byte_limit_shape =
    YAML_SHAPE(struct policy_yaml_table_limit, byte_limit_keys, "import.limits.bytes");

static const struct yaml_key update_limit_keys[] = {
    YAML_RATE(struct policy_yaml_update_limit, rate, "rate", .required = true, .zero = NO_IMPORTS),
    YAML_NUMBER(struct policy_yaml_update_limit, burst, "burst", .zero = NO_IMPORTS),
};
static const struct yaml_shape update_limit_shape =
    YAML_SHAPE(struct policy_yaml_update_limit, update_limit_keys, "import.limits.updates");

static const struct yaml_key import_limits_keys[] = {
    YAML_GROUP(struct policy_yaml_import_limits, table[POLICY_LIMIT_FUNCTIONS],
        &function_limit_shape, "functions"),
    YAML_GROUP(
        struct policy_yaml_import_limits, table[POLICY_LIMIT_BYTES], &byte_limit_shape, "bytes"),
    YAML_GROUP(struct policy_yaml_import_limits, updates, &update_limit_shape, "updates"),
    YAML_SIZE(struct policy_yaml_import_limits, name_size, "name", .min = 1, .max = NAME_SIZE_MAX,
        .zero = NO_IMPORTS),
};
static const struct yaml_shape import_limits_shape =
    YAML_SHAPE(struct policy_yaml_import_limits, import_limits_keys, "import.limits");

static const struct yaml_choice overlaps[] = {
    { "prefer_local", POLICY_OVERLAP_PREFER_LOCAL },
    { "failover", POLICY_OVERLAP_FAILOVER },
    { "balance", POLICY_OVERLAP_BALANCE },
    { NULL, 0 },
};

static const struct yaml_choice reports[] = {
    { "counts", POLICY_REPORT_COUNTS },
    { "none", POLICY_REPORT_NONE },
    { "names", POLICY_REPORT_NAMES },
    { NULL, 0 },
};

#define RULES_KEY(shape_) YAML_GROUPS(struct policy_yaml_side, rules, rule_count, (shape_), "rules")

static const struct yaml_key import_keys[] = {
    YAML_GROUP(struct policy_yaml_side, limits, &import_limits_shape, "limits"),
    YAML_CHOICE(struct policy_yaml_side, overlap, overlaps, "overlap", .fallback = "prefer_local"),
    YAML_CHOICE(struct policy_yaml_side, report, reports, "report", .fallback = "counts"),
    RULES_KEY(&rule_shape),
};
static const struct yaml_shape import_shape =
    YAML_SHAPE(struct policy_yaml_side, import_keys, "import");

static const struct yaml_key rules_keys[] = { RULES_KEY(&rule_shape) };
static const struct yaml_stray of_import[] = {
    { "limits", "it limits imported functions: write it into import. Calls of exported functions "
                "are limited in the rules" },
    { "overlap", "it is about imported names: write it into import" },
    { "report", "it is about imported functions: write it into import" },
    { NULL, NULL },
};
static const struct yaml_shape export_shape =
    YAML_SHAPE(struct policy_yaml_side, rules_keys, "export", .strays = of_import);

static const struct yaml_stray of_whole_file[] = {
    { "limits", "write it into the file that includes this one" },
    { "overlap", "write it into the file that includes this one" },
    { "report", "write it into the file that includes this one" },
    { NULL, NULL },
};
static const struct yaml_shape included_import_shape =
    YAML_SHAPE(struct policy_yaml_side, rules_keys, "import", .strays = of_whole_file);

/* ---- Topics and services ---- */

/* The shapes of `match`, which has the name and the conditions on the route, and of `set`, which has only the name. */
#define NAME_SHAPES(noun_)                                                                         \
    static const struct yaml_key noun_##_match_keys[] = { TEXTS(struct policy_yaml_match,          \
                                                              functions, #noun_, .min = 1,         \
                                                              .check = check_section_pattern),     \
        MATCH_KEY(ORIGIN, origin, ORIGIN, HAS_ANY, origins) MATCH_GROUP(path, ) };                 \
    static const struct yaml_key noun_##_set_keys[] = { YAML_TEXT(                                 \
        struct policy_yaml_rewrite, function, #noun_, .check = check_section_template) };          \
    static const struct yaml_shape noun_##_match_shape = YAML_SHAPE(                               \
        struct policy_yaml_match, noun_##_match_keys, "the match of a " #noun_ " rule");           \
    static const struct yaml_shape noun_##_set_shape =                                             \
        YAML_SHAPE(struct policy_yaml_rewrite, noun_##_set_keys, "the set of a " #noun_ " rule")

/* The shape of one direction of a section. `action_` is an argument of POLICY_ACTION_TABLE. */
#define SIDE_SHAPE(name_, title_, strays_, noun_, action_)                                         \
    static const struct yaml_key name_##_rule_keys[] = { RULE_HEAD(&noun_##_match_shape),          \
        RULE_TRANSIT, RULE_SET(&noun_##_set_shape), POLICY_ACTION_TABLE(action_) RULE_TAIL };      \
    static const struct yaml_shape name_##_rule_shape =                                            \
        YAML_SHAPE(struct policy_yaml_rule, name_##_rule_keys, "this rule", .strays = (strays_));  \
    static const struct yaml_key name_##_keys[] = { RULES_KEY(&name_##_rule_shape) };              \
    static const struct yaml_shape name_##_shape =                                                 \
        YAML_SHAPE(struct policy_yaml_side, name_##_keys, title_)

#define SECTION_SHAPE(name_, export_shape_, import_shape_)                                         \
    static const struct yaml_key name_##_keys[] = {                                                \
        YAML_GROUP(struct policy_yaml_section, sides[POLICY_EXPORT], (export_shape_), "export"),   \
        YAML_GROUP(struct policy_yaml_section, sides[POLICY_IMPORT], (import_shape_), "import"),   \
    };                                                                                             \
    static const struct yaml_shape name_##_shape =                                                 \
        YAML_SHAPE(struct policy_yaml_section, name_##_keys, #name_)

static const struct yaml_stray not_of_topics[] = {
    { "retry", "to deliver publications after an outage, use keep" },
    { NULL, NULL },
};
static const struct yaml_stray not_of_services[] = {
    { "limits", "only the record of a service crosses the link, not its traffic" },
    { NULL, NULL },
};

NAME_SHAPES(topic);
SIDE_SHAPE(topic_export, "topics.export", not_of_topics, topic, TOPIC_EXPORT_ACTION);
SIDE_SHAPE(topic_import, "topics.import", not_of_topics, topic, TOPIC_IMPORT_ACTION);
SECTION_SHAPE(topics, &topic_export_shape, &topic_import_shape);

NAME_SHAPES(service);
SIDE_SHAPE(
    service_side, "services.export or services.import", not_of_services, service, SERVICE_ACTION);
SECTION_SHAPE(services, &service_side_shape, &service_side_shape);

/* ---- Tests ---- */

#define NAME_KEYS(struct_)                                                                         \
    YAML_TEXT(struct_, names[POLICY_FUNCTIONS], "function", .check = check_label),                 \
        YAML_TEXT(struct_, names[POLICY_TOPICS], "topic", .check = check_label),                   \
        YAML_TEXT(struct_, names[POLICY_SERVICES], "service", .check = check_label)

#define ATTRIBUTE_TEXT(member_, name_, check_, count_max_)                                         \
    YAML_TEXT(struct policy_yaml_question, member_.text, name_, .check = (check_))
#define ATTRIBUTE_LIST(member_, name_, check_, count_max_)                                         \
    TEXTS(struct policy_yaml_question, member_.texts, name_, .check = (check_), .max = (count_max_))
#define ATTRIBUTE_KEY(constant_, key_, member_, type_, syntax_, count_max_, route_freedom_)        \
    ATTRIBUTE_##type_(                                                                             \
        attributes[POLICY_ATTRIBUTE_##constant_], #key_, check_##constant_, count_max_),

/* clang-format off */
static const struct yaml_key question_keys[] = {
    NAME_KEYS(struct policy_yaml_question),
    YAML_TEXT(struct policy_yaml_question, function_id, "function_id", .check = check_label),
    POLICY_ATTRIBUTE_TABLE(ATTRIBUTE_KEY)
    YAML_TIME(struct policy_yaml_question, at, "at"),
};
/* clang-format on */
static const struct yaml_shape export_question_shape =
    YAML_SHAPE(struct policy_yaml_question, question_keys, "export");
static const struct yaml_shape import_question_shape =
    YAML_SHAPE(struct policy_yaml_question, question_keys, "import");

static const struct yaml_key expect_keys[] = {
    YAML_CHOICE(struct policy_yaml_expect, action, actions, "action"),
    YAML_TEXT(struct policy_yaml_expect, rule, "rule", .check = check_id),
    YAML_TEXT(struct policy_yaml_expect, reason, "reason", .check = check_label, .free_text = true),
    NAME_KEYS(struct policy_yaml_expect),
    YAML_TEXT(struct policy_yaml_expect, function_id, "function_id", .check = check_label),
    TEXTS(struct policy_yaml_expect, tags, "tags", .check = check_label),
    TEXTS(struct policy_yaml_expect, resources, "resources", .check = check_label),
    YAML_TEXT(struct policy_yaml_expect, scope, "scope", .check = check_scope),
    YAML_NUMBER(struct policy_yaml_expect, cost, "cost"),
    YAML_NUMBER(struct policy_yaml_expect, preference, "preference"),
    YAML_NUMBER(struct policy_yaml_expect, weight, "weight", .max = POLICY_WEIGHT_MAX),
    YAML_DURATION(struct policy_yaml_expect, ttl_ns, "ttl", .min = SEC_NS),
    YAML_CHOICE(struct policy_yaml_expect, compression, policy_yaml_compressions, "compression"),
    YAML_BOOLEAN(struct policy_yaml_expect, replies, "replies"),
};
static const struct yaml_shape expect_shape =
    YAML_SHAPE(struct policy_yaml_expect, expect_keys, "expect");

static const struct yaml_key test_keys[] = {
    YAML_TEXT(struct policy_yaml_test, name, "name", .required = true, .check = check_label,
        .free_text = true, .names_item = true),
    YAML_GROUP(struct policy_yaml_test, questions[POLICY_EXPORT], &export_question_shape, "export"),
    YAML_GROUP(struct policy_yaml_test, questions[POLICY_IMPORT], &import_question_shape, "import"),
    YAML_GROUP(struct policy_yaml_test, expect, &expect_shape, "expect", .required = true),
};
static const struct yaml_shape test_shape =
    YAML_SHAPE(struct policy_yaml_test, test_keys, "this test");

/* ---- Asserts ---- */

/* In an assert, a list alone is short for {any: list}. */
static const struct yaml_shape query_tags_shape =
    YAML_SHAPE(struct policy_yaml_match_tags, match_tags_keys, "tags",
        .shorthand = &match_tags_keys[POLICY_CONDITION_TAGS_ANY - POLICY_CONDITION_TAGS_ALL]);
static const struct yaml_shape query_resources_shape =
    YAML_SHAPE(struct policy_yaml_match_resources, match_resources_keys, "resources",
        .shorthand =
            &match_resources_keys[POLICY_CONDITION_RESOURCES_ANY - POLICY_CONDITION_RESOURCES_ALL]);
static const struct yaml_shape query_path_shape =
    YAML_SHAPE(struct policy_yaml_match_path, match_path_keys, "match.path");

#define QUERY_KEY(constant_, key_, attribute_, comparison_, member_)                               \
    OPERAND_##comparison_(struct policy_yaml_query, match.key_, #key_, check_##attribute_),
#define QUERY_GROUP(group_, ...)                                                                   \
    YAML_GROUP(struct policy_yaml_query, match.group_, &query_##group_##_shape, #group_),

#define PATTERN_KEYS(struct_)                                                                      \
    TEXTS(struct_, names[POLICY_FUNCTIONS], "function", .min = 1, .check = check_pattern),         \
        TEXTS(struct_, names[POLICY_TOPICS], "topic", .min = 1, .check = check_section_pattern),   \
        TEXTS(                                                                                     \
            struct_, names[POLICY_SERVICES], "service", .min = 1, .check = check_section_pattern)

static const struct yaml_key as_keys[] = {
    PATTERN_KEYS(struct policy_yaml_as),
    TEXTS(struct policy_yaml_as, except, "except", .min = 1, .check = check_pattern),
};
static const struct yaml_shape as_shape = YAML_SHAPE(struct policy_yaml_as, as_keys, "as");

/* clang-format off */
static const struct yaml_key query_keys[] = {
    PATTERN_KEYS(struct policy_yaml_query),
    TEXTS(struct policy_yaml_query, except, "except", .min = 1, .check = check_pattern),
    TEXTS(struct policy_yaml_query, match.function_ids, "function_id", .min = 1,
        .check = check_pattern),
    POLICY_CONDITION_TABLE(QUERY_KEY, QUERY_GROUP, POLICY_CONDITION_SKIP)
    YAML_GROUP(struct policy_yaml_query, as, &as_shape, "as"),
};
/* clang-format on */
static const struct yaml_shape query_shape =
    YAML_SHAPE(struct policy_yaml_query, query_keys, "this question");

static const struct yaml_key claim_keys[] = {
    YAML_GROUP(struct policy_yaml_claim, queries[POLICY_EXPORT], &query_shape, "export"),
    YAML_GROUP(struct policy_yaml_claim, queries[POLICY_IMPORT], &query_shape, "import"),
};
static const struct yaml_shape never_shape =
    YAML_SHAPE(struct policy_yaml_claim, claim_keys, "never");
static const struct yaml_shape always_shape =
    YAML_SHAPE(struct policy_yaml_claim, claim_keys, "always");

static const struct yaml_key assert_keys[] = {
    YAML_TEXT(struct policy_yaml_assert, name, "name", .check = check_label, .free_text = true,
        .names_item = true),
    YAML_GROUP(struct policy_yaml_assert, claims[POLICY_NEVER], &never_shape, "never"),
    YAML_GROUP(struct policy_yaml_assert, claims[POLICY_ALWAYS], &always_shape, "always"),
    TEXTS(struct policy_yaml_assert, only, "only", .min = 1, .check = check_label),
};
const struct yaml_shape policy_yaml_assert_shape =
    YAML_SHAPE(struct policy_yaml_assert, assert_keys, "this assert");

/* What a file and one that it includes have in common. */
#define SHARED_KEYS(import_shape_)                                                                 \
    YAML_NODE(struct policy_yaml_file, define, "define"),                                          \
        YAML_GROUP(struct policy_yaml_file, sections[POLICY_FUNCTIONS].sides[POLICY_EXPORT],       \
            &export_shape, "export"),                                                              \
        YAML_GROUP(struct policy_yaml_file, sections[POLICY_FUNCTIONS].sides[POLICY_IMPORT],       \
            (import_shape_), "import"),                                                            \
        YAML_GROUP(struct policy_yaml_file, sections[POLICY_TOPICS], &topics_shape, "topics"),     \
        YAML_GROUP(                                                                                \
            struct policy_yaml_file, sections[POLICY_SERVICES], &services_shape, "services"),      \
        YAML_GROUPS(struct policy_yaml_file, tests, test_count, &test_shape, "tests"),             \
        YAML_GROUPS(                                                                               \
            struct policy_yaml_file, asserts, assert_count, &policy_yaml_assert_shape, "assert")

#define INCLUDE_KEY                                                                                \
    TEXTS(struct policy_yaml_file, includes, "include", .min = 1, .max = POLICY_YAML_INCLUDES_MAX, \
        .check = check_include)

static const struct yaml_key includes_keys[] = { INCLUDE_KEY };
const struct yaml_shape policy_yaml_includes_shape =
    YAML_SHAPE(struct policy_yaml_file, includes_keys, "this policy");

static const struct yaml_key guard_keys[] = {
    YAML_PERCENT(struct policy_yaml_guard, withdraw_max_percent, "withdraw_max", .required = true),
};
static const struct yaml_shape guard_shape =
    YAML_SHAPE(struct policy_yaml_guard, guard_keys, "guard");

static const struct yaml_key file_keys[] = {
    YAML_TEXT(struct policy_yaml_file, name, "policy", .required = true, .check = check_id),
    YAML_TEXT(struct policy_yaml_file, federation, "federation", .check = check_label),
    TEXTS(struct policy_yaml_file, links, "links", .required = true, .min = 1,
        .max = POLICY_YAML_LINKS_MAX, .check = check_label),
    YAML_PAIRS(struct policy_yaml_file, link_federations, link_federation_count, "link_federations",
        .max = POLICY_YAML_LINKS_MAX, .check = check_label),
    YAML_GROUP(struct policy_yaml_file, guard, &guard_shape, "guard"),
    INCLUDE_KEY,
    SHARED_KEYS(&import_shape),
};
const struct yaml_shape policy_yaml_file_shape =
    YAML_SHAPE(struct policy_yaml_file, file_keys, "this policy");

static const struct yaml_key included_keys[] = { SHARED_KEYS(&included_import_shape) };
const struct yaml_shape policy_yaml_included_shape =
    YAML_SHAPE(struct policy_yaml_file, included_keys, "this included file");

bool
policy_yaml_holds_rules(const char *key)
{
    return strcmp(key, "export") == 0 || strcmp(key, "import") == 0 || strcmp(key, "topics") == 0 ||
           strcmp(key, "services") == 0;
}

const char *const policy_yaml_may_be_empty[] = { "define", "link_federations", "export",
    "export.rules", "import", "import.rules", "topics", "topics.export", "topics.export.rules",
    "topics.import", "topics.import.rules", "services", "services.export", "services.export.rules",
    "services.import", "services.import.rules", "tests", "assert", NULL };
