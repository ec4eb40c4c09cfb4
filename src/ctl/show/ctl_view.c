/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_view.c - see ctl_view.h. */
#include "ctl/show/ctl_view.h"

#include <stdarg.h>
#include <stdlib.h>

json_t *
ctl_get_query(const struct ctl *ctl, const char *path, const char *const (*arguments)[2],
    size_t count, size_t size_max, const char *too_long)
{
    struct mem mem;
    struct buf query;
    json_t *answer = NULL;
    mem_init(&mem, SIZE_MAX);
    buf_init(&query, &mem, size_max);
    for (size_t i = 0; i < count; i++) {
        if (arguments[i][1] != NULL) {
            ctl_add_argument(&query, arguments[i][0], arguments[i][1]);
        }
    }
    buf_add_u8(&query, '\0');
    if (query.overflowed) {
        (void)ctl_fail(ctl, "%s", too_long);
    } else {
        answer = ctl_gather(ctl, path, (const char *)query.data);
    }
    buf_destroy(&query);
    return answer;
}

int
ctl_present(
    const struct ctl *ctl, json_t *answer, const char *list, void (*print)(const json_t *answer))
{
    if (answer == NULL) {
        return APP_FAILED;
    }
    if (!ctl->json) {
        print(answer);
        json_decref(answer);
    } else if (list == NULL) {
        ctl_print_json(answer);
    } else {
        ctl_print_answer(ctl, answer, list);
    }
    return APP_OK;
}

struct ctl_cell
ctl_cell(const char *format, ...)
{
    struct ctl_cell cell;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(cell.text, sizeof(cell.text), format, arguments);
    va_end(arguments);
    return cell;
}

struct ctl_cell
ctl_count(const json_t *object, const char *key)
{
    return ctl_cell("%" JSON_INTEGER_FORMAT, ctl_integer(object, key));
}

struct ctl_duration
ctl_seconds(const json_t *object, const char *key)
{
    bool is_known = json_is_number(json_object_get(object, key));
    return is_known ? ctl_duration(ctl_real(object, key)) : (struct ctl_duration){ "" };
}

void
ctl_table_show(struct ctl_table *table)
{
    ctl_table_print(table, stdout);
    ctl_table_destroy(table);
}

void
ctl_table_show_below(struct ctl_table *table)
{
    if (table->row_count > 0) {
        (void)putchar('\n');
        ctl_table_print(table, stdout);
    }
    ctl_table_destroy(table);
}

const json_t **
ctl_sorted(const json_t *list, int (*compare)(const void *a, const void *b))
{
    size_t count = json_array_size(list);
    const json_t **items = calloc(count + 1, sizeof(const json_t *));
    if (items != NULL) {
        for (size_t i = 0; i < count; i++) {
            items[i] = json_array_get(list, i);
        }
        qsort(items, count, sizeof(const json_t *), compare);
    }
    return items;
}
