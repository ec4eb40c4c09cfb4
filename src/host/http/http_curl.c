/* SPDX-License-Identifier: Apache-2.0 */
/* http_curl.c - see http_curl.h. */
#include "host/http/http_curl.h"

#include <pthread.h>

#include "host/tls/tls_front.h"

/* Before version 7.84, libcurl must not be initialised by two threads at once. */
static void
init_library(void)
{
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
}

/* The host's file of authorities, or NULL. A bundled libcurl names a file that the host lacks, so the usual places follow. */
static const char *
find_authorities(void)
{
    return tls_front_find_authorities(curl_version_info(CURLVERSION_NOW)->cainfo);
}

CURL *
http_curl_create(const char *ca_file)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, init_library);
    CURL *curl = curl_easy_init();
    if (curl == NULL) {
        return NULL;
    }
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    /* After a timeout, do not wait for the thread that looks up the name. */
    (void)curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
    (void)curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
    (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    const char *authorities = ca_file != NULL ? ca_file : find_authorities();
    if (authorities != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_CAINFO, authorities);
    }
    if (ca_file != NULL) {
        /* libcurl would also trust the directory that it was built with. */
        (void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    return curl;
}

bool
http_curl_lacks_authorities(CURLcode code, const char *ca_file)
{
    return code == CURLE_SSL_CACERT_BADFILE && ca_file == NULL && find_authorities() == NULL;
}
