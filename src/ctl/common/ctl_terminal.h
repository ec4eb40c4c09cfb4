/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_terminal.h - a filter below stdout and stderr, so that no text can steer the operator's terminal, whichever verb
 * prints it.
 *
 * Control and direction characters become \u001b or \u202e, which keeps JSON valid; bytes that are not UTF-8 become \xff.
 * Newlines and tabs pass. Files and pipes are not filtered.
 */
#ifndef CTL_COMMON_CTL_TERMINAL_H
#define CTL_COMMON_CTL_TERMINAL_H

/* First in main(). */
void ctl_terminal_guard(void);

/* The only control sequences that mpregctl sends. */
enum ctl_sequence {
    CTL_SEQUENCE_RESET = 0,
    CTL_SEQUENCE_GREEN,
    CTL_SEQUENCE_YELLOW,
    CTL_SEQUENCE_RED,
    CTL_SEQUENCE_FAINT,
    CTL_SEQUENCE_CLEAR, /* the screen */
};

/* What to print on a terminal for it. */
const char *ctl_terminal_sequence(enum ctl_sequence sequence);

#endif
