/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_sources.c - turns requests, changes of policies and reloads into audit records.
 *
 * A reload or a change of policies ends after its request was answered, so the actor of the request is kept until then.
 */
#include "admin/store/admin_state_parts.h"
#include "admin/store/audit.h"
#include "base/hash.h"
#include "base/printable.h"

#define NAME_SHOWN_MAX 200u

static json_t *
text_or_null(struct span text)
{
    return admin_text_or_null(printable_cut(text, NAME_SHOWN_MAX));
}

static void
replace(json_t **kept, json_t *fresh)
{
    json_decref(*kept);
    *kept = fresh;
}

/* For a record or an actor that waits. An incomplete one becomes `false`, so that its record counts as lost. */
static json_t *
keep_or_void(json_t *json)
{
    json = json_memory_keep(json);
    return json != NULL ? json : json_false();
}

/* Takes the record. */
static void
add_record(struct admin_state *state, json_t *record, json_t *actor, struct now now)
{
    if (actor != NULL && json_object_update(record, actor) != 0) {
        replace(&record, NULL);
    }
    audit_take(&state->audit, record, now);
    state->due.ns = 0;
}

/* ---- Policies and reloads ---- */

void
audit_sources_flush(struct admin_state *state, struct now now)
{
    if (state->policy_record != NULL) {
        add_record(state, state->policy_record, state->policy_actor, now);
        state->policy_record = NULL;
        replace(&state->policy_actor, NULL);
    }
}

static const char *
policy_action(enum policy_origin origin)
{
    switch (origin) {
    case POLICY_ORIGIN_APPLY:
        return "policy.apply";
    case POLICY_ORIGIN_ROLLBACK:
        return "policy.rollback";
    case POLICY_ORIGIN_START:
    case POLICY_ORIGIN_FILE:
        break;
    }
    return "policy.reload";
}

/* The record waits, because this may be called from within the request whose actor it needs. */
static void
on_policies(void *owner, const struct policy_store_report *report)
{
    struct admin_state *state = owner;
    bool is_confirmed = strcmp(report->outcome, "confirmed") == 0;
    bool is_reverted = strcmp(report->outcome, "reverted") == 0;
    bool is_answer = is_confirmed || is_reverted;
    audit_sources_flush(state, admin_now(state->admin));
    if (strcmp(report->outcome, "applied") == 0) {
        stored_hold_removed_links(state, report->after);
    }
    stored_policies_note(state, report);
    state->policies_changed = true;
    state->due.ns = 0;
    json_t *lines = json_array();
    json_t *links = report->after == NULL
                        ? NULL
                        : audit_difference_of_policies(lines, report->before, report->after);
    bool is_of_reload =
        !is_answer && state->policy_actor == NULL &&
        reloader_status(state->admin->admin.reloader)->state == RELOADER_PREPARING &&
        strcmp(report->version->author, reloader_status(state->admin->admin.reloader)->author) == 0;
    if (is_of_reload && links == NULL && !json_memory_has_failed()) {
        json_decref(lines);
        return;
    }
    if (is_of_reload) {
        state->policy_actor = json_incref(state->reload_actor);
    }
    state->policy_record = keep_or_void(json_pack("{s:s,s:o?,s:s,s:o,s:o}", "action",
        is_confirmed
            ? "policy.confirm"
            : policy_action(is_reverted ? POLICY_ORIGIN_ROLLBACK : report->version->origin),
        "subject", links, "outcome", report->outcome, "author",
        text_or_null(is_answer ? SPAN_NONE : span_from_text(report->version->author)), "difference",
        lines));
}

static void
on_reload(void *owner)
{
    struct admin_state *state = owner;
    const struct reloader *reloader = state->admin->admin.reloader;
    const struct reloader_status *status = reloader_status(reloader);
    json_t *lines = json_array();
    audit_sources_flush(state, admin_now(state->admin));
    audit_difference_of_keys(lines, reloader_changes(reloader));
    add_record(state,
        json_pack("{s:s,s:s,s:o,s:o,s:o}", "action", "reload", "outcome",
            reloader_outcome_name(status->outcome), "reason",
            text_or_null(span_from_text(status->reason)), "author",
            text_or_null(span_from_text(status->author)), "difference", lines),
        state->reload_actor, admin_now(state->admin));
    replace(&state->reload_actor, NULL);
}

void
audit_sources_attach(struct admin_state *state)
{
    policy_store_observe(state->admin->policies, state, on_policies);
    reloader_observe(state->admin->admin.reloader, state, on_reload);
}

/* ---- Connections ---- */

/* A hash of the certificate and the IP address. A forwarded address has no port. */
static uint64_t
hash_source(const struct link_peer *peer)
{
    const char *address = peer->address;
    bool has_one_colon = strchr(address, ':') == strrchr(address, ':');
    struct hash_key key = { .k0 = 0 };
    key.k0 = hash_bytes(&key, span_from_text(peer->certificate.fingerprint));
    return hash_bytes(&key, span_from(address, strcspn(address, has_one_colon ? ":" : "]")));
}

void
admin_state_note_accepted(void *self, const char *link, const struct link_peer *peer)
{
    struct admin_bridge *admin = self;
    struct admin_state *state = admin->state;
    const struct now now = admin_now(admin);
    uint64_t link_hash = hash_bytes(&(struct hash_key){ .k0 = 0 }, span_from_text(link));
    if (state == NULL || state->disk == NULL ||
        !audit_admits_connection(&state->audit, link_hash, hash_source(peer), now.mono)) {
        return;
    }
    struct reason name;
    struct reason certificate;
    reason_set(&name, "%.*s/%.*s", SPAN_ARGS(peer->federation), SPAN_ARGS(peer->bridge));
    reason_set(&certificate, "serial %s, SHA-256 %s", peer->certificate.serial,
        peer->certificate.fingerprint);
    add_record(state,
        json_pack("{s:s,s:o,s:s,s:o,s:s,s:s}", "action", "connection.accept", "subject",
            admin_string_or_null(link), "outcome", "applied", "certificate",
            admin_string(name.text), "address", peer->address, "reason", certificate.text),
        NULL, now);
}

/* ---- Requests ---- */

static json_t *
describe_actor(const struct admin_call *call)
{
    return json_pack("{s:s?,s:o,s:s?,s:s*}", "token",
        call->token == NULL ? NULL : call->token->name, "certificate",
        text_or_null(call->request->client_name), "address", call->request->peer, "via",
        call->request->via);
}

/* "/v1/links/eu/disable" and "/v1/partners/eu/disable" are link.disable of eu, "/v1/policy/apply" is policy.apply. */
static json_t *
describe_action(const struct http_request *request)
{
    struct span path = printable_cut(request->path, NAME_SHOWN_MAX);
    struct reason action = { "" };
    json_t *subject = NULL;
    json_t *body = request->body.size > HTTP_BODY_SIZE_MAX ? NULL : admin_parse(request->body);
    path = span_after(path, span_starts_with(path, SPAN("/v1/")) ? 4 : 1);
    if (path.size > 0) {
        reason_set(&action, "%.*s", SPAN_ARGS(path));
    }
    bool is_of_partner = span_starts_with(path, SPAN("partners/"));
    if (is_of_partner || span_starts_with(path, SPAN("links/")) ||
        span_starts_with(path, SPAN("siblings/"))) {
        struct span noun = span_part(path, 0, span_find(path, '/') - 1);
        path = span_after(path, noun.size + 2);
        size_t size = span_find(path, '/');
        subject = text_or_null(span_part(path, 0, size));
        noun = is_of_partner ? SPAN("link") : noun;
        reason_set(&action, "%.*s%.*s", SPAN_ARGS(noun), SPAN_ARGS(span_after(path, size)));
    } else if (span_is(path, "alerts/acknowledge")) {
        subject = text_or_null(admin_get_span(body, "alert_id"));
    }
    for (char *slash = strchr(action.text, '/'); slash != NULL; slash = strchr(slash, '/')) {
        *slash = '.';
    }
    json_t *author = text_or_null(admin_get_span(body, "author"));
    json_decref(body);
    return json_pack("{s:o,s:o?,s:o}", "action", admin_string(action.text), "subject", subject,
        "author", author);
}

/* A verb for a partner is recorded under the name of its link, if this bridge has exactly one. */
static void
note_all_bridges(json_t *record, const json_t *answer)
{
    json_t *links = json_object_get(answer, "links");
    if (json_array_size(links) == 1) {
        (void)json_object_set(record, "subject", json_array_get(links, 0));
    }
    (void)json_object_set_new(record, "reason",
        json_sprintf("for partner %s on all bridges", admin_get_text(answer, "federation")));
}

/* A request that is complete with its answer. One that is told to try again is not yet an attempt. */
static void
add_request(struct admin_state *state, const struct admin_call *call, json_t *actor)
{
    const struct http_response *response = call->response;
    json_t *answer = admin_parse(buf_span(response->body));
    if (json_object_get(answer, "retry") == NULL) {
        json_t *record = describe_action(call->request);
        const char *before = admin_get_text(answer, "state_before");
        (void)json_object_set_new(
            record, "outcome", json_string(response->status < 300 ? "applied" : "refused"));
        (void)json_object_set_new(record, "reason", text_or_null(admin_get_span(answer, "error")));
        if (before[0] != '\0') {
            (void)json_object_set_new(
                record, "difference", json_pack("[s+]", "the link was ", before));
        }
        if (json_object_get(answer, "federation") != NULL) {
            note_all_bridges(record, answer);
        }
        if (json_object_get(answer, "silence") != NULL) {
            (void)json_object_update_new(
                record, admin_silences_describe_change(json_object_get(answer, "silence")));
        }
        if (json_object_get(answer, "news") != NULL) {
            (void)json_object_update_new(
                record, admin_unshares_describe_news(json_object_get(answer, "news")));
        }
        add_record(state, record, actor, call->now);
    }
    json_decref(answer);
}

static bool
is_read_only(const struct admin_call *call)
{
    struct span path = call->request->path;
    uint64_t dry_run = 0;
    bool is_reload = span_is(path, "/v1/reload") && call->response->status < 300;
    /* A request that is passed on gets its record at the sibling. */
    bool is_passed_on =
        span_starts_with(path, SPAN("/v1/siblings/")) && call->response->stream != NULL;
    return is_passed_on || span_is(path, "/v1/turn/end") || span_is(path, "/v1/policy/diff") ||
           span_is(path, "/v1/policy/shadow") || span_is(path, "/v1/unshares/preview") ||
           (is_reload && admin_query_number(call, "dry_run", 1, &dry_run) && dry_run == 1);
}

bool
audit_sources_note_request(struct admin_state *state, const struct admin_call *call)
{
    struct span path = call->request->path;
    bool is_accepted = call->response->status < 300;
    /* The monitoring port has no tokens, so its requests are limited too. */
    bool has_right = call->token != NULL && call->token->role == CONFIG_ROLE_CHANGE;
    if (is_read_only(call)) {
        return false;
    }
    if (!has_right && !audit_admits_refusal(&state->audit, call->now.mono)) {
        return is_accepted;
    }
    json_t *actor = describe_actor(call);
    if (is_accepted && span_is(path, "/v1/reload")) {
        replace(&state->reload_actor, keep_or_void(actor));
    } else if (is_accepted && span_starts_with(path, SPAN("/v1/policy/"))) {
        replace(&state->policy_actor, keep_or_void(actor));
        audit_sources_flush(state, call->now);
    } else {
        add_request(state, call, actor);
        json_decref(actor);
    }
    return is_accepted;
}
