/* SPDX-License-Identifier: Apache-2.0 */
/* config_diff.c - values are equal when they are written alike. */
#include "config/config_diff.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/config_common.h"
#include "config/config_write.h"

/* A function's name may have 512 bytes; a longer key loses its end. */
#define KEY_SIZE_MAX 1024

/* ---- The list of changes ---- */

void
config_changes_destroy(struct config_changes *changes)
{
    for (size_t i = 0; i < changes->count; i++) {
        free(changes->items[i].key);
        free(changes->items[i].before);
        free(changes->items[i].after);
    }
    free(changes->items);
    *changes = (struct config_changes){ .count = 0 };
}

static char *
copy_of(struct config_changes *changes, const char *text)
{
    char *copy = text == NULL ? NULL : strdup(text);
    changes->lost = changes->lost || (text != NULL && copy == NULL);
    return copy;
}

void
config_changes_add(struct config_changes *changes, const char *key, const char *before,
    const char *after, enum yaml_on_reload on_reload)
{
    if (changes->count_max > 0 && changes->count == changes->count_max) {
        changes->more = true;
        return;
    }
    if (changes->count == changes->room) {
        size_t room = changes->room == 0 ? 16 : changes->room * 2;
        struct config_change *items = realloc(changes->items, room * sizeof(*items));
        if (items == NULL) {
            changes->lost = true;
            return;
        }
        changes->items = items;
        changes->room = room;
    }
    changes->items[changes->count++] = (struct config_change){
        .key = copy_of(changes, key),
        .before = copy_of(changes, before),
        .after = copy_of(changes, after),
        .on_reload = on_reload,
    };
}

/* ---- Values as texts ---- */

struct diff {
    enum yaml_on_reload on_reload;
    struct config_changes *changes;
};

static void
write_item(FILE *out, const struct yaml_key *list, const void *item)
{
    config_write_item(out, list->shape, item);
}

/* The values that name an item, so that "a, b" and "a" differ. */
static void
write_name(FILE *out, const struct yaml_key *list, const void *item)
{
    for (size_t i = 0; i < list->shape->key_count; i++) {
        const struct yaml_key key = yaml_shape_key(list->shape, i);
        if (key.names_item && config_has_value(&key, item)) {
            config_write_value(out, &key, item);
        }
        (void)fputs(key.names_item ? "\n" : "", out);
    }
}

/* What a value, an item, or the name of an item is written as. For free(). NULL: `base` is NULL, or no memory. */
static char *
text_of(struct diff *diff, void (*write)(FILE *out, const struct yaml_key *key, const void *base),
    const struct yaml_key *key, const void *base)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = base == NULL ? NULL : open_memstream(&text, &size);
    if (out != NULL) {
        write(out, key, base);
    }
    if (base != NULL && (out == NULL || fclose(out) != 0)) {
        diff->changes->lost = true;
        free(text);
        return NULL;
    }
    return text;
}

/* ---- Keys ---- */

struct path {
    char text[KEY_SIZE_MAX];
};

/* "links.frame_max" */
static struct path
key_path(const struct path *above, const struct yaml_key *key)
{
    struct path path = *above;
    size_t size = strlen(path.text);
    (void)snprintf(
        &path.text[size], sizeof(path.text) - size, "%s%s", size == 0 ? "" : ".", key->name);
    return path;
}

/* "links[eu]": by the first line of its name, without the brackets of a list. */
static struct path
item_path(const struct path *list, const char *name)
{
    struct path path = *list;
    size_t size = strcspn(name, "\n");
    bool is_list = size > 1 && name[0] == '[' && name[size - 1] == ']';
    size_t used = strlen(path.text);
    (void)snprintf(&path.text[used], sizeof(path.text) - used, "[%.*s]",
        (int)(is_list ? size - 2 : size), is_list ? name + 1 : name);
    return path;
}

/* ---- Comparing ---- */

static void compare_mapping(struct diff *diff, const struct path *path,
    const struct yaml_shape *shape, const uint8_t *before, const uint8_t *after);

static void
compare_value(struct diff *diff, const struct path *path, const struct yaml_key *key,
    const uint8_t *before, const uint8_t *after)
{
    if (key->on_reload != diff->on_reload) {
        return;
    }
    const char *fallback = key->omit_absent ? NULL : key->fallback;
    char *old_text =
        text_of(diff, config_write_value, key, config_has_value(key, before) ? before : NULL);
    char *new_text =
        text_of(diff, config_write_value, key, config_has_value(key, after) ? after : NULL);
    /* Different secrets may be written alike. */
    bool secret_differs = key->secret && !config_same_text(config_pointer_at(before, key->at),
                                             config_pointer_at(after, key->at));
    if (!config_same_text(
            old_text != NULL ? old_text : fallback, new_text != NULL ? new_text : fallback) ||
        secret_differs) {
        config_changes_add(diff->changes, path->text, old_text, new_text, key->on_reload);
    }
    free(old_text);
    free(new_text);
}

/* A list of mappings, with the name of each item. */
struct items {
    const uint8_t *first;
    size_t count;
    size_t size; /* of one */
    char **names;
    bool *taken; /* it is compared already */
};

/* false: no memory. */
static bool
take_items(struct diff *diff, const struct yaml_key *key, const uint8_t *base, struct items *items)
{
    *items = (struct items){ .first = config_pointer_at(base, key->at),
        .count = config_count_at(key, base),
        .size = key->size };
    items->names = calloc(items->count + 1, sizeof(*items->names));
    items->taken = calloc(items->count + 1, sizeof(*items->taken));
    bool whole = items->names != NULL && items->taken != NULL;
    for (size_t i = 0; whole && i < items->count; i++) {
        items->names[i] = text_of(diff, write_name, key, &items->first[i * items->size]);
        whole = items->names[i] != NULL;
    }
    diff->changes->lost = diff->changes->lost || !whole;
    return whole;
}

static void
give_items(struct items *items)
{
    for (size_t i = 0; items->names != NULL && i < items->count; i++) {
        free(items->names[i]);
    }
    free(items->names);
    free(items->taken);
}

/* The item of this name, which mostly stands where it stood; or items->count. */
static size_t
find_item(const struct items *items, const char *name, size_t expected)
{
    for (size_t i = 0; i < items->count; i++) {
        size_t at = (expected + i) % items->count;
        if (!items->taken[at] && strcmp(items->names[at], name) == 0) {
            return at;
        }
    }
    return items->count;
}

static void
report_item(struct diff *diff, const struct path *path, const struct yaml_key *key,
    const uint8_t *before, const uint8_t *after)
{
    char *old_text = text_of(diff, write_item, key, before);
    char *new_text = text_of(diff, write_item, key, after);
    if (key->on_reload == diff->on_reload) {
        config_changes_add(diff->changes, path->text, old_text, new_text, key->on_reload);
    }
    free(old_text);
    free(new_text);
}

static void
report_move(struct diff *diff, const struct path *item, size_t from, size_t to)
{
    struct path path = key_path(item, &(struct yaml_key){ .name = "position" });
    config_changes_add(diff->changes, path.text, value_write(VALUE_NUMBER, from + 1).text,
        value_write(VALUE_NUMBER, to + 1).text, diff->on_reload);
}

static void
compare_items(struct diff *diff, const struct path *path, const struct yaml_key *key,
    struct items *before, struct items *after)
{
    size_t expected = 0;
    for (size_t i = 0; i < before->count && !diff->changes->more; i++) {
        const uint8_t *old_item = &before->first[i * before->size];
        size_t at = find_item(after, before->names[i], expected);
        struct path item = item_path(path, before->names[i]);
        if (at == after->count) {
            report_item(diff, &item, key, old_item, NULL);
        } else {
            if (at < expected && diff->on_reload == YAML_UNSAID) {
                report_move(diff, &item, i, at);
            }
            expected = at + 1;
            after->taken[at] = true;
            compare_mapping(diff, &item, key->shape, old_item, &after->first[at * after->size]);
        }
    }
    for (size_t i = 0; i < after->count && !diff->changes->more; i++) {
        if (!after->taken[i]) {
            struct path item = item_path(path, after->names[i]);
            report_item(diff, &item, key, NULL, &after->first[i * after->size]);
        }
    }
}

static void
compare_list(struct diff *diff, const struct path *path, const struct yaml_key *key,
    const uint8_t *before, const uint8_t *after)
{
    struct items old_items;
    struct items new_items;
    bool whole = take_items(diff, key, before, &old_items);
    whole = take_items(diff, key, after, &new_items) && whole;
    if (whole) {
        compare_items(diff, path, key, &old_items, &new_items);
    }
    give_items(&old_items);
    give_items(&new_items);
}

/* A mapping that is there now and was not, or the other way round; it says itself when that counts. */
static bool
comes_or_goes(const struct yaml_key *key, const uint8_t *before, const uint8_t *after)
{
    size_t at = key->at + key->shape->node_at;
    return key->on_reload != YAML_UNSAID &&
           (config_pointer_at(before, at) == NULL) != (config_pointer_at(after, at) == NULL);
}

static void
compare_mapping(struct diff *diff, const struct path *path, const struct yaml_shape *shape,
    const uint8_t *before, const uint8_t *after)
{
    for (size_t i = 0; i < shape->key_count; i++) {
        const struct yaml_key with_shape = yaml_shape_key(shape, i);
        const struct yaml_key *key = &with_shape;
        struct path inner = key_path(path, key);
        if (key->type != YAML_TYPE_MAPPING ||
            (!key->is_list && comes_or_goes(key, before, after))) {
            compare_value(diff, &inner, key, before, after);
        } else if (key->is_list) {
            compare_list(diff, &inner, key, before, after);
        } else {
            compare_mapping(diff, &inner, key->shape, &before[key->at], &after[key->at]);
        }
    }
}

void
config_diff(const struct yaml_shape *shape, const void *before, const void *after,
    enum yaml_on_reload on_reload, struct config_changes *changes)
{
    struct diff diff = { .on_reload = on_reload, .changes = changes };
    const struct path root = { "" };
    compare_mapping(&diff, &root, shape, before, after);
}
