/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib.h - what the bridge knows, per port: what came in, what policy made of it, what goes out.
 *
 *   cluster --add_provider--> service --export policy, per link--> rib_export --> announce
 *   link ------learn--------> rib_import --import policy, decide--> rib_offer --> offer in the cluster
 *
 * A service is one function of the cluster as policy sees it (name, id, version, resources, tags,
 * scope), however many nodes provide it; it is exported while it has a provider. Services that differ
 * only in tags, scope or digest become one export, which lists their classes (rib_classes.h).
 * A name that is exported stands for one function and has
 * one id: whatever else policy would put under it is denied until the name is free. An offer is one name in our cluster; several imports
 * may be candidates for it and rib_decide chooses one.
 *
 * Renaming keeps the origin: a call finds the far name through the entry, so no pattern is ever
 * inverted, and path and hops survive (docs/internals/routing.md#transit).
 *
 * What came over one link leaves over another where that one's policy has a rule that says `transit`: the best import
 * of each origin of an offer then has a service for each class, with the path and the hops of where it came from. While no import works,
 * rib_transit.c keeps the path that was announced.
 *
 * Never exported: what carries an origin tag of ours, that is what this or another bridge of our
 * federation has imported; and the commands that every node answers by itself (core/wire/dialect.h).
 * Never imported: what has our own federation in its path, or no hop left, or would take the name of
 * such a command; and what would not fit in the cluster with the tag of its origin.
 *
 * Policy, limits and exports belong to a link. Each session of the link has its own imports, and its own record of what it has
 * announced. A parameter `link` is an index, and `session` an id of core/session_id.h.
 *
 * Changes wait in two queues: rib_next_export() for each session, and rib_next_offer() for the cluster.
 */
#ifndef BRIDGE_RIB_RIB_H
#define BRIDGE_RIB_RIB_H

#include "base/hash.h"
#include "base/heap.h"
#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/rib/damping.h"
#include "bridge/rib/kept.h"
#include "core/limits.h"
#include "core/member/catalog/catalog.h"
#include "core/member/prune.h"
#include "core/session_id.h"
#include "policy/policy.h"

struct rib;

/* Functions of our cluster that merged exports lead to (policy_rule_source.merge), by name. */
#define RIB_SOURCES_MAX 64u

/* Differences between two policies that are kept for reading; the others are only counted. */
#define RIB_DIFFERENCES_MAX 1000u

/* The last events that are kept for reading, of each kind. */
#define RIB_EVENTS_MAX 10000u

#define RIB_TEXT_UNMET "this bridge has not reached its server or node"

/* The reason of a service that policy accepts, but that has a rejected twin on each of its nodes (rib_twins.c). */
#define RIB_TEXT_WITHHELD                                                                          \
    "withheld: its node could run a denied function of the same name instead; give that one "      \
    "another name or node, or use mpreg-node"

/* An export rule of a link. */
struct rib_rule {
    uint32_t index;
    uint32_t policy_number; /* rib_policy_number(), so never 0 */
};

/* Why a function went at its origin. Zeroed: it was withdrawn just now. */
struct rib_loss {
    enum link_loss cause;
    uint32_t age_ms; /* at the removal, since the provider's last sign of life */
};

/* Private: the state of one export in one session. */
struct rib_announcement {
    struct rib_announcement *next; /* of the same export, in another session */
    struct rib_export *exported;
    uint64_t digest;        /* of what was sent last */
    struct instant sent_at; /* likewise, also in an earlier life of the export; 0: never */
    struct heap_node due;   /* in rib_announcing.paced */
    struct list change;     /* in rib_announcing.changes or .withdrawals */
    uint32_t epoch;         /* in which it was sent last */
    uint16_t session;
};

/* One advertisement that goes out over one link. Open for reading. */
struct rib_export {
    uint64_t route_id;
    struct kept out;         /* as it is announced: rib_export_out() */
    struct identity *source; /* of the function of our cluster that it stands for */
    uint32_t rule;           /* of the export policy: rib_export_rule_id() */
    uint32_t policy_number;  /* of the policy that `rule` belongs to: rib_policy_number() */
    struct instant since;    /* it may be announced */
    uint16_t link;
    bool merge;              /* it may stand for other functions too: rib_export_sources() */
    bool has_several_rules;  /* `rule` is only that of its first service */
    bool has_several_offers; /* behind its services in transit */
    bool omits_classes;      /* it has more than a route can list */
    uint32_t restrictions;   /* how often a policy has removed or rewritten one of its classes */
    struct rib_loss loss;    /* once it is withdrawn */
    struct list slots;       /* of the services behind it */
    struct list in_link;
    /* Most links have one session, so the first record needs no allocation. */
    struct rib_announcement announcement;
};

enum rib_import_state {
    RIB_IMPORT_REJECTED = 0, /* `reason` and rib_import_rule_id() say why */
    RIB_IMPORT_CANDIDATE,    /* for its offer */
};

/*
 * One advertisement that came in over one session. Open for reading.
 *
 * If rules treat its classes differently, or these have several ways (provider_class.h), each further rule and way has a part:
 * an import that is a candidate of its own. Tables, counts and limits know only the first part.
 */
struct rib_import {
    uint64_t route_id;     /* a further part has an id that only this bridge knows */
    uint64_t announced_id; /* the route's id on the link */
    uint64_t classes;      /* CANDIDATE: a bit for each announced class that `out` has */
    struct rib_import *next_part;
    struct kept in; /* as it came; of a part with a further way, its first class: rib_import_in() */
    struct kept whole;    /* the route as it came, only for a further way: rib_import_announced() */
    struct kept out;      /* CANDIDATE: as policy made it: rib_import_out() */
    uint64_t digest;      /* link_route.digest */
    struct instant since; /* CANDIDATE: it is one, with these contents or others */
    uint32_t epoch;       /* private: it was confirmed last in this one */
    enum rib_import_state state;
    enum prune_reason reason; /* REJECTED */
    uint32_t rule;            /* of the import policy; POLICY_NO_RULE: none decided */
    uint32_t policy_number;   /* of the policy that `rule` belongs to: rib_policy_number() */
    uint32_t judged;          /* private */
    uint32_t compared;        /* private */
    uint32_t in_size; /* POLICY_LIMIT_BYTES: of this and of `in`, as if nothing of it were shared */
    uint16_t session;
    uint16_t weight;    /* CANDIDATE: its share of the calls (rib_choice.h) */
    bool has_weight;    /* CANDIDATE: its rule writes one */
    bool has_keys;      /* CANDIDATE: its rule writes a weight or a preference */
    bool is_steered;    /* CANDIDATE: a hub has set such a key for one of its classes */
    bool is_held_back;  /* CANDIDATE: its rule or a hub gives all of them a weight of 0 */
    bool names_classes; /* CANDIDATE: its calls may run only on `classes` */
    uint8_t
        retries;  /* CANDIDATE: how often a call may go again although it may have been executed */
    bool asked;   /* its rules, or their default */
    bool blocked; /* REJECTED, since the rules accept more than import.limits allows */
    uint8_t counter;         /* private; REJECTED: of those like it */
    bool is_missed;          /* private; REJECTED: see rib_report_missed() */
    struct span rule_reason; /* REJECTED by a rule: its text for people, or empty */
    struct rib_offer *offer;
    struct list
        in_offer; /* or, REJECTED, in the session's list of those, or of those that are blocked */
    struct list in_session;
};

/* Whether it is a part with another path than the first one of its route. */
static inline bool
rib_import_is_further(const struct rib_import *import)
{
    return import->whole.identity != NULL;
}

/* The route as it came, with all its classes. */
static inline const struct kept *
rib_import_route(const struct rib_import *import)
{
    return rib_import_is_further(import) ? &import->whole : &import->in;
}

static inline uint32_t
rib_import_link(const struct rib_import *import)
{
    return session_id_link(import->session);
}

enum rib_offer_state {
    RIB_OFFER_NONE = 0, /* not in the cluster */
    RIB_OFFER_MADE,     /* the cluster sees it, also while `made` is gone already */
    RIB_OFFER_CONFLICT, /* the cluster has this name under another id, or the id under another name */
    RIB_OFFER_NO_ROOM, /* the catalog is full */
};

/* Whether the offer could not be made when it was tried last. */
static inline bool
rib_offer_state_is_waiting(enum rib_offer_state state)
{
    return state != RIB_OFFER_NONE && state != RIB_OFFER_MADE;
}

/* How the owner of the RIB wants a chosen import to appear in the cluster. */
enum rib_standing {
    RIB_OFFERED = 0,
    RIB_OFFERED_STALE, /* marked as a last choice, as when it has no working route */
    RIB_WITHDRAWN,     /* left to other bridges; calls that still arrive are routed */
};

/* One function that links bring to our cluster. Open for reading. */
struct rib_offer {
    struct kept key; /* its identity and resources: rib_offer_identity(), rib_offer_resources() */
    struct rib_import *chosen; /* NULL: no candidate is left, or `overlap` keeps all of them back */
    struct rib_import *made;   /* what is offered in the cluster now */
    enum rib_offer_state state;
    bool fallback;       /* `made` is offered as a fallback: rib_offer_is_fallback() */
    bool is_idempotent;  /* `made` is offered with that tag: rib_offer_is_idempotent() */
    bool lost_to_outage; /* its last import went with last_session, or with a link behind it */
    uint16_t last_session;
    uint8_t standing;           /* enum rib_standing */
    uint8_t made_standing;      /* private */
    uint32_t decided;           /* private; rib.decision of then */
    struct rib_loss loss;       /* private; of the import that went last */
    struct list transit;        /* private; the services that other links may get, the best first */
    struct list transit_change; /* private */
    struct rib_name *name;
    struct list in_name;
    struct list candidates;
    struct list change;
};

/*
 * Whether the cluster may see the tag `idempotent`. A call that the cluster may repeat takes only
 * imports with the tag, so it is withheld if a preference or weight gives calls to one without it.
 */
bool rib_offer_is_idempotent(const struct rib_offer *offer);

/* Views. Their texts live until the next change of the RIB. */
struct advertisement rib_export_out(const struct rib_export *exported);
struct span rib_export_source_name(const struct rib_export *exported);
struct advertisement rib_import_in(const struct rib_import *import);
struct advertisement rib_import_announced(const struct rib_import *import);
struct advertisement rib_import_out(const struct rib_import *import);
struct function_identity rib_offer_identity(const struct rib_offer *offer);
struct text_list rib_offer_resources(const struct rib_offer *offer);

/* The rule that let it out, or in, or rejected it; empty: no rule was asked, or its policy is gone. */
struct span rib_export_rule_id(const struct rib *rib, const struct rib_export *exported);
struct span rib_rule_id(const struct rib *rib, uint32_t link, struct rib_rule rule);
struct span rib_import_rule_id(const struct rib *rib, const struct rib_import *import);
/* The id of `charged`; if that is zeroed, of the export's rule. */
struct span rib_charged_rule_id(
    const struct rib *rib, const struct rib_export *exported, struct rib_rule charged);

/* A change of an import whose answers may be stored. */
enum rib_import_change {
    RIB_IMPORT_ENDS = 0, /* it goes, or is no longer the same function on the same terms */
    RIB_IMPORT_RECOVERS, /* it stays the same, and a hub no longer marks it as unreachable */
    RIB_IMPORT_LAPSES,   /* it goes with its session, and nobody has withdrawn it */
    RIB_IMPORT_REJUDGED, /* it stays the same, perhaps by another rule; reported after the change */
};

/* From the best to the worst. A service has the best state of its providers. */
enum provider_state {
    PROVIDER_READY = 0,
    PROVIDER_LACKS_WORKER, /* it is exported with that mark */
    PROVIDER_UNMET,        /* only others say that it runs, so it is not exported */
};

struct rib_config {
    struct mem *mem;
    struct log *log; /* or NULL */
    struct hash_key hash_key;
    struct span federation; /* ours */
    uint32_t link_count;    /* <= RIB_LINKS_MAX */
    uint32_t link_room;     /* so many there may be later, by rib_add_link(); 0: no more */
    struct policy *const
        *policies; /* one a link, of which each gets a holder; NULL: nothing passes */
    const struct span *link_federations; /* the far side of each link */
    const struct span *link_names;
    struct damping_config damping;      /* of functions that flap, by session and route */
    uint64_t advertisement_interval_ns; /* no export is announced again sooner; 0: at once */
    uint64_t hold_down_ns; /* what was withdrawn is not offered again for so long; 0: at once */
    /* Whether a node of the cluster that serves this name can be called right now; for overlap: failover. */
    void *owner;
    bool (*is_served)(void *owner, struct span name);
    /* Whether a node runs exactly the entry that a call names. Needed with rib_use_catalog(). */
    bool (*is_exact)(void *owner, struct span node_id);
    /* How the provider of this entry stands. NULL: each one is ready. */
    enum provider_state (*provider_state)(void *owner, const struct function_key *key);
    /* Whether a federation of an import's path, other than the neighbour, is blocked. NULL: none is. */
    bool (*passes_block)(const void *owner, const struct text_list *path);
    /* Asked whenever an offer with a chosen import is reconsidered. NULL: always RIB_OFFERED. */
    enum rib_standing (*standing)(void *owner, const struct rib_offer *offer);
    /* Called before the change. It must not change the RIB. NULL is allowed. */
    void (*cached_import_changed)(
        void *owner, const struct rib_import *import, enum rib_import_change change);
};

/* NULL: no memory. */
MUST_CHECK struct rib *rib_create(const struct rib_config *config);
void rib_free(struct rib *rib);
/* The cluster's catalog, which tells on which node each provider is. */
void rib_use_catalog(struct rib *rib, const struct catalog *catalog);

/*
 * A link more, with the next index, retired and without a policy.  false: no memory; nothing changed.
 */
MUST_CHECK bool rib_add_link(struct rib *rib);

/* One more session for the link, with the next number. A link begins with one. false: no memory. */
MUST_CHECK bool rib_add_session(struct rib *rib, uint32_t link);

/* There is no such link any more; its imports went, and its policy is to be replaced by NULL. */
void rib_retire_link(struct rib *rib, uint32_t link);
/* Nothing is left of what a retired link brought or was told. */
bool rib_link_is_empty(const struct rib *rib, uint32_t link);
/* Reuse the index for a new link, with one session, fresh counters and events, and no policy. */
void rib_renew_link(struct rib *rib, uint32_t link);

/* Other settings; functions that were held back by damping or hold_down are not any more. */
void rib_reconfigure(struct rib *rib, const struct damping_config *damping, uint64_t hold_down_ns,
    uint64_t advertisement_interval_ns);

/* The time of what follows: by the wall, policies judge. To be told before the first of it, and at each step. */
void rib_set_time(struct rib *rib, struct now now);

/*
 * Judge by another policy (NULL: nothing passes) from now on. What is known already is judged again bit by bit, by
 * rib_work(); until then it stays as it is. Takes a holder. false: no memory, or rib_replacing(); nothing changed.
 */
MUST_CHECK bool rib_replace_policy(struct rib *rib, uint32_t link, struct policy *policy);
bool rib_replacing(const struct rib *rib, uint32_t link);

/* Counts the policies of a link, from 1. */
uint32_t rib_policy_number(const struct rib *rib, uint32_t link);
/* When the policy came into use. */
struct wall rib_policy_since(const struct rib *rib, uint32_t link);
/* NULL: none. */
struct policy *rib_policy(const struct rib *rib, uint32_t link);

/*
 * What another policy would change (NULL: if nothing passed). All that is known is compared bit by bit, by
 * rib_work(), and whatever comes is compared as it comes, until rib_end_comparison(). Takes a holder.
 */
void rib_compare_policy(struct rib *rib, uint32_t link, struct policy *candidate);
/* Compare no more; what was found stays to be read. */
void rib_end_comparison(struct rib *rib, uint32_t link);
void rib_forget_candidate(struct rib *rib, uint32_t link);

enum rib_difference_kind {
    RIB_APPEARS = 0, /* rejected today */
    RIB_VANISHES,    /* accepted today */
    RIB_RENAMED,     /* gets another name */
    RIB_ALTERED, /* keeps its name; its id, tags, resources, scope, cost, preference or lifetime differ */
};
#define RIB_DIFFERENCE_KIND_COUNT (RIB_ALTERED + 1)

/* Texts live as long as the candidate. */
struct rib_difference {
    enum rib_difference_kind kind;
    enum policy_direction direction;
    struct span function; /* as it came to the policy */
    struct span version;  /* of a function, likewise */
    struct span before;   /* the name it gets today; empty: rejected */
    struct span after;
    struct span rule_before;
    struct span rule_after;
    struct wall at; /* when a rule's period makes them differ; .ns 0: they differ now */
};

/* The names of one direction that pass today, and how many of them would vanish or be renamed. */
struct rib_share {
    uint64_t accepted;
    uint64_t gone;
};

struct rib_comparison {
    bool is_there;     /* a policy was compared, or is */
    bool whole;        /* all that is known was compared */
    uint64_t compared; /* judgements, also of the same function again when it changed */
    uint64_t accepted; /* of them today */
    uint64_t counts[RIB_DIFFERENCE_KIND_COUNT];
    struct rib_share losses[POLICY_IMPORT + 1];
    struct rib_difference *items; /* the first RIB_DIFFERENCES_MAX of them */
    uint32_t item_count;
};
struct rib_comparison rib_comparison(const struct rib *rib, uint32_t link);

/* Two policies, or two sections. Either may be NULL. */
struct rib_comparer {
    const struct policy *in_use;
    const struct policy *wanted;
    enum policy_direction direction;
    struct wall now;
    struct arena *scratch; /* of the result's texts */
};

/*
 * Compare now, and whenever a matching rule of either policy begins or ends. The result is the first loss of the name, else the first
 * appearance, else the first alteration. Of a name that is rejected now, only its appearance counts. .function is empty: they agree.
 */
struct rib_difference rib_find_difference(const struct rib_comparer *comparer,
    const struct advertisement *facts, const struct policy_verdict *today);
/* A difference whose texts do not fit into `kept` is counted, but not listed. */
void rib_count_difference(struct rib_comparison *counted, struct arena *kept,
    enum policy_direction direction, const struct policy_verdict *today,
    struct rib_difference found);
const char *rib_difference_kind_name(enum rib_difference_kind kind);

/*
 * Go on with judging and comparing: at most about `budget` of them. Whether any is left.
 * A million take seconds, so this is done in pieces between which the bridge serves others.
 */
bool rib_work(struct rib *rib, uint32_t budget);
bool rib_has_work(const struct rib *rib);

/* When a function that is damped or held down may be offered, or its flaps are forgotten, and rib_set_time() makes work of it. */
struct instant rib_damping_deadline(const struct rib *rib);
/* Why an import is RIB_IMPORT_REJECTED with PRUNE_DAMPED: when it is judged again. */
struct instant rib_damped_until(const struct rib *rib, const struct rib_import *import);

/* When a rule begins or ceases to be valid next, and rib_set_time() makes work of it; .ns INT64_MAX: never. */
struct wall rib_deadline(const struct rib *rib);

/* How often a rule decided. */
struct rib_rule_use {
    uint64_t hits;
    struct wall last_hit; /* .ns 0: never */
};
/* `rule` POLICY_NO_RULE: the default. Since the policy is in use: rib_policy_since(). */
struct rib_rule_use rib_rule_use(
    const struct rib *rib, uint32_t link, enum policy_direction direction, uint32_t rule);

enum rib_event_kind {
    RIB_EVENT_REJECTED = 0, /* it was not let through */
    RIB_EVENT_PRUNED,       /* callers have lost it; only the observer adds these */
    RIB_EVENT_RETURNED,     /* they have it back; likewise */
    RIB_EVENT_REMOVED, /* one of its routes went. It has the members of PRUNED, and is not shown */
};
#define RIB_EVENT_KIND_COUNT 3 /* of those that are shown */

/* What became of one function. Lives, with its texts, until the next change of the RIB. */
struct rib_event {
    uint64_t number; /* of all kinds together, from 1 on */
    struct wall at;
    enum rib_event_kind kind;
    uint32_t session; /* an export concerns the whole link, and has the id of its first session */
    enum policy_direction direction;
    enum prune_reason reason;
    struct span function; /* as it was called before policy */
    struct span
        rule_id; /* that rejected it, or that had let it through; empty: no rule was asked */
    struct span rule_reason; /* REJECTED; or empty */
    uint64_t age_ns;         /* PRUNED: for how long it had been let through */
    struct span renamed_to;  /* PRUNED: it is let through under this name now; or empty */
    struct span passed_as;   /* PRUNED: the name that policy had given it; empty: unknown */
    struct span version;     /* PRUNED; or empty */
    struct rib_loss loss;    /* REMOVED as withdrawn */
    uint8_t party;           /* who caused it, in the observer's terms; 0: unknown */
};
/* From the newest to the oldest; NULL: there is none. */
const struct rib_event *rib_newest_event(const struct rib *rib, enum rib_event_kind kind);
const struct rib_event *rib_older_event(const struct rib_event *event);
/* The link's oldest event of this kind, if earlier ones were dropped; else NULL. */
const struct rib_event *rib_first_event_after_drop(
    const struct rib *rib, enum rib_event_kind kind, uint32_t link);
/* false: it is of a link that is gone, whose index another one has now. */
bool rib_event_is_current(const struct rib *rib, const struct rib_event *event);
/*
 * What was made of all that a session announced: how much is accepted and rejected now, and by which rules; with `names` also
 * which routes, the first of them. Its lists are in `arena`, its texts live until the next change. false: no memory.
 */
MUST_CHECK bool rib_report(const struct rib *rib, uint32_t session, bool names, struct arena *arena,
    struct link_report *report);
/* Name the rejected import with this name in each report of the session, until it is accepted or gone. true: the report changes. */
bool rib_report_missed(struct rib *rib, uint32_t session, struct span name);
/* Another number when the report may be another. */
uint64_t rib_report_version(const struct rib *rib, uint32_t session);

/* Keep an event of an earlier process or of the observer, with its time. Counts and logs nothing. */
void rib_restore_event(struct rib *rib, const struct rib_event *event);
/* The number of the last one, also if there was no memory to keep it; 0: nothing happened so far. */
uint64_t rib_last_event(const struct rib *rib);
/* The number of an event of another kind, which is kept elsewhere. */
uint64_t rib_take_event_number(struct rib *rib);

/* The link's imports that count against this limit. A function that several sessions bring counts once. */
uint64_t rib_limit_total(const struct rib *rib, uint32_t link, enum policy_limit_kind kind);

/* More came over the link than its policy foresees (struct policy_import_limits); what comes of it is the port's. */
bool rib_over_limit(const struct rib *rib, uint32_t link, enum policy_limit_kind kind);

/* A node that serves this name can be called from now on, or cannot any more. */
void rib_reconsider(struct rib *rib, struct span name);

/* A function of the cluster's own: not brought here by a bridge, and no command that every node has. */
bool rib_is_own(const struct function_endpoint *endpoint);

/*
 * The namespace that the cluster gives bare names, or empty (spelling.h). The RIB knows its function `app.add` as `add`.
 * No provider with such a name is in the RIB during the change. The text is borrowed for good.
 */
void rib_set_namespace(struct rib *rib, struct span namespace);
struct span rib_namespace(const struct rib *rib);

/* The name of the offers that the cluster sees as `name` in this namespace: the bare one, unless a link brings `app.add` itself. */
struct span rib_offer_name(const struct rib *rib, struct span namespace, struct span name);

/* The cluster has lost this offer, so rib_next_offer() returns it. */
void rib_offer_again(struct rib *rib, struct rib_offer *offer);

/* A node of the cluster started or ceased to provide a function. What is never exported is passed over. */
void rib_add_provider(struct rib *rib, const struct function_endpoint *endpoint);
/* Its rib_config.provider_state may have changed. */
void rib_review_provider(struct rib *rib, const struct function_endpoint *endpoint);
void rib_remove_provider(struct rib *rib, const struct function_endpoint *endpoint);

/* The cause of the withdrawals that follow, of providers or routes, until it is zeroed again. */
void rib_set_loss(struct rib *rib, struct rib_loss loss);
/* What partners may learn of a reason. */
enum link_loss rib_cause_of(enum prune_reason reason);

/*
 * Before rib_remove_provider(). If this is the last provider, keep its exports with `cache` and announce them as unreachable.
 * Returns the stand-in that holds them, or NULL if there is none to keep.
 */
MUST_CHECK struct rib_service *rib_add_stand_in(
    struct rib *rib, const struct function_endpoint *endpoint);
/* The greatest age of an answer that its exports allow. 0: one of its links exports a provider of its name, or another function waits for an exported name. */
uint64_t rib_stand_in_lifetime_ns(const struct rib *rib, const struct rib_service *stand_in);
void rib_remove_stand_in(struct rib *rib, struct rib_service *stand_in);

/* Whether these facts of a service or export are those of a stand-in. */
static inline bool
rib_facts_lack_provider(const struct advertisement *facts)
{
    return facts->unreachable && facts->path.count == 1;
}

/*
 * Whether the entry's node could answer a call for it with an entry that is not exported to the
 * link, or that is not among the call's `classes`.
 */
bool rib_has_denied_twin(
    const struct rib *rib, uint32_t link, const struct catalog_entry *entry, struct span classes);

/* A hint that the route is about to be learnt. */
void rib_prefetch(const struct rib *rib, uint32_t session, uint64_t route_id);

/*
 * A route came over a session, or came again with other contents. Returns the import, or NULL when there was
 * no memory to keep it (counted as PRUNE_LIMIT_EXCEEDED).
 */
const struct rib_import *rib_learn(
    struct rib *rib, uint32_t session, const struct link_route *route);

/* It is gone, for `reason`. false: it was not known. */
bool rib_unlearn(struct rib *rib, uint32_t session, uint64_t route_id, enum prune_reason reason);

/*
 * What is known of a session is fresh, or stale: kept although nobody vouches for it right now, and less preferred
 * (docs/internals/link-sending.md#a-broken-connection: a restart neither flushes nor freezes).
 *
 *   rib_mark_down     it has no connection: all of it is stale
 *   rib_mark_resumed  it is as before
 *   rib_mark_session  a new session begins: what was known is stale until it is announced again
 *   rib_mark_refresh  everything is announced again; nothing is stale meanwhile
 *   rib_sweep         what was not announced since the last of these two goes, for `reason`
 *   rib_unlearn_all   all goes, for `reason`
 *                     (for PRUNE_STALE_TIMEOUT, an import with cache.stale stays for that time)
 *   rib_expire        what has been stale for its own ttl goes, which is due at rib_expiry_deadline()
 *
 * What goes, goes bit by bit in rib_work(), and choices among several links follow there, too.
 */
void rib_mark_down(struct rib *rib, uint32_t session);
void rib_mark_resumed(struct rib *rib, uint32_t session);
void rib_mark_session(struct rib *rib, uint32_t session);
void rib_mark_refresh(struct rib *rib, uint32_t session);
void rib_sweep(struct rib *rib, uint32_t session, enum prune_reason reason);
void rib_unlearn_all(struct rib *rib, uint32_t session, enum prune_reason reason);
void rib_expire(struct rib *rib, uint32_t session);
struct instant rib_expiry_deadline(const struct rib *rib, uint32_t session);
bool rib_import_is_stale(const struct rib *rib, const struct rib_import *import);
uint64_t rib_stale_count(const struct rib *rib, uint32_t session);
uint64_t rib_import_count(const struct rib *rib, uint32_t session);
bool rib_is_down(const struct rib *rib, uint32_t session);
/* What goes is not all gone. */
bool rib_is_sweeping(const struct rib *rib, uint32_t session);

/* The table received so far from the session's remote bridge. */
struct link_table rib_heard_table(const struct rib *rib, uint32_t session);

/* For the decision: the session's remote bridge, and its distance (0: nearest). A link is as near as its nearest session. */
void rib_describe_session(struct rib *rib, uint32_t session, struct span bridge, uint32_t distance);

/* Reconsider the offers of all its imports, bit by bit. */
void rib_review_session(struct rib *rib, uint32_t session);
/* The answers of rib_config.passes_block have changed: judge the session's imports in transit again. */
void rib_review_paths(struct rib *rib, uint32_t session);
/* Pass routes on as doubted from their next review, so that partners find other ways before this bridge stops. */
void rib_mark_leaving(struct rib *rib);

/* The session flaps: what comes over it is less preferred than what is fresh, for as long as that is said of it. */
void rib_damp_session(struct rib *rib, uint32_t session, bool damped);
bool rib_session_is_damped(const struct rib *rib, uint32_t session);
/* End the damping and hold_down of the session's routes. rib_work() evaluates those that were rejected for it. */
void rib_clear_route_penalties(struct rib *rib, uint32_t session);
/* As rib_damp_session(), because its probes fail. */
void rib_doubt_session(struct rib *rib, uint32_t session, bool doubted);
bool rib_session_is_doubted(const struct rib *rib, uint32_t session);
/* The session has not worked for a while. What is passed on of it says so. */
void rib_mark_unreachable(struct rib *rib, uint32_t session, bool unreachable);
bool rib_session_is_unreachable(const struct rib *rib, uint32_t session);
/* Whether the import is stale, or its session or an earlier link of its path is unreachable. */
bool rib_import_is_lost(const struct rib *rib, const struct rib_import *import);
/* Its session is damped or doubted, or a link that it came over before: whoever passed it on said so. */
bool rib_import_is_doubted(const struct rib *rib, const struct rib_import *import);

/* Which step of rib_decide.h has made the chosen import the best of several; 0: there was only one. */
uint32_t rib_offer_decided_by(const struct rib *rib, const struct rib_offer *offer);
/* The chosen import is only for calls that the local providers of its name cannot serve. */
bool rib_offer_is_fallback(const struct rib *rib, const struct rib_offer *offer);
/* Whether the cluster serves the offer's name itself. */
bool rib_offer_meets_local(const struct rib *rib, const struct rib_offer *offer);
/* The number of local providers of the import's name, if its `overlap` is `balance`; else 0. */
uint32_t rib_balancing_providers(const struct rib *rib, const struct rib_import *import);
/* How many would like to be chosen. */
uint32_t rib_offer_candidate_count(const struct rib_offer *offer);
/* Of an import that is not chosen, the step by which the chosen one is better; 0: there is none that is. */
uint32_t rib_import_beaten_by(const struct rib *rib, const struct rib_import *import);

/*
 * The next export for the session to announce (rib_export.slots not empty) or to withdraw (empty), NULL when
 * there is none. Withdrawals come first. The caller takes it, sends it, and says rib_export_done() with the digest of
 * what was sent (0 for a withdrawal, which is forgotten then).
 */
struct rib_export *rib_next_export(struct rib *rib, uint32_t session);
void rib_export_take(struct rib *rib, uint32_t session, struct rib_export *exported);
void rib_export_done(
    struct rib *rib, uint32_t session, struct rib_export *exported, uint64_t digest);
/* A change was lost for lack of memory, so the session must end. */
bool rib_announcing_has_failed(const struct rib *rib, uint32_t session);
void rib_fail_announcing(struct rib *rib, uint32_t session);
/* When an export that was announced a moment ago may be announced again. */
struct instant rib_announcing_deadline(const struct rib *rib, uint32_t session);
bool rib_export_withdrawn(const struct rib_export *exported);
/* It was told in this session. */
bool rib_export_announced(
    const struct rib *rib, uint32_t session, const struct rib_export *exported);

/* A session begins: everything is to be announced. Or it ended: nothing is announced any more. */
void rib_begin_announcing(struct rib *rib, uint32_t session);
void rib_end_announcing(struct rib *rib, uint32_t session);
/* Within a session everything is to be announced once more. */
void rib_announce_again(struct rib *rib, uint32_t session);

/* What was announced in this session and stands. */
struct link_table rib_announced_table(const struct rib *rib, uint32_t session);

/*
 * The next offer whose chosen import is not what was made in the cluster. The cluster port acts and
 * says rib_offer_done() with the outcome, which forgets an offer that has neither.
 */
struct rib_offer *rib_next_offer(struct rib *rib);
void rib_offer_done(struct rib *rib, struct rib_offer *offer, enum rib_offer_state state);
/* The offers that are kept out of the cluster as RIB_OFFER_CONFLICT; start with `after` NULL, and NULL ends. */
const struct rib_offer *rib_next_conflict(const struct rib *rib, const struct rib_offer *after);

#define RIB_ROUTE_EXCLUDED UINT32_MAX

/* What the keys of hubs have decided for a call, beyond its import. Borrowed until the RIB changes. */
struct rib_wish {
    struct span trail; /* of the class that was drawn (policy/steering.h) */
    uint32_t depth;    /* the hubs that have decided, from the neighbour on; 0: there is no wish */
};

/* Over which link a call for an offer may go. */
struct rib_route_query {
    uint64_t turn;      /* links that are as good as each other take turns */
    uint32_t hops;      /* that the call has made */
    struct span origin; /* only functions of this federation, whatever `overlap` hides; or empty */
    bool includes_hidden; /* without an origin too, `overlap` hides nothing */
    void *owner;
    /* Counts before rib_decide.h; lower is better. NULL: all are 0. */
    uint32_t (*rank)(void *owner, const struct rib_import *import);
    struct rib_wish *wish; /* or NULL; gets that of a steered choice */
};
/* The best import, and its rank. NULL: all are excluded. */
const struct rib_import *rib_route(struct rib *rib, const struct rib_offer *offer,
    const struct rib_route_query *query, uint32_t *rank);
/*
 * Whether a call of an export in transit may take this import of the same offer: the same export rule accepts it, and it
 * came by the announced path or the call is free to leave that.
 */
bool rib_export_accepts(struct rib *rib, const struct rib_export *exported,
    const struct rib_import *import, const struct link_call *call);
/* rib_export_includes() for a call. The RIB is told when this entry changes or goes. */
bool rib_export_leads_to(
    struct rib *rib, const struct rib_export *exported, const struct catalog_entry *entry);
/* The import by which this session itself brings the name into our cluster; NULL: it does not. */
const struct rib_import *rib_route_over(const struct rib *rib, struct span name, uint32_t session);
/*
 * The offers that fit the query's name, id, version and resources; start with `after` NULL, and NULL ends. Without
 * `includes_hidden`, only those that are made or RIB_WITHDRAWN.
 */
const struct rib_offer *rib_next_fitting_offer(const struct rib *rib,
    const struct catalog_query *query, bool includes_hidden, const struct rib_offer *after);
/* Whether some import of the offer passes the test. */
bool rib_has_route(const struct rib_offer *offer,
    bool (*passes)(void *owner, const struct rib_import *import), void *owner);
/* Several imports bring it. */
bool rib_has_choice(const struct rib_offer *offer);
/* Or its name has other offers. */
bool rib_name_has_choice(const struct rib_offer *offer);

/* Let other links have what was chosen since. Until then rib_export_import() may be an import that is gone. */
void rib_pass_on(struct rib *rib);

/* Offers in CONFLICT or without room may have it now: queue them again. */
void rib_retry_offers(struct rib *rib);

/* The export that a far bridge calls, or NULL: withdrawn or never announced. */
const struct rib_export *rib_find_export(
    const struct rib *rib, uint32_t session, uint64_t route_id);

/* The same whether or not a session has announced it. */
const struct rib_export *rib_link_export(const struct rib *rib, uint32_t link, uint64_t route_id);

/*
 * The link's exports that pass on this candidate, or one with the same path. *cursor starts as
 * NULL, and NULL ends. An export may come several times. Call rib_pass_on() first.
 */
const struct rib_export *rib_next_transit_export(const struct rib *rib,
    const struct rib_import *import, uint32_t link, const struct list **cursor);

/* Whether two accepted imports differ only in lifetime, health and their further classes. */
bool rib_imports_match(const struct rib_import *a, const struct rib_import *b);

/* NULL: the session has not announced it, or it is gone. */
struct rib_import *rib_find_import(const struct rib *rib, uint32_t session, uint64_t route_id);

/*
 * The names of the functions of our cluster behind an export, at most RIB_SOURCES_MAX; one unless rules merge.
 * In `arena`; count 0: no memory.
 */
struct text_list rib_export_sources(const struct rib_export *exported, struct arena *arena);

/* The first `max` services behind an export, as export policy sees them. Returns the number of all. */
uint32_t rib_export_facts(
    const struct rib_export *exported, struct advertisement *facts, uint32_t max);

/* The link's export of some version of the function `source` under this name, or NULL. */
const struct rib_export *rib_export_named(
    const struct rib *rib, uint32_t link, struct span source, struct span name);

/* Some link may have it. */
bool rib_is_exported(const struct rib *rib, const struct function_endpoint *endpoint);

/* End the wait of a change that advertisement_interval delays for this session. false: none waits. */
bool rib_announce_at_once(struct rib *rib, uint32_t session, const struct rib_export *exported);

/* The import that an export passes on; NULL: it is of our own cluster. */
const struct rib_import *rib_export_import(const struct rib_export *exported);

/* Whether this endpoint of the cluster is one that `exported` stands for. */
bool rib_export_includes(const struct rib *rib, const struct rib_export *exported,
    const struct function_endpoint *endpoint);

/* Iterate: *cursor starts as 0, NULL at the end. The RIB may change between two calls. */
const struct rib_export *rib_each_export(const struct rib *rib, uint32_t link, uint64_t *cursor);
const struct rib_import *rib_each_import(const struct rib *rib, uint32_t session, uint64_t *cursor);

/* What the advertisements of all links and the cluster have but for their names, each combination once. */
const struct advertisement *rib_each_attributes(const struct rib *rib, size_t *cursor);

/* A function of our cluster, and what is made of it for a link. */
struct rib_service_view {
    struct advertisement facts;        /* as export policy sees it */
    const struct rib_export *exported; /* NULL: denied, and this is why */
    enum prune_reason reason;
    struct span rule_id;
    struct span rule_reason;
};
bool rib_each_service(
    const struct rib *rib, uint32_t link, uint64_t *cursor, struct rib_service_view *view);
/* Only their facts, which needs no evaluation. The tables must not change during the walk. */
bool rib_each_facts(
    const struct rib *rib, uint32_t link, size_t *cursor, struct advertisement *facts);
/* Only those that have this name in our cluster, in either spelling, or leave under it. */
bool rib_each_service_named(const struct rib *rib, uint32_t link, struct span name,
    uint64_t *cursor, struct rib_service_view *view);
/* Only those that the link's export policy denies. */
bool rib_each_denied(
    const struct rib *rib, uint32_t link, uint64_t *cursor, struct rib_service_view *view);

/* A function of a link, by the name that its callers use. */
struct rib_crossing {
    uint32_t link;
    enum policy_direction direction;
    struct span name;
    struct span version; /* empty: any */
};

/* It is called in the middle of a change, and must not use the RIB. Zeroed: there is none. */
struct rib_observer {
    void *owner;
    /* A route is let through, or has changed. `source` is its name before policy. */
    void (*passed)(void *owner, const struct rib_crossing *crossing, struct span source);
    /* The imports with this name may have become usable or unusable. */
    void (*reviewed)(void *owner, struct span name);
    /* One route went, or was rejected. The observer decides what callers have lost. */
    void (*removed)(void *owner, const struct rib_event *event);
};
void rib_observe(struct rib *rib, struct rib_observer observer);

/* The next import that could bring the function, from NULL to NULL; with RIB_LINKS_MAX, of any link. */
const struct rib_import *rib_next_candidate(
    const struct rib *rib, const struct rib_crossing *crossing, const struct rib_import *after);
/* Whether a local function keeps the candidate out of the cluster. */
bool rib_import_is_displaced(const struct rib *rib, const struct rib_import *import);
/* An export of the function, if possible one that is reachable; or NULL. */
const struct rib_export *rib_best_export(
    const struct rib *rib, const struct rib_crossing *crossing);

struct rib_counts {
    uint64_t services;
    uint64_t offers;
    uint64_t offers_made; /* of them, what the cluster sees */
    uint64_t fallbacks;   /* of offers_made */
    uint64_t dropped;     /* functions lost for lack of memory, since the start */
};
const struct rib_counts *rib_counts(const struct rib *rib);

struct rib_link_counts {
    uint64_t exports;
    uint64_t denied;
    uint64_t imports_accepted;
    uint64_t imports_rejected;
    uint64_t imports_damped;                         /* of the rejected ones */
    uint64_t table[POLICY_LIMIT_KIND_COUNT];         /* all that the link brought */
    uint64_t table_blocked[POLICY_LIMIT_KIND_COUNT]; /* of that */
    uint64_t prunes[PRUNE_REASON_COUNT]; /* removed routes; admin/stability counts lost functions */
    uint64_t rejects[PRUNE_REASON_COUNT];
};
/* A function that several sessions bring counts once as accepted, rejected or damped. The other counts are sums. */
const struct rib_link_counts *rib_link_counts(const struct rib *rib, uint32_t link);
/* The session's part. `exports` and `denied` are 0; rejected and pruned exports count for the link's first session. */
const struct rib_link_counts *rib_session_counts(const struct rib *rib, uint32_t session);

/* Counts whatever may give some link something to do: while it is the same, none has more than before. */
uint64_t rib_changes(const struct rib *rib);

#endif
