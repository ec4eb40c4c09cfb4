/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_view.c - see ctl_view.h. */
#include "ctl/show/ctl_view.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "ctl/common/ctl_screen.h"

#define GAPS_SHOWN_MAX 10u

json_t *
ctl_get_query(const struct ctl *ctl, const char *path, const char *const (*arguments)[2],
    size_t count, size_t size_max, const char *too_long)
{
    struct buf query = ctl_buf(size_max);
    json_t *answer = NULL;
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

json_t *
ctl_incomplete(const json_t *answer, const char *more)
{
    const json_t *gaps = ctl_at(answer, "gaps");
    json_t *lines = json_array();
    for (size_t i = 0; i < json_array_size(gaps) && i < GAPS_SHOWN_MAX; i++) {
        const json_t *gap = json_array_get(gaps, i);
        (void)json_array_append_new(
            lines, json_sprintf("records%s%s are missing from %s to %s",
                       ctl_at(gap, "bridge") == NULL ? "" : " of ", ctl_text(gap, "bridge"),
                       ctl_text(gap, "from"), ctl_text(gap, "until")));
    }
    if (json_array_size(gaps) > GAPS_SHOWN_MAX) {
        (void)json_array_append_new(lines,
            json_sprintf("%zu more gaps; see -o json", json_array_size(gaps) - GAPS_SHOWN_MAX));
    }
    if (more != NULL && ctl_flag(answer, "more")) {
        (void)json_array_append_new(lines, json_string(more));
    }
    if (ctl_flag(answer, "more_skipped")) {
        (void)json_array_append_new(lines, json_string("further advertisements may be skipped"));
    }
    return lines;
}

void
ctl_say_incomplete(const struct ctl *ctl, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (!ctl->json) {
        ctl_print_wrapped(4, "incomplete: %s", text);
    } else if (ctl->lines) {
        ctl_warn(ctl, "incomplete: %s", text);
    }
}

void
ctl_print_incomplete(const struct ctl *ctl, const json_t *answer, const char *more)
{
    json_t *lines = ctl_incomplete(answer, more);
    CTL_EACH (line, lines) {
        ctl_say_incomplete(ctl, "%s", json_string_value(line));
    }
    json_decref(lines);
}

int
ctl_present_part(const struct ctl *ctl, json_t *answer, const char *list,
    void (*print)(const json_t *answer), const char *more)
{
    int code = ctl_present(ctl, json_incref(answer), list, print);
    ctl_print_incomplete(ctl, answer, more);
    json_decref(answer);
    return code;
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
    bool is_known = json_is_number(ctl_at(object, key));
    return is_known ? ctl_duration(ctl_real(object, key)) : (struct ctl_duration){ "" };
}

struct ctl_cell
ctl_size(const json_t *object, const char *key)
{
    static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB" };
    double size = ctl_real(object, key);
    size_t unit = 0;
    for (; size >= 1024 && unit + 1 < COUNT_OF(units); unit++) {
        size /= 1024;
    }
    return ctl_cell("%.*f%s", unit > 0, size, units[unit]);
}

#define CELL_SIZE 4096

/* The result may be in `cell`. */
static const char *
text_at(const json_t *row, const char *path, char cell[CELL_SIZE])
{
    const json_t *value = ctl_at(row, path);
    (void)snprintf(cell, CELL_SIZE, "%s",
        json_is_boolean(value)   ? (json_is_true(value) ? "yes" : "no")
        : !json_is_number(value) ? ""
        : json_is_real(value)    ? ctl_duration(json_real_value(value)).text
        : strstr(path, "bytes") != NULL
            ? ctl_size(row, path).text
            : ctl_cell("%" JSON_INTEGER_FORMAT, json_integer_value(value)).text);
    CTL_EACH (item, value) {
        size_t used = strlen(cell);
        (void)snprintf(&cell[used], CELL_SIZE - used, "%s%s", item_at == 0 ? "" : ", ",
            json_is_string(item) ? json_string_value(item) : "");
    }
    return json_is_string(value) ? json_string_value(value) : cell;
}

void
ctl_print_rows(const json_t *rows, const struct ctl_column *columns, bool is_below)
{
    const char *texts[CTL_TABLE_COLUMNS_MAX];
    char cells[CTL_TABLE_COLUMNS_MAX][CELL_SIZE];
    uint8_t ranks[CTL_TABLE_COLUMNS_MAX];
    struct ctl_table table;
    size_t count = 0;
    for (; columns[count].head != NULL; count++) {
        texts[count] = columns[count].head;
        ranks[count] = columns[count].rank;
    }
    ctl_table_init(&table, texts, count);
    table.ranks = ranks;
    table.last_width = 24;
    table.omits_first =
        strcmp(columns[0].path, "bridge") == 0 && ctl_at(json_array_get(rows, 0), "bridge") == NULL;
    CTL_EACH (row, rows) {
        for (size_t i = 0; i < count; i++) {
            texts[i] = text_at(row, columns[i].path, cells[i]);
        }
        ctl_table_add(&table, texts);
    }
    (is_below ? ctl_table_show_below : ctl_table_show)(&table);
}

void
ctl_print_skipped(const json_t *answer)
{
    static const struct ctl_column columns[] = { { "BRIDGE", "bridge", 0 },
        { "SKIPPED", "name", 0 }, { "VERSION", "version", 1 }, { "NODE", "node", 0 },
        { "KEY", "key", 0 }, { "FAULT", "fault", 0 }, { 0 } };
    ctl_print_rows(ctl_at(answer, "skipped"), columns, true);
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

/* ---- A verb shown again and again, until Ctrl-C ---- */

/* One write a picture, so that it does not flicker. */
static char picture[256 * 1024];

int
ctl_watch(struct ctl *ctl, ctl_view show, void *owner, uint64_t times)
{
    bool is_terminal = ctl_screen_of(stdout).is_terminal;
    int code = APP_OK;
    (void)setvbuf(stdout, picture, _IOFBF, sizeof(picture));
    for (uint64_t i = 0; times == 0 || i < times; i++) {
        if (i > 0) {
            ctl_sleep(CTL_WATCH_INTERVAL_NS);
        }
        if (is_terminal) {
            (void)fputs(ctl_screen_clear(), stdout);
        } else if (i > 0 && !ctl->json) {
            (void)fputc('\n', stdout);
        }
        code = ctl_siblings_show(ctl, show, owner);
        (void)fflush(stdout);
        if (code == APP_FAILED && !is_terminal) {
            break;
        }
    }
    return code;
}

int
ctl_show(struct ctl *ctl, ctl_view show, void *owner)
{
    return ctl->watch ? ctl_watch(ctl, show, owner, 0) : ctl_siblings_show(ctl, show, owner);
}
