/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prove_parts.h - demands on an advertisement, and one that meets them.
 *
 * Private to this folder. The demands on one part of it do not touch the other parts, so each part is solved
 * for itself, and only when there is a new demand on it.
 *
 * An advertisement may be judged several times in a row, by an export, the import behind it and so on: these are the
 * steps. What a step sees is what the steps before it made. All demands are on the advertisement as it was at first; a view
 * says what has become of it, so that a demand on what a step sees can be taken back to there.
 */
#ifndef POLICY_PROVE_PROVE_PARTS_H
#define POLICY_PROVE_PROVE_PARTS_H

#include "core/wire/version_range.h"
#include "policy/policy_made.h"
#include "policy/policy_rules.h"
#include "policy/prove/policy_prove.h"

/* Judgements in a row: two for each border, of two chains that are compared. */
#define PROVE_STEPS_MAX 20u

/*
 * Each value of enum policy_attribute is also a part. Only the attributes that need special code are named here; the others
 * are solved by their type, which assumes that no rule rewrites them.
 */
enum prove_part {
    PROVE_VERSION = POLICY_ATTRIBUTE_VERSION,
    PROVE_TAGS = POLICY_ATTRIBUTE_TAGS,
    PROVE_RESOURCES = POLICY_ATTRIBUTE_RESOURCES,
    PROVE_SCOPE = POLICY_ATTRIBUTE_SCOPE,
    PROVE_PATH = POLICY_ATTRIBUTE_PATH, /* and the origin */
    PROVE_TIME = POLICY_ATTRIBUTE_COUNT,
    PROVE_NAME,
    PROVE_ID, /* behind the name, whose it is where nothing else is demanded */
    PROVE_PART_COUNT,
};

enum prove_demand_kind {
    PROVE_MATCHES = 0, /* name, id: the one pattern */
    PROVE_MATCHES_NOT, /* name, id: none of the patterns */
    PROVE_HAS_ALL,     /* tags, resources, path */
    PROVE_HAS_ANY,     /* likewise */
    PROVE_HAS_NONE,    /* likewise */
    PROVE_IS_ONE,      /* scope, spec; path: the origin */
    PROVE_IS_NONE,     /* likewise */
    PROVE_COUNT,       /* path: how many federations */
    PROVE_VERSIONS,
    PROVE_PERIOD,
};

struct prove_demand {
    enum prove_demand_kind kind;
    enum prove_part part;
    const struct prove_demand *next; /* of the same part */
    struct policy_patterns patterns;
    struct span before; /* name: what stands around x, see struct prove_case */
    struct span behind;
    struct text_list texts;
    uint32_t count_min;
    uint32_t count_max;
    struct version_range versions;
    struct policy_period period;
};

enum prove_text_kind {
    PROVE_TEXT_AROUND = 0, /* before + x + behind */
    PROVE_TEXT_FIXED,      /* `before` */
    PROVE_TEXT_LOST,       /* something that `pattern` matches; NULL: anything */
};

/* A name or an id as a step sees it. */
struct prove_text {
    enum prove_text_kind kind;
    struct span before;
    struct span behind;
    const struct pattern *pattern;
};

/* What a step did to what it accepted. */
struct prove_change {
    const struct prove_change *earlier;
    const struct policy_rewrites *rewrites;
    enum policy_direction direction;
};

/* What a step sees. */
struct prove_view {
    struct prove_text name;
    bool has_own_id; /* as it was at first */
    struct prove_text id;
    const struct prove_change *changes;
};

/* Plain: copied with all that is demanded so far, and then demanded more of. */
struct prove_case {
    const struct prove_demand *demands[PROVE_PART_COUNT];
    uint32_t unsolved;  /* bits by enum prove_part */
    struct span before; /* the name is before + x + behind, and x is looked for */
    struct span behind;
    struct prove_view views[PROVE_STEPS_MAX + 1]; /* by step; the last is what comes out */
    uint32_t view_count;
    uint32_t passed_over;    /* names, see POLICY_PROVE_NAMES_MAX */
    struct advertisement in; /* meets the demands on the parts that were solved */
    struct wall at;
};

enum prove_fit {
    PROVE_MET = 0,
    PROVE_CONTRADICTION, /* nothing meets the demands */
    PROVE_DOUBTFUL,      /* prover->doubt says why */
};

/* One judgement. */
struct prove_step {
    const struct policy *policy;
    enum policy_direction direction;
    struct text_list path; /* that it sees, the origin first; none: that of the example */
    uint32_t target;       /* the rule that should decide; POLICY_NO_RULE: the default */
    bool restarts;         /* it begins a second chain, so it sees the example as it was at first */
};

struct prover {
    enum policy_subject subject;
    const struct policy_border *border;
    struct prove_step steps[PROVE_STEPS_MAX];
    uint32_t step_count;
    struct arena arena;   /* demands and examples */
    struct arena scratch; /* one solving */
    enum prove_doubt doubt;
    uint32_t examples; /* that were judged so far */
};

/* One where nothing is demanded yet, with an example. false: no memory, and there is doubt. */
MUST_CHECK bool prove_begin(struct prover *prover, struct prove_case *proven);

/* One more demand on the advertisement as it was at first, of which the case keeps a copy. false: likewise. */
MUST_CHECK bool prove_demand(
    struct prover *prover, struct prove_case *proven, const struct prove_demand *demand);

/* Find an example that meets the demands on all parts on which there are new ones. */
MUST_CHECK enum prove_fit prove_solve(struct prover *prover, struct prove_case *proven);

/* The parts that have files of their own. */
MUST_CHECK enum prove_fit prove_solve_name(struct prover *prover, struct prove_case *proven);
MUST_CHECK enum prove_fit prove_solve_id(struct prover *prover, struct prove_case *proven);
MUST_CHECK enum prove_fit prove_solve_path(struct prover *prover, struct prove_case *proven);

/* Not this very name. false: as prove_demand(). */
MUST_CHECK bool prove_pass_over(struct prover *prover, struct prove_case *proven, struct span name);

/* The pattern of one name, which may be longer than a pattern that is written. */
struct pattern prove_literal(struct span name);

/* A text that is in none of the demands on a part, nor in `others`. .data NULL: no memory, and there is doubt. */
MUST_CHECK struct span prove_fresh_text(
    struct prover *prover, const struct prove_demand *demands, const struct text_list *others);

/* The doubt is the first one. Returns PROVE_DOUBTFUL. */
enum prove_fit prove_doubt(struct prover *prover, enum prove_doubt doubt);

/* No text begins, or ends, as both patterns do. */
bool prove_patterns_apart(const struct pattern *a, const struct pattern *b);

/* Patterns of the names that a section refuses whatever its rules say. Functions have none. */
struct text_list prove_barred_names(enum policy_subject subject);

/* A policy whose only rule accepts what the query's conditions match. NULL: no memory. */
struct policy *prove_create_question(
    const struct policy_query *query, enum policy_direction direction, struct mem *mem);

/* Narrows a question beyond what an assert can say. */
struct prove_bounds {
    uint32_t path_min; /* federations on the path; 0: any number */
    uint32_t path_max;
    const struct policy_rule *also; /* must match too, by its first patterns; or NULL */
    bool
        *accepts; /* as in policy_find_accepting(): the proof is then never PROVE_BROKEN; or NULL */
};
/* policy_prove() for an assert about functions that is not POLICY_ONLY. */
void prove_functions(const struct policy *policy, const struct policy_assert *assert,
    const struct policy_border *border, const struct prove_bounds *bounds, struct arena *arena,
    struct policy_proof *proof);

/* Patterns of the names that dialect_is_reserved() takes. */
struct text_list prove_reserved_functions(void);

/* Copies in memory that stays. false: no memory. */
MUST_CHECK bool prove_keep_text(struct arena *arena, struct span *text);
MUST_CHECK bool prove_keep(struct arena *arena, struct advertisement *advertisement);

static inline bool
prove_is_forbidden(const struct prove_demand *demands, struct span text)
{
    bool forbidden = false;
    for (; demands != NULL && !forbidden; demands = demands->next) {
        forbidden = demands->kind == PROVE_HAS_NONE && text_list_has(&demands->texts, text);
    }
    return forbidden;
}

static inline bool
prove_may_be(const struct prove_demand *demands, struct span text)
{
    bool right = true;
    for (; demands != NULL && right; demands = demands->next) {
        bool listed = text_list_has(&demands->texts, text);
        right = (demands->kind != PROVE_IS_ONE || listed) &&
                (demands->kind != PROVE_IS_NONE || !listed);
    }
    return right;
}

/* ---- prove_view.c: what steps made of an advertisement, and demands taken back through that ---- */

/*
 * Demand something of what step `view` sees (the number of steps: of what comes out). Not solved.
 *
 * PROVE_MET: it is demanded, or is so anyway. Where a rename cannot be followed it may not be so all the same.
 */
MUST_CHECK enum prove_fit prove_require(struct prover *prover, struct prove_case *proven,
    uint32_t view, const struct prove_demand *demand);

/* The patterns of a rule at these places are the first that match the name and the id that a step sees; as prove_require(). */
MUST_CHECK enum prove_fit prove_match(struct prover *prover, struct prove_case *proven,
    uint32_t view, const struct policy_rule *rule, const uint32_t places[2]);

/*
 * The rule that a step is to accept by, when the patterns at these places are the first to match; both may be 0 when the rule
 * has none. What comes out of it is the next view.
 *
 * PROVE_CONTRADICTION: it cannot match the name.
 */
MUST_CHECK enum prove_fit prove_accept(struct prover *prover, struct prove_case *proven,
    const struct policy_rule *rule, const uint32_t places[2]);

/* Patterns to choose among; one, for a condition that is not there. */
uint32_t prove_choices(const struct policy_patterns *patterns);

/* ---- prove_rules.c: the conditions of a rule as demands, and the ways not to fulfil them ---- */

/* All conditions but those on name and id, of what a step sees. Not solved. */
MUST_CHECK enum prove_fit prove_fulfil(struct prover *prover, struct prove_case *proven,
    uint32_t view, const struct policy_rule *rule);

struct prove_demands {
    struct prove_demand *items;
    uint32_t count;
};

/*
 * The ways in which a rule does not match, each one demand on what a step sees. They live in the prover's arena. false: no
 * memory, and there is doubt.
 */
MUST_CHECK bool prove_escapes_of(struct prover *prover, const struct policy_rule *rule,
    enum policy_direction direction, struct prove_demands *escapes);

/* ---- prove_apart.c: rules that need no search ---- */

/* No function has the tags, or the resources, that both rules demand. */
bool prove_sets_apart(const struct policy_rule *a, const struct policy_rule *b);

/* No text is matched by the patterns at these places. A list without patterns matches everything. */
bool prove_places_apart(const struct policy_patterns *a, uint32_t a_place,
    const struct policy_patterns *b, uint32_t b_place);

/* Of the names that the rule's pattern at `place` matches, it makes none that `patterns` match. */
bool prove_made_apart(
    const struct policy_patterns *patterns, const struct policy_rule *rule, uint32_t place);

/* ---- prove_search.c: from one example to the next, until one is judged as wanted ---- */

/* What all steps said of an example. What is in the verdicts lives until the scratch memory is reset. */
struct prove_trail {
    struct policy_verdict verdicts[PROVE_STEPS_MAX];
    uint32_t count; /* of steps that were asked: the last one rejects, or is the last of all */
};

struct prove_search {
    struct prover *prover;
    /* The verdicts are what is wanted. Called for every example. */
    bool (*is_wanted)(void *host, const struct prove_case *proven, const struct prove_trail *trail);
    void *host;
    bool found;
};

/*
 * The case meets its demands. Search on from there: by demanding that rules before the targets do not match, where they
 * do. What is wanted is looked for until it is found or there is nothing left; prover->doubt is set where it could not be looked.
 */
void prove_search(struct prove_search *search, struct prove_case *proven);

/* Judge the case's example by all steps. false: no memory, and there is doubt. */
MUST_CHECK bool prove_judge(
    struct prover *prover, const struct prove_case *proven, struct prove_trail *trail);

#endif
