/* SPDX-License-Identifier: Apache-2.0 */
/* test_ctl_init_texts.c - the answers come to their places, in words that YAML takes for texts. */
#include <stdlib.h>
#include <string.h>

#include "ctl/init/ctl_init.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct mem mem;
static struct buf out;

static void
set_up(void)
{
    mem_init(&mem, (size_t)1024 * 1024);
    buf_init(&out, &mem, (size_t)64 * 1024);
}

static void
tear_down(void)
{
    buf_destroy(&out);
}

TEST_FIXTURE(set_up, tear_down)

static struct ctl_init
sample(void)
{
    return (struct ctl_init){
        .own = "us", .far = "eu", .bridge = "us-1", .cluster = "us", .ports = { 9100, 9443, 9180 }
    };
}

static const char *
text_of(const struct ctl_init *init, enum ctl_init_text text)
{
    buf_reset(&out);
    ctl_init_write(init, text, &out);
    buf_add_u8(&out, '\0');
    ck_assert(!out.overflowed);
    return (const char *)out.data;
}

static void
expect(const char *text, const char *part)
{
    ck_assert_msg(strstr(text, part) != NULL, "'%s' is not in:\n%s", part, text);
}

TEST(without_an_address_of_the_far_bridge_links_are_accepted)
{
    struct ctl_init init = sample();
    const char *text = text_of(&init, CTL_INIT_CONFIG);
    expect(text, "\nlink_listen: '0.0.0.0:9443'\n");
    expect(text, "{name: eu, federation: eu, accept: true, ca_file: eu-to-us.pem}");
    expect(text, "listen: 'ws://127.0.0.1:9100'");
    expect(text, "seeds: ['ws://127.0.0.1:9101']");
    expect(text_of(&init, CTL_INIT_HANDOVER),
        "mpregctl init --federation eu --far us --connect OUR-HOST:9443\n");
}

TEST(with_it_the_far_bridge_is_dialed)
{
    struct ctl_init init = sample();
    init.connect = (struct ctl_init_list){ { "eu.example:9443" }, 1 };
    const char *text = text_of(&init, CTL_INIT_CONFIG);
    expect(text, "connect: ['eu.example:9443']");
    ck_assert_ptr_null(strstr(text, "link_listen"));
    expect(text_of(&init, CTL_INIT_HANDOVER), "mpregctl init --federation eu --far us\n");
}

TEST(an_address_is_for_all_but_the_admin_interface)
{
    struct ctl_init init = sample();
    init.address = "2001:db8::7";
    const char *text = text_of(&init, CTL_INIT_CONFIG);
    expect(text, "listen: 'ws://[2001:db8::7]:9100'");
    expect(text, "seeds: ['ws://[2001:db8::7]:9101']");
    expect(text, "link_listen: '[2001:db8::7]:9443'");
    expect(text, "admin: {listen: '127.0.0.1:9180'");
    init.address = "127.0.0.2";
    expect(text_of(&init, CTL_INIT_CONFIG), "admin: {listen: '127.0.0.2:9180'");
}

TEST(names_that_yaml_takes_for_something_else_are_quoted)
{
    struct ctl_init init = sample();
    init.own = "no";
    init.far = "1.0";
    init.cluster = "it's $HOME";
    const char *text = text_of(&init, CTL_INIT_CONFIG);
    expect(text, "federation: 'no'}");
    expect(text, "{name: '1.0', federation: '1.0', accept: true, ca_file: 1.0-to-no.pem}");
    expect(text, "cluster_id: 'it''s $$HOME'\n");
    text = text_of(&init, CTL_INIT_POLICY);
    expect(text, "policy: no-1.0\nfederation: 'no'\nlinks: '1.0'\n");
    expect(text, "function: \"1.0.**\"");
}

TEST(the_file_that_is_awaited_says_so_first)
{
    struct ctl_init init = sample();
    ck_assert_int_eq(strncmp(text_of(&init, CTL_INIT_AWAITED), CTL_INIT_PLACEHOLDER,
                         strlen(CTL_INIT_PLACEHOLDER)),
        0);
}
