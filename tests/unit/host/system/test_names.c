/* SPDX-License-Identifier: Apache-2.0 */
/*
 * test_names.c - names that are not answered hold up nobody: not other names, not the loop, not its end. The resolver is
 * the test's own: it answers a name that begins with "stuck" when the test opens the gate.
 */
#include "host/system/names.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <arpa/inet.h>
#include <netinet/in.h>

#include "base/instant.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define DEADLINE_MS 30000u
#define STUCK_COUNT (NAMES_THREADS_MAX + 20u)

/* ---- The resolver ---- */

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static bool gate_is_open;
static const char *counted = ""; /* how names begin that are counted */
static unsigned asked;

static void
set_gate(bool is_open)
{
    (void)pthread_mutex_lock(&mutex);
    gate_is_open = is_open;
    (void)pthread_cond_broadcast(&changed);
    (void)pthread_mutex_unlock(&mutex);
}

static void
count_from_now(const char *start)
{
    (void)pthread_mutex_lock(&mutex);
    counted = start;
    asked = 0;
    (void)pthread_mutex_unlock(&mutex);
}

static unsigned
count_asked(void)
{
    (void)pthread_mutex_lock(&mutex);
    unsigned count = asked;
    (void)pthread_mutex_unlock(&mutex);
    return count;
}

int
getaddrinfo(
    const char *name, const char *service, const struct addrinfo *req, struct addrinfo **pai)
{
    struct sockaddr_in *address = calloc(1, sizeof(*address));
    struct addrinfo *found = calloc(1, sizeof(*found));
    (void)service;
    (void)pthread_mutex_lock(&mutex);
    bool is_counted = strncmp(name, counted, strlen(counted)) == 0;
    asked += is_counted && (req->ai_flags & AI_NUMERICHOST) == 0;
    while (strncmp(name, "stuck", 5) == 0 && !gate_is_open) {
        (void)pthread_cond_wait(&changed, &mutex);
    }
    (void)pthread_mutex_unlock(&mutex);
    bool is_number = inet_pton(AF_INET, name, &address->sin_addr) == 1;
    if (strcmp(name, "nobody") == 0 || (!is_number && (req->ai_flags & AI_NUMERICHOST) != 0)) {
        free(address);
        free(found);
        return EAI_NONAME;
    }
    address->sin_family = AF_INET;
    found->ai_family = AF_INET;
    found->ai_addr = (struct sockaddr *)address;
    *pai = found;
    return 0;
}

void
freeaddrinfo(struct addrinfo *ai)
{
    free(ai->ai_addr);
    free(ai);
}

/* ---- Who asks ---- */

struct asker {
    struct names_lookup lookup;
    unsigned answers;
    bool was_found;
    char reason[128];
};

static uv_loop_t loop;
static struct names names;
static uv_timer_t watchdog;
static bool names_are_closed;

static void
on_answer(struct names_lookup *lookup, const struct addrinfo *found, const char *reason)
{
    struct asker *asker = CONTAINER_OF(lookup, struct asker, lookup);
    asker->answers++;
    asker->was_found = found != NULL && found->ai_family == AF_INET;
    (void)snprintf(asker->reason, sizeof(asker->reason), "%s", reason == NULL ? "" : reason);
}

static void
ask(struct asker *asker, const char *host)
{
    *asker = (struct asker){ .lookup.on_answer = on_answer };
    ck_assert(names_look_up(&names, &asker->lookup, host));
}

static void
on_deadline(uv_timer_t *timer)
{
    (void)timer;
    ck_abort_msg("not seen in time");
}

static void
await_answer(const struct asker *asker)
{
    while (asker->answers == 0) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
}

static void
open_all(void)
{
    set_gate(false);
    ck_assert_int_eq(uv_loop_init(&loop), 0);
    names_open(&names, &loop, 0);
    ck_assert_int_eq(uv_timer_init(&loop, &watchdog), 0);
    ck_assert_int_eq(uv_timer_start(&watchdog, on_deadline, DEADLINE_MS, 0), 0);
    names_are_closed = false;
}

static void
on_closed(uv_handle_t *closed)
{
    ck_assert_ptr_eq(closed->data, &names);
    names_are_closed = true;
}

/* Everything goes, whatever the resolver does. */
static void
close_all(void)
{
    names_close(&names, on_closed, &names);
    uv_close((uv_handle_t *)&watchdog, NULL);
    ck_assert_int_eq(uv_run(&loop, UV_RUN_DEFAULT), 0);
    ck_assert(names_are_closed);
    ck_assert_int_eq(uv_loop_close(&loop), 0);
    set_gate(true);
}

TEST(a_number_needs_no_lookup)
{
    count_from_now("");
    struct addrinfo *number = names_read_number("127.0.0.1");
    ck_assert_ptr_nonnull(number);
    freeaddrinfo(number);
    ck_assert_ptr_null(names_read_number("stick.example"));
    ck_assert_uint_eq(count_asked(), 0);
}

TEST(a_name_without_an_answer_delays_no_other)
{
    static struct asker stuck[20];
    struct asker quick;
    struct asker none;
    open_all();
    for (size_t i = 0; i < COUNT_OF(stuck); i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "stuck-%zu", i);
        ask(&stuck[i], name);
    }
    ask(&quick, "quick");
    ask(&none, "nobody");
    await_answer(&quick);
    await_answer(&none);
    ck_assert(quick.was_found);
    ck_assert(!none.was_found);
    ck_assert_str_eq(none.reason, gai_strerror(EAI_NONAME));
    for (size_t i = 0; i < COUNT_OF(stuck); i++) {
        ck_assert_uint_eq(stuck[i].answers, 0);
    }
    close_all();
}

TEST(who_asks_again_gets_the_answer_under_way)
{
    struct asker first;
    struct asker second;
    struct asker third;
    open_all();
    count_from_now("stuck-again");
    ask(&first, "stuck-again");
    ask(&second, "stuck-again");
    names_cancel(&first.lookup);
    names_cancel(&second.lookup);
    ask(&third, "stuck-again");
    set_gate(true);
    await_answer(&third);
    ck_assert(third.was_found);
    ck_assert_uint_eq(first.answers + second.answers, 0);
    ck_assert_uint_eq(count_asked(), 1);
    ask(&first, "stuck-again"); /* and anew when it is over */
    await_answer(&first);
    ck_assert_uint_eq(count_asked(), 2);
    close_all();
}

TEST(names_beyond_the_threads_wait_for_their_turn)
{
    static struct asker stuck[STUCK_COUNT];
    open_all();
    count_from_now("stuck-turn");
    for (size_t i = 0; i < STUCK_COUNT; i++) {
        char name[32];
        (void)snprintf(name, sizeof(name), "stuck-turn-%zu", i);
        ask(&stuck[i], name);
    }
    ck_assert_uint_eq(names.thread_count, NAMES_THREADS_MAX);
    names_cancel(&stuck[STUCK_COUNT - 1].lookup);
    set_gate(true);
    for (size_t i = 0; i + 1 < STUCK_COUNT; i++) {
        await_answer(&stuck[i]);
        ck_assert(stuck[i].was_found);
    }
    ck_assert_uint_eq(stuck[STUCK_COUNT - 1].answers, 0);
    ck_assert_uint_eq(count_asked(), STUCK_COUNT - 1);
    close_all();
}
