/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_sibling.c - requests of a sibling, one JSON message on each line, with its blocks and silences.
 *
 * Oracles: a sibling changes no policy; no answer is an internal error or broken JSON, also not the status afterwards; nothing is left in memory.
 */
#include "tests/support/check_failed.h"
#include "tests/support/fuzz_admin_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint16_t
ask(struct span line)
{
    struct http_response response = { .status = 200, .body = &world.body };
    json_t *message = admin_parse(line);
    sibling_channel_serve(&world.admin.siblings.channel, message, "us-2", &response);
    json_decref(message);
    world_finish(&response);
    return response.status;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span rest = span_from(data, size);
    world_open();
    uint64_t change_number = policy_store_status(world.admin.policies)->number;
    for (int i = 0; i < WORLD_REQUESTS_MAX && rest.size > 0; i++) {
        (void)ask(span_take_until(&rest, '\n'));
    }
    CHECK(ask(SPAN("{\"path\":\"/v1/status\"}")) == 200);
    CHECK(ask(SPAN("{\"path\":\"/v1/partners\"}")) == 200);
    CHECK(policy_store_status(world.admin.policies)->number == change_number);
    world_close();
    return 0;
}
