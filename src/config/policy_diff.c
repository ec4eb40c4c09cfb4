/* SPDX-License-Identifier: Apache-2.0 */
/* policy_diff.c - compares each pair of files once, however many links share it. */
#include "config/policy_diff.h"

#include "config/policy/policy_yaml_keys.h"

static void
compare_files(struct policy_diff_group *group)
{
    static const struct policy_yaml_file no_policy;
    const struct policy_yaml_file *keys[2] = { &no_policy, &no_policy };
    struct policy_yaml *whole[2] = { NULL, NULL };
    struct mem mem[2];
    for (size_t i = 0; i < 2; i++) {
        if (group->files[i] != NULL) {
            whole[i] = policy_file_open(group->files[i], &mem[i]);
            group->changes.lost = group->changes.lost || whole[i] == NULL;
            keys[i] = whole[i] == NULL ? &no_policy : whole[i]->file;
        }
    }
    config_diff(&policy_yaml_file_shape, keys[0], keys[1], YAML_UNSAID, &group->changes);
    policy_file_close(group->files[0], whole[0]);
    policy_file_close(group->files[1], whole[1]);
}

static struct policy_diff_group *
find_group(
    struct policy_diff *diff, const struct policy_file *before, const struct policy_file *after)
{
    size_t listed = 0;
    struct policy_diff_group *group = diff->groups;
    for (; group < &diff->groups[diff->group_count]; group++) {
        if (group->files[0] == before && group->files[1] == after) {
            return group;
        }
        listed += group->changes.count;
    }
    diff->group_count++;
    *group = (struct policy_diff_group){ .files = { before, after } };
    group->changes.count_max =
        listed < POLICY_DIFF_CHANGES_MAX ? POLICY_DIFF_CHANGES_MAX - listed : 1;
    buf_init(&group->links, &diff->mem, SIZE_MAX);
    compare_files(group);
    return group;
}

bool
policy_diff_compare(
    struct policy_diff *diff, const struct policy_set *before, const struct policy_set *after)
{
    bool done = true;
    mem_init(&diff->mem, SIZE_MAX);
    for (size_t i = 0; done && i < after->bridge->link_count; i++) {
        const struct policy_set_link *link = &after->bridge->links[i];
        struct policy_file *old = NULL;
        if (policy_set_agrees(before, after, i)) {
            continue;
        }
        (void)policy_set_find(before, after->bridge, i, &old);
        struct policy_diff_group *group = find_group(diff, old, after->of_link[i]);
        buf_add(&group->links, span_from(link->name, strlen(link->name) + 1));
        diff->has_changes = diff->has_changes || group->changes.count > 0;
        done = !group->changes.lost && !group->links.overflowed;
    }
    return done;
}

void
policy_diff_destroy(struct policy_diff *diff)
{
    for (size_t i = 0; i < diff->group_count; i++) {
        buf_destroy(&diff->groups[i].links);
        config_changes_destroy(&diff->groups[i].changes);
    }
    diff->group_count = 0;
    diff->has_changes = false;
}
