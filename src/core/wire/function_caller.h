/* SPDX-License-Identifier: Apache-2.0 */
/*
 * function_caller.h - the keyword argument by which the last bridge tells a function who calls.
 *
 * The provider asks for it by a tag. Its signature cannot do that, since a server's specs arrive
 * seconds after its functions.
 */
#ifndef CORE_WIRE_FUNCTION_CALLER_H
#define CORE_WIRE_FUNCTION_CALLER_H

#include "core/wire/function.h"

#define FUNCTION_TAG_CALLER "mpreg-bridge:caller"
#define CALLER_KEYWORD      "mpreg_caller"

/* How a provider's tag and signature fit together, from harmless to worst. */
enum caller_parameter {
    CALLER_PARAMETER_NONE = 0,   /* neither the tag nor the parameter */
    CALLER_PARAMETER_UNKNOWN,    /* no tag, and no signature that we have read */
    CALLER_PARAMETER_PROVEN,     /* the tag, and a signature that is right or not declared */
    CALLER_PARAMETER_PENDING,    /* the tag, and a declared signature that we have not read */
    CALLER_PARAMETER_MISSING,    /* the tag, but the function cannot take the keyword */
    CALLER_PARAMETER_UNSAFE,     /* the tag; the parameter has a default, or a position too */
    CALLER_PARAMETER_POSITIONAL, /* the tag, but only a partner's argument can fill it */
    CALLER_PARAMETER_UNTAGGED,   /* the parameter without the tag, so nobody fills it */
};

#define CALLER_NO_POSITION UINT32_MAX

/* *position is the index of the positional argument that would fill the parameter, or CALLER_NO_POSITION. */
enum caller_parameter caller_parameter_of(
    const struct function_endpoint *endpoint, struct mem *scratch, uint32_t *position);

/* NULL if neither the tag nor the parameter is known. */
const char *caller_parameter_name(enum caller_parameter parameter);

/* What is wrong, for operators; or NULL. */
const char *caller_parameter_error(enum caller_parameter parameter);

static inline bool
caller_parameter_is_tagged(enum caller_parameter parameter)
{
    return parameter > CALLER_PARAMETER_UNKNOWN && parameter != CALLER_PARAMETER_UNTAGGED;
}

enum caller_result {
    CALLER_OK = 0,
    CALLER_GIVEN,     /* the arguments have the keyword already */
    CALLER_BAD_PATH,  /* a name is empty, is not UTF-8, or has a slash */
    CALLER_TOO_LARGE, /* more than JSON_TOKENS_MAX values */
    CALLER_NO_MEMORY,
};

/* CALLER_GIVEN if the arguments, a valid JSON array and object, have the keyword or reach `position`. */
MUST_CHECK enum caller_result caller_check_absent(
    struct span args, struct span kwargs, uint32_t position, struct mem *scratch);

/*
 * Replace *kwargs, a valid JSON object, by a copy in `arena` that ends with the keyword. `path` is
 * that of the call, which ends with the partner. The value has it in reverse, such as "hub/cog".
 */
MUST_CHECK enum caller_result caller_append(
    struct span *kwargs, const struct text_list *path, struct arena *arena);

#endif
