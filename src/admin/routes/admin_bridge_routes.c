/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge_routes.c - the routes of a bridge's admin interface. */
#include "admin/federation/record_exchange.h"
#include "admin/store/admin_state.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/admin_topics.h"

static const struct admin_page pages[] = {
    { .path = "/healthz", .serve = admin_serve_health, .is_open = true },
    { .path = "/readyz", .serve = admin_bridge_serve_ready, .is_open = true },
    { .path = "/readyz/rollout", .serve = admin_bridge_serve_rollout, .is_open = true },
    { .path = "/metrics", .serve = admin_bridge_serve_metrics },
    { .path = "/v1/status", .serve = admin_bridge_serve_status, .for_siblings = true },
    { .path = "/v1/history", .serve = admin_bridge_serve_history, .for_siblings = true },
    { .path = "/v1/stability", .serve = admin_bridge_serve_stability, .for_siblings = true },
    { .path = "/v1/stability/record", .serve = record_exchange_serve, .for_siblings = true },
    { .path = "/v1/certificates", .serve = admin_serve_certificates, .for_siblings = true },
    ADMIN_RELOAD_PAGE,
    { .path = "/v1/links", .serve = admin_bridge_serve_links, .for_siblings = true },
    { .path = "/v1/links/{name}/{what}",
        .serve = admin_link_serve,
        .change = admin_link_change,
        .for_siblings = true },
    { .path = "/v1/partners", .serve = admin_partners_serve, .for_siblings = true },
    { .path = "/v1/partners/{federation}/{verb}",
        .change = admin_blocks_change,
        .for_siblings = true },
    { .path = "/v1/siblings", .serve = admin_siblings_serve },
    { .path = "/v1/siblings/{address}/{route}",
        .serve = admin_siblings_forward,
        .change = admin_siblings_forward },
    { .path = "/v1/functions", .serve = admin_bridge_serve_functions, .for_siblings = true },
    { .path = "/v1/topics", .serve = admin_topics_serve, .for_siblings = true },
    { .path = "/v1/services", .serve = admin_services_serve, .for_siblings = true },
    { .path = "/v1/busy", .serve = admin_state_serve_busy, .for_siblings = true },
    { .path = "/v1/paths", .serve = admin_bridge_serve_paths },
    { .path = "/v1/traces", .serve = admin_bridge_serve_traces, .for_siblings = true },
    { .path = "/v1/alerts", .serve = admin_alerts_serve, .for_siblings = true },
    { .path = "/v1/findings", .serve = findings_serve },
    { .path = "/v1/silences", .serve = admin_silences_serve },
    { .path = "/v1/silences/add", .change = admin_silences_serve_add },
    { .path = "/v1/silences/end", .change = admin_silences_serve_end },
    { .path = "/v1/unshares", .serve = admin_unshares_serve, .for_siblings = true },
    { .path = "/v1/unshares/preview", .change = admin_unshares_serve_preview },
    { .path = "/v1/unshares/change", .change = admin_unshares_serve_change, .for_siblings = true },
    { .path = "/v1/events", .serve = admin_bridge_serve_events, .for_siblings = true },
    { .path = "/v1/policy", .serve = admin_policy_serve, .for_siblings = true },
    { .path = "/v1/policy/versions", .serve = admin_policy_serve_versions },
    { .path = "/v1/policy/differences", .serve = admin_policy_serve_differences },
    { .path = "/v1/policy/stats", .serve = admin_policy_serve_stats },
    { .path = "/v1/policy/rules", .serve = admin_policy_serve_rules, .for_siblings = true },
    { .path = "/v1/policy/explain", .serve = admin_policy_serve_explain },
    { .path = "/v1/policy/diff", .change = admin_policy_diff, .takes_turn = true },
    { .path = "/v1/policy/apply", .change = admin_policy_apply, .takes_turn = true },
    { .path = "/v1/policy/reload", .change = admin_policy_reload, .takes_turn = true },
    { .path = "/v1/policy/shadow", .change = admin_policy_shadow, .takes_turn = true },
    { .path = "/v1/policy/confirm", .change = admin_policy_confirm },
    { .path = "/v1/policy/rollback", .change = admin_policy_rollback, .takes_turn = true },
    { .path = "/v1/turn/end", .change = admin_end_turn },
    { .path = "/v1/audit", .serve = admin_state_serve_audit },
    { .path = "/v1/audit/verify", .serve = admin_state_serve_verify },
    { .path = "/v1/usage", .serve = admin_state_serve_usage, .for_siblings = true },
    { .path = "/v1/usage/recent", .serve = admin_state_serve_recent, .for_siblings = true },
    { .path = "/v1/ledger", .serve = admin_state_serve_ledger, .for_siblings = true },
    { .path = "/v1/policy/source", .serve = admin_state_serve_policy, .for_siblings = true },
    ADMIN_PAGE_FILES,
};

void
admin_bridge_serve(void *owner, const struct http_request *request, struct http_response *response)
{
    struct admin_bridge *admin = owner;
    admin_state_refresh(admin);
    admin_serve(&admin->admin, pages, COUNT_OF(pages), request, response);
}
