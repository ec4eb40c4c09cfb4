/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session.h - the life of one link to one federation, as a pure state machine.
 *
 *     DOWN --opened/accepted--> GREETING --hello--> SYNCING --end of sync--> UP
 *      ^ |                         |                   |                     |
 *      | +-- retry: dial           +-------- closed, silent, bad frame ------+
 *      +---------------------------------------------------------------------+
 *     DRAINING: one of the two ends has said DRAIN; calls in flight finish, no new ones start.
 *
 * A link that dials tries its addresses in turn, for ever, with the pauses of link_retry.h. A link that accepts
 * waits. A newer authenticated connection of the same far bridge replaces the one we have at once. Both ends ping
 * every keepalive_ns; nothing received for 3 x the interval the far side named is death, whatever TCP thinks.
 *
 * Sequence: ANNOUNCE, WITHDRAW, END_OF_SYNC and the frames of calls are numbered together from 1 in each session; a gap or
 * repetition is a fault that ends the session (the next one syncs anew). The receiver acknowledges
 * with ACK at least every LINK_ACK_EVERY of them, and with each MARK; until then the sender keeps them.
 *
 * A session is more than its connection. When that one breaks, the session is suspended for resume_window_ns: both
 * ends keep their place in the sequence and what is not acknowledged, and the next connection of the same two
 * processes goes on from there, so that nothing is lost and nothing comes twice (link_session_resume.c). It ends
 * for good when the window is over, the far side comes back without it, or one of the two said that it stops.
 *
 * The session checks and keeps the connection; what is announced and called is the business of
 * session.c, which gets each accepted frame as a delivery.
 */
#ifndef BRIDGE_LINK_LINK_SESSION_H
#define BRIDGE_LINK_LINK_SESSION_H

#include <stdint.h>

#include "base/log.h"
#include "base/prng.h"
#include "bridge/protocol/link_admission.h"
#include "bridge/protocol/link_assembly.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/protocol/link_health.h"
#include "bridge/protocol/link_outbox.h"
#include "bridge/protocol/link_path.h"
#include "bridge/protocol/link_retry.h"
#include "bridge/protocol/link_traffic.h"
#include "core/compressor.h"
#include "core/io.h"

#define LINK_ADDRESSES_MAX  8u
#define LINK_ACK_EVERY      64u
#define LINK_ACK_EVERY_SIZE ((size_t)256 * 1024)

/* The largest piece of a message. With its head, two TLS records. */
#define LINK_SEGMENT_SIZE ((size_t)32 * 1024 - LINK_SEGMENT_HEAD_SIZE)

/* Whoever is refused because the operator has taken the link away comes back after so long. */
#define LINK_DISABLED_PAUSE_NS (10 * SEC_NS)

/* A far side that has announced a restart is waited for so long at most, and dialed at this interval. */
#define LINK_RESTART_MAX_NS   (60 * SEC_NS)
#define LINK_RESTART_PAUSE_NS (100 * MS_NS)

/* One that has drained is probably being upgraded. For so long, dials are at most this far apart. */
#define LINK_UPGRADE_NS       (120 * SEC_NS)
#define LINK_UPGRADE_PAUSE_NS (2 * SEC_NS)

/* Two connections that are this close are taken for dials that crossed (link_session_newcomer.c). */
#define LINK_CROSSING_NS (10 * SEC_NS)

/* A far side that does not dial again after so many requests is made to (link_session_move.c). */
#define LINK_MOVE_REQUESTS 3u
/* It is heard only after a connection was there for so long. */
#define LINK_MOVE_PAUSE_NS SEC_NS

/* A connection that has lasted so long has worked. The session then gets the same time, and so many round trips, to reconnect. */
#define LINK_RECONNECT_NS          SEC_NS
#define LINK_RECONNECT_ROUND_TRIPS 16u

/* A session whose connection was replaced has gone on over the other one after so long, or is taken for interrupted. */
#define LINK_MOVE_WITHIN_NS (5 * SEC_NS)

/* What the far side's keepalive interval is clamped to. */
#define LINK_KEEPALIVE_MIN_NS (100 * MS_NS)
#define LINK_KEEPALIVE_MAX_NS (60 * SEC_NS)

#define LINK_STALL_ADVICE "if the path drops large packets, correct its MTU, or set links[].mss"

enum link_state {
    LINK_DOWN = 0,
    LINK_GREETING, /* connected and authenticated; HELLO is out, the far side's is awaited */
    LINK_SYNCING,  /* both greeted; the far side announces its table */
    LINK_UP,       /* its END_OF_SYNC was seen */
    LINK_DRAINING,
};

enum link_error_code {
    LINK_ERROR_NONE = 0,
    LINK_ERROR_PROTOCOL,   /* a frame that cannot be */
    LINK_ERROR_VERSION,    /* no common version */
    LINK_ERROR_IDENTITY,   /* HELLO says another federation than the certificate, or our own */
    LINK_ERROR_REPLACED,   /* a newer session of the same bridge took over */
    LINK_ERROR_SILENT,     /* nothing heard within the hold time */
    LINK_ERROR_SEQUENCE,   /* a gap in the sequence */
    LINK_ERROR_SHUTDOWN,   /* the operator stops this side */
    LINK_ERROR_NOT_WANTED, /* no link is configured for this federation */
    LINK_ERROR_OVERLOADED, /* no memory for what the far side sent */
    LINK_ERROR_LIMIT,      /* more came than the import policy allows */
    LINK_ERROR_DISABLED,   /* the operator does not want this link */
};
#define LINK_ERROR_CODE_COUNT (LINK_ERROR_DISABLED + 1)

struct link_session_config {
    struct span name;       /* of the link; texts live as long as the configuration */
    struct span federation; /* whom we expect */
    struct span bridge;     /* of it; empty: any */
    struct span own_federation;
    struct span own_bridge;
    uint64_t own_cluster;         /* link_cluster_digest() */
    const struct span *addresses; /* host:port to dial; none: the far side dials */
    uint32_t address_count;
    uint64_t keepalive_ns;
    uint32_t
        frame_size_max; /* what we take: told in HELLO, and held by the host; 0: LINK_FRAME_SIZE_MAX */
    uint32_t mss;       /* the largest TCP segment of a dial; 0: what the system finds */
    uint64_t dial_timeout_ns;
    uint64_t greeting_timeout_ns; /* from connection to HELLO */
    struct link_retry_config retry;
    uint64_t resume_window_ns; /* 0: a session ends with its connection */
    size_t resume_buffer_size; /* the most unacknowledged bytes; 0: what the path needs */
    size_t segment_size;       /* 0: LINK_SEGMENT_SIZE; the simulator also tries tiny ones */
    uint64_t boot;             /* drawn by the host for this process */
    uint64_t bandwidth;        /* bytes a second that we send at most; 0: no limit */
    const struct compressor *compressor; /* NULL: no compression in either direction */
    bool admits_all_calls; /* no admission control; the simulator compares it with having none */
};

enum link_delivery_kind {
    LINK_DELIVERS_NOTHING = 0,
    LINK_DELIVERS_GREETED,  /* frame: HELLO, accepted. Announce the whole table, then end of sync */
    LINK_DELIVERS_ANNOUNCE, /* frame */
    LINK_DELIVERS_WITHDRAW, /* frame */
    LINK_DELIVERS_SYNCED, /* frame: END_OF_SYNC: drop what was not announced since the beginning, or the REFRESH */
    LINK_DELIVERS_TABLE,    /* frame: PING, with what the far side has announced so far */
    LINK_DELIVERS_REFRESH,  /* frame: announce everything again, then END_OF_SYNC with its number */
    LINK_DELIVERS_REPORT,   /* frame: what the far side has made of ours */
    LINK_DELIVERS_CALL,     /* frame */
    LINK_DELIVERS_REPLY,    /* frame */
    LINK_DELIVERS_BAD_CALL, /* frame: the REPLY to send for a CALL that could not be read */
    LINK_DELIVERS_CANCEL,   /* frame */
    LINK_DELIVERS_RECALL,   /* frame */
    LINK_DELIVERS_INTEREST, /* frame */
    LINK_DELIVERS_PUBLISH,  /* frame; all zero if it could not be read */
    LINK_DELIVERS_SERVICES, /* frame */
    LINK_DELIVERS_CHECKPOINT, /* frame */
    LINK_DELIVERS_PURGE,      /* frame */
    LINK_DELIVERS_WAYS,       /* frame */
    LINK_DELIVERS_SAMPLE,     /* frame */
    LINK_DELIVERS_INQUIRY,    /* frame */
    LINK_DELIVERS_DRAIN,      /* the far side said DRAIN: no call starts any more, either way */
    LINK_DELIVERS_CUT,        /* the connection broke, the session is suspended; reason */
    LINK_DELIVERS_MOVING, /* likewise, but another connection takes its place: RESUMED, or CUT, GREETED or DOWN, follows soon */
    LINK_DELIVERS_RESUMED, /* it goes on where it was */
    LINK_DELIVERS_DOWN,    /* the session ended, or a suspended one; reason */
};

struct link_delivery {
    enum link_delivery_kind kind;
    struct link_frame frame;
    enum link_error_code error; /* CUT, MOVING, DOWN */
    struct span reason;         /* likewise: for people; dies with the step */
    bool stalled;               /* CUT, MOVING: the connection made no progress */
    bool announced;             /* DOWN: for a restart that the far side has announced */
};

/* The remote end of a connection. */
struct link_endpoint {
    char address[64]; /* empty: there was no connection */
    bool is_accepted; /* the partner has dialed */
    struct link_certificate certificate;
};

/* What operators see; read by status, metrics and logs alike. */
struct link_session_stats {
    uint64_t sessions; /* HELLOs accepted, but for: */
    uint64_t resumes;  /* connections by which a session went on */
    uint64_t
        flaps; /* greeted connections that broke without our stop, unless the session resumed at once */
    uint64_t dials;
    uint64_t dials_refused;
    uint64_t stalls;  /* connections in a row without progress; above 0, the link is failing */
    uint32_t mss;     /* the limit with which the connection was dialed; 0: none */
    bool mss_guessed; /* `mss` is not the configured one: larger segments did not pass */
    uint64_t frames_received;
    uint64_t frames_refused;
    uint64_t rtt_ns; /* of the newest pong of this session; 0: none yet */
    struct link_health health;
    struct link_traffic traffic;
    struct link_site far_site; /* by the session's last PING */
    bool far_cannot_resume;    /* by the far HELLO or last PING: a move would fail the open calls */
    struct link_progress socket; /* of the current connection */
    struct instant up_since;     /* meaningful while SYNCING, UP or DRAINING */
    struct instant began_at;     /* the start of the session; a resumption keeps it */
    struct instant heard_at;     /* last frame received */
    struct instant broke_at;     /* the last connection that was greeted; see link_session_fall() */
    struct wall far_certificate_end; /* of the last connection; .ns == 0: there was none */
    uint64_t sequence_sent;          /* of this session, or the suspended one */
    uint64_t sequence_acked;
    uint64_t sequence_received;
    enum link_error_code last_error;
    /*
     * NUL-terminated, printable. DOWN or GREETING: why there is no session, which may be that of the last dial. Greeted:
     * why the last connection that was greeted ended, empty when none has.
     */
    char last_reason[160];
    char dial_refusal[160];     /* why the last dial since link_session_move() failed */
    enum conn_cause last_cause; /* of last_reason */
    enum conn_cause dial_refusal_cause;
    bool is_dial_refused_far;          /* the far side has refused the last dial that failed */
    bool has_dial_failed;              /* last_reason is that of a dial */
    struct link_endpoint far_endpoint; /* of the current or last connection */
    bool ended_far;                    /* because the far side said so */
    /* Until then, two processes are taken to compete for this link under one bridge name: ours, or the far bridge's. */
    struct instant clone_until;
    bool is_own_clone;
    struct instant
        displaced_until;   /* we were displaced once, and again before then would show a clone */
    uint64_t far_boots[2]; /* of the last two far processes, the newest first */
};

/* Of the last connection that was greeted. */
struct link_session_end {
    enum link_error_code error;
    enum conn_cause cause;
    char reason[160];
    bool far;
};

/* What is left of a session without a connection, but for its outbox and its place in the sequence. */
struct link_suspension {
    struct instant until;  /* INSTANT_NEVER: no session is suspended */
    struct instant cut_at; /* when the break counts as a flap; INSTANT_NEVER: it has counted */
    bool is_move;          /* the connection was replaced, not lost */
    uint64_t number;
    uint64_t far_number;
    uint64_t far_boot;
    bool far_synced;
    uint32_t dials_left; /* that may reach another bridge before one of those is taken instead */
    uint32_t balanced_dials_left; /* likewise, through a balancer that may pick any bridge */
    size_t bridge_size;
    char bridge[LINK_BRIDGE_NAME_MAX];
};

/* The search for a TCP segment size that passes (link_session_mtu.c). A size of 0 is no limit. */
struct link_mtu {
    uint32_t guess;       /* the size for all dials, since a larger one has stalled */
    uint32_t trial;       /* the size until the next greeting, since a handshake has stalled */
    uint32_t dialed;      /* the size of the last dial */
    bool needs_check;     /* the connection has the trial size, so the usual size is to be dialed */
    bool follows_silence; /* a connection ended in silence, and no later one has made progress */
};

/* Flow control on the current connection. */
struct link_flow {
    size_t unwritten; /* bytes given to the host that the socket may not have taken yet */
    size_t awaited;   /* how many of them the next EVENT_DRAINED confirms; 0: none was requested */
    size_t unmarked;  /* bytes sent since the last MARK */
    struct instant marked_at;
    struct instant
        asked_at; /* the first MARK or PING since anything arrived; INSTANT_NEVER: none */
    struct instant unechoed_at; /* the first MARK since the last echo; INSTANT_NEVER: none */
    bool one_way;               /* the far side is heard, but our MARKs do not reach it */
    struct instant watch_until; /* MARKs are sent often until then, since calls use the link */
    struct instant release_at; /* pacing holds frames back until then; INSTANT_NEVER: it does not */
    uint64_t far_clock_ns;     /* of the last MARK received */
    bool calls_done;           /* as we have said in a MARK */
    bool far_calls_done;
};

/* The sending side of a session (link_scheduler.c). */
struct link_sender {
    struct link_queue queue;
    struct link_outbox outbox;
    struct link_path path;
    struct link_admission admission;
    struct link_flow flow;
    uint64_t features;       /* LINK_FEATURE_ bits that the far side accepts */
    uint64_t last_essential; /* number of the newest frame that is no publication or checkpoint */
    struct instant began_at; /* zero of the session's clock */
    struct instant backlog_since; /* the queue has had messages from then, */
    struct instant backlog_until; /* until its last piece left or now */
    struct instant
        compressed_until;      /* when the compressor would be done, within its share of the time */
    struct instant sample_at;  /* of the queue; INSTANT_NEVER: it is idle */
    struct instant paid_until; /* when the bytes sent so far would have left at the current pace */
    bool
        overflowed; /* a reply or table update was lost for lack of memory, so the session must end */
};

enum link_drop_reason {
    LINK_DROP_EXPIRED = 0,
    LINK_DROP_SESSION_ENDED,
};

/* The owner of a session's publications. A callback that is NULL is not called. */
struct link_topic_owner {
    void *context;
    uint32_t session;
    /* A queue of the lane has become empty. It may call link_session_offer_publication(), and nothing else that sends. */
    void (*refill)(const struct link_topic_owner *owner);
    /* A publication of this queue will not be sent. It must not call the session. */
    void (*dropped)(
        const struct link_topic_owner *owner, uint8_t queue, enum link_drop_reason reason);
};

/* Where a publication waits, and until when. */
struct link_topic_class {
    uint8_t queue; /* below LINK_TOPIC_QUEUES */
    struct instant deadline;
    /* A hash of a publication that many links send, so that it is compressed once; else 0. */
    uint64_t shared_key;
};

struct link_session {
    struct link_session_config config;
    struct log *log;
    struct prng ids;    /* for tickets, session numbers and hash keys */
    struct prng jitter; /* for the pauses between dials */
    enum link_state state;
    bool stopping;
    enum link_error_code stopped_for; /* while `stopping`: what whoever comes is told */
    enum conn_cause stopped_cause;
    bool dialed;          /* by us; of conn */
    bool drains;          /* we said DRAIN */
    bool far_drains;      /* the far side said DRAIN */
    bool far_synced;      /* its END_OF_SYNC was seen in this session */
    struct conn_id conn;  /* CONN_NONE in DOWN */
    uint64_t dial_ticket; /* of the dial under way; 0: none */
    uint64_t
        yielded_dial; /* the number of the finder's dial after the one that made this session dial early */
    bool found_no_bridge;    /* the last dial reached only bridges that other sessions have */
    uint32_t address_dialed; /* index of the last dial's address */
    uint32_t address_next;
    uint32_t address_held;      /* of the last connection that we dialed and kept */
    uint64_t keepalive_next_ns; /* config.keepalive_ns from the next HELLO on */
    struct link_retry retry;
    uint64_t retry_asked_ns;    /* by whoever refused us last; 0: nothing was asked */
    bool was_asked_on_dial;     /* that request came on a connection that we had dialed */
    struct instant asked_until; /* the end of that pause */
    /* The pause that a disabled bridge has asked for. It begins after the other addresses were dialed. 0: none. */
    uint64_t deferred_pause_ns;
    uint32_t dials_before_pause;
    struct instant retry_at;
    uint64_t restart_ns;     /* what our DRAIN announces */
    uint64_t far_restart_ns; /* what the far side's did, on this connection */
    struct instant
        restart_until; /* the far side is expected back by then; 0: it has announced no restart */
    struct instant upgrade_until; /* see LINK_UPGRADE_NS */
    struct instant greet_by;
    struct instant ping_at;
    struct instant silent_at;
    uint64_t ping_number;
    struct instant ping_sent_at;    /* INSTANT_NEVER: no pong is awaited */
    struct instant redialed_at;     /* the last dial beside a silent connection */
    struct instant move_at;         /* to another connection; INSTANT_NEVER: this one is good */
    struct instant renew_socket_at; /* no move for an outdated socket comes sooner */
    struct instant keep_until;      /* a move cuts the connection no sooner, unless must_move */
    uint32_t moves_asked;           /* PINGs that asked the far side to dial again */
    bool must_move;        /* the far certificate has expired, so the move cannot be postponed */
    bool is_trial;         /* the move only tests new settings: link_session_try_settings() */
    bool dial_is_outdated; /* the one under way began before link_session_move() */
    uint64_t number;       /* of this session, drawn by us: our HELLO's `session` */
    bool offers;           /* GREETING: our HELLO has offered to go on with the suspended one */
    struct link_suspension suspension;
    struct link_mtu mtu;
    struct link_sender sender;
    struct link_topic_owner topic_owner; /* set by the bridge */
    struct buf
        unsent_calls; /* u64 ids of the calls that were still queued when the session ended */
    struct instant *shared_paid_until; /* of the sessions that share one `bandwidth`; NULL: none */
    struct link_assembly assembly;
    struct link_traffic_sample traffic_sample;
    uint32_t link_count;   /* sessions that share the memory; set by session.c */
    bool limits_updates;   /* the import policy does, so large batches are not offered; likewise */
    uint64_t stale_routes; /* what HELLO says; set by session.c */
    bool has_table;        /* likewise, what PING says: */
    struct link_table table;
    struct link_site site;
    struct link_hello far; /* bridge is copied into far_bridge, from the certificate on */
    char far_bridge[LINK_BRIDGE_NAME_MAX];
    struct span last_bridge; /* as far.bridge, but it stays when the connection ends */
    uint32_t
        far_frame_size_max; /* what the far side takes, by its last HELLO; 0: LINK_FRAME_SIZE_MAX */
    uint32_t told_frame_size_max; /* likewise, what we take */
    uint64_t unacked;             /* numbered frames received since our last ACK */
    size_t unacked_size;
    struct buf scratch;
    struct link_session_end greeted_end;
    struct link_session_stats stats;
};

/* `prng` seeds the session's own generators, and is not kept. */
void link_session_init(struct link_session *session, const struct link_session_config *config,
    struct mem *mem, struct log *log, struct prng *prng);
void link_session_destroy(struct link_session *session);

/*
 * Other settings, and texts that live on. A connection goes on as it is: what both ends have told each other of it, the
 * interval of pings and the size of frames, changes with the next one. New addresses are dialed at once when there is none.
 */
void link_session_reconfigure(
    struct link_session *session, const struct link_session_config *config);

/* It has ended for good, and forgets the texts of its configuration. */
void link_session_rename(struct link_session *session);

/*
 * If a dial of `session` is due and both merely wait for their next dial, they exchange their schedules, so that `other`
 * dials now. false: nothing has changed.
 */
bool link_session_pass_dial(
    struct link_session *session, struct link_session *other, struct instant now);

/* If it merely waits for its next dial, and the far side has asked for no pause, it dials now: its last bridge's address, or else the finder's last one. */
bool link_session_dial_early(
    struct link_session *session, const struct link_session *finder, struct instant now);

/* Whether one of the addresses is an HTTPS front end, which may lead to any of several bridges. */
bool link_session_dials_front_end(const struct link_session *session);

/*
 * Another bridge of the partner reports `bridge_count`. If that shows that a suspended session's
 * bridge is gone, the session ends at the next tick, and the result is true.
 */
bool link_session_expire_if_lost(
    struct link_session *session, uint32_t bridge_count, struct instant now);

/* Whether a dial that a balancer has led to `bridge` is repeated, to reach the session's own. */
bool link_session_redials_past(const struct link_session *session, struct span bridge);

/*
 * Bring the next dial of an idle session forward to within `pause_ns`, unless the partner has asked
 * for a pause. Returns whether the time of that dial has changed.
 */
bool link_session_dial_within(struct link_session *session, uint64_t pause_ns, struct instant now);

/* An idle session does not dial before the end of the pause that `asked` was told to make. Returns whether its next dial has moved. */
bool link_session_share_pause(
    struct link_session *session, const struct link_session *asked, struct instant now);

/* START, or after link_session_stop(): dial, or wait for the far side. */
void link_session_start(struct link_session *session, struct now now, struct actions *actions);

/* An EVENT_REFUSED becomes the reason of a session that is down. It may be that of another session's dial. */
void link_session_note_failed_dial(struct link_session *session, const struct event *refused);

/* The host has refused a connection for this link. It becomes the reason of a session that is down and waits for one. */
void link_session_note_refusal(
    struct link_session *session, enum conn_cause cause, struct span reason);

/*
 * An event of a connection or dial that is this session's (link_session_owns), or an ACCEPTED
 * connection whose certificate names this link's federation. TICK at link_session_deadline().
 * The delivery is what session.c must act on.
 */
void link_session_step(struct link_session *session, const struct event *event, struct now now,
    struct actions *actions, struct link_delivery *delivery);

/* Whether the event's connection or ticket belongs to this session. */
bool link_session_owns(const struct link_session *session, const struct event *event);

struct instant link_session_deadline(const struct link_session *session);

/*
 * Messages are copied, and leave when it is their turn, so small ones overtake large ones. Only in a greeted or suspended
 * session. A call that expires in the queue is dropped; a result that does is replaced by an error.
 */
void link_session_send_call(struct link_session *session, const struct link_call *call,
    struct now now, struct actions *actions);
void link_session_send_reply(struct link_session *session, const struct link_reply *reply,
    struct now now, struct actions *actions);

/*
 * Whether another publication may wait outside the session, where `queued` bytes of its direction wait already. The `opposite` bytes
 * of the other direction count only as memory in use.
 */
bool link_session_has_topic_capacity(
    const struct link_session *session, size_t queued, size_t opposite, size_t size);

/*
 * Send a publication at once if nothing waits, or else queue it. Those of one queue keep their order. Outside topic_owner.refill(),
 * link_session_send_offered() must follow. false: no memory.
 */
MUST_CHECK bool link_session_offer_publication(struct link_session *session,
    const struct link_publish *publish, struct link_topic_class topic_class, struct instant now,
    struct actions *actions);
void link_session_send_offered(
    struct link_session *session, struct instant now, struct actions *actions);

/* A bit for each queue of the lane that has publications, and the bytes of one queue. */
uint64_t link_session_topic_queues(const struct link_session *session);
size_t link_session_topic_queue_size(const struct link_session *session, uint8_t queue);

/* The publications in these queues, a bit for each, expire now. */
void link_session_drop_publications(
    struct link_session *session, uint64_t queues, struct instant now);

/* Test the link often for a while, as after a call, so that its silent loss shows within a second. */
void link_session_watch(struct link_session *session, struct instant now);

/*
 * An ANNOUNCE, WITHDRAW, END_OF_SYNC, INTEREST, CHECKPOINT or SERVICES. These keep their order, and get their numbers when they leave.
 * false: no memory.
 */
MUST_CHECK bool link_session_send_table(struct link_session *session, struct span frame,
    uint32_t route_count, struct now now, struct actions *actions);

/* Whether to compose more table updates now, and the most routes for one ANNOUNCE. */
bool link_session_wants_table(const struct link_session *session);
uint32_t link_session_batch_max(const struct link_session *session, struct instant now);

/* Take a call back, in any state. true: it was still queued, so it has not run and will not. */
bool link_session_cancel(
    struct link_session *session, uint64_t call_id, struct now now, struct actions *actions);

/* Ask a hub to return a sent call if it holds it. false: the session has ended, or there is no memory. */
bool link_session_recall(
    struct link_session *session, uint64_t call_id, struct now now, struct actions *actions);

/* Whether the link's share of memory has room for a new call of this size. */
bool link_session_has_room(const struct link_session *session, size_t size);

/* Admission by delay (link_admission.h), for our call and for the result of the far side's. */
bool link_session_admits_call(
    struct link_session *session, size_t size, struct instant deadline, struct instant now);
bool link_session_admits_reply(
    struct link_session *session, uint64_t route_id, uint64_t time_ns, struct instant now);

/* An answer of the far side is overdue, or connections stall. The connection stays until the hold time is over. */
bool link_session_is_silent(const struct link_session *session, struct instant now);

/* Whether ending the session now would lose a message other than a publication, in either direction. */
bool link_session_has_transfers(const struct link_session *session);

/* There are no such transfers, and the far side has acknowledged our publications. */
bool link_session_is_flushed(const struct link_session *session);

/* The part of link_session_deadline() that sending a message can bring forward. */
struct instant link_session_send_deadline(const struct link_session *session);

/* Ask for everything again. Greeted only; a REFRESH may get lost with its connection. */
void link_session_send_refresh(
    struct link_session *session, uint64_t number, struct actions *actions);

/* SYNCING, UP or DRAINING. */
static inline bool
link_session_is_greeted(const struct link_session *session)
{
    switch (session->state) {
    case LINK_DOWN:
    case LINK_GREETING:
        return false;
    case LINK_SYNCING:
    case LINK_UP:
    case LINK_DRAINING:
        return true;
    }
    return false;
}

/* It has no connection, but may go on over another one. */
bool link_session_is_suspended(const struct link_session *session);
bool link_session_is_suspended_with(const struct link_session *session, struct span bridge);

/* Greeted or suspended, so that messages may be queued. */
static inline bool
link_session_is_established(const struct link_session *session)
{
    return link_session_is_greeted(session) || link_session_is_suspended(session);
}

/* The session is suspended, and its next connection is expected at once: the last one was replaced, or closed while it worked. */
bool link_session_is_reconnecting(const struct link_session *session);

/* The session reconnects because another connection takes the place of the one that it had. Calls need no other route. */
bool link_session_is_moving(const struct link_session *session);

/* As operators see it: a session that reconnects is what it was before. */
enum link_state link_session_shown_state(const struct link_session *session);

/* Calls may be sent: SYNCING or UP, and neither end drains; or suspended, and there is room to keep one. */
bool link_session_carries_calls(const struct link_session *session);

/*
 * Hear nothing of the far side for a while: more came than we are ready to take. It hears our pings meanwhile, and how
 * long it may be silent begins when we listen again. A greeted session.
 */
void link_session_pause(
    struct link_session *session, uint64_t duration_ns, struct actions *actions);

/*
 * Go over to another connection, since this one was made with certificates that are not the newest. Nothing is lost; so a
 * session that could not resume stays where it is. A connection that has not greeted yet is replaced when it has.
 */
void link_session_move(struct link_session *session);
/* Move, to test new settings for dialing. A direct dial that finds another bridge ends the test. */
void link_session_try_settings(struct link_session *session);
/* End the pause before the next dial, also that of a move, since the settings that failed have changed. A pending dial is not repeated. */
void link_session_retry_now(struct link_session *session);
/*
 * Do not cut this connection for a move before `until`, since the far side's dials fail. This holds for a move that begins
 * later too: the far side's next dial may come only after our last request.
 */
void link_session_postpone_move(struct link_session *session, struct instant until);

/* Payload of the largest frame that the far side takes. */
size_t link_session_frame_size_max(const struct link_session *session);

/* The next DRAIN tells the far side that this bridge expects to be back within `grace_ns`. */
void link_session_announce_restart(struct link_session *session, uint64_t grace_ns);

/* Say DRAIN: no call starts any more, either way. Only a greeted session can; the next one does not drain. */
void link_session_drain(struct link_session *session, struct actions *actions);

/* Say the error, close, dial no more, refuse whoever comes. No DOWN is delivered: the caller knows. */
void link_session_stop(struct link_session *session, enum link_error_code error,
    enum conn_cause cause, struct span reason, struct actions *actions);

/* End the session because of something session.c found; a new one follows unless stopped. */
void link_session_fail(struct link_session *session, enum link_error_code error, struct span reason,
    struct now now, struct actions *actions, struct link_delivery *delivery);

/* The cause of an error that names none. */
enum conn_cause conn_cause_of_error(enum link_error_code error);

const char *link_state_name(enum link_state state);
const char *link_error_code_name(enum link_error_code code);

#endif
