/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_page.c - the web page at "/", the files that it loads, and the OpenAPI description.
 *
 * The files are the same for everybody and tell nothing, so they need no token. What the page shows it asks for as any other
 * client. Texts that peers chose are on it: the policy below lets nothing run, load or be sent but by the page's own files.
 */
#include <assert.h>
#include <string.h>

#include "admin/admin.h"
#include "admin/common/page_files.h"

#define PAGE_FOLDER SPAN("/page/")

static const struct http_header page_headers[] = {
    { "content-security-policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src "
                                 "'self' data:; connect-src 'self'; "
                                 "base-uri 'none'; form-action 'none'; frame-ancestors 'none'" },
    { "x-content-type-options", "nosniff" },
    { "referrer-policy", "no-referrer" },
    { "cache-control", "no-cache" },
};
static_assert(COUNT_OF(page_headers) < HTTP_HEADER_COUNT_MAX, "they fit, with the header Link");

static const struct {
    const char *ending;
    const char *content_type;
} types[] = {
    { ".html", "text/html; charset=utf-8" },
    { ".css", "text/css; charset=utf-8" },
    { ".js", "text/javascript; charset=utf-8" },
    { ".md", "text/markdown; charset=utf-8" },
    { ".svg", "image/svg+xml" },
    { ".yaml", "application/yaml" },
};

static const char *
type_of(const char *name)
{
    const char *ending = strrchr(name, '.');
    for (size_t i = 0; ending != NULL && i < COUNT_OF(types); i++) {
        if (strcmp(types[i].ending, ending) == 0) {
            return types[i].content_type;
        }
    }
    return "application/octet-stream";
}

static struct span
name_of(struct span path)
{
    if (span_is(path, ADMIN_OPENAPI_PATH)) {
        return SPAN("docs/reference/openapi.yaml");
    }
    return span_is(path, "/") ? SPAN("index.html") : span_after(path, PAGE_FOLDER.size);
}

void
admin_serve_page(void *self, const struct admin_call *call)
{
    (void)self;
    struct http_response *response = call->response;
    struct span path = call->request->path;
    struct span name = name_of(path);
    size_t at = 0;
    while (at < page_file_count && !span_is(name, page_files[at].name)) {
        at++;
    }
    if (at == page_file_count) {
        admin_reply_error(response, 404, "the page has no such file");
        return;
    }
    response->content_type = type_of(page_files[at].name);
    memcpy(response->headers, page_headers, sizeof(page_headers));
    response->header_count = COUNT_OF(page_headers);
    buf_add(response->body, span_from(page_files[at].data, page_files[at].size));
}
