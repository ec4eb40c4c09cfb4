/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rpc.c - a client's request and its commands (cluster-protocol.md 5).
 */
#include "core/wire/rpc.h"

#include "core/wire/message_fields.h"
#include "core/wire/traceparent.h"

static enum message_result
read_command(const struct message_reader *reader, uint32_t object, void *item)
{
    struct rpc_command *command = item;
    const struct field fields[] = {
        { FIELD_TEXT("name", &command->name), FIELD_REQUIRED },
        { FIELD_TEXT("fun", &command->function), FIELD_REQUIRED },
        { FIELD_RAW_ARRAY("args", &command->args) },
        { FIELD_RAW_OBJECT("kwargs", &command->kwargs) },
        { FIELD_TEXTS("locs", &command->resources, CLUSTER_LIST_COUNT_MAX) },
        { FIELD_TEXT("function_id", &command->function_id) },
        { FIELD_TEXT("version_constraint", &command->version_constraint) },
        { FIELD_TEXT("target_cluster", &command->target_cluster) },
    };
    *command = (struct rpc_command){ .args = SPAN("[]"), .kwargs = SPAN("{}") };
    return message_read(reader, object, "cmds", fields, COUNT_OF(fields));
}

enum message_result
rpc_decode(const struct envelope *envelope, struct message_scratch *scratch,
    struct rpc_request *request, struct message_fault *fault)
{
    uint32_t commands = 0;
    struct message_reader reader = { &envelope->doc, scratch->arena, fault };
    const struct field fields[] = {
        { FIELD_TEXT("u", &request->u), FIELD_REQUIRED },
        { FIELD_ARRAY("cmds", &commands, COMMANDS_MAX), FIELD_REQUIRED },
        { FIELD_FLAG("return_intermediate_results", &request->return_intermediate_results) },
        { FIELD_FLAG("include_execution_summary", &request->include_execution_summary) },
    };
    CHECK(envelope->kind == ENVELOPE_RPC);
    *request = (struct rpc_request){ .command_count = 0 };
    enum message_result result = message_read(&reader, 0, "", fields, COUNT_OF(fields));
    if (result != MESSAGE_OK) {
        return result;
    }
    request->dialect = dialect_of_message(json_member(&envelope->doc, 0, SPAN("headers")) != 0);
    request->traceparent = traceparent_read(message_find_text(&reader, 0, "traceparent")).text;
    if (request->traceparent.size > 0) {
        request->tracestate = tracestate_read(message_find_text(&reader, 0, "tracestate"));
    }
    request->commands = message_read_items(&reader, commands, "cmds", sizeof(*request->commands),
        read_command, &request->command_count);
    return request->commands == NULL ? fault->result : MESSAGE_OK;
}

static void
encode_command(struct json_writer *writer, const struct rpc_command *command)
{
    json_begin_object(writer);
    json_put_string(writer, "name", command->name.size > 0 ? command->name : command->function);
    json_put_string(writer, "fun", command->function);
    json_put_raw(writer, "args", command->args.size == 0 ? SPAN("[]") : command->args);
    json_put_raw(writer, "kwargs", command->kwargs.size == 0 ? SPAN("{}") : command->kwargs);
    message_write_list(writer, "locs", &command->resources);
    json_put_optional(writer, "function_id", command->function_id);
    json_put_optional(writer, "version_constraint", command->version_constraint);
    json_put_optional(writer, "target_cluster", command->target_cluster);
    json_put_raw(writer, "routing_topic", SPAN("null"));
    json_end_object(writer);
}

void
rpc_encode(
    struct buf *out, const struct rpc_command *command, struct span u, struct span traceparent)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_text(&writer, "role", "rpc");
    json_put_array(&writer, "cmds");
    encode_command(&writer, command);
    json_end_array(&writer);
    json_put_string(&writer, "u", u);
    json_put_nonempty(&writer, "traceparent", traceparent);
    json_put_bool(&writer, "return_intermediate_results", false);
    json_put_raw(&writer, "intermediate_result_callback_topic", SPAN("null"));
    json_put_bool(&writer, "include_execution_summary", false);
    json_put_bool(&writer, "debug_mode", false);
    json_end_object(&writer);
}
