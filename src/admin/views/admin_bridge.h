/* SPDX-License-Identifier: Apache-2.0 */
/* admin_bridge.h - the admin interface of mpreg-bridge. admin_bridge_routes.c lists its routes. */
#ifndef ADMIN_VIEWS_ADMIN_BRIDGE_H
#define ADMIN_VIEWS_ADMIN_BRIDGE_H

#include "admin/admin.h"
#include "admin/common/admin_monitor.h"
#include "admin/common/admin_stream.h"
#include "admin/common/history_route.h"
#include "admin/federation/admin_blocks.h"
#include "admin/federation/admin_siblings.h"
#include "admin/federation/admin_unshares.h"
#include "admin/health/admin_alerts.h"
#include "admin/store/backlog_store.h"
#include "admin/views/refused_dials.h"
#include "bridge/bridge.h"
#include "bridge/topics/topics_view.h"
#include "config/config_bridge.h"
#include "config/policy_store.h"

struct admin_state;
struct record;

/* How long a refused certificate holds /readyz/rollout back. A refused bridge dials again after about 30 s. */
#define ADMIN_DISTRUST_NS (60 * SEC_NS)

struct admin_bridge {
    struct admin admin;
    struct bridge *bridge;
    struct span name;
    struct span federation;
    const struct tls_context *tls;      /* NULL: there are no links */
    const struct config_bridge *config; /* in use; or NULL */
    struct policy_store *policies;
    enum policy_deferral deferral; /* for admin_state_start() */
    /* Likewise, by link: its file, if that fails a test or assert. */
    const struct policy_file *const *refused_policies;
    char config_digest[SHA256_TEXT_SIZE + 1]; /* of the text of bridge.yaml that is in use */
    struct admin_history history;
    struct admin_monitor monitor;
    struct admin_alerts alerts;
    struct admin_siblings siblings;
    struct admin_blocks blocks;
    struct admin_unshares unshares;
    struct reason
        last_alert; /* the last TLS alert from a far bridge that dialed; its link is unknown */
    struct instant last_alert_at;
    struct refused_dials refused_dials;
    struct reason last_rejection; /* why the last refused dialer did not begin TLS; or empty */
    struct instant distrusted_until;
    struct admin_state *state; /* or NULL */
    struct record *record;     /* of links and functions; NULL without `state` */
    struct backlog_store backlogs;
};

/* http_config.on_request; the owner is a struct admin_bridge whose `bridge` is set. */
void admin_bridge_serve(
    void *owner, const struct http_request *request, struct http_response *response);

/* The state of a response that goes through the links. */
struct admin_link_stream {
    struct admin_stream stream;
    uint32_t link;
    uint32_t item;           /* within that link */
    uint32_t session_cursor; /* for admin_bridge_each_session() */
};

/* Advance *link to the first existing link at or after it. false: there is none. */
bool admin_bridge_seek_link(const struct admin_bridge *admin, uint32_t *link);

/* A linear search. NULL: the configuration in use has no such link. */
const struct config_link *admin_bridge_link_config(const struct admin_bridge *admin, uint32_t link);

/* The sessions that are in use, link by link. *cursor starts as 0. Returns an id, or SESSION_NONE at the end. */
uint32_t admin_bridge_each_session(const struct admin_bridge *admin, uint32_t *cursor);
#define ADMIN_EACH_SESSION(admin_, id_)                                                            \
    for (uint32_t id_##_cursor = 0, id_;                                                           \
         ((id_) = admin_bridge_each_session(admin_, &id_##_cursor)) != SESSION_NONE;)

/* All sessions that a link has made, also those that are not in use. So their sums never fall. */
static inline uint32_t
admin_bridge_session_after(const struct admin_bridge *admin, uint32_t id)
{
    uint32_t next = session_id(session_id_link(id), session_id_number(id) + 1);
    return bridge_has_session(admin->bridge, next) ? next : SESSION_NONE;
}
#define ADMIN_EACH_SESSION_OF(admin_, link_, id_)                                                  \
    for (uint32_t id_ = (link_); (id_) != SESSION_NONE;                                            \
         (id_) = admin_bridge_session_after(admin_, id_))

/* Whether this link imports the publications of its federation. */
static inline bool
admin_bridge_is_carrying(const struct admin_bridge *admin, uint32_t link)
{
    uint32_t id = bridge_carrying_session(admin->bridge, link);
    return id != SESSION_NONE && session_id_link(id) == link;
}

/* A session that has no bridge, and nothing left of one. */
bool admin_bridge_is_unused(const struct admin_bridge *admin, uint32_t session);

/* A session's name as JSON. */
json_t *admin_bridge_session_name(const struct admin_bridge *admin, uint32_t session);

/* Why the operator lets nothing pass over the link: "blocked", "disabled" or "drained"; else null. */
json_t *admin_bridge_describe_closed(const struct bridge_link_stats *link);

/* The session that a name stands for: "eu~2" itself if the link has made it, else the link's best one. */
uint32_t admin_bridge_named_session(const struct admin_bridge *admin, uint32_t named);

#define ADMIN_ANY_LINK UINT32_MAX

/* Whether a filter of admin_bridge_query_link() includes the session. The name of a link stands for all its sessions. */
static inline bool
admin_bridge_includes(uint32_t named, uint32_t session)
{
    return named == ADMIN_ANY_LINK || named == session || named == session_id_link(session);
}

/* The query's link, as admin_bridge_find_link() finds it, or ADMIN_ANY_LINK if it has none. false: answered with 404. */
MUST_CHECK bool admin_bridge_query_link(
    const struct admin_bridge *admin, const struct admin_call *call, uint32_t *link);

/* The query's `view`: "partners", or by default "sessions". false: answered with 400. */
MUST_CHECK bool admin_bridge_query_view(const struct admin_call *call, bool *is_of_partners);

/* Whether the bridge has its stability record. false: answered with 409. */
MUST_CHECK bool admin_bridge_check_record(
    const struct admin_bridge *admin, const struct admin_call *call);

/* Calls that did not reach their function, or whose answer did not come. */
uint64_t admin_bridge_refused(const struct bridge_call_stats *calls);

const char *admin_bridge_direction(enum policy_direction direction);

/* Of an import that policy accepted: whether it serves its name, and which step of the decision says so. */
void admin_bridge_describe_choice(
    const struct admin_bridge *admin, const struct rib_import *import, json_t *json);
/* Set "share": the calls that an import with this share gets for `classes`, a mask of rib_import.classes. */
struct bridge_call_share;
void admin_bridge_describe_share(struct bridge_call_share share, uint64_t classes, json_t *json);

/* The id for "eu" or "eu~2"; the link may not have made that session. false: there is no such link: answered with 404. */
MUST_CHECK bool admin_bridge_find_link(const struct admin_bridge *admin,
    const struct admin_call *call, struct span name, uint32_t *link);

/* Whether the engine has taken a verb. false: answered with the reason. */
MUST_CHECK bool admin_link_check_taken(const struct admin_call *call, enum link_verb_result result);

/* After each step of the bridge: its numbers for /v1/history, when they are due. */
void admin_bridge_note_history(struct admin_bridge *admin, struct instant now);

/*
 * The ways by which functions of other federations come to us, from the origin to our neighbour, each once. Returns how
 * many; `paths` has room for `path_max`. Their texts live until the next step; `mem` is used meanwhile.
 */
size_t admin_bridge_list_paths(
    const struct admin_bridge *admin, struct mem *mem, struct text_list *paths, size_t path_max);
/* Whether the table is so large that admin_bridge_list_paths() does not look at all of it. */
bool admin_bridge_has_unseen_paths(const struct rib *rib);

/* admin_bridge_monitor.c: after the bridge is there. */
void admin_bridge_begin_monitor(struct admin_bridge *admin);

/* What the history of a link says of the last time, but for the present ten seconds. */
struct admin_link_past {
    uint64_t calls; /* of both directions */
    uint64_t lost;  /* of them: they did not reach their function, or its answer did not come */
};
struct admin_link_past admin_bridge_link_past(
    const struct admin_bridge *admin, uint32_t link, enum link_window window, struct instant now);

/* `last_alert`, if it is of the last minute; else "". */
static inline const char *
admin_bridge_recent_alert(const struct admin_bridge *admin, struct instant now)
{
    return instant_between(admin->last_alert_at, now) < 60 * SEC_NS ? admin->last_alert.text : "";
}

/* Why the policy files were refused. "": they were not, or a later reload of all files was refused and has the present error. */
const char *admin_bridge_policy_refusal(const struct admin_bridge *admin);

/* This bridge or a partner has refused the other's certificate. */
void admin_bridge_note_distrust(struct admin_bridge *admin, struct instant now);

/* Pages of the other files. `self` is a struct admin_bridge. */
void admin_bridge_serve_ready(void *self, const struct admin_call *call);
void admin_bridge_serve_rollout(void *self, const struct admin_call *call);
void admin_bridge_serve_status(void *self, const struct admin_call *call);
void admin_bridge_serve_links(void *self, const struct admin_call *call);
void admin_bridge_serve_functions(void *self, const struct admin_call *call);
void admin_bridge_serve_events(void *self, const struct admin_call *call);
void admin_bridge_serve_stability(void *self, const struct admin_call *call);
void admin_bridge_serve_history(void *self, const struct admin_call *call);
void admin_bridge_serve_paths(void *self, const struct admin_call *call);
void admin_bridge_serve_traces(void *self, const struct admin_call *call);
void admin_bridge_serve_metrics(void *self, const struct admin_call *call);
void admin_link_change(void *self, const struct admin_call *call);
void admin_link_serve(void *self, const struct admin_call *call);

/*
 * The pages about policies: what is in use and was, what another would change, how often each rule decided, why a
 * function is let through or not; and how policies are changed (docs/reference/mpregctl.md has the keys).
 * A change is begun by POST, which answers 202 when nothing speaks against it; how it goes on is told by /v1/policy.
 */

/* Files of one change, and those that one file includes. */
#define ADMIN_POLICY_FILES_MAX RIB_LINKS_MAX

void admin_policy_serve(void *self, const struct admin_call *call);
void admin_policy_serve_versions(void *self, const struct admin_call *call);
void admin_policy_serve_differences(void *self, const struct admin_call *call);
void admin_policy_serve_stats(void *self, const struct admin_call *call);

/* ?link=LINK */
void admin_policy_serve_rules(void *self, const struct admin_call *call);

/* ?function=NAME&link=LINK&direction=export|import; admin_policy_explain.c. */
void admin_policy_serve_explain(void *self, const struct admin_call *call);

/* An item of `differences`, and the member `counts`, of /v1/policy/differences. */
json_t *admin_policy_describe_difference(
    const struct rib_difference *item, enum policy_subject subject);
json_t *admin_policy_describe_counts(const uint64_t counts[RIB_DIFFERENCE_KIND_COUNT]);

/* unshare_routes.c */
void admin_unshares_serve(void *self, const struct admin_call *call);
void admin_unshares_serve_preview(void *self, const struct admin_call *call);
void admin_unshares_serve_change(void *self, const struct admin_call *call);

/* admin_policy_change.c */
void admin_policy_diff(void *self, const struct admin_call *call);
void admin_policy_apply(void *self, const struct admin_call *call);
void admin_policy_reload(void *self, const struct admin_call *call);
void admin_policy_shadow(void *self, const struct admin_call *call);
void admin_policy_confirm(void *self, const struct admin_call *call);
void admin_policy_rollback(void *self, const struct admin_call *call);

/* ---- Events of both sources (admin_event_view.c) ---- */

/* Kinds of the RIB's events come first, then those of the bridge. */
#define ADMIN_EVENT_KIND_COUNT (RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_KIND_COUNT)
extern const char *const admin_event_kinds[ADMIN_EVENT_KIND_COUNT];

/* Lives until the next step. Zeroed: there is none. */
struct admin_event {
    uint32_t kind;
    struct bridge_event is;           /* for an event of the RIB, the members that both have */
    const struct rib_event *function; /* the source: one of these two */
    const struct bridge_event *other;
};

struct admin_event admin_event_of_function(const struct rib_event *event);

/* The events of one kind from new to old, without those of links that were removed. */
struct admin_event admin_event_newest(const struct bridge *bridge, uint32_t kind);
/* The oldest event of this kind and link, if earlier ones were dropped; else its number is 0. */
struct bridge_event admin_event_after_drop(
    const struct bridge *bridge, uint32_t kind, uint32_t session);
struct admin_event admin_event_older(const struct bridge *bridge, const struct admin_event *event);

#endif
