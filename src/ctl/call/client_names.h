/* SPDX-License-Identifier: Apache-2.0 */
/*
 * client_names.h - the addresses of a host, within a time. Blocks.
 */
#ifndef CTL_CLIENT_NAMES_H
#define CTL_CLIENT_NAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <netinet/in.h>

#include "base/check.h"
#include "base/reason.h"

#define CLIENT_ADDRESSES_MAX 8

struct client_addresses {
    char texts[CLIENT_ADDRESSES_MAX][INET6_ADDRSTRLEN + 16]; /* with a zone */
    size_t count;
    bool late; /* there was no answer in time */
};

/* false: *reason says why there is none. */
MUST_CHECK bool client_find_addresses(const char *host, uint64_t timeout_ms,
    struct client_addresses *addresses, struct reason *reason);

#endif
