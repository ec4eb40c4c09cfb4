/* SPDX-License-Identifier: Apache-2.0 */
/* sim_books.c - see sim_books.h. */
#include "tests/sim/sim_books.h"

#include <inttypes.h>

#include "base/minmax.h"
#include "bridge/topics/topics.h"
#include "tests/sim/sim_uncertain.h"
#include "tests/support/topics_inside.h"

static bool
is_balanced(const struct stream_books *books, uint64_t in_log)
{
    uint64_t sum = books->waiting;
    for (size_t i = 0; i < TOPIC_RESULT_COUNT; i++) {
        sum += books->results[i];
    }
    return sum == books->accepted && books->waiting == in_log;
}

static bool
is_link_balanced(const struct link_streams *streams)
{
    uint64_t in_log = 0;
    bool balanced = true;
    LIST_EACH (const struct stream, stream, &streams->log.streams, in_all) {
        uint64_t in_stream = 0;
        LIST_EACH (const struct stream_entry, entry, &stream->entries, in_stream) {
            in_stream += !entry->is_settled;
        }
        balanced = balanced && is_balanced(&stream->books, in_stream);
        in_log += in_stream;
    }
    return balanced && is_balanced(&streams->books, in_log);
}

/* The records of a backlog are mostly on disk, so only their numbers can be compared. */
static bool
are_backlogs_balanced(const struct link_topics *topics)
{
    bool balanced = true;
    LIST_EACH (const struct kept_stream, stream, &topics->kept, in_link) {
        uint64_t span = stream->spool.next.number - stream->spool.head.place.number;
        uint64_t waiting = stream->books.waiting;
        balanced = balanced && is_balanced(&stream->books, waiting) && waiting <= span &&
                   (waiting == 0) == (span == 0);
    }
    return balanced;
}

void
sim_books_check_balance(struct sim_pubsub *pubsub)
{
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        const struct sim_host *host = &pubsub->world->hosts[i];
        for (uint32_t link = 0; host->bridge != NULL && link < host->bridge_config.link_count;
             link++) {
            const struct link_topics *topics = bridge_link_topics(host->bridge, link);
            if (!is_link_balanced(&topics->streams) || !are_backlogs_balanced(topics)) {
                sim_scenario_fail(
                    pubsub->scenario, NULL, "the books of %s do not balance", host->name);
            }
        }
    }
}

/* Add the figures of the host's present process. */
static void
add_process(struct sim_books *books, const struct sim_host *host)
{
    for (uint32_t link = 0; host->bridge != NULL && link < host->bridge_config.link_count; link++) {
        const struct link_streams *streams = &bridge_link_topics(host->bridge, link)->streams;
        struct sim_link_books *sums = &books->links[host->index][link];
        sums->accepted += streams->books.accepted;
        sums->delivered += streams->books.results[TOPIC_PASSED];
        sums->waiting = streams->books.waiting;
        sums->gaps += streams->gap_count > 0;
        /* A process counts again what it finds on disk, so only the losses of backlogs can be added up. */
        const struct stream_books kept =
            keep_books_of(bridge_link_topics(host->bridge, link), SPAN_NONE);
        for (size_t result = TOPIC_FIRST_LOSS; result < TOPIC_RESULT_COUNT; result++) {
            uint64_t counts[2] = { 0, 0 };
            counts[POLICY_EXPORT] = kept.results[result] + streams->books.results[result];
            for (uint32_t id = link; id != SESSION_NONE;
                 id = bridge_next_session(host->bridge, id)) {
                counts[POLICY_IMPORT] += bridge_session_topics(host->bridge, id)
                                             ->counters[POLICY_IMPORT]
                                             .results[result];
            }
            for (size_t side = 0; side < COUNT_OF(counts); side++) {
                sums->missed[side] += counts[side];
                sums->lost[side] += result == TOPIC_UNCERTAIN ? 0 : counts[side];
            }
        }
    }
}

void
sim_books_note_end(struct sim_pubsub *pubsub, const struct sim_host *bridge)
{
    add_process(&pubsub->ended_books, bridge);
    for (uint32_t link = 0; link < SIM_LINKS_MAX; link++) {
        pubsub->ended_books.links[bridge->index][link].waiting = 0;
    }
}

static void
read_books(struct sim_books *books, const struct sim_pubsub *pubsub)
{
    *books = pubsub->ended_books;
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        add_process(books, &pubsub->world->hosts[i]);
    }
}

void
sim_books_begin(struct sim_books_episode *episode, const struct sim_pubsub *pubsub,
    const struct sim_host *source, const struct sim_host *target)
{
    read_books(&episode->before, pubsub);
    episode->first = pubsub->count;
    episode->source = source;
    episode->target = target;
}

/* What the episode has added. Siblings count the same exports, so the highest figure stands for all, but losses add up. */
static struct sim_link_books
read_episode(const struct sim_books_episode *episode, const struct sim_pubsub *pubsub)
{
    static struct sim_books now;
    struct sim_link_books added = { .accepted = 0 };
    uint32_t from = episode->source->federation;
    uint32_t to = episode->target->federation;
    read_books(&now, pubsub);
    for (uint32_t i = 0; i < pubsub->world->host_count * SIM_LINKS_MAX; i++) {
        const struct sim_host *host = &pubsub->world->hosts[i / SIM_LINKS_MAX];
        uint32_t link = i % SIM_LINKS_MAX;
        const struct sim_link_books *a = &episode->before.links[host->index][link];
        const struct sim_link_books *b = &now.links[host->index][link];
        if (!host->is_bridge || link >= host->bridge_config.link_count) {
            continue;
        }
        if (host->federation == to && host->link_far[link] == from) {
            added.missed[POLICY_IMPORT] += b->missed[POLICY_IMPORT] - a->missed[POLICY_IMPORT];
            added.lost[POLICY_IMPORT] += b->lost[POLICY_IMPORT] - a->lost[POLICY_IMPORT];
        } else if (host->federation == from && host->link_far[link] == to) {
            uint64_t delivered = b->delivered - a->delivered;
            added.accepted = max_u64(added.accepted, b->accepted - a->accepted);
            added.delivered = max_u64(added.delivered, delivered - min_u64(delivered, a->waiting));
            added.waiting = max_u64(added.waiting, b->waiting);
            added.missed[POLICY_EXPORT] += b->missed[POLICY_EXPORT] - a->missed[POLICY_EXPORT];
            added.lost[POLICY_EXPORT] += b->lost[POLICY_EXPORT] - a->lost[POLICY_EXPORT];
            added.gaps += b->gaps - a->gaps;
        }
    }
    return added;
}

bool
sim_books_has_gap(const struct sim_books_episode *episode, const struct sim_pubsub *pubsub)
{
    return read_episode(episode, pubsub).gaps > 0;
}

static void
fail(struct sim_pubsub *pubsub, const char *what, const struct sim_link_books *books,
    uint64_t published, uint64_t missing)
{
    sim_scenario_fail(pubsub->scenario, NULL,
        "%s: of %" PRIu64 " publications %" PRIu64 " are missing; the books have %" PRIu64
        " accepted, %" PRIu64 " delivered, %" PRIu64 " waiting, %" PRIu64 " and %" PRIu64
        " missed on export and import, and %" PRIu64 " gaps",
        what, published, missing, books->accepted, books->delivered, books->waiting,
        books->missed[POLICY_EXPORT], books->missed[POLICY_IMPORT], books->gaps);
}

void
sim_books_compare(const struct sim_books_episode *episode, struct sim_pubsub *pubsub, bool has_gap)
{
    const struct sim_link_books books = read_episode(episode, pubsub);
    uint64_t published = pubsub->count - episode->first;
    uint64_t missed = books.missed[POLICY_EXPORT] + books.missed[POLICY_IMPORT];
    uint64_t missing = 0;
    for (uint32_t i = episode->first; i < pubsub->count; i++) {
        missing += sim_pubsub_is_lost(pubsub, &pubsub->publications[i]);
    }
    if (has_gap != (books.gaps > 0)) {
        fail(pubsub, has_gap ? "no gap is reported" : "a gap is reported", &books, published,
            missing);
    } else if (!has_gap && missing > missed + books.waiting) {
        fail(pubsub, "a loss is not counted", &books, published, missing);
    } else if (books.accepted > published ||
               books.delivered > published - missing + books.missed[POLICY_IMPORT]) {
        fail(pubsub, "too many are counted", &books, published, missing);
    }
}

/* Only uncertain publications can have an excuse. */
static bool
reports_loss(const struct sim_books_episode *episode, struct sim_pubsub *pubsub,
    const struct sim_link_books *books)
{
    return books->gaps + books->lost[POLICY_EXPORT] + books->lost[POLICY_IMPORT] > 0 ||
           !sim_uncertain_excuse(pubsub, episode, books->missed);
}

void
sim_books_expect_no_loss(const struct sim_books_episode *episode, struct sim_pubsub *pubsub)
{
    const struct sim_link_books books = read_episode(episode, pubsub);
    if (reports_loss(episode, pubsub, &books)) {
        fail(pubsub, "a loss is reported", &books, pubsub->count - episode->first, 0);
    }
}

void
sim_books_compare_all(
    const struct sim_books_episode *episode, struct sim_pubsub *pubsub, bool may_lose)
{
    static struct sim_books now;
    struct sim_link_books added = { .accepted = 0 };
    uint64_t missing = 0;
    read_books(&now, pubsub);
    for (uint32_t i = 0; i < pubsub->world->host_count * SIM_LINKS_MAX; i++) {
        const struct sim_link_books *a =
            &episode->before.links[i / SIM_LINKS_MAX][i % SIM_LINKS_MAX];
        const struct sim_link_books *b = &now.links[i / SIM_LINKS_MAX][i % SIM_LINKS_MAX];
        added.missed[POLICY_EXPORT] += b->missed[POLICY_EXPORT] - a->missed[POLICY_EXPORT];
        added.lost[POLICY_EXPORT] += b->lost[POLICY_EXPORT] - a->lost[POLICY_EXPORT];
        added.missed[POLICY_IMPORT] += b->missed[POLICY_IMPORT] - a->missed[POLICY_IMPORT];
        added.lost[POLICY_IMPORT] += b->lost[POLICY_IMPORT] - a->lost[POLICY_IMPORT];
        added.gaps += b->gaps - a->gaps;
    }
    for (uint32_t i = episode->first; i < pubsub->count; i++) {
        missing += sim_pubsub_is_lost(pubsub, &pubsub->publications[i]);
    }
    uint64_t missed = added.missed[POLICY_EXPORT] + added.missed[POLICY_IMPORT];
    if (added.gaps == 0 && missing > missed) {
        fail(pubsub, "a loss is not counted", &added, pubsub->count - episode->first, missing);
    } else if (!may_lose && reports_loss(episode, pubsub, &added)) {
        fail(pubsub, "a loss is reported", &added, pubsub->count - episode->first, missing);
    }
}

void
sim_books_expect_loss_within(const struct sim_books_episode *episode, struct sim_pubsub *pubsub,
    uint64_t from_ns, uint64_t until_ns)
{
    for (uint32_t i = episode->first; i < pubsub->count; i++) {
        const struct sim_publication *publication = &pubsub->publications[i];
        if ((publication->at < from_ns || publication->at > until_ns) &&
            sim_pubsub_is_lost(pubsub, publication)) {
            sim_scenario_fail(pubsub->scenario, NULL, "the publication of %.3f s is lost",
                (double)publication->at / 1e9);
        }
    }
}
