/* SPDX-License-Identifier: Apache-2.0 */
/* prop_quick.c - the fast paths take ordinary calls. Of damaged ones they take only what the general readers read the same. */
#include "base/prng.h"
#include "core/json/json_skip.h"
#include "core/limits.h"
#include "tests/support/check_failed.h"
#include "tests/support/property.h"
#include "tests/support/quick_same.h"

#define TRIES 600
#define ROOM  8192

/* An apostrophe stands for a quote. */
#define TRACE "'traceparent':'00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'"
#define VALUE "[-0.5e+3, 10,'\\u00e9\\ud83d\\ude00\xc3\xa9\\n',{'k' : [true,false,null],'':{}},[ ]]"
#define HEAD                                                                                       \
    "{'role':'fabric-message','payload':{'message_id':'m','topic':'t','message_type':'rpc','"      \
    "delivery':'d','payload':"

static const char *const samples[] = {
    HEAD "{'kind':'rpc-request','request_id':'r','command':'f','args':" VALUE
         ",'kwargs':{'a':1},'resources':['gpu'],"
         "'function_id':'i','version_constraint':'>=1','target_cluster':'c','target_node':'n','"
         "reply_to':'o',"
         "'federation_path':['p'],'federation_remaining_hops':4},'headers':{'correlation_id':'x','"
         "source_cluster':'s',"
         "'target_cluster':'d','routing_path':['a','b'],'federation_path':['q'],'hop_budget':5,'"
         "priority':'normal',"
         "'metadata':{" TRACE "}},'timestamp':1.5}}",
    HEAD "{'kind':'rpc-response','request_id':'r','success':true,'result':" VALUE
         ",'error':{'e':1},'responder':'n',"
         "'reply_to':'o','reply_cluster':'c','routing_path':['o','n']},'headers':{'metadata':{},'"
         "correlation_id':'x'}}}",
    "{'role':'fabric-message','payload':{'message_id':'m','topic':'t','message_type':'pubsub','"
    "delivery':'d','payload':"
    "{'topic':'a.b','payload':" VALUE
    ",'timestamp':17.25,'message_id':'i','publisher':'p','headers':{'k':[1]},"
    "'routing_path':null,'current_hop':null},'headers':{'correlation_id':'x','routing_path':['a'],'"
    "hop_budget':0},'timestamp':1.5}}",
    "{'role':'rpc','cmds':[{'name':'a','fun':'f','args':[1],'kwargs':{},'locs':['l'],'function_id':"
    "'i',"
    "'version_constraint':'1','target_cluster':'c','routing_topic':null}],'u':'u'," TRACE
    ",'return_intermediate_results':true,"
    "'intermediate_result_callback_topic':null,'include_execution_summary':false,'debug_mode':"
    "false}",
};

static const char *const scraps[] = { "", "null", "\"\"", "\"x\"", "[]", "{}", "true", "0", "12",
    "-", "1e400", "1.", ",", ":", "\"", "\\", "\\u0041", "\\ud800", " ", "\x01", "\xff", "{", "}",
    "[", "]", "[\"\",\"\",\"\",\"\",\"\",\"\",\"\"]" };

struct text {
    char data[ROOM];
    size_t size;
};

static void
spell(struct text *text, const char *sample)
{
    text->size = strlen(sample);
    for (size_t i = 0; i < text->size; i++) {
        text->data[i] = sample[i] == '\'' ? '"' : sample[i];
    }
}

static size_t
next_of(const struct text *text, size_t at, const char *bytes)
{
    while (at < text->size && strchr(bytes, text->data[at]) == NULL) {
        at++;
    }
    return at < text->size ? at : text->size;
}

/* Replaces a byte, a value, a member or the rest; by a scrap, a member, or a run of about the longest name. */
static void
damage(struct text *text, struct prng *prng)
{
    char with[ROOM];
    size_t from = prng_below(prng, text->size + 1);
    size_t to = from + (from < text->size && prng_below(prng, 2) == 0);
    const char *scrap = scraps[prng_below(prng, COUNT_OF(scraps))];
    size_t size = strlen(scrap);
    memcpy(with, scrap, size + 1);
    uint64_t kind = prng_below(prng, 10);
    if (kind < 3) {
        from = next_of(text, from, ":");
        from += from < text->size;
        to = next_of(text, from, ",}");
    } else if (kind < 6) {
        size_t other = next_of(text, kind == 3 ? from : prng_below(prng, text->size + 1), ",");
        size = kind == 5 ? 0 : next_of(text, other + 1, ",}") - other;
        memcpy(with, &text->data[other], size);
        from = next_of(text, from, ",");
        to = kind == 5 ? next_of(text, from + 1, ",}") : from;
    } else if (kind == 6) {
        size = NAME_SIZE_MAX - prng_below(prng, 3);
        memset(with, '1', size);
    } else if (kind == 7) {
        to = text->size;
    }
    memmove(&text->data[from + size], &text->data[to], text->size - to);
    memcpy(&text->data[from], with, size);
    text->size += size - (to - from);
}

static bool
holds_for_damaged(
    const char *sample, uint64_t seed, enum quick_verdict (*judge)(struct wire *, struct span))
{
    struct prng prng = { .state = seed };
    struct text text;
    struct wire wire;
    wire_init(&wire);
    spell(&text, sample);
    bool holds = judge(&wire, span_from(text.data, text.size)) == QUICK_READS_THE_SAME;
    for (int i = 0; holds && i < TRIES; i++) {
        spell(&text, sample);
        for (uint64_t left = 1 + prng_below(&prng, 2); left > 0; left--) {
            damage(&text, &prng);
        }
        /* A block of its own, so that sanitizers see a read past its end. */
        char *exact = memcpy(malloc(text.size + (text.size == 0)), text.data, text.size);
        wire_reset(&wire);
        holds = judge(&wire, span_from(exact, text.size)) != QUICK_DIFFERS;
        free(exact);
    }
    if (!holds) {
        printf("%.*s\n", (int)text.size, text.data);
    }
    return wire_destroy(&wire) && holds;
}

static bool
calls_are_read_the_same(uint64_t seed)
{
    return holds_for_damaged(samples[seed % COUNT_OF(samples)], seed, quick_compare);
}

static enum quick_verdict
compare_skip(struct wire *wire, struct span text)
{
    struct json_doc doc;
    if (json_scan(text, NULL, 0, &wire->tape, &doc, NULL) != JSON_OK) {
        const uint8_t *end = text.data + text.size;
        return json_skip(text.data, end) == end ? QUICK_DIFFERS : QUICK_LEAVES_IT;
    }
    struct span value = json_raw(&doc, 0);
    bool same = json_skip(value.data, text.data + text.size) == value.data + value.size;
    return same ? QUICK_READS_THE_SAME : QUICK_DIFFERS;
}

static bool
values_are_valid_alike(uint64_t seed)
{
    return holds_for_damaged(VALUE, seed, compare_skip);
}

int
main(int argc, char **argv)
{
    static const struct property properties[] = {
        { "the fast path reads calls as the decoders do", calls_are_read_the_same },
        { "json_skip accepts the values that json_scan accepts", values_are_valid_alike },
    };
    return property_main(argc, argv, properties, COUNT_OF(properties), 400);
}
