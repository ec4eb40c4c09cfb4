/* SPDX-License-Identifier: Apache-2.0 */
/* services.c - see services.h. */
#include "bridge/services/services.h"

#include "base/minmax.h"
#include "bridge/services/service_export.h"
#include "bridge/services/service_import.h"
#include "bridge/services/service_lists.h"
#include "bridge/services/service_locals.h"
#include "bridge/services/service_names.h"
#include "bridge/services/service_pace.h"
#include "bridge/services/service_sender.h"
#include "bridge/services/service_siblings.h"
#include "bridge/services/service_table.h"

/* A pass runs at most so often, however often a record or a partner changes. */
#define PAUSE_NS (200 * MS_NS)
/* Rules may begin or cease to be valid, and the clock may be set. */
#define REVIEW_NS (10 * SEC_NS)

/* The records of a session stay so long in the next one if its partner sends no frame. An older one may still be asking its servers. */
#define TABLE_WAIT_NS (5 * SEC_NS)

/* The pairs of a route and a link that one step visits, so that a hub serves calls meanwhile. */
#define VISITS_A_STEP 32768u

#define EVER ((struct policy_period){ POLICY_VALID_FROM_EVER, POLICY_VALID_FOR_EVER })

/* ---- Birth ---- */

void
services_init_bridge(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    services->needs_review = true;
    services->due = INSTANT_NEVER;
    services->review_at = INSTANT_NEVER;
    services->period = EVER;
    list_init(&services->marked_links);
    list_init(&services->reviews);
    list_init(&services->asks);
    service_locals_init(bridge);
    service_names_init(bridge);
    service_export_init(bridge);
}

void
services_destroy_bridge(struct bridge *bridge)
{
    service_lists_free(bridge);
    service_locals_destroy(bridge);
    service_export_destroy(bridge);
    service_names_destroy(bridge);
}

void
services_init_link(struct bridge *bridge, struct link *link)
{
    link->services.period = EVER;
    list_init(&link->services.in_marked);
    list_init(&link->services.in_reviews);
    list_init(&link->services.in_refills);
    services_review(bridge);
}

void
services_destroy_link(struct bridge *bridge, struct link *link)
{
    service_export_forget_link(bridge, link);
    list_remove(&link->services.in_marked);
    list_remove(&link->services.in_reviews);
    bridge->services.transit_link_count -= link->services.passes_through;
    policy_unref(link->services.policy);
    link->services.policy = NULL;
    link->services.rules.section = NULL;
}

void
services_init_session(struct bridge *bridge, struct session *session)
{
    service_table_init(bridge, session);
    service_sender_init(bridge, session);
}

void
services_destroy_session(struct bridge *bridge, struct session *session)
{
    service_table_destroy(bridge, session);
    service_sender_destroy(bridge, session);
}

/* ---- Changes ---- */

static void
want_pass_for(struct bridge *bridge, struct link *link, struct instant due)
{
    service_mark_link(bridge, link);
    bridge->services.due = instant_earlier(bridge->services.due, due);
}

void
services_reset_session(struct bridge *bridge, struct session *session)
{
    struct service_table *table = &session->services.table;
    bool is_greeted = link_session_is_greeted(&session->protocol);
    struct instant until = !session_is_enabled(session) ? bridge->now.mono
                           : is_greeted ? instant_after(bridge->now.mono, TABLE_WAIT_NS)
                                        : session->protocol.restart_until;
    if (bridge->services.has_rules || service_table_is_used(session)) {
        want_pass_for(bridge, session->link, bridge->now.mono);
    }
    table->heard_until = instant_earlier(table->heard_until, until);
    if (is_greeted) {
        table->silent_at =
            table->has_heard ? INSTANT_NEVER : instant_earlier(table->silent_at, until);
        service_table_begin(bridge, session);
    }
    service_sender_reset(bridge, session);
}

void
services_note_reachability(struct bridge *bridge, struct session *session)
{
    if (service_table_is_used(session)) {
        want_pass_for(bridge, session->link, bridge->now.mono);
    }
}

bool
services_hear(struct bridge *bridge, struct session *session, struct span records)
{
    struct service_table *table = &session->services.table;
    uint64_t wait_ns =
        token_bucket_wait_ns(service_pace_bucket(bridge, session->link), bridge->now.mono);
    table->has_heard = true;
    table->silent_at = INSTANT_NEVER;
    table->heard_until = INSTANT_NEVER;
    session->counters.update_pauses += wait_ns > 0;
    want_pass_for(bridge, session->link, bridge->now.mono);
    LOG_INFO(bridge->log, "services.received", LOG_SPAN("link", session_name(session)),
        LOG_U64("bytes", records.size));
    enum service_role role = table->role;
    bool whole = service_table_receive(bridge, session, records);
    if (table->role != role) {
        service_sender_wake(bridge, session);
    }
    return whole;
}

void
services_notice_item(struct bridge *bridge, enum item_change change, const struct item *item)
{
    if (!bridge->services.follows_catalog || change == ITEM_REFRESHED ||
        item->is.key.kind != ITEM_SERVICE) {
        return;
    }
    service_locals_note(bridge, change, item);
    /* Our own advertisements matter only to a later change of their name. */
    if (!span_equal(item->is.key.node_id, bridge->config.member.url)) {
        bridge->services.due.ns = 0;
    }
}

void
services_note_claim(struct bridge *bridge)
{
    if (!bridge->services.has_rules) {
        return;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        want_pass_for(bridge, link, bridge->now.mono);
    }
}

/* ---- Rules ---- */

static void
ask_all_servers(struct bridge *bridge)
{
    size_t cursor = 0;
    struct member_node node;
    while (member_next_node(bridge->member, &cursor, bridge->now, &node)) {
        service_lists_want(bridge, node.url);
    }
}

static bool
is_within(struct policy_period period, struct wall at)
{
    return at.ns >= period.from.ns && at.ns < period.until.ns;
}

/* NULL: the link has no rules for services. */
static struct policy *
policy_with_rules(const struct bridge *bridge, const struct link *link)
{
    struct policy *policy = rib_policy(bridge->rib, link->index);
    return policy_section(policy, POLICY_SERVICES) == NULL ? NULL : policy;
}

/* The next pass, which does not wait for the pause, judges the link's copies again. Its senders look whether our blocks have changed. */
static void
judge_again(struct bridge *bridge, struct link *link)
{
    LINK_EACH_SESSION (link, session) {
        session->services.table.needs_judging = true;
        service_sender_wake(bridge, session);
    }
    want_pass_for(bridge, link, bridge->now.mono);
    bridge->services.passed_at.ns = 0;
}

/* Take over the link's present policy. Returns the number of routes judged. */
static uint32_t
review_link(struct bridge *bridge, struct link *link)
{
    struct bridge_services *services = &bridge->services;
    struct link_services *own = &link->services;
    struct policy *old_policy = own->policy;
    const struct service_rules before = own->rules;
    bool passed_through = services->transit_link_count > 0;
    own->policy = policy_ref(policy_with_rules(bridge, link));
    own->rules.section = policy_section(own->policy, POLICY_SERVICES);
    own->period = policy_period(own->rules.section, bridge->now.wall);
    /* All times of a period give the same verdicts. With its first one, links that have one policy have equal rules. */
    own->rules.at = own->period.from;
    services->transit_link_count -= own->passes_through;
    own->passes_through = policy_settings(own->rules.section)->passes_through;
    services->transit_link_count += own->passes_through;
    if (passed_through != (services->transit_link_count > 0)) {
        service_names_mark_all(bridge);
        /* Our role has changed on the other links too. */
        BRIDGE_EACH_SESSION (bridge, session) {
            service_sender_wake(bridge, session);
        }
    }
    uint32_t visits = service_export_review_link(bridge, link, before);
    policy_unref(old_policy);
    judge_again(bridge, link);
    return visits;
}

static void
follow_stop(struct bridge *bridge)
{
    /* A bridge that stops for good takes its records back while it is still connected. */
    bool leaves = bridge->stop.phase != STOP_NONE && bridge->stop.grace_ns == 0;
    if (leaves != bridge->services.has_left_names) {
        bridge->services.has_left_names = leaves;
        service_names_mark_all(bridge);
    }
}

static void
review(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    const struct now now = bridge->now;
    bool had_rules = services->has_rules;
    services->needs_review = false;
    services->has_rules = false;
    services->period = EVER;
    BRIDGE_EACH_LINK (bridge, link) {
        const struct policy *policy = policy_with_rules(bridge, link);
        const struct policy_period period =
            policy_period(policy_section(policy, POLICY_SERVICES), now.wall);
        services->has_rules |= policy != NULL;
        services->period.from =
            period.from.ns > services->period.from.ns ? period.from : services->period.from;
        services->period.until =
            period.until.ns < services->period.until.ns ? period.until : services->period.until;
        if (policy != link->services.policy || !is_within(link->services.period, now.wall)) {
            list_move(&services->reviews, &link->services.in_reviews);
        } else if (policy != NULL) {
            judge_again(bridge, link);
        }
    }
    follow_stop(bridge);
    services->knows_cluster = services->knows_cluster && (had_rules || !services->has_rules);
    if (!had_rules && services->has_rules) {
        services->follows_catalog = true;
        services->needs_rescan = true;
        ask_all_servers(bridge);
    }
}

static void
follow_rules(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    if (services->needs_review || !is_within(services->period, bridge->now.wall)) {
        review(bridge);
    }
    if (services->period.until.ns == POLICY_VALID_FOR_EVER.ns) {
        services->review_at = INSTANT_NEVER;
    } else {
        uint64_t left_ns = wall_between(bridge->now.wall, services->period.until);
        services->review_at = instant_after(bridge->now.mono, min_u64(left_ns, REVIEW_NS));
    }
    for (uint64_t visits = 0; visits < VISITS_A_STEP && !list_empty(&services->reviews);) {
        struct link *link = LIST_FIRST(struct link, &services->reviews, services.in_reviews);
        list_remove(&link->services.in_reviews);
        visits += review_link(bridge, link);
    }
}

/* ---- A pass ---- */

/* Returns when the link needs the next pass. */
static struct instant
update_link(struct bridge *bridge, struct link *link)
{
    struct instant due = INSTANT_NEVER;
    bool has_cover_changed = false;
    LINK_EACH_SESSION (link, session) {
        due = instant_earlier(due, service_table_update(bridge, session));
    }
    LINK_EACH_SESSION (link, session) {
        has_cover_changed |= service_table_review_standing(bridge, session);
    }
    if (has_cover_changed) {
        service_locals_mark_origin(bridge, link_federation(link));
    }
    return due;
}

/* From the links' tables to advertisements, routes and claims. Returns when that is due again, if nothing changes. */
static struct instant
import_marked(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    struct instant due = INSTANT_NEVER;
    struct list timed;
    list_init(&timed);
    LIST_EACH (struct link, link, &services->marked_links, services.in_marked) {
        struct instant at = update_link(bridge, link);
        due = instant_earlier(due, at);
        if (at.ns != INSTANT_NEVER.ns) {
            list_move(&timed, &link->services.in_marked);
        }
    }
    due = instant_earlier(due, service_pace_count_awaited(bridge));
    bool is_imported = services->has_locals && service_import_marked(bridge);
    services->needs_claims |= is_imported != services->is_imported;
    services->is_imported = is_imported;
    services->leftover_count = member_leftover_service_count(bridge->member);
    LIST_EACH (struct link, link, &services->marked_links, services.in_marked) {
        service_siblings_review_link(bridge, link);
    }
    list_clear(&services->marked_links);
    list_move_all(&services->marked_links, &timed);
    LIST_EACH (struct link, link, &services->marked_links, services.in_marked) {
        service_siblings_review_link(bridge, link);
    }
    bool is_done = service_siblings_advertise(bridge) && is_imported;
    return is_done ? due : instant_earlier(due, instant_after(bridge->now.mono, SERVICE_RETRY_NS));
}

static void
make_pass(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    const struct instant now = bridge->now.mono;
    struct instant due = service_lists_step(bridge);
    /* Before that, an import could take the name of a local service, and our table is not complete. */
    bool has_joined =
        (member_ready(bridge->member) && instant_between(bridge->learnt_at, now) >= PAUSE_NS) ||
        instant_between(bridge->started_at, now) > BRIDGE_STARTUP_NS;
    services->knows_cluster = services->knows_cluster || !services->has_rules ||
                              (has_joined && list_empty(&services->asks));
    services->passed_at = now;
    services->has_locals = service_locals_update(bridge);
    services->due = instant_earlier(due, services->knows_cluster ? import_marked(bridge) : now);
}

static struct instant
pass_deadline(const struct bridge_services *services)
{
    uint64_t pause_ends = services->passed_at.ns == 0 ? 0 : services->passed_at.ns + PAUSE_NS;
    return (struct instant){ max_u64(services->due.ns, pause_ends) };
}

/* Senders wait for complete placements, and for the first tables of all links but their own. */
static void
update_readiness(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    services->is_settled = services->knows_cluster && services->has_locals &&
                           list_empty(&services->reviews) && list_empty(&services->routes.queue);
    uint32_t readiness =
        services->is_settled ? 1 + (uint32_t)min_u64(services->awaited_link_count, 2) : 0;
    if (readiness == services->readiness) {
        return;
    }
    services->readiness = readiness;
    BRIDGE_EACH_SESSION (bridge, session) {
        if (services->is_settled && session->services.sender.is_waiting) {
            service_sender_wake(bridge, session);
        }
    }
}

void
services_step(struct bridge *bridge)
{
    struct bridge_services *services = &bridge->services;
    if (bridge->left) {
        return;
    }
    follow_rules(bridge);
    if (!services->is_listed && member_is_listed(bridge->member)) {
        services->is_listed = true;
        if (!services->has_rules) {
            ask_all_servers(bridge);
        }
    }
    if (member_leftover_service_count(bridge->member) != services->leftover_count) {
        services->due.ns = 0;
    }
    if (instant_reached(pass_deadline(services), bridge->now.mono)) {
        make_pass(bridge);
    }
    if (instant_reached(service_export_deadline(bridge), bridge->now.mono)) {
        service_export_work(bridge, VISITS_A_STEP);
    }
    update_readiness(bridge);
}

struct instant
services_deadline(const struct bridge *bridge)
{
    const struct bridge_services *services = &bridge->services;
    if (bridge->left) {
        return INSTANT_NEVER;
    }
    struct instant at = list_empty(&services->reviews) ? services->review_at : bridge->now.mono;
    return instant_earlier(
        instant_earlier(at, pass_deadline(services)), service_export_deadline(bridge));
}
