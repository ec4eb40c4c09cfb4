/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_explain.c - `mpregctl policy explain`: which rules of a file are tried for a function, why
 * they do not match, and what becomes of it.
 */
#include <assert.h>
#include <string.h>

#include "admin/common/policy_json.h"
#include "base/arena.h"
#include "config/options.h"
#include "config/policy/policy_test.h"
#include "config/value/suggest.h"
#include "config/value/value.h"
#include "core/limits.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_explanation.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/show/ctl_view.h"
#include "host/loop/log_sink.h"
#include "policy/pattern.h"
#include "policy/policy.h"
#include "policy/policy_attribute.h"

/* ---- A function described on the command line: function=a.b tags=public,stable version=2.1.0, and at= for the time ---- */

struct question {
    enum policy_subject subject;
    struct advertisement in;
    struct span path_slots[2]; /* the path, when only an origin was given */
    struct wall at;
    unsigned given; /* a bit for each key that was */
};

enum key {
    KEY_FUNCTION = POLICY_FUNCTIONS,
    KEY_TOPIC = POLICY_TOPICS,
    KEY_SERVICE = POLICY_SERVICES,
    KEY_FUNCTION_ID,
    KEY_ATTRIBUTES, /* the first of one key for each of policy_attributes */
    KEY_AT = KEY_ATTRIBUTES + POLICY_ATTRIBUTE_COUNT,
    KEY_COUNT,
};

#define ATTRIBUTE_NAME(constant_, key_, ...) #key_,

static const char *const key_names[KEY_COUNT] = { "function", "topic", "service", "function_id",
    POLICY_ATTRIBUTE_TABLE(ATTRIBUTE_NAME) "at" };

static_assert(POLICY_ATTRIBUTE_COUNT == 7,
    "add the attribute to ALLOWED, to this verb's help and to ctl_policy_calls_judge()");

#define ALLOWED                                                                                    \
    "(allowed: function, topic, service, function_id, version, tags, resources, scope, "           \
    "origin, path, spec_digest, at)"

/* KEY_COUNT: none, which was said. */
static enum key
find_key(const struct options *line, const char *name)
{
    struct suggest suggest;
    suggest_init(&suggest, name);
    for (int key = 0; key < KEY_COUNT; key++) {
        if (strcmp(key_names[key], name) == 0) {
            return (enum key)key;
        }
        suggest_offer(&suggest, key_names[key]);
    }
    if (suggest.best != NULL) {
        (void)options_fault(line, "unknown key %s; did you mean '%s'? " ALLOWED,
            value_quote(name).text, suggest.best);
    } else {
        (void)options_fault(line, "unknown key %s " ALLOWED, value_quote(name).text);
    }
    return KEY_COUNT;
}

static int
take_text(const struct options *line, enum key key, struct span text, struct span *into)
{
    const char *fault = text.size == 0              ? "an empty text"
                        : text.size > NAME_SIZE_MAX ? "a text longer than 512 bytes"
                        : !pattern_is_plain(text)
                            ? "a text that is not UTF-8 or has control characters"
                            : NULL;
    *into = text;
    return fault == NULL ? APP_OK : options_fault(line, "%s= has %s", key_names[key], fault);
}

static int
take_list(const struct options *line, enum key key, struct span text, struct arena *arena,
    struct text_list *list)
{
    uint32_t most = policy_attributes[key - KEY_ATTRIBUTES].count_max;
    struct span *items = arena_take(arena, most * sizeof(*items));
    *list = (struct text_list){ .items = items };
    bool more = text.size > 0;
    while (items != NULL && more) {
        size_t size = span_find(text, ',');
        more = size < text.size;
        if (list->count == most) {
            return options_fault(line, "%s= has more than %u items", key_names[key], most);
        }
        if (take_text(line, key, span_part(text, 0, size), &items[list->count]) != APP_OK) {
            return APP_USAGE;
        }
        list->count++;
        text = span_after(text, more ? size + 1 : size);
    }
    return items != NULL ? APP_OK : APP_USAGE;
}

/* Parse the value of an attribute's key. Returns APP_OK or APP_USAGE. */
static int
parse_attribute(const struct options *line, enum key key, const char *value, struct arena *arena,
    struct advertisement *in)
{
    const struct policy_attribute_row *attribute = &policy_attributes[key - KEY_ATTRIBUTES];
    struct span text = span_from_text(value);
    struct text_list texts = { .items = &text, .count = 1 };
    int status = APP_OK;
    if (attribute->is_list) {
        status = take_list(line, key, text, arena, &texts);
    } else if (attribute->syntax == POLICY_SYNTAX_VERSION) {
        status = version_parse(text, &in->identity.version)
                     ? APP_OK
                     : options_fault(line, "version=%s is not a version; write 1.2.3", value);
    } else if (attribute->syntax == POLICY_SYNTAX_SCOPE) {
        status = function_is_scope(text)
                     ? APP_OK
                     : options_fault(line,
                           "scope=%s is not a scope (allowed: local, zone, region, global)", value);
    } else {
        status = take_text(line, key, text, &text);
    }
    policy_attribute_set(attribute, in, texts);
    return status;
}

static int
take_time(const struct options *line, const char *text, struct wall *at)
{
    enum value_result result = value_read_time(text, at);
    if (result != VALUE_OK) {
        struct value_words words = value_explain(VALUE_TIME, result, text);
        return options_fault(line, "at=: %s%s%s", words.message, HINT_GAP(words.hint), words.hint);
    }
    return APP_OK;
}

/*
 * Take one KEY=VALUE; it borrows from `text`, lists live in the arena.
 *
 * Returns APP_OK or APP_USAGE.
 */
static int
take_key(struct question *question, const struct options *line, char *text, struct arena *arena)
{
    struct advertisement *in = &question->in;
    char *value = strchr(text, '=');
    if (value == NULL) {
        return options_fault(line, "%s is not KEY=VALUE", value_quote(text).text);
    }
    *value = '\0';
    value++;
    enum key key = find_key(line, text);
    if (key != KEY_COUNT && (question->given & 1u << key) != 0) {
        return options_fault(line, "%s= is given twice; a list has commas: tags=a,b", text);
    }
    question->given |= 1u << key;
    switch (key) {
    case KEY_FUNCTION:
    case KEY_TOPIC:
    case KEY_SERVICE:
        question->subject = (enum policy_subject)key;
        return take_text(line, key, span_from_text(value), &in->identity.name);
    case KEY_FUNCTION_ID:
        return take_text(line, key, span_from_text(value), &in->identity.function_id);
    case KEY_ATTRIBUTES:
    default: /* the keys of all attributes follow it */
        return parse_attribute(line, key, value, arena, in);
    case KEY_AT:
        return take_time(line, value, &question->at);
    case KEY_COUNT:
        break;
    }
    return APP_USAGE;
}

/* All are there: fill in what follows from them. Returns the same. */
static int
complete_question(struct question *question, const struct options *line)
{
    struct function_identity *identity = &question->in.identity;
    if (identity->name.size == 0) {
        return options_fault(line, "function=NAME is missing; or give topic= or service=");
    }
    unsigned of_sections = 1u << KEY_TOPIC | 1u << KEY_SERVICE;
    unsigned of_all = 1u << KEY_AT | 1u << (KEY_ATTRIBUTES + (unsigned)POLICY_ATTRIBUTE_ORIGIN) |
                      1u << (KEY_ATTRIBUTES + (unsigned)POLICY_ATTRIBUTE_PATH);
    if ((question->given & of_sections) != 0 &&
        (question->given & ~of_all) != 1u << question->subject) {
        return options_fault(line, "only origin=, path= and at= go with topic= or service=");
    }
    if (identity->function_id.size == 0) {
        identity->function_id = identity->name;
    }
    if (!policy_test_complete_path(&question->in, question->path_slots)) {
        return options_fault(line, "path= must begin with origin=; one of them is enough");
    }
    return APP_OK;
}

/* ---- The verb ---- */

struct explaining {
    struct ctl_policy_files *files;
    const char *path;
    const char *direction_name;
    enum policy_direction direction;
    struct question question;
};

/* Whether two explanations have the same decision, rule and resulting name. */
static bool
is_same_result(const json_t *a, const json_t *b)
{
    return ctl_is(a, "action", ctl_text(b, "action")) && ctl_is(a, "rule", ctl_text(b, "rule")) &&
           ctl_is(a, "advertisement.function", ctl_text(b, "advertisement.function"));
}

/* The explanation for the cluster of the options. Without --mpreg it is that for 0.1, with a warning if 0.3 differs. NULL: no memory. */
static json_t *
explain_for_cluster(struct ctl_policy_files *files, const struct policy_json_question *question)
{
    const struct advertisement in = policy_as_registered(question->in, files->cluster.namespace);
    struct policy_json_question qualified = *question;
    qualified.in = &in;
    if (question->subject != POLICY_FUNCTIONS || question->direction != POLICY_EXPORT ||
        in.namespace.size == 0 || !policy_cluster_may_qualify(files->cluster)) {
        return policy_json_explain(question, &files->arena);
    }
    json_t *newer = policy_json_explain(&qualified, &files->arena);
    if (!policy_cluster_may_be_bare(files->cluster) || newer == NULL) {
        return newer;
    }
    json_t *older = policy_json_explain(question, &files->arena);
    if (older != NULL && !is_same_result(older, newer)) {
        const char *name = ctl_text(newer, "advertisement.function");
        (void)fprintf(stderr,
            "warning: this is the result for servers of MPREG 0.1. With 0.3 it is: %s by rule "
            "'%s'%s%s; see --mpreg 0.3\n",
            ctl_text(newer, "action"), ctl_text(newer, "rule"), name[0] == '\0' ? "" : " as ",
            name);
    }
    json_decref(newer);
    return older;
}

/* Warn if the result differs for one of the other federations that the question fits. */
static void
warn_of_other_exporters(struct ctl_policy_files *files, const struct policy_json_question *question,
    struct text_list exporters, const json_t *explanation)
{
    const struct text_list *path = &question->in->path;
    for (uint32_t i = 0; i < exporters.count; i++) {
        struct span slots[2];
        const struct advertisement in =
            policy_test_with_exporter(question->in, exporters.items[i], slots);
        struct policy_json_question other = *question;
        other.in = &in;
        json_t *found = explain_for_cluster(files, &other);
        if (found != NULL && !is_same_result(explanation, found)) {
            (void)fprintf(stderr,
                "warning: this is the result for %.*s. For %.*s it is: %s by rule '%s'; see "
                "origin= and path=\n",
                SPAN_ARGS(path->items[path->count - 1]), SPAN_ARGS(exporters.items[i]),
                ctl_text(found, "action"), ctl_text(found, "rule"));
        }
        json_decref(found);
    }
}

static int
explain(const struct ctl *ctl, struct explaining *explaining)
{
    const struct policy_json_question question = {
        .loaded = ctl_policy_files_load(explaining->files, explaining->path),
        .subject = explaining->question.subject,
        .direction = explaining->direction,
        .in = &explaining->question.in,
        .at = explaining->question.at,
    };
    if (question.loaded == NULL) {
        return ctl_policy_refuse(ctl, &explaining->files->errors);
    }
    const uint32_t asked_count = question.in->path.count;
    const struct text_list others = policy_test_complete_route(&explaining->question.in,
        policy_test_find_exporters(question.loaded, question.subject, question.direction),
        explaining->question.path_slots);
    json_t *explanation = explain_for_cluster(explaining->files, &question);
    if (explanation == NULL) {
        return ctl_fail(ctl, "no memory");
    }
    warn_of_other_exporters(explaining->files, &question, others, explanation);
    /* Scripts get the origin and path that they have asked about, without an assumed federation. */
    (void)json_array_remove(ctl_at(explanation, "advertisement.path"), asked_count);
    if (asked_count == 0) {
        (void)json_string_set(ctl_at(explanation, "advertisement.origin"), "");
    }
    /* Unlike in the bridge's answer, the reason is never null. */
    (void)json_object_set_new(explanation, "reason", json_string(ctl_text(explanation, "reason")));
    (void)json_object_set_new(explanation, "at", json_string(value_write_time(question.at).text));
    return ctl_present(ctl, explanation, NULL, ctl_explanation_print);
}

/* FILE, then the direction, then keys. */
static int
take_argument(void *owner, const struct options *line)
{
    struct explaining *explaining = owner;
    if (line->name != NULL) {
        return ctl_policy_take_cluster(explaining->files, line);
    }
    if (explaining->path == NULL) {
        explaining->path = line->value;
        return APP_OK;
    }
    if (explaining->direction_name != NULL) {
        return take_key(&explaining->question, line, line->value, &explaining->files->arena);
    }
    explaining->direction_name = line->value;
    explaining->direction = strcmp(line->value, "import") == 0 ? POLICY_IMPORT : POLICY_EXPORT;
    if (strcmp(line->value, policy_side_name(POLICY_FUNCTIONS, explaining->direction)) != 0) {
        return options_fault(
            line, "%s is not a direction (allowed: export, import)", value_quote(line->value).text);
    }
    return APP_OK;
}

static int
read_and_explain(struct ctl *ctl, struct ctl_policy_files *files)
{
    struct explaining explaining = { .files = files,
        .question = { .in = policy_test_advertisement(SPAN_NONE), .at = log_sink_now().wall } };
    if (!ctl_read(ctl, take_argument, &explaining)) {
        return ctl->exit_code;
    }
    if (explaining.direction_name == NULL) {
        return options_fault(&ctl->line,
            explaining.path == NULL ? "FILE is missing" : "export or import is missing");
    }
    int code = complete_question(&explaining.question, &ctl->line);
    return code == APP_OK ? explain(ctl, &explaining) : code;
}

int
ctl_policy_explain(struct ctl *ctl)
{
    return ctl_policy_with_files(ctl, read_and_explain);
}
