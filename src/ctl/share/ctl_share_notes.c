/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_share_notes.c - what all steps note for the output: warnings, the obstacle, the effect, and the options that these name. */
#include <stdarg.h>

#include "base/shell_quote.h"
#include "ctl/share/ctl_share.h"

void
share_warn(const struct sharing *sharing, const char *format, ...)
{
    char text[2 * REASON_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (json_object_get(sharing->dialog->warnings, text) == NULL) {
        (void)json_object_set_new_nocheck(sharing->dialog->warnings, text, json_false());
    }
}

bool
share_note_obstacle(struct sharing *sharing, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    if (!share_has_obstacle(sharing)) {
        (void)vsnprintf(sharing->obstacle.text, sizeof(sharing->obstacle.text), format, arguments);
    }
    va_end(arguments);
    return false;
}

void
share_print_warnings(const struct sharing *sharing)
{
    json_t *warnings = sharing->dialog->warnings;
    (void)fflush(stdout);
    for (void *at = json_object_iter(warnings); at != NULL;
         at = json_object_iter_next(warnings, at)) {
        if (json_is_false(json_object_iter_value(at))) {
            ctl_warn(sharing->peer->ctl, "%s", json_object_iter_key(at));
            (void)json_object_iter_set_new(warnings, at, json_true());
        }
    }
}

bool
share_item_continues(const struct sharing *sharing, size_t item)
{
    const char *origin = sharing->items[item].scope.origin;
    return item > 0 && origin != NULL && origin == sharing->items[item - 1].scope.origin;
}

const char *
share_direction(const struct policy_scope *scope)
{
    return policy_side_name(POLICY_FUNCTIONS, scope->direction);
}

struct reason
share_option(const struct policy_scope *scope)
{
    struct reason option;
    reason_set(&option, "--%s", scope->origin != NULL ? "transit" : share_direction(scope));
    if (scope->origin == NULL && scope->subject != POLICY_FUNCTIONS) {
        reason_add(&option, "-%s", policy_subject_noun(scope->subject));
    }
    reason_add(
        &option, " %s", shell_quote(scope->origin != NULL ? scope->origin : scope->pattern).text);
    return option;
}

void
share_effect_add(json_t *effect, const json_t *differences)
{
    if (json_object_size(differences) > 0) {
        (void)json_object_update_missing_new(effect, json_pack("{s:[]}", "links"));
        (void)json_array_extend(ctl_at(effect, "links"), ctl_at(differences, "links"));
    }
}
