/* SPDX-License-Identifier: Apache-2.0 */
/* file_system.c - see file_system.h. */
#include "host/system/file_system.h"

#include <stdint.h>

#include <linux/magic.h>
#include <sys/vfs.h>

bool
file_system_is_remote(const char *path)
{
    struct statfs status;
    uint32_t type = statfs(path, &status) == 0 ? (uint32_t)status.f_type : 0;
    return type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC ||
           type == CEPH_SUPER_MAGIC;
}
