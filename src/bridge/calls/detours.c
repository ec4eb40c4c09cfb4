/* SPDX-License-Identifier: Apache-2.0 */
/* detours.c - see detours.h. */
#include "bridge/calls/detours.h"

void
detours_init(struct detours *detours, struct forward *forward)
{
    *detours = (struct detours){ .forward = forward };
    tickets_init(&detours->all, forward->mem);
    list_init(&detours->held);
    list_init(&detours->spent);
}

void
detours_destroy(struct detours *detours)
{
    for (struct ticket *next = tickets_next(&detours->all, NULL); next != NULL;) {
        struct detour *detour = CONTAINER_OF(next, struct detour, ticket);
        next = tickets_next(&detours->all, next);
        detours_end(detours, detour);
    }
    detours_free_spent(detours);
}

struct detour *
detours_keep(struct detours *detours, uint32_t link, const struct cluster_call *call)
{
    if (call->detour != NULL) {
        return call->detour;
    }
    struct cluster_call copy = *call;
    struct fabric_request *request = &copy.request;
    request->target_cluster = request->target_node = SPAN_NONE;
    request->headers = (struct fabric_headers){
        .traceparent = call->request.headers.traceparent,
        .tracestate = call->request.headers.tracestate,
        .target_federation = call->request.headers.target_federation,
    };
    struct span *texts[] = { &copy.id, &request->request_id, &request->reply_to, &request->command,
        &request->function_id, &request->version_constraint, &request->args, &request->kwargs,
        &request->headers.traceparent, &request->headers.tracestate,
        &request->headers.target_federation };
    size_t size = sizeof(struct detour) + text_list_size(&request->resources);
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        size += texts[i]->size;
    }
    struct detour *detour = forward_charge(detours->forward, link, size);
    if (detour == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(detour + 1, size - sizeof(*detour));
    struct span *resources = pack_spans(&packer, request->resources.count);
    request->resources = text_list_pack(&packer, resources, &call->request.resources);
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        *texts[i] = pack_text(&packer, *texts[i]);
    }
    pack_done(&packer);
    copy.detour = detour;
    *detour = (struct detour){ .call = copy, .account = link, .size = size };
    list_init(&detour->queued);
    tickets_add(&detours->all, &detour->ticket, DETOUR_TICKET_BIT | ++detours->count);
    member_track(call->back, detour->ticket.number);
    return detour;
}

struct detour *
detours_find(const struct detours *detours, uint64_t ticket)
{
    const struct ticket *found =
        (ticket & DETOUR_TICKET_BIT) == 0 ? NULL : tickets_find(&detours->all, ticket);
    return found == NULL ? NULL : CONTAINER_OF(found, struct detour, ticket);
}

void
detours_end(struct detours *detours, struct detour *detour)
{
    if (detour != NULL) {
        tickets_remove(&detours->all, &detour->ticket);
        forward_refund(detours->forward, detour->account, detour->size);
        list_remove(&detour->queued);
        list_push(&detours->spent, &detour->queued);
    }
}

void
detours_free_spent(struct detours *detours)
{
    LIST_EACH (at, &detours->spent) {
        struct detour *detour = CONTAINER_OF(at, struct detour, queued);
        list_remove(at);
        mem_give(detours->forward->mem, detour, detour->size);
    }
}
