/* SPDX-License-Identifier: Apache-2.0 */
/* topic_drops.c - see topic_drops.h. */
#include "bridge/topics/topic_drops.h"

#include "bridge/topics/carrier/stream_receiver.h"
#include "bridge/topics/streams/streams.h"
#include "bridge/topics/transit/transit_siblings.h"

void
topic_drops_count_export(
    const struct link_topic_owner *owner, uint8_t queue, enum link_drop_reason reason)
{
    const struct crossing reply = {
        .session = bridge_session(owner->context, owner->session),
        .direction = POLICY_EXPORT,
    };
    if (queue == STREAMS_REPLY_QUEUE) {
        topic_count(
            owner->context, &reply, reason == LINK_DROP_EXPIRED ? TOPIC_EXPIRED : TOPIC_LINK_DOWN);
    }
}

void
topic_drops_count_imports(const struct feed_account *account, struct span label,
    enum feed_drop_reason reason, uint64_t count)
{
    static const enum topic_result results[] = {
        [FEED_DROP_DISPLACED] = TOPIC_QUEUE_FULL,
        [FEED_DROP_EXPIRED] = TOPIC_EXPIRED,
        [FEED_DROP_DISCARDED] = TOPIC_NODE_DOWN,
        [FEED_DROP_UNCONFIRMED] = TOPIC_UNCERTAIN,
    };
    struct bridge *bridge = account->context;
    /* Our own logs have what a sibling with the same links has missed. If it goes on, it counts what it has needed. */
    if (span_equal(label, RELAY_LABEL)) {
        const struct crossing relay = { .session = bridge_session(bridge, account->link),
            .direction = POLICY_IMPORT,
            .verdict.rule = POLICY_NO_RULE };
        if (transit_siblings_are_divided(bridge)) {
            topic_count_many(bridge, &relay, results[reason], count);
        }
        return;
    }
    bool is_kept = span_starts_with(label, KEPT_LABEL_PREFIX);
    const struct span topic = is_kept ? span_after(label, KEPT_LABEL_PREFIX.size) : label;
    struct span rule_id;
    struct crossing crossing = {
        .session = bridge_session(bridge, account->link),
        .direction = POLICY_IMPORT,
        .topic = topic,
        .was_queued = true,
    };
    struct carrier *carrier = crossing.session->link->topics.carrier;
    /* Publications without a label may be of either kind, so they are both repeated and counted. */
    bool repeats = (is_kept || label.size == 0) && carrier != NULL &&
                   carrier->session == crossing.session &&
                   stream_receiver_repeat_kept(bridge, &carrier->receiver);
    if (repeats && is_kept) {
        return;
    }
    crossing.verdict.rule = topic_find_rule(bridge, &crossing, &rule_id);
    for (uint64_t i = 0; i < count; i++) {
        topic_count(bridge, &crossing, results[reason]);
    }
}
