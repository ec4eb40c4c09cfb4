/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_port.c - where the bridge meets its own cluster.
 *
 * In: catalog changes feed the RIB. Out: the RIB's chosen imports become our own advertisements, tagged
 * with their origin. Calls are the business of calls/.
 */
#include "bridge/control/ports/cluster_port.h"

#include "bridge/cache/lost_providers.h"
#include "bridge/calls/inbound.h"
#include "bridge/calls/retry.h"
#include "bridge/control/ports/specs.h"
#include "bridge/control/reactions.h"
#include "bridge/services/service_lists.h"
#include "bridge/services/services.h"
#include "bridge/siblings/sibling_offers.h"
#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/rules/interest.h"
#include "bridge/topics/topics.h"
#include "core/member/member_contact.h"
#include "core/wire/envelope.h"
#include "core/wire/function_caller.h"
#include "core/wire/function_share.h"

/* Reference servers choose by reported load alone. With this much, the bridge loses against each local provider. */
#define FALLBACK_LOAD 100000u

/* Half of what a server adds for an old STATUS. It then prefers a sibling that it hears, and us to one that it does not. */
#define STOPPING_LOAD 250u

/* The time that a ring gets to announce another route. */
#define REROUTE_NS SEC_NS

/* Catalog to RIB. */

/* With its spec as links carry it, which says nothing of the node. One that cannot be read is none, but stays known. */
static void
add_provider(struct bridge *bridge, const struct function_endpoint *endpoint)
{
    specs_notice(bridge, endpoint);
    struct function_endpoint shared = *endpoint;
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    if (shared.rpc_spec.size > 0) {
        shared.rpc_spec = function_share_spec(endpoint->rpc_spec,
            text_list_has(&endpoint->tags, SPAN(FUNCTION_TAG_CALLER)), &bridge->mem, &scratch);
        shared.rpc_spec = shared.rpc_spec.size > 0 ? shared.rpc_spec : SPAN("null");
    }
    rib_add_provider(bridge->rib, &shared);
    arena_destroy(&scratch);
}

static void
remove_provider(
    struct bridge *bridge, const struct function_endpoint *endpoint, enum prune_reason reason)
{
    bool is_unannounced = reason == PRUNE_NODE_DEAD || reason == PRUNE_TTL_EXPIRED;
    uint64_t age_ns =
        is_unannounced ? member_lifeless_ns(bridge->member, endpoint->key.node_id) : 0;
    rib_set_loss(
        bridge->rib, (struct rib_loss){ rib_cause_of(reason), (uint32_t)(age_ns / MS_NS) });
    lost_providers_add(bridge, endpoint, reason);
    rib_remove_provider(bridge->rib, endpoint);
    rib_set_loss(bridge->rib, (struct rib_loss){ .age_ms = 0 });
}

/* Links whose tables wait for the cluster to be known wait longer. */
static void
note_learnt(struct bridge *bridge)
{
    bridge->learnt_at = bridge->now.mono;
    work_scheduler_request_full_pass(&bridge->scheduler);
}

static void
changed(void *owner, const struct catalog_change *change)
{
    struct bridge *bridge = owner;
    const struct function_endpoint endpoint = catalog_endpoint(change->entry);
    /* Whoever gave it up: another of our offers may have waited for its name, its id or its room. */
    bridge->names_freed = bridge->names_freed || change->kind == CATALOG_REMOVED;
    if (span_equal(endpoint.key.node_id, bridge->config.member.url)) {
        return;
    }
    siblings_note_change(bridge, change);
    switch (change->kind) {
    case CATALOG_ADDED:
        note_learnt(bridge);
        lost_providers_wake(bridge);
        add_provider(bridge, &endpoint);
        break;
    case CATALOG_CHANGED: {
        const struct function_endpoint old = catalog_endpoint(change->old);
        /* The new one first: an export that both belong to stays up. */
        add_provider(bridge, &endpoint);
        rib_remove_provider(bridge->rib, &old);
        break;
    }
    case CATALOG_REMOVED:
        remove_provider(bridge, &endpoint, change->reason);
        break;
    }
}

static void
item_changed(void *owner, enum item_change change, const struct item *item)
{
    if (item->is.key.kind == ITEM_TOPIC) {
        topics_notice_item(owner, change, item);
    }
    services_notice_item(owner, change, item);
    react(owner, (struct change){ .kind = siblings_note_item(owner, change, item) });
}

bool
cluster_port_is_exact(void *owner, struct span node_id)
{
    const struct bridge *bridge = owner;
    return member_runs_exactly(bridge->member, node_id);
}

enum provider_state
cluster_port_provider_state(void *owner, const struct function_key *key)
{
    const struct bridge *bridge = owner;
    if (!member_has_met(bridge->member, key)) {
        return PROVIDER_UNMET;
    }
    return member_has_worker(bridge->member, key->node_id, key->identity.name)
               ? PROVIDER_READY
               : PROVIDER_LACKS_WORKER;
}

bool
cluster_port_serves(void *owner, struct span name)
{
    const struct bridge *bridge = owner;
    if (bridge->member == NULL) {
        return false;
    }
    const struct catalog *catalog = member_catalog(bridge->member);
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(catalog, name, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        struct span node_id = endpoint.key.node_id;
        if (!span_equal(node_id, bridge->config.member.url) && rib_is_own(&endpoint) &&
            member_connected(bridge->member, node_id) &&
            member_has_worker(bridge->member, node_id, name)) {
            return true;
        }
    }
    return false;
}

/* Whether its functions can be called has changed: what we offer beside them may have to. */
static void
reconsider_functions(void *owner, struct span node_id)
{
    struct bridge *bridge = owner;
    const struct catalog_node *node = catalog_find_node(member_catalog(bridge->member), node_id);
    const struct catalog_entry *entry = NULL;
    while (node != NULL && (entry = catalog_next_of_node(node, entry)) != NULL) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        rib_review_provider(bridge->rib, &endpoint);
        rib_reconsider(bridge->rib, identity_name(entry->identity));
    }
}

static void
reached(void *owner, struct span node_id)
{
    struct bridge *bridge = owner;
    note_learnt(bridge); /* what it knows comes next */
    cluster_port_poll_siblings(
        bridge); /* calls that the member has lost choose again in this step */
    reconsider_functions(bridge, node_id);
    react(bridge, (struct change){ .kind = CHANGE_MEMBER_CONTACT, .node_id = node_id });
}

static void
dial_failed(void *owner)
{
    react(owner, (struct change){ .kind = CHANGE_MEMBER_DIAL_FAILED });
}

static void
respelled(void *owner, void *context)
{
    rib_offer_again(((struct bridge *)owner)->rib, context);
}

/* The next function of another member whose name depends on the dialect; or NULL. */
static const struct catalog_entry *
next_qualified(const struct bridge *bridge, size_t *cursor)
{
    const struct member_config *own = member_config_of(bridge->member);
    const struct catalog_entry *entry;
    do {
        entry = catalog_next(member_catalog(bridge->member), cursor);
    } while (entry != NULL &&
             (span_equal(catalog_key(entry).node_id, own->url) ||
                 !spelling_is_qualified(own->namespace, identity_name(entry->identity))));
    return entry;
}

/* `app.add` becomes another function for the policies. It is not lost, so it gets no stand-in. */
static void
dialect_changed(void *owner)
{
    struct bridge *bridge = owner;
    const struct catalog_entry *entry;
    for (size_t cursor = 0; (entry = next_qualified(bridge, &cursor)) != NULL;) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        rib_remove_provider(bridge->rib, &endpoint);
    }
    rib_set_namespace(bridge->rib, catalog_namespace(member_catalog(bridge->member)));
    for (size_t cursor = 0; (entry = next_qualified(bridge, &cursor)) != NULL;) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        add_provider(bridge, &endpoint);
    }
}

/* Siblings. */

static void
bridge_described(void *owner, struct span node_id)
{
    siblings_note_bridge(owner, node_id);
    react(owner, (struct change){ .kind = CHANGE_SIBLING_DESCRIBED });
}

static void
sibling_changed(struct bridge *bridge, const struct sibling *sibling)
{
    for (enum claim_kind kind = 0; kind < CLAIM_KIND_COUNT; kind++) {
        if (sibling->claims[kind].count > 0) {
            react(bridge, (struct change){ .kind = claims_change_of(kind) });
        }
    }
    react(bridge, (struct change){ .kind = CHANGE_SIBLING_STATE });
    if (bridge->stop.phase == STOP_WITHDRAWING) {
        siblings_review_offers(bridge);
    } else {
        reconsider_functions(bridge, sibling->url);
    }
}

void
cluster_port_poll_siblings(struct bridge *bridge)
{
    struct sibling *sibling = NULL;
    while ((sibling = siblings_poll(bridge, sibling, topics_knows_cluster(bridge))) != NULL) {
        sibling_changed(bridge, sibling);
    }
}

/* RIB to cluster. */

static struct text_list
offered_tags(struct bridge *bridge, const struct rib_offer *offer, bool fallback, bool stale)
{
    const struct advertisement *out = kept_attributes(&offer->chosen->out);
    struct span *tags = arena_take(&bridge->arena, (out->tags.count + 3) * sizeof(*tags));
    struct span tag = ARENA_JOIN(&bridge->arena, SPAN(ADVERTISEMENT_TAG_ORIGIN), out->origin);
    if (tags == NULL || tag.data == NULL) {
        return (struct text_list){ .count = 0 };
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < out->tags.count; i++) {
        /* What the far side sent under our prefix is not ours: it goes. */
        if (!span_starts_with(out->tags.items[i], SPAN(ADVERTISEMENT_TAG_RESERVED)) &&
            (!span_is(out->tags.items[i], FUNCTION_TAG_IDEMPOTENT) ||
                rib_offer_is_idempotent(offer))) {
            tags[count++] = out->tags.items[i];
        }
    }
    tags[count++] = tag;
    if (stale) {
        tags[count++] = SPAN(SIBLINGS_TAG_STALE);
    }
    if (fallback || stale) {
        tags[count++] = SPAN(FUNCTION_TAG_FALLBACK);
    }
    return (struct text_list){ .items = tags, .count = count };
}

/* Once, not each time that it is tried in vain. */
static void
log_waiting(struct bridge *bridge, const struct rib_offer *offer, enum catalog_result result)
{
    if (offer->state == RIB_OFFER_CONFLICT || offer->state == RIB_OFFER_NO_ROOM) {
        return;
    }
    bool conflict = result == CATALOG_ID_CONFLICT;
    const struct function_identity identity = rib_offer_identity(offer);
    LOG_WARN(bridge->log, conflict ? "import.conflict" : "import.no_room",
        LOG_SPAN("function", identity.name), LOG_SPAN("function_id", identity.function_id),
        LOG_TEXT("reason", catalog_result_name(result)),
        LOG_TEXT("advice", conflict ? "rename it, or set its function_id, in the import policy"
                                    : "let fewer functions in, or give the bridge more memory"));
}

/* What it takes, under the name that it has here. `scratch` holds the texts. */
static void
add_spec(struct bridge *bridge, const struct rib_import *import, struct member_offer *made,
    struct arena *scratch)
{
    const struct advertisement out = rib_import_out(import);
    struct spelling_room room;
    const struct function_identity spelled = member_spell(bridge->member, &made->identity, &room);
    const struct span spec = function_share_move_namespace(
        out.spec, identity_name(import->in.identity), made->identity.name, scratch);
    const struct function_subject subject = {
        .identity = &spelled,
        .resources = &made->resources,
        .tags = &made->tags,
        .scope = made->scope,
        .digest = out.spec_digest,
    };
    struct function_texts texts;
    if (spec.size > 0 && function_share_restore(spec, &subject, &bridge->mem, scratch, &texts)) {
        made->rpc_summary = texts.summary;
        made->rpc_spec = texts.spec;
        made->spec_digest = texts.digest;
    }
}

static enum rib_offer_state
make_offer(struct bridge *bridge, struct rib_offer *offer)
{
    const struct advertisement out = rib_import_out(offer->chosen);
    struct member_offer made = {
        .identity = rib_offer_identity(offer),
        .resources = rib_offer_resources(offer),
        .tags = offered_tags(bridge, offer, rib_offer_is_fallback(bridge->rib, offer),
            offer->standing == RIB_OFFERED_STALE),
        .scope = out.scope,
        .context = offer,
    };
    if (made.tags.count == 0) {
        /* Without its origin tag another bridge would take it for a function of this cluster. */
        return RIB_OFFER_NO_ROOM;
    }
    struct arena scratch;
    arena_init(&scratch, &bridge->mem);
    add_spec(bridge, offer->chosen, &made, &scratch);
    enum catalog_result result = member_offer(bridge->member, &made);
    arena_destroy(&scratch);
    switch (result) {
    case CATALOG_OK:
    case CATALOG_REFRESHED:
        return RIB_OFFER_MADE;
    case CATALOG_ID_CONFLICT:
    case CATALOG_STALE:
    case CATALOG_EXPIRED:
    case CATALOG_FULL:
    case CATALOG_UNKNOWN:
        break;
    }
    log_waiting(bridge, offer, result);
    return result == CATALOG_ID_CONFLICT ? RIB_OFFER_CONFLICT : RIB_OFFER_NO_ROOM;
}

/* Whether another member can serve the calls that name the offer's resources. */
static bool
has_other_provider(const struct bridge *bridge, const struct rib_offer *offer)
{
    const struct catalog *catalog = member_catalog(bridge->member);
    const struct text_list resources = rib_offer_resources(offer);
    const struct catalog_entry *entry = NULL;
    while ((entry = catalog_next_named(catalog, rib_offer_identity(offer).name, entry)) != NULL) {
        const struct function_key key = catalog_endpoint(entry).key;
        if (!span_equal(key.node_id, bridge->config.member.url) &&
            text_list_includes(&key.resources, &resources)) {
            return true;
        }
    }
    return false;
}

/*
 * After an outage another route may be announced within moments, as in a ring. A server that missed the function in between would
 * cache "not found" for 30 s. But a kept offer must not draw calls from a provider, and siblings would take it for a working route.
 */
static bool
awaits_reroute(const struct bridge *bridge, const struct rib_offer *offer)
{
    return offer->chosen == NULL && offer->lost_to_outage && bridge->siblings.offers == 0 &&
           bridge->stop.phase == STOP_NONE &&
           !session_is_blocked(bridge_session(bridge, offer->last_session)) &&
           bridge_session(bridge, offer->last_session)->admin != LINK_ADMIN_DISABLED &&
           member_has_servers(bridge->member) && !has_other_provider(bridge, offer);
}

static void
withdraw_offer(struct bridge *bridge, const struct rib_offer *offer)
{
    const struct function_identity identity = rib_offer_identity(offer);
    const struct text_list resources = rib_offer_resources(offer);
    if (awaits_reroute(bridge, offer)) {
        const struct instant until = instant_after(bridge->now.mono, REROUTE_NS);
        member_withdraw_later(bridge->member, &identity, &resources, until);
        if (offer->fallback) {
            bridge->keeps_fallback_until = until;
        }
    } else {
        member_withdraw(bridge->member, &identity, &resources, PRUNE_WITHDRAWN);
    }
}

static void
settle_changes(struct bridge *bridge)
{
    struct rib_offer *offer;
    while ((offer = rib_next_offer(bridge->rib)) != NULL) {
        enum rib_offer_state state = RIB_OFFER_NONE;
        if (offer->chosen == NULL) {
            siblings_note_lost(bridge, offer);
        } else if (offer->standing != RIB_WITHDRAWN) {
            state = make_offer(bridge, offer);
        }
        if (state != RIB_OFFER_MADE && offer->state == RIB_OFFER_MADE) {
            withdraw_offer(bridge, offer);
        }
        rib_offer_done(bridge->rib, offer, state);
    }
}

void
cluster_port_settle(struct bridge *bridge)
{
    settle_changes(bridge);
    /* Withdrawing may free a name again. It ends, since nothing is withdrawn that was not made before. */
    while (bridge->names_freed) {
        bridge->names_freed = false;
        rib_retry_offers(bridge->rib);
        settle_changes(bridge);
    }
    bool has_fallback = rib_counts(bridge->rib)->fallbacks > 0 ||
                        !instant_reached(bridge->keeps_fallback_until, bridge->now.mono);
    /* The sibling may be silent only for us. */
    bool covers_while_stopping =
        bridge->stop.prefers_sibling && rib_counts(bridge->rib)->offers_made > 0;
    member_set_load_penalty(bridge->member,
        (has_fallback ? FALLBACK_LOAD : 0) + (covers_while_stopping ? STOPPING_LOAD : 0));
}

/* Clients are not served here. */

static void
asked(void *owner, struct conn_id conn, const struct rpc_request *request)
{
    struct bridge *bridge = owner;
    const struct answer_to to = rpc_answer_to(request);
    buf_reset(&bridge->out);
    answer_encode_error(&bridge->out, dialect_code(to.dialect, DIALECT_ERROR_FAILED),
        SPAN("RPC execution failed"),
        SPAN("\"this is a bridge and serves no clients; connect to a node of its cluster\""), &to);
    bridge_send_composed(bridge, conn);
}

static void
asked_other(void *owner, struct conn_id conn, const struct envelope *envelope)
{
    struct rpc_request request = { .u = envelope->u.size == 0 ? SPAN("unknown") : envelope->u };
    asked(owner, conn, &request);
}

static void
client_gone(void *owner, struct conn_id conn)
{
    (void)owner;
    (void)conn; /* nothing is kept for clients */
}

static void
answered(void *owner, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    if (!specs_answered(owner, ticket, outcome, body) &&
        !service_lists_answered(owner, ticket, outcome, body)) {
        retry_take_answer(owner, ticket, outcome, body);
    }
}

struct member_events
cluster_port_events(struct bridge *bridge)
{
    return (struct member_events){
        .owner = bridge,
        .now = &bridge->now,
        .actions = &bridge->actions,
        .asked = asked,
        .asked_other = asked_other,
        .called = inbound_from_cluster,
        .answered = answered,
        .cancelled = inbound_cancelled,
        .extended = retry_take_extension,
        .overrun_begins = inbound_overrun_begins,
        .overrun_ends = inbound_overrun_ends,
        .client_gone = client_gone,
        .reached = reached,
        .workers_changed = reconsider_functions,
        .bridge_described = bridge_described,
        .respelled = respelled,
        .dialect_changed = dialect_changed,
        .dial_failed = dial_failed,
        .catalog = { .owner = bridge, .changed = changed },
        .items = { .owner = bridge, .changed = item_changed },
        .published = topic_export,
        .published_unreadable = topic_export_unreadable,
        .sending_changed = coverage_note_sending,
        .former_subscription = interest_note_former,
    };
}
