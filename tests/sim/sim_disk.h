/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_disk.h - the store of a bridge (core/store_task.h), in worlds with `has_disks`.
 *
 * A task takes a drawn time. If the process ends meanwhile, the task is done or not by chance, as at a power cut.
 */
#ifndef TESTS_SIM_SIM_DISK_H
#define TESTS_SIM_SIM_DISK_H

#include "tests/sim/sim_world.h"

enum sim_disk_fault {
    SIM_DISK_FULL = 0, /* it reads, erases and deletes, but adds no block */
    SIM_DISK_BROKEN,   /* each task fails */
    SIM_DISK_HANGS,    /* no task ends */
};

/* bridge_step() and bridge_deadline(), with the disk's part. */
const struct actions *sim_disk_step(
    struct sim_world *world, struct sim_host *host, const struct event *event, struct now now);
struct instant sim_disk_deadline(const struct sim_host *host, struct now now);

void sim_disk_fail(struct sim_host *host, enum sim_disk_fault fault, uint64_t until_ns);

/* One drawn block of each file becomes unreadable. */
void sim_disk_damage(struct sim_world *world, struct sim_host *host);

/* Bytes of all blocks. */
size_t sim_disk_size(const struct sim_host *host);

/* The world has no disks from now on. */
void sim_disk_free_all(struct sim_world *world);

#endif
