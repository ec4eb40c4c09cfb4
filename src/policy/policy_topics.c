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

/* ---- From a subscription back to the names before the rule ---- */

/* Longer patterns are not narrowed. */
#define SEGMENTS_MAX 32u

struct segments {
    struct span items[SEGMENTS_MAX];
    uint32_t count;
};

/* false: it has too many. */
static bool
split(struct span text, struct segments *segments)
{
    size_t at = 0;
    for (segments->count = 0; at <= text.size && segments->count < SEGMENTS_MAX;
         segments->count++) {
        const struct span rest = span_after(text, at);
        segments->items[segments->count] = span_part(rest, 0, span_find(rest, '.'));
        at += segments->items[segments->count].size + 1;
    }
    return at > text.size;
}

/* The text from the segment `first` to the one before `end`. */
static struct span
join(const struct segments *segments, uint32_t first, uint32_t end)
{
    const struct span last = segments->items[end - 1];
    return span_from(
        segments->items[first].data, (size_t)(last.data - segments->items[first].data) + last.size);
}

static bool
has_hash_at(const struct segments *segments, uint32_t index)
{
    return span_is(segments->items[index], "#");
}

/* bounds[i] becomes the part of `wanted` that the widened segment i of a name must match. It stays empty where a `#` leaves that open. */
static void
align(const struct segments *name, const struct segments *wanted, struct span *bounds)
{
    uint32_t first = 0;
    uint32_t name_end = name->count;
    uint32_t end = wanted->count;
    for (; first < name_end && first < end && !has_hash_at(name, first) &&
           !has_hash_at(wanted, first);
         first++) {
        bounds[first] = wanted->items[first];
    }
    while (first < name_end && first < end && !has_hash_at(name, name_end - 1) &&
           !has_hash_at(wanted, end - 1)) {
        bounds[--name_end] = wanted->items[--end];
    }
    if (first == name_end || first == end || !has_hash_at(name, name_end - 1)) {
        return;
    }
    if (name_end - first == 1) {
        bounds[first] = join(wanted, first, end);
    } else if (end - first >= 2 && has_hash_at(wanted, end - 2)) {
        bounds[name_end - 1] = join(wanted, end - 2, end); /* as in `#.new` */
    }
}

/* The name of the capture that is the whole text, or empty. */
static struct span
capture_name(struct span text)
{
    if (!span_starts_with(text, SPAN("{")) || span_find(text, '}') != text.size - 1) {
        return SPAN_NONE;
    }
    const struct span inner = span_part(text, 1, text.size - 2);
    return span_part(inner, 0, span_find(inner, '*'));
}

/* The bound of a capture that the template has at the end of a segment, after a literal at most. Empty: it has none. */
static struct span
find_bound(const struct segments *renamed, const struct span *bounds, struct span capture)
{
    for (uint32_t i = 0; capture.size > 0 && i < renamed->count; i++) {
        size_t literal_size = span_find(renamed->items[i], '{');
        const struct span literal = span_part(renamed->items[i], 0, literal_size);
        if (bounds[i].size > literal_size && span_starts_with(bounds[i], literal) &&
            span_find(literal, '#') == literal_size &&
            span_equal(capture_name(span_after(renamed->items[i], literal_size)), capture)) {
            return span_after(bounds[i], literal_size);
        }
    }
    return SPAN_NONE;
}

/* `renamed` is empty unless the rule renames. .data NULL: no memory. */
static struct span
narrow(
    const struct policy_patterns *own, struct span renamed, struct span wanted, struct arena *arena)
{
    const struct span text = own->count == 0 ? SPAN("**") : own->items[0].text;
    struct segments matched;
    struct segments made;
    struct segments asked;
    struct span bounds[SEGMENTS_MAX] = { { 0 } };
    uint8_t narrowed[PATTERN_SIZE_MAX];
    size_t size = 0;
    if (!split(text, &matched) || !split(renamed.size > 0 ? renamed : text, &made) ||
        !split(wanted, &asked) || !pattern_is_plain(wanted)) {
        return widen(text, own, arena);
    }
    struct segments name = made;
    for (uint32_t i = 0; i < name.count; i++) {
        name.items[i] = widen_segment(made.items[i], own);
    }
    align(&name, &asked, bounds);
    for (uint32_t i = 0; i < matched.count; i++) {
        const struct span bound = renamed.size > 0
                                      ? find_bound(&made, bounds, capture_name(matched.items[i]))
                                      : bounds[i];
        struct span segment = widen_segment(matched.items[i], own);
        if (bound.size > 0 &&
            (span_is(segment, "#") || (span_is(segment, "*") && !span_is(bound, "#")))) {
            segment = bound;
        }
        if (size + segment.size >= sizeof(narrowed)) {
            return widen(text, own, arena);
        }
        memcpy(&narrowed[size], segment.data, segment.size);
        size += segment.size;
        narrowed[size++] = '.';
    }
    return arena_copy(arena, span_from(narrowed, size - 1));
}

bool
policy_rule_topics_for(const struct policy *section, enum policy_direction direction, uint32_t rule,
    struct span wanted, struct arena *arena, struct text_list *patterns)
{
    CHECK(rule < section->rules[direction].count);
    const struct policy_rule *compiled = section->rules[direction].items[rule];
    const struct policy_patterns *matched = &compiled->functions;
    const struct pattern_template *made = &compiled->rewrites->function;
    uint32_t count = matched->count == 0 ? 1 : matched->count;
    struct span *items = arena_take(arena, count * sizeof(*items));
    *patterns = (struct text_list){ .items = items };
    for (uint32_t i = 0; items != NULL && i < count && compiled->action != POLICY_REJECT; i++) {
        const struct policy_patterns own =
            matched->count == 0 ? *matched : (struct policy_patterns){ &matched->items[i], 1 };
        items[i] = narrow(&own, made->part_count > 0 ? made->text : SPAN_NONE, wanted, arena);
        if (items[patterns->count++].data == NULL) {
            return false;
        }
    }
    return items != NULL;
}
