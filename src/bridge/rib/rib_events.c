/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_events.c - what was not let through and what went, for whoever asks why a function is not there; and how often.
 */
#include "base/log.h"
#include "bridge/rib/rib_state.h"

/* Under a small memory_max, the rejections of one link must not take the memory that is reserved for the others. */
#define MEMORY_DIVISOR 8u

static void
keep(struct rib *rib, const struct rib_event *event)
{
    struct fifo *events = &rib->events[event->kind];
    uint32_t link = session_id_link(event->session);
    size_t text_size = event->function.size + event->rule_id.size + event->rule_reason.size +
                       event->renamed_to.size + event->passed_as.size;
    /* The oldest first, so that a full account has room for the newest. */
    if (events->count == RIB_EVENTS_MAX ||
        events->count * sizeof(*event) > rib->config.mem->cap / MEMORY_DIVISOR) {
        fifo_pop(events, link);
    }
    struct rib_event *kept = fifo_push(events, link, sizeof(*kept) + text_size);
    if (kept == NULL) {
        return;
    }
    struct packer packer = pack_into(kept + 1, text_size);
    *kept = *event;
    kept->function = pack_text(&packer, event->function);
    kept->rule_id = pack_text(&packer, event->rule_id);
    kept->rule_reason = pack_text(&packer, event->rule_reason);
    kept->renamed_to = pack_text(&packer, event->renamed_to);
    kept->passed_as = pack_text(&packer, event->passed_as);
    pack_done(&packer);
}

static void
log_event(const struct rib *rib, const struct rib_event *event)
{
    bool pruned = event->kind == RIB_EVENT_PRUNED;
    bool exported = event->direction == POLICY_EXPORT;
    LOG_DEBUG(rib->config.log, pruned ? "function.pruned" : "function.rejected",
        LOG_SPAN("federation", rib->config.link_federations[session_id_link(event->session)]),
        LOG_TEXT("direction", exported ? "export" : "import"),
        LOG_SPAN("function", event->function), LOG_TEXT("reason", prune_reason_name(event->reason)),
        LOG_SPAN("rule", event->rule_id), LOG_SPAN("text", event->rule_reason),
        LOG_SPAN("renamed_to", event->renamed_to));
}

static void
count_event(struct rib_link_counts *counts, const struct rib_event *event)
{
    (event->kind == RIB_EVENT_PRUNED ? counts->prunes : counts->rejects)[event->reason]++;
}

void
rib_note_event(struct rib *rib, const struct rib_event *event)
{
    struct rib_event told = *event;
    count_event(&rib_link_of(rib, event->session)->counts, event);
    count_event(&rib_session_at(rib, event->session)->counts, event);
    told.number = rib_take_event_number(rib);
    told.at = rib->now;
    keep(rib, &told);
    if (rib->config.log != NULL) {
        log_event(rib, &told);
    }
}

const struct rib_event *
rib_newest_event(const struct rib *rib, enum rib_event_kind kind)
{
    return fifo_newest(&rib->events[kind]);
}

const struct rib_event *
rib_older_event(const struct rib_event *event)
{
    return fifo_older(event);
}

bool
rib_event_is_current(const struct rib *rib, const struct rib_event *event)
{
    return event->number >= rib_link_of(rib, event->session)->first_event;
}

uint64_t
rib_last_event(const struct rib *rib)
{
    return rib->last_event;
}

uint64_t
rib_take_event_number(struct rib *rib)
{
    return ++rib->last_event;
}

static void
note_pruned(struct rib *rib, const struct rib_import *import, enum prune_reason reason,
    struct span renamed_to)
{
    if (import->state != RIB_IMPORT_CANDIDATE) {
        return;
    }
    const struct rib_event event = {
        .kind = RIB_EVENT_PRUNED,
        .session = import->session,
        .direction = POLICY_IMPORT,
        .reason = reason,
        .function = identity_name(import->in.identity),
        .rule_id = rib_import_rule_id(rib, import),
        .age_ns = instant_between(import->since, rib->mono),
        .renamed_to = renamed_to,
        .passed_as = identity_name(import->out.identity),
    };
    rib_note_event(rib, &event);
}

/* If it had been let through, it is not any more. */
void
rib_note_pruned(struct rib *rib, const struct rib_import *import, enum prune_reason reason)
{
    note_pruned(rib, import, reason, SPAN_NONE);
}

void
rib_note_renamed(
    struct rib *rib, const struct rib_import *import, const struct policy_verdict *verdict)
{
    if (import->state == RIB_IMPORT_CANDIDATE && verdict->action == POLICY_ACCEPT &&
        !span_equal(identity_name(import->out.identity), verdict->out.identity.name)) {
        note_pruned(rib, import, PRUNE_POLICY_REJECTED, verdict->out.identity.name);
    }
}

void
rib_note_dropped(struct rib *rib, uint32_t link, struct span function)
{
    rib->counts.dropped++;
    if (rib->config.log == NULL || !instant_reached(rib->drop_warning_at, rib->mono)) {
        return;
    }
    rib->drop_warning_at = instant_after(rib->mono, SEC_NS);
    LOG_WARN(rib->config.log, "function.dropped", LOG_SPAN("function", function),
        LOG_SPAN(
            "federation", link == RIB_LINKS_MAX ? SPAN_NONE : rib->config.link_federations[link]),
        LOG_U64("total", rib->counts.dropped),
        LOG_TEXT("advice", "memory is short; raise memory_max, or let fewer functions pass"));
}

void
rib_restore_event(struct rib *rib, const struct rib_event *event)
{
    struct rib_event numbered = *event;
    numbered.number = rib_take_event_number(rib);
    keep(rib, &numbered);
}
