/* SPDX-License-Identifier: Apache-2.0 */
/* record_codec.c - see record_codec.h. */
#include "admin/stability/record_codec.h"

#include "admin/stability/folds.h"
#include "core/json/json_put.h"
#include "core/limits.h"

/* Later times do not fit into a struct wall. */
#define TIME_MAX_MS (INT64_MAX / (int64_t)MS_NS)

#define PARTY_SHIFT   1
#define REASON_SHIFT  4
#define WITNESS_SHIFT 10

static void
write_subject(
    struct json_writer json, const struct record *record, const struct record_subject *subject)
{
    uint8_t numbers[RECORD_WITNESSES_MAX] = { 0 }; /* in the item, from 1 on */
    uint8_t count = 0;
    json_begin_object(&json);
    json_put_u64(&json, "kind", subject->key.kind);
    json_put_string(&json, "link", subject->key.link);
    json_put_nonempty(&json, "name", subject->key.name);
    json_put_nonempty(&json, "version", subject->key.version);
    json_put_nonempty(&json, "source", subject->source);
    json_put_nonempty(&json, "rule", subject->rule);
    json_put_nonempty(&json, "renamed_to", subject->renamed_to);
    json_put_i64(&json, "floor", subject->floor_ms);
    json_put_u64(&json, "first_used", subject->first_used_day);
    json_put_u64(&json, "last_used", subject->last_used_day);
    json_put_nonempty(&json, "arrivals", subject->arrivals);
    if (subject->floor_ms > 0) {
        json_write_key(&json, "folds");
        folds_write(&json, subject);
    }
    if (subject->lost.until_ms > 0) {
        json_put_array(&json, "lost");
        json_write_i64(&json, subject->lost.since_ms);
        json_write_i64(&json, subject->lost.until_ms);
        json_end_array(&json);
    }
    json_put_array(&json, "witnesses");
    for (uint32_t i = 0; i < subject->mark_count; i++) {
        if (numbers[subject->marks[i].witness] == 0) {
            numbers[subject->marks[i].witness] = ++count;
            json_write_u64(&json, record->witnesses[subject->marks[i].witness]);
        }
    }
    json_end_array(&json);
    json_put_array(&json, "marks");
    for (uint32_t i = 0; i < subject->mark_count; i++) {
        const struct record_mark *mark = &subject->marks[i];
        json_write_i64(&json, mark->at_ms - (i == 0 ? 0 : subject->marks[i - 1].at_ms));
        json_write_i64(&json, (numbers[mark->witness] - 1) << WITNESS_SHIFT |
                                  mark->state.reason << REASON_SHIFT |
                                  mark->state.party << PARTY_SHIFT | mark->state.is_gone);
    }
    json_end_array(&json);
    json_end_object(&json);
}

static void
write_run(struct json_writer json, const struct record *record, const struct record_run *run)
{
    json_begin_array(&json);
    json_write_u64(&json, record->witnesses[run->witness]);
    json_write_i64(&json, run->since_ms);
    json_write_i64(&json, run->until_ms);
    json_write_u64(&json, run->ends_record);
    json_end_array(&json);
}

static const struct record_subject *
subject_at(const struct list *link)
{
    return CONTAINER_OF(link, struct record_subject, in_revisions);
}

uint64_t
record_encode_changes(
    struct record *record, uint64_t after, size_t size_max, record_emit *emit, void *owner)
{
    const struct list *end = &record->revisions;
    const struct list *next = end;
    struct buf text;
    while (next->prev != end && subject_at(next->prev)->revision > after) {
        next = next->prev;
    }
    buf_init(&text, &record->mem, SIZE_MAX / 2);
    for (size_t size = 0; next != end && size < size_max && !text.overflowed; next = next->next) {
        write_subject(json_write_anew(&text), record, subject_at(next));
        if (!text.overflowed) {
            emit(owner, record_subject_id(&subject_at(next)->key), buf_span(&text));
        }
        size += text.size;
    }
    uint64_t reached = next == end ? record->revision : subject_at(next)->revision - 1;
    for (uint32_t i = 0; i < record->run_count && !text.overflowed; i++) {
        const struct record_run *run = &record->runs[i];
        /* The present run goes with each part, or a backlog of changes would look like downtime. */
        bool is_present = run->witness == record->self && run->since_ms == record->run_since_ms;
        if (run->revision > after && (run->revision <= reached || is_present)) {
            write_run(json_write_anew(&text), record, run);
            if (!text.overflowed) {
                emit(owner, record_run_id(record, run), buf_span(&text));
            }
        }
    }
    reached = text.overflowed ? after : reached;
    buf_destroy(&text);
    return reached;
}

/* ---- Reading ---- */

/* -1: it is no number from 0 to `max`. */
static int64_t
read_number(const json_t *json, int64_t max)
{
    int64_t number = json_integer_value(json);
    return json_is_integer(json) && number >= 0 && number <= max ? number : -1;
}

static bool
merge_run(struct record *record, const json_t *item)
{
    int64_t id = read_number(json_array_get(item, 0), INT64_MAX);
    struct record_run run = { .since_ms = read_number(json_array_get(item, 1), TIME_MAX_MS),
        .until_ms = read_number(json_array_get(item, 2), TIME_MAX_MS),
        .ends_record = json_integer_value(json_array_get(item, 3)) == 1 };
    if (id <= 0 || run.since_ms <= 0 || run.until_ms < run.since_ms ||
        run.until_ms <= record->floor_ms) {
        return false;
    }
    run.witness = record_witness(record, (uint64_t)id);
    record_merge_run(record, run);
    return true;
}

/* A later release may have more reasons and parties. */
static struct record_state
decode_state(int64_t code, enum record_kind kind)
{
    uint8_t reason = code >> REASON_SHIFT & 63;
    uint8_t party = code >> PARTY_SHIFT & 7;
    bool is_gone = (code & 1) != 0 && kind != RECORD_LINK;
    if (reason >= PRUNE_REASON_COUNT &&
        (is_gone || reason < RECORD_UP || reason >= RECORD_REASON_COUNT)) {
        reason = is_gone ? (uint8_t)PRUNE_UNKNOWN : (uint8_t)RECORD_UNKNOWN;
    }
    return (struct record_state){ reason, party < RECORD_PARTY_COUNT ? party : 0, is_gone };
}

/* Returns the time of the last valid mark. */
static int64_t
merge_marks(struct record *record, struct record_subject *subject, const json_t *item)
{
    const json_t *witnesses = json_object_get(item, "witnesses");
    const json_t *marks = json_object_get(item, "marks");
    int64_t at_ms = 0;
    for (size_t i = 0; i < json_array_size(marks); i += 2) {
        int64_t step_ms = read_number(json_array_get(marks, i), TIME_MAX_MS - at_ms);
        int64_t code = read_number(json_array_get(marks, i + 1), UINT16_MAX);
        int64_t id =
            read_number(json_array_get(witnesses, (size_t)code >> WITNESS_SHIFT), INT64_MAX);
        if (step_ms < 0 || code < 0 || id <= 0) {
            break;
        }
        at_ms += step_ms;
        /* A witness whose time was dropped must not displace another one. */
        if (at_ms > record->floor_ms || record_has_witness(record, (uint64_t)id)) {
            record_merge_mark(record, subject,
                (struct record_mark){ at_ms, record_witness(record, (uint64_t)id),
                    decode_state(code, subject->key.kind) });
        }
    }
    return at_ms;
}

/* Whether the sender's first mark is new here. The ones that it has dropped before it may be too. */
static bool
lacks_first_mark(const struct record_subject *subject, const json_t *item, int64_t *before_ms)
{
    int64_t at_ms = read_number(json_array_get(json_object_get(item, "marks"), 0), TIME_MAX_MS);
    uint32_t i = 0;
    while (i < subject->mark_count && subject->marks[i].at_ms < at_ms) {
        *before_ms = subject->marks[i++].at_ms;
    }
    return at_ms > subject->floor_ms &&
           (i == subject->mark_count || subject->marks[i].at_ms > at_ms);
}

/* Take over what the sender has of the time whose marks never came here. */
static void
merge_dropped(struct record *record, struct record_subject *subject, const json_t *item)
{
    const json_t *lost = json_object_get(item, "lost");
    struct window dropped = { 1, read_number(json_object_get(item, "floor"), TIME_MAX_MS) };
    bool is_new = subject->mark_count == 0 ||
                  (dropped.until_ms > 0 && dropped.until_ms < subject->marks[0].at_ms);
    if (is_new && subject->floor_ms == 0 && dropped.until_ms > 0) {
        record_raise_floor(record, subject, dropped.until_ms);
        if (!folds_read(record, subject, json_object_get(item, "folds"))) {
            record_note_loss(record, subject, dropped);
        }
    } else if (dropped.until_ms > 0 && lacks_first_mark(subject, item, &dropped.since_ms)) {
        record_note_loss(record, subject, dropped);
    }
    if (is_new || subject->key.kind == RECORD_LINK) {
        record_note_loss(record, subject,
            (struct window){ later_ms(read_number(json_array_get(lost, 0), TIME_MAX_MS), 0),
                read_number(json_array_get(lost, 1), TIME_MAX_MS) });
    }
}

static void
merge_subject(struct record *record, struct record_subject *subject, const json_t *item)
{
    int64_t known_ms = subject->mark_count == 0 ? 0 : subject->marks[subject->mark_count - 1].at_ms;
    merge_dropped(record, subject, item);
    if (subject->mark_count == 0) {
        record_set_text(record, subject, &subject->arrivals, admin_get_span(item, "arrivals"));
    }
    if (merge_marks(record, subject, item) > known_ms) {
        record_set_text(record, subject, &subject->source, admin_get_span(item, "source"));
        if (json_object_get(item, "rule") != NULL) {
            record_set_text(record, subject, &subject->rule, admin_get_span(item, "rule"));
            record_set_text(
                record, subject, &subject->renamed_to, admin_get_span(item, "renamed_to"));
        }
    }
    static const char *const days[] = { "first_used", "last_used" };
    for (size_t i = 0; i < COUNT_OF(days); i++) {
        int64_t day = read_number(json_object_get(item, days[i]), TIME_MAX_MS / RECORD_DAY_MS);
        record_note_use(record, subject, day < 0 ? 0 : (uint32_t)day);
    }
}

bool
record_merge_item(struct record *record, const json_t *item, struct record_subject **subject)
{
    *subject = NULL;
    if (json_is_array(item)) {
        return merge_run(record, item);
    }
    int64_t kind = read_number(json_object_get(item, "kind"), RECORD_EXPORT);
    if (kind < 0) {
        return false;
    }
    const struct record_key key = { (enum record_kind)kind, admin_get_span(item, "link"),
        admin_get_span(item, "name"), admin_get_span(item, "version") };
    if (key.link.size > 0 && key.link.size <= NAME_SIZE_MAX && key.name.size <= NAME_SIZE_MAX &&
        key.version.size <= NAME_SIZE_MAX && (key.name.size == 0) == (kind == RECORD_LINK)) {
        *subject = record_ensure(record, &key);
        int64_t first_ms =
            read_number(json_array_get(json_object_get(item, "marks"), 0), TIME_MAX_MS);
        struct record_link *link = *subject == NULL ? record_find_link(record, key.link) : NULL;
        if (link != NULL && first_ms > 0) {
            record_note_loss(record, link->subject, (struct window){ first_ms, first_ms + 1 });
        }
    }
    if (*subject != NULL) {
        merge_subject(record, *subject, item);
    }
    return *subject != NULL;
}
