/* SPDX-License-Identifier: Apache-2.0 */
/* admin_reload.h - /v1/reload of both programs: read the whole configuration again, and what became of it. */
#ifndef ADMIN_ADMIN_RELOAD_H
#define ADMIN_ADMIN_RELOAD_H

#include "admin/admin.h"
#include "admin/common/admin_metrics.h"

/* `self` begins with a struct admin, whose reloader is there. */
void admin_reload_serve(void *self, const struct admin_call *call);
void admin_reload_change(void *self, const struct admin_call *call);

/* For the table of pages. Values of the configuration are shown to those who may change it. */
#define ADMIN_RELOAD_PAGE                                                                          \
    {                                                                                              \
        .path = "/v1/reload", .serve = admin_reload_serve, .change = admin_reload_change,          \
        .is_private = true, .takes_turn = true                                                     \
    }

/* Nothing without a reloader. */
void admin_reload_add_metrics(struct admin_metrics *metrics, const struct admin *admin);

#endif
