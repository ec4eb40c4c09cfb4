/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_link_proxy.c - PROXY headers and responses to CONNECT, of any bytes: a reader waits for a bounded number of them, and
 * finds the same end however they arrive.
 */
#include "host/link/link_proxy.h"
#include "tests/support/check_failed.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static enum link_proxy_result
read_either(bool is_header, struct span input, size_t *size)
{
    struct link_proxy_header header = { .size = 0 };
    struct link_proxy_response response = { .size = 0 };
    enum link_proxy_result result = is_header ? link_proxy_read_header(input, &header)
                                              : link_proxy_read_response(input, &response);
    *size = header.size + response.size;
    return result;
}

static void
check_reader(bool is_header, struct span input)
{
    size_t size = 0;
    size_t again = 0;
    enum link_proxy_result result = read_either(is_header, input, &size);
    CHECK(result != LINK_PROXY_INCOMPLETE || input.size < LINK_PROXY_HEADER_MAX);
    if (result != LINK_PROXY_OK) {
        return;
    }
    CHECK(size <= input.size && size <= LINK_PROXY_HEADER_MAX);
    CHECK(read_either(is_header, span_part(input, 0, size), &again) == LINK_PROXY_OK &&
          again == size);
    for (size_t missing = 1; missing <= size; missing += 1 + missing / 64) {
        CHECK(read_either(is_header, span_part(input, 0, size - missing), &again) ==
              LINK_PROXY_INCOMPLETE);
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_reader(true, span_from(data, size));
    check_reader(false, span_from(data, size));
    return 0;
}
