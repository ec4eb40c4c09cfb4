/* SPDX-License-Identifier: Apache-2.0 */
/*
 * mark_point.c - makes assertions that hold cheap. The linker puts it in front of Check's _mark_point().
 *
 * Check writes the place of each such assertion to a file, so that it can say "after this point" if the test crashes.
 * A long loop would spend most of its time there, so only a sample of its places is written.
 */
#include <stdatomic.h>

#define MARKS_IN_FULL 1024u
#define MARK_INTERVAL 1024u

void __real__mark_point(const char *file, int line);
void __wrap__mark_point(const char *file, int line);

void
__wrap__mark_point(const char *file, int line)
{
    static atomic_uint marks;
    unsigned count = atomic_fetch_add_explicit(&marks, 1, memory_order_relaxed);
    if (count < MARKS_IN_FULL || count % MARK_INTERVAL == 0) {
        __real__mark_point(file, line);
    }
}
