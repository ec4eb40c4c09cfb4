/* SPDX-License-Identifier: Apache-2.0 */
/*
 * findings_quiet_topics.c - a warning for an imported topic that has arrived steadily and has stopped, as after a rename.
 *
 * No counter shows that, since nothing is lost. The notes of a link last while this bridge carries its topics.
 */
#include <inttypes.h>

#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"
#include "base/minmax.h"

#define MINUTE_NS (60 * SEC_NS)

/* A topic is steady after publications in so many rounds, over so long. */
#define STEADY_ROUNDS 20u
#define STEADY_NS     (10 * MINUTE_NS)

/* A topic counts as stopped after QUIET_PAUSES times its longest pause, and at least QUIET_MIN_NS. The warning then lasts for an hour. */
#define QUIET_PAUSES 5u
#define QUIET_MIN_NS (2 * MINUTE_NS)
#define SHOWN_NS     (60 * MINUTE_NS)

/* Publications still arrive for so long after we have told the partner that we no longer want them. */
#define IN_FLIGHT_NS (10 * SEC_NS)

#define NAMED_MAX 5u

/* A topic's note is an array of these. */
enum pace { PACE_FIRST_AT = 0, PACE_LAST_AT, PACE_LONGEST_PAUSE, PACE_ROUNDS };

static uint64_t
get(const json_t *pace, enum pace index)
{
    return (uint64_t)json_integer_value(json_array_get(pace, index));
}

static void
set(const json_t *pace, enum pace index, uint64_t value)
{
    (void)json_integer_set(json_array_get(pace, index), (json_int_t)value);
}

/* Note the topic's last publication. NULL: no memory. */
static const json_t *
update_pace(json_t *paces, const struct recent_topic *seen)
{
    const char *name = (const char *)seen->topic.data;
    json_t *pace = json_object_getn(paces, name, seen->topic.size);
    if (pace == NULL) {
        pace = json_pack("[I,I,i,i]", (json_int_t)seen->at.ns, (json_int_t)seen->at.ns, 0, 1);
        return json_object_setn_new_nocheck(paces, name, seen->topic.size, pace) == 0 ? pace : NULL;
    }
    uint64_t pause_ns = instant_between((struct instant){ get(pace, PACE_LAST_AT) }, seen->at);
    if (pause_ns > 0) {
        set(pace, PACE_LONGEST_PAUSE, max_u64(get(pace, PACE_LONGEST_PAUSE), pause_ns));
        set(pace, PACE_LAST_AT, seen->at.ns);
        set(pace, PACE_ROUNDS, get(pace, PACE_ROUNDS) + 1);
    }
    return pace;
}

static bool
has_stopped(const json_t *pace, struct instant now)
{
    const struct instant last_at = { get(pace, PACE_LAST_AT) };
    uint64_t limit_ns = max_u64(QUIET_PAUSES * get(pace, PACE_LONGEST_PAUSE), QUIET_MIN_NS);
    uint64_t quiet_ns = instant_between(last_at, now);
    return get(pace, PACE_ROUNDS) >= STEADY_ROUNDS &&
           last_at.ns - get(pace, PACE_FIRST_AT) >= STEADY_NS && quiet_ns >= limit_ns &&
           quiet_ns < limit_ns + SHOWN_NS;
}

static void
report(struct admin_bridge *admin, struct span link, const struct recent_topic *seen,
    const json_t *pace)
{
    const struct reason_escaped topic = reason_escape(seen->topic);
    struct reason subject;
    struct reason cause;
    reason_set(&subject, "%.*s:%s", SPAN_ARGS(link), topic.text);
    reason_set(&cause,
        "link %.*s: the partner's topic %s has not arrived for %" PRIu64
        " min; its longest pause before was %" PRIu64 " s",
        SPAN_ARGS(link), topic.text,
        instant_between(seen->at, admin->alerts.findings.now.mono) / MINUTE_NS,
        (get(pace, PACE_LONGEST_PAUSE) + SEC_NS / 2) / SEC_NS);
    findings_report(admin, &(struct finding){ FINDING_TOPIC_QUIET, span_from_text(subject.text),
                               .cause = cause.text, .link = link, .since = seen->at });
}

/* The engine lists only its latest topics, so the notes of the others are dropped now and then. Takes `paces`. */
static json_t *
keep_listed(json_t *paces, const struct recent_topics *recent)
{
    json_t *kept = json_object();
    for (uint32_t i = recent->count; i-- > 0;) {
        const struct recent_topic *seen = &recent->items[i];
        const char *name = (const char *)seen->topic.data;
        (void)json_object_setn_nocheck(
            kept, name, seen->topic.size, json_object_getn(paces, name, seen->topic.size));
    }
    json_decref(paces);
    return kept;
}

void
findings_check_quiet_topics(struct admin_bridge *admin, struct span link,
    const struct recent_topics *recent, uint64_t interest)
{
    struct findings *findings = &admin->alerts.findings;
    struct reason key;
    reason_set(&key, "%" PRIu64 " of %.*s", interest, SPAN_ARGS(link));
    const struct instant wanted_since = findings_first_seen(findings,
        &(struct finding){ .kind = FINDING_TOPIC_QUIET, .subject = span_from_text(key.text) },
        "interest");
    reason_set(&key, "paces of %.*s", SPAN_ARGS(link));
    json_t *paces = json_incref(json_object_get(findings->notes_before, key.text));
    if (paces == NULL || json_object_size(paces) > 2 * (size_t)TOPICS_RECENT_MAX) {
        paces = keep_listed(paces, recent);
    }
    uint32_t count = 0;
    for (uint32_t i = recent->count; i-- > 0;) {
        const struct recent_topic *seen = &recent->items[i];
        const json_t *pace = update_pace(paces, seen);
        /* After a change of our interest, the topic may have stopped because nobody wants it. */
        bool is_wanted = instant_between(wanted_since, seen->at) > IN_FLIGHT_NS;
        if (is_wanted && seen->result == TOPIC_PASSED && has_stopped(pace, findings->now.mono) &&
            count++ < NAMED_MAX) {
            report(admin, link, seen, pace);
        }
    }
    /* Without memory, the topics are learned anew. */
    (void)json_object_set_new_nocheck(findings->notes, key.text, paces);
}
