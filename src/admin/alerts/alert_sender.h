/* SPDX-License-Identifier: Apache-2.0 */
/*
 * alert_sender.h - tells a webhook of alerts: once when one fires, once when it is resolved.
 *
 * What happens within the waiting time goes out in one message, in the target's format (alert_format.c).
 * A message that does not arrive is sent again, after pauses that grow, with all that has happened meanwhile: so what
 * the server is told last is true. It may hear of an alert twice when its answer was lost.
 *
 * An alert that a sibling sends to the same webhook is left to that sibling, for as long as it does so.
 *
 * Messages are sent beside the loop, one at a time.
 */
#ifndef ADMIN_ALERTS_ALERT_SENDER_H
#define ADMIN_ALERTS_ALERT_SENDER_H

#include "admin/alerts/alert_book.h"
#include "base/buf.h"
#include "base/reason.h"
#include "config/beside.h"
#include "config/config_alerts.h"
#include "host/http/http_post.h"

#define ALERT_RETRY_BASE_NS (UINT64_C(1) * SEC_NS)
#define ALERT_RETRY_CAP_NS  (UINT64_C(300) * SEC_NS)

/* A longer Retry-After is cut to this. */
#define ALERT_RETRY_AFTER_MAX_S 3600u

/* Alertmanager resolves an alert that is not repeated. */
#define ALERT_REPEAT_NS (UINT64_C(60) * SEC_NS)

/* An alert whose harm has stopped is taken over this long after a sibling has last listed it. */
#define ALERT_TAKEOVER_NS (UINT64_C(60) * SEC_NS)

/* Where to. Texts live until another target is given. */
struct alert_target {
    const char *url;     /* NULL: nothing is sent */
    const char *ca_file; /* NULL: the system's authorities */
    uint64_t wait_ns;
    enum config_webhook_format format;
};

struct alert_message;

struct alert_sender {
    struct alert_book *book;
    struct log *log;
    struct beside beside;
    bool (*post)(const struct http_post *post, struct reason *reason); /* http_post() */
    struct span bridge;                                                /* labels of each alert */
    struct span federation;
    /* Writes the federation's verdict for a message, without error messages; or NULL. */
    void (*write_verdict)(const struct alert_sender *sender, struct wall now, struct reason *text);
    /* Whether a sibling sends this firing alert; or NULL. */
    bool (*is_sent_by_sibling)(const struct alert_sender *sender, const struct alert *alert);
    struct alert_target target;
    struct alert_message *message; /* that is under way; or NULL */
    struct instant due;            /* .ns 0: there is nothing to send */
    uint32_t failures;             /* since the last message that arrived */
    struct instant repeat_at;      /* Alertmanager is told again what fires */
    bool is_over;
    struct reason former_bridge; /* the labels of alerts with `has_former_name` */
    struct reason former_federation;
    /* For reading. */
    uint64_t sent_count;
    uint64_t failed_count;
    struct wall sent_at;
    struct reason fault; /* why the last one failed; empty: it did not */
};

/* After each round of the book: they are the sender's clock. `sender` was zero but for its members before `target`. */
void alert_sender_notice(struct alert_sender *sender, struct now now);

/* The texts of the target before are not looked at any more. */
void alert_sender_change_target(struct alert_sender *sender, const struct alert_target *target);

/* The program ends: what is under way is given up. */
void alert_sender_stop(struct alert_sender *sender);

/* After the loop. */
void alert_sender_destroy(struct alert_sender *sender);

/* ---- alert_format.c: the body of a message, in the format of its receiver ---- */

struct alert_batch {
    const struct alert_sender *sender;
    const struct alert *const *alerts;
    size_t count;
    struct wall now;
    struct reason verdict; /* may be empty */
};

void alert_format_write(const struct alert_batch *batch, struct buf *body);

#endif
