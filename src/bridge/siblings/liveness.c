/* SPDX-License-Identifier: Apache-2.0 */
/* liveness.c - see liveness.h. */
#include "bridge/siblings/liveness.h"

#include "base/minmax.h"

/* The time to dial a sibling again, or to read the messages that have arrived while this process was stalled. */
#define SUSPECT_NS SEC_NS

/* Servers and nodes also stop choosing a member after this long without a STATUS. */
#define DOWN_AFTER_NS (15 * SEC_NS)

/* A process that wakes from a stall sends its overdue STATUS first, and its corrected claims a moment later. */
#define RETURNING_NS (100 * MS_NS)

void
liveness_init(struct liveness *liveness)
{
    *liveness = (struct liveness){ .suspected_at = INSTANT_NEVER, .due = INSTANT_NEVER };
}

static void
enter(struct liveness *liveness, enum sibling_state state, struct instant due)
{
    liveness->state = state;
    liveness->due = due;
}

/* Ignored calls make a sibling suspect sooner, but must not shorten LIVENESS_STALL_NS. */
static struct instant
suspicion_ends_at(const struct liveness *liveness, const struct member_contact *contact)
{
    uint64_t overdue_ns = contact->is_connected ? liveness->overdue_at.ns : 0;
    return instant_after(
        (struct instant){ max_u64(liveness->suspected_at.ns, overdue_ns) }, SUSPECT_NS);
}

static void
note_response(struct liveness *liveness, const struct member_contact *contact, struct instant now)
{
    liveness->suspected_at = INSTANT_NEVER;
    if (liveness->state == SIBLING_SILENT ||
        (liveness->state == SIBLING_DOWN && liveness->is_connected)) {
        enter(liveness, SIBLING_RETURNING, instant_after(now, RETURNING_NS));
    } else if (liveness->state != SIBLING_RETURNING || instant_reached(liveness->due, now)) {
        enter(liveness, contact->is_stopping ? SIBLING_STOPPING : SIBLING_ALIVE,
            liveness->overdue_at);
    }
}

static void
note_silence(struct liveness *liveness, const struct member_contact *contact, struct instant now)
{
    liveness->suspected_at = instant_earlier(liveness->suspected_at, now);
    struct instant silent_at = suspicion_ends_at(liveness, contact);
    struct instant down_at = instant_after(contact->heard_at, DOWN_AFTER_NS);
    if (contact->is_restarting) {
        enter(liveness, SIBLING_RESTARTING, INSTANT_NEVER);
    } else if (!instant_reached(silent_at, now)) {
        enter(liveness, SIBLING_SUSPECT, silent_at);
    } else if (contact->is_connected && !instant_reached(down_at, now)) {
        enter(liveness, SIBLING_SILENT, down_at);
    } else {
        enter(liveness, SIBLING_DOWN, INSTANT_NEVER);
    }
}

void
liveness_update(struct liveness *liveness, const struct member_contact *contact, struct instant now)
{
    /* Our own stop notice lengthens the STATUS interval, which must not revive a silent sibling. */
    bool has_spoken = !liveness->is_connected || contact->heard_at.ns != liveness->heard_at.ns;
    liveness->heard_at = contact->heard_at;
    liveness->overdue_at = has_spoken ? contact->overdue_at
                                      : instant_earlier(contact->overdue_at, liveness->overdue_at);
    if (contact->is_connected && !contact->ignores_calls &&
        !instant_reached(liveness->overdue_at, now)) {
        note_response(liveness, contact, now);
    } else {
        note_silence(liveness, contact, now);
    }
    liveness->is_connected = contact->is_connected;
}

const char *
sibling_state_name(enum sibling_state state)
{
    switch (state) {
    case SIBLING_DOWN:
        break;
    case SIBLING_ALIVE:
        return "alive";
    case SIBLING_STOPPING:
        return "stopping";
    case SIBLING_SUSPECT:
        return "suspect";
    case SIBLING_SILENT:
        return "silent";
    case SIBLING_RETURNING:
        return "returning";
    case SIBLING_RESTARTING:
        return "restarting";
    }
    return "down";
}
