/* SPDX-License-Identifier: Apache-2.0 */
/* namespaces.c - see namespaces.h */
#include "node/discovery/namespaces.h"

#include "base/ascii.h"
#include "base/reason.h"
#include "core/json/json_put.h"
#include "core/wire/message_fields.h"

/* What is wrong with a policy, as text. */
#define ERRORS_SIZE_MAX ((size_t)1024 * 1024)

/* Of each journal, where the state of all is shown. */
#define ENTRIES_SHOWN 20u

struct namespace_policy {
    struct arena arena; /* of the rules and their texts */
    bool enabled;
    bool default_allow;
    struct namespace_rule *rules;
    uint32_t rule_count;
    struct map by_name;
};

struct asker {
    struct list link;
    struct span key; /* behind the struct */
    struct token_bucket bucket;
};

const char *
namespace_reason_name(enum namespace_reason reason)
{
    static const char *const names[] = {
        [NAMESPACE_POLICY_DISABLED] = "policy_disabled",
        [NAMESPACE_NO_POLICY] = "no_policy",
        [NAMESPACE_VISIBILITY_UNRESTRICTED] = "visibility_unrestricted",
        [NAMESPACE_TENANT_ALLOWED] = "tenant_allowed",
        [NAMESPACE_VIEWER_ALLOWED] = "viewer_allowed",
        [NAMESPACE_VIEWER_DENIED] = "viewer_denied",
        [NAMESPACE_OWNERS_UNRESTRICTED] = "owners_unrestricted",
        [NAMESPACE_OWNER_ALLOWED] = "owner_allowed",
        [NAMESPACE_OWNER_DENIED] = "owner_denied",
    };
    return names[reason];
}

void
namespaces_init(struct namespaces *namespaces, struct mem *mem, struct hash_key hash_key)
{
    *namespaces = (struct namespaces){ .mem = mem, .hash_key = hash_key };
    const struct backlog_limits limits = { .count = JOURNAL_COUNT_MAX, .size = JOURNAL_SIZE_MAX };
    backlog_init(&namespaces->changes, mem, &limits);
    backlog_init(&namespaces->refusals, mem, &limits);
    map_init_by_text(&namespaces->askers, mem, offsetof(struct asker, key));
    list_init(&namespaces->latest);
}

/* Journals. */

static struct json_writer
begin_entry(struct backlog *journal, struct buf *out, const char *event, struct wall now)
{
    buf_init(out, journal->mem, JOURNAL_SIZE_MAX);
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_text(&writer, "event", event);
    json_put_seconds(&writer, "timestamp", now.ns);
    return writer;
}

static void
end_entry(struct backlog *journal, struct json_writer *writer)
{
    struct buf *out = writer->buf;
    json_end_object(writer);
    if (!out->overflowed) {
        backlog_keep(
            journal, &(struct backlog_entry){ .message = buf_span(out), .size = out->size });
    }
    buf_destroy(out);
}

void
namespaces_write_journal(const struct backlog *journal, uint64_t limit, struct json_writer *writer)
{
    uint64_t left = journal->count;
    json_begin_array(writer);
    LIST_EACH (const struct backlog_entry, entry, &journal->entries, link) {
        if (left-- <= limit) {
            json_write_raw(writer, entry->message);
        }
    }
    json_end_array(writer);
}

/* The policy. */

static void
free_policy(struct namespaces *namespaces, struct namespace_policy *policy)
{
    if (policy != NULL) {
        map_destroy(&policy->by_name);
        arena_destroy(&policy->arena);
        mem_give(namespaces->mem, policy, sizeof(*policy));
    }
}

static struct namespace_policy *
create_policy(struct namespaces *namespaces)
{
    struct namespace_policy *policy = mem_take(namespaces->mem, sizeof(*policy));
    if (policy != NULL) {
        policy->default_allow = true;
        arena_init(&policy->arena, namespaces->mem);
        map_init_by_text(
            &policy->by_name, namespaces->mem, offsetof(struct namespace_rule, namespace));
    }
    return policy;
}

/* Of this namespace, or of the nearest one above it. */
static const struct namespace_rule *
find_rule(
    const struct namespaces *namespaces, const struct namespace_policy *policy, struct span name)
{
    const struct namespace_rule *rule = NULL;
    for (; rule == NULL && name.size > 0; name = function_namespace(name)) {
        rule = map_find(&policy->by_name, hash_bytes(&namespaces->hash_key, name), &name);
    }
    return rule;
}

bool
namespaces_are_enabled(const struct namespaces *namespaces)
{
    return namespaces->policy != NULL && namespaces->policy->enabled;
}

/* Whether there is no more to decide than what all rules have in common. */
static bool
decide_without_rule(
    const struct namespaces *namespaces, struct span name, struct namespace_decision *decision)
{
    if (!namespaces_are_enabled(namespaces)) {
        *decision = (struct namespace_decision){ true, NAMESPACE_POLICY_DISABLED, NULL };
        return true;
    }
    const struct namespace_policy *policy = namespaces->policy;
    *decision = (struct namespace_decision){ policy->default_allow, NAMESPACE_NO_POLICY,
        find_rule(namespaces, policy, name) };
    return decision->rule == NULL;
}

struct namespace_decision
namespaces_decide(
    const struct namespaces *namespaces, struct span name, const struct namespace_viewer *viewer)
{
    struct namespace_decision decision;
    if (decide_without_rule(namespaces, name, &decision)) {
        return decision;
    }
    const struct namespace_rule *rule = decision.rule;
    if (rule->visibility.count == 0 && rule->visibility_tenants.count == 0) {
        decision.reason = NAMESPACE_VISIBILITY_UNRESTRICTED;
    } else if (viewer->tenant_id.size > 0 &&
               text_list_has(&rule->visibility_tenants, viewer->tenant_id)) {
        decision.reason = NAMESPACE_TENANT_ALLOWED;
    } else if (text_list_has(&rule->visibility, viewer->cluster_id)) {
        decision.reason = NAMESPACE_VIEWER_ALLOWED;
    } else {
        decision.reason = NAMESPACE_VIEWER_DENIED;
    }
    decision.allowed = decision.reason != NAMESPACE_VIEWER_DENIED;
    return decision;
}

struct namespace_decision
namespaces_decide_source(
    const struct namespaces *namespaces, struct span name, struct span cluster_id)
{
    struct namespace_decision decision;
    if (decide_without_rule(namespaces, name, &decision)) {
        return decision;
    }
    if (decision.rule->owners.count == 0) {
        decision.reason = NAMESPACE_OWNERS_UNRESTRICTED;
    } else if (text_list_has(&decision.rule->owners, cluster_id)) {
        decision.reason = NAMESPACE_OWNER_ALLOWED;
    } else {
        decision.reason = NAMESPACE_OWNER_DENIED;
    }
    decision.allowed = decision.reason != NAMESPACE_OWNER_DENIED;
    return decision;
}

/* Of the windows that are open, the one that opened last; or NULL. */
static const struct namespace_window *
open_window(const struct namespace_rule *rule, struct wall now)
{
    const struct namespace_window *open = NULL;
    for (uint32_t i = 0; i < rule->window_count; i++) {
        const struct namespace_window *window = &rule->windows[i];
        if (window->starts_at.ns <= now.ns && (!window->has_end || now.ns <= window->ends_at.ns) &&
            (open == NULL || window->starts_at.ns > open->starts_at.ns)) {
            open = window;
        }
    }
    return open;
}

static bool
allows_scope(const struct text_list *scopes, struct span scope)
{
    return scopes->count == 0 || text_list_has(scopes, scope);
}

bool
namespaces_may_export(const struct namespaces *namespaces, struct span name, struct span cluster_id,
    struct span scope, struct wall now)
{
    const struct namespace_decision source = namespaces_decide_source(namespaces, name, cluster_id);
    const struct namespace_rule *rule = source.rule;
    if (rule == NULL || !source.allowed) {
        return source.allowed;
    }
    const struct namespace_window *window = open_window(rule, now);
    if (rule->window_count > 0 &&
        (window == NULL || !allows_scope(&window->export_scopes, scope))) {
        return false;
    }
    bool by_window = window != NULL && window->has_allow_summaries;
    return (by_window ? window->allow_summaries : rule->allow_summaries) &&
           allows_scope(&rule->export_scopes, scope);
}

/* Reading rules. */

static enum message_result
read_window(const struct message_reader *reader, uint32_t object, void *item)
{
    struct namespace_window *window = item;
    const struct field fields[] = {
        { FIELD_TIME("starts_at", &window->starts_at) },
        { FIELD_TIME("ends_at", &window->ends_at), FIELD_SEEN(&window->has_end) },
        { FIELD_TEXTS("export_scopes", &window->export_scopes, LIST_COUNT_MAX) },
        { FIELD_FLAG("allow_summaries", &window->allow_summaries),
            FIELD_SEEN(&window->has_allow_summaries) },
    };
    return message_read(reader, object, "cutover_windows", fields, COUNT_OF(fields));
}

static enum message_result
read_rule(const struct message_reader *reader, uint32_t object, void *item)
{
    struct namespace_rule *rule = item;
    uint32_t windows = 0;
    const struct field fields[] = {
        { FIELD_TEXT("namespace", &rule->namespace) },
        { FIELD_TEXTS("owners", &rule->owners, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("visibility", &rule->visibility, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("visibility_tenants", &rule->visibility_tenants, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXTS("export_scopes", &rule->export_scopes, LIST_COUNT_MAX) },
        { FIELD_FLAG("allow_summaries", &rule->allow_summaries) },
        { FIELD_ARRAY("cutover_windows", &windows, NAMESPACE_WINDOWS_MAX) },
        { FIELD_TEXT("policy_version", &rule->policy_version) },
    };
    enum message_result result = message_read(reader, object, "rules", fields, COUNT_OF(fields));
    if (result != MESSAGE_OK) {
        return result;
    }
    rule->windows = message_read_items(reader, windows, "cutover_windows", sizeof(*rule->windows),
        read_window, &rule->window_count);
    return rule->windows == NULL ? reader->fault->result : MESSAGE_OK;
}

static enum message_result
read_rules(const struct message_reader *reader, struct namespace_policy *policy)
{
    bool is_one = json_kind_of(reader->doc, 0) == JSON_KIND_OBJECT;
    if (!is_one && json_kind_of(reader->doc, 0) != JSON_KIND_ARRAY) {
        return message_refuse(reader, MESSAGE_BAD_TYPE, "rules");
    }
    policy->rule_count = is_one ? 1 : json_count_items(reader->doc, 0);
    if (policy->rule_count > NAMESPACE_RULES_MAX) {
        return message_refuse(reader, MESSAGE_TOO_LARGE, "rules");
    }
    policy->rules = arena_take(&policy->arena, policy->rule_count * sizeof(*policy->rules));
    if (policy->rules == NULL) {
        return message_refuse(reader, MESSAGE_NO_MEMORY, "rules");
    }
    enum message_result result = MESSAGE_OK;
    uint32_t item = is_one ? 0 : 1;
    for (uint32_t i = 0; i < policy->rule_count && result == MESSAGE_OK; i++) {
        result = read_rule(reader, item, &policy->rules[i]);
        item = reader->doc->tokens[item].after;
    }
    return result;
}

/* A policy of these rules, which the caller has to judge. */
static enum message_result
parse_policy(struct namespaces *namespaces, struct span rules, struct message_scratch *scratch,
    struct message_fault *fault, struct namespace_policy **parsed)
{
    *fault = (struct message_fault){ .result = MESSAGE_NO_MEMORY, .key = "rules" };
    struct namespace_policy *policy = create_policy(namespaces);
    struct span text = policy == NULL ? SPAN_NONE : arena_copy(&policy->arena, rules);
    struct json_doc doc;
    enum message_result result = MESSAGE_NO_MEMORY;
    if (text.data != NULL) {
        struct json_error error;
        if (json_scan(text, NULL, 0, scratch->tape, &doc, &error) == JSON_OK) {
            const struct message_reader reader = { &doc, &policy->arena, fault };
            result = read_rules(&reader, policy);
        } else if (error.result != JSON_NO_MEMORY) {
            fault->result = result = MESSAGE_BAD_VALUE;
        }
    }
    if (result != MESSAGE_OK) {
        free_policy(namespaces, policy);
        return result;
    }
    *parsed = policy;
    return MESSAGE_OK;
}

/* Judging them, in the reference's words. */

static bool
is_space_or_control(int byte)
{
    return byte <= ' ';
}

static void
write_error(struct json_writer *errors, struct reason *where, struct span what)
{
    const struct span parts[] = { span_from_text(where->text), what };
    message_write_joined(errors, parts, COUNT_OF(parts));
}

static void
judge_windows(const struct namespace_rule *rule, uint32_t number, struct json_writer *errors)
{
    struct reason where;
    for (uint32_t i = 0; i < rule->window_count; i++) {
        const struct namespace_window *window = &rule->windows[i];
        reason_set(&where, "rules[%u].cutover_windows[%u]", number, i);
        if (window->starts_at.ns <= 0) {
            write_error(errors, &where, SPAN(".starts_at invalid"));
        }
        if (window->has_end && window->ends_at.ns <= window->starts_at.ns) {
            write_error(errors, &where, SPAN(".ends_at before starts_at"));
        }
    }
}

/* Its rules by their names, and what is wrong with them. false: no memory. */
static bool
judge_rules(
    struct namespaces *namespaces, struct namespace_policy *policy, struct json_writer *errors)
{
    struct reason where;
    for (uint32_t i = 0; i < policy->rule_count; i++) {
        struct namespace_rule *rule = &policy->rules[i];
        struct span name = rule->namespace = ascii_trim(rule->namespace, is_space_or_control);
        uint64_t hash = hash_bytes(&namespaces->hash_key, name);
        if (name.size == 0) {
            reason_set(&where, "rules[%u].namespace is empty", i);
            write_error(errors, &where, SPAN(""));
            continue;
        }
        if (map_find(&policy->by_name, hash, &name) != NULL) {
            reason_set(&where, "rules[%u].namespace duplicate: ", i);
            write_error(errors, &where, name);
        } else if (!map_insert(&policy->by_name, hash, rule)) {
            return false;
        }
        judge_windows(rule, i, errors);
    }
    return true;
}

static void
note_change(struct namespaces *namespaces, const struct namespace_change *change, bool applies,
    struct wall now, const struct namespace_verdict *verdict)
{
    struct buf out;
    struct json_writer writer =
        begin_entry(&namespaces->changes, &out, applies ? "apply" : "validate", now);
    json_put_nonempty(&writer, "actor", change->actor);
    json_put_bool(&writer, "valid", verdict->valid);
    json_put_u64(&writer, "rule_count", verdict->rule_count);
    if (!verdict->valid) {
        json_put_raw(&writer, "errors", verdict->errors);
    }
    end_entry(&namespaces->changes, &writer);
}

static enum message_result
judge(struct namespaces *namespaces, struct namespace_policy *policy, struct arena *arena,
    struct namespace_verdict *verdict)
{
    struct buf out;
    buf_init(&out, namespaces->mem, ERRORS_SIZE_MAX);
    struct json_writer errors = json_write_into(&out);
    json_begin_array(&errors);
    bool judged = judge_rules(namespaces, policy, &errors);
    json_end_array(&errors);
    verdict->rule_count = policy->rule_count;
    verdict->errors =
        out.overflowed ? SPAN("[\"too many errors\"]") : arena_copy(arena, buf_span(&out));
    verdict->valid = span_is(verdict->errors, "[]");
    buf_destroy(&out);
    return judged && verdict->errors.data != NULL ? MESSAGE_OK : MESSAGE_NO_MEMORY;
}

enum message_result
namespaces_change(struct namespaces *namespaces, const struct namespace_change *change,
    bool applies, struct wall now, struct message_scratch *scratch,
    struct namespace_verdict *verdict)
{
    struct namespace_policy *before = namespaces->policy;
    struct namespace_policy *policy = before;
    *verdict = (struct namespace_verdict){
        .valid = true, .rule_count = before == NULL ? 0 : before->rule_count, .errors = SPAN("[]")
    };
    if (change->rules.size > 0 || before == NULL) {
        struct span rules = change->rules.size > 0 ? change->rules : SPAN("[]");
        enum message_result result =
            parse_policy(namespaces, rules, scratch, &verdict->fault, &policy);
        if (result != MESSAGE_OK) {
            return result;
        }
        result = judge(namespaces, policy, scratch->arena, verdict);
        if (result != MESSAGE_OK) {
            verdict->fault = (struct message_fault){ .result = result, .key = "rules" };
            free_policy(namespaces, policy);
            return result;
        }
        policy->enabled = before != NULL && before->enabled;
        policy->default_allow = before == NULL || before->default_allow;
    }
    if (!change->configured) {
        note_change(namespaces, change, applies, now, verdict);
    }
    if (!applies || !verdict->valid) {
        free_policy(namespaces, policy == before ? NULL : policy);
        return MESSAGE_OK;
    }
    policy->enabled = change->has_enabled ? change->enabled : policy->enabled;
    policy->default_allow =
        change->has_default_allow ? change->default_allow : policy->default_allow;
    free_policy(namespaces, policy == before ? NULL : before);
    namespaces->policy = policy;
    return MESSAGE_OK;
}

/* Writing it. */

static void
write_window(struct json_writer *writer, const struct namespace_window *window)
{
    json_begin_object(writer);
    json_put_seconds(writer, "starts_at", window->starts_at.ns);
    if (window->has_end) {
        json_put_seconds(writer, "ends_at", window->ends_at.ns);
    }
    if (window->export_scopes.count > 0) {
        message_write_list(writer, "export_scopes", &window->export_scopes);
    }
    if (window->has_allow_summaries) {
        json_put_bool(writer, "allow_summaries", window->allow_summaries);
    }
    json_end_object(writer);
}

void
namespace_rule_write(struct json_writer *writer, const struct namespace_rule *rule)
{
    json_begin_object(writer);
    json_put_string(writer, "namespace", rule->namespace);
    message_write_list(writer, "owners", &rule->owners);
    message_write_list(writer, "visibility", &rule->visibility);
    if (rule->visibility_tenants.count > 0) {
        message_write_list(writer, "visibility_tenants", &rule->visibility_tenants);
    }
    message_write_list(writer, "export_scopes", &rule->export_scopes);
    json_put_bool(writer, "allow_summaries", rule->allow_summaries);
    if (rule->window_count > 0) {
        json_put_array(writer, "cutover_windows");
        for (uint32_t i = 0; i < rule->window_count; i++) {
            write_window(writer, &rule->windows[i]);
        }
        json_end_array(writer);
    }
    json_put_nonempty(writer, "policy_version", rule->policy_version);
    json_end_object(writer);
}

void
namespaces_write_policy(const struct namespaces *namespaces, struct json_writer *writer)
{
    const struct namespace_policy *policy = namespaces->policy;
    uint32_t count = policy == NULL ? 0 : policy->rule_count;
    json_put_bool(writer, "enabled", namespaces_are_enabled(namespaces));
    json_put_bool(writer, "default_allow", policy == NULL || policy->default_allow);
    json_put_u64(writer, "rule_count", count);
    json_put_array(writer, "rules");
    for (uint32_t i = 0; i < count; i++) {
        namespace_rule_write(writer, &policy->rules[i]);
    }
    json_end_array(writer);
}

void
namespaces_write_status(const struct namespaces *namespaces, struct json_writer *writer)
{
    namespaces_write_policy(namespaces, writer);
    json_write_key(writer, "audit_entries");
    namespaces_write_journal(&namespaces->changes, ENTRIES_SHOWN, writer);
    json_put_u64(writer, "audit_total", namespaces->changes.count);
    json_write_key(writer, "access_entries");
    namespaces_write_journal(&namespaces->refusals, ENTRIES_SHOWN, writer);
    json_put_u64(writer, "access_total", namespaces->refusals.count);
}

/* Viewers. */

struct namespace_viewer
namespaces_viewer(
    const struct namespaces *namespaces, struct span cluster_id, struct span tenant_id)
{
    const struct namespace_tenants *tenants = &namespaces->tenants;
    struct namespace_viewer viewer = { .cluster_id = cluster_id };
    if (tenants->enabled) {
        bool says_so = tenants->by_request && tenant_id.size > 0;
        viewer.tenant_id = says_so ? tenant_id : tenants->tenant_id;
    }
    return viewer;
}

void
namespaces_note_refusal(struct namespaces *namespaces, const char *command, struct span name,
    const struct namespace_viewer *viewer, const char *reason, struct wall now)
{
    struct buf out;
    struct json_writer writer = begin_entry(&namespaces->refusals, &out, command, now);
    json_put_string(&writer, "viewer_cluster_id", viewer->cluster_id);
    json_put_nonempty(&writer, "viewer_tenant_id", viewer->tenant_id);
    json_put_nonempty(&writer, "namespace", name);
    json_put_bool(&writer, "allowed", false);
    json_put_text(&writer, "reason", reason);
    end_entry(&namespaces->refusals, &writer);
}

static void
drop_asker(struct namespaces *namespaces, struct asker *asker)
{
    void *removed =
        map_remove(&namespaces->askers, hash_bytes(&namespaces->hash_key, asker->key), &asker->key);
    CHECK(removed == asker);
    list_remove(&asker->link);
    mem_give(namespaces->mem, asker, sizeof(*asker) + asker->key.size);
}

static struct asker *
add_asker(struct namespaces *namespaces, struct span key)
{
    if (namespaces->askers.count == NAMESPACE_ASKERS_MAX) {
        drop_asker(namespaces, CONTAINER_OF(namespaces->latest.next, struct asker, link));
    }
    struct asker *asker = map_insert_new(
        &namespaces->askers, hash_bytes(&namespaces->hash_key, key), sizeof(*asker), key);
    if (asker != NULL) {
        token_bucket_init(&asker->bucket, namespaces->asks_count, namespaces->asks_period_ns,
            namespaces->asks_count);
        list_push(&namespaces->latest, &asker->link);
    }
    return asker;
}

bool
namespaces_ask(struct namespaces *namespaces, const char *command, struct span name,
    const struct namespace_viewer *viewer, struct now now)
{
    if (namespaces->asks_count == 0) {
        return true;
    }
    struct buf key;
    buf_init(&key, namespaces->mem, 4 * NAME_SIZE_MAX);
    struct json_writer writer = json_write_into(&key);
    json_begin_array(&writer);
    json_write_text(&writer, command);
    json_write_string(&writer, name);
    json_write_bool(&writer, viewer->tenant_id.size > 0);
    json_write_string(&writer, viewer->tenant_id.size > 0 ? viewer->tenant_id : viewer->cluster_id);
    json_end_array(&writer);
    struct span text = buf_span(&key);
    struct asker *asker =
        map_find(&namespaces->askers, hash_bytes(&namespaces->hash_key, text), &text);
    asker = asker != NULL ? asker : add_asker(namespaces, text);
    buf_destroy(&key);
    if (asker != NULL) {
        list_move(&namespaces->latest, &asker->link);
    }
    if (asker == NULL || token_bucket_take(&asker->bucket, now.mono)) {
        return true;
    }
    namespaces_note_refusal(namespaces, command, name, viewer, "rate_limited", now.wall);
    return false;
}

void
namespaces_destroy(struct namespaces *namespaces)
{
    LIST_EACH (struct asker, asker, &namespaces->latest, link) {
        drop_asker(namespaces, asker);
    }
    map_destroy(&namespaces->askers);
    backlog_destroy(&namespaces->changes);
    backlog_destroy(&namespaces->refusals);
    free_policy(namespaces, namespaces->policy);
    namespaces->policy = NULL;
}
