/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_policy.c - `mpregctl policy`: its verbs, and `check`: what the bridge would say of policy files.
 */
#include "ctl/policy/ctl_policy.h"

#include <inttypes.h>
#include <stdio.h>

#include "admin/common/policy_json.h"
#include "base/reason.h"
#include "config/config_common.h"
#include "host/loop/log_sink.h"

int
ctl_policy_with_files(struct ctl *ctl, int (*verb)(struct ctl *ctl, struct ctl_policy_files *files))
{
    static struct ctl_policy_files files;
    mem_init(&files.mem, CTL_POLICY_MEMORY_MAX);
    arena_init(&files.arena, &files.mem);
    yaml_errors_init(&files.errors);
    files.count = files.tried_count = 0;
    files.cluster = (struct policy_cluster){ .namespace = SPAN(SPELLING_NAMESPACE_DEFAULT) };
    files.loaded = arena_take(&files.arena, (size_t)ctl->line.argc * sizeof(struct policy_yaml *));
    CHECK(files.loaded != NULL);
    int code = verb(ctl, &files);
    for (size_t i = 0; i < files.count; i++) {
        policy_yaml_free(files.loaded[i]);
    }
    arena_destroy(&files.arena);
    yaml_errors_destroy(&files.errors);
    return code;
}

int
ctl_policy_take_cluster(struct ctl_policy_files *files, const struct options *line)
{
    if (options_is(line, "namespace")) {
        const char *fault = config_check_namespace(line->value);
        files->cluster.namespace = span_from_text(line->value);
        return fault == NULL
                   ? APP_OK
                   : options_fault(line, "--namespace %s %s", value_quote(line->value).text, fault);
    }
    for (enum dialect dialect = 0; options_is(line, "mpreg") && dialect < DIALECT_COUNT;
         dialect++) {
        const size_t size = strlen(dialect_name(dialect));
        if (strncmp(line->value, dialect_name(dialect), size) == 0 &&
            (line->value[size] == '\0' || line->value[size] == '.')) {
            files->cluster.names = dialect_habits(dialect)->qualifies_names ? POLICY_NAMES_QUALIFIED
                                                                            : POLICY_NAMES_BARE;
            return APP_OK;
        }
    }
    return options_fault(
        line, "--mpreg %s is not a version (allowed: 0.1, 0.3)", value_quote(line->value).text);
}

struct policy_yaml *
ctl_policy_files_load(struct ctl_policy_files *files, const char *path)
{
    struct policy_yaml *loaded =
        policy_yaml_load_file(path, &yaml_process_environment, &files->mem, &files->errors);
    files->tried_count++;
    if (loaded != NULL) {
        files->loaded[files->count++] = loaded;
    }
    return loaded;
}

int
ctl_policy_refuse(const struct ctl *ctl, struct yaml_errors *errors)
{
    if (ctl->json) {
        ctl_print_json(policy_json_errors(errors));
    } else {
        yaml_errors_print(errors, stderr);
    }
    return APP_FAILED;
}

const char *
ctl_policy_text(struct buf *buf)
{
    buf_add_u8(buf, '\0');
    return buf->overflowed ? "(too long)" : (const char *)buf->data;
}

/* ---- check ---- */

static int
verdict(const struct yaml_errors *errors)
{
    if (errors->error_count > 0) {
        return APP_FAILED;
    }
    return errors->warning_count > 0 ? APP_DIFFERENT : APP_OK;
}

/* What none of the files alone can know. */
static void
check_together(struct ctl_policy_files *checking)
{
    struct policy_files files;
    if (policy_files_init(
            &files, checking->loaded, checking->count, log_sink_now().wall, &checking->arena)) {
        policy_files_lint(&files, &checking->arena, &checking->errors);
    }
}

static int
report(const struct ctl *ctl, struct yaml_errors *errors, size_t file_count, uint64_t test_count)
{
    if (ctl->json) {
        json_t *json = policy_json_errors(errors);
        (void)json_object_set_new(json, "files", json_integer((json_int_t)file_count));
        (void)json_object_set_new(json, "tests", json_integer((json_int_t)test_count));
        ctl_print_json(json);
        return verdict(errors);
    }
    yaml_errors_print(errors, stdout);
    if (errors->error_count == 0) {
        (void)printf("%zu file%s, no errors; %" PRIu64 " test%s\n", file_count,
            file_count == 1 ? "" : "s", test_count, test_count == 1 ? "" : "s");
        (void)fputs("check runs no tests or asserts; see policy test and policy prove\n", stderr);
    }
    return verdict(errors);
}

/* Name the tests that need `at`. Only an outdated one is a warning, which changes the exit code. */
static void
check_test_times(struct ctl_policy_files *files, const struct policy_yaml *loaded)
{
    const struct wall now = log_sink_now().wall;
    struct arena arena;
    arena_init(&arena, &files->mem);
    for (uint32_t i = 0; i < loaded->test_count; i++) {
        const struct policy_test *test = &loaded->tests[i];
        struct policy_test_outcome outcome;
        if (!policy_test_depends_on_time(policy_yaml_judged(loaded), test, &arena)) {
            continue;
        }
        if (policy_test_run(policy_yaml_judged(loaded), test, now, &arena, &outcome) &&
            outcome.mismatch_count > 0 &&
            policy_test_is_outdated(policy_yaml_judged(loaded), test, now, &arena)) {
            yaml_errors_add(&files->errors, YAML_WARNING, test->place, "test '%.*s' is outdated",
                SPAN_ARGS(test->name));
            yaml_errors_hint(&files->errors, "correct the rule's valid, or add at: to the test");
        } else {
            (void)fprintf(stderr,
                "%s:%u: note: the result of test '%s' changes with the valid of a rule; add at:\n",
                test->place.file, test->place.line, reason_escape(test->name).text);
        }
    }
    arena_destroy(&arena);
}

static int
load_and_lint(void *owner, const struct options *line)
{
    struct ctl_policy_files *files = owner;
    struct policy_yaml *loaded = ctl_policy_files_load(files, line->value);
    if (loaded != NULL) {
        policy_yaml_lint(loaded, &files->mem, &files->errors);
        check_test_times(files, loaded);
    }
    return APP_OK;
}

static int
check(struct ctl *ctl, struct ctl_policy_files *files)
{
    uint64_t test_count = 0;
    if (!ctl_read(ctl, load_and_lint, files)) {
        return ctl->exit_code;
    }
    if (files->tried_count == 0) {
        return options_fault(&ctl->line, "FILE is missing");
    }
    for (size_t i = 0; i < files->count; i++) {
        test_count += files->loaded[i]->test_count;
    }
    check_together(files);
    return report(ctl, &files->errors, files->tried_count, test_count);
}

int
ctl_policy_check(struct ctl *ctl)
{
    return ctl_policy_with_files(ctl, check);
}
