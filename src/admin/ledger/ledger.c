/* SPDX-License-Identifier: Apache-2.0 */
/* ledger.c - see ledger.h. */
#include "admin/ledger/ledger.h"

#include <string.h>

#include "base/buf.h"

#define EXPIRY_EVERY_NS (60 * SEC_NS)

void
ledger_init(struct ledger *ledger, struct mem *mem, struct hash_key hash_key)
{
    *ledger = (struct ledger){ .mem = mem, .hash_key = hash_key, .keeps_messages = true };
    mem_init(&ledger->error_memory, LEDGER_ERRORS_SIZE_MAX);
    map_init_by_text(&ledger->items, mem, offsetof(struct ledger_item, key));
    list_init(&ledger->held);
    list_init(&ledger->idle);
    json_tape_init(&ledger->tape, mem);
    arena_init(&ledger->texts, mem);
}

static void
free_idle(struct ledger *ledger, struct ledger_item *item)
{
    (void)map_remove(&ledger->items, hash_bytes(&ledger->hash_key, item->key), &item->key);
    list_remove(&item->in_list);
    ledger->idle_count--;
    ledger_entry_destroy(&item->entry, &ledger->error_memory);
    mem_give(ledger->mem, item, sizeof(*item) + item->key.size);
}

void
ledger_destroy(struct ledger *ledger)
{
    CHECK(list_empty(&ledger->held));
    LIST_EACH (struct ledger_item, item, &ledger->idle, in_list) {
        free_idle(ledger, item);
    }
    map_destroy(&ledger->items);
    json_tape_destroy(&ledger->tape);
    arena_destroy(&ledger->texts);
}

void
ledger_keep_messages(struct ledger *ledger, bool keeps_messages)
{
    struct ledger_item *item = NULL;
    size_t cursor = 0;
    ledger->keeps_messages = keeps_messages;
    while (!keeps_messages && (item = map_next(&ledger->items, &cursor)) != NULL) {
        for (struct ledger_error *error = item->entry.errors; error != NULL; error = error->next) {
            memset(error->message, 0, sizeof(error->message));
        }
    }
}

struct ledger_item *
ledger_hold_key(struct ledger *ledger, struct span key)
{
    uint64_t hash = hash_bytes(&ledger->hash_key, key);
    struct ledger_item *item = map_find(&ledger->items, hash, &key);
    if (item == NULL) {
        item = map_insert_new(&ledger->items, hash, sizeof(*item), key);
    } else {
        list_remove(&item->in_list);
        ledger->idle_count -= item->holder_count == 0;
    }
    if (item != NULL) {
        list_push(&ledger->held, &item->in_list);
        item->holder_count++;
    }
    return item;
}

struct ledger_item *
ledger_hold(
    struct ledger *ledger, struct span link, enum policy_direction direction, struct span function)
{
    struct buf key;
    buf_init(&key, ledger->mem, SIZE_MAX);
    /* The name of a link has no space. */
    buf_add(&key, link);
    buf_add_text(&key, direction == POLICY_EXPORT ? " export " : " import ");
    buf_add(&key, function);
    struct ledger_item *item = key.overflowed ? NULL : ledger_hold_key(ledger, buf_span(&key));
    buf_destroy(&key);
    return item;
}

void
ledger_release(struct ledger *ledger, struct ledger_item *item)
{
    CHECK(item->holder_count > 0);
    if (--item->holder_count > 0) {
        return;
    }
    list_remove(&item->in_list);
    list_push(&ledger->idle, &item->in_list);
    item->idle_since = ledger->updated_at;
    if (++ledger->idle_count > LEDGER_IDLE_MAX) {
        free_idle(ledger, LIST_FIRST(struct ledger_item, &ledger->idle, in_list));
    }
}

/* Empty: the token is absent or no string, or there is no memory. */
static struct span
read_text(struct ledger *ledger, const struct json_doc *doc, uint32_t token)
{
    return token != 0 && json_kind_of(doc, token) == JSON_KIND_STRING
               ? json_read_text(doc, token, &ledger->texts)
               : SPAN_NONE;
}

/* A function's error is {"error": message, "error_type": type, ...} (docs/internals/cluster-protocol.md, 5.1). */
static struct ledger_failure
read_function_error(struct ledger *ledger, struct span body)
{
    struct json_doc doc;
    uint32_t type = 0;
    uint32_t message = 0;
    const struct json_want wants[] = { { SPAN("error_type"), &type }, { SPAN("error"), &message } };
    struct ledger_failure failure = { .count = 1 };
    if (body.size <= LEDGER_BODY_SIZE_MAX &&
        json_scan(body, NULL, 0, &ledger->tape, &doc, NULL) == JSON_OK &&
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) == JSON_PICK_OK) {
        failure.type = read_text(ledger, &doc, type);
        failure.message = read_text(ledger, &doc, message);
    }
    failure.type = failure.type.size > 0 ? failure.type : SPAN(LEDGER_UNKNOWN_TYPE);
    return failure;
}

static enum ledger_place
place_of_refusal(const struct call_record *call)
{
    static const enum call_code of_provider[] = { CALL_NOT_FOUND, CALL_TIMED_OUT,
        CALL_DEADLINE_EXCEEDED, CALL_BREAKER_OPEN, CALL_REMOTE_FAILED };
    for (size_t i = 0; i < COUNT_OF(of_provider); i++) {
        if (call->result == call_result_index(of_provider[i])) {
            return call->direction == POLICY_EXPORT || call->fault == CALL_FAULT_ORIGIN_CLUSTER
                       ? LEDGER_AT_PROVIDER
                       : LEDGER_BEYOND_LINK;
        }
    }
    if (call->result == call_result_index(CALL_LINK_DOWN)) {
        /* A far bridge could answer, so the link that is down is a later one. */
        return call->direction == POLICY_IMPORT && call->error != NULL &&
                       call->error->side == CALL_FAR
                   ? LEDGER_BEYOND_LINK
                   : LEDGER_AT_PATH;
    }
    if (call->error == NULL || call->direction == POLICY_EXPORT) {
        return call->error != NULL && call->error->is_provider_busy ? LEDGER_AT_PROVIDER
                                                                    : LEDGER_AT_OWN_BRIDGE;
    }
    /* The partner enforces our frame_max. All releases tell that from its own limits only by this text. */
    if (call->error->code == CALL_PAYLOAD_TOO_LARGE && call->error->distance == 1 &&
        span_is(call->error->text, "the result is larger than the partner's bridge takes")) {
        return LEDGER_AT_OWN_BRIDGE;
    }
    if (call->error->side == CALL_FAR) {
        return call->fault == CALL_FAULT_ORIGIN_BRIDGE || call->fault == CALL_FAULT_ORIGIN_CLUSTER
                   ? LEDGER_AT_ORIGIN_BRIDGE
                   : LEDGER_AT_PARTNER_BRIDGE;
    }
    return call->error->is_link_full ? LEDGER_AT_PATH : LEDGER_AT_OWN_BRIDGE;
}

/* The party whose rule has set a deadline that was too short. `otherwise` applies if that is not known. */
static enum ledger_place
place_of_deadline(const struct call_record *call, enum ledger_place otherwise)
{
    if (call->fault == CALL_FAULT_OWN_RULE) {
        return LEDGER_AT_OWN_BRIDGE;
    }
    if (call->direction == POLICY_EXPORT || call->fault == CALL_FAULT_HUB) {
        return LEDGER_AT_PARTNER_BRIDGE;
    }
    return call->fault == CALL_FAULT_ORIGIN_BRIDGE ? LEDGER_AT_ORIGIN_BRIDGE : otherwise;
}

void
ledger_count_failure(
    struct ledger *ledger, struct ledger_item *item, const struct call_record *call, struct now now)
{
    struct ledger_failure failure = {
        .type = span_from_text(call_result_name(call->result)),
        .message = call->error == NULL ? SPAN_NONE : call->error->text,
        .is_refusal = true,
        .hub = call->fault == CALL_FAULT_HUB ? call->fault_at : SPAN_NONE,
        .count = 1,
    };
    if (call->result == CALL_RESULT_FAILED) {
        failure = read_function_error(ledger, call->function_error);
    } else {
        failure.place = place_of_refusal(call);
    }
    if (call->result == call_result_index(CALL_TIMED_OUT) ||
        call->result == call_result_index(CALL_DEADLINE_EXCEEDED)) {
        failure.waited_ns = instant_between(call->started_at, now.mono);
        /* A round trip that takes most of the call's time leaves too little for any provider. */
        bool is_of_far_rule =
            call->fault == CALL_FAULT_HUB || call->fault == CALL_FAULT_ORIGIN_BRIDGE;
        if (2 * call->rtt_ns > failure.waited_ns && !is_of_far_rule) {
            failure.place = LEDGER_AT_PATH;
        }
    }
    /* A partner cancels a call at its deadline, which the exporter counts as timed out. */
    bool is_cancelled = call->result == call_result_index(CALL_TIMED_OUT) &&
                        call->direction == POLICY_EXPORT && call->error == NULL;
    if ((is_cancelled || call->result == call_result_index(CALL_DEADLINE_EXCEEDED)) &&
        ledger_entry_needs_longer(&item->entry, failure.waited_ns)) {
        failure.place = place_of_deadline(call, failure.place);
    }
    failure.message = ledger->keeps_messages ? failure.message : SPAN_NONE;
    ledger_entry_count_failure(&item->entry, &ledger->error_memory, &failure, now);
    arena_reset(&ledger->texts);
}

static void
expire_errors(struct ledger *ledger, struct instant now)
{
    struct ledger_item *item = NULL;
    size_t cursor = 0;
    ledger->expiry_due = instant_after(now, EXPIRY_EVERY_NS);
    while ((item = map_next(&ledger->items, &cursor)) != NULL) {
        ledger_entry_expire(&item->entry, &ledger->error_memory, now);
    }
}

void
ledger_update(struct ledger *ledger, struct instant now)
{
    ledger->updated_at = now;
    LIST_EACH (struct ledger_item, item, &ledger->held, in_list) {
        ledger_entry_update(&item->entry, now);
    }
    if (instant_reached(ledger->expiry_due, now)) {
        expire_errors(ledger, now);
    }
    LIST_EACH (struct ledger_item, item, &ledger->idle, in_list) {
        if (instant_between(item->idle_since, now) < LEDGER_IDLE_NS) {
            break;
        }
        free_idle(ledger, item);
    }
}
