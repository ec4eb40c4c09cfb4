/* SPDX-License-Identifier: Apache-2.0 */
/* yaml.c - documents: how they come into being, and how their tree is walked and pruned. yaml_load.c builds it. */
#include "config/yaml/yaml.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/decode.h"
#include "config/yaml/yaml_load.h"
#include "core/wire/function.h"
#include "host/system/whole_file.h"

/* A hub keeps a thousand small documents, whose trees fit into this. */
#define SMALL_ROOM ((size_t)4096)

static_assert(YAML_FILE_SIZE_MAX == (size_t)8 * 1024 * 1024, "said in yaml_load_text");

static const char *
lookup_process(void *host, const char *name)
{
    (void)host;
    return getenv(name);
}

const struct yaml_environment yaml_process_environment = { .lookup = lookup_process };

/* `room` is what it is expected to take beside its name. */
static struct yaml_doc *
create_doc(const char *name, size_t room)
{
    struct yaml_doc *doc = calloc(1, sizeof(*doc));
    if (doc == NULL) {
        return NULL;
    }
    mem_init(&doc->mem, YAML_MEMORY_MAX);
    arena_init(&doc->arena, &doc->mem);
    size_t size = strlen(name) + 1;
    char *copy = arena_reserve(&doc->arena, size + room) ? arena_take(&doc->arena, size) : NULL;
    if (copy == NULL) {
        yaml_doc_free(doc);
        return NULL;
    }
    memcpy(copy, name, strlen(name));
    doc->name = copy;
    return doc;
}

static void
report_memory(const char *name, struct yaml_errors *errors)
{
    yaml_errors_add(errors, YAML_ERROR, (struct yaml_place){ .file = name },
        "not enough memory to read the file");
}

struct yaml_doc *
yaml_load_text(const char *name, struct span text, const struct yaml_environment *environment,
    struct yaml_errors *errors)
{
    if (text.size > YAML_FILE_SIZE_MAX) {
        yaml_errors_add(
            errors, YAML_ERROR, (struct yaml_place){ .file = name }, "the file is too large");
        yaml_errors_hint(errors, "8MiB are allowed");
        return NULL;
    }
    struct buf decoded;
    struct yaml_doc *doc = create_doc(name, text.size + SMALL_ROOM);
    if (doc == NULL) {
        report_memory(name, errors);
        return NULL;
    }
    buf_init(&decoded, &doc->mem, DECODED_SIZE_MAX(YAML_FILE_SIZE_MAX));
    text = decode_text(text, &decoded);
    bool loaded = false;
    doc->text = arena_copy(&doc->arena, text);
    if (decoded.overflowed || doc->text.size != text.size) {
        report_memory(name, errors);
    } else {
        loaded = yaml_load_tree(doc, text, environment, errors);
    }
    buf_destroy(&decoded);
    if (!loaded) {
        yaml_doc_free(doc);
    }
    return loaded ? doc : NULL;
}

/* `content` is initialised here, and destroyed by the caller in any case. false: errno says why. */
static bool
read_file(const char *path, struct mem *mem, struct buf *content)
{
    mem_init(mem, 2 * YAML_FILE_SIZE_MAX);
    buf_init(content, mem, YAML_FILE_SIZE_MAX + 1);
    /* The extra byte makes the loader report a file that is too large. */
    return whole_file_read(path, content) || errno == EFBIG;
}

struct yaml_doc *
yaml_load_file(
    const char *path, const struct yaml_environment *environment, struct yaml_errors *errors)
{
    struct yaml_doc *doc = NULL;
    struct mem mem;
    struct buf content;
    for (size_t i = 0; environment != NULL && i < environment->file_count; i++) {
        if (strcmp(environment->files[i].path, path) == 0) {
            return yaml_load_text(path, environment->files[i].text, environment, errors);
        }
    }
    if (read_file(path, &mem, &content)) {
        doc = yaml_load_text(path, buf_span(&content), environment, errors);
    } else {
        yaml_errors_add(errors, YAML_ERROR, (struct yaml_place){ .file = path },
            "the file cannot be read: %s", strerror(errno));
    }
    buf_destroy(&content);
    return doc;
}

bool
yaml_doc_is_current(const struct yaml_doc *doc)
{
    struct mem mem;
    struct buf content;
    struct buf decoded;
    buf_init(&decoded, &mem, DECODED_SIZE_MAX(YAML_FILE_SIZE_MAX));
    bool same = read_file(doc->name, &mem, &content) &&
                span_equal(decode_text(buf_span(&content), &decoded), doc->text) &&
                !decoded.overflowed;
    buf_destroy(&decoded);
    buf_destroy(&content);
    return same;
}

struct yaml_doc *
yaml_doc_copy_source(const struct yaml_doc *doc)
{
    struct yaml_doc *copy = create_doc(doc->name, doc->text.size + SMALL_ROOM / 4);
    if (copy != NULL && (copy->text = arena_copy(&copy->arena, doc->text)).data == NULL) {
        yaml_doc_free(copy);
        return NULL;
    }
    return copy;
}

size_t
yaml_doc_size(const struct yaml_doc *doc)
{
    return sizeof(*doc) + doc->mem.used;
}

void
yaml_doc_free(struct yaml_doc *doc)
{
    if (doc == NULL) {
        return;
    }
    arena_destroy(&doc->arena);
    CHECK(doc->mem.used == 0);
    free(doc);
}

const struct yaml_node *
yaml_doc_root(const struct yaml_doc *doc)
{
    CHECK(doc->root != NULL);
    return doc->root;
}

struct span
yaml_doc_text(const struct yaml_doc *doc)
{
    return doc->text;
}

const char *
yaml_doc_name(const struct yaml_doc *doc)
{
    return doc->name;
}

void *
yaml_doc_take(struct yaml_doc *doc, size_t size)
{
    return arena_take(&doc->arena, size);
}

struct span
yaml_doc_copy(struct yaml_doc *doc, struct span text)
{
    struct span copy = ARENA_JOIN(&doc->arena, text, SPAN("\0"));
    return copy.data == NULL ? copy : span_from(copy.data, text.size);
}

struct yaml_place
yaml_place(const struct yaml_node *node)
{
    return (struct yaml_place){
        .file = node->doc->name,
        .line = node->line,
        .column = node->column,
    };
}

const struct yaml_node *
yaml_find(const struct yaml_node *node, const char *key)
{
    if (node == NULL || node->kind != YAML_MAPPING) {
        return NULL;
    }
    for (const struct yaml_node *value = node->first; value != NULL; value = value->next) {
        if (!value->key->faulty && strcmp(value->key->text, key) == 0) {
            return value;
        }
    }
    return NULL;
}

const struct yaml_node *
yaml_item(const struct yaml_node *node, uint32_t position)
{
    if (node == NULL || node->kind != YAML_SEQUENCE) {
        return NULL;
    }
    const struct yaml_node *item = node->first;
    while (item != NULL && item->position != position) {
        item = item->next;
    }
    return item;
}

struct yaml_path
yaml_path(const struct yaml_node *node)
{
    struct yaml_path path = { .text = "the file" };
    char reversed[sizeof(path.text)];
    size_t begin = sizeof(reversed) - 1;
    reversed[begin] = '\0';

    for (; node->parent != NULL; node = node->parent) {
        char part[64];
        if (node->key == NULL) {
            snprintf(part, sizeof(part), "[%" PRIu32 "]", node->position);
        } else {
            const char *dot = node->parent->parent == NULL ? "" : ".";
            snprintf(part, sizeof(part), "%s%.48s", dot, node->key->text);
        }
        size_t size = strlen(part);
        if (begin < size + 3) {
            begin -= 3;
            memcpy(&reversed[begin], "...", 3);
            break;
        }
        begin -= size;
        memcpy(&reversed[begin], part, size);
    }
    if (reversed[begin] != '\0') {
        memcpy(path.text, &reversed[begin], sizeof(reversed) - begin);
    }
    return path;
}

const char *
yaml_kind_words(const struct yaml_node *node)
{
    switch (node->kind) {
    case YAML_SCALAR:
        return node->no_value ? "no value" : "a text";
    case YAML_SEQUENCE:
        return "a list";
    case YAML_MAPPING:
        return "a mapping";
    }
    return "a value";
}

bool
yaml_doc_texts(struct yaml_doc *doc, const char *const *items, size_t count, struct text_list *list)
{
    *list = (struct text_list){ .count = 0 };
    if (count == 0) {
        return true;
    }
    struct span *spans = yaml_doc_take(doc, count * sizeof(*spans));
    if (spans == NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        spans[i] = span_from_text(items[i]);
    }
    *list = (struct text_list){ .items = spans, .count = (uint32_t)count };
    return true;
}

/* ---- Keys of generated files that readers need not see ---- */

void
yaml_renumber(struct yaml_node *node)
{
    node->count = 0;
    for (struct yaml_node *each = node->first; each != NULL; each = each->next) {
        each->position = node->count++;
    }
}

static void
prune_path(struct yaml_node *node, struct span path)
{
    struct span name = span_part(path, 0, span_find(path, '.'));
    for (struct yaml_node **at = &node->first; *at != NULL; at = &(*at)->next) {
        struct yaml_node *value = *at;
        if (value->key == NULL) {
            prune_path(value, path);
        } else if (span_is(name, value->key->text) && name.size < path.size) {
            prune_path(value, span_after(path, name.size + 1));
        } else if (span_is(name, value->key->text) && value->no_value) {
            *at = value->next;
            yaml_renumber(node);
            return;
        }
    }
}

void
yaml_prune(struct yaml_doc *doc, const char *const *paths)
{
    struct yaml_node **at = &doc->root->first;
    while (*at != NULL) {
        if ((*at)->key != NULL && span_starts_with(span_from_text((*at)->key->text), SPAN("x-"))) {
            *at = (*at)->next;
        } else {
            at = &(*at)->next;
        }
    }
    yaml_renumber(doc->root);
    for (; *paths != NULL; paths++) {
        prune_path(doc->root, span_from_text(*paths));
    }
}
