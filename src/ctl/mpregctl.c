/* SPDX-License-Identifier: Apache-2.0 */
/* mpregctl.c - the operator's tool: the table of commands (ctl_commands.h), run. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_screen.h"
#include "ctl/ctl_commands.h"
#include "host/system/descriptors.h"

/* A document with parts missing must reach neither a file nor a daemon, so the command ends here. */
static void *
allocate_or_exit(size_t size)
{
    void *block = malloc(size);
    if (block == NULL) {
        (void)fprintf(stderr, "%s: out of memory\n", ctl_program.name);
        _Exit(APP_FAILED);
    }
    return block;
}

int
main(int argc, char **argv)
{
    struct ctl ctl = {
        .program = ctl_program.name, .command = &ctl_program, .common_options = ctl_common_options
    };
    json_set_alloc_funcs(allocate_or_exit, free);
    descriptors_fill_standard();
    ctl_screen_guard();
    return ctl_end_change(&ctl, ctl_run(&ctl, argc, argv));
}
