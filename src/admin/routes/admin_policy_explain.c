/* SPDX-License-Identifier: Apache-2.0 */
/* admin_policy_explain.c - why a function, topic or service of the running bridge passes, or does not: rule by rule. */
#include "admin/common/policy_json.h"
#include "admin/views/admin_bridge.h"
#include "base/reason.h"
#include "bridge/cache/cache_view.h"
#include "bridge/rib/rib_classes.h"
#include "bridge/topics/origins/way_views.h"
#include "core/limits.h"
#include "policy/pattern.h"

struct question {
    const struct admin_bridge *admin;
    uint32_t link;
    enum policy_direction direction;
    enum policy_subject about;
    struct span function;             /* or the topic or service */
    struct span path[PATH_COUNT_MAX]; /* of a bare name, the origin first */
    uint32_t path_count;
    uint64_t assume; /* 1: a function that does not exist is judged by its name */
    struct now now;
    const struct policy_yaml *loaded; /* of the link; NULL: it has no policy */
    struct mem mem;
    struct arena arena;
    json_t *list;
    json_t *notes;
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

static void
explain(struct question *question, const struct subject *subject)
{
    const struct policy_json_question asked = { question->loaded, question->about,
        question->direction, subject->in, question->now.wall,
        admin_unshares_of_link(question->admin, session_id_link(question->link)), true };
    json_t *json =
        question->loaded != NULL
            ? policy_json_explain(&asked, &question->arena)
            : json_pack("{s:s,s:s,s:s,s:n,s:b,s:n,s:n,s:n,s:[]}", "action", "reject", "rule",
                  "default", "reason", "the link has no policy: nothing passes", "advertisement",
                  "merge", false, "limits", "weight", "compression", "trace");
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
            question->admin, subject->import, UINT64_C(1) << subject->class_index, json);
    }
    (void)json_array_append_new(question->list, json);
    arena_reset(&question->arena);
}

/* By the name in our cluster, or the one that it leaves under. */
static void
explain_exports(struct question *question)
{
    const struct rib *rib = bridge_rib(question->admin->bridge);
    struct rib_service_view view;
    uint64_t cursor = 0;
    while (rib_each_service(rib, session_id_link(question->link), &cursor, &view)) {
        bool named =
            span_equal(view.facts.identity.name,
                spelling_bare(view.facts.namespace, question->function)) ||
            (view.exported != NULL &&
                span_equal(identity_name(view.exported->out.identity), question->function));
        const struct subject subject = {
            .in = &view.facts,
            .state = view.exported != NULL ? "exported" : "denied",
            .state_reason = view.exported != NULL ? NULL : prune_reason_name(view.reason),
            .state_text = view.exported != NULL ? SPAN_NONE : view.rule_reason,
        };
        if (named) {
            explain(question, &subject);
        }
        if (named && view.exported != NULL && rib_export_is_incomplete(view.exported)) {
            note_many_classes(question, "The function has more classes than its route can list.");
        }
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

static void
explain_imports(struct question *question)
{
    const struct rib *rib = bridge_rib(question->admin->bridge);
    const struct rib_import *import;
    struct spelling_room room;
    const struct span other = spelling_other(rib_namespace(rib), question->function, &room);
    uint64_t cursor = 0;
    while ((import = rib_each_import(rib, question->link, &cursor)) != NULL) {
        if (has_name(import, question->function) || has_name(import, other)) {
            explain_classes(question, import);
        }
    }
}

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

void
admin_policy_serve_explain(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct question question = { .admin = admin, .now = call->now };
    if (!read_question(&question, call)) {
        return;
    }
    const struct policy_file *file =
        policy_store_in_use(admin->policies)->set.of_link[session_id_link(question.link)];
    struct mem policy_mem;
    struct policy_yaml *whole = file == NULL ? NULL : policy_file_open(file, &policy_mem);
    if (file != NULL && whole == NULL) {
        admin_reply_error(call->response, 500, "no memory");
        return;
    }
    question.loaded = whole;
    question.list = json_array();
    question.notes = json_array();
    mem_init(&question.mem, YAML_MEMORY_MAX);
    arena_init(&question.arena, &question.mem);
    if (question.about == POLICY_FUNCTIONS) {
        (question.direction == POLICY_EXPORT ? explain_exports : explain_imports)(&question);
    }
    /* Any topic may be published at any time, so the name need not be known. */
    if (question.about != POLICY_FUNCTIONS ||
        (question.assume == 1 && json_array_size(question.list) == 0)) {
        struct advertisement named = policy_test_advertisement(question.function);
        named.origin = question.path[0];
        named.path = (struct text_list){ question.path, question.path_count };
        if (question.about == POLICY_FUNCTIONS && question.direction == POLICY_EXPORT) {
            named = policy_as_registered(&named, rib_namespace(bridge_rib(admin->bridge)));
        }
        explain(&question,
            &(struct subject){ .in = &named, .state = "absent", .state_reason = "absent" });
        if (bridge_blocks_path(admin->bridge, &named.path)) {
            add_note(&question, "blocked_path",
                &(struct reason){
                    "It does not cross, because its path has a blocked federation." });
        }
    }
    policy_file_close(file, whole);
    arena_destroy(&question.arena);
    if (json_array_size(question.list) == 0) {
        json_decref(question.list);
        json_decref(question.notes);
        admin_reply_error(call->response, 404,
            question.direction == POLICY_EXPORT
                ? "the cluster has no function of this name; for one that does not exist see "
                  "mpregctl policy explain"
                : "the partner announced no function of this name; for one that does not exist see "
                  "mpregctl policy explain");
        return;
    }
    const struct bridge_link_stats session = bridge_session_stats(admin->bridge, question.link);
    admin_reply_json(call->response,
        json_pack("{s:o,s:o,s:o,s:s,s:o,s:o}", policy_subject_noun(question.about),
            admin_text(question.function), "link", admin_bridge_session_name(admin, question.link),
            "link_closed", admin_bridge_describe_closed(&session), "direction",
            admin_bridge_direction(question.direction), "explanations", question.list, "notes",
            question.notes));
}
