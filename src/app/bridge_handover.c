/* SPDX-License-Identifier: Apache-2.0 */
/* bridge_handover.c - see bridge_handover.h. */
#include "app/bridge_handover.h"

#include <unistd.h>

#include "bridge/control/unclaimed.h"
#include "host/loop/memory_trim.h"

void
bridge_handover_begin(
    struct handover *handover, struct daemon *daemon, const struct config_bridge *config)
{
    handover_init(handover, &daemon->mem, span_from_text(config->cluster.advertise.text));
    /* The state of a TLS session cannot leave its process. */
    if (config->cluster.listen.secure) {
        LOG_INFO(&daemon->sink.log, "bridge.no_handover",
            LOG_TEXT("reason", "the cluster port has TLS"));
    } else if (handover_ends_container(getpid(), getppid(), daemon->notify.socket >= 0)) {
        LOG_INFO(&daemon->sink.log, "bridge.no_handover",
            LOG_TEXT("reason", "its container ends with it"));
    } else {
        runtime_use_handover(daemon->runtime, handover);
    }
}

static const struct actions *
step(void *self, const struct event *event, struct now now)
{
    return unclaimed_step(self, event, now);
}

static struct instant
deadline(void *self, struct now now)
{
    (void)now;
    return ((const struct unclaimed *)self)->ends_at;
}

static size_t
memory_used(void *self)
{
    (void)self;
    return 0; /* it shares the runtime's account */
}

static void
discard_line(void *host, enum log_level level, const char *name, const struct log_field *fields,
    size_t field_count)
{
    (void)host;
    (void)level;
    (void)name;
    (void)fields;
    (void)field_count;
}

static void
refuse_unclaimed(struct handover *handover, const struct config_bridge *config)
{
    struct reason reason;
    struct log log = { .write = discard_line };
    struct unclaimed unclaimed = {
        .bridge_name = span_from_text(config->bridge.name),
        .cluster_id = span_from_text(config->cluster.cluster_id),
        .url = span_from_text(config->cluster.advertise.text),
    };
    const struct runtime_config settings = {
        .engine = { .self = &unclaimed,
            .step = step,
            .deadline = deadline,
            .memory_used = memory_used },
        .log = &log,
        .mem = handover->mem,
        .is_forked = true,
    };
    const struct runtime_cluster_port dials_only = { .address = NULL };
    unclaimed_init(&unclaimed, handover->mem);
    struct runtime *runtime = runtime_create(&settings, &reason);
    if (runtime != NULL && runtime_open_cluster(runtime, &dials_only, &reason)) {
        runtime_use_handover(runtime, handover);
        (void)runtime_run(runtime);
    }
    runtime_free(runtime);
    unclaimed_destroy(&unclaimed);
}

void
bridge_handover_end(struct handover *handover, const struct config_bridge *config)
{
    if (handover_fork(handover)) {
        memory_trim();
        handover_serve(handover);
        if (handover_first(handover) != NULL) {
            refuse_unclaimed(handover, config);
        }
        _exit(0);
    }
    handover_destroy(handover);
}
