/* SPDX-License-Identifier: Apache-2.0 */
/* file_system.c - see file_system.h. */
#include "host/system/file_system.h"

#include <stdint.h>

#include <linux/magic.h>
#include <sys/vfs.h>

/* The headers of Linux have these since 5.17. */
#ifndef CIFS_SUPER_MAGIC
#define CIFS_SUPER_MAGIC 0xff534d42
#define SMB2_SUPER_MAGIC 0xfe534d42
#endif
#ifndef CEPH_SUPER_MAGIC
#define CEPH_SUPER_MAGIC 0x00c36400
#endif

bool
file_system_is_remote(const char *path)
{
    struct statfs status;
    uint32_t type = statfs(path, &status) == 0 ? (uint32_t)status.f_type : 0;
    return type == NFS_SUPER_MAGIC || type == CIFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC ||
           type == CEPH_SUPER_MAGIC;
}
