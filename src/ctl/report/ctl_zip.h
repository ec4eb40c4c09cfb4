/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_zip.h - writes a ZIP archive without compression into memory. Issue trackers and mail programs accept that format. */
#ifndef CTL_REPORT_CTL_ZIP_H
#define CTL_REPORT_CTL_ZIP_H

#include <time.h>

#include "base/buf.h"

struct ctl_zip {
    struct buf bytes;
    struct buf directory;
    uint32_t file_count;
    uint32_t dos_time;
};

/* All files get the time `made`. */
void ctl_zip_init(struct ctl_zip *zip, const struct tm *made);
void ctl_zip_destroy(struct ctl_zip *zip);

void ctl_zip_add(struct ctl_zip *zip, const char *name, struct span content);

/* Complete zip->bytes. false: the archive exceeds 1 GiB, or there was no memory. */
MUST_CHECK bool ctl_zip_finish(struct ctl_zip *zip);

#endif
