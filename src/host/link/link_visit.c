/* SPDX-License-Identifier: Apache-2.0 */
/* link_visit.c - one dial on a loop of its own. */
#include "host/link/link_visit.h"

#include <stdio.h>

#include <uv.h>

#define MEMORY_MAX ((size_t)64 * 1024 * 1024)

struct visit {
    struct link_host *host;
    struct link_visited *visited;
    struct reason *reason;
    bool opened;
};

static void
on_opened(void *owner, struct link_conn *conn, const struct link_peer *peer)
{
    struct visit *visit = owner;
    visit->opened = true;
    visit->visited->expiries = *link_conn_expiries(conn);
    (void)snprintf(
        visit->visited->bridge, sizeof(visit->visited->bridge), "%.*s", SPAN_ARGS(peer->bridge));
    link_host_stop(visit->host);
}

static void
on_refused(void *owner, void *user, const struct link_failure *failure)
{
    struct visit *visit = owner;
    (void)user;
    reason_set(visit->reason, "%s", failure->reason);
    visit->visited->cause = failure->cause;
    link_host_stop(visit->host);
}

bool
link_visit(struct tls_context *tls, const struct link_options *options,
    const struct link_target *target, struct link_visited *visited, struct reason *reason)
{
    uv_loop_t loop;
    struct mem mem;
    struct visit visit = { .visited = visited, .reason = reason };
    const struct link_config config = { .links = options, .link_count = 1 };
    const struct link_callbacks callbacks = {
        .owner = &visit,
        .on_opened = on_opened,
        .on_refused = on_refused,
    };
    visited->cause = CONN_CAUSE_NO_MEMORY;
    reason_set(reason, "no memory for a connection");
    if (uv_loop_init(&loop) != 0) {
        reason_set(reason, "the system cannot create an event loop");
        return false;
    }
    mem_init(&mem, MEMORY_MAX);
    visit.host = link_host_create(&loop, &mem, tls, &config, &callbacks);
    if (visit.host != NULL && link_dial(visit.host, target) == NULL) {
        link_host_stop(visit.host);
    }
    while (uv_run(&loop, UV_RUN_DEFAULT) != 0) {
        continue;
    }
    link_host_free(visit.host);
    CHECK(uv_loop_close(&loop) == 0);
    return visit.opened;
}
