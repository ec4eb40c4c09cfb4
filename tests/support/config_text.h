/* SPDX-License-Identifier: Apache-2.0 */
/* config_text.h - a configuration that is given as a text, loaded from a file `name` in `folder`. */
#ifndef TESTS_SUPPORT_CONFIG_TEXT_H
#define TESTS_SUPPORT_CONFIG_TEXT_H

#include <check.h>
#include <stdio.h>

#include <fcntl.h>
#include <unistd.h>

#include "config/config_bridge.h"
#include "config/config_node.h"

/* Write the file and enter its folder, so that messages have its bare name. Returns the folder that was left. */
static inline int
config_text_enter(const char *name, struct span text, const char *folder)
{
    int home = open(".", O_RDONLY | O_CLOEXEC);
    ck_assert_int_ge(home, 0);
    ck_assert_int_eq(chdir(folder), 0);
    FILE *file = fopen(name, "wxe");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(text.data, 1, text.size, file), text.size);
    ck_assert_int_eq(fclose(file), 0);
    return home;
}

static inline void
config_text_leave(const char *name, int home)
{
    ck_assert_int_eq(unlink(name), 0);
    ck_assert_int_eq(fchdir(home), 0);
    ck_assert_int_eq(close(home), 0);
}

static inline struct config_bridge *
config_bridge_load_text(const char *name, struct span text, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors)
{
    int home = config_text_enter(name, text, folder);
    struct config_bridge *config = config_bridge_load(name, CONFIG_LOAD_ALL, environment, errors);
    config_text_leave(name, home);
    return config;
}

static inline struct config_node *
config_node_load_text(const char *name, struct span text, const char *folder,
    const struct yaml_environment *environment, struct yaml_errors *errors)
{
    int home = config_text_enter(name, text, folder);
    struct config_node *config = config_node_load_file(name, environment, errors);
    config_text_leave(name, home);
    return config;
}

#endif
