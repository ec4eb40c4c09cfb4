/* SPDX-License-Identifier: Apache-2.0 */
/* mpregctl.c - the operator's tool: the table of commands (ctl_commands.h), run. */
#include "ctl/common/ctl_http.h"
#include "ctl/common/ctl_screen.h"
#include "ctl/ctl_commands.h"
#include "host/system/descriptors.h"

int
main(int argc, char **argv)
{
    struct ctl ctl = {
        .program = ctl_program.name, .command = &ctl_program, .common_options = ctl_common_options
    };
    descriptors_fill_standard();
    ctl_screen_guard();
    return ctl_end_change(&ctl, ctl_run(&ctl, argc, argv));
}
