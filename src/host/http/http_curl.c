/* SPDX-License-Identifier: Apache-2.0 */
/* http_curl.c - see http_curl.h. */
#include "host/http/http_curl.h"

#include <pthread.h>
#include <stddef.h>
#include <unistd.h>

/* Before version 7.84, libcurl must not be initialised by two threads at once. */
static void
init_library(void)
{
    (void)curl_global_init(CURL_GLOBAL_DEFAULT);
}

/* A bundled libcurl names a file of authorities that this host lacks. Use the distribution's file instead. */
static void
trust_host(CURL *curl)
{
    static const char *const files[] = {
        "/etc/ssl/certs/ca-certificates.crt",                /* Debian, Ubuntu, Arch */
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL, Fedora, Amazon Linux */
        "/etc/ssl/ca-bundle.pem",                            /* SUSE */
        NULL,
    };
    const char *built_in = curl_version_info(CURLVERSION_NOW)->cainfo;
    if (built_in == NULL || access(built_in, F_OK) == 0) {
        return;
    }
    for (const char *const *file = files; *file != NULL; file++) {
        if (access(*file, F_OK) == 0) {
            (void)curl_easy_setopt(curl, CURLOPT_CAINFO, *file);
            return;
        }
    }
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
#if CURL_AT_LEAST_VERSION(7, 85, 0)
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
#else
    (void)curl_easy_setopt(curl, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    /* After a timeout, do not wait for the thread that looks up the name. */
    (void)curl_easy_setopt(curl, CURLOPT_QUICK_EXIT, 1L);
#endif
    (void)curl_easy_setopt(curl, CURLOPT_NOPROXY, "*");
    (void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    if (ca_file == NULL) {
        trust_host(curl);
    } else {
        (void)curl_easy_setopt(curl, CURLOPT_CAINFO, ca_file);
        /* libcurl would also trust the directory that it was built with. */
        (void)curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    return curl;
}
