/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_state.h - what the files of the RIB share. Private to src/bridge/rib.
 *
 * They call each other in one direction, from the top of this list down:
 *
 *   rib.c          birth and death                            rib_crossing.c the routes of one name
 *   rib_provider.c nodes of the cluster that come and go      rib_work.c    sweeping, judging and comparing, in pieces
 *   rib_import.c   from the links to the cluster: candidates  rib_offer.c   the choice among them, for the cluster
 *   rib_parts.c    one import for each rule of a route        rib_classes.c the classes of a call
 *   rib_transit.c  from one link to the others                rib_route.c   over which link a call goes
 *   rib_overlap.c  imports beside local functions             rib_decide.c  which of two is better
 *   rib_export.c   from the cluster to the links              rib_choice.c  the order of imports
 *   rib_listing.c  which services an export announces         rib_holder.c  who may have an exported name
 *   rib_announce.c what sessions are told                     rib_pace.c    not too often
 *   rib_damping.c  imports that come and go                   rib_limits.c  how much a link may bring
 *   rib_report.c   why imports are rejected, in numbers       rib_policy.c  who judges, and the candidate policy
 *   rib_events.c   the last rejects and prunes                rib_hear.c    how fresh imports are
 *   rib_read.c     what others read                           rib_name.c    names, hashes, comparing
 *   rib_twins.c    entries that a node may run instead        rib_slots.c   the state of a service on a link
 *   rib_evaluate.c a policy's verdict                         rib_shared_id.c one id for steered imports
 *   rib_steering.c the choice of the hubs                     rib_nearest.c the choice without keys
 */
#ifndef BRIDGE_RIB_RIB_STATE_H
#define BRIDGE_RIB_RIB_STATE_H

#include <assert.h>

#include "base/fifo.h"
#include "base/heap.h"
#include "bridge/rib/rib.h"
#include "core/wire/spelling.h"
#include "policy/provider_class.h"

/* A function name in our cluster: who serves it here, and what links offer under it. */
struct rib_name {
    struct identity *identity; /* one that has this name */
    uint32_t providers;
    uint32_t pins; /* somebody walks its offers: it stays */
    struct list offers;
    struct rib_service *services; /* of our own nodes, linked by next_of_name */
    /* rib_shared_id.c: the link whose rule last let imports share an id, and its policy's number then; 0: none did. */
    uint32_t sharing_link;
    uint32_t sharing_policy;
};

static_assert(POLICY_RETRIES_MAX <= UINT8_MAX, "an import stores its retries in one byte");

/* A service that one link's policy accepts. Rejected services have no slot (rib_slots.c). */
struct rib_slot {
    struct rib_service *service;
    struct rib_export *exported; /* NULL: denied all the same */
    struct list in_export;       /* or, denied because its name is taken, in rib_link.waiting */
    uint64_t wanted;             /* hash of that name */
    enum prune_reason reason;    /* why denied */
    bool merge;
    struct span rule_id;
    struct rib_rule rule; /* these two only with `exported` */
    struct kept out;      /* the service as its rule has rewritten it */
};

struct rib_service {
    struct kept facts;               /* as export policy sees it */
    const struct rib_import *import; /* it passes on; NULL: nodes of our cluster provide it */
    struct rib_name *name;
    struct rib_service *next_of_name;
    struct rib_offer *offer; /* of `import` */
    struct list in_offer;
    uint32_t providers;
    enum provider_state state;
    uint32_t number; /* its bit in each rib_bits; used again when it is gone */
    uint32_t twins;  /* other services that a call for this one also matches (rib_twins.c) */
    bool had_twins;  /* when its slots were last reviewed */
    uint8_t route;   /* the rank of its route among those of `offer`; 0: the best of its origin */
    bool is_further; /* its origin is not that of the best route */
    uint16_t order;  /* its place in rib_offer.transit */
};

/* Whether it is our own, or of the best route of its offer. Only the reject of such a service is counted. */
static inline bool
rib_is_on_first_route(const struct rib_service *service)
{
    return service->route == 0 && !service->is_further;
}

static inline bool
rib_is_stand_in(const struct rib_service *service)
{
    return rib_facts_lack_provider(kept_attributes(&service->facts));
}

/* The state of one service on one link. */
enum rib_flag {
    RIB_DENIED = 0, /* counted as denied, with or without a slot */
    RIB_UNJUDGED,   /* counted in rib_link.left */
    RIB_UNCOMPARED, /* counted in rib_candidate.left */
};
#define RIB_FLAG_COUNT 3

/* One bit for each service number. */
struct rib_bits {
    uint64_t *words;
    uint32_t word_count;
};

/* What finds an export: its identity and resources, or any that has its name. */
struct rib_export_key {
    const struct advertisement *out;
    bool name_only;
    struct span
        other_than; /* with name_only: not one of the function with this name; may be empty */
};

/* What a policy that is not in use would do. */
struct rib_candidate {
    bool is_there;
    bool ended;            /* it is not compared any more; what was found can be read */
    struct policy *policy; /* NULL: nothing would pass */
    uint32_t stamp;        /* of what was compared with it */
    uint64_t left;         /* slots and imports that were not */
    struct arena arena;    /* of counted.items and their texts */
    struct rib_comparison counted;
    bool closes_link; /* by an import limit; `policy` is NULL then */
    /* With a lower blocking limit, a first pass finds what the rules leave of today's imports. */
    bool is_measuring;
    uint64_t admitted[POLICY_LIMIT_KIND_COUNT]; /* that amount, less what was found blocked */
};

/* Where one of the two walks over the tables stands. Tables change meanwhile, so it may have to come round again. */
struct rib_walk {
    uint32_t table; /* 0: the services; n: the imports of the session with the number n - 1 */
    size_t cursor;
};

/* What one session was told. Epochs only grow; an export has the one in which it was told last. */
struct rib_announcing {
    struct list changes;     /* of struct rib_announcement */
    struct list withdrawals; /* likewise */
    struct heap paced;       /* changes that wait until they may be told, see rib_pace.c */
    struct list *
        next; /* of rib_link.in_order: from here on a walk tells whatever is of an older epoch; NULL: no walk */
    uint32_t session; /* the epoch that this session began with: older ones were not told in it */
    uint32_t epoch;
    bool has_failed; /* rib_announcing_has_failed() */
    struct link_table table;
};

/* What is done over all imports of a session, in pieces. */
enum rib_hearing_walk {
    RIB_SWEEPS = 0,   /* drops what is older than drop_before */
    RIB_EXPIRES,      /* drops what has been stale for its lifetime */
    RIB_CHOOSES,      /* decides again among several */
    RIB_CHECKS_PATHS, /* judges again what a block has begun or ceased to cover */
    RIB_PREVIEWS,     /* compares what only a candidate would pass on */
};
#define RIB_HEARING_WALK_COUNT 5

/* What one session tells us. An import has the epoch in which it was told last. */
struct rib_hearing {
    struct list imports;                        /* all, in the order they came */
    struct list *walks[RIB_HEARING_WALK_COUNT]; /* of `imports`: the next one; NULL: no walk */
    uint32_t drop_before;
    enum prune_reason drop_reason;
    struct instant stale_since;    /* nobody vouches for what is stale */
    struct instant expire_at;      /* the next walk over lifetimes may begin */
    uint64_t stale_ns;             /* RIB_EXPIRES: since stale_since, when it began */
    uint64_t shortest_lifetime_ns; /* RIB_EXPIRES: of what it has left */
    uint32_t epoch;
    uint64_t confirmed;  /* imports of this epoch */
    bool admits_blocked; /* a walk has made room: blocked imports get it when the walk is over */
    bool down;
    bool is_overdue; /* stale_time is over; only imports with cache.stale are left */
    bool syncing;    /* what is not of this epoch is stale */
    struct link_table table;
};

/* How often one function came and went over a session. Only while there is something to remember. */
struct rib_flaps {
    struct heap_node due; /* in rib.flaps_due: when it says less than now */
    uint32_t session;
    uint64_t route_id;
    struct damping damping;
    struct instant held_until; /* by hold_down */
    struct list in_gone;       /* the function is not there */
};

/* Imports that are rejected now for one reason and by one rule; count 0: free. */
struct rib_rejection {
    enum prune_reason reason;
    struct span rule;
    uint64_t count;
};

struct rib_reporting {
    struct rib_rejection counters[LINK_REPORT_RULES_MAX];
    struct list rejected; /* those that are not blocked, in the order they came */
    uint64_t changes;     /* also of those that are accepted */
};

/* The tables of one remote bridge. */
struct rib_session {
    uint32_t id;
    struct map imports; /* by route_id */
    struct map parts;   /* their further parts, likewise */
    struct rib_hearing hearing;
    struct rib_announcing announcing;
    uint32_t own_distance; /* as described */
    bool damped;
    bool doubted;
    bool unreachable;
    struct list blocked; /* imports beyond what struct policy_import_limits lets in */
    struct map flaps;    /* by route_id */
    struct list gone; /* flaps of functions that are not there, from the one that went first on */
    uint32_t gone_count;
    size_t bridge_size;
    char bridge[LINK_BRIDGE_NAME_MAX];
    struct rib_link_counts counts;
    struct rib_reporting reporting;
};

struct rib_link {
    /* Sessions from session_count on are NULL or empty: an earlier link had them, and calls may still hold their ids. */
    struct rib_session *sessions[LINK_SESSIONS_MAX];
    uint32_t session_count;
    struct rib_link_counts counts;
    struct policy *policy; /* in use; NULL: nothing passes */
    struct policy *old;    /* what judged some of the `left`; NULL when there is none */
    uint32_t policy_number;
    struct wall since;
    uint32_t stamp; /* counts policies and periods: whatever has another was not judged by these */
    struct policy_period period; /* of `policy`, around rib.now */
    uint64_t left;               /* slots and imports that `policy` did not judge in this period */
    struct rib_rule_use *uses;   /* of export, then import: each rule's and the default's */
    struct rib_candidate candidate;
    struct rib_walk judging;
    struct rib_walk comparing;
    struct list waiting; /* slots whose exported name is taken */
    /* The cost of the imports, with each function once: of all, and of the accepted ones. */
    uint64_t brought[POLICY_LIMIT_KIND_COUNT];
    uint64_t admitted[POLICY_LIMIT_KIND_COUNT];
    struct map exports;   /* by rib_export_key */
    struct map routes;    /* the same, and withdrawn ones that a session still needs, by route_id */
    struct list in_order; /* the exports that are not withdrawn, the oldest first */
    uint32_t distance;    /* the least among the sessions */
    bool retired;         /* no link: nobody asks what it would get */
    uint64_t first_event; /* older ones are of another link, which had this index */
    struct map slots;     /* by service */
    struct rib_bits flags[RIB_FLAG_COUNT];
    struct policy *earlier; /* judged the RIB_UNJUDGED services: `old`, `policy` or NULL */
    struct wall earlier_at; /* a time at which those verdicts held */
    uint32_t judged_number; /* policy_number when judging last began */
    struct wall period_at;  /* a time within `period` */
};

/* Decisions for functions that are called, kept until the RIB changes (rib_route.c). */
#define RIB_WAYS        128u
#define RIB_WAY_IMPORTS 8u

struct rib_way_out {
    const struct rib_offer *offer;
    uint64_t changes;
    uint32_t count; /* 0: there is none, more than fit, or they do not rotate */
    const struct rib_import *best[RIB_WAY_IMPORTS];
};

struct rib_way_in {
    const struct rib_export *exported;
    const struct identity *identity;
    const struct facts *facts;
    uint64_t changes;
    bool included;
};

struct rib {
    struct rib_config config;
    struct arena scratch;           /* of one policy evaluation */
    struct arena candidate_scratch; /* likewise, of a candidate's */
    struct arena transit_scratch;   /* a path */
    struct span namespace;          /* rib_set_namespace() */
    struct wall now;
    struct instant mono;
    struct heap flaps_due;
    struct map services;
    struct rib_bits numbers;       /* of services, in use */
    uint32_t free_word;            /* no earlier word of `numbers` has a free bit */
    const struct catalog *catalog; /* or NULL */
    struct instant
        drop_warning_at; /* the next warning about dropped functions is not logged sooner */
    struct map names;
    struct map offers;
    struct kept_table kept;
    struct list offer_changes;
    struct list offers_waiting; /* in conflict, or without room */
    struct list transit_changes;
    bool passes_through;  /* some link's policy has transit */
    bool selects_transit; /* and can tell two imports of one offer apart */
    bool is_leaving;      /* rib_mark_leaving() */
    uint32_t
        decision; /* counts changes of policies and periods, after which offers are decided again */
    struct fifo events[RIB_EVENT_REMOVED + 1]; /* struct rib_event, each with its texts behind it */
    uint64_t last_event;
    struct rib_observer observer;
    struct rib_loss loss; /* rib_set_loss() */
    struct rib_link *links;
    uint64_t changes;            /* rib_changes() */
    uint64_t idle_at;            /* it had no work at this number of changes */
    uint64_t period_of;          /* the same, for: */
    struct policy_period period; /* in which no link has to judge again because of the time */
    struct rib_counts counts;
    struct rib_way_out ways_out[RIB_WAYS];
    struct rib_way_in ways_in[RIB_WAYS];
};

static inline struct rib_link *
rib_link_of(const struct rib *rib, uint32_t session)
{
    return &rib->links[session_id_link(session)];
}

static inline struct rib_session *
rib_session_at(const struct rib *rib, uint32_t session)
{
    return rib_link_of(rib, session)->sessions[session_id_number(session)];
}

/* The session after this one in its link, or NULL. */
static inline struct rib_session *
rib_session_next(const struct rib *rib, const struct rib_session *session)
{
    const struct rib_link *link = rib_link_of(rib, session->id);
    uint32_t number = session_id_number(session->id) + 1;
    return number < link->session_count ? link->sessions[number] : NULL;
}

#define RIB_EACH_SESSION(rib_, link_, session_)                                                    \
    for (struct rib_session *session_ = (rib_)->links[link_].sessions[0]; (session_) != NULL;      \
         (session_) = rib_session_next(rib_, session_))

/* rib_name.c */
struct rib_name *rib_name_ensure(struct rib *rib, const struct function_identity *identity);
struct rib_name *rib_name_find(const struct rib *rib, struct span name);
void rib_name_drop_if_unused(struct rib *rib, struct rib_name *name); /* NULL is allowed */
void rib_name_free(struct rib *rib, struct rib_name *name);
uint64_t rib_hash_name(const struct rib *rib, struct span name);
uint64_t rib_hash_identity(const struct rib *rib, const struct function_identity *identity,
    const struct text_list *resources);
uint64_t rib_hash_number(const struct rib *rib, uint64_t number);

uint64_t rib_hash_service(const struct rib *rib, const struct advertisement *facts);
/* The service that an endpoint of our cluster provides, or NULL. */
struct rib_service *rib_service_of(const struct rib *rib, const struct function_endpoint *endpoint);
/* A function of a node of our cluster, as export policy sees it. Borrows. */
struct advertisement rib_facts_of_provider(
    const struct rib *rib, const struct function_endpoint *endpoint);

/* The same function with the same resources. */
bool rib_kept_is_one(const struct kept *kept, const struct advertisement *other);
bool rib_kept_equal(const struct kept *kept, const struct advertisement *other);
/* Whether rules see the same in both routes. */
bool rib_equals_for_rules(const struct kept *route, const struct advertisement *in);
bool rib_advertisement_equal(const struct advertisement *a, const struct advertisement *b);

/* rib_evaluate.c. The verdict of any policy, which may be NULL. Returns why, of a reject. */
enum prune_reason rib_evaluate(struct wall at, const struct policy *policy,
    enum policy_direction direction, const struct advertisement *facts, struct arena *arena,
    struct policy_verdict *verdict);

/* Reasons against the path of a route or class that no rule is asked about. true: `reason` is one. */
bool rib_refuses_way(const struct rib *rib, uint32_t link, const struct advertisement *in,
    enum prune_reason *reason);

/* rib_policy.c */
bool rib_policies_init(struct rib *rib);
void rib_policies_init_link(struct rib *rib, uint32_t link);
void rib_policies_destroy(struct rib *rib);
/* Judge `facts` by the policy in use. The verdict lives until the next one. Returns why, of a reject. */
enum prune_reason rib_judge(struct rib *rib, uint32_t link, enum policy_direction direction,
    const struct advertisement *facts, struct policy_verdict *verdict);
/* The same, but earlier verdicts stay valid. */
enum prune_reason rib_evaluate_further(struct rib *rib, uint32_t link,
    enum policy_direction direction, const struct advertisement *facts,
    struct policy_verdict *verdict);
/* Whether the policy has transit, and can tell two imports of one offer apart. */
bool rib_policy_selects_transit(const struct policy *policy);
/* This verdict on a service stands: count who decided, and compare with what the candidate says. */
void rib_count_export_verdict(struct rib *rib, uint32_t link, const struct advertisement *facts,
    const struct policy_verdict *verdict);
/* The same for a route of a session. A route that several sessions of a link announce alike counts once. */
void rib_count_import_verdict(struct rib *rib, uint32_t session, const struct link_route *route,
    const struct policy_verdict *verdict);
/* Compare only: nothing is counted as a hit. */
void rib_compare_import(struct rib *rib, const struct rib_import *import);
/* The first names that a candidate has given to the routes of one offer. */
struct rib_claims {
    uint64_t hashes[16];
    uint32_t count;
};
/* Compare a class of an import in transit that is no service yet. `is_best`: of its offer's best route, which must come first. */
void rib_compare_transit(struct rib *rib, uint32_t link, const struct advertisement *facts,
    bool is_best, struct rib_claims *claims);
/* Whether the link's candidate would pass on routes that no policy in use needs as services. */
bool rib_candidate_needs_routes(const struct rib *rib, uint32_t link);
/* Begin a pass that compares all of the link with its candidate. */
void rib_begin_comparison(struct rib *rib, struct rib_link *link);
/* An import was only compared; or it was judged, or goes. */
void rib_mark_compared(struct rib *rib, struct rib_import *import);
void rib_mark_judged(struct rib *rib, struct rib_import *import);
/* The same for a service. */
void rib_service_judged(struct rib *rib, uint32_t link, const struct rib_service *service);
/* Compare a service for this link, and for the following ones that have the same policy and candidate. Returns for how many. */
uint32_t rib_compare_service(struct rib *rib, uint32_t link, const struct rib_service *service);

#define RIB_TEXT_BLOCKED "its path has a blocked partner"

static inline bool
rib_passes_block(const struct rib *rib, const struct text_list *path)
{
    return rib->config.passes_block != NULL && rib->config.passes_block(rib->config.owner, path);
}

/* rib_parts.c. The verdict of the import policy on some classes of a route. */
struct rib_verdict {
    struct policy_verdict of; /* its `out` lists those classes */
    uint64_t classes;         /* as in struct rib_import */
    struct rib_verdict *next; /* on other accepted classes, or NULL */
};
/* Whether rib_refuses_way() holds for each way of the route. `reason` is that of the first. */
bool rib_refuses_route(const struct rib *rib, uint32_t link, const struct advertisement *in,
    enum prune_reason *reason);
/* Keep what came, for an import or part with these classes. false: no memory. */
MUST_CHECK bool rib_parts_keep(struct rib *rib, struct rib_import *import,
    const struct advertisement *route, uint64_t classes);
/* rib_judge() for each class. If none is accepted, the verdict is that on the first one. */
enum prune_reason rib_evaluate_route(
    struct rib *rib, uint32_t link, const struct advertisement *in, struct rib_verdict *verdict);
/* Give the import a part for each further verdict. false: no memory, and it may have some. */
bool rib_parts_create(
    struct rib *rib, struct rib_import *import, const struct rib_verdict *verdict);
/* Drop what an import or part keeps, and free it. */
void rib_part_free(struct rib *rib, struct rib_import *part);
/* Free the further parts, which are no candidates. */
void rib_parts_destroy(struct rib *rib, struct rib_import *import);
/* Store the rules of the verdicts in the import and its parts. */
void rib_parts_note(
    const struct rib *rib, struct rib_import *import, const struct rib_verdict *verdict);
/* Whether the verdicts would give this candidate the parts that it has. */
bool rib_parts_stay(
    const struct rib *rib, const struct rib_import *import, const struct rib_verdict *verdict);
/* Make the further parts candidates; or end that, and free them. */
void rib_parts_offer(struct rib *rib, struct rib_import *import);
void rib_parts_retire(struct rib *rib, struct rib_import *import);

/* rib_listing.c */
static inline struct rib_slot *
rib_first_slot(const struct rib_export *exported)
{
    return CONTAINER_OF(exported->slots.next, struct rib_slot, in_export);
}
/* Whether the export lists the slot's class; and whether that has the route's own path too. */
bool rib_slot_is_listed(const struct rib_slot *slot);
bool rib_slot_has_first_way(const struct rib_slot *slot);
/* Set what the export keeps of the rules of its slots. */
void rib_list_rules(struct rib_export *exported);
/* Build the export's advertisement, with its classes, and set omits_classes. false: no memory in `arena`. */
bool rib_list_classes(const struct rib *rib, struct rib_export *exported, struct arena *arena,
    struct advertisement *out);
/* Whether the link gets the function `out` by a better route to the same origin. */
bool rib_is_outranked(struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct advertisement *out);

/* rib_events.c */
/* Count, keep and log it; its number and time are set here. */
void rib_note_event(struct rib *rib, const struct rib_event *event);
/* A function was lost for lack of memory: count it, and warn at most once a second. `link` may be RIB_LINKS_MAX: all links. */
void rib_note_dropped(struct rib *rib, uint32_t link, struct span function);
/* The export has come to have more classes than its route can list. */
void rib_note_omitted_classes(const struct rib *rib, const struct rib_export *exported);
/* Note the end of the import's name, if the verdict accepts it under another one. */
void rib_note_renamed(
    struct rib *rib, const struct rib_import *import, const struct policy_verdict *verdict);
/* An import goes: if it had been let through, it is not any more. */
void rib_note_pruned(struct rib *rib, const struct rib_import *import, enum prune_reason reason);

/* The export is pruned. `renamed_to` is the name under which its function goes on, or empty. */
void rib_note_export_pruned(struct rib *rib, const struct rib_export *exported,
    enum prune_reason reason, struct span renamed_to);
/* The loss that partners learn of a route that goes for this reason. */
struct rib_loss rib_loss_for(const struct rib *rib, enum prune_reason reason);
/* Report a change to the observer. */
void rib_note_exported(const struct rib *rib, const struct rib_export *exported);
void rib_note_imported(const struct rib *rib, const struct rib_import *import);
void rib_note_reviewed(const struct rib *rib, const struct rib_offer *offer);

/* rib_limits.c */
/* The import has entered the table of its session, or leaves it. It is not blocked then. */
void rib_limit_note_table(struct rib *rib, const struct rib_import *import, bool enters);
/* import->blocked has changed. */
void rib_limit_note_blocked(struct rib *rib, const struct rib_import *import);
/* The import has reached its state, or leaves it. */
void rib_limit_note_state(struct rib *rib, const struct rib_import *import, bool enters);
/* The import of `other` that has this route and is for the same function as `in`; or NULL. */
struct rib_import *rib_limit_twin(const struct rib *rib, const struct rib_session *other,
    uint64_t route_id, const struct advertisement *in);
/* Whether limits let this route in, in the place of `known` (or NULL); if not, *kind is the first that does not. */
bool rib_limit_has_room(const struct rib *rib, uint32_t session, const struct link_route *route,
    const struct rib_import *known, enum policy_limit_kind *kind);
/* The bytes that an import of this advertisement counts against limits. The size of a frame fits in 32 bits. */
uint32_t rib_limit_size(const struct advertisement *in);
/* Whether the link's share of the memory has room for one more advertisement of this size. */
bool rib_limit_has_memory(const struct rib *rib, uint32_t link, size_t in_size);
/* Whether a name, id or tag is longer than the policy takes. */
bool rib_is_too_long(const struct policy *policy, const struct advertisement *in);
/* There is more than a new policy allows. */
bool rib_limit_is_exceeded(const struct rib *rib, uint32_t link, enum policy_limit_kind *kind);
/* Set how the limits of the link's new candidate are compared. */
void rib_limit_begin_preview(struct rib_link *link, const struct policy *candidate);
/* Whether the candidate's limits remove an import that the rules keep. Ask once a pass. */
bool rib_limit_preview(struct rib_candidate *candidate, const struct advertisement *in);
/* What to tell people of what it keeps out. */
struct span rib_limit_text(enum policy_limit_kind kind);

/* rib_slots.c. A link that is being added gets flags for all services. false: no memory. */
void rib_slots_init(struct rib *rib, uint32_t link);
bool rib_slots_reserve(struct rib *rib, uint32_t link);
void rib_slots_destroy(struct rib *rib, uint32_t link);
/* Give a new service its number, with all flags clear. false: no memory. */
bool rib_number_take(struct rib *rib, struct rib_service *service);
void rib_number_give(struct rib *rib, const struct rib_service *service);
void rib_numbers_destroy(struct rib *rib);
bool rib_flag_get(
    const struct rib_link *port, enum rib_flag flag, const struct rib_service *service);
/* Returns the value before. */
bool rib_flag_set(
    struct rib_link *port, enum rib_flag flag, const struct rib_service *service, bool value);
void rib_flag_set_all(struct rib_link *port, enum rib_flag flag);
struct rib_slot *rib_slot_find(
    const struct rib *rib, uint32_t link, const struct rib_service *service);
/* NULL: no memory. */
struct rib_slot *rib_slot_add(struct rib *rib, uint32_t link, struct rib_service *service);
void rib_slot_free(struct rib *rib, uint32_t link, struct rib_slot *slot);
/* The export that the service is part of, or NULL. */
const struct rib_export *rib_service_export(
    const struct rib *rib, uint32_t link, const struct rib_service *service);
/* The service as this link sees it. The service must have a slot there, or RIB_DENIED. */
struct rib_service_view rib_view_service(
    const struct rib *rib, uint32_t link, const struct rib_service *service);

/* rib_holder.c. Any export of this name, or NULL. `hash` is the name's. */
const struct rib_export *rib_find_holder(
    const struct rib *rib, uint32_t link, const struct advertisement *out, uint64_t hash);
/* Whether the verdict lets the service leave under the name of `exported`, beside the functions that have that name. */
bool rib_may_keep_name(const struct rib *rib, const struct rib_export *exported,
    const struct policy_verdict *verdict, const struct rib_service *service);
/* Two functions onto one name, or one under two ids: the first, `holder`, keeps the name, unless rules merge them. Sets *reason. */
bool rib_holder_refuses(const struct rib *rib, const struct rib_export *holder,
    const struct policy_verdict *verdict, const struct rib_service *service,
    enum prune_reason *reason);
/* Correct the difference of an export that the link's candidate would withhold: it does not appear, and loses any former name. */
struct rib_difference rib_heed_holder(
    struct rib *rib, uint32_t link, const struct advertisement *facts, struct rib_difference found);

/* rib_twins.c. A service of our own nodes joins or leaves the list of its name. */
void rib_twins_add(struct rib_service *service);
void rib_twins_remove(struct rib_service *service);
/* Whether each node that provides the service could run an entry that the link's policy rejects instead. */
bool rib_twins_withhold(const struct rib *rib, uint32_t link, const struct rib_service *service);

/*
 * rib_export.c: judge one service again for one link. If it stays rejected, the following links with the same policies share
 * that verdict. Returns for how many links it was judged.
 */
uint32_t rib_rejudge_service(struct rib *rib, struct rib_service *service, uint32_t link);

/* rib_announce.c. The announcement that is part of a new export. */
void rib_announce_init(struct rib_export *exported);
/* The export is new or has changed: queue it for each session of its link. */
void rib_announce_change(struct rib *rib, struct rib_export *exported);
/* The export has lost its last slot. It is freed once no session needs it, perhaps at once. */
void rib_announce_withdrawal(struct rib *rib, struct rib_export *exported);
/* The export leaves rib_link.in_order. */
void rib_announce_unlink(struct rib *rib, struct rib_export *exported);
/* `exported` takes over the route of `old`, which is freed. */
void rib_announce_replace(struct rib *rib, struct rib_export *old, struct rib_export *exported);
/* Free an export that is in no table or queue. */
void rib_export_destroy(struct rib *rib, struct rib_export *exported);
/* The link has gone: what waits is not told, and what was withdrawn is not kept. */
void rib_retire_announcing(struct rib *rib, uint32_t link);

/* rib_pace.c: it was told a moment ago, and waits from now on. false: it does not. */
bool rib_pace_delays(struct rib *rib, struct rib_announcement *announcement);
void rib_pace_leave(struct rib *rib, struct rib_announcement *announcement);
/* rib_report.c: an import is rejected, for its reason and by its rule; it is not any more. */
void rib_report_destroy(struct rib *rib, struct rib_session *session);
void rib_report_rejected(struct rib *rib, struct rib_import *import);
void rib_report_gone(struct rib *rib, struct rib_import *import);

/* rib_import.c: it goes. */
void rib_drop_import(struct rib *rib, struct rib_import *import, enum prune_reason reason);
/* Judge the oldest import that limits have blocked. false: there is none, or no room for it. */
bool rib_admit_blocked(struct rib *rib, uint32_t link);
/* It has become fresh, doubted or stale, or what it was: that matters to several under one name, and to other links. */
void rib_choose_again(struct rib *rib, struct rib_import *import);
/* It is judged again. The import may be freed. */
void rib_rejudge_import(struct rib *rib, struct rib_import *import);
/* The same, if a block has begun or ceased to cover its path. */
void rib_follow_blocks(struct rib *rib, struct rib_import *import);
/* No loop, nothing malformed, and not too many: it was for the rules to say. */
bool rib_import_is_for_rules(const struct rib *rib, const struct rib_import *import);

/* rib_damping.c: an import that was let through, or would have been, is taken back; or comes with other contents. */
void rib_note_withdrawal(struct rib *rib, const struct rib_import *import);
void rib_note_change(
    struct rib *rib, const struct rib_import *known, const struct advertisement *next);
/* An import of this route is there from now on; or is not. */
void rib_note_arrival(struct rib *rib, const struct rib_import *import);
void rib_note_departure(struct rib *rib, const struct rib_import *import);
/* It may not be offered now, and *text says why. */
bool rib_holds_back(const struct rib *rib, uint32_t session, uint64_t route_id, struct span *text);
/* The next record that is due, or NULL; *import is what need not be held back any longer, or NULL. */
struct rib_flaps *rib_damping_due(const struct rib *rib, struct rib_import **import);
/* That was dealt with: the record is forgotten, or due later. */
void rib_damping_settle(struct rib *rib, struct rib_flaps *flaps);
bool rib_damping_has_work(const struct rib *rib);
/* Forget all flaps of the session. */
void rib_damping_clear(struct rib *rib, struct rib_session *session);

/* rib_hear.c */
uint64_t rib_import_lifetime_ns(const struct rib *rib, const struct rib_import *import);
/* It was judged; if it is stale, its lifetime may be another. */
void rib_note_lifetime(struct rib *rib, const struct rib_import *import);

/* rib_offer.c: the offer of this function, made if there is none; NULL: no memory. */
struct rib_offer *rib_offer_ensure(struct rib *rib, const struct advertisement *out);
/* One more candidate. */
void rib_offer_add(struct rib *rib, struct rib_offer *offer, struct rib_import *import);
/* One candidate less. The offer may be freed. */
void rib_offer_remove(struct rib *rib, struct rib_import *import);
/* Choose among all candidates. The offer may be freed. */
void rib_offer_decide(struct rib *rib, struct rib_offer *offer);
/* Queue the offer when what the cluster sees has to change. It may be freed. */
void rib_offer_show(struct rib *rib, struct rib_offer *offer);
/* A node of the cluster that provides the name came or went. */
void rib_reconsider_name(struct rib *rib, struct rib_name *name);
void rib_free_offers(struct rib *rib);

/* rib_import.c */
void rib_free_imports(struct rib *rib);

/* rib_export.c. Find the service, or make one without providers and slots. NULL: no memory. */
struct rib_service *rib_service_ensure(struct rib *rib, const struct advertisement *facts);
/* A service in transit is new, or the order of its offer's services has changed. */
void rib_service_review(struct rib *rib, struct rib_service *service);
/* The order of the offer's services has changed: let the best one lead each export. */
void rib_follow_order(struct rib *rib, const struct rib_offer *offer);
/* One more, or one less, provides it. NULL: no memory. */
struct rib_service *rib_service_hold(struct rib *rib, const struct advertisement *facts);
/* Set its state, and follow that on each link. */
void rib_service_set_state(struct rib *rib, struct rib_service *service, enum provider_state state);
void rib_service_release(struct rib *rib, struct rib_service *service);
void rib_free_exports(struct rib *rib);

/* rib_overlap.c: whether nodes of the cluster itself leave room for this candidate under its name. */
bool rib_may_offer(const struct rib *rib, const struct rib_import *import);
/* Whether other links may get it. A local function prevents that only by another id. */
bool rib_may_pass(const struct rib *rib, const struct rib_import *import);

/* rib_shared_id.c: the import's parts are candidates with new verdicts. This may move candidates of their names to other offers. */
void rib_review_ids(struct rib *rib, const struct rib_import *import);

/* rib_route.c: as rib_route(), but without its caches, so also while the offer is changing. NULL: all are excluded. */
const struct rib_import *rib_route_uncached(
    const struct rib *rib, const struct rib_offer *offer, const struct rib_route_query *query);

/* rib_transit.c: its choice may have changed; or it goes. */
void rib_transit_follow(struct rib *rib, struct rib_offer *offer);
void rib_transit_end(struct rib *rib, struct rib_offer *offer);
/* Compare the routes of the offers that this import leads, for rib_candidate_needs_routes(). Returns the cost in judgements. */
uint32_t rib_transit_preview(struct rib *rib, const struct rib_import *import);
/* The import as export policy sees it. `scratch` is reset. NULL in .path.items: no memory. */
struct advertisement rib_transit_attributes(
    const struct rib *rib, const struct rib_import *import, struct arena *scratch);
/* Whether the call is free to take the path of `import` in place of the announced one, which leads to `origin`. */
bool rib_transit_may_divert(
    const struct rib_import *import, struct span origin, const struct link_call *call);

#endif
