/* SPDX-License-Identifier: Apache-2.0 */
/*
 * jansson.h - adds the functions for keys with a size to Jansson 2.13, which Ubuntu 22.04 has.
 *
 * That version cannot store a key that contains NUL, so such a key is never found and cannot be set.
 */
#ifndef JANSSON_2_13_H
#define JANSSON_2_13_H

#include_next <jansson.h>
#include <stdlib.h>
#include <string.h>

#if JANSSON_VERSION_HEX < 0x020e00

/* The key as a string, for free(). On failure NULL, which each function of Jansson refuses. */
static inline char *
jansson_copy_key(const char *key, size_t size)
{
    char *text = key == NULL || memchr(key, 0, size) != NULL ? NULL : calloc(1, size + 1);
    return text == NULL ? NULL : memcpy(text, key, size);
}

static inline json_t *
json_object_getn(const json_t *object, const char *key, size_t size)
{
    char *text = jansson_copy_key(key, size);
    json_t *result = json_object_get(object, text);
    free(text);
    return result;
}

static inline int
json_object_deln(json_t *object, const char *key, size_t size)
{
    char *text = jansson_copy_key(key, size);
    int result = json_object_del(object, text);
    free(text);
    return result;
}

static inline int
json_object_setn_new(json_t *object, const char *key, size_t size, json_t *value)
{
    char *text = jansson_copy_key(key, size);
    int result = json_object_set_new(object, text, value);
    free(text);
    return result;
}

static inline int
json_object_setn_new_nocheck(json_t *object, const char *key, size_t size, json_t *value)
{
    char *text = jansson_copy_key(key, size);
    int result = json_object_set_new_nocheck(object, text, value);
    free(text);
    return result;
}

#define json_object_setn(object, key, size, value)                                                 \
    json_object_setn_new(object, key, size, json_incref(value))
#define json_object_setn_nocheck(object, key, size, value)                                         \
    json_object_setn_new_nocheck(object, key, size, json_incref(value))

#endif
#endif
