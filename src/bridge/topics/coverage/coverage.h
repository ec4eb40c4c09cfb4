/* SPDX-License-Identifier: Apache-2.0 */
/*
 * coverage.h - since when each server and node of our cluster sends all its exported publications to this bridge (docs/internals/streams.md).
 *
 * Any other time is a *lapse* of that source. lapses.h decides what becomes of it.
 */
#ifndef BRIDGE_TOPICS_COVERAGE_COVERAGE_H
#define BRIDGE_TOPICS_COVERAGE_COVERAGE_H

#include "bridge/siblings/sibling_notes.h"
#include "bridge/state/bridge_state.h"
#include "bridge/topics/streams/stream_exporters.h"

/* A server remembers for 30 s where a topic goes, and needs a moment to read our subscription. */
#define ROUTE_CACHE_NS (31 * SEC_NS)

/* The wait for a sibling or member that is away. It covers a reboot. It has an end, since that host may never return. */
#define ABSENCE_MAX_NS (300 * SEC_NS)

/* After a repair, a link is dialed anew at once, while the connection to a sibling or member can take this long to return. */
#define REUNION_NS (15 * SEC_NS)

/* In source.last_digest. */
#define DIGEST_REPEATS UINT64_MAX

enum lapse_kind {
    LAPSE_NONE = 0,
    LAPSE_OF_START,  /* this process has met the source for the first time */
    LAPSE_OF_SERVER, /* the server is new */
    LAPSE_ONGOING,   /* the source has ceased to send */
    LAPSE_OF_BREAK,  /* and has begun again */
};

struct source {
    struct list in_all;
    uint64_t id;       /* as in struct link_position */
    struct span url;   /* behind the struct */
    uint64_t instance; /* a hash */
    enum sending_change state;
    bool is_server;
    bool has_held;
    bool had_subscribers;              /* when it ceased to send */
    bool is_hidden;                    /* as in struct sending_event */
    bool has_restarted;                /* during its lapse */
    struct instant met_at;             /* .ns 0: it was not there at our start */
    struct wall recent_start;          /* of a server that was new then; else .ns 0 */
    struct instant changed_at;         /* of `state` */
    struct instant lapsed_at;          /* the beginning of its last lapse */
    struct instant covered_since;      /* the end, which may lie ahead */
    struct instant first_published_at; /* .ns 0: never */
    struct instant last_published_at;
    uint64_t last_digest;   /* of that publication */
    uint64_t lapsed_digest; /* of the last one before its lapse */
    enum lapse_kind lapse;  /* that is not decided yet */
    /* silent_subscribers.c */
    struct buf awaited_patterns; /* each is a u32 size and the text */
    struct instant awaited_since;
    struct instant awaited_until;
    struct wall awaited_stamp; /* the newest advertised_at of those subscriptions */
    bool holds_kept;           /* a kept publication has had to wait in this silence */
    /* lapses.c */
    struct instant decided_by; /* .ns 0: the siblings are not asked yet */
    enum lapse_answer {
        ANSWER_NONE = 0, /* no sibling can be reached */
        ANSWER_LACKS_IT_TOO,
        ANSWER_HAS_IT,
        ANSWER_WAS_QUIET, /* the member has published nothing in that time */
    } answer;
};

#define EACH_SOURCE(bridge_, source_)                                                              \
    LIST_EACH (struct source, source_, &(bridge_)->topics.coverage.sources, in_all)

void coverage_init(struct bridge *bridge);
void coverage_destroy(struct bridge *bridge);

static inline uint64_t
coverage_source_id(const struct bridge *bridge, struct span node_id)
{
    return hash_fold(&(struct hash_key){ .k0 = 0 }, bridge->topics.source_seed, node_id) | 1;
}

/* NULL: the member has not sent anything, and is not awaited. */
static inline struct source *
coverage_find(const struct bridge *bridge, uint64_t id)
{
    return map_find(&bridge->topics.coverage.sources_by_id, id >> 1, &id);
}

/* member_events.sending_changed */
void coverage_note_sending(void *owner, const struct sending_event *event);

/* Tell a new sibling of the silent members whose subscribers are awaited. No catalog may name them any more. */
void coverage_share_awaited(struct bridge *bridge);
void coverage_receive_awaited(struct bridge *bridge, const struct sibling_note *note);

void coverage_note_publication(struct bridge *bridge, const struct publication *publication);

/* From when on a source that was met at the start sends all topics. */
struct instant coverage_start_of(const struct bridge *bridge, const struct source *source);

/* The latest such time of all those sources. */
struct instant coverage_start(const struct bridge *bridge);

/* Whether a member has answered no echo for long. Unlike one that has closed its connections, it may still have clients. */
static inline bool
coverage_is_silent(struct instant proved_at, struct instant at)
{
    return proved_at.ns != 0 && instant_between(proved_at, at) > 2 * TERM_SILENCE_NS;
}

/* The instant by the present wall clock. */
static inline struct wall
coverage_wall_of(const struct bridge *bridge, struct instant at)
{
    return (struct wall){ bridge->now.wall.ns + ((int64_t)at.ns - (int64_t)bridge->now.mono.ns) };
}

#endif
