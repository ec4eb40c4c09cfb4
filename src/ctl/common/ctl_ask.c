/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_ask.c - the node that a client asks, its message, and what the answer means. */
#include "ctl/common/ctl_ask.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/minmax.h"
#include "core/wire/rpc.h"
#include "ctl/common/ctl_local.h"
#include "ctl/ctl_commands.h"
#include "host/loop/runtime.h"

#define TIMEOUT_DEFAULT_NS (35 * SEC_NS)
#define MEMORY_MAX         ((size_t)512 * 1024 * 1024)

void
ctl_ask_init(struct ctl_ask *ask)
{
    *ask = (struct ctl_ask){ .timeout_ns = TIMEOUT_DEFAULT_NS };
    (void)snprintf(
        ask->u, sizeof(ask->u), "%016" PRIx64 "%016" PRIx64, runtime_entropy(), runtime_entropy());
    mem_init(&ask->mem, MEMORY_MAX);
    arena_init(&ask->arena, &ask->mem);
    json_tape_init(&ask->tape, &ask->mem);
    buf_init(&ask->args, &ask->mem, MESSAGE_SIZE_MAX);
    buf_init(&ask->kwargs, &ask->mem, MESSAGE_SIZE_MAX);
    buf_init(&ask->message, &ask->mem, MESSAGE_SIZE_MAX);
    buf_init(&ask->answer, &ask->mem, MESSAGE_SIZE_MAX);
}

void
ctl_ask_destroy(struct ctl_ask *ask)
{
    buf_destroy(&ask->answer);
    buf_destroy(&ask->message);
    buf_destroy(&ask->kwargs);
    buf_destroy(&ask->args);
    json_tape_destroy(&ask->tape);
    arena_destroy(&ask->arena);
}

void
ctl_ask_add_argument(struct ctl_ask *ask, struct json_writer *args, const char *text)
{
    enum json_kind kind;
    if (json_check(span_from_text(text), &ask->tape, &kind) == JSON_OK) {
        json_write_raw(args, span_from_text(text));
    } else {
        json_write_text(args, text);
    }
}

/* ---- The answer ---- */

static struct span
text_at(const struct json_doc *doc, uint32_t index, struct arena *arena)
{
    bool is_text = index != 0 && json_kind_of(doc, index) == JSON_KIND_STRING;
    return is_text ? json_read_text(doc, index, arena) : SPAN_NONE;
}

/* A far failure comes as a value: an object with error, command and error_type (cluster-protocol.md 5.1). */
static bool
is_failure(struct ctl_ask *ask, struct span value, struct ctl_ask_failure *failure)
{
    struct json_doc doc;
    uint32_t error = 0;
    uint32_t command = 0;
    uint32_t type = 0;
    uint32_t code = 0;
    uint32_t details = 0;
    const struct json_want wants[] = {
        { SPAN("error"), &error },
        { SPAN("command"), &command },
        { SPAN("error_type"), &type },
        { SPAN("code"), &code },
        { SPAN("details"), &details },
    };
    if (json_scan(value, NULL, 0, &ask->tape, &doc, NULL) != JSON_OK ||
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK || error == 0 ||
        command == 0 || type == 0) {
        return false;
    }
    *failure = (struct ctl_ask_failure){
        .type = text_at(&doc, type, &ask->arena),
        .message = text_at(&doc, error, &ask->arena),
        .details = details == 0 ? SPAN_NONE : json_raw(&doc, details),
    };
    if (failure->message.size == 0) {
        failure->message = json_raw(&doc, error);
    }
    if (code != 0 && (json_kind_of(&doc, code) != JSON_KIND_NUMBER ||
                         !json_read_integer(&doc, code, &failure->code))) {
        failure->code = 0;
    }
    return true;
}

/* The value of our one command in `r`, {FUNCTION: value}. Empty: it is not there. */
static struct span
find_value(struct ctl_ask *ask, struct span r)
{
    struct json_doc doc;
    struct span name = span_from_text(ask->function);
    uint32_t value =
        json_scan(r, &name, 1, &ask->tape, &doc, NULL) == JSON_OK ? json_member(&doc, 0, name) : 0;
    return value == 0 ? SPAN_NONE : json_raw(&doc, value);
}

static enum ctl_ask_result
judge_answer(struct ctl_ask *ask)
{
    struct envelope envelope;
    struct answer answer;
    struct message_fault fault;
    struct message_scratch scratch = { .tape = &ask->tape, .arena = &ask->arena };
    enum message_result result = envelope_scan(buf_span(&ask->answer), &scratch, &envelope, &fault);
    if (result == MESSAGE_OK) {
        result = answer_decode(&envelope, &scratch, &answer, &fault);
    }
    if (result != MESSAGE_OK) {
        reason_set(&ask->reason, "%s sent an answer that is not valid: %s %s", ask->url_text,
            message_result_name(result), fault.key);
        return CTL_ASK_NO_ANSWER;
    }
    ask->dialect = answer.dialect;
    if (answer.failed) {
        ask->failure = (struct ctl_ask_failure){ .code = answer.error_code,
            .message = answer.error_message,
            .details = answer.error_details };
        return CTL_ASK_FAILURE;
    }
    ask->value = find_value(ask, answer.r);
    if (ask->value.size == 0) {
        reason_set(&ask->reason, "%s sent an answer without a value for '%s'", ask->url_text,
            ask->function);
        return CTL_ASK_NO_ANSWER;
    }
    return is_failure(ask, ask->value, &ask->failure) ? CTL_ASK_FAILURE : CTL_ASK_VALUE;
}

/* ---- The call ---- */

/* For a URL that has a spare one after it. A retired host may drop all packets. */
#define CONNECT_TIMEOUT_NS (3 * SEC_NS)

enum client_result
ctl_ask_any(struct ctl_ask *ask, struct client_question question, struct buf *answer)
{
    const uint64_t end_ns = client_now_ns() + question.timeout_ns;
    struct reason failures = { .text = "" };
    question.url = &ask->url;
    question.tls = &ask->tls;
    question.token = ask->token[0] == '\0' ? NULL : ask->token;
    question.is_distrusted = &ask->is_distrusted;
    question.is_turned_away = &ask->is_turned_away;
    ask->is_turned_away = false;
    for (size_t i = 0;; i++) {
        const uint64_t share_ns = question.timeout_ns / (ask->spare_count - i + 1);
        question.connect_timeout_ns =
            i == ask->spare_count ? 0 : min_u64(share_ns, CONNECT_TIMEOUT_NS);
        enum client_result result = client_ask(&question, answer, &ask->reason);
        if (ask->is_turned_away) {
            reason_add(&ask->reason,
                "; see --cluster-token-file, or check that the file of token_file can be read");
        }
        if (result != CLIENT_NOT_CONNECTED) {
            return result;
        }
        const uint64_t now_ns = client_now_ns();
        reason_add(&failures, "%s%s", i == 0 ? "" : "; ", ask->reason.text);
        if (i == ask->spare_count || now_ns >= end_ns) {
            ask->reason = failures;
            return result;
        }
        question.timeout_ns = end_ns - now_ns;
        ask->url = ask->spare_urls[i];
        ask->url_text = ask->url.text;
    }
}

static enum ctl_ask_result
converse(struct ctl_ask *ask)
{
    const struct client_question question = {
        .message = buf_span(&ask->message),
        .u = span_from_text(ask->u),
        .timeout_ns = ask->timeout_ns,
    };
    switch (ctl_ask_any(ask, question, &ask->answer)) {
    case CLIENT_OK:
        return judge_answer(ask);
    case CLIENT_NOT_CONNECTED:
        return CTL_ASK_NOT_CONNECTED;
    case CLIENT_TIMED_OUT:
        reason_set(&ask->reason, "%s did not answer within %s", ask->url_text,
            value_write(VALUE_DURATION, ask->timeout_ns).text);
        return CTL_ASK_TIMED_OUT;
    case CLIENT_CLOSED:
    case CLIENT_FAILED:
        break;
    }
    const struct reason reason = ask->reason;
    reason_set(&ask->reason, "%s: %s", ask->url_text, reason.text);
    return CTL_ASK_NO_ANSWER;
}

static enum ctl_ask_result
ask_as(struct ctl_ask *ask, struct span function)
{
    struct rpc_command command = {
        .name = span_from_text(ask->function),
        .function = function,
        .args = buf_span(&ask->args),
        .kwargs = buf_span(&ask->kwargs),
        .resources = { .items = ask->resources, .count = ask->resource_count },
    };
    char bound[TRACE_BOUND_SIZE + 1];
    char room[TRACEPARENT_SIZE];
    struct span traceparent = SPAN_NONE;
    if (ask->traced) {
        (void)snprintf(bound, sizeof(bound), TRACE_BOUND_START "%u.%u",
            100000000u + (unsigned)(runtime_entropy() % 900000000u),
            100000000u + (unsigned)(runtime_entropy() % 900000000u));
        command.version_constraint = span_from_text(bound);
        traceparent = traceparent_from_bound(command.version_constraint, room);
        (void)snprintf(ask->trace_id, sizeof(ask->trace_id), "%.*s",
            SPAN_ARGS(traceparent_read(traceparent).id));
    }
    buf_reset(&ask->message);
    buf_reset(&ask->answer);
    rpc_encode(&ask->message, &command, span_from_text(ask->u), traceparent);
    if (ask->args.overflowed || ask->kwargs.overflowed || ask->message.overflowed) {
        reason_set(&ask->reason, "the call is larger than 20 MiB, which no node accepts");
        return CTL_ASK_NO_ANSWER;
    }
    return converse(ask);
}

enum ctl_ask_result
ctl_ask(struct ctl_ask *ask)
{
    const struct span function = span_from_text(ask->function);
    const enum built_in command = dialect_find_command(function);
    if (command == BUILT_IN_NONE) {
        return ask_as(ask, function);
    }
    /* The new name comes first: a server of 0.3 takes an old one for an application's function. */
    const enum ctl_ask_result result = ask_as(ask, dialect_command(DIALECT_0_3, command));
    bool is_unknown = result == CTL_ASK_FAILURE &&
                      ask->failure.code == dialect_code(DIALECT_0_1, DIALECT_ERROR_NOT_FOUND) &&
                      ask->dialect == DIALECT_0_1;
    return is_unknown ? ask_as(ask, dialect_command(DIALECT_0_1, command)) : result;
}

/* ---- Which node is asked ---- */

static int
take_timeout(struct ctl_ask *ask, const struct options *line)
{
    enum value_result result = value_read_duration(line->value, &ask->timeout_ns);
    if (result != VALUE_OK) {
        return ctl_value_fault(line, VALUE_DURATION, result, line->value);
    }
    return ask->timeout_ns == 0 ? options_fault(line, "--timeout must be at least 1ms") : APP_OK;
}

int
ctl_ask_take_option(struct ctl_ask *ask, const struct options *line)
{
    if (options_is(line, "timeout")) {
        return take_timeout(ask, line);
    }
    if (options_is(line, "url")) {
        ask->url_text = line->value;
    } else if (options_is(line, "ca")) {
        ask->tls.ca_file = line->value;
    } else if (options_is(line, "cert")) {
        ask->tls.cert_file = line->value;
    } else if (options_is(line, "key")) {
        ask->tls.key_file = line->value;
    } else if (options_is(line, "cluster-token-file")) {
        return config_secret_read(line->value, ask->token)
                   ? APP_OK
                   : options_fault(line, "cannot read a token of one line from %s",
                         value_quote(line->value).text);
    } else {
        return APP_USAGE;
    }
    return APP_OK;
}

void
ctl_ask_take_credentials(struct ctl_ask *ask, const struct config_cluster *cluster)
{
    struct ws_tls *tls = &ask->tls;
    const struct config_tls *configured = &cluster->tls;
    if (ask->token[0] == '\0' && cluster->token.text != NULL) {
        (void)snprintf(ask->token, sizeof(ask->token), "%s", cluster->token.text);
    }
    tls->ca_file = tls->ca_file != NULL ? tls->ca_file : configured->ca_file;
    if (tls->cert_file == NULL && tls->key_file == NULL) {
        tls->cert_file = configured->cert_file;
        tls->key_file = configured->key_file;
    }
}

/* Without --url. The certificate and the token of a configuration go only to its own node or seeds. false: reported. */
static bool
find_node(struct ctl *ctl, struct ctl_ask *ask)
{
    const struct config_bridge *config = NULL;
    const char *variable = ctl_setting(NULL, "MPREG_URL");
    bool has_variable = variable != NULL && ctl->config_file == NULL;
    if (!has_variable && !ctl_local_find(ctl, &config)) {
        return false;
    }
    if (config != NULL && ctl_local_is_node(config->doc)) {
        const struct config_cluster node = ctl_local_read_node(config->doc);
        ask->url_text = node.advertise.text;
        ctl_ask_take_credentials(ask, &node);
        return ask->url_text != NULL ||
               ctl_refuse(ctl,
                   "%s has no valid address of the node; see mpreg-node --check, or --url",
                   ctl_local_config_file(ctl));
    }
    if (config == NULL || config->cluster.seed_count == 0 ||
        config->cluster.seeds[0].text == NULL) {
        ask->url_text = variable != NULL ? variable : CTL_URL_DEFAULT;
        return true;
    }
    ask->url_text = config->cluster.seeds[0].text;
    ask->spare_urls = config->cluster.seeds + 1;
    ask->spare_count = config->cluster.seed_count - 1;
    ctl_ask_take_credentials(ask, &config->cluster);
    return true;
}

int
ctl_ask_choose_node(struct ctl *ctl, struct ctl_ask *ask, const struct options *line)
{
    if (ask->url_text == NULL && !find_node(ctl, ask)) {
        return APP_FAILED;
    }
    enum value_result result = value_read_url(ask->url_text, &ask->url);
    if (result != VALUE_OK) {
        return ctl_value_fault(line, VALUE_URL, result, ask->url_text);
    }
    if (ask->url.secure && ask->tls.ca_file == NULL) {
        return options_fault(line, "%s needs --ca FILE, the authorities to trust", ask->url_text);
    }
    if ((ask->tls.cert_file == NULL) != (ask->tls.key_file == NULL)) {
        return options_fault(line, "--cert and --key go together");
    }
    return APP_OK;
}

int
ctl_ask_fail_to_reach(const struct ctl *ctl, const struct ctl_ask *ask)
{
    if (ask->is_distrusted) {
        return ctl_fail(ctl, "cannot reach %s; see --ca, --cert and --key", ask->reason.text);
    }
    return ctl_fail(ctl, "cannot reach %s; is the node running? see --url%s", ask->reason.text,
        ask->url.secure && ask->tls.cert_file == NULL
            ? "; it may require a certificate: see --cert and --key"
            : "");
}
