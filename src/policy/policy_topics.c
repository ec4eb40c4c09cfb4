/* SPDX-License-Identifier: Apache-2.0 */
/* policy_topics.c - widens the patterns and templates of a rule to MPREG subscription patterns. */
#include "policy/policy_rules.h"

/* Whether some pattern of the rule lets the capture take dots. */
static bool
captures_dots(const struct policy_patterns *patterns, struct span capture)
{
    for (uint32_t i = 0; i < patterns->count; i++) {
        const struct pattern_part *part = pattern_find_capture(&patterns->items[i], capture);
        if (part != NULL && part->kind == PATTERN_ANYTHING) {
            return true;
        }
    }
    return false;
}

/* One segment of a pattern or template. `patterns` say what a capture takes: in a template, {x} may mean {x**}. */
static struct span
widen_segment(struct span segment, const struct policy_patterns *patterns)
{
    struct span widened = segment;
    for (size_t i = 0; i < segment.size; i++) {
        struct span rest = span_after(segment, i + 1);
        bool is_star = segment.data[i] == '*';
        bool is_capture = segment.data[i] == '{';
        if ((is_star && span_starts_with(rest, SPAN("*"))) ||
            (is_capture && captures_dots(patterns, span_part(rest, 0, span_find(rest, '}'))))) {
            return SPAN("#");
        }
        widened = is_star || is_capture ? SPAN("*") : widened;
    }
    return widened;
}

/* .data NULL: no memory. A widened segment is never longer than it was. */
static struct span
widen(struct span text, const struct policy_patterns *patterns, struct arena *arena)
{
    uint8_t widened[PATTERN_SIZE_MAX + 1];
    size_t size = 0;
    bool after_hash = false;
    for (size_t at = 0; at <= text.size;) {
        struct span rest = span_after(text, at);
        struct span written = span_part(rest, 0, span_find(rest, '.'));
        struct span segment = widen_segment(written, patterns);
        bool is_hash = span_is(segment, "#");
        if (!(is_hash && after_hash)) {
            memcpy(&widened[size], segment.data, segment.size);
            size += segment.size;
            widened[size++] = '.';
        }
        after_hash = is_hash;
        at += written.size + 1;
    }
    return arena_copy(arena, span_from(widened, size - 1));
}

bool
policy_rule_renames(const struct policy *section, enum policy_direction direction, uint32_t rule)
{
    CHECK(rule < section->rules[direction].count);
    return section->rules[direction].items[rule]->rewrites->function.part_count > 0;
}

bool
policy_rule_topics(const struct policy *section, enum policy_direction direction, uint32_t rule,
    enum policy_topic_side side, struct arena *arena, struct text_list *patterns)
{
    CHECK(rule < section->rules[direction].count);
    const struct policy_rule *compiled = section->rules[direction].items[rule];
    const struct policy_patterns *matched = &compiled->functions;
    const struct pattern_template *made = &compiled->rewrites->function;
    bool renames = side == POLICY_TOPICS_RESULTING && made->part_count > 0;
    uint32_t count = renames || matched->count == 0 ? 1 : matched->count;
    *patterns = (struct text_list){ .count = 0 };
    if (compiled->action == POLICY_REJECT) {
        return true;
    }
    struct span *items = arena_take(arena, count * sizeof(*items));
    patterns->items = items;
    for (uint32_t i = 0; items != NULL && i < count; i++) {
        struct span widened = SPAN("#");
        if (renames) {
            widened = widen(made->text, matched, arena);
        } else if (matched->count > 0) {
            widened = widen(
                matched->items[i].text, &(struct policy_patterns){ &matched->items[i], 1 }, arena);
        }
        if (widened.data == NULL) {
            return false;
        }
        if (!text_list_has(patterns, widened)) {
            items[patterns->count++] = widened;
        }
    }
    return items != NULL;
}
