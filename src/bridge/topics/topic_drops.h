/* SPDX-License-Identifier: Apache-2.0 */
/* topic_drops.h - counting the replies that a link's lane drops, and the imports that a feed drops. */
#ifndef BRIDGE_TOPICS_TOPIC_DROPS_H
#define BRIDGE_TOPICS_TOPIC_DROPS_H

#include "bridge/state/bridge_state.h"

/* For link_topic_owner.dropped. A publication of a stream is still in the log, so only replies count. */
void topic_drops_count_export(
    const struct link_topic_owner *owner, uint8_t queue, enum link_drop_reason reason);

/* For feed_account.dropped. The label of an import is its topic on the link. */
void topic_drops_count_imports(const struct feed_account *account, struct span label,
    enum feed_drop_reason reason, uint64_t count);

/* A feed's label is the publication's topic on the link. That of a kept publication begins with this byte, which no topic has. */
#define KEPT_LABEL_PREFIX SPAN("\0")

#endif
