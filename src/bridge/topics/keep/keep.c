/* SPDX-License-Identifier: Apache-2.0 */
/* keep.c - see keep.h. */
#include "bridge/topics/keep/keep.h"

#include "base/minmax.h"
#include "bridge/topics/keep/keep_consent.h"
#include "bridge/topics/keep/keep_gaps.h"
#include "bridge/topics/keep/keep_sender.h"
#include "bridge/topics/keep/keep_store.h"
#include "bridge/topics/streams/streams.h"
#include "bridge/topics/topics.h"

/* The limits of one backlog's window in memory. The streams of a bridge share keep_store_memory_max(). */
#define WINDOW_SIZE_MIN ((size_t)256 * 1024)
#define WINDOW_SIZE_MAX ((size_t)8 * 1024 * 1024)

static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };

void
keep_init_bridge(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    list_init(&keep->streams);
    arena_init(&keep->task_memory, &bridge->mem);
    keep->due = INSTANT_NEVER;
    keep->store_due = INSTANT_NEVER;
}

void
keep_destroy_bridge(struct bridge *bridge)
{
    LIST_EACH (struct kept_stream, stream, &bridge->keep.streams, in_all) {
        keep_store_free(bridge, stream);
    }
    arena_destroy(&bridge->keep.task_memory);
}

/* ---- Streams and rules ---- */

static void
detach(struct kept_stream *stream)
{
    list_remove(&stream->in_link);
    stream->link = NULL;
    stream->yields_since.ns = 0;
    stream->rule = POLICY_NO_RULE;
    keep_sender_reset(stream);
}

void
keep_detach_link(struct bridge *bridge, struct link *link)
{
    LINK_EACH_KEPT (link, stream) {
        detach(stream);
    }
    LIST_EACH (struct kept_stream, stream, &link->topics.former_kept, in_link) {
        list_remove(&stream->in_link);
        bridge->keep.store_due = bridge->now.mono; /* the store frees it */
    }
}

/* A link that gets another federation must not send it the backlog of the former one. */
static uint64_t
key_of(const struct link *link, uint64_t id)
{
    return hash_fold(&open_key, hash_fold(&open_key, id, link_name(link)), link_federation(link));
}

static uint64_t
id_of(struct span rule_id)
{
    return (hash_bytes(&open_key, rule_id) | 2) & ~UINT64_C(1);
}

static void
attach(struct kept_stream *stream, struct link *link)
{
    stream->link = link;
    stream->is_removed = false;
    stream->checkpoint_version = 0;
    list_move(&link->topics.kept, &stream->in_link);
    keep_sender_reset(stream);
}

/* NULL: no memory. */
static struct kept_stream *
ensure_stream(struct bridge *bridge, struct link *link, struct span rule_id)
{
    uint64_t key = key_of(link, id_of(rule_id));
    struct kept_stream *found = keep_store_find(bridge, key);
    if (found == NULL) {
        found = keep_store_create(bridge, key, id_of(rule_id), rule_id);
    }
    if (found != NULL && found->link != link) {
        attach(found, link);
    }
    return found;
}

/* false: no memory. */
static bool
follow_rules(struct bridge *bridge, struct link *link)
{
    const struct topic_side *side = &link->topics.sides[POLICY_EXPORT];
    bool is_whole = true;
    LIST_EACH (struct kept_stream, stream, &bridge->keep.streams, in_all) {
        if (stream->link == NULL && !stream->is_removed &&
            stream->key == key_of(link, stream->id)) {
            attach(stream, link);
        }
    }
    for (uint32_t i = 0; i < side->rule_count; i++) {
        struct topic_rule *rule = &side->rules[i];
        rule->kept = rule->keep.for_ns == 0 ? NULL : ensure_stream(bridge, link, rule->id);
        is_whole = is_whole && (rule->kept != NULL || rule->keep.for_ns == 0);
        if (rule->kept == NULL) {
            continue;
        }
        rule->kept->rule = i;
        rule->kept->age_max_ns = rule->keep.for_ns;
        rule->kept->size_max = rule->keep.size;
        /* A stream keeps its queue while it has records there, so that they keep their order. */
        if (rule->kept->reader.unconfirmed_count == 0) {
            rule->kept->queue = streams_queue_of_rule(i);
        }
        keep_save_within(bridge, rule->kept, TOPICS_REVIEW_NS);
    }
    return is_whole;
}

/* Its file goes with the next task. The stream stays for its books as long as its link does. */
static void
remove_stream(struct bridge *bridge, struct kept_stream *stream)
{
    struct link *link = stream->link;
    if (stream->books.waiting > 0) {
        LOG_WARN(bridge->log, "keep.discarded", LOG_SPAN("rule", stream->rule_id),
            LOG_U64("count", stream->books.waiting), LOG_TEXT("reason", "its link was removed"));
    }
    keep_drop_all(bridge, stream, TOPIC_DISCARDED);
    detach(stream);
    if (link != NULL) {
        list_push(&link->topics.former_kept, &stream->in_link);
    }
    stream->consent_ns = stream->heard_consent_ns = 0;
    /* A rule that returns learns or presumes its consent like a new one. */
    stream->consent_stamp = stream->hearsay.consent_stamp = 0;
    stream->is_removed = true;
}

bool
keep_follow_policies(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    bool is_whole = true;
    keep->stream_count = 0;
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        stream->rule = POLICY_NO_RULE;
        if (stream->link != NULL && link_is_removed(stream->link)) {
            detach(stream);
        }
    }
    BRIDGE_EACH_LINK (bridge, link) {
        if (keep->has_store && !link_is_removed(link)) {
            is_whole = follow_rules(bridge, link) && is_whole;
            continue;
        }
        for (uint32_t i = 0; i < link->topics.sides[POLICY_EXPORT].rule_count; i++) {
            link->topics.sides[POLICY_EXPORT].rules[i].kept = NULL;
        }
    }
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        if (stream->link == NULL && !stream->is_removed) {
            remove_stream(bridge, stream);
        }
        keep->stream_count += !stream->is_removed;
    }
    LIST_EACH (struct kept_stream, stream, &keep->streams, in_all) {
        stream->spool.window_size_max = (size_t)max_u64(WINDOW_SIZE_MIN,
            min_u64(WINDOW_SIZE_MAX, keep_store_memory_max(bridge) / (keep->stream_count + 1)));
        keep->due = bridge->now.mono;
    }
    keep->reviewed_at.ns = 0; /* a new stream learns its consent in this step */
    return is_whole;
}

/* Whether the link's rules and its streams are those of the present policy. */
static bool
is_current(const struct bridge *bridge, const struct link *link)
{
    return !bridge->topics.policies_changed &&
           link->topics.policy_number == rib_policy_number(bridge->rib, link->index);
}

/* ---- Sending ---- */

static void
flush_stream(struct bridge *bridge, struct kept_stream *stream)
{
    struct link_topics *topics = &stream->link->topics;
    if (bridge->left || !is_current(bridge, stream->link)) {
        return;
    }
    if (keep_sender_run(bridge, stream)) {
        struct session *session = stream->reader.session;
        link_session_send_offered(&session->protocol, bridge->now.mono, &bridge->actions);
        work_scheduler_mark_sent(bridge, session);
    }
    if (stream->yields_since.ns != 0 && !topics->yields) {
        topics->yields = true;
        topics_wake(bridge);
    }
}

void
keep_flush_link(struct bridge *bridge, struct link *link)
{
    if (list_empty(&link->topics.kept) || !is_current(bridge, link)) {
        return;
    }
    LINK_EACH_KEPT (link, stream) {
        if (link->topics.has_new_interest) {
            keep_consent_follow(bridge, stream);
        }
        flush_stream(bridge, stream);
    }
    link->topics.has_new_interest = false;
}

void
keep_refill(struct bridge *bridge, struct session *session)
{
    LINK_EACH_KEPT (session->link, stream) {
        if (stream->reader.session == session &&
            stream->reader.term == session->topics.heard.term &&
            is_current(bridge, session->link)) {
            (void)keep_sender_run(bridge, stream);
        }
    }
}

/* ---- Arrivals ---- */

static enum topic_result
append(struct kept_stream *stream, const struct stream_arrival *arrival,
    const struct crossing *crossing)
{
    struct publication publication = arrival->borrowed;
    if (arrival->prepared != TOPIC_PASSED) {
        return arrival->prepared;
    }
    /* The rule's rate applies when the record leaves. */
    if (topic_exceeds_size(crossing)) {
        return TOPIC_TOO_LARGE;
    }
    publication.digest =
        hash_fold(&open_key, publication.digest, crossing->verdict.out.identity.name);
    if (!crossing->verdict.replies || !replies_are_allowed(&publication)) {
        publication.reply_to = SPAN_NONE;
    }
    return spool_append(&stream->spool, &publication) ? TOPIC_PASSED : TOPIC_NO_MEMORY;
}

struct kept_stream *
keep_stream_for(const struct bridge *bridge, const struct crossing *crossing)
{
    const struct link *link = crossing->session->link;
    struct kept_stream *stream =
        link->topics.sides[POLICY_EXPORT].rules[crossing->verdict.rule].kept;
    if (stream == NULL || stream->consent_ns == 0 || stream->heard_consent_ns == 0 ||
        link_block_find(bridge, link) != LINK_BLOCK_NONE) {
        return NULL;
    }
    return stream;
}

bool
keep_accept(
    struct bridge *bridge, const struct stream_arrival *arrival, const struct crossing *crossing)
{
    struct kept_stream *stream = keep_stream_for(bridge, crossing);
    if (stream == NULL) {
        return false;
    }
    size_t tail_size = stream->spool.tail_size;
    keep_note_clock(stream, bridge->now);
    enum topic_result result = append(stream, arrival, crossing);
    stream->books.accepted++;
    if (result != TOPIC_PASSED) {
        stream->books.results[result]++;
        topic_count(bridge, crossing, result);
        return true;
    }
    stream->books.waiting++;
    stream->reader.credit++;
    keep_store_note_append(bridge, stream, tail_size);
    flush_stream(bridge, stream);
    if (spool_size(&stream->spool) > stream->size_max) {
        keep_trim(bridge, stream);
    }
    return true;
}

/* ---- Time ---- */

static void
measure_progress(struct kept_stream *stream, uint64_t elapsed_ns)
{
    uint64_t waiting = stream->books.waiting;
    uint64_t drained = stream->reviewed_waiting - min_u64(stream->reviewed_waiting, waiting);
    uint64_t rate = drained * 1000 / max_u64(elapsed_ns / MS_NS, 1);
    stream->drain_rate = stream->state != KEEP_CATCHING_UP ? 0
                         : stream->drain_rate == 0         ? rate
                                                           : (3 * stream->drain_rate + rate) / 4;
    stream->peak_waiting = stream->state == KEEP_LIVE ? 0 : max_u64(stream->peak_waiting, waiting);
    stream->reviewed_waiting = waiting;
}

static void
review(struct bridge *bridge)
{
    uint64_t elapsed_ns = instant_between(bridge->keep.reviewed_at, bridge->now.mono);
    bridge->keep.reviewed_at = bridge->now.mono;
    BRIDGE_EACH_LINK (bridge, link) {
        bool yields = false;
        /* A new stream may take its consent from one that is removed below. */
        LINK_EACH_KEPT (link, stream) {
            keep_consent_follow(bridge, stream);
        }
        LINK_EACH_KEPT (link, stream) {
            /* A publication that arrives during a block names that block itself. */
            stream->blockers.count = stream->books.waiting == 0 ? 0 : stream->blockers.count;
            keep_store_review(bridge, stream);
            measure_progress(stream, elapsed_ns);
            yields = yields || stream->yields_since.ns != 0;
        }
        link->topics.yields = yields;
    }
    /* Siblings hear that a backlog is empty before it goes, and can then settle their copies. */
    keep_gaps_notify_siblings(bridge);
    BRIDGE_EACH_LINK (bridge, link) {
        LINK_EACH_KEPT (link, stream) {
            if (stream->rule == POLICY_NO_RULE && stream->books.waiting == 0) {
                remove_stream(bridge, stream);
                bridge->keep.stream_count--;
            }
        }
    }
}

void
keep_step(struct bridge *bridge)
{
    struct bridge_keep *keep = &bridge->keep;
    if (!instant_reached(keep->due, bridge->now.mono)) {
        return;
    }
    keep->due = INSTANT_NEVER;
    if (bridge->left || list_empty(&keep->streams)) {
        return;
    }
    if (bridge->topics.policies_changed) {
        keep->due = instant_after(bridge->now.mono, TOPICS_REVIEW_NS);
        return;
    }
    if (instant_between(keep->reviewed_at, bridge->now.mono) >= TOPICS_REVIEW_NS) {
        review(bridge);
    }
    keep_wake_at(bridge, instant_after(keep->reviewed_at, TOPICS_REVIEW_NS));
    BRIDGE_EACH_LINK (bridge, link) {
        LINK_EACH_KEPT (link, stream) {
            keep_gaps_review(bridge, stream);
            flush_stream(bridge, stream);
            keep_trim(bridge, stream);
        }
    }
}

struct instant
keep_deadline(const struct bridge *bridge)
{
    const struct bridge_keep *keep = &bridge->keep;
    return keep->has_task ? keep->due : instant_earlier(keep->due, keep->store_due);
}

/* ---- For operators ---- */

struct stream_books
keep_books_of(const struct link_topics *topics, struct span rule_id)
{
    const struct list *const lists[] = { &topics->kept, &topics->former_kept };
    struct stream_books books = { .accepted = 0 };
    for (size_t i = 0; i < COUNT_OF(lists); i++) {
        LIST_EACH (const struct kept_stream, stream, lists[i], in_link) {
            if (rule_id.size == 0 || span_equal(stream->rule_id, rule_id)) {
                stream_books_add(&books, &stream->books);
            }
        }
    }
    return books;
}

static void
discard(struct bridge *bridge, struct kept_stream *stream)
{
    LOG_WARN(bridge->log, "keep.discarded", LOG_SPAN("link", link_name(stream->link)),
        LOG_SPAN("rule", stream->rule_id), LOG_U64("count", stream->books.waiting),
        LOG_TEXT("reason", "an operator has asked for it"));
    keep_drop_all(bridge, stream, TOPIC_DISCARDED);
}

uint64_t
bridge_discard_backlog(struct bridge *bridge, uint32_t link, struct span rule_id)
{
    uint64_t count = 0;
    LINK_EACH_KEPT (bridge_link(bridge, link), stream) {
        if (span_equal(stream->rule_id, rule_id) && stream->books.waiting > 0) {
            count = stream->books.waiting;
            discard(bridge, stream);
        }
    }
    return count;
}
