/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_workers.c - passes the events of exec workers to the engine. */
#include "host/loop/runtime_state.h"

static void
on_event(void *runtime, const struct event *event)
{
    runtime_run_event(runtime, event);
}

void
runtime_init_workers(struct runtime *runtime)
{
    runtime->workers.host = (struct worker_host){ .loop = &runtime->loop,
        .children = &runtime->children,
        .mem = runtime->config.mem,
        .log = runtime->config.log };
    runtime->workers.owner = runtime;
    runtime->workers.on_event = on_event;
    list_init(&runtime->workers.failed);
}

struct workers *
runtime_workers(struct runtime *runtime)
{
    return &runtime->workers;
}
