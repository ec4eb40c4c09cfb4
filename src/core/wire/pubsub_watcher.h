/* SPDX-License-Identifier: Apache-2.0 */
/* pubsub_watcher.h - how a client tells bridges that it only watches a topic. */
#ifndef CORE_WIRE_PUBSUB_WATCHER_H
#define CORE_WIRE_PUBSUB_WATCHER_H

/* A subscription whose id begins like this is no reader of kept topics, and takes no backlog. */
#define PUBSUB_WATCHER_PREFIX "mpregctl-watch-"

#endif
