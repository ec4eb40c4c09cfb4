/* SPDX-License-Identifier: Apache-2.0 */
/* sim_work.c - the workers of simulated nodes. */
#include <string.h>

#include "tests/sim/sim_world.h"

void
sim_work_begin(struct sim_world *world, struct sim_host *host, const struct action *action)
{
    const struct sim_client_events *clients = &world->clients;
    char text[SIM_TEXT_MAX * 3];
    struct sim_result result = { .error_type = NULL };
    if (clients->works != NULL) {
        result = clients->works(clients->owner, host, action);
    } else {
        snprintf(text, sizeof(text), "{\"by\":\"%s\",\"function\":\"%.*s\"}", host->name,
            SPAN_ARGS(action->function));
        result.json = span_from_text(text);
        result.fails = !clients->executes(clients->owner, host, action->function, action->args);
        result.takes_ns = prng_below(&world->timing, 200 * MS_NS);
    }
    struct sim_work *work = sim_world_take(world, sizeof(*work) + result.json.size);
    work->host = host->index;
    work->life = host->life;
    work->ticket = action->ticket;
    work->fails = result.fails;
    work->error_type = result.error_type != NULL ? result.error_type : "ValueError";
    work->size = result.json.size;
    memcpy(work->result, result.json.data, result.json.size);
    list_push(&world->works, &work->link);
    sim_world_schedule(world, &work->due, SIM_DUE_WORK, world->now_ns + result.takes_ns);
}

void
sim_work_finish(struct sim_world *world, struct sim_work *work)
{
    struct sim_host *host = &world->hosts[work->host];
    list_remove(&work->link);
    if (host->alive && host->life == work->life) {
        struct event event = {
            .kind = EVENT_RESULT,
            .ticket = work->ticket,
            .success = !work->fails,
            .bytes = span_from(work->result, work->size),
            .error_type = span_from_text(work->error_type),
            .reason = SPAN("the simulated function failed"),
        };
        sim_world_step(world, host, &event);
    }
    mem_give(&world->mem, work, sizeof(*work) + work->size);
}
