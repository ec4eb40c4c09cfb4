/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stream_log.h - the publications that one link exports, from their arrival until the partner has confirmed them.
 *
 * The log has its entries in the order of their arrival, and each stream has its own in the same order. Each session that carries is
 * a *reader*, with a cursor in each stream. The log also finds the partner's positions among its entries.
 *
 * It knows neither policies nor sessions, and counts nothing: streams.c decides what becomes of an entry.
 */
#ifndef BRIDGE_TOPICS_STREAMS_STREAM_LOG_H
#define BRIDGE_TOPICS_STREAMS_STREAM_LOG_H

#include "base/list.h"
#include "bridge/topics/streams/positions.h"
#include "bridge/topics/topic_results.h"
#include "core/limits.h"

/* The clocks of siblings, and the arrivals of one publication at each of them, may differ by this much. */
#define STAMP_MARGIN_NS SEC_NS

/* A publication of our cluster, or one in transit. The logs of all links share one copy, whose texts follow the struct. */
struct publication {
    uint32_t references;
    bool
        is_unique; /* a node has given it an id, so a repetition by its publisher has another digest */
    size_t text_size;
    struct publication *lender; /* has the texts instead, if it is not NULL */
    uint64_t source;            /* as in struct link_position */
    uint64_t digest;            /* of its content, without the topic */
    uint64_t stamp;             /* grows with each publication of this process */
    struct instant arrived_at;
    struct wall timestamp;
    struct link_birth birth; /* .stamp 0: it is local, and has not been held */
    uint64_t age_ms;         /* at its arrival; with `birth` */
    uint64_t origin_id;      /* link_origin_id(); 0: our own federation */
    struct span way;         /* as in provenance.h */
    struct span topic;       /* in our cluster */
    struct span node_id;     /* that has brought it: a server, a node, a sibling or this bridge */
    struct span reply_to;
    struct span message_id;
    struct span publisher;
    struct span headers; /* without reply_to */
    struct span payload;
};

/* The publications that one export rule has accepted. It outlasts the rule, for its books. */
struct stream {
    struct list in_all;
    struct list in_busy; /* while it has entries */
    struct list entries;
    uint64_t id;         /* as in struct link_position */
    struct span rule_id; /* owned, and set by the log's owner; empty: there was no memory */
    uint32_t rule;       /* its index in the present policy; POLICY_NO_RULE: the rule is gone */
    uint8_t queue;       /* of the link's lane */
    size_t size;         /* of its entries */
    struct stream_entry *cursors[LINK_SESSIONS_MAX]; /* each reader's next entry; NULL: none */
    struct stream_books books;
};

struct stream_entry {
    struct list in_log;
    struct list in_stream;
    struct stream *stream;
    struct publication *publication;
    uint64_t digest;       /* as in struct link_position */
    uint32_t policy_epoch; /* of the verdict that gave it `name` and `takes_replies` */
    enum topic_result
        skip; /* TOPIC_PASSED: it may be sent; else the result when a reader meets it */
    bool takes_replies;
    bool is_sent;     /* the partner may have it; set by stream_log_mark_sent() */
    bool has_crossed; /* it is counted as passed */
    bool is_settled;  /* it is in the books, and stays only for a reader that has not sent it */
    struct span name; /* its topic on the link; follows the struct */
};

struct stream_log {
    struct mem *mem;
    struct list entries;
    struct list streams;
    struct list busy;
    uint32_t readers; /* a bit for the number of each session that reads */
    size_t size;      /* of all entries */
    size_t sent_size; /* of those that are sent */
    /* The partner's positions, and for each the stamp of the entry that it names; 0: none was found. */
    struct positions positions;
    uint64_t *found;
    uint32_t missing_count; /* of positions that were not found */
    uint64_t start_stamp;   /* when the process joined its cluster; set by the owner */
};

/* A copy with one reference. NULL: no memory. */
MUST_CHECK struct publication *publication_copy(
    struct mem *mem, const struct publication *original);
/* The same, with the texts of `lender`, which must be those of `original`. */
MUST_CHECK struct publication *publication_borrow(
    struct mem *mem, const struct publication *original, struct publication *lender);
void publication_release(struct mem *mem, struct publication *publication);

static inline size_t
publication_size(const struct publication *publication)
{
    return publication->headers.size + publication->payload.size;
}

void stream_log_init(struct stream_log *log, struct mem *mem);
void stream_log_destroy(struct stream_log *log);

/* The stream with this id, which may be new. NULL: no memory. */
MUST_CHECK struct stream *stream_log_ensure_stream(struct stream_log *log, uint64_t id);

/* ---- Entries ---- */

/* What an entry adds to `size`. A shared publication counts in full. */
static inline size_t
stream_entry_size(const struct publication *publication, struct span name)
{
    return sizeof(struct stream_entry) + name.size + sizeof(*publication) + publication->text_size;
}

/* Takes a reference of the publication, and a copy of the name. NULL: no memory. */
MUST_CHECK struct stream_entry *stream_log_append(struct stream_log *log, struct stream *stream,
    struct publication *publication, struct span name);

/* A cursor at the entry moves to the next one. */
void stream_log_remove(struct stream_log *log, struct stream_entry *entry);

void stream_log_mark_sent(struct stream_log *log, struct stream_entry *entry, bool is_sent);

/*
 * The entry to drop when the log is full: the oldest of the longest stream that no reader has sent. If sent entries are half of the
 * log, it is the oldest of that stream. NULL: the log is empty.
 */
struct stream_entry *stream_log_victim(const struct stream_log *log);

/* ---- Readers ---- */

/* The reader begins at the oldest entry of each stream. */
void stream_log_add_reader(struct stream_log *log, uint32_t reader);
void stream_log_remove_reader(struct stream_log *log, uint32_t reader);

/* Move the reader's cursor beyond this entry. */
void stream_log_advance(struct stream_entry *entry, uint32_t reader);

/* Whether one of these readers, a bit for each, has not passed the entry yet. */
bool stream_log_is_unread(const struct stream_entry *entry, uint32_t readers);

/* ---- Positions ---- */

/*
 * Take the partner's positions, and search for the new ones. Of entries with equal digests, the one with the nearest stamp counts;
 * with `needs_own_stamp`, only a unique one, or one with the same stamp.
 * *visited is the number of entries searched. false: no memory.
 */
MUST_CHECK bool stream_log_locate(struct stream_log *log, const struct positions *positions,
    bool needs_own_stamp, size_t *visited);

/* If a position that was not found names this new entry, it is found now. */
void stream_log_locate_late(struct stream_log *log, const struct stream_entry *entry);

/* The stamp of the newest entry that a position names; 0: none. */
uint64_t stream_log_newest_found(const struct stream_log *log);

enum stream_coverage {
    STREAM_NOT_COVERED = 0,
    STREAM_COVERED,
    /* A position that applies to the entry was not found. By the stamps, which may be of two clocks, the entry is: */
    STREAM_SEEMS_NEWER,
    STREAM_SEEMS_COVERED,
};

enum stream_coverage stream_log_coverage(
    const struct stream_log *log, const struct stream_entry *entry);

#endif
