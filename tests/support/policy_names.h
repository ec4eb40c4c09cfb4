/* SPDX-License-Identifier: Apache-2.0 */
/* policy_names.h - results of patterns, policies and proofs, for the messages of tests. */
#ifndef TESTS_SUPPORT_POLICY_NAMES_H
#define TESTS_SUPPORT_POLICY_NAMES_H

#include "policy/pattern.h"
#include "policy/pattern_search.h"
#include "policy/policy.h"
#include "policy/prove/policy_prove.h"

static inline const char *
pattern_result_name(enum pattern_result result)
{
    switch (result) {
    case PATTERN_OK:
        return "ok";
    case PATTERN_EMPTY:
        return "empty";
    case PATTERN_TOO_LONG:
        return "too_long";
    case PATTERN_BAD_TEXT:
        return "bad_text";
    case PATTERN_TOO_MANY_WILDCARDS:
        return "too_many_wildcards";
    case PATTERN_STAR_RUN:
        return "star_run";
    case PATTERN_BAD_CAPTURE:
        return "bad_capture";
    case PATTERN_DUPLICATE_CAPTURE:
        return "duplicate_capture";
    case PATTERN_STAR_IN_TEMPLATE:
        return "star_in_template";
    case PATTERN_NO_MEMORY:
        return "no_memory";
    }
    return "unknown";
}

static inline const char *
pattern_inclusion_name(enum pattern_answer inclusion)
{
    switch (inclusion) {
    case PATTERN_NOWHERE:
        return "included";
    case PATTERN_FOUND:
        return "not_included";
    case PATTERN_SEARCH_OVER:
        return "undecided";
    }
    return "unknown";
}

static inline const char *
pattern_overlap_name(enum pattern_answer overlap)
{
    switch (overlap) {
    case PATTERN_NOWHERE:
        return "disjoint";
    case PATTERN_FOUND:
        return "overlapping";
    case PATTERN_SEARCH_OVER:
        return "undecided";
    }
    return "unknown";
}

static inline const char *
pattern_answer_name(enum pattern_answer answer)
{
    switch (answer) {
    case PATTERN_FOUND:
        return "found";
    case PATTERN_NOWHERE:
        return "nowhere";
    case PATTERN_SEARCH_OVER:
        return "search_over";
    }
    return "unknown";
}

static inline const char *
policy_overlap_name(enum policy_overlap overlap)
{
    switch (overlap) {
    case POLICY_OVERLAP_PREFER_LOCAL:
        return "prefer_local";
    case POLICY_OVERLAP_FAILOVER:
        return "failover";
    case POLICY_OVERLAP_BALANCE:
        return "balance";
    }
    return "unknown";
}

static inline const char *
policy_result_name(enum policy_result result)
{
    switch (result) {
    case POLICY_OK:
        return "ok";
    case POLICY_DUPLICATE_ID:
        return "duplicate_id";
    case POLICY_MISSING_ID:
        return "missing_id";
    case POLICY_BAD_PATTERN:
        return "bad_pattern";
    case POLICY_BAD_TEMPLATE:
        return "bad_template";
    case POLICY_UNKNOWN_CAPTURE:
        return "unknown_capture";
    case POLICY_AMBIGUOUS_CAPTURE:
        return "ambiguous_capture";
    case POLICY_BAD_VERSION:
        return "bad_version";
    case POLICY_RESERVED_TAG:
        return "reserved_tag";
    case POLICY_NO_MEMORY:
        return "no_memory";
    }
    return "unknown";
}

static inline const char *
policy_claim_name(enum policy_claim claim)
{
    switch (claim) {
    case POLICY_NEVER:
        return "never";
    case POLICY_ALWAYS:
        return "always";
    case POLICY_ONLY:
        return "only";
    }
    return "unknown";
}

#endif
