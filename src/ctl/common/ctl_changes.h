/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_changes.h - the changes of one command to files and folders, and undoing them. Functions that return false have reported why. */
#ifndef CTL_SETUP_CTL_CHANGES_H
#define CTL_SETUP_CTL_CHANGES_H

#include <sys/types.h>

#include "ctl/common/ctl_local.h"

struct ctl_changes {
    struct ctl *ctl;
    /*
     * Each item has `path`, and either its earlier `user`, `group` and `mode`, or the file `old` with its earlier contents. A new
     * path has neither. NULL: changes are not logged.
     */
    json_t *log;
};

/* Report "cannot ACTION 'PATH'" with errno, and return false. */
bool ctl_fail_path(struct ctl *ctl, const char *action, const char *path);

/* For the value of an option that is read more than once: report a pipe or a terminal, and return false. `path` may be NULL. */
MUST_CHECK bool ctl_check_rereadable(struct ctl *ctl, const char *option, const char *path);

/* A new folder gets `mode` whatever the umask, since the service is another user. An existing one stays as it is. */
MUST_CHECK bool ctl_changes_make_folder(
    const struct ctl_changes *changes, const char *path, mode_t mode);

/* These keep a file that they replace or remove as a numbered copy. Without `replace`, an existing file is an error. */
MUST_CHECK bool ctl_changes_write(const struct ctl_changes *changes, const char *path,
    struct span text, mode_t mode, bool replace);
MUST_CHECK bool ctl_changes_remove(const struct ctl_changes *changes, const char *path);
MUST_CHECK bool ctl_changes_move(
    const struct ctl_changes *changes, const char *from, const char *to);

/* A symbolic link is an error. Unless the caller is root, an owner that cannot be set is no error. */
bool ctl_changes_set_permissions(
    const struct ctl_changes *changes, const char *path, uid_t user, gid_t group, mode_t mode);

/* For an item of the log: drop the oldest of over ten copies. The change cannot be undone afterwards. */
void ctl_changes_bound_copies(const json_t *change);

/* Undo all changes, the last one first. Failures are reported. */
void ctl_changes_undo(const struct ctl_changes *changes);

#endif
