/* SPDX-License-Identifier: Apache-2.0 */
/*
 * names.c - questions, their threads, and the post in which the threads leave the answers.
 *
 * A question belongs to the loop until it has a thread, then to the thread, and to the loop again when it lies in the
 * post. When the loop has closed the post, the thread frees it.
 */
#include "host/system/names.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <netinet/in.h>

#include "host/system/thread.h"

struct names_post {
    pthread_mutex_t mutex;
    size_t holders;       /* threads, and the loop */
    uv_async_t *listener; /* NULL: nobody waits for answers any more */
    struct list answered;
};

struct question {
    struct list link;     /* in names->questions until it is answered; the loop's */
    struct list lookups;  /* who waits for the answer; the loop's */
    struct list answered; /* in post->answered */
    struct names_post *post;
    bool has_thread;
    int flags;
    int status; /* EAI_… */
    int error;  /* errno, for EAI_SYSTEM */
    struct addrinfo *found;
    char host[];
};

static void
free_question(struct question *question)
{
    if (question->found != NULL) {
        freeaddrinfo(question->found);
    }
    free(question);
}

static void
release(struct names_post *post)
{
    (void)pthread_mutex_lock(&post->mutex);
    bool is_last = --post->holders == 0;
    (void)pthread_mutex_unlock(&post->mutex);
    if (is_last) {
        (void)pthread_mutex_destroy(&post->mutex);
        free(post);
    }
}

/* false: nobody takes it. */
static bool
deliver(struct question *question)
{
    struct names_post *post = question->post;
    (void)pthread_mutex_lock(&post->mutex);
    bool is_wanted = post->listener != NULL;
    if (is_wanted) {
        list_push(&post->answered, &question->answered);
        (void)uv_async_send(post->listener);
    }
    (void)pthread_mutex_unlock(&post->mutex);
    return is_wanted;
}

static void *
ask_system(void *self)
{
    struct question *question = self;
    struct names_post *post = question->post;
    const struct addrinfo hints = {
        .ai_family = AF_UNSPEC,
        .ai_socktype = SOCK_STREAM,
        .ai_flags = question->flags,
    };
    question->status = getaddrinfo(question->host, NULL, &hints, &question->found);
    question->error = errno;
    if (!deliver(question)) {
        free_question(question);
    }
    release(post);
    return NULL;
}

/* ---- The loop's side ---- */

static struct question *
next_without_thread(struct names *names)
{
    LIST_EACH (struct question, question, &names->questions, link) {
        if (question->has_thread) {
            continue;
        }
        if (!list_empty(&question->lookups)) {
            return question;
        }
        list_remove(&question->link); /* all who asked have gone */
        free_question(question);
    }
    return NULL;
}

static bool
give_thread(struct names *names, struct question *question)
{
    (void)pthread_mutex_lock(&names->post->mutex);
    names->post->holders++;
    (void)pthread_mutex_unlock(&names->post->mutex);
    question->has_thread = true;
    names->thread_count++;
    if (thread_start(ask_system, question)) {
        return true;
    }
    names->thread_count--;
    question->has_thread = false;
    release(names->post);
    return false;
}

static void
ask_waiting(struct names *names)
{
    struct question *next = next_without_thread(names);
    while (next != NULL && names->thread_count < NAMES_THREADS_MAX && give_thread(names, next)) {
        next = next_without_thread(names);
    }
    if (next != NULL && names->thread_count == 0) {
        /* The system has no thread, and no other one that ends will make us try again. */
        next->has_thread = true;
        names->thread_count++;
        next->status = EAI_MEMORY;
        (void)deliver(next);
    }
}

static struct question *
take_answered(struct names_post *post)
{
    struct question *question = NULL;
    (void)pthread_mutex_lock(&post->mutex);
    if (!list_empty(&post->answered)) {
        question = CONTAINER_OF(post->answered.next, struct question, answered);
        list_remove(&question->answered);
    }
    (void)pthread_mutex_unlock(&post->mutex);
    return question;
}

static void
tell(struct question *question)
{
    const char *reason = question->found == NULL ? "the name has no address" : NULL;
    if (question->status == EAI_SYSTEM) {
        reason = strerror(question->error);
    } else if (question->status != 0) {
        reason = gai_strerror(question->status);
    }
    while (!list_empty(&question->lookups)) {
        struct names_lookup *lookup =
            CONTAINER_OF(question->lookups.next, struct names_lookup, link);
        list_remove(&lookup->link);
        lookup->on_answer(lookup, reason == NULL ? question->found : NULL, reason);
    }
}

static void
on_answered(uv_async_t *async)
{
    struct names *names = async->data;
    struct question *question = take_answered(names->post);
    while (question != NULL) {
        names->thread_count--;
        list_remove(&question->link);
        tell(question);
        free_question(question);
        question = take_answered(names->post);
    }
    if (uv_is_closing((uv_handle_t *)async) == 0) {
        ask_waiting(names);
    }
}

void
names_open(struct names *names, uv_loop_t *loop, int flags)
{
    *names = (struct names){ .flags = flags };
    list_init(&names->questions);
    CHECK(uv_async_init(loop, &names->answered, on_answered) == 0);
    names->answered.data = names;
    uv_unref((uv_handle_t *)&names->answered);
}

/* false: no memory. */
static bool
open_post(struct names *names)
{
    struct names_post *post = calloc(1, sizeof(*post));
    if (post == NULL) {
        return false;
    }
    list_init(&post->answered);
    post->holders = 1;
    post->listener = &names->answered;
    CHECK(pthread_mutex_init(&post->mutex, NULL) == 0);
    names->post = post;
    return true;
}

static void
close_post(struct names *names)
{
    struct names_post *post = names->post;
    /* Threads free their questions as soon as they can see that nobody listens. */
    (void)pthread_mutex_lock(&post->mutex);
    post->listener = NULL;
    LIST_EACH (struct question, question, &names->questions, link) {
        bool is_ours = !question->has_thread || !list_empty(&question->answered);
        list_clear(&question->lookups);
        list_remove(&question->link);
        list_remove(&question->answered);
        if (is_ours) {
            free_question(question);
        }
    }
    (void)pthread_mutex_unlock(&post->mutex);
}

void
names_close(struct names *names, uv_close_cb on_closed, void *data)
{
    if (names->post != NULL) {
        close_post(names);
        release(names->post);
    }
    names->answered.data = data;
    uv_close((uv_handle_t *)&names->answered, on_closed);
}

static struct question *
find_question(const struct names *names, const char *host)
{
    LIST_EACH (struct question, question, &names->questions, link) {
        if (strcmp(question->host, host) == 0) {
            return question;
        }
    }
    return NULL;
}

static struct question *
add_question(struct names *names, const char *host)
{
    size_t size = strlen(host) + 1;
    struct question *question = calloc(1, sizeof(*question) + size);
    if (question == NULL) {
        return NULL;
    }
    question->post = names->post;
    question->flags = names->flags;
    memcpy(question->host, host, size);
    list_init(&question->lookups);
    list_init(&question->answered);
    list_push(&names->questions, &question->link);
    return question;
}

bool
names_look_up(struct names *names, struct names_lookup *lookup, const char *host)
{
    if (names->post == NULL && !open_post(names)) {
        return false;
    }
    struct question *question = find_question(names, host);
    if (question == NULL) {
        question = add_question(names, host);
    }
    if (question == NULL) {
        return false;
    }
    list_init(&lookup->link);
    list_push(&question->lookups, &lookup->link);
    ask_waiting(names);
    return true;
}

void
names_cancel(struct names_lookup *lookup)
{
    list_remove(&lookup->link);
}

bool
names_is_number(const char *host)
{
    uint8_t address[sizeof(struct in6_addr)];
    return uv_inet_pton(AF_INET, host, address) == 0 || uv_inet_pton(AF_INET6, host, address) == 0;
}

struct addrinfo *
names_read_number(const char *host)
{
    const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST };
    struct addrinfo *found = NULL;
    return names_is_number(host) && getaddrinfo(host, NULL, &hints, &found) == 0 ? found : NULL;
}
