/* SPDX-License-Identifier: Apache-2.0 */
/* record_exchange.c - see record_exchange.h. */
#include "admin/federation/record_exchange.h"

#include <inttypes.h>

#include "admin/stability/record_codec.h"
#include "admin/views/admin_bridge.h"

#define ROUND_NS (5 * SEC_NS)

/* A loss counts once the siblings confirm it, so they are asked more often after one. */
#define HURRIED_ROUND_NS (500 * MS_NS)
#define HURRY_NS         (2 * SEC_NS)

/*
 * A sibling counts as running until its requests have failed for this long. Its end prunes the
 * functions that only it has served, and a counted prune cannot be taken back.
 */
#define RETRY_NS (5 * SEC_NS)

/* Reading an answer of this size takes a few milliseconds. */
#define ANSWER_SIZE ((size_t)64 * 1024)

/* Revisions begin anew in each process. */
static uint64_t
process_of(const struct admin_bridge *admin)
{
    return (admin->record->name_hash + (uint64_t)admin->admin.started.wall.ns) %
           (UINT64_C(1) << 48);
}

static void
write_item(void *json, uint64_t id, struct span item)
{
    (void)id;
    json_write_raw(json, item);
}

void
record_exchange_serve(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    struct record *record = admin->record;
    uint64_t process = 0;
    uint64_t after = 0;
    if (!admin_query_number(call, "process", UINT64_MAX, &process) ||
        !admin_query_number(call, "after", UINT64_MAX, &after) ||
        !admin_bridge_check_record(admin, call)) {
        return;
    }
    struct json_writer json = json_write_into(call->response->body);
    call->response->content_type = "application/json";
    json_begin_object(&json);
    json_put_array(&json, "items");
    after = record_encode_changes(
        record, process == process_of(admin) ? after : 0, ANSWER_SIZE, write_item, &json);
    json_end_array(&json);
    json_put_u64(&json, "process", process_of(admin));
    json_put_u64(&json, "after", after);
    json_put_bool(&json, "more", after < record->revision);
    json_put_u64(&json, "witness", record->witnesses[record->self]);
    json_end_object(&json);
}

static uint64_t
get_number(const json_t *answer, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(answer, key));
}

static void
merge_answer(struct record_source *source, struct recorder *recorder)
{
    json_t *answer = admin_parse(buf_span(&source->request.message));
    const json_t *items = json_object_get(answer, "items");
    for (size_t i = 0; i < json_array_size(items); i++) {
        struct record_subject *subject = NULL;
        uint64_t revision = recorder->record->revision;
        if (record_merge_item(recorder->record, json_array_get(items, i), &subject) &&
            recorder->record->revision != revision) {
            recorder_touch(recorder, subject);
        }
    }
    source->witness = get_number(answer, "witness");
    source->has_more = json_is_true(json_object_get(answer, "more"));
    if (source->witness != 0) {
        source->process = get_number(answer, "process");
        source->after = get_number(answer, "after");
    }
    json_decref(answer);
}

static bool
is_retrying(const struct record_source *source, struct instant now)
{
    return !instant_reached(source->retries_until, now);
}

static void
end_request(struct record_source *source, struct recorder *recorder, struct instant now)
{
    source->has_more = false;
    if (source->request.fault.text[0] == '\0') {
        source->retries_until.ns = 0;
        merge_answer(source, recorder);
    } else if (source->retries_until.ns == 0) {
        source->retries_until = instant_after(now, RETRY_NS);
    } else if (!is_retrying(source, now)) {
        source->witness = 0;
    }
    recorder->due.ns = 0;
    sibling_request_end(&source->request);
}

/* `entry` is the sibling's item in /v1/siblings, or NULL. */
static void
ask(struct record_source *source, struct sibling_channel *channel, const json_t *entry,
    struct instant now)
{
    /* The rounds of admin_siblings.c find a sibling that has come back. */
    if (entry == NULL || (source->witness == 0 && json_object_get(entry, "partners") == NULL)) {
        source->witness = 0;
        source->has_more = false;
        return;
    }
    struct reason target;
    reason_set(&target, "/v1/stability/record?process=%" PRIu64 "&after=%" PRIu64, source->process,
        source->after);
    /* A new process must not report losses before it knows what the sibling serves. */
    source->has_more |= source->asked_at.ns == 0;
    source->asked_at = now;
    sibling_request_begin(
        &source->request, channel, admin_get_text(entry, "url"), span_from_text(target.text), NULL);
}

void
record_exchange_poll(struct record_exchange *exchange, struct admin_siblings *siblings,
    struct recorder *recorder, struct instant now)
{
    if (recorder->has_news) {
        recorder->has_news = false;
        exchange->hurries_until = instant_after(now, HURRY_NS);
    } else if (!instant_reached(exchange->due, now) &&
               exchange->sibling_rounds == siblings->rounds_ended) {
        return;
    }
    exchange->sibling_rounds = siblings->rounds_ended;
    uint64_t live = 0;
    exchange->due = instant_reached(recorder->round_due, now) ? instant_after(now, SEC_NS)
                                                              : recorder->round_due;
    recorder->awaits_siblings = false;
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        struct record_source *source = &exchange->sources[i];
        if (source->request.deadline.ns != 0 && sibling_request_is_done(&source->request, now)) {
            end_request(source, recorder, now);
        }
        bool is_in_doubt =
            source->witness != 0 ? source->retries_until.ns != 0 : is_retrying(source, now);
        uint64_t round_ns = is_in_doubt || !instant_reached(exchange->hurries_until, now)
                                ? HURRIED_ROUND_NS
                                : ROUND_NS;
        if (source->request.deadline.ns == 0 &&
            (source->has_more || instant_between(source->asked_at, now) >= round_ns)) {
            ask(source, &siblings->channel, siblings->slots[i].entry, now);
        }
        if (source->request.deadline.ns != 0) {
            exchange->due = instant_after(now, SIBLINGS_POLL_MS * MS_NS);
        } else if (source->witness != 0) {
            exchange->due =
                instant_earlier(exchange->due, instant_after(source->asked_at, round_ns));
        }
        live |= source->witness == 0
                    ? 0
                    : UINT64_C(1) << record_witness(recorder->record, source->witness);
        recorder->awaits_siblings |= source->has_more || is_in_doubt;
    }
    record_set_live(recorder->record, live);
}

void
record_exchange_end(struct record_exchange *exchange)
{
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        sibling_request_end(&exchange->sources[i].request);
    }
}
