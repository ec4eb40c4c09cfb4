/* SPDX-License-Identifier: Apache-2.0 */
/* test_config_alerts.c - rules of alerts: what they mean, what holds without any, and what is wrong with others. */
#include "config/config_alerts.h"

#include <stdlib.h>
#include <string.h>

#include "config/config_link.h"
#include "config/config_write.h"
#include "policy/pattern.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/yaml_support.h"

static struct yaml_errors errors;
static struct yaml_doc *doc;
static struct config_alerts alerts;

static void
load(const char *text)
{
    static const struct config_link links[] = { { .name = "eu" }, { .name = "asia" } };
    const struct yaml_environment environment = { .lookup = yaml_support_lookup };
    yaml_doc_free(doc);
    doc = yaml_load_text("b.yaml", span_from_text(text), &environment, &errors);
    ck_assert_ptr_nonnull(doc);
    yaml_read_mapping(yaml_doc_root(doc), &config_alerts_shape, &errors, &alerts);
    config_alerts_check(&alerts, links, COUNT_OF(links), "/tmp", doc, &errors);
}

static void
set_up(void)
{
    yaml_errors_init(&errors);
}

static void
tear_down(void)
{
    yaml_errors_destroy(&errors);
    yaml_doc_free(doc);
    doc = NULL;
}

TEST_FIXTURE(set_up, tear_down)

TEST(rules_mean_what_they_say)
{
    load("webhook: {url: 'https://alerts.example/x?y=z', wait: 3s}\n"
         "rules:\n"
         "- {name: a, when: link_down, links: eu, for: 30s, severity: critical}\n"
         "- {name: b, when: availability, limit: 99.95%, window: 24h}\n"
         "- {name: c, when: certificate, limit: 14d}\n"
         "- {name: d, when: failures, limit: 0.5%, window: 1h}\n"
         "- {name: e, when: prunes, limit: 20, reasons: [damped, node_dead]}\n"
         "- {name: f, when: divergence, for: 0s}\n");
    yaml_support_expect(&errors, "good rules", "");
    ck_assert_uint_eq(alerts.rule_count, 6 + 5);
    ck_assert(alerts.enabled);
    ck_assert_str_eq(alerts.webhook.url, "https://alerts.example/x?y=z");
    ck_assert_uint_eq(alerts.webhook.wait_ns, 3 * SEC_NS);
    const struct config_alert *rules = alerts.rules;
    ck_assert_int_eq(rules[0].when, CONDITION_LINK_DOWN);
    ck_assert_str_eq(rules[0].links[0], "eu");
    ck_assert_uint_eq(rules[0].for_ns, 30 * SEC_NS);
    ck_assert_str_eq(rules[0].severity, "critical");
    ck_assert_uint_eq(rules[1].limit_value, 999500);
    ck_assert_int_eq(rules[1].window_value, LINK_WINDOW_24_HOURS);
    ck_assert_uint_eq(rules[1].for_ns, 60 * SEC_NS);
    ck_assert_str_eq(rules[1].severity, "warning");
    ck_assert_uint_eq(rules[2].limit_value, 14 * 24 * 3600 * SEC_NS);
    ck_assert_uint_eq(rules[3].limit_value, 5000);
    ck_assert_int_eq(rules[3].window_value, LINK_WINDOW_1_HOUR);
    ck_assert_uint_eq(rules[4].limit_value, 20);
    ck_assert_int_eq(rules[4].window_value, LINK_WINDOW_5_MINUTES);
    ck_assert_uint_eq(rules[4].reason_count, 2);
    ck_assert_uint_eq(rules[5].for_ns, 0);
}

TEST(without_rules_the_usual_ones_hold)
{
    load("webhook: 'http://127.0.0.1:1/'\n");
    yaml_support_expect(&errors, "no rules", "");
    ck_assert_uint_eq(alerts.rule_count, 5);
    ck_assert_str_eq(alerts.rules[0].name, "link-down");
    ck_assert_str_eq(alerts.webhook.url, "http://127.0.0.1:1/");
    load("false\n");
    ck_assert_uint_eq(alerts.rule_count, 0);
}

TEST(rules_about_functions_leave_the_default_rules_in_force)
{
    load("rules:\n"
         "- {name: a, when: success_rate, limit: 99.5%, functions: ['eu.pay.*', eu.render]}\n"
         "- {name: b, when: latency, limit: 300ms, links: eu}\n");
    yaml_support_expect(&errors, "rules about functions", "");
    ck_assert_uint_eq(alerts.rule_count, 7);
    ck_assert_str_eq(alerts.rules[0].name, "link-down");
    ck_assert_uint_eq(alerts.rules[5].limit_value, 995000);
    ck_assert(pattern_match(&alerts.rules[5].patterns[0], SPAN("eu.pay.charge"), NULL));
    ck_assert_uint_eq(alerts.rules[6].limit_value, 300 * MS_NS);
}

TEST(a_default_rule_ends_only_by_its_name)
{
    static const char *const names[] = { "a", "link-down", "certificate", "siblings-differ" };
    load("disabled_rules: [diverged, failures]\n"
         "rules: [{name: a, when: certificate, limit: 1d}, {name: link-down, when: link_down, for: "
         "5m}]\n");
    yaml_support_expect(&errors, "rules by name", "");
    ck_assert_uint_eq(alerts.rule_count, COUNT_OF(names));
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        ck_assert_str_eq(alerts.rules[i].name, names[i]);
    }
    ck_assert_uint_eq(alerts.rules[1].for_ns, 300 * SEC_NS);
}

/* Also the usual rules, once they are written out. */
TEST(what_is_printed_loads_to_the_same)
{
    static const char *const files[] = { "{}", "false", "{disabled_rules: link-down}",
        "{webhook: 'http://a/$$b', rules: [{name: b, when: availability, limit: 9%}]}",
        "{rules: [{name: b, when: latency, limit: 1s, functions: 'a.*'}]}" };
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        char text[2][2048] = { "", "" };
        load(files[i]);
        for (size_t j = 0; j < COUNT_OF(text); j++) {
            FILE *out = fmemopen(text[j], sizeof(text[j]), "w");
            ck_assert_ptr_nonnull(out);
            config_write(out, &config_alerts_shape, &alerts);
            ck_assert_int_eq(fclose(out), 0);
            load(text[j]);
        }
        yaml_support_expect(&errors, files[i], "");
        ck_assert_str_eq(text[0], text[1]);
    }
}

static const struct wrong {
    const char *text;
    const char *want;
} wrong[] = {
    { "rules: []", "b.yaml:1:8: rules has 0 items (allowed: 1 to 64)\n" },
    { "rules: [{name: a, when: link_dwn}]",
        "b.yaml:1:25: rules[0].when cannot be 'link_dwn'; did you mean 'link_down'? (allowed: "
        "link_down, availability, divergence, certificate, failures, prunes, siblings, "
        "success_rate, "
        "latency)\n" },
    { "rules: [{name: a, when: link_down, limit: 5%}]",
        "b.yaml:1:43: rules[0]: link_down has no limit; say with 'for' how long it may last\n" },
    { "rules: [{name: a, when: failures}]",
        "b.yaml:1:9: rules[0]: failures needs a limit; add limit: 5%\n" },
    { "rules: [{name: a, when: failures, limit: 5}]",
        "b.yaml:1:42: rules[0]: '5' is no limit of failures; write limit: 5%\n" },
    { "rules: [{name: a, when: availability, limit: 100.1%}]",
        "b.yaml:1:46: rules[0]: '100.1%' is no limit of availability; write limit: 99.9%\n" },
    { "rules: [{name: a, when: certificate, limit: 7}]",
        "b.yaml:1:45: rules[0]: '7' is no limit of certificate; write limit: 7d\n" },
    { "rules: [{name: a, when: prunes, limit: few}]",
        "b.yaml:1:40: rules[0]: 'few' is no limit of prunes; write limit: 100\n" },
    { "rules: [{name: a, when: link_down, window: 1h}]",
        "b.yaml:1:36: rules[0]: link_down has no window\n" },
    { "rules: [{name: a, when: link_down, links: [eu, asai]}]",
        "b.yaml:1:43: rules[0].links: there is no link 'asai'; did you mean 'asia'?\n" },
    { "rules: [{name: a, when: link_down}, {name: a, when: divergence}]",
        "b.yaml:1:44: rule 'a' is defined twice; the first is in line 1, column 16\n" },
    { "rules: [{name: a, when: latency, limit: 5%}]",
        "b.yaml:1:41: rules[0]: '5%' is no limit of latency; write limit: 300ms\n" },
    { "rules: [{name: a, when: failures, limit: 5%, functions: f}]",
        "b.yaml:1:46: rules[0]: failures has no functions\n" },
    { "rules: [{name: a, when: latency, limit: 1s, functions: 'a.***'}]",
        "b.yaml:1:56: rules[0].functions: 'a.***' has more than two stars in a row; write * for "
        "characters without a dot, ** for any\n" },
    { "disabled_rules: [link_down]", "b.yaml:1:18: disabled_rules[0]: 'link_down' is no default "
                                     "rule; write link-down, diverged, "
                                     "certificate, failures or siblings-differ\n" },
    { "webhook: ftp://x/", "b.yaml:1:10: webhook: 'ftp://x/' is not the address of a web "
                           "server; write https://host/path\n" },
};

TEST_LOOP(what_is_wrong_is_named, 0, COUNT_OF(wrong))
{
    load(wrong[_i].text);
    yaml_support_expect(&errors, wrong[_i].text, wrong[_i].want);
}
