/* SPDX-License-Identifier: Apache-2.0 */
/* http_curl.h - the libcurl handle that each outgoing request starts from. */
#ifndef HOST_HTTP_HTTP_CURL_H
#define HOST_HTTP_HTTP_CURL_H

#include <curl/curl.h>

/*
 * A handle for HTTP and HTTPS without a proxy, for curl_easy_cleanup(). Any thread may call this. NULL: no memory.
 * It trusts only the authorities in `ca_file`, or those of the host if that is NULL.
 */
CURL *http_curl_create(const char *ca_file);

#endif
