/* SPDX-License-Identifier: Apache-2.0 */
/* keep_world.h - topic_world.h with a backlog for the partner eu. Include it once. */
#ifndef TESTS_SUPPORT_KEEP_WORLD_H
#define TESTS_SUPPORT_KEEP_WORLD_H

#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

#define RULES_OF(id, topic, keep)                                                                  \
    "{rules: [{id: " id ", match: {topic: '" topic "'}, " keep "action: accept}]}"
#define EXPORTS(id, topic) "topics: {export: " RULES_OF(id, topic, "keep: {for: 1h}, ") "}\n"
#define ALL                EXPORTS("all", "a.*")

static struct link_checkpoint told;
static struct link_position told_position;

static inline void
open_keep(const char *policy)
{
    told = (struct link_checkpoint){
        .epoch = 1, .term = 1, .state = LINK_TERM_OPEN, .positions = &told_position
    };
    rig.has_stores = true;
    open_world(policy);
    pass(2 * SEC_NS);
}

static inline void
tell_checkpoint(void)
{
    told.revision++;
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = told });
}

/* The partner carries and consents. `pattern` NULL: it has no subscriber. */
static inline void
send_interest(const char *pattern)
{
    const struct link_consent consent = { SPAN("a.#"), 3600 * SEC_NS, MS_NS };
    const struct span wanted = span_from_text(pattern);
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){ .term = told.term,
            .imports = true,
            .knows_subscribers = true,
            .patterns = { &wanted, pattern != NULL },
            .consents = &consent,
            .consent_count = 1 });
}

/* The backlog gets one second to send, after any wait for further subscribers. */
static inline void
tell_interest(const char *pattern)
{
    const struct kept_stream *stream = LIST_FIRST(struct kept_stream, &us()->keep.streams, in_all);
    bool has_waited = pattern != NULL && stream != NULL && stream->reader.has_waited;
    send_interest(pattern);
    pass(has_waited ? SUBSCRIBERS_WAIT_NS : 0);
    pass(SEC_NS);
}

/* Each letter L is a publication on a.L. */
static inline void
publish(const char *letters)
{
    for (const char *letter = letters; *letter != '\0'; letter++) {
        const char topic[] = { 'a', '.', *letter, '\0' };
        rig_peer_publish(&rig, node,
            (struct fabric_publication){
                .published = { .topic = span_from_text(topic), .payload = SPAN("1") } });
    }
}

static inline void
open_with_backlog(const char *policy, const char *letters)
{
    open_keep(policy);
    tell_checkpoint();
    tell_interest(NULL);
    publish(letters);
    pass(SEC_NS);
}

/* The letters that the partner has got. `told_position` becomes that of the last one. */
static inline const char *
exported(void)
{
    static char letters[2 * LINK_KEPT_UNCONFIRMED_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < rig.conns[far[TO_EU]].inbox_count; i++) {
        ck_assert_int_eq(
            link_decode(rig.conns[far[TO_EU]].inbox[i], &rig.wire.arena, &frame), LINK_OK);
        if (frame.type == LINK_FRAME_PUBLISH) {
            letters[count++] = (char)frame.publish.topic.data[2];
            told_position = frame.publish.position;
        }
    }
    letters[count] = '\0';
    return letters;
}

static inline void
confirm_all(void)
{
    (void)exported();
    told.position_count = 1;
    tell_checkpoint();
    pass(2 * SEC_NS);
}

static inline void
expect_books(uint64_t delivered, uint64_t waiting, enum topic_result result, uint64_t count)
{
    const struct stream_books books = keep_books_of(bridge_link_topics(us(), TO_EU), SPAN("all"));
    ck_assert_uint_eq(books.results[TOPIC_PASSED], delivered);
    ck_assert_uint_eq(books.waiting, waiting);
    ck_assert_uint_eq(books.results[result], count);
    ck_assert_uint_eq(books.accepted, delivered + waiting + count);
}

static inline struct kept_stream *
backlog(void)
{
    return bridge_link_topics(us(), TO_EU)->sides[POLICY_EXPORT].rules[0].kept;
}

#endif
