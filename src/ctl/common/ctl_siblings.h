/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_siblings.h - all bridges of a federation, reached through one of them. A `bridge` is an item of /v1/siblings. */
#ifndef CTL_COMMON_CTL_SIBLINGS_H
#define CTL_COMMON_CTL_SIBLINGS_H

#include "admin/common/expected_siblings.h"
#include "ctl/common/ctl_http.h"

/* Append, each with an error, the expected siblings that the first of `bridges` does not know. */
void ctl_siblings_add_unmet(const char *config_file, json_t *bridges);

/* The bridge that is asked, followed by its known and expected siblings. NULL: reported. */
MUST_CHECK json_t *ctl_siblings_list(const struct ctl *ctl);

/* Remove the members that siblings exchange, and that are not part of a command's JSON output. */
void ctl_siblings_trim(json_t *bridge);

/*
 * Call `show` once. With --all it has ctl->bridges; those that could not be asked are named afterwards, and the exit code
 * is APP_DIFFERENT.
 */
int ctl_siblings_show(struct ctl *ctl, int (*show)(struct ctl *ctl, void *owner), void *owner);

/*
 * Call `show` for each bridge, with a `ctl` that asks it, and below its name. `show` returns its
 * JSON output, an object with only an `error`, or NULL if the bridge has not answered. Returns the
 * exit code.
 */
int ctl_siblings_show_each(
    const struct ctl *ctl, json_t *(*show)(struct ctl *ctl, void *owner), void *owner);

/* As ctl_get(), from one bridge. NULL: reported, or noted in the member "error" of `bridge`. */
MUST_CHECK json_t *ctl_siblings_get(
    const struct ctl *ctl, json_t *bridge, const char *path, const char *query);

/* The same for ctl_post(). */
MUST_CHECK json_t *ctl_siblings_post(
    const struct ctl *ctl, json_t *bridge, const char *path, json_t *body);

/*
 * As ctl_get(). With ctl->bridges the lists of all their answers are joined, each item gets the member "bridge", and the
 * answer lists them in "bridges".
 */
MUST_CHECK json_t *ctl_gather(const struct ctl *ctl, const char *path, const char *query);

/* Let the bridge forget a sibling of this name. false: reported. */
MUST_CHECK bool ctl_siblings_forget(const struct ctl *ctl, const char *name);

#endif
