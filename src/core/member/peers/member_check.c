/* SPDX-License-Identifier: Apache-2.0 */
/* member_check.c - see member_check.h. */
#include "core/member/peers/member_check.h"

#include "core/json/json_put.h"
#include "core/member/member_state.h"
#include "core/wire/message_fields.h"

#define LISTING_ID    MEMBER_CHECK_ID_PREFIX "listing"
#define VISIBILITY_ID MEMBER_CHECK_ID_PREFIX "visibility"

#define SILENT_ROUNDS 3u

/* A member that has answered late counts as slow for this long. A busy server has its next silence sooner. */
#define SLOW_NS (10 * SEC_NS)

/* A server dials within 5 s, and the echoes before and after that are up to 5 s apart. */
#define DIAL_WAIT_NS (12 * SEC_NS)

#define LISTING_INTERVAL_NS (15 * SEC_NS)
#define LISTING_MISSES_MAX  3u

/* A server audits each listing that its namespace policy denies. */
#define HIDDEN_INTERVAL_NS (300 * SEC_NS)

/* Members refresh their descriptors about every 10 s. The last one of a dead member can still arrive once. */
#define RELAYED_MIN      2u
#define RELAYED_FRESH_NS (30 * SEC_NS)

/* A starting server announces itself several times, which counts as one descriptor. */
#define RELAYED_GAP_NS (5 * SEC_NS)

#define DIAL_FAILURES_MAX 3u

static bool
is_checked(const struct member *member, const struct roster_node *node)
{
    return span_equal(peer_text_span(&node->cluster_id), member->config.cluster_id) &&
           !node->status.has_coverage && !member_is_bridge(member, peer_text_span(&node->url));
}

static bool
is_seen_to_refresh(const struct member *member, const struct roster_node *node)
{
    return node->check.relayed_descriptors >= RELAYED_MIN &&
           instant_between(node->check.relayed_at, member->now->mono) < RELAYED_FRESH_NS;
}

enum member_check_result
member_check_result(const struct member *member, const struct roster_node *node)
{
    const struct member_check *check = &node->check;
    if (!member_runs_bridge(member) || !is_checked(member, node)) {
        return MEMBER_CHECK_ABSENT;
    }
    if (member_connection(member, node).v == 0) {
        return is_seen_to_refresh(member, node) ? MEMBER_CHECK_DISCONNECTED : MEMBER_CHECK_ABSENT;
    }
    /* A member of another implementation may never answer `echos`. Its STATUS is the only evidence then. */
    if (check->unanswered_rounds > SILENT_ROUNDS &&
        (check->has_answered || roster_status_is_old(node, member->now->mono))) {
        return MEMBER_CHECK_SILENT;
    }
    if (node->signature != GOSSIP_SIGNATURE_FITS) {
        return MEMBER_CHECK_OTHER_SECRET;
    }
    if (check->cannot_dial) {
        return MEMBER_CHECK_CANNOT_DIAL;
    }
    if (check->listing_misses >= LISTING_MISSES_MAX) {
        return MEMBER_CHECK_NOT_LISTED;
    }
    return node->status.is_server && node->dialed.v == 0 &&
                   (node->dialer.failures >= DIAL_FAILURES_MAX || check->was_silent)
               ? MEMBER_CHECK_NOT_DIALED
               : MEMBER_CHECK_PASSED;
}

static bool
lacks_sign_of_life(const struct member *member, const struct roster_node *node)
{
    return roster_connection(node).v == 0 && !is_seen_to_refresh(member, node) &&
           member_runs_bridge(member) && is_checked(member, node);
}

/* Whether a member that this bridge has never met has stopped refreshing its descriptor. */
static bool
is_overdue(const struct member *member, const struct roster_node *node)
{
    if (node->status.known || !lacks_sign_of_life(member, node)) {
        return false;
    }
    const struct catalog_node *listed =
        catalog_find_node(member->catalog, peer_text_span(&node->url));
    return listed != NULL && catalog_node_age_ns(listed, member->now->mono) >= RELAYED_FRESH_NS;
}

bool
member_check_doubts_functions(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL &&
           (node->presence.state == PRESENCE_AWAITED ? lacks_sign_of_life(member, node)
                                                     : is_overdue(member, node));
}

bool
member_check_doubts_items(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && node->check.was_refused && is_overdue(member, node);
}

void
member_check_note_failed_dial(const struct member *member, struct roster_node *node)
{
    node->check.was_refused = !dialer_has_met_silence(&node->dialer, member->now->mono);
}

void
member_check_reset(struct member *member, struct roster_node *node)
{
    node->check = (struct member_check){
        .listing_due = instant_after(member->now->mono, LISTING_INTERVAL_NS),
    };
}

void
member_check_note_descriptor(
    struct member *member, struct roster_node *node, struct wall advertised_at)
{
    bool is_new = node->check.relayed_descriptors == 0 ||
                  advertised_at.ns >= wall_after(node->check.advertised_at, RELAYED_GAP_NS).ns;
    if (is_new &&
        (roster_connection(node).v == 0 || node->check.unanswered_rounds > SILENT_ROUNDS)) {
        node->check.advertised_at = advertised_at;
        node->check.relayed_descriptors++;
        node->check.relayed_at = member->now->mono;
    }
}

static const struct catalog_entry *
first_offer(const struct member *member)
{
    const struct catalog_node *self = catalog_find_node(member->catalog, member->config.url);
    return self == NULL ? NULL : catalog_next_of_node(self, NULL);
}

static void
send_composed(struct member *member, struct conn_id conn, enum built_in command, struct span id)
{
    struct span args = member_composed(member);
    if (args.size > 0) {
        member_send_request(member, conn, command, args, id);
    }
}

/* Offers and the subscription take turns, but a miss is repeated. */
static void
request_listing(struct member *member, struct roster_node *node, const struct peer *peer)
{
    struct member_check *check = &node->check;
    const struct catalog_entry *offer = first_offer(member);
    bool has_subscription = member->rounds.has_subscription;
    bool wants_subscription =
        check->listing_misses > 0 ? check->lists_subscription : !check->lists_subscription;
    check->lists_subscription = has_subscription && (wants_subscription || offer == NULL);
    check->listing_due = instant_after(member->now->mono, LISTING_INTERVAL_NS);
    if (offer == NULL && !has_subscription) {
        check->listing_misses = 0;
        return;
    }
    struct json_writer writer = json_write_anew(&member->out);
    json_write_part(&writer, SPAN("[{"), false);
    if (check->lists_subscription) {
        json_put_text(&writer, "entry_type", "topics");
    } else if (offer != NULL && check->listing_misses == 0) {
        /* One name is cheap to look up, but a member may hide or drop just that one. So after a miss, any offer will do. */
        json_put_string(&writer, "function_name", identity_name(offer->identity));
    }
    json_put_string(&writer, "node_id", member->config.url);
    json_put_i64(&writer, "limit", 1);
    json_write_part(&writer, SPAN("}]"), true);
    send_composed(member, peer->conn,
        check->lists_subscription ? BUILT_IN_CATALOG_QUERY : BUILT_IN_RPC_LIST, SPAN(LISTING_ID));
}

/* A namespace policy can hide entries from listings, while calls and publications still reach them. */
static void
request_visibility(struct member *member, const struct roster_node *node)
{
    const struct catalog_entry *offer = node->check.lists_subscription ? NULL : first_offer(member);
    struct json_writer writer = json_write_anew(&member->out);
    json_write_part(&writer, SPAN("[{"), false);
    json_put_string(&writer, "namespace",
        offer == NULL ? SPAN("mpreg-bridge") : identity_name(offer->identity));
    json_write_part(&writer, SPAN("}]"), true);
    send_composed(
        member, member_connection(member, node), BUILT_IN_NAMESPACE_STATUS, SPAN(VISIBILITY_ID));
}

void
member_check_round(struct member *member, struct roster_node *node, bool sends)
{
    const struct peer *peer = member_peer(member, member_connection(member, node));
    struct member_check *check = &node->check;
    if (peer == NULL || node->stop.state != STOP_RUNNING || !is_checked(member, node)) {
        return;
    }
    bool has_our_offers =
        !member_has_unsent_offers(member) && !peer->behind && list_empty(&peer->in_snapshots);
    bool lists = check->has_answered && check->unanswered_rounds == 0 && has_our_offers &&
                 instant_reached(check->listing_due, member->now->mono);
    check->unanswered_rounds += sends || check->unanswered_rounds > 0;
    if (sends && lists) {
        request_listing(member, node, peer);
    }
    if (sends) {
        (void)echo_ask(member, peer->conn, ECHO_CHECK);
    }
}

/* false: the response is an error, or its result is no object. */
static bool
scan_result(struct member *member, const struct fabric_response *response, struct json_doc *doc)
{
    return response->success &&
           json_scan(response->result, NULL, 0, &member->tape, doc, NULL) == JSON_OK &&
           json_kind_of(doc, 0) == JSON_KIND_OBJECT;
}

/* An error, as from a rate limit, is no evidence either way. */
static void
receive_listing(
    struct member *member, struct roster_node *node, const struct fabric_response *response)
{
    struct member_check *check = &node->check;
    struct json_doc doc;
    if (!scan_result(member, response, &doc)) {
        return;
    }
    uint32_t items = json_member(&doc, 0, SPAN("items"));
    if (items != 0 && json_kind_of(&doc, items) == JSON_KIND_ARRAY &&
        message_count_items(&doc, items) > 0) {
        check->listing_misses = 0;
    } else if (check->listing_misses + 1 < LISTING_MISSES_MAX) {
        check->listing_misses++;
        check->listing_due = member->now->mono;
    } else if (member_connection(member, node).v != 0) {
        request_visibility(member, node);
    }
}

/* The last miss counts unless the member says that it hides the entry. */
static void
receive_visibility(
    struct member *member, struct member_check *check, const struct fabric_response *response)
{
    struct json_doc doc;
    bool is_hidden = false;
    if (scan_result(member, response, &doc)) {
        uint32_t allowed = json_member(&doc, 0, SPAN("allowed"));
        is_hidden = allowed != 0 && json_kind_of(&doc, allowed) == JSON_KIND_FALSE;
    }
    check->listing_misses = is_hidden ? 0 : LISTING_MISSES_MAX;
    if (is_hidden) {
        check->listing_due = instant_after(member->now->mono, HIDDEN_INTERVAL_NS);
    }
}

/* A server answers on the connection that it has dialed, and on ours only if it has none. It needs one only to call our offers. */
void
member_check_note_echo(struct member *member, const struct peer *peer)
{
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    struct member_check *check = &node->check;
    if (!peer->dialed || !check->has_answered || !roster_dials_all_members(node) ||
        first_offer(member) == NULL) {
        check->dialed_us_at = member->now->mono;
    }
    check->cannot_dial = instant_between(check->dialed_us_at, member->now->mono) > DIAL_WAIT_NS;
    check->was_silent =
        node->dialed.v == 0 && (check->was_silent || check->unanswered_rounds > SILENT_ROUNDS);
    if (check->unanswered_rounds >= SILENT_ROUNDS) {
        check->slow_until = instant_after(member->now->mono, SLOW_NS);
    }
    check->unanswered_rounds = 0;
    check->relayed_descriptors = 0;
    check->has_answered = true;
}

void
member_check_note_refusal(struct roster_node *node)
{
    node->check.unanswered_rounds = 0;
}

bool
member_check_receive(
    struct member *member, const struct peer *peer, const struct fabric_response *response)
{
    struct roster_node *node = span_starts_with(response->request_id, SPAN(MEMBER_CHECK_ID_PREFIX))
                                   ? roster_find(&member->roster, peer_text_span(&peer->url))
                                   : NULL;
    if (node != NULL && span_is(response->request_id, LISTING_ID)) {
        receive_listing(member, node, response);
    } else if (node != NULL && span_is(response->request_id, VISIBILITY_ID)) {
        receive_visibility(member, &node->check, response);
    }
    return node != NULL;
}
