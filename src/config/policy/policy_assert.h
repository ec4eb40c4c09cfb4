/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_assert.h - the asserts in a policy file: what must hold for every function that there can be (docs/reference/policy.md).
 *
 * Proving them needs nothing but the policy and the time from which on they must hold.
 */
#ifndef CONFIG_POLICY_POLICY_ASSERT_H
#define CONFIG_POLICY_POLICY_ASSERT_H

#include "base/buf.h"
#include "config/yaml/yaml_errors.h"
#include "policy/policy_spelling.h"
#include "policy/prove/policy_prove.h"

struct policy_yaml;

struct policy_assertion {
    struct span
        name; /* as the file calls it, else as it is written: never: {export: {tags: [internal]}} */
    struct yaml_place place;
    struct policy_assert assert;
};

/* Where the policy stands: between its federation and those of its links, from `since` on. Borrows from the file. */
struct policy_border policy_assert_border(const struct policy_yaml *loaded, struct wall since);

/* One proof for each assert of a file, in order; they live in `arena`. NULL: no memory. */
MUST_CHECK struct policy_proof *policy_assert_prove(const struct policy_yaml *loaded,
    struct policy_cluster cluster, struct wall since, struct arena *arena);

/*
 * The example that breaks an assert in the words of `mpregctl policy explain FILE export`, with a space before each: " function=a.b
 * tags=x,y". What has its usual value is left out, as is the time when it is `since`. A shell takes them as they stand.
 */
void policy_assert_write_example(
    const struct policy_proof *proof, struct wall since, struct buf *out);

#endif
