/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_discovery.c - watches, owners of namespaces, and summaries. */
#include "tests/support/check_failed.h"
#include "tests/support/node_peers.h"
#include "tests/support/test.h"

enum { CLIENT = 1, WATCHER, NEAR, FOREIGN };

static struct rig rig;

static void
set_up(void)
{
    struct node_config config = rig_config(NULL, 0);
    config.member.isolation.mode = ISOLATION_OPEN;
    config.discovery.summary_cache.enabled = true;
    config.discovery.summary_export = (struct summary_export_config){
        .enabled = true,
        .interval_ns = SEC_NS,
        .ttl_ns = 7 * SEC_NS,
        .hold_down_ns = 5 * SEC_NS,
        .backlog_ns = 10 * SEC_NS,
        .backlog_count = 100,
        .scope = SPAN("global"),
    };
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_event(&rig, EVENT_ACCEPTED, WATCHER);
    rig_join(&rig, NEAR, "c1");
    rig_join(&rig, FOREIGN, "c2");
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static void
watch(const char *topic)
{
    rig_subscribe(&rig, WATCHER, "w", topic, "'get_backlog':false,");
    rig_wait(&rig, 0);
}

static void
apply_rule(const char *members)
{
    rig_command(&rig, CLIENT, "namespace_policy_apply",
        rig_json("{'enabled':true,'rules':[{'namespace':'pay',%s}]}", members).text);
    ASSERT_SENT(CLIENT, "'applied':true");
}

TEST(a_watcher_hears_of_changes_but_not_of_refreshes)
{
    watch(WATCH_TOPIC);
    for (uint32_t round = 0; round < 2; round++) {
        rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.card");
        rig_tell(&rig, NEAR, NEAR, "c1", "queues",
            rig_json("'queue_name':'jobs.a','advertised_at':1790000000.%u,", round).text);
        ck_assert(round > 0 || instant_reached(node_deadline(rig.node, rig.now), rig.now.mono));
        rig_wait(&rig, 0);
        ck_assert_uint_eq(rig_count(&rig, ACTION_SEND, WATCHER), round == 0);
        ck_assert_uint_eq(
            rig_count_with(&rig, WATCHER, "'namespaces':['c1','jobs','pay']"), round == 0);
    }
    rig_wait(&rig, 2 * MEMBER_TTL_NS);
    ASSERT_SENT(WATCHER, "'functions_removed':1");
    ASSERT_SENT(WATCHER, "'queues_removed':1");
    ASSERT_SENT(WATCHER, "'node_id':'ws://n3:1'}]");
}

TEST(the_topic_of_a_namespace_has_only_its_changes)
{
    watch(WATCH_TOPIC ".*");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.card");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "mail.send");
    rig_wait(&rig, 0);
    ASSERT_SENT(WATCHER, "'topic':'" WATCH_TOPIC ".pay'");
    ASSERT_SENT(WATCHER, "pay.card");
    ASSERT_SENT(WATCHER, "'namespaces':['mail']");
}

static const char *const watched[] = { WATCH_TOPIC, WATCH_TOPIC ".pay" };

TEST_LOOP(a_delta_describes_the_node_of_its_functions_once, 0, COUNT_OF(watched))
{
    watch(watched[_i]);
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.card");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.cash");
    rig_wait(&rig, 0);
    ASSERT_SENT(WATCHER, "'functions_added':2,'functions_removed':0,'nodes_added':1");
}

TEST(a_removal_is_never_overtaken_by_its_addition)
{
    watch(WATCH_TOPIC);
    rig_tell(&rig, NEAR, NEAR, "c1", "topics", "'subscription_id':'s',");
    rig_gossip(&rig, NEAR, "'topic_removals':['s']");
    rig_wait(&rig, 0);
    ck_assert_ptr_nonnull(strstr(rig_find(&rig, ACTION_SEND, WATCHER)->text, "\"topics_added\":1"));
    ASSERT_SENT(WATCHER, "'topics_added':0,'topics_removed':1");
}

TEST(a_watcher_hears_nothing_of_a_hidden_namespace)
{
    apply_rule("'visibility':['c2']");
    watch(WATCH_TOPIC ".#");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.card");
    rig_tell(&rig, NEAR, NEAR, "c1", "services", "'namespace':'pay',");
    rig_wait(&rig, 0);
    ASSERT_SENT(WATCHER, "'topic':'" WATCH_TOPIC "'");
    ASSERT_NOT_SENT(WATCHER, "'pay'");
}

static const char *const owners[] = { "'owners':['c2']", "'owners':['c3']" };

TEST_LOOP(another_cluster_advertises_only_what_it_owns, 0, COUNT_OF(owners))
{
    apply_rule(owners[_i]);
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.own");
    rig_tell_function(&rig, FOREIGN, FOREIGN, "c2", "pay.card");
    rig_tell(&rig, FOREIGN, FOREIGN, "c2", "services", "'namespace':'pay',");
    rig_tell(&rig, FOREIGN, FOREIGN, "c2", "topics", "'patterns':['a','pay.#'],");
    ck_assert_uint_eq(node_stats(rig.node).member.rejects[PRUNE_POLICY_REJECTED], _i == 0 ? 0 : 3);
    rig_command(&rig, CLIENT, "rpc_list", "{}");
    ASSERT_SENT(CLIENT, "pay.own");
    ck_assert_uint_eq(rig_count_with(&rig, CLIENT, "pay.card"), _i == 0);
}

TEST(summaries_are_exported_kept_and_held_down)
{
    rig_tell(&rig, FOREIGN, FOREIGN, "c2", "topics", "'patterns':['" SUMMARY_TOPIC ".global'],");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.card");
    rig_wait(&rig, SEC_NS);
    ASSERT_SENT(FOREIGN, "'service_id':'pay.card','regions':['local'],'endpoint_count':1");
    ASSERT_SENT(FOREIGN, "'ttl_seconds':7.0");
    rig_subscribe(&rig, WATCHER, "w", SUMMARY_TOPIC ".global.pay", "");
    ASSERT_SENT(WATCHER, "pay.card");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.cash");
    rig_wait(&rig, SEC_NS);
    ASSERT_SENT(WATCHER, "pay.card");
    ASSERT_NOT_SENT(WATCHER, "pay.cash");
    rig_wait(&rig, 4 * SEC_NS);
    ASSERT_SENT(WATCHER, "pay.cash");
    rig_command(&rig, CLIENT, "namespace_status", "{'namespace':'pay'}");
    ASSERT_SENT(CLIENT, "'summaries_exported':4");
}

static const struct {
    const char *rule;
    bool exported;
} exports[] = {
    { "'allow_summaries':true", true },
    { "'allow_summaries':false", false },
    { "'allow_summaries':true,'owners':['c2']", false },
    { "'allow_summaries':true,'export_scopes':['region']", false },
    { "'allow_summaries':true,'cutover_windows':[{'starts_at':1,'ends_at':2}]", false },
    { "'allow_summaries':true,'cutover_windows':[{'starts_at':1,'export_scopes':['zone']}]",
        false },
    { "'cutover_windows':[{'starts_at':2,'allow_summaries':true},{'starts_at':1}]", true },
};

TEST_LOOP(policy_says_what_is_exported, 0, COUNT_OF(exports))
{
    apply_rule(exports[_i].rule);
    watch(SUMMARY_TOPIC ".global");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "pay.card");
    rig_wait(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count_with(&rig, WATCHER, "pay.card"), exports[_i].exported);
}

TEST(a_resolver_keeps_what_a_cluster_says_of_itself_for_its_ttl)
{
    rig_tell(&rig, FOREIGN, FOREIGN, "c2", "nodes", "");
    rig_relay(&rig, FOREIGN, SUMMARY_TOPIC ".region",
        "{'summaries':[7,{'service_id':'far.a','source_cluster':'c2','ttl_seconds':3},"
        "{'service_id':'forged','source_cluster':'c1','ttl_seconds':3}]}",
        "'correlation_id':'x'");
    ck_assert_uint_eq(node_stats(rig.node).discovery.summaries_refused, 2);
    rig_command(&rig, CLIENT, "summary_query", "{'scope':'region','include_ingress':true}");
    ASSERT_SENT(CLIENT, "[{'service_id':'far.a','source_cluster':'c2','ttl_seconds':3}],'ingress':{"
                        "'c2':['ws://n4:1']}");
    rig_wait(&rig, 3 * SEC_NS);
    rig_command(&rig, CLIENT, "summary_query", "{'scope':'region'}");
    ASSERT_SENT(CLIENT, "'items':[]");
}
