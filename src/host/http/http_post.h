/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_post.h - one POST request to another server, by libcurl. It waits for the answer: for a thread beside the loop.
 *
 * It goes to the host of the URL and nowhere else: proxies of the environment and redirections are not followed.
 */
#ifndef HOST_HTTP_HTTP_POST_H
#define HOST_HTTP_HTTP_POST_H

#include <stdatomic.h>

#include "base/reason.h"
#include "base/span.h"

struct http_post {
    const char *url;          /* http:// or https:// */
    const char *ca_file;      /* authorities of https; NULL: the system's */
    const char *content_type; /* of the body */
    struct span body;
    uint64_t timeout_ms;
    uint64_t *retry_after_s;        /* gets the Retry-After of the answer, else 0; or NULL */
    const atomic_bool *is_given_up; /* once it is true, the request ends within a second */
};

/* true: answered with 2xx. false: *reason says what happened instead, without the URL, which may hold a secret. */
MUST_CHECK bool http_post(const struct http_post *post, struct reason *reason);

#endif
