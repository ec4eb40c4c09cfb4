/* SPDX-License-Identifier: Apache-2.0 */
/* stored_books.c - the results of each export rule's stream, by hour, so that its books outlast the process. */
#include <inttypes.h>
#include <stdio.h>

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_topics.h"
#include "admin/views/earlier_figures.h"
#include "base/ascii.h"
#include "base/minmax.h"

void
stored_books_init(struct admin_state *state)
{
    map_init_by_text(&state->books, &state->mem, offsetof(struct stored_books, key));
}

void
stored_books_destroy(struct admin_state *state)
{
    size_t cursor = 0;
    for (struct stored_books *books; (books = map_next(&state->books, &cursor)) != NULL;) {
        mem_give(&state->mem, books, sizeof(*books) + books->key.size);
    }
    map_destroy(&state->books);
    json_decref(state->backlog_notes);
}

/* ---- Saving ---- */

static void
add_usage(const struct admin_state *state, struct state_batch *batch, struct span link,
    struct span rule, enum topic_result result, uint64_t count)
{
    STATE_ADD(batch, STATE_ADD_STREAM_USAGE, STATE_NUMBER(state->usage.hour * USAGE_HOUR_MS),
        STATE_SPAN(link), STATE_SPAN(rule), STATE_TEXT(topic_result_name(result)),
        STATE_TEXT(admin_topics_outcome(result)), STATE_NUMBER(count));
}

/* A batch of statistics gets one attempt, so new counts wait while the disk is known to fail. */
static bool
can_store(const struct admin_state *state)
{
    return state->is_stopping || state_status(state->disk).fault.text[0] == '\0';
}

static void
save_rule(struct admin_state *state, struct state_batch *batch, struct span link, struct span rule,
    enum source source, const struct stream_books *now)
{
    struct stored_books *books = admin_state_find_books(state, link, rule, now->accepted > 0);
    if (books == NULL) {
        return;
    }
    uint64_t *saved = books->saved[source];
    /* A link that was removed and added again counts from 0. */
    for (enum topic_result i = 0; i < TOPIC_RESULT_COUNT; i++) {
        if (now->results[i] < saved[i]) {
            memset(saved, 0, sizeof(books->saved[source]));
        }
    }
    for (enum topic_result i = 0; i < TOPIC_RESULT_COUNT; i++) {
        if (now->results[i] > saved[i] && can_store(state)) {
            add_usage(state, batch, link, rule, i, now->results[i] - saved[i]);
            saved[i] = now->results[i];
        }
    }
}

static void
add_earlier(struct admin_state *state, struct span link, struct span rule, enum topic_result result,
    uint64_t count)
{
    const struct span rules[] = { rule, SPAN("") };
    for (size_t i = 0; i < COUNT_OF(rules); i++) {
        struct stored_books *books = admin_state_find_books(state, link, rules[i], true);
        if (books != NULL) {
            books->earlier[result] += count;
        }
    }
}

static struct span
link_of(struct span key)
{
    return span_part(key, 0, span_find(key, ' '));
}

static struct span
rule_of(struct span key)
{
    return span_after(key, min_u64(link_of(key).size + 1, key.size));
}

/* Count publications that are missing from a backlog. The engine cannot, since it lacks their file or their link. */
static void
count_missing(struct admin_state *state, struct state_batch *batch, struct stored_books *books,
    enum topic_result result, uint64_t count)
{
    const struct span link = link_of(books->key);
    const struct span rule = rule_of(books->key);
    struct reason cause;
    books->missing[result] += count;
    add_earlier(state, link, rule, result, count);
    reason_set(&cause, "publications of the backlog of rule %.*s that %s", SPAN_ARGS(rule),
        result == TOPIC_DISCARDED
            ? "were discarded with their link"
            : "the start could not open, or has not found in the folder keep of state_dir");
    stored_losses_add(state, batch, link, cause.text, count);
}

/* Save the counts of count_missing() if the disk is writable. Returns whether there were any. */
static bool
save_missing(struct admin_state *state, struct state_batch *batch, struct stored_books *books,
    bool is_writable)
{
    bool has_any = false;
    for (enum topic_result i = 0; i < TOPIC_RESULT_COUNT; i++) {
        has_any |= books->missing[i] > 0;
        if (books->missing[i] > 0 && is_writable) {
            add_usage(state, batch, link_of(books->key), rule_of(books->key), i, books->missing[i]);
            books->missing[i] = 0;
        }
    }
    return has_any;
}

/* The entry of the whole link is made too, so that save_backlogs() adds none while it walks the map. */
static void
note_backlog(struct admin_state *state, struct state_batch *batch, struct span link,
    const struct backlog_view *stream)
{
    struct stored_books *books =
        admin_state_find_books(state, link, stream->rule_id, stream->books.waiting > 0);
    if (books == NULL || admin_state_find_books(state, link, SPAN(""), true) == NULL) {
        return;
    }
    uint64_t missing = books->waiting - min_u64(books->waiting, stream->restored_count);
    /* A file that is newer than the note belongs to a later run, as after a restore. */
    if (missing > 0 && books->noted == NOTED_AT_EXIT &&
        stream->restored_stamp / MS_NS <= state->backlogs_noted_ms) {
        count_missing(state, batch, books, TOPIC_DISK_FAILED, missing);
    } else if (missing > 0 && books->noted == NOTED_BY_EARLIER_PROCESS &&
               stream->restored_stamp == 0) {
        count_missing(state, batch, books, TOPIC_UNCERTAIN, missing);
    } else if (books->waiting > 0 && books->noted == NOTED_BEFORE &&
               books->backlog_key != stream->key) {
        count_missing(state, batch, books, TOPIC_DISCARDED, books->waiting);
    }
    books->backlog_key = stream->key;
    books->waiting = stream->books.waiting + (books->noted == NOTED_NOW ? books->waiting : 0);
    books->noted = NOTED_NOW;
}

/* Add what the next process needs to know of a backlog, and its file has no place for. */
static void
add_notes(json_t *settled, json_t *blockers, const struct backlog_view *backlog)
{
    char key[sizeof("0123456789abcdef")];
    char id[sizeof(key)];
    (void)snprintf(key, sizeof(key), "%016" PRIx64, backlog->key);
    if (backlog->settled_stamp != 0) {
        (void)json_object_set_new(settled, key, json_integer((json_int_t)backlog->settled_stamp));
    }
    if (backlog->blockers->count == 0) {
        return;
    }
    json_t *ids = json_array();
    for (uint32_t i = 0; i < backlog->blockers->count; i++) {
        (void)snprintf(id, sizeof(id), "%016" PRIx64, backlog->blockers->origin_ids[i]);
        (void)json_array_append_new(ids, json_string(id));
    }
    (void)json_object_set_new(blockers, key, ids);
}

/*
 * The setting "backlogs" is {"is_exit", "at_ms", "waiting": {"LINK RULE": count}, "settled": {KEY: stamp},
 * "blockers": {KEY: [ORIGIN_ID]}}. A backlog that this save has not met is gone.
 */
static void
save_backlogs(
    struct admin_state *state, struct state_batch *batch, json_t *settled, json_t *blockers)
{
    const struct keep_view keep = bridge_view_keep(state->admin->bridge);
    json_t *waiting = json_object();
    size_t cursor = 0;
    /* A start knows nothing of the disk's faults before its first change is stored. */
    bool is_writable = can_store(state) && (state->stored > 0 || state->is_stopping);
    bool has_missing = false;
    for (struct stored_books *books; (books = map_next(&state->books, &cursor)) != NULL;) {
        if (books->noted == NOTED_NOW && books->waiting > 0) {
            (void)json_object_setn_new(
                waiting, (const char *)books->key.data, books->key.size, admin_u64(books->waiting));
        } else if (books->waiting > 0) {
            count_missing(state, batch, books, TOPIC_DISCARDED, books->waiting);
            books->waiting = 0;
        }
        has_missing |= save_missing(state, batch, books, is_writable);
        books->noted = NOTED_BEFORE;
    }
    if (has_missing && is_writable) {
        stored_put(batch, STATE_PUT_SETTING, "stream_losses", json_incref(state->losses));
    }
    /* The old note stays until the missing ones are saved, so that the next start can count them. */
    if (has_missing ? is_writable : keep.has_backlogs) {
        stored_put(batch, STATE_PUT_SETTING, "backlogs",
            json_pack("{s:b,s:I,s:O,s:O*,s:O*}", "is_exit", keep.is_exiting, "at_ms",
                (json_int_t)(admin_now(state->admin).wall.ns / (int64_t)MS_NS), "waiting", waiting,
                "settled", settled, "blockers", blockers));
    }
    json_decref(waiting);
}

static void
save_abandoned(
    struct admin_state *state, struct state_batch *batch, struct span link, uint64_t count)
{
    struct stored_books *books =
        count == 0 ? NULL : admin_state_find_books(state, link, SPAN(""), true);
    if (books != NULL && count > books->abandoned) {
        stored_losses_add(state, batch, link,
            "publications that the partner had not confirmed when this bridge stopped",
            count - books->abandoned);
        books->abandoned = count;
    }
}

void
stored_books_save(struct admin_state *state, struct state_batch *batch)
{
    const struct now now = admin_now(state->admin);
    const struct bridge *bridge = state->admin->bridge;
    if (bridge_view_keep(bridge).awaits_links) {
        return;
    }
    json_t *settled = json_object();
    json_t *blockers = json_object();
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        const struct topics_view topics = bridge_view_topics(bridge, link);
        struct session_name buffer;
        const struct span name = bridge_session_name(bridge, link, &buffer);
        for (uint32_t i = 0; i < topics.sides[POLICY_EXPORT].rule_count; i++) {
            const struct topic_rule_view rule =
                bridge_view_topic_rule(bridge, link, POLICY_EXPORT, i);
            save_rule(state, batch, name, rule.id, SOURCE_LOG, &rule.log_books);
        }
        struct former_rule_view former = { .cursor = NULL };
        while (bridge_next_former_rule(bridge, link, &former)) {
            save_rule(state, batch, name, former.id, SOURCE_LOG, &former.log_books);
        }
        for (enum backlog_list which = BACKLOGS_PRESENT; which <= BACKLOGS_REMOVED; which++) {
            struct backlog_view backlog = { .cursor = NULL };
            while (bridge_next_backlog(bridge, link, which, now, &backlog)) {
                save_rule(state, batch, name, backlog.rule_id, SOURCE_BACKLOG, &backlog.books);
                note_backlog(state, batch, name, &backlog);
                add_notes(settled, blockers, &backlog);
            }
        }
        save_abandoned(state, batch, name, topics.abandoned);
    }
    save_backlogs(state, batch, settled, blockers);
    json_decref(blockers);
    json_decref(settled);
}

/* ---- Restoring ---- */

/* A result that only a later version knows is left out. */
static void
restore_row(void *owner, const struct state_value *columns)
{
    enum topic_result result = 0;
    while (result < TOPIC_RESULT_COUNT && !span_is(columns[2].bytes, topic_result_name(result))) {
        result++;
    }
    if (result == TOPIC_RESULT_COUNT || columns[0].bytes.size == 0 || columns[1].bytes.size == 0 ||
        columns[3].number <= 0) {
        return;
    }
    add_earlier(owner, columns[0].bytes, columns[1].bytes, result, (uint64_t)columns[3].number);
}

static struct keep_blockers
read_blockers(const json_t *ids)
{
    struct keep_blockers blockers = { .count = 0 };
    for (size_t i = 0; i < json_array_size(ids) && blockers.count < KEEP_BLOCKERS_MAX; i++) {
        const char *text = json_string_value(json_array_get(ids, i));
        if (text != NULL &&
            ascii_read_hex(span_from_text(text), &blockers.origin_ids[blockers.count])) {
            blockers.count++;
        }
    }
    return blockers;
}

void
admin_state_restore_backlogs(struct admin_bridge *admin)
{
    const char *text;
    const json_t *value;
    uint64_t key;
    json_object_foreach(json_object_get(admin->state->backlog_notes, "settled"), text, value)
    {
        if (ascii_read_hex(span_from_text(text), &key) && json_integer_value(value) > 0) {
            bridge_restore_settled(admin->bridge, key, (uint64_t)json_integer_value(value));
        }
    }
    json_object_foreach(json_object_get(admin->state->backlog_notes, "blockers"), text, value)
    {
        const struct keep_blockers blockers = read_blockers(value);
        if (ascii_read_hex(span_from_text(text), &key)) {
            bridge_restore_blockers(admin->bridge, key, &blockers);
        }
    }
}

void
stored_books_restore(struct admin_state *state, const json_t *settings)
{
    const json_t *backlogs = json_object_get(settings, "backlogs");
    const char *text;
    json_t *count;
    state->backlogs_noted_ms = (uint64_t)json_integer_value(json_object_get(backlogs, "at_ms"));
    json_object_foreach(json_object_get(backlogs, "waiting"), text, count)
    {
        const struct span key = span_from_text(text);
        const struct span link = link_of(key);
        struct stored_books *books = admin_state_find_books(state, link, rule_of(key), true);
        if (books != NULL && admin_state_find_books(state, link, SPAN(""), true) != NULL) {
            books->waiting = (uint64_t)json_integer_value(count);
            books->noted = json_is_true(json_object_get(backlogs, "is_exit"))
                               ? NOTED_AT_EXIT
                               : NOTED_BY_EARLIER_PROCESS;
        }
    }
    state->backlog_notes = json_incref(json_object_get(settings, "backlogs"));
    state_read(state->disk, STATE_GET_STREAM_USAGE, restore_row, state);
}
