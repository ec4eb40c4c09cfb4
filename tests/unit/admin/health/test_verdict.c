/* SPDX-License-Identifier: Apache-2.0 */
/* test_verdict.c - lists of findings, and the line that each becomes. */
#include "admin/health/verdict.h"

#include <stdlib.h>
#include <string.h>

#include "config/value/value.h"
#include "tests/support/check_failed.h"
#include "tests/support/listed_findings.h"
#include "tests/support/test.h"

#define NOW "2026-03-05T09:46:30Z"

/* The lists have ' in place of ". A later member replaces an earlier one. */
#define FINDING(id_, severity_, more_)                                                             \
    "{'id':'" id_ "','severity':'" severity_ "','bridge':'us-1','link':'eu','cause':'why',"        \
    "'since':'2026-03-05T09:42:00.000Z'" more_ "}"
#define FAILING(name_, more_)                                                                      \
    FINDING("function-failing", "failed",                                                          \
        ",'subject':'" name_ "','function':'" name_ "','direction':'import',"                      \
        "'error_type':'ConnectionError'" more_)
#define REFUSED(more_)                                                                             \
    FINDING("calls-refused", "note", ",'function':'b','error_type':'rate_limited'," more_)

/* clang-format off */
static const struct {
    const char *name;
    const char *findings;
    const char *state;
    json_int_t count;
    const char *party; /* "": none */
} rows[] = {
    { "nothing", "[]", "ok", 0, "" },
    { "a note", "[" FINDING("link-flaps", "note", "") "]", "ok", 0, "" },
    { "acknowledged", "[" FINDING("function-lost", "acknowledged", "") "]", "ok", 0, "" },
    { "two functions, by the earlier one", "[" FAILING("a", ",'since':'2026-03-05T09:45:00Z'") "," FAILING("b", "") ","
        FAILING("c", ",'link':'ap'") "]", "failed", 3, "partner_cluster" },
    { "the same in another order", "[" FAILING("b", "") "," FAILING("a", "") "]", "failed", 2, "partner_cluster" },
    { "a function that has recovered", "[" FAILING("a", ",'stopped':true") "," FAILING("eu.b", "") "]", "failed", 2, "partner_cluster" },
    { "a failing function on a closed link", "[" FAILING("eu.b", "") "," FINDING("link-closed", "warning", "") "]", "failed", 2, "partner_cluster" },
    { "only that one", "[" FAILING("b", ",'stopped':true") "]", "failed", 1, "partner_cluster" },
    { "its breaker is still open", "[" FAILING("b", ",'severity':'warning','stopped':true") "," FINDING("breakers-open", "warning", ",'function':'b'") "]",
        "warning", 2, "partner_cluster" },
    { "more breakers than can be named", "[" FINDING("breakers-open", "warning", ",'party':'cluster'") "]",
        "warning", 1, "cluster" },
    { "a covered link", "[" FINDING("link-down", "warning", ",'covered':true,'bridge':'us-2'") "]", "warning", 1, "path" },
    { "a filling backlog beside it", "[" FINDING("link-down", "warning", ",'covered':true") "," FINDING("backlog-filling", "warning", "") "]",
        "warning", 2, "bridge" },
    { "an expiring certificate beside it", "[" FINDING("link-down", "warning", ",'covered':true") "," FINDING("certificate-expiring", "warning", "") "]",
        "warning", 2, "bridge" },
    { "a diverged table beside it", "[" FINDING("link-down", "warning", ",'covered':true") "," FINDING("table-diverged", "warning", "") "]",
        "warning", 2, "partner_bridge" },
    { "an error beside it", "[" FINDING("link-down", "warning", ",'covered':true") "," FINDING("reconnect-failing", "warning", "") "]",
        "warning", 2, "path" },
    { "a critical alert beside a covered bridge", "[" FINDING("cluster-lost", "warning", ",'covered':true") "," FINDING("functions-dropped", "warning", "") "]",
        "warning", 2, "bridge" },
    { "two covered faults, and a mild one", "[" FINDING("member-silent", "warning", ",'covered':true") ","
        FINDING("cluster-lost", "warning", ",'covered':true,'since':'2026-03-05T09:45:00Z'") "," FINDING("renewal-overdue", "warning", "") "]",
        "warning", 3, "cluster" },
    { "lost publications beside it", "[" FINDING("link-down", "warning", ",'covered':true") "," FINDING("publications-lost", "warning", ",'party':'bridge'") "]",
        "warning", 2, "bridge" },
    { "a loss that is over", "[" FINDING("publications-lost", "warning", ",'party':'bridge','stopped':true") "]",
        "warning", 1, "bridge" },
    { "a gap", "[" FINDING("publications-lost", "warning", ",'party':'bridge','stopped':true,'uncertain':true") "]",
        "warning", 1, "bridge" },
    { "a certain loss beside a gap", "[" FINDING("publications-lost", "warning", ",'party':'cluster','stopped':true,'uncertain':true") ","
        FINDING("publications-lost", "warning", ",'party':'bridge','stopped':true") "]",
        "warning", 2, "bridge" },
    { "an export without a message", "[" FAILING("b", ",'direction':'export','party':'cluster'") "]", "failed", 1, "cluster" },
    { "a hub", "[" FAILING("b", ",'direction':'export','party_link':'ap'") "]", "failed", 1, "partner_cluster" },
    { "a failure before an earlier warning", "[" FINDING("seed-not-joined", "warning", "") "," FINDING("link-down", "failed", "") "]",
        "failed", 2, "path" },
    { "the outage behind a symptom", "[" FINDING("deferred", "warning", ",'link':null") "," FAILING("a", ",'explained_by':'deferred'") "]",
        "failed", 1, "cluster" },
    { "the clock behind a member's fault", "[" FINDING("clock-differs", "warning", ",'subject':'ws://a','party':'bridge'") ","
        FINDING("offers-not-listed", "failed", ",'subject':'ws://a'") "]", "failed", 2, "bridge" },
    { "covered", "[" FINDING("member-silent", "warning", ",'covered':true,'since':'2026-03-05T03:00:00Z'") "]", "warning", 1, "cluster" },
    { "a missing sibling", "[" FINDING("sibling-unreachable", "warning", ",'subject':'us-2'") "]", "warning", 1, "bridge" },
    { "a link that this sibling may cover", "[" FINDING("sibling-unreachable", "warning", ",'subject':'us-2'") "," FINDING("link-down", "failed", "") "]", "failed", 2, "path" },
    { "siblings of two authorities", "[" FINDING("sibling-unreachable", "warning", ",'subject':'us-2','cause':'certificate verify failed'") "]", "warning", 1, "bridge" },
    { "rules that meet no wish of the partner", "[" FINDING("topics-blocked", "warning", ",'party_link':'eu'") "]", "warning", 1, "bridge" },
    { "publications that a partner has not confirmed", "[" FINDING("publications-lost", "warning", ",'party':'partner_cluster','uncertain':true") "]", "warning", 1, "partner_cluster" },
    { "a lost function beside a failing one", "[" FINDING("function-lost", "failed", ",'function':'eu.a','direction':'import'") ","
        FINDING("calls-refused", "failed", ",'function':'eu.a','direction':'import','party':'partner_cluster','explained_by':'function-lost'") ","
        FINDING("function-failing", "failed", ",'function':'eu.b','direction':'import'") "]", "failed", 2, "partner_cluster" },
    { "a sibling's clone", "[" FINDING("bridge-cloned", "warning", ",'bridge':'ws://a:1','subject':'us-2'") "]", "warning", 1, "bridge" },
    { "a partner's clone", "[" FINDING("bridge-cloned", "warning", ",'party':'partner_bridge'") "]", "warning", 1, "partner_bridge" },
    { "siblings that differ", "[" FINDING("siblings-differ", "warning", ",'also_on':['us-2','us-2','us-3']") "]", "warning", 1, "bridge" },
    { "the same before the other has noticed", "[" FINDING("siblings-differ", "warning", "") "]", "warning", 1, "bridge" },
    { "a partner's certificate that we refuse", "[" FINDING("link-down", "failed", ",'party':'bridge','cause':'certificate verify failed'") "]", "failed", 1, "bridge" },
    { "a partner's expired certificate", "[" FINDING("link-down", "failed", ",'party':'bridge','cause':'certificate verify failed: certificate has expired'") "]", "failed", 1, "bridge" },
    { "ours has expired too", "[" FINDING("link-down", "failed", ",'party':'bridge','cause':'certificate verify failed; our certificate has expired'") "]", "failed", 1, "bridge" },
    { "our expired list", "[" FINDING("link-down", "failed", ",'party':'bridge','cause':'certificate verify failed: CRL has expired'") "]", "failed", 1, "bridge" },
    { "our list that expires on a connection", "[" FINDING("link-down", "failed", ",'party':'bridge','cause':'the other end\\u0027s certificate or a revocation list has expired; a CRL in our crl_file has expired'") "]", "failed", 1, "bridge" },
    { "merged clusters", "[" FINDING("clusters-merged", "failed", "") "]", "failed", 1, "cluster" },
    { "a sibling with another policy", "[" FINDING("link-down", "failed", "") "," FINDING("siblings-differ", "warning", "") "]", "failed", 2, "path" },
    { "its link is down too", "[" FINDING("link-down", "failed", ",'also_on':['us-2']") "," FINDING("siblings-differ", "warning", "") "]", "failed", 2, "path" },
    { "a denial", "[" FINDING("topics-stopped", "warning", ",'party':'bridge'") "]", "warning", 1, "bridge" },
    { "our certificate that a partner refuses", "[" FINDING("reconnect-failing", "warning", ",'party':'partner_bridge','cause':'it does not trust ours'") "]", "warning", 1, "partner_bridge" },
    { "a loss that outlasts its outage", "[" FINDING("partner-unreachable", "warning", ",'stopped':true,'cause':'over'") ","
        FINDING("function-lost", "failed", ",'function':'a','direction':'import','explained_by':'partner-unreachable'") "]", "failed", 2, "partner_cluster" },
    { "a deferral before its member is named", "[" FINDING("member-disconnected", "warning", ",'covered':true,'since':'2026-03-05T09:45:00Z'") ","
        FINDING("deferred", "warning", "") "]", "warning", 2, "cluster" },
    { "our revoked certificate", "[" FINDING("link-down", "failed", ",'party':'partner_bridge','cause':'our certificate is revoked'") "]", "failed", 1, "partner_bridge" },
    { "our new certificate that a partner refuses", "[" FINDING("certificate-not-accepted", "warning", "") "]", "warning", 1, "partner_bridge" },
    { "our expired certificate, which a sibling refuses", "[" FINDING("sibling-unreachable", "warning", ",'subject':'us-2','party_link':'us-1'") "]", "warning", 1, "bridge" },
    { "a sibling's expired certificate", "[" FINDING("sibling-unreachable", "warning", ",'subject':'us-2','cause':'certificate verify failed: it has expired'") "]", "warning", 1, "bridge" },
    { "a sibling's wrong clock", "[" FINDING("clock-differs", "warning", ",'party':'bridge','party_link':'us-2'") "]", "warning", 1, "bridge" },
    { "a sibling that still shares", "[" FINDING("still-shared", "failed", ",'link':null,'party_link':'us-2'") "]", "failed", 1, "bridge" },
    { "a server that calls, but cannot be dialed", "[" FINDING("server-not-dialed", "failed", "") "]", "failed", 1, "cluster" },
    { "the same on two bridges", "[" FINDING("server-not-dialed", "failed", ",'also_on':['us-2']") "]", "failed", 1, "cluster" },
    { "a member that two bridges miss", "[" FINDING("member-silent", "failed", ",'also_on':['us-2']") "]", "failed", 1, "cluster" },
    { "a bridge without any member", "[" FINDING("cluster-lost", "failed", "") "]", "failed", 1, "cluster" },
    { "two such bridges, and one that is back", "[" FINDING("cluster-lost", "failed", "") "," FINDING("cluster-lost", "warning", ",'bridge':'us-2'") ","
        FINDING("cluster-lost", "warning", ",'bridge':'us-3','stopped':true") "]", "failed", 3, "cluster" },
    { "two such bridges, and ours has restarted", "[" FINDING("cluster-lost", "failed", ",'since':'2026-03-05T09:45:00Z'") ","
        FINDING("cluster-lost", "warning", ",'bridge':'us-2'") ","
        FINDING("cluster-lost", "warning", ",'bridge':'us-3','stopped':true,'since':'2026-03-05T09:30:00Z'") "]", "failed", 3, "cluster" },
    { "a new partner", "[" FINDING("link-down", "failed", ",'explained_by':'new-partner','since':'2026-03-01T00:00:00Z'") "]", "warning", 1,
        "path" },
    { "a sibling's clock is ahead", "[" FINDING("partner-topics-failing", "failed", ",'since':'2026-03-05T10:00:00Z'") "]", "failed", 1,
        "partner_bridge" },
    { "no start and no party", "[" FINDING("function-failing", "failed", ",'since':null") "]", "failed", 1, "partner_cluster" },
    { "the refusals behind a link's sum", "[" REFUSED("'direction':'export','party':'bridge','stopped':true") ","
        FINDING("failures", "warning", ",'stopped':true,'since':'2026-03-05T09:44:00Z'") "]", "warning", 1, "bridge" },
    { "refusals that are not in that sum", "[" REFUSED("'party':'bridge','stopped':true") "," REFUSED("'party':'bridge','link':'ap'") ","
        FINDING("failures", "warning", "") "]", "warning", 1, "path" },
    { "a sum that outlasts its outage", "[" REFUSED("'party':'bridge','stopped':true") ","
        REFUSED("'party':'partner_cluster','direction':'import','stopped':true,'explained_by':'partner-unreachable'") ","
        FINDING("failures", "warning", ",'explained_by':'partner-unreachable'") "]", "warning", 1, "partner_cluster" },
    { "another cause of the same functions", "[" FAILING("a", "") "," FAILING("b", "") "," FAILING("b", ",'id':'calls-refused','party':'path'") "]",
        "failed", 3, "partner_cluster" },
    { "another cause of the same harm", "[" FINDING("publications-lost", "failed", "") "," FINDING("publications-lost", "warning", ",'topic':'t','party':'path'") ","
        FINDING("topic-unread", "warning", ",'topic':'u'") "]", "failed", 3, "bridge" },
    { "a later sibling", "[" FINDING("new-kind", "new-severity", ",'party':'new-party','since':7") "]", "warning", 1, "bridge" },
};

static const unsigned char texts[] = {
#embed "../../../golden/verdicts.txt" suffix(, 0)
};
/* clang-format on */

static json_t *
parse(const char *text)
{
    char *copy = strdup(text);
    ck_assert_ptr_nonnull(copy);
    for (char *quote = copy; (quote = strchr(quote, '\'')) != NULL;) {
        *quote = '"';
    }
    json_t *json = json_loads(copy, 0, NULL);
    ck_assert_msg(json != NULL, "no JSON: %s", copy);
    free(copy);
    return json;
}

TEST_LOOP(the_verdict_names_the_harm_its_start_and_the_party, 0, COUNT_OF(rows))
{
    struct wall now;
    ck_assert_int_eq(value_read_time(NOW, &now), VALUE_OK);
    json_t *findings = parse(rows[_i].findings);
    json_t *messages = parse("{'a':{'ConnectionError':'database is down'},'b':{'Other':'old'}}");
    json_t *verdict = verdict_of_list(findings, messages, now);
    json_t *line = json_sprintf("\n%s: %s\n", rows[_i].name, admin_get_text(verdict, "text"));
    ck_assert_msg(strstr((const char *)texts, json_string_value(line)) != NULL,
        "tests/golden/verdicts.txt lacks%s", json_string_value(line));
    json_decref(line);
    ck_assert_str_eq(admin_get_text(verdict, "state"), rows[_i].state);
    ck_assert_str_eq(admin_get_text(verdict, "party"), rows[_i].party);
    ck_assert_int_eq(json_integer_value(json_object_get(verdict, "count")), rows[_i].count);
    json_decref(verdict);
    json_decref(messages);
    json_decref(findings);
}

/* The rows have no `cause_code`, as from a sibling of 0.8.0. With codes, each gets the same verdict, whatever its words. */
TEST_LOOP(the_words_of_a_finding_decide_nothing, 0, COUNT_OF(rows))
{
    static const char *const wordings[] = { "", "our certificate is revoked",
        "certificate verify failed", "this bridge has just started" };
    json_t *findings = parse(rows[_i].findings);
    json_t *expected = verdict_of_list(findings, NULL, (struct wall){ 0 });
    struct reason first = { "" };
    for (size_t i = 0; i < COUNT_OF(wordings); i++) {
        struct reason cause;
        reason_set(&cause, "<%s", wordings[i]);
        json_t *coded = json_deep_copy(findings);
        for (size_t k = 0; k < json_array_size(coded); k++) {
            struct finding_item item = finding_decode(json_array_get(findings, k));
            item.cause = cause.text;
            (void)json_object_update_new(json_array_get(coded, k), finding_encode(&item));
        }
        json_t *verdict = verdict_of_list(coded, NULL, (struct wall){ 0 });
        const char *text = admin_get_text(verdict, "text");
        reason_set(&cause, "%.*s", (int)strcspn(text, "<"), text);
        first = i == 0 ? cause : first;
        ck_assert_str_eq(cause.text, first.text);
        ck_assert_msg(
            strncmp(admin_get_text(expected, "text"), first.text, strlen(first.text)) == 0,
            "%s: got %s", rows[_i].name, text);
        ck_assert_str_eq(admin_get_text(verdict, "party"), rows[_i].party);
        json_decref(verdict);
        json_decref(coded);
    }
    json_decref(expected);
    json_decref(findings);
}

TEST(a_verdict_that_is_too_long_ends_with_a_whole_word)
{
    struct reason cause = { "" };
    for (int i = 0; i < 60; i++) {
        reason_add(&cause, " 1234567");
    }
    json_t *findings = parse("[" FINDING("link-down", "failed", "") "]");
    (void)json_object_set_new(json_array_get(findings, 0), "cause", json_string(cause.text));
    json_t *verdict = verdict_of_list(findings, NULL, (struct wall){ 0 });
    const char *text = admin_get_text(verdict, "text");
    ck_assert_str_eq(text + strlen(text) - 12, " 1234567 ...");
    json_decref(verdict);
    json_decref(findings);
}
