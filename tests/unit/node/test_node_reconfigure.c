/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_reconfigure.c - functions of a running node that come, change and go. */
#include <stdlib.h>

#include "node/node.h"
#include "tests/support/check_failed.h"
#include "tests/support/node_rig.h"
#include "tests/support/test.h"

#define TEXT(literal_)                                                                             \
    {                                                                                              \
        (const uint8_t *)("" literal_), sizeof(literal_) - 1                                       \
    }
#define FUNCTION(name_, id_, ...)                                                                  \
    {                                                                                              \
        .identity = { TEXT(name_), TEXT(id_), TEXT("1.0.0"), { 1, 0, 0 }, NULL }, __VA_ARGS__      \
    }

static const struct span fast = TEXT("fast");

static const struct node_function before[] = {
    FUNCTION("add", "add", .worker = 0),
    FUNCTION("sub", "sub", .worker = 0),
};
/* The same `add` in another worker and with a tag; `minus` has the id of what was `sub`. */
static const struct node_function after[] = {
    FUNCTION("minus", "sub", .worker = 1),
    FUNCTION("add", "add", .worker = 1, .tags = { &fast, 1 }),
};

static struct rig rig;
static struct node_config config;

static void
set_up(void)
{
    config = rig_config(before, COUNT_OF(before));
    rig_start(&rig, &config);
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static const struct catalog_entry *
find(const struct node_function *function)
{
    const struct function_key key = {
        .cluster_id = config.member.cluster_id,
        .node_id = config.member.url,
        .identity = function->identity,
    };
    return catalog_find(member_catalog(node_member(rig.node)), &key);
}

TEST(functions_that_go_are_withdrawn_before_others_take_their_ids)
{
    uint64_t count = node_stats(rig.node).functions_local;
    config.functions = after;
    config.function_count = COUNT_OF(after);
    ck_assert(node_reconfigure(rig.node, &config));
    ck_assert_ptr_null(find(&before[1]));
    ck_assert_ptr_nonnull(find(&after[0]));
    ck_assert_uint_eq(catalog_endpoint(find(&after[1])).tags.count, 1);
    ck_assert_uint_eq(node_stats(rig.node).functions_local, count);
    /* The cluster is told at once. */
    ck_assert_uint_le(node_deadline(rig.node, rig.now).ns, rig.now.mono.ns);
}

TEST(without_memory_everything_stays)
{
    size_t memory_max = config.live.memory_max;
    config.live.memory_max = node_memory_used(rig.node);
    ck_assert(node_reconfigure(rig.node, &config));
    config.functions = after;
    config.function_count = COUNT_OF(after);
    config.live.memory_max = memory_max;
    ck_assert(!node_reconfigure(rig.node, &config));
    ck_assert_ptr_nonnull(find(&before[0]));
    ck_assert_ptr_nonnull(find(&before[1]));
    ck_assert_ptr_null(find(&after[0]));
}

TEST(only_a_function_with_a_successor_stays_until_its_worker_retires)
{
    static const struct node_function raised = {
        .identity = { TEXT("add"), TEXT("add"), TEXT("2.0.0"), { 2, 0, 0 }, NULL }, .worker = 1
    };
    static const bool replaced[NODE_WORKERS_MAX] = { true };
    config.functions = &raised;
    config.function_count = 1;
    config.replaced_workers = replaced;
    ck_assert(node_reconfigure(rig.node, &config));
    ck_assert(node_supersede_worker(rig.node, 0));
    ck_assert_ptr_nonnull(find(&before[0]));
    ck_assert_ptr_null(find(&before[1]));
    node_retire_worker(rig.node, 0);
    ck_assert_ptr_null(find(&before[0]));
    ck_assert_ptr_nonnull(find(&raised));
}

TEST(a_replaced_worker_does_not_block_the_ids_of_its_successor)
{
    static const bool replaced[NODE_WORKERS_MAX] = { true };
    config.functions = after;
    config.replaced_workers = replaced;
    ck_assert(node_reconfigure(rig.node, &config));
    ck_assert(!node_supersede_worker(rig.node, 0));
    ck_assert_ptr_null(find(&before[1]));
    ck_assert_ptr_nonnull(find(&after[0]));
}
