/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bridge.h - the bridge's engine: an ordinary member of its cluster on one side, links to other
 * federations on the other, and policy between them.
 *
 * Pure: one event in, actions out (core/io.h). The path of an advertisement: core/member ->
 * core/catalog -> cluster_port -> rib (export policy) -> session/table_sender -> link_codec; and back:
 * session/table_receiver -> rib (import policy, decision) -> cluster_port -> core/member. The path of a call:
 * core/member or a session -> calls/inbound -> calls/dispatch -> calls/outbound; its answer: calls/retry -> calls/finish.
 *
 * A link is the relation with a partner, and has a session for each of the partner's bridges. A parameter `link` is an index,
 * and `session` an id of core/session_id.h.
 *
 * The bridge serves no clients: whoever sends role rpc to it is told to ask a node of its cluster.
 */
#ifndef BRIDGE_BRIDGE_H
#define BRIDGE_BRIDGE_H

#include "bridge/control/reconfigure.h"
#include "bridge/control/reload.h"
#include "bridge/protocol/link_session.h"
#include "bridge/protocol/probe.h"
#include "bridge/rib/damping.h"
#include "bridge/rib/rib.h"
#include "bridge/state/bridge_events.h"
#include "bridge/state/call_limits.h"
#include "core/member/member.h"
#include "policy/policy.h"
#include "policy/policy_spelling.h"

/* How long calls under way may still take after EVENT_STOP. */
#define BRIDGE_DRAIN_NS (UINT64_C(5) * SEC_NS)

/* After its start a bridge waits this long for its links: a partner's default dial_timeout and retry.cap, and a margin. */
#define BRIDGE_STARTUP_NS (UINT64_C(20) * SEC_NS)

/* What a new policy leaves to be judged again is done in pieces of a millisecond or two, so that nobody else waits. */
#define BRIDGE_JUDGEMENTS_A_STEP 16u

/* What our cluster sees of us in NodeDescriptor.capabilities, besides "rpc". */
#define BRIDGE_CAPABILITY MEMBER_CAPABILITY_BRIDGE

struct bridge_link_config {
    struct link_session_config session;
    struct policy *policy; /* gets a holder; NULL: nothing passes */
    const struct probe_config *probes;
    uint32_t probe_count; /* <= PROBES_MAX */
    uint32_t max_bridges; /* <= LINK_SESSIONS_MAX; 0: 1 */
    bool is_disabled;     /* links[].enabled is false */
};

/* The engine's settings that a reload changes. The keys of bridge.yaml fill it, and bridge_reconfigure() copies it whole. */
struct bridge_live_config {
    uint64_t
        leave_time_ns; /* after EVENT_STOP, reference servers may use withdrawn routes this long */
    bool is_leave_time_default; /* then only servers get that time, and open calls do not */
    uint64_t restart_grace_ns;  /* the absence that EVENT_STOP announces; 0: none */
    uint64_t stale_time_ns; /* what came over a link that is down stays for so long; 0: it goes */
    struct damping_config
        link_damping; /* of links that flap: they are the last choice for a while */
    struct damping_config function_damping; /* of functions that come and go over links */
    uint64_t advertisement_interval_ns;     /* a link is not told of a function again sooner */
    uint64_t hold_down_ns; /* what a link took back is not offered again for so long */
    struct breakers_config breaker;
    uint64_t memory_max; /* bytes that the engine may use */
};

/* All texts live as long as the bridge. */
struct bridge_config {
    struct span name;
    struct span federation;
    struct member_config member;
    const struct bridge_link_config *links;
    uint32_t link_count;      /* <= RIB_LINKS_MAX */
    uint32_t link_room;       /* so many there may be later, by bridge_reconfigure(); 0: no more */
    uint64_t call_timeout_ns; /* of calls whose caller and rule name no longer time */
    struct bridge_live_config live;
    uint32_t
        judgements_a_step; /* of what a new policy leaves to judge; 0: BRIDGE_JUDGEMENTS_A_STEP */
};

struct bridge;

/* NULL: no memory. `seed` starts the engine's chance, hash_key its tables. */
MUST_CHECK struct bridge *bridge_create(
    const struct bridge_config *config, struct hash_key hash_key, uint64_t seed, struct log *log);
void bridge_free(struct bridge *bridge);

/* Use these policies, one a link, instead of the configured ones. Before the first step. false: no memory. */
MUST_CHECK bool bridge_start_with_policies(
    struct bridge *bridge, struct policy *const *policies, struct now now);

/*
 * Let nothing cross the link that `veto` rejects, and withdraw nothing (bridge/state/veto.h). NULL rejects all. The policy is
 * borrowed until bridge_remove_veto(). Both are called between two steps.
 */
void bridge_add_veto(struct bridge *bridge, uint32_t link, const struct policy *veto);
void bridge_remove_veto(struct bridge *bridge, uint32_t link);

/* The actions live until the next step. */
const struct actions *bridge_step(struct bridge *bridge, const struct event *event, struct now now);
struct instant bridge_deadline(const struct bridge *bridge, struct now now);
/* For tests: when a session has something to do, if each is asked. bridge_deadline() is never later. */
struct instant bridge_links_due(const struct bridge *bridge);

/* Upper bounds of the call time histogram's buckets, in microseconds; one more bucket is open. */
#define BRIDGE_CALL_BUCKETS                                                                        \
    {                                                                                              \
        500, 1000, 2500, 5000, 10000, 25000, 50000, 100000, 250000, 500000, 1000000, 2500000,      \
            5000000, 10000000                                                                      \
    }
#define BRIDGE_CALL_BUCKET_COUNT 14u

struct bridge_call_stats {
    uint64_t by_result[CALL_RESULT_COUNT]; /* call_result_name() */
    uint64_t buckets[BRIDGE_CALL_BUCKET_COUNT + 1];
    uint64_t sum_ns;
    uint64_t in_flight; /* now */
};

/* Of a link: what its session does, or why it has none. */
enum bridge_link_view {
    BRIDGE_LINK_DOWN = LINK_DOWN,
    BRIDGE_LINK_GREETING = LINK_GREETING,
    BRIDGE_LINK_SYNCING = LINK_SYNCING,
    BRIDGE_LINK_UP = LINK_UP,
    BRIDGE_LINK_DRAINING = LINK_DRAINING,
    BRIDGE_LINK_SUSPENDED, /* no connection, but the session may go on over another one */
    BRIDGE_LINK_HELD,      /* ended because of import.limits */
    BRIDGE_LINK_DISABLED,  /* the operator has taken it away, at once: */
    BRIDGE_LINK_DRAINED,   /* or after its calls had ended */
};

/* The source of a block. A block keeps a link disabled regardless of link commands. */
enum link_block {
    LINK_BLOCK_NONE = 0,
    LINK_BLOCK_FEDERATION, /* its partner is in the block list */
    LINK_BLOCK_FILES,      /* bridge_link_config.is_disabled */
};

/* Each session has its own, and those of a link are their sums. All members are uint64_t, or consist of them. */
struct link_counters {
    uint64_t announced; /* advertisements sent */
    uint64_t withdrawn;
    uint64_t retried;         /* calls that went over another session instead */
    uint64_t handed_over;     /* calls that went to a sibling bridge instead */
    uint64_t calls_cancelled; /* by their caller, in either direction */
    uint64_t breakers_opened; /* of functions that are called over it, in either direction */
    uint64_t calls_held;      /* calls of the far side that waited for a node or the next link */
    uint64_t heard_announced; /* advertisements received */
    uint64_t heard_withdrawn;
    uint64_t refreshed; /* times that everything was announced because the far side asked for it */
    uint64_t resyncs;   /* times that we asked */
    uint64_t update_pauses; /* how often it was not read for a while: import.limits.updates */
    struct bridge_call_stats to_link;   /* calls of our cluster over this link */
    struct bridge_call_stats from_link; /* calls of the far side into our cluster */
    struct cache_counters cache;        /* of to_link */
};

/*
 * A link or one of its sessions, as every view shows it (docs/internals/architecture.md: state does not lie). Borrowed.
 * A link has the state of its best session, and the counts of all.
 */
struct bridge_link_stats {
    uint32_t index;      /* of the link */
    uint32_t session_id; /* whose state this is */
    struct span name;
    struct span federation;
    struct span far_bridge;      /* empty until greeted */
    struct span last_far_bridge; /* it stays when the connection ends */
    uint64_t far_cluster_digest; /* link_hello.cluster; 0 until greeted */
    enum link_state state;
    bool is_established; /* the session is greeted or suspended */
    bool dials;          /* we dial; else the far side does */
    bool is_vacant;      /* a session without a bridge, whose absence is no outage of the link */
    uint32_t max_bridges;
    uint32_t bridges_up;
    uint32_t bridges_connected; /* without those that count as up while they reconnect */
    bool moves;                 /* the session waits for a new connection, as after a renewal */
    const struct link_session_stats *session;
    const struct link_health *availability; /* a link is up while any session is */
    uint64_t exported;                      /* announced or about to be */
    uint64_t export_denied;                 /* functions of our cluster that policy keeps in */
    uint64_t import_accepted;
    uint64_t import_rejected;
    uint64_t import_blocked; /* of those, the ones beyond import.limits */
    uint64_t import_damped;  /* likewise, the ones that flap or are held down */
    uint64_t table_bytes;    /* of all that came: POLICY_LIMIT_BYTES */
    enum link_block block;
    bool disabled;         /* by a verb or a block */
    bool disabled_by_verb; /* it stays disabled without a block */
    bool drained;          /* by the operator, and it has ended */
    bool held; /* ended because of that limit, for a while or until the policy changes */
    const uint64_t *prunes;  /* by enum prune_reason */
    const uint64_t *rejects; /* by enum prune_reason */
    uint64_t stale;          /* imports that nobody vouches for now */
    uint64_t stale_for_ns;   /* they go after so long; 0: nothing is stale */
    bool suspended; /* without a connection; the session may go on over another one, for: */
    uint64_t suspended_for_ns;
    bool is_silent;   /* up and not stalling, but the partner's bridge has stopped answering */
    uint32_t penalty; /* of its flaps, decayed */
    bool damped;      /* what comes over it is the last choice, for: */
    uint64_t damped_for_ns;
    bool is_damped_for_other; /* for the flaps of another bridge than last_far_bridge */
    uint64_t diverged_ns;     /* for so long our table is not what the far side means; 0: it is */
    const struct probe_config *probe_configs;
    const struct probe *probes; /* one for each of these */
    uint32_t probe_count;
    bool doubted; /* what comes over it is the last choice: a probe fails */
    struct link_counters counters;
};

/* Counters that belong to no link. All members are uint64_t, and each has a row in admin/views/admin_bridge_counters.c. */
struct bridge_counters {
    uint64_t calls_recognised;  /* calls that came again, and were not executed again */
    uint64_t links_refused;     /* connections that no link is configured for */
    uint64_t inquiries_dropped; /* questions and answers beyond a limit */
};

struct bridge_stats {
    struct member_stats member;
    uint64_t functions_known;   /* in the cluster's catalog, ours included */
    uint64_t functions_offered; /* imported functions in the cluster now */
    uint64_t functions_dropped; /* for lack of memory, since the start */
    uint64_t nodes_known;
    struct bridge_counters counters;
    size_t memory_used;
    size_t memory_peak;
};

struct bridge_stats bridge_stats(const struct bridge *bridge);
/* Bytes; as in bridge_stats(), for those who ask all the time. */
size_t bridge_memory_used(const struct bridge *bridge);
/* Links have indexes below this; bridge_link_is_there() says which. */
uint32_t bridge_link_count(const struct bridge *bridge);
/* false: it was removed, and the index waits for another link. */
bool bridge_link_is_there(const struct bridge *bridge, uint32_t link);
struct bridge_link_stats bridge_link_stats(const struct bridge *bridge, uint32_t index);
/* `id`: a session id (core/session_id.h). */
struct bridge_link_stats bridge_session_stats(const struct bridge *bridge, uint32_t id);

/* Events and commands may name a session that its link has not made, or not in this process. */
bool bridge_has_session(const struct bridge *bridge, uint32_t session);
/* The next session of the same link that is in use, or SESSION_NONE. The first one has the link's index as its id. */
uint32_t bridge_next_session(const struct bridge *bridge, uint32_t session);
/* By a name such as "eu" or "eu~2". false: there is no such link, or the number is above its max_bridges. */
bool bridge_find_session(const struct bridge *bridge, struct span name, uint32_t *session);
/* `buffer` holds the text, unless it is the link's own name. */
struct span bridge_session_name(
    const struct bridge *bridge, uint32_t session, struct session_name *buffer);

/* Whether the session with this name may keep its dial to a bridge; link_sessions_may_keep_dial() has the rule. */
bool bridge_may_keep_dial(const struct bridge *bridge, struct span session, struct span remote);

/*
 * For a dial of the session with this name: the least number of bridges that the partner has.
 * 0: the link has found them all, so an address that has a connection need not be dialed.
 */
uint32_t bridge_count_sought(const struct bridge *bridge, struct span name);

/* bridge_ready() without the links, which cannot come up before a balancer admits the bridge. */
bool bridge_can_serve(const struct bridge *bridge);
/* Circuit breakers that are open now. Those of our nodes count for a link's first session. */
uint32_t bridge_open_breakers(const struct bridge *bridge, uint32_t session);

/* The texts live until the next step, and are empty if the function or its provider is gone. */
struct bridge_failing_provider {
    struct span function; /* its name in our cluster */
    struct span
        provider; /* the id of a member of our cluster, or the name of the partner's bridge */
    bool is_in_cluster;
};

/* The provider behind the next of those breakers. *cursor begins at 0. false: there is none. */
bool bridge_next_failing_provider(const struct bridge *bridge, uint32_t session, size_t *cursor,
    struct bridge_failing_provider *failing);

enum bridge_link_view bridge_link_view(const struct bridge_link_stats *stats);
const char *bridge_link_view_name(enum bridge_link_view view);

/*
 * What an operator may do to a link.
 *
 *   enable    dial, and take whoever comes; also a link that a limit holds
 *   disable   end it, tell the far side so, and refuse whoever comes; what came over it goes
 *   refresh   ask the far side for everything again
 *   drain     what came over it goes, and no call starts; when those under way have ended, as disable
 *   forget    what came over it goes, also while it is down; while it is up, refresh
 */
enum link_verb {
    LINK_VERB_ENABLE = 0,
    LINK_VERB_DISABLE,
    LINK_VERB_REFRESH,
    LINK_VERB_DRAIN,
    LINK_VERB_FORGET,
};
#define LINK_VERB_COUNT (LINK_VERB_FORGET + 1)

enum link_verb_result {
    LINK_VERB_TAKEN = 0, /* the next step does it */
    LINK_VERB_NOT_UP,    /* refresh: nobody is there to ask */
    LINK_VERB_BUSY,      /* too many wait for the next step */
    LINK_VERB_STOPPING,
};

/* Between two steps. It is remembered until the bridge ends, no longer. */
MUST_CHECK enum link_verb_result bridge_link_command(
    struct bridge *bridge, uint32_t link, enum link_verb verb);
/* The same for one session. */
MUST_CHECK enum link_verb_result bridge_session_command(
    struct bridge *bridge, uint32_t session, enum link_verb verb);
const char *link_verb_name(enum link_verb verb);

/* The partners whose links are disabled, also links that a reload adds. */
struct block_list {
    const void *owner;
    bool (*has)(const void *owner, struct span federation);
    /* Write at most `capacity` of them, and return how many. The names must last until the next bridge_note_blocks(). */
    uint32_t (*list)(const void *owner, struct span *names, uint32_t capacity);
};
/* Before the first step. */
void bridge_use_block_list(struct bridge *bridge, struct block_list list);
/* The list has changed. Between two steps; the next one follows it. */
void bridge_note_blocks(struct bridge *bridge);

/* Whether the host holds all dials back. A dial that takes long is no reason for a further session then. Between two steps. */
void bridge_note_dials_paused(struct bridge *bridge, bool are_paused);

/* When a member was last connected or a function was last added to the catalog. */
struct instant bridge_cluster_grew_at(const struct bridge *bridge);

/* The link goes over to a new connection, made with the certificates as they are now. Nothing is lost. Between two steps. */
void bridge_move_link(struct bridge *bridge, uint32_t link);

/* The far bridge's certificate has expired: the link moves, or else loses its connection. */
void bridge_note_expiry(struct bridge *bridge, uint32_t link);
/*
 * A dialer's handshake has failed: sessions keep their connections until `until`, also if our certificate changes.
 * An empty `link` or `far_bridge` means any.
 */
void bridge_postpone_moves(
    struct bridge *bridge, struct span link, struct span far_bridge, struct instant until);

/* The host has refused the certificate of a bridge that dialed this link. A link that is down shows the reason. */
void bridge_note_refusal(
    struct bridge *bridge, uint32_t link, enum conn_cause cause, struct span reason);

/* The session with this name has dialed with settings that have changed since. It dials again. */
void bridge_try_settings(struct bridge *bridge, struct span name);
/* The link's settings for dialing have changed. Its sessions that wait for their next dial make it now. */
void bridge_retry_link(struct bridge *bridge, uint32_t link);

/* What a rule's limits have counted on this link; NULL: it has none. Until the link's policy is replaced. */
const struct call_limit *bridge_call_limit(const struct bridge *bridge, uint32_t link,
    enum policy_direction direction, struct span rule_id);
/*
 * What the far side has told of our functions: link_codec.h. NULL: nothing in this session; its policy decides. Until the
 * next step.
 */
const struct link_report *bridge_link_told(
    const struct bridge *bridge, uint32_t session, uint64_t *ago_ns);

/* Our callers miss the import with this name in the session. If we reject it, reports name it to the far bridge. Between two steps. */
void bridge_report_missed(struct bridge *bridge, uint32_t session, struct span name);

const struct rib *bridge_rib(const struct bridge *bridge);
struct member *bridge_member(struct bridge *bridge);

/* Its cluster is joined, and every link is up that the operator has not taken away. */
bool bridge_ready(const struct bridge *bridge);
bool bridge_is_stopping(const struct bridge *bridge);

/* Whether a member of the cluster offers the name. A sibling's stale import does not count, since its calls fail. */
bool bridge_cluster_provides(const struct bridge *bridge, struct span name);

/* A stop goes on as usual, but does not finish before `until`. Between two steps. */
void bridge_postpone_exit(struct bridge *bridge, struct instant until);
/* The cluster is joined, and each link is up or has had its chance: a dial failed, or the far side did not come in time. */
bool bridge_has_tried(const struct bridge *bridge);

/* The cluster as export rules see it now. Without a server or node, its names are unknown. */
struct policy_cluster bridge_policy_cluster(const struct bridge *bridge);

#endif
