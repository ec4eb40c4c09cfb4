/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_call.c - `mpregctl call` and `trace`: call a function as any client of a node does.
 *
 * Values are not interpreted on the way: what is printed is byte for byte what the node sent.
 */
#include "ctl/common/ctl_ask.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/printable.h"
#include "config/value/value.h"
#include "core/json/json_put.h"
#include "core/limits.h"
#include "ctl/call/ctl_trace.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/ctl_commands.h"
#include "ctl/show/ctl_view.h"

struct call {
    struct ctl *ctl;
    struct ctl_ask ask;
    struct json_writer args;
    struct buf shown; /* what is being printed */
};

/* ---- The command line ---- */

static int
take_kwargs(struct call *call, const struct options *line)
{
    enum json_kind kind;
    struct span text = span_from_text(line->value);
    if (json_check(text, &call->ask.tape, &kind) != JSON_OK || kind != JSON_KIND_OBJECT) {
        return options_fault(line,
            "--kwargs %s is not a JSON object; write --kwargs '{\"name\": 1}'",
            value_quote(line->value).text);
    }
    buf_reset(&call->ask.kwargs);
    buf_add(&call->ask.kwargs, text);
    return APP_OK;
}

static int
take_resource(struct call *call, const struct options *line)
{
    if (call->ask.resource_count == LIST_COUNT_MAX) {
        return options_fault(line, "more than %u times --loc", LIST_COUNT_MAX);
    }
    call->ask.resources[call->ask.resource_count++] = span_from_text(line->value);
    return APP_OK;
}

/* An option or argument of this verb. */
static int
take_option(void *owner, const struct options *line)
{
    struct call *call = owner;
    if (line->name == NULL && call->ask.function == NULL) {
        call->ask.function = line->value;
    } else if (line->name == NULL) {
        ctl_ask_add_argument(&call->ask, &call->args, line->value);
    } else if (options_is(line, "kwargs")) {
        return take_kwargs(call, line);
    } else if (options_is(line, "loc")) {
        return take_resource(call, line);
    } else if (options_is(line, "id")) {
        if (strlen(line->value) != TRACE_ID_SIZE) {
            return options_fault(line, "--id must have 32 hexadecimal digits");
        }
        (void)snprintf(call->ask.trace_id, sizeof(call->ask.trace_id), "%s", line->value);
    } else {
        return ctl_ask_take_option(&call->ask, line);
    }
    return APP_OK;
}

/* false: end with ctl->exit_code. */
static bool
read_options(struct ctl *ctl, struct call *call)
{
    ctl->line.takes_numbers = true;
    call->args = json_write_into(&call->ask.args);
    json_begin_array(&call->args);
    if (!ctl_read(ctl, take_option, call)) {
        return false;
    }
    json_end_array(&call->args);
    if ((call->ask.function == NULL) == (call->ask.trace_id[0] == '\0')) {
        ctl->exit_code = options_fault(
            &ctl->line, call->ask.traced ? "give either FUNCTION or --id" : "FUNCTION is missing");
    } else {
        ctl->exit_code = ctl_ask_choose_node(ctl, &call->ask, &ctl->line);
    }
    return ctl->exit_code == APP_OK;
}

/* ---- What is printed ---- */

static int
print_result(struct call *call, struct span result)
{
    bool json = call->ctl->json;
    (void)fputs(json ? "{\"ok\":true,\"result\":" : "", stdout);
    (void)fwrite(result.data, 1, result.size, stdout);
    (void)fputs(json ? "}\n" : "\n", stdout);
    return APP_OK;
}

static void
print_failure_json(struct call *call, const struct ctl_ask_failure *failure)
{
    buf_reset(&call->ask.message);
    struct json_writer writer = json_write_into(&call->ask.message);
    json_begin_object(&writer);
    json_put_bool(&writer, "ok", false);
    json_put_object(&writer, "error");
    json_put_i64(&writer, "code", failure->code);
    json_put_string(&writer, "error_type", failure->type);
    json_put_string(&writer, "message", failure->message);
    json_put_raw(&writer, "details", failure->details.size == 0 ? SPAN("null") : failure->details);
    json_end_object(&writer);
    json_end_object(&writer);
    (void)fwrite(call->ask.message.data, 1, call->ask.message.size, stdout);
    (void)putchar('\n');
}

/* A part of a line on stderr, from anybody. */
static void
complain(struct call *call, const char *before, struct span text, const char *after)
{
    buf_reset(&call->shown);
    printable_add(&call->shown, text, 0);
    (void)fprintf(stderr, "%s%.*s%s", before, SPAN_ARGS(buf_span(&call->shown)), after);
}

static int
print_failure(struct call *call, const struct ctl_ask_failure *failure)
{
    if (call->ctl->json) {
        print_failure_json(call, failure);
        return APP_FAILED;
    }
    (void)fprintf(stderr, "%s: %s failed: ", call->ctl->program, call->ask.function);
    complain(call, "", failure->message, "");
    if (failure->code != 0) {
        (void)fprintf(stderr, " (%" PRId64 ")", failure->code);
    }
    if (failure->type.size > 0) {
        complain(call, " (", failure->type, ")");
    }
    (void)fputc('\n', stderr);
    if (failure->details.size > 0 && !span_is(failure->details, "null")) {
        complain(call, "  details: ", failure->details, "\n");
    }
    return APP_FAILED;
}

static int
ask(struct call *call)
{
    struct ctl_ask *ask = &call->ask;
    switch (ctl_ask(ask)) {
    case CTL_ASK_VALUE:
        return print_result(call, ask->value);
    case CTL_ASK_FAILURE:
        return print_failure(call, &ask->failure);
    case CTL_ASK_NOT_CONNECTED:
        return ctl_ask_fail_to_reach(call->ctl, ask);
    case CTL_ASK_TIMED_OUT:
        return ctl_fail(call->ctl, "%s; see --timeout", ask->reason.text);
    case CTL_ASK_NO_ANSWER:
        return ctl_fail(call->ctl, "%s", ask->reason.text);
    }
    return APP_FAILED;
}

/* On stdout. The exit code. */
static int
show_trace(struct ctl *ctl, void *owner)
{
    const char *trace_id = ((const struct call *)owner)->ask.trace_id;
    json_t *answer = ctl_gather(ctl, "/v1/traces", ctl_cell("id=%s", trace_id).text);
    bool found = json_array_size(ctl_at(answer, "traces")) > 0;
    if (ctl_present(ctl, answer, "traces", ctl_trace_print) != APP_OK || (ctl->json && !found)) {
        return APP_FAILED;
    }
    return found ? APP_OK
                 : ctl_fail(ctl,
                       "the bridge knows no trace %s: the call did not go over one of its "
                       "links, or too long ago; %s",
                       trace_id,
                       ctl->all ? "no sibling knows it either"
                                : "ask the other bridges of the cluster with --all");
}

/* ---- The verbs ---- */

int
ctl_call(struct ctl *ctl)
{
    bool traced = strcmp(ctl->command->name, "trace") == 0;
    struct call call = { .ctl = ctl };
    ctl_ask_init(&call.ask);
    call.ask.traced = traced;
    buf_init(&call.shown, &call.ask.mem, 4 * MESSAGE_SIZE_MAX);
    if (read_options(ctl, &call)) {
        int code = call.ask.function == NULL ? APP_OK : ask(&call);
        ctl->quiet = code != APP_OK; /* that the call failed has been said */
        int shown = traced ? ctl_siblings_show(ctl, show_trace, &call) : APP_OK;
        ctl->exit_code = code == APP_OK ? shown : code;
    }
    buf_destroy(&call.shown);
    ctl_ask_destroy(&call.ask);
    return ctl->exit_code;
}
