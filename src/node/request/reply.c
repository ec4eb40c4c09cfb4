/* SPDX-License-Identifier: Apache-2.0 */
/* reply.c - what a client is told. */
#include "node/request/reply.h"

#include "core/json/json_put.h"
#include "core/json/json_write.h"
#include "core/limits.h"
#include "core/wire/envelope.h"
#include "node/request/request.h"

static struct span
quote(struct node *node, struct span text)
{
    struct json_writer writer = json_write_anew(&node->out);
    json_write_string(&writer, text);
    return node_composed(node);
}

void
reply_error(struct node *node, struct conn_id conn, const struct answer_to *to,
    const struct reply_failure *failure)
{
    struct span details = failure->details.size == 0 ? SPAN_NONE : quote(node, failure->details);
    const uint16_t code = dialect_code(to->dialect, failure->error);
    buf_reset(&node->out);
    answer_encode_error(&node->out, code, failure->message, details, to);
    struct span text = node_composed(node);
    if (text.data == NULL) {
        node->actions.lost++;
    } else {
        actions_send(&node->actions, conn, text);
    }
    node->stats.requests_failed++;
    LOG_DEBUG(node->log, "request.failed", LOG_SPAN("request", to->u), LOG_U64("code", code),
        LOG_SPAN("details", failure->details));
}

bool
reply_results(struct node *node, struct conn_id conn, const struct answer_to *to,
    const struct reply_item *items, uint32_t item_count, const struct reply_extras *extras)
{
    uint32_t part_count = 2 * item_count + 1;
    struct span *parts = arena_take_raw(&node->arena, part_count * sizeof(*parts));
    size_t *cuts = arena_take_raw(&node->arena, (item_count + 1) * sizeof(*cuts));
    if (parts == NULL || cuts == NULL) {
        return false;
    }
    /* Everything but the results; cuts[i] is where the i-th of them goes. */
    struct json_writer writer = json_write_anew(&node->out);
    json_write_part(&writer, SPAN("{\"r\":{"), false);
    for (uint32_t i = 0; i < item_count; i++) {
        json_write_key_span(&writer, items[i].name);
        cuts[i] = node->out.size;
        /* The value will stand here. */
        writer.comma = true;
    }
    json_write_part(&writer, SPAN("},\"error\":null"), true);
    answer_write_request(&writer, to);
    json_write_part(&writer, SPAN(",\"intermediate_results\":"), false);
    json_write_raw(&writer,
        extras->intermediate_results.size == 0 ? SPAN("[]") : extras->intermediate_results);
    json_write_part(&writer, SPAN(",\"execution_summary\":"), false);
    json_write_raw(
        &writer, extras->execution_summary.size == 0 ? SPAN("null") : extras->execution_summary);
    json_end_object(&writer);
    struct span text = node_composed(node);
    if (text.data == NULL) {
        return false;
    }
    size_t from = 0;
    for (uint32_t i = 0; i < item_count; i++) {
        parts[2 * i] = span_part(text, from, cuts[i] - from);
        parts[2 * i + 1] = items[i].result;
        from = cuts[i];
    }
    parts[2 * item_count] = span_after(text, from);
    if (span_total(parts, part_count) > MESSAGE_SIZE_MAX) {
        return false;
    }
    actions_send_parts(&node->actions, conn, parts, part_count);
    return true;
}

/*
 * Intermediate results and the execution summary. Results are copied here, again in each later level's accumulated_results, as the
 * reference does.
 */

static void
write_key_ms(struct json_writer *writer, const char *key, uint64_t ns)
{
    json_write_key(writer, key);
    /* A thousandth as seconds is the same digits as milliseconds. */
    json_write_seconds(writer, ns > INT64_MAX / 1000 ? INT64_MAX : (int64_t)(ns * 1000));
}

static void
write_results(
    struct json_writer *writer, const struct request *request, uint32_t first, uint32_t last)
{
    json_begin_object(writer);
    for (uint32_t i = 0; i < request->count; i++) {
        const struct command *command = &request->commands[i];
        if (command->level >= first && command->level <= last) {
            json_write_key_span(writer, command->asked.name);
            json_write_raw(writer, command->value->result);
        }
    }
    json_end_object(writer);
}

static void
write_level(struct json_writer *writer, const struct request *request, uint32_t level)
{
    json_begin_object(writer);
    json_put_string(writer, "request_id", request->to.u);
    json_put_u64(writer, "level_index", level);
    json_write_key(writer, "level_results");
    write_results(writer, request, level, level);
    json_write_key(writer, "accumulated_results");
    write_results(writer, request, 0, level);
    json_put_u64(writer, "total_levels", request->level_count);
    json_put_u64(writer, "completed_levels", level + 1);
    json_put_seconds(writer, "timestamp", request->levels[level].ended_at.ns);
    write_key_ms(writer, "execution_time_ms", request->levels[level].took_ns);
    json_end_object(writer);
}

static void
write_summary(struct json_writer *writer, const struct request *request, struct instant now)
{
    uint64_t sum_ns = 0;
    uint32_t slowest = 0;
    CHECK(request->level_count > 0);
    json_begin_object(writer);
    json_put_string(writer, "request_id", request->to.u);
    write_key_ms(writer, "total_execution_time_ms", instant_between(request->started_at, now));
    json_put_u64(writer, "total_levels", request->level_count);
    json_put_array(writer, "level_execution_times");
    for (uint32_t i = 0; i < request->level_count; i++) {
        uint64_t took_ns = request->levels[i].took_ns;
        json_write_seconds(writer, (int64_t)(took_ns * 1000));
        sum_ns += took_ns;
        slowest = took_ns > request->levels[slowest].took_ns ? i : slowest;
    }
    json_end_array(writer);
    json_put_u64(writer, "bottleneck_level_index", slowest);
    write_key_ms(writer, "average_level_time_ms", sum_ns / request->level_count);
    json_put_u64(writer, "parallel_commands_executed", request->count);
    json_put_u64(writer, "cross_cluster_hops", request->cross_cluster_count);
    json_end_object(writer);
}

bool
reply_make_extras(struct node *node, const struct request *request, struct reply_extras *extras)
{
    *extras = (struct reply_extras){ .intermediate_results = SPAN_NONE };
    if (request->return_intermediate_results) {
        struct json_writer writer = json_write_anew(&node->out);
        json_begin_array(&writer);
        for (uint32_t level = 0; level < request->level_count; level++) {
            write_level(&writer, request, level);
        }
        json_end_array(&writer);
        extras->intermediate_results = node_composed(node);
        if (extras->intermediate_results.data == NULL) {
            return false;
        }
    }
    if (request->include_execution_summary) {
        struct json_writer writer = json_write_anew(&node->out);
        write_summary(&writer, request, node->now.mono);
        extras->execution_summary = node_composed(node);
        if (extras->execution_summary.data == NULL) {
            return false;
        }
    }
    return true;
}
