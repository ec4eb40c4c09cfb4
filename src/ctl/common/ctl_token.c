/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_token.c - reads the admin token from a file or the environment, and refuses what an HTTP header cannot carry. */
#include "ctl/common/ctl_http.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/ascii.h"
#include "base/decode.h"
#include "config/value/value.h"
#include "host/system/whole_file.h"

static bool
is_space(int byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

static bool
is_visible(struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (text.data[i] <= ' ' || text.data[i] > '~') {
            return false;
        }
    }
    return true;
}

/* false: reported. */
static bool
take_text(const struct ctl *ctl, struct span written, struct ctl_token *token)
{
    struct span text = ascii_trim(written, is_space);
    if (text.size == 0) {
        return ctl_refuse(ctl, "%s is empty; a token is expected", token->source);
    }
    if (text.size > CTL_TOKEN_SIZE_MAX) {
        return ctl_refuse(
            ctl, "the token of %s is longer than %d bytes", token->source, CTL_TOKEN_SIZE_MAX);
    }
    if (!is_visible(text)) {
        return ctl_refuse(ctl,
            "%s has no valid token; a token is one line of letters, digits and signs",
            token->source);
    }
    (void)snprintf(token->text, sizeof(token->text), "%.*s", SPAN_ARGS(text));
    return true;
}

static bool
take_file(const struct ctl *ctl, const char *path, struct ctl_token *token)
{
    struct buf text = ctl_buf((size_t)4 * CTL_TOKEN_SIZE_MAX);
    bool good = false;
    if (whole_file_read(path, &text)) {
        struct buf decoded = ctl_buf(DECODED_SIZE_MAX(text.size));
        good = take_text(ctl, decode_text(buf_span(&text), &decoded), token);
        buf_destroy(&decoded);
    } else {
        (void)ctl_fail(ctl, "cannot read the token: %s: %s", token->source, strerror(errno));
    }
    buf_destroy(&text);
    return good;
}

bool
ctl_token_read(const struct ctl *ctl, struct ctl_token *token)
{
    const char *path = ctl_setting(NULL, "MPREG_TOKEN_FILE");
    const char *text = ctl_setting(NULL, "MPREG_TOKEN");
    *token = (struct ctl_token){ .text = "" };
    if (ctl->token_file != NULL) {
        (void)snprintf(token->source, sizeof(token->source), "%s %s",
            ctl->token_is_found ? "the file" : "--token-file", value_quote(ctl->token_file).text);
        return take_file(ctl, ctl->token_file, token);
    }
    if (path != NULL) {
        (void)snprintf(
            token->source, sizeof(token->source), "MPREG_TOKEN_FILE=%s", value_quote(path).text);
        return take_file(ctl, path, token);
    }
    if (text != NULL) {
        (void)snprintf(token->source, sizeof(token->source), "MPREG_TOKEN");
        return take_text(ctl, span_from_text(text), token);
    }
    return true;
}
