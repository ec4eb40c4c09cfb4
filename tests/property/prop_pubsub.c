/* SPDX-License-Identifier: Apache-2.0 */
/* prop_pubsub.c - two subscription patterns overlap exactly if some topic matches both. */
#include "base/prng.h"
#include "core/wire/pubsub.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"

#define PATTERN_SEGMENTS_MAX 4u
/* No shortest common topic is longer than both patterns together. */
#define TOPIC_SEGMENTS_MAX (2 * PATTERN_SEGMENTS_MAX)

/* One character a segment: the digits of `number` in the alphabet. */
static struct span
spell(char *text, uint64_t number, size_t count, struct span alphabet)
{
    for (size_t i = 0; i < count; i++, number /= alphabet.size) {
        text[2 * i] = (char)alphabet.data[number % alphabet.size];
        text[2 * i + 1] = '.';
    }
    return span_from(text, count == 0 ? 0 : 2 * count - 1);
}

static bool
overlap_is_a_common_topic(uint64_t seed)
{
    struct prng prng = { .state = seed };
    char texts[3][2 * TOPIC_SEGMENTS_MAX];
    struct span patterns[2];
    for (size_t i = 0; i < 2; i++) {
        uint64_t number = prng_next(&prng);
        patterns[i] =
            spell(texts[i], number, prng_below(&prng, PATTERN_SEGMENTS_MAX + 1), SPAN("ab*#"));
    }
    bool found = false;
    for (size_t count = 0; count <= TOPIC_SEGMENTS_MAX && !found; count++) {
        for (uint64_t number = 0; number < UINT64_C(1) << count && !found; number++) {
            struct span topic = spell(texts[2], number, count, SPAN("ab"));
            found = pubsub_topic_matches(patterns[0], topic, false) &&
                    pubsub_topic_matches(patterns[1], topic, false);
        }
    }
    return pubsub_patterns_overlap(patterns[0], patterns[1]) == found;
}

int
main(int argc, char **argv)
{
    static const struct property properties[] = {
        { "an overlap is a common topic", overlap_is_a_common_topic },
    };
    return property_main(argc, argv, properties, COUNT_OF(properties), 10000);
}
