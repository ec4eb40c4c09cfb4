/* SPDX-License-Identifier: Apache-2.0 */
/* findings_entry.c - findings about the ways into the cluster: seeds, the addresses of members, and MPREG's own federation. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"
#include "core/wire/node_url.h"

/* The error of a dial begins with "URL: ", which the finding has named already. */
static struct reason
without_url(struct span error, struct span url)
{
    struct reason rest;
    bool has_url = error.size > url.size + 2 && span_starts_with(error, url);
    reason_set(&rest, "%.*s", SPAN_ARGS(span_after(error, has_url ? url.size + 2 : 0)));
    return rest;
}

#define TOKEN_REMEDY "if the servers have rpc_auth_token, set cluster.token_file to a file with it"

/* Addresses. */

void
findings_add_dial_errors(struct reason *cause, const struct member_node *node)
{
    const char *separator = "";
    for (uint32_t i = 0; i < node->addresses->count; i++) {
        const struct address *address = &node->addresses->items[i];
        const struct span url = peer_text_span(&address->url);
        if (address->error.size == 0) {
            continue;
        }
        reason_add(cause, "%s", separator);
        if (node->addresses->count > 1 || !span_equal(url, node->url)) {
            reason_add(cause, "at %.*s: ", SPAN_ARGS(url));
        }
        reason_add(cause, "%s", without_url(peer_text_span(&address->error), url).text);
        separator = "; ";
    }
}

const char *
findings_address_remedy(const struct member_node *node, const struct member_config *config)
{
    bool has_tls_address = false;
    bool has_plain_address = false;
    bool withholds_id = false;
    bool turns_away = false;
    for (uint32_t i = 0; i < node->addresses->count; i++) {
        const struct address *address = &node->addresses->items[i];
        bool is_secure = node_url_is_secure(peer_text_span(&address->url));
        withholds_id |= address->result == ADDRESS_WITHHOLDS_ID;
        turns_away |= address->result == ADDRESS_TURNED_AWAY;
        has_tls_address |= is_secure;
        has_plain_address |= !is_secure && !address->is_shared;
    }
    if (node->known_status && !node->is_server) {
        return NULL;
    }
    if (turns_away) {
        return TOKEN_REMEDY;
    }
    if (withholds_id) {
        return "raise discovery_rate_limit_requests_per_minute on the servers, or let this bridge "
               "reach each server at an address of its own";
    }
    if (has_tls_address && !config->dials_tls) {
        return "set cluster.tls with the authority of the server's wss:// address, or open a ws:// "
               "address for this bridge in the firewalls";
    }
    if (has_tls_address && !has_plain_address) {
        return "let this bridge reach the server's wss:// address, and put its authority into "
               "cluster.tls.ca_file";
    }
    if (node_url_is_loopback(node->url) && !node_url_is_loopback(config->url)) {
        return "the server listens on its loopback address: set its host to an address that this "
               "bridge can reach, or publish its port and name that in its advertised_urls";
    }
    if (node_url_is_wildcard(node->url)) {
        return "the server listens on a wildcard address: name one that this bridge can reach in "
               "its advertised_urls; if one of those tried is right, open it in the firewalls";
    }
    return "open the server's port for this bridge in the firewalls; behind NAT, publish the port "
           "and name it in the server's advertised_urls, or in cluster.seeds";
}

/* Seeds. */

#define FOREIGN_SEED_REMEDY                                                                        \
    "set cluster.cluster_id to the seed's, or correct cluster.seeds; then restart the bridge"

/* Whether either end has refused the other for its cluster_id. */
static bool
has_other_cluster_id(const struct member_seed *seed)
{
    return seed->end == DIAL_END_STRANGER || seed->end == DIAL_END_REFUSED_ID;
}

/* NULL: that of the row. */
static const char *
seed_remedy(const struct member_seed *seed, bool has_joined)
{
    return seed->end == DIAL_END_TURNED_AWAY ? TOKEN_REMEDY
           : has_joined ? "start that server or node, or replace it in cluster.seeds: "
                          "docs/tasks/seeds.md#replace-a-seed"
           : has_other_cluster_id(seed) ? FOREIGN_SEED_REMEDY
                                        : NULL;
}

void
findings_blame_foreign_seed(
    const struct admin_bridge *admin, struct finding *finding, struct reason *cause)
{
    const struct member *member = bridge_member(admin->bridge);
    struct member_seed seed;
    for (size_t cursor = 0; member_next_missing_seed(member, &cursor, &seed);) {
        if (has_other_cluster_id(&seed)) {
            reason_set(cause, "%s; the seed %.*s has another cluster_id than this bridge",
                finding->cause, SPAN_ARGS(seed.url));
            finding->cause = cause->text;
            finding->remedy = FOREIGN_SEED_REMEDY;
            finding->party = PARTY_BRIDGE;
            return;
        }
        if (seed.end == DIAL_END_TURNED_AWAY) {
            finding->remedy = TOKEN_REMEDY;
        }
    }
}

static void
check_seeds(struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    struct member_seed seed;
    for (size_t cursor = 0; member_next_missing_seed(member, &cursor, &seed);) {
        findings_say(admin,
            FINDING_OF(FINDING_SEED_NOT_JOINED, seed.url,
                .remedy = seed_remedy(&seed, member_has_provider(member)),
                .party = has_other_cluster_id(&seed) ? PARTY_BRIDGE : PARTY_OF_ROW),
            "this bridge has not joined the seed %.*s: %s", SPAN_ARGS(seed.url),
            seed.end == DIAL_END_STRANGER ? "it has another cluster_id"
                                          : without_url(seed.reason, seed.url).text);
    }
}

/* MPREG's own federation. */

/* The link whose partner has this cluster; empty: none is known to. *may_be_partner: a partner has not named its cluster. */
static struct span
find_partner(const struct admin_bridge *admin, struct span cluster_id, bool *may_be_partner)
{
    const uint64_t digest = link_cluster_digest(cluster_id);
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (link.far_cluster_digest == 0 ? span_equal(link.federation, cluster_id)
                                         : link.far_cluster_digest == digest) {
            return link.name;
        }
        *may_be_partner |= link.far_cluster_digest == 0;
    }
    return SPAN_NONE;
}

static void
check_foreign_cluster(struct admin_bridge *admin, const struct foreign_cluster *foreign)
{
    const struct reason_escaped id = reason_escape(peer_text_span(&foreign->cluster_id));
    bool may_be_partner = false;
    const struct span link =
        find_partner(admin, peer_text_span(&foreign->cluster_id), &may_be_partner);
    struct reason cause;
    reason_set(&cause,
        "our servers are also joined directly with the cluster %s (%s), by MPREG's own federation",
        id.text, reason_escape(peer_text_span(&foreign->node_id)).text);
    if (link.size > 0) {
        reason_add(&cause,
            ". That path ignores the policy and the blocks of link %.*s, and a topic that crosses "
            "both ways arrives twice",
            SPAN_ARGS(link));
    } else {
        reason_add(&cause, ". That path ignores all policies%s",
            may_be_partner ? "; if the cluster is a partner's, its topics may arrive twice" : "");
    }
    findings_report(admin,
        &(struct finding){
            link.size > 0 || may_be_partner ? FINDING_JOINED_DIRECTLY : FINDING_OTHER_CLUSTER,
            span_from_text(id.text), .cause = cause.text, .link = link });
}

/* One finding for each partner that has a bridge among our members. */
static void
check_merged(struct admin_bridge *admin)
{
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        const struct span partner = span_from_text(sibling->partner);
        struct reason cause;
        if (partner.size == 0 ||
            !findings_mark(&admin->alerts.findings, FINDING_CLUSTERS_MERGED, partner)) {
            continue;
        }
        reason_set(&cause,
            "A bridge of the partner %.*s (%s) is a member of our cluster, so policy is bypassed",
            SPAN_ARGS(partner), reason_escape(span_from_text(sibling->url)).text);
        struct reason message = cause;
        reason_add(
            &message, ". Remove the wrong seed, and restart one side with another cluster_id");
        findings_report(admin, &(struct finding){ FINDING_CLUSTERS_MERGED, partner,
                                   .cause = cause.text, .alert_message = message.text });
    }
}

void
findings_check_entry(struct admin_bridge *admin)
{
    const struct foreign_clusters *clusters = member_foreign_clusters(bridge_member(admin->bridge));
    const struct foreign_cluster *foreign;
    check_merged(admin);
    check_seeds(admin);
    for (size_t cursor = 0; (foreign = foreign_clusters_next(
                                 clusters, &cursor, admin->alerts.findings.now.mono)) != NULL;) {
        check_foreign_cluster(admin, foreign);
    }
}
