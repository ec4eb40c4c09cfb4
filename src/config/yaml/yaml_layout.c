/* SPDX-License-Identifier: Apache-2.0 */
/* yaml_layout.c - turns the marks of libyaml's events, which count characters, into byte offsets. */
#include "config/yaml/yaml_layout.h"

#include <yaml.h>

#include "base/utf8.h"
#include "config/yaml/yaml_load.h"

struct reader {
    struct span text;
    struct arena *arena;
    size_t index;  /* of the last mark, in characters */
    size_t offset; /* the same in bytes */
    struct yaml_layout *root;
    struct yaml_layout *open;
    const struct yaml_layout *key; /* that waits for its value */
    const struct yaml_layout *anchored;
};

static size_t
offset_of(struct reader *reader, yaml_mark_t mark)
{
    const struct span text = reader->text;
    while (reader->index > mark.index) {
        reader->index -= !utf8_is_continuation(text.data[--reader->offset]);
    }
    for (; reader->index < mark.index && reader->offset < text.size; reader->index++) {
        reader->offset += utf8_sequence_size(text, reader->offset);
    }
    return reader->offset;
}

static void
attach(struct reader *reader, struct yaml_layout *node)
{
    struct yaml_layout *parent = reader->open;
    node->parent = parent;
    if (parent == NULL) {
        reader->root = node;
    } else if (parent->kind == YAML_MAPPING && reader->key == NULL) {
        reader->key = node;
    } else {
        node->key = reader->key;
        node->previous = parent->last;
        *(parent->last == NULL ? &parent->first : &parent->last->next) = node;
        parent->last = node;
        reader->key = NULL;
    }
}

/* NULL: no memory. */
static struct yaml_layout *
add_node(struct reader *reader, const yaml_event_t *event, const yaml_char_t *anchor)
{
    struct yaml_layout *node = arena_take(reader->arena, sizeof(*node));
    if (node == NULL) {
        return NULL;
    }
    node->start = offset_of(reader, event->start_mark);
    node->end = offset_of(reader, event->end_mark);
    /* The end mark of a block scalar lies behind its line breaks. */
    while (node->end > node->start && reader->text.data[node->end - 1] <= ' ') {
        node->end--;
    }
    if (anchor != NULL) {
        node->anchor = arena_copy(reader->arena, span_from_text((const char *)anchor));
        node->earlier_anchored = reader->anchored;
        reader->anchored = node;
    }
    attach(reader, node);
    return node;
}

static bool
add_scalar(struct reader *reader, const yaml_event_t *event)
{
    struct yaml_layout *node = add_node(reader, event, event->data.scalar.anchor);
    if (node == NULL) {
        return false;
    }
    node->is_plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    node->text =
        arena_copy(reader->arena, span_from(event->data.scalar.value, event->data.scalar.length));
    return node->text.data != NULL;
}

static bool
add_alias(struct reader *reader, const yaml_event_t *event)
{
    const struct yaml_layout *target = reader->anchored;
    while (target != NULL && !span_is(target->anchor, (const char *)event->data.alias.anchor)) {
        target = target->earlier_anchored;
    }
    struct yaml_layout *node = target == NULL ? NULL : add_node(reader, event, NULL);
    if (node != NULL) {
        node->target = target;
    }
    return node != NULL;
}

static bool
open_container(struct reader *reader, const yaml_event_t *event)
{
    bool is_mapping = event->type == YAML_MAPPING_START_EVENT;
    struct yaml_layout *node = add_node(reader, event,
        is_mapping ? event->data.mapping_start.anchor : event->data.sequence_start.anchor);
    if (node == NULL || node == reader->key) {
        return false;
    }
    node->kind = is_mapping ? YAML_MAPPING : YAML_SEQUENCE;
    node->is_flow = is_mapping ? event->data.mapping_start.style == YAML_FLOW_MAPPING_STYLE
                               : event->data.sequence_start.style == YAML_FLOW_SEQUENCE_STYLE;
    reader->open = node;
    return true;
}

static bool
take_event(struct reader *reader, const yaml_event_t *event)
{
    struct yaml_layout *open = reader->open;
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        return add_scalar(reader, event);
    case YAML_ALIAS_EVENT:
        return add_alias(reader, event);
    case YAML_SEQUENCE_START_EVENT:
    case YAML_MAPPING_START_EVENT:
        return open_container(reader, event);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        CHECK(open != NULL && (open->is_flow || open->last != NULL));
        open->end = open->is_flow ? offset_of(reader, event->end_mark) : open->last->end;
        reader->open = open->parent;
        break;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_START_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        break;
    }
    return true;
}

const struct yaml_layout *
yaml_layout_read(struct span text, struct arena *arena)
{
    struct reader reader = { .text = text, .arena = arena };
    struct buf joined;
    yaml_parser_t parser;
    yaml_event_t event;
    if (text.size == 0 || !utf8_valid(text) || !yaml_parser_initialize(&parser)) {
        return NULL;
    }
    buf_init(&joined, arena->mem, YAML_MEMORY_MAX);
    const struct span input = yaml_join_surrogates(text, &joined);
    yaml_parser_set_input_string(&parser, input.data, input.size);
    bool is_good = true;
    bool has_ended = false;
    while (is_good && !has_ended && yaml_parser_parse(&parser, &event)) {
        is_good = take_event(&reader, &event);
        has_ended = event.type == YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    buf_destroy(&joined);
    return has_ended ? reader.root : NULL;
}
