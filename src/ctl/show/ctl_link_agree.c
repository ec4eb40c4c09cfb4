/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_link_agree.c - `mpregctl link agree`: which of the other end's functions each end of a link accepts and rejects. */
#include "ctl/show/ctl_link.h"
#include "ctl/show/ctl_view.h"

/* "2 rejected by their rule no-admin (policy_rejected)" */
static void
print_rules(const json_t *side, const char *whose)
{
    CTL_EACH (item, ctl_at(side, "rules")) {
        const char *rule = ctl_text(item, "rule");
        const struct ctl_cell count = ctl_count(item, "count");
        if (rule[0] != '\0') {
            ctl_print_line("  %s rejected by %s rule %s (%s)", count.text, whose, rule,
                ctl_text(item, "reason"));
        } else {
            ctl_print_line("  %s rejected: %s", count.text, ctl_text(item, "reason"));
        }
    }
}

static void
add_functions(struct ctl_table *table, const json_t *side, const char *direction)
{
    CTL_EACH (item, ctl_at(side, "functions")) {
        CTL_ROW(table, direction, ctl_text(item, "name"), ctl_text(item, "reason"),
            ctl_text(item, "rule"));
    }
}

static void
print_exports(const json_t *side)
{
    const json_t *ago = ctl_at(side, "told_seconds_ago");
    (void)printf("we export %" JSON_INTEGER_FORMAT, ctl_integer(side, "announced"));
    if (!json_is_number(ago)) {
        (void)fputs("; they do not report what they accept\n", stdout);
        return;
    }
    (void)printf(", they accept %" JSON_INTEGER_FORMAT ", reject %" JSON_INTEGER_FORMAT
                 " (reported %s ago)\n",
        ctl_integer(side, "accepted"), ctl_integer(side, "rejected"),
        ctl_duration(json_number_value(ago)).text);
    print_rules(side, "their");
}

static void
print_imports(const json_t *side)
{
    const char *report = ctl_text(side, "report");
    (void)printf("they export %" JSON_INTEGER_FORMAT ", we accept %" JSON_INTEGER_FORMAT
                 ", reject %" JSON_INTEGER_FORMAT "%s\n",
        ctl_integer(side, "announced"), ctl_integer(side, "accepted"),
        ctl_integer(side, "rejected"),
        strcmp(report, "none") == 0    ? ", and do not report it"
        : strcmp(report, "names") == 0 ? ", and report which"
                                       : "");
    print_rules(side, "our");
}

static void
print_agreement(const json_t *agreement)
{
    const json_t *exports = ctl_at(agreement, "export");
    const json_t *imports = ctl_at(agreement, "import");
    struct ctl_table table;
    print_exports(exports);
    print_imports(imports);
    CTL_TABLE(&table, "REJECTED", "FUNCTION", "REASON", "RULE");
    add_functions(&table, exports, "by them");
    add_functions(&table, imports, "by us");
    ctl_table_show_below(&table);
}

int
ctl_link_agreement(struct ctl *ctl)
{
    const char *name = ctl_link_read_name(ctl);
    if (name == NULL) {
        return ctl->exit_code;
    }
    json_t *answer = ctl_get(ctl, ctl_cell("/v1/links/%s/agreement", name).text, NULL);
    /* Nothing is rejected, as far as is known. */
    bool is_agreed =
        ctl_integer(answer, "export.rejected") == 0 && ctl_integer(answer, "import.rejected") == 0;
    int code = is_agreed ? APP_OK : APP_DIFFERENT;
    return ctl_present(ctl, answer, NULL, print_agreement) == APP_OK ? code : APP_FAILED;
}
