/* SPDX-License-Identifier: Apache-2.0 */
/* worker_silence.c - see worker_silence.h. */
#include "host/loop/worker_silence.h"

#include "base/instant.h"

/* The caller's node times a call out first, so its cancellation comes before our deadline. */
#define DEADLINE_SLACK_NS SEC_NS

#define DOUBLINGS_MAX 4u

void
worker_silence_note_cancel(struct worker_silence *silence, struct worker_call_counts counts,
    uint64_t number, uint64_t deadline_ns)
{
    if (silence->last_call == 0) {
        silence->last_call = counts.total;
        silence->awaited_count = counts.awaited;
    }
    if (number <= silence->last_call) {
        silence->awaited_count--;
        if (deadline_ns > silence->deadline_ns) {
            silence->deadline_ns = deadline_ns;
        }
    }
}

void
worker_silence_note_idle(struct worker_silence *silence)
{
    *silence = (struct worker_silence){ .hang_count = silence->hang_count,
        .has_dropped_call = silence->has_dropped_call,
        .owed_ns = silence->owed_ns };
}

void
worker_silence_note_end(struct worker_silence *silence, bool has_hung)
{
    bool doubles = has_hung && silence->hang_count < DOUBLINGS_MAX;
    *silence = (struct worker_silence){ .hang_count = silence->hang_count + doubles };
}

bool
worker_silence_has_timed_out(const struct worker_silence *silence, uint64_t now_ns)
{
    return silence->last_call != 0 && silence->awaited_count == 0 &&
           now_ns + DEADLINE_SLACK_NS >= silence->deadline_ns;
}

bool
worker_silence_is_hang(const struct worker_silence *silence, uint64_t limit_ns, uint64_t now_ns)
{
    return limit_ns > 0 && silence->owed_ns >= limit_ns << silence->hang_count &&
           worker_silence_has_timed_out(silence, now_ns);
}
