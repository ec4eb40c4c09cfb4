/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_services.c - what functions take, by the file or by their workers' word, and functions that workers register. */
#include <stdlib.h>

#include "node/node.h"
#include "tests/support/check_failed.h"
#include "tests/support/node_rig.h"
#include "tests/support/test.h"

#define TEXT(literal_)                                                                             \
    {                                                                                              \
        (const uint8_t *)("" literal_), sizeof(literal_) - 1                                       \
    }
#define FUNCTION(name_, ...)                                                                       \
    {                                                                                              \
        .identity = { TEXT(name_), TEXT(name_), TEXT("1.0.0"), { 1, 0, 0 }, NULL }, __VA_ARGS__    \
    }
#define CLIENT 5
#define PEER   7
#define OTHER  "ws://127.0.0.1:7002"

static const struct function_parameter one_number[] = { { .name = TEXT("x"),
    .type = TEXT("int") } };
static const struct function_spec takes_a_number = {
    .doc = TEXT("Square a number."),
    .parameters = one_number,
    .parameter_count = 1,
    .returns = TEXT("int"),
};
static const struct node_function functions[] = {
    FUNCTION("square", .spec = &takes_a_number, .scope = TEXT("region")),
    FUNCTION("join", .worker = 1),
};

static struct rig rig;
static struct node_config config;

static void
set_up(void)
{
    config = rig_config(functions, COUNT_OF(functions));
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static const struct catalog_entry *
find(const char *name)
{
    const struct catalog *catalog = member_catalog(node_member(rig.node));
    return catalog_next_named(catalog, span_from_text(name), NULL);
}

static const char *
ask(const char *function, const char *args)
{
    char commands[512];
    (void)snprintf(commands, sizeof(commands), "[{\"name\":\"r\",\"fun\":\"%s\",\"args\":%s}]",
        function, args);
    rig_ask(&rig, CLIENT, commands, "u1");
    return rig_sent(&rig, CLIENT);
}

#define ck_assert_has(text_, part_) ck_assert_msg(strstr((text_), (part_)) != NULL, "%s", (text_))

TEST(a_spec_of_the_file_is_told_to_the_cluster)
{
    const struct function_endpoint endpoint = catalog_endpoint(find("square"));
    ck_assert(span_is(endpoint.scope, "region"));
    ck_assert_uint_eq(endpoint.spec_digest.size, 64);
    char *summary = rig_text(endpoint.rpc_summary);
    ck_assert_has(summary, "\"summary\":\"Square a number.\",\"parameter_count\":1");
    free(summary);
    char *spec = rig_text(endpoint.rpc_spec);
    ck_assert_has(spec, "\"parameters\":[{\"name\":\"x\"");
    free(spec);
    ck_assert_uint_eq(catalog_endpoint(find("join")).spec_digest.size, 0);
}

TEST(a_call_that_does_not_fit_never_reaches_the_worker)
{
    ck_assert_has(
        ask("square", "[\"3\"]"), "TypeError: square() argument 'x' must be int, not str");
    ck_assert_ptr_null(rig_find(&rig, ACTION_EXECUTE, 0));
    ck_assert_str_eq(ask("square", "[3]"), "");
    ck_assert_ptr_nonnull(rig_find(&rig, ACTION_EXECUTE, 0));

    rig_meet(&rig, PEER, OTHER, "far");
    rig_call(&rig, PEER, OTHER, "square", "[]");
    ck_assert_has(rig_sent(&rig, PEER), "missing 1 required positional argument: 'x'");
    ck_assert_has(rig_sent(&rig, PEER), "\"error_type\":\"TypeError\"");
    ck_assert_ptr_null(rig_find(&rig, ACTION_EXECUTE, 0));
}

TEST(unchecked_types_are_shown_but_not_enforced)
{
    rig_say(&rig, 1,
        "{\"describe\":[{\"name\":\"join\",\"spec\":{\"check_types\":false,"
        "\"parameters\":[{\"name\":\"parts\",\"type\":\"list[str]\"}]}}]}");
    ck_assert_has(ask("rpc_describe", "[{\"function_name\":\"join\"}]"), "list[str]");
    ck_assert_has(ask("join", "[]"), "missing 1 required");
    ck_assert_str_eq(ask("join", "[{}]"), "");
    ck_assert_ptr_nonnull(rig_find(&rig, ACTION_EXECUTE, 0));
}

TEST(a_worker_describes_functions_of_the_file)
{
    rig_say(&rig, 1,
        "{\"describe\":[{\"name\":\"join\",\"spec\":{\"parameters\":[{\"name\":\"parts\","
        "\"type\":\"list[str]\"}]}},{\"name\":\"not.in.the.file\",\"spec\":{}}]}");
    ck_assert_uint_eq(catalog_endpoint(find("join")).spec_digest.size, 64);
    ck_assert_ptr_null(find("not.in.the.file"));
    ck_assert_has(ask("join", "[[1]]"), "argument 'parts' must be list[str], not list");

    /* The file's own word wins, and another worker's functions are none of its business. */
    rig_say(&rig, 0,
        "{\"describe\":[{\"name\":\"square\",\"spec\":{}},{\"name\":\"join\",\"spec\":{}}]}");
    ck_assert_has(ask("square", "[]"), "missing 1 required");
    ck_assert_has(ask("join", "[]"), "missing 1 required");

    /* Its program is started again, and may say something else. */
    rig_step(&rig, &(struct event){ .kind = EVENT_WORKER_ENDED, .worker = 1 });
    ck_assert_has(ask("join", "[]"), "missing 1 required");
    rig_say(&rig, 1, "{\"describe\":[{\"name\":\"join\",\"spec\":{}}]}");
    ck_assert_has(ask("join", "[1]"), "takes 0 positional arguments but 1 was given");
    node_retire_worker(rig.node, 1);
    ck_assert_str_eq(ask("join", "[1]"), "");
}

TEST(a_restarted_worker_has_only_the_specs_that_it_describes_again)
{
    rig_meet(&rig, PEER, OTHER, "far");
    for (int restart = 0; restart < 2; restart++) {
        rig_say(&rig, 1,
            "{\"describe\":[{\"name\":\"join\",\"spec\":{}},{\"name\":\"cube\",\"spec\":{}}]}");
        rig_wait(&rig, NODE_WORKER_PROBATION_NS);
        ck_assert_has(ask("join", "[1]"), "takes 0 positional arguments");
        rig_step(&rig, &(struct event){ .kind = EVENT_WORKER_ENDED, .worker = 1 });
    }
    rig_say(&rig, 1, "{\"register\":[{\"name\":\"cube\"}]}");
    rig_wait(&rig, NODE_WORKER_PROBATION_NS);
    ck_assert_uint_eq(catalog_endpoint(find("join")).spec_digest.size, 0);
    ck_assert_uint_eq(catalog_endpoint(find("cube")).spec_digest.size, 0);
    ck_assert_str_eq(ask("join", "[1]"), "");
}

TEST(functions_come_and_go_while_the_node_runs)
{
    rig_meet(&rig, PEER, OTHER, "far");
    rig_say(&rig, 1,
        "{\"register\":[{\"name\":\"cube\",\"version\":\"2.0\",\"tags\":[\"public\"],\"scope\":"
        "\"global\",\"spec\":{\"parameters\":[{\"name\":\"x\"}]}}]}");
    /* Its neighbours hear of it in the same step. */
    ck_assert_has(rig_sent(&rig, PEER), "\"name\":\"cube\"");
    ck_assert(span_is(catalog_endpoint(find("cube")).scope, "global"));
    ck_assert_has(ask("cube", "[]"), "missing 1 required");
    ck_assert_str_eq(ask("cube", "[2]"), "");
    const struct rig_action *call = rig_find(&rig, ACTION_EXECUTE, 0);
    ck_assert_ptr_nonnull(call);
    ck_assert_uint_eq(call->worker, 1);
    uint64_t ticket = call->ticket;

    rig_say(&rig, 1, "{\"register\":[{\"name\":\"cube\",\"version\":\"2.0.0\"}]}");
    ck_assert_uint_eq(catalog_endpoint(find("cube")).tags.count, 0);

    rig_say(&rig, 0, "{\"withdraw\":[{\"name\":\"cube\"}]}");
    ck_assert_ptr_nonnull(find("cube"));
    rig_say(
        &rig, 1, "{\"withdraw\":[{\"name\":\"cube\",\"version\":\"1.0.0\"},{\"name\":\"cube\"}]}");
    ck_assert_has(rig_sent(&rig, PEER), "\"function_removals\":[{");
    ck_assert_ptr_null(find("cube"));
    /* What was under way ends as it would. */
    rig_result(&rig, ticket, "8");
    ck_assert_has(rig_sent(&rig, CLIENT), "{\"r\":8}");
    ck_assert_has(ask("cube", "[2]"), "Command not found");
}

TEST_LOOP(what_cannot_be_registered_harms_nothing_else, 0, 10)
{
    static const char *const lines[] = {
        "{\"register\":[{\"name\":\"a\",\"version\":\"1.x\"},%s]}",
        "{\"register\":[{\"name\":\"a\",\"scope\":\"moon\"},%s]}",
        "{\"register\":[{\"name\":\"a\",\"tags\":5},%s]}",
        "{\"register\":[{\"name\":\"\\u0001\"},%s]}",
        "{\"register\":[{},%s]}",
        "{\"register\":[5,%s]}",
        "{\"register\":[{\"name\":\"echo\"},%s]}",
        "{\"register\":[{\"name\":\"join\"},%s]}",
        "{\"register\":[{\"name\":\"a\",\"function_id\":\"join\"},%s]}",
        ("{\"register\":[{\"name\":\"a\",\"spec\":{\"parameters\":[{\"name\":\"b\",\"type\":"
         "\"text\"}]}},%s]}"),
    };
    char line[512];
    uint64_t count = node_stats(rig.node).functions_local;
    (void)snprintf(line, sizeof(line), lines[_i], "{\"name\":\"good\"}");
    rig_say(&rig, 3, line);
    ck_assert_ptr_nonnull(find("good"));
    ck_assert_uint_eq(node_stats(rig.node).functions_local, count + 1);
    rig_step(&rig, &(struct event){ .kind = EVENT_WORKER_ENDED, .worker = 3 });
    ck_assert_uint_eq(node_stats(rig.node).functions_local, count);
    rig_say(&rig, 3, "{\"register\":5}");
    rig_say(&rig, 3, "{\"describe\":[{\"name\":\"good\"}],\"withdraw\":[{},{\"name\":\"none\"}]}");
    ck_assert_uint_eq(node_stats(rig.node).functions_local, count);
}

TEST(the_file_takes_the_place_of_a_registered_function)
{
    static const struct node_function more[] = {
        FUNCTION("square", .spec = &takes_a_number, .scope = TEXT("region")),
        FUNCTION("cube", .worker = 2),
    };
    rig_say(&rig, 1, "{\"register\":[{\"name\":\"cube\"}]}");
    config.functions = more;
    config.function_count = COUNT_OF(more);
    ck_assert(node_reconfigure(rig.node, &config));
    ck_assert_str_eq(ask("cube", "[]"), "");
    ck_assert_uint_eq(rig_find(&rig, ACTION_EXECUTE, 0)->worker, 2);
    rig_step(&rig, &(struct event){ .kind = EVENT_WORKER_ENDED, .worker = 1 });
    ck_assert_ptr_nonnull(find("cube"));
}

TEST(a_node_that_stops_keeps_what_it_had_promised)
{
    rig_say(&rig, 1, "{\"register\":[{\"name\":\"cube\"}]}");
    rig_ask(&rig, CLIENT,
        "[{\"name\":\"a\",\"fun\":\"join\"},{\"name\":\"b\",\"fun\":\"cube\",\"args\":[\"a\"]}]",
        "u2");
    uint64_t ticket = rig_find(&rig, ACTION_EXECUTE, 0)->ticket;
    rig_event(&rig, EVENT_STOP, 0);
    rig_say(&rig, 1, "{\"register\":[{\"name\":\"late\"}]}");
    rig_result(&rig, ticket, "1");
    ck_assert_ptr_nonnull(rig_find(&rig, ACTION_EXECUTE, 0));
    ck_assert_str_eq(rig_find(&rig, ACTION_EXECUTE, 0)->function, "cube");
}
