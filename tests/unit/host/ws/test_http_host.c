/* SPDX-License-Identifier: Apache-2.0 */
/* test_http_host.c - whom a request was meant for, and whose page sent it. */
#include <stdlib.h>

#include "host/ws/http_host.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *host;
    bool is_loopback;
} hosts[] = {
    { "127.0.0.1:9180", true },
    { "127.1.2.3", true },
    { "localhost", true },
    { "LocalHost:9180", true },
    { "admin.localhost:1", true },
    { "[::1]:9180", true },
    { "[::1]", true },
    { "::1", true },
    { "[::ffff:127.0.0.1]:1", true },
    { "", false },
    { ":9180", false },
    { "[", false },
    { "128.0.0.1", false },
    { "127.0.0.1.example:9180", false },
    { "localhost.example", false },
    { "notlocalhost", false },
    { ".localhost", false },
    { "[2001:db8::1]:1", false },
};

TEST_LOOP(loopback_is_recognized, 0, COUNT_OF(hosts))
{
    ck_assert_msg(http_host_is_loopback(span_from_text(hosts[_i].host)) == hosts[_i].is_loopback,
        "%s", hosts[_i].host);
}

TEST(hosts_are_compared_without_case_and_port)
{
    ck_assert(http_host_is(SPAN("Admin.Example:9180"), "admin.example"));
    ck_assert(http_host_is(SPAN("[2001:db8::1]:9180"), "2001:db8::1"));
    ck_assert(!http_host_is(SPAN("admin.example.org"), "admin.example"));
    ck_assert(!http_host_is(SPAN(""), "admin.example"));
}

static const char *const allowed_items[] = { "https://app.example", "http://tools.example:8080" };
static const struct http_origins allowed = { .items = allowed_items,
    .count = COUNT_OF(allowed_items) };

#define HERE true
#define AWAY false

static const struct {
    const char *name;
    const char *origin;
    const char *host;
    bool is_loopback;
    bool may_call;
} visits[] = {
    { "no page", "", "127.0.0.1:9101", HERE, true },
    { "another page", "http://other.example", "127.0.0.1:9101", HERE, false },
    { "another page, from another machine", "http://other.example", "node-1:9101", AWAY, false },
    { "another port of this machine", "http://127.0.0.1:8000", "127.0.0.1:9101", HERE, false },
    { "a file, or a frame without rights", "null", "127.0.0.1:9101", HERE, false },
    { "nonsense", "://", "", HERE, false },
    { "the address that was asked", "http://127.0.0.1:9101", "127.0.0.1:9101", HERE, true },
    { "the same by name", "http://LOCALHOST:9101", "localhost:9101", HERE, true },
    { "the same, with the usual port", "https://node.example", "node.example:443", AWAY, true },
    { "the name of this machine", "http://machine:9101", "machine:9101", HERE, true },
    { "a name that was made to lead here", "http://evil.example:9101", "evil.example:9101", HERE,
        false },
    { "a name that leads to another machine", "http://node.example:9101", "node.example:9101", AWAY,
        true },
    { "allowed", "https://app.example", "127.0.0.1:9101", HERE, true },
    { "allowed, with its usual port", "https://App.example:443", "127.0.0.1:9101", HERE, true },
    { "allowed with another scheme", "http://app.example", "127.0.0.1:9101", HERE, false },
    { "allowed with another port", "http://tools.example", "127.0.0.1:9101", HERE, false },
    { "begins like an allowed one", "https://app.example.org", "127.0.0.1:9101", HERE, false },
};

TEST_LOOP(pages_may_call_or_not, 0, COUNT_OF(visits))
{
    const struct http_visitor visitor = { .origin = span_from_text(visits[_i].origin),
        .host = span_from_text(visits[_i].host),
        .is_loopback = visits[_i].is_loopback };
    ck_assert_msg(
        http_origin_may_call(&visitor, &allowed) == visits[_i].may_call, "%s", visits[_i].name);
}

TEST(all_pages_may_be_allowed)
{
    static const char *const all[] = { "*" };
    const struct http_origins origins = { .items = all, .count = 1 };
    const struct http_visitor visitor = { .origin = SPAN("null"), .host = SPAN("a") };
    ck_assert(http_origin_may_call(&visitor, &origins));
}
