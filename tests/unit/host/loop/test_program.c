/* SPDX-License-Identifier: Apache-2.0 */
/* test_program.c - what speaks against a program, in words that help. */
#include "host/loop/program.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

struct file {
    const char *name;
    const char *text;
    mode_t mode;
};

static const struct file files[] = {
    { "good.sh", "#!/bin/sh\ncat\n", 0755 },
    { "plain", "cat\n", 0755 }, /* for the shell, as execvp() has it */
    { "locked.sh", "#!/bin/sh\ncat\n", 0644 },
    { "windows.sh", "#!/bin/sh\r\ncat\r\n", 0755 },
    { "env.py", "#!/usr/bin/env python3\r\nprint()\r\n", 0755 },
    { "strange.sh", "#!/no/such/interpreter -x\n", 0755 },
    { "functions.py", "print()\r\n", 0644 },
};

static const struct program_case {
    const char *arguments[4];
    const char *what; /* NULL: nothing is wrong */
    const char *advice;
} cases[] = {
    { { "sh", "-c", "cat" }, NULL, NULL },
    { { "/bin/sh" }, NULL, NULL },
    { { "./good.sh" }, NULL, NULL },
    { { "./plain" }, NULL, NULL },
    { { "sh", "good.sh" }, NULL, NULL },
    { { "cat", "no-such-file" }, NULL, NULL },
    { { "nosuch.py" }, "there is no program 'nosuch.py' in PATH", "install it" },
    { { "good.sh" }, "there is no program 'good.sh' in PATH", "write ./good.sh" },
    { { "./nosuch.sh" }, "there is no program '", "correct the name" },
    { { "python3 f.py" }, "there is no program 'python3 f.py'", "a list, such as [python3, " },
    { { "./locked.sh" }, "/locked.sh' is not executable", "chmod +x" },
    { { "./windows.sh" }, "/windows.sh' has the line ends of Windows (CRLF)", "sed -i" },
    { { "./env.py" }, "/env.py' has the line ends of Windows (CRLF)", "sed -i" },
    { { "sh", "windows.sh" }, "/windows.sh' has the line ends of Windows (CRLF)", "sed -i" },
    { { "./strange.sh" }, "/strange.sh' needs the program '/no/such/interpreter'", "install it" },
    { { "sh", "nosuch.sh" }, "sh cannot read '", "correct the name" },
};

static char folder[] = "/tmp/test-program-XXXXXX";

static void
in_folder(char path[static 128], const char *name)
{
    (void)snprintf(path, 128, "%s/%s", folder, name);
}

static void
make_files(void)
{
    (void)strcpy(&folder[strlen(folder) - 6], "XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        char path[128];
        in_folder(path, files[i].name);
        FILE *file = fopen(path, "w");
        ck_assert_ptr_nonnull(file);
        ck_assert_int_ge(fputs(files[i].text, file), 0);
        ck_assert_int_eq(fclose(file), 0);
        ck_assert_int_eq(chmod(path, files[i].mode), 0);
    }
}

static void
remove_files(void)
{
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        char path[128];
        in_folder(path, files[i].name);
        (void)unlink(path);
    }
    (void)rmdir(folder);
}

TEST_SHARED_FIXTURE(make_files, remove_files)

TEST_LOOP(faults_are_named, 0, COUNT_OF(cases))
{
    const struct program_case *c = &cases[_i];
    struct program_fault fault;
    bool good = program_check(c->arguments, folder, &fault);
    ck_assert_msg(good == (c->what == NULL), "%s %s", c->arguments[0], good ? "" : fault.what.text);
    if (c->what != NULL) {
        ck_assert_msg(strstr(fault.what.text, c->what) != NULL, "got '%s'", fault.what.text);
        ck_assert_msg(strstr(fault.advice.text, c->advice) != NULL, "got '%s'", fault.advice.text);
    }
}

TEST(a_folder_that_is_not_there_is_named)
{
    static const char *const arguments[] = { "sh", NULL };
    struct program_fault fault;
    ck_assert(!program_check(arguments, "/no/such/folder", &fault));
    ck_assert_str_eq(fault.what.text, "cannot run in '/no/such/folder': No such file or directory");
}

TEST(a_program_is_found_as_the_system_finds_it)
{
    struct program_path path;
    char want[128];
    ck_assert(program_find("sh", folder, &path));
    ck_assert_int_eq(path.text[0], '/');
    ck_assert(program_find("./good.sh", folder, &path));
    in_folder(want, "./good.sh");
    ck_assert_str_eq(path.text, want);
    ck_assert(!program_find("./locked.sh", folder, &path));
}
