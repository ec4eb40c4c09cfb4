/* SPDX-License-Identifier: Apache-2.0 */
/* admin_link_stats.c - the table, after the readers of values that are more than one number. */
#include "admin/views/admin_link_stats.h"

#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"
#include "bridge/cache/cache_view.h"

/* ---- Health ---- */

static json_t *
describe_availability(const struct admin_link *link)
{
    json_t *json = json_object();
    for (enum link_window window = 0; window < LINK_WINDOW_COUNT; window++) {
        uint32_t ppm =
            admin_state_availability_ppm(link->admin, &link->stats, window, link->now.mono);
        (void)json_object_set_new(json, link_window_name(window), json_real(ppm / 1e6));
    }
    return json;
}

static void
add_availability(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (enum link_window window = 0; window < LINK_WINDOW_COUNT; window++) {
        admin_metrics_ratio(metrics,
            ADMIN_LABELS({ "link", link->stats.name },
                { "window", span_from_text(link_window_name(window)) }),
            admin_state_availability_ppm(link->admin, &link->stats, window, link->now.mono));
    }
}

static void
add_round_trips(struct admin_metrics *metrics, const struct admin_link *link)
{
    static const uint32_t bounds_us[] = LINK_RTT_BUCKETS;
    static_assert(COUNT_OF(bounds_us) == LINK_RTT_BUCKET_COUNT, "one bound a bucket");
    const struct link_health *health = &link->stats.session->health;
    admin_metrics_histogram(metrics, ADMIN_LABELS({ "link", link->stats.name }),
        &(struct admin_histogram){
            bounds_us, health->rtt_buckets, COUNT_OF(bounds_us), health->rtt_sum_ns });
}

/* ---- Probes (bridge/protocol/probe.h), named as users of Prometheus' blackbox exporter know them ---- */

static const char *
result_at(uint32_t index)
{
    return probe_result_name((enum probe_result)index);
}

static json_t *
describe_probe(const struct probe_config *config, const struct probe *probe, struct now now)
{
    bool known = probe_count(probe) > 0;
    return json_pack("{s:o,s:b,s:o,s:o,s:o,s:o}", "function", admin_text(config->function),
        "failing", probe->failing, "result",
        known ? json_string(probe_result_name(probe->last)) : json_null(), "seconds",
        known ? admin_seconds(probe->last_ns) : json_null(), "seconds_ago",
        known ? admin_seconds(instant_between(probe->ended_at, now.mono)) : json_null(), "results",
        admin_counts(probe->results, PROBE_RESULT_COUNT, result_at));
}

/* The member `probes` of a link in /v1/links. */
static json_t *
describe_probes(const struct admin_link *link)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < link->stats.probe_count; i++) {
        (void)json_array_append_new(
            list, describe_probe(&link->stats.probe_configs[i], &link->stats.probes[i], link->now));
    }
    return list;
}

/* The samples of probes. Here functions are labels: they are those that the configuration names. */
static struct admin_labels
labels_of(const struct admin_link *link, uint32_t index)
{
    return ADMIN_LABELS(
        { "link", link->stats.name }, { "function", link->stats.probe_configs[index].function });
}

static void
add_probe_results(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (uint32_t i = 0; i < link->stats.probe_count * PROBE_RESULT_COUNT; i++) {
        uint32_t index = i / PROBE_RESULT_COUNT;
        uint32_t result = i % PROBE_RESULT_COUNT;
        struct admin_labels labels = labels_of(link, index);
        labels.list[2] = (struct admin_label){ "result", span_from_text(result_at(result)) };
        admin_metrics_sample(metrics, labels, link->stats.probes[index].results[result]);
    }
}

static void
add_probe_successes(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (uint32_t i = 0; i < link->stats.probe_count; i++) {
        bool success =
            probe_count(&link->stats.probes[i]) > 0 && link->stats.probes[i].last == PROBE_OK;
        admin_metrics_sample(metrics, labels_of(link, i), success);
    }
}

static void
add_probe_seconds(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (uint32_t i = 0; i < link->stats.probe_count; i++) {
        if (probe_count(&link->stats.probes[i]) > 0) {
            admin_metrics_seconds(
                metrics, labels_of(link, i), (int64_t)link->stats.probes[i].last_ns);
        }
    }
}

/* ---- Traffic ---- */

/* Bytes before compression for each byte after it; 1 while nothing was sent. */
static double
compression_ratio(const struct admin_link *link)
{
    const struct link_traffic *traffic = &link->stats.session->traffic;
    return traffic->compressed_bytes == 0
               ? 1
               : (double)traffic->message_bytes / (double)traffic->compressed_bytes;
}

static json_t *
describe_compression(const struct admin_link *link)
{
    return json_real(compression_ratio(link));
}

static void
add_compression(struct admin_metrics *metrics, const struct admin_link *link)
{
    admin_metrics_ratio(metrics, ADMIN_LABELS({ "link", link->stats.name }),
        (uint64_t)(compression_ratio(link) * 1e6));
}

static json_t *
describe_socket(const struct admin_link *link)
{
    const struct link_session_stats *session = link->stats.session;
    const struct link_progress *socket = &session->socket;
    return json_pack("{s:o,s:b,s:o,s:b,s:o,s:o,s:o,s:o,s:o}", "mss",
        session->mss == 0 ? json_null() : admin_u64(session->mss), "mss_guessed",
        session->mss_guessed, "congestion_control",
        admin_string_or_null(socket->congestion_control), "replaces_bbr", socket->replaces_bbr,
        "segments_sent", admin_u64(socket->segments_sent), "retransmissions",
        admin_u64(socket->retransmissions), "busy_seconds", admin_seconds(socket->busy_us * US_NS),
        "send_buffer_limited_seconds", admin_seconds(socket->send_buffer_limited_us * US_NS),
        "receive_window_limited_seconds", admin_seconds(socket->receive_window_limited_us * US_NS));
}

/* ---- Functions ---- */

static void
add_cluster_functions(struct admin_metrics *metrics, struct bridge *bridge)
{
    const struct bridge_stats stats = bridge_stats(bridge);
    const struct admin_label port = { "port", SPAN("cluster") };
    admin_metrics_sample(
        metrics, ADMIN_LABELS(port, { "side", SPAN("known") }), stats.functions_known);
    admin_metrics_sample(
        metrics, ADMIN_LABELS(port, { "side", SPAN("offered") }), stats.functions_offered);
}

static void
add_cluster_prunes(struct admin_metrics *metrics, struct bridge *bridge)
{
    admin_metrics_reasons(
        metrics, SPAN("cluster"), catalog_prunes(member_catalog(bridge_member(bridge))));
}

static void
add_cluster_rejects(struct admin_metrics *metrics, struct bridge *bridge)
{
    admin_metrics_reasons(metrics, SPAN("cluster"), bridge_stats(bridge).member.rejects);
}

/* Further rules of a direction appear with their first hit: of thousands, most are quiet. */
#define QUIET_RULES_MAX 8u

static void
add_hits(struct admin_metrics *metrics, const struct admin_link *link)
{
    const struct rib *rib = bridge_rib(link->admin->bridge);
    struct policy *policy = rib_policy(rib, link->stats.index);
    for (enum policy_direction direction = POLICY_EXPORT;
         policy != NULL && direction <= POLICY_IMPORT; direction++) {
        uint32_t count = policy_rule_count(policy, direction);
        for (uint32_t i = 0; i <= count; i++) {
            uint32_t rule = i == count ? POLICY_NO_RULE : i;
            uint64_t hits = rib_rule_use(rib, link->stats.index, direction, rule).hits;
            if (hits > 0 || i < QUIET_RULES_MAX || i == count) {
                admin_metrics_sample(metrics,
                    ADMIN_LABELS({ "policy", policy_name(policy) }, { "port", link->stats.name },
                        { "direction", span_from_text(admin_bridge_direction(direction)) },
                        { "rule",
                            i == count ? SPAN("default") : policy_rule_id(policy, direction, i) }),
                    hits);
            }
        }
    }
}

/* ---- Calls: "out" are those of our cluster over the link, "in" those of the far side ---- */

static json_t *
describe_results(const struct admin_link *link)
{
    return json_pack("{s:{s:o},s:{s:o}}", "to_link", "results",
        admin_counts(link->stats.counters.to_link.by_result, CALL_RESULT_COUNT, call_result_name),
        "from_link", "results",
        admin_counts(
            link->stats.counters.from_link.by_result, CALL_RESULT_COUNT, call_result_name));
}

static void
add_results(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (int in = 0; in <= 1; in++) {
        const struct bridge_call_stats *calls =
            in ? &link->stats.counters.from_link : &link->stats.counters.to_link;
        for (uint32_t i = 0; i < CALL_RESULT_COUNT; i++) {
            admin_metrics_sample(metrics,
                ADMIN_LABELS({ "port", link->stats.name },
                    { "direction", in ? SPAN("in") : SPAN("out") },
                    { "result", span_from_text(call_result_name(i)) }),
                calls->by_result[i]);
        }
    }
}

static void
add_call_times(struct admin_metrics *metrics, const struct admin_link *link)
{
    static const uint32_t bounds_us[] = BRIDGE_CALL_BUCKETS;
    static_assert(COUNT_OF(bounds_us) == BRIDGE_CALL_BUCKET_COUNT, "one bound a bucket");
    for (int in = 0; in <= 1; in++) {
        const struct bridge_call_stats *calls =
            in ? &link->stats.counters.from_link : &link->stats.counters.to_link;
        admin_metrics_histogram(metrics,
            ADMIN_LABELS(
                { "port", link->stats.name }, { "direction", in ? SPAN("in") : SPAN("out") }),
            &(struct admin_histogram){
                bounds_us, calls->buckets, COUNT_OF(bounds_us), calls->sum_ns });
    }
}

static void
add_open_breakers(struct admin_metrics *metrics, const struct admin_link *link)
{
    admin_metrics_sample(metrics, ADMIN_LABELS({ "port", link->stats.name }),
        bridge_open_breakers(link->admin->bridge, link->stats.session_id));
}

static json_t *
describe_counted(const struct admin_link *link)
{
    const struct rib *rib = bridge_rib(link->admin->bridge);
    return json_pack("{s:o,s:o}", "functions",
        admin_u64(rib_limit_total(rib, link->stats.index, POLICY_LIMIT_FUNCTIONS)), "bytes",
        admin_u64(rib_limit_total(rib, link->stats.index, POLICY_LIMIT_BYTES)));
}

/* ---- The cache. A link that has had no rule for it has no samples. ---- */

static bool
has_used_cache(const struct admin_link *link)
{
    const uint64_t *counts = link->stats.counters.cache.by_use;
    return counts[CACHE_MISS] + counts[CACHE_HIT] + counts[CACHE_STALE] + counts[CACHE_SHARED] > 0;
}

static json_t *
describe_not_stored(const struct cache_counters *counters)
{
    json_t *counts = json_object();
    for (enum cache_refusal refusal = CACHE_REFUSAL_ERROR; refusal < CACHE_REFUSAL_COUNT;
         refusal++) {
        if (counters->by_refusal[refusal] > 0) {
            (void)json_object_set_new(counts, cache_refusal_describe(refusal).name,
                admin_u64(counters->by_refusal[refusal]));
        }
    }
    return counts;
}

static json_t *
describe_cache(const struct admin_link *link)
{
    const struct cache_counters *counters = &link->stats.counters.cache;
    const struct cache_stats stats = bridge_cache_stats(link->admin->bridge, link->stats.index);
    return !has_used_cache(link)
               ? json_null()
               : json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "hits",
                     admin_u64(counters->by_use[CACHE_HIT]), "stale",
                     admin_u64(counters->by_use[CACHE_STALE]), "shared",
                     admin_u64(counters->by_use[CACHE_SHARED]), "misses",
                     admin_u64(counters->by_use[CACHE_MISS]), "saved_seconds",
                     admin_seconds(counters->saved_ns), "answers", admin_u64(stats.answers),
                     "bytes", admin_u64(stats.size), "not_stored", describe_not_stored(counters));
}

static bool
has_cache_samples(const struct admin_link *link)
{
    return has_used_cache(link) ||
           cache_is_in_policy(
               rib_policy(bridge_rib(link->admin->bridge), link->stats.index), POLICY_IMPORT);
}

static void
add_cache_uses(struct admin_metrics *metrics, const struct admin_link *link)
{
    for (enum cache_use use = CACHE_MISS; has_cache_samples(link) && use < CACHE_USE_COUNT; use++) {
        admin_metrics_sample(metrics,
            ADMIN_LABELS(
                { "link", link->stats.name }, { "result", span_from_text(cache_use_name(use)) }),
            link->stats.counters.cache.by_use[use]);
    }
}

static void
add_cache_saving(struct admin_metrics *metrics, const struct admin_link *link)
{
    if (has_cache_samples(link)) {
        admin_metrics_seconds(metrics, ADMIN_LABELS({ "link", link->stats.name }),
            (int64_t)link->stats.counters.cache.saved_ns);
    }
}

static void
add_cache_size(struct admin_metrics *metrics, const struct admin_link *link)
{
    if (has_cache_samples(link)) {
        admin_metrics_sample(metrics, ADMIN_LABELS({ "link", link->stats.name }),
            bridge_cache_stats(link->admin->bridge, link->stats.index).size);
    }
}

/* ---- The table ---- */

/* Does not compile if the member has another type. */
#define AT(struct_, member_, type_)                                                                \
    .offset = _Generic(((struct struct_ *)0)->member_, type_ : offsetof(struct struct_, member_))

#define COUNT(member_)   .type = ADMIN_STAT_COUNT, AT(admin_link, member_, uint64_t)
#define FLAG(member_)    .type = ADMIN_STAT_FLAG, AT(admin_link, member_, bool)
#define SECONDS(member_) .type = ADMIN_STAT_SECONDS, AT(admin_link, member_, int64_t)
#define REASONS(member_) .type = ADMIN_STAT_REASONS, AT(admin_link, member_, const uint64_t *)
#define SESSION(member_)                                                                           \
    .type = ADMIN_STAT_COUNT, .in_session = true, AT(link_session_stats, member_, uint64_t)
#define PORT(label_, value_) .by_port = true, .label = (label_), .label_value = (value_)

const struct admin_link_stat admin_link_stats[] = {
    /* Partners */
    { NULL, "mpreg_partner_up", "1 while any bridge of the partner is up.", FLAG(is_up),
        .of_link = true },
    { NULL, "mpreg_partner_state", "mpreg_link_state of the partner's best session.", COUNT(state),
        .of_link = true },
    { NULL, "mpreg_partner_blocked",
        "1 while the partner is blocked on all bridges, or by enabled: false.", FLAG(is_blocked),
        .of_link = true },
    { NULL, "mpreg_partner_bridges", "Bridges of the partner that are up.", COUNT(bridges_up),
        .of_link = true },
    { NULL, "mpreg_partner_availability_ratio",
        "Share of the window in which any sibling could use the link, 0 to 1.", .label = "window",
        .add_samples = add_availability, .of_link = true },

    /* Sessions */
    { NULL, "mpreg_link_up", "1 when the partner's table is complete.", FLAG(is_up) },
    { NULL, "mpreg_link_state",
        "0 down, 1 greeting, 2 syncing, 3 up, 4 draining, 5 suspended, 6 held, 7 disabled, 8 "
        "drained.",
        COUNT(state) },
    { "spare", "mpreg_link_spare",
        "1 for a session of a link with max_bridges whose bridge has left; it may be down.",
        FLAG(stats.is_vacant) },
    { "dials", FLAG(stats.dials) },
    { "session.count", "mpreg_link_sessions_total", "Sessions begun.", SESSION(sessions) },
    { "session.resumes", "mpreg_link_resumes_total", "Connections on which a session continued.",
        SESSION(resumes) },
    { "session.flaps", "mpreg_link_flaps_total",
        "Connections that broke after the greeting, other than by an own stop or a routine cut.",
        SESSION(flaps) },
    { "session.dials", SESSION(dials) },
    { "session.dials_refused", "mpreg_link_dials_refused_total",
        "Dials that reached nobody, or were refused.", SESSION(dials_refused) },
    { "session.stalls", SESSION(stalls) },
    { "session.frames_received", SESSION(frames_received) },
    { "session.frames_refused", SESSION(frames_refused) },
    { "session.sequence_sent", SESSION(sequence_sent) },
    { "session.sequence_acknowledged", SESSION(sequence_acked) },
    { "session.sequence_received", SESSION(sequence_received) },
    { "session.uptime_seconds", "mpreg_link_uptime_seconds",
        "Age of the session; 0 when the link is down.", SECONDS(uptime_ns),
        .zero_if_unknown = true },
    { "session.suspended_seconds_left", SECONDS(suspended_ns) },
    { "session.silent", FLAG(stats.is_silent) },
    { "session.heard_seconds_ago", SECONDS(silence_ns) },
    { "session.rtt_seconds", SECONDS(rtt_ns) },

    /* Health */
    { "health.availability", "mpreg_link_availability_ratio",
        "Share of the window (5m, 1h, 24h) in which the link was up, 0 to 1.", .label = "window",
        .describe = describe_availability, .add_samples = add_availability },
    { NULL, "mpreg_link_rtt_seconds", "Round trips of pings, one in each keepalive.",
        .is_histogram = true, .add_samples = add_round_trips },
    { "health.rtt_smoothed_seconds", "mpreg_link_rtt_smoothed_seconds",
        "Smoothed round trip (RFC 6298).", SECONDS(rtt_smoothed_ns) },
    { "health.rtt_samples", SESSION(health.rtt_count) },
    { "health.clock_offset_seconds", "mpreg_link_clock_offset_seconds",
        "How far the partner's clock is ahead; negative if behind.", SECONDS(clock_offset_ns) },
    { "damping.penalty", COUNT(penalty) },
    { "damping.damped", "mpreg_link_damped",
        "1 while other links are preferred because this one broke too often.", FLAG(stats.damped) },
    { "damping.seconds_left", SECONDS(damped_ns) },
    { NULL, "mpreg_probe_success", "1 when the last probe of a function was answered.",
        .label = "function", .add_samples = add_probe_successes },
    { NULL, "mpreg_probe_seconds", "Duration of the last probe, also of a failed one.",
        .label = "function", .add_samples = add_probe_seconds },
    { "probes", "mpreg_probes_total", "Probes, by result.",
        .label = "function, result: ok, failed, timeout, absent, link_down",
        .describe = describe_probes, .add_samples = add_probe_results },
    { "doubted", "mpreg_link_doubted", "1 while other links are preferred because a probe fails.",
        FLAG(stats.doubted) },

    /* Traffic */
    { "traffic.sent_bytes", "mpreg_link_sent_bytes_total", "Bytes of frames sent, without TLS.",
        SESSION(traffic.bytes_sent) },
    { "traffic.received_bytes", "mpreg_link_received_bytes_total",
        "Bytes of frames received, without TLS.", SESSION(traffic.bytes_received) },
    { "traffic.send_bytes_per_second", SESSION(traffic.send_rate) },
    { "traffic.receive_bytes_per_second", SESSION(traffic.receive_rate) },
    { "traffic.path_bytes_per_second", "mpreg_link_path_bytes_per_second",
        "Measured rate of the path; it carries at least this.", SESSION(traffic.path_rate) },
    { "traffic.window_bytes", SESSION(traffic.window_bytes) },
    { "traffic.queued_bytes", "mpreg_link_queued_bytes", "Bytes of messages that wait to be sent.",
        SESSION(traffic.queued_bytes) },
    { "traffic.queue_delay_seconds", "mpreg_link_queue_delay_seconds",
        "Age of the oldest message that waits to be sent.", SECONDS(queue_delay_ns) },
    { "traffic.message_bytes", "mpreg_link_message_bytes_total",
        "Bytes of messages sent, before compression.", SESSION(traffic.message_bytes) },
    { "traffic.compressed_bytes", "mpreg_link_compressed_bytes_total",
        "Bytes of messages sent, after compression.", SESSION(traffic.compressed_bytes) },
    { "traffic.compression_ratio", "mpreg_link_compression_ratio",
        "Bytes before compression for each byte after it, since the start.",
        .describe = describe_compression, .add_samples = add_compression },
    { "traffic.retransmissions", "mpreg_link_retransmissions_total", "TCP segments sent again.",
        SESSION(traffic.retransmissions) },
    { "traffic.frames_resent", "mpreg_link_frames_resent_total",
        "Frames sent again after a resume.", SESSION(traffic.frames_resent) },
    { "traffic.calls_refused", "mpreg_link_calls_refused_total",
        "Calls refused unexecuted because the link could not carry them in time.",
        SESSION(traffic.calls_refused) },
    { "traffic.messages_expired", "mpreg_link_messages_expired_total",
        "Calls, results and publications dropped from the queue after their deadline.",
        SESSION(traffic.messages_expired) },
    { "socket", .describe = describe_socket },

    /* Functions */
    { "functions.exported", "mpreg_functions",
        "Functions, by port (the cluster or a link) and side.", COUNT(stats.exported),
        PORT("side", "exported"), .add_cluster = add_cluster_functions },
    { "functions.denied", "mpreg_functions", COUNT(stats.export_denied), PORT("side", "denied") },
    { "functions.imported", "mpreg_functions", COUNT(stats.import_accepted),
        PORT("side", "imported") },
    { "functions.rejected", "mpreg_functions", COUNT(stats.import_rejected),
        PORT("side", "rejected") },
    { "functions.damped", "mpreg_functions_damped",
        "Rejected functions of the partner that come and go.", COUNT(stats.import_damped) },
    { "table.bytes", "mpreg_link_table_bytes",
        "Memory for the partner's announcements, as import.limits.bytes counts it.",
        COUNT(stats.table_bytes) },
    { "table.counted", .describe = describe_counted },
    { "table.stale", "mpreg_functions_stale",
        "Imported functions that are unconfirmed: the link is down, or has just returned.",
        COUNT(stats.stale) },
    { "table.stale_seconds_left", SECONDS(stale_ns) },
    { "table.diverged_seconds", "mpreg_link_divergence_seconds",
        "For how long the imported table has differed from the partner's; 0: it does not.",
        SECONDS(diverged_ns), .zero_if_unknown = true },
    { "table.resyncs", "mpreg_link_resyncs_total",
        "How often this side requested the whole table again.", COUNT(stats.counters.resyncs) },
    { "table.refreshed", "mpreg_link_refreshes_total",
        "How often the partner requested the whole table again.", COUNT(stats.counters.refreshed) },
    { "announcements.sent", "mpreg_announcements_total", "Announcements over links.",
        COUNT(stats.counters.announced), PORT("direction", "out") },
    { "announcements.received", "mpreg_announcements_total", COUNT(stats.counters.heard_announced),
        PORT("direction", "in") },
    { "announcements.withdrawn", "mpreg_withdrawals_total", "Withdrawals over links.",
        COUNT(stats.counters.withdrawn), PORT("direction", "out") },
    { "announcements.received_withdrawn", "mpreg_withdrawals_total",
        COUNT(stats.counters.heard_withdrawn), PORT("direction", "in") },
    { "announcements.pauses", "mpreg_link_update_pauses_total",
        "How often the link was not read for a while because of import.limits.updates.",
        COUNT(stats.counters.update_pauses) },
    { "prunes", "mpreg_prunes_total",
        "Functions that callers have lost, by reason. Each sibling counts the same ones.",
        PORT("reason", NULL), REASONS(prunes), .add_cluster = add_cluster_prunes, .of_link = true },
    { NULL, "mpreg_returns_total", "Pruned functions that have come back.", COUNT(returns),
        .of_link = true },
    { "rejects", "mpreg_rejects_total", "Advertisements never let in, by reason.",
        PORT("reason", NULL), REASONS(stats.rejects), .add_cluster = add_cluster_rejects },
    { NULL, "mpreg_policy_hits_total",
        "Functions that a rule decided on since its policy came into use.",
        PORT("policy, direction, rule", NULL), .add_samples = add_hits, .of_link = true },

    /* Calls */
    { "calls", "mpreg_calls_total", "Ended calls over links, by result.",
        PORT("direction, result", NULL), .describe = describe_results, .add_samples = add_results },
    { NULL, "mpreg_call_seconds", "Duration of calls over links.", PORT("direction", NULL),
        .is_histogram = true, .add_samples = add_call_times },
    { "calls.to_link.in_flight", COUNT(stats.counters.to_link.in_flight) },
    { "calls.from_link.in_flight", COUNT(stats.counters.from_link.in_flight) },
    { NULL, "mpreg_calls_in_flight",
        "Open calls of both directions, also those that wait for a connection.", COUNT(in_flight),
        .by_port = true },
    { NULL, "mpreg_calls_held_total",
        "Calls of the partner that waited for their node or the next link.",
        COUNT(stats.counters.calls_held), .by_port = true },
    { NULL, "mpreg_calls_retried_total", "Calls that left this link for another one.",
        COUNT(stats.counters.retried), .by_port = true },
    { NULL, "mpreg_calls_handed_over_total", "Calls handed to another bridge of the cluster.",
        COUNT(stats.counters.handed_over), .by_port = true },
    { NULL, "mpreg_link_calls_cancelled_total", "Calls whose caller gave up.",
        COUNT(stats.counters.calls_cancelled) },
    { NULL, "mpreg_breakers_open", "Circuit breakers that are open, for calls in either direction.",
        .by_port = true, .add_samples = add_open_breakers },
    { NULL, "mpreg_breakers_opened_total", "Circuit breakers that were closed and have opened.",
        COUNT(stats.counters.breakers_opened), .by_port = true },

    /* Cache */
    { "cache", "mpreg_cache_calls_total",
        "Calls of functions with cache: hit, stale, shared or miss.", .label = "result",
        .describe = describe_cache, .add_samples = add_cache_uses, .of_link = true },
    { NULL, "mpreg_cache_saved_seconds_total", "Time that hits and shared calls did not wait.",
        .add_samples = add_cache_saving, .of_link = true },
    { NULL, "mpreg_cache_bytes", "Memory of the stored answers.", .add_samples = add_cache_size,
        .of_link = true },

    /* Topics and services */
    { "topics", "mpreg_publications_total", "Publications that a link has judged, by result.",
        .label = "direction, result", .describe = admin_topics_describe,
        .add_samples = admin_topics_add_results },
    { NULL, "mpreg_publication_bytes_total", "Bytes of the payloads and headers that passed.",
        .label = "direction", .add_samples = admin_topics_add_bytes },
    { NULL, "mpreg_publications_queued_bytes",
        "Publications that wait for the link (export) or the cluster (import).",
        .label = "direction", .add_samples = admin_topics_add_queued },
    { NULL, "mpreg_stream_publications_total",
        "Publications that export rules have accepted and that no longer wait, by outcome.",
        .label = "outcome", .add_samples = admin_topics_add_books },
    { NULL, "mpreg_stream_waiting", "Accepted publications that the partner has not confirmed yet.",
        .add_samples = admin_topics_add_waiting },
    { NULL, "mpreg_stream_oldest_seconds", "The age of the oldest of them.",
        .add_samples = admin_topics_add_oldest },
    { NULL, "mpreg_topics_carrying",
        "1 on the one link of a cluster that imports a federation's publications.",
        .label = "federation", .add_samples = admin_topics_add_carrying },
    { "services", "mpreg_services", "Service records, by result.", .label = "direction, result",
        .describe = admin_services_describe, .add_samples = admin_services_add_counts },
};
const size_t admin_link_stat_count = COUNT_OF(admin_link_stats);
