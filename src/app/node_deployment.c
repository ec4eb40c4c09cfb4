/* SPDX-License-Identifier: Apache-2.0 */
/* node_deployment.c - see node_deployment.h. */
#include "app/node_deployment.h"

#include <string.h>

#include "base/text_index.h"

static_assert(WORKERS_MAX <= NODE_WORKERS_MAX, "the engine tracks each worker");

#define NO_WORKER UINT32_MAX

/* Bridges call an exact version, so an old one stays on offer until partners know its successor. */
#define OVERLAP_NS (3 * SEC_NS)

/* How long a new worker may take to start if hang_time is off. */
#define TRIAL_DEFAULT_NS (60 * SEC_NS)

bool
node_deployment_start(struct node_deployment *deployment, const struct config_node *config)
{
    deployment->current.config = config;
    deployment->overlap_until = INSTANT_NEVER;
    deployment->workers->host.hang_time_ns = config->hang_time_ns;
    for (uint32_t i = 0; i < config->worker_count; i++) {
        if (!workers_add(deployment->workers, &config->workers[i], &deployment->current.pools[i])) {
            return false;
        }
        CHECK(deployment->current.pools[i] == i);
        workers_use(deployment->workers, i, &config->workers[i]);
    }
    return true;
}

/* ---- Which workers are new ---- */

static bool
has_same_command(const struct worker_program *a, const struct worker_program *b)
{
    size_t i = 0;
    while (a->arguments[i] != NULL && b->arguments[i] != NULL &&
           strcmp(a->arguments[i], b->arguments[i]) == 0) {
        i++;
    }
    return a->arguments[i] == b->arguments[i] && strcmp(a->directory, b->directory) == 0;
}

/* The worker of `config` with this command, or NO_WORKER. */
static uint32_t
find_worker(const struct config_node *config, const struct worker_program *program)
{
    for (uint32_t i = 0; i < config->worker_count; i++) {
        if (has_same_command(&config->workers[i], program)) {
            return i;
        }
    }
    return NO_WORKER;
}

/* A function of the configuration in use. */
struct former_function {
    struct text_entry by_name;
    const char *version;
    uint32_t worker;
};

/* Whether a former function has this name, but the worker `former` does not run this version. */
static bool
is_changed(
    const struct text_index *formers, uint32_t former, const struct config_function *function)
{
    bool has_name = false;
    TEXT_INDEX_EACH (
        struct former_function, other, formers, by_name, span_from_text(function->name)) {
        if (other->worker == former && strcmp(other->version, function->version) == 0) {
            return false;
        }
        has_name = true;
    }
    return has_name;
}

/* Fill deployment->has_changed_function. false: no memory. */
static bool
find_changed_functions(struct node_deployment *deployment)
{
    const struct config_node *current = deployment->current.config;
    const struct config_node *next = deployment->next.config;
    struct mem *mem = deployment->workers->host.mem;
    const size_t size = (current->function_count + 1) * sizeof(struct former_function);
    struct former_function *functions = mem_take(mem, size);
    if (functions == NULL) {
        return false;
    }
    struct text_index by_name;
    uint32_t formers[CONFIG_NODE_WORKERS_MAX];
    bool is_whole = true;
    text_index_init(&by_name, mem, (struct hash_key){ 0 });
    for (size_t i = 0; is_whole && i < current->function_count; i++) {
        functions[i].version = current->functions[i].version;
        functions[i].worker = current->function_workers[i];
        is_whole = text_index_add(
            &by_name, &functions[i].by_name, span_from_text(current->functions[i].name));
    }
    for (uint32_t i = 0; i < next->worker_count; i++) {
        formers[i] = find_worker(current, &next->workers[i]);
        deployment->has_changed_function[i] = false;
    }
    for (size_t i = 0; i < next->function_count; i++) {
        const uint32_t worker = next->function_workers[i];
        deployment->has_changed_function[worker] |=
            is_changed(&by_name, formers[worker], &next->functions[i]);
    }
    text_index_destroy(&by_name);
    mem_give(mem, functions, size);
    return is_whole;
}

/* Whether the worker `former`, which has the same command, stays. If not, the reload lists why. */
static bool
keep_or_list(const struct node_deployment *deployment, uint32_t worker, uint32_t former,
    const struct reloader_request *request)
{
    const struct worker_program *before = &deployment->current.config->workers[former];
    const struct worker_program *after = &deployment->next.config->workers[worker];
    const char *change = NULL;
    struct reason key;
    if (before->stamp != after->stamp) {
        change = "replaced: its file has changed";
    } else if (before->process_count != after->process_count) {
        change = "replaced: another number of processes";
    } else if (deployment->has_changed_function[worker]) {
        change = "replaced: a function has changed";
    } else if (request->replaces_workers) {
        change = "replaced on request";
    } else {
        return true;
    }
    reason_set(&key, "worker %s", after->name);
    reloader_add_change(deployment->reloader, key.text, "in use", change);
    return false;
}

/* ---- The trial ---- */

static bool
has_listed_function(const struct config_node *config, uint32_t worker)
{
    for (size_t i = 0; i < config->function_count; i++) {
        if (config->function_workers[i] == worker) {
            return true;
        }
    }
    return false;
}

/* The serving pool whose place a new worker takes, or NULL. */
static const struct worker_pool *
find_predecessor(const struct node_deployment *deployment, uint32_t worker)
{
    const struct node_generation *current = &deployment->current;
    const struct config_node *next = deployment->next.config;
    uint32_t former = find_worker(current->config, &next->workers[worker]);
    /* The file does not say who takes over the registered functions of a removed worker. */
    bool may_inherit = former == NO_WORKER && !has_listed_function(next, worker);
    for (uint32_t i = 0; i < current->config->worker_count; i++) {
        const struct worker_pool *pool = deployment->workers->pools[current->pools[i]];
        bool inherits = may_inherit && pool->has_registered &&
                        find_worker(next, &current->config->workers[i]) == NO_WORKER;
        if ((i == former || inherits) && worker_pool_is_serving(pool)) {
            return pool;
        }
    }
    return NULL;
}

/* Whether calls that are served now would depend on this new worker. */
static bool
is_successor(const struct node_deployment *deployment, uint32_t worker)
{
    return deployment->has_changed_function[worker] || find_predecessor(deployment, worker) != NULL;
}

/* Why a new worker has failed, or NULL. Sets *is_starting if that is still open. */
static const char *
find_error(const struct node_deployment *deployment, uint32_t worker, bool *is_starting)
{
    const struct worker_pool *pool = deployment->workers->pools[deployment->next.pools[worker]];
    const char *missing = NULL;
    if (pool->phase != POOL_TRIAL) {
        return NULL;
    }
    for (uint32_t i = 0; i < pool->process_count; i++) {
        const struct worker_status status = worker_status(pool->processes[i]);
        if (status.last_error[0] != '\0') {
            return status.last_error;
        }
        missing = status.state == WORKER_UP
                      ? missing
                      : "it was not seen to wait for input in time; if it works, let it print "
                        "{\"register\":[]} when it is ready";
    }
    if (missing == NULL && !pool->has_registered) {
        const struct worker_pool *predecessor = find_predecessor(deployment, worker);
        bool should = predecessor != NULL && predecessor->has_registered;
        missing = should ? "it registered no function in time" : NULL;
    }
    if (missing != NULL && uv_hrtime() < deployment->trial_until_ns) {
        *is_starting = true;
        return NULL;
    }
    return pool->said.overflowed ? "no memory for the functions that it has announced" : missing;
}

static void
poll_trial(void *observer)
{
    struct node_deployment *deployment = observer;
    const struct config_node *next = deployment->next.config;
    const char *errors[CONFIG_NODE_WORKERS_MAX] = { NULL };
    bool is_starting = false;
    for (uint32_t i = 0; i < next->worker_count; i++) {
        errors[i] = find_error(deployment, i, &is_starting);
    }
    if (is_starting) {
        return;
    }
    deployment->workers->on_poll = NULL;
    for (uint32_t i = 0; i < next->worker_count; i++) {
        struct reason reason;
        if (errors[i] == NULL) {
            continue;
        }
        reason_set(&reason, "the new worker %s did not start (%s; see the node's log)",
            next->workers[i].name, errors[i]);
        if (!deployment->is_forced && is_successor(deployment, i)) {
            reason_add(&reason, ", so the old workers stay; reload --force replaces them anyway");
            reloader_prepared(deployment->reloader, reason.text);
            return;
        }
        YAML_WARN(reloader_errors(deployment->reloader), next->worker_places[i], "%s", reason.text);
    }
    reloader_prepared(deployment->reloader, NULL);
}

void
node_deployment_prepare(struct node_deployment *deployment, const struct config_node *next,
    const struct reloader_request *request)
{
    struct workers *workers = deployment->workers;
    if (workers->is_stopped) {
        reloader_prepared(deployment->reloader, "the node is stopping");
        return;
    }
    deployment->next.config = next;
    if (!find_changed_functions(deployment)) {
        reloader_prepared(deployment->reloader, "there is no memory to compare the functions");
        return;
    }
    for (uint32_t i = 0; i < next->worker_count; i++) {
        uint32_t former = find_worker(deployment->current.config, &next->workers[i]);
        if (former != NO_WORKER && keep_or_list(deployment, i, former, request)) {
            deployment->next.pools[i] = deployment->current.pools[former];
        } else if (!request->dry_run &&
                   !workers_add(workers, &next->workers[i], &deployment->next.pools[i])) {
            reloader_prepared(deployment->reloader,
                "there is no memory for the new workers, or too many old ones still have calls");
            return;
        }
    }
    if (request->dry_run) {
        reloader_prepared(deployment->reloader, NULL);
        return;
    }
    uint64_t limit_ns = next->hang_time_ns == 0 ? TRIAL_DEFAULT_NS : next->hang_time_ns;
    limit_ns = limit_ns < WORKER_START_MAX_NS ? WORKER_START_MAX_NS : limit_ns;
    deployment->trial_until_ns = uv_hrtime() + limit_ns + SEC_NS;
    deployment->is_forced = request->force;
    workers->observer = deployment;
    workers->on_poll = poll_trial;
    poll_trial(deployment);
}

void
node_deployment_cancel(struct node_deployment *deployment)
{
    struct workers *workers = deployment->workers;
    workers->on_poll = NULL;
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        if (workers->pools[i] != NULL && workers->pools[i]->phase == POOL_TRIAL) {
            workers_retire(workers, i);
        }
    }
}

/* ---- The changeover ---- */

static bool
has_pool(const struct node_generation *generation, uint32_t pool)
{
    for (uint32_t i = 0; i < generation->config->worker_count; i++) {
        if (generation->pools[i] == pool) {
            return true;
        }
    }
    return false;
}

/* Say that old code still answers, or a check right after the rollback would mislead. */
static void
warn_of_lowered(const struct node_deployment *deployment, const char *name)
{
    const struct config_node *next = deployment->next.config;
    uint32_t at = 0;
    while (at + 1 < next->worker_count && strcmp(next->workers[at].name, name) != 0) {
        at++;
    }
    if (at < next->worker_count) {
        YAML_WARN(reloader_errors(deployment->reloader), next->worker_places[at],
            "a version was lowered; the old worker %s answers for %u s more, while partners learn "
            "of it",
            name, (unsigned)(OVERLAP_NS / SEC_NS));
    }
}

bool
node_deployment_apply(struct node_deployment *deployment, struct node *node, struct instant now)
{
    struct workers *workers = deployment->workers;
    const struct node_generation *next = &deployment->next;
    bool replaced[NODE_WORKERS_MAX] = { false };
    struct node_config engine;
    if (!config_node_engine(next->config, next->pools, &engine)) {
        return false;
    }
    for (uint32_t i = 0; i < deployment->current.config->worker_count; i++) {
        replaced[deployment->current.pools[i]] = !has_pool(next, deployment->current.pools[i]);
    }
    engine.replaced_workers = replaced;
    if (!node_reconfigure(node, &engine)) {
        return false;
    }
    /* Adopt before retiring, so that a function that both workers register stays on offer. */
    for (uint32_t i = 0; i < next->config->worker_count; i++) {
        workers->pools[next->pools[i]]->is_kept =
            workers->pools[next->pools[i]]->phase == POOL_IN_USE;
        node_adopt_worker(node, next->pools[i], buf_span(&workers->pools[next->pools[i]]->said));
        workers_use(workers, next->pools[i], &next->config->workers[i]);
    }
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        if (!replaced[i]) {
            continue;
        }
        workers_retire(workers, i);
        enum node_overlap overlap = node_supersede_worker(node, i);
        if (overlap == NODE_OVERLAP_LOWERED) {
            warn_of_lowered(deployment, workers->pools[i]->name);
        }
        if (overlap != NODE_OVERLAP_NONE) {
            workers->pools[i]->is_held = true;
            deployment->overlap_until = instant_after(now, OVERLAP_NS);
        } else {
            node_retire_worker(node, i);
        }
    }
    workers->host.hang_time_ns = next->config->hang_time_ns;
    deployment->current = *next;
    return true;
}

void
node_deployment_poll(struct node_deployment *deployment, struct node *node, struct instant now)
{
    if (!instant_reached(deployment->overlap_until, now)) {
        return;
    }
    deployment->overlap_until = INSTANT_NEVER;
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        struct worker_pool *pool = deployment->workers->pools[i];
        if (pool != NULL && pool->is_held) {
            pool->is_held = false;
            node_retire_worker(node, i);
        }
    }
}
