/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep.h - streams with `keep`, whose backlog is also on disk (docs/internals/keep.md): the state, and the interface for the rest
 * of topics. The files call each other from the top of this list down:
 *
 *   keep_view.c      the backlogs, for admin
 *   keep.c           which rules have a kept stream, arrivals, and the review of each second
 *   keep_consent.c   whether a rule keeps
 *   keep_sender.c    the session that reads a backlog: policy, pace and the window of unconfirmed publications
 *   keep_gaps.c      times in which this bridge stored nothing, and whether a sibling did
 *   keep_restore.c   reading the files and the journal at a start
 *   keep_store.c     the tasks of the disk
 *   keep_journal.c   the file that all backlogs share          keep_summary.c  a backlog's state as bytes
 *   keep_demand.c    whether the partner wants any record of a backlog
 *   keep_blockers.c  the origins that block the partner
 *   keep_preview.c   what another policy would discard
 *   keep_marks.c     finding the partner's positions in a backlog
 *   keep_books.c     what becomes of a record                  spool.c  records and blocks
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_H
#define BRIDGE_TOPICS_KEEP_KEEP_H

#include "base/token_bucket.h"
#include "bridge/topics/keep/keep_view.h"
#include "bridge/topics/keep/spool.h"
#include "policy/policy.h"

#define KEEP_GAPS_MAX 8u

/* A position of the partner's checkpoint. */
struct keep_mark {
    struct link_position position;
    uint64_t found_end; /* the number after the record that it names; 0: none was found */
    uint64_t known_at;  /* the number of the next record when the position arrived */
};

/* Between these stamps, this bridge may have missed publications. */
struct keep_gap {
    uint64_t from;
    uint64_t until;   /* 0: the process has not joined its cluster yet */
    bool is_reported; /* or nothing was promised for that time */
    bool is_loss;     /* the disk has lost records of this time; others of it may be left */
};

/* The session that reads a backlog. Only keep_sender.c writes it, but for the two counts. */
struct keep_reader {
    struct session *session; /* NULL: none */
    uint64_t term;
    uint32_t unconfirmed_count;
    size_t unconfirmed_size;
    struct instant confirmed_at; /* or when the first unconfirmed one was sent */
    struct instant wanted_since; /* INSTANT_NEVER: the partner has no subscriber */
    bool has_waited;             /* for a subscriber, so young records await further ones too */
    bool holds_others;           /* the record that waits has a wanted one behind it */
    struct instant paced_until;
    uint64_t credit; /* publications that may leave without a pause: one for each new one */
};

/* The records that a session has got in a term. A resume repeats them, so the reader must not. */
struct keep_offered {
    uint64_t term;
    uint32_t generation; /* of the session */
    uint64_t end;        /* the number after the last one */
};

/* The search for a record that the partner wants. Only keep_demand.c writes it. */
struct keep_demand {
    uint64_t digest;  /* of the patterns and the policy for which it holds */
    uint64_t number;  /* of the next record to test */
    bool must_repeat; /* the records before it were tested for another digest */
    enum keep_demand_state {
        DEMAND_NONE = 0,
        DEMAND_ON_DISK, /* the store has to read that record */
        DEMAND_FOUND,   /* it is wanted */
    } state;
};

/* The oldest publication that any sibling has for a stream. The stamps are by our clock. */
struct keep_sibling {
    uint64_t url_digest;
    uint64_t oldest_stamp; /* 0: it has none */
    struct keep_gap last_gap;
    struct instant heard_at; /* .ns 0: never */
    bool has_backlog;        /* that publication was waiting then, and not just under way */
    bool is_unlinked;        /* it stops, or its operator has closed the link */
};

/* The partner's consent, as some sibling has heard it last. */
struct keep_hearsay {
    uint64_t consent_ns;
    uint64_t consent_stamp;
};

/* The wall clock's offset from the monotonic one when records arrived. It takes later steps of the clock out of their age. */
struct keep_clock {
    uint32_t count;
    struct keep_clock_period {
        uint64_t first; /* the number of its first record */
        int64_t offset_ns;
    } periods[4]; /* between two steps; the oldest first */
};

struct kept_stream {
    struct list in_all;
    struct list in_link; /* in `kept` of `link`; once it is removed, in `former_kept` */
    struct link *link;   /* NULL: none has its name yet, or any more */
    uint64_t key;        /* of its file: a hash of the link's name, its federation and `id` */
    uint64_t id;         /* as in struct link_position */
    struct span rule_id; /* owned */
    uint32_t rule; /* POLICY_NO_RULE: the rule is gone or has no `keep`, and the backlog drains */
    uint8_t queue; /* of the link's lane */
    uint64_t age_max_ns; /* keep.for of the rule */
    uint64_t size_max;
    uint64_t consent_ns;       /* heard_consent_ns while the stream keeps; else 0 */
    uint64_t heard_consent_ns; /* the partner's keep.for, as it was last heard; 0: no consent */
    uint64_t
        consent_stamp; /* when some bridge heard it; 1: in an earlier process, or it is presumed; 0: never */
    struct spool spool;
    struct keep_clock clock;
    struct stream_books books; /* what a start finds on disk counts as accepted */
    enum keep_state state;
    uint64_t sent_end;     /* the number after the last record that this process has sent */
    uint64_t break_term;   /* the last break that a reader has met, and `sent_end` at that time: */
    uint64_t doubtful_end; /* the partner may have the records before it without a confirmation */
    struct keep_reader reader;
    struct keep_offered offered[LINK_SESSIONS_MAX]; /* by session_id_number() */
    struct keep_demand demand;
    struct keep_blockers blockers;
    uint64_t passed_over; /* for the next struct link_publish */
    /* keep_marks.c */
    struct keep_mark *marks; /* sorted by source */
    uint32_t mark_count;
    uint32_t missing_count;
    uint64_t newest_mark; /* the highest stamp */
    uint64_t checkpoint_version;
    struct instant search_at;
    /* keep_gaps.c */
    struct keep_gap gaps[KEEP_GAPS_MAX]; /* the oldest first */
    uint32_t gap_count;
    struct keep_gap last_gap; /* it stays for the siblings when `gaps` has it no more */
    struct keep_sibling sibling;
    struct keep_gap
        passed; /* the gaps that our reader has passed over, until the siblings have settled that time */
    struct keep_gap skipped;      /* likewise, as a sibling has told it */
    uint64_t skipping_url_digest; /* of that sibling */
    struct instant yields_since;  /* .ns 0: it does not */
    /* keep_consent.c */
    struct keep_hearsay hearsay;
    struct instant kept_elsewhere_until; /* a sibling has shown that it sends from its backlog */
    uint64_t kept_elsewhere_since;       /* the end of that sibling's last gap */
    uint64_t live_term;                  /* that an exporter serves without keeping; 0: none */
    struct instant live_term_since;
    /* keep_store.c */
    uint64_t
        restored_stamp; /* of the summary that the start has found, or 0; it had so many publications: */
    uint64_t restored_count;
    uint64_t settled_stamp; /* an exit has left no record up to this stamp on disk */
    bool was_closed;        /* the previous process has saved all, and has exited */
    bool is_removed;
    bool needs_erasing;
    bool owns_file;     /* else a file with its key may be one that the start could not read */
    uint64_t saved_end; /* the number after the last record in its file */
    struct spool_place saved_head; /* as its file has it */
    struct instant file_at;  /* when its file is to be written; INSTANT_NEVER: there is no need */
    struct instant retry_at; /* after a fault, no task begins sooner */
    struct instant starved_since; /* .ns 0: the reader does not wait for the disk */
    struct reason fault;          /* of the last task; empty: none */
    /* keep_journal.c */
    struct instant save_at; /* when it needs its next entry; INSTANT_NEVER: the last one holds */
    struct spool_place journaled; /* the journal has its unsaved records before this place */
    uint64_t
        journal_since; /* the offset of the first row with those; UINT64_MAX: it has no entry */
    uint64_t
        closed_stamp; /* of the summary in its file at the start, if an exit had written that; else 0 */
    /* For operators, each second: */
    uint64_t reviewed_waiting;
    uint64_t peak_waiting; /* since it was last live */
    uint64_t drain_rate;   /* by so many publications a second the backlog shrinks */
};

/* Offsets count the bytes of all rows since the file's creation. */
struct keep_journal {
    uint64_t first;          /* no backlog needs the rows before it */
    uint64_t next_first;     /* likewise, once the task under way has succeeded */
    uint64_t end;            /* 0: there is no file */
    uint64_t restored_stamp; /* of its last write by the previous process */
    struct instant written_at;
    struct instant retry_at;
    struct reason fault; /* of the last task; empty: none */
};

struct bridge_keep {
    bool has_store;
    struct list streams;
    uint32_t stream_count; /* without those that are removed */
    struct instant due;    /* of keep_step() */
    struct instant reviewed_at;
    struct instant store_due; /* no stream needs a task sooner */
    struct keep_journal journal;
    struct store_task task;
    bool has_task;
    struct kept_stream *tasked; /* NULL: the task is the journal's */
    struct instant tasked_at;
    struct arena task_memory;
    uint32_t damaged_files; /* that the start has found */
    struct instant exit_by; /* .ns 0: the bridge does not exit yet */
    enum keep_exit {
        KEEP_EXIT_UNDECIDED = 0,
        KEEP_EXIT_TO_JOURNAL,
        KEEP_EXIT_TO_FILES,
    } exit_kind;
};

struct bridge;
struct crossing;
struct link;
struct link_topics;
struct origin;
struct session;
struct sibling_note;
struct stream_arrival;

/* ---- Figures ---- */

/* The books of the link's backlogs since the start, also of removed ones. With a `rule_id` that is not empty, only of that rule. */
struct stream_books keep_books_of(const struct link_topics *topics, struct span rule_id);

/* The age of the oldest publication; 0: there is none, or it is not read from the disk yet. */
uint64_t keep_oldest_age_ns(const struct kept_stream *stream, struct now now);

/* The smaller of both sides' keep.for. */
uint64_t keep_age_max_ns(const struct kept_stream *stream);

/* Why the stream's disk fails; NULL: it works. */
const char *keep_disk_fault(
    const struct bridge_keep *keep, const struct kept_stream *stream, struct instant now);
bool keep_is_disk_slow(const struct bridge_keep *keep, struct instant now);

/* ---- For the engine ---- */

void keep_init_bridge(struct bridge *bridge);
void keep_destroy_bridge(struct bridge *bridge);

/* The link's state is destroyed. Its streams wait for keep_follow_policies(). */
void keep_detach_link(struct bridge *bridge, struct link *link);

/* All links have their new rules. false: no memory. */
MUST_CHECK bool keep_follow_policies(struct bridge *bridge);

/* Whether some backlog of the link keeps. */
bool keep_has_consent(const struct link *link);

/* The stream that would take an accepted publication now, or NULL. */
struct kept_stream *keep_stream_for(const struct bridge *bridge, const struct crossing *crossing);

/* The policy accepts the publication. false: it is not for a kept stream. */
bool keep_accept(
    struct bridge *bridge, const struct stream_arrival *arrival, const struct crossing *crossing);

/* A sibling's relays are missing after this stamp, so the link's backlogs of transit rules have a gap. */
void keep_note_missed_relays(struct bridge *bridge, struct link *link, uint64_t since);

/* A sibling has publications of this time that the link's backlogs lack. */
void keep_note_lapse(struct bridge *bridge, struct link *link, struct keep_gap gap);

/* The origin has a new way, which is not empty. */
void keep_note_way(struct bridge *bridge, const struct origin *origin);

/* Once a step, after the review of topics. */
void keep_step(struct bridge *bridge);
struct instant keep_deadline(const struct bridge *bridge);

/* Follow the partner's consent and checkpoint, and send what the lane takes. */
void keep_flush_link(struct bridge *bridge, struct link *link);

/* From link_topic_owner.refill. */
void keep_refill(struct bridge *bridge, struct session *session);

/* Whether the partner has confirmed all that the session has sent. */
bool keep_is_flushed(const struct session *session);

/* A sibling reports its backlogs. */
void keep_receive_note(struct bridge *bridge, const struct sibling_note *note);

/* The bridge has left its cluster. true: all is saved, or the disk makes no progress. */
bool keep_may_exit(struct bridge *bridge);

#endif
