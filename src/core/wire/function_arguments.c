/* SPDX-License-Identifier: Apache-2.0 */
/* function_arguments.c - the arguments of a call, given to the parameters as Python does it, and its words when they do not fit. */
#include <inttypes.h>

#include "core/wire/function_spec.h"
#include "core/wire/function_type.h"

struct binding {
    const struct function_spec *spec;
    struct span function;
    bool *given; /* of each parameter */
    struct reason *fault;
};

static bool
is_placed(const struct function_parameter *parameter)
{
    return parameter->kind == PARAMETER_PLACED || parameter->kind == PARAMETER_ORDINARY;
}

/* "math.add() " */
static void
begin_fault(const struct binding *binding)
{
    reason_set(binding->fault, "%s() ", reason_escape(binding->function).text);
}

static bool
check_type(const struct binding *binding, const struct function_parameter *parameter,
    const struct json_doc *doc, uint32_t value)
{
    if (binding->spec->types_unchecked || function_type_fits(parameter->type, doc, value)) {
        return true;
    }
    begin_fault(binding);
    reason_add(binding->fault, "argument '%s' must be %s, not %s",
        reason_escape(parameter->name).text, reason_escape(parameter->type).text,
        function_type_of(doc, value));
    return false;
}

/* The one that takes what is left; NULL: there is none. */
static const struct function_parameter *
find_gatherer(const struct function_spec *spec, enum parameter_kind kind)
{
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        if (spec->parameters[i].kind == kind) {
            return &spec->parameters[i];
        }
    }
    return NULL;
}

static bool
refuse_too_many(const struct binding *binding, uint32_t given)
{
    const struct function_spec *spec = binding->spec;
    uint32_t most = 0;
    uint32_t least = 0;
    for (uint32_t i = 0; i < spec->parameter_count; i++) {
        most += is_placed(&spec->parameters[i]);
        least += is_placed(&spec->parameters[i]) && parameter_is_required(&spec->parameters[i]);
    }
    begin_fault(binding);
    if (least < most) {
        reason_add(binding->fault, "takes from %" PRIu32 " to ", least);
    } else {
        reason_add(binding->fault, "takes ");
    }
    reason_add(binding->fault, "%" PRIu32 " positional argument%s but %" PRIu32 " %s given", most,
        most == 1 ? "" : "s", given, given == 1 ? "was" : "were");
    const char *before = ": it has ";
    for (uint32_t i = 0; i < spec->parameter_count && is_placed(&spec->parameters[i]); i++) {
        reason_add(binding->fault, "%s'%s'", before, reason_escape(spec->parameters[i].name).text);
        before = ", ";
    }
    return false;
}

static bool
bind_placed(const struct binding *binding, const struct json_doc *doc)
{
    const struct function_spec *spec = binding->spec;
    const struct function_parameter *rest = find_gatherer(spec, PARAMETER_REST);
    uint32_t at = 0;
    JSON_EACH_ITEM (doc, 0, item) {
        bool own = at < spec->parameter_count && is_placed(&spec->parameters[at]);
        const struct function_parameter *parameter = own ? &spec->parameters[at] : rest;
        if (parameter == NULL) {
            return refuse_too_many(binding, json_count_items(doc, 0));
        }
        if (!check_type(binding, parameter, doc, item)) {
            return false;
        }
        if (own) {
            binding->given[at++] = true;
        }
    }
    return true;
}

static bool
refuse_named(
    const struct binding *binding, const struct json_doc *doc, uint32_t key, const char *what)
{
    struct span raw = json_raw(doc, key);
    begin_fault(binding);
    reason_add(
        binding->fault, "%s '%s'", what, reason_escape(span_part(raw, 1, raw.size - 2)).text);
    return false;
}

/* The index of the parameter of this name, or parameter_count. */
static uint32_t
find_named(const struct function_spec *spec, const struct json_doc *doc, uint32_t key)
{
    uint32_t at = 0;
    while (at < spec->parameter_count && (spec->parameters[at].kind == PARAMETER_REST ||
                                             spec->parameters[at].kind == PARAMETER_OTHERS ||
                                             !json_text_is(doc, key, spec->parameters[at].name))) {
        at++;
    }
    return at;
}

static bool
bind_named(const struct binding *binding, const struct json_doc *doc)
{
    const struct function_spec *spec = binding->spec;
    const struct function_parameter *others = find_gatherer(spec, PARAMETER_OTHERS);
    JSON_EACH_MEMBER (doc, 0, key, value) {
        uint32_t at = find_named(spec, doc, key);
        bool known = at < spec->parameter_count;
        bool own = known && spec->parameters[at].kind != PARAMETER_PLACED;
        const struct function_parameter *parameter = own ? &spec->parameters[at] : others;
        if (parameter == NULL) {
            return refuse_named(binding, doc, key,
                known ? "got a positional-only argument passed as keyword argument"
                      : "got an unexpected keyword argument");
        }
        if (own && binding->given[at]) {
            return refuse_named(binding, doc, key, "got multiple values for argument");
        }
        if (!check_type(binding, parameter, doc, value)) {
            return false;
        }
        if (own) {
            binding->given[at] = true;
        }
    }
    return true;
}

/* Those by place are told first, and alone. */
static uint32_t
count_missing(const struct binding *binding, bool placed)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < binding->spec->parameter_count; i++) {
        const struct function_parameter *parameter = &binding->spec->parameters[i];
        count += !binding->given[i] && parameter_is_required(parameter) &&
                 is_placed(parameter) == placed;
    }
    return count;
}

static bool
find_missing(const struct binding *binding)
{
    bool placed = count_missing(binding, true) > 0;
    uint32_t count = count_missing(binding, placed);
    if (count == 0) {
        return true;
    }
    begin_fault(binding);
    reason_add(binding->fault, "missing %" PRIu32 " required %s argument%s: ", count,
        placed ? "positional" : "keyword-only", count == 1 ? "" : "s");
    uint32_t told = 0;
    for (uint32_t i = 0; i < binding->spec->parameter_count; i++) {
        const struct function_parameter *parameter = &binding->spec->parameters[i];
        if (binding->given[i] || !parameter_is_required(parameter) ||
            is_placed(parameter) != placed) {
            continue;
        }
        bool last = ++told == count;
        const char *before = told == 1 ? "" : !last ? ", " : count == 2 ? " and " : ", and ";
        reason_add(binding->fault, "%s'%s'", before, reason_escape(parameter->name).text);
    }
    return false;
}

bool
function_spec_accepts(const struct function_spec *spec, struct span function,
    const struct function_arguments *arguments, struct message_scratch *scratch,
    struct reason *fault)
{
    struct json_doc doc;
    const struct binding binding = {
        .spec = spec,
        .function = function,
        .given = arena_take(scratch->arena, spec->parameter_count),
        .fault = fault,
    };
    reason_set(fault, "out of memory");
    /* They were valid when they came; what has too many values for the tape is not looked at. */
    enum json_result scanned = json_scan(arguments->args, NULL, 0, scratch->tape, &doc, NULL);
    if (binding.given == NULL || scanned != JSON_OK) {
        return binding.given != NULL && scanned == JSON_TOO_MANY;
    }
    if (!bind_placed(&binding, &doc)) {
        return false;
    }
    scanned = json_scan(arguments->kwargs, NULL, 0, scratch->tape, &doc, NULL);
    if (scanned != JSON_OK) {
        return scanned == JSON_TOO_MANY;
    }
    return bind_named(&binding, &doc) && find_missing(&binding);
}
