/* SPDX-License-Identifier: Apache-2.0 */
/* link_zstd.c - see link_zstd.h. */
#include "host/link/link_zstd.h"

#include <zstd.h>

/* The compressor runs on the event loop, so speed matters more than the last few percent. */
#define LEVEL 1

/* Working memory, allocated on first use. The one-shot functions reset it for each block. */
static _Thread_local ZSTD_CCtx *compression;
static _Thread_local ZSTD_DCtx *decompression;

static size_t
compress(struct span input, uint8_t *output, size_t room)
{
    compression = compression != NULL ? compression : ZSTD_createCCtx();
    if (compression == NULL) {
        return 0;
    }
    size_t size = ZSTD_compressCCtx(compression, output, room, input.data, input.size, LEVEL);
    return ZSTD_isError(size) ? 0 : size;
}

static size_t
decompress(struct span input, uint8_t *output, size_t room)
{
    /* The library also decodes formats older than RFC 8878, which no peer has a reason to send. */
    if (input.size < 4 || !span_equal(span_part(input, 0, 4), SPAN("\x28\xb5\x2f\xfd")) ||
        ZSTD_findFrameCompressedSize(input.data, input.size) != input.size) {
        return 0;
    }
    decompression = decompression != NULL ? decompression : ZSTD_createDCtx();
    if (decompression == NULL) {
        return 0;
    }
    size_t size = ZSTD_decompressDCtx(decompression, output, room, input.data, input.size);
    return ZSTD_isError(size) ? 0 : size;
}

const struct compressor link_zstd = { .compress = compress, .decompress = decompress };
