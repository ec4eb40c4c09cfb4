/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_keys.c - see ctl_keys.h. */
#include "ctl/common/ctl_keys.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/reason.h"
#include "ctl/common/ctl.h"

/* {address: [place, value]}. The reference keeps another value from getting the address. NULL: nothing is watched. */
static json_t *watched;
static json_t *logged_lines;
static const char *log_file;

static struct reason
address_of(const json_t *value)
{
    struct reason address;
    reason_set(&address, "%p", (const void *)value);
    return address;
}

/* NULL: it is not watched. */
static const char *
place_of(const json_t *value)
{
    return watched == NULL ? NULL
                           : json_string_value(json_array_get(
                                 json_object_get(watched, address_of(value).text), 0));
}

static void
add(json_t *queue, json_t *value, const char *parent, const char *separator, const char *key)
{
    if (json_is_object(value) || json_is_array(value)) {
        json_t *entry = json_pack("[s++,O]", parent, separator, key, value);
        (void)json_object_set(watched, address_of(value).text, entry);
        (void)json_array_append_new(queue, entry);
    }
}

static void
watch_tree(json_t *root, const char *root_place, const char *separator)
{
    json_t *queue = json_array();
    add(queue, root, root_place, separator, "");
    CTL_EACH (entry, queue) {
        const char *place = json_string_value(json_array_get(entry, 0));
        json_t *value = json_array_get(entry, 1);
        const char *key = NULL;
        json_t *member = NULL;
        json_object_foreach(value, key, member)
        {
            add(queue, member, place, ".", key);
        }
        for (size_t i = 0; i < json_array_size(value); i++) {
            add(queue, json_array_get(value, i), place, "[]", "");
        }
    }
    json_decref(queue);
}

void
ctl_keys_watch(json_t *answer, const char *route)
{
    log_file = getenv("MPREG_MISSING_KEYS");
    if (watched == NULL && log_file != NULL) {
        watched = json_object();
        logged_lines = json_object();
    }
    if (watched != NULL) {
        watch_tree(answer, route, " ");
    }
}

json_t *
ctl_keys_watch_copy(json_t *copy, const json_t *original)
{
    const char *place = place_of(original);
    if (place != NULL) {
        watch_tree(copy, place, "");
    }
    return copy;
}

void
ctl_keys_note_missing(const json_t *object, struct span key)
{
    const char *place = place_of(object);
    if (place == NULL) {
        return;
    }
    struct reason line;
    reason_set(&line, "%s.%.*s\n", place, SPAN_ARGS(key));
    FILE *file = json_object_get(logged_lines, line.text) == NULL ? fopen(log_file, "ae") : NULL;
    if (file != NULL) {
        (void)fputs(line.text, file);
        (void)fclose(file);
        (void)json_object_set_new(logged_lines, line.text, json_true());
    }
}
