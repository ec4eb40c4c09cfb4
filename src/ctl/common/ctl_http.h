/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_http.h - asks the admin interface of a program, and tells it what to change; with the token of ctl/common/ctl_token.h.
 */
#ifndef CTL_CTL_HTTP_H
#define CTL_CTL_HTTP_H

#include "base/buf.h"
#include "ctl/common/ctl.h"

#define CTL_HTTP_BODY_MAX   ((size_t)256 * 1024 * 1024)
#define CTL_HTTP_TIMEOUT_MS 30000L

/*
 * GET a page of the admin interface, whose answer is JSON; `query` is appended as it is, or NULL.
 *
 * The answer, for json_decref(); or NULL: reported by ctl_fail().
 */
MUST_CHECK json_t *ctl_get(const struct ctl *ctl, const char *path, const char *query);

/* POST a body, which is taken. Waits while another change is under way. The answer, as above. */
MUST_CHECK json_t *ctl_post(const struct ctl *ctl, const char *path, json_t *body);

/* The same, where the answer does not matter. false: reported. */
MUST_CHECK bool ctl_send(const struct ctl *ctl, const char *path, json_t *body);

/* At the end of a verb, with its exit code: let the next client begin its change, and warn if the bridge could not store
 * this one. Returns the final exit code.
 */
int ctl_end_change(const struct ctl *ctl, int code);

/* As -o json or -o lines have it; `list` is the member that has the items. Takes the answer. */
void ctl_print_answer(const struct ctl *ctl, json_t *answer, const char *list);

/* "name=value", percent-encoded, appended to `query`, with "&" before it when it is not empty. */
void ctl_add_argument(struct buf *query, const char *name, const char *value);

#endif
