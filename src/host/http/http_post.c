/* SPDX-License-Identifier: Apache-2.0 */
/* http_post.c - a request of which only the status matters. */
#include "host/http/http_post.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include <sys/stat.h>

#include <curl/curl.h>

#include "host/http/http_curl.h"

#define CONTENT_TYPE_SIZE_MAX 128

static size_t
ignore_body(char *bytes, size_t size, size_t count, void *owner)
{
    (void)bytes;
    (void)owner;
    return size * count;
}

/* Asked at least once a second. Not 0 ends the request. */
static int
on_progress(void *owner, curl_off_t to_come, curl_off_t came, curl_off_t to_send, curl_off_t sent)
{
    const struct http_post *post = owner;
    (void)to_come;
    (void)came;
    (void)to_send;
    (void)sent;
    return atomic_load(post->is_given_up) ? 1 : 0;
}

/* Large bodies are sent without asking first ("Expect"), which not every server answers. NULL: no memory. */
static struct curl_slist *
make_headers(const struct http_post *post)
{
    char content_type[CONTENT_TYPE_SIZE_MAX];
    (void)snprintf(content_type, sizeof(content_type), "Content-Type: %s", post->content_type);
    struct curl_slist *first = curl_slist_append(NULL, content_type);
    struct curl_slist *both = first == NULL ? NULL : curl_slist_append(first, "Expect:");
    if (both == NULL) {
        curl_slist_free_all(first);
    }
    return both;
}

static void
set_options(CURL *curl, const struct http_post *post, const struct curl_slist *headers)
{
    (void)curl_easy_setopt(curl, CURLOPT_URL, post->url);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)post->body.size);
    (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, post->body.data);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)post->timeout_ms);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, ignore_body);
    (void)curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    (void)curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, on_progress);
    (void)curl_easy_setopt(curl, CURLOPT_XFERINFODATA, post);
}

/* Only libcurl's detailed text has the cause of a TLS failure. For other failures it may quote the URL, so it is not used. */
static const char *
describe_failure(const struct http_post *post, CURLcode code, const char *detail)
{
    if (http_curl_lacks_authorities(code, post->ca_file)) {
        return HTTP_CURL_NO_AUTHORITIES "ca_file";
    }
    bool is_of_tls = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
                     code == CURLE_SSL_CONNECT_ERROR;
    return is_of_tls && detail[0] != '\0' ? detail : curl_easy_strerror(code);
}

/* A final status decides, even if the body then breaks off. Many small servers end a body by closing without TLS's close_notify. */
static bool
judge(CURL *curl, const char *failure, struct reason *reason)
{
    long status = 0;
    (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    if (failure != NULL && status < 200) {
        reason_set(reason, "%s", reason_escape(span_from_text(failure)).text);
        return false;
    }
    if (status >= 300 && status < 400) {
        reason_set(reason,
            "the server answers with HTTP %ld, which leads elsewhere: write the "
            "address that it leads to",
            status);
    } else if (status < 200 || status >= 300) {
        reason_set(reason, "the server answers with HTTP %ld", status);
    }
    return status >= 200 && status < 300;
}

bool
http_post(const struct http_post *post, struct reason *reason)
{
    struct stat status;
    /* libcurl would wait for a pipe's writer. */
    if (post->ca_file != NULL && stat(post->ca_file, &status) == 0 && S_ISFIFO(status.st_mode) &&
        strncasecmp(post->url, "https:", strlen("https:")) == 0) {
        reason_set(reason, "authority file %s must not be a pipe", post->ca_file);
        return false;
    }
    CURL *curl = http_curl_create(post->ca_file);
    struct curl_slist *headers = make_headers(post);
    char detail[CURL_ERROR_SIZE] = "";
    bool done = false;
    if (curl == NULL || headers == NULL) {
        reason_set(reason, "no memory for a request");
    } else {
        set_options(curl, post, headers);
        (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, detail);
        CURLcode code = curl_easy_perform(curl);
        done = judge(curl, code == CURLE_OK ? NULL : describe_failure(post, code, detail), reason);
        curl_off_t seconds = 0;
        (void)curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &seconds);
        if (post->retry_after_s != NULL) {
            *post->retry_after_s = seconds < 0 ? 0 : (uint64_t)seconds;
        }
    }
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return done;
}
