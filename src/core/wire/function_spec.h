/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function_spec.h - what a function takes and gives back: its RpcSpec (cluster-protocol.md 4.2).
 *
 * A worker or a configuration tells it; nodes show it and hold calls to it.
 */
#ifndef CORE_WIRE_FUNCTION_SPEC_H
#define CORE_WIRE_FUNCTION_SPEC_H

#include "core/wire/function.h"
#include "core/wire/message.h"

/* Parameters of one function. */
#define FUNCTION_PARAMETERS_MAX 256u
/* One default value as JSON: it is a constant of the source. */
#define FUNCTION_DEFAULT_SIZE_MAX ((size_t)4096)
/* A whole spec as JSON. It travels in gossip, where a message takes 1 MiB, and over links, where it is one of eight. */
#define FUNCTION_SPEC_SIZE_MAX ((size_t)64 * 1024)

enum parameter_kind {
    PARAMETER_ORDINARY = 0, /* by place or by name */
    PARAMETER_PLACED,       /* by place only */
    PARAMETER_REST,         /* takes what is left by place: *args */
    PARAMETER_NAMED,        /* by name only */
    PARAMETER_OTHERS,       /* takes what is left by name: **kwargs */
};
#define PARAMETER_KIND_COUNT (PARAMETER_OTHERS + 1)

struct function_parameter {
    struct span name;
    enum parameter_kind kind;
    struct span type;          /* tidy (function_type.h), or empty: any */
    struct span default_value; /* JSON, or empty */
    struct span default_text;  /* of a default that is no JSON: for people; or empty */
    struct span doc;
};

struct function_spec {
    struct span doc; /* its first line is the summary */
    const struct function_parameter *parameters;
    uint32_t parameter_count;
    struct span returns; /* tidy, or empty: any */
    struct span returns_doc;
    bool types_unchecked; /* they only document, as in Python; not on the wire */
};

/* "positional_or_keyword": as the reference calls it. */
const char *parameter_kind_name(enum parameter_kind kind);
/* false: nothing is called so. */
MUST_CHECK bool parameter_kind_read(struct span name, enum parameter_kind *kind);

bool parameter_is_required(const struct function_parameter *parameter);

/*
 * NULL: it holds together. Else what is wrong, and *parameter is the one at fault or NULL. The rules are those of a Python
 * signature: names differ, kinds come in their order, what has no default does not follow what has one.
 */
const char *function_spec_fault(
    const struct function_spec *spec, const struct function_parameter **parameter);

/* Of all that they say. Each may be NULL. */
bool function_spec_equal(const struct function_spec *a, const struct function_spec *b);

/* A copy in one block, for mem_give(mem, copy, *size). NULL: no memory, and *size is 0. */
MUST_CHECK struct function_spec *function_spec_copy(
    struct mem *mem, const struct function_spec *spec, size_t *size);

/*
 * A spec as workers tell it (docs/node/exec-workers.md), from an object of `doc`. What is not a spec is refused with a fault; a
 * text of function_spec_fault() is left to the caller.
 */
MUST_CHECK enum message_result function_spec_read(const struct json_doc *doc, uint32_t object,
    struct arena *arena, struct function_spec *spec, struct message_fault *fault);

/* The function that a spec is of. */
struct function_subject {
    const struct function_identity *identity;
    const struct text_list *resources;
    const struct text_list *tags;
    struct span scope;
    struct span digest;    /* that it has where it comes from; empty: it gets one */
    struct span namespace; /* empty: it follows from the name */
    struct text_list capabilities;
};

/* The three of a FunctionEndpoint. */
struct function_texts {
    struct span summary; /* rpc_summary, JSON */
    struct span spec;    /* rpc_spec, JSON */
    struct span digest;  /* spec_digest */
};

/* In `arena`; `mem` is for scratch. false: no memory, or above FUNCTION_SPEC_SIZE_MAX. */
MUST_CHECK bool function_spec_encode(const struct function_spec *spec,
    const struct function_subject *subject, struct mem *mem, struct arena *arena,
    struct function_texts *texts);

/* The arguments of one call: a JSON array and a JSON object. */
struct function_arguments {
    struct span args;
    struct span kwargs;
};

/* Whether the function can take them; if not, `fault` says why, as Python would. `scratch` is used up. */
bool function_spec_accepts(const struct function_spec *spec, struct span function,
    const struct function_arguments *arguments, struct message_scratch *scratch,
    struct reason *fault);

#endif
