/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_admin.c - requests to a bridge's admin interface, one on each line: "PATH?QUERY", and after a space the body of a POST.
 *
 * Oracles: without the token each POST is refused; no answer is an internal error or broken JSON; nothing is left in memory.
 */
#include "tests/support/check_failed.h"
#include "tests/support/fuzz_admin_world.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static uint16_t
ask(struct span line, struct span authorization)
{
    struct http_response response = { .status = 200, .body = &world.body };
    struct http_request request = { .method =
                                        span_find(line, ' ') < line.size ? HTTP_POST : HTTP_GET,
        .body = line,
        .authorization = authorization,
        .peer = "192.0.2.1:1" };
    request.query = span_take_until(&request.body, ' ');
    request.path = span_take_until(&request.query, '?');
    admin_bridge_serve(&world.admin, &request, &response);
    world_finish(&response);
    return response.status;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span rest = span_from(data, size);
    world_open();
    for (int i = 0; i < WORLD_REQUESTS_MAX && rest.size > 0; i++) {
        const struct span line = span_take_until(&rest, '\n');
        if (span_find(line, ' ') < line.size) {
            uint16_t status = ask(line, SPAN_NONE);
            CHECK(status == 401 || status == 404 || status == 405);
        }
        (void)ask(line, SPAN("Bearer " WORLD_TOKEN));
    }
    world_close();
    return 0;
}
