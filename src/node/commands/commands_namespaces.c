/* SPDX-License-Identifier: Apache-2.0 */
/* commands_namespaces.c - policies of namespaces, as clients read and change them. */
#include "core/json/json_write.h"
#include "core/wire/message_fields.h"
#include "node/commands/commands_request.h"

struct command_result
commands_namespace_status(struct command_filter *filter)
{
    const struct command_call *call = filter->call;
    const struct command_request *request = filter->request;
    const struct namespace_decision decision =
        namespaces_decide(call->namespaces, request->namespace_filter, &filter->viewer);
    struct json_writer writer = commands_begin_answer(call);
    json_put_nonempty(&writer, "namespace", request->namespace_filter);
    commands_write_generated_at(&writer, call);
    json_put_string(&writer, "viewer_cluster_id", filter->viewer.cluster_id);
    json_put_optional(&writer, "viewer_tenant_id", filter->viewer.tenant_id);
    json_put_bool(&writer, "allowed", decision.allowed);
    json_put_text(&writer, "reason", namespace_reason_name(decision.reason));
    if (decision.rule != NULL) {
        json_write_key(&writer, "rule");
        namespace_rule_write(&writer, decision.rule);
    }
    const struct summary_export *export = &call->discovery->summary_export;
    uint64_t exported = summary_export_count(export, request->namespace_filter);
    if (request->namespace_filter.size > 0 && exported > 0) {
        json_put_u64(&writer, "summaries_exported", exported);
        json_put_seconds(&writer, "last_export_at", export->last_at.ns);
    }
    return commands_end_answer(&writer, call);
}

static enum message_result
read_change(const struct message_reader *reader, uint32_t object, void *into)
{
    struct namespace_change *change = into;
    const struct field fields[] = {
        { FIELD_RAW("rules", &change->rules) },
        { FIELD_FLAG("enabled", &change->enabled), FIELD_SEEN(&change->has_enabled) },
        { FIELD_FLAG("default_allow", &change->default_allow),
            FIELD_SEEN(&change->has_default_allow) },
        { FIELD_TEXT("actor", &change->actor) },
    };
    return message_read(reader, object, "request", fields, COUNT_OF(fields));
}

static struct command_result
change_policy(const struct command_call *call, bool applies)
{
    struct namespace_change change = { .enabled = false };
    struct command_result failure;
    if (!commands_read(call, read_change, &change, &failure)) {
        return failure;
    }
    struct namespace_verdict verdict;
    struct message_scratch scratch = { .tape = call->tape, .arena = call->arena };
    if (namespaces_change(call->namespaces, &change, applies, call->now.wall, &scratch, &verdict) !=
        MESSAGE_OK) {
        return verdict.fault.result == MESSAGE_NO_MEMORY
                   ? commands_no_memory()
                   : commands_failed_with(call, "ValueError",
                         "field has a wrong type or value: ", span_from_text(verdict.fault.key));
    }
    struct json_writer writer = commands_begin_answer(call);
    if (applies) {
        json_put_bool(&writer, "applied", verdict.valid);
    }
    json_put_bool(&writer, "valid", verdict.valid);
    commands_write_generated_at(&writer, call);
    json_put_u64(&writer, "rule_count", verdict.rule_count);
    json_put_raw(&writer, "errors", verdict.errors);
    return commands_end_answer(&writer, call);
}

struct command_result
commands_policy_validate(const struct command_call *call)
{
    return change_policy(call, false);
}

struct command_result
commands_policy_apply(const struct command_call *call)
{
    return change_policy(call, true);
}

struct command_result
commands_policy_export(const struct command_call *call)
{
    struct json_writer writer = commands_begin_answer(call);
    namespaces_write_policy(call->namespaces, &writer);
    commands_write_generated_at(&writer, call);
    return commands_end_answer(&writer, call);
}

static struct command_result
write_journal(const struct command_call *call, const struct backlog *journal)
{
    struct command_request request;
    struct command_result failure;
    if (!commands_read_request(call, &request, &failure)) {
        return failure;
    }
    bool all = !request.has_limit || request.limit < 0;
    struct json_writer writer = commands_begin_answer(call);
    commands_write_generated_at(&writer, call);
    json_write_key(&writer, "entries");
    namespaces_write_journal(journal, all ? UINT64_MAX : (uint64_t)request.limit, &writer);
    return commands_end_answer(&writer, call);
}

struct command_result
commands_policy_audit(const struct command_call *call)
{
    return write_journal(call, &call->namespaces->changes);
}

struct command_result
commands_access_audit(const struct command_call *call)
{
    return write_journal(call, &call->namespaces->refusals);
}
