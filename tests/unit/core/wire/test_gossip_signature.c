/* SPDX-License-Identifier: Apache-2.0 */
/* test_gossip_signature.c - the text that a signature covers, and which messages it admits. */
#include "base/sha256.h"
#include "core/wire/gossip.h"
#include "core/wire/gossip_signature.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/wire.h"

static struct wire wire;
static struct mem mem;
static struct buf message;

static void
start(void)
{
    wire_init(&wire);
    mem_init(&mem, SIZE_MAX);
    buf_init(&message, &mem, SIZE_MAX);
}

static void
stop(void)
{
    buf_destroy(&message);
    ck_assert_uint_eq(mem.used, 0);
    ck_assert(wire_destroy(&wire));
}

TEST_FIXTURE(start, stop)

#define GOSSIP(members_) GOSSIP_ENVELOPE_HEAD "{" members_ "}}"

/* MPREG 0.3.2 gives these members this signature with the secret `secret`. */
#define MEMBERS                                                                                     \
    "\"message_id\":\"m1\",\"message_type\":\"catalog_update\",\"payload\":{\"cluster_id\":\"é\"," \
    "\"sent_at\":1799524985.9176583,\"ttl\":120.0,\"update_id\":\"u1\"},"                           \
    "\"sender_id\":\"ws://127.0.0.1:9100\""
#define SIGNATURE                                                                                  \
    "\"mpreg_gossip_hmac\":\"hmac-sha256:"                                                         \
    "5b9a2531a6992419703eb4002e60570cc228b83266397c1674bd9211a10c7a4c\""

TEST(a_message_is_signed_as_a_server_would_write_it)
{
    buf_add_text(&message,
        GOSSIP(
            "\"sender_id\":\"ws:\\/\\/127.0.0.1:9100\",\"message_id\":\"m0\",\"message_id\":\"m1\","
            "\"payload\":{\"update_id\":\"u1\", \"ttl\":120.000,\"cluster_id\":\"\\u00E9\","
            "\"sent_at\":1799524985.917658359},\"message_type\":\"catalog_update\""));
    gossip_sign(&message, SPAN("secret"), &mem);
    ck_assert_msg(span_is(buf_span(&message), GOSSIP(MEMBERS "," SIGNATURE)), "%.*s",
        SPAN_ARGS(buf_span(&message)));
}

static const char *const numbers[][2] = {
    { "-0", "0" }, { "-0.0", "-0.0" }, { "1e2", "100.0" },
    { "18446744073709551615", "18446744073709551615" },
    { "18446744073709551616", "1.8446744073709552e+19" },
    { "-9223372036854775808", "-9223372036854775808" },
    { "-9223372036854775809", "-9.223372036854776e+18" }, { "1e-5", "0.00001" },
    { "0.000001", "1e-6" }, { "9999999999999998.0", "9999999999999998.0" }, { "1E16", "1e+16" },
    { "0.10000000000000001", "0.1" }, { "4.9406564584124654e-324", "5e-324" }, { "1e-400", "0.0" },
    { "5.6843418860808015e-14", "5.684341886080802e-14" }, /* 2^-44 */
};

TEST_LOOP(numbers_get_the_form_of_orjson, 0, COUNT_OF(numbers))
{
    struct reason text;
    reason_set(&text, GOSSIP("\"a\":%s"), numbers[_i][0]);
    buf_add_text(&message, text.text);
    gossip_sign(&message, SPAN("secret"), &mem);
    reason_set(&text, GOSSIP_ENVELOPE_HEAD "{\"a\":%s,", numbers[_i][1]);
    ck_assert_msg(span_starts_with(buf_span(&message), span_from_text(text.text)), "%.*s",
        SPAN_ARGS(buf_span(&message)));
}

static const struct {
    const char *name;
    const char *message;
    const char *secret;
    enum gossip_signature signature;
} cases[] = {
    { "signed", GOSSIP(SIGNATURE "," MEMBERS), "secret", GOSSIP_SIGNATURE_FITS },
    { "neither", GOSSIP(MEMBERS), "", GOSSIP_SIGNATURE_FITS },
    { "no secret", GOSSIP(SIGNATURE "," MEMBERS), "", GOSSIP_SIGNATURE_UNEXPECTED },
    { "unsigned", GOSSIP(MEMBERS), "secret", GOSSIP_SIGNATURE_MISSING },
    { "no text", GOSSIP(MEMBERS ",\"mpreg_gossip_hmac\":1"), "secret", GOSSIP_SIGNATURE_MISSING },
    { "other secret", GOSSIP(SIGNATURE "," MEMBERS), "Secret", GOSSIP_SIGNATURE_WRONG },
    { "added key", GOSSIP(SIGNATURE ",\"ttl\":9," MEMBERS), "secret", GOSSIP_SIGNATURE_WRONG },
    { "repeated key", GOSSIP(SIGNATURE ",\"payload\":{}," MEMBERS), "secret",
        GOSSIP_SIGNATURE_WRONG },
};

TEST_LOOP(only_the_signed_members_pass, 0, COUNT_OF(cases))
{
    enum gossip_signature signature;
    ck_assert_int_eq(wire_scan(&wire, span_from_text(cases[_i].message)), MESSAGE_OK);
    ck_assert(gossip_verify(&wire.envelope, span_from_text(cases[_i].secret), &mem, &signature));
    ck_assert_msg(signature == cases[_i].signature, "%s: %s", cases[_i].name,
        gossip_signature_name(signature));
}

TEST(without_memory_nothing_is_sent_or_believed)
{
    enum gossip_signature signature;
    struct mem none;
    mem_init(&none, 0);
    buf_add_text(&message, GOSSIP(MEMBERS));
    gossip_sign(&message, SPAN("secret"), &none);
    ck_assert(message.overflowed);
    ck_assert_int_eq(wire_scan(&wire, SPAN(GOSSIP(SIGNATURE "," MEMBERS))), MESSAGE_OK);
    ck_assert(!gossip_verify(&wire.envelope, SPAN("secret"), &none, &signature));
}

/* Test case 6 of RFC 4231. */
TEST(a_key_longer_than_a_block_is_hashed)
{
    uint8_t key[131];
    char text[SHA256_TEXT_SIZE + 1] = "";
    memset(key, 0xaa, sizeof(key));
    sha256_write_hmac(span_from(key, sizeof(key)),
        SPAN("Test Using Larger Than Block-Size Key - Hash Key First"), text);
    ck_assert_str_eq(text, "60e431591ee0b67f0d8a26aacbf5b77f8e0bc6213728c5140546040f0ee37f54");
}
