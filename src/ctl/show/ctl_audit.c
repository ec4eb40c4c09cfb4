/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_audit.c - `mpregctl audit` and `mpregctl audit verify`. */
#include "base/printable.h"
#include "ctl/show/ctl_records.h"

#define INDENT    "     "
#define LINES_MAX 3u

static void
print_member(const json_t *record, const char *label, const char *key)
{
    if (ctl_text(record, key)[0] != '\0') {
        (void)fputs(label, stdout);
        ctl_print_text(ctl_text(record, key));
    }
}

/* A terminal gets the beginning of a difference. --wide and pipes get all. */
static void
print_difference(const json_t *lines)
{
    size_t width = ctl_screen_of(stdout).width;
    if (width == SIZE_MAX) {
        ctl_records_print_lines(INDENT, lines);
        return;
    }
    size_t count = json_array_size(lines);
    size_t shown = count > LINES_MAX + 1 ? LINES_MAX : count;
    size_t size_max = width > 2 * sizeof(INDENT) ? width - sizeof(INDENT) : width;
    for (size_t i = 0; i < shown; i++) {
        const struct span line = span_from_text(json_string_value(json_array_get(lines, i)));
        const struct span part = printable_cut(line, size_max);
        ctl_print_line(INDENT "%.*s%s", SPAN_ARGS(part), part.size < line.size ? "…" : "");
    }
    if (shown < count) {
        ctl_print_line(INDENT "… %zu more lines (--wide)", count - shown);
    }
}

static void
print_record(const json_t *record)
{
    (void)printf("%-4" JSON_INTEGER_FORMAT, ctl_integer(record, "number"));
    print_member(record, " ", "at");
    print_member(record, "  ", "action");
    print_member(record, " ", "subject");
    print_member(record, ": ", "outcome");
    bool is_long = ctl_text(record, "token")[0] != '\0' || ctl_text(record, "address")[0] != '\0';
    if (is_long && ctl_screen_of(stdout).width != SIZE_MAX) {
        (void)fputs("\n   ", stdout);
    }
    print_member(record, "  token=", "token");
    print_member(record, "  certificate=", "certificate");
    print_member(record, "  address=", "address");
    print_member(record, "  via=", "via");
    /* The client chooses the author, who must not pass for one of the members above. */
    print_member(record, "\n     author: ", "author");
    print_member(record, "\n     reason: ", "reason");
    (void)putchar('\n');
    print_difference(ctl_at(record, "difference"));
}

static void
print_records(const json_t *answer)
{
    const json_t *records = ctl_at(answer, "records");
    if (json_array_size(records) == 0) {
        (void)puts("no record");
    }
    CTL_EACH (item, records) {
        print_record(item);
    }
}

static void
print_verdict(const json_t *answer)
{
    if (json_is_null(ctl_at(answer, "problem"))) {
        ctl_print_line("records %s to %s are intact%s%s", ctl_count(answer, "first").text,
            ctl_count(answer, "last").text,
            ctl_text(answer, "hash")[0] == '\0' ? "" : "; last hash: ", ctl_text(answer, "hash"));
    } else {
        ctl_print_line("the audit is not intact: %s", ctl_text(answer, "problem"));
    }
}

/* Queries read the database, and miss the records that wait in memory. /v1/status learns of a fault up to 1 s later. */
static void
warn_if_not_stored(const struct ctl *ctl)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *status = ctl_get(&quiet, "/v1/policy", NULL);
    const char *fault = ctl_text(status, "not_stored");
    if (fault[0] != '\0') {
        ctl_warn(ctl,
            "the bridge cannot store its state, so the latest records may be missing here; its "
            "log has them as audit.record: %s",
            fault);
    }
    json_decref(status);
}

int
ctl_audit(struct ctl *ctl)
{
    struct ctl_records_query query;
    if (!ctl_records_read(ctl, &query)) {
        return ctl->exit_code;
    }
    json_t *answer =
        ctl_records_get(ctl, query.has_word ? "/v1/audit/verify" : "/v1/audit", &query);
    if (answer != NULL) {
        warn_if_not_stored(ctl);
    }
    if (!query.has_word) {
        return ctl_present_part(ctl, answer, "records", print_records,
            "earlier records are left out; see --limit and --before");
    }
    int code = json_is_null(ctl_at(answer, "problem")) ? APP_OK : APP_DIFFERENT;
    return ctl_present(ctl, answer, NULL, print_verdict) == APP_OK ? code : APP_FAILED;
}
