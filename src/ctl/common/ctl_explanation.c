/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_explanation.c - texts may come from anybody, and are made printable. */
#include "ctl/common/ctl_explanation.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/instant.h"
#include "config/value/value.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_table.h"
#include "policy/policy.h"

#define TEXT_SIZE_MAX 4096

static struct ctl_path
where(const json_t *step)
{
    const char *file = ctl_text(step, "file");
    return ctl_path("%s%s%" JSON_INTEGER_FORMAT, file, file[0] == '\0' ? "line " : ":",
        ctl_integer(step, "line"));
}

static void
print_trace(const json_t *trace)
{
    struct ctl_table table;
    CTL_TABLE(&table, "RULE", "WHERE", "MATCHED", "FAILED ON");
    CTL_EACH (step, trace) {
        char failed_on[TEXT_SIZE_MAX];
        const char *item = ctl_text(step, "item");
        (void)snprintf(failed_on, sizeof(failed_on), "%s%s%s", ctl_text(step, "failed_on"),
            item[0] == '\0' ? "" : ": ", item);
        CTL_ROW(&table, ctl_text(step, "rule"), where(step).text,
            ctl_flag(step, "matched") ? "yes" : "no", failed_on);
    }
    ctl_table_show_rows(&table);
}

static void
print_list(const json_t *list)
{
    (void)putchar('[');
    CTL_EACH (item, list) {
        (void)fputs(item_at == 0 ? "" : ", ", stdout);
        ctl_print_text(json_is_string(item) ? json_string_value(item) : "");
    }
    (void)putchar(']');
}

static struct value_text
write_seconds(double seconds)
{
    return value_write(
        VALUE_DURATION, (uint64_t)llround(fmin(fmax(seconds, 0), 1e9) * (double)SEC_NS));
}

static void
print_advertisement(const json_t *advertisement)
{
    static const char *const keys[] = { "function", "topic", "service", "replies", "function_id",
        "version", "tags", "resources", "scope", "path", "cost", "preference" };
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        const json_t *value = ctl_at(advertisement, keys[i]);
        if (value == NULL) {
            continue;
        }
        (void)printf("  %-12s ", keys[i]);
        if (json_is_boolean(value)) {
            (void)fputs(json_is_true(value) ? "true" : "false", stdout);
        } else if (json_is_array(value)) {
            print_list(value);
        } else if (json_is_integer(value)) {
            (void)printf("%" JSON_INTEGER_FORMAT, json_integer_value(value));
        } else {
            ctl_print_text(ctl_text(advertisement, keys[i]));
        }
        (void)putchar('\n');
    }
    const json_t *ttl = ctl_at(advertisement, "ttl_seconds");
    if (ttl != NULL) {
        (void)printf("  %-12s %s\n", "ttl",
            json_is_number(ttl) ? write_seconds(json_number_value(ttl)).text : "unchanged");
    }
}

/* "rate 500/s, in_flight 200" */
static void
print_limits(const char *title, const json_t *limits)
{
    static const struct {
        const char *key;
        const char *name;
        enum value_kind kind;
    } others[] = {
        { "for_seconds", "for", VALUE_DURATION },
        { "burst", "burst", VALUE_NUMBER },
        { "in_flight", "in_flight", VALUE_NUMBER },
        { "timeout_seconds", "timeout", VALUE_DURATION },
        { "args_bytes", "args", VALUE_SIZE },
        { "size_bytes", "size", VALUE_SIZE },
        { "result_bytes", "result", VALUE_SIZE },
    };
    const char *rate = ctl_text(limits, "rate");
    const char *separator = "";
    (void)printf("  %-12s ", title);
    if (rate[0] != '\0') {
        (void)printf("rate %s", rate);
        separator = ", ";
    }
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        double value = ctl_real(limits, others[i].key);
        bool is_duration = others[i].kind == VALUE_DURATION;
        struct value_text text =
            is_duration ? write_seconds(value) : value_write(others[i].kind, (uint64_t)value);
        if (value > 0) {
            (void)printf("%s%s %s", separator, others[i].name, text.text);
            separator = ", ";
        }
    }
    (void)putchar('\n');
}

static void
print_cache(const json_t *cache)
{
    (void)printf("  %-12s for %s", "cache", write_seconds(ctl_real(cache, "for_seconds")).text);
    if (ctl_real(cache, "stale_seconds") > 0) {
        (void)printf(", stale %s", write_seconds(ctl_real(cache, "stale_seconds")).text);
    }
    if (ctl_real(cache, "size_bytes") > 0) {
        (void)printf(
            ", size %s", value_write(VALUE_SIZE, (uint64_t)ctl_real(cache, "size_bytes")).text);
    }
    (void)fputs(ctl_text(cache, "purge_on")[0] == '\0' ? "" : ", purge_on ", stdout);
    ctl_print_text(ctl_text(cache, "purge_on"));
    CTL_EACH (topic, ctl_at(cache, "purge_on")) {
        (void)fputs(topic_at == 0 ? ", purge_on " : " or ", stdout);
        ctl_print_text(json_is_string(topic) ? json_string_value(topic) : "");
    }
    (void)putchar('\n');
}

/* Only a running bridge knows the other end. */
static void
print_caching(const json_t *caching)
{
    (void)printf("  %-12s ", "caching");
    if (ctl_is(caching, "lacks", "here")) {
        (void)puts("off: the function's owner consents, but this rule has no cache");
    } else if (ctl_is(caching, "lacks", "partner")) {
        (void)puts("off: the export rule of the function's owner has no cache, or a rule on the "
                   "way drops it");
    } else if (ctl_at(caching, "for_seconds") == NULL) {
        (void)puts("offered; the partner's import rule needs cache too");
    } else {
        (void)printf("on: for %s, stale %s\n", write_seconds(ctl_real(caching, "for_seconds")).text,
            write_seconds(ctl_real(caching, "stale_seconds")).text);
    }
    if (ctl_at(caching, "not_stored") != NULL) {
        (void)printf("  %-12s ", "not stored");
        ctl_print_line(
            "%s: %s", ctl_text(caching, "not_stored.reason"), ctl_text(caching, "not_stored.text"));
    }
}

static void
print_compression(const json_t *explanation, const char *key)
{
    if (ctl_is(explanation, key, "off")) {
        (void)printf("  %-12s off\n", key);
    }
}

static void
print_amounts(const json_t *explanation, const char *key)
{
    if (json_is_object(ctl_at(explanation, key))) {
        print_limits(key, ctl_at(explanation, key));
    }
}

static void
print_cache_and_caching(const json_t *explanation, const char *key)
{
    if (json_is_object(ctl_at(explanation, key))) {
        print_cache(ctl_at(explanation, key));
    }
    if (json_is_object(ctl_at(explanation, "caching"))) {
        print_caching(ctl_at(explanation, "caching"));
    }
}

static void
print_merge(const json_t *explanation, const char *key)
{
    if (ctl_flag(explanation, key)) {
        (void)printf("  %-12s one service with all other functions merged under this name\n", key);
    }
}

static void
print_origin_header(const json_t *explanation, const char *key)
{
    if (ctl_text(explanation, key)[0] != '\0') {
        (void)printf("  %-12s ", "header");
        ctl_print_text(ctl_text(explanation, key));
        (void)puts(" is set to the origin");
    }
}

static void
print_actions(const json_t *explanation)
{
    static const struct {
        enum policy_action_key action;
        void (*print)(const json_t *explanation, const char *key);
    } lines[] = {
        { POLICY_ACTION_COMPRESSION, print_compression },
        { POLICY_ACTION_LIMITS, print_amounts },
        { POLICY_ACTION_KEEP, print_amounts },
        { POLICY_ACTION_ORIGIN_HEADER, print_origin_header },
        { POLICY_ACTION_CACHE, print_cache_and_caching },
        { POLICY_ACTION_MERGE, print_merge },
        { POLICY_ACTION_REPLIES, NULL }, /* it is printed with the advertisement */
        { POLICY_ACTION_RETRY, NULL },
    };
    static_assert(COUNT_OF(lines) == POLICY_ACTION_COUNT, "each action needs a row here");
    for (size_t i = 0; i < COUNT_OF(lines); i++) {
        if (lines[i].print != NULL) {
            lines[i].print(explanation, policy_action_rows[lines[i].action].key);
        }
    }
}

/* Name the first rule that a rejected item misses for lack of `transit`. */
static void
print_transit_hint(const json_t *explanation)
{
    CTL_EACH (step, ctl_at(explanation, "trace")) {
        if (ctl_is(step, "failed_on", "transit") && ctl_is(explanation, "action", "reject")) {
            ctl_print_line(
                "Rule '%s' lacks transit: true, so it accepts nothing from other federations.",
                ctl_text(step, "rule"));
            return;
        }
    }
}

void
ctl_explanation_print(const json_t *explanation)
{
    const char *reason = ctl_text(explanation, "reason");
    const json_t *advertisement = ctl_at(explanation, "advertisement");
    print_trace(ctl_at(explanation, "trace"));
    (void)printf("%s by rule '%s'%s", ctl_text(explanation, "action"),
        ctl_text(explanation, "rule"), reason[0] == '\0' ? "" : ": ");
    ctl_print_text(reason);
    (void)putchar('\n');
    if (json_is_object(advertisement)) {
        print_advertisement(advertisement);
    }
    const json_t *weight = ctl_at(explanation, "weight");
    if (json_is_integer(weight) && json_integer_value(weight) != POLICY_WEIGHT_DEFAULT) {
        (void)printf("  %-12s %" JSON_INTEGER_FORMAT "\n", "weight", json_integer_value(weight));
    }
    print_actions(explanation);
    print_transit_hint(explanation);
}

/* ---- The choice among imports ---- */

bool
ctl_share_is_partial(const json_t *share)
{
    /* The parts of a link's bridges need not add up to exactly 1. */
    double part = json_number_value(ctl_at(share, "part"));
    return part > 0 && part < 0.999;
}

/* Describe the import's share, if its rank would mislead about its calls. false: it would not. */
static bool
write_share(const json_t *import, size_t shown_count, struct reason *words)
{
    const json_t *share = ctl_at(import, "share");
    bool is_first = ctl_is(import, "offer", "offered");
    bool is_standby =
        ctl_is(import, "offer", "standby") && ctl_text(import, "chosen_link")[0] != '\0';
    if (share == NULL || (!is_first && !is_standby)) {
        return false;
    }
    const char *lost_by = ctl_text(share, "lost_by");
    bool is_weighted = ctl_flag(share, "weighted");
    if (lost_by[0] != '\0') {
        reason_set(words, "standby: loses by %s", lost_by);
        /* An import that loses by its version or resources still serves the calls that ask for them. */
        return is_first ? ctl_integer(import, "candidates") > (json_int_t)shown_count &&
                              (strcmp(lost_by, "weight") == 0 || strcmp(lost_by, "health") == 0)
                        : is_weighted;
    }
    reason_set(words, "%.3g %% of the calls%s", 100 * json_number_value(ctl_at(share, "part")),
        is_weighted ? " by weight" : "");
    /* A share covers all bridges of a link, so it says nothing of their ranks. */
    return is_weighted || (is_first && ctl_share_is_partial(share)) ||
           (is_standby &&
               !span_equal(ctl_link_name(import, "link"), ctl_link_name(import, "chosen_link")));
}

void
ctl_choice_write(const json_t *import, size_t shown_count, char *text, size_t size)
{
    struct reason words;
    const char *offer = ctl_text(import, "offer");
    const char *link = ctl_text(import, "chosen_link");
    const char *by = ctl_text(import, "decided_by");
    json_int_t candidates = ctl_integer(import, "candidates");
    reason_set(&words, "%s", strcmp(offer, "offered") == 0 ? "" : offer);
    if (strcmp(offer, "standby") == 0) {
        reason_add(&words, "%s%s%s%s", link[0] == '\0' ? "" : ": link ", link,
            by[0] == '\0' ? "" : " by ", by);
    } else if (candidates > (json_int_t)shown_count) {
        /* It is the one, or would be: of how many, and by which step. */
        reason_add(&words, "%sfirst of %" JSON_INTEGER_FORMAT " by %s",
            words.text[0] == '\0' ? "" : ", ", candidates, by);
    }
    struct reason share;
    words = write_share(import, shown_count, &share) ? share : words;
    const char *but = ctl_flag(import, "stale")     ? "stale"
                      : ctl_flag(import, "doubted") ? "doubted"
                                                    : "";
    const char *comma = words.text[0] == '\0' || but[0] == '\0' ? "" : ", ";
    (void)snprintf(text, size, "%s%s%s", words.text, comma, but);
}
