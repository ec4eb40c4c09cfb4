/* SPDX-License-Identifier: Apache-2.0 */
/* pattern_near.h - whether a pattern would match a name but for a slip of its author. */
#ifndef POLICY_PATTERN_NEAR_H
#define POLICY_PATTERN_NEAR_H

#include "policy/pattern.h"

/*
 * Case and the kind of separator (. _ - / :) are ignored, every wildcard may cover dots, and "a.**" and "a" cover both
 * `a` and `a.b`. A pattern with at least five literal bytes may also have one of them added, lost, replaced or swapped.
 * `pattern` is its source text.
 */
bool pattern_is_near(struct span pattern, struct span name);

/*
 * A list of names in which a search visits only those that begin like its pattern. So a pattern that begins with a wildcard
 * still visits all. The caller numbers the names, and a search gives the lowest number of those that it finds.
 */
struct pattern_name {
    struct span text;
    size_t number;
};

struct pattern_names {
    const void **items; /* each a struct pattern_name */
    size_t count;
};

#define PATTERN_NO_NAME SIZE_MAX

/* Prepare the list for searches. It drops the repeats of a text. */
void pattern_names_sort(struct pattern_names *names);

size_t pattern_names_find_equal(struct pattern_names names, struct span text);
size_t pattern_names_find_match(struct pattern_names names, const struct pattern *pattern);
size_t pattern_names_find_near(struct pattern_names names, struct span pattern);

#endif
