/* SPDX-License-Identifier: Apache-2.0 */
/* admin_silence_routes.c - /v1/silences, and the requests that add and end a silence. */
#include <inttypes.h>

#include "admin/federation/admin_silences.h"
#include "admin/views/admin_bridge.h"

void
admin_silences_serve(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    admin_reply_json(
        call->response, json_pack("{s:o}", "silences",
                            admin_silences_list(&admin->alerts.silences, call->now.wall)));
}

/* A round of the siblings passes the change on. */
static void
reply_changed(
    struct admin_bridge *admin, const struct admin_call *call, const char *id, bool is_done)
{
    admin_siblings_want_round(&admin->siblings);
    admin_reply_json(call->response,
        is_done
            ? json_pack("{s:o}", "silence", admin_silences_describe(&admin->alerts.silences, id))
            : NULL);
}

/* "orders*" would match only a topic with that very name. */
static bool
has_whole_wildcards(struct span pattern)
{
    for (size_t i = 0; i < pattern.size; i++) {
        bool is_segment = (i == 0 || pattern.data[i - 1] == '.') &&
                          (i + 1 == pattern.size || pattern.data[i + 1] == '.');
        if ((pattern.data[i] == '*' || pattern.data[i] == '#') && !is_segment) {
            return false;
        }
    }
    return true;
}

/* Complete `silence` from its source. false: answered with an error. */
static bool
read_silence(
    const struct admin_bridge *admin, const struct admin_call *call, struct silence *silence)
{
    const struct span link = admin_get_span(silence->source, "link");
    const struct span function = admin_get_span(silence->source, "function");
    const struct span topic = admin_get_span(silence->source, "topic");
    const struct span bridge = admin_get_span(silence->source, "bridge");
    double seconds = json_number_value(json_object_get(silence->source, "seconds"));
    uint32_t session = 0;
    silence->kind = link.size > 0       ? "partner"
                    : function.size > 0 ? "function"
                    : topic.size > 0    ? "topic"
                                        : "bridge";
    silence->name = function.size > 0 ? function : topic.size > 0 ? topic : bridge;
    if ((link.size > 0) + (function.size > 0) + (topic.size > 0) + (bridge.size > 0) != 1 ||
        silence->name.size > SILENCE_TEXT_SIZE_MAX) {
        return admin_reply_error(call->response, 400,
            "give exactly one of link, function, topic and bridge, with a name of up to 255 bytes");
    }
    if (!has_whole_wildcards(topic)) {
        return admin_reply_error(
            call->response, 400, "in a topic, * and # stand for whole segments, as in orders.#");
    }
    if (topic.size == 0 && span_find(silence->name, '*') < silence->name.size) {
        return admin_reply_error(call->response, 400,
            "a silence of a function or bridge takes one exact name, and no pattern");
    }
    if (seconds < 1 || seconds > SILENCE_DAYS_MAX * 86400.0) {
        return admin_reply_error(
            call->response, 400, "a silence must last from 1 second to 30 days");
    }
    silence->until_ms = call->now.wall.ns / (int64_t)MS_NS + (int64_t)(seconds * 1e3);
    /* Siblings may name their links differently, so a link stands for its federation. */
    if (link.size > 0) {
        if (!admin_bridge_find_link(admin, call, link, &session)) {
            return false;
        }
        silence->name = bridge_link_stats(admin->bridge, session_id_link(session)).federation;
    }
    return true;
}

void
admin_silences_serve_add(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    if (json_object_size(admin->alerts.silences.set) >= SILENCES_MAX) {
        admin_reply_error(call->response, 409,
            "there are too many silences; an ended one counts until its time is over");
        return;
    }
    json_t *body = admin_parse(call->request->body);
    struct reason id;
    struct silence silence = { .id = id.text, .source = body };
    reason_set(&id, "%012" PRIx64, runtime_entropy() >> 16);
    if (read_silence(admin, call, &silence)) {
        reply_changed(
            admin, call, id.text, admin_silences_insert(&admin->alerts.silences, &silence));
    }
    json_decref(body);
}

void
admin_silences_serve_end(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    json_t *body = admin_parse(call->request->body);
    const char *id = admin_get_text(body, "id");
    if (json_object_get(admin->alerts.silences.set, id) == NULL) {
        admin_reply_error(
            call->response, 404, "there is no silence with this id; see mpregctl silence");
    } else {
        reply_changed(admin, call, id, admin_silences_cancel(&admin->alerts.silences, id));
    }
    json_decref(body);
}
