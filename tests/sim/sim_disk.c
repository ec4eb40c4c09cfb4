/* SPDX-License-Identifier: Apache-2.0 */
/* sim_disk.c - see sim_disk.h. */
#include "tests/sim/sim_disk.h"

#include "base/minmax.h"
#include "bridge/topics/keep/keep_journal.h"

#define TASK_MAX_NS (20 * MS_NS)
#define FILES_MAX   (4 * SIM_LINKS_MAX + 1)

struct row {
    struct list in_file; /* in the order of `end` */
    struct store_block block;
};

struct file {
    uint64_t key;
    struct span summary; /* empty: the slot is free */
    struct list rows;
};

struct sim_disk {
    struct mem mem;
    struct file files[FILES_MAX];
    enum sim_disk_fault fault;
    uint64_t fault_until;
    /* The task under way is a copy, since it may outlive its process. */
    struct store_task task;
    struct store_block task_blocks[STORE_BLOCKS_MAX];
    struct arena task_memory;
    uint64_t began_at;
    uint64_t done_at; /* 0: no task is under way */
    struct store_block read_blocks[STORE_BLOCKS_MAX];
    struct store_result result; /* of a start */
};

static void
free_row(struct sim_disk *disk, struct row *row)
{
    list_remove(&row->in_file);
    mem_give_copy(&disk->mem, row->block.bytes);
    mem_give(&disk->mem, row, sizeof(*row));
}

static void
erase(struct sim_disk *disk, struct file *file)
{
    LIST_EACH (struct row, row, &file->rows, in_file) {
        free_row(disk, row);
    }
    mem_give_copy(&disk->mem, file->summary);
    file->summary = SPAN_NONE;
}

static struct file *
find_file(struct sim_disk *disk, uint64_t key)
{
    struct file *unused = NULL;
    for (size_t i = 0; i < COUNT_OF(disk->files); i++) {
        if (disk->files[i].summary.size == 0) {
            unused = &disk->files[i];
        } else if (disk->files[i].key == key) {
            return &disk->files[i];
        }
    }
    CHECK(unused != NULL);
    unused->key = key;
    return unused;
}

static void
write_task(struct sim_disk *disk, struct file *file, bool adds)
{
    const struct store_task *task = &disk->task;
    if (adds || task->block_count == 0) {
        mem_give_copy(&disk->mem, file->summary);
        file->summary = mem_copy(&disk->mem, task->summary);
    }
    for (uint32_t i = 0; adds && i < task->block_count; i++) {
        struct row *row = mem_take(&disk->mem, sizeof(*row));
        CHECK(row != NULL);
        CHECK(list_empty(&file->rows) ||
              CONTAINER_OF(file->rows.prev, struct row, in_file)->block.end < task->blocks[i].end);
        row->block = (struct store_block){ task->blocks[i].end,
            mem_copy(&disk->mem, task->blocks[i].bytes) };
        list_push(&file->rows, &row->in_file);
    }
    LIST_EACH (struct row, row, &file->rows, in_file) {
        if (row->block.end > task->first) {
            break;
        }
        free_row(disk, row);
    }
}

static uint32_t
read_task(struct sim_disk *disk, const struct file *file)
{
    const struct store_task *task = &disk->task;
    uint32_t count = 0;
    size_t size = 0;
    LIST_EACH (const struct row, row, &file->rows, in_file) {
        if (size >= task->read_size || count == STORE_BLOCKS_MAX ||
            row->block.end > task->read_until) {
            break;
        }
        if (row->block.end > task->read_from) {
            disk->read_blocks[count++] = row->block;
            size += row->block.bytes.size;
        }
    }
    return count;
}

static struct store_result
run_task(struct sim_disk *disk, uint64_t now_ns)
{
    const struct store_task *task = &disk->task;
    struct file *file = find_file(disk, task->key);
    struct store_result result = { .blocks = disk->read_blocks };
    bool is_full = now_ns < disk->fault_until && disk->fault == SIM_DISK_FULL;
    disk->done_at = 0;
    if (now_ns < disk->fault_until && disk->fault == SIM_DISK_BROKEN) {
        reason_set(&result.fault, "the disk is broken");
        return result;
    }
    if (task->erases) {
        erase(disk, file);
        result.is_erased = true;
    }
    if (task->summary.size > 0) {
        write_task(disk, file, !is_full);
        result.is_written = !is_full;
        reason_set(&result.fault, "%s", is_full ? "the disk is full" : "");
    }
    result.is_read = task->read_size > 0;
    result.block_count = read_task(disk, file);
    return result;
}

static void
begin_task(struct sim_world *world, struct sim_disk *disk, const struct store_task *task)
{
    arena_reset(&disk->task_memory);
    disk->task = *task;
    disk->task.summary = arena_copy(&disk->task_memory, task->summary);
    disk->task.blocks = disk->task_blocks;
    for (uint32_t i = 0; i < task->block_count; i++) {
        disk->task_blocks[i] = (struct store_block){ task->blocks[i].end,
            arena_copy(&disk->task_memory, task->blocks[i].bytes) };
    }
    disk->done_at = max_u64(world->now_ns + 1 + prng_below(&world->timing, TASK_MAX_NS),
        disk->fault == SIM_DISK_HANGS ? disk->fault_until : 0);
}

/* A start reads without faults. */
static const struct store_result *
read_at_start(void *owner, const struct store_task *task)
{
    struct sim_disk *disk = owner;
    disk->task = *task;
    disk->result = run_task(disk, UINT64_MAX);
    return &disk->result;
}

static void
mount(struct sim_world *world, struct sim_host *host)
{
    if (host->disk == NULL) {
        host->disk = mem_take(&world->mem, sizeof(*host->disk));
        CHECK(host->disk != NULL);
        mem_init(&host->disk->mem, SIZE_MAX);
        arena_init(&host->disk->task_memory, &host->disk->mem);
        for (size_t i = 0; i < FILES_MAX; i++) {
            list_init(&host->disk->files[i].rows);
        }
    }
    struct sim_disk *disk = host->disk;
    if (disk->done_at != 0 && prng_chance(&world->prng, 500)) {
        (void)run_task(disk, world->now_ns);
    }
    disk->done_at = 0;
    bridge_use_store(host->bridge);
    for (size_t i = 0; i < FILES_MAX; i++) {
        bool is_restored =
            disk->files[i].summary.size == 0 ||
            bridge_restore_stream(host->bridge, disk->files[i].key, disk->files[i].summary, NULL);
        CHECK(is_restored);
    }
    bool has_memory = bridge_restore_journal(host->bridge, read_at_start, disk);
    CHECK(has_memory);
}

const struct actions *
sim_disk_step(
    struct sim_world *world, struct sim_host *host, const struct event *event, struct now now)
{
    if (event->kind == EVENT_START && world->has_disks) {
        mount(world, host);
    }
    struct sim_disk *disk = host->disk;
    if (disk != NULL && disk->done_at != 0 && disk->done_at <= world->now_ns) {
        struct store_result result = run_task(disk, world->now_ns);
        result.took_ns = world->now_ns - disk->began_at;
        bridge_finish_store_task(host->bridge, &result);
    }
    const struct actions *actions = bridge_step(host->bridge, event, now);
    const struct store_task *task = bridge_take_store_task(host->bridge);
    if (task != NULL && disk != NULL) {
        disk->began_at = world->now_ns;
        begin_task(world, disk, task);
    }
    return actions;
}

struct instant
sim_disk_deadline(const struct sim_host *host, struct now now)
{
    struct instant due = bridge_deadline(host->bridge, now);
    /* A host's monotonic clock is a second ahead of the world's. */
    return host->disk == NULL || host->disk->done_at == 0
               ? due
               : instant_earlier(due, (struct instant){ host->disk->done_at + SEC_NS });
}

void
sim_disk_fail(struct sim_host *host, enum sim_disk_fault fault, uint64_t until_ns)
{
    host->disk->fault = fault;
    host->disk->fault_until = until_ns;
}

void
sim_disk_damage(struct sim_world *world, struct sim_host *host)
{
    for (size_t i = 0; i < FILES_MAX; i++) {
        struct row *drawn = NULL;
        uint64_t count = 0;
        LIST_EACH (struct row, row, &host->disk->files[i].rows, in_file) {
            drawn = prng_below(&world->prng, ++count) == 0 ? row : drawn;
        }
        if (drawn != NULL) {
            free_row(host->disk, drawn);
        }
    }
}

/* A row of the journal has summaries too, which a backlog's own file keeps apart from its rows. */
static size_t
records_size(struct span row)
{
    struct cursor cursor = cursor_over(row);
    struct journal_entry entry;
    size_t size = 0;
    while (keep_journal_decode_entry(&cursor, &entry)) {
        size += entry.blocks.size;
    }
    return size;
}

size_t
sim_disk_size(const struct sim_host *host)
{
    size_t size = 0;
    for (size_t i = 0; i < FILES_MAX; i++) {
        LIST_EACH (const struct row, row, &host->disk->files[i].rows, in_file) {
            size += host->disk->files[i].key == STORE_JOURNAL_KEY ? records_size(row->block.bytes)
                                                                  : row->block.bytes.size;
        }
    }
    return size;
}

void
sim_disk_free_all(struct sim_world *world)
{
    for (uint32_t i = 0; i < world->host_count; i++) {
        struct sim_disk *disk = world->hosts[i].disk;
        if (disk == NULL) {
            continue;
        }
        for (size_t k = 0; k < FILES_MAX; k++) {
            erase(disk, &disk->files[k]);
        }
        arena_destroy(&disk->task_memory);
        mem_give(&world->mem, disk, sizeof(*disk));
        world->hosts[i].disk = NULL;
    }
    world->has_disks = false;
}
