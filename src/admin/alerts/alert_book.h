/* SPDX-License-Identifier: Apache-2.0 */
/*
 * alert_book.h - what is wrong now, and what was lately: one alert for each rule and subject.
 *
 * Whoever judges does so in rounds, and tells of each fault that a round finds. A fault that every round has found for as
 * long as its rule says is an alert that fires. One that a round does not find has ended: so a rule that is changed or a
 * link that is removed needs no care.
 */
#ifndef ADMIN_ALERTS_ALERT_BOOK_H
#define ADMIN_ALERTS_ALERT_BOOK_H

#include "base/instant.h"
#include "base/list.h"
#include "base/log.h"
#include "base/map.h"
#include "base/mem.h"

#define ALERT_NAME_SIZE_MAX      64u
#define ALERT_CONDITION_SIZE_MAX 23u
#define ALERT_SUBJECT_SIZE_MAX   96u
#define ALERT_MESSAGE_SIZE_MAX   255u

/* The last alerts that have ended are kept for reading. Older ones stay while a webhook has not heard of their end. */
#define ALERTS_PAST_MAX 200u

/* Time for the links to come up after a start. */
#define ALERT_RESTORED_NS (15 * SEC_NS)

/*
 * A firing warning becomes critical or an error when the graver fault has lasted so long. So one missed answer of the sibling that carries a
 * link's traffic pages nobody.
 */
#define ALERT_RISE_NS (15 * SEC_NS)

/* Texts live until the book was told. */
struct alert_fault {
    struct span rule;    /* its name */
    struct span subject; /* what it is about: a link, say */
    const char *condition;
    const char *severity;
    uint64_t for_ns; /* it fires when it has lasted for so long; see also alert_book_restore() */
    int64_t value_billionths; /* what was measured, and what it was compared with */
    int64_t limit_billionths;
    const char *message; /* for people; cut to ALERT_MESSAGE_SIZE_MAX, with "..." */
    uint64_t part_of;    /* the number of an alert that covers this fault and others; 0: none */
    bool is_summary;     /* it covers only faults that are its parts */
    bool keeps_message;  /* of an earlier round or another part */
    bool yields_message; /* to any other fault of this round */
    bool has_stopped;    /* the harm is over, and only a window of the last minutes still has it */
    struct span item;    /* what it harms, if several faults of a round share the alert; or empty */
    uint32_t
        item_cause; /* tells apart the causes of the items, since the message has only the first */
    bool is_item_known;   /* the previous process may have had it, so it is no news */
    bool is_item_leaving; /* its fault has ended, so it joins no alert that fires for other items */
};

struct alert_item {
    uint32_t hash;  /* 0: the place is free */
    bool is_found;  /* in this round */
    bool was_found; /* in the last one */
};

enum alert_state {
    ALERT_PENDING = 0, /* it does not last long enough yet */
    ALERT_FIRING,
    ALERT_RESOLVED,
};

#define ALERT_SEVERITY_COUNT 4u
extern const char *const alert_severities[ALERT_SEVERITY_COUNT];

/* The bit of a severity in a set of them: 1 << its index. 0 for an unknown one. */
uint32_t alert_severity_bit(const char *severity);

struct alert {
    struct list link;
    uint64_t number; /* rises along alert_book.now */
    enum alert_state state;
    char id[ALERT_NAME_SIZE_MAX + ALERT_SUBJECT_SIZE_MAX + 24]; /* "link-down:eu:3" */
    char rule[ALERT_NAME_SIZE_MAX + 1];
    char subject[ALERT_SUBJECT_SIZE_MAX + 1];
    char condition[ALERT_CONDITION_SIZE_MAX + 1];
    char severity[12];
    int64_t value_billionths; /* of the last round that found it */
    int64_t limit_billionths;
    char message[ALERT_MESSAGE_SIZE_MAX + 1];
    uint32_t first_size;  /* of the message without the names of further items; 0: unknown */
    struct wall began_at; /* the first round that found it */
    struct wall fired_at; /* these are .ns 0 as long as it has not happened */
    struct wall resolved_at;
    struct wall acknowledged_at;
    bool is_found; /* in this round; set it to keep an alert whose subject cannot be judged */
    /* For alert_sender.h. */
    bool has_stopped;      /* the harm of all its faults of the last round is over */
    bool is_sent;          /* that it fires */
    bool is_sent_resolved; /* that it is resolved */
    bool is_own;           /* this bridge has sent it, or tried to, so no sibling takes it over */
    enum alert_state message_state; /* what the message under way says of it; PENDING: nothing */
    /* A receiver tells alerts apart by their labels, so the sender must end each label set that it has used. */
    uint32_t open_severities;  /* those that the receiver may hold */
    uint32_t message_severity; /* that of the message under way */
    bool has_former_name;      /* it was sent before this bridge or its federation was renamed */
    struct wall relabelled_at;
    struct instant takeover_at; /* until then it stays with the sibling, if it has stopped */
    uint64_t part_of;
    struct instant since;        /* began_at, or its restoration */
    struct alert_item items[16]; /* the first that it has had */
    /* Private. */
    uint32_t item_count;     /* in this round */
    uint32_t item_cause;     /* of this round's first item */
    bool had_items;          /* in an earlier round */
    uint32_t unlisted_count; /* of those beyond `items`, in this round */
    uint32_t unlisted_last;  /* in the last round with items */
    uint32_t unlisted_max;
    bool is_summary;
    uint64_t earlier_ns;          /* restored: how long it had fired by then */
    struct instant awaited_until; /* restored and not found yet: it stays until then */
    struct instant critical_at;   /* of a warning whose fault is graver now; else .ns 0 */
};

struct alert_book {
    struct mem mem;
    struct log *log;
    struct list now;  /* pending and firing, the oldest first */
    struct list past; /* resolved, the newest last */
    struct map index; /* of `now`, by rule, subject and condition */
    uint32_t past_count;
    bool has_webhook; /* set by the sender */
    uint64_t number;  /* of the last alert */
    uint64_t lost;    /* faults that there was no memory for */
};

void alert_book_init(struct alert_book *book, struct log *log);
void alert_book_destroy(struct alert_book *book);

/* Returns the alert; NULL: no memory. */
const struct alert *alert_book_tell(
    struct alert_book *book, const struct alert_fault *fault, struct now now);
/* NULL: no alert of this rule and subject fires. */
const struct alert *alert_book_find_firing(
    const struct alert_book *book, const struct alert_fault *fault);
/* Put a remark before the alert's message, unless it is there already. It stays until a round finds the fault again. */
void alert_add_remark(struct alert *alert, const char *remark);
void alert_book_end_round(struct alert_book *book, struct now now);

/*
 * An alert that fired in the previous process. It is resolved unless a round finds it within ALERT_RESTORED_NS, or within a longer
 * `fault->for_ns`. NULL: no memory.
 */
struct alert *alert_book_restore(
    struct alert_book *book, const struct alert_fault *fault, struct wall fired_at, struct now now);

/* Move a firing alert to the resolved ones, as for a restored one whose end the webhook has not got. */
void alert_book_close(struct alert_book *book, struct alert *alert, struct wall resolved_at);

/* Somebody cares for it, and so for its parts. A summary is acknowledged with its last part. NULL: no alert of this id fires. */
const struct alert *alert_book_acknowledge(
    struct alert_book *book, struct span id, struct wall now);

/* In a list of the book, the one behind `alert`; from NULL the first, NULL at the end. */
struct alert *alert_next(const struct list *list, const struct alert *alert);

/* Likewise in both lists: first `past`, then `now`. */
struct alert *alert_book_next(const struct alert_book *book, const struct alert *alert);

/* The newest resolved alert that is kept only for the webhook. Readers list those behind it. NULL: there is none. */
const struct alert *alert_book_last_hidden(const struct alert_book *book);

const char *alert_state_name(enum alert_state state);

#endif
