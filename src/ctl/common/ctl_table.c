/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_table.c - widths are counted in characters while rows come in; padding comes at the end.
 */
#include "ctl/common/ctl_table.h"

#include <stdarg.h>
#include <string.h>

#include "base/printable.h"

#define GAP 2

struct ctl_table_row {
    struct ctl_table_row *next;
    struct span cells[CTL_TABLE_COLUMNS_MAX];
};

void
ctl_table_init(struct ctl_table *table, const char *const *heads, size_t column_count)
{
    CHECK(column_count > 0);
    CHECK(column_count <= CTL_TABLE_COLUMNS_MAX);
    *table = (struct ctl_table){ .column_count = column_count };
    mem_init(&table->mem, CTL_TABLE_MEMORY_MAX);
    arena_init(&table->arena, &table->mem);
    ctl_table_add(table, heads);
    table->row_count = 0;
}

void
ctl_table_destroy(struct ctl_table *table)
{
    arena_destroy(&table->arena);
}

static struct span
make_cell(struct ctl_table *table, const char *text)
{
    struct buf escaped;
    buf_init(&escaped, &table->mem, CTL_TABLE_MEMORY_MAX);
    printable_add(&escaped, span_from_text(text[0] == '\0' ? "-" : text), 0);
    struct span cell = arena_copy(&table->arena, buf_span(&escaped));
    buf_destroy(&escaped);
    return cell;
}

void
ctl_table_add(struct ctl_table *table, const char *const *texts)
{
    struct ctl_table_row *row = arena_take(&table->arena, sizeof(*row));
    if (row == NULL) {
        return;
    }
    for (size_t i = 0; i < table->column_count; i++) {
        row->cells[i] = make_cell(table, texts[i]);
        size_t width = printable_width(row->cells[i]);
        table->widths[i] = width > table->widths[i] ? width : table->widths[i];
    }
    if (table->last == NULL) {
        table->first = row;
    } else {
        table->last->next = row;
    }
    table->last = row;
    table->row_count++;
}

/* ---- What fits ---- */

/* Only the last column is wrapped if that leaves it this wide. */
#define LAST_WIDTH_MIN 20

/* No column is wrapped any narrower. */
#define WRAP_WIDTH_MIN 10

/* Names and times up to this width stay on one line, if other columns can be wrapped instead. */
#define WHOLE_WORD_MAX 32

/* Columns that say nothing go before all others. */
#define RANK_EMPTY 256u

struct layout {
    bool hidden[CTL_TABLE_COLUMNS_MAX];
    size_t last; /* the last column that is not */
    size_t widths[CTL_TABLE_COLUMNS_MAX];
};

static bool
says_nothing(const struct ctl_table *table, size_t column)
{
    for (const struct ctl_table_row *row = table->first->next; row != NULL; row = row->next) {
        if (!span_is(row->cells[column], "-") && !span_is(row->cells[column], "0")) {
            return false;
        }
    }
    return true;
}

static size_t
total_width(const struct ctl_table *table, const struct layout *layout)
{
    size_t width = 0;
    for (size_t i = 0; i < table->column_count; i++) {
        width += layout->hidden[i] ? 0 : layout->widths[i] + (width == 0 ? 0 : GAP);
    }
    return width;
}

/* false: nothing more can be left out. */
static bool
hide_one(const struct ctl_table *table, struct layout *layout)
{
    unsigned highest = 0;
    size_t column = 0;
    for (size_t i = 0; table->ranks != NULL && i < table->column_count; i++) {
        unsigned rank = table->ranks[i];
        rank += rank > 0 && says_nothing(table, i) ? RANK_EMPTY : 0;
        if (!layout->hidden[i] && rank > highest) {
            highest = rank;
            column = i;
        }
    }
    layout->hidden[column] |= highest > 0;
    return highest > 0;
}

static size_t
widest_word(const struct ctl_table *table, size_t column)
{
    size_t widest = 0;
    for (const struct ctl_table_row *row = table->first; row != NULL; row = row->next) {
        for (struct span rest = row->cells[column]; rest.size > 0;) {
            size_t width = printable_width(span_take_until(&rest, ' '));
            widest = width > widest ? width : widest;
        }
    }
    return widest;
}

/*
 * Narrow the widest columns until the table fits, without splitting a word in the first
 * `whole_count` columns. false: it cannot fit, and the layout is unchanged.
 */
static bool
narrow(const struct ctl_table *table, struct layout *layout, size_t width, size_t whole_count)
{
    struct layout tried = *layout;
    size_t floors[CTL_TABLE_COLUMNS_MAX] = { 0 };
    for (size_t i = 0; i < whole_count; i++) {
        size_t word = widest_word(table, i);
        floors[i] = word <= WHOLE_WORD_MAX ? word : 0;
    }
    for (size_t limit = width; limit >= WRAP_WIDTH_MIN; limit--) {
        for (size_t i = 0; i < table->column_count; i++) {
            size_t allowed = floors[i] > limit ? floors[i] : limit;
            tried.widths[i] = tried.widths[i] < allowed ? tried.widths[i] : allowed;
        }
        if (total_width(table, &tried) <= width) {
            *layout = tried;
            return true;
        }
    }
    return false;
}

static struct layout
make_layout(const struct ctl_table *table, size_t width)
{
    struct layout layout = { .hidden[0] = table->omits_first, .last = table->column_count - 1 };
    memcpy(layout.widths, table->widths, sizeof(layout.widths));
    if (table->last_width > 0 && table->last_width < table->widths[layout.last] &&
        table->ranks[layout.last] == 0) {
        layout.widths[layout.last] = table->last_width;
    }
    while (total_width(table, &layout) > width && hide_one(table, &layout)) {
    }
    layout.widths[layout.last] = table->widths[layout.last];
    while (layout.last > 0 && layout.hidden[layout.last]) {
        layout.last--;
    }
    size_t total = total_width(table, &layout);
    size_t before = total - table->widths[layout.last];
    if (total > width && before + LAST_WIDTH_MIN <= width) {
        layout.widths[layout.last] = width - before;
    } else if (total > width) {
        size_t whole_count = table->clips ? 0 : table->column_count;
        while (!narrow(table, &layout, width, whole_count) && whole_count > 0) {
            whole_count--;
        }
    }
    return layout;
}

/* ---- Printing ---- */

/* So much of the text, at least one character, stands in a line: up to a space if there is one. */
static size_t
line_size(struct span text, size_t width)
{
    size_t columns = 0;
    size_t at = 0;
    size_t space = 0;
    for (; at < text.size; at++) {
        bool begins = (text.data[at] & 0xc0) != 0x80;
        if (begins && columns == width) {
            break;
        }
        space = text.data[at] == ' ' ? at : space;
        columns += begins;
    }
    bool is_word_cut = at < text.size && text.data[at] != ' ' && space > 0;
    return is_word_cut ? space : at;
}

/* Print the next line of a cell and take it from `rest`. Returns its width. */
static size_t
print_part(struct span *rest, size_t width, bool clips, FILE *out)
{
    const char *mark = clips && printable_width(*rest) > width ? "..." : "";
    struct span part = span_part(*rest, 0, line_size(*rest, width - strlen(mark)));
    (void)fprintf(out, "%.*s%s", SPAN_ARGS(part), mark);
    *rest = span_after(*rest, clips ? rest->size : part.size);
    while (rest->size > 0 && rest->data[0] == ' ') {
        *rest = span_after(*rest, 1);
    }
    return printable_width(part) + strlen(mark);
}

size_t
ctl_print_wrapped(int indent, const char *format, ...)
{
    char text[8192];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    struct mem mem;
    struct buf escaped;
    mem_init(&mem, CTL_TABLE_MEMORY_MAX);
    buf_init(&escaped, &mem, CTL_TABLE_MEMORY_MAX);
    printable_add(&escaped, span_from_text(text), 0);
    size_t width = ctl_screen_of(stdout).width;
    width = width < (size_t)indent + LAST_WIDTH_MIN ? SIZE_MAX : width;
    struct span rest = buf_span(&escaped);
    size_t line_count = 0;
    for (int margin = 0; rest.size > 0; margin = indent, line_count++) {
        (void)printf("%*s", margin, "");
        (void)print_part(&rest, width - (size_t)margin, false, stdout);
        (void)putchar('\n');
    }
    buf_destroy(&escaped);
    return line_count;
}

static void
print_row(const struct ctl_table *table, const struct ctl_table_row *row,
    const struct ctl_screen *screen, const struct layout *layout, FILE *out)
{
    struct ctl_table_row rest = *row;
    for (bool has_more = true; has_more;) {
        size_t padding = 0;
        has_more = false;
        for (size_t i = 0; i <= layout->last; i++) {
            size_t used = 0;
            if (layout->hidden[i]) {
                continue;
            }
            if (rest.cells[i].size > 0) {
                enum ctl_tone tone = i + 1 == table->state_column && row != table->first
                                         ? ctl_tone_of_state(row->cells[i])
                                         : CTL_TONE_PLAIN;
                (void)fprintf(out, "%*s%s", (int)padding, "", ctl_tone_begin(screen, tone));
                used = print_part(&rest.cells[i], layout->widths[i], table->clips, out);
                (void)fputs(ctl_tone_end(screen, tone), out);
                padding = 0;
            }
            padding += layout->widths[i] + GAP - used;
            has_more = has_more || rest.cells[i].size > 0;
        }
        (void)fputc('\n', out);
    }
}

/* Also within the width. */
static void
tell_hidden(const struct ctl_table *table, const struct ctl_screen *screen,
    const struct layout *layout, FILE *out)
{
    static const char head[] = "not shown (--wide):";
    size_t at = 0;
    (void)fputs(ctl_tone_begin(screen, CTL_TONE_FAINT), out);
    for (size_t i = table->omits_first; i < table->column_count; i++) {
        if (!layout->hidden[i]) {
            continue;
        }
        struct span name = table->first->cells[i];
        if (at == 0) {
            at = sizeof(head) - 1;
            (void)fputs(head, out);
        } else {
            (void)fputc(',', out);
            at++;
        }
        /* With the comma behind it. */
        bool fits = at + name.size + 2 <= screen->width;
        (void)fprintf(out, "%s%.*s", fits ? " " : "\n  ", SPAN_ARGS(name));
        at = (fits ? at + 1 : 2) + name.size;
    }
    (void)fprintf(out, "%s%s", at > 0 ? "\n" : "", ctl_tone_end(screen, CTL_TONE_FAINT));
}

void
ctl_table_print_on(const struct ctl_table *table, const struct ctl_screen *screen, FILE *out)
{
    if (table->first == NULL) {
        return;
    }
    const struct layout layout = make_layout(table, screen->width);
    for (const struct ctl_table_row *row = table->first; row != NULL; row = row->next) {
        print_row(table, row, screen, &layout, out);
    }
    tell_hidden(table, screen, &layout, out);
}

void
ctl_table_print(const struct ctl_table *table, FILE *out)
{
    struct ctl_screen screen = ctl_screen_of(out);
    ctl_table_print_on(table, &screen, out);
}

void
ctl_table_show(struct ctl_table *table)
{
    ctl_table_print(table, stdout);
    ctl_table_destroy(table);
}

void
ctl_table_show_rows(struct ctl_table *table)
{
    if (table->row_count > 0) {
        ctl_table_print(table, stdout);
    }
    ctl_table_destroy(table);
}

void
ctl_table_show_below(struct ctl_table *table)
{
    (void)fputs(table->row_count > 0 ? "\n" : "", stdout);
    ctl_table_show_rows(table);
}
