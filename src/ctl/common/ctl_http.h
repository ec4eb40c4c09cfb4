/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_http.h - asks the admin interface of a program, and tells it what to change.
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

/* GET a page that is plain text. The answer is a JSON string. NULL: reported. */
MUST_CHECK json_t *ctl_get_text(const struct ctl *ctl, const char *path);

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

/*
 * The token with which a bridge lets itself be changed, and read from another machine: what its admin.token_file holds.
 * It is in the file of --token-file, else in the file that MPREG_TOKEN_FILE names, else in MPREG_TOKEN. Nothing prints it.
 */

#define CTL_TOKEN_SIZE_MAX 512

struct ctl_token {
    char text[CTL_TOKEN_SIZE_MAX + 1]; /* "": none is given */
    char source[256];                  /* for messages: "--token-file 'x'" */
};

/* White space around it is not part of it. false: reported. */
MUST_CHECK bool ctl_token_read(const struct ctl *ctl, struct ctl_token *token);

#endif
