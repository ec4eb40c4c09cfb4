/* SPDX-License-Identifier: Apache-2.0 */
/* redact.h - the form in which a URL with secrets may be shown. */
#ifndef BASE_REDACT_H
#define BASE_REDACT_H

#include "base/reason.h"

/*
 * Keeps scheme, host and port. Credentials, path and query become three asterisks each: many webhooks have their token in
 * the path. If the URL is malformed so that its host is in doubt, the host is hidden too.
 */
struct reason redact_url(const char *url);

/* For a text of unknown meaning: whether it has an HTTP URL, or another URL with credentials or a query. */
bool redact_is_needed(const char *text);

#endif
