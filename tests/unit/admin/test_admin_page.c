/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_page.c - the files of the web page, and the answers made for it: functions in pages, paths. */
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const char *
header(const char *name)
{
    for (size_t i = 0; i < desk.response.header_count; i++) {
        if (strcmp(desk.response.headers[i].name, name) == 0) {
            return desk.response.headers[i].value;
        }
    }
    return "(none)";
}

/* ---- Files ---- */

TEST(page_is_html_that_loads_nothing_from_elsewhere)
{
    ask("/", "");
    ck_assert_uint_eq(desk.response.status, 200);
    ck_assert_str_eq(desk.response.content_type, "text/html; charset=utf-8");
    ck_assert(span_starts_with(buf_span(&desk.body), SPAN("<!doctype html>")));
    ck_assert_ptr_nonnull(strstr(header("content-security-policy"), "default-src 'none'"));
    ck_assert_ptr_null(strstr(header("content-security-policy"), "unsafe"));
    ask("/page/main.js", "");
    ck_assert_str_eq(desk.response.content_type, "text/javascript; charset=utf-8");
    ask("/page/other.js", "");
    json_decref(answer(404));
    ask("/page/", "");
    json_decref(answer(404));
}

/* ---- Functions in pages ---- */

/* Ask for one after the other until there is no next one: the names, and how many pages. */
static json_t *
collect(const char *query, size_t *page_count)
{
    char next[64] = "";
    json_t *names = json_array();
    for (*page_count = 0;; (*page_count)++) {
        char full[160];
        (void)snprintf(full, sizeof(full), "after=%s&%s", next, query);
        json_t *json = asked("/v1/functions", full);
        size_t index = 0;
        const json_t *function = NULL;
        json_array_foreach(at(json, "functions"), index, function)
        {
            (void)json_array_append_new(names, json_string(text_at(function, "name")));
        }
        ck_assert_ptr_null(at(json, "total"));
        bool ends = json_is_null(at(json, "next"));
        (void)snprintf(next, sizeof(next), "%s", text_at(json, "next"));
        json_decref(json);
        if (ends) {
            return names;
        }
        ck_assert_uint_lt(*page_count, 20);
    }
}

TEST(pages_have_each_function_once)
{
    size_t pages = 0;
    join_both();
    json_t *one_by_one = collect("limit=1", &pages);
    ck_assert_uint_eq(json_array_size(one_by_one), 4);
    ck_assert_uint_ge(pages, 4);
    json_t *at_once = collect("limit=100", &pages);
    ck_assert_uint_eq(pages, 0);
    ck_assert(json_equal(one_by_one, at_once));
    json_decref(one_by_one);
    json_decref(at_once);
}

static const struct search {
    const char *query;
    size_t count;
    const char *first;
} searches[] = {
    { "search=VAUL", 1, "vault" },
    { "search=math.add", 1, "us.math.add" },
    { "search=render&side=imported", 1, "eu.render" },
    { "search=render&side=exported", 0, "(none)" },
    { "search=us.math.add.and.more", 0, "(none)" },
};

TEST_LOOP(functions_are_found_by_a_part_of_their_name, 0, COUNT_OF(searches))
{
    const struct search *search = &searches[_i];
    size_t pages = 0;
    join_both();
    json_t *names = collect(search->query, &pages);
    ck_assert_uint_eq(json_array_size(names), search->count);
    ck_assert_str_eq(text_at(names, "0"), search->first);
    json_decref(names);
    json_t *json = asked("/v1/functions", search->query);
    ck_assert_int_eq(number_at(json, "total"), (json_int_t)search->count);
    json_decref(json);
}

static const char *const wrong_places[] = { "after=1", "after=0.0", "after=0.0.0.0", "after=-1.0.0",
    "after=0.0.x", "after=0.0.99999999999999999999", "after=0..0", "after=0.0.", "after=&limit=0" };

TEST_LOOP(wrong_places_are_refused, 0, COUNT_OF(wrong_places))
{
    join_both();
    ask("/v1/functions", wrong_places[_i]);
    json_decref(answer(400));
}

/* Somebody made it up, or the links are others now. */
TEST(places_beyond_the_end_are_the_end)
{
    join_both();
    static const char *const places[] = { "after=0.2.18446744073709551615", "after=0.9.0",
        "after=77.0.0" };
    for (size_t i = 0; i < COUNT_OF(places); i++) {
        json_t *json = asked("/v1/functions", places[i]);
        ck_assert_uint_eq(json_array_size(at(json, "functions")), 0);
        ck_assert(json_is_null(at(json, "next")));
        json_decref(json);
    }
}

/* ---- Paths ---- */

TEST(paths_are_those_of_functions_of_others)
{
    json_t *json = asked("/v1/paths", "");
    ck_assert_uint_eq(json_array_size(at(json, "paths")), 0);
    json_decref(json);
    join_both();
    json = asked("/v1/paths", "");
    ck_assert_str_eq(text_at(json, "federation"), "us");
    ck_assert_uint_eq(json_array_size(at(json, "paths")), 1);
    ck_assert_str_eq(text_at(json, "paths.0.0"), "eu");
    ck_assert_uint_eq(json_array_size(at(json, "paths.0")), 1);
    json_decref(json);
}
