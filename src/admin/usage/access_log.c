/* SPDX-License-Identifier: Apache-2.0 */
/*
 * access_log.c - one JSON line for each call that ends. A call's record has no payload, so no line can have one. A line
 * begins with the names that the call's usage row has ready.
 */

#include "admin/usage/access_log.h"

#include <stdlib.h>

#include "core/json/json_write.h"
#include "host/loop/runtime.h"

#define LINE_SIZE_MAX ((size_t)1024 * 1024)

void
access_log_init(struct access_log *log, const struct admin_bridge *admin, struct mem *mem)
{
    *log = (struct access_log){ .admin = admin, .prng = { runtime_entropy() } };
    buf_init(&log->line, mem, LINE_SIZE_MAX);
}

void
access_log_destroy(struct access_log *log)
{
    line_file_free(log->file);
    buf_destroy(&log->line);
    free(log->path);
}

void
access_log_follow(struct access_log *log, const struct config_access_log *config)
{
    free(log->path);
    log->path = config->file == NULL ? NULL : strdup(config->file);
    log->sample = config->sample;
    log->errors_only = config->errors_only;
    if (log->path != NULL && log->file == NULL) {
        log->file = line_file_create(log->path);
    } else if (log->path != NULL) {
        line_file_move(log->file, log->path);
    }
}

static void
write_cache(struct json_writer *json, const struct cache_note *note)
{
    json_write_part(json, SPAN(",\"cache\":"), false);
    json_write_text(json, cache_use_name(note->use));
    json_write_part(json, SPAN(",\"saved_seconds\":"), false);
    json_write_seconds(json, (int64_t)(note->saved_us * US_NS));
    if (note->use == CACHE_HIT || note->use == CACHE_STALE) {
        json_write_part(json, SPAN(",\"age_seconds\":"), false);
        json_write_seconds(json, (int64_t)(note->age_ms * MS_NS));
    }
}

void
access_log_write(struct access_log *log, const struct call_record *call,
    const struct usage_row *row, struct now now)
{
    struct buf *line = &log->line;
    struct json_writer json = json_write_into(line);
    bool is_ok = call->result == CALL_RESULT_OK;
    if (log->file == NULL ||
        (is_ok && (log->errors_only || prng_below(&log->prng, log->sample) != 0))) {
        return;
    }
    if (row != NULL && row->key.is_routed) {
        buf_reset(line);
        buf_add(line, span_part(row->key.text, 0, row->key.names_size));
    } else {
        line->size = usage_key_write(line, log->admin, call, true).names_size;
    }
    if (now.wall.ns / (int64_t)MS_NS != log->time_ms) {
        log->time_ms = now.wall.ns / (int64_t)MS_NS;
        log->time = log_sink_time(now.wall);
    }
    json_write_part(&json, SPAN(",\"time\":"), false);
    json_write_text(&json, log->time.text);
    json_write_part(&json, SPAN(",\"seconds\":"), false);
    json_write_seconds(&json, (int64_t)instant_between(call->started_at, now.mono));
    json_write_part(&json, SPAN(",\"result\":"), false);
    json_write_text(&json, call_result_name(call->result));
    json_write_part(
        &json, call->result > CALL_RESULT_FAILED ? SPAN(",\"refused\":true") : SPAN_NONE, false);
    json_write_part(&json, SPAN(",\"args_bytes\":"), false);
    json_write_u64(&json, call->args_size);
    json_write_part(&json, SPAN(",\"result_bytes\":"), false);
    json_write_u64(&json, call->result_size);
    json_write_part(&json, SPAN(",\"sample\":"), false);
    json_write_u64(&json, is_ok ? log->sample : 1);
    json_write_part(&json, SPAN(",\"trace_id\":"), false);
    if (call->trace_id.size == 0) {
        json_write_null(&json);
    } else {
        json_write_string(&json, call->trace_id);
    }
    if (call->cached.use != CACHE_UNUSED) {
        write_cache(&json, &call->cached);
    }
    buf_add_inline(line, call->is_probe ? SPAN(",\"probe\":true}\n") : SPAN("}\n"));
    line_file_put(log->file, line->overflowed ? SPAN_NONE : buf_span(line));
}

struct line_file_status
access_log_status(const struct access_log *log)
{
    struct line_file_status status = { .fault = { "no memory or thread for it" } };
    if (log->file != NULL) {
        status = line_file_status(log->file);
    }
    if (log->path == NULL) {
        status.fault.text[0] = '\0';
    }
    return status;
}
