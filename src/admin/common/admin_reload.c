/* SPDX-License-Identifier: Apache-2.0 */
/* admin_reload.c - /v1/reload of both programs. POST begins and answers 202; GET tells how it goes on, with each key that changed. */
#include "admin/admin.h"
#include "admin/common/policy_json.h"

/* An empty text stays one. */
static json_t *
text_or_null(const char *text)
{
    return text == NULL ? json_null() : admin_string(text);
}

static json_t *
describe_changes(const struct config_changes *changes)
{
    json_t *list = json_array();
    for (size_t i = 0; i < changes->count; i++) {
        const struct config_change *change = &changes->items[i];
        (void)json_array_append_new(
            list, json_pack("{s:o,s:o,s:o,s:b}", "key", text_or_null(change->key), "before",
                      text_or_null(change->before), "after", text_or_null(change->after),
                      "needs_restart", change->on_reload == YAML_RESTART));
    }
    return list;
}

void
admin_reload_serve(void *self, const struct admin_call *call)
{
    const struct admin *admin = self;
    struct reloader *reloader = admin->reloader;
    const struct reloader_status *status = reloader_status(reloader);
    bool loading = status->state == RELOADER_LOADING;
    admin_reply_json(call->response,
        json_pack("{s:s,s:s,s:s,s:o,s:o,s:o,s:o,s:o}", "program", admin->program, "state",
            reloader_state_name(status->state), "outcome", reloader_outcome_name(status->outcome),
            "author", text_or_null(status->author), "reason", admin_string_or_null(status->reason),
            "changes", loading ? json_null() : describe_changes(reloader_changes(reloader)),
            "faults", loading ? json_null() : policy_json_errors(reloader_errors(reloader)),
            "reloads", admin_counts(status->counts, RELOADER_OUTCOMES, reloader_outcome_name)));
}

void
admin_reload_change(void *self, const struct admin_call *call)
{
    const struct admin *admin = self;
    uint64_t dry_run = 0;
    if (!admin_query_number(call, "dry_run", 1, &dry_run)) {
        return;
    }
    /* An empty body is an empty object. */
    json_t *body = call->request->body.size == 0 ? json_object() : admin_parse(call->request->body);
    const json_t *force = json_object_get(body, "force");
    const json_t *author = json_object_get(body, "author");
    const json_t *workers = json_object_get(body, "workers");
    const struct reloader_request request = {
        .author = admin_get_span(body, "author"),
        .force = json_is_true(force),
        .dry_run = dry_run == 1,
        .replaces_workers = json_is_true(workers),
    };
    if (!json_is_object(body) || (force != NULL && !json_is_boolean(force)) ||
        (author != NULL && !json_is_string(author))) {
        admin_reply_error(call->response, 400,
            "the body must be a JSON object; author is a text, force is true or false");
    } else if (workers != NULL && !json_is_boolean(workers)) {
        admin_reply_error(call->response, 400, "workers must be true or false");
    } else if (reloader_begin(admin->reloader, &request)) {
        call->response->status = 202;
        admin_reply_json(
            call->response, json_pack("{s:s}", "state",
                                reloader_state_name(reloader_status(admin->reloader)->state)));
    } else {
        admin_reply_busy(call->response, "another reload is under way; see /v1/reload");
    }
    json_decref(body);
}
