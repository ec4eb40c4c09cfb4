/* SPDX-License-Identifier: Apache-2.0 */
/* traces.c - see traces.h. */
#include "bridge/calls/traces.h"

#include "base/pack.h"

void
traces_note(struct fifo *traces, const struct call_trace *trace)
{
    size_t size = trace->id.size + trace->function.size + trace->hops.size;
    if (traces->count == TRACES_MAX) {
        fifo_pop(traces, trace->link);
    }
    struct call_trace *kept = fifo_push(traces, trace->link, sizeof(*kept) + size);
    if (kept == NULL) {
        return;
    }
    struct packer packer = pack_into(kept + 1, size);
    *kept = *trace;
    kept->id = pack_text(&packer, trace->id);
    kept->function = pack_text(&packer, trace->function);
    kept->hops = pack_text(&packer, trace->hops);
    pack_done(&packer);
}
