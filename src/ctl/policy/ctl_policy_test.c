/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_test.c - `mpregctl policy test`: the tests inside policy files, and which rules they hit.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/common/admin_json.h"
#include "config/policy/policy_file.h"
#include "config/value/value.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_table.h"
#include "ctl/policy/ctl_policy.h"
#include "host/loop/log_sink.h"

/* ---- The results, for people and for CI. Names and values are texts of policy files, which have no control characters ---- */

/* One file whose tests have been run. */
struct ctl_policy_tested {
    const char *path;
    struct policy_yaml *loaded;
    struct policy_test_outcome *outcomes; /* of loaded->tests */
    bool *hit[POLICY_SUBJECT_COUNT]
             [2]; /* by subject, direction and rule: a test was decided by it */
};

#define CTL_POLICY_COVERAGE_NONE UINT64_MAX

struct ctl_policy_report {
    struct ctl_policy_tested *files;
    size_t file_count;
    size_t passed_count;
    size_t failed_count;
    uint64_t rule_count; /* of all files, both directions */
    uint64_t hit_count;
    uint64_t coverage_min; /* percent; CTL_POLICY_COVERAGE_NONE: not asked for */
};

#define TEXT_SIZE_MAX 4096

/* Whole percent, rounded down; 100 when there are no rules. */
static uint64_t
coverage(const struct ctl_policy_report *report)
{
    return report->rule_count == 0 ? 100 : report->hit_count * 100 / report->rule_count;
}

static bool
coverage_reached(const struct ctl_policy_report *report)
{
    return report->coverage_min == CTL_POLICY_COVERAGE_NONE ||
           report->hit_count * 100 >= report->coverage_min * report->rule_count;
}

/* Calls `visit` for each rule that no test was decided by. */
typedef void (*visit_rule)(void *host, const struct policy_rule_source *rule,
    enum policy_subject subject, enum policy_direction direction);

static void
each_uncovered_of(
    const struct ctl_policy_tested *file, enum policy_subject subject, visit_rule visit, void *host)
{
    const struct policy_source *source = policy_source_section(&file->loaded->source, subject);
    for (enum policy_direction direction = POLICY_EXPORT; direction <= POLICY_IMPORT; direction++) {
        for (uint32_t rule = 0; rule < source->rule_count[direction]; rule++) {
            if (!file->hit[subject][direction][rule]) {
                visit(host, &source->rules[direction][rule], subject, direction);
            }
        }
    }
}

static void
each_uncovered(const struct ctl_policy_report *report, visit_rule visit, void *host)
{
    for (size_t i = 0; i < report->file_count; i++) {
        for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
            each_uncovered_of(&report->files[i], subject, visit, host);
        }
    }
}

/* ---- The table ---- */

static void
print_uncovered(void *host, const struct policy_rule_source *rule, enum policy_subject subject,
    enum policy_direction direction)
{
    (void)host;
    (void)printf("%s:%" PRIu32 ":%" PRIu32 ": no test hits %s rule '%.*s'\n", rule->file,
        rule->line, rule->column, policy_side_name(subject, direction), SPAN_ARGS(rule->id));
}

static void
add_rows(struct ctl_table *table, const struct policy_test *test,
    const struct policy_test_outcome *outcome)
{
    char place[TEXT_SIZE_MAX];
    char name[TEXT_SIZE_MAX];
    char want[TEXT_SIZE_MAX];
    char got[TEXT_SIZE_MAX];
    (void)snprintf(place, sizeof(place), "%s:%" PRIu32, test->place.file, test->place.line);
    (void)snprintf(name, sizeof(name), "%.*s", SPAN_ARGS(test->name));
    if (outcome->mismatch_count == 0) {
        CTL_ROW(table, "ok", place, name, "", "", "");
    }
    for (uint32_t i = 0; i < outcome->mismatch_count; i++) {
        const struct policy_test_mismatch *mismatch = &outcome->mismatches[i];
        (void)snprintf(want, sizeof(want), "%.*s", SPAN_ARGS(mismatch->want));
        (void)snprintf(got, sizeof(got), "%.*s", SPAN_ARGS(mismatch->got));
        CTL_ROW(table, "FAILED", place, name, mismatch->key, want, got);
    }
}

/* On stdout. TAP and JUnit count a coverage_min as one more test. */
static void
report_table(const struct ctl_policy_report *report)
{
    struct ctl_table table;
    CTL_TABLE(&table, "RESULT", "WHERE", "TEST", "WHAT", "EXPECTED", "GOT");
    for (size_t i = 0; i < report->file_count; i++) {
        const struct ctl_policy_tested *file = &report->files[i];
        for (uint32_t j = 0; j < file->loaded->test_count; j++) {
            add_rows(&table, &file->loaded->tests[j], &file->outcomes[j]);
        }
    }
    ctl_table_show_rows(&table);
    each_uncovered(report, print_uncovered, NULL);
    (void)printf("%zu passed, %zu failed; tests hit %" PRIu64 " of %" PRIu64 " rules (%" PRIu64
                 "%%)\n",
        report->passed_count, report->failed_count, report->hit_count, report->rule_count,
        coverage(report));
}

/* ---- JSON ---- */

static void
append_uncovered(void *host, const struct policy_rule_source *rule, enum policy_subject subject,
    enum policy_direction direction)
{
    (void)json_array_append_new(host,
        json_pack("{s:s,s:i,s:s*,s:s,s:o}", "file", rule->file, "line", (int)rule->line, "section",
            subject == POLICY_FUNCTIONS ? NULL : policy_subject_name(subject), "direction",
            policy_side_name(POLICY_FUNCTIONS, direction), "rule", admin_text(rule->id)));
}

static json_t *
describe_mismatches(const struct policy_test_outcome *outcome)
{
    json_t *list = json_array();
    for (uint32_t i = 0; i < outcome->mismatch_count; i++) {
        const struct policy_test_mismatch *mismatch = &outcome->mismatches[i];
        (void)json_array_append_new(
            list, json_pack("{s:s,s:o,s:o}", "what", mismatch->key, "expected",
                      admin_text(mismatch->want), "got", admin_text(mismatch->got)));
    }
    return list;
}

/* On stdout. TAP and JUnit count a coverage_min as one more test. */
static void
report_json(const struct ctl_policy_report *report)
{
    json_t *uncovered = json_array();
    json_t *failures = json_array();
    each_uncovered(report, append_uncovered, uncovered);
    for (size_t i = 0; i < report->file_count; i++) {
        const struct policy_yaml *loaded = report->files[i].loaded;
        for (uint32_t j = 0; j < loaded->test_count; j++) {
            const struct policy_test *test = &loaded->tests[j];
            const struct policy_test_outcome *outcome = &report->files[i].outcomes[j];
            if (outcome->mismatch_count > 0) {
                (void)json_array_append_new(
                    failures, json_pack("{s:s,s:i,s:o,s:o}", "file", test->place.file, "line",
                                  (int)test->place.line, "test", admin_text(test->name),
                                  "mismatches", describe_mismatches(outcome)));
            }
        }
    }
    ctl_print_json(json_pack("{s:I,s:I,s:I,s:o,s:o}", "passed", (json_int_t)report->passed_count,
        "failed", (json_int_t)report->failed_count, "coverage", (json_int_t)coverage(report),
        "uncovered", uncovered, "failures", failures));
}

/* ---- JUnit ---- */

static void
print_xml(struct span text)
{
    static const char *const entities[UINT8_MAX + 1] = {
        ['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;"
    };
    for (size_t i = 0; i < text.size; i++) {
        const char *entity = entities[text.data[i]];
        (void)(entity != NULL ? fputs(entity, stdout) : putchar(text.data[i]));
    }
}

static void
print_case(const struct policy_yaml *loaded, const struct policy_test *test,
    const struct policy_test_outcome *outcome)
{
    (void)fputs("    <testcase classname=\"", stdout);
    print_xml(loaded->source.name);
    (void)printf(".%s\" name=\"", policy_side_name(test->subject, test->direction));
    print_xml(test->name);
    if (outcome->mismatch_count == 0) {
        (void)fputs("\"/>\n", stdout);
        return;
    }
    (void)fputs("\">\n      <failure message=\"not as expected\">", stdout);
    print_xml(span_from_text(test->place.file));
    (void)printf(":%" PRIu32 "\n", test->place.line);
    for (uint32_t i = 0; i < outcome->mismatch_count; i++) {
        const struct policy_test_mismatch *mismatch = &outcome->mismatches[i];
        (void)printf("%s: expected ", mismatch->key);
        print_xml(mismatch->want);
        (void)fputs(", got ", stdout);
        print_xml(mismatch->got);
        (void)fputc('\n', stdout);
    }
    (void)fputs("</failure>\n    </testcase>\n", stdout);
}

static void
print_suite(const struct ctl_policy_tested *file)
{
    const struct policy_yaml *loaded = file->loaded;
    size_t failed_count = 0;
    for (uint32_t i = 0; i < loaded->test_count; i++) {
        failed_count += file->outcomes[i].mismatch_count > 0;
    }
    (void)fputs("  <testsuite name=\"", stdout);
    print_xml(loaded->source.name);
    (void)fputs("\" file=\"", stdout);
    print_xml(span_from_text(file->path));
    (void)printf("\" tests=\"%" PRIu32 "\" failures=\"%zu\">\n", loaded->test_count, failed_count);
    for (uint32_t i = 0; i < loaded->test_count; i++) {
        print_case(loaded, &loaded->tests[i], &file->outcomes[i]);
    }
    (void)fputs("  </testsuite>\n", stdout);
}

/* On stdout. TAP and JUnit count a coverage_min as one more test. */
static void
report_junit(const struct ctl_policy_report *report)
{
    bool asked = report->coverage_min != CTL_POLICY_COVERAGE_NONE;
    bool reached = coverage_reached(report);
    (void)printf("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                 "<testsuites tests=\"%zu\" failures=\"%zu\">\n",
        report->passed_count + report->failed_count + asked, report->failed_count + !reached);
    for (size_t i = 0; i < report->file_count; i++) {
        print_suite(&report->files[i]);
    }
    if (asked) {
        (void)printf("  <testsuite name=\"coverage\" tests=\"1\" failures=\"%d\">\n"
                     "    <testcase classname=\"coverage\" name=\"at least %" PRIu64 "%%\">",
            !reached, report->coverage_min);
        if (!reached) {
            (void)printf(
                "<failure message=\"tests hit %" PRIu64 "%% of the rules\"/>", coverage(report));
        }
        (void)fputs("</testcase>\n  </testsuite>\n", stdout);
    }
    (void)fputs("</testsuites>\n", stdout);
}

/* ---- TAP ---- */

/* A JSON text is a YAML text, which is what stands between --- and the dots. */
static void
print_quoted(struct span text)
{
    json_t *json = admin_text(text);
    char *quoted = json_dumps(json, JSON_ENCODE_ANY);
    (void)fputs(quoted == NULL ? "\"\"" : quoted, stdout);
    free(quoted);
    json_decref(json);
}

static void
print_description(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] == '#' || text.data[i] == '\\') {
            (void)fputc('\\', stdout);
        }
        (void)fputc(text.data[i], stdout);
    }
}

static void
print_point(size_t number, const struct policy_yaml *loaded, const struct policy_test *test,
    const struct policy_test_outcome *outcome)
{
    (void)printf("%s %zu - ", outcome->mismatch_count == 0 ? "ok" : "not ok", number);
    print_description(loaded->source.name);
    (void)fputs(": ", stdout);
    print_description(test->name);
    (void)fputc('\n', stdout);
    if (outcome->mismatch_count == 0) {
        return;
    }
    (void)fputs("  ---\n  file: ", stdout);
    print_quoted(span_from_text(test->place.file));
    (void)printf("\n  line: %" PRIu32 "\n", test->place.line);
    for (uint32_t i = 0; i < outcome->mismatch_count; i++) {
        const struct policy_test_mismatch *mismatch = &outcome->mismatches[i];
        (void)printf("  %s: {expected: ", mismatch->key);
        print_quoted(mismatch->want);
        (void)fputs(", got: ", stdout);
        print_quoted(mismatch->got);
        (void)fputs("}\n", stdout);
    }
    (void)fputs("  ...\n", stdout);
}

/* On stdout. TAP and JUnit count a coverage_min as one more test. */
static void
report_tap(const struct ctl_policy_report *report)
{
    bool asked = report->coverage_min != CTL_POLICY_COVERAGE_NONE;
    size_t number = 0;
    (void)printf("TAP version 13\n1..%zu\n", report->passed_count + report->failed_count + asked);
    for (size_t i = 0; i < report->file_count; i++) {
        const struct policy_yaml *loaded = report->files[i].loaded;
        for (uint32_t j = 0; j < loaded->test_count; j++) {
            number++;
            print_point(number, loaded, &loaded->tests[j], &report->files[i].outcomes[j]);
        }
    }
    if (asked) {
        (void)printf("%s %zu - tests hit at least %" PRIu64 "%% of the rules\n",
            coverage_reached(report) ? "ok" : "not ok", number + 1, report->coverage_min);
    }
    (void)printf("# coverage %" PRIu64 "%%\n", coverage(report));
}

/* ---- The verb ---- */

typedef void (*write_report)(const struct ctl_policy_report *report);

struct testing {
    struct ctl *ctl;
    struct wall now;
    struct ctl_policy_files *files; /* its arena has the report, and what the tests made */
    struct ctl_policy_report report;
    write_report write;
};

static bool
run_tests(struct testing *testing, struct ctl_policy_tested *file)
{
    const struct policy_yaml *loaded = file->loaded;
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        for (int direction = POLICY_EXPORT; direction <= POLICY_IMPORT; direction++) {
            uint32_t count = policy_source_section(&loaded->source, subject)->rule_count[direction];
            file->hit[subject][direction] =
                arena_take(&testing->files->arena, count * sizeof(bool));
            if (file->hit[subject][direction] == NULL) {
                return false;
            }
            testing->report.rule_count += count;
        }
    }
    file->outcomes =
        arena_take(&testing->files->arena, loaded->test_count * sizeof(*file->outcomes));
    for (uint32_t i = 0; file->outcomes != NULL && i < loaded->test_count; i++) {
        const struct policy_test *test = &loaded->tests[i];
        struct policy_test_outcome *outcome = &file->outcomes[i];
        if (!policy_test_run(loaded->policy, test, testing->now, &testing->files->arena, outcome)) {
            return false;
        }
        testing->report.passed_count += outcome->mismatch_count == 0;
        testing->report.failed_count += outcome->mismatch_count > 0;
        bool *hit = outcome->rule == POLICY_NO_RULE
                        ? NULL
                        : &file->hit[test->subject][test->direction][outcome->rule];
        if (hit != NULL && !*hit) {
            *hit = true;
            testing->report.hit_count++;
        }
    }
    return file->outcomes != NULL;
}

static int
finish(struct testing *testing)
{
    struct ctl_policy_report *report = &testing->report;
    struct yaml_errors *errors = &testing->files->errors;
    if (errors->error_count > 0) {
        return ctl_policy_refuse(testing->ctl, errors);
    }
    yaml_errors_destroy(errors); /* warnings are for `policy check` */
    for (size_t i = 0; i < report->file_count; i++) {
        if (!run_tests(testing, &report->files[i])) {
            return ctl_fail(testing->ctl, "the tests need too much memory");
        }
        policy_file_prove_asserts(
            report->files[i].loaded, testing->now, &testing->files->arena, errors);
    }
    testing->write(report);
    /* The released exit code is about tests alone. */
    (void)fputs(
        errors->count > 0 ? "warning: a reload refuses these asserts; see policy prove:\n" : "",
        stderr);
    yaml_errors_print(errors, stderr);
    if (!coverage_reached(report)) {
        (void)fprintf(stderr,
            "%s: the tests hit %" PRIu64 "%% of the rules, --coverage-min is %" PRIu64 "%%\n",
            testing->ctl->program, coverage(report), report->coverage_min);
        return APP_FAILED;
    }
    return report->failed_count == 0 ? APP_OK : APP_FAILED;
}

static int
take_output(struct testing *testing, const struct options *line)
{
    static const struct {
        const char *name;
        write_report write;
    } outputs[] = { { "table", report_table }, { "json", report_json }, { "junit", report_junit },
        { "tap", report_tap } };
    for (size_t i = 0; i < COUNT_OF(outputs); i++) {
        if (strcmp(outputs[i].name, line->value) == 0) {
            testing->write = outputs[i].write;
            testing->ctl->json = outputs[i].write == report_json;
            return APP_OK;
        }
    }
    return options_fault(
        line, "unknown output '%s' (allowed: table, json, junit, tap)", line->value);
}

static int
take_option(void *owner, const struct options *line)
{
    struct testing *testing = owner;
    uint64_t *percent = &testing->report.coverage_min;
    if (line->name == NULL) {
        /* A file that does not load is left out: its errors end the run later. */
        struct policy_yaml *loaded = ctl_policy_files_load(testing->files, line->value);
        if (loaded != NULL) {
            testing->report.files[testing->report.file_count++] =
                (struct ctl_policy_tested){ .path = line->value, .loaded = loaded };
        }
    } else if (options_is(line, "output")) {
        return take_output(testing, line);
    } else if (options_is(line, "coverage-min") &&
               (value_read_number(line->value, percent) != VALUE_OK || *percent > 100)) {
        return options_fault(
            line, "--coverage-min '%s' is not a percentage (allowed: 0 to 100)", line->value);
    }
    return APP_OK;
}

static int
read_and_test(struct ctl *ctl, struct ctl_policy_files *files)
{
    struct testing testing = { .ctl = ctl,
        .now = log_sink_now().wall,
        .files = files,
        .report.coverage_min = CTL_POLICY_COVERAGE_NONE,
        .write = ctl->json ? report_json : report_table };
    testing.report.files =
        arena_take(&files->arena, (size_t)ctl->line.argc * sizeof(*testing.report.files));
    if (testing.report.files == NULL) {
        return ctl_fail(ctl, "no memory");
    }
    if (!ctl_read(ctl, take_option, &testing)) {
        return ctl->exit_code;
    }
    return files->tried_count == 0 ? options_fault(&ctl->line, "FILE is missing")
                                   : finish(&testing);
}

int
ctl_policy_test(struct ctl *ctl)
{
    return ctl_policy_with_files(ctl, read_and_test);
}
