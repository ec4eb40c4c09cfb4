/* SPDX-License-Identifier: Apache-2.0 */
/* absences.c - see absences.h. */
#include "admin/stability/absences.h"

#include "base/minmax.h"

#define HABIT_MS (28 * RECORD_DAY_MS)

/* Shorter absences are restarts, or after a crash the steps of a crash loop. */
#define LEFT_MIN_MS    10000
#define CRASHED_MIN_MS 600000

struct record_mark
absences_last_loss(const struct record *record, const struct record_subject *subject)
{
    const struct record_mark none = { .at_ms = 0 };
    const struct record_mark mark = subject == NULL ? none : record_own_mark(record, subject);
    return mark.state.is_gone ? mark : none;
}

static bool
is_crash(struct record_state state)
{
    return state.reason == PRUNE_NODE_DEAD || state.reason == PRUNE_TTL_EXPIRED;
}

bool
absences_is_of_provider(struct record_state state)
{
    return (state.party == RECORD_PARTY_CLUSTER || state.party == RECORD_PARTY_PARTNER_CLUSTER) &&
           (state.reason == PRUNE_WITHDRAWN || state.reason == PRUNE_NODE_GOODBYE ||
               state.reason == PRUNE_UNKNOWN || is_crash(state));
}

struct instant
absences_since(struct record *record, const struct record_subject *subject, bool of_version)
{
    int64_t since_ms = 0;
    for (const struct record_subject *each = subject; each != NULL;) {
        struct period outage;
        if (each->link == subject->link && (each->key.version.size > 0) == of_version &&
            timeline_find_outage(record, each, &outage) && outage.state.is_gone) {
            since_ms = later_ms(since_ms, outage.since_ms);
        }
        each = record_next_namesake(each) == subject ? NULL : record_next_namesake(each);
    }
    /* After a reboot the monotonic clock may not reach back so far. */
    uint64_t age_ms = (uint64_t)later_ms(record->now_ms - since_ms, 0);
    return (struct instant){
        since_ms == 0 ? 0 : record->now.ns - min_u64(age_ms * MS_NS, record->now.ns - 1)
    };
}

void
absences_note_missed_version(struct record *record, struct record_subject *subject,
    const struct version_constraint *constraint)
{
    struct record_subject *last = NULL;
    for (struct record_subject *each = subject; each != NULL;) {
        struct version version;
        /* The prune of an import can be at another link than its calls. */
        if ((each->link == subject->link || each->key.kind == RECORD_IMPORT) &&
            each->key.version.size > 0 && version_parse(each->key.version, &version) &&
            version_satisfies(version, constraint) &&
            absences_last_loss(record, each).at_ms > absences_last_loss(record, last).at_ms) {
            last = each;
        }
        each = record_next_namesake(each) == subject ? NULL : record_next_namesake(each);
    }
    if (last != NULL) {
        record_note_use(record, last, (uint32_t)(record->now_ms / RECORD_DAY_MS));
    }
}

struct habit {
    struct window window;
    int64_t up_ms;
    int64_t away_ms;
    int64_t longest_ms;
    uint32_t count;
    bool includes_open; /* an absence that has not ended counts too */
};

static void
add_period(void *owner, const struct period *period)
{
    struct habit *habit = owner;
    int64_t length_ms = window_overlap_ms(habit->window, period);
    if (period->state.reason == RECORD_UP) {
        habit->up_ms += length_ms;
    } else if ((period->has_returned || habit->includes_open) &&
               absences_is_of_provider(period->state) &&
               length_ms >= (is_crash(period->state) ? CRASHED_MIN_MS : LEFT_MIN_MS)) {
        habit->away_ms += length_ms;
        habit->longest_ms = later_ms(habit->longest_ms, length_ms);
        habit->count++;
    }
}

static bool
is_habit(uint32_t count, int64_t away_ms, int64_t up_ms)
{
    return count >= 2 && 2 * away_ms >= up_ms;
}

bool
absences_are_usual(struct record *record, const struct record_subject *subject)
{
    const struct record_mark loss = absences_last_loss(record, subject);
    struct habit habit = { .window = { loss.at_ms - HABIT_MS, loss.at_ms } };
    if (absences_is_of_provider(loss.state)) {
        timeline_walk(record, subject, habit.window, add_period, &habit);
    }
    return is_habit(habit.count, habit.away_ms, habit.up_ms);
}

/* Whether some bridge has lost the function twice in the window. This saves most walks. */
static bool
has_repeated_loss(const struct record_subject *subject, struct window window)
{
    uint64_t once = 0;
    uint64_t twice = 0;
    for (uint32_t i = 0; i < subject->mark_count && twice == 0; i++) {
        const struct record_mark *mark = &subject->marks[i];
        uint64_t bit = (uint64_t)(mark->state.is_gone && window_has(window, mark->at_ms))
                       << mark->witness;
        twice |= once & bit;
        once |= bit;
    }
    return twice != 0;
}

int64_t
absences_usual_ms(struct record *record, const struct record_subject *subject, struct window window)
{
    struct habit within = { .window = window, .includes_open = true };
    struct habit habit = within;
    habit.window.since_ms = earlier_ms(window.since_ms, window.until_ms - HABIT_MS);
    if (has_repeated_loss(subject, habit.window)) {
        timeline_walk(record, subject, habit.window, add_period, &habit);
    }
    if (habit.count > 0 &&
        is_habit(habit.count - 1, habit.away_ms - habit.longest_ms, habit.up_ms)) {
        timeline_walk(record, subject, window, add_period, &within);
    }
    return within.away_ms;
}

/* As this bridge saw it. Marks with the reason `skipped` do not count. */
static struct record_state
state_at_without(const struct record *record, const struct record_subject *subject, int64_t at_ms,
    uint32_t skipped)
{
    for (uint32_t i = subject->mark_count; i-- > 0;) {
        const struct record_mark *mark = &subject->marks[i];
        if (mark->witness == record->self && mark->at_ms <= at_ms &&
            mark->state.reason != RECORD_RETIRED && mark->state.reason != skipped) {
            return mark->state;
        }
    }
    return RECORD_STATE(RECORD_ABSENT, NONE);
}

static struct record_state
state_at(const struct record *record, const struct record_subject *subject, int64_t at_ms)
{
    return state_at_without(record, subject, at_ms, RECORD_RETIRED);
}

static bool
is_by_setting(struct record_state state)
{
    return state.party == RECORD_PARTY_BRIDGE && state.reason < RECORD_UP;
}

bool
absences_was_by_setting(
    const struct record *record, const struct record_subject *subject, int64_t at_ms)
{
    return subject != NULL && (is_by_setting(state_at(record, subject, at_ms)) ||
                                  is_by_setting(state_at(record, subject->link->subject, at_ms)));
}

bool
absences_was_by_partners_policy(
    const struct record *record, const struct record_subject *subject, int64_t at_ms)
{
    if (subject == NULL) {
        return false;
    }
    const struct record_state state = state_at(record, subject, at_ms);
    return state.reason == PRUNE_POLICY_REJECTED && state.party == RECORD_PARTY_PARTNER_BRIDGE;
}

bool
absences_was_link_lost(
    const struct record *record, const struct record_subject *subject, int64_t at_ms)
{
    if (subject == NULL) {
        return false;
    }
    /* The first seconds of a process are recorded as its own downtime, also if the link was lost before. */
    uint8_t party =
        state_at_without(record, subject->link->subject, at_ms, RECORD_BRIDGE_DOWN).party;
    return party == RECORD_PARTY_PATH || party == RECORD_PARTY_PARTNER_BRIDGE;
}

static bool
is_hidden(struct record_state state)
{
    return state.reason == PRUNE_SUPERSEDED || state.reason == PRUNE_FUNCTION_ID_CONFLICT;
}

/* An import stands in if it has served for less than a day, and was hidden for longer or from the start. */
bool
absences_is_displaced(const struct record *record, const struct record_subject *subject)
{
    const struct record_mark loss = absences_last_loss(record, subject);
    int64_t until_ms = loss.at_ms;
    int64_t served_ms = 0;
    int64_t hidden_ms = 0;
    bool began_hidden = true;
    if (!is_hidden(loss.state) || subject->key.kind != RECORD_IMPORT) {
        return false;
    }
    for (uint32_t i = subject->mark_count;
         i-- > 0 && served_ms < RECORD_DAY_MS && hidden_ms <= served_ms;) {
        const struct record_mark *mark = &subject->marks[i];
        if (mark->witness == record->self) {
            began_hidden = is_hidden(mark->state);
            hidden_ms += began_hidden ? until_ms - mark->at_ms : 0;
            served_ms += mark->state.reason == RECORD_UP ? until_ms - mark->at_ms : 0;
            until_ms = mark->at_ms;
        }
    }
    return !began_hidden;
}
