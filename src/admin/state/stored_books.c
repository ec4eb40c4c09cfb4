/* SPDX-License-Identifier: Apache-2.0 */
/* stored_books.c - the results of each export rule's stream, by hour, so that its books outlast the process. */
#include "admin/bridge/admin_topics.h"
#include "admin/state/admin_state_parts.h"

/* A rule's results come from its log and from its backlog, which begin and end at different times. */
enum source { SOURCE_LOG, SOURCE_BACKLOG, SOURCE_COUNT };

/* The results of one rule on one link; with an empty rule, of the whole link. */
struct stored_books {
    struct span key;                                  /* "LINK RULE"; follows the struct */
    uint64_t earlier[TOPIC_RESULT_COUNT];             /* of earlier processes */
    uint64_t saved[SOURCE_COUNT][TOPIC_RESULT_COUNT]; /* of this process, as of the last save */
};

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
    json_decref(state->abandoned);
}

/* NULL: there are none, and `adds` is false or there is no memory. */
static struct stored_books *
find_books(struct admin_state *state, struct span link, struct span rule, bool adds)
{
    struct reason text;
    reason_set(&text, "%.*s %.*s", SPAN_ARGS(link), SPAN_ARGS(rule));
    const struct span key = span_from_text(text.text);
    uint64_t hash = hash_bytes(&state->usage.hash_key, key);
    struct stored_books *books = map_find(&state->books, hash, &key);
    return books != NULL || !adds ? books
                                  : map_insert_new(&state->books, hash, sizeof(*books), key);
}

/* ---- Saving ---- */

static void
save_rule(struct admin_state *state, struct state_batch *batch, struct span link, struct span rule,
    enum source source, const struct stream_books *now)
{
    struct stored_books *books = find_books(state, link, rule, now->accepted > 0);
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
        if (now->results[i] > saved[i]) {
            STATE_ADD(batch, STATE_ADD_STREAM_USAGE,
                STATE_NUMBER(state->usage.hour * USAGE_HOUR_MS), STATE_SPAN(link), STATE_SPAN(rule),
                STATE_TEXT(topic_result_name(i)), STATE_TEXT(admin_topics_outcome(i)),
                STATE_NUMBER(now->results[i] - saved[i]));
            saved[i] = now->results[i];
        }
    }
}

/* The setting "abandoned" has the "count" and "at_ms" of each link's losses at an exit. The next process reports them. */
static void
save_abandoned(const struct admin_state *state, struct state_batch *batch)
{
    json_t *links = NULL;
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        uint64_t count = bridge_link_topics(state->admin->bridge, link)->streams.abandoned;
        struct session_name buffer;
        const struct span name = bridge_session_name(state->admin->bridge, link, &buffer);
        if (count > 0) {
            links = links != NULL ? links : json_object();
            (void)json_object_setn_new(links, (const char *)name.data, name.size,
                json_pack("{s:o,s:I}", "count", admin_u64(count), "at_ms",
                    (json_int_t)(admin_now(state->admin).wall.ns / (int64_t)MS_NS)));
        }
    }
    if (links != NULL) {
        stored_put(batch, STATE_PUT_SETTING, "abandoned", links);
    }
}

void
stored_books_save(struct admin_state *state, struct state_batch *batch)
{
    static const struct stream_books unused = { .accepted = 0 };
    const struct bridge *bridge = state->admin->bridge;
    save_abandoned(state, batch);
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        const struct link_topics *topics = bridge_link_topics(bridge, link);
        const struct topic_side *side = &topics->sides[POLICY_EXPORT];
        const struct list *const backlogs[] = { &topics->kept, &topics->former_kept };
        struct session_name buffer;
        const struct span name = bridge_session_name(bridge, link, &buffer);
        for (uint32_t i = 0; i < side->rule_count; i++) {
            const struct topic_rule *rule = &side->rules[i];
            save_rule(state, batch, name, rule->id, SOURCE_LOG,
                rule->stream == NULL ? &unused : &rule->stream->books);
        }
        LIST_EACH (const struct stream, stream, &topics->streams.log.streams, in_all) {
            if (stream->rule == POLICY_NO_RULE && stream->rule_id.size > 0) {
                save_rule(state, batch, name, stream->rule_id, SOURCE_LOG, &stream->books);
            }
        }
        for (size_t i = 0; i < COUNT_OF(backlogs); i++) {
            LIST_EACH (const struct kept_stream, stream, backlogs[i], in_link) {
                save_rule(state, batch, name, stream->rule_id, SOURCE_BACKLOG, &stream->books);
            }
        }
    }
}

/* ---- Restoring ---- */

/* A result that only a later version knows is left out. */
static void
restore_row(void *owner, const struct state_value *columns)
{
    const struct span rules[] = { columns[1].bytes, SPAN("") };
    enum topic_result result = 0;
    while (result < TOPIC_RESULT_COUNT && !span_is(columns[2].bytes, topic_result_name(result))) {
        result++;
    }
    if (result == TOPIC_RESULT_COUNT || columns[0].bytes.size == 0 || rules[0].size == 0 ||
        columns[3].number <= 0) {
        return;
    }
    for (size_t i = 0; i < COUNT_OF(rules); i++) {
        struct stored_books *books = find_books(owner, columns[0].bytes, rules[i], true);
        if (books != NULL) {
            books->earlier[result] += (uint64_t)columns[3].number;
        }
    }
}

void
stored_books_restore(struct admin_state *state, const json_t *settings)
{
    state->abandoned = json_incref(json_object_get(settings, "abandoned"));
    state_read(state->disk, STATE_GET_STREAM_USAGE, restore_row, state);
}

void
admin_state_add_earlier_books(
    const struct admin_bridge *admin, struct span link, struct span rule, struct stream_books *sum)
{
    const struct stored_books *books =
        admin->state == NULL ? NULL : find_books(admin->state, link, rule, false);
    for (enum topic_result i = 0; books != NULL && i < TOPIC_RESULT_COUNT; i++) {
        sum->accepted += books->earlier[i];
        sum->results[i] += books->earlier[i];
    }
}

uint64_t
admin_state_abandoned(const struct admin_bridge *admin, struct span link, struct wall since)
{
    const json_t *entry = json_object_getn(
        admin->state == NULL ? NULL : admin->state->abandoned, (const char *)link.data, link.size);
    return json_integer_value(json_object_get(entry, "at_ms")) < since.ns / (int64_t)MS_NS
               ? 0
               : (uint64_t)json_integer_value(json_object_get(entry, "count"));
}
