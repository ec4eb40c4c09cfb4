/* SPDX-License-Identifier: Apache-2.0 */
/*
 * curl_recorder.c - preloaded into mpregctl: records its HTTP exchanges for exchanges.py.
 *
 * Each complete exchange becomes a file in the folder MPREG_EXCHANGES: a line with the sizes of
 * request and response, and then both as they were sent, without TLS.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>
#include <dlfcn.h>
#include <unistd.h>

struct recording {
    FILE *stream;
    char *data;
    size_t size;
};

struct exchange {
    struct recording request;
    struct recording response;
};

/* Keep this library out of the programs that mpregctl starts, since they may lack libcurl. */
__attribute__((constructor)) static void
stop_inheritance(void)
{
    (void)unsetenv("LD_PRELOAD");
}

static int
on_traffic(CURL *curl, curl_infotype kind, char *data, size_t size, void *owner)
{
    (void)curl;
    const struct exchange *exchange = owner;
    if (kind == CURLINFO_HEADER_OUT || kind == CURLINFO_DATA_OUT) {
        (void)fwrite(data, 1, size, exchange->request.stream);
    } else if (kind == CURLINFO_HEADER_IN || kind == CURLINFO_DATA_IN) {
        (void)fwrite(data, 1, size, exchange->response.stream);
    }
    return 0;
}

static void
save(const struct exchange *exchange, const char *folder)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/XXXXXX", folder);
    int descriptor = mkstemp(path);
    FILE *file = descriptor < 0 ? NULL : fdopen(descriptor, "w");
    if (file != NULL) {
        (void)fprintf(file, "%zu %zu\n", exchange->request.size, exchange->response.size);
        (void)fwrite(exchange->request.data, 1, exchange->request.size, file);
        (void)fwrite(exchange->response.data, 1, exchange->response.size, file);
        (void)fclose(file);
    }
}

static void
begin(struct recording *recording)
{
    recording->stream = open_memstream(&recording->data, &recording->size);
    if (recording->stream == NULL) {
        abort();
    }
}

__attribute__((visibility("default"))) CURLcode
curl_easy_perform(CURL *curl)
{
    CURLcode (*perform)(CURL *) = NULL;
    void *symbol = dlsym(RTLD_NEXT, "curl_easy_perform");
    memcpy(&perform, &symbol, sizeof(perform));
    const char *folder = getenv("MPREG_EXCHANGES");
    struct exchange exchange;
    begin(&exchange.request);
    begin(&exchange.response);
    (void)curl_easy_setopt(curl, CURLOPT_DEBUGFUNCTION, on_traffic);
    (void)curl_easy_setopt(curl, CURLOPT_DEBUGDATA, &exchange);
    (void)curl_easy_setopt(curl, CURLOPT_VERBOSE, 1L);
    CURLcode code = perform(curl);
    (void)curl_easy_setopt(curl, CURLOPT_VERBOSE, 0L);
    (void)fclose(exchange.request.stream);
    (void)fclose(exchange.response.stream);
    if (code == CURLE_OK && folder != NULL) {
        save(&exchange, folder);
    }
    free(exchange.request.data);
    free(exchange.response.data);
    return code;
}
