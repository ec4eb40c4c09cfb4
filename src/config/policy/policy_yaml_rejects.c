/* SPDX-License-Identifier: Apache-2.0 */
/* policy_yaml_rejects.c - warnings for rejecting rules that stand below the rule that accepts their names. */
#include <string.h>
#include <time.h>

#include "config/policy/policy_yaml_parts.h"
#include "policy/prove/policy_late_reject.h"

struct reporter {
    struct yaml_errors *errors;
    struct policy_yaml_rule *rules;
    const struct policy_rule_source *sources;
};

static const char *
other_file_advice(struct yaml_place reject, struct yaml_place accept)
{
    return strcmp(accept.file, reject.file) == 0 ? "" : ", or into a file that is included earlier";
}

void
policy_yaml_hint_move(
    struct yaml_errors *errors, struct yaml_place reject, struct yaml_place accept)
{
    yaml_errors_hint(errors, "the first matching rule decides, so move this rule above %s:%u:%u%s",
        accept.file, accept.line, accept.column, other_file_advice(reject, accept));
}

static void
report(void *host, const struct policy_late_reject *late)
{
    const struct reporter *reporter = host;
    const struct policy_rule_source *accept = &reporter->sources[late->accepting_rule];
    struct yaml_place place = policy_yaml_rule_place(&reporter->sources[late->rule]);
    bool is_whole = late->pattern.size == 0;
    reporter->rules[late->rule].is_late = true;
    yaml_errors_add(reporter->errors, YAML_WARNING, place,
        "%s%.*s%sthis rule holds nothing back: rule '%.*s' before it accepts '%.*s'%s",
        is_whole ? "" : "'", SPAN_ARGS(late->pattern), is_whole ? "" : "' in ",
        SPAN_ARGS(accept->id), SPAN_ARGS(late->example),
        late->is_overlap ? ", and the rest is rejected anyway" : "");
    const struct yaml_place above = policy_yaml_rule_place(accept);
    if (late->is_overlap) {
        yaml_errors_hint(reporter->errors,
            "to reject that too, move this rule above %s:%u:%u%s; to keep accepting it, remove %s",
            above.file, above.line, above.column, other_file_advice(place, above),
            is_whole ? "this rule" : "this pattern");
    } else {
        policy_yaml_hint_move(reporter->errors, place, above);
    }
}

static void
check_side(struct policy_yaml_loader *loader, const struct policy_yaml *loaded,
    enum policy_subject subject, enum policy_direction direction)
{
    const struct policy_yaml_side *side = &loader->file.sections[subject].sides[direction];
    if (side->rule_count == 0) {
        return;
    }
    /* Reloads reuse a loaded file, so the clock must not add warnings. It only suppresses those about expired accepting rules. */
    const struct policy_border border = policy_assert_border(loaded, (struct wall){ .ns = 0 });
    struct reporter reporter = { .errors = loader->errors,
        .rules = side->rules,
        .sources = policy_source_section(&loaded->source, subject)->rules[direction] };
    struct policy_late_search search = { .policy = loaded->policy,
        .subject = subject,
        .direction = direction,
        .border = &border,
        .now = { .ns = (int64_t)time(NULL) * (int64_t)SEC_NS },
        .mem = &loader->mem,
        .visit = report,
        .host = &reporter };
    while (search.rule_count < side->rule_count &&
           !side->rules[search.rule_count].is_behind_catch_all) {
        search.rule_count++;
    }
    uint32_t unchecked = policy_find_late_rejects(&search);
    if (unchecked != POLICY_NO_RULE) {
        yaml_errors_add(loader->errors, YAML_WARNING,
            policy_yaml_rule_place(&reporter.sources[unchecked]),
            "rejecting rules from here on were not compared with earlier rules: that takes too "
            "long");
        yaml_errors_hint(loader->errors, "move them above the accepting rules");
    }
}

void
policy_yaml_check_rejects(struct policy_yaml_loader *loader, const struct policy_yaml *loaded)
{
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        check_side(loader, loaded, subject, POLICY_EXPORT);
        check_side(loader, loaded, subject, POLICY_IMPORT);
    }
}
