/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_pubsub.c - `mpregctl publish` and `subscribe`, as a client of a node (cluster-protocol.md 7). */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/printable.h"
#include "core/json/json_put.h"
#include "core/wire/envelope.h"
#include "core/wire/pubsub.h"
#include "ctl/call/client.h"
#include "ctl/common/ctl_ask.h"
#include "host/loop/runtime.h"
#include "host/system/whole_file.h"

struct pubsub {
    struct ctl *ctl;
    /* args: the payload or the patterns; kwargs: the headers; message: the request being sent. */
    struct ctl_ask ask;
    struct json_writer args;
    struct json_writer headers;
    const char *topic; /* NULL for subscribe */
    char reply_to[40]; /* empty without --reply */
    struct wall time;
    bool publishes;
    bool only_watches;
    bool subscribed;
    uint64_t count; /* messages still to print */
    int exit_code;
};

/* ---- Requests ---- */

static void
add_pattern(struct json_writer *json, const char *pattern)
{
    json_begin_object(json);
    json_put_string(json, "pattern", span_from_text(pattern));
    json_end_object(json);
}

/* Empty: it is too large. */
static struct span
write_request(struct pubsub *pubsub, bool subscribes)
{
    struct ctl_ask *ask = &pubsub->ask;
    char id[sizeof(PUBSUB_WATCHER_PREFIX) + sizeof(ask->u)];
    (void)snprintf(
        id, sizeof(id), "%s%s", pubsub->only_watches ? PUBSUB_WATCHER_PREFIX : "", ask->u);
    buf_reset(&ask->message);
    struct json_writer json = json_write_into(&ask->message);
    json_begin_object(&json);
    json_put_string(&json, "role", subscribes ? SPAN("pubsub-subscribe") : SPAN("pubsub-publish"));
    json_put_string(&json, "u", span_from_text(ask->u));
    json_put_object(&json, subscribes ? "subscription" : "message");
    json_put_string(&json, subscribes ? "subscription_id" : "message_id", span_from_text(id));
    json_put_string(&json, subscribes ? "subscriber" : "publisher", SPAN("mpregctl"));
    json_put_seconds(&json, subscribes ? "created_at" : "timestamp", pubsub->time.ns);
    if (subscribes) {
        json_put_bool(&json, "get_backlog", false);
        json_put_array(&json, "patterns");
        if (pubsub->topic == NULL) {
            json_write_part(&json, buf_span(&ask->args), true);
        } else {
            add_pattern(&json, pubsub->reply_to);
        }
        json_end_array(&json);
    } else {
        json_put_string(&json, "topic", span_from_text(pubsub->topic));
        json_put_raw(&json, "payload", buf_span(&ask->args));
        json_put_object(&json, "headers");
        json_write_part(&json, buf_span(&ask->kwargs), true);
        json_end_object(&json);
    }
    json_end_object(&json);
    json_end_object(&json);
    return ask->message.overflowed || ask->args.overflowed ? SPAN_NONE : buf_span(&ask->message);
}

/* ---- What the node sends ---- */

/* A string without its quotes, anything else as JSON; made printable. Valid until the next call. */
static struct span
shown(struct pubsub *pubsub, const struct json_doc *doc, uint32_t value)
{
    bool is_text = json_kind_of(doc, value) == JSON_KIND_STRING;
    buf_reset(&pubsub->ask.answer);
    printable_add(&pubsub->ask.answer,
        is_text ? json_read_text(doc, value, &pubsub->ask.arena) : json_raw(doc, value), 0);
    return buf_span(&pubsub->ask.answer);
}

/* true: it was the last one. */
static bool
print_message(struct pubsub *pubsub, const struct json_doc *doc, uint32_t message)
{
    uint32_t topic = json_member(doc, message, SPAN("topic"));
    uint32_t payload = json_member(doc, message, SPAN("payload"));
    if (topic == 0 || payload == 0) {
        pubsub->exit_code = ctl_fail(
            pubsub->ctl, "%s sent a message without a topic or payload", pubsub->ask.url_text);
        return true;
    }
    if (!pubsub->ctl->json && pubsub->topic == NULL) {
        struct span name = shown(pubsub, doc, topic);
        (void)printf("%.*s ", SPAN_ARGS(name));
    }
    struct span json = json_raw(doc, pubsub->ctl->json ? message : payload);
    for (size_t i = 0; i < json.size; i++) {
        /* In JSON, a line break can only be white space. */
        (void)putchar(json.data[i] == '\n' || json.data[i] == '\r' ? ' ' : json.data[i]);
    }
    if (putchar('\n') == EOF || fflush(stdout) != 0) {
        /* A closed pipe, as behind `head`, is no failure. */
        pubsub->exit_code =
            errno == EPIPE
                ? APP_OK
                : ctl_fail(pubsub->ctl, "cannot write to standard output: %s", strerror(errno));
        return true;
    }
    return --pubsub->count == 0;
}

static bool
hear(void *owner, struct client *client, const struct envelope *envelope)
{
    struct pubsub *pubsub = owner;
    const struct json_doc *doc = &envelope->doc;
    arena_reset(&pubsub->ask.arena);
    if (span_is(envelope->role, "pubsub-notification")) {
        return print_message(pubsub, doc, json_member(doc, 0, SPAN("message")));
    }
    if (!span_is(envelope->role, "pubsub-ack") && !span_is(envelope->u, pubsub->ask.u)) {
        return false;
    }
    if (!span_is(json_raw(doc, json_member(doc, 0, SPAN("success"))), "true")) {
        struct span why = shown(pubsub, doc, json_member(doc, 0, SPAN("error")));
        pubsub->exit_code = ctl_fail(
            pubsub->ctl, "%s reports a failure: %.*s", pubsub->ask.url_text, SPAN_ARGS(why));
        return true;
    }
    if (pubsub->topic != NULL && pubsub->reply_to[0] == '\0') {
        if (pubsub->ctl->json) {
            (void)printf("{\"ok\":true,\"message_id\":\"%s\"}\n", pubsub->ask.u);
        }
        return true;
    }
    if (pubsub->topic == NULL) {
        client_stay(client);
        (void)fprintf(stderr, "%s: subscribed at %s\n", pubsub->ctl->program, pubsub->ask.url_text);
        (void)fprintf(stderr, "%s: %s\n", pubsub->ctl->program,
            pubsub->only_watches
                ? "kept topics appear only while another subscriber reads them; see --take-backlog"
                : "this counts as a reader of kept topics, and takes their backlogs");
    } else if (!pubsub->subscribed) {
        client_send(client, write_request(pubsub, false));
    }
    pubsub->subscribed = true;
    return false;
}

static int
converse(struct pubsub *pubsub)
{
    struct ctl_ask *ask = &pubsub->ask;
    pubsub->time = runtime_now(NULL).wall;
    /* With --reply the publication is the second request, but its size is checked first. */
    if (write_request(pubsub, pubsub->topic == NULL).size == 0) {
        return ctl_fail(pubsub->ctl, "the message is larger than 20 MiB, which no node accepts");
    }
    const struct client_question question = { .message = pubsub->reply_to[0] == '\0'
                                                             ? buf_span(&ask->message)
                                                             : write_request(pubsub, true),
        .timeout_ns = ask->timeout_ns,
        .hear = hear,
        .owner = pubsub };
    switch (ctl_ask_any(ask, question, NULL)) {
    case CLIENT_OK:
        return pubsub->exit_code;
    case CLIENT_NOT_CONNECTED:
        return ctl_ask_fail_to_reach(pubsub->ctl, ask);
    case CLIENT_TIMED_OUT:
        return ctl_fail(pubsub->ctl, "%s %s within %s; see --timeout", ask->url_text,
            pubsub->subscribed ? "delivered no reply" : "did not answer",
            value_write(VALUE_DURATION, ask->timeout_ns).text);
    case CLIENT_CLOSED:
    case CLIENT_FAILED:
        break;
    }
    return ctl_fail(pubsub->ctl, "%s: %s", ask->url_text, ask->reason.text);
}

/* ---- The command line ---- */

/* The names are kept in ask.resources, since a header may be set only once. */
static int
add_header(struct pubsub *pubsub, const struct options *line, struct span name, struct span value)
{
    struct ctl_ask *ask = &pubsub->ask;
    for (uint32_t i = 0; i < ask->resource_count; i++) {
        if (span_equal(ask->resources[i], name)) {
            return options_fault(line, "the header %s is set twice", reason_escape(name).text);
        }
    }
    if (ask->resource_count == LIST_COUNT_MAX) {
        return options_fault(line, "more than %u headers", LIST_COUNT_MAX);
    }
    ask->resources[ask->resource_count++] = name;
    json_write_key_span(&pubsub->headers, name);
    json_write_string(&pubsub->headers, value);
    return APP_OK;
}

static int
take_option(void *owner, const struct options *line)
{
    struct pubsub *pubsub = owner;
    struct span value = span_from_text(line->value);
    if (options_is(line, "header")) {
        size_t at = span_find(value, '=');
        return at == 0 || at == value.size
                   ? options_fault(
                         line, "--header %s is not KEY=VALUE", value_quote(line->value).text)
                   : add_header(pubsub, line, span_part(value, 0, at), span_after(value, at + 1));
    }
    if (options_is(line, "reply")) {
        (void)snprintf(pubsub->reply_to, sizeof(pubsub->reply_to), "reply.%s", pubsub->ask.u);
        return add_header(pubsub, line, SPAN("reply_to"), span_from_text(pubsub->reply_to));
    }
    if (options_is(line, "take-backlog")) {
        pubsub->only_watches = false;
        return APP_OK;
    }
    if (options_is(line, "count")) {
        return value_read_number(line->value, &pubsub->count) == VALUE_OK && pubsub->count > 0
                   ? APP_OK
                   : options_fault(line, "--count must be a number above 0");
    }
    if (line->name != NULL) {
        return ctl_ask_take_option(&pubsub->ask, line);
    }
    if (pubsub->topic != NULL && pubsub->ask.args.size > 0) {
        return options_fault(line, "more than one PAYLOAD; put it in quotes");
    }
    if (pubsub->topic != NULL) {
        ctl_ask_add_argument(&pubsub->ask, &pubsub->args, line->value);
    } else if (value.size == 0) {
        return options_fault(line, "%s is empty", pubsub->publishes ? "TOPIC" : "PATTERN");
    } else if (pubsub->publishes) {
        pubsub->topic = line->value;
    } else {
        add_pattern(&pubsub->args, line->value);
    }
    return APP_OK;
}

static int
read_payload(struct pubsub *pubsub)
{
    struct buf *payload = &pubsub->ask.args;
    enum json_kind kind;
    if (!whole_file_read_from(STDIN_FILENO, payload)) {
        return ctl_fail(pubsub->ctl, "cannot read standard input: %s",
            errno == EFBIG ? "it is larger than 20 MiB" : strerror(errno));
    }
    return json_check(buf_span(payload), &pubsub->ask.tape, &kind) == JSON_OK
               ? APP_OK
               : ctl_fail(pubsub->ctl, "standard input is not one JSON value");
}

int
ctl_pubsub(struct ctl *ctl)
{
    bool publishes = strcmp(ctl->command->name, "publish") == 0;
    struct pubsub pubsub = {
        .ctl = ctl,
        .publishes = publishes,
        .only_watches = !publishes,
        .count = publishes ? 1 : UINT64_MAX,
    };
    struct ctl_ask *ask = &pubsub.ask;
    ctl_ask_init(ask);
    pubsub.args = json_write_into(&ask->args);
    pubsub.headers = json_write_into(&ask->kwargs);
    ctl->line.takes_numbers = true;
    if (ctl_read(ctl, take_option, &pubsub)) {
        int code = pubsub.topic == NULL && ask->args.size == 0
                       ? options_fault(&ctl->line, "%s is missing", publishes ? "TOPIC" : "PATTERN")
                       : ctl_ask_choose_node(ctl, ask, &ctl->line);
        code = code == APP_OK && ask->args.size == 0 ? read_payload(&pubsub) : code;
        ctl->exit_code = code == APP_OK ? converse(&pubsub) : code;
    }
    ctl_ask_destroy(ask);
    return ctl->exit_code;
}
