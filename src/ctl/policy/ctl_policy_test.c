/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy_test.c - `mpregctl policy test`: runs the tests inside policy files, and records which rules they hit.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/policy/policy_file.h"
#include "config/value/value.h"
#include "ctl/common/ctl.h"
#include "ctl/policy/ctl_policy.h"
#include "ctl/policy/ctl_policy_report.h"
#include "host/loop/log_sink.h"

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
        if (!policy_test_run_for(policy_yaml_judged(loaded), test, testing->files->cluster,
                testing->now, &testing->files->arena, outcome)) {
            return false;
        }
        policy_test_report_difference(test, outcome, &testing->files->errors);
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
        policy_file_prove_asserts(report->files[i].loaded, testing->files->cluster, testing->now,
            &testing->files->arena, errors);
    }
    testing->write(report);
    /* The released exit code is about tests alone. */
    (void)fputs(errors->error_count > 0
                    ? "warning: a reload refuses these asserts; see policy prove:\n"
                    : "",
        stderr);
    yaml_errors_print(errors, stderr);
    if (!ctl_policy_report_coverage_reached(report)) {
        (void)fprintf(stderr,
            "%s: the tests hit %" PRIu64 "%% of the rules, --coverage-min is %" PRIu64 "%%\n",
            testing->ctl->program, ctl_policy_report_coverage(report), report->coverage_min);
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
    } outputs[] = { { "table", ctl_policy_report_table }, { "json", ctl_policy_report_json },
        { "junit", ctl_policy_report_junit }, { "tap", ctl_policy_report_tap } };
    for (size_t i = 0; i < COUNT_OF(outputs); i++) {
        if (strcmp(outputs[i].name, line->value) == 0) {
            testing->write = outputs[i].write;
            testing->ctl->json = outputs[i].write == ctl_policy_report_json;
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
    } else if (!options_is(line, "coverage-min")) {
        return ctl_policy_take_cluster(testing->files, line);
    } else if (value_read_number(line->value, percent) != VALUE_OK || *percent > 100) {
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
        .write = ctl->json ? ctl_policy_report_json : ctl_policy_report_table };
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
