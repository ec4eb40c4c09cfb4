/* SPDX-License-Identifier: Apache-2.0 */
/*
 * limits.h - every cap that holds against a peer, with its reason. What hits a cap is refused with a name and
 * counted by the module that owns the counter; nothing grows because a peer wishes it.
 */
#ifndef CORE_LIMITS_H
#define CORE_LIMITS_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

/* One message from a cluster. Real clients accept answers of 20 MiB (cluster-protocol.md 1): more helps nobody. */
#define MESSAGE_SIZE_MAX ((size_t)20 * 1024 * 1024)

/* What a server accepts on a connection that it dialed (cluster-protocol.md 1): more costs us the connection. */
#define DIALED_MESSAGE_SIZE_MAX ((size_t)1024 * 1024)

/* Names, ids, tags, urls: longer ones are nothing that a person wrote. */
#define NAME_SIZE_MAX ((size_t)512)

/* Tags or resources of one function in policies and on links: released bridges refuse more. */
#define LIST_COUNT_MAX 64u

/*
 * Texts of one list in a cluster's messages: tags, resources, targets. The reference has no limit, and people name each of
 * their data sets as a resource.
 */
#define CLUSTER_LIST_COUNT_MAX 1024u

/* Functions and removals in one delta. The reference's snapshot holds its whole catalog: frames bound it first. */
#define DELTA_COUNT_MAX 65536u

/* Entries of one routing, federation or propagation path: several times any hop budget in use (5). */
#define PATH_COUNT_MAX 32u

/* Commands in one client request; each may be a call in flight. Planning them takes memory for the square, in bits. */
#define COMMANDS_MAX 4096u

/* Peers (nodes) of one cluster that we remember and dial; clusters of the reference are tens of nodes. */
#define MEMBER_NODES_MAX 4096u

/* Connections accepted on one cluster port, clients included. */
#define MEMBER_CONNECTIONS_MAX 16384u

/* Function entries of one cluster's catalog: the memory account bounds bytes, this bounds surprises. */
#define CATALOG_FUNCTIONS_MAX 2000000u

/*
 * Topics, queues, services and caches of one cluster, and of one node of it: each client's subscriptions are some of them,
 * and no node takes the room of the others.
 */
#define ITEMS_MAX      262144u
#define NODE_ITEMS_MAX 65536u

/* The JSON of one of them. A service's metadata are words, not files. */
#define ITEM_SIZE_MAX ((size_t)64 * 1024)

/* A subscription of another member is larger: applications subscribe to each of their symbols or devices in one call. */
#define SUBSCRIPTION_SIZE_MAX MESSAGE_SIZE_MAX

/* Unreadable advertisements that are listed for operators. */
#define SKIPPED_MAX 256u

/* Published messages that a node keeps for later subscribers. One subscriber gets them at once, without being congested. */
#define BACKLOG_COUNT_MAX 10000u
#define BACKLOG_SIZE_MAX  ((size_t)2 * 1024 * 1024)

/* Publications that wait in a bridge for one link, in each direction, and for how long. */
#define PUBLICATIONS_QUEUE_MAX  ((size_t)32 * 1024 * 1024)
#define PUBLICATION_WAIT_MAX_NS (UINT64_C(30) * 1000 * 1000 * 1000)

/* Subscribers that restart come one after another, and each should get the whole backlog. */
#define SUBSCRIBERS_WAIT_NS (UINT64_C(3) * 1000 * 1000 * 1000)

/* The headers of a publication that crosses a link. A bridge reads them, and writes them anew. */
#define PUBLICATION_HEADERS_MAX ((size_t)64 * 1024)

/* Publications with reply_to whose replies a bridge awaits, of all links together; and the replies to one of them. */
#define REPLY_ROUTES_MAX 131072u
#define REPLIES_MAX      64u

/* The service records of one link and direction. */
#define SERVICES_MAX 4096u
/* Their bytes at the receiver. A bridge sends 1 MiB with paths, and its renames add at most as much, so only a faulty one reaches this. */
#define SERVICES_SIZE_MAX ((size_t)4 * 1024 * 1024)

/* The pairs of a source and a topic whose last publication a bridge remembers for a change of way: of one origin, and of all. */
#define ORIGIN_MARKS_MAX 1024u
#define BRIDGE_MARKS_MAX 65536u

/* The open questions of one session (docs/internals/flows.md): for one asking federation, and for all. Others get no evidence. */
#define QUESTIONS_OF_ASKER_MAX 128u
#define QUESTIONS_MAX          512u

/* The topics of one link and direction that operators are shown. */
#define TOPICS_RECENT_MAX 128u

/* Changes of the catalog that wait for the next step to be published to watchers: more than one message can bring. */
#define WATCH_SIZE_MAX (2 * MESSAGE_SIZE_MAX)

/* Summaries of other nodes that a resolver keeps, and the JSON of one: a few names and numbers. */
#define SUMMARIES_MAX    262144u
#define SUMMARY_SIZE_MAX (8 * NAME_SIZE_MAX)

/* Calls that wait for an answer in one engine. */
#define CALLS_IN_FLIGHT_MAX 65536u

/* Calls of servers that a bridge sets aside for its next process. Further calls are served or refused at once. */
#define DEFERRED_SIZE_MAX ((size_t)64 * 1024 * 1024)

/* Message ids remembered so that gossip is passed on once (the reference keeps 10000). */
#define GOSSIP_SEEN_MAX 8192u

/* Removed items that are remembered, so that a late advertisement does not bring them back. */
#define TOMBSTONES_MAX 2048u

/* Function endpoints in one message of ours: the reference works O(N x size) on a delta (cluster-protocol.md 4.3). */
#define GOSSIP_BATCH_COUNT 50u

/* Functions of one link that are gone and remembered in case they come again: more at once is another table, not flapping. */
#define FLAPS_GONE_MAX 16384u

/* Links of one bridge. Each may have functions, events and a history of its own. */
#define RIB_LINKS_MAX 1024u

/* Sessions of one link: the largest max_bridges. */
#define LINK_SESSIONS_MAX 16u

/* Links that one call is tried over, one after the other. */
#define CALL_LINKS_MAX 15u

static_assert(DIALED_MESSAGE_SIZE_MAX < MESSAGE_SIZE_MAX,
    "an answer on a dialed connection is the smaller one");
static_assert(
    GOSSIP_BATCH_COUNT * 1024u < DIALED_MESSAGE_SIZE_MAX, "a batch of ordinary endpoints must fit");

#endif
