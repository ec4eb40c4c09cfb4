/* SPDX-License-Identifier: Apache-2.0 */
/* test_ctl_choice.c - what is told of the choice among imports. */
#include "ctl/common/ctl_explanation.h"
#include "tests/support/test.h"

#include <stdio.h>
#include <stdlib.h>

static const struct choice {
    const char *json;
    const char *words;
} choices[] = {
    { "{'offer':'offered','chosen_link':'eu','decided_by':'only','candidates':1}", "" },
    { "{'offer':'offered','chosen_link':'eu','decided_by':'hops','candidates':3}",
        "first of 3 by hops" },
    { "{'offer':'offered','chosen_link':'eu','decided_by':'only','candidates':1,'stale':true}",
        "stale" },
    { "{'offer':'conflict','chosen_link':'eu','decided_by':'only','candidates':1}", "conflict" },
    { "{'offer':'pending','chosen_link':'eu','decided_by':'cost','candidates':2}",
        "pending, first of 2 by cost" },
    { "{'offer':'standby','chosen_link':'ap','decided_by':'round_trip','candidates':null}",
        "standby: link ap by round_trip" },
    { "{'offer':'standby','chosen_link':'ap','decided_by':'stale','stale':true}",
        "standby: link ap by stale, stale" },
    { "{'offer':'standby','chosen_link':'ap','decided_by':'freshness','stale':false,'doubted':"
      "true}",
        "standby: link ap by freshness, doubted" },
    { "{'offer':'offered','chosen_link':'ap','decided_by':'only','stale':true,'doubted':true}",
        "stale" },
    { "{'offer':'offered','chosen_link':'ap','decided_by':'only','candidates':1,'doubted':true}",
        "doubted" },
    { "{'offer':'standby','chosen_link':null,'decided_by':null}", "standby" },
    { "{'offer':'standby','link':'ap','chosen_link':'eu','decided_by':'round_trip','share':{'part':"
      "0.8,'weighted':true}}",
        "80 % of the calls by weight" },
    { "{'offer':'standby','link':'ap','chosen_link':'eu','decided_by':'bridge','doubted':true,"
      "'share':{'part':0.5}}",
        "50 % of the calls, doubted" },
    { "{'offer':'standby','link':'eu~2','chosen_link':'eu','decided_by':'bridge','share':{'part':1}"
      "}",
        "standby: link eu by bridge" },
    { "{'offer':'standby','link':'ap','chosen_link':'eu','decided_by':'bridge','share':{'weighted':"
      "true,'lost_by':'weight'}}",
        "standby: loses by weight" },
    { "{'offer':'offered','decided_by':'preference','candidates':2,'share':{'lost_by':'health'}}",
        "standby: loses by health" },
    { "{'offer':'offered','decided_by':'only','candidates':1,'share':{'lost_by':'version'}}", "" },
    { "{'offer':'offered','decided_by':'hops','candidates':2,'share':{'lost_by':'version'}}",
        "first of 2 by hops" },
    { "{'offer':'conflict','candidates':1,'share':{'weighted':true,'lost_by':'function_id'}}",
        "conflict" },
    { "{'offer':'offered','decided_by':'bridge','candidates':2,'share':{'part':0.5}}",
        "50 % of the calls" },
    /* The sum of six sixths. */
    { "{'offer':'offered','decided_by':'hops','candidates':7,'share':{'part':0.9999999999999999}}",
        "first of 7 by hops" },
    { "{}", "" },
};

TEST_LOOP(words_say_which_step_decided, 0, (int)(sizeof(choices) / sizeof(choices[0])))
{
    const struct choice *c = &choices[_i];
    char text[128];
    char json[256];
    (void)snprintf(json, sizeof(json), "%s", c->json);
    for (char *at = json; *at != '\0'; at++) {
        *at = *at == '\'' ? '"' : *at;
    }
    json_t *import = json_loads(json, 0, NULL);
    ck_assert_ptr_nonnull(import);
    ctl_choice_write(import, 1, text, sizeof(text));
    ck_assert_str_eq(text, c->words);
    json_decref(import);
}
