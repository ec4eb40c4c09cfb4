/* SPDX-License-Identifier: Apache-2.0 */
/* alert_sender.c - which alerts are news, and the message that tells of them. */
#include "admin/alerts/alert_sender.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"

/* More wait for the next message. */
#define ALERTS_A_MESSAGE       500u
#define ALERTS_A_SLACK_MESSAGE 50u
#define MESSAGE_SIZE_MAX       ((size_t)4 * 1024 * 1024)
#define TIMEOUT_MS             10000u

struct alert_message {
    bool (*post)(const struct http_post *post, struct reason *reason);
    char *url;
    char *ca_file;
    struct mem mem;
    struct buf body;
    atomic_bool is_given_up;
    bool is_ended; /* on the loop: the thread has left it */
    bool is_sent;
    bool is_full; /* more news may wait */
    uint64_t retry_after_s;
    struct reason reason;
};

static void
free_message(struct alert_message *message)
{
    if (message != NULL) {
        buf_destroy(&message->body);
        free(message->url);
        free(message->ca_file);
        free(message);
    }
}

/* ---- What is news ---- */

static bool
is_news(const struct alert *alert)
{
    switch (alert->state) {
    case ALERT_PENDING:
        return false;
    case ALERT_FIRING:
        return !alert->is_sent && alert->awaited_until.ns == 0;
    case ALERT_RESOLVED:
        return !alert->is_sent_resolved;
    }
    return false;
}

/* The next one that the server has not heard of, from NULL the first; those that are resolved come first. */
static struct alert *
next_news(const struct alert_book *book, struct alert *alert)
{
    do {
        alert = alert_book_next(book, alert);
    } while (alert != NULL && !is_news(alert));
    return alert;
}

/* ---- The message ---- */

/* Marks the alerts that it includes. NULL: no memory. */
static struct alert_message *
make_message(const struct alert_sender *sender, struct wall now)
{
    const struct alert_target *target = &sender->target;
    struct alert_message *message = calloc(1, sizeof(*message));
    if (message == NULL) {
        return NULL;
    }
    mem_init(&message->mem, 2 * MESSAGE_SIZE_MAX);
    buf_init(&message->body, &message->mem, MESSAGE_SIZE_MAX);
    message->post = sender->post;
    message->url = strdup(target->url);
    message->ca_file = target->ca_file == NULL ? NULL : strdup(target->ca_file);
    const struct alert *alerts[ALERTS_A_MESSAGE];
    struct alert_batch batch = { .sender = sender, .alerts = alerts, .now = now };
    size_t count_max =
        target->format == CONFIG_WEBHOOK_SLACK ? ALERTS_A_SLACK_MESSAGE : ALERTS_A_MESSAGE;
    struct alert *alert = NULL;
    while (batch.count < count_max && (alert = next_news(sender->book, alert)) != NULL) {
        alert->message_state = alert->state;
        alert->message_severity = alert_severity_bit(alert->severity);
        alert->open_severities |= alert->message_severity;
        alert->is_own = true;
        alert->is_sent_resolved = false;
        alerts[batch.count++] = alert;
    }
    message->is_full = batch.count == count_max;
    if (sender->write_verdict != NULL) {
        sender->write_verdict(sender, now, &batch.verdict);
    }
    alert_format_write(&batch, &message->body);
    if (message->url == NULL || message->body.overflowed ||
        (message->ca_file == NULL) != (target->ca_file == NULL)) {
        free_message(message);
        return NULL;
    }
    return message;
}

/* ---- Sending ---- */

static void
work(void *self)
{
    struct alert_message *message = self;
    const struct http_post post = {
        .url = message->url,
        .ca_file = message->ca_file,
        .content_type = "application/json",
        .body = buf_span(&message->body),
        .timeout_ms = TIMEOUT_MS,
        .retry_after_s = &message->retry_after_s,
        .is_given_up = &message->is_given_up,
    };
    message->is_sent = message->post(&post, &message->reason);
}

static void
end(void *self)
{
    struct alert_message *message = self;
    message->is_ended = true;
}

/* What the message told of is no news any more; or else it is still. */
static void
settle(const struct alert_sender *sender, bool is_sent)
{
    const struct alert_book *book = sender->book;
    bool ends_other_severities = sender->target.format == CONFIG_WEBHOOK_ALERTMANAGER;
    for (struct alert *alert = NULL; (alert = alert_book_next(book, alert)) != NULL;) {
        if (is_sent && alert->message_state != ALERT_PENDING) {
            alert->is_sent = true;
            alert->open_severities =
                ends_other_severities ? alert->message_severity : alert->open_severities;
            alert->has_former_name = false;
        }
        alert->is_sent_resolved |= is_sent && alert->message_state == ALERT_RESOLVED;
        alert->message_state = ALERT_PENDING;
    }
}

static void
fail(struct alert_sender *sender, const char *reason, uint64_t retry_after_s, struct now now)
{
    uint64_t asked_ns = SEC_NS * min_u64(retry_after_s, ALERT_RETRY_AFTER_MAX_S);
    uint64_t pause_ns = ALERT_RETRY_BASE_NS << min_u64(sender->failures++, 30);
    uint64_t wait_ns = max_u64(asked_ns, min_u64(pause_ns, ALERT_RETRY_CAP_NS));
    sender->failed_count++;
    reason_set(&sender->fault, "%s", reason);
    sender->due = instant_after(now.mono, wait_ns);
    LOG_WARN(sender->log, "alert.not_sent", LOG_TEXT("reason", sender->fault.text),
        LOG_MS("again_in_ms", wait_ns));
}

static void
conclude(struct alert_sender *sender, struct now now)
{
    struct alert_message *message = sender->message;
    settle(sender, message->is_sent);
    sender->message = NULL;
    sender->due = (struct instant){ 0 };
    if (message->is_sent) {
        /* Alerts that did not fit into this message are sent without another grouping delay. */
        if (message->is_full && next_news(sender->book, NULL) != NULL) {
            sender->due = now.mono;
        }
        sender->failures = 0;
        sender->sent_count++;
        sender->sent_at = now.wall;
        reason_set(&sender->fault, "%s", "");
    } else {
        fail(sender, message->reason.text, message->retry_after_s, now);
    }
    free_message(message);
}

static void
begin(struct alert_sender *sender, struct now now)
{
    struct alert_message *message = make_message(sender, now.wall);
    if (message == NULL || !sender->beside.run(sender->beside.owner, message, work, end)) {
        free_message(message);
        settle(sender, false);
        fail(sender, "no memory for the message", 0, now);
        return;
    }
    sender->message = message;
}

/* Drop the ends that no receiver waits for. A stopping bridge keeps the others in its state, so that the next process sends them. */
static void
keep_quiet(struct alert_sender *sender)
{
    struct alert *alert = NULL;
    while ((alert = alert_next(&sender->book->past, alert)) != NULL) {
        alert->is_sent_resolved |= sender->target.url == NULL || !alert->is_own;
    }
    sender->due = (struct instant){ 0 };
}

/* Makes news of all that fires. It does not wait for more to group with. */
static void
repeat_firing(struct alert_sender *sender, struct now now)
{
    sender->repeat_at = instant_after(now.mono, ALERT_REPEAT_NS);
    for (struct alert *alert = NULL; (alert = alert_next(&sender->book->now, alert)) != NULL;) {
        sender->due = alert->is_sent && sender->failures == 0 ? now.mono : sender->due;
        alert->is_sent = false;
    }
}

/* Makes news of the alerts whose severity differs from the one that was sent. */
static void
repeat_relabelled(const struct alert_sender *sender)
{
    for (struct alert *alert = NULL; (alert = alert_next(&sender->book->now, alert)) != NULL;) {
        if ((alert->open_severities & ~alert_severity_bit(alert->severity)) != 0) {
            alert->is_sent = false;
        }
    }
}

/*
 * An alert that the sibling no longer sends is news again. If its harm has stopped, that waits: the sibling's window may just have
 * ended before ours, and the receiver would get "firing" after "resolved". Its end is news only once this bridge has sent it.
 */
static void
leave_to_siblings(const struct alert_sender *sender, struct instant now)
{
    for (struct alert *alert = NULL; (alert = alert_next(&sender->book->now, alert)) != NULL;) {
        if (alert->state == ALERT_FIRING && !alert->is_own) {
            bool is_left = sender->is_sent_by_sibling(sender, alert);
            if (is_left) {
                alert->takeover_at = instant_after(now, ALERT_TAKEOVER_NS);
            }
            alert->is_sent =
                is_left || (alert->has_stopped && !instant_reached(alert->takeover_at, now));
            alert->is_sent_resolved |= alert->is_sent;
        }
    }
}

void
alert_sender_notice(struct alert_sender *sender, struct now now)
{
    if (sender->message != NULL) {
        if (!sender->message->is_ended) {
            return;
        }
        conclude(sender, now);
    }
    if (sender->target.url == NULL || sender->is_over) {
        keep_quiet(sender);
        return;
    }
    if (sender->target.format == CONFIG_WEBHOOK_ALERTMANAGER &&
        instant_reached(sender->repeat_at, now.mono)) {
        repeat_firing(sender, now);
    }
    if (sender->target.format == CONFIG_WEBHOOK_ALERTMANAGER) {
        repeat_relabelled(sender);
    }
    if (sender->is_sent_by_sibling != NULL) {
        leave_to_siblings(sender, now.mono);
    }
    if (next_news(sender->book, NULL) == NULL) {
        sender->due = (struct instant){ 0 };
        return;
    }
    if (sender->due.ns == 0) {
        sender->due = instant_after(now.mono, sender->target.wait_ns);
    }
    if (instant_reached(sender->due, now.mono)) {
        begin(sender, now);
    }
}

static bool
is_same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

void
alert_sender_change_target(struct alert_sender *sender, const struct alert_target *target)
{
    bool is_same_url = is_same_text(sender->target.url, target->url);
    bool is_same = is_same_url && is_same_text(sender->target.ca_file, target->ca_file);
    /* Another receiver has not heard of what fires, and the siblings agree anew on who tells it. */
    for (struct alert *alert = NULL;
         !is_same_url && (alert = alert_next(&sender->book->now, alert)) != NULL;) {
        alert->is_sent = alert->is_own = false;
    }
    sender->target = *target;
    sender->book->has_webhook = target->url != NULL;
    if (!is_same && sender->failures > 0) {
        sender->failures = 0;
        sender->due = (struct instant){ 0 };
    }
}

void
alert_sender_stop(struct alert_sender *sender)
{
    sender->is_over = true;
    if (sender->message != NULL) {
        atomic_store(&sender->message->is_given_up, true);
    }
}

void
alert_sender_destroy(struct alert_sender *sender)
{
    free_message(sender->message);
    sender->message = NULL;
}
