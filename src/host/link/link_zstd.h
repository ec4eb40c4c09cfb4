/* SPDX-License-Identifier: Apache-2.0 */
/* link_zstd.h - the compressor of links: each block is one Zstandard frame. */
#ifndef HOST_LINK_LINK_ZSTD_H
#define HOST_LINK_LINK_ZSTD_H

#include "core/compressor.h"

extern const struct compressor link_zstd;

#endif
