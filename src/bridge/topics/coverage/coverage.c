/* SPDX-License-Identifier: Apache-2.0 */
/* coverage.c - see coverage.h. */
#include "bridge/topics/coverage/coverage.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/coverage/gap_list.h"
#include "bridge/topics/coverage/silent_subscribers.h"
#include "bridge/topics/streams/stream_exporters.h"
#include "bridge/topics/topics.h"

void
coverage_init(struct bridge *bridge)
{
    list_init(&bridge->topics.coverage.sources);
    map_init_by_number(
        &bridge->topics.coverage.sources_by_id, &bridge->mem, offsetof(struct source, id));
}

static void
free_source(struct bridge *bridge, struct source *source)
{
    map_remove(&bridge->topics.coverage.sources_by_id, source->id >> 1, &source->id);
    list_remove(&source->in_all);
    buf_destroy(&source->awaited_patterns);
    mem_give(&bridge->mem, source, sizeof(*source) + source->url.size);
}

void
coverage_destroy(struct bridge *bridge)
{
    EACH_SOURCE (bridge, source) {
        free_source(bridge, source);
    }
    map_destroy(&bridge->topics.coverage.sources_by_id);
}

/* Members that have gone are forgotten only when there are too many. NULL: no memory. */
static struct source *
create_source(struct bridge *bridge, struct span url)
{
    struct coverage *coverage = &bridge->topics.coverage;
    EACH_SOURCE (bridge, old) {
        if (coverage->sources_by_id.count >= MEMBER_NODES_MAX && old->state != SENDING_BEGINS) {
            free_source(bridge, old);
        }
    }
    struct source *source = mem_take(&bridge->mem, sizeof(*source) + url.size);
    if (source == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(source + 1, url.size);
    source->url = pack_text(&packer, url);
    source->id = coverage_source_id(bridge, url);
    source->state = SENDING_ENDS;
    buf_init(&source->awaited_patterns, &bridge->mem, SIZE_MAX / 2);
    if (!map_insert(&coverage->sources_by_id, source->id >> 1, source)) {
        mem_give(&bridge->mem, source, sizeof(*source) + url.size);
        return NULL;
    }
    list_push(&coverage->sources, &source->in_all);
    return source;
}

/* A server whose catalog has kept our subscription has kept its routes too, unless it has just started and learned it from another. */
struct instant
coverage_start_of(const struct bridge *bridge, const struct source *source)
{
    const struct coverage *coverage = &bridge->topics.coverage;
    bool has_kept = coverage->former_subscription == FORMER_COVERS_ALL &&
                    source->recent_start.ns <= coverage->former_advertised_at.ns;
    if (source->is_server && (coverage->former_subscription == FORMER_LACKS_TOPICS ||
                                 (!has_kept && !source->has_held))) {
        return instant_after(source->met_at, ROUTE_CACHE_NS);
    }
    return source->has_held ? bridge->started_at : source->met_at;
}

struct instant
coverage_start(const struct bridge *bridge)
{
    uint64_t latest = 0;
    EACH_SOURCE (bridge, source) {
        latest =
            source->met_at.ns == 0 ? latest : max_u64(latest, coverage_start_of(bridge, source).ns);
    }
    return (struct instant){ latest };
}

/* Servers name each other slowly, so a start meets them over many seconds. */
static bool
is_met_at_start(
    const struct bridge *bridge, const struct source *source, const struct sending_event *event)
{
    uint64_t known_ns = instant_between(bridge->topics.coverage.known_at, bridge->now.mono);
    return source->instance == 0 &&
           (!bridge->topics.knows_cluster ||
               (event->is_server && known_ns < ROUTE_CACHE_NS &&
                   (event->uptime_ns == 0 || event->uptime_ns + SIBLINGS_HEARD_NS > known_ns)));
}

/* A member that is away for long counts as gone, so nothing counts what its subscribers miss. Only its return shows that they were there. */
static void
report_subscribers(struct bridge *bridge, const struct source *source)
{
    if (!source->had_subscribers ||
        instant_between(source->lapsed_at, bridge->now.mono) < TERM_SILENCE_NS) {
        return;
    }
    LIST_EACH (const struct carrier, carrier, &bridge->topics.carriers, in_all) {
        if (carrier->session != NULL && carrier->is_working) {
            gap_list_report(bridge, carrier->session->link,
                (struct stream_gap){ .from = coverage_wall_of(bridge, source->lapsed_at),
                    .until = wall_after(bridge->now.wall, SIBLINGS_HEARD_NS),
                    .cause = GAP_SUBSCRIBERS_APART,
                    .members = gap_members_of(source->url) });
        }
    }
}

static void
note_beginning(struct bridge *bridge, struct source *source, const struct sending_event *event)
{
    struct instant now = bridge->now.mono;
    uint64_t instance = hash_bytes(&bridge->hash_key, event->instance_id) | 1;
    bool has_routes = !event->is_server;
    source->has_restarted = instance != source->instance;
    if (source->instance == 0 &&
        (event->uptime_ns == 0 || event->uptime_ns > instant_between(source->lapsed_at, now))) {
        report_subscribers(bridge, source);
    }
    if (is_met_at_start(bridge, source, event) || source->lapse == LAPSE_OF_START) {
        source->lapse = LAPSE_OF_START;
        source->lapsed_at = bridge->started_at;
        source->met_at = now;
        source->has_held = event->has_held;
        source->recent_start.ns = event->uptime_ns > 0 && event->uptime_ns < 2 * ROUTE_CACHE_NS
                                      ? bridge->now.wall.ns - (int64_t)event->uptime_ns
                                      : 0;
    } else if (source->state == SENDING_BREAKS) {
        if (!event->is_hidden && !source->has_restarted) {
            report_subscribers(bridge, source);
        }
        source->lapse = LAPSE_OF_BREAK;
        has_routes |=
            !source->has_restarted && !event->is_hidden &&
            bridge->topics.coverage.subscribed_at.ns <= source->lapsed_at.ns &&
            instant_between(source->lapsed_at, now) < MEMBER_EXPORTS_TTL_NS - MEMBER_REFRESH_NS;
        bridge->topics.coverage.awaits_siblings |=
            bridge->topics.has_met_sibling && topics_has_exports(bridge) && !source->has_restarted;
    } else {
        source->lapse = event->is_server ? LAPSE_OF_SERVER : LAPSE_NONE;
        source->lapsed_at.ns =
            max_u64(now.ns - min_u64(now.ns, event->uptime_ns), bridge->started_at.ns);
    }
    silent_subscribers_note_return(bridge, source);
    source->instance = instance;
    source->is_hidden = event->is_hidden;
    source->is_server = event->is_server;
    source->covered_since.ns = max_u64(source->covered_since.ns,
        now.ns + (has_routes || source->lapse == LAPSE_OF_START ? 0 : ROUTE_CACHE_NS));
}

/* The connections of a start are still being replaced, and those of a stop end anyway. Both times belong to the gap between two processes. */
static void
note_break(struct source *source, const struct sending_event *event)
{
    if (source->lapse == LAPSE_NONE) {
        source->lapsed_at = event->proved_at;
        source->lapsed_digest = source->last_digest;
    }
    /* The break of a member without publications is no gap, so it must not replace the lapse of a new server. */
    bool stays = source->lapse == LAPSE_OF_START ||
                 (source->lapse == LAPSE_OF_SERVER && source->first_published_at.ns == 0);
    source->lapse = stays ? source->lapse : LAPSE_ONGOING;
}

/* Only a topic that was published in that moment has a cached route without us. So this is a gap, but no reason to prefer a sibling. */
static void
report_skip(struct bridge *bridge, const struct source *source, const struct sending_event *event)
{
    BRIDGE_EACH_LINK (bridge, link) {
        if (link->topics.sides[POLICY_EXPORT].accepts && source->first_published_at.ns != 0) {
            gap_list_report(bridge, link,
                (struct stream_gap){ .from = coverage_wall_of(bridge, event->proved_at),
                    .until = coverage_wall_of(
                        bridge, instant_after(event->skipped_until, ROUTE_CACHE_NS)),
                    .cause = GAP_MEMBER_CLOCK,
                    .members = gap_members_of(source->url) });
        }
    }
}

/* The member has fallen silent before this process met it. The catalogs of the others still name its subscribers. */
static void
note_unmet(struct bridge *bridge, struct span url)
{
    struct source *source =
        silent_subscribers_are_listed(bridge, url) ? create_source(bridge, url) : NULL;
    if (source != NULL) {
        source->had_subscribers = true;
        source->lapsed_at.ns =
            bridge->now.mono.ns -
            min_u64(instant_between(bridge->started_at, bridge->now.mono), MEMBER_TTL_NS);
        silent_subscribers_await(bridge, source, bridge->now.mono);
    }
}

/* The note is the u64 length of the silence, the URL behind its u32 size, and source.awaited_patterns. */
void
coverage_share_awaited(struct bridge *bridge)
{
    struct coverage *coverage = &bridge->topics.coverage;
    if (!coverage->owes_awaited) {
        return;
    }
    coverage->owes_awaited = false;
    EACH_SOURCE (bridge, source) {
        bool has_returned =
            instant_between(source->awaited_since, source->awaited_until) < ABSENCE_MAX_NS;
        if (!has_returned && silent_subscribers_are_awaited(bridge, source)) {
            buf_reset(&bridge->out);
            buf_add_u64(&bridge->out, instant_between(source->awaited_since, bridge->now.mono));
            buf_add_u32(&bridge->out, (uint32_t)source->url.size);
            buf_add(&bridge->out, source->url);
            buf_add(&bridge->out, buf_span(&source->awaited_patterns));
            coverage->owes_awaited |=
                !sibling_notes_send(bridge, SIBLING_NOTE_AWAITED, bridge->config.federation);
        }
    }
}

/* A bridge that has met the member goes by what it has seen itself. */
void
coverage_receive_awaited(struct bridge *bridge, const struct sibling_note *note)
{
    struct cursor cursor = cursor_over(note->bytes);
    uint64_t silent_ns = cursor_u64(&cursor);
    const struct span url = cursor_bytes(&cursor, cursor_u32(&cursor));
    if (cursor.failed || url.size == 0 || cursor.rest.size == 0 || silent_ns >= ABSENCE_MAX_NS) {
        return;
    }
    struct source *source = coverage_find(bridge, coverage_source_id(bridge, url));
    source = source != NULL ? source : create_source(bridge, url);
    if (source == NULL || source->instance != 0) {
        return;
    }
    source->had_subscribers = true;
    source->lapsed_at.ns = bridge->now.mono.ns - min_u64(bridge->now.mono.ns, silent_ns);
    silent_subscribers_await(bridge, source, source->lapsed_at);
    buf_reset(&source->awaited_patterns);
    buf_add(&source->awaited_patterns, cursor.rest);
    topics_wake(bridge);
}

void
coverage_note_sending(void *owner, const struct sending_event *event)
{
    struct bridge *bridge = owner;
    struct source *source = coverage_find(bridge, coverage_source_id(bridge, event->node_id));
    if (event->change == SENDING_IS_UNREACHED) {
        if (source == NULL) {
            note_unmet(bridge, event->node_id);
        }
        return;
    }
    source = source != NULL ? source : create_source(bridge, event->node_id);
    if (source == NULL || bridge->stop.phase > STOP_WITHDRAWING) {
        return;
    }
    if (event->change == SENDING_SKIPS) {
        report_skip(bridge, source, event);
        return;
    }
    if (event->change == SENDING_BEGINS) {
        note_beginning(bridge, source, event);
    } else if (event->change == SENDING_BREAKS) {
        silent_subscribers_note_break(bridge, source, event->proved_at);
        note_break(source, event);
    }
    source->state = event->change;
    source->changed_at = bridge->now.mono;
    source->decided_by.ns = 0;
    source->answer = ANSWER_NONE;
    if (!topics_has_exports(bridge) && !bridge->topics.policies_changed) {
        source->lapse = LAPSE_NONE;
    } else if (source->lapse == LAPSE_OF_BREAK && !source->has_restarted) {
        topics_wake(bridge);
    }
}

void
coverage_note_publication(struct bridge *bridge, const struct publication *publication)
{
    struct source *source = coverage_find(bridge, publication->source);
    if (source != NULL) {
        /* A server's publisher can repeat itself exactly, and then the digest proves nothing. */
        source->last_digest =
            publication->digest == source->last_digest || source->last_digest == DIGEST_REPEATS
                ? DIGEST_REPEATS
                : publication->digest;
        source->last_published_at = bridge->now.mono;
        source->first_published_at =
            source->first_published_at.ns == 0 ? bridge->now.mono : source->first_published_at;
    }
}
