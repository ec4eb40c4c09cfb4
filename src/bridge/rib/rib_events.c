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
                       event->renamed_to.size + event->passed_as.size + event->version.size;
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
    kept->version = pack_text(&packer, event->version);
    pack_done(&packer);
}

static void
log_event(const struct rib *rib, const struct rib_event *event)
{
    bool pruned = event->kind == RIB_EVENT_REMOVED;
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
    (event->kind == RIB_EVENT_REMOVED ? counts->prunes : counts->rejects)[event->reason]++;
}

/* The observer's events replace removals for readers, who must see no gap in the numbers. */
static uint64_t
number_of(struct rib *rib, const struct rib_event *event)
{
    return event->kind == RIB_EVENT_REMOVED && rib->observer.removed != NULL
               ? rib->last_event + 1
               : rib_take_event_number(rib);
}

void
rib_note_event(struct rib *rib, const struct rib_event *event)
{
    struct rib_event told = *event;
    count_event(&rib_link_of(rib, event->session)->counts, event);
    count_event(&rib_session_at(rib, event->session)->counts, event);
    if (rib->observer.removed != NULL) {
        rib->observer.removed(rib->observer.owner, event);
    }
    told.number = number_of(rib, event);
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

/* Keep the cause for the offer's exports. The end of a stale copy does not hide the origin's. */
static void
note_offer_loss(const struct rib *rib, const struct rib_import *import, enum prune_reason reason)
{
    if (import->state != RIB_IMPORT_CANDIDATE) {
        return;
    }
    struct rib_loss *loss = &import->offer->loss;
    if (reason != PRUNE_STALE_TIMEOUT && reason != PRUNE_TTL_EXPIRED) {
        *loss = rib_loss_for(rib, reason);
    } else if (loss->cause == LINK_LOSS_WITHDRAWN) {
        loss->cause = LINK_LOSS_LINK_DOWN;
    }
}

static void
note_pruned(struct rib *rib, const struct rib_import *import, enum prune_reason reason,
    struct span renamed_to)
{
    if (import->state != RIB_IMPORT_CANDIDATE) {
        return;
    }
    struct rib_event event = {
        .kind = RIB_EVENT_REMOVED,
        .session = import->session,
        .direction = POLICY_IMPORT,
        .reason = reason,
        .function = identity_name(import->in.identity),
        .rule_id = rib_import_rule_id(rib, import),
        .age_ns = instant_between(import->since, rib->mono),
        .renamed_to = renamed_to,
        .passed_as = identity_name(import->out.identity),
        .version = identity_view(import->out.identity).version_text,
        .loss = rib->loss,
    };
    rib_note_event(rib, &event);
    for (const struct rib_import *part = import; part != NULL && reason != PRUNE_SUPERSEDED;
         part = part->next_part) {
        note_offer_loss(rib, part, reason);
        event.passed_as = identity_name(part->out.identity);
        if (part != import && rib->observer.removed != NULL) {
            rib->observer.removed(rib->observer.owner, &event);
        }
    }
}

void
rib_note_omitted_classes(const struct rib *rib, const struct rib_export *exported)
{
    if (rib->config.log != NULL) {
        LOG_WARN(rib->config.log, "export.too_many_classes",
            LOG_SPAN("link", rib->config.link_names[exported->link]),
            LOG_SPAN("function", identity_name(exported->out.identity)),
            LOG_TEXT("advice", "partners see only the first 64; remove tags in the export rule, or "
                               "give origins different names"));
    }
}

void
rib_note_export_pruned(struct rib *rib, const struct rib_export *exported, enum prune_reason reason,
    struct span renamed_to)
{
    const struct rib_event event = {
        .kind = RIB_EVENT_REMOVED,
        .session = session_id(exported->link, 0),
        .direction = POLICY_EXPORT,
        .reason = reason,
        .function = rib_export_source_name(exported),
        .rule_id = rib_export_rule_id(rib, exported),
        .age_ns = instant_between(exported->since, rib->mono),
        .renamed_to = renamed_to,
        .passed_as = identity_name(exported->out.identity),
        .version = identity_view(exported->out.identity).version_text,
        .loss = rib->loss,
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
    numbered.number = number_of(rib, event);
    keep(rib, &numbered);
}

/* Causes. */

const struct rib_event *
rib_first_event_after_drop(const struct rib *rib, enum rib_event_kind kind, uint32_t link)
{
    return fifo_first_after_drop(&rib->events[kind], link);
}

void
rib_set_loss(struct rib *rib, struct rib_loss loss)
{
    rib->loss = loss;
}

enum link_loss
rib_cause_of(enum prune_reason reason)
{
    switch (reason) {
    case PRUNE_WITHDRAWN:
        return LINK_LOSS_WITHDRAWN;
    case PRUNE_NODE_GOODBYE:
        return LINK_LOSS_NODE_GOODBYE;
    case PRUNE_NODE_DEAD:
        return LINK_LOSS_NODE_DEAD;
    case PRUNE_TTL_EXPIRED:
        return LINK_LOSS_TTL_EXPIRED;
    case PRUNE_UNKNOWN:
        return LINK_LOSS_UNKNOWN;
    case PRUNE_LINK_DOWN:
    case PRUNE_STALE_TIMEOUT:
    case PRUNE_OPERATOR:
    case PRUNE_LOOP:
        return LINK_LOSS_LINK_DOWN;
    case PRUNE_POLICY_REJECTED:
    case PRUNE_LIMIT_EXCEEDED:
    case PRUNE_DAMPED:
    case PRUNE_ISOLATION:
    case PRUNE_FUNCTION_ID_CONFLICT:
    case PRUNE_VERSION_CONFLICT:
    case PRUNE_INVALID:
    case PRUNE_SUPERSEDED:
        break;
    }
    return LINK_LOSS_POLICY;
}

struct rib_loss
rib_loss_for(const struct rib *rib, enum prune_reason reason)
{
    return reason == PRUNE_WITHDRAWN ? rib->loss
                                     : (struct rib_loss){ .cause = rib_cause_of(reason) };
}

/* The observer. */

void
rib_observe(struct rib *rib, struct rib_observer observer)
{
    rib->observer = observer;
}

void
rib_note_exported(const struct rib *rib, const struct rib_export *exported)
{
    if (rib->observer.passed != NULL) {
        const struct function_identity out = identity_view(exported->out.identity);
        const struct rib_crossing crossing = { exported->link, POLICY_EXPORT, out.name,
            out.version_text };
        rib->observer.passed(rib->observer.owner, &crossing, identity_name(exported->source));
    }
}

void
rib_note_imported(const struct rib *rib, const struct rib_import *import)
{
    if (rib->observer.passed != NULL) {
        const struct function_identity out = identity_view(import->out.identity);
        const struct rib_crossing crossing = { rib_import_link(import), POLICY_IMPORT, out.name,
            out.version_text };
        rib->observer.passed(rib->observer.owner, &crossing, identity_name(import->in.identity));
    }
}

void
rib_note_reviewed(const struct rib *rib, const struct rib_offer *offer)
{
    if (rib->observer.reviewed != NULL) {
        rib->observer.reviewed(rib->observer.owner, identity_name(offer->key.identity));
    }
}
