/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_spelling.h - how export rules see a bare function that MPREG 0.3 advertises as `app.add`
 * (docs/reference/policy.md, "Names without a dot").
 *
 * The application wrote `add`, so that is the name in the advertisement, beside its `namespace`.
 *
 *   - A rejecting rule matches either spelling.
 *   - An accepting rule matches `add`. Only an *explicit* pattern, one that begins with `app.`,
 *     accepts `app.add`. So `*.list` never exports a private `list`.
 *   - A rule that rejects by an explicit pattern wins over an earlier one that accepts `add`.
 */
#ifndef POLICY_POLICY_SPELLING_H
#define POLICY_POLICY_SPELLING_H

#include "core/wire/spelling.h"
#include "policy/advertisement.h"

enum policy_names : uint8_t {
    POLICY_NAMES_UNKNOWN = 0,
    POLICY_NAMES_BARE,      /* as with MPREG 0.1 */
    POLICY_NAMES_QUALIFIED, /* as with MPREG 0.3 */
};

/* The cluster for which a policy is tested. If its names are unknown, a result of either version counts, and a difference is reported. */
struct policy_cluster {
    enum policy_names names;
    struct
        span namespace; /* of its servers of 0.3, present or future; empty: only 0.1 is considered */
};

static inline bool
policy_cluster_may_be_bare(struct policy_cluster cluster)
{
    return cluster.names != POLICY_NAMES_QUALIFIED;
}

static inline bool
policy_cluster_may_qualify(struct policy_cluster cluster)
{
    return cluster.names != POLICY_NAMES_BARE && cluster.namespace.size > 0;
}

static inline bool
policy_pattern_is_explicit(struct span pattern, struct span namespace)
{
    return pattern.size > namespace.size && span_starts_with(pattern, namespace) &&
           pattern.data[namespace.size] == '.';
}

/* The advertisement as its server spells it. The name is in `room`. */
static inline struct advertisement
policy_qualify(const struct advertisement *bare, struct spelling_room *room)
{
    struct advertisement qualified = *bare;
    qualified.identity = spelling_rename(
        &bare->identity, spelling_qualified(bare->namespace, bare->identity.name, room));
    qualified.namespace = SPAN_NONE;
    return qualified;
}

/*
 * What export rules see of a function that an application has registered under the name in `written`,
 * on a server with this namespace. An empty namespace stands for MPREG 0.1.
 */
static inline struct advertisement
policy_as_registered(const struct advertisement *written, struct span namespace)
{
    struct advertisement seen = *written;
    const struct span bare = spelling_bare(namespace, written->identity.name);
    if (written->path.count <= 1 && spelling_is_bare(bare)) {
        seen.identity = spelling_rename(&written->identity, bare);
        seen.namespace = namespace;
    }
    return seen;
}

#endif
