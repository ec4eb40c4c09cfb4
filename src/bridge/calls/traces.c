/* SPDX-License-Identifier: Apache-2.0 */
/* traces.c - see traces.h. */
#include "bridge/calls/traces.h"

#include "base/pack.h"

void
traces_init(struct traces *traces, struct mem *mem)
{
    fifo_init(&traces->last, mem);
}

void
traces_destroy(struct traces *traces)
{
    fifo_destroy(&traces->last);
}

void
traces_note(struct traces *traces, const struct call_trace *trace)
{
    size_t size = trace->id.size + trace->function.size + trace->hops.size;
    if (traces->last.count == TRACES_MAX) {
        fifo_pop(&traces->last, trace->link);
    }
    struct call_trace *kept = fifo_push(&traces->last, trace->link, sizeof(*kept) + size);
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

const struct call_trace *
traces_newest(const struct traces *traces)
{
    return fifo_newest(&traces->last);
}

const struct call_trace *
traces_older(const struct call_trace *trace)
{
    return fifo_older(trace);
}
