/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_set.h - the policies of a whole bridge: files, and which of them each link obeys.
 *
 * A set is put together file by file, checked against the bridge's links, and does not change any more then. Sets
 * share files: where one file is replaced, the others go over into the next set.
 */
#ifndef CONFIG_POLICY_POLICY_SET_H
#define CONFIG_POLICY_POLICY_SET_H

#include "config/policy/policy_file.h"
#include "core/limits.h"

struct policy_set_link {
    const char *name; /* NULL: it has none, which is reported elsewhere */
    const char *federation;
};

/* What the files are checked against. Lives as long as the sets. */
struct policy_set_bridge {
    const char *file;       /* the bridge's configuration, for messages */
    const char *federation; /* NULL: not known */
    struct policy_set_link links[RIB_LINKS_MAX];
    size_t link_count;
};

struct policy_set {
    const struct policy_set_bridge *bridge;
    struct policy_file *files[RIB_LINKS_MAX];
    size_t file_count;
    struct policy_file *of_link[RIB_LINKS_MAX]; /* NULL: nothing passes */
    struct yaml_place places[RIB_LINKS_MAX];    /* where the link is named */
};

/* An empty one. */
void policy_set_init(struct policy_set *set, const struct policy_set_bridge *bridge);
void policy_set_destroy(struct policy_set *set);

/* Holds the file. What speaks against it is in `errors`. */
void policy_set_add(struct policy_set *set, struct policy_file *file, struct yaml_errors *errors);

/* Give a file, or NULL, to a link that has no policy in this set, without checks. */
void policy_set_assign(struct policy_set *set, size_t link, struct policy_file *file);

/* Links that have no policy get the one that they have in the other set. */
void policy_set_inherit(struct policy_set *set, const struct policy_set *other);

/* For the links of `current`: what `old` says of them. Links that are younger than `old` keep their policy. */
void policy_set_restore(
    struct policy_set *set, const struct policy_set *old, const struct policy_set *current);

/*
 * Whether the set has the link at this index of `bridge`. A link is its name and federation, whatever its index in the set.
 * *file is its policy there, or NULL.
 */
bool policy_set_find(const struct policy_set *set, const struct policy_set_bridge *bridge,
    size_t link, struct policy_file **file);

/* Whether `other` has this link of `set` too, with a policy of the same text. True of an unused index. */
bool policy_set_agrees(const struct policy_set *other, const struct policy_set *set, size_t link);

/*
 * Set the empty *result to `known`, but with the files from disk that now have the text which
 * `wanted` has for their links. It stays empty if there is none. Loaded files go into `files`.
 */
void policy_set_reread(struct policy_set *result, const struct policy_set *known,
    const struct policy_set *wanted, struct list *files);

/* The memory of its files. */
size_t policy_set_size(const struct policy_set *set);

/* The same files: another set that holds them. */
void policy_set_copy(struct policy_set *set, const struct policy_set *from);

/* One a link; `policies` has room for them. They live as long as the set, or as somebody else holds them. */
void policy_set_policies(const struct policy_set *set, struct policy **policies);

#endif
