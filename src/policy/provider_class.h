/* SPDX-License-Identifier: Apache-2.0 */
/*
 * provider_class.h - the classes of the providers behind one route.
 *
 * Providers with the same tags, scope and spec digest form a class. A policy evaluates each class
 * as an advertisement of its own. The route's attributes are its first class, and `other_classes`
 * has the others in the format of the link protocol. A call names classes by their ids.
 *
 * A hub also lists the classes of other origins. Such a class has a *further way*: its own path, with the
 * hops, cost, health and terms of that path.
 */
#ifndef POLICY_PROVIDER_CLASS_H
#define POLICY_PROVIDER_CLASS_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/cursor.h"
#include "core/limits.h"
#include "policy/advertisement.h"

/* The classes that a route lists, with its first one. A set of them fits a 64-bit mask. */
#define PROVIDER_CLASSES_MAX      64u
#define PROVIDER_CLASSES_SIZE_MAX ((size_t)32 * 1024)
#define PROVIDER_CLASS_ID_SIZE    sizeof(uint64_t)

/* An iterator. It must not be copied, since `one` points into it. */
struct provider_classes {
    struct advertisement one; /* the route with only this class; only the first has the spec */
    uint32_t index;
    bool is_further;      /* its path is not the route's */
    bool is_plain;        /* it has neither a further way nor steering */
    struct cursor cursor; /* .failed: the list is malformed */
    const struct advertisement *route;
    struct span tags[LIST_COUNT_MAX];
    struct span path[PATH_COUNT_MAX];
};

/* Go to the first class, which each route has. The iterator borrows the route. */
void provider_classes_begin(struct provider_classes *classes, const struct advertisement *route);
/* false: there is no further class. */
bool provider_classes_next(struct provider_classes *classes);
uint32_t provider_classes_count(const struct advertisement *route);
/* A bit for each class that has a further way. */
uint64_t provider_classes_further(const struct advertisement *route);

/* The bytes that this class takes in `other_classes` of a route with this path. */
size_t provider_class_size(const struct advertisement *one, const struct text_list *path);
/* Set route->other_classes, in `arena`. false: no memory. */
MUST_CHECK bool provider_classes_encode(const struct advertisement *const *classes, uint32_t count,
    struct arena *arena, struct advertisement *route);
/* Append only the scope, digest and tags of the class. */
void provider_class_write_plain(struct buf *out, const struct advertisement *one);

/* A hash of the class's attributes, which both ends of a link compute alike. */
uint64_t provider_class_id(const struct advertisement *one);
/* Whether a call with these ids may run on the class. Without ids it may run on any. */
bool provider_class_is_named(const struct advertisement *one, struct span ids);
void provider_class_write_id(uint8_t out[static PROVIDER_CLASS_ID_SIZE], uint64_t id);

#endif
