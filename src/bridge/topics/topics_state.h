/* SPDX-License-Identifier: Apache-2.0 */
/* topics_state.h - the parts of the bridge, its links and its sessions that belong to topics. Only this room reads them. */
#ifndef BRIDGE_TOPICS_TOPICS_STATE_H
#define BRIDGE_TOPICS_TOPICS_STATE_H

#include "bridge/state/call_limits.h"
#include "bridge/topics/carrier/import_queue.h"
#include "bridge/topics/coverage/former_readers.h"
#include "bridge/topics/keep/keep.h"
#include "bridge/topics/streams/stream_log.h"
#include "bridge/topics/topics_view.h"
#include "bridge/topics/transit/transit.h"
#include "core/member/topics/feeds.h"
#include "core/member/topics/subscribers.h"

/* Work that no event causes is done this often: expiry, confirmations, notes to siblings, retries. A missed review shows a stall of this process. */
#define TOPICS_REVIEW_NS SEC_NS

/* Siblings send and answer notes in each review, so all have been heard within this time. */
#define SIBLINGS_HEARD_NS (5 * TOPICS_REVIEW_NS / 2)

struct topic_rule {
    struct span id;
    struct text_list matched;   /* policy_rule_topics(); empty for a rule that rejects */
    struct text_list resulting; /* likewise, after a rename */
    uint32_t subscribers;       /* of an import rule: subscriptions that overlap `resulting` */
    bool is_awaited;            /* a silent member had one, and its kept topics stay wanted */
    struct text_list
        wanted;            /* of an import rule with `keep`: the part of `matched` that they read */
    struct topic_use use;  /* since the start; a rule keeps it over a reload */
    struct stream *stream; /* of an export rule; NULL until its first publication */
    struct policy_keep keep;
    struct kept_stream *kept; /* of an export rule with `keep`, if there is a store */
    bool passes_through;      /* of an export rule with `transit` */
    bool renames;
    bool is_demanded;        /* of an import rule: its topics are wanted beyond the hub */
    uint64_t demand_version; /* for which `is_demanded` holds */
};

/* The cached policy verdict of a topic. It holds for one policy and one period, and saves the evaluation of later publications. */
struct topic_verdict {
    uint32_t policy_number;
    struct policy_period period; /* empty: the topic has no verdict yet */
    enum policy_action action;
    uint32_t rule;
    struct span rule_id; /* borrows from the policy */
    struct span name;    /* owned; empty: the topic keeps its name */
    bool replies;
};

/* One of the last TOPICS_RECENT_MAX topics of a link and direction. */
struct topic_seen {
    struct list in_recent;
    struct span topic; /* before our rules rename it; behind the struct */
    struct topic_use use;
    bool lost_reply_to; /* the last publication asked for replies, which its rule does not allow */
    enum topic_result result; /* of the last publication, at: */
    struct instant at;
    struct instant sample_at; /* no SAMPLE names it sooner */
    struct span way; /* owned, as in provenance.h: of the last publication that was judged */
    struct topic_verdict verdict; /* for that way */
};

/* One direction of one link. */
struct topic_side {
    struct topic_rule *rules;
    uint32_t rule_count;
    bool accepts;        /* some rule does */
    bool keeps;          /* some rule has `keep` */
    bool passes_through; /* some rule has `transit` */
    struct map seen;
    struct list recent; /* the newest is last */
};

struct link;
struct session;

/* The newest checkpoint of one far federation and direction. Only checkpoints.c writes it. */
struct checkpoint {
    struct list in_all;
    struct span federation; /* behind the struct */
    uint64_t id;            /* link_origin_id() of that */
    enum policy_direction direction;
    uint32_t link_count;
    uint64_t origins_version; /* changes with is.origins, which it owns */
    uint64_t version;         /* changes with `is`; 0: no checkpoint is known */
    uint64_t shared_version;  /* that the siblings have */
    struct instant shared_at;
    bool is_own; /* this bridge has written it */
    struct link_checkpoint is;
    struct positions positions; /* of `is` */
    struct instant break_at;    /* in place of is.break_age_ms */
    struct instant changed_at;
};

/* The handling of further kept publications in a term. A term that refuses them ends when its queue is empty. */
enum kept_intake {
    KEPT_TAKEN = 0,
    KEPT_REFUSED,  /* the next term brings them */
    KEPT_REPEATED, /* likewise, and also the unconfirmed ones, since a member has failed */
};

/* The term of a carrier. Only stream_receiver.c writes it, but for the queue. */
struct stream_receiver {
    uint32_t generation;        /* session_generation() at its beginning */
    struct span origins;        /* owned: for its next checkpoint */
    struct link_checkpoint own; /* as it was last written, at: */
    struct instant written_at;
    struct instant break_at;
    struct positions taken;  /* of all publications that were fed */
    struct positions fenced; /* of those before the last fence */
    uint64_t
        last_stamp; /* of the last one taken; an earlier exporter's clock may have been ahead */
    bool is_fencing;
    uint32_t unfenced_count;
    uint32_t unfenced_kept; /* of those, the ones of streams with `keep` */
    size_t unfenced_size;
    uint32_t fenced_kept; /* kept publications before a fence whose checkpoint is not sent yet */
    struct instant
        confirms_at; /* the checkpoint of an answered fence waits until then; .ns 0: none waits */
    struct buf
        fed_kept; /* the streams and topics of the unconfirmed kept publications, see stream_receiver_note_fed() */
    size_t fed_fenced_size; /* of those before the last fence */
    enum kept_intake intake;
    uint32_t
        repeat_count; /* terms with KEPT_REPEATED since a kept publication was last confirmed */
    struct import_queue queue; /* kept publications that the term cannot take yet */
    struct instant closes_by;  /* .ns 0: it takes publications */
};

/* A session as a reader of its link's log. Only stream_sender.c writes it. */
struct stream_reader {
    uint64_t term;        /* that it serves; 0: none */
    uint64_t first_stamp; /* of the newest publication when it began */
    bool is_closing;
    uint64_t last_stamp; /* while it closes */
    struct instant closes_by;
};

/* How the previous process has ended, by its state or by the first checkpoint at which a carrier continues. */
enum former_exit {
    FORMER_EXIT_UNKNOWN = 0,
    FORMER_EXIT_ORDERLY,
    FORMER_EXIT_ABRUPT,
};

/* A time in which members have not sent their publications to this bridge, or may not have. */
struct lapse {
    struct instant from;
    struct instant until; /* may lie ahead, by the servers' cached routes */
    enum gap_cause cause;
    struct gap_members members;
};

/* The subscription of our previous process, as the members' catalogs have shown it. */
enum former_subscription {
    FORMER_UNSEEN = 0,
    FORMER_COVERS_ALL,
    FORMER_LACKS_TOPICS,
};

/* The state from which coverage/ detects gaps. */
struct coverage {
    struct instant known_at;    /* when the process came to know its cluster */
    struct instant answered_by; /* the siblings have answered the last question by then */
    bool owes_awaited;          /* a new sibling has yet to hear of the silent members */
    bool has_new_sibling;       /* the siblings have yet to hear of entries that were left to us */
    enum former_exit former_exit;
    enum former_subscription former_subscription;
    struct wall former_advertised_at;
    struct instant subscribed_at; /* when the patterns of our subscription last changed */
    struct list sources;          /* of struct source; the oldest first */
    struct map sources_by_id;
    struct instant awaited_until; /* no source has a later one */
    bool awaits_siblings; /* nothing leaves until they have answered whether they lack the same */
    struct lapse left;    /* that the links with `leaves_lapse` leave to a sibling */
    struct instant needed_until; /* a sibling leaves a lapse to this bridge */
};

/* A sibling's word that it has lost the carrier of an open term, and so sends nothing. */
struct idle_exporter {
    uint64_t term;
    uint64_t sent_count;  /* its link_streams.sent_count */
    struct instant since; /* the first note with these two numbers */
    struct instant heard_at;
};

/* The exports of one link. Only streams.c writes it, but for the log's readers and the gaps. */
struct link_streams {
    struct stream_log log;
    struct stream_books books; /* of all streams, also of rules that are gone */
    struct stream_gap *gaps;   /* NULL, or room for GAPS_MAX; the newest first */
    uint32_t gap_count;
    bool leaves_lapse; /* it sends nothing, since a sibling should send the time of coverage.left */
    struct instant serves_since; /* the partner has asked this link meanwhile; .ns 0: it has not */
    uint64_t abandoned;          /* publications that were lost or uncertain at the exit */
    /* The log lacks older publications. UINT64_MAX: those before the start. 0: they are delivered, counted or reported. */
    uint64_t lacks_until;
    struct instant left_until;  /* a sibling has exited then, and has left older entries to us */
    struct instant waits_until; /* a sibling has asked the first term to wait for it */
    uint64_t
        resumed_stamp; /* at which the first term began; before that, as bridge_report_former_exit() has said */
    uint64_t served_term; /* the last that a session has read for */
    uint64_t sent_count;  /* of entries, in all terms */
    struct idle_exporter idle;
    uint64_t checkpoint_version; /* that the log has followed */
    uint64_t positions_term;     /* of that checkpoint, and: */
    uint64_t break_term;
    struct instant
        skipped_until; /* after that break, another exporter may have skipped what arrived before */
    struct instant search_at; /* the log is not searched sooner */
    uint64_t barrier;         /* barrier.h; 0: none */
    struct instant barrier_at;
    enum topic_result barrier_skip; /* stream_entry.skip of what arrives before its answer */
    uint32_t policy_epoch;          /* grows when one of these two changes: */
    uint32_t policy_number;
    struct policy_period policy_period;
    /* Policies have moved topics to other rules. Entries after the first move keep their order until those before the last are gone. */
    uint64_t first_move_stamp;
    uint64_t last_move_stamp;
};

/* The election for one far federation. */
struct carrier {
    struct list in_all;
    struct span federation;        /* behind the struct */
    struct session *session;       /* that carries; NULL: this bridge does not */
    struct checkpoint *checkpoint; /* that of its links; valid while it has any */
    struct stream_receiver receiver;
    struct server_denial denial;
    /* For the election of origins: */
    uint64_t id;                 /* link_origin_id() of the federation */
    struct origin_offer *offers; /* during a review; sorted by id */
    uint32_t offer_count;
    uint32_t origin_count; /* that it has brought into the table */
    bool keeps;            /* an import rule has `keep` */
    bool keeps_own;        /* such a rule admits the partner's own publications */
    bool is_working;       /* its term takes publications over a session that works */
    bool is_watched;       /* a silent link has to be noticed soon */
    bool must_end;         /* an origin changes its way */
    /* Private to carriers.c. */
    struct instant vacant_since; /* INSTANT_NEVER: some bridge carries */
    uint32_t link_count;         /* of ours that import topics from the federation */
    struct session *candidate;   /* a session that could carry */
    struct instant able_since;   /* INSTANT_NEVER: this bridge could not carry */
    struct instant unfit_at; /* when this bridge was last stalled, or had not joined its cluster */
    struct instant handover_at;  /* while `session` is interrupted; INSTANT_NEVER: no timer */
    struct instant outranked_at; /* while `session` is degraded and a sibling is not; likewise */
    bool was_alone;              /* during this interruption there was no other way either */
    bool
        was_isolated; /* a sibling fell silent while no session worked, and who carries is not settled since */
};

struct link_topics {
    uint32_t policy_number; /* rib_policy_number() of the rules */
    struct arena rule_memory;
    struct arena wanted_memory;  /* of topic_rule.wanted */
    struct instant wanted_until; /* `wanted` and `is_awaited` of its import rules hold until then */
    struct topic_side sides[2];  /* by enum policy_direction */
    struct call_limits limits;
    struct carrier *carrier;           /* NULL: the link imports no topics */
    struct checkpoint *checkpoints[2]; /* by enum policy_direction; NULL: it has no such rules */
    struct link_streams streams;
    struct former_readers former_readers[2]; /* by enum policy_direction */
    struct standby standby;
    struct link_receivers receivers;
    struct sample_pace sample_paces[2]; /* by enum policy_direction */
    struct list kept;                   /* of struct kept_stream */
    struct list former_kept; /* likewise: those that are removed, and stay for their books */
    bool is_passed_on;       /* transit_demands_partner(), as of our last INTEREST */
    bool has_new_interest;   /* the kept streams have not followed its consents yet */
    bool yields;             /* a kept stream asks the partner to change to a sibling */
    struct instant warn_at;
    bool export_fails;   /* bridge_report_export_fault() */
    bool is_new_partner; /* bridge_report_new_partner() */
};

/* What the patterns of a session's last INTEREST are worth. */
enum interest_age {
    INTEREST_UNKNOWN = 0,
    INTEREST_FORMER, /* they are of an earlier session, or of a bridge that has since lost its cluster */
    INTEREST_CURRENT,
};

struct session_topics {
    struct topic_counters counters[2]; /* by enum policy_direction */
    struct link_interest heard;        /* the last; it stays when the session ends */
    enum interest_age heard_age;
    struct arena heard_memory;
    struct session_ways ways;
    bool lacks_consents;             /* there was no memory for those of `heard` */
    uint64_t told_digest;            /* of our last INTEREST in this session; 0: none */
    uint64_t term;                   /* see link_interest.term */
    uint64_t checkpoint_versions[2]; /* that the remote bridge has; by enum policy_direction */
    struct stream_reader reader;
    struct feed_account feed;
    struct list replies; /* the oldest first */
    uint32_t reply_count;
};

struct bridge_topics {
    bool policies_changed;
    struct instant due;                    /* of topics_step(); 0: at once */
    struct instant reviewed_at;            /* by the last one that had work */
    bool knows_cluster;                    /* the claims of siblings have had time to arrive */
    struct instant siblings_awaited_until; /* INSTANT_NEVER: we have not joined */
    bool follows_subscribers;
    bool has_met_sibling; /* another bridge of our cluster has had a subscription */
    uint32_t *exporting;  /* the links with export rules; room for config.link_room */
    uint32_t exporting_count;
    struct subscribers subscribers; /* but for those of bridges */
    uint64_t subscription_digest;   /* of our own; 0: there is none */
    struct list carriers;
    struct map carriers_by_federation;
    struct list checkpoints;
    struct map checkpoints_by_federation[2]; /* by enum policy_direction */
    uint64_t checkpoint_serial;              /* of versions and terms */
    uint64_t source_seed;                    /* of link_position.source; the same on all siblings */
    uint64_t stamp;                          /* of the newest publication */
    struct wall joined_at;                   /* when this process joined its cluster */
    struct coverage coverage;
    struct bridge_transit transit;
    struct instant exit_at; /* of topics_prepare_exit(); INSTANT_NEVER: not yet */
    uint64_t exit_barrier;  /* nodes hold their publications after it; 0: none */
    struct map replies;
    uint64_t reply_serial;
    uint64_t unknown_replies; /* of our cluster, to requests that we have forgotten */
    char reply_prefix[40];    /* of the topics on which responders answer this bridge */
};

#endif
