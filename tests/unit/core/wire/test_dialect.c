/* SPDX-License-Identifier: Apache-2.0 */
/* test_dialect.c - built-in names, the dialect of a STATUS, and the two spellings of a name. */
#include "core/wire/dialect.h"

#include "core/wire/spelling.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST(each_command_is_found_by_its_name_in_each_dialect)
{
    for (enum built_in command = 0; command < BUILT_IN_COUNT; command++) {
        ck_assert_int_eq(dialect_find_command(dialect_command(DIALECT_0_1, command)), command);
        ck_assert_int_eq(dialect_find_command(dialect_command(DIALECT_0_3, command)), command);
    }
    ck_assert_int_eq(dialect_find_command(SPAN("mpreg.disco.access_audit")), BUILT_IN_ACCESS_AUDIT);
    ck_assert_int_eq(dialect_find_command(SPAN("health.echo")), BUILT_IN_NONE);
    ck_assert_int_eq(dialect_find_command(SPAN("mpreg.queue.send")), BUILT_IN_NONE);
}

TEST(the_whole_root_belongs_to_the_cluster)
{
    ck_assert(dialect_is_built_in(SPAN("mpreg")));
    ck_assert(dialect_is_built_in(SPAN("mpreg.queue.send")));
    ck_assert(dialect_is_built_in(SPAN("echos")));
    ck_assert(!dialect_is_built_in(SPAN("mpregs.send")));
    ck_assert(!dialect_is_built_in(SPAN("app.echos")));
}

/* The commands of a dialect from `first` on, and one more name. */
static enum dialect
survey(enum dialect dialect, enum built_in first, struct span more, bool *fits)
{
    struct dialect_survey seen = {};
    dialect_survey_add(&seen, more);
    for (enum built_in command = first; command < BUILT_IN_COUNT; command++) {
        dialect_survey_add(&seen, dialect_command(dialect, command));
    }
    return dialect_survey_result(&seen, fits);
}

TEST(an_applications_names_do_not_change_the_dialect)
{
    bool fits = false;
    ck_assert_int_eq(survey(DIALECT_0_1, 0, SPAN("mpreg.system.echos"), &fits), DIALECT_0_1);
    ck_assert(fits);
    ck_assert_int_eq(survey(DIALECT_0_3, 0, SPAN("echos"), &fits), DIALECT_0_3);
    ck_assert(fits);
}

TEST(a_server_that_lacks_a_command_fits_no_dialect)
{
    bool fits = true;
    ck_assert_int_eq(survey(DIALECT_0_3, 1, SPAN("app.add"), &fits), DIALECT_0_3);
    ck_assert(!fits);
    ck_assert_int_eq(
        survey(DIALECT_0_1, BUILT_IN_COUNT, SPAN("core.echos"), &fits), DIALECT_NEWEST);
    ck_assert(!fits);
}

TEST(only_a_bare_name_has_another_spelling)
{
    static const char *const rows[][3] = {
        { "app", "add", "app.add" },
        { "app", "app.add", "add" },
        { "app", "app", "app.app" },
        { "a.b", "a.b.add", "add" },
        { "app", "app.", "" },
        { "app", "app.math.add", "" },
        { "app", "apps.add", "" },
        { "", "add", "" },
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct spelling_room room;
        const struct span other =
            spelling_other(span_from_text(rows[i][0]), span_from_text(rows[i][1]), &room);
        ck_assert_msg(span_is(other, rows[i][2]), "%s in '%s': %.*s", rows[i][1], rows[i][0],
            SPAN_ARGS(other));
    }
}

TEST(only_the_default_id_follows_the_name)
{
    struct function_identity identity = { .name = SPAN("add"), .function_id = SPAN("add") };
    ck_assert(span_is(spelling_rename(&identity, SPAN("app.add")).function_id, "app.add"));
    identity.function_id = SPAN("plus");
    ck_assert(span_is(spelling_rename(&identity, SPAN("app.add")).function_id, "plus"));
}
