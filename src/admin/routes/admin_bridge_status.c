/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge_status.c - /readyz, /v1/status and /v1/links. */
#include "admin/store/admin_state.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/admin_bridge_counters.h"
#include "admin/views/admin_link_stats.h"
#include "bridge/topics/topics_view.h"
#include "config/policy_store.h"
#include "host/system/confinement.h"

/* ---- Readiness ---- */

static json_t *
readiness(const struct admin_bridge *admin)
{
    json_t *reasons =
        json_pack("[s*]", cluster_verdict_reason(cluster_verdict(bridge_member(admin->bridge))));
    if (bridge_is_stopping(admin->bridge)) {
        (void)json_array_append_new(reasons, json_string("the bridge is stopping"));
    }
    if (admin->blocks.is_waiting && !bridge_ready(admin->bridge)) {
        (void)json_array_append_new(
            reasons, json_string("the links wait until the siblings have reported their blocks"));
    }
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        struct reason reason;
        bool stalls = link.state == LINK_UP && link.session->stalls > 0;
        if ((link.state == LINK_UP && !stalls) || link.disabled || link.drained) {
            continue;
        }
        reason_set(&reason, "link '%.*s' is %s", SPAN_ARGS(link.name),
            stalls ? "stalling" : bridge_link_view_name(bridge_link_view(&link)));
        if (stalls || link.session->last_reason[0] != '\0') {
            reason_add(&reason, ": %s", stalls ? LINK_STALL_ADVICE : link.session->last_reason);
        }
        (void)json_array_append_new(reasons, admin_string(reason.text));
    }
    return reasons;
}

void
admin_bridge_serve_ready(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    admin_reply_ready(call->response, bridge_ready(admin->bridge), readiness(admin));
}

/* Only refusals that begin soon after the start concern a rollout. Later ones would make all replicas unready together. */
void
admin_bridge_note_distrust(struct admin_bridge *admin, struct instant now)
{
    if (instant_between(admin->admin.started.mono, now) < 2 * ADMIN_DISTRUST_NS ||
        !instant_reached(admin->distrusted_until, now)) {
        admin->distrusted_until = instant_after(now, ADMIN_DISTRUST_NS);
    }
}

/* Open to everybody, so it names no link. */
void
admin_bridge_serve_rollout(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    const char *reason = NULL;
    if (!cluster_verdict_is_joined(bridge_member(admin->bridge))) {
        reason = cluster_verdict_reason(CLUSTER_LOST);
    } else if (!bridge_ready(admin->bridge) &&
               !instant_reached(admin->distrusted_until, call->now.mono)) {
        reason = "a link is down, and a certificate was refused; run mpregctl doctor";
    } else if (!bridge_has_tried(admin->bridge)) {
        reason = "a link has not been tried yet, or the bridge is stopping";
    } else if (bridge_topics_unready_ns(admin->bridge, call->now.mono) > 0) {
        reason = "for up to 30 s, the servers send some publications only to a sibling";
    }
    admin_reply_ready(call->response, reason == NULL, json_pack("[s*]", reason));
}

/* ---- Status ---- */

static json_t *
describe_confinement(void)
{
    const struct confinement_status *status = confinement_status();
    return json_pack("{s:b,s:b,s:b,s:o}", "enabled", status->is_enabled, "seccomp",
        status->has_seccomp, "landlock", status->has_landlock, "reason",
        admin_string_or_null(status->reason.text));
}

void
admin_bridge_serve_status(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    struct bridge_stats stats = bridge_stats(admin->bridge);
    uint64_t up = 0;
    uint64_t silent = 0;
    uint64_t suspended = 0;
    uint64_t stale = 0;
    uint64_t count = 0;
    for (uint32_t i = 0; i < bridge_link_count(admin->bridge); i++) {
        struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        count += bridge_link_is_there(admin->bridge, i);
        up += link.state == LINK_UP;
        silent += link.is_silent;
        suspended += bridge_link_view(&link) == BRIDGE_LINK_SUSPENDED;
        stale += link.stale;
    }
    json_t *status = admin_identity(&admin->admin, call->now);
    const char *refusal = admin_bridge_policy_refusal(admin);
    if (refusal[0] != '\0') {
        (void)json_object_set_new(status, "reload_refused", admin_string(refusal));
    }
    bool is_deferred =
        admin->policies != NULL && policy_store_status(admin->policies)->deferred_count > 0;
    (void)json_object_set_new(
        status, "config_digest", admin_string_or_null(is_deferred ? "" : admin->config_digest));
    const struct reloader *reloader = admin->admin.reloader;
    (void)json_object_set_new(status, "refused_digest",
        admin_string_or_null(reloader == NULL ? "" : reloader_status(reloader)->refused_digest));
    (void)json_object_set_new(status, "bridge", admin_text(admin->name));
    (void)json_object_set_new(status, "federation", admin_text(admin->federation));
    (void)json_object_set_new(status, "ready", json_boolean(bridge_ready(admin->bridge)));
    (void)json_object_set_new(status, "reasons", readiness(admin));
    /* After a round that lacked memory there is no verdict, but the rest is still true. */
    if (!admin->alerts.findings.shown.is_incomplete) {
        (void)json_object_set_new(status, "verdict", findings_describe_status(admin, call));
    }
    (void)json_object_set_new(
        status, "cluster", admin_cluster(bridge_member(admin->bridge), &stats.member, call->now));
    (void)json_object_set_new(status, "links",
        json_pack("{s:o,s:o,s:o,s:o}", "total", admin_u64(count), "up", admin_u64(up), "silent",
            admin_u64(silent), "suspended", admin_u64(suspended)));
    (void)json_object_set_new(status, "blocked_partners", admin_blocks_describe(&admin->blocks));
    (void)json_object_set_new(status, "block_gaps", json_array()); /* the schema requires it */
    (void)json_object_set_new(
        status, "blocks_unconfirmed_by", admin_blocks_describe_unconfirmed(admin));
    (void)json_object_set_new(status, "last_tls_alert",
        admin_string_or_null(admin_bridge_recent_alert(admin, admin_now(admin).mono)));
    (void)json_object_set_new(status, "functions_offered", admin_u64(stats.functions_offered));
    (void)json_object_set_new(status, "functions_stale", admin_u64(stale));
    (void)json_object_set_new(status, "memory", admin_memory(stats.memory_used, stats.memory_peak));
    (void)json_object_set_new(status, "state", admin_state_describe(admin));
    (void)json_object_set_new(status, "confinement", describe_confinement());
    if (!admin_bridge_counters_add_json(status, &stats.counters)) {
        json_decref(status);
        status = NULL;
    }
    admin_reply_json(call->response, status);
}

/* ---- Links ---- */

static bool
list_link(void *state)
{
    struct admin_link_stream *links = state;
    const struct admin_bridge *admin = links->stream.admin;
    if (!admin_bridge_seek_link(admin, &links->link)) {
        return admin_stream_end_list(&links->stream, json_object());
    }
    const struct admin_link link = admin_link_read(admin, links->link++, links->stream.now);
    admin_stream_add(&links->stream, admin_link_describe(&link));
    return true;
}

static bool
list_session(void *state)
{
    struct admin_link_stream *links = state;
    const struct admin_bridge *admin = links->stream.admin;
    uint32_t id = admin_bridge_each_session(admin, &links->session_cursor);
    if (id == SESSION_NONE) {
        return admin_stream_end_list(&links->stream, json_object());
    }
    const struct admin_link session = admin_session_read(admin, id, links->stream.now);
    admin_stream_add(&links->stream, admin_link_describe(&session));
    return true;
}

void
admin_bridge_serve_links(void *self, const struct admin_call *call)
{
    bool is_of_partners;
    if (!admin_bridge_query_view(call, &is_of_partners)) {
        return;
    }
    admin_stream_list(self, call, sizeof(struct admin_link_stream),
        is_of_partners ? list_link : list_session, "links");
}
