/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_changes.c - each change is logged, with what is needed to undo it. */
#include "ctl/common/ctl_changes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/system/whole_file.h"
#include "host/tls/tls_issue.h"

/* With this many numbered copies of a file, a new one displaces the oldest. */
#define COPIES_MAX 10u

bool
ctl_fail_path(struct ctl *ctl, const char *action, const char *path)
{
    return ctl_refuse(ctl, "cannot %s '%s': %s", action, path, whole_file_error_text(errno));
}

bool
ctl_check_rereadable(struct ctl *ctl, const char *option, const char *path)
{
    struct stat status;
    return path == NULL || stat(path, &status) != 0 || S_ISREG(status.st_mode) ||
           S_ISDIR(status.st_mode) ||
           ctl_refuse(ctl,
               "%s needs a regular file, since it is read more than once; save '%s' to one", option,
               path);
}

/* Paths need not be UTF-8. */
static void
log_change(const struct ctl_changes *changes, const char *path, const char *old)
{
    (void)json_array_append_new(
        changes->log, json_pack("{s:o,s:o*}", "path", json_string_nocheck(path), "old",
                          json_string_nocheck(old)));
}

static bool
keep_copy(const struct ctl_changes *changes, const char *path)
{
    struct reason reason;
    struct stat status;
    const struct tls_issue_copy copy = tls_issue_next_copy(path);
    bool exists = lstat(path, &status) == 0;
    if (!tls_issue_keep_copy(path, &reason)) {
        return ctl_refuse(changes->ctl, "%s", reason.text);
    }
    log_change(changes, path, exists ? copy.text : NULL);
    return true;
}

bool
ctl_changes_make_folder(const struct ctl_changes *changes, const char *path, mode_t mode)
{
    if (mkdir(path, mode) != 0) {
        return errno == EEXIST || ctl_fail_path(changes->ctl, "make the folder", path);
    }
    log_change(changes, path, NULL);
    return chmod(path, mode) == 0 || ctl_fail_path(changes->ctl, "make the folder", path);
}

bool
ctl_changes_write(const struct ctl_changes *changes, const char *path, struct span text,
    mode_t mode, bool replace)
{
    return keep_copy(changes, path) && (whole_file_write(path, text, mode, replace) ||
                                           ctl_fail_path(changes->ctl, "write", path));
}

bool
ctl_changes_remove(const struct ctl_changes *changes, const char *path)
{
    return keep_copy(changes, path) &&
           (unlink(path) == 0 || errno == ENOENT || ctl_fail_path(changes->ctl, "remove", path));
}

bool
ctl_changes_move(const struct ctl_changes *changes, const char *from, const char *to)
{
    if (!keep_copy(changes, to)) {
        return false;
    }
    if (rename(from, to) != 0) {
        return ctl_fail_path(changes->ctl, "move", from);
    }
    log_change(changes, from, to);
    return true;
}

bool
ctl_changes_set_permissions(
    const struct ctl_changes *changes, const char *path, uid_t user, gid_t group, mode_t mode)
{
    struct stat old;
    int descriptor = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    bool is_open = descriptor >= 0 && fstat(descriptor, &old) == 0;
    if (is_open) {
        (void)json_array_append_new(
            changes->log, json_pack("{s:o,s:I,s:I,s:I}", "path", json_string_nocheck(path), "user",
                              (json_int_t)old.st_uid, "group", (json_int_t)old.st_gid, "mode",
                              (json_int_t)(old.st_mode & ALLPERMS)));
    }
    bool done = (is_open && (fchown(descriptor, user, group) == 0 || geteuid() != 0) &&
                    fchmod(descriptor, mode) == 0) ||
                ctl_fail_path(changes->ctl, "set the permissions of", path);
    if (descriptor >= 0) {
        (void)close(descriptor);
    }
    return done;
}

void
ctl_changes_undo(const struct ctl_changes *changes)
{
    for (size_t i = json_array_size(changes->log); i > 0; i--) {
        const json_t *change = json_array_get(changes->log, i - 1);
        const char *path = ctl_text(change, "path");
        const char *old = ctl_text(change, "old");
        if (ctl_at(change, "mode") != NULL) {
            const struct ctl_changes unlogged = { .ctl = changes->ctl };
            (void)ctl_changes_set_permissions(&unlogged, path, (uid_t)ctl_integer(change, "user"),
                (gid_t)ctl_integer(change, "group"), (mode_t)ctl_integer(change, "mode"));
        } else if (old[0] == '\0') {
            (void)remove(path);
        } else if (rename(old, path) != 0) {
            /* Earlier steps would remove or overwrite `old`. */
            (void)ctl_fail(changes->ctl, "cannot move '%s' back: %s", old, strerror(errno));
            return;
        }
    }
}

/* The other copies are renumbered, since a new copy takes the first free number. */
void
ctl_changes_bound_copies(const json_t *change)
{
    const char *path = ctl_text(change, "path");
    const char *newest = ctl_text(change, "old");
    size_t number_at = strlen(path) + strlen(".~");
    unsigned long count = strlen(newest) > number_at ? strtoul(&newest[number_at], NULL, 10) : 0;
    bool goes_on = count > COPIES_MAX;
    for (unsigned long i = 1; goes_on && i < count; i++) {
        goes_on =
            rename(ctl_path("%s.~%lu~", path, i + 1).text, ctl_path("%s.~%lu~", path, i).text) == 0;
    }
}
