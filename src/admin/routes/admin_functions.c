/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_functions.c - /v1/functions: what each link exports and imports, and what policy keeps back and
 * why. ?link=NAME&side=exported|denied|imported|rejected&search=TEXT&limit=N
 *
 * With ?after= the answer is one page of many: it ends at the limit, or when FUNCTIONS_SEEN_MAX were looked at.
 * `next` says where the following page begins.
 */
#include <inttypes.h>
#include <stdio.h>

#include "admin/views/admin_bridge.h"
#include "bridge/calls/calls_view.h"
#include "bridge/rib/rib_decide.h"
#include "core/member/catalog/facts.h"
#include "core/wire/function_share.h"

enum side {
    SIDE_EXPORTED = 0, /* announced to the link, or about to be */
    SIDE_DENIED,       /* of our cluster, and kept in */
    SIDE_IMPORTED,     /* accepted from the link */
    SIDE_REJECTED,     /* of the far side, and kept out */
};

#define SIDE_COUNT (SIDE_REJECTED + 1)

static const char *const side_names[] = { "exported", "denied", "imported", "rejected" };
static_assert(COUNT_OF(side_names) == SIDE_COUNT, "each side has a name");

/* In this order a link is listed. */
enum table {
    TABLE_EXPORTS = 0,
    TABLE_DENIED,
    TABLE_IMPORTS, /* the rejected ones too; one table for each session, by its number */
};
#define TABLE_COUNT (TABLE_IMPORTS + LINK_SESSIONS_MAX)

struct place {
    uint32_t link;
    uint32_t table;
    uint64_t cursor;
};

#define FUNCTIONS_SEEN_MAX 50000u
#define FUNCTIONS_A_STEP   32u

/* What was asked for. */
struct question {
    struct admin_stream stream;
    const struct admin_bridge *admin;
    uint32_t link; /* or ADMIN_ANY_LINK */
    bool sides[SIDE_COUNT];
    struct span search;
    uint64_t limit;
    bool is_paged;
    struct place place;
    uint64_t seen;
    uint64_t total;    /* functions that fit, shown or not */
    uint64_t step_end; /* the step ends when so many were seen */
};

/* Without a search, the total comes from the links' counters. */
static bool
is_complete(const struct question *question)
{
    bool is_full = question->total >= question->limit;
    return question->is_paged ? is_full || question->seen >= FUNCTIONS_SEEN_MAX
                              : is_full && question->search.size == 0;
}

static bool
goes_on(const struct question *question)
{
    return question->seen < question->step_end && !is_complete(question);
}

/* Whether this one is shown, by its names in our cluster and on the link; those beyond the limit are only counted. */
static bool
wants(struct question *question, struct span name, struct span other_name)
{
    question->seen++;
    return (question->search.size == 0 || admin_contains(name, question->search) ||
               admin_contains(other_name, question->search)) &&
           question->total++ < question->limit;
}

static json_t *
describe_identity(const struct question *question, uint32_t link, enum side side,
    const struct function_identity *identity)
{
    return json_pack("{s:o,s:s,s:o,s:o,s:o}", "link",
        admin_bridge_session_name(question->admin, link), "side", side_names[side], "name",
        admin_text(identity->name), "function_id", admin_text(identity->function_id), "version",
        admin_text(identity->version_text));
}

static void
describe_advertisement(json_t *json, const struct advertisement *advertisement)
{
    (void)json_object_set_new(json, "resources", admin_texts(&advertisement->resources));
    (void)json_object_set_new(json, "tags", admin_texts(&advertisement->tags));
    (void)json_object_set_new(json, "origin", admin_text(advertisement->origin));
    (void)json_object_set_new(json, "path", admin_texts(&advertisement->path));
    (void)json_object_set_new(json, "hops_left", admin_u64(advertisement->hops_left));
    (void)json_object_set_new(json, "cost", admin_u64(advertisement->cost));
    (void)json_object_set_new(json, "spec_digest", admin_text_or_null(advertisement->spec_digest));
}

/* Why something was kept back: the reason of the closed list, the rule, its text for people. */
static void
describe_refusal(json_t *json, enum prune_reason reason, struct span rule, struct span text)
{
    (void)json_object_set_new(json, "reason", json_string(prune_reason_name(reason)));
    (void)json_object_set_new(json, "rule", admin_text_or_null(rule));
    (void)json_object_set_new(json, "text", admin_text_or_null(text));
}

/* Set "caveat": the attributes that an accepted function loses, or the reason why it is held back. NULL gives null. */
static void
describe_caveat(json_t *json, const char *text)
{
    (void)json_object_set_new(json, "caveat", text == NULL ? json_null() : json_string(text));
}

/* Set "caller" to the worst provider's use of that parameter. `exported` is NULL for a denied function. */
static void
describe_caller(
    struct bridge *bridge, struct span name, const struct rib_export *exported, json_t *json)
{
    const struct catalog *catalog = member_catalog(bridge_member(bridge));
    enum caller_parameter worst = CALLER_PARAMETER_NONE;
    struct span node = SPAN_NONE;
    const struct catalog_entry *entry = NULL;
    const bool is_own = exported == NULL || rib_export_import(exported) == NULL;
    while (is_own && (entry = catalog_next_named(catalog, name, entry)) != NULL) {
        /* No rule changes a version, and that test is much cheaper than the lookup of a provider's export. */
        if (entry->facts->caller <= worst ||
            (exported != NULL && version_compare(identity_view(entry->identity).version,
                                     identity_view(exported->source).version) != 0)) {
            continue;
        }
        const struct function_endpoint provider = catalog_endpoint(entry);
        if (exported == NULL || rib_export_includes(bridge_rib(bridge), exported, &provider)) {
            worst = entry->facts->caller;
            node = provider.key.node_id;
        }
    }
    const char *error = caller_parameter_error(worst);
    if (caller_parameter_name(worst) != NULL) {
        (void)json_object_set_new(json, "caller",
            json_pack("{s:s,s:o,s:s?}", "state", caller_parameter_name(worst), "node",
                admin_text(node), "error", error));
    }
    if (error != NULL && exported != NULL) {
        describe_caveat(json, error);
    }
}

/* Set "after_upgrade", if the link's rules would treat a function of the cluster otherwise on a server of MPREG 0.3. */
static void
describe_upgrade(
    const struct question *question, uint32_t link, const struct advertisement *facts, json_t *json)
{
    struct bridge *bridge = question->admin->bridge;
    const struct advertisement upgraded =
        policy_as_registered(facts, bridge_policy_cluster(bridge).namespace);
    if (facts->namespace.size > 0 || upgraded.namespace.size == 0 ||
        !member_has_dialect(bridge_member(bridge), DIALECT_0_1)) {
        return;
    }
    const struct policy *policy = rib_policy(bridge_rib(bridge), link);
    const struct wall at = question->stream.now.wall;
    struct policy_verdict now;
    struct policy_verdict then;
    struct mem mem;
    struct arena arena;
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    /* A rejected function has an empty name. */
    if (policy_evaluate(policy, POLICY_EXPORT, facts, at, &arena, &now) != POLICY_OUT_OF_MEMORY &&
        policy_evaluate(policy, POLICY_EXPORT, &upgraded, at, &arena, &then) !=
            POLICY_OUT_OF_MEMORY &&
        !span_equal(now.out.identity.name, then.out.identity.name)) {
        (void)json_object_set_new(json, "after_upgrade",
            json_pack("{s:o,s:o}", "name", admin_text_or_null(then.out.identity.name), "rule",
                admin_text(then.rule_id)));
    }
    arena_destroy(&arena);
}

static void
list_exports(struct question *question, uint32_t link)
{
    const struct rib *rib = bridge_rib(question->admin->bridge);
    const struct rib_export *exported;
    uint32_t announcer = admin_bridge_named_session(
        question->admin, question->link == ADMIN_ANY_LINK ? link : question->link);
    const struct bridge_link_stats session =
        bridge_session_stats(question->admin->bridge, announcer);
    while (goes_on(question) &&
           (exported = rib_each_export(rib, link, &question->place.cursor)) != NULL) {
        const struct advertisement out = rib_export_out(exported);
        if (!wants(question, out.identity.name, rib_export_source_name(exported))) {
            continue;
        }
        json_t *json = describe_identity(question, link, SIDE_EXPORTED, &out.identity);
        describe_advertisement(json, &out);
        (void)json_object_set_new(json, "doubted", json_boolean(out.doubted));
        struct advertisement source = out;
        (void)rib_export_facts(exported, &source, 1);
        describe_upgrade(question, link, &source, json);
        (void)json_object_set_new(json, "source_scope", admin_text(source.scope));
        (void)json_object_set_new(
            json, "source_name", admin_text(rib_export_source_name(exported)));
        (void)json_object_set_new(json, "rule", admin_text(rib_export_rule_id(rib, exported)));
        (void)json_object_set_new(
            json, "announced", json_boolean(rib_export_announced(rib, announcer, exported)));
        (void)json_object_set_new(json, "link_closed", admin_bridge_describe_closed(&session));
        describe_caveat(json, function_share_loss(out.spec, out.identity.name, out.identity.name));
        describe_caller(question->admin->bridge, rib_export_source_name(exported), exported, json);
        admin_stream_add(&question->stream, json);
    }
}

static void
list_denied(struct question *question, uint32_t link)
{
    const struct rib *rib = bridge_rib(question->admin->bridge);
    struct rib_service_view denied;
    while (goes_on(question) && rib_each_denied(rib, link, &question->place.cursor, &denied)) {
        if (!wants(question, denied.facts.identity.name, SPAN_NONE)) {
            continue;
        }
        json_t *json = describe_identity(question, link, SIDE_DENIED, &denied.facts.identity);
        (void)json_object_set_new(json, "tags", admin_texts(&denied.facts.tags));
        (void)json_object_set_new(json, "resources", admin_texts(&denied.facts.resources));
        describe_upgrade(question, link, &denied.facts, json);
        describe_refusal(json, denied.reason, denied.rule_id, denied.rule_reason);
        describe_caller(question->admin->bridge, denied.facts.identity.name, NULL, json);
        admin_stream_add(&question->stream, json);
    }
}

/* What became of an accepted import in our cluster. */
static const char *
offer_state(const struct rib_import *import)
{
    const struct rib_offer *offer = import->offer;
    if (offer == NULL || offer->chosen != import) {
        return "standby";
    }
    switch (offer->state) {
    case RIB_OFFER_NONE:
        return "pending";
    case RIB_OFFER_MADE:
        return offer->made == import ? "offered" : "pending";
    case RIB_OFFER_CONFLICT:
        return "conflict";
    case RIB_OFFER_NO_ROOM:
        return "no_room";
    }
    return "pending";
}

void
admin_bridge_describe_choice(
    const struct admin_bridge *admin, const struct rib_import *import, json_t *json)
{
    const struct rib *rib = bridge_rib(admin->bridge);
    const struct rib_import *chosen = import->offer == NULL ? NULL : import->offer->chosen;
    bool wins = chosen == import;
    json_t *by = json_null();
    json_t *link = json_null();
    if (chosen != NULL) {
        uint32_t step =
            wins ? rib_offer_decided_by(rib, import->offer) : rib_import_beaten_by(rib, import);
        by = wins || step > 0 ? json_string(rib_decision_name(step)) : json_null();
        link = admin_bridge_session_name(admin, chosen->session);
    }
    (void)json_object_set_new(json, "offer", json_string(offer_state(import)));
    (void)json_object_set_new(json, "stale", json_boolean(rib_import_is_stale(rib, import)));
    (void)json_object_set_new(json, "doubted", json_boolean(rib_import_is_doubted(rib, import)));
    (void)json_object_set_new(json, "chosen_link", link);
    (void)json_object_set_new(json, "decided_by", by);
    /* Only of the one that is chosen: counted for each of them it would cost the square. */
    (void)json_object_set_new(json, "candidates",
        wins ? admin_u64(rib_offer_candidate_count(import->offer)) : json_null());
}

void
admin_bridge_describe_share(struct bridge_call_share share, uint64_t classes, json_t *json)
{
    if (share.lost_by == NULL && (share.classes & classes) == 0) {
        share.part = 0;
        share.lost_by = "idempotent";
    }
    (void)json_object_set_new(json, "share",
        json_pack("{s:f,s:b,s:s?,s:i}", "part", share.part, "weighted", share.is_weighted,
            "lost_by", share.lost_by, "classes", __builtin_popcountll(share.classes)));
}

/* The most routes of a name whose shares are listed, since each share visits all of them. */
#define SHARE_ROUTES_MAX 64u

static bool
lists_share(const struct rib *rib, struct span name)
{
    const struct rib_crossing crossing = { RIB_LINKS_MAX, POLICY_IMPORT, name, SPAN_NONE };
    const struct rib_import *route = NULL;
    uint32_t count = 0;
    while (
        count <= SHARE_ROUTES_MAX && (route = rib_next_candidate(rib, &crossing, route)) != NULL) {
        count++;
    }
    return count > 1 && count <= SHARE_ROUTES_MAX;
}

static json_t *
damped_for(const struct question *question, const struct rib_import *import)
{
    struct instant until = rib_damped_until(bridge_rib(question->admin->bridge), import);
    return admin_seconds(instant_between(question->stream.now.mono, until));
}

static const char *
import_caveat(const struct bridge *bridge, const struct rib_import *import)
{
    const struct advertisement out = rib_import_out(import);
    if (import->offer != NULL && import->offer->chosen == import &&
        import->offer->standing == RIB_WITHDRAWN) {
        return bridge_is_stopping(bridge) ? "not offered: this bridge is stopping"
                                          : "not offered: left to a sibling";
    }
    return function_share_loss(out.spec, identity_name(import->in.identity), out.identity.name);
}

/* Set "other_rules", if rules treat the route's classes differently. */
static void
describe_parts(const struct rib *rib, const struct rib_import *import, json_t *json)
{
    if (import->next_part == NULL) {
        return;
    }
    json_t *parts = json_array();
    while ((import = import->next_part) != NULL) {
        (void)json_array_append_new(
            parts, json_pack("{s:o,s:o}", "rule", admin_text(rib_import_rule_id(rib, import)),
                       "name", admin_text(identity_name(import->out.identity))));
    }
    (void)json_object_set_new(json, "other_rules", parts);
}

/* The name that the search finds among those of the route's further classes, or else `first`. */
static struct span
searched_name(const struct question *question, const struct rib_import *import, struct span first)
{
    while ((import = import->next_part) != NULL && question->search.size > 0) {
        if (admin_contains(identity_name(import->out.identity), question->search)) {
            return identity_name(import->out.identity);
        }
    }
    return first;
}

static void
list_import(struct question *question, const struct rib_import *import)
{
    const struct rib *rib = bridge_rib(question->admin->bridge);
    bool rejected = import->state == RIB_IMPORT_REJECTED;
    enum side side = rejected ? SIDE_REJECTED : SIDE_IMPORTED;
    const struct advertisement shown = rejected ? rib_import_in(import) : rib_import_out(import);
    question->seen += !question->sides[side];
    struct span name =
        rejected ? shown.identity.name : searched_name(question, import, shown.identity.name);
    if (!question->sides[side] || !wants(question, name, identity_name(import->in.identity))) {
        return;
    }
    json_t *json = describe_identity(question, import->session, side, &shown.identity);
    describe_advertisement(json, &shown);
    if (rejected) {
        describe_refusal(
            json, import->reason, rib_import_rule_id(rib, import), import->rule_reason);
        (void)json_object_set_new(json, "damped_seconds_left",
            import->reason == PRUNE_DAMPED ? damped_for(question, import) : json_null());
    } else {
        (void)json_object_set_new(
            json, "source_name", admin_text(identity_name(import->in.identity)));
        (void)json_object_set_new(json, "rule", admin_text(rib_import_rule_id(rib, import)));
        describe_parts(rib, import, json);
        admin_bridge_describe_choice(question->admin, import, json);
        if (import->offer != NULL && lists_share(rib, shown.identity.name)) {
            struct bridge_call_share share;
            bridge_call_share(question->admin->bridge, import, &share);
            admin_bridge_describe_share(share, UINT64_MAX, json);
        }
        describe_caveat(json, import_caveat(question->admin->bridge, import));
    }
    admin_stream_add(&question->stream, json);
}

/* Whether the question includes the imports of this session. */
static bool
asks_session(const struct question *question, uint32_t session)
{
    return bridge_has_session(question->admin->bridge, session) &&
           admin_bridge_includes(question->link, session);
}

static void
list_table(struct question *question, const struct place *place)
{
    const bool *sides = question->sides;
    uint32_t session = session_id(place->link, place->table - TABLE_IMPORTS);
    if (place->table == TABLE_EXPORTS && sides[SIDE_EXPORTED]) {
        list_exports(question, place->link);
    } else if (place->table == TABLE_DENIED && sides[SIDE_DENIED]) {
        list_denied(question, place->link);
    } else if (place->table >= TABLE_IMPORTS && asks_session(question, session) &&
               (sides[SIDE_IMPORTED] || sides[SIDE_REJECTED])) {
        const struct rib *rib = bridge_rib(question->admin->bridge);
        const struct rib_import *import;
        while (goes_on(question) &&
               (import = rib_each_import(rib, session, &question->place.cursor)) != NULL) {
            list_import(question, import);
        }
    }
}

static bool
is_asked(const struct question *question, uint32_t link)
{
    return question->link == ADMIN_ANY_LINK || session_id_link(question->link) == link;
}

static uint64_t
count_all(const struct question *question)
{
    const bool *sides = question->sides;
    uint64_t total = 0;
    ADMIN_EACH_SESSION (question->admin, id) {
        const struct bridge_link_stats session = bridge_session_stats(question->admin->bridge, id);
        if (session_id_number(id) == 0 && is_asked(question, id)) {
            total += sides[SIDE_EXPORTED] * session.exported +
                     sides[SIDE_DENIED] * session.export_denied;
        }
        if (asks_session(question, id)) {
            total += sides[SIDE_IMPORTED] * session.import_accepted +
                     sides[SIDE_REJECTED] * session.import_rejected;
        }
    }
    return total > question->total ? total : question->total;
}

static json_t *
describe_place(const struct question *question)
{
    const struct place *place = &question->place;
    if (place->link >= bridge_link_count(question->admin->bridge)) {
        return json_null();
    }
    return json_sprintf(
        "%" PRIu32 ".%" PRIu32 ".%" PRIu64, place->link, place->table, place->cursor);
}

static bool
step(void *state)
{
    struct question *question = state;
    struct place *place = &question->place;
    const struct bridge *bridge = question->admin->bridge;
    if (is_complete(question) || place->link >= bridge_link_count(bridge)) {
        uint64_t total = is_complete(question) ? count_all(question) : question->total;
        return admin_stream_end_list(&question->stream,
            question->is_paged ? json_pack("{s:o}", "next", describe_place(question))
                               : json_pack("{s:o,s:b}", "total", admin_u64(total), "more",
                                     total > question->limit));
    }
    bool has_table =
        place->table <= TABLE_IMPORTS ||
        (place->table < TABLE_COUNT &&
            bridge_has_session(bridge, session_id(place->link, place->table - TABLE_IMPORTS)));
    if (!has_table || !is_asked(question, place->link) ||
        !bridge_link_is_there(bridge, place->link)) {
        *place = (struct place){ .link = place->link + 1 };
        return true;
    }
    question->step_end = question->seen + FUNCTIONS_A_STEP;
    list_table(question, place);
    if (goes_on(question)) {
        *place = (struct place){ .link = place->link, .table = place->table + 1 };
    }
    return true;
}

/* ---- Arguments ---- */

/* ?after=: empty, or what `next` was. */
static bool
read_place(struct question *question, const struct admin_call *call)
{
    struct span left;
    uint64_t numbers[3];
    question->is_paged = admin_query(call, "after", &left);
    if (!question->is_paged || left.size == 0) {
        return true;
    }
    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        char text[24] = "";
        size_t size = span_find(left, '.');
        (void)snprintf(text, sizeof(text), "%.*s", SPAN_ARGS(span_part(left, 0, size)));
        if (value_read_number(text, &numbers[i]) != VALUE_OK ||
            (i < 2 && numbers[i] > UINT32_MAX) ||
            (size == left.size) != (i + 1 == COUNT_OF(numbers))) {
            return admin_reply_error(
                call->response, 400, "after must be empty, or `next` of the page before");
        }
        left = span_after(left, size < left.size ? size + 1 : size);
    }
    question->place = (struct place){
        .link = (uint32_t)numbers[0], .table = (uint32_t)numbers[1], .cursor = numbers[2]
    };
    return true;
}

void
admin_bridge_serve_functions(void *self, const struct admin_call *call)
{
    struct question question = { .admin = self, .limit = ADMIN_FUNCTIONS_DEFAULT };
    if (!admin_bridge_query_link(question.admin, call, &question.link) ||
        !admin_query_choice(call, "side", side_names, SIDE_COUNT, question.sides,
            "side must be one of exported, denied, imported, rejected") ||
        !read_place(&question, call) ||
        !admin_query_number(call, "limit", ADMIN_FUNCTIONS_MAX, &question.limit)) {
        return;
    }
    if (question.is_paged && question.limit == 0) {
        admin_reply_error(call->response, 400, "a page has at least one function: limit=1");
        return;
    }
    (void)admin_query(call, "search", &question.search);
    struct question *state = admin_stream_create(self, call, sizeof(*state), step);
    if (state != NULL) {
        question.stream = state->stream;
        *state = question;
        state->search = admin_stream_copy(&state->stream, question.search);
        admin_stream_begin_list(&state->stream,
            json_pack("{s:b,s:o}", "more_skipped",
                admin_has_more_skipped(bridge_member(question.admin->bridge)), "skipped",
                admin_list_skipped(bridge_member(question.admin->bridge), DELTA_FUNCTIONS)),
            "functions");
    }
}
