/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_node.c - the routes of a node's admin interface, with its status, metrics and functions.
 */
#include "admin/node/admin_node.h"

#include "admin/common/admin_metrics.h"
#include "admin/common/admin_stream.h"
#include "admin/node/admin_workers.h"

static const uint32_t request_bounds_us[] = NODE_REQUEST_BUCKETS;
static_assert(COUNT_OF(request_bounds_us) == NODE_REQUEST_BUCKET_COUNT, "one bound a bucket");

/* ---- /readyz and /v1/status ---- */

static json_t *
readiness(const struct node *node)
{
    return json_pack("[s*]", node_ready(node) ? NULL : "no other node of the cluster is connected");
}

void
admin_node_serve_ready(void *self, const struct admin_call *call)
{
    const struct admin_node *admin = self;
    admin_reply_ready(call->response, node_ready(admin->node), readiness(admin->node));
}

static void
serve_status(void *self, const struct admin_call *call)
{
    struct admin_node *admin = self;
    struct runtime_stats runtime = admin->admin.source.stats(admin->admin.source.owner);
    struct node_stats stats = node_stats(admin->node);
    json_t *status = admin_identity(&admin->admin, call->now);
    (void)json_object_set_new(status, "ready", json_boolean(node_ready(admin->node)));
    (void)json_object_set_new(status, "reasons", readiness(admin->node));
    (void)json_object_set_new(
        status, "cluster", admin_cluster(node_member(admin->node), &stats.member, call->now));
    (void)json_object_set_new(status, "functions_local", admin_u64(stats.functions_local));
    (void)json_object_set_new(status, "requests",
        json_pack("{s:o,s:o,s:o}", "total", admin_u64(stats.requests), "failed",
            admin_u64(stats.requests_failed), "open", admin_u64(stats.requests_open)));
    (void)json_object_set_new(status, "calls",
        json_pack("{s:o,s:o,s:o,s:o,s:o}", "local", admin_u64(stats.calls_local), "remote",
            admin_u64(stats.calls_remote), "repeated", admin_u64(stats.calls_repeated), "held",
            admin_u64(stats.calls_held), "served", admin_u64(stats.calls_served)));
    (void)json_object_set_new(status, "worker_restarts", admin_u64(runtime.worker_restarts));
    (void)json_object_set_new(status, "workers", admin_workers_list(admin->workers));
    (void)json_object_set_new(status, "memory", admin_memory(stats.memory_used, stats.memory_peak));
    admin_reply_json(call->response, status);
}

/* ---- /metrics ---- */

static void
add_functions(struct admin_metrics *metrics, const struct node_stats *stats)
{
    admin_metrics_family(metrics, "mpreg_functions", "Functions, by port and side.");
    admin_metrics_sample(metrics,
        ADMIN_LABELS({ "port", SPAN("cluster") }, { "side", SPAN("known") }),
        stats->functions_known);
    admin_metrics_sample(metrics,
        ADMIN_LABELS({ "port", SPAN("cluster") }, { "side", SPAN("local") }),
        stats->functions_local);
}

static void
add_calls(struct admin_metrics *metrics, const struct node_stats *stats)
{
    admin_metrics_one(metrics, "mpreg_requests_total", "Requests of clients.", stats->requests);
    admin_metrics_one(metrics, "mpreg_requests_failed_total",
        "Requests of clients that failed, or in which a function failed.", stats->requests_failed);
    admin_metrics_histograms(
        metrics, "mpreg_request_seconds", "Duration of requests that called functions.");
    admin_metrics_histogram(metrics, ADMIN_NO_LABELS,
        &(struct admin_histogram){ .bounds_us = request_bounds_us,
            .counts = stats->request_buckets,
            .bound_count = NODE_REQUEST_BUCKET_COUNT,
            .sum_ns = stats->request_sum_ns });
    admin_metrics_one(metrics, "mpreg_requests_open", "Requests of clients without an answer yet.",
        stats->requests_open);
    admin_metrics_family(metrics, "mpreg_node_calls_total",
        "Calls, by kind: run here for clients, sent to other nodes, run here for other nodes.");
    admin_metrics_by(metrics, "kind", "local", stats->calls_local);
    admin_metrics_by(metrics, "kind", "remote", stats->calls_remote);
    admin_metrics_by(metrics, "kind", "served", stats->calls_served);
    admin_metrics_one(metrics, "mpreg_node_calls_repeated_total",
        "Calls of idempotent functions given to another node after a failure.",
        stats->calls_repeated);
    admin_metrics_one(metrics, "mpreg_node_calls_held_total",
        "Calls that waited for a connection to their node.", stats->calls_held);
    admin_metrics_one(metrics, "mpreg_node_answers_rerouted_total",
        "Answers sent or relayed off the path of their call.", stats->member.answers_rerouted);
    admin_metrics_family(metrics, "mpreg_node_forwards_total",
        "Calls of other nodes that this node does not serve, by result.");
    for (enum forward_result i = 0; i < FORWARD_RESULT_COUNT; i++) {
        admin_metrics_by(metrics, "result", forward_result_name(i), stats->forwards[i]);
    }
}

static void
add_topics(struct admin_metrics *metrics, const struct topics_stats *stats)
{
    admin_metrics_family(metrics, "mpreg_node_subscriptions", "Subscriptions, by side.");
    admin_metrics_by(metrics, "side", "local", stats->subscriptions_local);
    admin_metrics_by(metrics, "side", "remote", stats->subscriptions_remote);
    admin_metrics_family(metrics, "mpreg_node_publications_total",
        "Published messages, by what this node did with them.");
    admin_metrics_by(metrics, "kind", "published", stats->published);
    admin_metrics_by(metrics, "kind", "received", stats->received);
    admin_metrics_by(metrics, "kind", "duplicate", stats->duplicates);
    admin_metrics_by(metrics, "kind", "sent", stats->sent);
    admin_metrics_by(metrics, "kind", "notified", stats->notified);
    admin_metrics_family(metrics, "mpreg_node_publication_drops_total",
        "Published messages that a subscriber or a node did not get, by reason.");
    for (enum topics_drop i = 0; i < TOPICS_DROP_COUNT; i++) {
        admin_metrics_by(metrics, "reason", topics_drop_name(i), stats->drops[i]);
    }
    admin_metrics_one(metrics, "mpreg_node_backlog_bytes",
        "Published messages kept for later subscribers.", stats->backlog_size);
}

static void
add_discovery(struct admin_metrics *metrics, const struct discovery_stats *stats)
{
    admin_metrics_one(metrics, "mpreg_node_watch_drops_total",
        "Changes of the catalog that were not published to watchers.", stats->changes_dropped);
    admin_metrics_one(metrics, "mpreg_node_discovery_exports_total",
        "Rounds of the summary export.", stats->exports);
    admin_metrics_one(metrics, "mpreg_node_summaries_exported_total", "Summaries in those rounds.",
        stats->summaries_exported);
    admin_metrics_one(metrics, "mpreg_node_summaries_refused_total",
        "Summaries that the resolver did not keep.", stats->summaries_refused);
    admin_metrics_one(metrics, "mpreg_node_summaries_cached", "Summaries that the resolver has.",
        stats->summaries_cached);
}

void
admin_node_serve_metrics(void *self, const struct admin_call *call)
{
    const struct admin_node *admin = self;
    struct node_stats stats = node_stats(admin->node);
    struct runtime_stats runtime = admin->admin.source.stats(admin->admin.source.owner);
    const struct catalog *catalog = member_catalog(node_member(admin->node));
    struct admin_metrics metrics = admin_metrics_begin(call->response);
    const struct admin_engine_figures engine = { node_member(admin->node), &stats.member,
        node_ready(admin->node), stats.nodes_known, stats.memory_used, stats.memory_peak };
    admin_metrics_program(&metrics, &admin->admin, &engine, call->now);
    admin_metrics_expiry(&metrics, &admin->admin, ADMIN_EXPIRY_LEFT, call->now.wall);
    admin_metrics_expiry(&metrics, &admin->admin, ADMIN_EXPIRY_LIFETIME, call->now.wall);
    add_functions(&metrics, &stats);
    add_topics(&metrics, &stats.topics);
    add_discovery(&metrics, &stats.discovery);
    admin_metrics_family(&metrics, "mpreg_prunes_total", "Advertisements removed, by reason.");
    admin_metrics_reasons(&metrics, SPAN("cluster"), catalog_prunes(catalog));
    admin_metrics_family(
        &metrics, "mpreg_rejects_total", "Advertisements never let in, by reason.");
    admin_metrics_reasons(&metrics, SPAN("cluster"), stats.member.rejects);
    add_calls(&metrics, &stats);
    admin_metrics_one(&metrics, "mpreg_worker_restarts_total", "Restarts of exec workers.",
        runtime.worker_restarts);
    admin_workers_add_metrics(&metrics, admin->workers);
}

/* ---- /v1/functions: what the cluster serves, and where. ?side=local|remote&search=TEXT&limit=N ---- */

static const char *const side_names[] = { "remote", "local" }; /* by whether a function is local */

/* What was asked for. */
struct question {
    struct admin_stream stream;
    bool sides[COUNT_OF(side_names)];
    struct span search;
    uint64_t limit;
    uint64_t cursor;
    uint64_t total;
};

static json_t *
describe_function(const struct function_endpoint *endpoint, bool is_local)
{
    const struct function_key *key = &endpoint->key;
    return json_pack("{s:s,s:o,s:o,s:o,s:o,s:o,s:o}", "side", side_names[is_local], "name",
        admin_text(key->identity.name), "function_id", admin_text(key->identity.function_id),
        "version", admin_text(key->identity.version_text), "resources",
        admin_texts(&key->resources), "tags", admin_texts(&endpoint->tags), "node",
        admin_text(key->node_id));
}

static bool
list_function(void *state)
{
    struct question *question = state;
    const struct admin_node *admin = question->stream.admin;
    struct member *member = node_member(admin->node);
    const struct catalog_entry *entry = catalog_scan(member_catalog(member), &question->cursor);
    if (entry == NULL) {
        return admin_stream_end_list(
            &question->stream, json_pack("{s:o,s:b}", "total", admin_u64(question->total), "more",
                                   question->total > question->limit));
    }
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    bool is_local = span_equal(endpoint.key.node_id, member_config_of(member)->url);
    if (question->sides[is_local] && catalog_entry_alive(entry, question->stream.now.mono) &&
        !dialect_is_reserved(endpoint.key.identity.name) &&
        admin_contains(endpoint.key.identity.name, question->search) &&
        question->total++ < question->limit) {
        admin_stream_add(&question->stream, describe_function(&endpoint, is_local));
    }
    return true;
}

static void
serve_functions(void *self, const struct admin_call *call)
{
    const struct admin_node *admin = self;
    struct question question = { .limit = ADMIN_FUNCTIONS_DEFAULT };
    (void)admin_query(call, "search", &question.search);
    if (!admin_query_choice(call, "side", side_names, COUNT_OF(side_names), question.sides,
            "side must be local or remote") ||
        !admin_query_number(call, "limit", ADMIN_FUNCTIONS_MAX, &question.limit)) {
        return;
    }
    struct question *state = admin_stream_create(self, call, sizeof(*state), list_function);
    if (state != NULL) {
        question.stream = state->stream;
        *state = question;
        state->search = admin_stream_copy(&state->stream, question.search);
        admin_stream_begin_list(&state->stream,
            json_pack("{s:b,s:o}", "more_skipped", admin_has_more_skipped(node_member(admin->node)),
                "skipped", admin_list_skipped(node_member(admin->node), DELTA_FUNCTIONS)),
            "functions");
    }
}

/* ---- The routes ---- */

static const struct admin_page pages[] = {
    { .path = "/healthz", .serve = admin_serve_health, .is_open = true },
    { .path = "/readyz", .serve = admin_node_serve_ready, .is_open = true },
    { .path = "/metrics", .serve = admin_node_serve_metrics },
    { .path = "/v1/status", .serve = serve_status },
    { .path = "/v1/functions", .serve = serve_functions },
    { .path = "/v1/history", .serve = admin_node_serve_history },
    { .path = "/v1/certificates", .serve = admin_serve_certificates },
    ADMIN_RELOAD_PAGE,
    { .path = "/v1/turn/end", .change = admin_end_turn },
    ADMIN_PAGE_FILES,
};

void
admin_node_serve(void *owner, const struct http_request *request, struct http_response *response)
{
    struct admin_node *admin = owner;
    admin_serve(&admin->admin, pages, COUNT_OF(pages), request, response);
}
