/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_commands_policy.c - the part of the table (ctl_commands.h) that is `mpregctl policy`. */
#include "ctl/ctl_commands.h"
#include "ctl/policy/ctl_policy.h"

#define END                                                                                        \
    {                                                                                              \
        .name = NULL                                                                               \
    }

#define FILES                                                                                      \
    {                                                                                              \
        {                                                                                          \
            "FILE", COMMAND_FILE, NULL                                                             \
        }                                                                                          \
    }

#define AUTHOR_OPTION                                                                              \
    {                                                                                              \
        'A', "author", "NAME", COMMAND_TEXT, NULL,                                                 \
            "shown by policy versions and in the log (user@host)"                                  \
    }
#define FORCE_OPTION                                                                               \
    {                                                                                              \
        'f', "force", NULL, COMMAND_TEXT, NULL,                                                    \
            "ignore the guard of the policy (guard.withdraw_max)"                                  \
    }
#define CONFIRM_OPTION                                                                             \
    {                                                                                              \
        'c', "confirm-within", "TIME", COMMAND_TEXT, NULL,                                         \
            "roll back after TIME (1s to 24h) unless confirmed with mpregctl policy confirm"       \
    }

#define MPREG_OPTION                                                                               \
    {                                                                                              \
        0, "mpreg", "VERSION", COMMAND_WORD, "0.1|0.3",                                            \
            "judge exports for servers of this version (either, with a warning if they differ)"    \
    }
#define NAMESPACE_OPTION                                                                           \
    {                                                                                              \
        0, "namespace", "NAME", COMMAND_TEXT, NULL,                                                \
            "the namespace that servers of 0.3 give names without a dot (app)"                     \
    }

static const struct command_option cluster_options[] = {
    MPREG_OPTION,
    NAMESPACE_OPTION,
    END,
};

static const struct command_option test_options[] = {
    { 'm', "coverage-min", "N", COMMAND_TEXT, NULL,
        "fail if the tests hit less than N percent of the rules" },
    { 'o', "output", "KIND", COMMAND_WORD, "table|json|junit|tap",
        "table, json, junit or tap (table)" },
    MPREG_OPTION,
    NAMESPACE_OPTION,
    END,
};

static const struct command_option fmt_options[] = {
    { 'w', "write", NULL, COMMAND_TEXT, NULL, "write the result into FILE instead of printing it" },
    { 'f', "force", NULL, COMMAND_TEXT, NULL,
        "with --write: even if FILE has comments, which are lost" },
    END,
};

static const struct command_option show_options[] = {
    { 0, "rules", NULL, COMMAND_TEXT, NULL, "show the rules, also in a pipe or in JSON" },
    CTL_ALL_OPTION("show the policies and rules of each sibling too"),
    END,
};

static const struct command_option stats_options[] = {
    { 'N', "never-hit", "TIME", COMMAND_TEXT, NULL,
        "only rules that decided nothing for this time, such as 24h; exit code 2 if there are "
        "any" },
    END,
};

static const struct command_option apply_options[] = {
    CONFIRM_OPTION,
    FORCE_OPTION,
    AUTHOR_OPTION,
    { 'n', "dry-run", NULL, COMMAND_TEXT, NULL, "only show the differences, as policy diff" },
    END,
};

static const struct command_option reload_options[] = { CONFIRM_OPTION, FORCE_OPTION, AUTHOR_OPTION,
    END };

static const struct command_option rollback_options[] = { AUTHOR_OPTION, END };

static const struct command_option shadow_options[] = {
    { 's', "stop", NULL, COMMAND_TEXT, NULL, "end the comparison" },
    END,
};

static const struct command_option diff_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL,
        "also show the recorded calls since then that it would have refused: 7d, 2026-12-01" },
    END,
};

/* ctl_records_read() knows these codes. */
static const struct command_option suggest_options[] = {
    { 'S', "since", "TIME", COMMAND_TEXT, NULL, "calls since then: 30d, 2026-12-01 (7d)" },
    { 'l', "link", "LINK", COMMAND_LINK, NULL, "the link; needed if the bridge has several" },
    END,
};

const struct command ctl_policy_verbs[] = {
    { .name = "check",
        .heading = "Policy files",
        .usage = "FILE...",
        .summary = "look for errors and likely mistakes in policy files",
        .text = "Checks policy files (docs/reference/policy.md), but runs no tests or asserts.\n"
                "Exit codes: 0 no errors, 2 only warnings, 1 errors.",
        .examples = "mpregctl policy check us-eu.yaml",
        .arguments = FILES,
        .run = ctl_policy_check },
    { .name = "test",
        .usage = "[OPTION]... FILE...",
        .summary = "run the tests in files",
        .text = "Runs the tests in policy files (docs/reference/policy.md). A test hits the rule "
                "that decides it. It warns of asserts that do not hold.\n"
                "Exit codes: 0 all passed, 1 a test failed, a file has errors, or the "
                "coverage is too low.",
        .examples = "mpregctl policy test us-eu.yaml\n"
                    "mpregctl policy test us-eu.yaml -o junit",
        .options = test_options,
        .arguments = FILES,
        .run = ctl_policy_test },
    { .name = "explain",
        .usage = "[OPTION]... FILE export|import KEY=VALUE...",
        .summary = "why a function would be accepted or rejected by a file",
        .text =
            "Shows each rule that was tried, the first condition that failed, the decision and the "
            "resulting function.\n"
            "function=NAME\tname of the function\n"
            "topic=NAME\ta topic instead; only origin=, path= and at= go with it\n"
            "service=NAME\tlikewise, a service: NAME.NAMESPACE\n"
            "function_id=ID\tits id (NAME)\n"
            "version=1.2.3\tits version (1.0.0)\n"
            "tags=A,B\tits tags (none)\n"
            "resources=A,B\tits resources (none)\n"
            "scope=SCOPE\tlocal, zone, region or global (zone)\n"
            "path=A,B\tfederations that it passed, the origin first; or only origin=A\n"
            "spec_digest=HEX\tthe digest of its spec (none)\n"
            "at=TIME\ttime of the decision, such as 2026-12-01 or 2026-12-01T08:00:00Z (now)",
        .examples = "mpregctl policy explain us-eu.yaml export function=math.add tags=public",
        .options = cluster_options,
        .arguments = { { "FILE", COMMAND_FILE, NULL },
            { "DIRECTION", COMMAND_WORD, "export|import" }, { "KEY=VALUE", COMMAND_TEXT, NULL } },
        .run = ctl_policy_explain },
    { .name = "prove",
        .usage = "[OPTION]... FILE...",
        .summary = "prove the asserts in files for every possible function",
        .text =
            "Proves the asserts in policy files for every possible function "
            "(docs/reference/policy.md), or shows a function that breaks them, as arguments for "
            "mpregctl policy explain FILE. With several files it also shows which federation can "
            "reach which. With -o json, each assert and each path from one federation to another "
            "is one line.\n"
            "Exit codes: 0 all hold, 1 one does not or cannot be decided, or a file has errors.",
        .examples = "mpregctl policy prove us-eu.yaml",
        .options = cluster_options,
        .arguments = FILES,
        .run = ctl_policy_prove },
    { .name = "fmt",
        .usage = "[OPTION]... FILE",
        .summary = "print a file in canonical form",
        .text = "Prints a policy file in its canonical form (docs/reference/policy.md), which has "
                "no comments.\n"
                "Exit codes: 0 done, 1 the file has errors or was not written.",
        .examples = "mpregctl policy fmt us-eu.yaml",
        .options = fmt_options,
        .arguments = FILES,
        .run = ctl_policy_fmt },
    { .name = "show",
        .heading = "Look at a running bridge",
        .usage = "[--rules] [LINK]",
        .summary = "the policies in use, and their rules",
        .text = "Shows the policies in use, since when and by whom, and whether a change is under "
                "way.\n"
                "On a terminal, with --rules or with LINK, the rules follow in their order. The "
                "first rule that matches decides. HITS counts decisions on functions, publications "
                "or service records; for calls, see mpregctl usage.",
        .examples = "mpregctl policy show --rules\n"
                    "mpregctl policy show eu -o json",
        .options = show_options,
        .arguments = { { "LINK", COMMAND_LINK, NULL } },
        .run = ctl_policy_show },
    { .name = "stats",
        .usage = "[OPTION]... [RULE]",
        .summary = "how often each rule decided",
        .text = "Shows how often each rule decided, or only RULE, and when it last did.",
        .examples = "mpregctl policy stats\n"
                    "# Rules that may be needless\n"
                    "mpregctl policy stats --never-hit 24h",
        .options = stats_options,
        .arguments = { { "RULE", COMMAND_RULE, NULL } },
        .run = ctl_policy_stats },
    { .name = "diff",
        .usage = "[FILE]...",
        .summary = "what policy files would change in a running bridge",
        .text =
            "Shows what would change if these files replaced the policies of the links that they "
            "name. Nothing is changed. Without FILE, it takes the files of the bridge on this "
            "host.\n"
            "Exit codes: 0 no difference, 2 differences, 1 failed.",
        .examples = "# What a reload would change\n"
                    "mpregctl policy diff\n"
                    "# Also try the calls of the last week\n"
                    "mpregctl policy diff us-eu.yaml --since 7d",
        .arguments = FILES,
        .options = diff_options,
        .run = ctl_policy_apply },
    { .name = "suggest",
        .usage = "[OPTION]...",
        .summary = "the narrowest policy for the recorded calls",
        .text = "Prints the policy of a link narrowed to the functions that were called, with "
                "tests, and lists exports that nobody called (docs/reference/usage.md).",
        .examples = "mpregctl policy suggest --link eu --since 30d >narrow.yaml",
        .options = suggest_options,
        .run = ctl_policy_suggest },
    { .name = "shadow",
        .usage = "[FILE...|--stop]",
        .summary = "evaluate candidate files without applying them",
        .text =
            "With files: evaluates existing and new functions against these files as well as the "
            "active policies, without applying them.\n"
            "Without: shows the differences so far. Exit codes: 0 none, 2 differences, 1 failed.",
        .examples = "mpregctl policy shadow us-eu.yaml\n"
                    "# Later: see the differences, and end the comparison\n"
                    "mpregctl policy shadow\n"
                    "mpregctl policy shadow --stop",
        .options = shadow_options,
        .arguments = FILES,
        .run = ctl_policy_shadow },
    { .name = "apply",
        .heading = "Change a running bridge",
        .usage = "[OPTION]... FILE...",
        .summary = "apply policy files to a running bridge",
        .text =
            "Replaces the policies of the links that the files name, and shows the differences.",
        .examples = "mpregctl policy apply us-eu.yaml",
        .options = apply_options,
        .arguments = FILES,
        .run = ctl_policy_apply },
    { .name = "reload",
        .usage = "[OPTION]...",
        .summary = "read the configured policy files again",
        .text =
            "Makes the bridge read its configured policy files again, and shows the differences.",
        .examples = "mpregctl policy reload",
        .options = reload_options,
        .run = ctl_policy_reload },
    { .name = "confirm",
        .usage = "",
        .summary = "keep what was applied with --confirm-within",
        .text = "Keeps what was applied with --confirm-within.",
        .examples = "mpregctl policy apply us-eu.yaml --confirm-within 5m\n"
                    "mpregctl policy confirm",
        .run = ctl_policy_confirm },
    { .name = "rollback",
        .usage = "[OPTION]... [VERSION]",
        .summary = "return to an earlier version",
        .text =
            "Returns to VERSION, one of mpregctl policy versions. Without VERSION, rolls back the "
            "change that waits for confirmation, or if none does, returns to the version before "
            "the current one. The guard of the policy (guard.withdraw_max) does not apply.",
        .examples = "mpregctl policy rollback",
        .options = rollback_options,
        .arguments = { { "VERSION", COMMAND_TEXT, NULL } },
        .run = ctl_policy_rollback },
    { .name = "versions",
        .usage = "",
        .summary = "list the versions available for rollback",
        .text =
            "Shows the last versions of the policies, the newest first. To return to one: mpregctl "
            "policy rollback VERSION",
        .examples = "mpregctl policy versions",
        .run = ctl_policy_versions },
    END,
};
