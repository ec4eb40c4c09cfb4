/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy.h - what may cross a border, under which name: ordered rules, first match wins, default
 * deny (docs/reference/policy.md).
 *
 * A policy is compiled once from a plain description (struct policy_source, filled by the YAML
 * loader or by a test) into an immutable thing; evaluating it has no side effect. Several links may
 * share one policy: it is counted who holds it.
 */
#ifndef POLICY_POLICY_H
#define POLICY_POLICY_H

#include <stdint.h>

#include "base/arena.h"
#include "base/instant.h"
#include "core/wire/dialect.h"
#include "policy/advertisement.h"
#include "policy/policy_actions.h"

enum policy_direction {
    POLICY_EXPORT = 0, /* from our cluster to a link */
    POLICY_IMPORT,     /* from a link to our cluster */
};

/* The kind of name that rules judge. Topics and services each have a section, which is a policy of its own. */
enum policy_subject {
    POLICY_FUNCTIONS = 0,
    POLICY_TOPICS,
    POLICY_SERVICES, /* named `name.namespace` */
};
#define POLICY_SUBJECT_COUNT (POLICY_SERVICES + 1)

enum policy_action {
    POLICY_REJECT = 0,
    POLICY_ACCEPT,
};

/* A condition on a set of texts; an empty list is no condition. */
struct policy_set_match {
    struct text_list all;
    struct text_list any;
    struct text_list none;
};

struct policy_rename {
    struct span from;
    struct span to;
};

/* What of a link's table is limited. It is counted before the rules, so no rule changes it. */
enum policy_limit_kind {
    POLICY_LIMIT_FUNCTIONS = 0,
    POLICY_LIMIT_BYTES, /* what they take as they came; what rules make of them is not in it */
};
#define POLICY_LIMIT_KIND_COUNT (POLICY_LIMIT_BYTES + 1)

/* What happens when more comes over a link than its import policy foresees. */
enum policy_limit_action {
    POLICY_LIMIT_WARN = 0, /* it comes in; it is said */
    POLICY_LIMIT_BLOCK,    /* what is beyond it is rejected */
    POLICY_LIMIT_RESTART,  /* the session ends, and begins again after a pause */
    POLICY_LIMIT_DISABLE,  /* the session ends, until the policy changes or an operator says so */
};

struct policy_table_limit {
    uint64_t max; /* 0: none */
    enum policy_limit_action action;
};

/* Announcements and withdrawals together. Beyond it the link is not read for a while: nothing is lost. */
struct policy_update_limit {
    uint64_t rate; /* in `rate_per_ns` */
    uint64_t rate_per_ns;
    uint64_t burst; /* at once after a pause; 0: what a second allows, at least 1 */
};

/* What may come over a link. 0: no limit of this kind. */
struct policy_import_limits {
    struct policy_table_limit table[POLICY_LIMIT_KIND_COUNT];
    struct policy_update_limit updates;
    uint64_t
        name_size; /* bytes of a name, an id or a tag; longer ones are rejected, no rule is asked */
};

/* What the far side is told of how many of its functions were accepted, and by which rules the others were not. */
enum policy_report {
    POLICY_REPORT_COUNTS = 0,
    POLICY_REPORT_NONE,
    POLICY_REPORT_NAMES, /* and which */
};

/* When the cluster itself serves a name that is imported. */
enum policy_overlap {
    POLICY_OVERLAP_PREFER_LOCAL = 0, /* not offered while the cluster knows of one of its own */
    POLICY_OVERLAP_FAILOVER, /* offered while none of the cluster's own providers is connected */
    POLICY_OVERLAP_BALANCE,  /* always offered, beside them */
};

/* An import's share of the calls among those of its health and preference. 0: none while another of them has a weight. */
#define POLICY_WEIGHT_DEFAULT 100u
#define POLICY_WEIGHT_MAX     1000u

/* The rules whose `valid` says nothing hold for ever. */
#define POLICY_VALID_FROM_EVER ((struct wall){ .ns = INT64_MIN })
#define POLICY_VALID_FOR_EVER  ((struct wall){ .ns = INT64_MAX })

/*
 * One rule as it was written. Empty texts and lists are absent keys. In a section, `functions` and `set_function` hold the
 * patterns and the template of the topic or service, and `limits.args_size` is the size of a publication.
 */
struct policy_rule_source {
    struct span id;
    const char *file; /* with line and column, its place for messages; NULL: none */
    uint32_t line;
    uint32_t column;
    struct text_list functions;    /* patterns, one of which must match; empty: any name */
    struct text_list function_ids; /* likewise */
    /* From here to `path_excludes`: one operand for each row of the table in policy_condition.h. */
    struct span version; /* constraint */
    struct policy_set_match tags;
    struct policy_set_match resources;
    struct text_list scopes;
    struct text_list origins;
    struct text_list spec_digests;
    bool has_max_hops;
    uint32_t max_hops; /* federations passed so far, at most */
    struct text_list path_includes;
    struct text_list path_excludes;
    bool has_valid_from; /* matches only from then on */
    struct wall valid_from;
    bool has_valid_until; /* matches only before then */
    struct wall valid_until;
    /*
     * Export, accept: it also matches what was imported from another federation. Without it an accept
     * rule of an export matches only what our own cluster serves (advertisement path of one).
     */
    bool transit;
    POLICY_ACTION_TABLE(POLICY_ACTION_MEMBER)
    /* Rewrites of an accepted advertisement. */
    struct span set_function;    /* template */
    struct span set_function_id; /* template; may use captures of function_ids too */
    struct span set_scope;
    struct text_list add_tags;
    struct text_list remove_tags;
    const struct policy_rename *rename_resources;
    uint32_t rename_resource_count;
    struct text_list add_resources; /* after the renames */
    bool has_cost;
    uint32_t cost;
    bool has_preference;
    uint32_t preference;
    bool has_weight;
    uint32_t weight; /* import; <= POLICY_WEIGHT_MAX */
    uint64_t ttl_ns; /* 0: kept; else the most it may be */
    enum policy_action action;
    struct span reason; /* of a reject, for people */
};

struct policy_source {
    struct span name;
    enum policy_subject subject;
    const struct policy_source
        *sections[POLICY_SUBJECT_COUNT];       /* NULL: none, as for POLICY_FUNCTIONS */
    const struct policy_rule_source *rules[2]; /* by enum policy_direction */
    uint32_t rule_count[2];
    struct policy_import_limits import_limits;
    enum policy_overlap overlap; /* of import */
    enum policy_report report;   /* likewise */
    bool has_withdraw_max;
    uint32_t withdraw_max_percent; /* of a reload; see struct policy_settings */
};

enum policy_result {
    POLICY_OK = 0,
    POLICY_DUPLICATE_ID,
    POLICY_MISSING_ID,
    POLICY_BAD_PATTERN,
    POLICY_BAD_TEMPLATE,
    POLICY_UNKNOWN_CAPTURE, /* a template uses a capture that not every pattern of the rule has */
    POLICY_AMBIGUOUS_CAPTURE, /* patterns of names and of ids capture what the template of the id uses */
    POLICY_BAD_VERSION,
    POLICY_RESERVED_TAG, /* tags under ADVERTISEMENT_TAG_RESERVED are not for policies */
    POLICY_NO_MEMORY,
};

struct policy_fault {
    enum policy_result result;
    enum policy_subject subject;
    enum policy_direction direction;
    uint32_t rule;    /* index of the rule */
    struct span text; /* what was wrong: borrows from the source */
};

struct policy;

/*
 * Compile; copies all it needs into memory of `mem`, which must outlive it. The caller holds it.
 * NULL: *fault says what and where (the first fault; the loader checks texts before).
 */
MUST_CHECK struct policy *policy_create(
    const struct policy_source *source, struct mem *mem, struct policy_fault *fault);
/* One more holds it. Returns it; NULL is nobody's. */
struct policy *policy_ref(struct policy *policy);
/* One less; the last one frees it. NULL is allowed. */
void policy_unref(struct policy *policy);
uint32_t policy_holders(const struct policy *policy);

/* Lives as long as `policy`. NULL: `policy` is NULL or has no such section. POLICY_FUNCTIONS gives the policy itself. */
const struct policy *policy_section(const struct policy *policy, enum policy_subject subject);
/* The same for a source, but a missing section is one without rules. */
const struct policy_source *policy_source_section(
    const struct policy_source *source, enum policy_subject subject);

struct span policy_name(const struct policy *policy);
uint32_t policy_rule_count(const struct policy *policy, enum policy_direction direction);
/* Lives as long as the policy. Of POLICY_NO_RULE: "default". */
struct span policy_rule_id(
    const struct policy *policy, enum policy_direction direction, uint32_t rule);

/* Never NULL. Lives as long as the policy. */
const struct policy_actions *policy_rule_actions(
    const struct policy *policy, enum policy_direction direction, uint32_t rule);

/* NULL: none. Lives as long as the policy. */
const struct policy_call_limits *policy_rule_limits(
    const struct policy *policy, enum policy_direction direction, uint32_t rule);

/* Zeroed: the rule has no `keep`. */
struct policy_keep policy_rule_keep(
    const struct policy *section, enum policy_direction direction, uint32_t rule);

/* The header that an import rule has the bridge set to a publication's origin; empty: none. Lives as long as the policy. */
struct span policy_rule_origin_header(const struct policy *section, uint32_t rule);

/* Whether a rule of a section gives another name to what it accepts. */
bool policy_rule_renames(
    const struct policy *section, enum policy_direction direction, uint32_t rule);

/* Whether this export rule accepts and has `transit`. */
bool policy_rule_passes_through(const struct policy *section, uint32_t rule);

/*
 * Whether a rule of a section accepts, and its `transit` and its conditions on origin and path hold for this path. Of the earlier
 * rules, only one counts that rejects all names on this path. The path is as in struct policy_item.
 */
bool policy_rule_admits_path(const struct policy *section, enum policy_direction direction,
    uint32_t rule, const struct text_list *path);

/* NULL: the rule has no `cache`. Lives as long as the policy. */
const struct policy_cache *policy_rule_cache(
    const struct policy *policy, enum policy_direction direction, uint32_t rule);

/* What holds for a policy as a whole. */
struct policy_settings {
    struct policy_import_limits import_limits;
    enum policy_overlap overlap;
    enum policy_report report;
    uint32_t withdraw_max_percent; /* of functions that an unforced reload may remove */
    bool has_purge_topics;         /* some rule has cache.purge_on */
    bool tests_classes[2]; /* by direction: some rule matches on tags, scope or spec_digest */
    bool passes_through;   /* some rule of its export accepts what other federations serve */
    enum route_freedom
        route_freedom; /* the parts of a route, path and origin, that no rule matches on */
};
/* Lives as long as the policy. A NULL policy has no limits, and allows no transit. */
const struct policy_settings *policy_settings(const struct policy *policy);

/* Within it no rule begins or ceases to be valid: verdicts of one time in it hold at all others. */
struct policy_period {
    struct wall from;
    struct wall until; /* not in it */
};

/* The longest such period that `at` lies in, for the policy and its sections. Costs as much as they have times in `valid` keys. */
struct policy_period policy_period(const struct policy *policy, struct wall at);

#define POLICY_NO_RULE UINT32_MAX

/* The rule id in the verdict on a name that no policy can let pass. Its rule is POLICY_NO_RULE. */
#define POLICY_RESERVED_ID "reserved"

/* The servers' own functions and topics, and the topics on which bridges receive replies. */
static inline bool
policy_is_reserved(enum policy_subject subject, struct span name)
{
    return (subject != POLICY_SERVICES && dialect_is_reserved(name)) ||
           (subject == POLICY_TOPICS && span_starts_with(name, SPAN("reply.mpreg-bridge.")));
}

struct policy_verdict {
    enum policy_action action;
    uint32_t rule;       /* the one that matched; POLICY_NO_RULE: none did, the default denies */
    struct span rule_id; /* "default" when none matched; lives as long as the policy */
    struct span reason;  /* of a reject; lives as long as the policy */
    uint32_t retries;    /* POLICY_ACCEPT: of the rule, as below */
    bool merge; /* POLICY_ACCEPT: others may have the name it makes (policy_rule_source.merge) */
    struct advertisement out; /* POLICY_ACCEPT: rewritten; borrows from the input and the arena */
    uint32_t weight;          /* POLICY_ACCEPT: of the rule */
    bool has_weight;          /* POLICY_ACCEPT: the rule writes it */
    bool has_preference;      /* POLICY_ACCEPT: likewise */
    bool uncompressed;        /* POLICY_ACCEPT: of the rule */
    bool replies;             /* POLICY_ACCEPT: of the rule */
};

enum policy_evaluation {
    POLICY_EVALUATED = 0,
    POLICY_OUT_OF_MEMORY, /* the arena is full; *verdict is a reject */
    POLICY_NAME_TOO_LONG, /* a template made a name above NAME_SIZE_MAX; *verdict is a reject */
};

/*
 * Judge one advertisement. When the function is renamed and no set_function_id is given, the id
 * becomes the new name, so that name and id stay 1:1 in the receiving cluster (cluster-protocol.md 4.2).
 * A function with a namespace has two spellings (policy_spelling.h). `mpreg` and `mpreg.**` are denied before and after a rename.
 * Tags under ADVERTISEMENT_TAG_RESERVED are dropped on export. `at` is the time that rules must be valid at.
 * A section evaluates only name, origin and path. A NULL policy denies.
 */
MUST_CHECK enum policy_evaluation policy_evaluate(const struct policy *policy,
    enum policy_direction direction, const struct advertisement *advertisement, struct wall at,
    struct arena *arena, struct policy_verdict *verdict);

/* A topic or a service, and the federations that it has passed. */
struct policy_item {
    struct span name;
    /* The origin first. It ends with the partner on import, and with the own federation on export. NULL: local, and without an origin. */
    const struct text_list *path;
};

/*
 * Judge a topic or service by its section; NULL denies. Only a rename takes memory. The topics `mpreg`, `mpreg.**` and
 * `reply.mpreg-bridge.**` are denied before and after a rename. An accepted service has a name, a dot and a namespace.
 */
MUST_CHECK enum policy_evaluation policy_evaluate_item(const struct policy *section,
    enum policy_direction direction, struct policy_item item, struct wall at, struct arena *arena,
    struct policy_verdict *verdict);

/* The same without a path: no rule matches that requires an origin or a federation on the path. */
MUST_CHECK enum policy_evaluation policy_evaluate_name(const struct policy *section,
    enum policy_direction direction, struct span name, struct wall at, struct arena *arena,
    struct policy_verdict *verdict);

/* Whether the first rule that has this function's name looks at nothing else, so that all functions of that name get its verdict. */
bool policy_goes_by_name(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *named);

enum policy_topic_side {
    POLICY_TOPICS_MATCHED = 0,
    POLICY_TOPICS_RESULTING,
};

/*
 * MPREG subscription patterns that cover every name which a rule matches, or makes. They may cover more: a segment with a
 * wildcard becomes `*`, or `#` if the wildcard can take dots. A rejecting rule has none. They live in `arena`. false: no memory.
 */
MUST_CHECK bool policy_rule_topics(const struct policy *section, enum policy_direction direction,
    uint32_t rule, enum policy_topic_side side, struct arena *arena, struct text_list *patterns);

/*
 * The same for the names that the rule matches and turns into a topic of the subscription pattern `wanted`. They cover no more
 * than those of POLICY_TOPICS_MATCHED.
 */
MUST_CHECK bool policy_rule_topics_for(const struct policy *section,
    enum policy_direction direction, uint32_t rule, struct span wanted, struct arena *arena,
    struct text_list *patterns);

/* The first time after `at` when a rule that matches the advertisement begins or ends; else POLICY_VALID_FOR_EVER. */
struct wall policy_next_change(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *advertisement, struct wall at);

/* "topics", as the section is called, and "topic", as its rules call the name. */
const char *policy_subject_name(enum policy_subject subject);
const char *policy_subject_noun(enum policy_subject subject);
/* Where rules stand in a file: "export", "topics.import". */
const char *policy_side_name(enum policy_subject subject, enum policy_direction direction);
const char *policy_limit_kind_name(enum policy_limit_kind kind);
const char *policy_limit_action_name(enum policy_limit_action action);
const char *policy_report_name(enum policy_report report);

#endif
