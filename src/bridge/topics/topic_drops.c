/* SPDX-License-Identifier: Apache-2.0 */
/* topic_drops.c - see topic_drops.h. */
#include "bridge/topics/topic_drops.h"

#include "bridge/topics/stream_receiver.h"
#include "bridge/topics/streams.h"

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
topic_drops_count_imports(const struct feed_account *account, struct span topic,
    enum feed_drop_reason reason, uint64_t count)
{
    static const enum topic_result results[] = {
        [FEED_DROP_DISPLACED] = TOPIC_QUEUE_FULL,
        [FEED_DROP_EXPIRED] = TOPIC_EXPIRED,
        [FEED_DROP_DISCARDED] = TOPIC_NODE_DOWN,
        [FEED_DROP_UNCONFIRMED] = TOPIC_UNCERTAIN,
    };
    struct bridge *bridge = account->context;
    struct span rule_id;
    struct crossing crossing = {
        .session = bridge_session(bridge, account->link),
        .direction = POLICY_IMPORT,
        .topic = topic,
        .was_queued = true,
    };
    crossing.verdict.rule =
        topic_find_rule(bridge, crossing.session->link, POLICY_IMPORT, topic, &rule_id);
    for (uint64_t i = 0; i < count; i++) {
        topic_count(bridge, &crossing, results[reason]);
    }
    struct carrier *carrier = crossing.session->link->topics.carrier;
    if (carrier != NULL && carrier->session == crossing.session) {
        stream_receiver_note_drop(bridge, &carrier->receiver, reason);
    }
}
