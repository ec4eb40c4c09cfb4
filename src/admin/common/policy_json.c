/* SPDX-License-Identifier: Apache-2.0 */
/* policy_json.c - errors, advertisements and explanations as JSON. */
#include "admin/common/policy_json.h"

#include <assert.h>
#include <string.h>

#include "admin/common/admin_json.h"
#include "admin/common/unshares_json.h"
#include "config/value/value.h"
#include "core/json/json_put.h"

static json_t *
list_errors(const struct yaml_errors *errors, enum yaml_severity severity)
{
    json_t *list = json_array();
    for (size_t i = 0; i < errors->count; i++) {
        const struct yaml_error *error = &errors->list[i];
        if (error->severity == severity) {
            (void)json_array_append_new(
                list, json_pack("{s:s,s:i,s:i,s:s,s:s}", "file", error->place.file, "line",
                          (int)error->place.line, "column", (int)error->place.column, "message",
                          error->message, "hint", error->hint));
        }
    }
    return list;
}

json_t *
policy_json_errors(struct yaml_errors *errors)
{
    yaml_errors_sort(errors);
    return json_pack("{s:o,s:o}", "errors", list_errors(errors, YAML_ERROR), "warnings",
        list_errors(errors, YAML_WARNING));
}

json_t *
policy_json_advertisement(const struct advertisement *out)
{
    json_t *json = json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:I,s:I}", "function",
        admin_text(out->identity.name), "function_id", admin_text(out->identity.function_id),
        "version", admin_text(out->identity.version_text), "tags", admin_texts(&out->tags),
        "resources", admin_texts(&out->resources), "scope", admin_text(out->scope), "origin",
        admin_text(out->origin), "path", admin_texts(&out->path), "cost", (json_int_t)out->cost,
        "preference", (json_int_t)out->preference);
    json_t *ttl = out->ttl_ns == UINT64_MAX ? json_null() : json_real((double)out->ttl_ns / 1e9);
    (void)json_object_set_new(json, "ttl_seconds", ttl);
    return json;
}

json_t *
policy_json_rule(const struct policy_rule_summary *rule)
{
    return json_pack("{s:s,s:s,s:o,s:o,s:s,s:o,s:o,s:o}", "section",
        policy_subject_name(rule->subject), "direction",
        policy_side_name(POLICY_FUNCTIONS, rule->direction), "rule", admin_text(rule->id), "match",
        admin_text(rule->match), "action", rule->action == POLICY_ACCEPT ? "accept" : "reject",
        "rename", admin_text_or_null(rule->rename), "options", admin_text_or_null(rule->options),
        "reason", admin_text_or_null(rule->reason));
}

static json_t *
count_or_null(uint64_t count)
{
    return count == 0 ? json_null() : json_integer((json_int_t)count);
}

/* The actions of the rule that has decided. Those of a reject are empty. */
struct decided {
    const struct policy_actions *actions;
    enum policy_subject subject;
    enum policy_direction direction;
    bool is_called; /* a function was accepted */
};

static json_t *
describe_merge(const struct decided *by)
{
    return json_boolean(by->is_called && by->actions->merge);
}

static json_t *
describe_compression(const struct decided *by)
{
    return by->is_called ? json_string(by->actions->uncompressed ? "off" : "auto") : json_null();
}

/* A limit that is not set becomes null. */
static json_t *
describe_limits(const struct decided *by)
{
    const struct policy_call_limits *limits = &by->actions->limits;
    if (!policy_actions_have(by->actions, POLICY_ACTION_LIMITS)) {
        return json_null();
    }
    struct rate rate = { .count = limits->rate, .period_ns = limits->rate_per_ns };
    json_t *json = json_object();
    (void)json_object_set_new(
        json, "rate", rate.count == 0 ? json_null() : json_string(value_write_rate(&rate).text));
    (void)json_object_set_new(json, "burst", count_or_null(limits->burst));
    if (by->subject == POLICY_TOPICS) {
        (void)json_object_set_new(json, "size_bytes", count_or_null(limits->args_size));
        return json;
    }
    (void)json_object_set_new(json, "in_flight", count_or_null(limits->in_flight));
    (void)json_object_set_new(json, "timeout_seconds",
        limits->timeout_ns == 0 ? json_null() : json_real((double)limits->timeout_ns / 1e9));
    (void)json_object_set_new(json, "args_bytes", count_or_null(limits->args_size));
    (void)json_object_set_new(json, "result_bytes", count_or_null(limits->result_size));
    return json;
}

static json_t *
describe_keep(const struct decided *by)
{
    const struct policy_keep *keep = &by->actions->keep;
    const struct rate rate = { .count = keep->rate, .period_ns = keep->rate_per_ns };
    return !policy_actions_have(by->actions, POLICY_ACTION_KEEP)
               ? NULL
               : json_pack("{s:f,s:o,s:o}", "for_seconds", (double)keep->for_ns / 1e9, "size_bytes",
                     count_or_null(keep->size), "rate",
                     rate.count == 0 ? json_null() : json_string(value_write_rate(&rate).text));
}

/* One topic is a string. */
static json_t *
describe_purge_topics(const struct text_list *topics)
{
    return topics->count == 0   ? json_null()
           : topics->count == 1 ? admin_text(topics->items[0])
                                : admin_texts(topics);
}

static json_t *
describe_cache(const struct decided *by)
{
    const struct policy_cache *cache = &by->actions->cache;
    return !policy_actions_have(by->actions, POLICY_ACTION_CACHE)
               ? NULL
               : json_pack("{s:f,s:f,s:o,s:o}", "for_seconds", cache->terms.for_ms / 1e3,
                     "stale_seconds", cache->terms.stale_ms / 1e3, "size_bytes",
                     count_or_null(by->direction == POLICY_IMPORT ? cache->size : 0), "purge_on",
                     describe_purge_topics(&cache->purge_on));
}

static json_t *
describe_origin_header(const struct decided *by)
{
    return by->actions->origin_header.size == 0 ? NULL : admin_text(by->actions->origin_header);
}

/* Add a member for each action, under its key. A function that returns NULL omits the member. */
static void
add_actions(json_t *json, const struct decided *by)
{
    static const struct {
        enum policy_action_key action;
        json_t *(*describe)(const struct decided *by);
    } members[] = {
        { POLICY_ACTION_MERGE, describe_merge },
        { POLICY_ACTION_COMPRESSION, describe_compression },
        { POLICY_ACTION_LIMITS, describe_limits },
        { POLICY_ACTION_KEEP, describe_keep },
        { POLICY_ACTION_ORIGIN_HEADER, describe_origin_header },
        { POLICY_ACTION_CACHE, describe_cache },
        { POLICY_ACTION_REPLIES, NULL }, /* it is a member of "advertisement" */
        { POLICY_ACTION_RETRY, NULL },
    };
    static_assert(COUNT_OF(members) == POLICY_ACTION_COUNT, "each action needs a row here");
    for (size_t i = 0; i < COUNT_OF(members); i++) {
        json_t *value = members[i].describe == NULL ? NULL : members[i].describe(by);
        if (value != NULL) {
            (void)json_object_set_new(json, policy_action_rows[members[i].action].key, value);
        }
    }
}

/* Make the copies of stored unshares in `source` match at no time, as they do in `section`. false: no memory. */
static bool
skip_copies(const struct policy *section, struct policy_source *source,
    enum policy_direction direction, struct arena *arena)
{
    const uint32_t count = source->rule_count[direction];
    struct policy_rule_source *rules = NULL; /* a copy, since the first that is skipped */
    for (uint32_t i = 0; i < count; i++) {
        if (!policy_rule_is_skipped(section, direction, i)) {
            continue;
        }
        if (rules == NULL) {
            rules = arena_take(arena, count * sizeof(*rules));
            if (rules == NULL) {
                return false;
            }
            source->rules[direction] =
                memcpy(rules, source->rules[direction], count * sizeof(*rules));
        }
        rules[i].has_valid_until = true;
        rules[i].valid_until = POLICY_VALID_FROM_EVER;
    }
    return true;
}

static void
write_trace(struct buf *out, const struct policy *section, const struct policy_source *source,
    enum policy_direction direction, const struct policy_explanation *explanation)
{
    struct json_writer trace = json_write_anew(out);
    json_begin_array(&trace);
    for (uint32_t i = 0; i < explanation->step_count; i++) {
        const struct policy_step *step = &explanation->steps[i];
        const struct policy_rule_source *rule = &source->rules[direction][step->rule];
        if (policy_rule_is_skipped(section, direction, step->rule)) {
            continue;
        }
        const char *condition = step->failed_on == POLICY_CONDITION_FUNCTION
                                    ? policy_subject_noun(source->subject)
                                    : policy_condition_name(step->failed_on);
        bool matched = step->failed_on == POLICY_CONDITION_NONE;
        json_begin_object(&trace);
        json_put_string(&trace, "rule", rule->id);
        json_put_text(&trace, "file", rule->file);
        json_put_u64(&trace, "line", rule->line);
        json_put_bool(&trace, "matched", matched);
        json_put_optional(&trace, "failed_on", matched ? SPAN_NONE : span_from_text(condition));
        json_put_optional(&trace, "item", step->item);
        json_end_object(&trace);
    }
    json_end_array(&trace);
}

static json_t *
explain(const struct policy_json_question *question, const struct policy *section,
    struct arena *arena, struct buf *trace)
{
    const enum policy_subject subject = question->subject;
    const enum policy_direction direction = question->direction;
    struct policy_source source = *policy_source_section(&question->loaded->source, subject);
    struct policy_explanation explanation;
    struct policy_verdict verdict;
    if (policy_evaluate(section, direction, question->in, question->at, arena, &verdict) ==
            POLICY_OUT_OF_MEMORY ||
        !skip_copies(section, &source, direction, arena) ||
        !policy_explain(&source, direction, question->in, question->at, arena, &explanation)) {
        return NULL;
    }
    const json_t *unshare = verdict.rule != POLICY_NO_RULE
                                ? NULL
                                : json_object_getn(question->unshares,
                                      (const char *)verdict.rule_id.data, verdict.rule_id.size);
    const struct reason author = unshare_describe_author(unshare);
    CHECK(explanation.rule == verdict.rule || unshare != NULL ||
          span_is(verdict.rule_id, POLICY_RESERVED_ID));
    verdict.reason = unshare == NULL ? verdict.reason : span_from_text(author.text);
    bool accepted = verdict.action == POLICY_ACCEPT;
    bool is_called = accepted && subject == POLICY_FUNCTIONS;
    json_t *out = is_called  ? policy_json_advertisement(&verdict.out)
                  : accepted ? json_pack("{s:o,s:o*}", policy_subject_noun(subject),
                                   admin_text(verdict.out.identity.name), "replies",
                                   subject == POLICY_TOPICS ? json_boolean(verdict.replies) : NULL)
                             : json_null();
    json_t *json = json_pack("{s:s,s:o,s:o,s:o,s:o}", "action", accepted ? "accept" : "reject",
        "rule", admin_text(verdict.rule_id), "reason", admin_text_or_null(verdict.reason),
        "advertisement", out, "weight",
        is_called && direction == POLICY_IMPORT ? json_integer(verdict.weight) : json_null());
    static const struct policy_actions none = { .present = 0 };
    add_actions(json, &(const struct decided){
                          accepted ? policy_rule_actions(section, direction, verdict.rule) : &none,
                          subject, direction, is_called });
    write_trace(trace, section, &source, direction, &explanation);
    return json;
}

json_t *
policy_json_explain_apart(
    const struct policy_json_question *question, struct arena *arena, struct buf *trace)
{
    struct policy_overlay *overlay;
    struct policy *policy = NULL;
    json_t *json = unshares_create_overlay(question->unshares, arena->mem, &overlay) &&
                           policy_overlay_apply(overlay,
                               question->is_of_bridge ? question->loaded->policy
                                                      : policy_yaml_judged(question->loaded),
                               &policy)
                       ? explain(question, policy_section(policy, question->subject), arena, trace)
                       : NULL;
    policy_unref(policy);
    policy_overlay_unref(overlay);
    return json;
}

json_t *
policy_json_explain(const struct policy_json_question *question, struct arena *arena)
{
    struct buf trace;
    buf_init(&trace, arena->mem, SIZE_MAX / 2);
    json_t *json = policy_json_explain_apart(question, arena, &trace);
    if (json != NULL &&
        json_object_set_new(json, "trace",
            json_loadb((const char *)trace.data, trace.size, JSON_ALLOW_NUL, NULL)) != 0) {
        json_decref(json);
        json = NULL;
    }
    buf_destroy(&trace);
    return json;
}

/* ---- Texts of a file; the path of an included file is as `include` writes it ---- */

json_t *
policy_source_json(const struct policy_yaml *loaded)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    const struct policy_yaml_sent sent = policy_yaml_texts(loaded, parts);
    json_t *includes = json_array();
    for (size_t i = 0; i < sent.include_count; i++) {
        (void)json_array_append_new(includes,
            json_pack("{s:s,s:o}", "path", parts[i].path, "text", admin_text(parts[i].text)));
    }
    return json_pack("{s:o,s:o}", "text", admin_text(sent.text), "includes", includes);
}

struct policy_yaml_sent
policy_source_json_read(
    const json_t *source, const char *name, struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX])
{
    const json_t *includes = json_object_get(source, "includes");
    struct policy_yaml_sent sent = {
        .name = name, .text = span_from_text(admin_get_text(source, "text")), .includes = parts
    };
    for (size_t i = 0; i < json_array_size(includes) && i < POLICY_YAML_INCLUDES_MAX; i++) {
        const json_t *part = json_array_get(includes, i);
        parts[sent.include_count++] = (struct policy_yaml_part){ admin_get_text(part, "path"),
            span_from_text(admin_get_text(part, "text")) };
    }
    return sent;
}
