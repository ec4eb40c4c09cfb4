/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_paths.c - /v1/paths: the ways by which functions of other federations come to us. Each is a list of federations,
 * from the origin to our neighbour.
 */
#include "admin/views/admin_bridge.h"

/* Looked at, so that the answer keeps nobody waiting; and listed. */
#define ATTRIBUTES_SEEN_MAX 50000u
#define PATHS_MAX           1000u

static bool
paths_same(const void *item, const void *key)
{
    return text_list_equal(item, key);
}

size_t
admin_bridge_list_paths(
    const struct admin_bridge *admin, struct mem *mem, struct text_list *paths, size_t path_max)
{
    const struct rib *rib = bridge_rib(admin->bridge);
    const struct hash_key key = { .k0 = 0 };
    const struct advertisement *attributes;
    struct map known;
    size_t cursor = 0;
    size_t count = 0;
    map_init(&known, mem, paths_same);
    for (uint32_t seen = 0; seen < ATTRIBUTES_SEEN_MAX && count < path_max &&
                            (attributes = rib_each_attributes(rib, &cursor)) != NULL;
         seen++) {
        struct text_list *path = &paths[count];
        *path = attributes->path;
        uint64_t hash = text_list_fold(&key, 0, path);
        /* With ourselves in it, it is one that we announce. */
        count += path->count > 0 && !text_list_has(path, admin->federation) &&
                 map_find(&known, hash, path) == NULL && map_insert(&known, hash, path);
    }
    map_destroy(&known);
    return count;
}

bool
admin_bridge_has_unseen_paths(const struct rib *rib)
{
    size_t cursor = 0;
    uint32_t seen = 0;
    while (seen <= ATTRIBUTES_SEEN_MAX && rib_each_attributes(rib, &cursor) != NULL) {
        seen++;
    }
    return seen > ATTRIBUTES_SEEN_MAX;
}

void
admin_bridge_serve_paths(void *self, const struct admin_call *call)
{
    const struct admin_bridge *admin = self;
    struct text_list paths[PATHS_MAX + 1];
    struct mem mem;
    json_t *list = json_array();
    mem_init(&mem, (size_t)1024 * 1024);
    size_t count = admin_bridge_list_paths(admin, &mem, paths, PATHS_MAX + 1);
    for (size_t i = 0; i < count && i < PATHS_MAX; i++) {
        (void)json_array_append_new(list, admin_texts(&paths[i]));
    }
    admin_reply_json(call->response,
        json_pack("{s:o,s:o,s:b}", "federation", admin_text(admin->federation), "paths", list,
            "more", count > PATHS_MAX || admin_bridge_has_unseen_paths(bridge_rib(admin->bridge))));
}
