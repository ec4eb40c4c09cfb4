/* SPDX-License-Identifier: Apache-2.0 */
/* test_member_dialect.c - when a cluster takes the dialect of MPREG 0.3, and when it returns to 0.1. */
#include "core/member/member_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/member_rig.h"
#include "tests/support/test.h"

#define OLD "ws://old:1"
#define NEW "ws://new:1"

static struct rig rig;

static void
start(void)
{
    rig_init(&rig);
    rig.config.namespace = SPAN("app");
    rig_start(&rig);
}

static void
stop(void)
{
    rig_destroy(&rig);
}

TEST_FIXTURE(start, stop)

static struct conn_id
greet(struct conn_id conn, const char *url, enum dialect dialect)
{
    rig_hear(&rig, conn,
        "{\"role\":\"server\",\"u\":\"u\",\"server\":{\"what\":\"STATUS\",\"server_url\":\"%s\","
        "\"cluster_id\":\"" RIG_CLUSTER "\",\"instance_id\":\"%s\",\"funs\":[\"%.*s\"],"
        "\"metrics\":{\"route_metrics\":{}}}}",
        url, dialect_name(dialect), SPAN_ARGS(dialect_command(dialect, BUILT_IN_ECHOS)));
    return conn;
}

static struct conn_id
meet(const char *url, enum dialect dialect)
{
    return greet(rig_accept(&rig), url, dialect);
}

static void
run_beside_old_server(struct conn_id conn, uint64_t duration_ns)
{
    for (uint64_t passed_ns = 0; passed_ns < duration_ns; passed_ns += 10 * SEC_NS) {
        rig_run(&rig, 10 * SEC_NS);
        greet(conn, OLD, DIALECT_0_1);
        rig_forget(&rig);
    }
}

TEST(one_new_server_takes_the_bare_names_from_the_whole_cluster)
{
    meet(OLD, DIALECT_0_1);
    ck_assert_int_eq(rig_offer(&rig, "total", &rig), CATALOG_OK);
    ck_assert_int_eq(rig_offer(&rig, "eu.total", &rig), CATALOG_OK);
    ck_assert_ptr_nonnull(rig_entry(&rig, "total", RIG_URL));

    const struct conn_id conn = meet(NEW, DIALECT_0_3);
    rig_flush(&rig);
    ck_assert_ptr_null(rig_entry(&rig, "total", RIG_URL));
    ck_assert_ptr_nonnull(rig_entry(&rig, "eu.total", RIG_URL));
    ck_assert_int_eq(rig_offer(&rig, "sum", &rig), CATALOG_OK);
    rig_flush(&rig);
    ck_assert_uint_eq(rig_count(&rig, conn, "\"app.sum\""), 1);
    ck_assert_uint_eq(rig_count(&rig, conn, "\"name\":\"sum\""), 0);
}

TEST(each_server_is_asked_in_its_own_dialect)
{
    meet(OLD, DIALECT_0_1);
    meet(NEW, DIALECT_0_3);
    ck_assert_int_eq(member_dialect_of(rig.member, SPAN(OLD)), DIALECT_0_1);
    ck_assert_int_eq(member_dialect_of(rig.member, SPAN(NEW)), DIALECT_0_3);
}

TEST(a_listed_command_of_a_new_server_counts_unless_it_is_an_import)
{
    const struct conn_id conn = meet(OLD, DIALECT_0_1);
    const char *entry = rig_function(&rig, "mpreg.system.echos", "ws://sibling:1", RIG_CLUSTER, 0);
    rig_gossip(&rig, conn, OLD,
        rig_text(&rig, "\"functions\":[{\"tags\":[\"" FUNCTION_TAG_ORIGIN "eu\"],%s]", entry + 1));
    ck_assert_ptr_nonnull(rig_entry(&rig, "mpreg.system.echos", "ws://sibling:1"));
    ck_assert_int_eq(member_dialect(rig.member), DIALECT_0_1);
    rig_gossip(&rig, conn, OLD,
        rig_text(&rig, "\"functions\":[%s]",
            rig_function(&rig, "mpreg.system.echos", NEW, RIG_CLUSTER, 0)));
    ck_assert_int_eq(member_dialect(rig.member), DIALECT_0_3);
}

static void
relay(struct conn_id conn, const char *name)
{
    rig_gossip(&rig, conn, OLD,
        rig_text(&rig, "\"functions\":[%s]", rig_function(&rig, name, NEW, RIG_CLUSTER, 0)));
}

TEST(an_upgraded_server_keeps_no_bare_name_of_its_earlier_process)
{
    const struct conn_id old = meet(OLD, DIALECT_0_1);
    relay(old, "early");
    relay(old, "stock.get");
    ck_assert_ptr_nonnull(rig_entry(&rig, "early", NEW));
    meet(NEW, DIALECT_0_3);
    relay(old, "late");
    ck_assert_ptr_null(rig_entry(&rig, "early", NEW));
    ck_assert_ptr_null(rig_entry(&rig, "late", NEW));
    ck_assert_ptr_nonnull(rig_entry(&rig, "stock.get", NEW));
}

TEST(the_dialect_stays_while_no_server_is_there)
{
    rig_end(&rig, meet(NEW, DIALECT_0_3));
    for (int i = 0; i < 120; i++) {
        rig_run(&rig, 10 * SEC_NS);
        rig_forget(&rig);
    }
    ck_assert_int_eq(member_dialect(rig.member), DIALECT_0_3);
}

TEST(a_mixed_cluster_waits_for_its_new_server_and_then_returns)
{
    const struct conn_id old = meet(OLD, DIALECT_0_1);
    rig_end(&rig, meet(NEW, DIALECT_0_3));
    run_beside_old_server(old, MEMBER_SERVER_AWAITED_NS - 20 * SEC_NS);
    ck_assert_int_eq(member_dialect(rig.member), DIALECT_0_3);
    run_beside_old_server(old, 40 * SEC_NS);
    ck_assert_int_eq(member_dialect(rig.member), DIALECT_0_1);
}

TEST(a_rollback_of_the_last_new_server_returns_at_once)
{
    rig_end(&rig, meet(NEW, DIALECT_0_3));
    meet(NEW, DIALECT_0_1);
    ck_assert_int_eq(member_dialect(rig.member), DIALECT_0_1);
}
