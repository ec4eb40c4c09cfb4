/* SPDX-License-Identifier: Apache-2.0 */
/*
 * order.h - sorting pointers, and keeping only the first of many, without the C library.
 */
#ifndef BASE_ORDER_H
#define BASE_ORDER_H

#include <stddef.h>

/* <0, 0, >0. Items that compare as 0 come out in no promised order. */
typedef int (*order_compare)(const void *a, const void *b);

/* In place, O(n log n) whatever the input. */
void order_sort(const void **items, size_t count, order_compare compare);

/* An order_compare for struct span, or for structs that begin with one. */
int order_texts(const void *a, const void *b);

/* The item that equals `key` in a sorted array of `count` items of `size` bytes, or NULL. `compare` gets the key last. */
const void *order_find(
    const void *items, size_t count, size_t size, const void *key, order_compare compare);

/*
 * The `room` smallest of all items offered, whatever their number: a page of a listing costs memory for
 * what is shown and skipped, not for the whole catalog. `items` is the caller's, with room for `room`.
 */
struct order_page {
    const void **items;
    size_t room;
    size_t count; /* <= room */
    size_t total; /* all that were offered */
    order_compare compare;
};

void order_page_offer(struct order_page *page, const void *item);

/* After the last offer: sort what was kept. */
void order_page_end(struct order_page *page);

#endif
