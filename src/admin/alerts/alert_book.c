/* SPDX-License-Identifier: Apache-2.0 */
/* alert_book.c - rounds of faults become alerts that fire and are resolved. */
#include "admin/alerts/alert_book.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/minmax.h"
#include "base/printable.h"
#include "base/reason.h"

/* Of some thousand alerts: more than all rules have subjects. */
#define MEMORY_MAX ((size_t)4 * 1024 * 1024)

/* Resolved alerts that wait for a webhook leave this much to new ones. */
#define MEMORY_RESERVE ((size_t)256 * 1024)

const char *const alert_severities[ALERT_SEVERITY_COUNT] = { "critical", "error", "warning",
    "info" };

uint32_t
alert_severity_bit(const char *severity)
{
    for (uint32_t i = 0; i < ALERT_SEVERITY_COUNT; i++) {
        if (strcmp(severity, alert_severities[i]) == 0) {
            return 1u << i;
        }
    }
    return 0;
}

/* The key of an alert in the index. */
struct alert_key {
    struct span rule, subject, condition;
    uint64_t hash;
};

static bool
has_key(const void *item, const void *key)
{
    const struct alert *alert = item;
    const struct alert_key *wanted = key;
    return span_is(wanted->subject, alert->subject) && span_is(wanted->rule, alert->rule) &&
           span_is(wanted->condition, alert->condition);
}

void
alert_book_init(struct alert_book *book, struct log *log)
{
    *book = (struct alert_book){ .log = log };
    mem_init(&book->mem, MEMORY_MAX);
    list_init(&book->now);
    list_init(&book->past);
    map_init(&book->index, &book->mem, has_key);
}

struct alert *
alert_next(const struct list *list, const struct alert *alert)
{
    struct list *next = alert == NULL ? list->next : alert->link.next;
    return next == list ? NULL : CONTAINER_OF(next, struct alert, link);
}

struct alert *
alert_book_next(const struct alert_book *book, const struct alert *alert)
{
    if (alert != NULL && alert->state != ALERT_RESOLVED) {
        return alert_next(&book->now, alert);
    }
    struct alert *next = alert_next(&book->past, alert);
    return next != NULL ? next : alert_next(&book->now, NULL);
}

const struct alert *
alert_book_last_hidden(const struct alert_book *book)
{
    const struct alert *alert = NULL;
    for (uint32_t i = ALERTS_PAST_MAX; i < book->past_count; i++) {
        alert = alert_next(&book->past, alert);
    }
    return alert;
}

static void
forget(struct alert_book *book, struct alert *alert)
{
    list_remove(&alert->link);
    mem_give(&book->mem, alert, sizeof(*alert));
}

/* The sender takes resolved alerts in order, so those that it has sent come first. */
static void
trim_past(struct alert_book *book, bool needs_memory)
{
    while (book->past_count > ALERTS_PAST_MAX) {
        struct alert *oldest = alert_next(&book->past, NULL);
        if (book->has_webhook && !oldest->is_sent_resolved &&
            !(needs_memory && book->mem.used > MEMORY_MAX - MEMORY_RESERVE)) {
            return;
        }
        forget(book, oldest);
        book->past_count--;
    }
}

void
alert_book_destroy(struct alert_book *book)
{
    for (struct alert *alert; (alert = alert_book_next(book, NULL)) != NULL;) {
        forget(book, alert);
    }
    map_destroy(&book->index);
}

static void
copy_text(char *to, size_t size, struct span text)
{
    (void)snprintf(to, size, "%.*s", SPAN_ARGS(printable_cut(text, size - 1)));
}

static void
set_message(struct alert *alert, const char *text)
{
    const struct span whole = span_from_text(text);
    const char *mark = whole.size > ALERT_MESSAGE_SIZE_MAX ? "..." : "";
    (void)snprintf(alert->message, sizeof(alert->message), "%.*s%s",
        SPAN_ARGS(printable_cut(whole, ALERT_MESSAGE_SIZE_MAX - strlen(mark))), mark);
}

void
alert_add_remark(struct alert *alert, const char *remark)
{
    if (!span_starts_with(span_from_text(alert->message), span_from_text(remark))) {
        struct reason text;
        reason_set(&text, "%s%s", remark, alert->message);
        set_message(alert, text.text);
    }
}

/* The text as an alert stores it: up to a NUL, and cut. */
static struct span
cut_text(struct span text, size_t size_max)
{
    return printable_cut(span_part(text, 0, span_find(text, '\0')), size_max);
}

static struct alert_key
key_of(const struct alert_fault *fault)
{
    struct alert_key key = { cut_text(fault->rule, ALERT_NAME_SIZE_MAX),
        cut_text(fault->subject, ALERT_SUBJECT_SIZE_MAX),
        .condition = cut_text(span_from_text(fault->condition), ALERT_CONDITION_SIZE_MAX) };
    key.hash =
        hash_fold(&(struct hash_key){}, hash_bytes(&(struct hash_key){}, key.rule), key.subject);
    return key;
}

static void
remove_from_index(struct alert_book *book, const struct alert *alert)
{
    const struct alert_key key = key_of(&(struct alert_fault){ span_from_text(alert->rule),
        span_from_text(alert->subject), .condition = alert->condition });
    (void)map_remove(&book->index, key.hash, &key);
}

const struct alert *
alert_book_find_firing(const struct alert_book *book, const struct alert_fault *fault)
{
    const struct alert_key key = key_of(fault);
    const struct alert *alert = map_find(&book->index, key.hash, &key);
    return alert != NULL && alert->state == ALERT_FIRING ? alert : NULL;
}

/* NULL: no memory. */
static struct alert *
find_or_begin(struct alert_book *book, const struct alert_fault *fault, struct now now)
{
    const struct alert_key key = key_of(fault);
    struct alert *alert = map_find(&book->index, key.hash, &key);
    if (alert != NULL) {
        return alert;
    }
    trim_past(book, true);
    alert = mem_take(&book->mem, sizeof(*alert));
    if (alert == NULL || !map_insert(&book->index, key.hash, alert)) {
        mem_give(&book->mem, alert, alert == NULL ? 0 : sizeof(*alert));
        book->lost++;
        return NULL;
    }
    *alert = (struct alert){ .number = ++book->number, .since = now.mono, .began_at = now.wall };
    copy_text(alert->rule, sizeof(alert->rule), key.rule);
    copy_text(alert->subject, sizeof(alert->subject), key.subject);
    copy_text(alert->condition, sizeof(alert->condition), key.condition);
    (void)snprintf(alert->id, sizeof(alert->id), "%.*s:%.*s:%" PRIu64, SPAN_ARGS(key.rule),
        SPAN_ARGS(key.subject), alert->number);
    list_push(&book->now, &alert->link);
    return alert;
}

/* Send it again, and end its acknowledgement. */
static void
reopen(struct alert *alert)
{
    alert->message_state = ALERT_PENDING;
    alert->is_sent = false;
    alert->acknowledged_at.ns = 0;
}

/* A warning that has become an outage is news, whoever has seen the warning. */
static void
follow_severity(struct alert *alert, const struct alert_fault *fault, struct now now)
{
    bool rises =
        alert->state == ALERT_FIRING && strcmp(alert->severity, "warning") == 0 &&
        (strcmp(fault->severity, "critical") == 0 || strcmp(fault->severity, "error") == 0);
    if (!rises) {
        alert->critical_at.ns = 0;
    } else if (alert->critical_at.ns == 0) {
        alert->critical_at = instant_after(now.mono, ALERT_RISE_NS);
        return;
    } else if (!instant_reached(alert->critical_at, now.mono)) {
        return;
    } else {
        reopen(alert);
    }
    if (strcmp(alert->severity, fault->severity) != 0) {
        alert->relabelled_at = now.wall;
    }
    copy_text(alert->severity, sizeof(alert->severity), span_from_text(fault->severity));
}

static uint32_t
hash_item(struct span item)
{
    return (uint32_t)hash_bytes(&(struct hash_key){ 0 }, item) | 1u;
}

/* NULL: the alert has not had the item, or only counts it. */
static const struct alert_item *
find_item(const struct alert *alert, struct span item)
{
    uint32_t hash = hash_item(item);
    for (size_t i = 0; i < COUNT_OF(alert->items); i++) {
        if (alert->items[i].hash == hash) {
            return &alert->items[i];
        }
    }
    return NULL;
}

/* false: the alert has had this item before. Items that find no room are only counted, so a higher number of them is news. */
static bool
remember_item(struct alert *alert, struct span item)
{
    uint32_t hash = hash_item(item);
    struct alert_item *place = NULL;
    for (size_t i = 0; i < COUNT_OF(alert->items); i++) {
        struct alert_item *known = &alert->items[i];
        if (known->hash == hash) {
            known->is_found = true;
            return false;
        }
        place = place == NULL && known->hash == 0 ? known : place;
    }
    if (place != NULL) {
        *place = (struct alert_item){ hash, .is_found = true };
        return true;
    }
    bool is_news = ++alert->unlisted_count > alert->unlisted_max;
    alert->unlisted_max += is_news;
    return is_news;
}

/* A round without items, as while the link is down, says nothing about them. */
static void
end_round_of_items(struct alert *alert)
{
    if (alert->item_count == 0) {
        return;
    }
    for (size_t i = 0; i < COUNT_OF(alert->items); i++) {
        alert->items[i].was_found = alert->items[i].is_found;
        alert->items[i].is_found = false;
    }
    alert->had_items = true;
    alert->unlisted_last = alert->unlisted_count;
    alert->item_count = alert->unlisted_count = 0;
}

/* An acknowledgement covers the present items, so one that has left is news when it returns. */
static void
forget_absent_items(struct alert *alert)
{
    alert->unlisted_max = alert->unlisted_last;
    /* An item that is only counted would take a free place, and so look new. */
    for (size_t i = 0; i < COUNT_OF(alert->items) && alert->unlisted_last == 0; i++) {
        struct alert_item *item = &alert->items[i];
        item->hash = item->was_found || item->is_found ? item->hash : 0;
    }
}

/* The round's first item gives the message, and the others add their names. An item that joins later is news. */
static void
follow_items(struct alert *alert, const struct alert_fault *fault)
{
    bool keeps = fault->keeps_message || (fault->yields_message && alert->is_found);
    const struct alert_item *known = find_item(alert, fault->item);
    keeps |= fault->is_item_leaving && known == NULL && alert->state == ALERT_FIRING;
    /* A round can name an item twice, as when two connections use one certificate. */
    if ((keeps && alert->message[0] != '\0') || (known != NULL && known->is_found)) {
        return;
    }
    if (alert->item_count == 0) {
        set_message(alert, fault->message);
        alert->item_cause = fault->item_cause;
        alert->first_size = (uint32_t)strlen(alert->message);
    } else if (fault->item.size > 0) {
        struct reason text;
        reason_set(&text, "%s%s %s%s", alert->message,
            alert->item_count == 1 ? "; also affected:" : ",", reason_escape(fault->item).text,
            fault->item_cause == alert->item_cause ? "" : " (another cause)");
        set_message(alert, text.text);
    }
    alert->item_count += fault->item.size > 0;
    if (fault->item.size > 0 && remember_item(alert, fault->item) && alert->had_items &&
        !fault->is_item_known) {
        reopen(alert);
    }
}

const struct alert *
alert_book_tell(struct alert_book *book, const struct alert_fault *fault, struct now now)
{
    struct alert *alert = find_or_begin(book, fault, now);
    if (alert == NULL) {
        return NULL;
    }
    alert->has_stopped = fault->has_stopped && (alert->has_stopped || !alert->is_found);
    alert->awaited_until.ns = 0;
    alert->part_of = fault->part_of;
    alert->is_summary = fault->is_summary;
    follow_severity(alert, fault, now);
    alert->value_billionths = fault->value_billionths;
    alert->limit_billionths = fault->limit_billionths;
    follow_items(alert, fault);
    alert->is_found = true;
    if (alert->state == ALERT_PENDING &&
        instant_reached(instant_after(alert->since, fault->for_ns), now.mono)) {
        alert->state = ALERT_FIRING;
        alert->fired_at = now.wall;
        LOG_WARN(book->log, "alert.firing", LOG_TEXT("alert", alert->id),
            LOG_TEXT("severity", alert->severity), LOG_TEXT("reason", alert->message));
    }
    return alert;
}

struct alert *
alert_book_restore(
    struct alert_book *book, const struct alert_fault *fault, struct wall fired_at, struct now now)
{
    struct alert *alert = find_or_begin(book, fault, now);
    if (alert != NULL) {
        alert->state = ALERT_FIRING;
        alert_book_tell(book, fault, now);
        alert->began_at = alert->fired_at = fired_at;
        alert->earlier_ns = wall_between(fired_at, now.wall);
        alert->is_own = true;
        alert->awaited_until = instant_after(now.mono, max_u64(fault->for_ns, ALERT_RESTORED_NS));
        alert->open_severities |= alert_severity_bit(fault->severity);
    }
    return alert;
}

void
alert_book_close(struct alert_book *book, struct alert *alert, struct wall resolved_at)
{
    remove_from_index(book, alert);
    alert->state = ALERT_RESOLVED;
    alert->resolved_at = resolved_at;
    list_remove(&alert->link);
    list_push(&book->past, &alert->link);
    book->past_count++;
}

static void
resolve(struct alert_book *book, struct alert *alert, struct now now)
{
    alert_book_close(book, alert, now.wall);
    LOG_INFO(book->log, "alert.resolved", LOG_TEXT("alert", alert->id),
        LOG_MS("lasted_ms", alert->earlier_ns + instant_between(alert->since, now.mono)));
}

void
alert_book_end_round(struct alert_book *book, struct now now)
{
    LIST_EACH (struct alert, alert, &book->now, link) {
        /* The wall clock may be set back, and receivers reject an alert that ends before it starts. */
        alert->began_at = alert->began_at.ns > now.wall.ns ? now.wall : alert->began_at;
        alert->fired_at = alert->fired_at.ns > now.wall.ns ? now.wall : alert->fired_at;
        alert->relabelled_at =
            alert->relabelled_at.ns > now.wall.ns ? now.wall : alert->relabelled_at;
        if (instant_reached(alert->awaited_until, now.mono)) {
            alert->awaited_until.ns = 0;
        } else {
            alert->is_found = true;
        }
        if (!alert->is_found && alert->state == ALERT_PENDING) {
            remove_from_index(book, alert);
            forget(book, alert);
        } else if (!alert->is_found) {
            resolve(book, alert, now);
        } else {
            alert->is_found = false;
            end_round_of_items(alert);
        }
    }
    trim_past(book, false);
}

static void
acknowledge(const struct alert_book *book, struct alert *alert, struct wall now)
{
    if (alert->state == ALERT_FIRING && alert->acknowledged_at.ns == 0) {
        alert->acknowledged_at = now;
        forget_absent_items(alert);
        LOG_INFO(book->log, "alert.acknowledged", LOG_TEXT("alert", alert->id));
    }
}

/* Acknowledge the alert's parts, and its summary if that has no open part left. */
static void
acknowledge_related(struct alert_book *book, const struct alert *alert, struct wall now)
{
    struct alert *summary = NULL;
    bool has_open_part = false;
    LIST_EACH (struct alert, other, &book->now, link) {
        if (other->part_of == alert->number) {
            acknowledge(book, other, now);
        } else if (other->number == alert->part_of && other->is_summary) {
            summary = other;
        } else if (other->part_of == alert->part_of && other->acknowledged_at.ns == 0) {
            has_open_part = true;
        }
    }
    if (summary != NULL && !has_open_part) {
        acknowledge(book, summary, now);
    }
}

const struct alert *
alert_book_acknowledge(struct alert_book *book, struct span id, struct wall now)
{
    struct alert *alert = alert_next(&book->now, NULL);
    while (alert != NULL && (alert->state != ALERT_FIRING || !span_is(id, alert->id))) {
        alert = alert_next(&book->now, alert);
    }
    if (alert != NULL) {
        acknowledge(book, alert, now);
        acknowledge_related(book, alert, now);
    }
    return alert;
}

const char *
alert_state_name(enum alert_state state)
{
    switch (state) {
    case ALERT_PENDING:
        return "pending";
    case ALERT_FIRING:
        return "firing";
    case ALERT_RESOLVED:
        return "resolved";
    }
    return "unknown";
}
