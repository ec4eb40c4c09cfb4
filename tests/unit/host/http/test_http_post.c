/* SPDX-License-Identifier: Apache-2.0 */
/* test_http_post.c - a message arrives as it was sent, and the answer decides whether it counts. */
#include "host/http/http_post.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define BODY "{\"status\":\"firing\"}"

/* A server for one request. */
struct server {
    int listener;
    uint16_t port;
    const char *answer; /* NULL: none ever comes */
    char asked[4096];
    pthread_t thread;
};

static struct server server;
static atomic_bool is_given_up;

static void *
serve(void *unused)
{
    (void)unused;
    size_t size = 0;
    int client = accept(server.listener, NULL, NULL);
    while (client >= 0 && strstr(server.asked, BODY) == NULL && size + 1 < sizeof(server.asked)) {
        ssize_t got = read(client, server.asked + size, sizeof(server.asked) - 1 - size);
        if (got <= 0) {
            break;
        }
        size += (size_t)got;
    }
    if (server.answer != NULL) {
        ssize_t left = (ssize_t)strlen(server.answer);
        ck_assert(write(client, server.answer, (size_t)left) == left);
    } else {
        /* Until the client has gone. */
        atomic_store(&is_given_up, true);
        while (read(client, server.asked, 1) > 0) {
        }
    }
    (void)close(client);
    return NULL;
}

static void
open_server(const char *answer)
{
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
    socklen_t size = sizeof(address);
    server = (struct server){ .listener = socket(AF_INET, SOCK_STREAM, 0), .answer = answer };
    ck_assert_int_eq(bind(server.listener, (struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(listen(server.listener, 1), 0);
    ck_assert_int_eq(getsockname(server.listener, (struct sockaddr *)&address, &size), 0);
    server.port = ntohs(address.sin_port);
}

static bool
post(struct reason *reason)
{
    char url[64];
    (void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/hook", (unsigned)server.port);
    const struct http_post message = {
        .url = url,
        .content_type = "application/json",
        .body = SPAN(BODY),
        .timeout_ms = 30000,
        .is_given_up = &is_given_up,
    };
    atomic_store(&is_given_up, false);
    reason_set(reason, "%s", "");
    return http_post(&message, reason);
}

static const struct {
    const char *answer;
    bool counts;
    const char *reason;
} answers[] = {
    { "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", true, "" },
    { "HTTP/1.1 204 No Content\r\n\r\n", true, "" },
    { "HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n", false,
        "leads elsewhere" },
    { "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n", false, "HTTP 503" },
    { "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\ncut", true, "" },
    { "HTTP/1.1 503 Busy\r\nContent-Length: 9\r\n\r\ncut", false, "HTTP 503" },
    { "HTTP/1.1 100 Continue\r\n\r\n", false, "" },
    { NULL, false, "callback" },
};

TEST_LOOP(only_a_good_answer_counts, 0, COUNT_OF(answers))
{
    struct reason reason;
    open_server(answers[_i].answer);
    ck_assert_int_eq(pthread_create(&server.thread, NULL, serve, NULL), 0);
    bool counts = post(&reason);
    ck_assert_int_eq(pthread_join(server.thread, NULL), 0);
    (void)close(server.listener);
    ck_assert_msg(counts == answers[_i].counts, "got %s", reason.text);
    ck_assert_msg(strstr(reason.text, answers[_i].reason) != NULL, "got %s", reason.text);
    if (answers[_i].answer != NULL) {
        ck_assert_ptr_nonnull(strstr(server.asked, "POST /hook HTTP/1.1\r\n"));
        ck_assert_ptr_nonnull(strstr(server.asked, "Content-Type: application/json\r\n"));
    }
}

TEST(a_server_that_is_not_there_is_named_as_such)
{
    struct reason reason;
    open_server(NULL);
    (void)close(server.listener);
    ck_assert(!post(&reason));
    ck_assert_str_ne(reason.text, "");
    ck_assert_ptr_null(strstr(reason.text, "/hook"));
}
