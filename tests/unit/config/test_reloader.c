/* SPDX-License-Identifier: Apache-2.0 */
/* test_reloader.c - a configuration is applied or released, never both, and each end is told. */
#include "config/reloader.h"

#include <stdlib.h>
#include <string.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

/* A program whose configuration is a number. */
struct program {
    struct reloader *reloader;
    int file;           /* 0: it has an error */
    int current;        /* in use */
    const char *speaks; /* against the next one */
    bool later;         /* prepare ends when the test says so */
    bool full;          /* there is no memory */
    int loaded;
    int released;
    char announced[8]; /* '+' began, '-' over */
};

static void
write_nothing(void *host, enum log_level level, const char *name, const struct log_field *fields,
    size_t field_count)
{
    (void)host;
    (void)level;
    (void)name;
    (void)fields;
    (void)field_count;
}

static struct log silent = { .level = LOG_LEVEL_DEBUG, .write = write_nothing };
static struct program program;

static void *
load(void *self, struct yaml_errors *errors)
{
    struct program *own = self;
    if (own->file == 0) {
        yaml_errors_add(errors, YAML_ERROR, (struct yaml_place){ .file = "f", .line = 1 }, "bad");
        return NULL;
    }
    int *next = malloc(sizeof(*next));
    ck_assert_ptr_nonnull(next);
    *next = own->file;
    own->loaded++;
    return next;
}

static void
compare(void *self, const void *next, struct config_changes *changes)
{
    const struct program *own = self;
    const int *number = next;
    if (*number != own->current) {
        config_changes_add(changes, "number", "old", "new", YAML_RESTART);
    }
}

static void
prepare(void *self, void *next, const struct reloader_request *request)
{
    const struct program *own = self;
    (void)next;
    (void)request;
    if (!own->later) {
        reloader_prepared(own->reloader, own->speaks);
    }
}

static bool
apply(void *self, void *next)
{
    struct program *own = self;
    if (own->full) {
        return false;
    }
    own->current = *(int *)next;
    free(next);
    return true;
}

static void
release(void *self, void *next)
{
    struct program *own = self;
    own->released++;
    free(next);
}

static void
announce(void *self, bool reloads)
{
    struct program *own = self;
    size_t count = strlen(own->announced);
    ck_assert_uint_lt(count, sizeof(own->announced) - 1);
    own->announced[count] = reloads ? '+' : '-';
}

/* There is no thread: everything is done at once. */
static bool
run_not(void *owner, void *self, void (*work)(void *self), void (*done)(void *self))
{
    (void)owner;
    (void)self;
    (void)work;
    (void)done;
    return false;
}

static void
set_up(void)
{
    const struct reloader_program hooks = { .self = &program,
        .load = load,
        .compare = compare,
        .prepare = prepare,
        .apply = apply,
        .release = release,
        .announce = announce,
        .listener = &program };
    const struct beside beside = { .run = run_not };
    program = (struct program){ .file = 1, .current = 1 };
    program.reloader = reloader_create(&hooks, &beside, &silent);
    ck_assert_ptr_nonnull(program.reloader);
}

static void
tear_down(void)
{
    reloader_free(program.reloader);
}

TEST_FIXTURE(set_up, tear_down)

static void
expect_end(const struct reloader_request *request, enum reloader_outcome outcome, int current)
{
    ck_assert(reloader_begin(program.reloader, request));
    ck_assert_int_eq(reloader_status(program.reloader)->state, RELOADER_IDLE);
    ck_assert_str_eq(reloader_outcome_name(reloader_status(program.reloader)->outcome),
        reloader_outcome_name(outcome));
    ck_assert_int_eq(program.current, current);
}

TEST(only_what_nothing_speaks_against_is_applied)
{
    const struct reloader_request real = { .author = SPAN("alice") };
    const struct reloader_request dry = { .dry_run = true };
    program.file = 2;
    expect_end(&dry, RELOADER_COMPARED, 1);
    ck_assert_uint_eq(reloader_changes(program.reloader)->count, 1);
    ck_assert_uint_eq(reloader_status(program.reloader)->restart_count, 0);
    ck_assert_str_eq(program.announced, "");
    program.speaks = "the guard";
    expect_end(&real, RELOADER_REFUSED, 1);
    ck_assert_str_eq(reloader_status(program.reloader)->reason, "the guard");
    program.speaks = NULL;
    expect_end(&real, RELOADER_APPLIED, 2);
    ck_assert_str_eq(reloader_status(program.reloader)->author, "alice");
    ck_assert_str_eq(reloader_status(program.reloader)->reason, "");
    ck_assert_uint_eq(reloader_status(program.reloader)->restart_count, 1);
    program.file = 0;
    expect_end(&real, RELOADER_INVALID, 2);
    ck_assert_uint_eq(reloader_errors(program.reloader)->error_count, 1);
    ck_assert_int_eq(program.loaded, 3);
    ck_assert_int_eq(program.released, 2);
    ck_assert_str_eq(program.announced, "+-+-+-");
    for (uint32_t i = RELOADER_APPLIED; i < RELOADER_OUTCOMES; i++) {
        ck_assert_uint_eq(reloader_status(program.reloader)->counts[i], 1);
    }
}

TEST(files_that_change_meanwhile_are_read_again)
{
    const struct reloader_request request = { .author = SPAN("alice") };
    program.later = true;
    program.file = 2;
    ck_assert(reloader_begin(program.reloader, &request));
    ck_assert_int_eq(reloader_status(program.reloader)->state, RELOADER_PREPARING);
    ck_assert(!reloader_begin(program.reloader, &request));
    program.file = 3;
    reloader_notify(program.reloader, "signal HUP");
    program.later = false;
    reloader_prepared(program.reloader, NULL);
    ck_assert_int_eq(program.current, 3);
    ck_assert_str_eq(reloader_status(program.reloader)->author, "signal HUP");
    ck_assert_uint_eq(reloader_status(program.reloader)->counts[RELOADER_APPLIED], 2);
    ck_assert_str_eq(program.announced, "+-+-");
}

TEST(without_memory_nothing_is_applied)
{
    const struct reloader_request request = { .author = SPAN("alice") };
    program.full = true;
    program.file = 2;
    expect_end(&request, RELOADER_REFUSED, 1);
    ck_assert_int_eq(program.released, 1);
}

TEST(one_that_is_under_way_is_released_at_the_end)
{
    program.later = true;
    reloader_notify(program.reloader, "signal HUP");
    ck_assert_str_eq(reloader_state_name(reloader_status(program.reloader)->state), "preparing");
    tear_down();
    ck_assert_int_eq(program.released, 1);
    set_up();
}
