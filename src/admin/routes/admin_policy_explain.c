/* SPDX-License-Identifier: Apache-2.0 */
/* admin_policy_explain.c - why a function, topic or service of the running bridge passes, or does not: rule by rule. */
#include "admin/common/policy_json.h"
#include "admin/views/admin_bridge.h"
#include "base/reason.h"
#include "bridge/cache/cache_view.h"
#include "bridge/calls/calls_view.h"
#include "bridge/rib/rib_classes.h"
#include "bridge/topics/origins/way_views.h"
#include "core/limits.h"
#include "policy/pattern.h"

/* A share visits each route of its name, so those of many imports are found together. */
#define SHARES_AT_ONCE 128u

struct shares {
    uint32_t count;
    uint64_t route_ids[SHARES_AT_ONCE];
    struct bridge_call_share items[SHARES_AT_ONCE];
};

struct question {
    struct admin_stream stream;
    const struct admin_bridge *admin;
    uint32_t link;
    enum policy_direction direction;
    enum policy_subject about;
    struct span function;             /* or the topic or service */
    struct span path[PATH_COUNT_MAX]; /* of a bare name, the origin first */
    uint32_t path_count;
    uint64_t assume; /* 1: a function that does not exist is judged by its name */
    bool is_known;   /* the tables have the function; else only the name is judged */
    uint64_t cursor; /* in the link's services or imports */
    const struct policy_yaml *loaded; /* of the link, during a step; NULL: it has no policy */
    struct policy_yaml *parsed; /* owned: that of a compacted file, until a reload replaces it */
    uint32_t parsed_number;     /* its rib_policy_number() */
    struct mem parsed_mem;
    struct mem mem;
    struct arena arena; /* for one explanation, like `trace` */
    struct buf trace;
    json_t *notes;
    struct shares shares;
};

/* One class of a function as it came to the policy, and where it stands. */
struct subject {
    const struct advertisement *in;
    uint32_t class_index; /* in the route of `import` */
    const char *state;
    const char *state_reason;        /* NULL: it passes */
    struct span state_text;          /* the reason in words; or empty */
    const struct rib_import *import; /* that policy accepted; NULL: another thing */
};

/* Whether the cache is in effect, and else which end lacks the key. NULL: no end that we know of has it. */
static json_t *
describe_caching(const struct question *question, const struct subject *subject, bool has_rule)
{
    bool is_import = question->direction == POLICY_IMPORT;
    bool has_consent =
        subject->in->cache.is_allowed || (!is_import && subject->in->path.count == 1);
    if (subject->state_reason != NULL || (!has_rule && !subject->in->cache.is_allowed)) {
        return NULL;
    }
    if (!has_rule || !has_consent) {
        return json_pack("{s:s}", "lacks", has_rule ? "partner" : "here");
    }
    if (!is_import) {
        return json_pack("{s:n}", "lacks");
    }
    const struct cache_terms *terms = cache_terms_of(subject->import);
    enum cache_refusal refusal = bridge_cache_refusal(question->admin->bridge, subject->import);
    const struct cache_refusal_words words = cache_refusal_describe(refusal);
    return json_pack("{s:n,s:o,s:o,s:o*}", "lacks", "for_seconds",
        admin_seconds(terms->for_ms * MS_NS), "stale_seconds",
        admin_seconds(terms->stale_ms * MS_NS), "not_stored",
        refusal == CACHE_REFUSAL_NONE
            ? NULL
            : json_pack("{s:s,s:s}", "reason", words.name, "text", words.text));
}

static void
add_note(struct question *question, const char *id, const struct reason *text)
{
    json_t *note = json_pack("{s:s,s:o}", "id", id, "text", admin_text(span_from_text(text->text)));
    for (size_t i = 0; i < json_array_size(question->notes); i++) {
        if (json_equal(note, json_array_get(question->notes, i))) {
            json_decref(note);
            return;
        }
    }
    (void)json_array_append_new(question->notes, note);
}

static void
note_many_classes(struct question *question, const char *finding)
{
    struct reason text;
    reason_set(&text,
        "%s Further classes get no calls under a policy that tests classes, and further origins "
        "only if they have a listed class.",
        finding);
    add_note(question, "many_classes", &text);
}

static struct bridge_call_share
share_of(struct question *question, const struct rib_import *import)
{
    struct shares *shares = &question->shares;
    for (uint32_t i = 0; i < shares->count; i++) {
        if (shares->route_ids[i] == import->route_id) {
            return shares->items[i];
        }
    }
    /* This one, and those of its name that the next steps will explain. */
    const struct bridge *bridge = question->admin->bridge;
    const struct span name = identity_name(import->out.identity);
    const struct rib_import *imports[SHARES_AT_ONCE];
    uint64_t cursor = question->cursor;
    shares->count = 0;
    while (import != NULL && shares->count < SHARES_AT_ONCE) {
        const bool is_candidate = import->state == RIB_IMPORT_CANDIDATE;
        if (shares->count == 0 ||
            (is_candidate && span_equal(identity_name(import->out.identity), name))) {
            shares->route_ids[shares->count] = import->route_id;
            imports[shares->count++] = import;
        }
        import = is_candidate && import->next_part != NULL
                     ? import->next_part
                     : rib_each_import(bridge_rib(bridge), question->link, &cursor);
    }
    bridge_call_shares(bridge, imports, shares->count, shares->items);
    return shares->items[0];
}

static void
explain(struct question *question, const struct subject *subject)
{
    const struct policy_json_question asked = { question->loaded, question->about,
        question->direction, subject->in, question->stream.now.wall,
        admin_unshares_of_link(question->admin, session_id_link(question->link)), true };
    json_t *json = question->loaded != NULL
                       ? policy_json_explain_apart(&asked, &question->arena, &question->trace)
                       : json_pack("{s:s,s:s,s:s,s:n,s:b,s:n,s:n,s:n}", "action", "reject", "rule",
                             "default", "reason", "the link has no policy: nothing passes",
                             "advertisement", "merge", false, "limits", "weight", "compression");
    if (question->about == POLICY_FUNCTIONS) {
        (void)json_object_set_new(json, "state", json_string(subject->state));
        (void)json_object_set_new(
            json, "state_reason", admin_string_or_null(subject->state_reason));
        (void)json_object_set_new(json, "state_text", admin_text_or_null(subject->state_text));
        (void)json_object_set_new(json, "in", policy_json_advertisement(subject->in));
        (void)json_object_set_new(
            json, "spec_digest", admin_text_or_null(subject->in->spec_digest));
        json_t *caching =
            describe_caching(question, subject, json_object_get(json, "cache") != NULL);
        if (caching != NULL) {
            (void)json_object_set_new(json, "caching", caching);
        }
    } else {
        (void)json_object_set_new(json, "origin", admin_text(subject->in->origin));
        (void)json_object_set_new(json, "path", admin_texts(&subject->in->path));
    }
    if (subject->import != NULL) {
        admin_bridge_describe_choice(question->admin, subject->import, json);
        admin_bridge_describe_share(
            share_of(question, subject->import), UINT64_C(1) << subject->class_index, json);
    }
    struct json_writer *out = &question->stream.json;
    json_begin_object(out);
    admin_stream_add_members(&question->stream, json);
    json_put_raw(out, "trace",
        question->loaded != NULL && question->trace.size > 0 ? buf_span(&question->trace)
                                                             : SPAN("[]"));
    json_end_object(out);
    out->buf->overflowed |= question->trace.overflowed;
    arena_reset(&question->arena);
}

static void
explain_export(struct question *question, const struct rib_service_view *view)
{
    const struct subject subject = {
        .in = &view->facts,
        .state = view->exported != NULL ? "exported" : "denied",
        .state_reason = view->exported != NULL ? NULL : prune_reason_name(view->reason),
        .state_text = view->exported != NULL ? SPAN_NONE : view->rule_reason,
    };
    explain(question, &subject);
    if (view->exported != NULL && rib_export_is_incomplete(view->exported)) {
        note_many_classes(question, "The function has more classes than its route can list.");
    }
}

static bool
has_name(const struct rib_import *import, struct span name)
{
    bool found = span_equal(identity_name(import->in.identity), name);
    for (; import != NULL && import->state == RIB_IMPORT_CANDIDATE; import = import->next_part) {
        found = found || span_equal(identity_name(import->out.identity), name);
    }
    return found;
}

static void
explain_classes(struct question *question, const struct rib_import *import)
{
    const struct advertisement in = rib_import_announced(import);
    bool is_accepted = import->state == RIB_IMPORT_CANDIDATE;
    enum prune_reason reason = is_accepted ? PRUNE_POLICY_REJECTED : import->reason;
    struct provider_classes classes;
    provider_classes_begin(&classes, &in);
    do {
        const struct rib_import *part = is_accepted ? import : NULL;
        while (part != NULL && (part->classes >> classes.index & 1) == 0) {
            part = part->next_part;
        }
        const struct subject subject = {
            .in = &classes.one,
            .state = part != NULL ? "imported" : "rejected",
            .state_reason = part != NULL ? NULL : prune_reason_name(reason),
            .state_text = is_accepted || in.has_classes ? SPAN_NONE : import->rule_reason,
            .import = part,
            .class_index = classes.index,
        };
        explain(question, &subject);
    } while (provider_classes_next(&classes));
    if (classes.index + 1 == PROVIDER_CLASSES_MAX) {
        note_many_classes(question, "The route lists 64 classes, which is its limit.");
    }
}

/* One version of the function, or one route of it. */
struct entry {
    const struct rib_import *import; /* NULL: it is an export */
    struct rib_service_view view;
};

/* false: the link has no further one. */
static bool
find_entry(const struct question *question, uint64_t *cursor, struct entry *entry)
{
    const struct rib *rib = bridge_rib(question->admin->bridge);
    entry->import = NULL;
    if (question->direction == POLICY_EXPORT) {
        return rib_each_service_named(
            rib, session_id_link(question->link), question->function, cursor, &entry->view);
    }
    struct spelling_room room;
    const struct span other = spelling_other(rib_namespace(rib), question->function, &room);
    do {
        entry->import = rib_each_import(rib, question->link, cursor);
    } while (entry->import != NULL && !has_name(entry->import, question->function) &&
             !has_name(entry->import, other));
    return entry->import != NULL;
}

static void
explain_name(struct question *question)
{
    struct bridge *bridge = question->admin->bridge;
    struct advertisement named = policy_test_advertisement(question->function);
    named.origin = question->path[0];
    named.path = (struct text_list){ question->path, question->path_count };
    if (question->about == POLICY_FUNCTIONS && question->direction == POLICY_EXPORT) {
        named = policy_as_registered(&named, rib_namespace(bridge_rib(bridge)));
    }
    explain(
        question, &(struct subject){ .in = &named, .state = "absent", .state_reason = "absent" });
    if (bridge_blocks_path(bridge, &named.path)) {
        add_note(question, "blocked_path",
            &(struct reason){ "It does not cross, because its path has a blocked federation." });
    }
}

/* Set `loaded`. A reload between two steps may have freed the policy in use. false: no memory. */
static bool
open_policy(struct question *question)
{
    const uint32_t link = session_id_link(question->link);
    const uint32_t number = rib_policy_number(bridge_rib(question->admin->bridge), link);
    if (question->parsed != NULL && question->parsed_number != number) {
        policy_yaml_free(question->parsed);
        question->parsed = NULL;
    }
    question->parsed_number = number;
    const struct policy_file *file =
        policy_store_in_use(question->admin->policies)->set.of_link[link];
    struct policy_yaml *whole = question->parsed;
    if (whole == NULL && file != NULL) {
        whole = policy_file_open(file, &question->parsed_mem);
        question->parsed = whole == file->loaded ? NULL : whole;
    }
    question->loaded = whole;
    return whole != NULL || file == NULL;
}

/* Explain one entry. */
static bool
step(void *state)
{
    struct question *question = state;
    const struct bridge *bridge = question->admin->bridge;
    struct entry entry;
    if (bridge_link_is_there(bridge, session_id_link(question->link)) &&
        bridge_has_session(bridge, question->link)) {
        if (!open_policy(question)) {
            admin_stream_add(&question->stream, NULL);
        } else if (!question->is_known) {
            explain_name(question);
        } else if (find_entry(question, &question->cursor, &entry)) {
            if (entry.import != NULL) {
                explain_classes(question, entry.import);
            } else {
                explain_export(question, &entry.view);
            }
            return true;
        }
    }
    return admin_stream_end_list(&question->stream, json_pack("{s:O}", "notes", question->notes));
}

static void
release(void *state)
{
    struct question *question = state;
    if (question->parsed != NULL) {
        policy_yaml_free(question->parsed);
    }
    buf_destroy(&question->trace);
    arena_destroy(&question->arena);
    json_decref(question->notes);
}

/* ---- The request ---- */

/* Append a federation to the path. false: answered with 400. */
static bool
add_to_path(struct question *question, const struct admin_call *call, struct span federation)
{
    const struct text_list passed = { question->path, question->path_count };
    if (federation.size == 0 || !pattern_is_plain(federation) || passed.count == PATH_COUNT_MAX ||
        text_list_has(&passed, federation)) {
        return admin_reply_error(call->response, 400,
            "a path has each federation once, with commas between, and the origin first; it has at "
            "most 32");
    }
    question->path[question->path_count++] = federation;
    return true;
}

/* The path always ends with the federation that exports, so the asker may leave that one out. false: answered with 400. */
static bool
read_path(struct question *question, const struct admin_call *call)
{
    const struct admin_bridge *admin = question->admin;
    const struct span last = question->direction == POLICY_EXPORT
                                 ? admin->federation
                                 : bridge_session_stats(admin->bridge, question->link).federation;
    struct span origin = SPAN_NONE;
    struct span rest = SPAN_NONE;
    const bool has_origin = admin_query(call, "origin", &origin);
    const bool has_path = admin_query(call, "path", &rest);
    if (question->about == POLICY_FUNCTIONS && (has_origin || has_path)) {
        return admin_reply_error(call->response, 400,
            "origin and path go with a topic or service; a function is explained with the "
            "paths that it has");
    }
    if (!has_path && has_origin && !add_to_path(question, call, origin)) {
        return false;
    }
    for (bool has_more = has_path; has_more;) {
        const size_t size = span_find(rest, ',');
        has_more = size < rest.size;
        if (!add_to_path(question, call, span_part(rest, 0, size))) {
            return false;
        }
        rest = span_after(rest, has_more ? size + 1 : size);
    }
    if (has_origin && !span_equal(origin, question->path[0])) {
        return admin_reply_error(
            call->response, 400, "the path must begin with the origin; one of them is enough");
    }
    return (question->path_count > 0 &&
               span_equal(question->path[question->path_count - 1], last)) ||
           add_to_path(question, call, last);
}

static bool
read_question(struct question *question, const struct admin_call *call)
{
    struct span direction;
    while (question->about < POLICY_SUBJECT_COUNT &&
           !admin_query(call, policy_subject_noun(question->about), &question->function)) {
        question->about++;
    }
    if (question->about == POLICY_SUBJECT_COUNT) {
        return admin_reply_error(call->response, 400,
            "function is missing; add function=NAME, topic=NAME or service=NAME");
    }
    bool asked = admin_query(call, "direction", &direction);
    bool is_import = asked && span_is(direction, "import");
    if (!is_import && !(asked && span_is(direction, "export"))) {
        return admin_reply_error(
            call->response, 400, "direction must be export or import; add direction=export");
    }
    question->direction = is_import ? POLICY_IMPORT : POLICY_EXPORT;
    if (!admin_bridge_query_link(question->admin, call, &question->link)) {
        return false;
    }
    if (question->link == ADMIN_ANY_LINK) {
        return admin_reply_error(
            call->response, 400, "link is missing; add link=NAME; see mpregctl links or /v1/links");
    }
    question->link = admin_bridge_named_session(question->admin, question->link);
    return admin_query_number(call, "assume", 1, &question->assume) && read_path(question, call);
}

static void
begin_answer(const struct question *asked, const struct admin_call *call)
{
    const struct admin_bridge *admin = asked->admin;
    struct question *question = admin_stream_create(admin, call, sizeof(*question), step);
    if (question == NULL) {
        return;
    }
    const struct admin_stream stream = question->stream;
    *question = *asked;
    question->stream = stream;
    question->stream.release = release;
    question->function = admin_stream_copy(&question->stream, asked->function);
    for (uint32_t i = 0; i < asked->path_count; i++) {
        question->path[i] = admin_stream_copy(&question->stream, asked->path[i]);
    }
    question->notes = json_array();
    mem_init(&question->mem, YAML_MEMORY_MAX);
    arena_init(&question->arena, &question->mem);
    buf_init(&question->trace, &question->mem, YAML_MEMORY_MAX);
    const struct bridge_link_stats session = bridge_session_stats(admin->bridge, asked->link);
    admin_stream_begin_list(&question->stream,
        json_pack("{s:o,s:o,s:o,s:s}", policy_subject_noun(asked->about),
            admin_text(asked->function), "link", admin_bridge_session_name(admin, asked->link),
            "link_closed", admin_bridge_describe_closed(&session), "direction",
            admin_bridge_direction(asked->direction)),
        "explanations");
}

void
admin_policy_serve_explain(void *self, const struct admin_call *call)
{
    struct question question = { .admin = self };
    if (!read_question(&question, call)) {
        return;
    }
    struct entry entry;
    uint64_t cursor = 0;
    question.is_known =
        question.about == POLICY_FUNCTIONS && find_entry(&question, &cursor, &entry);
    /* Any topic may be published at any time, so its name need not be known. */
    if (question.is_known || question.about != POLICY_FUNCTIONS || question.assume == 1) {
        begin_answer(&question, call);
        return;
    }
    admin_reply_error(call->response, 404,
        question.direction == POLICY_EXPORT
            ? "the cluster has no function of this name; for one that does not exist see "
              "mpregctl policy explain"
            : "the partner announced no function of this name; for one that does not exist see "
              "mpregctl policy explain");
}
