/* SPDX-License-Identifier: Apache-2.0 */
/* audit.c - records are chained and logged at once, and wait here for the disk. */
#include "admin/store/audit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/store/admin_state_parts.h"

/* It fits into the free quarter of the smallest database. */
#define UNSAVED_SIZE_MAX ((size_t)512 * 1024)

#define REFUSALS_BURST 30
#define REFUSAL_NS     (60 * SEC_NS)

#define RECONNECTS_BURST 100
#define RESERVED_RECORDS 16u
#define RECONNECT_NS     (60 * REFUSAL_NS)

static void
read_head(void *owner, const struct state_value *columns)
{
    struct audit *audit = owner;
    audit->number = (uint64_t)columns[0].number;
    (void)snprintf(
        audit->newest.text, sizeof(audit->newest.text), "%.*s", SPAN_ARGS(columns[1].bytes));
}

void
audit_init(struct audit *audit, struct state *disk, struct log *log)
{
    *audit = (struct audit){ .log = log, .unsaved = json_array() };
    token_bucket_init(&audit->refusals, 1, REFUSAL_NS, REFUSALS_BURST);
    token_bucket_init(&audit->connections.of_new_sources, 1, REFUSAL_NS, AUDIT_SOURCES_MAX);
    token_bucket_init(&audit->connections.of_known_sources, 1, RECONNECT_NS, RECONNECTS_BURST);
    state_read(disk, STATE_GET_AUDIT_HEAD, read_head, audit);
}

void
audit_destroy(struct audit *audit)
{
    json_decref(audit->unsaved);
}

static bool
append(struct audit *audit, const json_t *record)
{
    struct audit_hash hash = { "" };
    char *text = admin_dump_text(record);
    json_t *chained = text == NULL ? NULL : json_sprintf("%s%s", audit->newest.text, text);
    bool done = chained != NULL && audit->unsaved_size < UNSAVED_SIZE_MAX;
    if (done) {
        sha256_write(span_from_text(json_string_value(chained)), hash.text);
        done = json_array_append_new(audit->unsaved, json_pack("[s,s]", text, hash.text)) == 0;
    }
    if (done) {
        audit->unsaved_size += json_string_length(chained);
        audit->newest = hash;
        audit->number++;
    }
    json_decref(chained);
    free(text);
    return done;
}

void
audit_take(struct audit *audit, json_t *members, struct now now)
{
    json_t *record = json_pack("{s:o,s:o,s:n,s:n,s:n,s:n,s:n,s:n,s:n,s:n,s:[]}", "number",
        admin_u64(audit->number + 1), "at", admin_time(now.wall), "action", "subject", "outcome",
        "reason", "token", "certificate", "address", "author", "difference");
    bool is_chained = json_object_update(record, members) == 0 && append(audit, record);
    audit->lost += !is_chained;
    const struct log_field fields[] = { LOG_U64("number", is_chained ? audit->number : 0),
        LOG_TEXT("action", admin_get_text(members, "action")),
        LOG_TEXT("subject", admin_get_text(members, "subject")),
        LOG_TEXT("outcome", admin_get_text(members, "outcome")),
        LOG_TEXT("token", admin_get_text(members, "token")),
        LOG_TEXT("certificate", admin_get_text(members, "certificate")),
        LOG_TEXT("address", admin_get_text(members, "address")),
        LOG_TEXT("author", admin_get_text(members, "author")),
        LOG_TEXT("via", admin_get_text(members, "via")),
        LOG_TEXT("hash", is_chained ? audit->newest.text : "") };
    /* Whatever log.level says, or a reload could hide what follows it. */
    audit->log->write(audit->log->host, LOG_LEVEL_INFO, "audit.record", fields, COUNT_OF(fields));
    json_decref(record);
    json_decref(members);
}

bool
audit_admits_refusal(struct audit *audit, struct instant now)
{
    bool is_admitted = token_bucket_take(&audit->refusals, now);
    audit->unlisted += !is_admitted;
    return is_admitted;
}

static struct token_bucket *
reserve_of(struct audit_connections *connections, uint64_t link)
{
    for (size_t i = 0; i < connections->reserve_count && i < AUDIT_RESERVES_MAX; i++) {
        if (connections->reserves[i].link == link) {
            return &connections->reserves[i].records;
        }
    }
    struct audit_reserve *reserve =
        &connections->reserves[connections->reserve_count++ % AUDIT_RESERVES_MAX];
    reserve->link = link;
    token_bucket_init(&reserve->records, 1, RECONNECT_NS, RESERVED_RECORDS);
    return &reserve->records;
}

bool
audit_admits_connection(struct audit *audit, uint64_t link, uint64_t source, struct instant now)
{
    struct audit_connections *connections = &audit->connections;
    bool is_known = false;
    for (size_t i = 0; i < AUDIT_SOURCES_MAX && !is_known; i++) {
        is_known = connections->sources[i] == source;
    }
    bool is_admitted = is_known ? token_bucket_take(&connections->of_known_sources, now)
                                : token_bucket_take(&connections->of_new_sources, now) ||
                                      token_bucket_take(reserve_of(connections, link), now);
    if (!is_admitted) {
        if (connections->unlisted++ == 0) {
            connections->summary_at = instant_after(now, RECONNECT_NS);
        }
        return false;
    }
    if (!is_known) {
        connections->sources[connections->source_count++ % AUDIT_SOURCES_MAX] = source;
    }
    return true;
}

static void
add_summary(
    struct audit *audit, uint64_t *count, const char *outcome, const char *what, struct now now)
{
    json_t *reason = json_sprintf("%" PRIu64 " %s", *count, what);
    *count = 0;
    audit_take(audit,
        json_pack("{s:s,s:s,s:o}", "action", "audit.summary", "outcome", outcome, "reason", reason),
        now);
}

void
audit_summarize(struct audit *audit, bool is_final, struct now now)
{
    if (audit->lost > 0 && audit->unsaved_size == 0) {
        add_summary(audit, &audit->lost, "lost",
            "records are only in the log, because the disk failed", now);
    }
    if (audit->connections.unlisted > 0 &&
        (is_final || instant_reached(audit->connections.summary_at, now.mono))) {
        add_summary(
            audit, &audit->connections.unlisted, "applied", "more connections were accepted", now);
    }
    /* Just before the next token, which a continuing flood would take. */
    if (audit->unlisted > 0 &&
        (is_final || token_bucket_wait_ns(&audit->refusals, now.mono) < 2 * SEC_NS)) {
        token_bucket_spend(&audit->refusals, 1, now.mono, 2 * REFUSAL_NS);
        add_summary(
            audit, &audit->unlisted, "refused", "more requests lacked the right to change", now);
    }
}

void
audit_save(const struct audit *audit, struct state_batch *batch)
{
    size_t count = json_array_size(audit->unsaved);
    for (size_t i = 0; i < count; i++) {
        const json_t *pair = json_array_get(audit->unsaved, i);
        STATE_ADD(batch, STATE_PUT_AUDIT, STATE_NUMBER(audit->number - count + 1 + i),
            STATE_TEXT(json_string_value(json_array_get(pair, 0))),
            STATE_TEXT(json_string_value(json_array_get(pair, 1))));
    }
    STATE_ADD(
        batch, STATE_PUT_AUDIT_HEAD, STATE_NUMBER(audit->number), STATE_TEXT(audit->newest.text));
}

void
audit_note_submitted(struct audit *audit)
{
    (void)json_array_clear(audit->unsaved);
    audit->unsaved_size = 0;
    audit->submitted = audit->newest;
}
