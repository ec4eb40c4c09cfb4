/* SPDX-License-Identifier: Apache-2.0 */
/* test_tls_list.c - what certificates and lists say of themselves, and when somebody is to be warned. */
#include <stdlib.h>
#include <string.h>

#include "host/tls/tls_list.h"
#include "tests/support/check_failed.h"
#include "tests/support/pki.h"
#include "tests/support/test.h"

#define DAYS(count_) ((int64_t)((count_)*86400.0 * (double)SEC_NS))

static const struct warn_case {
    const char *name;
    double left; /* days, now */
    double last; /* days that were left when somebody was last told; 0: nobody was */
    bool want;
    int64_t days;
} warn_cases[] = {
    { "two months, the first look", 60, 0, false, 60 },
    { "30.1 days", 30.1, 31, false, 30 },
    { "30 days are passed", 29.9, 30.1, true, 29 },
    { "told already", 20, 29.9, false, 20 },
    { "7 days are passed", 6.9, 7.1, true, 6 },
    { "one day is passed", 0.9, 1.1, true, 0 },
    { "it is over", -0.1, 0.1, true, -1 },
    { "it is over for long", -40, -1, false, -41 },
    { "soon, the first look", 12, 0, true, 12 },
};

TEST_LOOP(each_border_is_told_once, 0, COUNT_OF(warn_cases))
{
    const struct warn_case *c = &warn_cases[_i];
    struct wall now = pki_now();
    struct wall end = { .ns = now.ns + DAYS(c->left) };
    struct wall before = { .ns = c->last == 0 ? INT64_MIN : end.ns - DAYS(c->last) };
    struct wall start = { .ns = end.ns - DAYS(365) };
    ck_assert_msg(tls_must_warn(start, end, before, now) == c->want, "%s", c->name);
    ck_assert_msg(tls_days_left(end, now) == c->days, "%s: %lld days", c->name,
        (long long)tls_days_left(end, now));
}

TEST(what_has_no_end_is_never_warned_of)
{
    ck_assert(!tls_must_warn(PKI_LONG_AGO, (struct wall){ .ns = INT64_MAX },
        (struct wall){ .ns = INT64_MIN }, pki_now()));
}

struct seen {
    size_t count;
    struct tls_item items[4];
};

static void
note(void *owner, const struct tls_item *item)
{
    struct seen *seen = owner;
    ck_assert_uint_lt(seen->count, COUNT_OF(seen->items));
    seen->items[seen->count++] = *item;
}

TEST(context_lists_all_that_it_was_made_of)
{
    struct pki pki;
    struct seen seen = { 0 };
    struct wall now = pki_now();
    struct wall end = { .ns = (now.ns / (int64_t)SEC_NS + 3600) * (int64_t)SEC_NS };
    pki_open(&pki);
    pki_make_ca(&pki, "ca");
    pki_issue_bridge(&pki, "ca", "us-1", "us");
    pki_make_crl(&pki, "ca", "list", NULL, end);
    struct tls_context *context = pki_context(&pki, "us-1", "ca", "list", now);
    struct tls_context *other = pki_context(&pki, "us-1", "ca", NULL, now);
    tls_context_list(context, note, &seen);
    ck_assert_uint_eq(seen.count, 3);
    ck_assert_int_eq(seen.items[0].kind, TLS_ITEM_CERTIFICATE);
    ck_assert_str_eq(seen.items[0].subject, "CN=us-1");
    ck_assert_str_eq(seen.items[0].issuer, "CN=ca");
    ck_assert_ptr_nonnull(
        strstr(seen.items[0].names, "URI:spiffe://test/federation/us/bridge/us-1"));
    ck_assert_uint_gt(strlen(seen.items[0].serial), 20);
    size_t list = seen.items[1].kind == TLS_ITEM_REVOCATIONS ? 1 : 2;
    ck_assert_int_eq(seen.items[list].kind, TLS_ITEM_REVOCATIONS);
    ck_assert_int_eq(seen.items[list].end.ns, end.ns);
    ck_assert_int_eq(seen.items[3 - list].kind, TLS_ITEM_AUTHORITY);
    ck_assert(tls_context_same(context, context));
    ck_assert(!tls_context_same(context, other));
    ck_assert(tls_context_same_own(context, other, SPAN_NONE));
    tls_context_unref(context);
    tls_context_unref(other);
    pki_close(&pki);
}
